//! The scenarios and faults that a cell could have had, but did not.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::budget::as_option;
use crate::plan::format::Plan;
use crate::search::run_summary::RunSummary;
use crate::units::amount;

/// A cell has shown little if a larger share of its kinds of faults never took effect.
pub(super) const THIN_PERCENT: u64 = 50;

/// What no run of a cell reached.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Untried {
    /// The scenarios that were not played.
    pub scenarios: BTreeSet<String>,
    /// The kinds of faults that never took effect.
    pub faults: BTreeSet<String>,
    /// The share of the cell's kinds that may be among these. `None` allows any.
    #[serde(default)]
    pub allowed_percent: Option<u64>,
}

impl Untried {
    /// Returns the available kinds of a fixed plan that took effect in none of its runs.
    pub(super) fn of_fixed<'a>(
        plan: &Plan,
        runs: impl Iterator<Item = &'a RunSummary>,
        is_out_of_time: bool,
    ) -> Self {
        let mut faults = BTreeSet::from_iter(plan.faults.kinds.keys().map(ToString::to_string));
        for run in runs {
            let unavailable = run.unavailable.iter().map(|it| &it.kind);
            for kind in run.exercised.iter().chain(unavailable) {
                faults.remove(kind);
            }
        }
        Untried {
            scenarios: BTreeSet::new(),
            faults,
            allowed_percent: is_out_of_time.then_some(THIN_PERCENT),
        }
    }

    /// Keeps only what another shard did not reach either.
    pub(crate) fn intersect(&mut self, other: &Untried) {
        self.scenarios.retain(|it| other.scenarios.contains(it));
        self.faults.retain(|it| other.faults.contains(it));
        let allowed = [self.allowed_percent, other.allowed_percent];
        self.allowed_percent = allowed.into_iter().flatten().min();
    }

    /// If the cell's runs have shown little, returns whether it is too little, and says how little.
    pub(super) fn judge(
        &self,
        runs: usize,
        exercised: usize,
        elapsed_ms: u64,
    ) -> Option<(bool, String)> {
        const NAMED_MAX: usize = 3;
        let (idle, all) = (self.faults.len(), self.faults.len() + exercised);
        let exceeds = |percent: &u64| 100 * idle as u64 > percent.saturating_mul(all as u64);
        let exceeded = self.allowed_percent.filter(exceeds);
        let policy = match exceeded {
            Some(percent) => format!(
                "; --untried allows {percent} % (hint: at this pace, all need about {}, and enough --runs)",
                as_option(elapsed_ms.saturating_mul(all as u64) / exercised.max(1) as u64)
            ),
            None if exceeds(&THIN_PERCENT) => String::new(),
            None => return None,
        };
        let mut names: Vec<&str> = self.faults.iter().map(String::as_str).collect();
        names.sort_by_key(|name| name.parse::<faults::kinds::Kind>().ok());
        names.splice(idle.min(NAMED_MAX).., (idle > NAMED_MAX).then_some("…"));
        let text = format!(
            "low coverage: in {}, {idle} of {all} fault types never took effect ({}){policy}",
            amount(runs as u64, "run"),
            names.join(", ")
        );
        Some((exceeded.is_some(), text))
    }

    /// Returns a line for each list that is not empty.
    pub(crate) fn lines(&self) -> impl Iterator<Item = String> {
        [
            ("scenarios not run", &self.scenarios),
            ("faults not exercised", &self.faults),
        ]
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(what, names)| format!("{what}: {}", Vec::from_iter(names.clone()).join(", ")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fixed_plan_can_show_too_little() {
        let plan = Plan::default();
        let mut run = RunSummary::of_plan(&plan);
        run.exercised = vec!["partition".to_owned()];
        for is_out_of_time in [true, false] {
            let untried = Untried::of_fixed(&plan, [&run].into_iter(), is_out_of_time);
            let (is_too_little, text) = untried.judge(1, 1, 50_000).expect("it showed little");
            assert_eq!(is_too_little, is_out_of_time);
            assert!(text.contains("(kill, pause)"), "{text}");
            assert_eq!(text.contains("about --time 3m"), is_out_of_time, "{text}");
        }
    }
}
