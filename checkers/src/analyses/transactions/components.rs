//! Strongly connected components. The search keeps its own stack, because histories may be long.

use super::graph::View;
use crate::limits::{Budget, Exhausted};

/// The number of nodes visited between budget checks.
const BUDGET_CHECK_NODES: u32 = 1 << 16;

/// Returns the components with more than one node. Each contains a cycle.
pub(super) fn cyclic_components(
    view: &View<'_>,
    budget: &Budget,
) -> Result<Vec<Vec<u32>>, Exhausted> {
    let mut cyclic = Vec::new();
    each_component(view, budget, |nodes| {
        cyclic.extend((nodes.len() > 1).then(|| nodes.to_vec()));
    })?;
    Ok(cyclic)
}

/// Returns a position for each node that never decreases along an edge. The nodes of a component
/// share one. The last position is the number of nodes minus one.
pub(super) fn positions(view: &View<'_>, budget: &Budget) -> Result<Vec<u32>, Exhausted> {
    let mut positions = vec![0; view.len() as usize];
    let mut position = view.len();
    each_component(view, budget, |nodes| {
        position -= 1;
        for node in nodes {
            positions[*node as usize] = position;
        }
    })?;
    Ok(positions)
}

/// Calls `each` for every component, after those that it leads to.
///
/// Takes linear time (Pearce, "A space-efficient algorithm for finding strongly connected
/// components", 2016).
fn each_component(
    view: &View<'_>,
    budget: &Budget,
    mut each: impl FnMut(&[u32]),
) -> Result<(), Exhausted> {
    let count = view.len();
    // A node's rank starts as its 1-based discovery index and drops to the lowest reachable rank.
    // It becomes `DONE` once the node's component is known.
    const DONE: u32 = u32::MAX;
    let mut ranks = vec![0_u32; count as usize];
    let mut next_rank = 1;
    // The depth-first stack: node, successor cursor and discovery index.
    let mut path: Vec<(u32, u32, u32)> = Vec::new();
    let mut waiting: Vec<u32> = Vec::new();
    // Most edges lead to later transactions. Starting from the last keeps each search short, and
    // its memory accesses close together.
    for root in (0..view.txns()).rev().chain(view.txns()..count) {
        if root % BUDGET_CHECK_NODES == 0 {
            budget.check()?;
        }
        if ranks[root as usize] != 0 {
            continue;
        }
        ranks[root as usize] = next_rank;
        path.push((root, 0, next_rank));
        next_rank += 1;
        while let Some((node, cursor, own)) = path.last_mut() {
            let (node, own) = (*node, *own);
            if let Some(next) = view.next(node, cursor) {
                match ranks[next as usize] {
                    0 => {
                        if next_rank % BUDGET_CHECK_NODES == 0 {
                            budget.check()?;
                        }
                        ranks[next as usize] = next_rank;
                        path.push((next, 0, next_rank));
                        next_rank += 1;
                    }
                    DONE => {}
                    rank => ranks[node as usize] = ranks[node as usize].min(rank),
                }
                continue;
            }
            path.pop();
            let least = ranks[node as usize];
            if least < own {
                waiting.push(node);
                // A node that reaches a lower rank is not the root, so it has a parent.
                if let Some((before, ..)) = path.last() {
                    let before = &mut ranks[*before as usize];
                    *before = (*before).min(least);
                }
                continue;
            }
            let begin = waiting
                .iter()
                .rposition(|waits| ranks[*waits as usize] < own)
                .map_or(0, |before| before + 1);
            waiting.push(node);
            each(&waiting[begin..]);
            for member in waiting.drain(begin..) {
                ranks[member as usize] = DONE;
            }
        }
    }
    Ok(())
}
