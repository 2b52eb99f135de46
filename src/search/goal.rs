//! Which runs count as the failure that a search is after.

use std::fmt;

use checkers::Verdict;

use super::run_summary::RunSummary;
use crate::symptom::Fingerprint;

/// The failure to reproduce. `None` stands for any violation.
#[derive(Debug, Clone, Default)]
pub(crate) struct Goal(pub Option<Fingerprint>);

/// What one run says about a failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Shown {
    Failure(Fingerprint),
    /// Another violation. It may have ended the run before this one could show.
    Other(Fingerprint),
    Pass,
    /// It passed, but some kind of its faults had no effect.
    IdlePass,
    Undecided,
}

impl Goal {
    /// Like [`Goal::shown_by`], for a system that is known to have these failures too.
    pub(crate) fn shown_among(&self, run: &RunSummary, rivals: &[Fingerprint]) -> Shown {
        match (self.shown_by(run), &self.0) {
            (Shown::Failure(found), Some(own)) => {
                let best = run
                    .also
                    .iter()
                    .chain([&found])
                    .map(|sign| own.likeness(sign))
                    .max();
                let is_closer =
                    |rival: &Fingerprint| !rival.is_vague() && Some(rival.likeness(&found)) > best;
                if rivals.iter().any(is_closer) {
                    Shown::Other(found)
                } else {
                    Shown::Failure(found)
                }
            }
            (shown, _) => shown,
        }
    }

    pub(crate) fn shown_by(&self, run: &RunSummary) -> Shown {
        let is_wanted = |other: &Fingerprint| self.0.as_ref().is_none_or(|own| own.covers(other));
        let is_accepted = self.0.iter().any(|own| {
            run.accepted
                .iter()
                .any(|entry| entry.may_name(&own.symptom))
        });
        match run.fingerprint() {
            // A graver symptom may head the report.
            Some(found) if is_wanted(&found) || run.also.iter().any(is_wanted) => {
                Shown::Failure(found)
            }
            Some(found) => Shown::Other(found),
            None if is_accepted || run.failure.is_some() => Shown::Undecided,
            None if run.verdict == Verdict::Valid => Shown::Pass,
            None if !run.lacking.is_empty() => Shown::IdlePass,
            None => Shown::Undecided,
        }
    }
}

impl fmt::Display for Goal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Some(failure) => failure.fmt(f),
            None => f.write_str("any violation"),
        }
    }
}
