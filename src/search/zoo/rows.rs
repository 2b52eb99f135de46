//! The results of the zoo, as JSON, as a table and as JUnit XML.

use std::path::PathBuf;

use raft_kv::Bug;
use serde::Serialize;

use super::Method;
use crate::exit::Exit;
use crate::search::junit::{self, Case};
use crate::search::recipe::{self, Searched};

/// How the search for a bug ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// A run violated the property that the bug breaks.
    Found,
    /// No run found the bug within the limits.
    Missed,
    /// No violation was reported for the correct server.
    NotBlamed,
    /// A violation was reported for the correct server.
    Blamed,
    /// This machine lacks a capability that the bug needs.
    Unavailable,
    /// A run failed to start or finish.
    Failed,
    /// The user interrupted the search.
    Stopped,
}

impl Status {
    /// Returns the display name.
    pub fn name(self) -> &'static str {
        match self {
            Status::Found => "found",
            Status::Missed => "MISSED",
            Status::NotBlamed => "not blamed",
            Status::Blamed => "BLAMED",
            Status::Unavailable => "unavailable",
            Status::Failed => "FAILED",
            Status::Stopped => "stopped",
        }
    }

    fn new(status: recipe::Status, is_correct: bool) -> Self {
        match (status, is_correct) {
            (recipe::Status::AsKnown, false) => Status::Found,
            (recipe::Status::NotAsKnown | recipe::Status::Undecided, false) => Status::Missed,
            (recipe::Status::AsKnown | recipe::Status::Undecided, true) => Status::NotBlamed,
            (recipe::Status::NotAsKnown, true) => Status::Blamed,
            (recipe::Status::Unavailable, _) => Status::Unavailable,
            (recipe::Status::Failed, _) => Status::Failed,
            (recipe::Status::Stopped, _) => Status::Stopped,
        }
    }

    fn of_search(self) -> recipe::Status {
        match self {
            Status::Found | Status::NotBlamed => recipe::Status::AsKnown,
            Status::Missed | Status::Blamed => recipe::Status::NotAsKnown,
            Status::Unavailable => recipe::Status::Unavailable,
            Status::Failed => recipe::Status::Failed,
            Status::Stopped => recipe::Status::Stopped,
        }
    }
}

/// The result for one bug.
#[derive(Debug, Clone, Serialize)]
pub struct Row {
    /// The bug.
    pub bug: &'static str,
    /// The property that it breaks.
    pub breaks: &'static str,
    /// Where it was described or found.
    pub source: &'static str,
    /// The options of the runs.
    pub options: &'static str,
    /// The explicit fault schedule in plan syntax, or `None` if it was generated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schedule: Option<&'static str>,
    /// The outcome.
    pub status: Status,
    /// The violation, or why the bug was not found.
    pub reason: Option<String>,
    /// The seed with which it was found.
    pub seed: Option<u64>,
    /// How many runs were made.
    pub runs: u64,
    /// How long all of them took, in milliseconds.
    pub elapsed_ms: u64,
    /// The number of operations in the counterexample.
    pub counterexample_operations: Option<usize>,
    /// The folder of the run that found it.
    pub folder: Option<PathBuf>,
    /// The verdict as text.
    #[serde(skip)]
    pub text: Option<String>,
}

impl Row {
    pub(super) fn new(bug: Bug, method: Method, is_correct: bool, searched: Searched) -> Self {
        let (options, schedule) = match method {
            Method::Recipes => (bug.recipe().options, bug.recipe().schedule),
            Method::Drawn | Method::DrawnFixed => (bug.topic(), ""),
        };
        let evidence = searched.last.filter(|run| run.folder.is_some());
        let seed = evidence.as_ref().map(|run| run.seed);
        let evidence = evidence.unwrap_or_default();
        Row {
            bug: bug.name(),
            breaks: bug.breaks().name(),
            source: bug.source(),
            options,
            schedule: Some(schedule).filter(|it| !it.is_empty()),
            status: Status::new(searched.finding.status, is_correct),
            reason: searched.finding.reason,
            seed,
            runs: searched.runs,
            elapsed_ms: searched.elapsed_ms,
            counterexample_operations: evidence.counterexample_operations,
            folder: evidence.folder,
            text: evidence.text,
        }
    }
}

/// Returns the exit code: success if all bugs were found, undecided if some could not be tested.
pub fn exit(rows: &[Row], asked: usize) -> Exit {
    let statuses: Vec<_> = rows.iter().map(|row| row.status.of_search()).collect();
    recipe::exit(&statuses, asked)
}

/// Renders JUnit XML with one test case per bug.
pub fn render_junit(rows: &[Row]) -> Result<String, quick_junit::SerializeError> {
    let cases = rows.iter().map(|row| Case {
        name: row.bug.to_owned(),
        class: "raft-kv.zoo".to_owned(),
        status: row.status.of_search(),
        kind: None,
        message: row
            .reason
            .as_deref()
            .unwrap_or(row.status.name())
            .to_owned(),
        text: row.text.as_deref(),
        elapsed_ms: row.elapsed_ms,
    });
    junit::render_cases("whitewater zoo", cases.collect())
}

/// Renders the results as a table.
pub fn render(rows: &[Row]) -> String {
    let mut text = String::from(
        "| bug | | by seed | runs | seconds | operations in the counterexample | options |\n\
         |---|---|---|---|---|---|---|\n",
    );
    let or_nothing = |number: Option<String>| number.unwrap_or_default();
    for row in rows {
        text += &format!(
            "| `{}` | {} | {} | {} | {:.0} | {} | {} |\n",
            row.bug,
            row.status.name(),
            or_nothing(row.seed.map(|seed| seed.to_string())),
            row.runs,
            row.elapsed_ms as f64 / 1e3,
            or_nothing(row.counterexample_operations.map(|count| count.to_string())),
            match row.schedule {
                Some(_) => format!("`{}`, faults by hand", row.options),
                None => format!("`{}`", row.options),
            },
        );
    }
    let count = |status| rows.iter().filter(|row| row.status == status).count();
    let blameless = count(Status::NotBlamed) + count(Status::Blamed) > 0;
    let (good, bad) = match blameless {
        true => (Status::NotBlamed, Status::Blamed),
        false => (Status::Found, Status::Missed),
    };
    text += &format!(
        "\n{} {}, {} {}, {} unavailable, {} failed, in {:.0} s\n",
        count(good),
        good.name(),
        count(bad),
        bad.name().to_lowercase(),
        count(Status::Unavailable),
        count(Status::Failed),
        rows.iter().map(|row| row.elapsed_ms).sum::<u64>() as f64 / 1e3
    );
    let mut times: Vec<_> = rows
        .iter()
        .map(|row| (row.status != Status::Found, row.elapsed_ms))
        .collect();
    times.sort_unstable();
    if let (Some((false, median_ms)), 3..) = (times.get(times.len() / 2), times.len()) {
        text += &format!("median time to a bug: {:.0} s\n", *median_ms as f64 / 1e3);
    }
    let is_notable = |row: &&Row| match row.status {
        Status::Found => false,
        Status::NotBlamed => row.reason.is_some(),
        _ => true,
    };
    for row in rows.iter().filter(is_notable) {
        let reason = row.reason.as_deref().unwrap_or("every run was valid");
        text += &format!("{}: {}: {reason}\n", row.bug, row.status.name());
    }
    text
}
