//! What the monitors of queues, stacks and priority queues share.
//!
//! A *put* is an enqueue or a push, and a *take* is a dequeue or a pop. An *item* is a put with the
//! take of its value. A monitor judges a list of items: it returns an order or a [`Conflict`].
//!
//! # Time
//!
//! Events are numbered, and *gap* `i` is the period after event `i`. An operation may take effect
//! in any gap between its invocation and its return, and a gap holds any number of operations. The
//! initial elements are put in sequence before the history starts.
//!
//! # Open operations
//!
//! An open operation ends at [`NEVER`], and a missing take also begins then. This is sound because
//! a linearization stays valid when it is cut off after the last completed operation. A value
//! without a completed take needs no open put, and only its earliest open take. A value with a
//! completed take gets no open one.
//!
//! A *taker* is a take with an unknown result. It may never have taken effect, so takers are first
//! ignored. If that fails, every item without a completed take may vanish once the first taker
//! begins. If that fails too, the history is not linearizable. Otherwise takers are assigned to the
//! items that block other operations. A linearization found this way is valid. If none is found,
//! the history stays undecided.

use std::collections::BTreeMap;

use histories::Value;
use rustc_hash::FxHashMap;

use super::{NEVER, violated};
use crate::model::{Interval, Monitored, Moves};

/// The budget for assigning takers: attempts per taker, and total events over all attempts.
const ATTEMPTS_PER_TAKER: usize = 4;
const TOTAL_EVENTS_MAX: usize = 10_000_000;

/// An operation that may take effect in the gaps `begins..ends`.
#[derive(Debug, Clone, Copy)]
pub(super) struct Action {
    pub begins: u64,
    pub ends: u64,
    /// `None` for the put of an initial element, and for a take that is not in the history.
    pub call: Option<usize>,
    /// The ID of the value, if the operation names one.
    pub value: usize,
}

impl Action {
    /// The take of an item that is never taken.
    pub const MISSING: Action = Action {
        begins: NEVER,
        ends: NEVER,
        call: None,
        value: 0,
    };

    pub fn is_open(&self) -> bool {
        self.ends == NEVER
    }
}

/// A put and a take of the same value.
#[derive(Debug, Clone, Copy)]
pub(super) struct Item {
    /// Its index in the list of items.
    pub index: usize,
    pub put: Action,
    pub take: Action,
    /// Whether an open take could replace a completed one.
    pub contested: bool,
    /// If `take` is a taker, the gap before which it is wanted. Otherwise [`NEVER`].
    pub deadline: u64,
}

impl Item {
    /// Returns whether only a taker can remove the item.
    pub fn needs_taker(&self) -> bool {
        self.take.is_open() && !self.contested
    }

    /// Returns the calls that prove that the item is present between its put and its take.
    pub fn evidence(&self) -> impl Iterator<Item = usize> + use<> {
        let take = self.take.call.filter(|_| self.contested);
        self.put.call.into_iter().chain(take)
    }
}

/// The reason why the items have no linearization.
pub(super) struct Conflict {
    /// Calls that contradict each other, or `None` if the monitor may have missed a linearization.
    pub calls: Option<Vec<usize>>,
    /// The items that takers should remove: a deadline and an index for each.
    pub blockers: Vec<(u64, usize)>,
}

/// A linearization, or the reason why there is none.
pub(super) type Judged = Result<Order, Conflict>;

/// The position of an operation within its gap, relative to the takes that find nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    Before,
    Empty,
    After,
}

/// A linearization. Operations with the same gap and phase keep the order in which they are placed.
#[derive(Default)]
pub(super) struct Order(Vec<(u64, Phase, usize)>);

impl Order {
    /// Places the action, unless it has no call or the gap is [`NEVER`].
    pub fn place(&mut self, action: &Action, gap: u64, phase: Phase) {
        let call = action.call.filter(|_| gap != NEVER);
        self.0.extend(call.map(|call| (gap, phase, call)));
    }

    fn verdict(mut self) -> Monitored {
        self.0.sort_by_key(|&(gap, phase, _)| (gap, phase));
        Monitored::Ordered(self.0.into_iter().map(|(.., call)| call).collect())
    }
}

/// The operations on one value.
#[derive(Debug)]
pub(super) struct ValueOps {
    pub value: Value,
    /// The puts, including those of initial elements.
    pub puts: Vec<Action>,
    /// The completed takes.
    pub takes: Vec<Action>,
    /// The earliest open take.
    pub open_take: Option<Action>,
}

impl ValueOps {
    fn needed_puts(&self) -> impl Iterator<Item = &Action> {
        let is_needed = |put: &&Action| !put.is_open() || !self.takes.is_empty();
        self.puts.iter().filter(is_needed)
    }

    fn needed_takes(&self) -> impl Iterator<Item = &Action> {
        let open = self.open_take.iter().filter(|_| self.takes.is_empty());
        self.takes.iter().chain(open)
    }
}

/// The history of a container, grouped by value.
#[derive(Debug, Default)]
pub(super) struct Container {
    pub values: Vec<ValueOps>,
    /// The completed takes that found nothing.
    pub empties: Vec<Action>,
    pub takers: Vec<Action>,
    /// The number of gaps.
    pub gaps: usize,
}

impl Container {
    /// Groups a history. `initial` is oldest first. `moves` gives `None` if a take found nothing.
    pub fn of<Op>(
        initial: &[Value],
        history: &[Interval<Op>],
        moves: impl Fn(&Op) -> Option<Moves>,
    ) -> Self {
        let ends = history.iter().filter_map(|interval| interval.ends);
        let mut times: Vec<u64> = history.iter().map(|it| it.begins).chain(ends).collect();
        times.sort();
        let start = 2 * initial.len();
        // The times are usually 0, 1, 2 and so on already.
        let event = |time: u64| match times.get(time as usize) == Some(&time) {
            true => start as u64 + time,
            false => (start + times.partition_point(|other| *other < time)) as u64,
        };
        let held = (0..).step_by(2).zip(initial);
        let held = held.map(|(at, value)| (Some(Moves::Puts(value.clone())), at, at + 1, None));
        let calls = history.iter().enumerate().map(|(call, interval)| {
            let (begins, ends) = (event(interval.begins), interval.ends.map_or(NEVER, event));
            (moves(&interval.op), begins, ends, Some(call))
        });
        let mut container = Container {
            gaps: start + times.len(),
            ..Container::default()
        };
        let mut ids = FxHashMap::default();
        for (moves, begins, ends, call) in held.chain(calls) {
            let value = match &moves {
                Some(Moves::Puts(value) | Moves::Takes(value)) => container.id(value, &mut ids),
                Some(Moves::TakesAny) | None => 0,
            };
            let action = Action {
                begins,
                ends,
                call,
                value,
            };
            container.add(moves, action);
        }
        container
    }

    fn id(&mut self, value: &Value, ids: &mut FxHashMap<Value, usize>) -> usize {
        *ids.entry(value.clone()).or_insert_with(|| {
            self.values.push(ValueOps {
                value: value.clone(),
                puts: Vec::with_capacity(1),
                takes: Vec::with_capacity(1),
                open_take: None,
            });
            self.values.len() - 1
        })
    }

    fn add(&mut self, moves: Option<Moves>, action: Action) {
        match moves {
            Some(Moves::Puts(_)) => self.values[action.value].puts.push(action),
            Some(Moves::Takes(_)) if action.is_open() => {
                let earliest = &mut self.values[action.value].open_take;
                if earliest.is_none_or(|take| action.begins < take.begins) {
                    *earliest = Some(action);
                }
            }
            Some(Moves::Takes(_)) => self.values[action.value].takes.push(action),
            Some(Moves::TakesAny) => self.takers.push(action),
            None if action.is_open() => {}
            None => self.empties.push(action),
        }
    }

    /// Like [`Container::decide`], for a `judge` that needs each take to match only one put. It
    /// gets no item whose take ends before its put begins.
    pub fn decide_unique(&self, judge: impl Fn(&[Item]) -> Judged) -> Option<Monitored> {
        let repeats =
            |ops: &ValueOps| ops.needed_puts().count() > 1 && ops.needed_takes().count() > 0;
        if self.values.iter().any(repeats) {
            return self.overdrawn();
        }
        let is_early = |item: &&Item| item.take.ends < item.put.begins;
        self.decide(|items| match items.iter().find(is_early) {
            Some(item) => Err(Conflict {
                calls: Some(item.take.call.into_iter().collect()),
                blockers: Vec::new(),
            }),
            None => judge(items),
        })
    }

    /// Decides the history with `judge`, which gets the items in the order of `values`. The puts
    /// and takes of a repeated value are paired arbitrarily.
    pub fn decide(&self, judge: impl Fn(&[Item]) -> Judged) -> Option<Monitored> {
        let overdrawn = self.overdrawn();
        if overdrawn.is_some() || !self.takers.iter().all(Action::is_open) {
            return overdrawn;
        }
        let items = self.items();
        let conflict = match judge(&items) {
            Ok(order) => return Some(order.verdict()),
            Err(conflict) => conflict,
        };
        let Some(first) = self.takers.iter().map(|taker| taker.begins).min() else {
            return conflict.calls.map(violated);
        };
        match judge(&vanishing(items.clone(), first)) {
            Ok(_) => self.assign_takers(items, conflict, judge),
            Err(conflict) => conflict.calls.map(violated),
        }
    }

    /// Blames the takes of a value that was taken more often than put.
    fn overdrawn(&self) -> Option<Monitored> {
        let is_overdrawn = |ops: &&ValueOps| ops.takes.len() > ops.puts.len();
        let takes = &self.values.iter().find(is_overdrawn)?.takes;
        Some(violated(takes.iter().filter_map(|it| it.call).collect()))
    }

    fn items(&self) -> Vec<Item> {
        let mut items = Vec::new();
        for ops in &self.values {
            let mut takes = ops.needed_takes();
            for &put in ops.needed_puts() {
                items.push(Item {
                    index: items.len(),
                    put,
                    take: *takes.next().unwrap_or(&Action::MISSING),
                    contested: ops.open_take.is_some(),
                    deadline: NEVER,
                });
            }
        }
        items
    }

    /// Searches for a linearization in which takers remove the blocking items. Each gets the last
    /// taker that begins in time, because earlier takers are at least as useful to other items.
    fn assign_takers(
        &self,
        mut items: Vec<Item>,
        mut conflict: Conflict,
        judge: impl Fn(&[Item]) -> Judged,
    ) -> Option<Monitored> {
        let takers = self.takers.iter().map(|taker| (taker.begins, *taker));
        let mut takers: BTreeMap<u64, Action> = takers.collect();
        let attempts =
            (ATTEMPTS_PER_TAKER * takers.len()).min(TOTAL_EVENTS_MAX.div_ceil(self.gaps));
        for _ in 0..attempts {
            if conflict.blockers.is_empty() {
                return None;
            }
            for (deadline, index) in conflict.blockers {
                let item = &mut items[index];
                if item.deadline != NEVER {
                    takers.insert(item.take.begins, item.take);
                }
                let (&last, _) = takers.range(..deadline).next_back()?;
                (item.take, item.deadline) = (takers.remove(&last)?, deadline);
            }
            match judge(&items) {
                Ok(order) => return Some(order.verdict()),
                Err(again) => conflict = again,
            }
        }
        None
    }
}

/// Lets every item without a completed take vanish from gap `begins` on.
fn vanishing(mut items: Vec<Item>, begins: u64) -> Vec<Item> {
    for item in &mut items {
        item.contested = true;
        if item.take.is_open() && begins < item.take.begins {
            (item.take.begins, item.take.call) = (begins, None);
        }
    }
    items
}
