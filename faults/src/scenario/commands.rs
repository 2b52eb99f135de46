//! Scenarios about a system's own commands: transfers of leadership, snapshots and compactions.

use std::slice;

use serde::{Deserialize, Serialize};

use super::members::remove_voter;
use super::script::{Begun, Script};
use super::{Scenario, State};
use crate::aim::{Direction, Peers, Role, Shape};
use crate::kinds::{Action, Command, CrashKind, CrashPoint, IoError, Kind, Moment, SlowFsync};
use crate::schedule::{Event, Operations};
use crate::target::FileOperation::{self, Create, Fsync, Rename};
use crate::target::{Name, Purpose};

const TRANSFER: &[Purpose] = &[Purpose::Transfer];
const MAINTENANCE: &[Purpose] = &[Purpose::Snapshot, Purpose::Compact];
/// How many commands one step tries.
const COMMANDS_MAX: usize = 3;
/// How long a step waits for a command. On a busy machine, its program may take a second to start.
const COMMAND_WAIT_MS: (u64, u64) = (2_000, 10_000);
/// How much longer each sync of a temporary file takes while a snapshot is to overtake a command.
const OVERTAKING_MS: u64 = 1_000;
/// Matches both `tmp` and `temp`.
const TEMPORARY_FILES: &str = "*t*mp*";

/// A command of the system's definition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Offer {
    /// Its name.
    pub name: String,
    /// What it does, if the definition says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub does: Option<Purpose>,
}

impl Offer {
    /// Describes a command.
    pub fn new(name: &str, does: Option<Purpose>) -> Self {
        let name = name.to_owned();
        Offer { name, does }
    }
}

/// Returns the commands with one of these purposes, or else those that may have any.
fn candidates<'a>(offers: &'a [Offer], purposes: &[Purpose]) -> Vec<&'a Offer> {
    let serves = |offer: &Offer| offer.does.is_some_and(|it| purposes.contains(&it));
    let is_declared = offers.iter().any(serves);
    let is_candidate = |offer: &&Offer| serves(offer) || !is_declared && offer.does.is_none();
    offers.iter().filter(is_candidate).collect()
}

impl Scenario {
    /// Returns what one of the system's commands must do. Empty if it needs no command.
    pub(super) fn purposes(self) -> &'static [Purpose] {
        match self.aim() {
            State::TransferAsked => TRANSFER,
            _ if self == Scenario::SnapshotOverConflict => &[Purpose::Snapshot],
            _ if self == Scenario::SnapshotInCompaction => &[Purpose::Compact],
            State::CommandRan => MAINTENANCE,
            _ => &[],
        }
    }

    /// Returns whether one of these commands may do what it needs, if it needs one.
    pub fn finds_command(self, offers: &[Offer]) -> bool {
        self.purposes().is_empty() || !candidates(offers, self.purposes()).is_empty()
    }
}

impl<'a> Script<'a> {
    /// Returns the commands to try, in a drawn order.
    fn commands_for(&mut self, purposes: &[Purpose]) -> Vec<&'a Offer> {
        let mut offers = candidates(self.staging.commands, purposes);
        self.draws.stream.shuffle(&mut offers);
        offers.truncate(COMMANDS_MAX * usize::from(self.has(Kind::Command)));
        offers
    }

    /// Returns the commands that may rewrite files, in a drawn order.
    fn commands_on_files(&mut self) -> Vec<&'a Offer> {
        let mut offers = Vec::from_iter(self.staging.commands);
        offers.retain(|offer| offer.does != Some(Purpose::Transfer));
        self.draws.stream.shuffle(&mut offers);
        offers.truncate(COMMANDS_MAX);
        offers
    }

    pub(crate) fn command(
        &mut self,
        offer: &Offer,
        target: Role,
        first: &[Name],
        wait_ms: u64,
    ) -> Begun {
        let command = Command {
            target,
            name: offer.name.clone(),
            wait_ms: Some(wait_ms),
        };
        self.begin(Action::Command(command), first)
    }

    /// Runs a command, and gives it time to finish.
    pub(crate) fn complete(&mut self, offer: &Offer, target: Role, first: &[Name]) {
        let (least_ms, most_ms) = COMMAND_WAIT_MS;
        let wait_ms = self.time_ms(2.0..=2.0).clamp(least_ms, most_ms);
        let command = self.command(offer, target, first, wait_ms);
        // A fault counts only if an operation overlaps it.
        self.writes(1..=1);
        self.end(command);
    }

    /// Runs each command that may rewrite the files of this node.
    pub(crate) fn complete_all(&mut self, node: &[Name]) {
        let mut offers = self.commands_on_files();
        // What a compaction has removed, another command may bring back from an old file.
        offers.sort_by_key(|offer| offer.does.is_none());
        for offer in offers {
            self.writes(10..=50);
            self.complete(offer, Role::One, node);
        }
    }

    /// Runs a command on a node that is about to crash, and waits until the node is back.
    fn interrupt(&mut self, offer: &Offer, crash: CrashPoint, node: &[Name]) {
        self.writes(10..=50);
        let armed = self.arm(crash, &node[0], 2.0);
        let command = self.command(offer, Role::One, node, 1);
        self.await_ends(&[armed]);
        self.end(command);
        self.all_follow();
    }

    /// Delays a node's syncs of these files.
    pub(crate) fn slow_files(&mut self, node: &[Name], path: &str, added_ms: u64) -> Begun {
        let slow = SlowFsync {
            target: Role::One,
            path: path.to_owned(),
            added_ms,
        };
        self.begin(Action::SlowFsync(slow), node)
    }

    /// Asks that this node become the leader, and goes on at once.
    pub(crate) fn transfer(&mut self, heir: &Name) -> Vec<Begun> {
        let offers = self.commands_for(TRANSFER).into_iter();
        let ask = |offer| self.command(offer, Role::One, slice::from_ref(heir), 1);
        offers.map(ask).collect()
    }

    /// Asks all nodes for a snapshot, if a command can, and goes on at once.
    pub(crate) fn order_snapshot(&mut self) -> Vec<Begun> {
        let mut offers = self.commands_for(&[Purpose::Snapshot]);
        offers.retain(|offer| offer.does.is_some());
        Vec::from_iter(
            offers
                .into_iter()
                .map(|offer| self.command(offer, Role::All, &[], 1)),
        )
    }

    /// Makes the nodes take a snapshot and compact now, as far as commands can. Returns whether one
    /// of them is sure to take a snapshot.
    pub(crate) fn snapshot_now(&mut self) -> bool {
        let offers = self.commands_for(MAINTENANCE);
        for offer in &offers {
            let target = match offer.does {
                Some(Purpose::Snapshot) => self.pick([Role::Leader, Role::All]),
                // It may be a transfer, which changes nothing if the leader is its target.
                _ => Role::Leader,
            };
            self.complete(offer, target, &[]);
        }
        offers.iter().any(|it| it.does == Some(Purpose::Snapshot))
    }
}

/// A leader takes no writes during a transfer, so it must give up on one that cannot succeed.
pub(super) fn failed_transfer(script: &mut Script<'_>, by: Kind) {
    let heir = &script.aliases()[1];
    let away = match by {
        Kind::MemberChange => {
            let learner = script.one_in(2);
            remove_voter(script, heir, learner, 4.0)
        }
        _ => script.take_out(by, heir),
    };
    if script.one_in(2) {
        script.writes(1..=5);
    }
    let asked = script.transfer(heir);
    script.sleep(1.0..=1.5);
    script.end_each(asked);
    script.must_serve();
    script.serve();
    // Now it is back, but behind.
    let slow = script.slow_links(0.02..=0.1);
    script.end(away);
    script.sleep(0.01..=0.6);
    script.transfer(heir);
    script.sleep(1.0..=1.5);
    script.end_each(slow);
    script.serve();
}

/// What a leader knew of an unfinished transfer must not outlive its term.
pub(super) fn deposed_in_transfer(script: &mut Script<'_>, by: Kind) {
    let nodes = script.aliases();
    let (old, heir) = (&nodes[0], &nodes[1]);
    let away = script.take_out(by, heir);
    // One transfer runs out of time, and the next is under way.
    let mut asked = Vec::new();
    for _ in 0..2 {
        script.sleep(1.3..=1.8);
        asked.extend(script.transfer(heir));
    }
    script.sleep(0.05..=0.7);
    let isolation = script.isolate(old);
    script.sleep(1.5..=2.0);
    script.end_each(asked);
    script.end_each([away, isolation]);
    script.settle();
    script.transfer(old);
    script.leads(old);
    script.serve();
}

/// The heir does not wait for the old leader's lease to run out, so that must give the lease up.
pub(super) fn unheard_transfer(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let (old, heir) = (&nodes[..1], &nodes[1]);
    // A leader hands over only once it has heard that its heir has every entry.
    if script.has(Kind::Delay) && script.one_in(2) {
        let late_ms = script.time_ms(0.25..=0.4);
        script.delay(Role::One, Direction::In, late_ms, old);
        script.writes(1..=2);
        script.transfer(heir);
        script.leads(heir);
        script.cut_only(Shape::One, Direction::In, Peers::Nodes, old);
    } else {
        let idle = script.hush(&nodes);
        script.sleep(0.2..=0.4);
        script.cut_only(Shape::One, Direction::In, Peers::Nodes, old);
        script.transfer(heir);
        script.sleep(0.05..=0.15);
        script.end_each(idle);
        script.leads(heir);
    }
    script.serve();
}

pub(super) fn quick_transfers(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    if script.one_in(2) {
        script.slow_links(0.01..=0.08);
    }
    let count = script.number(4..=8) as usize;
    for heir in nodes.iter().cycle().skip(1).take(count) {
        script.transfer(heir);
        match script.one_in(3) {
            // The next one comes while this one is under way.
            true => script.sleep(0.01..=0.1),
            false => script.sleep(0.3..=0.6),
        }
    }
    if script.has(Kind::Kill) && script.one_in(2) {
        script.change_leader(Kind::Kill);
    }
    script.serve();
}

pub(super) fn forced_snapshot(script: &mut Script<'_>, by: Kind) {
    let lagging = &script.aliases()[1];
    let away = script.take_out(by, lagging);
    // The second snapshot replaces the first, and its log begins after the follower's ends.
    for _ in 0..2 {
        script.writes(20..=100);
        script.snapshot_now();
    }
    script.end(away);
    if script.one_in(2) {
        // One more, while the follower may be receiving the last.
        script.sleep(0.05..=0.5);
        script.snapshot_now();
    }
    script.settle();
    let crash = script.kind(|kind| matches!(kind, Kind::Kill | Kind::PowerLoss));
    if let Some(crash) = crash {
        let target = script.pick([Role::One, Role::All]);
        script.bounce(crash, target, slice::from_ref(lagging));
        script.settle();
    }
    if script.has(Kind::Partition) {
        script.make_leader(lagging);
    }
}

/// An interrupted command leaves an empty or partial file behind, which the next start must ignore.
pub(super) fn crash_in_command(script: &mut Script<'_>, _: Kind) {
    let node = &script.aliases()[1..2];
    for offer in script.commands_on_files() {
        let crash = match script.one_in(3) {
            true => {
                let (operation, nth) = script.pick([(Rename, 1), (Create, 1), (Fsync, 3)]);
                script.blind_crash(operation, nth)
            }
            false => kill_at(Moment::After, Create, TEMPORARY_FILES),
        };
        script.interrupt(offer, crash, node);
    }
    script.complete_all(node);
}

/// Just before its rename a temporary file is complete, and so most easily taken for the real one.
pub(super) fn unfinished_command(script: &mut Script<'_>, _: Kind) {
    let node = &script.aliases()[1..2];
    // A command's second run begins from what its first has left.
    script.complete_all(node);
    for offer in script.commands_on_files() {
        script.interrupt(offer, kill_at(Moment::Before, Rename, "*"), node);
    }
    script.complete_all(node);
    // What a node has in memory may hide what is wrong in its files.
    script.bounce(Kind::Kill, Role::One, node);
}

/// Unlike a power loss, a kill leaves a file that was never synced.
fn kill_at(moment: Moment, operation: FileOperation, path: &str) -> CrashPoint {
    CrashPoint {
        moment,
        operation,
        path: path.to_owned(),
        crash: CrashKind::Kill,
        ..CrashPoint::default()
    }
}

/// The successor's snapshot ends amid the old leader's entries, so the rest of those must go too.
pub(super) fn snapshot_over_conflict(script: &mut Script<'_>, _: Kind) {
    let old = &script.aliases()[0];
    let isolation = script.isolate(old);
    script.ask_only(isolation, Some(Operations::Updates));
    // The successor's log must stay the shorter one until its snapshot.
    let slow = script.slow_links(0.1..=0.2);
    script.elected();
    script.writes(1..=6);
    script.snapshot_now();
    script.end_each(slow);
    script.end(isolation);
}

/// A command that fails halfway must leave the node as it was, or stop it.
pub(super) fn failed_command(script: &mut Script<'_>, _: Kind) {
    let node = &script.aliases()[1..2];
    let offers = script.commands_on_files();
    // An error on any file mostly hits the log first, and the node stops before its command fails.
    for path in [TEMPORARY_FILES, "*"] {
        let error = IoError {
            target: Role::One,
            operation: script.pick([FileOperation::Write, FileOperation::Fsync]),
            path: path.to_owned(),
            once: false,
        };
        let failing = script.begin(Action::IoError(error), node);
        offers
            .iter()
            .for_each(|offer| script.complete(offer, Role::One, node));
        script.end(failing);
        script.all_follow();
    }
    script.complete_all(node);
}

/// A command and a received snapshot replace the same files. A slow disk makes them overlap.
pub(super) fn command_in_snapshot(script: &mut Script<'_>, _: Kind) {
    let node = &script.aliases()[1..2];
    let isolation = script.isolate(&node[0]);
    script.leave_behind(node);
    let added_ms = script.number(200..=300);
    let slow = script.slow_files(node, "*", added_ms);
    script.end(isolation);
    script.logs(Event::SnapshotBegun, None);
    let offers = script.commands_on_files().into_iter();
    let running = Vec::from_iter(offers.map(|offer| script.command(offer, Role::One, node, 1)));
    let slower = script.slow_files(node, TEMPORARY_FILES, OVERTAKING_MS);
    script.sleep_ms(3 * OVERTAKING_MS);
    script.end_each([slower, slow]);
    script.sleep_ms(OVERTAKING_MS);
    script.serve();
    script.end_each(running);
    // The node may go on with a file that no longer has a name.
    script.bounce(Kind::Kill, Role::One, node);
}

/// A compaction may go on in the background long after its command. No restart follows, since that
/// would end a deadlock.
pub(super) fn snapshot_in_compaction(script: &mut Script<'_>, _: Kind) {
    let node = &script.aliases()[1..2];
    script.writes(200..=400);
    let added_ms = script.number(150..=250);
    script.slow_files(node, "*", added_ms);
    script.snapshot_now();
    // The command may reach the node through its log.
    script.sleep_ms(5 * added_ms);
    let isolation = script.isolate(&node[0]);
    script.leave_behind(node);
    script.end(isolation);
    script.logs(Event::SnapshotBegun, None);
    script.sleep_ms(10 * added_ms);
}
