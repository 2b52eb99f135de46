//! Consistency checks that every history must pass, regardless of its source.

use std::fmt;
use std::sync::Arc;

use crate::event::EventType;
use crate::events::{Events, NEMESIS};

/// An event's location, for error messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum At {
    /// A line of the file it was read from, 1-based.
    Line(u32),
    /// The event's index, if it has no source line.
    Index(u64),
}

impl fmt::Display for At {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            At::Line(line) => write!(f, "line {line}"),
            At::Index(index) => write!(f, "index {index}"),
        }
    }
}

/// A history that contradicts itself.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{at}: {contradiction}")]
pub struct Inconsistency {
    /// The first inconsistent event.
    pub at: At,
    /// The rule that it violates.
    pub contradiction: Contradiction,
}

/// A violation of the rules for a well-formed history.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Contradiction {
    /// A completion without an open invocation.
    #[error("{kind} of {f} completes an operation that process {process} has not invoked")]
    NotInvoked {
        /// The process.
        process: u64,
        /// The operation name in the completion.
        f: Arc<str>,
        /// The completion's type.
        kind: &'static str,
    },
    /// A second invocation while the first is open.
    #[error("process {process} invokes {f} while its {open} of {invoked} is still open")]
    StillOpen {
        /// The process.
        process: u64,
        /// The name of the new operation.
        f: Arc<str>,
        /// The name of the open operation.
        open: Arc<str>,
        /// The location of the open invocation.
        invoked: At,
    },
    /// A completion whose operation name differs from its invocation's.
    #[error("process {process} completes {f}, but what it invoked on {invoked} is {open}")]
    OtherName {
        /// The process.
        process: u64,
        /// The name in the completion.
        f: Arc<str>,
        /// The name in the invocation.
        open: Arc<str>,
        /// The location of the invocation.
        invoked: At,
    },
    /// A completion whose key differs from its invocation's.
    #[error("process {process} completes {f} of key {key}, but invoked it of another on {invoked}")]
    OtherKey {
        /// The process.
        process: u64,
        /// The operation.
        f: Arc<str>,
        /// The completion's key.
        key: String,
        /// The location of the invocation.
        invoked: At,
    },
    /// A time earlier than the previous event's.
    #[error("time {time_ns} is before the time {before_ns} of {before}: time must not go back")]
    TimeGoesBack {
        /// The event's time.
        time_ns: u64,
        /// The previous event's time.
        before_ns: u64,
        /// The previous event's location.
        before: At,
    },
    /// An index that is not greater than the previous event's.
    #[error("index {index} does not come after the index {before_index} of {before}")]
    IndexGoesBack {
        /// The event's index.
        index: u64,
        /// The previous event's index.
        before_index: u64,
        /// The previous event's location.
        before: At,
    },
}

/// Checks that the events are consistent with each other.
pub(crate) fn validate(events: &Events) -> Result<(), Inconsistency> {
    // The invocation that each process has open, as its position plus one; 0 for none.
    let mut open: Vec<u32> = vec![0; events.processes.len()];
    let (mut index, mut time_ns) = (events.indexes.get(0), 0);
    let rows = events.kinds.iter().zip(&events.slots).zip(&events.times);
    for (position, ((kind, slot), time)) in rows.enumerate() {
        let next = events.indexes.get(position);
        let is_ordered = *time >= time_ns && (next > index || position == 0);
        let contradiction = if is_ordered {
            pairs(events, position, *kind, *slot, &mut open)
        } else {
            Some(order_violation(events, position))
        };
        if let Some(contradiction) = contradiction {
            return Err(Inconsistency {
                at: at(events, position),
                contradiction,
            });
        }
        (index, time_ns) = (next, *time);
    }
    Ok(())
}

/// Returns the contradiction for an event that is out of order with its predecessor.
fn order_violation(events: &Events, position: usize) -> Contradiction {
    let before = at(events, position - 1);
    let (index, before_index) = (events.index(position), events.index(position - 1));
    if index <= before_index {
        return Contradiction::IndexGoesBack {
            index,
            before_index,
            before,
        };
    }
    Contradiction::TimeGoesBack {
        time_ns: events.times[position],
        before_ns: events.times[position - 1],
        before,
    }
}

/// Checks an event against the operation its process has open.
///
/// An `info` frees the process. Jepsen retires such a process, but some histories reuse its number.
/// The old operation's outcome remains unknown.
#[inline]
fn pairs(
    events: &Events,
    position: usize,
    kind: EventType,
    slot: u32,
    open: &mut [u32],
) -> Option<Contradiction> {
    if slot == NEMESIS {
        return None;
    }
    let open = &mut open[slot as usize];
    if kind == EventType::Invoke {
        let before = std::mem::replace(open, position as u32 + 1);
        return (before != 0).then(|| Contradiction::StillOpen {
            process: events.processes.client(slot),
            f: name(events, position),
            open: name(events, before as usize - 1),
            invoked: at(events, before as usize - 1),
        });
    }
    let began = std::mem::take(open);
    if began == 0 {
        return Some(Contradiction::NotInvoked {
            process: events.processes.client(slot),
            f: name(events, position),
            kind: kind.name(),
        });
    }
    let began = began as usize - 1;
    if events.fs[position] != events.fs[began] {
        return Some(Contradiction::OtherName {
            process: events.processes.client(slot),
            f: name(events, position),
            open: name(events, began),
            invoked: at(events, began),
        });
    }
    let key = events.key(position);
    (!key.is_nil() && key != events.key(began)).then(|| Contradiction::OtherKey {
        process: events.processes.client(slot),
        f: name(events, position),
        key: events.value_of(key).to_string(),
        invoked: at(events, began),
    })
}

fn name(events: &Events, position: usize) -> Arc<str> {
    events.shared_name(events.fs[position])
}

/// Returns the event's source line, or its index if it has no line.
fn at(events: &Events, position: usize) -> At {
    events
        .line(position)
        .map_or_else(|| At::Index(events.index(position)), At::Line)
}
