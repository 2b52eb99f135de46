//! Reads events with Jepsen's names, and decides whether that has accounted for all of a file.
//! Otherwise its fields are mapped.

use std::mem::take;

use basics::shell_word;

use super::names::{self, Role, Scope};
use super::shape::Shape;
use super::weights::Weight;
use super::{Mapping, Read, Row, Text, edn, json, literals, malformed, outcomes, read_texts};
use crate::drains::DRAIN;
use crate::event::EventType;
use crate::events::NEMESIS;
use crate::formats::error::{ReadError, ReadErrorKind};
use crate::formats::fields::{Extra, Fields, Style};
use crate::formats::input::Input;
use crate::formats::lines::Lines;
use crate::formats::{Format, joined, jsonl, threads};
use crate::history::History;
use crate::naming::Naming;
use crate::tuples::{QUERIES, Tuples};
use crate::value::Value;

/// The default name of an operation, as in some of Elle's examples.
const TRANSACTION: &str = "txn";

/// Reads a long file with one event in each line, without loading it. Returns `None` for any other.
pub(super) fn stream(
    input: &Input,
    format: Format,
) -> Result<Option<Result<History, ReadError>>, ReadError> {
    let style = match format {
        Format::Jsonl => Style::Json,
        Format::Edn | Format::PorcupineKv => Style::Edn,
        _ => return Ok(None),
    };
    let (source, length) = input.reader()?;
    Ok(threads::read(source, length, style)?.map(Lines::into_validated))
}

/// Reads a text in any layout.
pub(in crate::formats) fn parse(text: &str, format: Format) -> Result<History, ReadError> {
    let style = if format.is_edn() {
        Style::Edn
    } else {
        Style::Json
    };
    let mut lines = Lines::new(style, true);
    let Err(in_line) = lines.read(text.as_bytes()) else {
        return lines.into_validated();
    };
    // The reader that got further counts. On a tie, a syntax error in a line (it has a column)
    // may only mean that a value goes on in the next.
    let (line, column) = (in_line.line, in_line.column);
    parse_rows(text, style).map_err(|error| {
        let is_further = error.line > line || error.line == line && column.is_some();
        if is_further || format != Format::Jsonl {
            error
        } else {
            in_line
        }
    })
}

/// Reads one list or sequence of events. In JSON, our header may come first.
pub(in crate::formats) fn parse_rows(text: &str, style: Style) -> Result<History, ReadError> {
    let (mut lines, mut is_first, mut are_unnamed) = (Lines::new(style, true), true, None);
    let add = &mut |row: &mut Row<'_>| {
        let place = (row.line, row.column);
        if take(&mut is_first) && style == Style::Json && row.record.get("format").is_some() {
            lines.header = Some(jsonl::read_header(row.record).map_err(|kind| kind.at(place))?);
            return Ok(());
        }
        let mut fields = Fields::of(row.record, row.line, Some(row.column), row.marks, style)?;
        if lines.header.is_none() {
            lines.builder.assign_process(&mut fields)?;
            let is_client = fields.process.as_ref().and_then(Value::as_u64).is_some();
            if is_client && *are_unnamed.get_or_insert(fields.f.is_none()) {
                fields.f.get_or_insert_with(|| TRANSACTION.into());
            }
        }
        lines.push(fields)
    };
    let around = match style {
        Style::Json => json::read(text, &Mapping::default(), add)?,
        Style::Edn => edn::read(text, &Mapping::default(), add)?,
    };
    if around.lists > 1 || !around.members.is_empty() {
        return Err(malformed(
            "expected one list of events, with nothing around it",
        ));
    }
    let mut history = lines.into_validated()?;
    history.events.notes.extend(around.deviations.notes());
    Ok(history)
}

/// Returns true if mapping the fields can add nothing to what was read.
pub(super) fn is_settled(history: &History, format: Format, mapping: &Mapping) -> bool {
    !may_lack_fields(history, format, mapping)
        && !(mapping.is_whole && literals::may_be_in(history))
}

/// Returns what has been `read` of a text, or else what mapping its fields gives.
pub(super) fn review(
    read: Result<History, ReadError>,
    text: &Text<'_>,
    format: Format,
    mapping: &Mapping,
) -> Read {
    let read = match read {
        Ok(history) if is_settled(&history, format, mapping) => {
            return accept(history, format, mapping);
        }
        read => read,
    };
    let was_parsed =
        (read.as_ref().err()).is_none_or(|it| matches!(it.kind, ReadErrorKind::Unordered { .. }));
    let mapped = Shape::of(text, mapping).and_then(|shape| {
        let mapped = read_texts(std::slice::from_ref(text), mapping);
        // Else the first error says best what is wrong.
        (mapped.is_ok() || was_parsed || !shape.is_standard() || mapping.is_given())
            .then_some(mapped)
    });
    match (read, mapped) {
        (_, Some(Ok(mapped))) if adds_numbers(&mapped) => Ok((mapped, Some(format))),
        (Ok(fast), _) if !may_lack_fields(&fast, format, mapping) => accept(fast, format, mapping),
        (Ok(fast), Some(Ok(mapped))) if adds_nothing(&fast, &mapped, mapping) => {
            order(fast, format, mapping)
        }
        (_, Some(mapped)) => Ok((mapped?, Some(format))),
        (read, None) => accept(read?, format, mapping),
    }
}

/// Refuses a history that has not been mapped, if a field that was left out may bear on its updates.
pub(super) fn accept(history: History, format: Format, mapping: &Mapping) -> Read {
    let of_clients = history.events.len() - history.events.nemesis.len();
    let is_open = |extra: &&Extra| match history.has_invocations() {
        _ if history.header.run.is_some() || extra.count == of_clients && !extra.varies => false,
        true if !extra.asked[0] => false,
        _ => bears(extra, is_jepsens(&history, format)),
    };
    if let Some(Extra { name, .. }) = extras(&history, mapping).map(|it| it.0).find(is_open) {
        return Err(malformed(format!(
            "the field {name} is not understood, and may be a condition, a lifetime or a token (hint: \
             only events with invocations and without our header can be mapped; --field ROLE={} with \
             ignore if it cannot change a result)",
            shell_word(name)
        )));
    }
    order(history, format, mapping)
}

/// Applies `--field time=`, and tells Porcupine's histories from others in EDN.
fn order(mut history: History, format: Format, mapping: &Mapping) -> Read {
    let events = &mut history.events;
    if mapping.path(Role::Time) == Some("") {
        events.count_as_time();
    }
    let names = ["get", "put", "append"].map(|f| events.symbol(f));
    let is_other = |at: &usize| !names.contains(&Some(events.fs[*at]));
    match (format == Format::PorcupineKv)
        .then(|| (0..events.len()).find(is_other))
        .flatten()
    {
        Some(at) if mapping.format.is_some() => {
            let what = format!(
                "expected :f to be one of :get, :put, :append, found :{}",
                events.get(at).f
            );
            Err(ReadErrorKind::Malformed(what).at_line(events.line(at).unwrap_or(0) as usize))
        }
        Some(_) => Ok((history, Some(Format::Edn))),
        None => Ok((history, Some(format))),
    }
}

/// Returns the fields that were left out and that the user has not dismissed, with their roles.
fn extras<'a>(
    history: &'a History,
    mapping: &'a Mapping,
) -> impl Iterator<Item = (&'a Extra, Option<Role>)> {
    // Jepsen adds this one to an `info`.
    let extras = (history.events.extras.iter())
        .filter(|it| it.name != "exception" && !mapping.ignores(&it.name));
    extras.map(|extra| (extra, names::known(&extra.name, Scope::Event).role))
}

/// Tests of Jepsen add what they like, and its checkers read none of it.
fn is_jepsens(history: &History, format: Format) -> bool {
    let (has_nemesis, is_numbered) = (
        !history.events.nemesis.is_empty(),
        !matches!(history.events.naming, Naming::Lines),
    );
    // The test of Kafka is known by its operations.
    let has = |f| history.events.symbol(f).is_some();
    match format {
        Format::Jsonl | Format::ElleJson => has_nemesis && is_numbered,
        _ => has_nemesis || is_numbered || has("assign") && (has("poll") || has("txn")),
    }
}

/// Returns true if a field of a request may be a condition, a lifetime or a token.
fn bears(extra: &Extra, is_jepsens: bool) -> bool {
    let role = names::known(&extra.name, Scope::Event).role;
    // What writes ask for and queries do not is none of Jepsen's extras.
    let is_excused = is_jepsens && !matches!(extra.asked, [_, true, false]);
    role.is_some_and(|role| role.is_qualifier() && role != Role::From)
        || match Weight::of(&extra.name) {
            Weight::Span => !is_excused && !extra.asked[2],
            Weight::Unknown => !is_excused && role.is_none(),
            weight => weight == Weight::Bearing,
        }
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

/// Returns true if a field that was left out may decide the verdict.
fn may_lack_fields(history: &History, format: Format, mapping: &Mapping) -> bool {
    let (events, is_jepsens) = (&history.events, is_jepsens(history, format));
    let is_json = matches!(format, Format::Jsonl | Format::ElleJson);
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
    let may_be_joined = || {
        is_paired
            && !events.is_timed()
            && joined::seams(joined::stamps(events, |_| 0))
                .next()
                .is_some()
    };
    is_json && is_paired && !is_jepsens && has_doubtful_success(history)
        || extras(history, mapping).any(|(extra, role)| match role {
            _ if is_paired && extra.asked[0] && bears(extra, is_jepsens) => true,
            Some(Role::Token | Role::Owner) if is_paired && events.symbol("acquire").is_some() => {
                true
            }
            None | Some(Role::Ignore) if is_jepsens => false,
            // A field such as `elapsed` or `meta` may hold the times.
            None | Some(Role::Ignore) if may_be_joined() => true,
            None if Weight::of(&extra.name) <= Weight::Span => false,
            Some(Role::Ignore | Role::Node) => false,
            Some(Role::Id | Role::Index) if events.is_timed() => false,
            _ if is_json && is_paired => true,
            Some(_) if is_paired && !is_jepsens => true,
            // In Jepsen's files, a field counts only if it says what the standard ones do not.
            Some(Role::Swapped) => true,
            Some(Role::Ok) => has_cas,
            Some(Role::Key) => events.keys.is_empty() && history.tuples() == Tuples::No,
            Some(Role::Value | Role::Argument | Role::Input) => {
                all_of(EventType::Invoke).all(is_nil)
            }
            Some(Role::Result | Role::Output) => has_cas || lacks_results(),
            Some(Role::Time) => is_paired && !events.is_timed(),
            Some(Role::Client) => is_paired && events.processes.len() == 1,
            _ => false,
        })
}

/// Returns true if mapping has kept the order, and recovered numbers for a user's model.
fn adds_numbers(mapped: &History) -> bool {
    (mapped.origin()).is_some_and(|origin| origin.has_literals() && !origin.is_reordered)
}

/// Returns true if the other fields only confirm the order of the file. The first reading keeps more
/// of it: its indexes, its nemesis, and the order of events within one tick of a coarse clock.
fn adds_nothing(fast: &History, mapped: &History, mapping: &Mapping) -> bool {
    use Role::{Id, Ignore, Index, Node, Time};
    let origin = mapped.origin().unwrap_or_default();
    let mut roles = extras(fast, mapping).filter_map(|(_, role)| role);
    (!origin.is_reordered || fast.events.is_timed())
        && !origin
            .guesses
            .iter()
            .any(|it| matches!(it, super::Guess::Unread(..)))
        && !has_doubtful_success(fast)
        && roles.all(|role| [Id, Ignore, Index, Node, Time].contains(&role))
}
