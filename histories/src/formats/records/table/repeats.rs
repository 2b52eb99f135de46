//! The fast path for events in JSON lines: interprets each kind of operation once.
//!
//! ```text
//! {"worker":2,"event":"call","op":"write","k":"k32","value":7,"ts":1000}
//! {"worker":5,"event":"call","op":"write","k":"k4","value":81,"ts":2000}
//! ```
//!
//! These lines differ only in their digits, so they fit one pattern. How an operation is read depends on
//! its words, on which values are zero or negative, and on which are equal, but on no other digits. So
//! the first operation with two patterns and certain equal values is read in the general way, and shows
//! where all later ones have their key, input and output. Any other line is read in the general way.

use std::ops::Range;
use std::ptr;

use basics::{Error, Result};
use rustc_hash::FxHashMap;

use super::in_order::{Heading, InOrder, Invocation, Kept};
use super::{Row, Table};
use crate::events::{Events, Packed};
use crate::formats::records::Text;
use crate::formats::records::json::has_lines;
use crate::formats::records::names::{self, ANNOTATIONS, Role};
use crate::formats::records::pairs::Order;
use crate::formats::records::roles::Record;
use crate::formats::records::shape::{Content, Phase, Shape};
use crate::formats::records::timeline::Entry;
use crate::json::{self, rows::RowParser};
use crate::patterns::{Hole, LINE_BYTES_MAX, Patterns, is_of_word, lines, shape_of};
use crate::scanner::Scanner;
use crate::value::Value;

/// A line may have this many keys, arguments and results.
const CONTENTS_MAX: usize = 4;
/// After this many lines that fit no pattern, only one in as many may become one.
const MISSES: usize = 251;

/// What a value in a line is needed for.
#[derive(Clone, Copy, PartialEq)]
enum Use {
    Client,
    Id,
    Time,
    Index,
    /// It is a key, an argument or a result, or an item of one.
    Content,
    Nothing,
    /// It decides how the line is read, and so is part of the pattern.
    Word,
}

/// What the lines of a pattern are. Each hole has its use, and says whether it is quoted.
struct Form {
    phase: Phase,
    holes: Vec<(Use, bool)>,
}

/// A line that fits a pattern.
#[derive(Clone, Copy)]
pub(super) struct Match<'t> {
    pub line: &'t str,
    pattern: usize,
    /// Nil after the last.
    contents: [Packed; CONTENTS_MAX],
}

/// The patterns of an operation's lines, and for each of their contents the first that equals it.
type Kind = [usize; 3];

/// How the operations of one kind are read.
struct Recipe {
    first: Entry,
    /// Of the key, the input and the output.
    sources: [Source; 3],
    /// Whether they count as successes without saying so.
    is_unconfirmed: bool,
}

enum Source {
    Constant(Packed),
    /// The place among the contents of both lines.
    Content(usize),
    List(Vec<Source>),
}

impl Table<'_> {
    /// Adds a text that has one row in each line. Any error leaves the file to the other ways.
    pub(super) fn add_lines<'t>(
        &mut self,
        text: &'t Text<'_>,
        shape: &mut Shape,
        log: &mut InOrder<'t>,
    ) -> Result<()> {
        if !self.mapping.is_blind_to_digits() || !has_lines(text, self.mapping) {
            return Err(Error::usage("the text has no patterns"));
        }
        let (mut patterns, mut recipes) = (Patterns::new(), FxHashMap::default());
        let (mut parser, mut row) = (RowParser::default(), Value::Nil);
        let (mut words, mut misses) = (Vec::new(), 0_usize);
        for (number, line) in (1..).zip(lines(text.content())) {
            if let Some(pattern) = patterns.find(line, &mut words)
                && let form = &patterns.meanings[pattern]
                && let Some((heading, contents)) = self.read_holes(form, &words, number)
            {
                let event = Match {
                    line,
                    pattern,
                    contents,
                };
                if let Some(call) = self.pair(log, &heading, |_| Kept::Line(event))? {
                    self.complete_match(call, (&event, form.phase), &shape.marker, &mut recipes)?;
                }
            } else if let bare = line.trim_end_matches([' ', '\t', '\r', '\n'])
                && !bare.is_empty()
            {
                let mut scanner = Scanner::new(bare);
                let parsed = parser.next_into(&mut scanner, &mut row, 0);
                if parsed.is_err() || scanner.peek().is_some() || !matches!(row, Value::Map(_)) {
                    return Err(Error::usage("the line is not one object"));
                }
                if misses > MISSES + number as usize / 2 {
                    return Err(Error::usage("the lines are too varied"));
                }
                let content = shape.content(&row, number as usize - 1, self.mapping)?;
                self.add_row(&Row::new(&row, number), 0, content, Some(log))?;
                misses += 1;
                if let Content::Event(phase, marker) = content
                    && (misses < MISSES || misses.is_multiple_of(MISSES))
                    && line.len() <= LINE_BYTES_MAX
                    && !patterns.is_full()
                {
                    self.add_pattern(line, (&row, marker, phase), &mut patterns);
                }
            }
        }
        Ok(())
    }

    /// Makes a pattern of a line that has been read, if all its values have a plain use.
    fn add_pattern(
        &mut self,
        line: &str,
        (row, marker, phase): (&Value, &str, Phase),
        patterns: &mut Patterns<Form>,
    ) -> Option<()> {
        let record = self.roles.assign_event(row, marker, phase);
        let is_annotated = names::members(row).any(|(name, _)| ANNOTATIONS.contains(&name));
        (!is_annotated && record.has_lists_only_as_contents()).then_some(())?;
        let (mut scalars, mut holes, mut uses) = (Vec::new(), Vec::new(), Vec::new());
        find_scalars(line, &mut 0, (row, row), &mut scalars)?;
        for (place, value, field) in scalars {
            let (purpose, sample) = (use_of(field, &record)?, &line[place.clone()]);
            let is_quoted = line[..place.start].ends_with('"');
            let hole = match (purpose, value) {
                (Use::Word, _) | (Use::Content, Value::Int(..=0) | Value::Bool(_)) => continue,
                (Use::Content | Use::Nothing, Value::Nil) => continue,
                (Use::Content, Value::Int(_)) => Hole::Positive,
                (Use::Client | Use::Id, _) if is_quoted && sample.bytes().all(is_of_word) => {
                    Hole::Word
                }
                (_, Value::Text(_)) if is_quoted && !sample.contains('\\') => {
                    Hole::Text(shape_of(sample))
                }
                (_, Value::Int(_)) | (Use::Time | Use::Nothing, Value::Text(_)) if !is_quoted => {
                    Hole::Number(shape_of(sample))
                }
                _ => return None,
            };
            holes.push((place, hole));
            uses.push((purpose, is_quoted));
        }
        let count = |wanted| uses.iter().filter(|(own, _)| *own == wanted).count();
        let is_timed = self.order == Some(Order::Times);
        let is_plain = count(Use::Content) <= CONTENTS_MAX
            && count(Use::Time) == usize::from(is_timed)
            && self.clock.form().is_none_or(|form| form.has_date);
        is_plain.then_some(())?;
        patterns.add(line, holes, Form { phase, holes: uses })
    }

    fn read_holes(
        &mut self,
        form: &Form,
        words: &[&str],
        line: u32,
    ) -> Option<(Heading, [Packed; CONTENTS_MAX])> {
        let mut heading = Heading::new(form.phase, line);
        let mut contents = [Packed::NIL; CONTENTS_MAX];
        let (events, mut vacant) = (&mut self.timeline.events, contents.iter_mut());
        for (&(purpose, is_quoted), word) in form.holes.iter().zip(words) {
            let pack = |events: &mut Events| match is_quoted {
                true => Some(events.table.pack_text(word)),
                false => Some(events.table.pack_int(word.parse().ok()?)),
            };
            match purpose {
                Use::Client => heading.client = Some(pack(events)?),
                Use::Id => heading.id = Some(pack(&mut self.waiting)?),
                Use::Time => heading.time = Some(self.clock.read_again(word)?),
                Use::Index if !is_quoted => heading.index = Some(word.parse::<u32>().ok()?.into()),
                Use::Content => *vacant.next()? = pack(events)?,
                Use::Index | Use::Nothing | Use::Word => {}
            }
        }
        Some((heading, contents))
    }

    /// Adds the operation of a completion that fits a pattern.
    fn complete_match(
        &mut self,
        call: Invocation<'_>,
        (end, phase): (&Match<'_>, Phase),
        marker: &str,
        recipes: &mut FxHashMap<Kind, Option<Recipe>>,
    ) -> Result<()> {
        let Kept::Line(start) = &call.kept else {
            return self.complete_line(&call, (end.line, phase), marker);
        };
        let both = [start.contents, end.contents];
        let contents = both.as_flattened();
        let equals = contents.iter().fold(0, |digits, value| {
            let first = contents.iter().position(|other| other == value);
            digits * contents.len() + first.unwrap_or(0)
        });
        let kind = [start.pattern, end.pattern, equals];
        match recipes.get(&kind) {
            Some(Some(recipe)) => {
                let (timeline, first, mut entry) = (&mut self.timeline, &recipe.first, call.entry);
                (entry.f, entry.kind) = (first.f, first.kind);
                (entry.error, entry.node) = (first.error, first.node);
                [entry.key, entry.input, entry.output] = (recipe.sources.each_ref())
                    .map(|source| source.pack(contents, &mut timeline.events));
                if recipe.is_unconfirmed {
                    timeline.guesses.count_success(entry.f);
                }
                timeline.entries.push(entry);
            }
            Some(None) => self.complete_line(&call, (end.line, phase), marker)?,
            None => {
                let before = self.timeline.guesses.tally();
                self.complete_line(&call, (end.line, phase), marker)?;
                recipes.insert(kind, self.recipe(contents, before));
            }
        }
        Ok(())
    }

    fn complete_line(
        &mut self,
        call: &Invocation<'_>,
        (line, phase): (&str, Phase),
        marker: &str,
    ) -> Result<()> {
        let row = parse_again(line);
        let end = self.roles.assign_event(&row, marker, phase);
        self.complete(call, marker, Some((&Row::new(&row, 0), end)))
    }

    /// Returns how the last operation was read, unless that has left a note about it alone.
    fn recipe(&self, contents: &[Packed], [successes, notes]: [usize; 2]) -> Option<Recipe> {
        let (first, events) = (*self.timeline.entries.last()?, &self.timeline.events);
        let [successes_now, notes_now] = self.timeline.guesses.tally();
        // The result of a failed `cas` may serve as its error.
        let error = first.error.map(|error| events.symbol_name(error));
        let is_error = |value: &Packed| error.is_some() && events.text(*value) == error;
        (notes == notes_now && !contents.iter().any(is_error)).then_some(())?;
        let source = |value| Source::of(value, contents, events);
        Some(Recipe {
            first,
            sources: [
                source(first.key)?,
                source(first.input)?,
                source(first.output)?,
            ],
            is_unconfirmed: successes != successes_now,
        })
    }
}

/// Parses a line that fits a pattern, and so is valid.
pub(super) fn parse_again(line: &str) -> Value {
    json::parse(line).unwrap_or_default()
}

impl Source {
    fn of(value: Packed, contents: &[Packed], events: &Events) -> Option<Source> {
        let place = contents.iter().position(|own| *own == value);
        match (place, events.value_of(value)) {
            (Some(place), _) => Some(Source::Content(place)),
            (_, Value::List(items)) => {
                let source = |item| Source::of(events.find(item)?, contents, events);
                Option::from_iter(items.iter().map(source)).map(Source::List)
            }
            (_, Value::Map(_)) => None,
            _ => Some(Source::Constant(value)),
        }
    }

    #[inline]
    fn pack(&self, contents: &[Packed], events: &mut Events) -> Packed {
        match self {
            Source::Constant(value) => *value,
            Source::Content(place) => contents[*place],
            Source::List(items) => {
                let begin = events.table.begin();
                for item in items {
                    let value = item.pack(contents, events);
                    events.table.add(value);
                }
                events.table.end_list(begin)
            }
        }
    }
}

/// Returns the one use of a field's value.
fn use_of(value: &Value, record: &Record<'_>) -> Option<Use> {
    let roles = record
        .all()
        .filter(|(_, field)| ptr::eq(field.value, value));
    let mut uses = roles.map(|(role, _)| match role {
        Role::Client => Some(Use::Client),
        Role::Id => Some(Use::Id),
        Role::Time => Some(Use::Time),
        Role::Index => Some(Use::Index),
        Role::Key | Role::Value | Role::Argument | Role::Result => Some(Use::Content),
        Role::Input | Role::Output | Role::From | Role::To | Role::Amount => Some(Use::Content),
        Role::Event | Role::Op | Role::Node => Some(Use::Word),
        Role::Found | Role::Swapped | Role::Ok | Role::Status | Role::Error => Some(Use::Word),
        _ => None,
    });
    match uses.next() {
        Some(first) => first.filter(|_| uses.all(|other| other == first)),
        None if value.is_nil() => Some(Use::Word),
        None => record.ignores(value).then_some(Use::Nothing),
    }
}

/// Finds the scalars of a value in the line, from `offset` on. Each comes with its place, without
/// quotes, and with the value of the field that it is in.
fn find_scalars<'v>(
    line: &str,
    offset: &mut usize,
    (value, field): (&'v Value, &'v Value),
    found: &mut Vec<(Range<usize>, &'v Value, &'v Value)>,
) -> Option<()> {
    match value {
        Value::Map(members) => members.iter().try_for_each(|(name, value)| {
            find_scalars(line, offset, (name, name), &mut Vec::new())?;
            find_scalars(line, offset, (value, value), found)
        }),
        Value::List(items) => items
            .iter()
            .try_for_each(|item| find_scalars(line, offset, (item, field), found)),
        _ => {
            let is_mark = |mark: char| "{}[]:,".contains(mark) || mark.is_ascii_whitespace();
            let (rest, written) = (line[*offset..].trim_start_matches(is_mark), value.to_json());
            // A fraction is kept as text, but has no quotes in the line.
            let bare = written
                .strip_prefix('"')
                .and_then(|text| text.strip_suffix('"'));
            let (bare, quote) = (bare.unwrap_or(&written), usize::from(rest.starts_with('"')));
            rest[quote..].starts_with(bare).then_some(())?;
            let start = line.len() - rest.len() + quote;
            *offset = start + bare.len() + quote;
            found.push((start..start + bare.len(), value, field));
            Some(())
        }
    }
}
