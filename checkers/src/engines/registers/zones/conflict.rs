//! Turns a zone conflict into a small set of conflicting calls.
//!
//! A conflict can involve an open call whose write was observed. That call would stop counting once
//! all calls outside the set are made open. So the set also includes a *witness*: a completed call
//! that observed its value or a later value in its chain.

use super::clusters::Clusters;
use crate::engines::registers::OPEN;

/// The maximum number of compare-and-sets reported for a chain that has no first write.
const CHAIN_SHOWN_MAX: usize = 4;

/// Returns the calls at `places`, and a witness for each that is open.
pub(super) fn calls_at(clusters: &Clusters<'_>, places: &[u32]) -> Vec<u32> {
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
pub(super) fn chain_to(clusters: &Clusters<'_>, last: u32) -> Vec<u32> {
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
