//! `rewind.json`: how often a deterministic run's failure follows from each of several moments.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize};

/// Its name in the run folder.
pub(crate) const FILE: &str = "rewind.json";

/// The runs that went on from one moment with other seeds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Forks {
    /// Those that showed the failure.
    pub failed: u64,
    pub runs: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rewind {
    /// By their times in the history, in milliseconds.
    pub moments: BTreeMap<u64, Forks>,
}

impl Rewind {
    pub(crate) fn read(run: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(run.join(FILE)).ok()?).ok()
    }

    /// Returns the last moment from which a run escaped, if any, and the next one. Returns `None` if
    /// a run escaped from the last of all.
    pub(crate) fn turning(&self) -> Option<(Option<u64>, u64)> {
        let escaped = self
            .moments
            .iter()
            .rfind(|(_, it)| it.failed < it.runs)
            .map(|(at, _)| *at);
        let later = self.moments.keys().find(|at| Some(**at) > escaped)?;
        Some((escaped, *later))
    }

    /// Says when the failure became certain, as far as the runs show.
    pub(crate) fn describe(&self) -> String {
        let seconds = |ms: u64| format!("{:.3} s", ms as f64 / 1e3);
        let Some((escaped, certain)) = self.turning() else {
            return "The failure was not certain at any moment that was tried.".to_owned();
        };
        let runs: u64 = self.moments.range(certain..).map(|(_, it)| it.runs).sum();
        match escaped {
            None => format!(
                "The failure followed in all {runs} runs, from {} on: the plan causes it with any seed tried.",
                seconds(certain)
            ),
            Some(at) => format!(
                "The failure became certain between {} and {}: all {runs} runs from then on showed it.",
                seconds(at),
                seconds(certain)
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_turn_follows_the_last_escape() {
        for (failed, expected) in [
            ([0, 1, 2, 2], Some((Some(1), 2))),
            ([0, 2, 1, 2], Some((Some(2), 3))),
            ([2, 2, 2, 2], Some((None, 0))),
            ([0, 2, 2, 1], None),
        ] {
            let moments = (0..)
                .zip(failed.map(|failed| Forks { failed, runs: 2 }))
                .collect();
            assert_eq!(Rewind { moments }.turning(), expected, "{failed:?}");
        }
    }
}
