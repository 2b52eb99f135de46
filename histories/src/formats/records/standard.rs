//! Decides whether the fast readers, which know only Jepsen's names, have read all of a file.
//! Otherwise its fields are mapped.

use std::borrow::Cow;

use super::names::{self, Role, Scope};
use super::shape::Shape;
use super::{Layout, Mapping, Text, decode, literals, outcomes, read_texts};
use crate::drains::DRAIN;
use crate::event::EventType;
use crate::events::NEMESIS;
use crate::formats::error::{ReadError, ReadErrorKind};
use crate::formats::{Format, detect, joined, jsonl, pasted};
use crate::history::History;
use crate::naming::Naming;
use crate::tuples::{QUERIES, Tuples};

type Read = Result<(History, Format), ReadError>;

/// Returns the format of a file that begins so, if its fields can be mapped.
pub(in crate::formats) fn mappable(beginning: &[u8]) -> Option<Format> {
    let has_fields = |format: &Format| !matches!(format, Format::Binary | Format::JepsenLog);
    let format = detect(beginning).ok().filter(has_fields);
    format.filter(|_| !jsonl::has_header(beginning))
}

/// Returns what a fast reader has `read` of the file that begins so, or reads it again.
pub(in crate::formats) fn review<'a>(
    read: Read,
    (name, beginning): (&str, &[u8]),
    named: Option<Format>,
    load: impl Fn() -> Result<Cow<'a, [u8]>, ReadError>,
    mapping: &Mapping,
) -> Read {
    let is_unordered = |error: &ReadError| matches!(error.kind, ReadErrorKind::Unordered { .. });
    let is_settled = match &read {
        Ok((history, format)) => !may_lack_fields(history, *format),
        Err(error) if is_unordered(error) => false,
        // The file is not what the user says that it is.
        Err(_)
            if named.is_some()
                && (named != mappable(beginning) || named == Some(Format::PorcupineKv)) =>
        {
            true
        }
        Err(error) => matches!(
            error.kind,
            ReadErrorKind::Unreadable(_) | ReadErrorKind::TooLong
        ),
    };
    let may_have_numbers = mapping.is_whole
        && read
            .as_ref()
            .is_ok_and(|(history, _)| literals::may_be_in(history));
    if (is_settled && !may_have_numbers) || jsonl::has_header(beginning) {
        return read;
    }
    let was_parsed = read.as_ref().err().is_none_or(is_unordered);
    let mut mapped = map(name, load()?, was_parsed, mapping);
    if !matches!(mapped, Some(Ok(_)))
        && let Some(plain) = pasted::plain(&load()?)
        && let Some(again) = map(name, plain.as_bytes().into(), was_parsed, mapping)
    {
        mapped = Some(again.map(|(mut history, format)| {
            history.events.notes.push(pasted::NOTE.to_owned());
            (history, format)
        }));
    }
    match (read, mapped) {
        (_, Some(Ok(mapped))) if adds_numbers(&mapped.0) => Ok(mapped),
        (read, _) if is_settled => read,
        (Ok(fast), Some(Ok((mapped, _)))) if adds_nothing(&fast.0, &mapped) => Ok(fast),
        (read, mapped) => mapped.unwrap_or(read),
    }
}

/// Maps the fields. Returns `None` if the error of the fast reader says best what is wrong.
fn map(name: &str, bytes: Cow<'_, [u8]>, was_parsed: bool, mapping: &Mapping) -> Option<Read> {
    let (format, layout) = (mappable(&bytes)?, Layout::JsonRecords);
    let (name, text) = (name.to_owned(), decode(bytes, layout).ok()?);
    let text = Text::new(name, text, layout);
    let shape = Shape::of(&text, mapping)?;
    let read = read_texts(&mut [text], mapping).map(|history| (history, format));
    (read.is_ok() || was_parsed || !shape.is_standard()).then_some(read)
}

fn ignored_roles(history: &History) -> impl Iterator<Item = Option<Role>> {
    // Jepsen adds this one to an `info`.
    let names = history
        .passed_over
        .iter()
        .filter(|name| *name != "exception");
    names.map(|name| names::known(name, Scope::Event).role)
}

/// Returns true if an `ok` has an error such as `timeout`, or that of a `cas` one such as `mismatch`.
fn has_doubtful_success(history: &History) -> bool {
    let events = &history.events;
    events.errors.iter().any(|&(at, error)| {
        let [f, error] = [events.fs[at as usize], error].map(|name| events.symbol_name(name));
        events.kinds[at as usize] == EventType::Ok
            && (outcomes::is_bad_news(error) || f == "cas" && outcomes::is_word(error))
    })
}

/// Returns true if a field that was ignored may decide the verdict.
fn may_lack_fields(history: &History, format: Format) -> bool {
    let events = &history.events;
    let is_json = matches!(format, Format::Jsonl | Format::ElleJson);
    let is_jepsens = !events.nemesis.is_empty() && matches!(events.naming, Naming::Indexes);
    let is_paired = history.has_invocations() && events.symbol(DRAIN).is_none();
    let all_of = |kind| {
        (0..events.len())
            .filter(move |at| events.kinds[*at] == kind && events.slots[*at] != NEMESIS)
    };
    let is_nil = |at: usize| events.values[at].is_nil();
    let is_query = |at: &usize| QUERIES.contains(&events.symbol_name(events.fs[*at]));
    let answers = || all_of(EventType::Ok).filter(is_query);
    let lacks_results = || answers().next().is_some() && answers().all(is_nil);
    let has_cas = events.symbol("cas").is_some() && events.nemesis.is_empty();
    if is_json && is_paired && !is_jepsens && has_doubtful_success(history) {
        return true;
    }
    let may_be_joined = || {
        is_paired
            && !events.is_timed()
            && joined::seams(joined::stamps(events, |_| 0))
                .next()
                .is_some()
    };
    ignored_roles(history).any(|role| match role {
        None | Some(Role::Ignore) if is_jepsens => false,
        // A field such as `elapsed` or `meta` may hold the times.
        Some(Role::Ignore) if may_be_joined() => true,
        Some(Role::Ignore | Role::Node) => false,
        Some(Role::Id | Role::Index) if events.is_timed() => false,
        _ if is_json && is_paired => true,
        Some(_)
            if is_paired && events.nemesis.is_empty() && matches!(events.naming, Naming::Lines) =>
        {
            true
        }
        // Tests of Jepsen add what they like, and its checkers read none of it. So a field counts
        // only if it says what the standard ones do not.
        Some(Role::Swapped) => true,
        Some(Role::Ok) => has_cas,
        Some(Role::Key) => events.keys.is_empty() && history.tuples() == Tuples::No,
        Some(Role::Value | Role::Argument | Role::Input) => all_of(EventType::Invoke).all(is_nil),
        Some(Role::Result | Role::Output) => has_cas || lacks_results(),
        Some(Role::Time) => is_paired && !events.is_timed(),
        Some(Role::Client) => is_paired && events.processes.len() == 1,
        _ => false,
    })
}

/// Returns true if mapping has kept the order, and recovered numbers for a user's model.
fn adds_numbers(mapped: &History) -> bool {
    mapped
        .origin()
        .is_some_and(|origin| origin.has_literals() && !origin.is_reordered)
}

/// Returns true if the other fields only confirm the order of the file. The fast reader keeps more
/// of it: its indexes, its nemesis, and the order of events within one tick of a coarse clock.
fn adds_nothing(fast: &History, mapped: &History) -> bool {
    use Role::{Id, Ignore, Index, Node, Time};
    let is_in_order = mapped.origin().is_some_and(|origin| !origin.is_reordered);
    let mut roles = ignored_roles(fast).flatten();
    (is_in_order || fast.events.is_timed())
        && !has_doubtful_success(fast)
        && roles.all(|role| [Id, Ignore, Index, Node, Time].contains(&role))
}
