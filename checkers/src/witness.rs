//! Tries the order of the system's own log as a linearization.
//!
//! A history can record each operation's [`Position`] in the system's log. If that order linearizes
//! a part, no search is needed. The positions are untrusted: the order is verified like any other,
//! and an order that does not fit proves nothing.

use histories::{Operations, Position};

use crate::Model;
use crate::limits::Budget;
use crate::monitors::{self, Replayed};
use crate::normalise::{Member, Part};
use crate::repair::Walk;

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
    let (mut placed, mut unknown): (Vec<usize>, Vec<usize>) =
        (0..history.len()).partition(|&call| places[call].is_some());
    // An observer follows the change that it saw. The stable sort keeps ties in invocation order.
    placed.sort_by_key(|&call| (places[call], model.is_observer(&history[call].op)));
    let mut walk = Walk::new(model, &initial, &history, BACK_MAX);
    for call in placed {
        if model.state_bytes(walk.back(0).0) > STATE_BYTES_MAX || budget.check().is_err() {
            return Witness::Absent;
        }
        if walk.take(call).is_none() && take_with_open(&mut walk, call, &mut unknown).is_none() {
            return Witness::DoesNotFit;
        }
    }
    match monitors::replay(model, &initial, &history, &walk.order) {
        Replayed::Explains => Witness::Explains,
        Replayed::DoesNot => Witness::DoesNotFit,
        Replayed::TooLarge => Witness::Absent,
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

/// Takes `call` after inserting the fewest open operations that make it legal, as late as possible.
fn take_with_open<M: Model>(
    walk: &mut Walk<'_, M>,
    call: usize,
    unknown: &mut Vec<usize>,
) -> Option<()> {
    let (back, calls) = (1..=UNKNOWN_IN_A_ROW_MAX).find_map(|count| {
        (0..=walk.undoable()).find_map(|back| {
            let (state, again) = walk.back(back);
            let after = [again, &[call]].concat();
            Some((back, preceded(walk, state, &after, unknown, count)?))
        })
    })?;
    unknown.retain(|call| !calls.contains(call));
    walk.replace(back, &calls)
}

/// Returns `after` preceded by `count` open operations, such that all are legal from `state`.
fn preceded<M: Model>(
    walk: &Walk<'_, M>,
    state: &M::State,
    after: &[usize],
    unknown: &[usize],
    count: usize,
) -> Option<Vec<usize>> {
    if count == 0 {
        let step = |state, &call| walk.step(&state, call);
        after[1..]
            .iter()
            .try_fold(walk.step(state, after[0])?, step)?;
        return Some(after.to_vec());
    }
    let end = walk.history[after[0]].ends;
    let has_begun = |&call: &usize| end.is_none_or(|end| walk.history[call].begins < end);
    let tried = unknown.iter().copied().rev().filter(has_begun);
    tried.take(UNKNOWN_TRIED_MAX).find_map(|call| {
        let mut others = unknown.to_vec();
        others.retain(|&other| other != call);
        let rest = preceded(walk, &walk.step(state, call)?, after, &others, count - 1)?;
        Some([&[call], &rest[..]].concat())
    })
}

#[cfg(test)]
mod tests;
