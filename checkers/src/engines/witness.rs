//! Tries the order of the system's own log as a linearization.
//!
//! A history can record each operation's [`Position`] in the system's log. That orders the
//! completed operations. The open ones can only have taken effect in the gaps, at the positions
//! that no completed update has (`gaps`). The positions are untrusted: the order is verified like
//! any other, and an order that does not fit proves nothing.
//!
//! A read that reports a position in a gap shows that the gap was filled. A read without a position
//! is placed as early as real time allows, so it may not fit.

mod gaps;

use histories::{Operations, Position};

use crate::engines::normalise::Part;
use crate::engines::replay::{Replayed, replay};
use crate::limits::Budget;
use crate::model::Model;
use gaps::{Step, Stop};

/// The result of trying a part's log positions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LogOrder {
    /// The part has no positions, or following them would cost too much.
    Absent,
    /// The positions give a linearization.
    Explains,
    /// The positions give no linearization.
    DoesNotFit,
}

/// The sorted positions of the changes that any part of a history reports.
pub(crate) struct Log(Vec<u64>);

impl Log {
    pub(crate) fn of(operations: &Operations<'_>) -> Self {
        let positions = operations.events().log_positions();
        Log::of_changes(positions.filter_map(|(_, at)| at.change).collect())
    }

    fn of_changes(mut changes: Vec<u64>) -> Self {
        changes.sort_unstable();
        changes.dedup();
        Log(changes)
    }

    /// Counts the changes from `first` to `last`.
    fn count(&self, first: u64, last: u64) -> u64 {
        let rest = &self.0[self.0.partition_point(|&change| change < first)..];
        rest.partition_point(|&change| change <= last) as u64
    }
}

/// Tries the order of the system's log.
pub(crate) fn of<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    log: &Log,
    part: &Part<M::Op>,
    budget: &Budget,
) -> LogOrder {
    let order = order(model, operations, log, part, budget);
    order.err().unwrap_or(LogOrder::Explains)
}

/// Returns the members in the order of the system's log, if that is a linearization.
pub(crate) fn order<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    log: &Log,
    part: &Part<M::Op>,
    budget: &Budget,
) -> Result<Vec<usize>, LogOrder> {
    let steps = steps(model, operations, log, part).ok_or(LogOrder::Absent)?;
    let (initial, history) = (model.initial(part.key.as_ref()), part.intervals());
    let order = gaps::fill(model, &initial, &history, &steps, budget);
    match order.map(|order| (replay(model, &initial, &history, &order), order)) {
        Ok((Replayed::Explains, order)) => Ok(order),
        Ok((Replayed::DoesNot, _)) | Err(Stop::NoOrder) => Err(LogOrder::DoesNotFit),
        Ok((Replayed::TooLarge, _)) | Err(Stop::Limit) => Err(LogOrder::Absent),
    }
}

/// How an operation relates to its position. Operations with one position go in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    /// It made the change there.
    Makes,
    /// It is an update that reports only the state that answered, so it may have changed nothing.
    MayMake,
    /// It saw the change there, or has no position of its own.
    Follows,
}

/// Sorts the completed members by their positions. Returns `None` if no member has one.
fn steps<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    log: &Log,
    part: &Part<M::Op>,
) -> Option<Vec<Step>> {
    let mut seen = Vec::new();
    let places = part.members.iter().map(|member| {
        let Position { change, as_of, .. } = operations.log_position(member.source as usize);
        // A read is no observer if it narrows what is known of the state.
        let writes_nothing = || (model.touches(&member.op)).is_some_and(|it| it.leaves.is_empty());
        if model.is_observer(&member.op) || writes_nothing() {
            seen.extend(change);
            // A read may return an old change that was still current at `as_of`.
            return Some((as_of.or(change)?, Role::Follows));
        }
        // An update takes effect at its own change, however late the response was produced.
        (change.map(|at| (at, Role::Makes))).or(as_of.map(|at| (at, Role::MayMake)))
    });
    let places: Vec<Option<(u64, Role)>> = places.collect();
    places.iter().any(Option::is_some).then_some(())?;
    // Reads and operations without a position follow all that returned before their invocation.
    let (mut sorted, mut reached) = (Vec::<(u64, Role, usize)>::new(), 0);
    for moment in &part.moments {
        let call = (moment >> 1) as usize;
        match (moment & 1, places[call].unwrap_or((0, Role::Follows))) {
            (1, _) => reached = reached.max(sorted[call].0),
            (_, (at, Role::Follows)) => sorted.push((at.max(reached), Role::Follows, call)),
            (_, (at, role)) => sorted.push((at, role, call)),
        }
    }
    sorted.retain(|&(.., call)| !part.members[call].open);
    sorted.sort_unstable();
    // A change that only a read reports is that of an open update.
    let (seen, mut first) = (Log::of_changes(seen), 0);
    let step = |(at, role, call): (u64, Role, usize)| {
        let last = at.checked_sub(u64::from(role != Role::Follows));
        let free = last.filter(|&last| first <= last).map_or(0, |last| {
            let all = (last - first).saturating_add(1);
            all.saturating_sub(log.count(first, last)) + seen.count(first, last)
        });
        first = at.saturating_add(1);
        let room = places[call].map_or(u64::MAX, |_| free);
        Step { call, room }
    };
    Some(sorted.into_iter().map(step).collect())
}

#[cfg(test)]
mod tests;
