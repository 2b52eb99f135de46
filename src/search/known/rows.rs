//! Known behaviours and their results, as JSON, as text and as JUnit XML.

use std::path::PathBuf;

use serde::Serialize;

use super::Behaviour;
use crate::search::junit::{self, Case};
use crate::search::recipe::{Searched, Status};

/// The result for one behaviour.
#[derive(Debug, Clone, Serialize)]
pub struct Row {
    /// The behaviour.
    #[serde(flatten)]
    pub known: Behaviour,
    /// The outcome.
    pub status: Status,
    /// The last run's result, or the missing prerequisite.
    pub reason: String,
    /// The seed of the last run.
    pub seed: Option<u64>,
    /// How many runs were made.
    pub made: u64,
    /// How long all of them took, in milliseconds.
    pub elapsed_ms: u64,
    /// The folder of the run that showed it.
    pub folder: Option<PathBuf>,
    /// The verdict as text.
    #[serde(skip)]
    pub text: Option<String>,
}

impl Row {
    pub(super) fn new(known: &Behaviour, searched: Searched) -> Self {
        let seed = searched.last.as_ref().map(|run| run.seed);
        let last = searched.last.unwrap_or_default();
        Row {
            known: known.clone(),
            status: searched.finding.status,
            reason: searched.finding.reason.unwrap_or_default(),
            seed,
            made: searched.runs,
            elapsed_ms: searched.elapsed_ms,
            folder: last.folder,
            text: last.text,
        }
    }
}

/// Renders JUnit XML with one test case per behaviour.
pub fn render_junit(rows: &[Row]) -> Result<String, quick_junit::SerializeError> {
    let cases = rows.iter().map(|row| Case {
        name: row.known.name.clone(),
        class: format!("{}.known", row.known.system),
        status: row.status,
        kind: None,
        message: format!("{}: {}", row.status.name(), row.reason),
        text: row.text.as_deref(),
        elapsed_ms: row.elapsed_ms,
    });
    junit::render_cases("whitewater known", cases.collect())
}

/// A behaviour in the JSON listing.
#[derive(Debug, Clone, Serialize)]
pub struct Listed<'a> {
    /// The behaviour.
    #[serde(flatten)]
    pub known: &'a Behaviour,
    /// Installation instructions for its system.
    pub install: String,
}

impl<'a> From<&'a Behaviour> for Listed<'a> {
    fn from(known: &'a Behaviour) -> Self {
        Listed {
            known,
            install: known.install(),
        }
    }
}

/// Renders the list of behaviours as text.
pub fn render_list(behaviours: &[&Behaviour]) -> String {
    let mut text = String::new();
    for known in behaviours {
        text += &format!(
            "{}\n  {}\n  must be   {}{} ({})\n  source    {}\n  run by    {}{}\n  needs     {}\n",
            known.name,
            known.about,
            known.expect.name(),
            match (&*known.check, &*describe_counts(known)) {
                ("", _) => String::new(),
                (check, "") => format!(" by the check {check}"),
                (check, counts) => format!(" by the check {check}: {counts}"),
            },
            known.rate,
            known.source,
            known.run_options(),
            match &*known.schedule {
                "" => String::new(),
                schedule => format!(", faults by hand ({schedule})"),
            },
            match &*known.before {
                "" => known.install(),
                _ => format!("{}, {}", known.install(), known.versions()),
            },
        );
    }
    text
}

/// Renders the results as a table.
pub fn render(rows: &[Row]) -> String {
    let mut text = String::from(
        "| behaviour | must be | is | runs | seconds | what the last run showed |\n\
         |---|---|---|---|---|---|\n",
    );
    for row in rows {
        text += &format!(
            "| `{}` | {} | {} | {} | {:.0} | {} |\n",
            row.known.name,
            row.known.expect.name(),
            row.status.name(),
            row.made,
            row.elapsed_ms as f64 / 1e3,
            row.reason.replace('\n', " "),
        );
    }
    let folders = rows
        .iter()
        .filter_map(|row| Some((row, row.folder.as_ref()?)));
    for (row, folder) in folders {
        text += &format!("\n{}: {}", row.known.name, folder.display());
    }
    if rows.iter().any(|row| row.folder.is_some()) {
        text.push('\n');
    }
    text
}

/// Describes the expected counters.
fn describe_counts(known: &Behaviour) -> String {
    let some = known.some.iter().map(|name| format!("some {name:?}"));
    let none = known.none.iter().map(|name| format!("no {name:?}"));
    let parts: Vec<String> = some.chain(none).collect();
    parts.join(", ")
}
