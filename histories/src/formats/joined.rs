//! Tells why time steps back in a file: threads raced to one log, or the file has another order,
//! as when the logs of several clients are joined. The unit of time is not known, so the size of
//! the step cannot tell.

use std::collections::HashMap;
use std::hash::Hash;

use super::fields::Style;
use crate::event::EventType;
use crate::events::{Events, NEMESIS};
use crate::naming::Naming;

pub(super) const UNTIMED: &str = "the indexes start again with another client, as in logs that were \
    joined, and there are no times to merge them by (hint: --field time=NAME, or --field time= if \
    the clients really ran one after the other)";

/// Returns true if the times give the order of the events, and the file does not.
pub(super) fn do_times_count(events: &Events, style: Style, has_indexes: bool) -> bool {
    let is_numbered = !matches!(events.naming, Naming::Lines);
    match style {
        Style::Edn if is_numbered => false,
        // The indexes were given after joining.
        Style::Json if is_numbered => has_early_answer(events) && has_seam(events),
        // Jepsen wrote no indexes at first.
        Style::Edn if !has_indexes => {
            has_early_answer(events)
                && (has_seam(events) || events.nemesis.is_empty() && can_be_sorted(events))
        }
        _ => has_seam(events) || can_be_sorted(events),
    }
}

/// Returns the client and the stamp of each event of a client.
pub(super) fn stamps<'a>(
    events: &'a Events,
    stamp: impl Fn(usize) -> u64 + Clone + 'a,
) -> impl Iterator<Item = (u32, u64)> + Clone + 'a {
    let of_clients = (0..events.len()).filter(|at| events.slots[*at] != NEMESIS);
    of_clients.map(move |at| (events.slots[at], stamp(at)))
}

/// Returns the stamps before and after each place that no client has events on both sides of.
pub(super) fn seams<C: Eq + Hash>(
    stamps: impl Iterator<Item = (C, u64)> + Clone,
) -> impl Iterator<Item = (u64, u64)> {
    let last_events: HashMap<C, usize> =
        stamps.clone().map(|(client, _)| client).zip(0..).collect();
    let (mut reach, mut before) = (0, 0);
    stamps.enumerate().filter_map(move |(at, (client, stamp))| {
        let seam = (reach < at).then_some((before, stamp));
        (reach, before) = (reach.max(last_events[&client]), stamp);
        seam
    })
}

/// Returns true if each client's log was numbered alone, and then they were joined. After a single
/// operation that proves nothing, since the clients may have taken turns.
pub(super) fn restarts_indexes<C: Eq + Hash>(
    indexes: impl Iterator<Item = (C, u64)> + Clone,
) -> bool {
    seams(indexes).any(|(before, after)| before.saturating_sub(after) > 1)
}

/// Returns true if there are no times or indexes, and no client has an event after another's first.
pub(super) fn is_in_pieces(events: &Events) -> bool {
    let changes = events.slots.windows(2).filter(|pair| pair[0] != pair[1]);
    (events.processes.len() > 1 && events.nemesis.is_empty() && !events.lacks_invocations)
        && changes.take(events.processes.len()).count() < events.processes.len()
        && match &events.origin {
            Some(origin) => origin.order == Some(super::records::Order::File),
            None => matches!(events.naming, Naming::Lines) && !events.is_timed(),
        }
}

/// Returns true if time steps back at a seam.
fn has_seam(events: &Events) -> bool {
    seams(stamps(events, |at| events.times[at])).any(|(before, after)| after < before)
}

/// Returns true if an answer is older than an event that was logged before its request was sent.
/// No race explains that.
fn has_early_answer(events: &Events) -> bool {
    let (mut sent, mut latest) = (vec![0; events.processes.len()], 0);
    (0..events.len()).any(|at| {
        latest = events.times[at].max(latest);
        match (events.kinds[at], sent.get_mut(events.slots[at] as usize)) {
            (EventType::Invoke, Some(sent)) => *sent = latest,
            (_, Some(sent)) => return events.times[at] < *sent,
            _ => {}
        }
        false
    })
}

/// Returns false if, by the times, a completion has no invocation before it. The clock was set back.
fn can_be_sorted(events: &Events) -> bool {
    let mut order = Vec::from_iter((0..events.len()).filter(|at| events.slots[*at] != NEMESIS));
    order.sort_by_key(|at| events.times[*at]);
    let mut open = vec![0_i64; events.processes.len()];
    order.into_iter().all(|at| {
        let open = &mut open[events.slots[at] as usize];
        *open += if events.kinds[at] == EventType::Invoke {
            1
        } else {
            -1
        };
        *open >= 0
    })
}
