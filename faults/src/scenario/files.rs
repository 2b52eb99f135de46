//! Scenarios that crash nodes at file operations, or take files from them.
//!
//! Nothing tells what makes a node perform an operation. So a scenario arms several points at once,
//! and then provokes one kind of work. A node restarts as soon as it has crashed, repeats the work,
//! and meets its next point.

use std::collections::BTreeMap;
use std::slice;

use super::script::{Begun, Script};
use super::snapshots::return_for_snapshot;
use super::{COSTLY_LAG_WRITES, Scenario};
use crate::aim::Role;
use crate::kinds::{Action, CrashKind, CrashPoint, Kind, Moment, Point};
use crate::schedule::Event;
use crate::target::FileOperation::{self, Create, Fsync, Rename, Truncate, Unlink, Write};
use crate::target::{FileAccess, Name};

/// What is tried on any file while no points are known, repeated by weight.
const BLIND: [FileOperation; 8] = [
    Rename, Rename, Create, Create, Unlink, Truncate, Fsync, Write,
];
/// After how many of the syncs for a received snapshot a node crashes.
const SNAPSHOT_SYNCS: u64 = 4;
/// A longer stall would only hold up the schedule.
const STALL_MS_MAX: u64 = 300;

/// The points that are due. Each scenario starts with the first, since one operation can be part
/// of different work: a snapshot is written when it is taken, and when it is received.
pub(super) struct Points<'a, P> {
    due: &'a [P],
    taken: BTreeMap<Scenario, usize>,
}

impl<'a, P: Clone> Points<'a, P> {
    pub(crate) fn new(due: &'a [P]) -> Self {
        let taken = BTreeMap::new();
        Points { due, taken }
    }

    pub(crate) fn take(&mut self, scenario: Scenario) -> Option<P> {
        let taken = self.taken.entry(scenario).or_default();
        *taken += 1;
        self.due.iter().cycle().nth(*taken - 1).cloned()
    }
}

impl Script<'_> {
    /// Returns a crash at the scenario's next point.
    pub(super) fn due_crash(&mut self, scenario: Scenario) -> CrashPoint {
        let Some(point) = self.points.take(scenario) else {
            let operation = self.draws.deal("blind crash", &BLIND).unwrap_or(Write);
            let nth = self.pick([1, 1, 2]);
            return self.blind_crash(operation, nth);
        };
        CrashPoint {
            // The steps after a rare operation often go to the log, where no kind singles them out.
            later: if self.one_in(4) {
                self.number(1..=6)
            } else {
                0
            },
            ..self.crash_at(point)
        }
    }

    /// Returns a crash at the nth such operation on any file.
    pub(super) fn blind_crash(&mut self, operation: FileOperation, nth: u64) -> CrashPoint {
        let crash = self.pick([CrashKind::Kill, CrashKind::PowerLoss, CrashKind::PowerLoss]);
        let moment = self.pick([Moment::Before, Moment::After]);
        let point = Point::new(crash, moment, FileAccess::new(operation, "*"));
        CrashPoint {
            nth,
            ..self.crash_at(point)
        }
    }

    /// Returns a crash at one of the next few steps that make something durable.
    pub(super) fn early_crash(&mut self) -> CrashPoint {
        let (operation, nth) = (self.pick([Write, Fsync, Fsync]), self.number(1..=4));
        self.blind_crash(operation, nth)
    }

    /// Returns a crash at one of the operations that set up a node's directory.
    pub(super) fn crash_in_start(&mut self) -> CrashPoint {
        let operation = self.draws.deal("blind crash", &BLIND).unwrap_or(Write);
        let nth = self.pick([1, 1, 2, 3, 5, 8]);
        self.blind_crash(operation, if operation == Write { nth } else { nth.min(3) })
    }

    fn crash_at(&mut self, point: Point) -> CrashPoint {
        CrashPoint {
            operation: point.access.operation,
            path: point.access.path,
            moment: point.moment,
            crash: point.crash,
            stall_ms: if self.one_in(2) { self.stall_ms() } else { 0 },
            ..CrashPoint::default()
        }
    }

    /// Returns time for the node's other threads to go on, and for an early answer to leave.
    fn stall_ms(&mut self) -> u64 {
        self.time_ms(0.05..=0.2).min(STALL_MS_MAX)
    }

    /// Arms a crash on a node for this many election timeouts. The node restarts at once.
    pub(super) fn arm(&mut self, crash: CrashPoint, node: &Name, timeouts: f64) -> Begun {
        let armed = self.begin(Action::CrashPoint(crash), slice::from_ref(node));
        self.end_when_fired(armed, timeouts);
        armed
    }

    /// Arms `count` points of a scenario on each of these nodes.
    fn arm_due(&mut self, scenario: Scenario, count: usize, nodes: &[Name]) -> Vec<Begun> {
        let turns = nodes.iter().cycle().take(count * nodes.len());
        let arm = |node| {
            let crash = self.due_crash(scenario);
            self.arm(crash, node, 5.0)
        };
        turns.map(arm).collect()
    }

    /// Mostly tests what a node makes of the next writes, or lets it lead, so that clients see what it has recovered.
    /// `nodes` are all of them.
    pub(super) fn test_recovery(&mut self, node: &Name, nodes: &[Name]) {
        match self.pick([0, 0, 1, 1, 2]) {
            _ if !self.has(Kind::Partition) => {}
            0 if self.has(Kind::Kill) => {
                self.all_follow();
                self.restart_as_sole_holder(Kind::Kill, node, nodes);
            }
            0 | 1 => {
                self.settle();
                self.make_leader(node);
            }
            _ => {}
        }
    }

    /// A kill or a partition, for a scenario that has either.
    pub(super) fn outage(&mut self) -> Kind {
        match self.has(Kind::Partition) {
            true => self.kill_or_cut(),
            false => Kind::Kill,
        }
    }
}

pub(super) fn crash_in_catch_up(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let victims = &nodes[1..=script.minority()];
    let by = script.outage();
    let away: Vec<Begun> = victims.iter().map(|it| script.take_out(by, it)).collect();
    script.leave_behind(victims);
    let mut armed = script.arm_due(Scenario::CrashInCatchUp, 4, victims);
    let early = script.early_crash();
    armed.push(script.arm(early, &victims[0], 5.0));
    script.end_each(away);
    script.await_ends(&armed);
    script.test_recovery(&victims[0], &nodes);
}

/// A received snapshot takes several syncs: of its file, of the folder, of the log. The disk is in
/// another state after each, and no kind of operation tells these apart from other work.
pub(super) fn crash_in_snapshot(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let (victim, by) = (&nodes[1], script.outage());
    // Until a snapshot is durable, a crash makes the leader send it again. So one lag may do for all.
    let is_cheap = script
        .lag_writes()
        .is_some_and(|writes| writes < COSTLY_LAG_WRITES);
    let mut slow = None;
    for nth in 1..=SNAPSHOT_SYNCS {
        if nth == 1 || is_cheap {
            slow = return_for_snapshot(script, by, victim);
        }
        script.logs(Event::SnapshotBegun, None);
        let crash = CrashPoint {
            moment: Moment::After,
            ..script.blind_crash(Fsync, nth)
        };
        let armed = script.arm(crash, victim, 2.0);
        script.await_ends(&[armed]);
        if nth == SNAPSHOT_SYNCS || is_cheap {
            script.end_each(slow);
            script.all_follow();
        }
    }
    script.test_recovery(victim, &nodes);
}

pub(super) fn crash_in_election(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let by = script.outage();
    let out = script.take_out(by, &nodes[0]);
    // The last entries are saved by then, so that the next writes are those of terms and votes.
    script.sleep(0.1..=0.2);
    let mut armed = script.arm_due(Scenario::CrashInElection, 1, &nodes[1..]);
    for voter in &nodes[1..] {
        let early = script.early_crash();
        armed.push(script.arm(early, voter, 4.0));
    }
    script.elected();
    script.writes(1..=3);
    // The old leader recovers, or gives up the end of its log.
    let crashes = [
        script.due_crash(Scenario::CrashInElection),
        script.early_crash(),
    ];
    armed.extend(crashes.map(|crash| script.arm(crash, &nodes[0], 2.0)));
    script.end(out);
    script.await_ends(&armed);
    script.test_recovery(&nodes[0], &nodes);
}

pub(super) fn crash_together(script: &mut Script<'_>, _: Kind) {
    let leader = &script.aliases()[..1];
    let crash = if script.one_in(2) {
        // No node is left that could repair the others. The point is any that is due, since the first
        // ones are often those that nothing provokes.
        let crash = match script.draws.stream.pick(script.points.due) {
            Some(point) => script.crash_at(point.clone()),
            None => script.early_crash(),
        };
        CrashPoint {
            target: Role::All,
            ..crash
        }
    } else {
        // A follower that answers before it has saved lets the leader commit what only it has.
        CrashPoint {
            target: Role::Followers,
            operation: script.pick([Write, Fsync]),
            moment: Moment::Before,
            stall_ms: script.stall_ms(),
            ..CrashPoint::default()
        }
    };
    let spares_leader = crash.target == Role::Followers;
    let armed = script.begin(Action::CrashPoint(crash), leader);
    script.fired(armed);
    if spares_leader {
        let by = script.outage();
        script.take_out(by, &leader[0]);
    } else {
        script.sleep(0.2..=0.6);
    }
    script.end(armed);
    script.must_serve();
    script.serve();
}

/// A node that answers before it has saved loses that write, unless another node has it.
pub(super) fn early_answers(script: &mut Script<'_>, _: Kind) {
    let mut crashes = vec![script.due_crash(Scenario::EarlyAnswers)];
    for operation in [Write, Fsync] {
        crashes.push(CrashPoint {
            moment: Moment::Before,
            stall_ms: script.stall_ms(),
            ..script.blind_crash(operation, 1)
        });
    }
    for crash in crashes {
        let on_all = CrashPoint {
            target: Role::All,
            ..crash
        };
        let armed = script.begin(Action::CrashPoint(on_all), &[]);
        script.fired(armed);
        script.sleep(0.2..=0.3);
        script.end(armed);
        script.must_serve();
        script.serve();
    }
}

/// Raft promises nothing once a node forgets what it has acknowledged. So the victims return only
/// when the others have all that was committed, and a new leader has dropped what the old one knew
/// about their logs. They must then refuse to start, or catch up.
pub(super) fn lost_files(script: &mut Script<'_>, kind: Kind) {
    // All damage of a run goes to the same minority, the last of one label's aliases.
    let earlier = (script.faults.iter()).find(|it| it.action.kind().damage_lasts());
    let nodes = earlier.map_or_else(
        || script.aliases(),
        |damage| script.aliases_like(&damage.order[0]),
    );
    let victims = &nodes[nodes.len() - script.minority()..];
    script.snapshot();
    let mut faults = Vec::new();
    for victim in victims {
        let Some(mut action) = kind.draw(&mut script.draws) else {
            return;
        };
        match &mut action {
            Action::TruncateFile(it) => it.target = Role::One,
            Action::DeleteFile(it) => it.target = Role::One,
            Action::RestoreData(it) => it.target = Role::One,
            _ => {}
        }
        faults.push(script.begin(action, slice::from_ref(victim)));
    }
    if kind == Kind::RestoreData {
        // The copies grow old.
        script.snapshot();
        faults.push(script.stop(Kind::Kill, Role::Minority, victims));
    }
    script.must_serve();
    script.writes(2..=5);
    script.bounce(Kind::Kill, Role::Leader, &[]);
    script.must_serve();
    script.end_each(faults);
    if script.has(Kind::Partition) {
        script.settle();
        script.make_leader(&victims[0]);
    }
}
