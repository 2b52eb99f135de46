//! JUnit XML reports for CI servers.

use std::time::Duration;

use quick_junit::{NonSuccessKind, Report, SerializeError, TestCase, TestCaseStatus, TestSuite};

use crate::search::recipe::Status;
use crate::terminal::inert_xml;

/// A test case that stands for one search.
pub(crate) struct Case<'a> {
    pub name: String,
    pub class: String,
    pub status: Status,
    /// The type of a failure or an error.
    pub kind: Option<&'a str>,
    pub message: String,
    pub text: Option<&'a str>,
    pub elapsed_ms: u64,
}

/// Renders the cases. An unexpected result is a failure. What this machine cannot test is skipped.
pub(crate) fn render_cases(name: &str, cases: Vec<Case<'_>>) -> Result<String, SerializeError> {
    let mut suite = TestSuite::new("whitewater");
    for case in cases {
        let mut status = match case.status {
            Status::AsKnown => TestCaseStatus::success(),
            Status::NotAsKnown => TestCaseStatus::non_success(NonSuccessKind::Failure),
            Status::Undecided | Status::Failed | Status::Stopped => {
                TestCaseStatus::non_success(NonSuccessKind::Error)
            }
            Status::Unavailable => TestCaseStatus::skipped(),
        };
        status.set_message(case.message);
        if let Some(kind) = case.kind {
            status.set_type(kind);
        }
        if let Some(text) = case.text {
            status.set_description(text);
        }
        let mut rendered = TestCase::new(case.name, status);
        rendered.set_classname(case.class);
        rendered.set_time(Duration::from_millis(case.elapsed_ms));
        suite.add_test_case(rendered);
    }
    document(name, suite)
}

pub(crate) fn document(name: &str, mut suite: TestSuite) -> Result<String, SerializeError> {
    let time: Duration = suite.test_cases.iter().filter_map(|case| case.time).sum();
    suite.set_time(time);
    let mut report = Report::new(name);
    report.set_time(time).add_test_suite(suite);
    // The schema of Jenkins' xUnit plugin has no `skipped` on the root, which comes first.
    let xml = report
        .to_string()?
        .replacen(&format!(" skipped=\"{}\"", report.skipped), "", 1);
    // The library lets U+FFFE and U+FFFF through.
    Ok(inert_xml(&xml))
}
