//! Finds values that nothing wrote, and for which the file is more likely to blame than the system.

use std::cell::LazyCell;

use rustc_hash::{FxHashMap, FxHashSet};

use super::names::plain;
use super::outcomes::{is_like_status, word_of};
use super::timeline::{Entry, Place, Timeline};
use crate::events::Packed;
use crate::tuples::QUERIES;
use crate::value::Value;

const IF_A_VALUE: &str = "--field result=NAME if it is a value as it stands";

/// Returns the first such result, with the message. In a table, the format of a column may have
/// changed how a value is spelled.
pub(super) fn result(timeline: &Timeline, is_table: bool) -> Option<(Place, String)> {
    let (events, entries) = (&timeline.events, &timeline.entries);
    let stored = |entry: &Entry| stored(timeline, entry);
    let written = LazyCell::new(|| FxHashSet::<Packed>::from_iter(entries.iter().map(stored)));
    let letters = |value| String::from_iter(plain(&word_of(&events.value_of(value))));
    let by_letters = LazyCell::new(|| {
        let values = entries.iter().map(stored).filter(|it| !it.is_nil());
        FxHashMap::<_, _>::from_iter(values.map(|value| (letters(value), value)))
    });
    // The result of appends is no single value that was written.
    let may_be_respelled = is_table && events.symbol("append").is_none();
    entries.iter().find_map(|entry| {
        let (f, text) = (events.symbol_name(entry.f), events.text(entry.output));
        let status = text.filter(|it| is_like_status(it));
        let is_result = QUERIES.contains(&f) && !entry.output.is_nil();
        if !is_result || (status.is_none() && !may_be_respelled) || written.contains(&entry.output)
        {
            return None;
        }
        let cause = match status {
            Some(word) => format!(
                "may be a status (hint: --status {} with unknown, fail or missing; \
                 --field status=NAME for a field of statuses; {IF_A_VALUE})",
                basics::shell_word(format!("{word}=MEANING"))
            ),
            None => {
                let twin = *by_letters.get(&letters(entry.output))?;
                text.or(events.text(twin))?;
                format!(
                    "may be {} in another format (hint: give all columns of values one format; \
                     {IF_A_VALUE})",
                    events.value_of(twin)
                )
            }
        };
        let result = events.value_of(entry.output);
        let what = format!("the {f} returned {result}, which nothing wrote and which {cause}");
        Some(((entry.file, entry.line), what))
    })
}

/// Returns the first of these conditional writes that succeeded although nothing wrote what it expects.
pub(super) fn condition(
    timeline: &Timeline,
    numbers: &[usize],
    initial: Option<&Value>,
) -> Option<(Place, String)> {
    let (events, entries) = (&timeline.events, &timeline.entries);
    let initial = initial.and_then(|value| events.find(value));
    let values = entries.iter().map(|it| stored(timeline, it)).chain(initial);
    let written = LazyCell::new(|| FxHashSet::from_iter(values));
    numbers.iter().find_map(|number| {
        let entry = &entries[*number];
        let expected = events.list(entry.input)?.get(0)?;
        (entry.output != Packed::FALSE && !expected.is_nil() && !written.contains(&expected)).then(
            || {
                let what = format!(
                    "the write expects {}, which nothing wrote and which may be a version (hint: \
                 --field expected-version=NAME if it is, or else --field from=NAME)",
                    events.value_of(expected)
                );
                ((entry.file, entry.line), what)
            },
        )
    })
}

fn stored(timeline: &Timeline, entry: &Entry) -> Packed {
    let new_value = timeline
        .events
        .list(entry.input)
        .and_then(|pair| pair.get(1));
    let events = &timeline.events;
    let is_leased = events.symbol_name(entry.f) == "put-leased";
    let leased = || {
        events.find(
            events
                .value_of(is_leased.then_some(entry.input)?)
                .get("value")?,
        )
    };
    new_value.or_else(leased).unwrap_or(entry.input)
}
