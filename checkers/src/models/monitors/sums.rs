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
//! Configurations advance in lockstep. An open update usually takes effect as soon as others do, or
//! never. So the tables hold only the *fresh* ones until a read cannot be placed. The search then
//! backtracks to before that read and includes older ones. This pass cannot prove a violation in a
//! history with open updates. A short undecided history gets a second pass, with all open updates
//! in large tables.

mod missing;

use rustc_hash::FxHashSet;

use crate::model::{Interval, Model, Monitored};
use missing::{SubsetSums, Tables};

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

/// An open update is fresh for this many events for each pending call.
const FRESH_EVENTS_PER_CALL: usize = 8;

/// The limits of one pass.
#[derive(Debug, Clone, Copy)]
struct Effort {
    /// How many configurations are kept: at first, and after several failed attempts.
    configs_max: usize,
    configs_retry_max: usize,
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
        configs_max: 64,
        configs_retry_max: 512,
        tried_max: 256,
        tables: Tables {
            sums_max: 1_500,
            choices_max: 32,
        },
        sums_per_event: 10_000,
        sums_min: 0,
        with_open: false,
    };
    const THOROUGH: Effort = Effort {
        configs_max: 1_024,
        configs_retry_max: 1_024,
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
    is_late: &dyn Fn() -> bool,
) -> Option<Monitored> {
    let with = |effort| decide_with(model, initial, history, sums, effort, is_late);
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
    is_late: &dyn Fn() -> bool,
) -> Option<Monitored> {
    let (state, total) = initial;
    let start = Configuration {
        state: state.clone(),
        total,
        placed: Vec::new(),
        open: 0,
        last: TRAIL_END,
    };
    let observes = |interval: &Interval<M::Op>| model.is_observer(&interval.op);
    let mut events: Vec<(u64, u32, bool)> = Vec::with_capacity(2 * history.len());
    for (call, interval) in (0..).zip(history) {
        events.push((interval.begins, call, false));
        events.extend(interval.ends.map(|ends| (ends, call, true)));
    }
    events.sort_unstable();
    let is_open = |interval: &Interval<M::Op>| interval.ends.is_none();
    Search {
        model,
        history,
        sums,
        observers: history.iter().map(observes).collect(),
        sums_left: effort
            .sums_min
            .max(effort.sums_per_event.saturating_mul(events.len() as u64)),
        events,
        now: Frontier {
            position: 0,
            pending: Vec::new(),
            open: Vec::new(),
            configs: vec![start],
        },
        checkpoints: Vec::new(),
        failure: Failure::default(),
        trail: Vec::new(),
        exact: effort.with_open || !history.iter().any(is_open),
        effort,
    }
    .find(is_late)
}

/// The end of the trail.
const TRAIL_END: u32 = u32::MAX;

/// A configuration: one way to linearize the calls so far.
#[derive(Debug, Clone)]
struct Configuration<S> {
    state: S,
    total: u64,
    /// The pending and open calls that are placed, sorted.
    placed: Vec<u32>,
    /// The number of open calls that are placed.
    open: u32,
    /// The trail index of the last placed call.
    last: u32,
}

impl<S> Configuration<S> {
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
struct Frontier<S> {
    position: usize,
    /// The pending calls that will return, in invocation order.
    pending: Vec<u32>,
    /// The open updates that some configuration has not placed, in invocation order.
    open: Vec<u32>,
    configs: Vec<Configuration<S>>,
}

/// The furthest event that no configuration survived.
#[derive(Debug, Default)]
struct Failure {
    position: usize,
    attempts: u32,
    /// The calls that could not be placed, there or earlier.
    calls: FxHashSet<u32>,
}

struct Search<'a, M: Model> {
    model: &'a M,
    history: &'a [Interval<M::Op>],
    sums: &'a [Sum],
    observers: Vec<bool>,
    /// The time, the call, and whether it ends.
    events: Vec<(u64, u32, bool)>,
    now: Frontier<M::State>,
    checkpoints: Vec<Frontier<M::State>>,
    failure: Failure,
    /// The placed calls, each with the trail index of its predecessor.
    trail: Vec<(u32, u32)>,
    sums_left: u64,
    /// Whether the search has been exhaustive so far.
    exact: bool,
    effort: Effort,
}

impl<M: Model> Search<'_, M> {
    fn find(mut self, is_late: &dyn Fn() -> bool) -> Option<Monitored> {
        while let Some(&(_, call, ends)) = self.events.get(self.now.position) {
            self.save();
            let can_continue = match ends {
                true if is_late() => return None,
                true => self.end(call)?,
                false => self.begin(call),
            };
            match can_continue {
                true => self.now.position += 1,
                false if self.exact => return Some(Monitored::ViolatedAt(call as usize)),
                false => self.backtrack(call)?,
            }
        }
        let mut last = self.now.configs.first()?.last;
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
        // Stop tracking open updates that every configuration has placed, or that are too old.
        let Frontier { open, configs, .. } = &mut self.now;
        let oldest = open.iter().rev().nth(OPEN_MAX).copied();
        let oldest = oldest.filter(|_| !self.effort.with_open);
        let begins = |call: u32| self.history[call as usize].begins;
        open.retain(|&call| {
            let is_over = Some(begins(call)) <= oldest.map(begins)
                || configs.iter().all(|config| config.has(call));
            if is_over {
                configs.iter_mut().for_each(|config| config.forget(call));
            }
            !is_over
        });
        self.checkpoints.push(self.now.clone());
    }

    /// Backtracks to a checkpoint before `call` began, and further after repeated failures.
    fn backtrack(&mut self, call: u32) -> Option<()> {
        let failure = &mut self.failure;
        if self.now.position > failure.position {
            (failure.position, failure.attempts) = (self.now.position, 0);
        }
        failure.attempts += 1;
        if failure.attempts > ATTEMPTS_MAX {
            return None;
        }
        failure.calls.insert(call);
        let begins = self.history[call as usize].begins;
        let events = &self.events;
        let before = self
            .checkpoints
            .partition_point(|before| events[before.position].0 <= begins);
        let further = failure.attempts.saturating_sub(ATTEMPTS_PLAIN) as usize;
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
        self.now.pending.push(call);
        if self.observers[call as usize] {
            let mut configs = std::mem::take(&mut self.now.configs);
            for config in &mut configs {
                self.place(config, call);
            }
            self.now.configs = configs;
        }
        true
    }

    /// Returns whether a configuration survives this call's return, or `None` if out of budget.
    fn end(&mut self, call: u32) -> Option<bool> {
        let mut after: Vec<Configuration<M::State>> = Vec::new();
        let mut seen: FxHashSet<Vec<u32>> = FxHashSet::default();
        let mut tried: FxHashSet<Vec<u32>> = FxHashSet::default();
        let mut stack = std::mem::take(&mut self.now.configs);
        stack.reverse();
        while let Some(config) = stack.pop() {
            let mut next = config.clone();
            let is_placed = config.has(call);
            if is_placed || self.place(&mut next, call) {
                next.forget(call);
                if seen.insert(next.placed.clone()) {
                    after.push(next);
                }
                if is_placed || self.observers[call as usize] {
                    continue;
                }
            }
            let can_continue = tried.len() < self.effort.tried_max;
            self.exact &= can_continue;
            if can_continue && tried.insert(config.placed.clone()) {
                self.expand(&config, call, &mut stack)?;
            }
        }
        after.sort_by_key(|config| (config.open, config.placed.len()));
        if !self.effort.with_open && !self.now.open.is_empty() {
            // Those that reach one sum with different open updates would stay apart for ever.
            let mut seen = FxHashSet::default();
            after.retain(|config| {
                let mut placed = config.placed.clone();
                placed.retain(|&call| self.history[call as usize].ends.is_some());
                seen.insert((config.total, placed))
            });
        }
        let most = match self.is_hard() {
            false => self.effort.configs_max,
            true => self.effort.configs_retry_max,
        };
        self.exact &= after.len() <= most;
        after.truncate(most);
        self.now.pending.retain(|&other| other != call);
        self.now.configs = after;
        Some(!self.now.configs.is_empty())
    }

    /// Pushes the successors of `config` that place pending updates other than `ending` and then a
    /// read, and those that make `ending` legal. Returns `None` if out of budget.
    fn expand(
        &mut self,
        config: &Configuration<M::State>,
        ending: u32,
        stack: &mut Vec<Configuration<M::State>>,
    ) -> Option<()> {
        let left = self.now.pending.iter().copied();
        let (mut reads, others): (Vec<u32>, Vec<u32>) = left
            .filter(|&call| !config.has(call))
            .partition(|&call| self.sums[call as usize].finds.is_some());
        let mut updates: Vec<u32> = others
            .into_iter()
            .filter(|&call| call != ending && !self.observers[call as usize])
            .collect();
        updates.sort_unstable_by_key(|&call| self.history[call as usize].ends);
        let (open_reads, mut open): (Vec<u32>, Vec<u32>) = self
            .open_left(config)
            .into_iter()
            .partition(|&call| self.sums[call as usize].finds.is_some());
        reads.extend(open_reads);
        if self.effort.with_open {
            updates.extend(open);
            self.expand_reads(config, &reads, &updates, &[], stack)?;
            self.unblock_calls(config, ending, &updates, stack);
            return Some(());
        }
        let fresh_events = FRESH_EVENTS_PER_CALL * self.now.pending.len();
        let (since, ..) = self.events[self.now.position.saturating_sub(fresh_events)];
        let fresh = open.partition_point(|&call| since <= self.history[call as usize].begins);
        updates.extend(open.drain(..fresh));
        if !self.is_retry() {
            open.clear();
        }
        let (hard, easy): (Vec<u32>, Vec<u32>) = reads
            .into_iter()
            .partition(|read| self.failure.calls.contains(read));
        self.expand_reads(config, &easy, &updates, &[], stack)?;
        // Allow any one open update. Later attempts also allow any subset of the latest ones.
        if self.failure.attempts > 1 {
            let latest = open.len().min(OPEN_LATEST);
            let with = [&updates[..], &open[..latest]].concat();
            self.expand_reads(config, &hard, &with, &open[latest..], stack)?;
        } else {
            self.expand_reads(config, &hard, &updates, &open, stack)?;
        }
        updates.extend(open);
        self.unblock_calls(config, ending, &updates, stack);
        Some(())
    }

    /// Returns whether the search has failed here or further on.
    fn is_retry(&self) -> bool {
        self.failure.attempts > 0 && self.now.position <= self.failure.position
    }

    /// Returns whether the larger limits apply.
    fn is_hard(&self) -> bool {
        self.failure.attempts > ATTEMPTS_PLAIN && self.is_retry()
    }

    /// Calls `unblock` for `ending` and for each call that failed before, except for reads.
    fn unblock_calls(
        &mut self,
        config: &Configuration<M::State>,
        ending: u32,
        updates: &[u32],
        stack: &mut Vec<Configuration<M::State>>,
    ) {
        let mut blocked: Vec<u32> = self.now.pending.clone();
        blocked.retain(|&call| {
            let has_failed = call == ending || self.failure.calls.contains(&call);
            has_failed && self.sums[call as usize].finds.is_none() && !config.has(call)
        });
        for call in blocked {
            self.unblock(config, call, ending, updates, stack);
        }
    }

    /// Pushes the successors that place a subset of `updates`, at most one of `additional`, and
    /// then one of `reads`. Returns `None` if out of budget.
    fn expand_reads(
        &mut self,
        config: &Configuration<M::State>,
        reads: &[u32],
        updates: &[u32],
        additional: &[u32],
        stack: &mut Vec<Configuration<M::State>>,
    ) -> Option<()> {
        if reads.is_empty() {
            return Some(());
        }
        let ops: Vec<&M::Op> = updates
            .iter()
            .map(|&call| &self.history[call as usize].op)
            .collect();
        let are_equal = |one: usize, other: usize| ops[one] == ops[other];
        let missing = SubsetSums::new(&self.adds(updates), are_equal, self.effort.tables);
        self.sums_left = self.sums_left.checked_sub(missing.sums())?;
        for &read in reads.iter().rev() {
            let wanted = self.sums[read as usize].finds.unwrap_or_default();
            let wanted = wanted.wrapping_sub(config.total);
            let found = missing.find(wanted, self.adds(additional).into_iter());
            self.sums_left = self.sums_left.checked_sub(found.tried)?;
            self.exact &= missing.complete && !found.truncated;
            for choice in found.choices.into_iter().rev() {
                let mut chosen: Vec<u32> = choice.numbers().map(|at| updates[at]).collect();
                chosen.extend(choice.additional.map(|at| additional[at]));
                let mut next = config.clone();
                if self.place_all(&mut next, chosen)
                    && (next.has(read) || self.place(&mut next, read))
                {
                    stack.push(next);
                }
            }
        }
        Some(())
    }

    /// Pushes successors for a blocked call. If the call is legal now, places it, unless it is
    /// `ending`. Otherwise places one or two of `updates` that make it legal.
    fn unblock(
        &mut self,
        config: &Configuration<M::State>,
        call: u32,
        ending: u32,
        updates: &[u32],
        stack: &mut Vec<Configuration<M::State>>,
    ) {
        let with = |this: &mut Self, config: &Configuration<M::State>, update: u32| {
            let mut next = config.clone();
            (!next.has(update) && this.place(&mut next, update)).then_some(next)
        };
        if let Some(next) = with(self, config, call) {
            stack.extend((call != ending).then_some(next));
            return;
        }
        let updates = updates.iter().copied();
        let updates = updates.filter(|&update| update != call && update != ending);
        let mut firsts = Vec::new();
        for update in updates.clone() {
            firsts.extend(with(self, config, update));
        }
        let happens = |this: &mut Self, config: &Configuration<M::State>| {
            config.has(call) || with(this, config, call).is_some()
        };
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
    fn open_left(&self, config: &Configuration<M::State>) -> Vec<u32> {
        let most = match self.is_hard() {
            _ if self.effort.with_open => usize::MAX,
            false => OPEN_LATEST,
            true => OPEN_MAX,
        };
        let open = self.now.open.iter().rev().copied();
        open.filter(|&call| !config.has(call)).take(most).collect()
    }

    fn adds(&self, calls: &[u32]) -> Vec<u64> {
        calls
            .iter()
            .map(|&call| self.sums[call as usize].adds)
            .collect()
    }

    /// Places all `calls` in a legal order. Returns `false` if it finds none.
    fn place_all(&mut self, config: &mut Configuration<M::State>, mut calls: Vec<u32>) -> bool {
        while !calls.is_empty() {
            let Some(at) = calls.iter().position(|&call| self.place(config, call)) else {
                return false;
            };
            calls.remove(at);
        }
        true
    }

    /// Places the call if it is legal, followed by the pending observers that become legal.
    fn place(&mut self, config: &mut Configuration<M::State>, call: u32) -> bool {
        if !self.place_one(config, call) {
            return false;
        }
        if !self.observers[call as usize] {
            for at in 0..self.now.pending.len() {
                let other = self.now.pending[at];
                if self.observers[other as usize] && !config.has(other) {
                    self.place_one(config, other);
                }
            }
        }
        true
    }

    fn place_one(&mut self, config: &mut Configuration<M::State>, call: u32) -> bool {
        let Sum { adds, finds } = self.sums[call as usize];
        let interval = &self.history[call as usize];
        let (Err(at), true) = (
            config.placed.binary_search(&call),
            finds.is_none_or(|found| found == config.total),
        ) else {
            return false;
        };
        let Some(state) = self.model.step(&config.state, &interval.op) else {
            // The call might be legal after other placements.
            self.exact = false;
            return false;
        };
        config.state = state;
        config.total = config.total.wrapping_add(adds);
        config.open += u32::from(interval.ends.is_none());
        config.placed.insert(at, call);
        self.trail.push((call, config.last));
        config.last = self.trail.len() as u32 - 1;
        true
    }
}

#[cfg(test)]
mod tests;
