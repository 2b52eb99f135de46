//! What runs have reached inside the system: its assertions and its failpoints.

use std::collections::{BTreeMap, BTreeSet};

use faults::evidence::FailpointHit;
use histories::History;
use seeds::{Purpose, Stream};
use serde::{Deserialize, Serialize};

use super::attempts::{Tries, least_tried};
use crate::judge::checks::assertions;
use crate::notes::inside::{Assertions, FailpointNames};
use crate::notes::{Note, Noted};

/// The most assertions, and the most failpoints, that are counted.
const COUNTED_MAX: usize = 10_000;
/// How many failpoints a run is given.
const DUE_MAX: usize = 32;
/// After this many turns a failpoint has met crashes and sleeps under several kinds of work.
const TRIED_TURNS: u64 = 12;

/// The counts of one run, or the sums of several.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Instrumentation {
    /// For each assertion that should be reached, by its message, how many runs reached it.
    pub assertions: BTreeMap<String, u64>,
    /// The nodes and tests that wrote no catalog. `assertions` lacks those of theirs that never ran.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    uncataloged: BTreeSet<String>,
    /// How each failpoint fared.
    pub failpoints: BTreeMap<String, Tries>,
}

impl Instrumentation {
    pub(super) fn of(history: &History) -> Self {
        let (nemesis, mut inside) = (
            Vec::from_iter(history.events.nemesis()),
            Instrumentation::default(),
        );
        let stated = Assertions::last(&nemesis)
            .and_then(Noted::ok)
            .unwrap_or_default();
        inside.uncataloged = stated.uncataloged;
        for assertion in stated.stated.into_iter().filter(|it| it.is_wanted) {
            *inside.assertions.entry(assertion.message).or_default() |=
                u64::from(assertion.is_reached);
        }
        let Some(FailpointNames(names)) = FailpointNames::last(&nemesis).and_then(Noted::ok) else {
            return inside;
        };
        inside
            .failpoints
            .extend(names.into_iter().map(|it| (it, Tries::default())));
        for fault in history.faults() {
            let hits = fault
                .targets
                .iter()
                .filter_map(|it| FailpointHit::on(it, &fault.heal_evidence));
            if let Some(hit) = hits.max_by_key(|it| it.fired) {
                (inside.failpoints.entry(hit.point).or_default()).count(hit.fired);
            }
        }
        inside
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Instrumentation::default()
    }

    pub(super) fn add(&mut self, other: &Instrumentation) {
        self.uncataloged.extend(other.uncataloged.iter().cloned());
        merge(&mut self.assertions, &other.assertions, |sum, runs| {
            *sum = sum.saturating_add(*runs)
        });
        merge(&mut self.failpoints, &other.failpoints, |sum, tries| {
            sum.fired = sum.fired.saturating_add(tries.fired);
            sum.missed = sum.missed.saturating_add(tries.missed);
        });
    }

    /// Returns whether a run has listed the failpoints, and each has had its first turns.
    pub(super) fn has_tried_failpoints(&self) -> bool {
        self.failpoints.values().map(|it| it.turns()).min() >= Some(TRIED_TURNS)
    }

    /// Returns the failpoints to arm next, the least tried first.
    pub(super) fn due_failpoints(&self, seed: u64) -> Vec<String> {
        let points = self.failpoints.keys().cloned().collect();
        let stream = &mut Stream::new(seed, Purpose::Campaign, 4);
        let due = least_tried(&self.failpoints, points, stream);
        due.into_iter().take(DUE_MAX).collect()
    }

    pub(crate) fn catalog_caveat(&self) -> Option<String> {
        assertions::catalog_caveat(&self.uncataloged)
    }
}

fn merge<T: Default>(
    sums: &mut BTreeMap<String, T>,
    more: &BTreeMap<String, T>,
    add: fn(&mut T, &T),
) {
    for (name, value) in more {
        if sums.len() < COUNTED_MAX || sums.contains_key(name) {
            add(sums.entry(name.clone()).or_default(), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_failpoint_gets_its_turn_and_the_runs_add_up() {
        let mut all = Instrumentation::default();
        all.failpoints
            .extend(["a", "b", "never"].map(|it| (it.to_owned(), Tries::default())));
        for seed in 0..4 {
            let point = all.due_failpoints(seed).remove(0);
            let missed = u64::from(point == "never");
            all.add(&Instrumentation {
                uncataloged: BTreeSet::from_iter((seed == 2).then(|| "n1".to_owned())),
                assertions: [
                    ("rare".to_owned(), u64::from(seed == 1)),
                    ("no".to_owned(), 0),
                ]
                .into(),
                failpoints: [(
                    point,
                    Tries {
                        fired: 1 - missed,
                        missed,
                    },
                )]
                .into(),
            });
        }
        let counts = |name: &str| (all.failpoints[name].fired, all.failpoints[name].missed);
        assert_eq!(["a", "b", "never"].map(counts), [(1, 0), (1, 0), (0, 2)]);
        assert_eq!([all.assertions["rare"], all.assertions["no"]], [1, 0]);
        assert!(all.catalog_caveat().unwrap().starts_with("n1 wrote no"));
    }
}
