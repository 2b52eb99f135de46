//! Gives events the numbers by which a reader of their file can find them.

use std::mem::take;

use crate::event::EventType;
use crate::events::Steps;
use crate::history::History;

/// What a file calls its events.
#[derive(Debug, Clone, Default)]
pub(crate) enum Naming {
    /// Their indexes.
    #[default]
    Indexes,
    /// Their lines, because it has no indexes, or they repeat.
    Lines,
    /// The indexes that the completions had before the reader made up their invocations.
    Completions(Steps),
}

impl History {
    /// Replaces indexes that the reader has made up by the file's own numbers, if those give the
    /// same order. Returns true if these are lines.
    ///
    /// An invocation that the file lacks shares the number of its completion, so the history is
    /// then fit only to be judged.
    #[doc(hidden)]
    pub fn number_as_in_file(&mut self) -> bool {
        let events = &mut self.events;
        let (numbers, are_lines) = match take(&mut events.naming) {
            Naming::Indexes => return false,
            Naming::Lines => (events.lines.clone(), true),
            Naming::Completions(indexes) => (indexes, false),
        };
        let is_in_order = |at: usize| {
            let may_share = events.lacks_invocations && events.kinds[at - 1] == EventType::Invoke;
            numbers.get(at - 1) < numbers.get(at).saturating_add(u64::from(may_share))
        };
        if !(1..events.len()).all(is_in_order) {
            return false;
        }
        let is_timed = events.is_timed();
        events.indexes = numbers;
        if !is_timed {
            events.count_as_time();
        }
        are_lines
    }
}
