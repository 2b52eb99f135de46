//! Checks that the history could have shown a violation.

use checkers::results::Check;
use checkers::{Contention, Verdict};
use histories::{History, RunInfo};

use super::{Checker, Method, Scope, protocol};
use crate::judge::record::Record;

pub(crate) const NAME: &str = "assumptions";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |_| true,
    concern: None,
    scope: Scope::Part,
    method: Method::Read(assumptions),
};

fn assumptions(record: &Record<'_>) -> Option<Check> {
    let moot = protocol::moot_kinds(record);
    Some(demanding(record, |kind| !moot.contains(&kind)))
}

/// The check, if only these of the scheduled kinds of faults must show an effect.
pub(crate) fn demanding(record: &Record<'_>, is_demanded: impl Fn(&str) -> bool) -> Check {
    let mut run = record.run.cloned();
    if let Some(run) = &mut run {
        run.faults.retain(|kind| is_demanded(kind));
    }
    let contention = record.conventions.contention;
    checkers::analyses::assumptions(&record.operations, &record.faults, run.as_ref(), contention)
}

/// Returns whether the check would pass if no kind of fault had been scheduled.
pub(crate) fn hold_but_for_faults(history: &History, run: &RunInfo) -> bool {
    let run = RunInfo {
        faults: Vec::new(),
        ..run.clone()
    };
    let (operations, faults) = (history.operations(), history.faults());
    let check =
        checkers::analyses::assumptions(&operations, &faults, Some(&run), Contention::Together);
    check.verdict == Verdict::Valid
}
