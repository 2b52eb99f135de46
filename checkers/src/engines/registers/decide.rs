//! Runs the register engines and compares their results.
//!
//! If values are unique, the zone engine decides. Its order is replayed, and its violation is
//! cross-checked by the configuration set engine. Otherwise that engine decides, after a single pass
//! has looked for reads of values that no call can have written.

use super::overwrite;
use super::unwritten;
use super::zones::{self, Zones};
use super::{OPEN, RegisterCall, RegisterHistory};
use crate::engines::search::{Decision, LookAhead};
use crate::limits::{Budget, Exhausted};
use crate::model::Access;

/// The initial budget of the configuration set engine. It suffices for all but hard histories.
const SET_NODES_PER_MOMENT: u64 = 64;
const SET_NODES_MIN: u64 = 100_000;
/// The initial budget when that engine is unlikely to finish.
const SET_NODES_HARD: u64 = 10_000;
/// A history is hard if it has fewer values than this per open compare-and-set.
const VALUES_PER_OPEN_CAS: usize = 4;
/// Histories up to this length get the exact position of a violation. Longer ones get only a
/// verdict, which is faster.
const EXACT_MOMENTS_MAX: usize = 4_096;

/// The budget for locating a violation.
const PREFIX_NODES_PER_MOMENT: u64 = 32;

/// The combined result of the register engines.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Opinion {
    /// The history is linearizable.
    Linearizable,
    /// The history is not linearizable. Holds the conflicting calls, if known.
    Violated(Option<Vec<u32>>),
    /// A limit was reached. The prefix with this many moments is linearizable.
    Undecided(Exhausted, usize),
    /// The two engines contradict each other.
    Disagreement,
}

/// Returns the result and the nodes spent.
pub(crate) fn decide(history: &RegisterHistory, budget: &Budget) -> (Opinion, u64) {
    if let Some(order) = zones::order(history) {
        return match is_linearization(history, &order) {
            true => (Opinion::Linearizable, 0),
            false => (Opinion::Disagreement, 0),
        };
    }
    let first = first_share(history, budget);
    let out_of_thin_air = || unwritten(history).map(|call| Zones::Violated { calls: vec![call] });
    let zones = zones::decide(history).or_else(out_of_thin_air);
    let budget = match zones {
        None => first,
        Some(_) => first.for_cross_check(),
    };
    let (set, nodes) = overwrite::decide(history, LookAhead::On, &budget);
    let opinion = match (zones, set) {
        // The zones have given no order.
        (Some(Zones::Linearizable), _) | (Some(_), Decision::Linearizable) => Opinion::Disagreement,
        (None, Decision::Linearizable) => Opinion::Linearizable,
        (Some(Zones::Violated { calls }), _) => Opinion::Violated(Some(calls)),
        (None, Decision::NotLinearizable { .. }) => Opinion::Violated(None),
        (None, Decision::Undecided { limit, event }) => Opinion::Undecided(limit, event),
    };
    (opinion, nodes)
}

/// Returns whether `order` has every completed call, has no call twice, respects real time and
/// explains every result.
fn is_linearization(history: &RegisterHistory, order: &[u32]) -> bool {
    let mut placed = vec![false; history.calls.len()];
    let (mut value, mut began) = (0, 0);
    for &number in order {
        let call = history.calls[number as usize];
        began = call.begins.max(began);
        let is_repeated = std::mem::replace(&mut placed[number as usize], true);
        if is_repeated || call.returns < began || !call.access.accepts(value) {
            return false;
        }
        value = call.access.leaves().unwrap_or(value);
    }
    let mut calls = history.calls.iter().zip(placed);
    calls.all(|(call, is_placed)| is_placed || call.returns == OPEN)
}

/// Returns a linearization as call numbers, if the history has one and is not hard.
pub(crate) fn order(history: &RegisterHistory, budget: &Budget) -> Option<Vec<u32>> {
    zones::order(history).or_else(|| overwrite::order(history, &first_share(history, budget)))
}

/// Returns what the configuration set engine gets before it must take turns with the general search.
fn first_share(history: &RegisterHistory, budget: &Budget) -> Budget {
    match has_open_cas(history) {
        true => share(history, 0, SET_NODES_HARD, budget),
        false => share(history, SET_NODES_PER_MOMENT, SET_NODES_MIN, budget),
    }
}

/// Returns a share of the budget that grows with the history.
fn share(history: &RegisterHistory, per_moment: u64, least: u64, budget: &Budget) -> Budget {
    let nodes = per_moment * history.moments.len() as u64;
    budget.with_nodes(nodes.max(least).min(budget.nodes))
}

/// Returns whether there are open compare-and-sets over few values, the hardest case for the
/// configuration set engine. With many values, they rarely form chains.
fn has_open_cas(history: &RegisterHistory) -> bool {
    let is_one =
        |call: &&RegisterCall| call.returns == OPEN && matches!(call.access, Access::Cas(..));
    let open = history.calls.iter().filter(is_one).count();
    open.saturating_mul(VALUES_PER_OPEN_CAS) > history.values as usize
}

/// Decides a candidate for a counterexample. A violation's event ends a non-linearizable prefix.
pub(crate) fn decide_and_locate(history: &RegisterHistory, budget: &Budget) -> Decision {
    let last = history.moments.len().saturating_sub(1);
    let exactly = |budget: &Budget| overwrite::decide(history, LookAhead::Off, budget).0;
    match (zones::decide(history), last < EXACT_MOMENTS_MAX) {
        (Some(Zones::Linearizable), _) => Decision::Linearizable,
        (Some(Zones::Violated { .. }), true) => match exactly(&budget.clone().for_cross_check()) {
            Decision::Undecided { .. } => Decision::NotLinearizable { event: last },
            exact => exact,
        },
        (Some(Zones::Violated { .. }), false) => Decision::NotLinearizable { event: last },
        (None, true) => exactly(budget),
        (None, false) if unwritten(history).is_some() => Decision::NotLinearizable { event: last },
        (None, false) => match overwrite::decide(history, LookAhead::On, budget).0 {
            Decision::NotLinearizable { .. } => Decision::NotLinearizable { event: last },
            other => other,
        },
    }
}

/// Returns the last moment of the shortest non-linearizable prefix, if found within the budget.
pub(crate) fn shortest_bad_prefix(history: &RegisterHistory, budget: &Budget) -> Option<usize> {
    if has_open_cas(history) {
        return None;
    }
    let budget = share(history, PREFIX_NODES_PER_MOMENT, SET_NODES_MIN, budget);
    match overwrite::decide(history, LookAhead::Off, &budget).0 {
        Decision::NotLinearizable { event } => Some(event),
        Decision::Linearizable | Decision::Undecided { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engines::replay::{Replayed, replay};
    use crate::model::numbered::Numbered;
    use crate::testing::{chance, random_intervals};

    /// Goal: only a linearization passes as one. Method: compare with the model's replay on every
    /// sequence of up to three calls, in random histories of three.
    #[test]
    fn an_order_is_accepted_only_if_the_model_accepts_it() {
        let mut accepted = 0;
        for seed in 0..500 {
            let intervals = random_intervals(&mut chance(seed), 3, 2, |chance| {
                let (a, b) = (chance.below(2) as u32, chance.below(2) as u32);
                let all = [
                    Access::Write(a),
                    Access::Read(a),
                    Access::Cas(a, b),
                    Access::Not(a),
                ];
                all[chance.below(4) as usize]
            });
            let (history, sources) = RegisterHistory::from_intervals(&intervals, 2);
            for digits in 0..64_u32 {
                let calls = [digits & 3, digits >> 2 & 3, digits >> 4].into_iter();
                let order: Vec<u32> = calls.filter(|call| *call < 3).collect();
                let named = order.iter().map(|call| sources[*call as usize] as usize);
                let truth = replay(&Numbered, &0, &intervals, &Vec::from_iter(named));
                let is_accepted = is_linearization(&history, &order);
                assert_eq!(
                    is_accepted,
                    truth == Replayed::Explains,
                    "{seed}: {order:?}"
                );
                accepted += u32::from(is_accepted);
            }
        }
        assert!(accepted > 100, "{accepted}");
    }
}
