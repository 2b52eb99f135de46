//! The zone engine, for a register whose written values are unique.
//!
//! When every value is written once, each read identifies its write. A value's write and reads form
//! a *cluster*. Clusters linked by compare-and-sets (1 to 2, 2 to 3) form a *block*. In any
//! linearization the operations of a block are contiguous, starting with those on its first value.
//!
//! A block's *zone* lies between its first return and its last invocation. If the return comes
//! first, the block must span the whole zone, which is a *forward* zone. Otherwise all its
//! operations overlap and the block fits at any single moment of the zone, which is a *backward*
//! zone. The history is linearizable if and only if:
//!
//! 1. every value read is written, and every block starts with a plain write or the initial value;
//! 2. no two compare-and-sets replace the same value;
//! 3. within a block, no operation returns before the invocation of its value's write or of an
//!    operation on an earlier value;
//! 4. no two forward zones overlap;
//! 5. no backward zone lies within a forward zone.
//!
//! This extends to blocks the result for reads and writes in Gibbons and Korach, "Testing shared
//! memories", SIAM Journal on Computing 26(4), 1997.
//!
//! Each condition is necessary. To see that they suffice, order the forward blocks by zone.
//! Linearize each of their operations at the later of the zone's start and its own invocation. By 3
//! it has not yet returned, and the order within the block is kept. Put a backward block at the
//! start of its zone or, if that lies within a forward zone, right after that zone. By 5 its own
//! zone extends that far. So [`order`] sorts the blocks by the start of their zones.
//!
//! An open write or compare-and-set *counts* only if its value is observed, by a read or by a
//! compare-and-set that counts. Removing the other open calls keeps a linearization valid, because
//! nothing observes their values before the next update. An open call that counts never returns.
//! The initial value has a virtual write that returned before all other moments.

mod clusters;
#[cfg(test)]
mod tests;

use super::{OPEN, RegisterHistory};
use crate::model::Access;
use clusters::{Clusters, NEVER};

/// The maximum number of compare-and-sets reported for a chain that has no first write.
const CHAIN_SHOWN_MAX: usize = 4;

/// The result of the zone engine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Zones {
    /// The history is linearizable.
    Linearizable,
    /// The history is not linearizable.
    Violated {
        /// The conflicting calls, in invocation order. The violation remains if all other updates
        /// are made open and all other observers are dropped.
        calls: Vec<u32>,
    },
}

/// Decides the history in linear time.
///
/// Returns `None` if zones do not apply: a value may be written twice (the initial value counts as
/// written), or a `Not` call completed.
pub(crate) fn decide(history: &RegisterHistory) -> Option<Zones> {
    Some(match check(&mut Clusters::of(history)?) {
        Ok(()) => Zones::Linearizable,
        Err(mut calls) => {
            calls.sort_unstable();
            calls.dedup();
            Zones::Violated { calls }
        }
    })
}

/// Returns a linearization of all completed calls and observed open updates, as call numbers, in
/// `O(n log n)` time. Returns `None` if there is none or [`decide`] does not apply.
pub(crate) fn order(history: &RegisterHistory) -> Option<Vec<u32>> {
    let mut clusters = Clusters::of(history)?;
    check(&mut clusters).ok()?;
    let mut firsts = Vec::new();
    for first in (0..history.values).filter(|&value| clusters.is_first(value)) {
        let (from, to) = zone(&clusters, first, |_| {}).ok()?;
        // One number sorts faster than a pair.
        firsts.extend((to != NEVER).then_some(u64::from(from) << 32 | u64::from(first)));
    }
    firsts.sort_unstable();
    let reads = (0..)
        .zip(&history.calls)
        .filter_map(|(number, call)| match call.access.plain() {
            Access::Read(value) if call.returns != OPEN => Some((number, value as usize)),
            _ => None,
        });
    // For each value, first the number of its reads, then the index of the next one in the order.
    let mut room = vec![0; history.values as usize];
    reads.clone().for_each(|(_, value)| room[value] += 1);
    let mut order = Vec::with_capacity(history.calls.len());
    for value in firsts
        .into_iter()
        .flat_map(|first| clusters.block(first as u32))
    {
        order.extend(clusters.call_at(clusters.of_value(value).write_begins));
        let reads = std::mem::replace(&mut room[value as usize], order.len());
        order.resize(order.len() + reads, 0);
    }
    for (number, value) in reads {
        order[room[value]] = number;
        room[value] += 1;
    }
    Some(order)
}

/// Checks the five conditions. Returns the conflicting calls if one of them fails.
fn check(clusters: &mut Clusters<'_>) -> Result<(), Vec<u32>> {
    let history = clusters.history;
    let mut unreached = match clusters.link() {
        Ok(linked) => linked,
        Err(fork) => return Err(calls_at(clusters, &fork)),
    };
    // The end of the zone that starts at each place, or 0.
    let mut ends = vec![0; history.moments.len() + 1];
    for value in 0..history.values {
        let cluster = clusters.of_value(value);
        if clusters.is_first(value) {
            let (from, to) = zone(clusters, value, |later| unreached[later as usize] = false)?;
            ends[from as usize] = to;
        } else if cluster.write_begins == NEVER && cluster.is_read() {
            return Err(calls_at(clusters, &[cluster.first_read_returns]));
        }
    }
    if let Some(value) = clusters.linked().find(|&value| unreached[value as usize]) {
        return Err(chain_to(clusters, value));
    }
    let (mut forward_from, mut forward_to) = (0, 0);
    for (from, &to) in (0_u32..).zip(&ends).filter(|(_, to)| **to != 0) {
        // A forward zone starts at a return, and a backward zone at an invocation.
        let is_forward = from == 0 || history.moments[from as usize - 1] & 1 == 1;
        if to < forward_to || (is_forward && from < forward_to) {
            let places = [forward_from, forward_to, from, to];
            return Err(calls_at(clusters, &places));
        }
        if is_forward {
            (forward_from, forward_to) = (from, to);
        }
    }
    Ok(())
}

/// Returns the start and end of the zone of the block that starts with `first`, and passes each
/// later value of the block to `reach`. Returns two calls instead if they violate condition 3.
fn zone(
    clusters: &Clusters<'_>,
    first: u32,
    mut reach: impl FnMut(u32),
) -> Result<(u32, u32), Vec<u32>> {
    let (mut first_return, mut last_begin) = (NEVER, 0);
    for value in clusters.block(first) {
        let cluster = clusters.of_value(value);
        let write = (cluster.write_begins, cluster.write_returns);
        let reads = (cluster.last_read_begins, cluster.first_read_returns);
        for (begins, returns) in [write, reads] {
            if returns < last_begin {
                // The returning call is already a witness for the other.
                let calls = [returns, last_begin].map(|place| clusters.call_at(place));
                return Err(calls.into_iter().flatten().collect());
            }
            (first_return, last_begin) = (first_return.min(returns), last_begin.max(begins));
        }
        if value != first {
            reach(value);
        }
    }
    Ok((first_return.min(last_begin), first_return.max(last_begin)))
}

/// Returns the calls at `places`, and a witness for each that is open.
///
/// A conflict can involve an open call whose write was observed. That call would stop counting once
/// all calls outside the set are made open. So the set also includes a *witness*: a completed call
/// that observed its value or a later value in its chain.
fn calls_at(clusters: &Clusters<'_>, places: &[u32]) -> Vec<u32> {
    let mut calls = Vec::new();
    for call in places.iter().filter_map(|&place| clusters.call_at(place)) {
        calls.push(call);
        if clusters.history.calls[call as usize].returns == OPEN {
            calls.extend(witness(clusters, call));
        }
    }
    calls
}

/// Returns the compare-and-set that wrote `last`, its witness and its predecessors in the chain.
fn chain_to(clusters: &Clusters<'_>, last: u32) -> Vec<u32> {
    let write = |value| clusters.of_value(value).write_begins;
    let mut calls = calls_at(clusters, &[write(last)]);
    let chain = std::iter::successors(Some(last), |&value| clusters.previous(value));
    let shown = chain.take(CHAIN_SHOWN_MAX);
    calls.extend(shown.filter_map(|value| clusters.call_at(write(value))));
    calls
}

/// Returns a witness for `call`.
fn witness(clusters: &Clusters<'_>, call: u32) -> Option<u32> {
    let history = clusters.history;
    let target = history.calls[call as usize].access.shows()?;
    let mut visited = vec![false; history.values as usize];
    let calls = (0_u32..).zip(&history.calls);
    for (number, call) in calls.filter(|(_, call)| call.returns != OPEN) {
        let mut value = call.access.shows();
        while let Some(here) = value.filter(|value| !visited[*value as usize]) {
            if here == target {
                return Some(number);
            }
            visited[here as usize] = true;
            value = clusters.previous(here);
        }
    }
    None
}
