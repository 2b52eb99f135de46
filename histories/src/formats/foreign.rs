//! Repairs harmless inconsistencies in histories from other recorders.
//!
//! A consistent history is validated once, like a native one. An inconsistent history is repaired
//! only where its meaning is unambiguous, and each repair is added to its notes.

use std::collections::HashSet;

use crate::drains::{DEQUEUE, DRAIN};
use crate::event::{Event, EventType, Process};
use crate::events::{Events, NEMESIS, Steps};
use crate::formats::fields::Style;
use crate::formats::{ReadError, ReadErrorKind, joined};
use crate::history::History;
use crate::naming::Naming;
use crate::position::Annotation;
use crate::tuples::{QUERIES, has_steps};
use crate::validate::Contradiction;
use crate::value::Value;

/// The largest backward time step that a race between recording threads can explain.
///
/// Racing threads stamp responses within a few milliseconds of each other. Only invocations may
/// carry their scheduled time, seconds earlier. If a response steps back further and the events
/// have no indexes, the file is out of order.
const RACE_NS_MAX: u64 = 1_000_000_000;

/// The optional fields that the file's events have.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PresentFields {
    /// Whether they have an index.
    pub indexes: bool,
    /// Whether they have a process.
    pub processes: bool,
}

/// Validates a foreign history, repairing harmless inconsistencies.
pub(crate) fn repair_and_validate(
    history: &mut History,
    present: PresentFields,
    style: Style,
) -> Result<(), ReadError> {
    let mut notes = Vec::new();
    if !present.indexes {
        history.events.naming = Naming::Lines;
    }
    while let Err(found) = history.validate() {
        let events = &mut history.events;
        let note = match &found.contradiction {
            Contradiction::TimeGoesBack { .. } if !is_by_index(events) => {
                Some(sort_by_index(events)?)
            }
            Contradiction::TimeGoesBack {
                time_ns, before_ns, ..
            } if joined::do_times_count(events, style, present.indexes) => {
                let kind = ReadErrorKind::Unordered {
                    back_ns: before_ns - time_ns,
                };
                return Err(ReadError {
                    kind,
                    ..found.into()
                });
            }
            Contradiction::TimeGoesBack { .. } => Some(repair_times(events, present.indexes)?),
            Contradiction::IndexGoesBack { .. } => Some(sort_by_index(events)?),
            Contradiction::StillOpen { .. } => lift_drains(events),
            // New invocations would hide the order of the indexes.
            Contradiction::NotInvoked { .. } if !is_by_index(events) => {
                Some(sort_by_index(events)?)
            }
            Contradiction::NotInvoked { .. } => {
                add_invocations(events).or_else(|| take_for_remarks(events))
            }
            Contradiction::OtherName { .. } => split_drains(events),
            _ => None,
        };
        notes.push(note.ok_or(found)?);
    }
    if has_constant_times(&history.events) {
        history.events.count_as_time();
        let note = "all events have the same time: the order of the file counts";
        notes.push(note.to_owned());
    }
    if !present.processes && notes.is_empty() {
        let note = "no operation names a process: assuming one sequential process";
        notes.push(note.to_owned());
    }
    let events = &history.events;
    let is_open_tie = |at: &usize| {
        events.times[at - 1] == events.times[*at]
            && events.slots[at - 1] != events.slots[*at]
            && follows_end(events, *at)
    };
    if let ties @ 1.. = (1..events.len()).filter(is_open_tie).count() {
        notes.push(format!(
            "models take two operations for concurrent if one begins at the very time that the other \
             ends (cases: {ties}; remove the times to make the order of the file count)"
        ));
    }
    history.events.notes = notes;
    Ok(())
}

/// Returns true if the event is a client's invocation, and the one before it is not an invocation.
fn follows_end(events: &Events, at: usize) -> bool {
    let invokes = |at: usize| events.kinds[at] == EventType::Invoke;
    at > 0 && invokes(at) && !invokes(at - 1) && events.process(at) != Process::Nemesis
}

/// Returns true if all times are equal, which would leave the order of events unknown.
fn has_constant_times(events: &Events) -> bool {
    let times = events.times_ns();
    times.len() > 2 && times.first() == times.last()
}

/// Adjusts timestamps to match the order of the events.
///
/// Jepsen stamps an event, appends it to the history and only then sends the request. Threads race
/// between the first two steps, so the file order is authoritative. A time that steps back is moved
/// to just after its predecessor.
fn repair_times(events: &mut Events, indexed: bool) -> Result<String, ReadError> {
    let (mut steps, mut farthest_ns) = (0, 0);
    let [mut before, mut latest, mut adjusted] = [0_u64; 3];
    for position in 0..events.len() {
        let time_ns = events.times[position];
        steps += usize::from(time_ns < before);
        let back_ns = latest.saturating_sub(time_ns);
        let is_answer = events.kinds[position] == EventType::Ok;
        if back_ns > RACE_NS_MAX && is_answer && !indexed {
            let line = events.line(position).unwrap_or(0) as usize;
            return Err(ReadErrorKind::Unordered { back_ns }.at_line(line));
        }
        farthest_ns = farthest_ns.max(back_ns);
        // A tie would make an invocation concurrent with the completion before it.
        let is_tie = time_ns == before && time_ns == adjusted && !follows_end(events, position);
        if time_ns <= adjusted && !is_tie && position > 0 {
            adjusted = adjusted.saturating_add(1);
        } else {
            adjusted = time_ns;
        }
        events.times[position] = adjusted;
        (before, latest) = (time_ns, latest.max(time_ns));
    }
    let often = match steps {
        1 => "once".to_owned(),
        _ => format!("{steps} times"),
    };
    let far = Span(farthest_ns);
    Ok(format!(
        "time steps back {often}, by up to {far}: the order of the file counts"
    ))
}

/// Sorts the events by index, for files that were sorted by another field. If an index repeats,
/// the indexes do not number the events, and the file order is kept.
fn sort_by_index(events: &mut Events) -> Result<String, ReadError> {
    let mut order: Vec<usize> = (0..events.len()).collect();
    order.sort_by_key(|at| events.index(*at));
    let repeats = |pair: &[usize]| events.index(pair[0]) == events.index(pair[1]);
    if order.windows(2).any(repeats) {
        let timed = events.is_timed();
        if !timed && joined::restarts_indexes(joined::stamps(events, |at| events.index(at))) {
            return Err(ReadErrorKind::Malformed(joined::UNTIMED.to_owned()).nowhere());
        }
        events.number_from(0);
        events.naming = Naming::Lines;
        if !timed {
            events.count_as_time();
        }
        return Ok("indexes repeat: the order of the file counts".to_owned());
    }
    let mut sorted = Events::new();
    sorted.copy_from(events, order);
    *events = sorted;
    Ok("the events are in another order than their indexes, which count".to_owned())
}

fn is_by_index(events: &Events) -> bool {
    (1..events.len()).all(|at| events.index(at - 1) < events.index(at))
}

/// Inserts an invocation just before each completion, if the history has only completions.
fn add_invocations(events: &mut Events) -> Option<String> {
    let is_client = |at: usize| events.process(at) != Process::Nemesis;
    if (0..events.len()).any(|at| is_client(at) && events.kinds[at] == EventType::Invoke) {
        return None;
    }
    let timed = events.is_timed();
    let are_pairs = (0..events.len()).filter(|at| is_client(*at)).all(|at| {
        let value = events.value_of(events.values[at]);
        matches!(value.as_list(), Some([key, _]) if key.as_list().is_none())
    });
    let has_tokens = has_tokens(events);
    let (mut whole, mut indexes) = (Events::new(), Steps::default());
    for (position, event) in events.iter().enumerate() {
        let line = events.line(position).unwrap_or(0);
        let mut push = |event: Event, annotation: Annotation| {
            indexes.push(event.index);
            let index = whole.len() as u64;
            let time_ns = match (timed, whole.times.last()) {
                (false, _) => index,
                // Equal times would make the operations concurrent.
                (true, Some(last)) if event.kind == EventType::Invoke && event.time_ns <= *last => {
                    last.saturating_add(1).max(event.time_ns)
                }
                (true, last) => event.time_ns.max(last.copied().unwrap_or(0)),
            };
            let event = Event {
                index,
                time_ns,
                ..event
            };
            whole.push_with_line(&event, annotation, line);
        };
        if is_client(position) {
            let invocation = Event {
                kind: EventType::Invoke,
                value: argument(&event, has_tokens),
                node: None,
                error: None,
                path: Vec::new(),
                ..event.clone()
            };
            push(invocation, Annotation::default());
        }
        push(event, events.annotation(position));
    }
    let lacks_argument =
        |at: usize| whole.values[at].is_nil() && whole.process(at) != Process::Nemesis;
    whole.may_hide_keys = are_pairs && (0..whole.len()).any(lacks_argument);
    whole.lacks_invocations = true;
    whole.naming = match events.naming {
        Naming::Lines => Naming::Lines,
        _ => Naming::Completions(indexes),
    };
    *events = whole;
    let note = "no operation has an invocation: each completion is read as an operation of its own, \
                one after the other";
    Some(note.to_owned())
}

/// Gives the nemesis the events of clients whose name occurs only with the type `info`. A generator
/// of Jepsen can hand such an event to a client, which then does something beside the workload.
fn take_for_remarks(events: &mut Events) -> Option<String> {
    let of_clients = (0..events.len()).filter(|at| events.slots[*at] != NEMESIS);
    let (infos, others): (Vec<_>, Vec<_>) =
        of_clients.partition(|at| events.kinds[*at] == EventType::Info);
    let operations = HashSet::<_>::from_iter(others.iter().map(|at| events.fs[*at]));
    let mut count = 0;
    for at in infos {
        if !operations.contains(&events.fs[at]) {
            events.slots[at] = NEMESIS;
            count += 1;
        }
    }
    let note = "events of type info whose name no client invokes count as the nemesis's";
    (count > 0).then(|| format!("{note}: {count}"))
}

/// Returns true if a number in the completion of an acquire cannot be its owner, because there are
/// releases and none of them has a number.
fn has_tokens(events: &Events) -> bool {
    let release = events.symbol("release");
    let releases = (0..events.len()).filter(|at| Some(events.fs[*at]) == release);
    let mut values = releases.map(|at| events.value_of(events.values[at]));
    let is_numbered = |value: Value| {
        value.as_int().is_some() || matches!(value.as_list(), Some([_, Value::Int(_)]))
    };
    release.is_some() && !values.any(is_numbered)
}

/// Returns the argument that led to a completion. The value of a query is its result.
fn argument(completion: &Event, has_tokens: bool) -> Value {
    match (&*completion.f, &completion.value) {
        ("acquire" | "release", Value::Bool(_)) => return Value::Nil,
        ("acquire", Value::Int(_)) if has_tokens => return Value::Nil,
        ("acquire", Value::List(pair)) if has_tokens => {
            if let [key, Value::Int(_)] = &pair[..] {
                return Value::List(vec![key.clone(), Value::Nil]);
            }
        }
        _ => {}
    }
    let is_query = QUERIES.contains(&&*completion.f) && !has_steps(&completion.value);
    match completion.value.as_list() {
        _ if !is_query => completion.value.clone(),
        Some([_, steps]) if has_steps(steps) => completion.value.clone(),
        _ => Value::Nil,
    }
}

/// Gives a process of its own to each drain whose client logs whole dequeues while it is open.
fn lift_drains(events: &mut Events) -> Option<String> {
    let (drain, dequeue) = (events.symbol(DRAIN)?, events.symbol(DEQUEUE)?);
    let unused = events.processes.clients().iter().max()?.checked_add(1)?;
    // The invocation of each process's open drain.
    let mut open: Vec<Option<usize>> = vec![None; events.processes.len()];
    let mut lifted = 0;
    for position in 0..events.len() {
        let slot = events.slots[position];
        let Some(open) = open.get_mut(slot as usize) else {
            continue;
        };
        let invokes = events.kinds[position] == EventType::Invoke;
        match (events.fs[position], *open) {
            (f, _) if f == drain && invokes => *open = Some(position),
            (f, Some(begun)) if f == drain => {
                events.slots[position] = events.slots[begun];
                *open = None;
            }
            (f, Some(begun)) if f == dequeue && invokes && events.slots[begun] == slot => {
                events.slots[begun] = events.processes.client_slot(unused.checked_add(lifted)?);
                lifted += 1;
            }
            // The drain was one of those that complete as a dequeue.
            (_, Some(begun)) if events.slots[begun] == slot => *open = None,
            _ => {}
        }
    }
    (lifted > 0).then(|| format!("drains around dequeues get a process of their own: {lifted}"))
}

/// Renames `drain` invocations that complete as `dequeue`. Jepsen's queue clients log each dequeue
/// of a drain that way.
fn split_drains(events: &mut Events) -> Option<String> {
    let (drain, dequeue) = (events.symbol(DRAIN)?, events.symbol(DEQUEUE)?);
    let mut open = vec![None; events.processes.len()];
    let mut split = 0;
    for position in 0..events.len() {
        let Some(open) = open.get_mut(events.slots[position] as usize) else {
            continue;
        };
        if events.kinds[position] == EventType::Invoke {
            *open = Some(position);
        } else if let Some(begun) = open.take()
            && (events.fs[begun], events.fs[position]) == (drain, dequeue)
        {
            events.fs[begun] = dequeue;
            split += 1;
        }
    }
    (split > 0).then(|| format!("dequeues within a drain are read as such: {split}"))
}

/// A duration in nanoseconds, displayed in a readable unit.
pub(crate) struct Span(pub u64);

impl std::fmt::Display for Span {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let ns = self.0 as f64;
        match self.0 {
            0..1_000 => write!(f, "{} ns", self.0),
            1_000..1_000_000 => write!(f, "{:.1} µs", ns / 1e3),
            1_000_000..1_000_000_000 => write!(f, "{:.1} ms", ns / 1e6),
            _ => write!(f, "{:.1} s", ns / 1e9),
        }
    }
}
