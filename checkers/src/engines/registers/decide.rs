//! Runs the register engines and compares their results.
//!
//! The configuration set engine always runs. The zone engine also runs if values are unique.
//! Otherwise a single pass looks for reads of values that no call can have written.

use std::{panic, thread};

use super::overwrite;
use super::unwritten::unwritten;
use super::zones::{self, Zones};
use super::{OPEN, RegisterCall, RegisterHistory};
use crate::engines::search::{Decision, LookAhead};
use crate::limits::{Budget, Exhausted};
use crate::model::Access;

/// Above this many calls, the engines may run on two threads.
const CALLS_ALONE_MAX: usize = 20_000;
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

/// The budget for building a linearization with the configuration set engine. It must leave time
/// for the general search.
const ORDER_NODES_PER_MOMENT: u64 = 1_000;
const ORDER_NODES_MIN: u64 = 1_000_000;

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

/// Returns the result and the nodes spent. If `in_parallel` is set, engines may run in parallel.
pub(crate) fn decide(
    history: &RegisterHistory,
    budget: &Budget,
    in_parallel: bool,
) -> (Opinion, u64) {
    let first = match has_open_cas(history) {
        true => share(history, 0, SET_NODES_HARD, budget),
        false => share(history, SET_NODES_PER_MOMENT, SET_NODES_MIN, budget),
    };
    let out_of_thin_air = || unwritten(history).map(|call| Zones::Violated { calls: vec![call] });
    let by_zones = || zones::decide(history).or_else(out_of_thin_air);
    let by_set = |budget: &Budget| overwrite::decide(history, LookAhead::On, budget);
    let together = (in_parallel && history.calls.len() > CALLS_ALONE_MAX).then(|| {
        thread::scope(|scope| {
            let zones = thread::Builder::new().spawn_scoped(scope, by_zones).ok()?;
            let set = by_set(&first);
            let zones = zones.join();
            Some((zones.unwrap_or_else(|it| panic::resume_unwind(it)), set))
        })
    });
    let (zones, (set, nodes)) = together.flatten().unwrap_or_else(|| match by_zones() {
        None => (None, by_set(&first)),
        zones => (zones, by_set(&first.for_cross_check())),
    });
    let opinion = match (zones, set) {
        (Some(Zones::Linearizable), Decision::NotLinearizable { .. })
        | (Some(Zones::Violated { .. }), Decision::Linearizable) => Opinion::Disagreement,
        (Some(Zones::Linearizable), _) | (None, Decision::Linearizable) => Opinion::Linearizable,
        (Some(Zones::Violated { calls }), _) => Opinion::Violated(Some(calls)),
        (None, Decision::NotLinearizable { .. }) => Opinion::Violated(None),
        (None, Decision::Undecided { limit, event }) => Opinion::Undecided(limit, event),
    };
    (opinion, nodes)
}

/// Returns a linearization as call numbers, if one is found within the budget.
pub(crate) fn order(history: &RegisterHistory, budget: &Budget) -> Option<Vec<u32>> {
    let budget = share(history, ORDER_NODES_PER_MOMENT, ORDER_NODES_MIN, budget);
    zones::order(history).or_else(|| overwrite::order(history, &budget))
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
