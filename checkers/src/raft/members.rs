//! Configurations and their quorums (Raft §6, thesis §4.1 and §4.3).

use std::collections::BTreeSet;

use serde::Deserialize;

use super::event::Id;

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `voters`")]
pub(super) struct Members {
    pub voters: BTreeSet<Id>,
    /// The old voters of a joint configuration.
    #[serde(default)]
    pub outgoing: BTreeSet<Id>,
    #[serde(default)]
    pub learners: BTreeSet<Id>,
}

fn majority(voters: &BTreeSet<Id>) -> usize {
    voters.len() / 2 + 1
}

/// Returns the highest number that `count` of the voters have reached.
fn reached_by(count: usize, voters: &BTreeSet<Id>, reached: impl Fn(&Id) -> u64) -> u64 {
    let mut numbers = Vec::from_iter(voters.iter().map(reached));
    numbers.sort_unstable();
    numbers[voters.len() - count]
}

impl Members {
    /// Returns the voters, and in joint consensus the old voters. A quorum is a majority of both.
    pub(crate) fn voter_sets(&self) -> impl Iterator<Item = &BTreeSet<Id>> {
        [&self.voters, &self.outgoing]
            .into_iter()
            .filter(|set| !set.is_empty())
    }

    /// Returns the highest number that a quorum has reached.
    pub(crate) fn reached_by_quorum(&self, reached: impl Fn(&Id) -> u64) -> u64 {
        let sets = self.voter_sets();
        sets.map(|voters| reached_by(majority(voters), voters, &reached))
            .min()
            .unwrap_or(0)
    }

    /// Returns the highest number that some node of every quorum has reached.
    pub(crate) fn reached_in_every_quorum(&self, reached: impl Fn(&Id) -> u64) -> u64 {
        let sets = self.voter_sets();
        sets.map(|voters| reached_by(voters.len().div_ceil(2), voters, &reached))
            .max()
            .unwrap_or(0)
    }

    pub(crate) fn is_quorum(&self, agrees: impl Fn(&Id) -> bool) -> bool {
        self.reached_by_quorum(|voter| agrees(voter).into()) > 0
    }

    /// Whether the majorities of some set of each always share a node.
    pub(crate) fn overlaps(&self, other: &Members) -> bool {
        let always_meet = |one: &BTreeSet<Id>, other: &BTreeSet<Id>| {
            let shared = one.intersection(other).count();
            let needed = |set: &BTreeSet<Id>| majority(set).saturating_sub(set.len() - shared);
            needed(one) + needed(other) > shared
        };
        self.voter_sets()
            .any(|own| other.voter_sets().any(|theirs| always_meet(own, theirs)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configurations_overlap_exactly_if_no_split_gives_each_a_quorum() {
        let nodes = |mask: u32| {
            BTreeSet::from_iter(
                (0..5)
                    .filter(|bit| mask >> bit & 1 == 1)
                    .map(|bit| Id(bit.to_string().into())),
            )
        };
        let all = Vec::from_iter((1..32).map(|mask| Members {
            voters: nodes(mask),
            outgoing: nodes(0),
            learners: nodes(0),
        }));
        for (old, new) in all
            .iter()
            .flat_map(|old| all.iter().map(move |new| (old, new)))
        {
            let can_split = (0..32).map(nodes).any(|side| {
                old.is_quorum(|node| side.contains(node))
                    && new.is_quorum(|node| !side.contains(node))
            });
            assert_eq!(old.overlaps(new), !can_split, "{old:?} {new:?}");
        }
    }
}
