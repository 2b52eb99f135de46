//! Finds the section of the manual on the mistakes that commonly cause a problem.

use crate::search::campaign::Problem;
use crate::symptom::SymptomKind;

const PAGE: &str = include_str!("../../../docs/mistakes.md");

/// A section of the page, by its title.
#[derive(Clone, Copy)]
pub(super) struct Mistakes(&'static str);

impl Mistakes {
    pub(crate) fn behind(problem: &Problem) -> Option<Self> {
        Some(Mistakes::of(
            problem
                .fingerprints
                .first()
                .filter(|_| problem.is_open())?
                .symptom
                .kind,
        ))
    }

    fn of(kind: SymptomKind) -> Self {
        use SymptomKind::*;
        Mistakes(match kind {
            LostWrite => "Lost write",
            ReplicasDiffer => "Replicas differ",
            StaleRead => "Stale read",
            MissedWrite => "Stale read or lost write",
            RefusedWrite | AppliedTwice => "Refused or repeated write",
            UnwrittenValue | Isolation | Anomaly | WrongPositions | Inconsistent | FailedTest => {
                "Wrong answer"
            }
            BrokenInvariant => "Broken invariant",
            Crash | FailedAssertion | LoggedFailure | NodeDown => "Crash",
            StuckReplica => "Stuck replica",
            NoProgress => "No progress",
            ExceededBound => "Leak",
        })
    }

    pub(crate) fn line(self) -> String {
        let anchor = self.0.to_lowercase().replace(' ', "-");
        format!("candidate causes: whitewater docs mistakes --section {anchor}")
    }

    /// Returns the rows of its table, the header first. A report has no manual to link to.
    pub(crate) fn table(self) -> impl Iterator<Item = Vec<&'static str>> {
        let section = PAGE
            .split("\n## ")
            .find(|section| section.lines().next() == Some(self.0));
        let rows = section.into_iter().flat_map(str::lines);
        rows.filter_map(|row| {
            Some(
                row.strip_prefix("| ")?
                    .strip_suffix(" |")?
                    .split(" | ")
                    .collect(),
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantNames;

    use super::*;

    #[test]
    fn each_symptom_has_several_candidates_with_a_source_and_a_trace_event() {
        for name in SymptomKind::VARIANTS {
            let rows = Vec::from_iter(Mistakes::of(name.parse().unwrap()).table().skip(1));
            assert!(rows.len() > 1, "{name}");
            assert!(
                rows.iter()
                    .all(|row| row.len() == 3 && row[2].contains('`')),
                "{rows:?}"
            );
        }
    }
}
