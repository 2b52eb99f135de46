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

use super::cores::{Cores, MinTree};
use super::gaps::{GapRange, Gaps};
use super::takers::Takers;
use crate::Monitored;
use crate::models::StackOp;
use crate::oracle::Interval;

/// Decides the history of a stack that starts with `initial`, bottom first. Returns `None` if a
/// repeated value or a pop with an unknown result prevents a decision.
pub(crate) fn decide(initial: &[Value], history: &[Interval<StackOp>]) -> Option<Monitored> {
    let gaps = Gaps::of(history);
    let summaries = summarize(initial, history);
    if let Some(overdrawn) = summaries
        .values()
        .find(|summary| summary.pops.len() > summary.pushes)
    {
        return Some(Monitored::Violated(overdrawn.pops.clone()));
    }
    let repeats = |summary: &ValueOps| match summary.pops.len() {
        0 => summary.certain > 1 && summary.open_pop.is_some(),
        _ => summary.pushes > 1,
    };
    if summaries.values().any(repeats) {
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
    let begin = unknown.map(|(call, interval)| (gaps.range(interval).first + depth, call));
    let takers = Takers::of(begin, gaps.len());
    let items = items(initial, history, &summaries, &gaps);
    let judge = |items: &[Item]| {
        let empties = empties(history, &gaps, depth);
        Nesting::new(items, gaps.len() + depth).all(&empties)
    };
    let conflict = match (judge(&items), takers.first()) {
        (Ok(order), _) => return Some(Monitored::Ordered(order)),
        (Err(conflict), None) => return Some(Monitored::Violated(conflict.calls)),
        (Err(conflict), Some(unknown)) => {
            let mut relaxed = items.clone();
            for item in &mut relaxed {
                item.contested = true;
                if item.pop_range.end > gaps.len() + depth {
                    item.pop_range.first = item.pop_range.first.min(unknown);
                }
            }
            if let Err(conflict) = judge(&relaxed) {
                return Some(Monitored::Violated(conflict.calls));
            }
            conflict
        }
    };
    assign_takers(takers, items, conflict, judge).map(Monitored::Ordered)
}

/// Searches for a linearization in which pops with an unknown result remove the blocking elements.
fn assign_takers(
    mut takers: Takers,
    mut items: Vec<Item>,
    mut conflict: Conflict,
    judge: impl Fn(&[Item]) -> Result<Vec<usize>, Conflict>,
) -> Option<Vec<usize>> {
    for _ in 0..takers.attempts() {
        if conflict.blockers.is_empty() {
            return None;
        }
        for &place in &conflict.blockers {
            let item = &mut items[place];
            if let Some(later) = item.pop {
                takers.put_back(item.pop_range.first, later);
            }
            let (first, call) = takers.take(conflict.deadline)?;
            item.pop_range.first = first;
            item.pop = Some(call);
        }
        match judge(&items) {
            Ok(order) => return Some(order),
            Err(again) => conflict = again,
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

fn summarize<'a>(
    initial: &'a [Value],
    history: &'a [Interval<StackOp>],
) -> FxHashMap<&'a Value, ValueOps> {
    let mut values: FxHashMap<&Value, ValueOps> = FxHashMap::default();
    for value in initial {
        let summary = values.entry(value).or_default();
        summary.pushes += 1;
        summary.certain += 1;
    }
    for (call, interval) in history.iter().enumerate() {
        match (&interval.op, interval.ends) {
            (StackOp::Push(value), ends) => {
                let summary = values.entry(value).or_default();
                summary.pushes += 1;
                summary.certain += usize::from(ends.is_some());
            }
            (StackOp::Pop(value), Some(_)) => values.entry(value).or_default().pops.push(call),
            (StackOp::Pop(value), None) => {
                let summary = values.entry(value).or_default();
                let begins = |call: usize| history[call].begins;
                if summary
                    .open_pop
                    .is_none_or(|open| interval.begins < begins(open))
                {
                    summary.open_pop = Some(call);
                }
            }
            (StackOp::PopEmpty | StackOp::PopAny, _) => {}
        }
    }
    values
}

/// The reason why the lifetimes cannot be nested.
struct Conflict {
    /// Calls that contradict each other.
    calls: Vec<usize>,
    /// The indexes of blocking elements without a known pop. They must be gone by gap `deadline`.
    blockers: Vec<usize>,
    deadline: usize,
}

/// An element with the gaps of its push and pop.
#[derive(Debug, Clone, Copy)]
struct Item {
    /// Its index in the list of items.
    place: usize,
    push_range: GapRange,
    /// Includes an extra gap after the last one if the element may never be popped.
    pop_range: GapRange,
    push: Option<usize>,
    pop: Option<usize>,
    /// Whether an open pop could replace the completed one.
    contested: bool,
}

impl Item {
    /// Returns whether the element is certainly present throughout some gap.
    fn has_core(&self) -> bool {
        self.push_range.end < self.pop_range.first
    }
}

/// Returns the elements that were certainly pushed.
fn items(
    initial: &[Value],
    history: &[Interval<StackOp>],
    summaries: &FxHashMap<&Value, ValueOps>,
    gaps: &Gaps,
) -> Vec<Item> {
    // The initial elements are pushed in sequence before the history starts.
    let depth = 2 * initial.len();
    let later = |range: GapRange| shifted(range, depth);
    let item = |value: &Value, push_range: GapRange, push: Option<usize>, open: bool| {
        let summary = summaries.get(value)?;
        let never = GapRange {
            first: gaps.len() + depth,
            end: gaps.len() + depth + 1,
        };
        let open_pop = summary.open_pop;
        let (pop_range, pop) = match (summary.pops.first(), open_pop) {
            (Some(&pop), _) => (later(gaps.range(&history[pop])), Some(pop)),
            (None, _) if open => return None,
            (None, Some(pop)) => {
                let range = later(gaps.range(&history[pop]));
                let end = never.end;
                (GapRange { end, ..range }, Some(pop))
            }
            (None, None) => (never, None),
        };
        Some(Item {
            place: 0,
            push_range,
            pop_range,
            push,
            pop,
            contested: open_pop.is_some(),
        })
    };
    let initial_items = initial.iter().enumerate().filter_map(|(place, value)| {
        let (first, end) = (2 * place, 2 * place + 1);
        item(value, GapRange { first, end }, None, false)
    });
    let pushed = history.iter().enumerate().filter_map(|(call, interval)| {
        let StackOp::Push(value) = &interval.op else {
            return None;
        };
        let open = interval.ends.is_none();
        item(value, later(gaps.range(interval)), Some(call), open)
    });
    let numbered = initial_items.chain(pushed).enumerate();
    numbered
        .map(|(place, item)| Item { place, ..item })
        .collect()
}

fn shifted(range: GapRange, depth: usize) -> GapRange {
    GapRange {
        first: range.first + depth,
        end: range.end + depth,
    }
}

/// Returns the gaps and the call of each completed empty pop.
fn empties(history: &[Interval<StackOp>], gaps: &Gaps, depth: usize) -> Vec<(GapRange, usize)> {
    let all = history.iter().enumerate();
    all.filter(|(_, interval)| interval.op == StackOp::PopEmpty && interval.ends.is_some())
        .map(|(call, interval)| (shifted(gaps.range(interval), depth), call))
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
    removed: Vec<bool>,
    /// For each of `items` the first gap of its push.
    began: MinTree,
    /// How many cores cover each gap.
    cores: Cores,
    placed: Vec<(Place, usize)>,
}

impl Nesting {
    fn new(all: &[Item], gaps: usize) -> Self {
        let (mut items, pairs): (Vec<Item>, Vec<Item>) =
            all.iter().copied().partition(Item::has_core);
        items.sort_unstable_by_key(|item| item.push_range.end);
        let mut cores = Cores::none(gaps);
        for item in &items {
            cores.add(item.push_range.end, item.pop_range.first, 1);
        }
        Nesting {
            removed: vec![false; items.len()],
            began: MinTree::of(items.iter().map(|item| item.push_range.first)),
            items,
            pairs,
            cores,
            placed: Vec::new(),
        }
    }

    /// Returns a linearization, or conflicting calls.
    fn all(mut self, empties: &[(GapRange, usize)]) -> Result<Vec<usize>, Conflict> {
        let early = |item: &&Item| item.pop_range.end <= item.push_range.first;
        let late = self.pairs.iter().find(early);
        if let Some(item) = late {
            return Err(Conflict {
                calls: item.pop.into_iter().collect(),
                blockers: Vec::new(),
                deadline: 0,
            });
        }
        for &(range, call) in empties {
            let gap = self.cores.uncovered(range.first);
            if gap >= range.end {
                let chain = self.chain(range.first, range.end);
                let mut calls = vec![call];
                for item in &chain {
                    calls.extend(item.push);
                    calls.extend(item.pop.filter(|_| self.counts_as_contested(item)));
                }
                let blockers = chain.iter().find(|item| self.may_stay(item));
                return Err(Conflict {
                    calls,
                    blockers: blockers.into_iter().map(|item| item.place).collect(),
                    deadline: range.end,
                });
            }
            self.placed.push(((gap, Part::Empty, 0), call));
        }
        for (turn, item) in (0..).zip(&self.pairs) {
            let gap = item.push_range.first.max(item.pop_range.first);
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
    fn nest(&mut self) -> Result<(), Conflict> {
        let mut stretches = Vec::new();
        self.split(0, self.cores.len(), &mut stretches);
        let mut turn = 0;
        while let Some((first, end)) = stretches.pop() {
            let Some(outer) = self.outermost(first, end) else {
                let (blockers, deadline) = self.blockers(first, end);
                return Err(Conflict {
                    calls: self.contradiction(first, end),
                    blockers,
                    deadline,
                });
            };
            let item = self.items[outer];
            self.removed[outer] = true;
            self.began.set(outer, usize::MAX);
            turn += 1;
            let push = (first - 1, Part::Pushes, turn);
            self.placed.extend(item.push.map(|call| (push, call)));
            // If the stretch reaches the end of the history, the pop is not needed.
            let pop = (end, Part::Pops, -turn);
            let popped = item.pop.filter(|_| end < self.cores.len());
            self.placed.extend(popped.map(|call| (pop, call)));
            self.cores
                .add(item.push_range.end, item.pop_range.first, -1);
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
        let from = self
            .items
            .partition_point(|item| item.push_range.end < first);
        let upto = self.items.partition_point(|item| item.push_range.end < end);
        self.began.find(from, upto, first, |place| {
            self.items[place].pop_range.end > end
        })
    }

    /// Returns calls that prove that no element can be present throughout the stretch.
    fn contradiction(&self, first: usize, end: usize) -> Vec<usize> {
        let mut calls = Vec::new();
        for item in self.chain(first, end) {
            calls.extend(item.push);
            // If the push is too late to cover the stretch, the end of its pop is irrelevant.
            let matters = item.push_range.first < first || self.counts_as_contested(&item);
            calls.extend(item.pop.filter(|_| matters));
        }
        calls
    }

    /// Returns whether the element has no known pop.
    fn may_stay(&self, item: &Item) -> bool {
        item.pop_range.end > self.cores.len() && !item.contested
    }

    /// Returns the elements without a known pop that block the best candidate for the outermost
    /// element, and the gap by which the candidate must be popped. The candidate is the element
    /// that can be present from `first` on and can stay longest.
    ///
    /// Elements with a known pop and connected cores must nest inside the candidate. So must every
    /// element that is pushed before those cores end.
    fn blockers(&self, first: usize, end: usize) -> (Vec<usize>, usize) {
        let from = self
            .items
            .partition_point(|item| item.push_range.end < first);
        let upto = self.items.partition_point(|item| item.push_range.end < end);
        let left = (from..upto).filter(|&place| !self.removed[place]);
        let left: Vec<&Item> = left.map(|place| &self.items[place]).collect();
        let outer = left.iter().filter(|item| item.push_range.first < first);
        let deadline = outer.map(|item| item.pop_range.end).max().unwrap_or(0);
        let mut joined = first;
        let mut blockers = Vec::new();
        for item in left {
            if item.push_range.end > joined {
                break;
            }
            match self.may_stay(item) {
                true if item.pop_range.first >= deadline => blockers.push(item.place),
                true => {}
                false => joined = joined.max(item.pop_range.first),
            }
        }
        (blockers, deadline)
    }

    fn counts_as_contested(&self, item: &Item) -> bool {
        item.contested
    }

    /// Greedily selects remaining elements whose cores cover `first..end`.
    fn chain(&self, first: usize, end: usize) -> Vec<Item> {
        let mut chosen: Vec<Item> = Vec::new();
        let (mut reached, mut best) = (first, None::<Item>);
        let left = self.items.iter().zip(&self.removed);
        for (item, _) in left.filter(|(item, removed)| !**removed && item.pop_range.first > first) {
            if item.push_range.end > reached {
                chosen.extend(best.take());
                reached = chosen.last().map_or(reached, |item| item.pop_range.first);
            }
            if reached >= end {
                break;
            }
            if best.is_none_or(|best| best.pop_range.first < item.pop_range.first) {
                best = Some(*item);
            }
        }
        chosen.extend(best.filter(|_| reached < end));
        chosen
    }
}

#[cfg(test)]
mod tests;
