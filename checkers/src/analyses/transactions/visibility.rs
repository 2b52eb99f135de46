//! Decides the guarantees under which all transactions share one commit order.
//!
//! They have one rule: if a read found the value of *w*, every other writer of that key that it must
//! see commits before *w* (Biswas and Enea, "On the complexity of checking transactional
//! consistency", 2019). They differ in what a read must see, its [`Sight`], which [`walk`] or
//! [`clocks`] collects.
//!
//! If that follows from reads and process order alone, [`forced`] decides in polynomial time. If it
//! depends on the commit order itself, [`searched`] looks for an order.

mod clocks;
mod forced;
mod placement;
mod searched;
mod walk;

use super::demands::{Demand, Guarantee};
use super::evidence::Evidence;
use super::graph::Graph;
use super::parse::Objects;
use super::parse::Txns;
use super::versions::{Accesses, Versions};
use crate::groups::Groups;
use crate::limits::{Budget, Exhausted};

/// What a read must see besides the transactions that its own transaction read from.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sight {
    through: Through,
    /// Whether it must also see all that the visible transactions had to see.
    is_transitive: bool,
    /// Whether only the steps up to the read count.
    is_stepwise: bool,
}

/// What makes an earlier transaction visible.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Through {
    /// `wr`.
    Reads,
    /// `wr` and process order.
    Sessions,
    /// Only `ww`, and only to reads of the same key.
    Cursors,
    /// `wr` and `ww`.
    Writes,
    /// `wr`, `ww`, and the `rw` of transactions that write.
    Updates,
}

impl Sight {
    /// Returns the sight of a guarantee, if it has one commit order.
    pub(crate) fn of(guarantee: Guarantee) -> Option<Self> {
        use Guarantee::*;
        let through = match guarantee {
            AtomicView | SessionView | Atomic | Transitive => Through::Reads,
            SessionAtomic | Convergent => Through::Sessions,
            Cursor => Through::Cursors,
            MonotonicView | UpdateAtomic | ConsistentView => Through::Writes,
            SerialUpdates => Through::Updates,
            _ => return None,
        };
        Some(Sight {
            through,
            is_transitive: matches!(
                guarantee,
                Transitive | Convergent | MonotonicView | ConsistentView | SerialUpdates
            ),
            is_stepwise: matches!(guarantee, AtomicView | SessionView | MonotonicView),
        })
    }
}

/// What the history shows, whatever the commit order is.
pub(super) struct Facts<'f> {
    txns: &'f Txns<'f>,
    graph: &'f Graph,
    versions: &'f dyn Versions,
    objects: Objects,
    accesses: Accesses,
    /// The sorted keys that each committed transaction wrote.
    written: Groups<u32>,
}

impl<'f> Facts<'f> {
    pub(crate) fn new(
        txns: &'f Txns<'f>,
        graph: &'f Graph,
        versions: &'f dyn Versions,
        objects: Objects,
    ) -> Self {
        let accesses = versions.accesses();
        let written = Groups::new(txns.len(), |add| {
            for write in accesses.writes.all() {
                add(write.txn, write.key);
            }
        });
        Facts {
            txns,
            graph,
            versions,
            objects,
            accesses,
            written,
        }
    }

    fn wrote(&self, txn: u32, key: u32) -> bool {
        self.written.get(txn).binary_search(&key).is_ok()
    }

    /// Returns false for a hub, too.
    fn is_read_only(&self, txn: u32) -> bool {
        txn < self.written.len() && self.written.get(txn).is_empty()
    }
}

/// Returns whether [`find`] is quick for this sight in any order of the transactions.
pub(super) fn has_clocks(facts: &Facts<'_>, sight: Sight) -> bool {
    clocks::Clocks::new(facts, sight).is_some()
}

/// Returns the evidence if no commit order fits. The view of `demand` must have no cycle.
pub(super) fn find(
    facts: &Facts<'_>,
    sight: Sight,
    demand: Demand,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    match sight.through {
        Through::Reads | Through::Sessions => forced::find(facts, sight, demand, budget),
        Through::Cursors | Through::Writes => searched::find(facts, sight, demand, budget),
        Through::Updates => searched::find_with_serial_updates(facts, sight, budget),
    }
}
