//! Tries the order of the system's own log as a linearization.
//!
//! A history can record each operation's [`Position`] in the system's log. If that order linearizes
//! a part, no search is needed. The positions are untrusted: the order is verified like any other,
//! and an order that does not fit proves nothing.

use std::collections::VecDeque;

use histories::{Operations, Position};

use crate::Model;
use crate::limits::Budget;
use crate::monitors::{self, Replayed};
use crate::normalise::{Member, Part};
use crate::oracle::Interval;

/// An illegal step may reveal that an open operation took effect earlier. That operation may be
/// inserted up to this many steps back.
const BACK_MAX: usize = 16;
/// How many open operations may be inserted at one point, and how many of the latest are tried.
const UNKNOWN_IN_A_ROW_MAX: usize = 2;
const UNKNOWN_TRIED_MAX: usize = 32;
/// Each step copies the state, so an ever-growing state would take quadratic time.
const STATE_BYTES_MAX: usize = 16 << 10;

/// The result of trying a part's log positions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Witness {
    /// The part has no positions, or following them would cost too much.
    Absent,
    /// The positions give a linearization.
    Explains,
    /// The positions give no linearization.
    DoesNotFit,
}

/// Tries the order of the system's log.
pub(crate) fn of<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    part: &Part<M::Op>,
    budget: &Budget,
) -> Witness {
    let Some(places) = places(model, operations, part) else {
        return Witness::Absent;
    };
    let history = part.intervals();
    let initial = model.initial(part.key.as_ref());
    let order = order(model, &initial, &history, &places, budget);
    match order.map(|order| monitors::replay(model, &initial, &history, &order)) {
        Ok(Replayed::Explains) => Witness::Explains,
        Ok(Replayed::DoesNot) => Witness::DoesNotFit,
        Ok(Replayed::TooLarge) => Witness::Absent,
        Err(witness) => witness,
    }
}

/// Ranks each member by the number of known log changes up to the point where it took effect. Open
/// members without a position get no rank. Returns `None` if no member has a position.
fn places<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    part: &Part<M::Op>,
) -> Option<Vec<Option<usize>>> {
    // The change that a response reports, and the log position at which the operation took effect.
    let reported = |member: &Member<M::Op>| {
        let Position { change, as_of, .. } = operations.log_position(member.source as usize);
        match model.is_observer(&member.op) {
            // A read may return an old change that was still current at `as_of`.
            true => (change, as_of.or(change)),
            // An update takes effect at its own change, however late the response was produced.
            false => (change.or(as_of), change.or(as_of)),
        }
    };
    let reported: Vec<_> = part.members.iter().map(reported).collect();
    let mut changes: Vec<u64> = reported.iter().filter_map(|(change, _)| *change).collect();
    changes.sort_unstable();
    changes.dedup();
    let place = |at: u64| changes.partition_point(|&change| change <= at);
    let mut places: Vec<_> = reported.into_iter().map(|(_, at)| at.map(place)).collect();
    places.iter().any(Option::is_some).then_some(())?;
    // Observers and operations without a position follow all that returned before their invocation.
    let mut reached = 0;
    for moment in &part.moments {
        let number = (moment >> 1) as usize;
        let (member, place) = (&part.members[number], &mut places[number]);
        if moment & 1 == 1 {
            reached = reached.max(place.unwrap_or_default());
        } else if !member.open && (place.is_none() || model.is_observer(&member.op)) {
            *place = (*place).max(Some(reached));
        }
    }
    Some(places)
}

/// Orders the operations by rank, and inserts open operations where they are needed.
fn order<M: Model>(
    model: &M,
    initial: &M::State,
    history: &[Interval<M::Op>],
    places: &[Option<usize>],
    budget: &Budget,
) -> Result<Vec<usize>, Witness> {
    let (mut placed, mut unknown): (Vec<usize>, Vec<usize>) =
        (0..history.len()).partition(|&call| places[call].is_some());
    // An observer follows the change that it saw. The stable sort keeps ties in invocation order.
    placed.sort_by_key(|&call| (places[call], model.is_observer(&history[call].op)));
    let mut walk = Walk {
        model,
        history,
        order: Vec::with_capacity(history.len()),
        states: VecDeque::from([initial.clone()]),
    };
    for call in placed {
        let bytes = walk.states.back().map(|state| model.state_bytes(state));
        if bytes > Some(STATE_BYTES_MAX) || budget.check().is_err() {
            return Err(Witness::Absent);
        }
        if !walk.take(call) {
            let (back, missing) = walk
                .missing_before(call, &unknown)
                .ok_or(Witness::DoesNotFit)?;
            unknown.retain(|call| !missing.contains(call));
            let again = walk.go_back(back);
            for call in missing.into_iter().chain(again).chain([call]) {
                walk.take(call).then_some(()).ok_or(Witness::DoesNotFit)?;
            }
        }
    }
    Ok(walk.order)
}

/// The steps taken so far.
struct Walk<'a, M: Model> {
    model: &'a M,
    history: &'a [Interval<M::Op>],
    order: Vec<usize>,
    /// The states before the most recent steps, followed by the current state.
    states: VecDeque<M::State>,
}

impl<M: Model> Walk<'_, M> {
    /// Appends the call if it is legal. Returns whether it was.
    fn take(&mut self, call: usize) -> bool {
        let next = self.states.back();
        let next = next.and_then(|state| self.model.step(state, &self.history[call].op));
        next.is_some_and(|next| {
            self.order.push(call);
            self.states.push_back(next);
            if self.states.len() > BACK_MAX + 1 {
                self.states.pop_front();
            }
            true
        })
    }

    /// Undoes the last `steps` steps and returns their calls.
    fn go_back(&mut self, steps: usize) -> Vec<usize> {
        self.states.truncate(self.states.len() - steps);
        self.order.split_off(self.order.len() - steps)
    }

    /// Finds the fewest open operations that make `call` legal, inserted as late as possible.
    /// Returns the number of steps to undo and the operations to insert.
    fn missing_before(&self, call: usize, unknown: &[usize]) -> Option<(usize, Vec<usize>)> {
        let places = || 0..self.states.len();
        (1..=UNKNOWN_IN_A_ROW_MAX).find_map(|count| {
            places().find_map(|back| {
                let after = self.order[self.order.len() - back..].iter().chain([&call]);
                let after: Vec<usize> = after.copied().collect();
                let state = &self.states[self.states.len() - 1 - back];
                let missing = self.missing(state, &after, unknown, count)?;
                Some((back, missing))
            })
        })
    }

    /// Finds `count` open operations that, applied to `state`, make the sequence `after` legal.
    fn missing(
        &self,
        state: &M::State,
        after: &[usize],
        unknown: &[usize],
        count: usize,
    ) -> Option<Vec<usize>> {
        let step = |state: &M::State, call: usize| self.model.step(state, &self.history[call].op);
        if count == 0 {
            let (first, rest) = after.split_first()?;
            let mut state = step(state, *first)?;
            for &call in rest {
                state = step(&state, call)?;
            }
            return Some(Vec::new());
        }
        let end = self.history[after[0]].ends;
        let has_begun = |&&call: &&usize| end.is_none_or(|end| self.history[call].begins < end);
        let tried = unknown
            .iter()
            .rev()
            .filter(has_begun)
            .take(UNKNOWN_TRIED_MAX);
        tried.copied().find_map(|call| {
            let others: Vec<usize> = unknown
                .iter()
                .copied()
                .filter(|&other| other != call)
                .collect();
            let rest = self.missing(&step(state, call)?, after, &others, count - 1)?;
            Some([&[call], &rest[..]].concat())
        })
    }
}

#[cfg(test)]
mod tests;
