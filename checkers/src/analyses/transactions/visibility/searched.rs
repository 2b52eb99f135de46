//! Decides the guarantees under which a transaction must see what it overwrote. That depends on the
//! commit order, so each read that misses a visible write is a conflict for the search to resolve.

use super::placement::Placement;
use super::walk::Walk;
use super::{Facts, Sight, Through};
use crate::analyses::transactions::commit_order::conflicts::{Conflict, avoid};
use crate::analyses::transactions::cycles::Link;
use crate::analyses::transactions::demands::{Demand, Level, Order};
use crate::analyses::transactions::evidence::Evidence;
use crate::analyses::transactions::graph::Graph;
use crate::analyses::transactions::versions::{ObservedRead, Open};
use crate::groups::Groups;
use crate::limits::{Budget, Exhausted};
use crate::results::EdgeKind;

/// The most links in the conflicts of one round.
const LINKS_MAX: usize = 1 << 16;

pub(super) fn find(
    facts: &Facts<'_>,
    sight: Sight,
    demand: Demand,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    let keys = facts.txns.keys().len();
    let open = Open {
        writers: Groups::new(keys, |_| {}),
        reads: Groups::new(keys, |_| {}),
    };
    let conflicts = |positions: &[u32]| conflicts(facts, sight, positions, budget);
    avoid(facts.txns, facts.graph, demand, &open, &conflicts, budget)
}

/// Like [`find`], among the orders that serialize the transactions that write.
pub(super) fn find_with_serial_updates(
    facts: &Facts<'_>,
    sight: Sight,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    let graph = Graph::new(facts.txns, facts.versions.hubs(), |add| {
        facts.versions.each_edge(&mut |from, edge| {
            if !facts.is_read_only(from) {
                add(from, edge);
            }
        });
    });
    let Open { writers, reads } = facts.versions.open();
    let reads = Groups::new(reads.len() as usize, |add| {
        for key in 0..reads.len() {
            let of_updates = reads
                .get(key)
                .iter()
                .filter(|read| !facts.is_read_only(read.txn));
            of_updates.for_each(|read| add(key, *read));
        }
    });
    let (serial, open) = (
        Demand::new(Level::Serial, Order::Any),
        Open { writers, reads },
    );
    let conflicts = |positions: &[u32]| conflicts(facts, sight, positions, budget);
    avoid(facts.txns, &graph, serial, &open, &conflicts, budget)
}

fn conflicts(
    facts: &Facts<'_>,
    sight: Sight,
    positions: &[u32],
    budget: &Budget,
) -> Result<Vec<Conflict>, Exhausted> {
    let placement = Placement::new(facts, sight.through, positions, 0);
    if sight.through == Through::Cursors {
        let updates = facts
            .accesses
            .reads
            .all()
            .iter()
            .filter(|read| facts.wrote(read.txn, read.key));
        return Ok(updates
            .filter_map(|read| overwritten_unseen(read, &placement))
            .collect());
    }
    let (mut conflicts, mut links) = (Vec::new(), 0);
    Walk::new(facts, sight, Some(&placement)).run(budget, &mut |walk, read, writers| {
        let path = walk.path(writers[0]);
        links += path.len();
        conflicts.push(Conflict {
            read: *read,
            missed: writers[0],
            path,
        });
        links < LINKS_MAX
    })?;
    Ok(conflicts)
}

/// Returns the conflict if a write comes between this read and its transaction's write of the key.
fn overwritten_unseen(read: &ObservedRead, placement: &Placement<'_>) -> Option<Conflict> {
    let missed = placement
        .writers(read.key, placement.horizon(read), read.txn)
        .next()?;
    let path = vec![Link::new(missed, read.txn, EdgeKind::Ww, read.key)];
    Some(Conflict {
        read: *read,
        missed,
        path,
    })
}
