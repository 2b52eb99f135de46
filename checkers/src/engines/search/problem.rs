//! The input of the general search: the classes, calls and moments of one part.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Deref;
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use super::facts::Facts;
use crate::model::{Interval, Model, Moves};

/// No slot: the call is open.
const NO_SLOT: u32 = u32::MAX;

/// How many states a problem may start from.
const STARTS_MAX: usize = 4096;

/// How many moments to search backward for a call that determines the state.
const PINNED_MOMENTS_MAX: usize = 512;
/// Such a call is first tried among this many classes.
const PIN_SAMPLE_CLASSES: usize = 32;

/// One operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Call {
    /// The call's class. Calls of one class differ only in their times.
    pub class: u32,
    /// The operation's index in the caller's list.
    pub source: u32,
    /// Whether it never returns (its outcome is unknown).
    pub open: bool,
}

/// The invocation or return of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Moment {
    pub call: u32,
    pub returns: bool,
}

/// What becomes of a call in a weaker problem.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Dropped,
    Open,
    Unchanged,
}

/// A history to decide, with its model and start states.
#[derive(Debug)]
pub(crate) struct Problem<'m, M: Model> {
    pub model: &'m M,
    /// The state at the start of the history.
    pub initial: M::State,
    /// The possible start states of this problem. There can be several if a prefix was dropped.
    pub starts: Vec<M::State>,
    pub classes: Arc<[M::Op]>,
    pub timeline: Timeline,
    /// The source of the pinned call. It is never weakened, because the state that it determines
    /// justifies dropping the prefix.
    pub pinned: Option<u32>,
}

/// The calls of a problem and their order. The engines need only this and the model's steps.
#[derive(Debug)]
pub(crate) struct Timeline {
    /// For each class, whether it only observes.
    pub observers: Arc<[bool]>,
    pub calls: Vec<Call>,
    /// In order of time; open calls have no return.
    pub moments: Vec<Moment>,
    /// The index in `moments` of each call's return. It is past the end for open calls.
    pub returns: Vec<u32>,
    /// The slot that each call holds while it is pending.
    pub slots: Vec<u32>,
    /// The number of slots needed.
    pub width: usize,
    /// The reads and writes of each class, if the model provides them.
    pub facts: Option<Arc<Facts>>,
}

impl<M: Model> Deref for Problem<'_, M> {
    type Target = Timeline;

    fn deref(&self) -> &Timeline {
        &self.timeline
    }
}

impl<'m, M: Model> Problem<'m, M> {
    pub(crate) fn new(
        model: &'m M,
        initial: M::State,
        classes: Arc<[M::Op]>,
        calls: Vec<Call>,
        moments: Vec<Moment>,
        drop_unobserved: bool,
    ) -> Self {
        let observers = classes.iter().map(|op| model.is_observer(op)).collect();
        let touches: Option<_> = classes.iter().map(|op| model.touches(op)).collect();
        let facts = touches.map(Facts::of).map(Arc::new);
        let starts = vec![initial.clone()];
        let whole = Problem {
            model,
            initial,
            starts,
            classes,
            timeline: Timeline {
                observers,
                calls,
                moments,
                returns: Vec::new(),
                slots: Vec::new(),
                width: 0,
                facts,
            },
            pinned: None,
        };
        whole.finished(drop_unobserved)
    }

    /// Replaces the start states.
    pub(crate) fn starting_from(self, starts: Vec<M::State>) -> Self {
        Problem { starts, ..self }.finished(true)
    }

    fn finished(mut self, drop_unobserved: bool) -> Self {
        if drop_unobserved {
            self.drop_unobserved();
        }
        self.timeline.assign_slots();
        self
    }

    /// Returns the prefix before `end`. A call becomes open unless it returns within the prefix and
    /// either matches `bounded` or is pinned.
    ///
    /// This only removes constraints. If the result is not linearizable, neither is `self` (R7).
    pub(crate) fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self {
        let fate = |call, _| match bounded(call) || self.is_pinned(call) {
            true => Fate::Unchanged,
            false => Fate::Open,
        };
        self.select(self.starts.clone(), self.pinned, end, fate)
    }

    /// Drops the calls that returned before `cut`, and starts from any state possible by then.
    /// Updates pending at the cut may already have taken effect, so they become open. Pending
    /// observers are dropped.
    ///
    /// If the result is not linearizable, neither is `self`: the remainder of any linearization of
    /// `self` linearizes the result from one of its start states.
    ///
    /// If the model cannot list the states or there are too many, this starts from a recent call
    /// that determines the state. Returns `None` if there is no such call either.
    pub(crate) fn without_before(&self, cut: usize) -> Option<Self> {
        self.beginning_anywhere(cut)
            .or_else(|| self.beginning_pinned(cut))
    }

    /// Returns whether this call is exempt from weakening.
    pub(crate) fn is_pinned(&self, call: u32) -> bool {
        self.pinned == Some(self.calls[call as usize].source)
    }

    fn beginning_anywhere(&self, cut: usize) -> Option<Self> {
        let mut begun = vec![false; self.calls.len()];
        let mut left = vec![false; self.classes.len()];
        for moment in self.moments[..cut].iter().filter(|moment| !moment.returns) {
            begun[moment.call as usize] = true;
            left[self.calls[moment.call as usize].class as usize] = true;
        }
        let updates: Vec<&M::Op> = self
            .classes
            .iter()
            .zip(&left)
            .filter_map(|(op, &left)| left.then_some(op))
            .collect();
        let rest: Vec<&M::Op> = self
            .calls
            .iter()
            .zip(self.returns.iter().zip(&begun))
            // Pending observers become open and are dropped.
            .filter(|(call, (returns, begun))| {
                let observes = self.observers[call.class as usize];
                **returns as usize >= cut && !(observes && **begun)
            })
            .map(|(call, _)| &self.classes[call.class as usize])
            .collect();
        let mut starts = self.starts.clone();
        let mut known: FxHashSet<M::State> = starts.iter().cloned().collect();
        for state in self.model.states_from(&self.starts, &updates, &rest)? {
            if known.insert(state.clone()) {
                starts.push(state);
            }
        }
        if starts.len() > STARTS_MAX {
            return None;
        }
        let fate = |call: u32, begins| match begins < cut {
            true if (self.returns[call as usize] as usize) < cut => Fate::Dropped,
            true => Fate::Open,
            false => Fate::Unchanged,
        };
        Some(self.select(starts, None, self.moments.len(), fate))
    }

    /// Picks a *pin*, a call that returned before `cut` and determines the state, and drops the
    /// calls that precede it. Concurrent updates may already be part of that state, so they become
    /// open. Concurrent observers are dropped.
    ///
    /// In a linearization of `self` from any start state, the suffix after the pin linearizes the
    /// rest from the pin's state. The pin stays as the first call, with a start state from which it
    /// produces that state. So if the result is not linearizable, neither is `self`.
    pub(super) fn beginning_pinned(&self, cut: usize) -> Option<Self> {
        let (call, start) = self.pins(cut).next()?;
        Some(self.pinned_at(call, start, self.moments.len(), |_| true))
    }

    /// Returns the calls that completed shortly before `cut` and determine the state, latest first.
    /// Each is paired with a state in which it is legal.
    pub(crate) fn pins(&self, cut: usize) -> impl Iterator<Item = (u32, M::State)> {
        let among: Vec<&M::Op> = self.classes.iter().collect();
        let nearest = self.moments[..cut].iter().rev().take(PINNED_MOMENTS_MAX);
        nearest
            .filter(|moment| moment.returns)
            .filter_map(move |&Moment { call, .. }| {
                let op = &self.classes[self.calls[call as usize].class as usize];
                // Most calls fail the first test, which takes no pass over the history.
                let some = &among[..among.len().min(PIN_SAMPLE_CLASSES)];
                self.model.leaves(op, &[some, &[op]].concat())?;
                let left = self.model.leaves(op, &among)?;
                let fits = |start: &M::State| self.model.step(start, op).as_ref() == Some(&left);
                let mut starts = [left.clone(), self.initial.clone()].into_iter();
                Some((call, starts.find(fits)?))
            })
    }

    /// Returns the problem from one of its [pins](Problem::pins) to the moment `end`. Only the pin
    /// and the `bounded` calls return.
    pub(crate) fn pinned_at(
        &self,
        pin: u32,
        start: M::State,
        end: usize,
        bounded: impl Fn(u32) -> bool,
    ) -> Self {
        let (pin_begins, pin_returns) = (self.begin_of(pin), self.returns[pin as usize] as usize);
        let fate = |call: u32, begins| {
            if (self.returns[call as usize] as usize) < pin_begins {
                Fate::Dropped
            } else if call == pin || (begins > pin_returns && bounded(call)) {
                Fate::Unchanged
            } else {
                Fate::Open
            }
        };
        self.select(
            vec![start],
            Some(self.calls[pin as usize].source),
            end,
            fate,
        )
    }

    /// Builds a problem from the moments before `end`. `fate` gets each call and the position of
    /// its invocation. A call that returns too late becomes open.
    fn select(
        &self,
        starts: Vec<M::State>,
        pinned: Option<u32>,
        end: usize,
        fate: impl Fn(u32, usize) -> Fate,
    ) -> Self {
        // The new number of each call that keeps its return.
        let mut numbers = vec![None; self.calls.len()];
        let (mut calls, mut moments) = (Vec::new(), Vec::new());
        for (position, &Moment { call, returns }) in self.moments.iter().enumerate().take(end) {
            let old = call as usize;
            if returns {
                moments.extend(numbers[old].map(|call| Moment { call, returns }));
                continue;
            }
            let open = match fate(call, position) {
                Fate::Dropped => continue,
                Fate::Open => true,
                Fate::Unchanged => self.calls[old].open || self.returns[old] as usize >= end,
            };
            let call = calls.len() as u32;
            numbers[old] = (!open).then_some(call);
            moments.push(Moment { call, returns });
            calls.push(Call {
                open,
                ..self.calls[old]
            });
        }
        let other = Problem {
            model: self.model,
            initial: self.initial.clone(),
            starts,
            classes: Arc::clone(&self.classes),
            timeline: Timeline {
                observers: Arc::clone(&self.observers),
                calls,
                moments,
                returns: Vec::new(),
                slots: Vec::new(),
                width: 0,
                facts: self.facts.clone(),
            },
            pinned,
        };
        other.finished(true)
    }

    /// R4: drops open calls whose effect cannot be observed.
    fn drop_unobserved(&mut self) {
        let mut completed = vec![false; self.classes.len()];
        let mut open = vec![false; self.classes.len()];
        for call in &self.calls {
            match call.open {
                true => open[call.class as usize] = !self.observers[call.class as usize],
                false => completed[call.class as usize] = true,
            }
        }
        if !self.calls.iter().any(|call| call.open) {
            return;
        }
        let of = |wanted: &[bool]| -> Vec<&M::Op> {
            self.classes
                .iter()
                .zip(wanted)
                .filter_map(|(op, &is)| is.then_some(op))
                .collect()
        };
        let dead = self
            .model
            .unobserved(&self.starts, &of(&completed), &of(&open));
        let mut dead = dead.into_iter();
        // This also drops open observers, which were never marked in `open`.
        let stays: Vec<bool> = open
            .iter()
            .map(|&is_open| is_open && !dead.next().unwrap_or(false))
            .collect();
        let mut keep: Vec<bool> = self
            .calls
            .iter()
            .map(|call| !call.open || stays[call.class as usize])
            .collect();
        for call in self.model.redundant(&self.intervals_of(|op| op)) {
            keep[call] = false;
        }
        drop_surplus(self, &mut keep);
        self.drop_late(&mut keep);
        let timeline = &mut self.timeline;
        let mut numbers = vec![u32::MAX; timeline.calls.len()];
        let mut kept = Vec::new();
        for (number, call) in timeline.calls.iter().enumerate() {
            if keep[number] {
                numbers[number] = kept.len() as u32;
                kept.push(*call);
            }
        }
        timeline.moments.retain_mut(|moment| {
            let keeps = keep[moment.call as usize];
            moment.call = numbers[moment.call as usize];
            keeps
        });
        timeline.calls = kept;
    }

    /// Converts the calls to intervals for the oracle.
    pub(crate) fn intervals(&self) -> Vec<Interval<M::Op>> {
        self.intervals_of(M::Op::clone)
    }

    fn intervals_of<'p, Op>(&'p self, op: impl Fn(&'p M::Op) -> Op) -> Vec<Interval<Op>> {
        let interval = |call: &Call| Interval {
            op: op(&self.classes[call.class as usize]),
            begins: 0,
            ends: None,
        };
        let mut intervals: Vec<Interval<Op>> = self.calls.iter().map(interval).collect();
        for (position, moment) in self.moments.iter().enumerate() {
            let interval = &mut intervals[moment.call as usize];
            match moment.returns {
                true => interval.ends = Some(position as u64),
                false => interval.begins = position as u64,
            }
        }
        intervals
    }
}

impl Timeline {
    /// Returns the position of the call's invocation.
    pub(crate) fn begin_of(&self, call: u32) -> usize {
        self.moments.iter().take_while(|it| it.call != call).count()
    }

    /// Returns the call of the operation with this index in the caller's list.
    pub(crate) fn call_of(&self, source: u32) -> Option<u32> {
        let call = self.calls.iter().position(|call| call.source == source)?;
        Some(call as u32)
    }

    /// R4: clears `keep` for open calls invoked after the last return.
    fn drop_late(&self, keep: &mut [bool]) {
        let moments = self.moments.iter().rev();
        for moment in moments.take_while(|moment| !moment.returns) {
            keep[moment.call as usize] &= !self.calls[moment.call as usize].open;
        }
    }

    /// Returns whether a violation at `event` may come from look-ahead, making `event` inexact.
    pub(crate) fn may_be_early(&self, event: usize) -> bool {
        self.facts.is_some() && event + 1 >= self.moments.len()
    }

    /// Gives every call that returns the lowest slot free when it begins.
    fn assign_slots(&mut self) {
        self.width = 0;
        self.returns = vec![self.moments.len() as u32; self.calls.len()];
        self.slots = vec![NO_SLOT; self.calls.len()];
        let mut free: BinaryHeap<Reverse<u32>> = BinaryHeap::new();
        for (position, moment) in self.moments.iter().enumerate() {
            let call = moment.call as usize;
            if moment.returns {
                self.returns[call] = position as u32;
                free.push(Reverse(self.slots[call]));
            } else if !self.calls[call].open {
                self.slots[call] = free.pop().map_or(self.width as u32, |Reverse(slot)| slot);
                self.width = self.width.max(self.slots[call] as usize + 1);
            }
        }
    }
}

/// Clears `keep` for open `TakesAny` calls beyond the number that can have removed a value.
///
/// That is at most the possible insertions minus the completed takes. A take that finds nothing has
/// no effect, so a linearization can omit it. The successful takes can be assumed to be the earliest
/// invoked: in any linearization, replace the n-th successful take with the n-th invoked. The
/// replacement was invoked no later, has the same effect and never returns (R4).
pub(crate) fn drop_surplus<M: Model>(problem: &Problem<'_, M>, keep: &mut [bool]) {
    let model = problem.model;
    let held = problem.starts.iter().map(|start| model.contents(start));
    let Some(held) = held.collect::<Option<Vec<_>>>() else {
        return;
    };
    let moves: Vec<Option<Moves>> = problem.classes.iter().map(|op| model.moves(op)).collect();
    let of = |class: u32| moves[class as usize].as_ref();
    let most = held.iter().map(Vec::len).max().unwrap_or(0);
    let (mut put, mut taken) = (most, 0);
    for (call, _) in problem.calls.iter().zip(&*keep).filter(|(_, keep)| **keep) {
        match of(call.class) {
            Some(Moves::Puts(_)) => put += 1,
            Some(Moves::Takes(_)) if !call.open => taken += 1,
            _ => {}
        }
    }
    let most = usize::saturating_sub(put, taken);
    let mut left: FxHashMap<u32, usize> = FxHashMap::default();
    let mut drop_beyond = |number: u32| {
        let call = problem.calls[number as usize];
        if call.open && keep[number as usize] && of(call.class) == Some(&Moves::TakesAny) {
            let left = left.entry(call.class).or_insert(most);
            match left.checked_sub(1) {
                Some(fewer) => *left = fewer,
                None => keep[number as usize] = false,
            }
        }
    };
    let begun = problem.moments.iter().filter(|moment| !moment.returns);
    begun.for_each(|moment| drop_beyond(moment.call));
}
