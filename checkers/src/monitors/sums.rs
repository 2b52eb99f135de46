//! A monitor for objects whose updates are additions: banks, and counters with mixed amounts.
//!
//! Deciding these is as hard as subset sum. The monitor searches for a linearization and usually
//! leaves the history undecided if it finds none. Here a *read* is any call that observes the sum.
//!
//! Additions commute, so only the set of placed updates matters. An update is placed when it
//! returns, or when a pending read needs it. In that case the monitor places pending updates that
//! add up to the missing amount, and then the read. Any linearization can be brought into this form
//! by moving each update past its successor, unless that is a read. The subset sums of each half of
//! the pending updates go into a table, so a lookup scans only one of the two tables (Horowitz and
//! Sahni, "Computing partitions with applications to the knapsack problem", 1974).
//!
//! The balances of a bank are hashed to one sum, with a separate factor for each account. Hashes
//! may collide, and only the model detects an overdraft. So the caller replays any linearization
//! found.
//!
//! The search is exhaustive if the tables held every possible update and every sum, the model
//! rejected no step, and no configuration was dropped. If no configuration then survives a return,
//! the prefix up to that return is not linearizable. Collisions do not affect this, because
//! different hashes imply different balances.
//!
//! Configurations (`Way`) advance in lockstep. Many open updates may never have taken effect, so
//! the tables omit them until a read cannot be placed. The search then backtracks to before that
//! read and includes them. This pass cannot prove a violation in a history with open updates. A
//! short undecided history gets a second pass, with all open updates in large tables.

mod missing;

use rustc_hash::FxHashSet;

use crate::oracle::Interval;
use crate::{Model, Monitored};
use missing::{Missing, Tables};

/// Histories with at most this many calls get the second pass.
const THOROUGH_CALLS_MAX: usize = 256;
/// The number of events between checkpoints.
const CHECKPOINT_EVENTS: usize = 64;
/// How often the search may backtrack without getting further.
const ATTEMPTS_MAX: u32 = 16;
/// The larger limits apply after this many attempts.
const ATTEMPTS_PLAIN: u32 = 3;
/// How many of the latest open updates a read may use: at first, and under the larger limits.
const OPEN_LATEST: usize = 16;
const OPEN_MAX: usize = 128;

/// The limits of one pass.
#[derive(Debug, Clone, Copy)]
struct Effort {
    /// How many configurations are kept: at first, and after several failed attempts.
    ways_max: usize,
    ways_more_max: usize,
    /// How many configurations are expanded for one return.
    tried_max: usize,
    /// The limits of the subset-sum tables.
    tables: Tables,
    /// The budget of sums to examine: per event, and the minimum for a history.
    sums_per_event: u64,
    sums_min: u64,
    /// Whether updates of unknown outcome are in the tables from the start.
    with_open: bool,
}

impl Effort {
    const USUAL: Effort = Effort {
        ways_max: 64,
        ways_more_max: 512,
        tried_max: 256,
        tables: Tables {
            sums_max: 1_500,
            choices_max: 32,
        },
        sums_per_event: 2_000,
        sums_min: 0,
        with_open: false,
    };
    const THOROUGH: Effort = Effort {
        ways_max: 1_024,
        ways_more_max: 1_024,
        tried_max: 4_096,
        tables: Tables {
            sums_max: 1 << 17,
            choices_max: 1_024,
        },
        sums_per_event: 0,
        sums_min: 8_000_000,
        with_open: true,
    };
}

/// The amount that a call adds, and the sum that it observed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sum {
    /// 0 for an observer.
    pub adds: u64,
    /// The sum before the call's own addition, or `None` if the call does not report it.
    pub finds: Option<u64>,
}

/// Hashes a number to a pseudorandom odd number, with the mixing function of Steele, Lea and Flood,
/// "Fast splittable pseudorandom number generators" (2014).
pub(crate) fn scattered(number: u64) -> u64 {
    let number = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let number = (number ^ number >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let number = (number ^ number >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    (number ^ number >> 31) | 1
}

/// Decides the history from this initial state and sum. Returns `None` if it stays undecided.
pub(crate) fn decide<M: Model>(
    model: &M,
    initial: (&M::State, u64),
    history: &[Interval<M::Op>],
    sums: &[Sum],
) -> Option<Monitored> {
    let with = |effort| decide_with(model, initial, history, sums, effort);
    with(Effort::USUAL).or_else(|| {
        let is_short = history.len() <= THOROUGH_CALLS_MAX;
        is_short.then(|| with(Effort::THOROUGH)).flatten()
    })
}

fn decide_with<M: Model>(
    model: &M,
    initial: (&M::State, u64),
    history: &[Interval<M::Op>],
    sums: &[Sum],
    effort: Effort,
) -> Option<Monitored> {
    let (state, total) = initial;
    let start = Way {
        state: state.clone(),
        total,
        placed: Vec::new(),
        open: 0,
        last: NOTHING,
    };
    let observes = |interval: &Interval<M::Op>| model.is_observer(&interval.op);
    let mut events: Vec<(u64, u32, bool)> = Vec::with_capacity(2 * history.len());
    for (call, interval) in (0..).zip(history) {
        events.push((interval.begins, call, false));
        events.extend(interval.ends.map(|ends| (ends, call, true)));
    }
    events.sort_unstable();
    let is_open = |interval: &Interval<M::Op>| interval.ends.is_none();
    Orders {
        model,
        history,
        sums,
        observers: history.iter().map(observes).collect(),
        sums_left: effort
            .sums_min
            .max(effort.sums_per_event.saturating_mul(events.len() as u64)),
        events,
        now: Moment {
            position: 0,
            under_way: Vec::new(),
            open: Vec::new(),
            ways: vec![start],
        },
        checkpoints: Vec::new(),
        trouble: Trouble::default(),
        trail: Vec::new(),
        exact: effort.with_open || !history.iter().any(is_open),
        effort,
    }
    .find()
}

/// The end of the trail.
const NOTHING: u32 = u32::MAX;

/// A configuration: one way to linearize the calls so far.
#[derive(Debug, Clone)]
struct Way<S> {
    state: S,
    total: u64,
    /// The pending and open calls that are placed, sorted.
    placed: Vec<u32>,
    /// The number of open calls that are placed.
    open: u32,
    /// The trail index of the last placed call.
    last: u32,
}

impl<S> Way<S> {
    fn has(&self, call: u32) -> bool {
        self.placed.binary_search(&call).is_ok()
    }

    fn forget(&mut self, call: u32) {
        if let Ok(at) = self.placed.binary_search(&call) {
            self.placed.remove(at);
        }
    }
}

/// The state of the search between two events.
#[derive(Debug, Clone)]
struct Moment<S> {
    position: usize,
    /// The pending calls that will return, in invocation order.
    under_way: Vec<u32>,
    /// The open updates that some configuration has not placed, in invocation order.
    open: Vec<u32>,
    ways: Vec<Way<S>>,
}

/// The furthest event that no configuration survived.
#[derive(Debug, Default)]
struct Trouble {
    position: usize,
    attempts: u32,
    /// The calls that could not be placed, there or earlier.
    calls: FxHashSet<u32>,
}

struct Orders<'a, M: Model> {
    model: &'a M,
    history: &'a [Interval<M::Op>],
    sums: &'a [Sum],
    observers: Vec<bool>,
    /// The time, the call, and whether it ends.
    events: Vec<(u64, u32, bool)>,
    now: Moment<M::State>,
    checkpoints: Vec<Moment<M::State>>,
    trouble: Trouble,
    /// The placed calls, each with the trail index of its predecessor.
    trail: Vec<(u32, u32)>,
    sums_left: u64,
    /// Whether the search has been exhaustive so far.
    exact: bool,
    effort: Effort,
}

impl<M: Model> Orders<'_, M> {
    fn find(mut self) -> Option<Monitored> {
        while let Some(&(_, call, ends)) = self.events.get(self.now.position) {
            self.save();
            let goes_on = match ends {
                true => self.end(call)?,
                false => self.begin(call),
            };
            match goes_on {
                true => self.now.position += 1,
                false if self.exact => return Some(Monitored::ViolatedAt(call as usize)),
                false => self.go_back(call)?,
            }
        }
        let mut last = self.now.ways.first()?.last;
        let mut order = Vec::new();
        while let Some(&(call, before)) = self.trail.get(last as usize) {
            order.push(call as usize);
            last = before;
        }
        order.reverse();
        Some(Monitored::Ordered(order))
    }

    fn save(&mut self) {
        let last = self.checkpoints.last();
        let next = last.map_or(0, |last| last.position + CHECKPOINT_EVENTS);
        if self.now.position < next {
            return;
        }
        // Stop tracking open updates that every configuration has placed.
        let Moment { open, ways, .. } = &mut self.now;
        open.retain(|&call| {
            let everywhere = ways.iter().all(|way| way.has(call));
            if everywhere {
                ways.iter_mut().for_each(|way| way.forget(call));
            }
            !everywhere
        });
        self.checkpoints.push(self.now.clone());
    }

    /// Backtracks to a checkpoint before `call` began, and further after repeated failures.
    fn go_back(&mut self, call: u32) -> Option<()> {
        let trouble = &mut self.trouble;
        if self.now.position > trouble.position {
            (trouble.position, trouble.attempts) = (self.now.position, 0);
        }
        trouble.attempts += 1;
        if trouble.attempts > ATTEMPTS_MAX {
            return None;
        }
        trouble.calls.insert(call);
        let begins = self.history[call as usize].begins;
        let events = &self.events;
        let before = self
            .checkpoints
            .partition_point(|before| events[before.position].0 <= begins);
        let further = trouble.attempts.saturating_sub(ATTEMPTS_PLAIN) as usize;
        self.checkpoints
            .truncate(before.saturating_sub(further).max(1));
        self.now = self.checkpoints.last()?.clone();
        Some(())
    }

    fn begin(&mut self, call: u32) -> bool {
        if self.history[call as usize].ends.is_none() {
            if !self.observers[call as usize] {
                self.now.open.push(call);
            }
            return true;
        }
        self.now.under_way.push(call);
        if self.observers[call as usize] {
            let mut ways = std::mem::take(&mut self.now.ways);
            for way in &mut ways {
                self.place(way, call);
            }
            self.now.ways = ways;
        }
        true
    }

    /// Returns whether a configuration survives this call's return, or `None` if out of budget.
    fn end(&mut self, call: u32) -> Option<bool> {
        let mut after: Vec<Way<M::State>> = Vec::new();
        let mut seen: FxHashSet<Vec<u32>> = FxHashSet::default();
        let mut tried: FxHashSet<Vec<u32>> = FxHashSet::default();
        let mut stack = std::mem::take(&mut self.now.ways);
        stack.reverse();
        while let Some(way) = stack.pop() {
            let mut next = way.clone();
            let is_placed = way.has(call);
            if is_placed || self.place(&mut next, call) {
                next.forget(call);
                if seen.insert(next.placed.clone()) {
                    after.push(next);
                }
                if is_placed || self.observers[call as usize] {
                    continue;
                }
            }
            let goes_on = tried.len() < self.effort.tried_max;
            self.exact &= goes_on;
            if goes_on && tried.insert(way.placed.clone()) {
                self.expand(&way, call, &mut stack)?;
            }
        }
        after.sort_by_key(|way| (way.open, way.placed.len()));
        let plain = self.trouble.attempts <= ATTEMPTS_PLAIN;
        let most = match plain {
            true => self.effort.ways_max,
            false => self.effort.ways_more_max,
        };
        self.exact &= after.len() <= most;
        after.truncate(most);
        self.now.under_way.retain(|&other| other != call);
        self.now.ways = after;
        Some(!self.now.ways.is_empty())
    }

    /// Pushes the successors of `way` that place pending updates other than `ending` and then a
    /// read, and those that make `ending` legal. Returns `None` if out of budget.
    fn expand(
        &mut self,
        way: &Way<M::State>,
        ending: u32,
        stack: &mut Vec<Way<M::State>>,
    ) -> Option<()> {
        let left = self.now.under_way.iter().copied();
        let (mut looks, others): (Vec<u32>, Vec<u32>) = left
            .filter(|&call| !way.has(call))
            .partition(|&call| self.sums[call as usize].finds.is_some());
        let mut updates: Vec<u32> = others
            .into_iter()
            .filter(|&call| call != ending && !self.observers[call as usize])
            .collect();
        updates.sort_unstable_by_key(|&call| self.history[call as usize].ends);
        let (open_looks, open): (Vec<u32>, Vec<u32>) = self
            .open_left(way)
            .into_iter()
            .partition(|&call| self.sums[call as usize].finds.is_some());
        looks.extend(open_looks);
        if self.effort.with_open {
            updates.extend(open);
            self.look(way, &looks, &updates, &[], stack)?;
            self.make_room_for(way, ending, &updates, stack);
            return Some(());
        }
        let (hard, easy): (Vec<u32>, Vec<u32>) = looks
            .into_iter()
            .partition(|look| self.trouble.calls.contains(look));
        self.look(way, &easy, &updates, &[], stack)?;
        // Allow any one open update. Later attempts also allow any subset of the latest ones.
        if self.trouble.attempts > 1 {
            let latest = open.len().min(OPEN_LATEST);
            let with = [&updates[..], &open[..latest]].concat();
            self.look(way, &hard, &with, &open[latest..], stack)?;
        } else {
            self.look(way, &hard, &updates, &open, stack)?;
        }
        updates.extend(open);
        self.make_room_for(way, ending, &updates, stack);
        Some(())
    }

    /// Calls `make_room` for `ending` and for each call that failed before, except for reads.
    fn make_room_for(
        &mut self,
        way: &Way<M::State>,
        ending: u32,
        updates: &[u32],
        stack: &mut Vec<Way<M::State>>,
    ) {
        let mut hindered: Vec<u32> = self.now.under_way.clone();
        hindered.retain(|&call| {
            let has_trouble = call == ending || self.trouble.calls.contains(&call);
            has_trouble && self.sums[call as usize].finds.is_none() && !way.has(call)
        });
        for call in hindered {
            self.make_room(way, call, ending, updates, stack);
        }
    }

    /// Pushes the successors that place a subset of `updates`, at most one of `additional`, and
    /// then one of `looks`. Returns `None` if out of budget.
    fn look(
        &mut self,
        way: &Way<M::State>,
        looks: &[u32],
        updates: &[u32],
        additional: &[u32],
        stack: &mut Vec<Way<M::State>>,
    ) -> Option<()> {
        if looks.is_empty() {
            return Some(());
        }
        let ops: Vec<&M::Op> = updates
            .iter()
            .map(|&call| &self.history[call as usize].op)
            .collect();
        let are_equal = |one: usize, other: usize| ops[one] == ops[other];
        let missing = Missing::new(&self.adds(updates), are_equal, self.effort.tables);
        self.sums_left = self.sums_left.checked_sub(missing.sums())?;
        for &look in looks.iter().rev() {
            let wanted = self.sums[look as usize].finds.unwrap_or_default();
            let wanted = wanted.wrapping_sub(way.total);
            let found = missing.find(wanted, self.adds(additional).into_iter());
            self.sums_left = self.sums_left.checked_sub(found.tried)?;
            self.exact &= missing.complete && !found.truncated;
            for choice in found.choices.into_iter().rev() {
                let mut chosen: Vec<u32> = choice.numbers().map(|at| updates[at]).collect();
                chosen.extend(choice.additional.map(|at| additional[at]));
                let mut next = way.clone();
                if self.place_all(&mut next, chosen)
                    && (next.has(look) || self.place(&mut next, look))
                {
                    stack.push(next);
                }
            }
        }
        Some(())
    }

    /// Pushes successors for a blocked call. If the call is legal now, places it, unless it is
    /// `ending`. Otherwise places one or two of `updates` that make it legal.
    fn make_room(
        &mut self,
        way: &Way<M::State>,
        call: u32,
        ending: u32,
        updates: &[u32],
        stack: &mut Vec<Way<M::State>>,
    ) {
        let with = |this: &mut Self, way: &Way<M::State>, update: u32| {
            let mut next = way.clone();
            (!next.has(update) && this.place(&mut next, update)).then_some(next)
        };
        if let Some(next) = with(self, way, call) {
            stack.extend((call != ending).then_some(next));
            return;
        }
        let updates = updates.iter().copied();
        let updates = updates.filter(|&update| update != call && update != ending);
        let mut firsts = Vec::new();
        for update in updates.clone() {
            firsts.extend(with(self, way, update));
        }
        let happens =
            |this: &mut Self, way: &Way<M::State>| way.has(call) || with(this, way, call).is_some();
        let mut found = Vec::new();
        for first in &firsts {
            if happens(self, first) {
                found.push(first.clone());
            }
        }
        if found.is_empty() {
            for first in &firsts {
                for update in updates.clone() {
                    let second = with(self, first, update);
                    found.extend(second.filter(|second| happens(self, second)));
                }
            }
        }
        stack.extend(found);
    }

    /// Returns the open updates that this configuration may still need, latest first.
    fn open_left(&self, way: &Way<M::State>) -> Vec<u32> {
        let most = match self.trouble.attempts <= ATTEMPTS_PLAIN {
            _ if self.effort.with_open => usize::MAX,
            true => OPEN_LATEST,
            false => OPEN_MAX,
        };
        let open = self.now.open.iter().rev().copied();
        open.filter(|&call| !way.has(call)).take(most).collect()
    }

    fn adds(&self, calls: &[u32]) -> Vec<u64> {
        calls
            .iter()
            .map(|&call| self.sums[call as usize].adds)
            .collect()
    }

    /// Places all `calls` in a legal order. Returns `false` if it finds none.
    fn place_all(&mut self, way: &mut Way<M::State>, mut calls: Vec<u32>) -> bool {
        while !calls.is_empty() {
            let Some(at) = calls.iter().position(|&call| self.place(way, call)) else {
                return false;
            };
            calls.remove(at);
        }
        true
    }

    /// Places the call if it is legal, followed by the pending observers that become legal.
    fn place(&mut self, way: &mut Way<M::State>, call: u32) -> bool {
        if !self.place_one(way, call) {
            return false;
        }
        if !self.observers[call as usize] {
            for at in 0..self.now.under_way.len() {
                let other = self.now.under_way[at];
                if self.observers[other as usize] && !way.has(other) {
                    self.place_one(way, other);
                }
            }
        }
        true
    }

    fn place_one(&mut self, way: &mut Way<M::State>, call: u32) -> bool {
        let Sum { adds, finds } = self.sums[call as usize];
        let interval = &self.history[call as usize];
        let (Err(at), true) = (
            way.placed.binary_search(&call),
            finds.is_none_or(|found| found == way.total),
        ) else {
            return false;
        };
        let Some(state) = self.model.step(&way.state, &interval.op) else {
            // The call might be legal after other placements.
            self.exact = false;
            return false;
        };
        way.state = state;
        way.total = way.total.wrapping_add(adds);
        way.open += u32::from(interval.ends.is_none());
        way.placed.insert(at, call);
        self.trail.push((call, way.last));
        way.last = self.trail.len() as u32 - 1;
        true
    }
}

#[cfg(test)]
mod tests;
