//! Tells what the rows of a file are: records, events, or metadata between them.

use std::sync::Arc;

use basics::{Error, Result};

use super::columns::follow;
use super::mapping::Mapping;
use super::names::{self, Role, is_in, plain};
use super::outcomes::{self, word_of};
use super::times::Clock;
use super::{Text, json, malformed, metadata};
use crate::value::Value;

/// The first operation must be among this many rows.
const ROWS_MAX: usize = 1_000;
const PHASES_MAX: usize = 16;

const INVOCATIONS: &str = "invoke call invocation invoked inv start begin request req callevent";
/// Words for a completion that do not tell its outcome.
const RETURNS: &str = "return returned ret response resp reply end complete completed completion \
                       finish done result returnevent";
const METADATA: [&str; 10] = [
    "nemesis", "fault", "meta", "metadata", "header", "footer", "config", "summary", "history",
    "manifest",
];

/// A row that has one of these names or carries an operation.
const CONTENTS: [Role; 3] = [Role::Op, Role::Input, Role::Value];
/// An event that has one of these belongs to an operation.
const OF_OPERATIONS: [Role; 5] = [Role::Client, Role::Id, Role::Op, Role::Input, Role::Value];
/// A row that has one of these may tell how an operation ended.
const ENDINGS: [Role; 3] = [Role::Return, Role::Output, Role::Result];
/// These may also tell how the whole run ended, as in `{"done":true}`.
const OUTCOMES: [Role; 3] = [Role::Ok, Role::Status, Role::Error];

/// The place of an event in its operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Invocation,
    Return,
    /// A completion whose type is its status, as in Jepsen.
    Outcome,
}

/// What a row is.
#[derive(Clone, Copy)]
pub(super) enum Content {
    Record,
    Event(Phase),
    Metadata,
}

/// What the first operation of a file shows of all its rows.
pub(super) struct Shape {
    first: Value,
    /// The number of rows before it.
    preamble: usize,
    /// The path of an event's type, or the name of a record's time of call.
    pub marker: Arc<str>,
    /// The name of its client or id.
    owner: Option<String>,
    pub has_events: bool,
    /// The first few types of events.
    phases: Vec<(Value, Phase)>,
}

impl Shape {
    /// Returns `None` if no row looks like an operation.
    pub(crate) fn of(text: &Text<'_>, mapping: &Mapping) -> Option<Shape> {
        let (mut shape, mut best, mut preamble) = (None, 0, 0);
        // The error only ends the search. Reading the file meets any real one again.
        let _ = text.rows(mapping, &mut |row| {
            let row = &*row;
            let event = type_of(row.record, mapping);
            let has = |role| mapping.name_in(row.record, role).is_some();
            // A header may have a time of its own, such as `started`.
            let signs = [has(Role::Return), CONTENTS.into_iter().any(has)];
            let score = 1 + signs
                .into_iter()
                .filter(|sign| *sign || event.is_some())
                .count();
            if let Some(marker) = event.or(mapping.name_in(row.record, Role::Call))
                && score > best
                && !is_labelled(row.record, mapping)
            {
                let owner = name_beside(row.record, marker, &[Role::Client, Role::Id], mapping);
                shape = Some(Shape {
                    first: row.record.clone(),
                    preamble,
                    marker: marker.into(),
                    owner: owner.map(str::to_owned),
                    has_events: event.is_some(),
                    phases: Vec::new(),
                });
                best = score;
            }
            preamble += 1;
            match best > signs.len() || preamble == ROWS_MAX {
                true => Err(malformed("enough")),
                false => Ok(()),
            }
        });
        shape
    }

    /// Returns true if the file begins as one of Jepsen's does.
    pub(crate) fn is_standard(&self) -> bool {
        let is_standard = |(name, value): (&str, &Value)| match name {
            "process" | "time" => value.as_int().is_some(),
            "type" => is_in("invoke ok fail info", &word_of(value)),
            name => names::is_standard(name),
        };
        self.preamble == 0 && names::members(&self.first).all(is_standard)
    }

    /// Returns the name of a `response` that is the time of return: the counterpart of an `invoke`,
    /// in records that have no other.
    pub(crate) fn response_time(&self, mapping: &Mapping) -> Option<String> {
        let is = |list, name: &str| is_in(list, &String::from_iter(plain(name)));
        let (name, value) =
            names::members(&self.first).find(|(name, _)| is("response resp res", name))?;
        let time = |value| Clock::default().parse(value);
        let is_open = !self.has_events
            && is("invoke invocation inv", &self.marker)
            && !mapping.names(name)
            && mapping.path(Role::Return).is_none()
            && mapping.name_in(&self.first, Role::Return).is_none();
        (is_open && time(value)? >= time(self.first.get(&self.marker)?)?).then(|| name.to_owned())
    }

    /// Classifies the row with this number, which counts from 0.
    pub(crate) fn content(
        &mut self,
        row: &Value,
        number: usize,
        mapping: &Mapping,
    ) -> Result<Content> {
        let marker = follow(row, &self.marker);
        let has = |role| mapping.name_in(row, role).is_some();
        let is_metadata = match marker {
            Some(_) if !self.has_events => {
                number == 0
                    && self.preamble > 0
                    && !has(Role::Client)
                    && !self.shares_content(row, mapping)
                    && self.shares_content(&self.first, mapping)
            }
            _ if is_labelled(row, mapping) => true,
            Some(word) => self.is_about_run(row, word, mapping),
            None if number == 0 => {
                !(self.shares_content(row, mapping) || has(Role::Op) && has(Role::Return))
            }
            None => {
                let may_have_owner = self.owner.is_none()
                    || name_beside(row, &self.marker, &OF_OPERATIONS, mapping).is_some();
                !(CONTENTS.into_iter().chain(ENDINGS).any(has)
                    || may_have_owner && OUTCOMES.into_iter().any(has)
                    || has(Role::Call) && has(Role::Client))
            }
        };
        match marker {
            _ if is_metadata && json::hides_records(row, mapping) => {
                Err(Error::usage("this object has operations inside it")
                    .with_hint("keep each such object in a file of its own, and name them all"))
            }
            _ if is_metadata => Ok(Content::Metadata),
            _ if !self.has_events => Ok(Content::Record),
            Some(word) => Ok(Content::Event(self.phase(word, mapping))),
            None => Err(
                Error::usage(format!("the event has no {}", self.marker)).with_hint(
                    "--field event=NAME for the field that tells invocations from completions",
                ),
            ),
        }
    }

    fn phase(&mut self, word: &Value, mapping: &Mapping) -> Phase {
        if let Some((_, phase)) = self.phases.iter().find(|(known, _)| known == word) {
            return *phase;
        }
        let phase = phase(word, mapping);
        self.phases.truncate(PHASES_MAX - 1);
        self.phases.push((word.clone(), phase));
        phase
    }

    /// Returns true if the row has a field in which the first operation has its content.
    fn shares_content(&self, row: &Value, mapping: &Mapping) -> bool {
        let mut shared = names::members(row).filter(|(name, _)| self.first.get(name).is_some());
        shared.any(|(name, _)| CONTENTS.iter().any(|role| mapping.gives(name, *role)))
    }

    /// Returns true for an event such as `{"type":"start","seed":7}`, which is of no operation.
    fn is_about_run(&self, row: &Value, word: &Value, mapping: &Mapping) -> bool {
        let Some(owner) = &self.owner else {
            return false;
        };
        // Go leaves out the client 0, so a bare completion may be of that one.
        let may_complete = || match phase(word, mapping) {
            Phase::Outcome => word_of(word) != "info" && outcomes::is_word(&word_of(word)),
            phase => phase == Phase::Return,
        };
        row.get(owner).is_none()
            && !may_complete()
            && name_beside(row, &self.marker, &OF_OPERATIONS, mapping).is_none()
    }
}

/// Returns the name of a field of an event that has one of these roles, and is not its type.
fn name_beside<'a>(
    row: &'a Value,
    marker: &str,
    roles: &[Role],
    mapping: &Mapping,
) -> Option<&'a str> {
    let mut others = names::members(row)
        .map(|(name, _)| name)
        .filter(|name| *name != marker);
    others.find(|name| {
        mapping
            .role_in_event(name)
            .is_some_and(|role| roles.contains(&role))
    })
}

/// Returns true if the row says that it is no operation of a client.
fn is_labelled(row: &Value, mapping: &Mapping) -> bool {
    names::members(row).any(|(name, value)| match (name, value.as_text()) {
        (_, Some("nemesis")) if mapping.role_in_event(name) == Some(Role::Client) => true,
        (_, Some("init" | "initial")) => metadata::is_about_start(row, mapping),
        ("type" | "kind" | "event", Some(word)) => METADATA.contains(&word),
        _ => false,
    })
}

/// Returns the path of the row's type, if it is an event of an operation.
pub(super) fn type_of<'a>(row: &'a Value, mapping: &'a Mapping) -> Option<&'a str> {
    if let Some(path) = mapping.path(Role::Event) {
        return follow(row, path).map(|_| path);
    }
    let has = |role| mapping.name_in(row, role).is_some();
    let is_type = |(name, value): &(&str, &Value)| match (value.as_text(), phase(value, mapping)) {
        (Some("invoke"), _) => true,
        (Some(_), Phase::Invocation) => !has(Role::Call) || !has(Role::Return),
        _ if has(Role::Call) => false,
        // Porcupine's `Kind`.
        (None, phase) => {
            phase != Phase::Outcome
                && !has(Role::Key)
                && name_beside(row, name, &[Role::Id], mapping).is_some()
                && plain(name).eq("kind".chars())
        }
        _ if mapping.gives(name, Role::Status) => false,
        (Some(word), phase) => phase == Phase::Return || outcomes::is_word(word),
    };
    let types = names::members(row).filter(|(name, _)| names::may_be_type(name));
    let (name, _) = types
        .filter(is_type)
        .min_by_key(|(_, word)| phase(word, mapping) as u8)?;
    let is_jepsens = row.get(name).and_then(Value::as_text) == Some("invoke");
    (is_jepsens || name_beside(row, name, &OF_OPERATIONS, mapping).is_some()).then_some(name)
}

pub(super) fn phase(word: &Value, mapping: &Mapping) -> Phase {
    let word = word_of(word).to_lowercase();
    let letters = String::from_iter(plain(&word));
    let is_invocation = match &mapping.invocations[..] {
        [] => is_in(INVOCATIONS, &letters) || is_in("false 0", &word),
        words => words.contains(&word),
    };
    match is_invocation {
        true => Phase::Invocation,
        false if is_in(RETURNS, &letters) || is_in("true 1", &word) => Phase::Return,
        false => Phase::Outcome,
    }
}
