//! A campaign as JUnit XML.

use std::time::Duration;

use quick_junit::{NonSuccessKind, SerializeError, TestCase, TestCaseStatus, TestSuite};

use super::cells::CellView;
use super::problems::ProblemView;
use super::{View, name_of};
use crate::search::campaign::Status;
use crate::search::junit::document;

/// Renders one test case per cell, one per problem, and one more if the campaign is incomplete.
pub(crate) fn render(view: &View<'_>) -> Result<String, SerializeError> {
    let mut suite = TestSuite::new("whitewater");
    suite.set_system_out(view.headline_line());
    suite.add_test_cases(view.cells.iter().map(of_cell));
    let problems = (view.problems.iter()).filter(|it| it.problem.status != Status::Accepted);
    suite.add_test_cases(problems.map(of_problem));
    if let gaps @ [_, ..] = &view.summary.problems[..] {
        let mut case = TestCase::new("the campaign is complete", error(&gaps.join("; ")));
        case.set_classname("whitewater.campaign")
            .set_time(Duration::ZERO);
        suite.add_test_case(case);
    }
    document("whitewater campaign", suite)
}

fn error(message: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
    status.set_message(message).set_type("unknown");
    status
}

fn of_cell(cell: &CellView<'_>) -> TestCase {
    let status = match &cell.shortfall {
        Some(why) => error(why),
        None if cell.runs.is_empty() => TestCaseStatus::skipped(),
        None => TestCaseStatus::success(),
    };
    let listed = (cell.runs.iter())
        .filter(|run| !run.is_valid() || !run.unavailable.is_empty() || !run.accepted.is_empty());
    let lines = [cell.counts.clone()]
        .into_iter()
        .chain(listed.map(|run| format!("{}: {}", name_of(run), run.message())))
        .chain(cell.reservations.iter().map(|it| it.text.clone()))
        .chain(cell.lists.iter().map(|list| list.line()));
    let mut case = TestCase::new(format!("{} is decided", cell.name), status);
    case.set_classname("whitewater.cells")
        .set_system_out(String::from_iter(lines.map(|line| line + "\n")))
        .set_time(
            cell.runs
                .iter()
                .map(|run| Duration::from_millis(run.elapsed_ms))
                .sum(),
        );
    case
}

fn of_problem(view: &ProblemView<'_>) -> TestCase {
    let problem = view.problem;
    let (mut status, kind) = match problem.status {
        _ if problem.is_undecided => (error(""), "unknown"),
        _ if problem.is_open() => (
            TestCaseStatus::non_success(NonSuccessKind::Failure),
            "invalid",
        ),
        Status::NotRun => (TestCaseStatus::skipped(), "unknown"),
        _ => (TestCaseStatus::success(), "valid"),
    };
    let mut message = vec![format!("{}: {}", problem.status, view.extent)];
    message.extend(problem.reason.clone().filter(|_| kind == "unknown"));
    message.extend(
        view.command
            .iter()
            .map(|it| format!("in the directory of the results: {it}")),
    );
    status.set_message(message.join("; ")).set_type(kind);
    status.set_description(view.report.as_deref().unwrap_or_default());
    // CI servers take cases of one name for one test, and the names of problems differ.
    let mut case = TestCase::new(&view.name, status);
    case.set_classname(format!("{}.problems", problem.system))
        .set_time(Duration::ZERO);
    case
}
