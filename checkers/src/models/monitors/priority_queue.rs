//! A monitor for priority queues.
//!
//! Numbers are processed in ascending order. A pop of `v` requires only that a `v` is present and
//! no smaller number is. Larger numbers do not matter. So each element should be present as briefly
//! as possible, with a late push and an early pop. That minimizes the time in which it is certainly
//! present, the only time in which it blocks empty pops and pops of larger numbers.
//!
//! A [gap](super::container) is *covered* if a smaller number is present throughout, and otherwise
//! *free*. A pop of `v` takes effect in the first free gap in which both it and its push have
//! begun. If it ends before such a gap, the history is not linearizable. The gaps from the end of
//! the push up to the pop then become covered.
//!
//! In a free gap, each number is either not yet pushed or already popped, so this order is legal:
//!
//! 1. pops in ascending order, each right after its push if that has not ended;
//! 2. empty pops;
//! 3. pushes that cannot be delayed further.
//!
//! The algorithm takes `O(n log n)`.
//!
//! # Repeated numbers
//!
//! Pops are matched to pushes greedily. When a push ends, it gets the waiting pop that must end
//! first or, if none waits, the next possible pop. When a pop ends, it gets the pending push that
//! must end first. This may miss a linearization. So a linearization found is valid, but a conflict
//! counts only if all its numbers are pushed once.
//!
//! # Sources
//!
//! The conditions for unique values are from Lee and Mathur, "Efficient decrease-and-conquer
//! linearizability monitoring" (2024). The sweep and the handling of repeated numbers and open
//! operations are our own.

mod covered;

use std::collections::{BTreeSet, VecDeque};

use histories::Value;
use rustc_hash::FxHashSet;

use super::NEVER;
use super::container::{
    Action, Conflict, Conflicts, Container, Deadlines, Item, Judged, Order, Phase, passed,
};
use crate::model::{Interval, Monitored, Moves};
use covered::Covered;

/// Decides the history of a queue that starts with `initial`. Returns `None` if repeated numbers or
/// pops with an unknown result prevent a decision.
pub(crate) fn decide<Op>(
    initial: &[i64],
    history: &[Interval<Op>],
    moves: impl Fn(&Op) -> Option<Moves>,
) -> Option<Monitored> {
    let initial: Vec<Value> = initial.iter().copied().map(Value::Int).collect();
    let mut queue = Container::of(&initial, history, moves);
    queue.values.sort_by_cached_key(|ops| ops.value.as_int());
    let deadlines = |items: &[Item]| outranked(items, &queue.empties);
    queue.decide(deadlines, |items| judge(items, &queue))
}

/// Returns the items without a pop that block others, with their deadlines. Such an item must be
/// gone before a later pop of a larger number returns, and before a later empty pop does.
fn outranked(items: &[Item], empties: &[Action]) -> Deadlines {
    // The items are in ascending order, and those of one number that have a pop come first.
    let popped = items.iter().filter(|item| !item.take.is_open());
    let passes = popped.map(|item| {
        let pushed = if item.is_repeated { 0 } else { item.put.begins };
        (item.take.begins.max(pushed), item.take.ends, item.index)
    });
    let empties = empties.iter().map(|it| (it.begins, it.ends, usize::MAX));
    passed(items, |item| item.index, passes.chain(empties))
}

fn judge(items: &[Item], queue: &Container) -> Judged {
    let mut sweep = Sweep {
        covered: Covered::none(queue.gaps),
        covers: Vec::new(),
        order: Order::default(),
    };
    let mut conflicts = Conflicts::default();
    for number in items.chunk_by(|one, other| one.put.value == other.put.value) {
        sweep.place(number).or_else(|it| conflicts.add(it))?;
    }
    for empty in &queue.empties {
        match sweep.covered.free(empty.begins) {
            gap if gap < empty.ends => sweep.order.place(empty, gap, Phase::Empty),
            _ => conflicts.add(sweep.blame(empty))?,
        }
    }
    conflicts.finish().map(|()| sweep.order)
}

/// The gaps `begins..ends` in which an element is certainly present.
struct Cover<'a> {
    begins: u64,
    ends: u64,
    /// The items that have its push and its pop. They differ only if the number is repeated.
    pushed: &'a Item,
    popped: &'a Item,
}

/// The operations on the numbers so far.
struct Sweep<'a> {
    covered: Covered,
    covers: Vec<Cover<'a>>,
    order: Order,
}

impl<'a> Sweep<'a> {
    /// Places the items of one number. Smaller numbers must come first.
    fn place(&mut self, items: &'a [Item]) -> Result<(), Conflict> {
        let mut free = |gap| self.covered.free(gap);
        let pushes: Vec<Window> = items
            .iter()
            .map(|it| (free(it.put.begins), it.put.ends))
            .collect();
        let pop = |item: &Item| match item.take.call {
            Some(_) => (free(item.take.begins), item.take.ends.min(item.deadline)),
            None => (NEVER, NEVER),
        };
        let pops: Vec<Window> = items.iter().map(pop).collect();
        let pairs = pair(&pushes, &pops).map_err(|pop| self.blame_pop(&items[pop]))?;
        // If a taker may remove one element of this number, that may be any of them.
        let unknown = items.iter().filter(|item| item.take.call.is_none());
        let vanish = unknown.map(|item| item.take.begins).min().unwrap_or(NEVER);
        for (push, pop) in pairs {
            let (pushed, popped) = (&items[push], &items[pop]);
            let gap = pushes[push].0.max(pops[pop].0);
            if gap < pushed.put.ends {
                self.order.place(&pushed.put, gap, Phase::Before);
            } else {
                let (begins, ends) = (pushed.put.ends, gap.min(vanish));
                self.order.place(&pushed.put, begins - 1, Phase::After);
                self.covered.cover(begins, ends, self.covers.len());
                self.covers.push(Cover {
                    begins,
                    ends,
                    pushed,
                    popped,
                });
            }
            self.order.place(&popped.take, gap, Phase::Before);
        }
        Ok(())
    }

    /// Blames the pop of `item`, which found no push.
    fn blame_pop(&self, item: &Item) -> Conflict {
        let mut conflict = self.blame(&Action {
            ends: item.take.ends.min(item.deadline),
            ..item.take
        });
        conflict.calls.take_if(|_| item.is_repeated);
        if item.deadline != NEVER && conflict.blockers.is_empty() {
            // A taker that begins earlier may find a free gap.
            conflict.blockers.push((item.take.begins, item.index));
        }
        conflict
    }

    /// Blames a pop, and the calls that cause its gaps to be covered.
    fn blame(&self, pop: &Action) -> Conflict {
        let (mut causes, mut known) = (Vec::new(), FxHashSet::default());
        let mut ranges = vec![(pop.begins, pop.ends)];
        while let Some((mut gap, ends)) = ranges.pop() {
            while gap < ends.min(self.covered.gaps()) {
                let Some(by) = self.covered.by(gap) else {
                    gap += 1;
                    continue;
                };
                let cover = &self.covers[by];
                if known.insert(by) {
                    causes.push(cover);
                    // Once its pop has begun, only other covers keep the element present.
                    ranges.push((cover.popped.take.begins.max(cover.begins), cover.ends));
                }
                gap = cover.ends;
            }
        }
        let calls = causes
            .iter()
            .flat_map(|it| [it.pushed.put.call, it.popped.take.call]);
        let calls = calls.chain([pop.call]).flatten().collect();
        let is_certain = !causes.iter().any(|cover| cover.pushed.is_repeated);
        // Takers must remove the elements that are present when the pop begins, or else the first.
        causes.retain(|cover| cover.popped.needs_taker() && cover.begins < pop.ends);
        causes.sort_unstable_by_key(|cover| cover.begins);
        let present = causes.partition_point(|cover| cover.begins <= pop.begins);
        let blockers = causes.iter().take(present.max(1));
        Conflict {
            calls: is_certain.then_some(calls),
            blockers: blockers.map(|it| (pop.ends, it.popped.index)).collect(),
        }
    }
}

/// The first free gap after an operation begins, and the gap before which it ends.
type Window = (u64, u64);

/// An event of one number. Events in the same gap are handled in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    /// The operation ends just before the gap.
    PushEnds,
    PopEnds,
    /// The gap is the first free one after the operation begins.
    Push,
    Pop,
}

/// Matches the pops of one number to its pushes, by index. The error is a pop without a push.
fn pair(pushes: &[Window], pops: &[Window]) -> Result<Vec<(usize, usize)>, usize> {
    let mut events = Vec::new();
    for (windows, start, end) in [
        (pushes, Event::Push, Event::PushEnds),
        (pops, Event::Pop, Event::PopEnds),
    ] {
        for (index, &(free, ends)) in windows.iter().enumerate() {
            events.push((free, start, ends, index));
            events.extend((ends != NEVER).then_some((ends, end, ends, index)));
        }
    }
    events.sort_unstable();
    // The waiting operations, earliest end first, and the pushes that have ended without a pop.
    let (mut pushing, mut popping, mut present) =
        (BTreeSet::new(), BTreeSet::new(), VecDeque::new());
    let mut pairs = Vec::new();
    for (gap, event, ends, index) in events {
        let is_in_time = gap < ends || ends == NEVER;
        match event {
            Event::Push if is_in_time => _ = pushing.insert((ends, index)),
            Event::PushEnds if !pushing.remove(&(ends, index)) => {}
            // A push that ended during covered gaps is handled in the next free one.
            Event::Push | Event::PushEnds => match popping.pop_first() {
                Some((_, pop)) => pairs.push((index, pop)),
                None => present.push_back(index),
            },
            Event::Pop => match present.pop_front() {
                Some(push) => pairs.push((push, index)),
                None => _ = popping.insert((ends, index)),
            },
            Event::PopEnds if pops[index].0 >= ends => return Err(index),
            Event::PopEnds if !popping.remove(&(ends, index)) => {}
            Event::PopEnds => pairs.push((pushing.pop_first().ok_or(index)?.1, index)),
        }
    }
    Ok(pairs)
}

#[cfg(test)]
mod tests;
