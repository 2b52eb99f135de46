//! Holds a verdict against the other readings of a foreign history: those that its store leaves
//! open, that of Knossos, and the one in `results.edn`.

use checkers::analyses::{Analysis, assumptions};
use checkers::models::Object;
use checkers::results::{Check, Report};
use checkers::{Consistency, Contention, NilReads, Verdict};
use histories::{FailedCas, History, RunInfo, Value};
use workloads::foreign::{self, Habit, Row, Tool};

use super::choice::Choice;
use super::store::Test;
use crate::plan::criteria::Criteria;

const FROM_ZERO: &str = "--initial 0";

/// Another way to judge a history, which its store does not rule out.
pub(crate) struct Reading {
    /// The option that asks for it.
    pub option: String,
    pub criteria: Criteria,
    /// Whether it is tried only after a violation.
    pub is_excuse: bool,
}

/// Returns the other readings of a test that is judged as the first of `rows`.
pub(crate) fn open(
    rows: &[&Row],
    test: &Test,
    criteria: &Criteria,
    is_promised: bool,
) -> Vec<Reading> {
    let mut readings = Vec::new();
    let Some((row, others)) = rows.split_first() else {
        return readings;
    };
    let mut add = |applies: bool, option: &str, is_excuse, change: &dyn Fn(&mut Criteria)| {
        let mut other = criteria.clone();
        change(&mut other);
        readings.extend((applies && other != *criteria).then(|| Reading {
            option: option.to_owned(),
            criteria: other,
            is_excuse,
        }));
    };
    for row in others {
        let option = format!("--workload {row}");
        add(row.is_judged(), &option, false, &|it| it.judge_as(row));
    }
    let has_own_start = row.habit == Some(Habit::OwnStart) && criteria.initial.is_none();
    add(has_own_start, FROM_ZERO, true, &|it| {
        it.initial = Some(Value::Int(0));
        it.model = it
            .model
            .take()
            .map(|it| it.with_initial(Some(Value::Int(0))));
    });
    let weakest = Consistency::ReadUncommitted;
    let option = format!("--consistency-model {weakest}");
    let is_open = criteria.has_transactions() && !is_promised;
    add(is_open, &option, true, &|it| it.consistency = vec![weakest]);
    // Tests set these two in their code, which only a verdict in results.edn gives away.
    let may_overdraw = criteria.is_of_bank() && test.passed == Some(true);
    add(may_overdraw, "--negative-balances", true, &|it| {
        it.negative_balances = true
    });
    let may_be_strict = row.checks == [Analysis::SetFull] && row.tool == Tool::Jepsen;
    let may_be_strict = may_be_strict && test.passed == Some(false);
    add(may_be_strict, "--linearizable", false, &|it| {
        it.linearizable = true
    });
    readings
}

/// Returns the reading in which registers start as 0, if the violation is only that 0 was read.
pub(crate) fn from_zero<'a>(report: &Report, readings: &'a [Reading]) -> Option<&'a Reading> {
    let [read] = &report.counterexample.as_ref()?.core[..] else {
        return None;
    };
    let reading = readings.iter().find(|it| it.option == FROM_ZERO);
    reading.filter(|_| read.operation.output == Value::Int(0))
}

/// Amends the report by the other readings, and returns notes on how they differ.
pub(crate) fn review(
    report: &mut Report,
    history: &History,
    choice: &Choice,
    judge: impl Fn(&Criteria) -> Option<Verdict>,
) -> Vec<String> {
    let passed = choice.test.as_ref().and_then(|test| test.passed);
    // A violation stands if the test's own checker has found one too.
    if report.verdict != Verdict::Invalid || passed != Some(false) {
        compare(report, &choice.readings, &judge);
    }
    if choice.row.is_some() && report.verdict == Verdict::Valid {
        object_to_tolerated(report, &choice.criteria, &judge);
    }
    if choice.row.is_some_and(|row| row.tool == Tool::Maelstrom) {
        require_evidence(report, history);
    }
    let chosen = choice.row.filter(|_| choice.is_stores);
    let stored = choice.test.iter();
    let mut notes = Vec::from_iter(stored.flat_map(|it| against_results(report, it, chosen)));
    if history.header.run.is_none() && report.verdict == Verdict::Invalid {
        notes.extend(stricter(report, history, &choice.criteria, passed));
    }
    notes
}

/// Makes the verdict `unknown` if another reading gives another.
fn compare(
    report: &mut Report,
    readings: &[Reading],
    judge: impl Fn(&Criteria) -> Option<Verdict>,
) {
    let verdict = report.verdict;
    let mut readings = (readings.iter()).filter(|it| !it.is_excuse || verdict == Verdict::Invalid);
    let differing = readings.find_map(|reading| match judge(&reading.criteria)? {
        // A workload that finds nothing to judge has nothing against a valid history.
        Verdict::Unknown if verdict == Verdict::Valid => None,
        other => (other != verdict).then_some((&reading.option, other)),
    });
    let Some((option, other)) = differing else {
        return;
    };
    let reason = format!(
        "the store does not record how the test was checked: it is {verdict} as read here, but \
         {other} with {option}"
    );
    let hint = "name the test's workload with --workload, and give its settings as options";
    withhold(report, reason, hint);
}

/// Makes the verdict `unknown` if a workload's original checker passes data that is lost or invented.
/// Only `--check` declares that the user accepts that checker's blind spots.
fn object_to_tolerated(
    report: &mut Report,
    criteria: &Criteria,
    judge: impl Fn(&Criteria) -> Option<Verdict>,
) {
    let [theirs] = criteria.analyses[..] else {
        return;
    };
    let impossible: &[&str] = match theirs {
        Analysis::SetFull => &["unexpected", "duplicated"],
        Analysis::FinalSet => &["failed but read"],
        Analysis::TotalQueue => &["failed but delivered"],
        _ => &[],
    };
    let findings = report.checks.iter().filter_map(|it| it.findings.as_ref());
    let mut anomalies = findings.flat_map(|it| &it.anomalies);
    let seen = anomalies.find(|it| impossible.contains(&it.kind));
    let of_own_check = || {
        let (own, mut stricter) = (Analysis::UnorderedQueue, criteria.clone());
        stricter.analyses = vec![own];
        let fails = theirs == Analysis::AtMostOnce && judge(&stricter)? == Verdict::Invalid;
        fails.then(|| format!("--check {own} finds a violation, such as a lost value"))
    };
    if let Some(what) = seen.map(|it| it.text.clone()).or_else(of_own_check) {
        let reason = format!("the workload's original checker passes the history, but {what}");
        let hint = format!("--check {theirs} tolerates that");
        add(report, Check::unknown("reading", reason).with_hint(hint));
    }
}

/// Makes the verdict `unknown`, because it depends on how the history is read.
pub(crate) fn withhold(report: &mut Report, reason: String, hint: &str) {
    for check in (report.checks.iter_mut()).filter(|it| it.verdict == Verdict::Invalid) {
        check.verdict = Verdict::Unknown;
    }
    report.counterexample = None;
    add(report, Check::unknown("reading", reason).with_hint(hint));
}

/// Asks of a stored run of Maelstrom what a live one must show to be valid.
fn require_evidence(report: &mut Report, history: &History) {
    let (operations, run) = (history.operations(), RunInfo::default());
    let check = assumptions(&operations, &[], Some(&run), Contention::InTurn);
    if check.verdict != Verdict::Valid {
        report.checks.retain(|it| it.name != check.name);
        add(report, check);
    }
}

/// Says where `results.edn` has another verdict. If the store chose the checks, a run that it
/// failed is not valid: its checker may ask more than the table knows.
fn against_results(report: &mut Report, test: &Test, chosen: Option<&Row>) -> Vec<String> {
    let of_run = |name| format!("results.edn fails the run by its checker :{name}");
    let mut notes = Vec::from_iter(test.failed_by.iter().map(of_run));
    let has_failed = test.passed == Some(false) || !test.failed_by.is_empty();
    match (report.verdict, test.passed, chosen) {
        (Verdict::Valid, _, Some(row)) if has_failed => {
            let reason = "results.edn says invalid, but no violation was found here";
            let hint = format!("--workload {row} gives the verdict without results.edn");
            add(report, Check::unknown("reading", reason).with_hint(hint));
        }
        (Verdict::Valid | Verdict::Unknown, Some(false), _) => {
            notes.push("results.edn disagrees: it says invalid".to_owned());
        }
        (Verdict::Invalid, Some(true), _) if has_failed => {
            notes.push("results.edn disagrees: the workload's checker passed it".to_owned());
        }
        (Verdict::Invalid | Verdict::Unknown, Some(true), _) if !has_failed => {
            notes.push("results.edn disagrees: it says valid".to_owned());
        }
        _ => {}
    }
    notes
}

/// Says so if a violation rests on something that Knossos or Elle does not judge.
fn stricter(
    report: &Report,
    history: &History,
    criteria: &Criteria,
    passed: Option<bool>,
) -> Option<String> {
    if passed == Some(true) && criteria.analyses == [Analysis::RwRegister] {
        let note = "Elle infers only a part of the order of a register's writes, so it may miss \
                    this; no option gives its reading";
        return Some(note.to_owned());
    }
    let model = criteria.model.as_ref()?;
    let core = report.counterexample.as_ref()?.core.iter();
    let mut results = core.filter(|it| it.is_bounded()).map(|it| &it.operation);
    let observes_nil = model.nil_reads == NilReads::Observe;
    let observes_cas = history.failed_cas == FailedCas::Observed;
    let is_stricter = results.any(|one| match (&*one.f, &one.output) {
        ("read", Value::Nil) => observes_nil,
        ("cas", Value::Bool(false)) => observes_cas,
        _ => false,
    });
    (is_stricter && criteria.is_of(Object::Register)).then(|| {
        let cas = match observes_cas {
            true => " --failed-cas no-effect",
            false => "",
        };
        format!(
            "this is stricter than Knossos, which learns nothing from a read of nil or a failed \
             operation: --nil-reads any{cas} gives its reading"
        )
    })
}

/// Points from one of our workloads to another tool's of the same name.
pub(crate) fn namesake(name: &str) -> Option<String> {
    let row = foreign::find(name)?;
    Some(format!(
        "{name} is Whitewater's own workload: --workload {row} is the other tool's"
    ))
}

/// Puts a check first, so that it leads among those with its verdict.
pub(crate) fn add(report: &mut Report, check: Check) {
    let checks = [vec![check], std::mem::take(&mut report.checks)].concat();
    let counterexample = report.counterexample.take();
    *report = Report::new(report.operations, report.keys, checks, counterexample);
}
