//! The tracks of walks. Each is one row of a table, and a function that writes its chain of faults.

use std::slice;

use super::{Chain, Walk, rounds, spread};
use crate::aim::{Direction, Peers, Reach, Role, Shape};
use crate::kinds::{Action, CrashPoint, CutAfter, Family, IoError, Kind, SlowFsync};
use crate::scenario::members::{remove_voter, replace};
use crate::scenario::script::{Begun, Script};
use crate::scenario::{COSTLY_LAG_WRITES, Scenario};
use crate::schedule::{Condition, groups};
use crate::target::{FileAccess, FileOperation, Name, Purpose};

/// A program may take this long to start on a busy machine, and healing cuts its command short.
const COMMAND_MS_MIN: u64 = 1_000;

/// By about so many election timeouts, the other tracks delay a step that needs a leader. Tracks should end together.
const HINDERED_TIMEOUTS: f64 = 1.5;

pub(super) struct Track {
    /// The share of the densest walks that have it.
    pub percent: u64,
    /// The kinds of faults that it can be played with.
    pub takes: fn(Kind) -> bool,
    /// What else it needs.
    needs: fn(&Script<'_>) -> bool,
    pub write: fn(&mut Walk, &mut Chain, &mut Script<'_>),
}

macro_rules! tracks {
    ($($name:ident = $percent:literal % $write:path, with $takes:expr, if $needs:expr;)+) => {
        $(pub(super) const $name: Track = Track {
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
    TERMS = 40 % terms, with |kind| kind == Kind::CutAfter, if has_majority;
    ROUNDS = 0 % rounds::rounds, with |kind| kind == Kind::CutAfter, if |_| false;
    LAGGARDS = 50 % laggards, with takes_node_out, if has_majority;
    SLOW_FILES = 55 % slow_files, with |kind| kind == Kind::SlowFsync, if |_| true;
    MORE_SLOW_FILES = 25 % slow_files, with |kind| kind == Kind::SlowFsync, if |_| true;
    LINKS = 35 % anything, with |kind| kind.family() == Family::Network, if |_| true;
    MEMBERS = 50 % members, with Kind::needs_membership, if has_majority;
    MORE_MEMBERS = 20 % members, with |kind| kind == Kind::MemberChange, if has_majority;
    COMMANDS = 55 % commands, with Kind::needs_commands, if |script| !script.staging.commands.is_empty();
    CRASHES = 30 % crashes, with |kind| kind.fires() && (kind.ends_nodes() || kind.needs_failpoints()), if |_| true;
    ERRORS = 25 % errors, with |kind| kind.may_need_restart() && kind.needs_disk(), if |_| true;
    RESTARTS = 10 % restarts, with stops_node, if |_| true;
    EVERYONE = 15 % everyone, with stops_node, if |_| true;
    THREADS = 25 % threads, with Kind::needs_threads, if |_| true;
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

/// Clocks, resources, and any other kind that no track is about.
fn has_no_track(kind: Kind) -> bool {
    !stops_node(kind)
        && (!kind.fires() || kind.loses_synced_data())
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

/// Leader after leader is taken out, mostly until just after the next election.
fn leaders(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        if script.has_begun_scene() {
            script.wait(Condition::Progress, script.ms(0.5), script.ms(4.0));
        }
        walk.pause(chain, script, script.ms(1.0), 0.1..=2.5);
        let out = take_out(script, kind, &script.aliases()[0]);
        walk.may_idle(script, out);
        if !script.one_in(5) {
            walk.hold_until(script, Condition::Leaders(1), script.ms(4.0));
        }
        let time_ms = script.spread_ms(0.02..=2.0);
        script.sleep_ms(time_ms);
        script.end(out);
        script.expect(script.ms(HINDERED_TIMEOUTS));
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
    let lag = script.staging.timing.lag_writes(trailing, 1);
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
        script.end(away);
    }
}

/// One kind of file is slow, which holds open whatever a node does with it.
fn slow_files(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while walk.next(chain, script).is_some() {
        walk.pause(chain, script, walk.work_ms, 0.1..=2.0);
        let (access, is_rare) = file_operation(script, &[FileOperation::Fsync]);
        // The cluster does not serve while the logs of all nodes are very slow.
        let is_on_all = script.percent(if is_rare { 60 } else { 20 });
        let added_ms = script.spread_ms(if is_on_all && !is_rare {
            0.03..=0.5
        } else {
            0.2..=4.0
        });
        let slow = SlowFsync {
            target: if is_on_all { Role::All } else { Role::One },
            path: access.path,
            added_ms,
        };
        let node = walk.node(script);
        let slow = begin_on_disks(script, Action::SlowFsync(slow), &node);
        let time_ms = spread(script, walk.work_ms, 4.0..=16.0).max(added_ms);
        walk.hold(script, time_ms);
        script.end(slow);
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
                    script.pick([0.2, 0.5, 2.0]),
                );
                remove_voter(script, &node, learner, timeouts)
            }
        };
        walk.may_idle(script, change);
        let time_ms = script.spread_ms(0.05..=5.0);
        script.sleep_ms(time_ms);
        if empties {
            // A join takes a cluster that serves.
            script.must_serve();
        }
        script.end(change);
        script.expect(script.ms(4.0 + HINDERED_TIMEOUTS));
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
        walk.pause(chain, script, walk.work_ms, 0.1..=4.0);
        let target = match offer.does {
            Some(Purpose::Transfer) => Role::One,
            _ => script.pick([Role::One, Role::One, Role::Leader, Role::All]),
        };
        let node = walk.node(script);
        let command = script.command(offer, target, &[node], 1);
        leave_running(walk, script, command);
    }
}

fn leave_running(walk: &mut Walk, script: &mut Script<'_>, command: Begun) {
    script.end_beside(command, (2 * walk.work_ms).max(COMMAND_MS_MIN), Vec::new());
    walk.loose.push(command);
}

/// Nodes crash at file operations and failpoints. A rule on all nodes hits the first that gets there.
fn crashes(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, walk.work_ms, 0.3..=3.0);
        let target = script.pick([Role::One, Role::One, Role::All]);
        let crash = if script.one_in(4) {
            script.early_crash()
        } else {
            script.due_crash(Scenario::Walk)
        };
        let Some(action) = (match kind {
            Kind::CrashPoint => Some(Action::CrashPoint(CrashPoint { target, ..crash })),
            Kind::Failpoint => script.due_failpoint(Scenario::Walk, target),
            _ => script.drawn_for(kind, Role::One),
        }) else {
            return;
        };
        let node = walk.node(script);
        let armed = begin_on_disks(script, action, &node);
        await_firing(walk, script, armed);
    }
}

/// File operations fail, the rare ones most often. So do the reads of a node that starts.
fn errors(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, walk.work_ms, 0.5..=5.0);
        let (node, (mut access, is_rare)) = (
            walk.node(script),
            file_operation(script, FileOperation::ALL),
        );
        let target = if is_rare && script.one_in(3) {
            Role::All
        } else {
            Role::One
        };
        let down = (script.has(Kind::Kill) && script.one_in(4))
            .then(|| script.take_out(Kind::Kill, &node));
        if down.is_some() && !script.one_in(3) {
            access.operation = FileOperation::Read;
        }
        let action = match kind {
            Kind::IoError => Action::IoError(IoError {
                target,
                operation: access.operation,
                path: access.path,
                once: !script.one_in(4),
            }),
            _ if let Some(action) = script.drawn_for(kind, target) => action,
            _ => return,
        };
        let failing = begin_on_disks(script, action, &node);
        script.end_each(down);
        await_firing(walk, script, failing);
        restart_after_error(walk, script, failing);
    }
}

/// A node may refuse to serve after an error until it is restarted. Meanwhile, other faults meet one that went on.
fn restart_after_error(walk: &mut Walk, script: &mut Script<'_>, error: Begun) {
    let groups = script.groups;
    let group = script.planned(error).reach.own(groups);
    if script.has(Kind::Kill) && group.is_none_or(|group| !group.spared.contains(&Kind::Kill)) {
        let stalled = Condition::Stalled(walk.stall_ms).into();
        let due = Condition::Within(stalled, spread(script, walk.work_ms, 1.0..=30.0));
        walk.loose.push(script.restart_after(error, due));
    }
}

/// Begins a rule that keeps to its node, and so greets one that is down when it starts.
fn begin_on_disks(script: &mut Script<'_>, action: Action, node: &Name) -> Begun {
    let can_precede_start = action.kind().can_precede_start();
    let rule = script.begin(action, slice::from_ref(node));
    script.planned(rule).exact = can_precede_start;
    rule
}

/// Ends a fault soon after it has fired.
fn await_firing(walk: &Walk, script: &mut Script<'_>, rule: Begun) {
    let fired = Condition::Fired(script.planned(rule).id);
    walk.hold_until(script, fired, 6 * walk.work_ms);
    let time_ms = spread(script, walk.work_ms, 0.02..=2.0);
    script.sleep_ms(time_ms);
    script.end(rule);
}

/// Draws one of these operations on a kind of file that the nodes are known to use, or else on any file. Also returns
/// whether it is rare. Each kind is as likely as any other, however seldom it occurs.
fn file_operation(script: &mut Script<'_>, operations: &[FileOperation]) -> (FileAccess, bool) {
    let census = script.staging.census.iter();
    let known = Vec::from_iter(census.filter(|(access, _)| operations.contains(&access.operation)));
    let most = known.iter().map(|(_, count)| **count).max().unwrap_or(0);
    match script
        .draws
        .stream
        .pick(&known)
        .filter(|_| !script.one_in(6))
    {
        Some((access, count)) => ((*access).clone(), **count < most / 4),
        None => {
            let operation = *script
                .draws
                .stream
                .pick(operations)
                .unwrap_or(&FileOperation::Fsync);
            let is_usual = matches!(operation, FileOperation::Write | FileOperation::Fsync);
            (FileAccess::new(operation, "*"), !is_usual)
        }
    }
}

/// One thread after another is held, for up to a few election timeouts.
fn threads(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        walk.pause(chain, script, walk.work_ms, 0.02..=0.5);
        let (node, target) = (
            walk.node(script),
            script.pick([Role::One, Role::Leader, Role::All]),
        );
        let Some(trap) = script.aimed(kind, target, &[node]) else {
            return;
        };
        // Most traps catch a thread at once.
        let caught = Condition::Fired(script.planned(trap).id);
        script.wait(caught, walk.work_ms / 2, 6 * walk.work_ms);
        let time_ms = script.spread_ms(0.04..=4.0);
        script.sleep_ms(time_ms);
        script.end(trap);
    }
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
        for again in 0..script.pick([1, 2, 3]) {
            if again > 0 {
                script.sleep_into_start();
            }
            script.bounce(kind, Role::One, slice::from_ref(&node));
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
        script.end(down);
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
        script.end(out);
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
