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
//! zone extends that far. [`order`] builds exactly this linearization.
//!
//! An open write or compare-and-set *counts* only if its value is observed, by a read or by a
//! compare-and-set that counts. Removing the other open calls keeps a linearization valid, because
//! nothing observes their values before the next update. An open call that counts never returns.
//! The initial value has a virtual write that returned before all other moments.

mod clusters;
mod conflict;
mod order;
#[cfg(test)]
mod tests;

use super::{Access, RegisterHistory};
use clusters::{Chains, Cluster, NEVER};

pub(crate) use order::order;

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

/// The reason why a history is not linearizable. Times are *places*: moment indexes plus one.
#[derive(Debug, Clone, Copy)]
enum Conflict {
    /// This value is read and nothing writes it.
    Unwritten { value: u32 },
    /// A compare-and-set wrote this value, and its chain leads back to an unwritten value or forms
    /// a cycle.
    WithoutFirst { left: u32 },
    /// Two compare-and-sets replaced the same value with these values.
    Forked { left: [u32; 2] },
    /// The call that returns at `returns` must follow the call invoked later, at `begins`.
    Early { returns: u32, begins: u32 },
    /// The zone of another block overlaps a forward zone, or is backward and within it.
    Zones { forward: Zone, other: Zone },
}

/// Decides the history in linear time.
///
/// Returns `None` if zones do not apply: a value may be written twice (the initial value counts as
/// written), a `Not` call completed, or there are several start values.
pub(crate) fn decide(history: &RegisterHistory) -> Option<Zones> {
    decide_without(history, None)
}

fn decide_without(history: &RegisterHistory, without: Option<Rule>) -> Option<Zones> {
    let blocks = Blocks::of(history, without)?;
    Some(match blocks.conflict(without) {
        None => Zones::Linearizable,
        Some(conflict) => Zones::Violated {
            calls: conflict::calls(history, &blocks.clusters, &conflict),
        },
    })
}

/// Adds a witness for each compare-and-set in `calls`. The witness is a completed call, not itself
/// a compare-and-set, that observed the new value or a later value in its chain.
pub(crate) fn add_witnesses(history: &RegisterHistory, calls: &mut Vec<u32>) {
    let Some(blocks) = Blocks::of(history, None) else {
        return;
    };
    let is_cas = |call: &u32| matches!(history.calls[*call as usize].access, Access::Cas(..));
    let swaps: Vec<u32> = calls.iter().copied().filter(is_cas).collect();
    for call in swaps {
        calls.extend(conflict::plain_witness(history, &blocks.clusters, call));
    }
    calls.sort_unstable();
    calls.dedup();
}

/// A rule of the algorithm. Tests disable each one to show that it is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// Every value read was written.
    ReadIsWritten,
    /// A block starts with a plain write or the initial value.
    BlockHasFirst,
    /// No two compare-and-sets replace the same value.
    OneSuccessor,
    /// A write does not return before an operation on an earlier value of its block begins.
    WriteAfterEarlier,
    /// A read does not return before its write, or an operation on an earlier value, begins.
    ReadAfterEarlier,
    /// Forward zones do not overlap.
    ForwardDisjoint,
    /// No backward zone lies within a forward zone.
    BackwardOutside,
    /// The initial value precedes all operations.
    StartIsFirst,
    /// An open compare-and-set counts only if its value was observed.
    OpenIfObserved,
    /// A compare-and-set that counts observes its expected value.
    ObservedByChain,
}

/// The zone of a block, bounded by its first return and its last invocation.
#[derive(Debug, Clone, Copy)]
struct Zone {
    first_return: u32,
    last_begin: u32,
}

impl Zone {
    fn is_forward(self) -> bool {
        self.first_return < self.last_begin
    }
}

/// A history in clusters and blocks.
struct Blocks {
    clusters: Vec<Cluster>,
    chains: Chains,
    /// A conflict within a block.
    inner_conflict: Option<Conflict>,
    /// The zone that starts at each place: [`NONE`], the end of a forward zone, or [`BACKWARD`]
    /// plus the end of a backward zone. A place is a moment index plus one, and 0 precedes all.
    marks: Vec<u32>,
}

const NONE: u32 = 0;
const BACKWARD: u32 = 1 << 31;

impl Blocks {
    /// Groups a history into blocks. Returns `None` if zones do not apply.
    fn of(history: &RegisterHistory, without: Option<Rule>) -> Option<Self> {
        // The high bit of a mark is reserved for `BACKWARD`.
        if history.moments.len() >= BACKWARD as usize - 1 {
            return None;
        }
        let (clusters, cas) = clusters::gather(history, without)?;
        let chains = Chains::of(history, &clusters, &cas, without);
        let mut blocks = Blocks {
            clusters,
            inner_conflict: chains.as_ref().err().copied(),
            chains: chains.unwrap_or_default(),
            marks: vec![NONE; history.moments.len() + 1],
        };
        if blocks.inner_conflict.is_none() {
            blocks.inner_conflict = blocks.mark_zones(without).err();
        }
        Some(blocks)
    }

    /// Returns a conflict if the history is not linearizable.
    fn conflict(&self, without: Option<Rule>) -> Option<Conflict> {
        self.inner_conflict.or_else(|| self.zone_conflict(without))
    }

    fn mark_zones(&mut self, without: Option<Rule>) -> Result<(), Conflict> {
        let mut links = 0;
        for value in 0..self.clusters.len() as u32 {
            let cluster = &self.clusters[value as usize];
            if cluster.write_begins == NEVER {
                if cluster.is_read() && without != Some(Rule::ReadIsWritten) {
                    return Err(Conflict::Unwritten { value });
                }
            } else if !self.chains.is_written_by_cas(value) {
                let zone = self.zone(value, &mut links, without)?;
                self.mark(zone);
            }
        }
        if links < self.chains.links && without != Some(Rule::BlockHasFirst) {
            return Err(self.chains.without_first(&self.clusters));
        }
        Ok(())
    }

    /// Computes the zone of the block that starts with the value `first`, in one pass. Adds the
    /// number of compare-and-sets in the block to `links`.
    fn zone(&self, first: u32, links: &mut u32, without: Option<Rule>) -> Result<Zone, Conflict> {
        let mut zone = Zone {
            first_return: NEVER,
            last_begin: 0,
        };
        let mut value = first;
        loop {
            let cluster = self.clusters[value as usize];
            if cluster.write_returns < zone.last_begin && without != Some(Rule::WriteAfterEarlier) {
                return Err(Conflict::Early {
                    returns: cluster.write_returns,
                    begins: zone.last_begin,
                });
            }
            zone.last_begin = zone.last_begin.max(cluster.write_begins);
            if cluster.first_read_returns < zone.last_begin
                && without != Some(Rule::ReadAfterEarlier)
            {
                return Err(Conflict::Early {
                    returns: cluster.first_read_returns,
                    begins: zone.last_begin,
                });
            }
            zone.last_begin = zone.last_begin.max(cluster.last_read_begins);
            let returns = cluster.write_returns.min(cluster.first_read_returns);
            zone.first_return = zone.first_return.min(returns);
            match self.chains.next(value) {
                Some(next) => value = next,
                None => return Ok(zone),
            }
            *links += 1;
        }
    }

    fn mark(&mut self, zone: Zone) {
        if zone.is_forward() {
            self.marks[zone.first_return as usize] = zone.last_begin;
        } else if zone.first_return != NEVER && zone.last_begin > 0 {
            self.marks[zone.last_begin as usize] = BACKWARD | zone.first_return;
        }
        // Otherwise the block has no call that counts, or only the initial value.
    }

    /// Returns the first conflict between two zones.
    fn zone_conflict(&self, without: Option<Rule>) -> Option<Conflict> {
        let (mut begun, mut ends) = (0, 0);
        for (place, &mark) in (0_u32..).zip(&self.marks) {
            if mark == NONE {
                continue;
            }
            let is_backward = mark & BACKWARD != 0;
            let (last, rule) = if is_backward {
                (mark & !BACKWARD, Rule::BackwardOutside)
            } else {
                (place, Rule::ForwardDisjoint)
            };
            if last < ends && without != Some(rule) {
                return Some(Conflict::Zones {
                    forward: Zone {
                        first_return: begun,
                        last_begin: ends,
                    },
                    other: match is_backward {
                        true => Zone {
                            first_return: last,
                            last_begin: place,
                        },
                        false => Zone {
                            first_return: place,
                            last_begin: mark,
                        },
                    },
                });
            }
            if !is_backward {
                (begun, ends) = (place, mark);
            }
        }
        None
    }
}
