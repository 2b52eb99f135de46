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

use super::container::{Action, Conflict, Container, Item, Judged, Order, Phase};
use super::cores::Cores;
use super::sorted;
use crate::model::{Interval, Monitored, Moves};

/// Decides the history of a stack that starts with `initial`, bottom first. Returns `None` if a
/// repeated value or a pop with an unknown result prevents a decision.
pub(crate) fn decide<Op>(
    initial: &[Value],
    history: &[Interval<Op>],
    moves: impl Fn(&Op) -> Option<Moves>,
) -> Option<Monitored> {
    let stack = Container::of(initial, history, moves);
    stack.decide_unique(|items| judge(items, &stack.empties))
}

fn judge(items: &[Item], empties: &[Action]) -> Judged {
    let has_core = |item: &&Item| item.put.ends < item.take.begins;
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
    for &(item, begins, _) in &nested {
        order.place(&item.put, begins - 1, Phase::After);
    }
    for &(item, _, ends) in nested.iter().rev() {
        order.place(&item.take, ends, Phase::Before);
    }
    Ok(order)
}

/// Repeatedly removes an item that covers the first stretch, and returns each with the gaps of its
/// stretch. The items must have cores, and be sorted by their starts.
fn nest<'a>(items: &[&'a Item]) -> Result<Vec<(&'a Item, u64, u64)>, Conflict> {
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
        let covers = |&at: &usize| items[at].put.ends < ends && ends <= items[at].take.ends;
        let Some(outer) = begun.iter().copied().find(covers) else {
            let left = (first..items.len()).filter(|&at| core_ends.get(at) > 0);
            let left = left.map(|at| items[at]);
            let stretch: Vec<&Item> = left.take_while(|item| item.put.ends < ends).collect();
            return Err(Conflict {
                calls: Some(contradiction(&stretch, begins, ends)),
                blockers: blockers(&stretch, begins),
            });
        };
        begun.remove(&outer);
        core_ends.clear(outer);
        nested.push((items[outer], begins, ends));
    }
    Ok(nested)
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

/// Returns the items without a known pop that block the best candidate for the outermost item. That
/// is the one that can be present from `begins` on and can stay longest. Its pop is their deadline.
///
/// Items with a known pop and connected cores must nest inside the candidate. So must every item
/// that is pushed before those cores end.
fn blockers(stretch: &[&Item], begins: u64) -> Vec<(u64, usize)> {
    let candidates = stretch.iter().filter(|item| item.put.begins < begins);
    let deadline = candidates.map(|item| item.take.ends).max().unwrap_or(0);
    let (mut joined, mut blockers) = (begins, Vec::new());
    for item in stretch {
        if item.put.ends > joined {
            break;
        } else if !item.needs_taker() {
            joined = joined.max(item.take.begins);
        } else if item.take.begins >= deadline {
            blockers.push((deadline, item.index));
        }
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
