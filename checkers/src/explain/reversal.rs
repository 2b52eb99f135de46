//! Recognizes, for any model, a core that would be linearizable if two operations were swapped,
//! or if an observation had come earlier.

use histories::{Operations, Outcome, Value};

use super::pattern::Pattern;
use super::reasons::{Explainer, NamedAnomaly};
use super::shrink::{CHECK_NODES_MIN, READABLE_MAX};
use super::weaken::{Weaken, decide_without_search};
use crate::limits::Budget;
use crate::normalise::Part;
use crate::search::{Decision, Problem};
use crate::subject::Subject;
use crate::{Model, oracle};

/// In larger cores no calls are swapped.
const CALLS_MAX: usize = 12;
/// The oracle's budget for each pair.
const NODES_MAX: u64 = 5_000;
/// How many operations to search backward for an old state.
const EARLIER_MAX: usize = 10_000;
/// How many moments an observation is moved back, unless it is moved to the start.
const BACK_MOMENTS: [usize; 2] = [256, 2_048];
/// The time for each window, without and with the general search.
const MONITOR_TIME_MS: u64 = 200;
const SEARCH_TIME_MS: u64 = 400;
/// How far the window reaches past the core. What follows tells which observer was wrong.
const AFTER_MOMENTS: usize = 64;
/// How many calls are considered for the start of the window.
const PINS_MAX: usize = 32;
/// Open calls invoked this many operations before the window are assumed to have no effect in it.
const OPEN_AGE_MAX: u32 = 1_000;

impl<M: Model> Explainer<'_, '_, M> {
    /// Reports a stale read if the later operation is an observer, and a reversed order otherwise.
    pub(super) fn explain_reversal(&self, operations: &Operations<'_>) -> Option<NamedAnomaly> {
        let last = self.core.moments.last()?.call as usize;
        // In a long chain of calls, the last is no more suspect than any other.
        let is_short = self.bounded().count() <= READABLE_MAX;
        // Otherwise an order of the core may pass through states that never existed.
        let is_exact = self.starts_from_initial() && !self.sets_bound(last);
        let is_stale = |&(first, second): &(usize, usize)| {
            self.observation(second).is_some_and(|op| match is_exact {
                true => self.fits_reversed(first, second),
                false => {
                    is_short && second == last && self.was_possible(&op, second, first, operations)
                }
            })
        };
        if let Some((first, second)) = self.ordered().filter(is_stale).last() {
            let (late, earlier) = (self.named(second), self.named_before(first, second)?);
            let why = format!("{late} shows a state older than {earlier}");
            return Some((Pattern::StaleRead, why));
        }
        let is_old = |call| {
            let op = self.observation(call);
            op.is_some_and(|op| self.was_possible(&op, call, 0, operations))
        };
        if self.core.calls.len() == 2 && !self.starts_from_initial() && (0..2).all(is_old) {
            let (one, other) = (self.named(0), self.named(1));
            let why = format!(
                "{one} or {other} shows an old state: nothing can have turned one into the other"
            );
            return Some((Pattern::StaleRead, why));
        }
        if self.sets_bound(last) {
            return None;
        }
        let mut updates = self
            .ordered()
            .filter(|&(_, second)| self.observation(second).is_none());
        let (first, second) = updates.find(|&(first, second)| self.fits_reversed(first, second))?;
        let why = format!(
            "the results would fit if {} had come before {}",
            self.named(second),
            self.named_before(first, second)?
        );
        Some((Pattern::OrderReversed, why))
    }

    /// Reports a stale read if the recorded history around the core is linearizable once one of
    /// its observers ends where it began. That may be any of them: the last can be right.
    pub(super) fn explain_late_observation(
        &self,
        operations: &Operations<'_>,
        subject: &Subject<M::Op>,
        budget: &Budget,
    ) -> Option<NamedAnomaly> {
        let source = |call: usize| self.core.calls[call].source;
        let observers = self.bounded().filter(|&it| self.observation(it).is_some());
        let observers: Vec<usize> = observers.collect();
        let budget = budget.with_nodes(CHECK_NODES_MIN);
        let first = source(*observers.first()?);
        let last = source(self.core.moments.last()?.call as usize);
        let model = self.core.model;
        let whole = subject.part(model, operations).problem(model, false);
        let begins = whole.begin_of(whole.call_of(first)?);
        let end = whole.return_of(whole.call_of(last)?) as usize + AFTER_MOMENTS;
        // The shorter the pin, the fewer updates may or may not have come before it.
        let length = |(pin, _): &(u32, _)| whole.return_of(*pin) as usize - whole.begin_of(*pin);
        let prefix = whole.weakened(end, |_| true);
        let [short, long] = BACK_MOMENTS.map(|back| {
            // A pin gives the window a start state that did exist.
            let pins = whole.pins(begins.saturating_sub(back)).take(PINS_MAX);
            let (pin, start) = pins.min_by_key(length)?;
            Some(whole.pinned_at(pin, start, end, |_| true))
        });
        // A monitor does best far from the open updates around a pin. A search needs few calls.
        let attempts = [
            (&None, false),
            (&long, false),
            (&short, true),
            (&long, true),
        ];
        let late = attempts.into_iter().find_map(|(window, may_search)| {
            let window = window.as_ref().unwrap_or(&prefix);
            let budget = budget.within_ms(if may_search {
                SEARCH_TIME_MS
            } else {
                MONITOR_TIME_MS
            });
            let fits = |call| {
                let moved = moved_back(window, source(call), subject.key());
                match may_search {
                    true => moved.decide(&budget) == Decision::Linearizable,
                    false => decide_without_search(&moved, &budget) == Some(Decision::Linearizable),
                }
            };
            let mut latest_first = observers.iter().rev();
            latest_first.find(|&&it| budget.check().is_ok() && fits(it))
        })?;
        let why = format!(
            "{} shows a state that was gone when it began: the operations around it fit if it \
             is moved back",
            self.named(*late)
        );
        Some((Pattern::StaleRead, why))
    }

    /// Returns the recorded operation if it is an observer. The core may hold only a projection.
    pub(super) fn observation(&self, call: usize) -> Option<M::Op> {
        let op = self.core.model.parse(self.operation(call)).ok()?;
        op.filter(|op| self.core.model.is_observer(op))
    }

    /// Returns whether the call is an observation that its projection turned into an update.
    pub(super) fn sets_bound(&self, call: usize) -> bool {
        self.observation(call).is_some() && !self.core.model.is_observer(self.op(call))
    }

    /// Returns whether the core becomes linearizable when these calls swap intervals.
    fn fits_reversed(&self, first: usize, second: usize) -> bool {
        if self.core.calls.len() > CALLS_MAX {
            return false;
        }
        let mut intervals = self.core.intervals();
        let (begins, ends) = (intervals[first].begins, intervals[first].ends);
        (intervals[first].begins, intervals[first].ends) =
            (intervals[second].begins, intervals[second].ends);
        (intervals[second].begins, intervals[second].ends) = (begins, ends);
        let fits = |start| oracle::is_linearizable(self.core.model, start, &intervals, NODES_MAX);
        self.core
            .starts
            .iter()
            .any(|start| fits(start) == Some(true))
    }

    /// Returns whether `observation`, recorded for the call `observer`, fits the initial state or a
    /// state produced before `call`.
    fn was_possible(
        &self,
        observation: &M::Op,
        observer: usize,
        call: usize,
        operations: &Operations<'_>,
    ) -> bool {
        let (model, initial) = (self.core.model, &self.core.initial);
        // If the core observes only one element, it is enough that this element was once as seen.
        let seen = self.op(observer);
        let is_element = seen != observation && model.is_observer(seen);
        let wanted = if is_element { seen } else { observation };
        let numbers = (0..self.core.calls[call].source as usize)
            .rev()
            .take(EARLIER_MAX);
        let earlier = numbers.map(|number| operations.get(number));
        let earlier =
            earlier.filter(|it| it.outcome == Outcome::Ok && it.key == self.operation(call).key);
        let ops = earlier.filter_map(|operation| model.parse(&operation).ok()?);
        let left = ops.filter_map(|op| {
            let left = model.leaves(&op, &[&op, observation]);
            left.or_else(|| model.step(initial, &op).filter(|_| is_element))
        });
        let mut states = std::iter::once(initial.clone()).chain(left);
        states.any(|state| model.step(&state, wanted).is_some())
    }
}

/// Returns the window with the call from the source `late` running from the start until its
/// recorded invocation.
fn moved_back<'m, M: Model>(
    window: &Problem<'m, M>,
    late: u32,
    key: Option<&Value>,
) -> Problem<'m, M> {
    // Any order will do, and old open calls make it much harder to find.
    let oldest = window.pinned.unwrap_or(0).saturating_sub(OPEN_AGE_MAX);
    let mut moved = Vec::new();
    for (call, mut interval) in window.calls.iter().zip(window.intervals()) {
        // All times move up by one, so that they stay distinct.
        (interval.begins, interval.ends) = match call.source == late {
            true => (0, Some(interval.begins + 1)),
            false => (interval.begins + 1, interval.ends.map(|ends| ends + 1)),
        };
        if !call.open || call.source >= oldest {
            moved.push(interval);
        }
    }
    moved.sort_by_key(|interval| interval.begins);
    let moved = Part::of_intervals(key.cloned(), &moved).problem(window.model, false);
    moved.starting_from(window.starts.clone())
}
