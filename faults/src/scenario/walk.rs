//! A walk: several independent *tracks* of faults at once, with no recovery in between.
//!
//! A track is a chain of related faults: leaders fall, followers lag, one kind of file is slow. Each is on in some of
//! the walks, with some of its kinds of faults, which is known as swarm testing. Rare overlaps then come by the dozen.

mod first_start;
mod rounds;
#[cfg(test)]
mod tests;
pub(super) mod tracks;
mod traps;

use std::ops::RangeInclusive;

use super::Load;
use super::script::{Begun, Script};
use crate::aim::{Direction, Role};
use crate::kinds::common::cards;
use crate::kinds::{Action, Delay, Kind};
use crate::schedule::Condition;
use crate::target::Name;
use tracks::{ACTIVITIES, REACTIONS, TRACKS, Track};

/// The length of a walk in election timeouts. The replicas are compared after it, and shrinking begins with one.
const ELECTIONS: RangeInclusive<f64> = 45.0..=100.0;
/// It is no shorter than this, even if the run's time is over.
const ELECTIONS_MIN: f64 = 8.0;
/// How many of the kinds that a campaign asks for join one walk.
const EXTRA_KINDS_MAX: usize = 2;
/// Disks, starts and commands need about this long, however short an election timeout is.
const WORK_MS_MIN: u64 = 200;

/// What the tracks of one walk share.
struct Walk {
    /// The nodes as they were at the start, in a drawn order. Many faults hit the first.
    nodes: Vec<Name>,
    victim_percent: u64,
    /// After this long without a write, the faults end, and the tracks wait for the cluster.
    stall_ms: u64,
    /// The share of its faults that stop the clients. If any do, a lack of writes is no stall.
    idle_percent: u64,
    /// The election timeout, or less if the system's other work is much quicker.
    work_ms: u64,
    /// The kinds of traps that tracks lay for a node's unusual work, and before how much of that.
    ambushes: Vec<Kind>,
    ambush_percent: u64,
    /// How often something else happens while a trap holds a node, or its membership changes.
    provoking_percent: u64,
    /// How many of the nodes have a track that changes their membership, and whether one replaces nodes.
    changed: usize,
    replaces: bool,
    /// The faults that end beside their track.
    loose: Vec<Begun>,
    /// When the tracks end, by the script's estimate.
    end_ms: u64,
}

/// One track in one walk.
struct Chain {
    /// Its kinds of faults, repeated by weight, and those that have yet to occur.
    palette: Vec<Kind>,
    unplayed: Vec<Kind>,
    /// The factor of its pauses.
    pace: f64,
    is_alone: bool,
}

/// Any tracks.
pub(super) fn walk(script: &mut Script<'_>, _: Kind) {
    if script.staging.traits.may_disturb_start && script.faults.is_empty() && script.one_in(6) {
        first_start::disturb(script);
    }
    let mut due = script.staging.extra_kinds.to_vec();
    due.retain(|kind| !script.has_had(*kind));
    due.truncate(EXTRA_KINDS_MAX);
    let mut tracks = Vec::from_iter(TRACKS.iter().filter(|track| track.fits(script)));
    let fitting = tracks.clone();
    // Many tracks leave the cluster little time to serve, which some bugs need.
    let density = script.pick([70, 100, 100]);
    tracks.retain(|track| script.percent(track.percent * density / 100));
    for kind in &due {
        let takes_it = |track: &&Track| (track.takes)(*kind);
        if !tracks.iter().any(takes_it) {
            tracks.extend(fitting.iter().copied().find(takes_it));
        }
    }
    // Few tracks have few overlaps.
    let mut others = fitting.clone();
    others.retain(|other| tracks.iter().all(|track| !std::ptr::eq(*track, *other)));
    script.draws.stream.shuffle(&mut others);
    tracks.extend(
        others
            .into_iter()
            .take(3_usize.saturating_sub(tracks.len())),
    );
    let mut traps = Vec::from_iter(script.kinds.keys().copied());
    traps.retain(|kind| traps::is_trap(*kind));
    let traps = deck(script, &traps);
    let ambushes = (0..script.pick([1, 2])).filter_map(|_| script.draws.stream.pick(&traps));
    let walk = Walk {
        ambushes: ambushes.copied().collect(),
        ambush_percent: script.pick([0, 30, 70]),
        provoking_percent: script.pick([0, 30, 80]),
        ..Walk::draw(script)
    };
    walk.play(script, &tracks, due);
}

/// These tracks and no other faults. One of them has this kind.
pub(super) fn only(script: &mut Script<'_>, tracks: &[&Track], kind: Kind) {
    Walk::draw(script).play(script, tracks, vec![kind]);
}

/// One track that provokes an activity of the system, and one that reacts to it.
pub(super) fn generated(script: &mut Script<'_>, kind: Kind) {
    let fitting = Vec::from_iter(ACTIVITIES.into_iter().filter(|track| track.fits(script)));
    let activity = script.draws.stream.pick(&fitting).copied();
    only(
        script,
        &Vec::from_iter(activity.into_iter().chain([&REACTIONS])),
        kind,
    );
}

impl Walk {
    fn draw(script: &mut Script<'_>) -> Walk {
        let (timing, mut nodes) = (script.staging.timing, script.aliases());
        script.draws.stream.shuffle(&mut nodes);
        let length_ms =
            (script.spread_ms(ELECTIONS).min(script.left_ms())).max(script.ms(ELECTIONS_MIN));
        let idle_percent = match script.staging.load {
            _ if !script.staging.traits.may_idle => 0,
            Some(Load::Idle) => script.pick([40, 70]),
            Some(Load::Writes | Load::Snapshots) => 0,
            _ => script.pick([0, 0, 0, 60]),
        };
        Walk {
            ambushes: Vec::new(),
            ambush_percent: 0,
            provoking_percent: 0,
            nodes,
            victim_percent: script.pick([0, 30, 60]),
            stall_ms: script.spread_ms(2.5..=14.0) + timing.start_ms,
            idle_percent,
            work_ms: timing.election_ms.min(timing.start_ms).max(WORK_MS_MIN),
            changed: 0,
            replaces: false,
            loose: Vec::new(),
            end_ms: script.expected_ms() + length_ms,
        }
    }

    /// Writes these tracks side by side. Each of the `due` kinds occurs in one of them, if any takes it.
    fn play(mut self, script: &mut Script<'_>, tracks: &[&Track], mut due: Vec<Kind>) {
        let first_id = script.next_id();
        if tracks.len() > 1 && script.minority() > 0 && script.one_in(5) {
            self.slow_links(script, 0.02..=0.2);
        }
        script.at_once(first_id, tracks, |script, track| {
            let mut chain = Chain::draw(script, track, &mut due, tracks.len() == 1);
            (track.write)(&mut self, &mut chain, script);
        });
        script.await_ends(&self.loose);
        self.follow_up(script);
    }

    /// Delays all packets by so many election timeouts for the whole walk, which holds open every race between messages.
    fn slow_links(&mut self, script: &mut Script<'_>, timeouts: RangeInclusive<f64>) {
        if script.has(Kind::Delay) {
            let mean_ms = script.spread_ms(timeouts);
            let delay = Delay {
                target: Role::All,
                direction: Direction::Out,
                mean_ms,
                jitter_ms: mean_ms / 2,
                ..Delay::default()
            };
            let slow = script.begin(Action::Delay(delay), &[]);
            script.end_beside(slow, self.end_ms - script.expected_ms(), Vec::new());
            self.loose.push(slow);
        }
    }

    /// Returns the kind of a track's next fault, or `None` at its end.
    fn next(&self, chain: &mut Chain, script: &mut Script<'_>) -> Option<Kind> {
        let has_time = script.expected_ms() < self.end_ms;
        let drawn = script.draws.stream.pick(&chain.palette).copied();
        chain.unplayed.pop().or(drawn.filter(|_| has_time))
    }

    /// Waits between two faults of a track: for the cluster if it has stalled, and for so many times `unit_ms`. So a
    /// cluster that does not serve is soon left alone, and its liveness can be judged.
    fn pause(
        &self,
        chain: &Chain,
        script: &mut Script<'_>,
        unit_ms: u64,
        units: RangeInclusive<f64>,
    ) {
        if !script.has_begun_scene() {
            return;
        }
        let served = Condition::Served(self.stall_ms);
        let sign = match self.idle_percent {
            0 => served,
            _ => Condition::Either(served.into(), Condition::Progress.into()),
        };
        script.wait_for_service(sign, 0);
        let (least, most) = units.into_inner();
        let time_ms = spread(script, unit_ms, least * chain.pace..=most * chain.pace);
        script.sleep_ms(time_ms);
    }

    fn stalled(&self) -> Option<Condition> {
        (self.idle_percent == 0).then_some(Condition::Stalled(self.stall_ms))
    }

    /// Lets the faults of a track stay in force for this long, unless the cluster stalls.
    fn hold(&self, script: &mut Script<'_>, time_ms: u64) {
        match self.stalled() {
            Some(stalled) => script.wait(stalled, time_ms, time_ms),
            None => script.sleep_ms(time_ms),
        }
    }

    /// The same until a condition is met, which is expected after half of the limit.
    fn hold_until(&self, script: &mut Script<'_>, condition: Condition, limit_ms: u64) {
        let condition = Condition::any(self.stalled().into_iter().chain([condition]));
        script.wait(condition, limit_ms / 2, limit_ms);
    }

    /// Returns the victim, or else any node.
    fn node(&self, script: &mut Script<'_>) -> Name {
        let place = match script.percent(self.victim_percent) {
            true => 0,
            false => script.draws.stream.below(self.nodes.len() as u64),
        };
        self.nodes[place as usize].clone()
    }

    /// Sometimes stops the clients for the time of a fault, since a later write can repair what it has left.
    fn may_idle(&self, script: &mut Script<'_>, fault: Begun) {
        if script.percent(self.idle_percent) {
            let operations = script.pick([0, 0, 1, 2]);
            script.ration(fault, operations);
        }
    }

    /// Brings to light what the faults have done to the victim. Half of the walks leave that to the comparison of
    /// the replicas, since any further fault may repair a node that is stuck.
    fn follow_up(&self, script: &mut Script<'_>) {
        let (victim, others) = (&self.nodes[0], &self.nodes[1..]);
        let can_cut = script.minority() > 0 && script.has(Kind::Partition);
        // A node whose return has failed is only asked for again after the walk.
        let can_cut = can_cut && self.changed == 0 && !self.replaces;
        let crash = script.kind(|kind| matches!(kind, Kind::Kill | Kind::PowerLoss));
        match (script.number(0..=7), crash) {
            (0, _) if can_cut => {
                // It is needed for a majority before the leader can repair it.
                for node in &others[..script.minority()] {
                    script.isolate(node);
                }
                script.must_serve();
                script.serve();
            }
            (1, _) if can_cut => {
                script.settle();
                script.make_leader(victim);
            }
            (2, Some(crash)) if can_cut => {
                script.settle();
                script.restart_as_sole_holder(crash, victim, &script.aliases_like(victim));
            }
            (3, Some(crash)) => {
                script.must_serve();
                script.bounce(crash, Role::All, &[]);
            }
            _ => {}
        }
    }
}

impl Chain {
    /// Chooses some of a track's kinds, and takes those out of `due` that it can play.
    fn draw(script: &mut Script<'_>, track: &Track, due: &mut Vec<Kind>, is_alone: bool) -> Chain {
        let kinds = track.kinds(script);
        let deck = deck(script, &kinds);
        let mut unplayed = Vec::from_iter(due.extract_if(.., |kind| deck.contains(kind)));
        let picks = (0..script.pick([1, 2, 4])).filter_map(|_| script.draws.stream.pick(&deck));
        let palette = Vec::from_iter(picks.chain(&unplayed).copied());
        if unplayed.is_empty() {
            unplayed.extend(palette.first());
        }
        Chain {
            palette,
            unplayed,
            pace: script.pick([0.3, 1.0, 1.0, 2.0]),
            is_alone,
        }
    }
}

/// Returns these kinds, repeated by weight.
fn deck(script: &Script<'_>, kinds: &[Kind]) -> Vec<Kind> {
    let election_ms = script.ms(1.0);
    let start_cost_ms =
        (script.staging.start_cost_ms).unwrap_or(script.staging.timing.start_ms / 2);
    let weighed = |kind: &Kind| {
        // Starts take most of the processor time of a system that starts slowly.
        let starts = match kind.aims_at_start() {
            true => 8,
            false => u64::from(kind.ends_nodes() || kind.may_need_restart()),
        };
        let weight = u64::from(kind.weight_in_walks() * script.kinds[kind].clamp(1, 4));
        let weight = weight * election_ms / (election_ms + starts * start_cost_ms).max(1);
        Vec::from_iter(cards((kind, &(weight as u32))))
    };
    kinds.iter().flat_map(weighed).collect()
}

/// Draws a time of so many times `unit_ms`, spread logarithmically.
fn spread(script: &mut Script<'_>, unit_ms: u64, units: RangeInclusive<f64>) -> u64 {
    let ms = |units: &f64| (units * unit_ms as f64) as u64;
    script.draws.spread(ms(units.start()), ms(units.end()))
}
