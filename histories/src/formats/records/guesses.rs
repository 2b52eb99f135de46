//! Remembers the operations whose outcome a log does not state, and that can be read in another way.
//! Most such guesses change no verdict, so the file is not refused.

use std::collections::{BTreeMap, HashMap};

use rustc_hash::FxHashMap;

use super::calls::is_zero;
use super::mapping::Mapping;
use super::names::Role;
use super::outcomes::{hints_at_failure, word_of};
use super::roles::Record;
use crate::events::Symbol;
use crate::value::Value;

/// At most this many fields are watched.
const FIELDS_MAX: usize = 256;

/// What some operations were taken for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Guess {
    /// They succeeded, although the unread field at this path may report an error.
    Success(String),
    /// They only repeat their amount, although that may be the new total. The log has this name for them.
    Echo(String),
    /// Their outcome is unknown, although this status may be the system's answer.
    Timeout(String),
    /// Those in one second are concurrent, because a logger's clock, which has this name, does not tell.
    Ties(String),
}

/// Each guess, with the numbers of its operations.
pub(super) type Guessed = BTreeMap<Guess, Vec<u64>>;

#[derive(Default)]
pub(super) struct Guesses {
    noted: Guessed,
    /// The outputs that a model does not get, by the numbers of their operations.
    pub withheld: HashMap<u64, Value>,
    /// Whether some status of an output is the system's own word.
    pub has_own_statuses: bool,
    /// How many operations of each name count as successes without saying so.
    successes: FxHashMap<Symbol, usize>,
    /// The unread fields of those, by their paths.
    fields: HashMap<String, Usage>,
}

#[derive(Default)]
struct Usage {
    /// The operations that have the field and no result, by their name.
    silent: FxHashMap<Symbol, Vec<(u64, Look)>>,
    /// The worst value beside a result. That much is no sign of an error.
    with_result: Option<Look>,
    /// Whether a value was a number, and neither a status of HTTP nor a return code of C.
    has_other_numbers: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Look {
    Harmless,
    Alarming,
}

impl Guesses {
    /// Notes a success that no status confirms. A result is as good as a status.
    pub(crate) fn note_success(
        &mut self,
        number: u64,
        f: Symbol,
        record: &Record<'_>,
        has_result: impl Fn() -> bool,
    ) {
        self.count_success(f);
        for field in record.unread() {
            let is_unknown = record
                .others
                .iter()
                .any(|other| std::ptr::eq(other.value, field.value));
            let look = match field.value {
                Value::Text(text) if hints_at_failure(text) => Look::Alarming,
                // The name of a field such as `latency` says that it is no error.
                _ if !is_unknown => continue,
                Value::Int(..0 | 400..600) => Look::Alarming,
                Value::Int(_) => Look::Harmless,
                value if is_zero(value) => continue,
                _ => Look::Harmless,
            };
            let path = field.to_string();
            if self.fields.len() == FIELDS_MAX && !self.fields.contains_key(&path) {
                continue;
            }
            let usage = self.fields.entry(path).or_default();
            usage.has_other_numbers |= matches!(field.value, Value::Int(1..200 | 205..400 | 600..));
            match has_result() {
                true => usage.with_result = usage.with_result.max(Some(look)),
                false => usage.silent.entry(f).or_default().push((number, look)),
            }
        }
    }

    pub(crate) fn count_success(&mut self, f: Symbol) {
        *self.successes.entry(f).or_default() += 1;
    }

    /// Returns the number of such successes, and of the notes on single operations.
    pub(crate) fn tally(&self) -> [usize; 2] {
        let silent = self.fields.values().flat_map(|usage| usage.silent.values());
        let notes = silent
            .map(Vec::len)
            .chain(self.noted.values().map(Vec::len));
        [self.successes.values().sum(), notes.sum()]
    }

    /// Notes an addition whose result equals its amount.
    pub(crate) fn note_echo(&mut self, number: u64, record: &Record<'_>, mapping: &Mapping) {
        let path = |role| record.first(role).map(|field| field.to_string());
        let name = record.first(Role::Op).map(|field| word_of(field.value));
        // In Jepsen's events, a completion repeats the field of its invocation.
        if let Some(name) = name.as_deref().or(record.tag)
            && path(Role::Result) != path(Role::Argument)
            && mapping.renamed(name).is_none()
        {
            let echoes = self.noted.entry(Guess::Echo(name.to_owned()));
            echoes.or_default().push(number);
        }
    }

    /// Notes an output that was taken for a sign of an unknown outcome, by its status.
    pub(crate) fn note_timeout(&mut self, number: u64, status: String, output: Value) {
        self.noted
            .entry(Guess::Timeout(status))
            .or_default()
            .push(number);
        self.withheld.insert(number, output);
    }

    /// A field may report an error if its value looks like one, or if like operations lack it.
    pub(crate) fn finish(self) -> Guessed {
        let (mut guessed, total) = (self.noted, self.successes.values().sum());
        // Beside only `ok` and the like, a timeout is the client's.
        guessed.retain(|guess, _| self.has_own_statuses || !matches!(guess, Guess::Timeout(_)));
        for (path, usage) in self.fields {
            let mut doubted = Vec::new();
            for (f, operations) in usage.silent {
                let is_occasional = operations.len() < self.successes[&f];
                doubted.extend(operations.into_iter().filter_map(|(number, look)| {
                    let is_alarming = look == Look::Alarming && !usage.has_other_numbers;
                    ((is_occasional || is_alarming) && Some(look) > usage.with_result)
                        .then_some(number)
                }));
            }
            // What all have, such as the name of a test, tells none of them apart.
            if (1..total).contains(&doubted.len()) {
                guessed.insert(Guess::Success(path), doubted);
            }
        }
        guessed
    }
}
