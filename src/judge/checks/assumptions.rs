//! Checks that the history could have shown a violation.

use checkers::results::Check;
use checkers::{Contention, Verdict};
use histories::{History, RunInfo};

use super::{Checker, Method, Obligation, Scope, drivers, protocol};
use crate::judge::coverage;
use crate::judge::record::Record;
use crate::notes::drivers::TestsOver;

pub(crate) const NAME: &str = "assumptions";

/// What the verdict of a run without clients must say.
pub(crate) const NO_HISTORY: &str = "only the tests checked the data, and no history was checked";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |_| true,
    concern: None,
    discharges: Some(Obligation::Exercise),
    scope: Scope::Part,
    method: Method::Read(assumptions),
};

fn assumptions(record: &Record<'_>) -> Option<Check> {
    let moot = protocol::moot_kinds(record);
    // Tests may keep a kind from its turn. That leaves a run worth something if another had one.
    let has_begun = |kind: &str| record.faults.iter().any(|it| *it.kind == *kind);
    let is_cut =
        record.note::<TestsOver>().is_some_and(|it| it.cut_faults) && !record.faults.is_empty();
    Some(demanding(record, |kind| {
        !moot.contains(&kind) && (!is_cut || has_begun(kind))
    }))
}

/// The check, if only these of the scheduled kinds of faults must show an effect.
pub(crate) fn demanding(record: &Record<'_>, is_demanded: impl Fn(&str) -> bool) -> Check {
    let mut run = record.run.cloned();
    if let Some(run) = &mut run {
        run.faults.retain(|kind| is_demanded(kind));
    }
    if let Some(run) = run.as_ref().filter(|_| record.has_only_tests()) {
        return of_tests(record, &run.faults);
    }
    let contention = record.conventions.contention;
    checkers::analyses::assumptions(&record.operations, &record.faults, run.as_ref(), contention)
}

/// The check of a run without operations. Each of these kinds must have met a test.
fn of_tests(record: &Record<'_>, kinds: &[String]) -> Check {
    let mut problems = Vec::new();
    if !drivers::have_judged(&record.nemesis) {
        problems.push("no test passed, and no assertion was reached".to_owned());
    }
    let coverage = coverage::among(&record.operations, &record.faults, &record.nemesis);
    let is_exercised = |kind: &&String| {
        coverage
            .iter()
            .any(|it| it.kind == **kind && it.is_exercised())
    };
    let lacking = kinds.iter().filter(|kind| !is_exercised(kind));
    problems
        .extend(lacking.map(|kind| format!("the fault {kind} took no effect while a test ran")));
    let never_begun = record.faults.iter().filter(|it| it.begin.is_none());
    problems.extend(never_begun.map(|it| format!("fault {} ({}) never began", it.id, it.kind)));
    let check = match problems.is_empty() {
        true => Check::valid(NAME),
        false => Check::unknown(NAME, problems.join("; "))
            .with_hint("a longer run or a longer test meets more faults, and --fault-interval brings them sooner"),
    };
    check.with_details(vec![NO_HISTORY.to_owned()])
}

/// Returns whether the check would pass if no kind of fault had been scheduled.
pub(crate) fn hold_but_for_faults(history: &History, run: &RunInfo) -> bool {
    if run.clients == 0 {
        return drivers::have_judged(&Vec::from_iter(history.events.nemesis()));
    }
    let run = RunInfo {
        faults: Vec::new(),
        ..run.clone()
    };
    let (operations, faults) = (history.operations(), history.faults());
    let check =
        checkers::analyses::assumptions(&operations, &faults, Some(&run), Contention::Together);
    check.verdict == Verdict::Valid
}
