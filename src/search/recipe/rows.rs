//! The results of `zoo` and `known`, as a table and as JUnit XML.

use std::path::Path;

use super::{Searched, Status};
use crate::exit::Exit;
use crate::search::junit::{self, Case};
use crate::search::run_summary::RunSummary;
use crate::units::amount;

/// The result of one search.
#[derive(Debug)]
pub(crate) struct Row {
    /// The bug or the behaviour.
    pub name: String,
    /// Its class in JUnit.
    pub class: String,
    /// The verdict that is known.
    pub expected: &'static str,
    /// The status in the command's own words.
    pub label: &'static str,
    pub searched: Searched,
}

impl Row {
    pub(crate) fn last(&self) -> Option<&RunSummary> {
        self.searched.last.as_ref()
    }

    pub(crate) fn folder(&self) -> Option<&Path> {
        self.last()?.folder.as_deref()
    }

    fn reason(&self) -> &str {
        (self.searched.finding.reason.as_deref()).unwrap_or("every run was valid")
    }

    fn seconds(&self) -> f64 {
        self.searched.elapsed_ms as f64 / 1e3
    }
}

impl std::fmt::Display for Row {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (runs, seconds) = (amount(self.searched.runs, "run"), self.seconds());
        write!(
            f,
            "{}: {} after {runs}, {seconds:.0} s: {}",
            self.name,
            self.label,
            self.reason()
        )
    }
}

/// Returns the exit code. Success needs the known result from all searches that were asked for.
pub(crate) fn exit(rows: &[Row], asked: usize) -> Exit {
    super::exit(
        &Vec::from_iter(rows.iter().map(|row| row.searched.finding.status)),
        asked,
    )
}

/// Renders JUnit XML with one test case per row.
pub(crate) fn render_junit(
    name: &str,
    rows: &[Row],
) -> Result<String, quick_junit::SerializeError> {
    let cases = rows.iter().map(|row| Case {
        name: row.name.clone(),
        class: row.class.clone(),
        status: row.searched.finding.status,
        kind: None,
        message: format!("{}: {}", row.label, row.reason()),
        text: row.last().and_then(|run| run.text.as_deref()),
        elapsed_ms: row.searched.elapsed_ms,
    });
    junit::render_cases(name, cases.collect())
}

/// Renders the table, the folders with the evidence, and the totals.
pub(crate) fn render(rows: &[Row]) -> String {
    let mut text = String::from(
        "| name | must be | result | last seed | runs | seconds | what the last run showed |\n\
         |---|---|---|---|---|---|---|\n",
    );
    let (mut folders, mut counts) = (
        String::new(),
        indexmap::IndexMap::<_, u64, rustc_hash::FxBuildHasher>::default(),
    );
    for row @ Row {
        name,
        expected,
        label,
        searched,
        ..
    } in rows
    {
        let seed = row.last().map_or_default(|run| run.seed.to_string());
        let (runs, seconds, reason) = (
            searched.runs,
            row.seconds(),
            row.reason().replace('\n', " "),
        );
        text += &format!(
            "| `{name}` | {expected} | {label} | {seed} | {runs} | {seconds:.0} | {reason} |\n"
        );
        folders.extend(row.folder().map(|it| format!("{name}: {}\n", it.display())));
        *counts.entry(label).or_default() += 1;
    }
    let counts = String::from_iter(
        counts
            .iter()
            .map(|(label, count)| format!("{count} {label}, ")),
    );
    let seconds: f64 = rows.iter().map(Row::seconds).sum();
    text += &format!("\n{folders}{counts}in {seconds:.0} s\n");
    let is_found = |row: &Row| row.searched.finding.status == Status::AsKnown;
    let mut sought = Vec::from_iter(rows.iter().filter(|row| row.expected == "invalid"));
    sought.sort_by_key(|row| (!is_found(row), row.searched.elapsed_ms));
    if sought.len() >= 3 && is_found(sought[sought.len() / 2]) {
        text += &format!(
            "median time to a bug: {:.0} s\n",
            sought[sought.len() / 2].seconds()
        );
    }
    text
}
