//! JUnit XML reports for CI servers.

use std::time::Duration;

use checkers::Verdict;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use crate::search::campaign::{RunSummary, Summary};
use crate::search::known;
use crate::search::zoo::{Row, Status};
use crate::terminal::harmless;

/// Renders one test case per cell and one per failure, with names that stay from night to night.
pub fn render_campaign(summary: &Summary) -> Result<String, quick_junit::SerializeError> {
    let mut suite = TestSuite::new("whitewater");
    let error = |message: String| {
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
        status.set_message(message).set_type("unknown");
        status
    };
    for (cell, runs) in summary.by_cell() {
        let status = match summary.shortfall(cell, &runs) {
            Some((_, why)) => error(why),
            None if runs.is_empty() => TestCaseStatus::skipped(),
            None => TestCaseStatus::success(),
        };
        let listed = runs
            .iter()
            .filter(|run| run.verdict != Verdict::Valid || !run.unavailable.is_empty());
        let lines: String = listed
            .map(|run| format!("seed {}: {}\n", run.seed, run.message()))
            .collect();
        let mut case = TestCase::new(format!("{cell} is decided"), status);
        case.set_classname("whitewater.cells")
            .set_system_out(format!("{} runs\n{lines}", runs.len()));
        case.set_time(
            runs.iter()
                .map(|run| Duration::from_millis(run.elapsed_ms))
                .sum(),
        );
        suite.add_test_case(case);
    }
    for failure in &summary.failures {
        let mut status = if failure.is_seen() {
            TestCaseStatus::non_success(NonSuccessKind::Failure)
        } else {
            TestCaseStatus::success()
        };
        let folder = failure
            .folder
            .as_ref()
            .map(|it| format!("; {}", it.display()))
            .unwrap_or_default();
        status
            .set_message(format!(
                "{}: {}{folder}",
                failure.status(),
                failure.describe()
            ))
            .set_type("invalid");
        status.set_description(failure.text.as_deref().unwrap_or_default());
        let mut case = TestCase::new(failure.signature.to_string(), status);
        case.set_classname(format!(
            "{}.{}",
            failure.signature.system, failure.signature.workload
        ))
        .set_time(Duration::ZERO);
        suite.add_test_case(case);
    }
    if !summary.problems.is_empty() {
        let mut case = TestCase::new(
            "the campaign is complete",
            error(summary.problems.join("; ")),
        );
        case.set_classname("whitewater.campaign")
            .set_time(Duration::ZERO);
        suite.add_test_case(case);
    }
    document("whitewater campaign", suite)
}

/// Renders one test case per run. A violation is a failure. A failed or undecided run is an error,
/// because it proves nothing.
#[allow(dead_code)]
#[deprecated(note = "its names change from night to night: use `render_campaign`")]
pub fn render(runs: &[RunSummary]) -> Result<String, quick_junit::SerializeError> {
    let mut suite = TestSuite::new("whitewater");
    for run in runs {
        let mut status = match (run.verdict, &run.failure) {
            (Verdict::Valid, None) => TestCaseStatus::success(),
            (Verdict::Invalid, _) => TestCaseStatus::non_success(NonSuccessKind::Failure),
            _ => TestCaseStatus::non_success(NonSuccessKind::Error),
        };
        status.set_message(run.message());
        status.set_type(run.verdict.as_str());
        if let Some(text) = &run.text {
            status.set_description(text);
        }
        let mut case = TestCase::new(format!("seed {}", run.seed), status);
        case.set_classname(format!("{}.{}", run.system, run.workload));
        case.set_time(Duration::from_millis(run.elapsed_ms));
        suite.add_test_case(case);
    }
    document("whitewater campaign", suite)
}

/// Renders one test case per zoo bug. A missed bug is a failure. A bug that could not be tested is
/// skipped, with the reason.
pub fn render_zoo(rows: &[Row]) -> Result<String, quick_junit::SerializeError> {
    let mut suite = TestSuite::new("whitewater");
    for row in rows {
        let mut status = match row.status {
            Status::Found | Status::NotBlamed => TestCaseStatus::success(),
            Status::Missed | Status::Blamed => TestCaseStatus::non_success(NonSuccessKind::Failure),
            Status::Failed | Status::Stopped => TestCaseStatus::non_success(NonSuccessKind::Error),
            Status::Unavailable => TestCaseStatus::skipped(),
        };
        status.set_message(
            row.reason
                .clone()
                .unwrap_or_else(|| row.status.name().to_owned()),
        );
        if let Some(text) = &row.text {
            status.set_description(text);
        }
        let mut case = TestCase::new(row.bug, status);
        case.set_classname("raft-kv.zoo");
        case.set_time(Duration::from_millis(row.elapsed_ms));
        suite.add_test_case(case);
    }
    document("whitewater zoo", suite)
}

/// Renders one test case per known behaviour. An unexpected result is a failure. A behaviour that
/// could not be tested is skipped, with the reason.
pub fn render_known(rows: &[known::Row]) -> Result<String, quick_junit::SerializeError> {
    let mut suite = TestSuite::new("whitewater");
    for row in rows {
        let mut status = match row.status {
            known::Status::AsKnown => TestCaseStatus::success(),
            known::Status::NotAsKnown => TestCaseStatus::non_success(NonSuccessKind::Failure),
            known::Status::Undecided | known::Status::Failed | known::Status::Stopped => {
                TestCaseStatus::non_success(NonSuccessKind::Error)
            }
            known::Status::Unavailable => TestCaseStatus::skipped(),
        };
        status.set_message(format!("{}: {}", row.status.name(), row.reason));
        if let Some(text) = &row.text {
            status.set_description(text);
        }
        let mut case = TestCase::new(row.known.name.as_str(), status);
        case.set_classname(format!("{}.known", row.known.system));
        case.set_time(Duration::from_millis(row.elapsed_ms));
        suite.add_test_case(case);
    }
    document("whitewater known", suite)
}

fn document(name: &str, mut suite: TestSuite) -> Result<String, quick_junit::SerializeError> {
    let time: Duration = suite.test_cases.iter().filter_map(|case| case.time).sum();
    suite.set_time(time);
    let mut report = Report::new(name);
    report.set_time(time).add_test_suite(suite);
    // The schema of Jenkins' xUnit plugin has no `skipped` on the root, which comes first.
    let xml = report
        .to_string()?
        .replacen(&format!(" skipped=\"{}\"", report.skipped), "", 1);
    // The library lets U+FFFE and U+FFFF through.
    Ok(harmless(&xml).into_owned())
}
