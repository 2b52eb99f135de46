//! Tells why time steps back in a file: threads raced to one log, or the file has another order,
//! as when the logs of several clients are joined. The unit of time is not known, so the size of
//! the step cannot tell.

use super::fields::Style;
use crate::event::EventType;
use crate::events::{Events, NEMESIS};
use crate::naming::Naming;

/// Returns true if the times give the order of the events, and the file does not.
pub(super) fn do_times_count(events: &Events, style: Style, has_indexes: bool) -> bool {
    let is_numbered = !matches!(events.naming, Naming::Lines);
    match style {
        Style::Edn if is_numbered => false,
        // The indexes were given after joining.
        Style::Json if is_numbered => has_seam(events) && has_early_answer(events),
        // Jepsen wrote no indexes at first.
        Style::Edn if !has_indexes => {
            has_early_answer(events)
                && (has_seam(events) || events.nemesis.is_empty() && can_be_sorted(events))
        }
        _ => has_seam(events) || can_be_sorted(events),
    }
}

/// Returns true if time steps back at a place that no client has events on both sides of.
fn has_seam(events: &Events) -> bool {
    let of_clients = || (0..events.len()).filter(|at| events.slots[*at] != NEMESIS);
    let mut last_events = vec![0; events.processes.len()];
    of_clients().for_each(|at| last_events[events.slots[at] as usize] = at);
    let (mut reach, mut before) = (0, 0);
    of_clients().any(|at| {
        let is_seam = reach < at && events.times[at] < before;
        reach = reach.max(last_events[events.slots[at] as usize]);
        before = events.times[at];
        is_seam
    })
}

/// Returns true if an answer is older than an event that was logged before its request was sent.
/// No race explains that.
fn has_early_answer(events: &Events) -> bool {
    let (mut sent, mut latest) = (vec![0; events.processes.len()], 0);
    (0..events.len()).any(|at| {
        latest = events.times[at].max(latest);
        match (events.kinds[at], sent.get_mut(events.slots[at] as usize)) {
            (EventType::Invoke, Some(sent)) => *sent = latest,
            (EventType::Ok, Some(sent)) => return events.times[at] < *sent,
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
