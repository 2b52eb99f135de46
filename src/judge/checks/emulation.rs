//! Checks that a deterministic run has met nothing that is not emulated.

use checkers::Verdict;
use checkers::results::{Check, Concern};

use super::{Checker, Method, Scope};
use crate::judge::record::Record;
use crate::notes::incidents::Emulation;

pub(crate) const NAME: &str = "emulation";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Emulation>(),
    concern: Some((Verdict::Unknown, Concern::ClientData)),
    discharges: None,
    scope: Scope::WholeRun,
    method: Method::Read(emulation),
};

/// Returns whether a program may have got an answer that no kernel would give.
pub(crate) fn has_gaps(record: &Record<'_>) -> bool {
    record.has::<Emulation>()
        && record
            .note()
            .is_none_or(|it: Emulation| !it.gaps.is_empty())
}

fn emulation(record: &Record<'_>) -> Option<Check> {
    let Some(Emulation { gaps, preempted }) = record.note() else {
        return Some(Check::unknown(
            NAME,
            "the account of the emulation is missing",
        ));
    };
    let mut gaps = gaps
        .iter()
        .map(|(what, at)| format!("{what} is not emulated, and failed at {at}"));
    let check = match gaps.next() {
        Some(first) => Check::unknown(NAME, first).with_hint("run without --deterministic"),
        None => Check::valid(NAME),
    };
    let preempted = preempted.map(|at| {
        format!(
            "a replay may differ: a loop had to be preempted by force after {at} \
             (hint: let it sleep or yield while it waits)"
        )
    });
    Some(check.with_details(gaps.chain(preempted).collect()))
}
