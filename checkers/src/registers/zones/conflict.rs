//! Turns a zone conflict into a small set of conflicting calls.
//!
//! A conflict can involve an open call whose write was observed. That call would stop counting once
//! all calls outside the set are made open. So the set also includes a *witness*: a completed call
//! that observed its value or a later value in its chain.

use super::clusters::{self, Cluster};
use super::{Conflict, NEVER};
use crate::registers::{Access, OPEN, RegisterHistory};

/// The maximum number of compare-and-sets reported for a chain that has no first write.
const CHAIN_SHOWN_MAX: usize = 4;

/// Returns the calls of the conflict, in invocation order.
pub(super) fn calls(
    history: &RegisterHistory,
    clusters: &[Cluster],
    conflict: &Conflict,
) -> Vec<u32> {
    let mut search = Search {
        history,
        clusters,
        found: Vec::new(),
    };
    match *conflict {
        Conflict::Unwritten { value } => {
            search.add_at(clusters[value as usize].first_read_returns);
        }
        Conflict::WithoutFirst { left } => search.add_chain(left),
        Conflict::Forked { left } => {
            for value in left {
                search.add_at(clusters[value as usize].write_begins);
            }
        }
        Conflict::Early { returns, begins } => {
            // The returning call is already a witness for the other.
            search.found.extend(search.call_at(returns));
            search.found.extend(search.call_at(begins));
        }
        Conflict::Zones { forward, other } => {
            for zone in [forward, other] {
                search.add_at(zone.first_return);
                search.add_at(zone.last_begin);
            }
        }
    }
    search.found.sort_unstable();
    search.found.dedup();
    search.found
}

/// Returns a witness for `call` that is not a compare-and-set.
pub(super) fn plain_witness(
    history: &RegisterHistory,
    clusters: &[Cluster],
    call: u32,
) -> Option<u32> {
    let search = Search {
        history,
        clusters,
        found: Vec::new(),
    };
    let is_plain = |access| !matches!(access, Access::Cas(..));
    search.witness_among(search.shown(call), is_plain)
}

struct Search<'a> {
    history: &'a RegisterHistory,
    clusters: &'a [Cluster],
    found: Vec<u32>,
}

impl Search<'_> {
    /// Returns the call that is invoked or returns at `place`. Place 0 has no call.
    fn call_at(&self, place: u32) -> Option<u32> {
        let moment = place.checked_sub(1)?;
        self.history
            .moments
            .get(moment as usize)
            .map(|call| call >> 1)
    }

    /// Adds the call at `place`, and its witness if it is open.
    fn add_at(&mut self, place: u32) {
        let Some(call) = self.call_at(place) else {
            return;
        };
        self.found.push(call);
        if self.history.calls[call as usize].returns == OPEN {
            self.found.extend(self.witness(self.shown(call)));
        }
    }

    /// Adds the compare-and-set that wrote `left`, its witness and its predecessors in the chain.
    fn add_chain(&mut self, left: u32) {
        self.add_at(self.clusters[left as usize].write_begins);
        let mut value = left;
        for _ in 1..CHAIN_SHOWN_MAX {
            match self.previous(value) {
                Some(previous) if previous != left => value = previous,
                _ => return,
            }
            let write = self.clusters[value as usize].write_begins;
            self.found.extend(self.call_at(write));
        }
    }

    /// Returns a completed call that shows `target` or a later value in its chain.
    fn witness(&self, target: u32) -> Option<u32> {
        self.witness_among(target, |_| true)
    }

    fn witness_among(&self, target: u32, wanted: impl Fn(Access<u32>) -> bool) -> Option<u32> {
        let mut visited = vec![false; self.clusters.len()];
        let completed = (0_u32..).zip(&self.history.calls);
        for (number, _) in completed.filter(|(_, call)| call.returns != OPEN && wanted(call.access))
        {
            let mut value = Some(self.shown(number));
            while let Some(here) = value.filter(|value| !visited[*value as usize]) {
                if here == target {
                    return Some(number);
                }
                visited[here as usize] = true;
                value = self.previous(here);
            }
        }
        None
    }

    /// Returns the register's value after the call.
    fn shown(&self, call: u32) -> u32 {
        match clusters::access(&self.history.calls[call as usize]) {
            Access::Read(value) | Access::Write(value) | Access::Not(value) => value,
            Access::Cas(_, new) => new,
        }
    }

    /// Returns the expected value of the compare-and-set that wrote `value`.
    fn previous(&self, value: u32) -> Option<u32> {
        let write = self.clusters[value as usize].write_begins;
        let call = self.call_at(write).filter(|_| write != NEVER)?;
        match clusters::access(&self.history.calls[call as usize]) {
            Access::Cas(old, _) => Some(old),
            Access::Read(_) | Access::Write(_) | Access::Not(_) => None,
        }
    }
}
