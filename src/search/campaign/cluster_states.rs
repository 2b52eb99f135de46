//! Counts the abstract cluster states of a cell over time, across shards and nights.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// `campaign.json` is written after every run, so it must stay small.
const STATES_MAX: usize = 100_000;

/// The states of a cell, each by its checksum.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ClusterStates {
    /// The campaign's time at the end of the first run that had the state.
    first_seen_ms: BTreeMap<u32, u64>,
    /// The states of earlier campaigns.
    earlier: BTreeSet<u32>,
    /// The campaign's time at the end of the cell's last run.
    until_ms: u64,
}

impl ClusterStates {
    pub(crate) fn see(&mut self, state: u32, at_ms: u64) {
        self.until_ms = self.until_ms.max(at_ms);
        if self.first_seen_ms.len() < STATES_MAX || self.first_seen_ms.contains_key(&state) {
            let first_ms = self.first_seen_ms.entry(state).or_insert(at_ms);
            *first_ms = at_ms.min(*first_ms);
        }
    }

    /// Adds a shard, as if both had begun together.
    pub(crate) fn join(&mut self, shard: ClusterStates) {
        self.until_ms = self.until_ms.max(shard.until_ms);
        self.remember(shard.earlier);
        for (state, at_ms) in shard.first_seen_ms {
            self.see(state, at_ms);
        }
    }

    pub(crate) fn inherit(&mut self, night: &ClusterStates) {
        self.remember(night.first_seen_ms.keys().chain(&night.earlier).copied());
    }

    fn remember(&mut self, states: impl IntoIterator<Item = u32>) {
        for state in states {
            if self.earlier.len() < STATES_MAX {
                self.earlier.insert(state);
            }
        }
    }

    pub(crate) fn until_ms(&self) -> u64 {
        self.until_ms
    }

    /// Returns the count of all states over time.
    pub(crate) fn all(&self) -> Growth {
        Growth::of(self.first_seen_ms.values().copied())
    }

    /// Returns the count of those that no earlier campaign had, if one was compared.
    pub(crate) fn unprecedented(&self) -> Option<Growth> {
        let new = self
            .first_seen_ms
            .iter()
            .filter(|(state, _)| !self.earlier.contains(state));
        (!self.earlier.is_empty()).then(|| Growth::of(new.map(|(_, at_ms)| *at_ms)))
    }

    /// Says how many states there were, and whether their number still grew.
    pub(crate) fn line(&self) -> Option<String> {
        let total = self.first_seen_ms.len();
        let late = total - self.all().at(self.until_ms - self.until_ms / 4);
        let growth = match total {
            0 => return None,
            STATES_MAX.. => "at which counting stops".to_owned(),
            _ => format!("{late} of them first seen in the last quarter of the time"),
        };
        let bound = if self.earlier.len() < STATES_MAX {
            ""
        } else {
            "at most "
        };
        let new = self.unprecedented().map(|new| {
            format!(
                "; {bound}{} not seen in earlier campaigns",
                new.at(u64::MAX)
            )
        });
        Some(format!(
            "distinct cluster states: {total}, {growth}{}",
            new.unwrap_or_default()
        ))
    }
}

/// A count over time: the sorted times at which it rose by one.
pub(crate) struct Growth(Vec<u64>);

impl Growth {
    fn of(times_ms: impl Iterator<Item = u64>) -> Self {
        let mut times_ms = Vec::from_iter(times_ms);
        times_ms.sort_unstable();
        Growth(times_ms)
    }

    pub(crate) fn at(&self, time_ms: u64) -> usize {
        self.0.partition_point(|rose_ms| *rose_ms <= time_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::format::Plan;
    use crate::report::campaign::page;
    use crate::report::campaign::tests::{text, view};
    use crate::search::campaign::{Cell, Summary};
    use crate::search::merge::join;
    use crate::search::run_summary::RunSummary;

    /// A stored campaign whose runs took a second each, and had these states.
    fn campaign(seed: u64, runs: &[&[u32]]) -> Summary {
        let cell = Cell::new(Plan::default(), None).summary;
        let mut summary = Summary::new(seed, 9, vec![cell.clone()]);
        for states in runs {
            summary.elapsed_ms += 1_000;
            summary.add(RunSummary {
                cell: cell.name.clone(),
                cluster_states: states.iter().copied().collect(),
                ..RunSummary::default()
            });
        }
        serde_json::from_str(&serde_json::to_string(&summary).unwrap()).unwrap()
    }

    #[test]
    fn a_state_counts_once_across_runs_shards_and_nights() {
        let mut yesterday = campaign(1, &[&[1, 9]]);
        yesterday.compare(&campaign(2, &[&[2]]));
        let mut shard = campaign(3, &[&[1, 2], &[2], &[3], &[4, 5]]);
        shard.compare(&yesterday);
        let night = join(vec![shard, campaign(4, &[&[4, 6]])]);
        let expected = "distinct cluster states: 6, 1 of them first seen in the last quarter of the time; 4 not seen in earlier campaigns";
        assert!(text(&night).contains(expected));
        let page = page::render(&view(&night), None);
        assert!(page.contains(expected));
        assert_eq!(page.matches("<polyline").count(), 2);
    }

    #[test]
    fn a_full_count_is_not_taken_for_one_that_has_levelled_off() {
        let mut states = ClusterStates::default();
        assert_eq!(states.line(), None);
        (0..200_000).for_each(|state| states.see(state, state.into()));
        assert_eq!(
            states.line().unwrap(),
            "distinct cluster states: 100000, at which counting stops"
        );
    }
}
