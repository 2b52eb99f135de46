//! Groups operations by value, and links values into compare-and-set chains.

use super::{Conflict, Rule};
use crate::registers::{Access, OPEN, RegisterCall, RegisterHistory};

/// The place of a missing write, or of a return that never happens.
pub(super) const NEVER: u32 = OPEN;

/// The time bounds of the operations on one value, as places (moment indexes plus one).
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
    pub(super) fn is_read(&self) -> bool {
        self.first_read_returns != NEVER
    }
}

/// Converts a moment index to a place.
pub(super) fn place(moment: u32) -> u32 {
    moment.saturating_add(1)
}

/// Returns the call's access, treating a compare-and-set that changes nothing as a read.
pub(super) fn access(call: &RegisterCall) -> Access<u32> {
    match call.access {
        Access::Cas(old, new) if old == new => Access::Read(old),
        access => access,
    }
}

/// Returns the clusters and the compare-and-set calls. Returns `None` if values repeat or an
/// operation is not a read, write or compare-and-set.
pub(super) fn gather(
    history: &RegisterHistory,
    without: Option<Rule>,
) -> Option<(Vec<Cluster>, Vec<u32>)> {
    let &[start] = history.starts.as_slice() else {
        return None;
    };
    let nothing = Cluster {
        write_begins: NEVER,
        write_returns: NEVER,
        first_read_returns: NEVER,
        last_read_begins: 0,
    };
    let mut clusters = vec![nothing; history.values as usize];
    let mut cas = Vec::new();
    let initial = clusters.get_mut(start as usize)?;
    initial.write_begins = 0;
    if without != Some(Rule::StartIsFirst) {
        initial.write_returns = 0;
    }
    for (number, call) in (0_u32..).zip(&history.calls) {
        let (begins, returns) = (place(call.begins), place(call.returns));
        let value = match access(call) {
            Access::Read(_) | Access::Not(_) if call.returns == OPEN => continue,
            Access::Read(value) => {
                let cluster = clusters.get_mut(value as usize)?;
                cluster.first_read_returns = cluster.first_read_returns.min(returns);
                cluster.last_read_begins = cluster.last_read_begins.max(begins);
                continue;
            }
            Access::Not(_) => return None,
            Access::Write(value) => value,
            Access::Cas(old, new) => {
                clusters.get(old as usize)?;
                cas.push(number);
                new
            }
        };
        let cluster = clusters.get_mut(value as usize)?;
        if cluster.write_begins != NEVER {
            return None;
        }
        cluster.write_begins = begins;
        cluster.write_returns = returns;
    }
    Some((clusters, cas))
}

/// The links between the expected and new values of the compare-and-sets that count.
#[derive(Default)]
pub(super) struct Chains {
    /// How many compare-and-sets count.
    pub links: u32,
    /// Maps the new value of every compare-and-set, even one that does not count, to its expected
    /// value. Other entries are [`NEVER`]. Empty if there are no compare-and-sets.
    previous: Vec<u32>,
    /// Maps the expected value of each compare-and-set that counts to its new value. Other entries
    /// are [`NEVER`].
    next: Vec<u32>,
}

impl Chains {
    pub(super) fn of(
        history: &RegisterHistory,
        clusters: &[Cluster],
        cas: &[u32],
        without: Option<Rule>,
    ) -> Result<Self, Conflict> {
        let values = if cas.is_empty() { 0 } else { clusters.len() };
        let mut chains = Chains {
            links: 0,
            previous: vec![NEVER; values],
            next: vec![NEVER; values],
        };
        let ends = |number: u32| match history.calls[number as usize].access {
            Access::Cas(old, new) => (old, new),
            Access::Read(value) | Access::Write(value) | Access::Not(value) => (value, value),
        };
        for &number in cas {
            let (old, new) = ends(number);
            chains.previous[new as usize] = old;
        }
        let mut counts = vec![false; values];
        for &number in cas {
            let (_, mut value) = ends(number);
            let is_observed = history.calls[number as usize].returns != OPEN
                || clusters[value as usize].is_read()
                || without == Some(Rule::OpenIfObserved);
            while is_observed && chains.is_written_by_cas(value) && !counts[value as usize] {
                counts[value as usize] = true;
                if without == Some(Rule::ObservedByChain) {
                    break;
                }
                value = chains.previous[value as usize];
            }
        }
        for &number in cas {
            let (old, new) = ends(number);
            if !counts[new as usize] {
                continue;
            }
            let other = std::mem::replace(&mut chains.next[old as usize], new);
            if other == NEVER {
                chains.links += 1;
            } else if without != Some(Rule::OneSuccessor) {
                return Err(Conflict::Forked { left: [other, new] });
            }
        }
        Ok(chains)
    }

    pub(super) fn is_written_by_cas(&self, value: u32) -> bool {
        self.previous(value).is_some()
    }

    /// Returns the expected value of the compare-and-set that wrote `value`.
    pub(super) fn previous(&self, value: u32) -> Option<u32> {
        known(&self.previous, value)
    }

    /// Returns the new value of the compare-and-set that replaced `value`, if it counts.
    pub(super) fn next(&self, value: u32) -> Option<u32> {
        known(&self.next, value)
    }

    /// Returns the conflict for a block that does not start with a write. Its values are
    /// unreachable from any plain write.
    pub(super) fn without_first(&self, clusters: &[Cluster]) -> Conflict {
        let mut reached = vec![false; clusters.len()];
        for first in 0..clusters.len() as u32 {
            let has_write = clusters[first as usize].write_begins != NEVER;
            let mut value = (has_write && !self.is_written_by_cas(first)).then_some(first);
            while let Some(current) = value {
                reached[current as usize] = true;
                value = self.next(current);
            }
        }
        let links = (0..clusters.len() as u32).filter_map(|old| self.next(old));
        let last = links.into_iter().find(|new| !reached[*new as usize]);
        // The caller guarantees an unreached value. If there were none, the fallback would name no
        // real conflict, and confirming the calls would reveal that.
        Conflict::WithoutFirst {
            left: last.unwrap_or(0),
        }
    }
}

fn known(list: &[u32], value: u32) -> Option<u32> {
    list.get(value as usize)
        .copied()
        .filter(|&other| other != NEVER)
}
