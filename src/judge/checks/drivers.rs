//! Checks that the user's own tests passed.

use std::collections::BTreeMap;

use checkers::Verdict;
use checkers::results::{Check, Concern};
use histories::Event;

use super::{Checker, Method, Obligation};
use crate::judge::record::Record;
use crate::notes::drivers::{Obstacle, TestEnd, TestEnded, Tests, TestsOver};
use crate::notes::inside::Assertions;
use crate::notes::{Note, Noted};
use crate::plan::drivers::Part;
use crate::units::{listed, seconds, span};

pub(crate) const NAME: &str = "tests";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Tests>(),
    concern: Some((Verdict::Invalid, Concern::Crash)),
    discharges: Some(Obligation::Tests),
    method: Method::Read(tests),
};

const LISTED_MAX: usize = 10;

/// A test that has failed.
pub(crate) struct Failure {
    pub name: String,
    pub from_ns: u64,
    pub to_ns: u64,
    pub reason: String,
    pub logs: String,
    pub last_lines: Vec<String>,
}

impl Failure {
    fn first(nemesis: &[Event]) -> Option<Self> {
        TestEnded::all(nemesis).find_map(Failure::of)
    }

    pub(crate) fn of(noted: Noted<TestEnded>) -> Option<Self> {
        let (
            to_ns,
            TestEnded {
                name,
                began_ms,
                end,
                ..
            },
        ) = (noted.time_ns, noted.ok()?);
        let TestEnd::Failed {
            status,
            logs,
            last_lines,
        } = end
        else {
            return None;
        };
        Some(Failure {
            reason: format!(
                "the test {name} ended with exit status {status} at {}",
                seconds(to_ns)
            ),
            name,
            from_ns: began_ms.saturating_mul(1_000_000),
            to_ns,
            logs,
            last_lines,
        })
    }
}

/// Returns whether a test passed or an assertion was evaluated, so that something could have failed.
pub(super) fn have_judged(nemesis: &[Event]) -> bool {
    let mut ended = TestEnded::all(nemesis).filter_map(Noted::ok);
    let stated = Assertions::last(nemesis)
        .and_then(Noted::ok)
        .unwrap_or_default();
    ended.any(|it| it.end == TestEnd::Passed && !it.is_first)
        || stated.stated.iter().any(|it| it.is_reached)
}

fn tests(record: &Record<'_>) -> Option<Check> {
    let (over, mut details) = (record.note::<TestsOver>(), Vec::new());
    let ended = record
        .notes::<TestEnded>()
        .map(Noted::ok)
        .collect::<Option<Vec<_>>>();
    let template = record.note::<Tests>();
    let check = if let Some(failure) = Failure::first(&record.nemesis) {
        details.extend(failure.last_lines.iter().map(|line| format!("| {line}")));
        let mut begins = record.faults.iter().filter_map(|it| it.begin);
        let early = match begins.any(|it| it.time_ns < failure.to_ns) {
            true => "",
            false => "it failed before any fault; ",
        };
        let hint = format!(
            "{early}its output is in the run directory, under {}",
            failure.logs
        );
        Check::invalid(NAME, failure.reason).with_hint(hint)
    } else if let (Some(template), Some(ended)) = (&template, &ended) {
        completeness(template, ended, over.as_ref())
    } else {
        Check::unknown(NAME, "the record of the tests is malformed")
    };
    let names = template.map(|tests| tests.names).unwrap_or_default();
    details.extend(counts(&names, &ended.unwrap_or_default()));
    details.extend(over.unwrap_or_default().remarks);
    if !record.has::<Assertions>() {
        details.push("no program wrote an assertion".to_owned());
    }
    Some(check.with_details(details))
}

/// Judges whether each test whose result the run needs has run to its end.
fn completeness(template: &Tests, ended: &[TestEnded], over: Option<&TestsOver>) -> Check {
    let is_last = |name: &String| Part::of(name).is_some_and(Part::is_last);
    let has_judged = |test: &TestEnded| is_last(&test.name) && test.end == TestEnd::Passed;
    let mut names = template.last.iter().chain(&template.names);
    let missed = names
        .find(|name| is_last(name))
        .filter(|_| !ended.iter().any(has_judged));
    let too_long = ended.iter().find_map(|test| match test.end {
        TestEnd::TooLong(limit_ms) => Some((&test.name, span(limit_ms.saturating_mul(1_000_000)))),
        _ => None,
    });
    if let Some((name, limit)) = too_long {
        let why = format!("the test {name} did not end within {limit}");
        let Some(last) = missed.filter(|last| *last != name) else {
            return Check::unknown(NAME, why).with_hint("--test-limit gives it longer");
        };
        return Check::unknown(NAME, format!("{why}, so {last} did not run")).with_hint(
            "--test-limit gives it longer; only an eventually_ test can follow a driver that never ends",
        );
    }
    let (why, hint) = match over.and_then(|over| over.obstacle) {
        Some(Obstacle::NoRecovery) => (
            "the cluster did not recover",
            "--recovery-limit gives it longer",
        ),
        Some(Obstacle::AskedToStop) => ("the run was asked to stop", "let the run end by itself"),
        None if ended.iter().any(|test| test.end == TestEnd::Broken) => (
            "a broken test ended the run",
            "its output is in the run directory, under tests",
        ),
        None => (
            "the run ended before its tests did",
            "run it again, to its end",
        ),
    };
    let reason = match (missed, over) {
        (Some(last), _) => format!("the test {last} did not run to its end: {why}"),
        (None, None) => why.to_owned(),
        (None, Some(_)) => return Check::valid(NAME),
    };
    Check::unknown(NAME, reason).with_hint(hint)
}

/// Returns a line for each test that was started, and one for the others.
fn counts(names: &[String], ended: &[TestEnded]) -> Vec<String> {
    let mut counts: BTreeMap<&str, BTreeMap<&str, u64>> = BTreeMap::new();
    for TestEnded { name, end, .. } in ended {
        let how = match end {
            TestEnd::Passed => "passed",
            TestEnd::Failed { .. } | TestEnd::Broken => "failed",
            TestEnd::Stopped | TestEnd::TooLong(_) => "stopped at the end",
        };
        *counts.entry(name).or_default().entry(how).or_default() += 1;
    }
    let lines = counts.iter().map(|(name, ends)| {
        let ends = Vec::from_iter(ends.iter().map(|(how, count)| format!("{count} {how}")));
        format!("{name}: {}", ends.join(", "))
    });
    let idle = Vec::from_iter(
        names
            .iter()
            .filter(|it| !counts.contains_key(it.as_str()))
            .cloned(),
    );
    let idle = (!idle.is_empty()).then(|| format!("never started: {}", listed(&idle, LISTED_MAX)));
    lines.chain(idle).collect()
}

#[cfg(test)]
mod tests {
    use checkers::Verdict::{Invalid, Unknown, Valid};

    use super::*;
    use crate::judge::tests::verdict;

    #[test]
    fn a_last_test_must_run_to_its_end() {
        for (name, end, obstacle, expected) in [
            ("finally_b", ":passed", "nil", Valid),
            ("eventually_c", ":passed", "nil", Valid),
            ("anytime_a", ":passed", "nil", Unknown),
            ("anytime_a", ":passed", ":no-recovery", Unknown),
            ("eventually_c", ":stopped", ":asked-to-stop", Unknown),
            ("finally_b", "{:too-long 5}", "nil", Unknown),
        ] {
            let steps = format!(
                "
                tests {{:names [:anytime_a :finally_b :eventually_c]}}
                test-ended {{:name :{name} :began_ms 0 :end {end}}}
                tests-over {{:cut_faults false :remarks [] :obstacle {obstacle}}}"
            );
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }

    #[test]
    fn a_failure_is_a_violation_and_a_missing_result_a_doubt() {
        let over = "tests-over {:cut_faults false :remarks []}";
        for (end, last, expected) in [
            (":passed", over, Valid),
            (":stopped", over, Valid),
            (":passed", "", Unknown),
            ("{:too-long 5}", over, Unknown),
            (":exploded", over, Unknown),
            ("{:failed {:status 1 :logs :a :last_lines []}}", "", Invalid),
        ] {
            let steps = format!(
                "tests {{:names [:a]}}\ntest-ended {{:name :a :began_ms 0 :end {end}}}\n{last}"
            );
            assert_eq!(verdict(NAME, &steps), Some(expected), "{steps}");
        }
    }
}
