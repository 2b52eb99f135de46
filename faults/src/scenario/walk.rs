//! A random walk: dozens of overlapping faults, with no recovery in between.
//!
//! Each walk draws its own distribution first, which is known as swarm testing: a small palette of
//! fault types, a pace, and what its steps wait for. A walk that has everything gets deep into nothing.

#[cfg(test)]
mod tests;

use super::combination::{Activity, FollowUp};
use super::members::{remove_voter, replace};
use super::script::{Begun, Script};
use super::{Load, Scenario, activities};
use crate::aim::{Reach, Role};
use crate::kinds::common::{InWalks, cards};
use crate::kinds::{Action, Kind};
use crate::schedule::{Condition, groups};
use crate::target::{FileAccess, FileOperation, Name, Purpose};

/// The steps of one walk. The replicas are compared after it, before a restart can repair a stuck one.
const STEPS_MIN: u64 = 16;
const STEPS_MAX: u64 = 64;
/// Once the run's time is over, a walk goes on only until it has so many faults.
const FAULTS_MIN: u64 = 8;
/// How many of the kinds that a campaign asks for join one palette.
const EXTRA_KINDS_MAX: usize = 3;
/// A program may take this long to start on a busy machine, and healing cuts its command short.
const COMMAND_MS_MIN: u64 = 1_000;

/// What a step waits for, after the one before has begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Wait {
    Time,
    Election,
    Progress,
    Writes,
    LogEvent,
    FileOperation,
}

struct Walk {
    /// The kinds of its faults, repeated by weight, and those that have yet to occur.
    palette: Vec<Kind>,
    unplayed: Vec<Kind>,
    waits: Vec<Wait>,
    /// The usual time between steps, and the range of the faults' durations.
    pace_ms: u64,
    lengths_ms: (u64, u64),
    /// After this long without a write, the faults end, and the walk waits for the cluster.
    stall_ms: u64,
    /// The nodes as they were at the start, the leader first, and the one that many faults hit.
    nodes: Vec<Name>,
    victim: Name,
    /// The activities that it provokes.
    activities: Vec<Activity>,
    /// The shares of the steps that aim at an activity, at the victim and at many nodes, that keep the
    /// victim away for several steps, and that stop the clients.
    activity_percent: u64,
    victim_percent: u64,
    crowd_percent: u64,
    absence_percent: u64,
    idle_percent: u64,
    /// The share of the faults that end at an event, and not after a drawn time.
    event_percent: u64,
    /// The faults that end by themselves.
    timed: Vec<Begun>,
    /// An absence or a change of members, and for how many more steps it lasts. There is only one at a
    /// time, so that the other nodes are a majority that must serve.
    held: Option<(Begun, u64)>,
}

pub(super) fn walk(script: &mut Script<'_>, _: Kind) {
    let mut walk = Walk::draw(script);
    if walk.palette.is_empty() {
        return;
    }
    if script.product().activities.contains(&Activity::FirstStart) && script.one_in(8) {
        walk.provoke(script, &[Activity::FirstStart]);
    }
    if script.one_in(6)
        && let Some(background) =
            script.kind(|kind| matches!(kind.about().in_walks, InWalks::StepOrBackground(_)))
    {
        script.any(background);
    }
    let first_id = script.next_id();
    for _ in 0..script.draws.spread(STEPS_MIN, STEPS_MAX) {
        if script.next_id() < first_id + FAULTS_MIN || script.has_time_left() {
            walk.step(script);
        }
    }
    walk.release(script);
    script.await_ends(&walk.timed);
    script.end_all();
    // Half of the walks leave a node that is stuck as it is, for the comparison of the replicas.
    if script.one_in(2) {
        walk.await_service(script);
        let follow_ups = script.product().follow_ups;
        let follow_up = *script
            .draws
            .stream
            .pick(&follow_ups)
            .unwrap_or(&FollowUp::Service);
        activities::follow_up(script, follow_up, &walk.victim, walk.nodes, Vec::new());
    }
}

impl Walk {
    fn draw(script: &mut Script<'_>) -> Walk {
        let (palette, unplayed) = draw_palette(script);
        let has_disks = palette.iter().any(|kind| kind.needs_disk());
        let mut waits = vec![Wait::Time, Wait::Time];
        for (wait, is_possible) in [
            (Wait::Election, script.minority() > 0),
            (Wait::Progress, true),
            (Wait::Writes, true),
            (Wait::LogEvent, !script.staging.events.is_empty()),
            (Wait::FileOperation, has_disks),
        ] {
            waits.extend((is_possible && script.one_in(2)).then_some(wait));
        }
        let mut activities = script.product().activities;
        activities.retain(|activity| *activity != Activity::FirstStart);
        script.draws.stream.shuffle(&mut activities);
        // That load is costly, and good for little else.
        let wants_snapshots = script.staging.load == Some(Load::Snapshots);
        activities.sort_by_key(|activity| wants_snapshots && activity.load() != Load::Snapshots);
        activities.truncate(script.pick([1, 2, 4]));
        let nodes = script.aliases();
        let (least, most) = script.pick([(0.01, 3.0), (0.01, 10.0), (0.1, 6.0), (0.7, 10.0)]);
        Walk {
            palette,
            unplayed,
            waits,
            pace_ms: script.spread_ms(0.3..=3.0),
            lengths_ms: (script.ms(least).max(1), script.ms(most)),
            stall_ms: script.spread_ms(4.0..=12.0) + script.staging.timing.start_ms,
            victim: nodes[script.pick([0, 1, 1]) % nodes.len()].clone(),
            nodes,
            activities,
            activity_percent: match wants_snapshots {
                true => script.pick([20, 60]),
                false => script.pick([0, 0, 10, 50]),
            },
            victim_percent: script.pick([0, 40, 80]),
            crowd_percent: script.pick([0, 0, 15, 60]),
            absence_percent: script.pick([0, 0, 20]),
            idle_percent: script.pick([0, 0, 0, 70]),
            event_percent: script.pick([0, 30, 70]),
            timed: Vec::new(),
            held: None,
        }
    }

    fn step(&mut self, script: &mut Script<'_>) {
        match &mut self.held {
            Some((_, 0)) => self.release(script),
            Some((_, steps)) => *steps -= 1,
            None => {}
        }
        self.await_service(script);
        // No other node serves meanwhile, so most steps would meet it while it is down.
        if script.minority() == 0 && script.one_in(2) {
            script.must_serve();
        }
        if self.held.is_none()
            && !self.activities.is_empty()
            && script.percent(self.activity_percent)
        {
            return self.provoke(script, &self.activities);
        }
        let kind = (self.unplayed.pop())
            .or_else(|| script.draws.stream.pick(&self.palette).copied())
            .unwrap_or(Kind::Kill);
        let is_change = kind.needs_membership();
        if is_change {
            self.release(script);
        }
        let logger = self.wait(script);
        let is_absence = matches!(kind, Kind::Kill | Kind::Pause | Kind::Partition)
            && self.held.is_none()
            && script.minority() > 0
            && script.percent(self.absence_percent);
        if is_change || is_absence {
            self.hold(script, kind);
        } else if let Some(fault) = self.strike(script, kind, logger) {
            self.limit(script, fault);
        }
    }

    /// Waits until the cluster serves, if it has stalled.
    fn await_service(&self, script: &mut Script<'_>) {
        script.wait_for_service(Condition::Served(self.stall_ms), script.ms(0.4));
    }

    /// Draws something to wait for. Returns `None` for a time.
    fn event(&self, script: &mut Script<'_>) -> Option<Condition> {
        Some(match script.draws.stream.pick(&self.waits)? {
            Wait::Time => return None,
            Wait::Election => Condition::Leaders(1),
            Wait::Progress => Condition::Progress,
            Wait::Writes => Condition::Writes(script.draws.spread(1, 64)),
            Wait::LogEvent => {
                Condition::Logs(*script.draws.stream.pick(script.staging.events)?, None)
            }
            Wait::FileOperation => Condition::Does(file_access(script), None),
        })
    }

    /// Waits for the moment of the next step. Returns an alias for the node that has shown it, if one has.
    fn wait(&self, script: &mut Script<'_>) -> Option<Name> {
        let limit_ms = 3 * self.pace_ms;
        let Some(condition) = self.event(script) else {
            let time_ms = match script.one_in(6) {
                true => script.spread_ms(0.01..=0.3),
                false => script.draws.spread(self.pace_ms / 4, limit_ms),
            };
            script.sleep_ms(time_ms);
            return None;
        };
        let limit_ms = match condition {
            Condition::Writes(_) => 2 * limit_ms,
            Condition::Does(..) => limit_ms,
            _ => limit_ms.max(script.ms(2.5)),
        };
        let is_shown = condition.sign().is_some();
        script.wait(condition, 2 * limit_ms / 3, limit_ms);
        if script.one_in(2) {
            let delay_ms = script.spread_ms(0.01..=0.7);
            script.sleep_ms(delay_ms);
        }
        (is_shown && script.percent(70)).then(|| format!("logger@{}", script.next_id()).into())
    }

    /// Begins a fault of this kind, unless no group of nodes can take it.
    fn strike(&self, script: &mut Script<'_>, kind: Kind, logger: Option<Name>) -> Option<Begun> {
        let chosen = logger.or_else(|| {
            script
                .percent(self.victim_percent)
                .then(|| self.victim.clone())
        });
        let crowd = match script.minority() {
            0 => Role::All,
            _ => script.pick([Role::All, Role::All, Role::Followers, Role::Majority]),
        };
        let is_crowd = chosen.is_none() && script.percent(self.crowd_percent);
        // Its restart must know the node.
        let is_named = kind.may_need_restart() && !is_crowd && script.groups.is_empty();
        let any = script.draws.stream.pick(&self.nodes).filter(|_| is_named);
        let chosen = chosen.or(any.cloned());
        let target = (chosen.as_ref().map(|_| Role::One)).or(is_crowd.then_some(crowd));
        let main = script.draws.nodes;
        (script.draws.fixed_target, script.draws.election_ms) = (target, Some(script.ms(1.0)));
        let drawn = match target.is_none() && !script.groups.is_empty() {
            true => groups::draw(kind, script.groups, &mut script.draws),
            false => kind
                .draw(&mut script.draws)
                .map(|action| (action, Reach::default())),
        };
        // No choice goes by a node's name, so a replay takes the same path whichever node led first.
        let mut order = match script.draws.nodes == main {
            true => self.nodes.clone(),
            false => Vec::new(),
        };
        script.draws.stream.shuffle(&mut order);
        order.retain(|node| Some(node) != chosen.as_ref());
        order.splice(0..0, chosen.clone());
        let fault = drawn.map(|(mut action, reach)| {
            fit_to_system(script, &mut action);
            let fault = script.begin(action, &order);
            // A rule then greets a node that restarts, and a kill ends one that is paused.
            let reaches_absent =
                kind.can_precede_start() || matches!(kind, Kind::Kill | Kind::PowerLoss);
            let planned = script.planned(fault);
            (planned.reach, planned.exact) = (reach, chosen.is_some() && reaches_absent);
            fault
        });
        (
            script.draws.nodes,
            script.draws.fixed_target,
            script.draws.election_ms,
        ) = (main, None, None);
        fault
    }

    /// Lets a fault end by itself.
    fn limit(&mut self, script: &mut Script<'_>, fault: Begun) {
        let (id, action) = (
            script.planned(fault).id,
            script.planned(fault).action.clone(),
        );
        let (kind, (least_ms, most_ms)) = (action.kind(), self.lengths_ms);
        let length_ms = script.draws.spread(least_ms, most_ms);
        let stalled = Condition::Stalled(self.stall_ms);
        let (for_ms, until) = match kind {
            // The length is that of the node's absence, after a crash at a moment of its own.
            _ if kind.fires() && kind.ends_nodes() => {
                let until = vec![Condition::Fired(id), Condition::Time(length_ms)];
                (length_ms + script.spread_ms(2.0..=6.0), until)
            }
            // The faults that follow are to meet it.
            Kind::SlowFsync => (script.spread_ms(1.0..=12.0), vec![stalled]),
            Kind::Command => (length_ms.max(COMMAND_MS_MIN), Vec::new()),
            _ if let Some(own_ms) = action.fault().own_length_ms(&mut script.draws) => {
                (own_ms, vec![stalled])
            }
            // A node then returns in the middle of what the others do, such as an election or a snapshot.
            _ if script.percent(self.event_percent)
                && let Some(event) = self.event(script) =>
            {
                let either = Condition::Either(event.into(), stalled.into());
                (length_ms.max(script.ms(3.0)), vec![either])
            }
            _ => (length_ms, vec![stalled]),
        };
        script.end_beside(fault, for_ms, until);
        if !kind.fires() && script.percent(self.idle_percent) {
            let operations = script.pick([0, 0, 1, 2]);
            script.ration(fault, operations);
        }
        self.timed.push(fault);
        // Until then, the other steps meet a node that has gone on after the error.
        let groups = script.groups;
        let group = script.planned(fault).reach.own(groups);
        let takes_kills = group.is_none_or(|group| !group.spared.contains(&Kind::Kill));
        if kind.may_need_restart() && script.has(Kind::Kill) && takes_kills {
            let stalled = Condition::Stalled(self.stall_ms).into();
            let due = Condition::Within(stalled, script.spread_ms(0.3..=10.0));
            self.timed.push(script.restart_after(fault, due));
        }
    }

    /// Takes a node away or out of the cluster, for several steps.
    fn hold(&mut self, script: &mut Script<'_>, kind: Kind) {
        let any = script
            .draws
            .stream
            .pick(&self.nodes)
            .unwrap_or(&self.victim);
        let node = if script.percent(self.victim_percent) {
            &self.victim
        } else {
            any
        };
        let fault = match kind {
            Kind::MemberChange => {
                let (learner, timeouts) = (script.one_in(3), script.pick([0.1, 0.5, 3.0]));
                remove_voter(script, node, learner, timeouts)
            }
            Kind::Replace => replace(script, node),
            _ => script.take_out(kind, node),
        };
        self.held = Some((fault, script.draws.spread(1, 8)));
    }

    /// Brings that node back once the others have served. Its return would repair a majority that is
    /// stuck, and a change of members takes a cluster that serves.
    fn release(&mut self, script: &mut Script<'_>) {
        if let Some((fault, _)) = self.held.take() {
            script.must_serve();
            script.end(fault);
            if script.planned(fault).action.kind().needs_membership() && script.one_in(2) {
                self.strike_join(script, fault);
            }
        }
    }

    /// Begins a fault of the palette while the node of this change returns to the cluster.
    fn strike_join(&mut self, script: &mut Script<'_>, change: Begun) {
        let kind = script.draws.stream.pick(&self.palette).copied();
        if let Some(kind) = kind.filter(|kind| !kind.needs_membership() && !kind.needs_commands()) {
            script.await_transition(change);
            let delay_ms = script.spread_ms(0.01..=1.0);
            script.sleep_ms(delay_ms);
            if let Some(fault) = self.strike(script, kind, None) {
                self.limit(script, fault);
            }
            script.await_end(change);
        }
    }

    /// Provokes one of these activities, and aims faults of the palette at it.
    fn provoke(&self, script: &mut Script<'_>, activities: &[Activity]) {
        let mut product = script.product();
        product.activities = activities.to_vec();
        product.faults.retain(|kind| self.palette.contains(kind));
        if let Some(mut combination) = product.any(&mut script.draws.stream) {
            if !script.one_in(3) {
                combination.follow_up = FollowUp::Service;
            }
            activities::write(script, combination);
            script.end_all();
        }
    }
}

/// Draws a few kinds. Returns them repeated by weight, and each once.
fn draw_palette(script: &mut Script<'_>) -> (Vec<Kind>, Vec<Kind>) {
    type Weight = fn(Kind) -> u32;
    const CUTS: [Kind; 3] = [Kind::Partition, Kind::Pause, Kind::CutAfter];
    let mut possible = Vec::from_iter(script.kinds.keys().copied());
    possible.retain(|kind| {
        let has_nodes = script.minority() > 0 || !kind.needs_membership();
        !kind.damage_lasts() && has_nodes && kind.draw(&mut script.draws).is_some()
    });
    // Most bugs need a restart or an election besides the fault that they are named after.
    let by_weight: Weight = Kind::weight_in_walks;
    let picks: [(u64, Weight); 5] = [
        (85, |kind| {
            kind.weight_in_walks() * u32::from(kind.ends_nodes() && !kind.needs_membership())
        }),
        (60, |kind| {
            kind.weight_in_walks() * u32::from(CUTS.contains(&kind))
        }),
        (100, by_weight),
        (50, by_weight),
        (50, |_| 1),
    ];
    // What a campaign asks for takes the place of the last two.
    let mut kinds = script.staging.extra_kinds.to_vec();
    kinds.retain(|kind| possible.contains(kind) && !script.has_had(*kind));
    kinds.truncate(EXTRA_KINDS_MAX);
    let own_picks = if kinds.is_empty() { picks.len() } else { 3 };
    for (percent, weight) in picks.into_iter().take(own_picks) {
        let open = possible.iter().filter(|kind| !kinds.contains(*kind));
        let open = Vec::from_iter(
            open.flat_map(|kind| std::iter::repeat_n(*kind, weight(*kind) as usize)),
        );
        if script.percent(percent) {
            kinds.extend(script.draws.stream.pick(&open));
        }
    }
    let election_ms = script.ms(1.0);
    let start_cost_ms =
        (script.staging.start_cost_ms).unwrap_or(script.staging.timing.start_ms / 2);
    let mut palette = Vec::new();
    for kind in &kinds {
        // Starts take most of the processor time of a system that starts slowly.
        let starts = if kind.aims_at_start() {
            8
        } else {
            u64::from(kind.ends_nodes() || kind.may_need_restart())
        };
        let cost_ms = election_ms + starts * start_cost_ms;
        let weight = script.draws.spread(4, 16) * u64::from(script.kinds[kind].clamp(1, 4));
        palette.extend(cards((
            kind,
            &((weight * election_ms / cost_ms.max(1)) as u32),
        )));
    }
    script.draws.stream.shuffle(&mut kinds);
    (palette, kinds)
}

/// Returns a kind of file operation that the nodes are known to make, or else one on any file.
fn file_access(script: &mut Script<'_>) -> FileAccess {
    use FileOperation::{Create, Fsync, Rename, Unlink};
    match script.draws.stream.pick(script.staging.points) {
        Some(point) => point.access.clone(),
        None => FileAccess::new(script.pick([Create, Fsync, Rename, Unlink]), "*"),
    }
}

/// Fills in the parameters that depend on the system's files, failpoints and commands.
fn fit_to_system(script: &mut Script<'_>, action: &mut Action) {
    match action {
        Action::CrashPoint(crash) if script.percent(70) => {
            let target = crash.target;
            *crash = match script.one_in(3) {
                true => script.early_crash(),
                false => script.due_crash(Scenario::Walk),
            };
            crash.target = target;
        }
        Action::Failpoint(failpoint) => failpoint.point = script.failpoints.take(Scenario::Walk),
        Action::SlowFsync(slow) if script.one_in(3) => {
            let points = script.staging.points.iter();
            let syncs = Vec::from_iter(
                points.filter(|point| point.access.operation == FileOperation::Fsync),
            );
            if let Some(point) = script.draws.stream.pick(&syncs) {
                slow.path.clone_from(&point.access.path);
            }
        }
        Action::IoError(error) if script.one_in(3) => error.path = file_access(script).path,
        Action::Command(command) => {
            if let Some(offer) = script.draws.stream.pick(script.staging.commands) {
                command.name.clone_from(&offer.name);
                if offer.does == Some(Purpose::Transfer) {
                    command.target = Role::One;
                }
            }
            command.wait_ms = Some(script.spread_ms(0.01..=1.0).min(COMMAND_MS_MIN));
        }
        _ => {}
    }
}
