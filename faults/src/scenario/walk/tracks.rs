//! The tracks of walks. Each is one row of a table, and a function that writes its chain of faults.

use std::slice;

use super::traps::{Occasion, ambush, is_trap, restart_after_error, traps};
use super::{Chain, Walk, rounds, spread};
use crate::aim::{Direction, Peers, Reach, Role, Shape};
use crate::kinds::{Action, CutAfter, Family, Kind};
use crate::scenario::COSTLY_LAG_WRITES;
use crate::scenario::commands::Offer;
use crate::scenario::disks::hang_disk;
use crate::scenario::members::{remove_voter, replace};
use crate::scenario::script::{Begun, Script};
use crate::schedule::{Condition, groups};
use crate::target::{Name, Purpose};

/// Healing cuts a command short. It gets so many election timeouts, since it may have to wait for a leader,
/// and at least the time in which a program starts on a busy machine.
const COMMAND_TIMEOUTS: f64 = 2.0;
const COMMAND_MS_MIN: u64 = 1_000;

/// By about so many election timeouts, the other tracks delay a step that needs a leader. Tracks should end together.
const HINDERED_TIMEOUTS: f64 = 1.5;

pub(crate) struct Track {
    /// The share of the densest walks that have it.
    pub percent: u64,
    /// The kinds of faults that it can be played with.
    pub takes: fn(Kind) -> bool,
    /// What else it needs.
    needs: fn(&Script<'_>) -> bool,
    pub(super) write: fn(&mut Walk, &mut Chain, &mut Script<'_>),
}

macro_rules! tracks {
    ($($name:ident = $percent:literal % $write:path, with $takes:expr, if $needs:expr;)+) => {
        $(pub(crate) const $name: Track = Track {
            percent: $percent,
            takes: $takes,
            needs: $needs,
            write: $write,
        };)+
        pub(super) const TRACKS: &[Track] = &[$($name),+];
    };
}

tracks! {
    LEADERS = 60 % leaders, with takes_node_out, if has_majority;
    LEASES = 50 % leases, with freezes_node, if |script| has_majority(script) && script.staging.lease_ms.is_some();
    TERMS = 40 % terms, with |kind| kind == Kind::CutAfter, if has_majority;
    ROUNDS = 0 % rounds::rounds, with |kind| kind == Kind::CutAfter, if |_| false;
    LAGGARDS = 50 % laggards, with takes_node_out, if has_majority;
    SLOW_FILES = 55 % traps, with |kind| kind == Kind::SlowFsync, if |_| true;
    MORE_SLOW_FILES = 25 % traps, with |kind| kind == Kind::SlowFsync, if |_| true;
    LINKS = 35 % anything, with |kind| kind.family() == Family::Network, if |_| true;
    MEMBERS = 65 % members, with Kind::needs_membership, if has_majority;
    MORE_MEMBERS = 30 % members, with |kind| kind == Kind::MemberChange, if has_majority;
    COMMANDS = 60 % commands, with Kind::needs_commands, if |script| !script.staging.commands.is_empty();
    CRASHES = 35 % traps, with |kind| is_trap(kind) && (kind.ends_nodes() || kind.needs_failpoints()), if |_| true;
    ERRORS = 35 % traps, with |kind| is_trap(kind) && kind.may_need_restart(), if |_| true;
    RESTARTS = 15 % restarts, with stops_node, if |_| true;
    EVERYONE = 15 % everyone, with stops_node, if |_| true;
    THREADS = 25 % traps, with Kind::needs_threads, if |_| true;
    OTHERS = 15 % anything, with has_no_track, if |_| true;
    GROUPS = 80 % anything, with |kind| !kind.needs_main_group(), if |script| script.groups.len() > 1;
    REACTIONS = 30 % reactions, with |kind| takes_node_out(kind) || kind == Kind::ResetConnections, if has_peers;
}

/// The tracks that make the system do something else than serve.
pub(super) const ACTIVITIES: [&Track; 5] = [&LEADERS, &LAGGARDS, &MEMBERS, &COMMANDS, &RESTARTS];

impl Track {
    pub(super) fn fits(&self, script: &mut Script<'_>) -> bool {
        (self.needs)(script) && !self.kinds(script).is_empty()
    }

    /// Returns those of the run's kinds that it can be played with on this cluster.
    pub(super) fn kinds(&self, script: &mut Script<'_>) -> Vec<Kind> {
        let kinds = script.kinds.keys().copied();
        let own = kinds.filter(|kind| (self.takes)(*kind) && !kind.damage_lasts());
        own.filter(|kind| kind.draw(&mut script.draws).is_some())
            .collect()
    }
}

fn has_majority(script: &Script<'_>) -> bool {
    script.minority() > 0
}

fn has_peers(script: &Script<'_>) -> bool {
    script.draws.nodes.len() > 1
}

fn stops_node(kind: Kind) -> bool {
    matches!(kind, Kind::Kill | Kind::PowerLoss | Kind::Restart)
}

fn takes_node_out(kind: Kind) -> bool {
    stops_node(kind) || matches!(kind, Kind::Pause | Kind::Partition)
}

/// Returns whether a node that this takes out keeps its memory, and so its timers.
fn freezes_node(kind: Kind) -> bool {
    matches!(kind, Kind::Pause | Kind::Partition | Kind::SlowFsync)
}

/// Clocks, resources, and any other kind that no track is about.
fn has_no_track(kind: Kind) -> bool {
    !stops_node(kind)
        && !is_trap(kind)
        && !matches!(kind.family(), Family::Network | Family::Administration)
}

/// Stops a node, or cuts it off in one direction or both.
fn take_out(script: &mut Script<'_>, by: Kind, node: &Name) -> Begun {
    use Direction::{Both, In, Out};
    match (by, script.pick([Both, Both, In, Out])) {
        (Kind::Partition, direction) => {
            script.cut_only(Shape::One, direction, Peers::Nodes, slice::from_ref(node))
        }
        _ => script.take_out(by, node),
    }
}

/// Lets a node that was taken out return. It must recover or catch up.
fn bring_back(walk: &mut Walk, script: &mut Script<'_>, node: &Name, out: Begun) {
    let occasion = match script.planned(out).action.kind().ends_nodes() {
        true => Occasion::Start,
        false => Occasion::Work,
    };
    ambush(walk, script, node, occasion);
    script.end(out);
}

/// Gives a node other work while it is in the middle of some: an election, a command or a shutdown.
pub(super) fn provoke(walk: &mut Walk, script: &mut Script<'_>, node: &Name) {
    let is_way = |kind| matches!(kind, Kind::Partition | Kind::Command | Kind::Restart);
    let (way, offer) = (
        script.kind(is_way),
        script.draws.stream.pick(script.staging.commands),
    );
    match (way, offer) {
        (Some(Kind::Command), Some(offer)) => send(walk, script, offer, node),
        (Some(Kind::Restart), _) => script.bounce(Kind::Restart, Role::One, slice::from_ref(node)),
        (Some(Kind::Partition), _) if has_majority(script) => {
            let leader = script.aliases().swap_remove(0);
            let victim = script.pick([&leader, &leader, node]);
            let cut = take_out(script, Kind::Partition, victim);
            walk.hold_until(script, Condition::Leaders(1), script.ms(3.0));
            script.end(cut);
        }
        _ => {}
    }
}

/// Leader after leader is taken out, mostly until just after the next election.
fn leaders(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        if script.has_begun_scene() {
            script.wait(Condition::Progress, script.ms(0.5), script.ms(4.0));
        }
        walk.pause(chain, script, script.ms(1.0), 0.1..=2.5);
        let nodes = script.aliases();
        let out = take_out(script, kind, &nodes[0]);
        walk.may_idle(script, out);
        ambush(walk, script, &nodes[1], Occasion::Work);
        if !script.one_in(5) {
            walk.hold_until(script, Condition::Leaders(1), script.ms(4.0));
        }
        let time_ms = script.spread_ms(0.02..=2.0);
        script.sleep_ms(time_ms);
        bring_back(walk, script, &nodes[0], out);
        script.expect(script.ms(HINDERED_TIMEOUTS));
    }
}

/// A leader is away for longer than a lease, and returns with timers that missed the renewals. The other tracks
/// count in election timeouts, which are mostly much shorter.
fn leases(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    let lease_ms = script.staging.lease_ms.unwrap_or_default();
    while let Some(kind) = walk.next(chain, script) {
        // It must have granted some.
        script.wait(Condition::Progress, script.ms(0.5), script.ms(4.0));
        walk.pause(chain, script, lease_ms, 0.3..=1.0);
        let leader = script.aliases().swap_remove(0);
        // A node whose disk hangs still runs its timers and answers, so that is tried most.
        let out = match kind == Kind::SlowFsync || script.has(Kind::SlowFsync) && script.one_in(2) {
            true => hang_disk(script, &leader),
            false => take_out(script, kind, &leader),
        };
        let time_ms = spread(script, lease_ms, 1.0..=2.0) + script.ms(2.0);
        walk.hold(script, time_ms);
        script.end(out);
    }
}

/// Each new leader is cut off after a few packets, which leaves its first entries on some of the nodes.
fn terms(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    // Those packets must still be under way when it is noticed.
    walk.slow_links(script, 0.03..=0.08);
    while walk.next(chain, script).is_some() {
        walk.pause(chain, script, script.ms(1.0), 0.005..=0.2);
        let cut = CutAfter {
            target: Role::Leader,
            direction: Direction::Out,
            packets: script.pick([0, 0, 1, 2, 3, 4, 6, 8, 16]),
            ..CutAfter::default()
        };
        let cut = script.begin(Action::CutAfter(cut), &[]);
        walk.may_idle(script, cut);
        script.wait(
            Condition::Leaders(1),
            script.ms(2.0 + HINDERED_TIMEOUTS),
            script.ms(6.0),
        );
        script.end(cut);
    }
}

/// Followers miss a few writes, or so many that they need a snapshot.
fn laggards(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    let trailing =
        (script.staging.trailing_writes).filter(|_| !script.staging.restart_drops_trailing);
    let lag = script.staging.timing.lag_writes(trailing);
    let lag = lag.filter(|writes| *writes < COSTLY_LAG_WRITES);
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, walk.work_ms, 0.3..=4.0);
        let node = match script.percent(walk.victim_percent) {
            true => walk.nodes[0].clone(),
            false => script.aliases().swap_remove(1),
        };
        let away = take_out(script, kind, &node);
        let writes = match lag.filter(|_| !script.one_in(4)) {
            Some(lag) => script.draws.spread(lag / 4, lag),
            None => script.number(1..=5),
        };
        let limit_ms = script.spread_ms(4.0..=10.0).min(12 * walk.work_ms);
        walk.hold_until(script, Condition::Writes(writes), limit_ms);
        if script.one_in(2) {
            for ordered in script.order_snapshot() {
                leave_running(walk, script, ordered);
                let time_ms = spread(script, walk.work_ms, 0.2..=1.5);
                script.sleep_ms(time_ms);
            }
        }
        // Its return would repair a majority that is stuck.
        if chain.is_alone || script.one_in(6) {
            script.may_serve();
        }
        bring_back(walk, script, &node, away);
    }
}

/// Nodes leave and return. Each track has its own node, and one node is in none, so a voter is always left.
///
/// A node loses its data only while no other change is asked for, since a late one could give it its vote back.
fn members(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    let empties = script.staging.traits.rejoins_empty || chain.unplayed.contains(&Kind::Replace);
    if walk.replaces || walk.changed > 0 && empties || walk.changed + 1 >= walk.nodes.len() {
        return;
    }
    walk.replaces = empties;
    if !empties {
        chain.palette.retain(|kind| *kind == Kind::MemberChange);
    }
    let own = walk.nodes[walk.changed].clone();
    walk.changed += 1;
    let learner_percent = script.pick([0, 50, 100]);
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, script.ms(1.0), 0.1..=3.0);
        let node = if empties {
            walk.node(script)
        } else {
            own.clone()
        };
        let change = match kind {
            Kind::Replace => replace(script, &node),
            _ => {
                let (learner, timeouts) = (
                    script.percent(learner_percent),
                    script.pick([0.2, 0.2, 1.0]),
                );
                remove_voter(script, &node, learner, timeouts)
            }
        };
        // A join waits for a write, so the clients must go on.
        if !empties {
            walk.may_idle(script, change);
            if script.percent(walk.provoking_percent / 2) {
                provoke(walk, script, &node);
            }
        }
        let time_ms = script.spread_ms(0.05..=5.0);
        script.sleep_ms(time_ms);
        if empties {
            // A join takes a cluster that serves.
            script.must_serve();
        } else {
            ambush(walk, script, &node, Occasion::Work);
        }
        script.end(change);
        script.expect(script.ms(HINDERED_TIMEOUTS + if empties { 4.0 } else { 0.0 }));
        if empties && let Some(by) = script.kind(takes_node_out).filter(|_| script.one_in(2)) {
            script.await_transition(change);
            script.sleep_into_start();
            let (node, time_ms) = (walk.node(script), script.spread_ms(0.05..=2.0));
            let out = take_out(script, by, &node);
            script.end_beside(out, time_ms, Vec::new());
            walk.loose.push(out);
            script.await_end(change);
        }
    }
}

/// The system's commands are traffic: none waits for the answer to another.
fn commands(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    let mut offers = Vec::from_iter(script.staging.commands);
    script.draws.stream.shuffle(&mut offers);
    offers.truncate(script.number(1..=offers.len() as u64) as usize);
    while walk.next(chain, script).is_some()
        && let Some(offer) = script.draws.stream.pick(&offers)
    {
        // A command may be a program, whose start takes the nodes' processor time.
        walk.pause(chain, script, script.ms(1.0), 0.3..=6.0);
        let node = walk.node(script);
        if script.one_in(3) {
            ambush(walk, script, &node, Occasion::Work);
        }
        send(walk, script, offer, &node);
    }
}

fn send(walk: &mut Walk, script: &mut Script<'_>, offer: &Offer, node: &Name) {
    let target = match offer.does {
        Some(Purpose::Transfer) => Role::One,
        _ => script.pick([Role::One, Role::One, Role::Leader, Role::All]),
    };
    let command = script.command(offer, target, slice::from_ref(node), 1);
    leave_running(walk, script, command);
}

fn leave_running(walk: &mut Walk, script: &mut Script<'_>, command: Begun) {
    let time_ms = script.ms(COMMAND_TIMEOUTS).max(COMMAND_MS_MIN);
    script.end_beside(command, time_ms, Vec::new());
    walk.loose.push(command);
}

/// A node is stopped again and again: while it starts, while it catches up, or just after that.
fn restarts(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, walk.work_ms, 1.0..=8.0);
        // No other node serves meanwhile, so most steps would meet it while it is down.
        if script.minority() == 0 && script.has_begun_scene() {
            script.must_serve();
        }
        let node = walk.node(script);
        for again in 0..script.pick([1, 1, 2, 3]) {
            if again > 0 {
                script.sleep_into_start();
            }
            if kind == Kind::Restart {
                ambush(walk, script, &node, Occasion::Work);
            }
            let down = script.take_out(kind, &node);
            script.sleep(0.01..=0.1);
            bring_back(walk, script, &node, down);
        }
    }
}

/// Now and then, no majority is left.
fn everyone(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, script.ms(1.0), 6.0..=25.0);
        let target = script.pick([Role::All, Role::All, Role::Majority, Role::Followers]);
        let down = script.stop(
            kind,
            if has_majority(script) {
                target
            } else {
                Role::All
            },
            &[],
        );
        let time_ms = spread(script, walk.work_ms, 0.05..=1.0);
        script.sleep_ms(time_ms);
        let node = walk.node(script);
        bring_back(walk, script, &node, down);
    }
}

/// A node is hit just after it has logged an event, such as a vote or a snapshot.
fn reactions(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    let mut events = script.staging.events.to_vec();
    script.draws.stream.shuffle(&mut events);
    events.truncate(script.pick([1, 2, 4]));
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, walk.work_ms, 0.3..=3.0);
        let mut node = walk.node(script);
        if let Some(event) = script.draws.stream.pick(&events) {
            script.wait(
                Condition::Logs(*event, None),
                script.ms(4.0),
                script.ms(8.0),
            );
            if !script.one_in(4) {
                node = format!("logger@{}", script.next_id()).into();
            }
        }
        if script.one_in(3) {
            let time_ms = script.spread_ms(0.01..=0.5);
            script.sleep_ms(time_ms);
        }
        if kind == Kind::ResetConnections {
            script.reset(Role::One, &[node]);
            continue;
        }
        let (out, time_ms) = (take_out(script, kind, &node), script.spread_ms(0.05..=3.0));
        walk.hold(script, time_ms);
        bring_back(walk, script, &node, out);
    }
}

/// Faults with their own targets and parameters, from the whole of their range.
fn anything(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, walk.work_ms, 0.3..=4.0);
        let main = script.draws.nodes;
        let is_aimed =
            script.groups.len() < 2 && has_peers(script) && script.percent(walk.victim_percent);
        (script.draws.fixed_target, script.draws.election_ms) =
            (is_aimed.then_some(Role::One), Some(script.ms(1.0)));
        let drawn = match script.groups.is_empty() {
            true => kind
                .draw(&mut script.draws)
                .map(|action| (action, Reach::default())),
            false => groups::draw(kind, script.groups, &mut script.draws),
        };
        // No choice goes by a node's name, so a replay takes the same path whichever node led first.
        let mut order = if script.draws.nodes == main {
            walk.nodes.clone()
        } else {
            Vec::new()
        };
        if !is_aimed {
            script.draws.stream.shuffle(&mut order);
        }
        let fault = drawn.map(|(action, reach)| {
            let own_ms = action.fault().own_length_ms(&mut script.draws);
            let fault = script.begin(action, &order);
            script.planned(fault).reach = reach;
            (fault, own_ms)
        });
        (
            script.draws.nodes,
            script.draws.fixed_target,
            script.draws.election_ms,
        ) = (main, None, None);
        let Some((fault, own_ms)) = fault else {
            return;
        };
        let time_ms = script.spread_ms(0.3..=8.0);
        walk.hold(script, own_ms.unwrap_or(time_ms));
        script.end(fault);
        if kind.may_need_restart() {
            restart_after_error(walk, script, fault);
        }
    }
}
