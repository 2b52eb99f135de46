//! A monitor for stacks with unique values.
//!
//! An [item](super::container)'s *lifetime* runs from its push to its pop. Any two lifetimes are
//! nested or disjoint. If a push and its pop can take effect at the same moment, they do, and they
//! affect no other operation. Every other item has a *core*, in which it is certainly present: from
//! the end of its push to the start of its pop, or forever if it is never popped.
//!
//! Take a maximal stretch of time, from `l` to `r`, that is covered by cores. If nested or disjoint
//! lifetimes cover a stretch together, one of them covers it alone. So in any linearization some
//! item is present throughout: its push begins before `l` and its pop ends after `r`. Any such
//! item can be the outermost. Place its operations just outside `l` and `r`, and move those of the
//! stretch's other items inside, which makes no lifetimes cross. So the monitor removes any such
//! item and continues with the remaining stretches. If there is no such item, the history is not
//! linearizable.
//!
//! An empty pop needs only a moment outside all cores, because the lifetimes can be placed
//! arbitrarily close to the covered stretches.
//!
//! To find the end of a stretch, the monitor visits only cores that begin during the outermost
//! item's push or end during its pop. So with `k` concurrent operations it takes `O(n k log n)`.
//!
//! # Sources
//!
//! The condition that one item covers the stretch is from Lee and Mathur, "Efficient
//! decrease-and-conquer linearizability monitoring" (2024). They also describe errors in published
//! stack monitors, so this one is tested against the [`oracle`](crate::engines::oracle). The proof, the rule
//! for open operations and the search for the covering item are our own.

use std::collections::BTreeSet;

use histories::Value;

use super::container::{
    Action, Conflict, Conflicts, Container, Deadlines, Item, Judged, Order, Phase, passed,
};
use super::cores::Cores;
use super::{NEVER, sorted};
use crate::model::{Interval, Monitored, Moves};

/// Decides the history of a stack that starts with `initial`, bottom first. Returns `None` if a
/// repeated value or a pop with an unknown result prevents a decision.
pub(crate) fn decide<Op>(
    initial: &[Value],
    history: &[Interval<Op>],
    moves: impl Fn(&Op) -> Option<Moves>,
) -> Option<Monitored> {
    let stack = Container::of(initial, history, moves);
    let deadlines = |items: &[Item]| buried(items, &stack.empties);
    stack.decide_unique(deadlines, |items| judge(items, &stack.empties))
}

/// Returns the items without a pop that block others, with their deadlines. If such an item is
/// pushed during a stretch of popped items, it lies on the one that covers the stretch, and must be
/// gone before that is popped. It must also be gone before a later empty pop returns.
fn buried(items: &[Item], empties: &[Action]) -> Deadlines {
    let empties = empties.iter().map(|empty| (empty.begins, empty.ends, 1));
    let mut deadlines = passed(items, |_| 0, empties);
    let popped = items.iter().filter(|it| !it.take.is_open() && has_core(it));
    let stretches = nest(&sorted(popped, |item| item.put.ends)).unwrap_or_default();
    let mut stretches = stretches.into_iter().peekable();
    // The end and the deadline of the stretches that have begun, the outermost first.
    let mut around: Vec<(u64, u64)> = Vec::new();
    let staying = items.iter().filter(|item| item.needs_taker());
    for item in sorted(staying, |item| item.put.begins) {
        while let Some(stretch) = stretches.next_if(|it| it.begins <= item.put.begins) {
            around.truncate(around.partition_point(|(ends, _)| stretch.ends <= *ends));
            let outer = around.last().map_or(NEVER, |(_, deadline)| *deadline);
            around.push((stretch.ends, stretch.deadline.min(outer)));
        }
        let inside = &around[..around.partition_point(|(ends, _)| item.put.ends <= *ends)];
        deadlines.extend(inside.last().map(|(_, deadline)| (*deadline, item.index)));
    }
    deadlines
}

fn has_core(item: &&Item) -> bool {
    item.put.ends < item.take.begins
}

fn judge(items: &[Item], empties: &[Action]) -> Judged {
    let (mut lasting, brief): (Vec<&Item>, Vec<&Item>) = items.iter().partition(has_core);
    lasting.sort_unstable_by_key(|item| item.put.ends);
    let mut order = Order::default();
    Cores::of(lasting.iter().copied()).place_empties(empties, &mut order)?;
    for item in brief {
        let gap = item.put.begins.max(item.take.begins);
        order.place(&item.put, gap, Phase::After);
        order.place(&item.take, gap, Phase::After);
    }
    let nested = nest(&lasting)?;
    for stretch in &nested {
        order.place(&stretch.outer.put, stretch.begins - 1, Phase::After);
    }
    for stretch in nested.iter().rev() {
        order.place(&stretch.outer.take, stretch.ends, Phase::Before);
    }
    Ok(order)
}

/// The gaps `begins..ends`, which cores cover.
struct Stretch<'a> {
    begins: u64,
    ends: u64,
    /// The item that is chosen to be present throughout.
    outer: &'a Item,
    /// The last end of the pop of any item that could be chosen.
    deadline: u64,
}

/// Repeatedly removes an item that covers the first stretch, and returns these stretches. The items
/// must have cores, and be sorted by their starts.
fn nest<'a>(items: &[&'a Item]) -> Result<Vec<Stretch<'a>>, Conflict> {
    let mut conflicts = Conflicts::default();
    let mut core_ends = MaxTree::of(items.iter().map(|item| item.take.begins));
    let upcoming = sorted(0..items.len(), |&at| items[at].put.begins);
    let mut upcoming = upcoming.into_iter().peekable();
    // The remaining items whose pushes begin before the stretch.
    let mut begun = BTreeSet::new();
    let mut nested = Vec::with_capacity(items.len());
    while let Some(first) = core_ends.first_above(0) {
        let (begins, mut ends) = (items[first].put.ends, items[first].take.begins);
        while let Some(next) = core_ends.first_above(ends)
            && items[next].put.ends < ends
        {
            ends = items[next].take.begins;
        }
        while let Some(at) = upcoming.next_if(|&at| items[at].put.begins < begins) {
            begun.insert(at);
        }
        begun.retain(|&at| core_ends.get(at) > 0);
        let candidates = begun.iter().filter(|&&at| items[at].put.ends < ends);
        let deadline = candidates.clone().map(|&at| items[at].take.ends).max();
        let deadline = deadline.unwrap_or(0);
        if let Some(at) = candidates.copied().find(|&at| ends <= items[at].take.ends) {
            core_ends.clear(at);
            nested.push(Stretch {
                begins,
                ends,
                outer: items[at],
                deadline,
            });
            continue;
        }
        let left = (first..items.len()).filter(|&at| core_ends.get(at) > 0);
        let stretch = left.take_while(|&at| items[at].put.ends < ends);
        let calls = conflicts.is_empty().then(|| {
            let stretch: Vec<&Item> = stretch.clone().map(|at| items[at]).collect();
            contradiction(&stretch, begins, ends)
        });
        // Go on without the blockers, to find those of the later stretches too.
        let mut blockers = blockers(items, stretch, begins, deadline);
        for (_, at) in &mut blockers {
            core_ends.clear(std::mem::replace(at, items[*at].index));
        }
        conflicts.add(Conflict { calls, blockers })?;
    }
    conflicts.finish().map(|()| nested)
}

/// Returns calls that prove that no item can be present throughout the stretch.
fn contradiction(stretch: &[&Item], begins: u64, ends: u64) -> Vec<usize> {
    let chain = Cores::of(stretch.iter().copied()).free(begins, ends).err();
    let calls = chain.into_iter().flatten().flat_map(|item| {
        // If the push is too late to cover the stretch, the end of its pop is irrelevant.
        let pop = item.take.call.filter(|_| item.put.begins < begins);
        item.evidence().chain(pop)
    });
    calls.collect()
}

/// Returns the items without a known pop, as indexes into `items`, that block the best candidate
/// for the outermost item. That can be present from `begins` until `deadline`.
///
/// Items with connected cores must nest inside the candidate. If one with a known pop cannot, the
/// items that connect it must be gone earlier.
fn blockers(
    items: &[&Item],
    stretch: impl Iterator<Item = usize>,
    begins: u64,
    deadline: u64,
) -> Deadlines {
    // The cores of the items with a known pop cover `known`, and all cores reach up to `reach`.
    let (mut known, mut reach) = (begins..begins, begins);
    let (mut bridges, mut blockers) = (Vec::new(), Vec::new());
    for at in stretch {
        let Item { put, take, .. } = items[at];
        if put.ends > reach {
            break;
        } else if put.ends > known.end {
            known = put.ends..put.ends;
        }
        match (take.begins < deadline, items[at].needs_taker()) {
            (true, true) => bridges.push(at),
            (true, false) => known.end = known.end.max(take.begins),
            (false, true) => {
                blockers.push((deadline, at));
                continue;
            }
            (false, false) => {
                let core = |at: &usize| items[*at].put.ends..items[*at].take.begins;
                let bridges = bridges.iter().filter(|at| core(at).contains(&known.start));
                blockers.extend(bridges.map(|&at| (known.start, at)));
                break;
            }
        }
        reach = reach.max(take.begins);
    }
    blockers
}

/// An array of numbers with the maximum of each subtree. The root is node 1, and the children of
/// node `n` are `2n` and `2n + 1`.
struct MaxTree {
    /// A power of two.
    leaves: usize,
    most: Vec<u64>,
}

impl MaxTree {
    fn of(numbers: impl ExactSizeIterator<Item = u64>) -> Self {
        let leaves = numbers.len().next_power_of_two();
        let mut most = vec![0; leaves];
        most.extend(numbers);
        most.resize(2 * leaves, 0);
        for node in (1..leaves).rev() {
            most[node] = most[2 * node].max(most[2 * node + 1]);
        }
        MaxTree { leaves, most }
    }

    fn get(&self, index: usize) -> u64 {
        self.most[self.leaves + index]
    }

    /// Sets a number to 0.
    fn clear(&mut self, index: usize) {
        let mut node = self.leaves + index;
        self.most[node] = 0;
        while node > 1 {
            node /= 2;
            self.most[node] = self.most[2 * node].max(self.most[2 * node + 1]);
        }
    }

    /// Returns the index of the first number above `bound`.
    fn first_above(&self, bound: u64) -> Option<usize> {
        let mut node = 1;
        while node < self.leaves {
            node = 2 * node + usize::from(self.most[2 * node] <= bound);
        }
        (self.most[node] > bound).then_some(node - self.leaves)
    }
}

#[cfg(test)]
mod tests;
