//! The entries that a team would add to accept a problem, and what else those would hide.

use std::collections::BTreeSet;

use faults::kinds::Kind;

use crate::plan::accepted::Accepted;
use crate::search::campaign::{Problem, Summary};
use crate::search::explain::Need;
use crate::search::run_summary::RunSummary;
use crate::symptom::{Fingerprint, SymptomKind};
use crate::units::listed;

const NAMED_MAX: usize = 3;

pub(super) struct Acceptance {
    /// As they stand in a file.
    pub entries: String,
    pub hides: String,
}

impl Acceptance {
    /// Returns the narrowest entries that cover all runs of an open problem.
    pub(super) fn of(problem: &Problem, summary: &Summary) -> Option<Self> {
        let is_sign = |found: &&Fingerprint| problem.fingerprints.contains(found);
        let signs = problem
            .runs_in(summary)
            .filter(|_| problem.is_open())
            .flat_map(|run| {
                let also = run.also.iter().filter(is_sign).cloned();
                run.fingerprint().into_iter().chain(also)
            });
        let (after, mut entries) = (needed_fault(problem, summary), Vec::<Accepted>::new());
        // In this order, an entry comes before those that it makes needless.
        for found in BTreeSet::from_iter(signs) {
            if !entries.iter().any(|entry| names(entry, &found)) {
                let entry = Accepted::of(&found, &format!("see problem {}", problem.id));
                let at = found.symptom.at;
                entries.extend(entry.map(|entry| Accepted { at, after, ..entry }));
            }
        }
        let shown = Vec::from_iter(entries.iter().map(|it| format!("\"{}\"", it.fingerprint())));
        let mut hides = format!(
            "That also hides any other bug that shows as {}",
            shown.join(" or ")
        );
        hides.extend(after.map(|kind| format!(" after the fault {kind}")));
        let is_hidden = |other: &&Problem| {
            let mut pairs = other
                .fingerprints
                .iter()
                .take(1)
                .flat_map(|it| entries.iter().map(move |entry| (entry, it)));
            (other.id != problem.id && other.system == problem.system)
                && pairs.any(|(entry, found)| names(entry, found))
        };
        let others = summary.groups.iter().filter(is_hidden);
        let others =
            Vec::from_iter(others.map(|it| format!("{} {} ({})", it.status, it.title, it.id)));
        hides.extend(
            others
                .first()
                .map(|_| format!(", such as {}", listed(&others, NAMED_MAX))),
        );
        if entries
            .iter()
            .any(|entry| entry.symptom != SymptomKind::StaleRead)
        {
            hides += ", and whatever else the same check would have found in that run";
        }
        (!entries.is_empty()).then(|| Acceptance {
            entries: Vec::from_iter(entries.iter().map(Accepted::to_toml)).join("\n"),
            hides: hides + ".",
        })
    }
}

fn names(entry: &Accepted, found: &Fingerprint) -> bool {
    entry.may_name(&found.symptom)
        && (entry.invariant.is_none() || entry.invariant == found.invariant)
}

/// Returns the one kind of fault by which all runs had what the experiments found necessary.
fn needed_fault(problem: &Problem, summary: &Summary) -> Option<Kind> {
    let explanation = problem.explanation.as_ref()?;
    let is_needed = explanation.needs.iter().any(|need| *need != Need::AnyFault);
    let stage = explanation.stage.filter(|_| is_needed)?;
    let kinds = problem
        .runs_in(summary)
        .flat_map(RunSummary::exercised_kinds);
    let mut kinds = BTreeSet::from_iter(kinds.filter(|kind| stage.comes_with(*kind)));
    kinds
        .pop_first()
        .filter(|kind| kinds.is_empty() && problem.faults.contains(kind.name()))
}
