//! Watches the times that a logger gives a trace. They may be from clocks that cannot be compared, or
//! show that a node's lines are out of order, as when the parts of a rotated log are joined.

use std::collections::HashMap;

use histories::envelope::Entry;

use super::event::{Action, Event, Id, Place};
use super::rule::Rule;

/// Threads that race to one log stamp their lines at most this far out of order.
const RACE_NS_MAX: u64 = 1_000_000_000;
const HOUR_NS: u64 = 3_600_000_000_000;
const YEAR_2001_NS: u64 = 1_000_000_000_000_000_000;
/// Times of day that lie further apart may be of different days.
const UNDATED_SPAN_NS_MAX: u64 = 6 * HOUR_NS;
/// A trace with more nodes than this is not followed further.
const NODES_MAX: usize = 4_096;

/// What stands in for the date and the offset that a time lacks.
type Origin = [Option<String>; 2];

#[derive(Debug, Default)]
pub(super) struct Clocks {
    /// A bit for each number of times in the lines of reads and answers.
    stamps: u8,
    /// What the first such time counts from, and its time of day if it has no date.
    first: Option<(Option<Origin>, Option<u64>)>,
    /// The first that may count from elsewhere.
    other_origin: Option<Place>,
    /// The last time of each node that does not number its lines.
    latest: HashMap<(Option<Id>, Id), u64>,
    step_back: Option<(Place, Id)>,
}

impl Clocks {
    /// Notes an event, with its line if its time is from there and a logger wrote it.
    #[inline]
    pub(crate) fn note(&mut self, event: &Event, logged: Option<&Entry>) {
        if matches!(event.action, Action::Read { .. } | Action::Serve { .. }) {
            self.stamps |= 1 << logged.map_or(0, |entry| entry.stamps.len().min(7));
            logged.inspect(|entry| self.note_origin(entry, event.place));
        }
        if let Some(entry) = logged.filter(|entry| entry.field("seq").is_none())
            && let Some(time_ns) = event.latest_ns.filter(|_| self.latest.len() < NODES_MAX)
            && let node = (event.group.clone(), event.node.clone())
            && let Some(before_ns) = self.latest.insert(node, time_ns)
            && let back_ns = before_ns.saturating_sub(time_ns)
            && back_ns > RACE_NS_MAX
            // A program's own clock may start again with it, and a time of day does at midnight.
            && (time_ns > YEAR_2001_NS || entry.time_of_day_ns().is_some() && back_ns < 23 * HOUR_NS)
        {
            self.step_back
                .get_or_insert((event.place, event.node.clone()));
        }
    }

    fn note_origin(&mut self, entry: &Entry, place: Place) {
        let (origin, time_ns) = (entry.local_origin(), entry.time_of_day_ns());
        let (first, first_ns) = self.first.get_or_insert_with(|| (origin.clone(), time_ns));
        let apart_ns = first_ns
            .zip(time_ns)
            .map_or(0, |(one, other)| one.abs_diff(other));
        if *first != origin || apart_ns > UNDATED_SPAN_NS_MAX {
            self.other_origin.get_or_insert(place);
        }
    }

    /// Returns what the trace must have before a rule can be trusted.
    pub(crate) fn doubt(&self, rule: Rule) -> Option<String> {
        let need = match rule {
            Rule::FreshRead if self.stamps.count_ones() > 1 => {
                "a `time` of its own in every line, or in none"
            }
            Rule::FreshRead if self.other_origin.is_some() => "a date and an offset in every time",
            _ => return self.disorder(rule),
        };
        Some(need.to_owned())
    }

    /// Returns what the trace must have for a rule that rests on the order of a node's lines.
    pub(crate) fn disorder(&self, rule: Rule) -> Option<String> {
        (self.step_back.is_some() && !rule.compares_two_lines())
            .then(|| "`seq`, as a node's lines may be out of order".to_owned())
    }

    /// Returns why the times cannot be from a shared clock.
    pub(crate) fn mismatch(&self) -> Option<(Place, &'static str)> {
        let what = "this time may be of another day or zone than the earlier ones (hint: log the date \
                    and the offset, or leave out --shared-clock)";
        Some((
            self.other_origin
                .filter(|_| self.stamps.count_ones() == 1)?,
            what,
        ))
    }

    pub(crate) fn remark(&self) -> Option<(Place, String)> {
        let (place, node) = self.step_back.as_ref()?;
        let hint =
            "join its files from the oldest on; `seq` shows the order whatever the clock does";
        Some((
            *place,
            format!("the time of `{}` steps back (hint: {hint})", node.0),
        ))
    }
}
