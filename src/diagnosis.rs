//! Names what happened inside the cluster when a history went wrong.
//!
//! A diagnosis is a pure function of the history and its report, and never changes a verdict. Each
//! cause states only what its evidence shows. None claims to know the bug in the code.

mod causes;
mod scene;
#[cfg(test)]
mod tests;

use checkers::{Report, Verdict};
use histories::History;
use serde::Serialize;

pub(crate) use scene::{Scene, predecessor, witnesses};

/// An explanation that the evidence supports.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Cause {
    /// A stable name, such as `two-leaders`. It is `unknown` if no cause fits.
    pub name: &'static str,
    /// The cause in a few words.
    pub title: String,
    /// The facts that support it, a sentence each.
    pub evidence: Vec<String>,
    /// The invocation indexes of the operations that contradict each other.
    pub operations: Vec<u64>,
}

impl std::fmt::Display for Cause {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.", self.title)?;
        self.evidence
            .iter()
            .try_for_each(|fact| write!(f, " {fact}"))
    }
}

/// Returns the causes that fit an invalid run, the most specific first. Other verdicts have none,
/// and neither have foreign histories, which say nothing about the cluster.
pub fn diagnose(history: &History, report: &Report) -> Vec<Cause> {
    if report.verdict != Verdict::Invalid || history.header.run.is_none() {
        return Vec::new();
    }
    let scene = Scene::new(history, report);
    let cause = |name, (title, facts): causes::Finding| {
        let facts = if facts.is_empty() {
            scene.nearest_fault().into_iter().collect()
        } else {
            facts
        };
        Cause {
            name,
            title,
            evidence: scene
                .contradiction()
                .into_iter()
                .chain(facts)
                .map(|fact| fact + ".")
                .collect(),
            operations: scene.operations.iter().map(|it| it.invoked.index).collect(),
        }
    };
    let mut found: Vec<Cause> = causes::ALL
        .iter()
        .filter_map(|(name, test)| Some(cause(name, test(&scene)?)))
        .collect();
    if found.is_empty() {
        found.push(cause(
            "unknown",
            ("No known cause fits".to_owned(), Vec::new()),
        ));
    }
    found
}
