//! Names an anomaly by the one change that makes the recorded history around the core linearizable.

use histories::{Operations, Value};

use super::blame::Blame;
use super::reasons::{Explainer, name_of_call};
use super::shrink::{CHECK_NODES_MIN, READABLE_MAX};
use crate::engines::normalise::Part;
use crate::engines::search::{Decision, Problem};
use crate::engines::subject::Subject;
use crate::limits::Budget;
use crate::model::Model;
use crate::results::Pattern::{self, AppliedTwice, LostWrite, StaleRead};
use crate::sort::sort_few;

/// How many moments an observation is moved back, unless it is moved to the start.
const BACK_MOMENTS: [usize; 2] = [256, 2_048];
/// The time for each window, without and with the general search.
const MONITOR_TIME_MS: u64 = 200;
const SEARCH_TIME_MS: u64 = 400;
/// How far the window reaches past the core. What follows tells which observer was wrong.
pub(super) const AFTER_MOMENTS: usize = 64;
/// How many calls are considered for the start of the window.
const PINS_MAX: usize = 32;
/// Open calls invoked this many operations before the window are assumed to have no effect in it.
const OPEN_AGE_MAX: u32 = 1_000;
/// How many of the latest updates of a sum are repeated or left out.
const UPDATES_MAX: usize = 32;

/// The source of a call, and the anomaly whose effect on it is undone.
type Change = (u32, Pattern);

impl<M: Model> Explainer<'_, '_, M> {
    /// Tries three things, or with `only_lost` the first. Leaves out a term of a sum that the core
    /// needs. Moves an observer of the core back, any of them, since the last can be right. Repeats
    /// or leaves out a recent term of a sum.
    pub(super) fn explain_by_change(
        &self,
        operations: &Operations<'_>,
        subject: &Subject<M::Op>,
        budget: &Budget,
        only_lost: bool,
    ) -> Option<Blame> {
        let (model, last) = (self.core.model, self.last()?);
        let is_sum = model.term(self.op(last)).is_some();
        // A single observation from the initial state contradicts no order of time.
        let is_alone = self.bounded().count() == 1 && self.starts_from_initial();
        let source = |call: usize| self.core.calls[call].source;
        let terms = self
            .bounded()
            .filter(|&it| is_sum && self.observation(it).is_none());
        let missed: Vec<Change> = terms
            .take(READABLE_MAX)
            .map(|it| (source(it), LostWrite))
            .collect();
        if (is_alone && !is_sum) || (only_lost && missed.is_empty()) {
            return None;
        }
        let observers = self.bounded().filter(|&it| self.observation(it).is_some());
        let mut late: Vec<Change> = observers.map(|it| (source(it), StaleRead)).collect();
        let first = late.first()?.0;
        late.reverse();
        let budget = budget.with_nodes(CHECK_NODES_MIN);
        let whole = subject.part(model, operations).problem(model, false);
        let begins = whole.begin_of(whole.call_of(first)?);
        let returns = whole.return_of(whole.call_of(source(last))?) as usize;
        let end = returns + AFTER_MOMENTS;
        let begun = whole.moments[..returns]
            .iter()
            .rev()
            .filter(|it| !it.returns);
        let updates = begun.map(|it| whole.calls[it.call as usize]);
        let updates = updates.filter(|it| !whole.observers[it.class as usize]);
        let miscounted: Vec<Change> = updates
            .take(if is_sum { UPDATES_MAX } else { 0 })
            .flat_map(|it| [(it.source, LostWrite), (it.source, AppliedTwice)])
            .collect();
        let prefix = whole.weakened(end, |_| true);
        let [short, long] = BACK_MOMENTS.map(|back| whole.window(begins.saturating_sub(back), end));
        let fits = |window: &Problem<'_, M>, change, may_search: bool, budget: &Budget| {
            let changed = changed(window, change, subject.key());
            match may_search {
                true => changed.decide(budget) == Decision::Linearizable,
                false => changed.decide_without_search(budget) == Some(Decision::Linearizable),
            }
        };
        // Only the search for a change can be cut short, not the tests of one that was found.
        let searching = budget.for_refinement();
        let attempt = |changes: &[Change], window: &Option<Problem<'_, M>>, may_search| {
            let time_ms = [MONITOR_TIME_MS, SEARCH_TIME_MS][usize::from(may_search)];
            let (window, left) = (
                window.as_ref().unwrap_or(&prefix),
                searching.within_ms(time_ms),
            );
            let mut changes = changes.iter().copied().take_while(|_| left.check().is_ok());
            let found = changes.find(|&it| fits(window, Some(it), may_search, &left))?;
            // The updates that overlap a pin may count twice, and so hide the violation.
            let left = budget.within_ms(MONITOR_TIME_MS);
            let is_hidden = window.pinned.is_some() && fits(window, None, may_search, &left);
            let left = budget.within_ms(SEARCH_TIME_MS);
            let lasts = || found.1 != LostWrite || fits(&whole, Some(found), true, &left);
            (!is_hidden && lasts()).then_some(found)
        };
        // A monitor does best far from the open updates around a pin. A search needs few calls.
        let attempts = [
            (&missed, &short, true),
            (&late, &None, false),
            (&late, &long, false),
            (&late, &short, true),
            (&late, &long, true),
            (&miscounted, &None, false),
            (&miscounted, &short, true),
        ];
        let mut attempts = attempts
            .into_iter()
            .take(if only_lost { 1 } else { usize::MAX });
        let (source, pattern) = attempts.find_map(|(it, window, how)| attempt(it, window, how))?;
        let mut calls = self.core.calls.iter();
        let (culprit, named) = match calls.position(|call| call.source == source) {
            Some(call) if pattern == StaleRead => (call, self.named(call)),
            _ => (
                last,
                name_of_call(&whole, whole.call_of(source)? as usize, operations),
            ),
        };
        let read = self.named(last);
        let why = match pattern {
            LostWrite => format!("{read} and all that follows fit if {named} had no effect"),
            AppliedTwice => format!("{read} fits if {named} took effect twice"),
            _ => format!(
                "{named} shows a state that was gone when it began: the operations around it fit \
                 if it is moved back"
            ),
        };
        let mut blame = Blame::of([culprit], (pattern, why));
        if culprit != last {
            blame.suspects.push(last);
            blame
                .reasons
                .push(format!("or, less likely, {read} has a wrong result"));
        }
        Some(blame)
    }
}

impl<M: Model> Problem<'_, M> {
    /// Returns the moments from shortly before `from` to `end`. A pin gives them a start state that
    /// did exist.
    pub(super) fn window(&self, from: usize, end: usize) -> Option<Self> {
        // The shorter the pin, the fewer updates may or may not have come before it.
        let length = |(pin, _): &(u32, _)| self.return_of(*pin) as usize - self.begin_of(*pin);
        let (pin, start) = self.pins(from).take(PINS_MAX).min_by_key(length)?;
        Some(self.pinned_at(pin, start, end, |_| true))
    }
}

/// Returns the window with one call changed. A stale read runs from the start until its recorded
/// invocation, a lost write is left out, and an update that was applied twice is there twice.
fn changed<'m, M: Model>(
    window: &Problem<'m, M>,
    change: Option<Change>,
    key: Option<&Value>,
) -> Problem<'m, M> {
    // Any order will do, and old open calls make it much harder to find.
    let oldest = window.pinned.unwrap_or(0).saturating_sub(OPEN_AGE_MAX);
    let mut intervals = Vec::new();
    for (call, mut interval) in window.calls.iter().zip(window.intervals()) {
        // The times are spread out, so that they stay distinct.
        let mut shift = |by: fn(u64) -> u64| {
            (interval.begins, interval.ends) = (by(interval.begins), interval.ends.map(by));
            interval.clone()
        };
        let mut spread = shift(|time| 2 * time + 1);
        match change.filter(|change| change.0 == call.source) {
            Some((_, LostWrite)) => continue,
            Some((_, AppliedTwice)) => intervals.push(shift(|time| time + 1)),
            Some(_) => (spread.begins, spread.ends) = (0, Some(spread.begins)),
            None if call.open && call.source < oldest => continue,
            None => {}
        }
        intervals.push(spread);
    }
    sort_few(&mut intervals, |interval| interval.begins);
    let changed = Part::of_intervals(key.cloned(), &intervals).problem(window.model, false);
    changed.starting_from(window.starts.clone())
}
