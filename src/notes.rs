//! What a run records in its history besides operations and faults.
//!
//! Each kind of note is a type. It is stored as a nemesis event with the note's name as `f` and its
//! JSON as the value. A field that earlier releases did not record has a default.

pub(crate) mod drivers;
pub(crate) mod ending;
pub(crate) mod events;
pub(crate) mod files;
pub(crate) mod groups;
pub(crate) mod images;
pub(crate) mod incidents;
pub(crate) mod inside;
pub(crate) mod messages;
mod ordered;
pub(crate) mod roles;
pub(crate) mod schedule;
pub(crate) mod setup;
pub(crate) mod stall;
#[cfg(test)]
mod tests;
pub(crate) mod timings;
pub(crate) mod usage;
pub(crate) mod versions;
pub(crate) mod watch;

use std::borrow::Borrow;

use histories::{Event, EventType, History, Process, Recorder, Value};
use serde::Serialize;
use serde::de::DeserializeOwned;

pub(crate) use ordered::Ordered;

/// A kind of note.
pub(crate) trait Note: Serialize + DeserializeOwned {
    /// The `f` of its events.
    const NAME: &'static str;

    /// Adds the note to a history. If that cannot be written, the clients stop the run.
    fn record(&self, recorder: &Recorder) {
        if let Err(error) = recorder.note(Self::NAME, histories::to_value(self)) {
            tracing::debug!(note = Self::NAME, %error, "not recorded");
        }
    }

    /// Adds the note to a history that was read, after its last event.
    fn append_to(&self, history: &mut History) {
        let last = history.events.last();
        let (index, time_ns) = last.map_or((0, 0), |it| (it.index, it.time_ns));
        history.events.push(Event {
            index: index.saturating_add(1),
            // A history without times has its indexes in their place.
            time_ns: time_ns.saturating_add(u64::from(time_ns == index)),
            process: Process::Nemesis,
            kind: EventType::Info,
            f: Self::NAME.into(),
            key: None,
            value: histories::to_value(self),
            node: None,
            error: None,
            path: Vec::new(),
        });
    }

    /// Returns the notes of this kind among nemesis events, in order.
    fn all(nemesis: impl IntoIterator<Item: Borrow<Event>>) -> impl Iterator<Item = Noted<Self>> {
        (nemesis.into_iter()).filter_map(|event| Self::of(event.borrow()))
    }

    /// Returns the last note of this kind among nemesis events.
    fn last(nemesis: impl IntoIterator<Item: Borrow<Event>>) -> Option<Noted<Self>> {
        Self::all(nemesis).last()
    }

    /// Reads a nemesis event. Returns `None` if it is of another kind.
    fn of(event: &Event) -> Option<Noted<Self>> {
        (&*event.f == Self::NAME).then(|| Noted {
            index: event.index,
            time_ns: event.time_ns,
            note: histories::from_value(&event.value).ok_or_else(|| event.value.clone()),
        })
    }
}

/// A note in a history.
#[derive(Debug)]
pub(crate) struct Noted<N> {
    pub index: u64,
    pub time_ns: u64,
    /// The note, or the event's value if that is malformed. A check must not take a malformed note
    /// for a missing one where that would favour the system.
    pub note: Result<N, Value>,
}

impl<N> Noted<N> {
    /// Returns the note unless it is malformed, for what only explains or excuses.
    pub(crate) fn ok(self) -> Option<N> {
        self.note.ok()
    }
}
