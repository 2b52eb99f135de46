//! Follows the replicas of a cluster without traffic. The next write would repair a follower that
//! the leader has forgotten, so only this shows that bug.
//!
//! A follower is measured against its leader alone. A new leader may itself know of fewer commits
//! than a follower, until it has committed an entry of its own.

use basics::Result;

use super::{CATCH_UP_LIMIT_MS, Probes, State};
use crate::notes::Ordered;
use crate::notes::watch::Lag;
use crate::run::monitors::leader::Leader;

impl Probes<'_> {
    /// Waits until every follower has reached its leader's position, or one has stood still for
    /// `limit_ms`. Returns `None` if neither is shown, as without a leader or positions.
    pub(crate) fn idle_lag(
        &self,
        limit_ms: &dyn Fn() -> u64,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Option<Lag>> {
        let Some(leaders) = self
            .leaders
            .filter(|it| !it.probes.is_empty() && self.has_positions())
        else {
            return Ok(None);
        };
        let mut chase = Chase::default();
        self.poll(
            |round, at_ms| match is_over() || at_ms >= limit_ms() + CATCH_UP_LIMIT_MS {
                true => Some(None),
                false => chase.observe(leaders.leader(), &round, at_ms, limit_ms()),
            },
        )
    }
}

#[derive(Default)]
struct Chase {
    /// The leader, and its position when it was first seen.
    goal: Option<(Leader, u64)>,
    /// The last position that each node told.
    positions: Vec<Option<u64>>,
    /// When the leader changed, or a node that was behind advanced.
    changed_ms: u64,
}

impl Chase {
    /// Takes in a round of probes. Returns the result once the wait is over.
    fn observe(
        &mut self,
        leader: Option<Leader>,
        round: &[State],
        at_ms: u64,
        limit_ms: u64,
    ) -> Option<Option<Lag>> {
        let of_leader = leader
            .as_ref()
            .and_then(|leader| round.iter().find(|state| state.node == *leader.node));
        let goal = leader.zip(of_leader.and_then(|state| state.position));
        if goal.as_ref().map(|(leader, _)| leader) != self.goal.as_ref().map(|(leader, _)| leader) {
            (self.goal, self.changed_ms) = (goal, at_ms);
        }
        let Some(((leader, position), of_leader)) = self.goal.as_ref().zip(of_leader) else {
            return (at_ms - self.changed_ms >= limit_ms).then_some(None);
        };
        let (mut behind, mut is_level) = (Ordered::default(), true);
        self.positions.resize(round.len(), None);
        for (last, state) in self.positions.iter_mut().zip(round) {
            // Nodes with equal states may count entries without data differently.
            let has_state = state.digest().is_some() && state.digest() == of_leader.digest();
            if has_state || state.position >= Some(*position) {
                continue;
            }
            is_level = false;
            if let Some(own) = state.position {
                behind.push(&state.node, own);
                if last.replace(own).is_none_or(|last| last < own) {
                    self.changed_ms = at_ms;
                }
            }
        }
        let is_shown = is_level || behind.iter().next().is_some();
        let lag = Lag {
            leader: leader.node.to_string(),
            position: *position,
            behind,
        };
        (is_level || at_ms - self.changed_ms >= limit_ms).then(|| is_shown.then_some(lag))
    }
}

#[cfg(test)]
mod tests {
    use super::super::DigestResult;
    use super::*;

    /// Takes rounds that are 1 ms apart, with a limit of 2. Each has the leader and each node's position,
    /// after which a letter is its digest. Returns the round that decided, and who was behind.
    fn chase(rounds: &str) -> String {
        let mut chase = Chase::default();
        for (at_ms, round) in (0..).zip(rounds.split("; ")) {
            let (leader, states) = round.split_once(": ").unwrap();
            let states = (1..).zip(states.split(' ')).map(|(number, text)| State {
                node: format!("n{number}"),
                digest: text.get(1..2).map_or(DigestResult::Unasked, |digest| {
                    DigestResult::Digest(digest.into())
                }),
                position: text[..1].parse().ok(),
            });
            let leader = (leader != "none").then(|| Leader {
                node: leader.into(),
                term: None,
            });
            match chase.observe(leader, &Vec::from_iter(states), at_ms, 2) {
                Some(Some(lag)) => {
                    return format!("{at_ms} {:?}", Vec::from_iter(lag.behind.iter()));
                }
                Some(None) => return format!("{at_ms} not shown"),
                None => {}
            }
        }
        "waits".to_owned()
    }

    #[test]
    fn only_a_follower_that_stands_still_behind_one_leader_is_blamed() {
        for (rounds, expected) in [
            ("n1: 5 5 5", "0 []"),
            ("n1: 5 3 5; n1: 5 3 5; n1: 5 3 5", r#"2 [("n2", 3)]"#),
            (
                "n1: 5 3 5; n1: 5 3 5; n1: 5 4 5; n1: 5 4 5; n1: 5 5 5",
                "4 []",
            ),
            // The log of an idle cluster may grow for ever.
            ("n1: 5 4 4; n1: 6 5 5", "1 []"),
            ("n1: 5 3 5; n1: 6 3 6; n1: 7 3 7", r#"2 [("n2", 3)]"#),
            ("n1: 5 3 5; n1: 5 3 5; n3: 5 3 5; n3: 5 3 5", "waits"),
            ("n1: 4 5 4", "0 []"),
            ("n1: 5a 4a 5a", "0 []"),
            (
                "n1: 5a 4b 5a; n1: 5a 4b 5a; n1: 5a 4b 5a",
                r#"2 [("n2", 4)]"#,
            ),
            ("n1: 5 - 5; n1: 5 - 5; n1: 5 - 5", "2 not shown"),
            ("n1: 5 - 5; n1: 5 - 5; n1: 5 0 5; n1: 5 0 5", "waits"),
            ("none: 5 3 5; none: 5 3 5; none: 5 3 5", "2 not shown"),
        ] {
            assert_eq!(chase(rounds), expected, "{rounds}");
        }
    }
}
