//! Checks that every node ran until it was killed or a fault justified its exit.
//!
//! Any other exit gives `unknown`: the user must find out whether it was a bug or a lack of memory
//! or disk space. Exits that a restart policy covers are only counted, unless they form a loop.

mod restarts;

use std::collections::BTreeMap;

use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;
use faults::evidence::FailpointHit;
use faults::kinds::Kind;
use histories::{FaultSpan, Point};

use super::{Checker, Method, Scope};
use crate::judge::record::Record;
use crate::notes::Noted;
use crate::notes::incidents::NodeExit;
use crate::units::amount;
use restarts::Restarts;

pub(crate) const NAME: &str = "node-exits";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.is_run(),
    concern: Some((Verdict::Unknown, Concern::Crash)),
    scope: Scope::WholeRun,
    method: Method::Read(node_exits),
};

/// The maximum delay between a node's exit and its detection.
const NOTICED_LIMIT_NS: u64 = 1_000_000_000;

fn node_exits(record: &Record<'_>) -> Option<Check> {
    let (mut check, mut details) = (Check::valid(NAME), Vec::new());
    let (mut restarts, mut crashes) = (Restarts::default(), BTreeMap::new());
    for exit in record.notes::<NodeExit>() {
        let excuse = record.faults.iter().find(|it| is_excused_by(&exit, it));
        if let Ok(note) = &exit.note
            && restarts.add(note, exit.time_ns, excuse.is_some(), &record.faults)
        {
            continue;
        }
        let exit = exit.note.unwrap_or_else(|value| NodeExit {
            text: value.to_string(),
            ..NodeExit::default()
        });
        match excuse {
            // The stack of a panic that was asked for says nothing.
            Some(fault) if has_crashed(fault, &exit.node) => {
                *crashes.entry(exit.node).or_default() += 1;
            }
            Some(FaultSpan { id, kind, .. }) => {
                details.push(format!("under fault {id} ({kind}): {}", exit.text));
            }
            None => {
                if check.verdict == Verdict::Valid {
                    check = Check::unknown(NAME, exit.summary())
                        .with_hint("the node's logs are in the run folder");
                }
                details.push(exit.text);
            }
        }
    }
    details.extend(
        crashes.iter().map(|(node, count)| {
            format!("{node} exited {} at a failpoint", amount(*count, "time"))
        }),
    );
    details.extend(restarts.details());
    let looped = restarts
        .worst_loop()
        .filter(|it| it.verdict > check.verdict);
    Some(looped.unwrap_or(check).with_details(details))
}

/// Returns whether this fault explains the node's exit.
fn is_excused_by(exit: &Noted<NodeExit>, fault: &FaultSpan) -> bool {
    let Ok(NodeExit { node, died_of, .. }) = &exit.note else {
        return false;
    };
    may_end(fault, node, exit) || *died_of == Some(fault.id)
}

/// Returns whether a correct node may give up under this fault, at the time of a note.
pub(super) fn may_end<N>(fault: &FaultSpan, node: &str, noted: &Noted<N>) -> bool {
    let Ok(kind) = fault.kind.parse::<Kind>() else {
        return false;
    };
    let began = fault.begin.is_some_and(|begin| begin.index < noted.index);
    let hit = fault.targets.iter().any(|target| **target == *node);
    let is_in_force = |heal: Point| match kind.needs_failpoints() {
        // Only its own crash is excused. What follows the restart is what it is after.
        true => noted.index < heal.index && has_crashed(fault, node),
        // Corruption outlasts its fault. For other faults, allow for the detection delay.
        false => {
            kind.damage_lasts() || noted.time_ns <= heal.time_ns.saturating_add(NOTICED_LIMIT_NS)
        }
    };
    kind.may_excuse_exits() && hit && began && fault.heal.is_none_or(is_in_force)
}

/// Returns whether the evidence of a healed fault shows that it crashed the node at a failpoint.
fn has_crashed(fault: &FaultSpan, node: &str) -> bool {
    FailpointHit::on(node, &fault.heal_evidence).is_some_and(|it| it.crashed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn an_exit_explained_by_a_fault_is_excused() {
        for (kind, node, later_ms, expected) in [
            ("io-error", "n1", 0, Verdict::Valid),
            ("io-error", "n2", 0, Verdict::Unknown),
            ("slow-fsync", "n1", 0, Verdict::Unknown),
            ("io-error", "n1", 3_000, Verdict::Unknown),
            ("bit-flip", "n1", 3_000, Verdict::Valid),
            ("fd-limit", "n1", 0, Verdict::Valid),
            ("memory-limit", "n1", 0, Verdict::Valid),
            ("cpu-quota", "n1", 0, Verdict::Unknown),
        ] {
            let phase = |phase| format!("{kind} {{:id 1 :phase :{phase} :targets [:{node}]}}\n");
            let fault = ["begin", "inject", "heal"].map(phase).concat();
            let steps = format!("{fault}wait {later_ms}\nnode-exit {{:node :n1 :text :gone}}");
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }
}
