//! Holds a verdict against what the store of a foreign history says: the settings that it leaves
//! open, the reading of Knossos, and the verdict in `results.edn`.

use checkers::analyses::{Analysis, assumptions};
use checkers::models::Object;
use checkers::results::{Check, Report};
use checkers::{Consistency, Contention, NilReads, Verdict};
use histories::{FailedCas, History, RunInfo, Value};
use workloads::foreign::{self, Row, Tool};

use super::choice::Choice;
use super::readings::{Change, Reading, add};
use super::store::Test;
use crate::plan::criteria::Criteria;

const HINT: &str = "the store does not record how the test was checked: name its workload with \
                    --workload, and give its settings as options";

/// Returns the other readings of a test that is judged as the first of `rows`.
pub(crate) fn open(
    rows: &[&'static Row],
    test: &Test,
    criteria: &Criteria,
    is_promised: bool,
) -> Vec<Reading> {
    let mut readings = Vec::new();
    let Some((row, others)) = rows.split_first() else {
        return readings;
    };
    let mut add =
        |applies: bool, option: &str, is_excuse: bool, change: Box<dyn Fn(&mut Criteria)>| {
            let mut other = criteria.clone();
            change(&mut other);
            readings.extend((applies && other != *criteria).then(|| Reading {
                condition: format!("with {option}"),
                hint: HINT.to_owned(),
                overturns: is_excuse.then_some(Verdict::Invalid),
                change: Change::Criteria(change),
            }));
        };
    for &row in others {
        let option = format!("--workload {row}");
        add(
            row.is_judged(),
            &option,
            false,
            Box::new(|it| it.judge_as(row)),
        );
    }
    let weakest = Consistency::ReadUncommitted;
    let option = format!("--consistency-model {weakest}");
    let is_open = criteria.has_transactions() && !is_promised;
    add(
        is_open,
        &option,
        true,
        Box::new(move |it| it.consistency = vec![weakest]),
    );
    // Tests set these two in their code, which only a verdict in results.edn gives away.
    let may_overdraw = criteria.is_of_bank() && test.passed == Some(true);
    add(
        may_overdraw,
        "--negative-balances",
        true,
        Box::new(|it| it.negative_balances = true),
    );
    let may_be_strict = row.checks == [Analysis::SetFull] && row.tool == Tool::Jepsen;
    let may_be_strict = may_be_strict && test.passed == Some(false);
    add(
        may_be_strict,
        "--linearizable",
        false,
        Box::new(|it| it.linearizable = true),
    );
    readings
}

/// Amends the report by what the original checker would say, and returns notes on how that differs.
pub(crate) fn review(
    report: &mut Report,
    history: &History,
    choice: &Choice,
    judge: impl Fn(&Criteria) -> Option<Verdict>,
) -> Vec<String> {
    let passed = choice.test.as_ref().and_then(|test| test.passed);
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
