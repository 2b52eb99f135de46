//! Matches takes (dequeues, pops) to puts (enqueues, pushes) when values repeat.
//!
//! The first pairing is guessed from the times, and conflicts are repaired by swaps. A pairing
//! gives each put a unique value, so the monitors for unique values apply. Any linearization of the
//! renamed history is one of the original. If none is found, the history stays undecided.
//!
//! This module detects conflicts between two elements itself. The monitor reports larger ones,
//! which are recorded so that a rejected combination is not tried again.

use std::collections::VecDeque;

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};
use seeds::{Purpose, Stream};

use super::container::{Action, Container};
use super::{NEVER, fifo_queue, sorted, stack};
use crate::model::{Interval, Monitored, Moves};

/// How many other operations a conflict scan visits in each direction.
const SCAN_MAX: usize = 256;
/// How many puts of the same value, on each side, are candidates for a swap.
const SWAP_CANDIDATES: usize = 8;
/// The budget: swaps per put, and total events over all calls of the monitor.
const STEPS_PER_PUT: usize = 8;
const TOTAL_EVENTS_MAX: usize = 20_000_000;
/// One swap in this many is random.
const RANDOM_SWAP_ONE_IN: u64 = 16;
/// The extra cost of a take that ends before its put begins. It grows with their distance.
const EARLY_TAKE_COST: u64 = 4;
const EARLY_TAKE_TIME_PER_COST: u64 = 8;

/// The order in which a container returns its elements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Discipline {
    /// First in, first out.
    Fifo,
    /// Last in, first out.
    Lifo,
}

/// Searches for a linearization of a history with repeated values. `held` is the initial contents,
/// oldest first.
pub(crate) fn decide<Op>(
    discipline: Discipline,
    held: &[Value],
    history: &[Interval<Op>],
    moves: impl Fn(&Op) -> Option<Moves>,
    is_late: &dyn Fn() -> bool,
) -> Option<Monitored> {
    let container = Container::of(held, history, &moves);
    if container.values.iter().all(|ops| ops.puts.len() <= 1) {
        return None;
    }
    let initial_names: Vec<Value> = (0..held.len() as i64).map(Value::Int).collect();
    Pairing::new(discipline, container).find(is_late, |pairing| {
        let named = history.iter().zip(pairing.names(history.len()));
        let renamed: Vec<_> = named
            .map(|(interval, name)| Interval {
                op: moves(&interval.op).map(|moves| match moves {
                    Moves::Puts(_) => Moves::Puts(name),
                    Moves::Takes(_) => Moves::Takes(name),
                    Moves::TakesAny => Moves::TakesAny,
                }),
                begins: interval.begins,
                ends: interval.ends,
            })
            .collect();
        match discipline {
            Discipline::Fifo => fifo_queue::decide(&initial_names, &renamed, Option::clone),
            Discipline::Lifo => stack::decide(&initial_names, &renamed, Option::clone),
        }
    })
}

/// A matching of takes to puts, and the state of the search for a valid one.
struct Pairing {
    discipline: Discipline,
    /// Sorted by start time.
    puts: Vec<Action>,
    takes: Vec<Action>,
    /// The takes that found the container empty.
    empties: Vec<Action>,
    /// Whether an open take may have removed elements that have no known take.
    vanish: bool,
    taken_by: Vec<Option<usize>>,
    took: Vec<Option<usize>>,
    /// The puts of each value, sorted.
    mates: Vec<Vec<usize>>,
    /// The combinations of pairs that the monitor rejected. `refused_with` indexes them by put.
    refused: Vec<Vec<(usize, Option<usize>)>>,
    refused_with: FxHashMap<usize, Vec<usize>>,
    steps_left: usize,
    chance: Stream,
}

impl Pairing {
    /// Creates the initial guess.
    fn new(discipline: Discipline, container: Container) -> Self {
        let (values, begins) = (&container.values, |action: &Action| action.begins);
        let puts = sorted(values.iter().flat_map(|ops| &ops.puts).copied(), begins);
        let takes = sorted(values.iter().flat_map(|ops| &ops.takes).copied(), begins);
        let mut mates = vec![Vec::new(); values.len()];
        for (number, put) in puts.iter().enumerate() {
            mates[put.value].push(number);
        }
        let has_open_take = values.iter().any(|ops| ops.open_take.is_some());
        let mut pairing = Pairing {
            discipline,
            taken_by: vec![None; puts.len()],
            took: vec![None; takes.len()],
            steps_left: STEPS_PER_PUT * puts.len(),
            puts,
            takes,
            empties: sorted(container.empties, begins),
            vanish: has_open_take || !container.takers.is_empty(),
            mates,
            refused: Vec::new(),
            refused_with: FxHashMap::default(),
            chance: Stream::new(0, Purpose::Client, 0),
        };
        pairing.guess();
        pairing
    }

    /// Pairs the operations as if each took effect at the midpoint of its span.
    fn guess(&mut self) {
        let mut events = Vec::new();
        for (is_take, actions) in [(false, &self.puts), (true, &self.takes)] {
            let ended = actions.iter().enumerate().filter(|(_, it)| !it.is_open());
            events.extend(ended.map(|(at, it)| (it.begins + it.ends, is_take, at, it.value)));
        }
        events.sort_unstable();
        // For each value, the puts without a take and the takes without a put.
        let mut waiting = vec![(VecDeque::new(), VecDeque::new()); self.mates.len()];
        for (_, is_take, number, value) in events {
            let (held, early) = &mut waiting[value];
            let (put, take) = match (is_take, self.discipline) {
                (true, Discipline::Fifo) => (held.pop_front(), Some(number)),
                (true, Discipline::Lifo) => (held.pop_back(), Some(number)),
                (false, _) => (Some(number), early.pop_front()),
            };
            match put.zip(take) {
                Some((put, take)) => self.pair(put, take),
                None if is_take => early.push_back(number),
                None => held.push_back(number),
            }
        }
        // A take whose put is missing or too late may have taken the value of an open put.
        for take in 0..self.takes.len() {
            let of = self.takes[take];
            if let Some(put) = self.took[take]
                && self.puts[put].begins < of.ends
            {
                continue;
            }
            let mates = self.mates[of.value].iter().copied();
            let mut open = mates.filter(|&mate| {
                let put = &self.puts[mate];
                put.is_open() && put.begins < of.ends && self.taken_by[mate].is_none()
            });
            if let Some(put) = open.next() {
                if let Some(late) = self.took[take] {
                    self.taken_by[late] = None;
                }
                self.pair(put, take);
            }
        }
    }

    fn pair(&mut self, put: usize, take: usize) {
        self.taken_by[put] = Some(take);
        self.took[take] = Some(put);
    }

    /// Swaps the takes of two puts of the same value.
    fn exchange(&mut self, one: usize, other: usize) {
        self.taken_by.swap(one, other);
        for put in [one, other] {
            if let Some(take) = self.taken_by[put] {
                self.took[take] = Some(put);
            }
        }
    }

    /// Returns for each call the unique name of the element that it put or took.
    fn names(&self, calls: usize) -> Vec<Value> {
        let beyond = self.puts.len();
        let mut names: Vec<usize> = (beyond..beyond + calls).collect();
        let puts = (0..).zip(&self.puts);
        let puts = puts.filter_map(|(number, put)| Some((put.call?, number)));
        let takes = self.takes.iter().zip(&self.took);
        let takes = takes.filter_map(|(take, took)| Some((take.call?, (*took)?)));
        for (call, number) in puts.chain(takes) {
            names[call] = number;
        }
        let named = names.into_iter();
        named.map(|name| Value::Int(name as i64)).collect()
    }

    /// Repairs the pairing until `judge` finds a linearization, or gives up.
    fn find(
        mut self,
        is_late: &dyn Fn() -> bool,
        judge: impl Fn(&Self) -> Option<Monitored>,
    ) -> Option<Monitored> {
        if self.took.iter().any(Option::is_none) {
            return None;
        }
        let events = 2 * (self.puts.len() + self.takes.len());
        let mut suspects: Vec<usize> = (0..self.puts.len()).collect();
        for turn in 0..TOTAL_EVENTS_MAX / events.max(1) {
            let steps_left = self.steps_left;
            self.resolve_conflicts(suspects, is_late)?;
            if turn > 0 && self.steps_left == steps_left {
                // Nothing was swapped, so the monitor would reject the pairing again.
                return None;
            }
            match judge(&self)? {
                Monitored::Violated(calls) => suspects = self.refuse(&calls),
                found => return Some(found),
            }
        }
        None
    }

    /// Resolves conflicts by swaps, starting with these puts.
    fn resolve_conflicts(
        &mut self,
        suspects: Vec<usize>,
        is_late: &dyn Fn() -> bool,
    ) -> Option<()> {
        let mut queue = VecDeque::from(suspects);
        let mut conflicts = Vec::new();
        while let Some(put) = queue.pop_front() {
            conflicts.clear();
            if self.conflicts(put, &mut conflicts) == 0 {
                continue;
            }
            self.steps_left = self.steps_left.checked_sub(1).filter(|_| !is_late())?;
            let moved = match self.chance.chance(1, 2) {
                true => put,
                false => *self.chance.pick(&conflicts)?,
            };
            let is_random = self.chance.chance(1, RANDOM_SWAP_ONE_IN);
            if let Some(other) = self.best_swap(moved, is_random) {
                self.exchange(moved, other);
                conflicts.clear();
                self.conflicts(other, &mut conflicts);
                queue.push_back(other);
                queue.extend(&conflicts);
            }
            queue.push_back(moved);
            queue.push_back(put);
        }
        Some(())
    }

    /// Returns the swap partner that lowers the cost most, unless every swap raises it. Picks a
    /// random partner if `is_random` is set.
    fn best_swap(&mut self, moved: usize, is_random: bool) -> Option<usize> {
        let mates = &self.mates[self.puts[moved].value];
        let take = self.take_of(moved);
        let taken = mates.partition_point(|&mate| self.puts[mate].begins < take.ends);
        let mut others: Vec<usize> = Vec::new();
        for place in [mates.partition_point(|&mate| mate < moved), taken] {
            let from = place.saturating_sub(SWAP_CANDIDATES);
            let upto = mates.len().min(place + SWAP_CANDIDATES + 1);
            others.extend(&mates[from..upto]);
        }
        others.sort_unstable();
        others.dedup();
        others.retain(|&other| other != moved && self.taken_by[other] != self.taken_by[moved]);
        if is_random {
            return self.chance.pick(&others).copied();
        }
        self.chance.shuffle(&mut others);
        let (mut best, mut least) = (None, i64::MAX);
        let mut ignored = Vec::new();
        for other in others {
            let mut weight = |pairing: &Self| {
                ignored.clear();
                let both = [moved, other].map(|put| pairing.conflicts(put, &mut ignored) as i64);
                both[0] + both[1]
            };
            let before = weight(self);
            self.exchange(moved, other);
            let change = weight(self) - before;
            self.exchange(moved, other);
            if change < least {
                (best, least) = (Some(other), change);
            }
        }
        best.filter(|_| least <= 0)
    }

    /// Records that the current pairs of these calls conflict. Returns the puts involved.
    fn refuse(&mut self, calls: &[usize]) -> Vec<usize> {
        let calls: FxHashSet<usize> = calls.iter().copied().collect();
        let named = |call: Option<usize>| call.is_some_and(|call| calls.contains(&call));
        let taken = |put: usize| self.taken_by[put].and_then(|take| self.takes[take].call);
        let all = 0..self.puts.len();
        let puts: Vec<usize> = all
            .filter(|&put| named(self.puts[put].call) || named(taken(put)))
            .collect();
        for &put in &puts {
            let refused = self.refused.len();
            self.refused_with.entry(put).or_default().push(refused);
        }
        let pairs = puts.iter().map(|&put| (put, self.taken_by[put]));
        self.refused.push(pairs.collect());
        puts
    }

    fn take_of(&self, put: usize) -> &Action {
        self.taken_by[put].map_or(&Action::MISSING, |take| &self.takes[take])
    }

    /// Returns the conflict cost of this put and its take, and appends the conflicting puts to
    /// `conflicts`. Appends `put` itself for a conflict that involves no other put.
    fn conflicts(&self, put: usize, conflicts: &mut Vec<usize>) -> u64 {
        let (added, taken) = (&self.puts[put], self.take_of(put));
        if taken.begins == NEVER && (self.vanish || added.ends == NEVER) {
            return 0;
        }
        let known = conflicts.len();
        let mut early = 0;
        if taken.ends < added.begins {
            conflicts.push(put);
            early = EARLY_TAKE_COST + (added.begins - taken.ends) / EARLY_TAKE_TIME_PER_COST;
        }
        let stays = |time: u64| added.ends < time && time < taken.begins;
        // The puts that begin while this element is certainly present.
        let from = self
            .puts
            .partition_point(|other| other.begins <= added.ends);
        let later = (from..self.puts.len()).take(SCAN_MAX);
        for other in later.take_while(|&other| stays(self.puts[other].begins)) {
            let (came, left) = (&self.puts[other], self.take_of(other));
            let crosses = match self.discipline {
                Discipline::Fifo => left.ends < taken.begins,
                Discipline::Lifo => {
                    came.ends < taken.begins
                        && taken.ends < left.begins
                        && !(left.begins == NEVER && (self.vanish || came.ends == NEVER))
                }
            };
            if crosses {
                conflicts.push(other);
            }
        }
        let after = match self.discipline {
            Discipline::Fifo => taken.ends,
            Discipline::Lifo => added.ends,
        };
        let from = self.takes.partition_point(|take| take.begins <= after);
        for take in (from..self.takes.len()).take(SCAN_MAX) {
            let left = &self.takes[take];
            if self.discipline == Discipline::Lifo && !stays(left.begins) {
                break;
            }
            let ends_before = self.discipline == Discipline::Fifo || left.ends < taken.begins;
            if let Some(other) = self.took[take]
                && ends_before
                && self.puts[other].ends < added.begins
            {
                conflicts.push(other);
            }
        }
        let from = self
            .empties
            .partition_point(|empty| empty.begins <= added.ends);
        let empties = self.empties[from..].iter().take(SCAN_MAX);
        let while_present = empties.take_while(|empty| stays(empty.begins));
        conflicts.extend(while_present.filter(|empty| stays(empty.ends)).map(|_| put));
        for &refused in self.refused_with.get(&put).into_iter().flatten() {
            let refused = &self.refused[refused];
            if refused
                .iter()
                .all(|(put, take)| self.taken_by[*put] == *take)
            {
                conflicts.extend(refused.iter().map(|(put, _)| *put));
            }
        }
        early + (conflicts.len() - known) as u64
    }
}

#[cfg(test)]
mod tests;
