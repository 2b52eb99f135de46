//! Groups operations by value, and links values into compare-and-set chains.
//!
//! Times are *places*: moment indexes plus one, so that 0 precedes all moments.

use crate::engines::registers::{OPEN, RegisterHistory};
use crate::model::Access;

/// The place of a missing write, or of a return that never happens. It also marks a missing link.
pub(super) const NEVER: u32 = OPEN;

/// The time bounds of the operations on one value.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cluster {
    /// [`NEVER`] if the value is never written, and 0 for the initial value.
    pub write_begins: u32,
    /// [`NEVER`] for an open write.
    pub write_returns: u32,
    /// [`NEVER`] if the value is never read.
    pub first_read_returns: u32,
    /// 0 if the value is never read.
    pub last_read_begins: u32,
}

impl Cluster {
    pub(super) fn is_read(self) -> bool {
        self.first_read_returns != NEVER
    }
}

/// The clusters of a history, and the links between them.
pub(super) struct Clusters<'h> {
    pub history: &'h RegisterHistory,
    clusters: Vec<Cluster>,
    /// The expected and the new value of each compare-and-set, in invocation order.
    swaps: Vec<(u32, u32)>,
    /// Maps the new value of every compare-and-set to its expected value. Empty if there is none.
    previous: Vec<u32>,
    /// The inverse, for the compare-and-sets that count. [`link`](Clusters::link) fills it.
    next: Vec<u32>,
}

impl<'h> Clusters<'h> {
    /// Returns `None` if zones do not apply.
    pub(super) fn of(history: &'h RegisterHistory) -> Option<Self> {
        let nothing = Cluster {
            write_begins: NEVER,
            write_returns: NEVER,
            first_read_returns: NEVER,
            last_read_begins: 0,
        };
        let mut clusters = vec![nothing; history.values as usize];
        let (mut swaps, mut previous) = (Vec::new(), Vec::new());
        let initial = clusters.first_mut()?;
        (initial.write_begins, initial.write_returns) = (0, 0);
        for call in &history.calls {
            let (begins, returns) = (call.begins + 1, call.returns.saturating_add(1));
            let access = call.access.plain();
            if let Some(value) = access.leaves() {
                let cluster = &mut clusters[value as usize];
                if cluster.write_begins != NEVER {
                    return None;
                }
                (cluster.write_begins, cluster.write_returns) = (begins, returns);
            } else if returns != NEVER {
                // A `Not` call finds no certain value.
                let cluster = &mut clusters[access.finds()? as usize];
                cluster.first_read_returns = cluster.first_read_returns.min(returns);
                cluster.last_read_begins = cluster.last_read_begins.max(begins);
            }
            if let Access::Cas(old, new) = access {
                swaps.push((old, new));
                previous.resize(clusters.len(), NEVER);
                previous[new as usize] = old;
            }
        }
        Some(Clusters {
            history,
            clusters,
            swaps,
            next: vec![NEVER; previous.len()],
            previous,
        })
    }

    /// Links the values of the compare-and-sets that count, and returns which values they write.
    /// If two of them replace the same value, returns the places of their invocations instead.
    pub(super) fn link(&mut self) -> Result<Vec<bool>, [u32; 2]> {
        let mut counts = vec![false; self.previous.len()];
        for &(_, mut value) in &self.swaps {
            let cluster = self.of_value(value);
            if cluster.write_returns != NEVER || cluster.is_read() {
                while let Some(old) = self.previous(value)
                    && !std::mem::replace(&mut counts[value as usize], true)
                {
                    value = old;
                }
            }
        }
        for &(old, new) in self.swaps.iter().filter(|(_, new)| counts[*new as usize]) {
            let other = std::mem::replace(&mut self.next[old as usize], new);
            if other != NEVER {
                return Err([other, new].map(|value| self.of_value(value).write_begins));
            }
        }
        Ok(counts)
    }

    pub(super) fn of_value(&self, value: u32) -> Cluster {
        self.clusters[value as usize]
    }

    /// Returns whether a block starts with `value`: it is the initial value or has a plain write.
    pub(super) fn is_first(&self, value: u32) -> bool {
        self.of_value(value).write_begins != NEVER && self.previous(value).is_none()
    }

    /// Returns the values of the block that starts with `first`.
    pub(super) fn block(&self, first: u32) -> impl Iterator<Item = u32> {
        std::iter::successors(Some(first), |&value| follow(&self.next, value))
    }

    /// Returns the new values of the compare-and-sets that count.
    pub(super) fn linked(&self) -> impl Iterator<Item = u32> {
        self.next.iter().copied().filter(|&value| value != NEVER)
    }

    /// Returns the expected value of the compare-and-set that wrote `value`.
    pub(super) fn previous(&self, value: u32) -> Option<u32> {
        follow(&self.previous, value)
    }

    /// Returns the call that is invoked or returns at `place`.
    pub(super) fn call_at(&self, place: u32) -> Option<u32> {
        Some(self.history.moments.get(place.checked_sub(1)? as usize)? >> 1)
    }
}

fn follow(links: &[u32], value: u32) -> Option<u32> {
    links.get(value as usize).copied().filter(|&to| to != NEVER)
}
