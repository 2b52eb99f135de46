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
mod tests {
    //! The monitor of stacks against the oracle.

    use std::cell::Cell;

    use histories::Value;

    use super::{Container, MaxTree, decide};
    use crate::model::{Interval, Model, Monitored};
    use crate::models::{Stack, StackOp};
    use crate::testing::compare::{Comparison, compare, every, in_order, random, simulate_history};
    use crate::testing::{chance, random_intervals};

    use StackOp::{Pop, PopAny, PopEmpty, Push};

    fn judge(stack: &Stack, history: &[Interval<StackOp>]) -> Comparison {
        let initial = stack.initial(None);
        let mut contents: Vec<Value> = initial.elements().cloned().collect();
        contents.reverse();
        compare(
            stack,
            history,
            decide(&contents, history, |op| stack.moves(op)),
        )
    }

    fn empty() -> Stack {
        Stack::new(None).unwrap()
    }

    fn ops(values: i64) -> Vec<StackOp> {
        let known =
            (1..=values).flat_map(|value| [Push(Value::Int(value)), Pop(Value::Int(value))]);
        [PopEmpty, PopAny].into_iter().chain(known).collect()
    }

    /// Requires that values first appear in order and at most one pop is unknown.
    fn chosen(ops: &[StackOp]) -> bool {
        let mentioned = ops.iter().filter_map(|op| match op {
            Push(value) | Pop(value) => value.as_int(),
            PopEmpty | PopAny => None,
        });
        ops.iter().filter(|op| **op == PopAny).count() <= 1 && in_order(mentioned)
    }

    /// Goal: no small history is judged wrongly. Method: all of them.
    #[test]
    #[ignore = "slow"]
    fn all_small_histories() {
        for (count, values) in [(1, 1), (2, 2), (3, 3), (4, 2)] {
            let tally = every(count, &ops(values), chosen, |history| {
                judge(&empty(), history)
            });
            assert_eq!(tally.wrong, 0, "{:?}", tally.example);
            assert!(tally.applicable_percent() >= 70, "{count}: {tally:?}");
        }
    }

    fn op(request: Option<Value>, found: Option<Value>, known: bool) -> StackOp {
        match (request, found) {
            (Some(value), _) => Push(value),
            (None, _) if !known => PopAny,
            (None, Some(value)) => Pop(value),
            (None, None) => PopEmpty,
        }
    }

    /// Simulates a stack that sometimes pops an element other than the top. `repeated` is the number of
    /// values to draw from, or 0 for unique values.
    fn simulate(seed: u64, unknown_percent: u64, repeated: u64) -> Comparison {
        let mut chance = chance(seed);
        let start = (0..chance.below(3) as i64).map(Value::Int).collect();
        let stack = Stack::new(Some(&Value::List(start))).unwrap();
        let wrong_percent = 10 * chance.below(3);
        let (count, width) = (4 + chance.below(9) as usize, 1 + chance.below(5) as usize);
        let mut next = 100;
        let requests = random_intervals(&mut chance, count, width, |chance| {
            next += 1;
            let new = match repeated {
                0 => next,
                values => chance.below(values) as i64,
            };
            (chance.chance(1, 2)).then_some(Value::Int(new))
        });
        let initial = stack.initial(None);
        let mut held: Vec<Value> = initial.elements().cloned().collect();
        held.reverse();
        let history = simulate_history(
            &mut chance,
            requests,
            unknown_percent,
            |chance, request| {
                if let Some(value) = request {
                    held.push(value.clone());
                    return None;
                }
                match chance.chance(wrong_percent, 100) && !held.is_empty() {
                    true => Some(held.remove(chance.below(held.len() as u64) as usize)),
                    false => held.pop(),
                }
            },
            op,
        );
        judge(&stack, &history)
    }

    /// Judges a history of arbitrary operations. Each value is pushed and popped at most once.
    fn arbitrary(seed: u64, values: i64) -> Comparison {
        let mut chance = chance(seed);
        let (count, width) = (4 + chance.below(7) as usize, 1 + chance.below(6) as usize);
        let mut left = ops(values);
        let count = count.min(left.len());
        let history = random_intervals(&mut chance, count, width, |chance| {
            let place = chance.below(left.len() as u64) as usize;
            left.swap_remove(place)
        });
        judge(&empty(), &history)
    }

    const SEEDS: u64 = 2_000;

    /// Goal: long histories get correct verdicts. Method: correct stacks, stacks that sometimes pop the
    /// wrong element, and arbitrary operations.
    #[test]
    #[ignore = "slow"]
    fn random_histories() {
        let known = random(SEEDS, |seed| simulate(seed, 0, 0));
        known.assert_right();
        assert_eq!(known.applicable_percent(), 100);
        let unknown = random(SEEDS, |seed| simulate(seed, 40, 0));
        unknown.assert_right();
        assert!(unknown.applicable_percent() >= 95, "{unknown:?}");
        let repeated = random(SEEDS, |seed| simulate(seed, 20, 6));
        repeated.assert_right();
        for values in [3, 5] {
            let arbitrary = random(SEEDS, |seed| arbitrary(seed, values));
            arbitrary.assert_right();
            assert!(arbitrary.applicable_percent() >= 40, "{arbitrary:?}");
        }
    }

    #[test]
    fn the_first_number_above_a_bound_is_found() {
        let mut tree = MaxTree::of([5, 3, 8, 1, 9].into_iter());
        let found = [0, 5, 8, 9].map(|bound| tree.first_above(bound));
        assert_eq!(found, [Some(0), Some(2), Some(4), None]);
        tree.clear(2);
        assert_eq!((tree.first_above(5), tree.get(2)), (Some(4), 0));
        assert_eq!(MaxTree::of([].into_iter()).first_above(0), None);
    }

    /// Goal: hundreds of unknown pops are assigned in a few rounds. Method: count the calls of the judge
    /// on correct stacks.
    #[test]
    fn takers_are_assigned_in_a_few_rounds() {
        for seed in 0..4 {
            let (mut chance, mut held, mut next) = (chance(seed), Vec::new(), 0);
            let requests = random_intervals(&mut chance, 6_000, 10, |chance| {
                next += 1;
                chance.chance(1, 2).then_some(Value::Int(next))
            });
            let apply = |_: &mut _, request: &Option<Value>| {
                held.extend(request.clone());
                request.is_none().then(|| held.pop())?
            };
            let history = simulate_history(&mut chance, requests, 50, apply, op);
            let model = empty();
            let stack = Container::of(&[], &history, |op| model.moves(op));
            let rounds = Cell::new(0);
            let verdict = stack.decide_unique(
                |items| super::buried(items, &stack.empties),
                |items| {
                    rounds.set(rounds.get() + 1);
                    super::judge(items, &stack.empties)
                },
            );
            assert!(matches!(verdict, Some(Monitored::Ordered(_))), "{seed}");
            assert_eq!(compare(&model, &history, verdict), Comparison::Linearizable);
            assert!(stack.takers.len() > 100 && rounds.get() <= 6, "{rounds:?}");
        }
    }
}
