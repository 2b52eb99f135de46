//! The checkers of Jepsen and Maelstrom that judge differently from ours.
//!
//! Each gives the verdict of its original, so that its name means the same in both tools. What only
//! our checks forbid is reported as a harmless anomaly. Unlike the originals, none is `valid` if it
//! had nothing to judge. The variants of `bank`, `final-counter` and `echo` are in their files.

pub(super) mod adya;
pub(super) mod causal_reverse;
pub(super) mod final_set;
pub(super) mod long_fork;
pub(super) mod queues;
pub(super) mod set_full;

use histories::{Operations, Value};

use super::op::Op;
use super::{Analysis, AnalysisContext};
use crate::results::{Check, Verdict};

/// Returns the check that Jepsen or Maelstrom makes where we make a stricter one.
fn counterpart(analysis: Analysis) -> Option<Analysis> {
    match analysis {
        Analysis::Set | Analysis::EventualSet => Some(Analysis::SetFull),
        Analysis::Queue | Analysis::UnorderedQueue => Some(Analysis::TotalQueue),
        Analysis::FinalCounter => Some(Analysis::PnCounter),
        Analysis::Bank => Some(Analysis::BankTotals),
        _ => None,
    }
}

/// Adds to a violation in a foreign history that their checker allows it, if it does.
pub(super) fn compare(
    analysis: Analysis,
    check: Check,
    operations: &Operations<'_>,
    context: &AnalysisContext<'_>,
) -> Check {
    let is_asked = context.is_foreign && check.verdict == Verdict::Invalid;
    match counterpart(analysis).filter(|_| is_asked) {
        Some(theirs) if theirs.check(operations, context).verdict == Verdict::Valid => {
            stricter_than(theirs, check, "")
        }
        _ => check,
    }
}

/// States that the check `theirs` passes, under a `condition` that completes its option.
fn stricter_than(theirs: Analysis, mut check: Check, condition: &str) -> Check {
    let detail = format!(
        "this is stricter than Jepsen's or Maelstrom's own checker, which allows what was found: \
         --check {theirs}{condition} gives that reading"
    );
    check.details.insert(0, detail);
    check.their_reading = Some(theirs.as_str());
    check
}

/// Returns the elements of a read. Nil is the empty set, and any other value is no set.
fn elements(read: &Op) -> Option<&[Value]> {
    read.output
        .as_list()
        .or(read.output.is_nil().then_some(&[]))
}
