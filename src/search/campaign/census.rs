//! An index of a campaign's runs, so that no problem has to go through all of them.

use std::collections::{BTreeMap, BTreeSet};

use super::{Problem, Summary};

/// How many runs each cell has, and what they have tried.
pub(super) struct Census<'s> {
    summary: &'s Summary,
    runs_by_cell: BTreeMap<&'s str, u64>,
    /// By system and workload.
    tried: BTreeMap<(&'s str, &'s str), Tried<'s>>,
}

#[derive(Default)]
struct Tried<'s> {
    cells: BTreeSet<&'s str>,
    exercised: BTreeSet<&'s str>,
}

impl<'s> Census<'s> {
    pub(super) fn of(summary: &'s Summary) -> Self {
        let (mut runs_by_cell, mut tried) = (BTreeMap::new(), BTreeMap::<_, Tried<'_>>::new());
        for run in &summary.runs {
            *runs_by_cell.entry(&*run.cell).or_default() += 1;
            let tried = tried.entry((&*run.system, &*run.workload)).or_default();
            tried.cells.insert(&run.cell);
            (tried.exercised).extend(run.exercised.iter().map(String::as_str));
        }
        Census {
            summary,
            runs_by_cell,
            tried,
        }
    }

    pub(super) fn runs_of(&self, cells: &BTreeSet<String>) -> u64 {
        let counts = cells.iter().map(|cell| self.runs_by_cell.get(&**cell));
        counts.flatten().sum()
    }

    /// Returns a problem's faults that the runs of its system and workloads could not have had, or all
    /// if they had none. Most faults of a run are incidental, so one that chance left out does not count.
    pub(super) fn untried_faults(&self, problem: &Problem) -> BTreeSet<String> {
        let alike = self.tried.iter().filter(|((system, workload), _)| {
            *system == problem.system
                && (problem.signatures.iter()).any(|it| it.workload == *workload)
        });
        let alike = alike.map(|(_, tried)| tried);
        let mut untried = problem.faults.clone();
        untried.retain(|kind| !alike.clone().any(|it| it.exercised.contains(&**kind)));
        if untried != problem.faults {
            let cells = alike.flat_map(|it| &it.cells);
            let cells = cells.filter_map(|cell| self.summary.untried.get(*cell));
            untried.retain(|kind| !cells.clone().any(|cell| cell.faults.contains(kind)));
        }
        untried
    }
}
