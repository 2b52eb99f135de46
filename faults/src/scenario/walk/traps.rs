//! Traps: faults that wait in a node for a file operation, a failpoint or a line, and then fail, delay or crash it.
//!
//! The operations that matter are rare. So traps are not only tracks of their own: other tracks lay them as an
//! *ambush* just before they give a node unusual work, such as an election or the installation of a snapshot.

use std::slice;

use super::tracks::provoke;
use super::{Chain, Walk, spread};
use crate::aim::Role;
use crate::kinds::{Action, CrashPoint, IoError, Kind, SlowFsync};
use crate::scenario::Scenario;
use crate::scenario::script::{Begun, Script};
use crate::schedule::Condition;
use crate::target::{FileAccess, FileOperation, Name};

/// A rare operation may not come, so up to this many are awaited at once, or more of very many kinds.
const RARE_AT_ONCE: u64 = 3;
/// How long a trap waits, in units of [`Walk::work_ms`].
const PATIENCE: u64 = 8;

/// When traps are laid.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Occasion {
    Any,
    /// The node is about to get unusual work.
    Work,
    /// It is about to start.
    Start,
}

pub(super) fn is_trap(kind: Kind) -> bool {
    kind.fires() && !kind.loses_synced_data()
}

/// Returns whether a trap of this kind keeps its node in the middle of some work.
fn holds(kind: Kind) -> bool {
    kind == Kind::SlowFsync || kind.needs_threads()
}

/// One trap after another. While one holds its node, something else may happen to the cluster.
pub(super) fn traps(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    while let Some(kind) = walk.next(chain, script) {
        let longest = if kind.needs_threads() { 0.5 } else { 3.0 };
        walk.pause(chain, script, walk.work_ms, 0.05..=longest);
        let node = walk.node(script);
        let traps = lay(walk, script, kind, &node, Occasion::Any);
        if traps.is_empty() {
            return;
        }
        let limit_ms = PATIENCE * walk.work_ms;
        let firing = fired(walk, script, &traps);
        script.wait(firing, limit_ms / 4, limit_ms);
        if holds(kind) && script.percent(walk.provoking_percent) {
            provoke(walk, script, &node);
        }
        script.await_ends(&traps);
    }
}

/// Sometimes lays traps for the work that the next step gives to this node.
pub(super) fn ambush(walk: &mut Walk, script: &mut Script<'_>, node: &Name, occasion: Occasion) {
    if script.percent(walk.ambush_percent)
        && let Some(&kind) = script.draws.stream.pick(&walk.ambushes)
    {
        let traps = lay(walk, script, kind, node, occasion);
        walk.loose.extend(traps);
    }
}

/// Lays traps that end beside their track, some time after the first has fired.
fn lay(
    walk: &mut Walk,
    script: &mut Script<'_>,
    kind: Kind,
    node: &Name,
    occasion: Occasion,
) -> Vec<Begun> {
    let actions = draw(script, kind, occasion).into_iter();
    let traps = Vec::from_iter(actions.map(|action| {
        let trap = script.begin(action, slice::from_ref(node));
        // It keeps to its node, and so greets one that is down when it starts.
        script.planned(trap).exact = kind.can_precede_start();
        trap
    }));
    let Some(last) = traps.last().copied() else {
        return traps;
    };
    let lasting_ms = match kind {
        Kind::SlowFsync => spread(script, walk.work_ms, 3.0..=14.0),
        Kind::PauseThread => script.spread_ms(0.04..=4.0),
        _ => spread(script, walk.work_ms, 0.02..=2.0),
    };
    let lasting = match walk.stalled() {
        Some(stalled) => Condition::Within(stalled.into(), lasting_ms),
        None => Condition::Time(lasting_ms),
    };
    let patience_ms = PATIENCE * walk.work_ms;
    let firing = Condition::Within(fired(walk, script, &traps).into(), patience_ms);
    for trap in &traps {
        let until = vec![firing.clone(), lasting.clone()];
        script.end_beside(*trap, patience_ms + lasting_ms, until);
    }
    if kind.may_need_restart() {
        restart_after_error(walk, script, last);
    }
    traps
}

/// Is met once one of these has fired, or the cluster has stalled.
fn fired(walk: &Walk, script: &mut Script<'_>, traps: &[Begun]) -> Condition {
    let each = traps
        .iter()
        .map(|trap| Condition::Fired(script.planned(*trap).id));
    Condition::any(each.chain(walk.stalled()))
}

/// A node may refuse to serve after an error until it is restarted. Meanwhile, other faults meet one that went on.
pub(super) fn restart_after_error(walk: &mut Walk, script: &mut Script<'_>, error: Begun) {
    let groups = script.groups;
    let group = script.planned(error).reach.own(groups);
    if script.has(Kind::Kill) && group.is_none_or(|group| !group.spared.contains(&Kind::Kill)) {
        let left_ms = walk.end_ms.saturating_sub(script.expected_ms());
        let wait_ms = spread(script, walk.work_ms, 0.5..=50.0).min(left_ms.max(walk.work_ms));
        let due = Condition::Within(Condition::Stalled(walk.stall_ms).into(), wait_ms);
        walk.loose.push(script.restart_after(error, due));
    }
}

/// Draws some traps of one kind for the same nodes. One on all nodes hits the first that gets there.
fn draw(script: &mut Script<'_>, kind: Kind, occasion: Occasion) -> Vec<Action> {
    use Role::{All, Leader, One};
    let target = script.pick([One, One, All]);
    match kind {
        Kind::SlowFsync => {
            let (accesses, are_rare) = file_operations(script, &[FileOperation::Fsync], occasion);
            // The cluster does not serve while the logs of all nodes are very slow.
            let added_ms = script.spread_ms(match (target, are_rare) {
                (All, false) => 0.03..=0.5,
                _ => 0.2..=4.0,
            });
            let slow = |access: FileAccess| SlowFsync {
                target,
                path: access.path,
                added_ms,
            };
            Vec::from_iter(accesses.into_iter().map(slow).map(Action::SlowFsync))
        }
        Kind::IoError => {
            let (accesses, are_rare) = file_operations(script, FileOperation::ALL, occasion);
            // Nearly all reads are made at the start.
            let are_reads = occasion == Occasion::Start && script.one_in(2);
            let once = !script.one_in(4);
            let error = |access: FileAccess| IoError {
                target: if are_rare { target } else { One },
                operation: match are_reads {
                    true => FileOperation::Read,
                    false => access.operation,
                },
                path: access.path,
                once,
            };
            Vec::from_iter(accesses.into_iter().map(error).map(Action::IoError))
        }
        Kind::CrashPoint => {
            let crashes = match script.one_in(4) {
                true => vec![script.early_crash()],
                false => (0..script.number(1..=RARE_AT_ONCE))
                    .map(|_| script.due_crash(Scenario::Walk))
                    .collect(),
            };
            let aimed = |crash| Action::CrashPoint(CrashPoint { target, ..crash });
            crashes.into_iter().map(aimed).collect()
        }
        Kind::Failpoint => Vec::from_iter(script.due_failpoint(Scenario::Walk, target)),
        Kind::PauseThread => {
            let target = script.pick([One, One, Leader, All]);
            Vec::from_iter(script.drawn_for(kind, target))
        }
        _ => Vec::from_iter(script.drawn_for(kind, One)),
    }
}

/// Draws a few of these operations that the nodes seldom make, or else one that may be frequent. Also returns which.
fn file_operations(
    script: &mut Script<'_>,
    operations: &[FileOperation],
    occasion: Occasion,
) -> (Vec<FileAccess>, bool) {
    let census = script.staging.census.clone().into_iter();
    let mut known = Vec::from_iter(census.filter(|(it, _)| operations.contains(&it.operation)));
    if known.is_empty() || script.one_in(8) {
        let is_usual = |it| matches!(it, FileOperation::Write | FileOperation::Fsync);
        let on_any_file =
            |it: &FileOperation| (FileAccess::new(*it, "*"), 4 * u64::from(is_usual(*it)));
        known = operations.iter().map(on_any_file).collect();
    }
    let most = known.iter().map(|(_, count)| *count).max().unwrap_or(0);
    script.draws.stream.shuffle(&mut known);
    let (mut rare, mut usual): (Vec<_>, Vec<_>) = known.into_iter().partition(|it| it.1 < most / 4);
    let are_rare =
        !rare.is_empty() && !script.one_in(if occasion == Occasion::Any { 3 } else { 4 });
    rare.truncate(script.number(1..=RARE_AT_ONCE.max(rare.len() as u64 / 6)) as usize);
    usual.truncate(1);
    let chosen = if are_rare { rare } else { usual };
    (Vec::from_iter(chosen.into_iter().map(|it| it.0)), are_rare)
}
