//! A monitor for stacks with unique values.
//!
//! An element's *lifetime* runs from its push to its pop. Any two lifetimes are nested or disjoint.
//! If a push and its pop can take effect at the same moment, they do, and they affect no other
//! operation. Every other element has a *core*, in which it is certainly present: from the end of
//! its push to the start of its pop, or forever if it is never popped.
//!
//! Take a maximal stretch of time, from `l` to `r`, that is covered by cores. If nested or disjoint
//! lifetimes cover a stretch together, one of them covers it alone. So in any linearization some
//! element is present throughout: its push begins before `l` and its pop ends after `r`. Any such
//! element can be the outermost. Place its operations just outside `l` and `r`, and move those of
//! the stretch's other elements inside, which makes no lifetimes cross. So the monitor removes any
//! such element and continues with the remaining stretches. If there is no such element, the
//! history is not linearizable.
//!
//! An empty pop needs only a moment outside all cores, because the lifetimes can be placed
//! arbitrarily close to the covered stretches.
//!
//! With `k` concurrent pushes, the algorithm takes `O(n k log n)`.
//!
//! # Open pops
//!
//! An open pop of a known value may take effect as late as the end of time.
//!
//! A pop with an unknown result may never have taken effect, so the monitor first ignores them all.
//! If that fails, it lets every element without a known pop vanish once the first of them begins.
//! If that fails too, the history is not linearizable. Otherwise it assigns them one by one to
//! blocking elements without a known pop. A linearization found this way is valid. If none is
//! found, the history stays undecided.
//!
//! # Sources
//!
//! The condition that one element covers the stretch is from Lee and Mathur, "Efficient
//! decrease-and-conquer linearizability monitoring" (2024). They also describe errors in published
//! stack monitors, so this one is tested against the [`oracle`](crate::oracle). The proof, the rule
//! for open operations and the search for the covering element are our own.

use histories::Value;
use rustc_hash::FxHashMap;

use super::cores::{Cores, Least};
use super::gaps::{Gaps, Room};
use super::takers::Takers;
use crate::Monitored;
use crate::models::StackOp;
use crate::oracle::Interval;

/// Decides the history of a stack that starts with `initial`, bottom first. Returns `None` if a
/// repeated value or a pop with an unknown result prevents a decision.
pub(crate) fn decide(initial: &[Value], history: &[Interval<StackOp>]) -> Option<Monitored> {
    let gaps = Gaps::of(history);
    let told = told(initial, history);
    if let Some(overdrawn) = told.values().find(|told| told.pops.len() > told.pushes) {
        return Some(Monitored::Violated(overdrawn.pops.clone()));
    }
    let repeats = |told: &ValueOps| match told.pops.len() {
        0 => told.certain > 1 && told.open_pop.is_some(),
        _ => told.pushes > 1,
    };
    if told.values().any(repeats) {
        return None;
    }
    let unknown = history
        .iter()
        .enumerate()
        .filter(|(_, interval)| interval.op == StackOp::PopAny);
    if unknown.clone().any(|(_, interval)| interval.ends.is_some()) {
        return None;
    }
    let depth = 2 * initial.len();
    let begin = unknown.map(|(call, interval)| (gaps.room(interval).first + depth, call));
    let takers = Takers::of(begin, gaps.len());
    let items = items(initial, history, &told, &gaps);
    let judge = |items: &[Item]| {
        let empties = empties(history, &gaps, depth);
        Nesting::new(items, gaps.len() + depth).all(&empties)
    };
    let stuck = match (judge(&items), takers.first()) {
        (Ok(order), _) => return Some(Monitored::Ordered(order)),
        (Err(stuck), None) => return Some(Monitored::Violated(stuck.calls)),
        (Err(stuck), Some(unknown)) => {
            let mut relaxed = items.clone();
            for item in &mut relaxed {
                item.contested = true;
                if item.leaves.end > gaps.len() + depth {
                    item.leaves.first = item.leaves.first.min(unknown);
                }
            }
            if let Err(stuck) = judge(&relaxed) {
                return Some(Monitored::Violated(stuck.calls));
            }
            stuck
        }
    };
    taken_by(takers, items, stuck, judge).map(Monitored::Ordered)
}

/// Searches for a linearization in which pops with an unknown result remove the blocking elements.
fn taken_by(
    mut takers: Takers,
    mut items: Vec<Item>,
    mut stuck: Stuck,
    judge: impl Fn(&[Item]) -> Result<Vec<usize>, Stuck>,
) -> Option<Vec<usize>> {
    for _ in 0..takers.attempts() {
        if stuck.in_the_way.is_empty() {
            return None;
        }
        for &place in &stuck.in_the_way {
            let item = &mut items[place];
            if let Some(later) = item.pop {
                takers.put_back(item.leaves.first, later);
            }
            let (first, call) = takers.take(stuck.gone_by)?;
            item.leaves.first = first;
            item.pop = Some(call);
        }
        match judge(&items) {
            Ok(order) => return Some(order),
            Err(again) => stuck = again,
        }
    }
    None
}

/// A summary of the operations on one value.
#[derive(Debug, Default)]
struct ValueOps {
    /// The number of pushes, including initial elements.
    pushes: usize,
    /// The number of pushes that certainly took effect.
    certain: usize,
    /// The completed pops.
    pops: Vec<usize>,
    /// The earliest open pop.
    open_pop: Option<usize>,
}

fn told<'a>(
    initial: &'a [Value],
    history: &'a [Interval<StackOp>],
) -> FxHashMap<&'a Value, ValueOps> {
    let mut values: FxHashMap<&Value, ValueOps> = FxHashMap::default();
    for value in initial {
        let told = values.entry(value).or_default();
        told.pushes += 1;
        told.certain += 1;
    }
    for (call, interval) in history.iter().enumerate() {
        match (&interval.op, interval.ends) {
            (StackOp::Push(value), ends) => {
                let told = values.entry(value).or_default();
                told.pushes += 1;
                told.certain += usize::from(ends.is_some());
            }
            (StackOp::Pop(value), Some(_)) => values.entry(value).or_default().pops.push(call),
            (StackOp::Pop(value), None) => {
                let told = values.entry(value).or_default();
                let begins = |call: usize| history[call].begins;
                if told
                    .open_pop
                    .is_none_or(|open| interval.begins < begins(open))
                {
                    told.open_pop = Some(call);
                }
            }
            (StackOp::PopEmpty | StackOp::PopAny, _) => {}
        }
    }
    values
}

/// The reason why the lifetimes cannot be nested.
struct Stuck {
    /// Calls that contradict each other.
    calls: Vec<usize>,
    /// The indexes of blocking elements without a known pop. They must be gone by gap `gone_by`.
    in_the_way: Vec<usize>,
    gone_by: usize,
}

/// An element with the gaps of its push and pop.
#[derive(Debug, Clone, Copy)]
struct Item {
    /// Its index in the list of items.
    place: usize,
    comes: Room,
    /// Includes an extra gap after the last one if the element may never be popped.
    leaves: Room,
    push: Option<usize>,
    pop: Option<usize>,
    /// Whether an open pop could replace the completed one.
    contested: bool,
}

impl Item {
    /// Returns whether the element is certainly present throughout some gap.
    fn has_core(&self) -> bool {
        self.comes.end < self.leaves.first
    }
}

/// Returns the elements that were certainly pushed.
fn items(
    initial: &[Value],
    history: &[Interval<StackOp>],
    told: &FxHashMap<&Value, ValueOps>,
    gaps: &Gaps,
) -> Vec<Item> {
    // The initial elements are pushed in sequence before the history starts.
    let depth = 2 * initial.len();
    let later = |room: Room| shifted(room, depth);
    let item = |value: &Value, comes: Room, push: Option<usize>, open: bool| {
        let told = told.get(value)?;
        let never = Room {
            first: gaps.len() + depth,
            end: gaps.len() + depth + 1,
        };
        let open_pop = told.open_pop;
        let (leaves, pop) = match (told.pops.first(), open_pop) {
            (Some(&pop), _) => (later(gaps.room(&history[pop])), Some(pop)),
            (None, _) if open => return None,
            (None, Some(pop)) => {
                let room = later(gaps.room(&history[pop]));
                let end = never.end;
                (Room { end, ..room }, Some(pop))
            }
            (None, None) => (never, None),
        };
        Some(Item {
            place: 0,
            comes,
            leaves,
            push,
            pop,
            contested: open_pop.is_some(),
        })
    };
    let there = initial.iter().enumerate().filter_map(|(place, value)| {
        let (first, end) = (2 * place, 2 * place + 1);
        item(value, Room { first, end }, None, false)
    });
    let pushed = history.iter().enumerate().filter_map(|(call, interval)| {
        let StackOp::Push(value) = &interval.op else {
            return None;
        };
        let open = interval.ends.is_none();
        item(value, later(gaps.room(interval)), Some(call), open)
    });
    let numbered = there.chain(pushed).enumerate();
    numbered
        .map(|(place, item)| Item { place, ..item })
        .collect()
}

fn shifted(room: Room, depth: usize) -> Room {
    Room {
        first: room.first + depth,
        end: room.end + depth,
    }
}

/// Returns the gaps and the call of each completed empty pop.
fn empties(history: &[Interval<StackOp>], gaps: &Gaps, depth: usize) -> Vec<(Room, usize)> {
    let all = history.iter().enumerate();
    all.filter(|(_, interval)| interval.op == StackOp::PopEmpty && interval.ends.is_some())
        .map(|(call, interval)| (shifted(gaps.room(interval), depth), call))
        .collect()
}

/// The sort key of an operation: its gap, the phase within the gap, and its rank in that phase.
type Place = (usize, Part, i64);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Pops,
    Pairs,
    Empty,
    Pushes,
}

/// The state of nesting the elements, outermost first.
struct Nesting {
    /// The elements with a core, sorted by its start.
    items: Vec<Item>,
    /// The elements without a core.
    pairs: Vec<Item>,
    left_out: Vec<bool>,
    /// For each of `items` the first gap of its push.
    began: Least,
    /// How many cores cover each gap.
    cores: Cores,
    placed: Vec<(Place, usize)>,
}

impl Nesting {
    fn new(all: &[Item], gaps: usize) -> Self {
        let (mut items, pairs): (Vec<Item>, Vec<Item>) =
            all.iter().copied().partition(Item::has_core);
        items.sort_unstable_by_key(|item| item.comes.end);
        let mut cores = Cores::none(gaps);
        for item in &items {
            cores.add(item.comes.end, item.leaves.first, 1);
        }
        Nesting {
            left_out: vec![false; items.len()],
            began: Least::of(items.iter().map(|item| item.comes.first)),
            items,
            pairs,
            cores,
            placed: Vec::new(),
        }
    }

    /// Returns a linearization, or conflicting calls.
    fn all(mut self, empties: &[(Room, usize)]) -> Result<Vec<usize>, Stuck> {
        let early = |item: &&Item| item.leaves.end <= item.comes.first;
        let late = self.pairs.iter().find(early);
        if let Some(item) = late {
            return Err(Stuck {
                calls: item.pop.into_iter().collect(),
                in_the_way: Vec::new(),
                gone_by: 0,
            });
        }
        for &(room, call) in empties {
            let gap = self.cores.uncovered(room.first);
            if gap >= room.end {
                let chain = self.chain(room.first, room.end);
                let mut calls = vec![call];
                for item in &chain {
                    calls.extend(item.push);
                    calls.extend(item.pop.filter(|_| self.counts_as_contested(item)));
                }
                let in_the_way = chain.iter().find(|item| self.may_stay(item));
                return Err(Stuck {
                    calls,
                    in_the_way: in_the_way.into_iter().map(|item| item.place).collect(),
                    gone_by: room.end,
                });
            }
            self.placed.push(((gap, Part::Empty, 0), call));
        }
        for (turn, item) in (0..).zip(&self.pairs) {
            let gap = item.comes.first.max(item.leaves.first);
            for (after, call) in [(0, item.push), (1, item.pop)] {
                let place = (gap, Part::Pairs, 2 * turn + after);
                self.placed.extend(call.map(|call| (place, call)));
            }
        }
        self.nest()?;
        self.placed.sort_unstable();
        Ok(self.placed.into_iter().map(|(_, call)| call).collect())
    }

    /// Repeatedly places and removes an element that covers a whole stretch.
    fn nest(&mut self) -> Result<(), Stuck> {
        let mut stretches = Vec::new();
        self.split(0, self.cores.len(), &mut stretches);
        let mut turn = 0;
        while let Some((first, end)) = stretches.pop() {
            let Some(outer) = self.outermost(first, end) else {
                let (in_the_way, gone_by) = self.in_the_way(first, end);
                return Err(Stuck {
                    calls: self.contradiction(first, end),
                    in_the_way,
                    gone_by,
                });
            };
            let item = self.items[outer];
            self.left_out[outer] = true;
            self.began.set(outer, usize::MAX);
            turn += 1;
            let push = (first - 1, Part::Pushes, turn);
            self.placed.extend(item.push.map(|call| (push, call)));
            // If the stretch reaches the end of the history, the pop is not needed.
            let pop = (end, Part::Pops, -turn);
            let popped = item.pop.filter(|_| end < self.cores.len());
            self.placed.extend(popped.map(|call| (pop, call)));
            self.cores.add(item.comes.end, item.leaves.first, -1);
            self.split(first, end, &mut stretches);
        }
        Ok(())
    }

    /// Appends the maximal covered stretches within `from..end`.
    fn split(&mut self, from: usize, end: usize, stretches: &mut Vec<(usize, usize)>) {
        let mut first = self.cores.covered(from);
        while first < end {
            let until = self.cores.uncovered(first).min(end);
            stretches.push((first, until));
            first = self.cores.covered(until);
        }
    }

    /// Finds an element of the stretch that can be present throughout it.
    fn outermost(&self, first: usize, end: usize) -> Option<usize> {
        let from = self.items.partition_point(|item| item.comes.end < first);
        let upto = self.items.partition_point(|item| item.comes.end < end);
        self.began.find(from, upto, first, |place| {
            self.items[place].leaves.end > end
        })
    }

    /// Returns calls that prove that no element can be present throughout the stretch.
    fn contradiction(&self, first: usize, end: usize) -> Vec<usize> {
        let mut calls = Vec::new();
        for item in self.chain(first, end) {
            calls.extend(item.push);
            // If the push is too late to cover the stretch, the end of its pop is irrelevant.
            let matters = item.comes.first < first || self.counts_as_contested(&item);
            calls.extend(item.pop.filter(|_| matters));
        }
        calls
    }

    /// Returns whether the element has no known pop.
    fn may_stay(&self, item: &Item) -> bool {
        item.leaves.end > self.cores.len() && !item.contested
    }

    /// Returns the elements without a known pop that block the best candidate for the outermost
    /// element, and the gap by which the candidate must be popped. The candidate is the element
    /// that can be present from `first` on and can stay longest.
    ///
    /// Elements with a known pop and connected cores must nest inside the candidate. So must every
    /// element that is pushed before those cores end.
    fn in_the_way(&self, first: usize, end: usize) -> (Vec<usize>, usize) {
        let from = self.items.partition_point(|item| item.comes.end < first);
        let upto = self.items.partition_point(|item| item.comes.end < end);
        let left = (from..upto).filter(|&place| !self.left_out[place]);
        let left: Vec<&Item> = left.map(|place| &self.items[place]).collect();
        let outer = left.iter().filter(|item| item.comes.first < first);
        let gone_by = outer.map(|item| item.leaves.end).max().unwrap_or(0);
        let mut joined = first;
        let mut in_the_way = Vec::new();
        for item in left {
            if item.comes.end > joined {
                break;
            }
            match self.may_stay(item) {
                true if item.leaves.first >= gone_by => in_the_way.push(item.place),
                true => {}
                false => joined = joined.max(item.leaves.first),
            }
        }
        (in_the_way, gone_by)
    }

    fn counts_as_contested(&self, item: &Item) -> bool {
        item.contested
    }

    /// Greedily selects remaining elements whose cores cover `first..end`.
    fn chain(&self, first: usize, end: usize) -> Vec<Item> {
        let mut chosen: Vec<Item> = Vec::new();
        let (mut reached, mut best) = (first, None::<Item>);
        let left = self.items.iter().zip(&self.left_out);
        for (item, _) in left.filter(|(item, left_out)| !**left_out && item.leaves.first > first) {
            if item.comes.end > reached {
                chosen.extend(best.take());
                reached = chosen.last().map_or(reached, |item| item.leaves.first);
            }
            if reached >= end {
                break;
            }
            if best.is_none_or(|best| best.leaves.first < item.leaves.first) {
                best = Some(*item);
            }
        }
        chosen.extend(best.filter(|_| reached < end));
        chosen
    }
}

#[cfg(test)]
mod tests;
