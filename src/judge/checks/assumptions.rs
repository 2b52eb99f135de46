//! Checks that the history could have shown a violation.

use checkers::results::Check;
use checkers::{Contention, NilReads, Verdict};
use histories::{History, Outcome, RunInfo, Value};

use super::{Checker, Method, Obligation, drivers, protocol};
use crate::judge::coverage;
use crate::judge::record::Record;
use crate::notes::drivers::TestsOver;
use crate::notes::ending::rest_index;
use crate::notes::setup::Unavailable;
use crate::notice::UnavailableFault;
use crate::units::amount;

pub(crate) const NAME: &str = "assumptions";

/// What the verdict of a run without clients must say.
pub(crate) const NO_HISTORY: &str = "only the tests checked the data, and no history was checked";

/// The operations that are made for their result.
const QUERIES: [&str; 7] = [
    "read",
    "get",
    "contains",
    "dequeue",
    "drain",
    "pop",
    "remove-min",
];

/// A few reads may all fail by chance. Updates that observe the state make up for that many.
const UNLUCKY_READS_MAX: u64 = 4;

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |_| true,
    concern: None,
    discharges: Some(Obligation::Exercise),
    method: Method::Read(assumptions),
};

fn assumptions(record: &Record<'_>) -> Option<Check> {
    let moot = protocol::moot_kinds(record);
    // Tests may keep a kind from its turn. That leaves a run worth something if another had one.
    let has_begun = |kind: &str| record.faults.iter().any(|it| *it.kind == *kind);
    let is_cut =
        record.note::<TestsOver>().is_some_and(|it| it.cut_faults) && !record.faults.is_empty();
    let mut check = demanding(record, |kind| {
        !moot.contains(&kind) && (!is_cut || has_begun(kind))
    });
    check.details.extend(failed_final_reads(record));
    let Unavailable(unavailable) = record.note().unwrap_or_default();
    let Some((reason, hint)) = UnavailableFault::objection(unavailable.iter()) else {
        return Some(check);
    };
    let reasons = Vec::from_iter([reason].into_iter().chain(check.reason.take()));
    (check.verdict, check.reason) = (Verdict::Unknown, Some(reasons.join("; ")));
    Some(check.with_hint(hint))
}

/// Explains failures that no progress line has shown, and that need no fault.
fn failed_final_reads(record: &Record<'_>) -> Option<String> {
    let (rest, operations) = (rest_index(&record.nemesis)?, &record.operations);
    let latest = (0..operations.len()).rev().map(|it| operations.packed(it));
    let finals = latest.take_while(|it| it.invoked.index > rest);
    let failed = finals.filter(|it| it.outcome == Outcome::Fail).count();
    (failed > 0).then(|| {
        format!("{failed} failed in the final reads, which ask even nodes that refuse clients")
    })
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
    let check = checkers::analyses::assumptions(
        &record.operations,
        &record.faults,
        run.as_ref(),
        contention,
    );
    // A run has an obligation to read its data back.
    let is_open = check.verdict == Verdict::Valid && run.is_none();
    match is_open.then(|| without_reads(record)).flatten() {
        Some(unread) => unread.with_details(check.details),
        None => check,
    }
}

/// Objects to a history that has reads, of which none counts. No stale read could show in it.
fn without_reads(record: &Record<'_>) -> Option<Check> {
    let (operations, mut reads, mut has_observed) = (&record.operations, 0, false);
    let skips_nil = record
        .criteria
        .model
        .iter()
        .any(|model| model.nil_reads == NilReads::Any);
    let mut hint = "only a successful read counts; if a status means success, say --status WORD=ok";
    for number in 0..operations.len() {
        let operation = operations.packed(number);
        let name = operations.symbol_name(operation.f);
        let is_read = match name {
            "txn" => has_read_step(&operations.value_of(operation.input)),
            _ => QUERIES.contains(&name),
        };
        if is_read && operation.outcome == Outcome::Ok {
            if !(skips_nil && operation.output.is_nil() && matches!(name, "read" | "get")) {
                return None;
            }
            hint = "with --nil-reads any, a read of nil does not count";
        }
        reads += u64::from(is_read);
        has_observed |= operation.outcome == Outcome::Ok && matches!(name, "cas" | "add-and-get");
    }
    let excused = if has_observed { UNLUCKY_READS_MAX } else { 0 };
    (reads > excused).then(|| {
        let reason = format!("the history has {}, but none counts", amount(reads, "read"));
        Check::unknown(NAME, reason).with_hint(hint)
    })
}

fn has_read_step(steps: &Value) -> bool {
    let steps = steps.as_list().unwrap_or_default().iter();
    let mut names = steps.filter_map(|step| step.as_list()?.first()?.as_text());
    names.any(|name| matches!(name, "r" | "read"))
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
pub(crate) fn hold_but_for_faults(
    history: &History,
    run: &RunInfo,
    contention: Contention,
) -> bool {
    if run.clients == 0 {
        return drivers::have_judged(&Vec::from_iter(history.events.nemesis()));
    }
    let run = RunInfo {
        faults: Vec::new(),
        ..run.clone()
    };
    let (operations, faults) = (history.operations(), history.faults());
    let check = checkers::analyses::assumptions(&operations, &faults, Some(&run), contention);
    check.verdict == Verdict::Valid
}
