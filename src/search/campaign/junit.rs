//! A campaign's summary as JUnit XML.

use std::collections::BTreeMap;
use std::time::Duration;

use checkers::Verdict;
use quick_junit::{NonSuccessKind, SerializeError, TestCase, TestCaseStatus, TestSuite};

use super::reservations::Reservation;
use super::{Problem, Status, Summary};
use crate::search::junit::document;

/// Renders one test case per cell, one per problem, and one more if the campaign is incomplete.
pub(crate) fn render(summary: &Summary) -> Result<String, SerializeError> {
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
        let listed = runs.iter().filter(|run| {
            run.verdict != Verdict::Valid || !run.unavailable.is_empty() || !run.accepted.is_empty()
        });
        let lines: String = listed
            .map(|run| format!("seed {}: {}\n", run.seed, run.message()))
            .chain(
                Reservation::of_runs(&runs)
                    .into_iter()
                    .map(|reservation| reservation.text + "\n"),
            )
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
    let problems = (summary.groups.iter()).filter(|problem| problem.status != Status::Accepted);
    let mut namesakes = BTreeMap::new();
    for problem in &summary.groups {
        *namesakes
            .entry((&problem.system, &problem.title))
            .or_insert(0) += 1;
    }
    suite.add_test_cases(problems.map(|problem| {
        // CI servers take cases of one name for one test.
        let name = match namesakes[&(&problem.system, &problem.title)] {
            1 => problem.title.clone(),
            _ => format!("{} ({})", problem.title, problem.id),
        };
        case_of(name, problem, summary)
    }));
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

fn case_of(name: String, problem: &Problem, summary: &Summary) -> TestCase {
    let (mut status, kind) = match problem.status {
        _ if problem.is_undecided => (
            TestCaseStatus::non_success(NonSuccessKind::Error),
            "unknown",
        ),
        _ if problem.is_open() => (
            TestCaseStatus::non_success(NonSuccessKind::Failure),
            "invalid",
        ),
        Status::NotRun => (TestCaseStatus::skipped(), "unknown"),
        _ => (TestCaseStatus::success(), "valid"),
    };
    let mut message = vec![format!("{}: {}", problem.status, problem.describe())];
    message.extend(problem.reason.clone().filter(|_| kind == "unknown"));
    message.extend(
        problem
            .folder
            .iter()
            .map(|folder| folder.display().to_string()),
    );
    let text = problem
        .reported_run(summary)
        .and_then(|run| run.text.as_deref());
    status.set_message(message.join("; ")).set_type(kind);
    status.set_description(text.unwrap_or_default());
    let mut case = TestCase::new(name, status);
    case.set_classname(format!("{}.problems", problem.system))
        .set_time(Duration::ZERO);
    case
}
