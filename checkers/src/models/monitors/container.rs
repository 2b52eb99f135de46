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
//! A *taker* is a take with an unknown result. It may never have taken effect. An item without a
//! known take has a *deadline* if it would block another operation: a taker must remove it before.
//! Takers never end, so they go to the items in the order of these deadlines. A conflict reveals
//! earlier deadlines, and the takers are assigned again. A linearization found this way is valid.
//!
//! The history is not linearizable if the first deadlines need more takers than have begun, or if it
//! has a conflict even when every item without a completed take may vanish once the first taker
//! begins. Otherwise it stays undecided.

use std::collections::BTreeSet;

use histories::Value;
use rustc_hash::FxHashMap;

use super::{NEVER, sorted, violated};
use crate::model::{Interval, Monitored, Moves};

/// How often takers are assigned. A short history gets more rounds, up to this many events in all.
const ROUNDS_MIN: usize = 16;
const TOTAL_EVENTS_MAX: usize = 10_000_000;
/// How many conflicts one round collects.
const CONFLICTS_MAX: usize = 4_096;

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
    pub(crate) const MISSING: Action = Action {
        begins: NEVER,
        ends: NEVER,
        call: None,
        value: 0,
    };

    pub(crate) fn is_open(&self) -> bool {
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
    /// Whether the value has other items.
    pub is_repeated: bool,
    /// The gap before which a taker must remove it, or [`NEVER`].
    pub deadline: u64,
}

impl Item {
    /// Returns whether only a taker can remove the item.
    pub(crate) fn needs_taker(&self) -> bool {
        self.take.is_open() && !self.contested
    }

    /// Returns the calls that prove that the item is present between its put and its take.
    pub(crate) fn evidence(&self) -> impl Iterator<Item = usize> + use<> {
        let take = self.take.call.filter(|_| self.contested);
        self.put.call.into_iter().chain(take)
    }
}

/// The reason why the items have no linearization.
pub(super) struct Conflict {
    /// Calls that contradict each other, or `None` if the monitor may have missed a linearization.
    pub calls: Option<Vec<usize>>,
    pub blockers: Deadlines,
}

/// The items that takers must remove: a deadline and an index for each.
pub(super) type Deadlines = Vec<(u64, usize)>;

/// The conflicts of one round. Finding them one at a time would take a round for each taker.
#[derive(Default)]
pub(super) struct Conflicts {
    first: Option<Conflict>,
    count: usize,
}

impl Conflicts {
    /// Records a conflict. Fails with all of them if takers cannot help, or if there are enough.
    pub(crate) fn add(&mut self, conflict: Conflict) -> Result<(), Conflict> {
        self.count += 1;
        let is_last = conflict.blockers.is_empty() || self.count >= CONFLICTS_MAX;
        match &mut self.first {
            None => self.first = Some(conflict),
            Some(first) => first.blockers.extend(conflict.blockers),
        }
        self.first.take_if(|_| is_last).map_or(Ok(()), Err)
    }

    /// Returns whether there is none so far. Only the calls of the first conflict are kept.
    pub(crate) fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Fails with all conflicts, if there are any.
    pub(crate) fn finish(self) -> Result<(), Conflict> {
        self.first.map_or(Ok(()), Err)
    }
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
    pub(crate) fn place(&mut self, action: &Action, gap: u64, phase: Phase) {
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

    /// Returns the needed puts, first those that the completed takes most likely took: each the
    /// latest that began in time. The others are left to takers.
    fn puts_by_take(&self) -> Vec<&Action> {
        let mut puts = sorted(self.needed_puts(), |put| put.begins)
            .into_iter()
            .peekable();
        let (mut taken, mut held) = (Vec::new(), Vec::new());
        for take in sorted(&self.takes, |take| take.ends) {
            held.extend(std::iter::from_fn(|| {
                puts.next_if(|it| it.begins < take.ends)
            }));
            taken.extend(held.pop());
        }
        taken.into_iter().chain(held).chain(puts).collect()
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
    pub(crate) fn of<Op>(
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
    pub(crate) fn decide_unique(
        &self,
        deadlines: impl FnOnce(&[Item]) -> Deadlines,
        judge: impl Fn(&[Item]) -> Judged,
    ) -> Option<Monitored> {
        let repeats =
            |ops: &ValueOps| ops.needed_puts().count() > 1 && ops.needed_takes().count() > 0;
        if self.values.iter().any(repeats) {
            return self.overdrawn();
        }
        let is_early = |item: &&Item| item.take.ends < item.put.begins;
        self.decide(deadlines, |items| match items.iter().find(is_early) {
            Some(item) => Err(Conflict {
                calls: Some(item.take.call.into_iter().collect()),
                blockers: Vec::new(),
            }),
            None => judge(items),
        })
    }

    /// Decides the history with `judge`, which gets the items in the order of `values`. The puts
    /// and takes of a repeated value are paired by a guess.
    ///
    /// `deadlines` gives the first ones. Those of items that are not repeated must hold in every
    /// linearization.
    pub(crate) fn decide(
        &self,
        deadlines: impl FnOnce(&[Item]) -> Deadlines,
        judge: impl Fn(&[Item]) -> Judged,
    ) -> Option<Monitored> {
        let overdrawn = self.overdrawn();
        if overdrawn.is_some() || !self.takers.iter().all(Action::is_open) {
            return overdrawn;
        }
        let mut items = self.items();
        let takers = sorted(self.takers.iter().copied(), |taker| taker.begins);
        let Some(first) = takers.first() else {
            return match judge(&items) {
                Ok(order) => Some(order.verdict()),
                Err(conflict) => conflict.calls.map(violated),
            };
        };
        let first_deadlines = deadlines(&items);
        tighten(&mut items, first_deadlines);
        let mut conflict = match judge(&with_takers(items.clone(), &takers)) {
            Ok(order) => return Some(order.verdict()),
            Err(conflict) => conflict,
        };
        if let Err(conflict) = judge(&vanishing(self.items(), first.begins)) {
            return conflict.calls.map(violated);
        }
        if lacks_takers(&items, &takers) {
            return Some(violated(self.completed().collect()));
        }
        for _ in 0..ROUNDS_MIN.max(TOTAL_EVENTS_MAX / self.gaps) {
            tighten(&mut items, conflict.blockers).then_some(())?;
            match judge(&with_takers(items.clone(), &takers)) {
                Ok(order) => return Some(order.verdict()),
                Err(again) => conflict = again,
            }
        }
        None
    }

    /// Returns all completed calls.
    fn completed(&self) -> impl Iterator<Item = usize> {
        let named = self.values.iter().flat_map(|ops| [&ops.puts, &ops.takes]);
        let all = named.flatten().chain(&self.empties);
        all.filter(|it| !it.is_open()).filter_map(|it| it.call)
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
            let is_repeated = ops.needed_puts().nth(1).is_some();
            let mut add = |put: &Action| {
                items.push(Item {
                    index: items.len(),
                    put: *put,
                    take: *takes.next().unwrap_or(&Action::MISSING),
                    contested: ops.open_take.is_some(),
                    is_repeated,
                    deadline: NEVER,
                });
            };
            match is_repeated {
                true => ops.puts_by_take().into_iter().for_each(&mut add),
                false => ops.needed_puts().for_each(&mut add),
            }
        }
        items
    }
}

/// Moves the deadlines of items forward. Returns whether any has changed.
fn tighten(items: &mut [Item], deadlines: Deadlines) -> bool {
    let mut has_changed = false;
    for (deadline, index) in deadlines {
        has_changed |= deadline < items[index].deadline;
        items[index].deadline = deadline.min(items[index].deadline);
    }
    has_changed
}

/// Gives each item with a deadline the earliest taker that is left, if that begins in time.
fn with_takers(mut items: Vec<Item>, takers: &[Action]) -> Vec<Item> {
    let mut takers = takers.iter().peekable();
    let due = items.iter_mut().filter(|item| item.deadline != NEVER);
    for item in sorted(due, |item| item.deadline) {
        match takers.next_if(|taker| taker.begins < item.deadline) {
            Some(taker) => item.take = *taker,
            None => item.deadline = NEVER,
        }
    }
    items
}

/// Returns whether, at some time, more items must be gone than takers have begun.
fn lacks_takers(items: &[Item], takers: &[Action]) -> bool {
    let due = items
        .iter()
        .filter(|it| it.deadline != NEVER && !it.is_repeated);
    let deadlines = sorted(due.map(|item| item.deadline), |deadline| *deadline);
    let mut takers = takers.iter();
    let is_missed = |deadline| takers.next().is_none_or(|taker| deadline <= taker.begins);
    deadlines.into_iter().any(is_missed)
}

/// Returns the items without a take that others pass, by the time that this is over.
///
/// A *pass* is a span with a rank. It passes every item of a lower `rank` that was put before the
/// span began, which must then be gone before the span ends.
pub(super) fn passed(
    items: &[Item],
    rank: impl Fn(&Item) -> usize,
    passes: impl Iterator<Item = (u64, u64, usize)>,
) -> Deadlines {
    let staying = items.iter().filter(|item| item.needs_taker());
    let mut staying = sorted(staying, |item| item.put.ends).into_iter().peekable();
    let (mut present, mut deadlines) = (BTreeSet::new(), Vec::new());
    for (begins, ends, above) in sorted(passes, |(_, ends, _)| *ends) {
        while let Some(item) = staying.next_if(|item| item.put.ends <= begins) {
            present.insert((rank(item), item.put.ends, item.index));
        }
        let lower = present.range(..(above, 0, 0)).filter(|it| it.1 <= begins);
        for gone in lower.copied().collect::<Vec<_>>() {
            present.remove(&gone);
            deadlines.push((ends, gone.2));
        }
    }
    deadlines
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
