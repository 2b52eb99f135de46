//! Strongly connected components. The search keeps its own stack, because histories may be long.

use crate::limits::{Budget, Exhausted};

/// The number of nodes visited between budget checks.
const BUDGET_CHECK_NODES: u32 = 1 << 16;
/// The rank of a node whose component is known.
const DONE: u32 = u32::MAX;

/// Calls `each` for every component that `roots` lead to, after those that it leads to itself.
/// `successors` appends those of a node to a list. Nodes are numbered below `count`.
///
/// Takes linear time (Pearce, "A space-efficient algorithm for finding strongly connected
/// components", 2016).
pub(crate) fn each_component(
    count: u32,
    roots: impl Iterator<Item = u32>,
    successors: impl Fn(u32, &mut Vec<u32>),
    budget: &Budget,
    mut each: impl FnMut(&[u32]),
) -> Result<(), Exhausted> {
    // A node's rank starts as its 1-based discovery index and drops to the lowest reachable rank.
    let mut ranks = vec![0_u32; count as usize];
    let mut discovered = 0;
    // The depth-first stack: node, discovery index, and where its successors begin in `left`.
    let mut path: Vec<(u32, u32, usize)> = Vec::new();
    let mut left: Vec<u32> = Vec::new();
    let mut waiting: Vec<u32> = Vec::new();
    for root in roots {
        let mut new = Some(root).filter(|root| ranks[*root as usize] == 0);
        loop {
            if let Some(node) = new.take() {
                if discovered % BUDGET_CHECK_NODES == 0 {
                    budget.check()?;
                }
                discovered += 1;
                ranks[node as usize] = discovered;
                let begin = left.len();
                path.push((node, discovered, begin));
                successors(node, &mut left);
                left[begin..].reverse();
            }
            let Some(&(node, own, begin)) = path.last() else {
                break;
            };
            let mut least = ranks[node as usize];
            // A new successor stays in `left`, so that its rank counts after its search.
            while let Some(&next) = left[begin..].last() {
                if ranks[next as usize] == 0 {
                    new = Some(next);
                    break;
                }
                least = least.min(ranks[next as usize]);
                left.pop();
            }
            ranks[node as usize] = least;
            if new.is_some() {
                continue;
            }
            path.pop();
            waiting.push(node);
            if least == own {
                let is_outside = |other: &u32| ranks[*other as usize] < own;
                let first = waiting.iter().rposition(is_outside).map_or(0, |at| at + 1);
                each(&waiting[first..]);
                for member in waiting.drain(first..) {
                    ranks[member as usize] = DONE;
                }
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::{Cancel, Limits};

    /// Goal: components and their order are right. Method: all graphs of four nodes, against the
    /// transitive closure.
    #[test]
    fn nodes_share_a_component_if_they_reach_each_other() {
        let budget = Budget::new(&Limits::default(), &Cancel::new());
        let pairs = || (0..4).flat_map(|from| (0..4).map(move |to| (from, to)));
        for edges in 0..=u16::MAX {
            let has = |from: u32, to: u32| edges >> (4 * from + to) & 1 == 1;
            let mut reaches = [[false; 4]; 4];
            for (from, to) in pairs() {
                reaches[from][to] = from == to || has(from as u32, to as u32);
            }
            for via in 0..4 {
                for (from, to) in pairs() {
                    reaches[from][to] |= reaches[from][via] && reaches[via][to];
                }
            }
            let successors =
                |from, all: &mut Vec<u32>| all.extend((0..4).filter(|to| has(from, *to)));
            let (mut numbers, mut count) = ([0; 4], 0);
            each_component(4, 0..4, successors, &budget, |nodes| {
                count += 1;
                nodes
                    .iter()
                    .for_each(|node| numbers[*node as usize] += count);
            })
            .unwrap();
            for (from, to) in pairs() {
                let is_mutual = reaches[from][to] && reaches[to][from];
                assert_eq!(numbers[from] == numbers[to], is_mutual, "{edges:016b}");
                assert!(
                    !reaches[from][to] || numbers[from] >= numbers[to],
                    "{edges:016b}"
                );
            }
        }
    }
}
