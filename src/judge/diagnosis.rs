//! Names what happened inside the cluster when a history went wrong.
//!
//! A diagnosis is a pure function of the history and its report, and never changes a verdict. Each
//! cause states only what its evidence shows. None claims to know the bug in the code.

mod causes;
mod fsync;
pub(crate) mod inside;
mod onset;
mod protocol;
mod repeats;
mod scene;
#[cfg(test)]
mod tests;

use checkers::Verdict;
use checkers::results::Report;
use histories::History;
use serde::Serialize;

pub(super) use repeats::elements;
pub(crate) use scene::{Scene, witnesses};

/// The name of the cause if none fits.
pub(crate) const UNKNOWN: &str = "unknown";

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
    fitting(&scene)
        .or_else(|| Scene::of_positions(history, report).find_map(|it| fitting(&it)))
        .unwrap_or_else(|| {
            let finding = ("No known cause fits".to_owned(), Vec::new());
            vec![cause(&scene, UNKNOWN, finding)]
        })
}

/// Returns the causes that fit a scene, if there are any.
fn fitting(scene: &Scene<'_>) -> Option<Vec<Cause>> {
    let all = causes::ALL.iter();
    let found: Vec<Cause> = all
        .filter_map(|(name, test)| Some(cause(scene, name, test(scene)?)))
        .collect();
    (!found.is_empty()).then_some(found)
}

fn cause(scene: &Scene<'_>, name: &'static str, (title, mut facts): causes::Finding) -> Cause {
    if facts.is_empty() {
        facts.extend(scene.nearest_fault());
    }
    let evidence = scene.contradiction().into_iter().chain(facts);
    Cause {
        name,
        title,
        evidence: evidence.map(|fact| fact + ".").collect(),
        operations: scene.operations.iter().map(|it| it.invoked.index).collect(),
    }
}
