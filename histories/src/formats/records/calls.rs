//! Makes the name, argument and result of an operation from the fields of its record.

use std::borrow::Cow;

use basics::{Error, Result};
use rustc_hash::FxHashSet;

use super::mapping::Mapping;
use super::names::{Role, Scope, is_in, plain};
use super::outcomes::{self, Meaning, word_of};
use super::roles::Record;
use super::successes::has_ok_in_output;
use crate::tuples::QUERIES;
use crate::value::Value;

/// The models' names of operations, each with the other usual ones.
const NAMES: [(&str, &str); 12] = [
    ("get", "get"),
    ("read", "read r load"),
    ("put", "put set"),
    ("write", "write w store"),
    ("append", "append"),
    ("delete", "delete del"),
    ("cas", "cas compareandswap compareandset"),
    ("enqueue", "enqueue enq"),
    ("dequeue", "dequeue deq"),
    ("increment", "increment incr inc"),
    ("acquire", "acquire lock"),
    ("release", "release unlock"),
];

/// The updates that store their argument and return nothing.
const WRITES: [&str; 6] = ["put", "write", "append", "enqueue", "push", "insert"];

const CODES: &str = "operations are numbered as in Porcupine's models: 0 reads, 1 writes, and 2 \
                     appends, or is a cas if it has two arguments (--op names them otherwise)";
const FLAGS: &str = "operations are flags, as in Porcupine's register: false writes, true reads \
                     (--op names them otherwise)";
const ZERO: &str = "as in Porcupine's register, 0 is the initial value: it is shown as nil \
                    (--initial overrides this)";
const BLANK: &str = "an empty result, which nothing wrote, counts as a missing key (--initial \
                     overrides this)";

/// Returns true if the text is a usual name of an operation.
pub(super) fn is_name(text: &str) -> bool {
    usual_name(text).is_some()
}

fn usual_name(text: &str) -> Option<&'static str> {
    if let Some((own, _)) = NAMES.iter().find(|(own, _)| *own == text) {
        return Some(own);
    }
    let text = String::from_iter(plain(text));
    let mut names = NAMES.iter();
    names.find(|it| is_in(it.1, &text)).map(|it| it.0)
}

/// Returns true for what Go writes for a field that was never set.
pub(super) fn is_zero(value: &Value) -> bool {
    match value {
        Value::Nil | Value::Bool(false) | Value::Int(0) => true,
        Value::Text(text) => text.is_empty(),
        Value::List(values) => values.is_empty(),
        Value::Map(entries) => entries.is_empty(),
        _ => false,
    }
}

/// Something that a history shows, and that bears on how all of it is read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Sign {
    /// A query returned null.
    NullResult,
    /// A query returned an empty text, which was taken for a missing key.
    EmptyResult,
    /// A query has no field for its result.
    AbsentResult,
    /// A query has a result in a field for results.
    OwnResult,
    /// A query has a result in the field that updates have their argument in.
    SharedResult,
    EmptyWrite,
    Write,
    DeleteFound,
    DeleteMissing,
    Versions,
}

/// Reads calls, and collects what they show.
pub(super) struct Calls<'m> {
    mapping: &'m Mapping,
    /// What an earlier pass over the same records showed.
    earlier: FxHashSet<Sign>,
    pub signs: FxHashSet<Sign>,
    pub assumptions: Vec<&'static str>,
}

impl<'m> Calls<'m> {
    pub(crate) fn new(mapping: &'m Mapping, earlier: FxHashSet<Sign>) -> Self {
        Calls {
            mapping,
            earlier,
            signs: FxHashSet::default(),
            assumptions: Vec::new(),
        }
    }

    /// Returns true if records were read in a way that later ones disproved.
    pub(crate) fn needs_second_pass(&self) -> bool {
        let both = |signs: [Sign; 2]| signs.iter().all(|it| self.signs.contains(it));
        both([Sign::NullResult, Sign::EmptyResult])
            || both([Sign::DeleteFound, Sign::DeleteMissing])
    }

    pub(crate) fn assume(&mut self, assumption: &'static str) {
        if !self.assumptions.contains(&assumption) {
            self.assumptions.push(assumption);
        }
    }

    /// Returns the name of the operation.
    pub(crate) fn name(&mut self, record: &Record<'_>) -> Result<Cow<'m, str>> {
        let field = record.get(Role::Op)?.filter(|it| !it.value.is_nil());
        let word = field.map(|it| word_of(it.value));
        let Some(word) = word.or(record.tag.map(Cow::Borrowed)) else {
            return Err(Error::usage("no field names the operation").with_hint("--field op=NAME"));
        };
        if let Some(name) = self.mapping.renamed(&word) {
            return Ok(name.into());
        }
        let Some(field) = field.filter(|it| it.value.as_text().is_none()) else {
            let other = || word.to_lowercase().replace('_', "-").into();
            return Ok(usual_name(&word).map_or_else(other, Cow::Borrowed));
        };
        // Others number differently. That shows only if arguments and results are kept apart.
        let is_checkable = field.scope == Scope::Input && !record.has(Role::Value);
        let has_argument = record.value(Role::Argument)?.is_some_and(|it| !is_zero(it));
        let has_result = record.value(Role::Result)?.is_some_and(|it| !is_zero(it));
        let is_echo = record.value(Role::Result)? == record.value(Role::Argument)?;
        let name = match field.value {
            _ if !is_checkable || !self.mapping.operations.is_empty() => None,
            Value::Int(0) | Value::Bool(true) if !has_argument => Some("get"),
            Value::Int(1) | Value::Bool(false) if !has_result || is_echo => Some("put"),
            Value::Int(2) if record.has(Role::To) || record.has(Role::From) => Some("cas"),
            Value::Int(2) if has_argument => Some("append"),
            _ => None,
        };
        self.assume(if field.value.as_int().is_some() {
            CODES
        } else {
            FLAGS
        });
        name.map(Cow::Borrowed).ok_or_else(|| {
            Error::usage(format!(
                "{field} is {word}, which does not name the operation"
            ))
            .with_hint("name each code, as in --op 0=put,1=get")
        })
    }

    /// Returns the argument of the operation `f`.
    pub(crate) fn argument(&mut self, record: &Record<'_>, f: &str) -> Result<Value> {
        if let Some(field) = record.stranger {
            return Err(Error::usage(format!(
                "the field {field} is not known, and may bear on the {f}"
            ))
            .with_hint(format!(
                "--field ROLE={field} with a role such as key, argument, result, status or \
                 ignore; or --model-program"
            )));
        }
        let is_query = QUERIES.contains(&f);
        let shared = record.value(Role::Value)?.filter(|_| !is_query);
        let value = record.value(Role::Argument)?.or(shared);
        let (from, to) = (record.value(Role::From)?, record.value(Role::To)?);
        let amount = record.value(Role::Amount)?;
        let version = record.value(Role::ExpectedVersion)?;
        let pair = |one, other| Value::List(vec![one, other]);
        match (f, version) {
            ("transfer", _) if amount.is_some() => {
                // Go can leave out the account 0.
                let parts = [("from", from), ("to", to), ("amount", amount)];
                let parts = parts.map(|(name, it)| (name.into(), it.cloned().unwrap_or(0.into())));
                return Ok(Value::Map(parts.into()));
            }
            ("put" | "write" | "cas", Some(version)) => {
                self.signs.insert(Sign::Versions);
                return Ok(pair(version.clone(), self.written(record, value.or(to))));
            }
            ("cas", _) => {
                return Ok(match (from, to, value) {
                    (None, None, Some(both @ Value::List(_))) => both.clone(),
                    (None, None, _) if record.has_unknown_arguments => {
                        return Err(Error::usage("the cas does not say what it expects")
                            .with_hint("--field from=NAME,to=NAME"));
                    }
                    (None, None, _) if !record.has(Role::From) && !record.has(Role::To) => {
                        pair(self.held(record, None), self.written(record, value))
                    }
                    (None, Some(_), _) => pair(self.held(record, value), self.written(record, to)),
                    _ => pair(self.held(record, from), self.written(record, to.or(value))),
                });
            }
            _ => {}
        }
        let mut set = [value, to, amount]
            .into_iter()
            .flatten()
            .filter(|it| !is_zero(it));
        let argument = set.next();
        if set.any(|it| Some(it) != argument) || from.is_some_and(|it| !is_zero(it)) {
            return Err(
                Error::usage(format!("the {f} has more than one argument")).with_hint(format!(
                    "--field ignore=NAME for the others, or --op {}=cas",
                    basics::shell_word(f)
                )),
            );
        }
        Ok(match argument.or(value).or(to).or(amount) {
            zero if WRITES.contains(&f) => self.written(record, zero),
            Some(zero) if !is_query && !is_in("delete acquire release", f) => zero.clone(),
            _ => argument.cloned().unwrap_or_default(),
        })
    }

    /// Returns the result of the operation `f`, which was answered with `meaning`.
    pub(crate) fn result(
        &mut self,
        record: &Record<'_>,
        (f, argument): (&str, &Value),
        meaning: Option<Meaning>,
    ) -> Result<Value> {
        let flag = |role| match record.get(role)?.filter(|it| !it.value.is_nil()) {
            Some(field) => outcomes::flag(field.value).map(Some).ok_or_else(|| {
                let found = field.value;
                Error::usage(format!("expected true or false in {field}, found {found}"))
            }),
            None => Ok(None),
        };
        let is_no = meaning == Some(Meaning::Negative);
        let (found, result) = (flag(Role::Found)?, record.value(Role::Result)?);
        let version = record.value(Role::Version)?;
        if QUERIES.contains(&f) {
            return self.observed(record, f, if is_no { Some(false) } else { found });
        }
        let made = version.filter(|it| !is_zero(it));
        let expected = record.value(Role::ExpectedVersion)?;
        let next = expected.and_then(|it| Some(Value::Int(it.as_int()?.checked_add(1)?)));
        let swapped = if f == "cas" {
            flag(Role::Swapped)?
        } else {
            None
        };
        let swapped = swapped.or(result.and_then(|it| match it {
            Value::Bool(swapped) => Some(*swapped),
            _ => None,
        }));
        Ok(match (f, found) {
            _ if is_no => false.into(),
            ("cas", _) if swapped == Some(false) => {
                if result.is_some_and(|it| !is_zero(it)) {
                    self.assume("the value that a failed cas returns is not checked");
                }
                false.into()
            }
            _ if made.is_some() => {
                self.signs.insert(Sign::Versions);
                made.cloned().unwrap_or_default()
            }
            // In MIT's 6.5840, a put adds one to the version that it expects.
            ("put" | "write", _) if next.is_some() => next.unwrap_or_default(),
            ("cas", _) if swapped.is_some() => true.into(),
            // A completion may repeat its map of arguments.
            ("cas", _) if result.is_some() && result == record.value(Role::Input)? => Value::Nil,
            ("contains", Some(found)) => found.into(),
            ("delete", Some(found)) => {
                self.signs.insert(if found {
                    Sign::DeleteFound
                } else {
                    Sign::DeleteMissing
                });
                // A harness that never sets the flag in a delete leaves it false.
                match found || self.earlier.contains(&Sign::DeleteFound) {
                    true => found.into(),
                    false => Value::Nil,
                }
            }
            ("txn", _) => result.unwrap_or(argument).clone(),
            _ => {
                let is_void = WRITES.contains(&f) || is_in("delete release", f);
                let is_void = is_void || (f == "cas" && has_ok_in_output(record));
                let is_unset = |it: &&Value| is_void && is_zero(it) && **it != false.into();
                result
                    .filter(|it| !is_unset(it))
                    .cloned()
                    .unwrap_or_default()
            }
        })
    }

    /// Returns what a query saw.
    fn observed(&mut self, record: &Record<'_>, f: &str, found: Option<bool>) -> Result<Value> {
        let own = record.get(Role::Result)?;
        let shared = record.get(Role::Value)?;
        let shared = shared.filter(|_| self.mapping.path(Role::Result).is_none());
        let is_set = |value: &Value| !is_zero(value);
        let (has_own, has_shared) = (
            own.filter(|it| is_set(it.value)),
            shared.filter(|it| is_set(it.value)),
        );
        self.signs.extend(has_own.map(|_| Sign::OwnResult));
        if let Some(shared) = has_shared.filter(|it| Some(it.value) != own.map(|own| own.value)) {
            self.signs.insert(Sign::SharedResult);
            if let Some(own) = has_own {
                return Err(Error::usage(format!(
                    "both {own} and {shared} could be the result of the {f}"
                ))
                .with_hint(format!(
                    "--field result={own}, or --field status={own} if it tells the outcome"
                )));
            }
        }
        let field = has_own
            .or(has_shared)
            .or(own.filter(|it| !it.value.is_nil()));
        let field = field.or(shared).or(own);
        let value = match (found, field) {
            (Some(false), Some(field)) if is_set(field.value) && !is_placeholder(field.value) => {
                return Err(Error::usage(format!(
                    "the {f} found nothing, but {field} is {}",
                    field.value
                ))
                .with_hint("--field ignore=NAME for the field that does not count"));
            }
            (Some(false), _) => Value::Nil,
            (Some(true), field) => match field.filter(|it| !it.value.is_nil()) {
                Some(field) => self.stored(record, field.value),
                None => self.omitted(),
            },
            (None, Some(field)) if field.value.is_nil() && !self.is_empty_initial() => {
                self.signs.insert(Sign::NullResult);
                Value::Nil
            }
            (None, field) => {
                self.signs
                    .extend(field.is_none().then_some(Sign::AbsentResult));
                self.held(record, field.map(|it| it.value).filter(|it| !it.is_nil()))
            }
        };
        Ok(match record.value(Role::Version)? {
            Some(version) if found != Some(false) => {
                self.signs.insert(Sign::Versions);
                // The version tells an empty value from a missing key.
                let is_empty = value.is_nil() && !is_zero(version);
                Value::List(vec![
                    version.clone(),
                    if is_empty { self.omitted() } else { value },
                ])
            }
            _ => value,
        })
    }

    /// Returns a value that an operation saw or expected. It is nil if it stands for a missing key.
    fn held(&mut self, record: &Record<'_>, value: Option<&Value>) -> Value {
        let is_stated = self
            .mapping
            .initial
            .as_ref()
            .is_some_and(|initial| match initial {
                // Other keys start as missing.
                Value::Map(keys) => keys.iter().any(|(_, value)| value.as_text() == Some("")),
                _ => true,
            });
        let is_plain = is_stated || self.earlier.contains(&Sign::NullResult);
        match value {
            None if is_stated && self.mapping.initial.as_ref().is_some_and(is_zero) => {
                self.mapping.initial.clone().unwrap_or_default()
            }
            None => Value::Nil,
            Some(value) if value.as_text() == Some("") && !is_plain => {
                if !record.has(Role::Version) {
                    self.signs.insert(Sign::EmptyResult);
                    self.assume(BLANK);
                }
                Value::Nil
            }
            Some(value) => self.stored(record, value),
        }
    }

    /// Returns the value that an update stores.
    fn written(&mut self, record: &Record<'_>, value: Option<&Value>) -> Value {
        let is_null = [Role::Argument, Role::Value]
            .iter()
            .any(|it| record.has(*it));
        let value = match value {
            Some(value) => self.stored(record, value),
            None if is_null && !self.is_empty_initial() => Value::Nil,
            None => self.omitted(),
        };
        let is_empty = value.as_text() == Some("");
        self.signs.insert(if is_empty {
            Sign::EmptyWrite
        } else {
            Sign::Write
        });
        value
    }

    /// Porcupine's register starts as 0, and ours as nil. Swapping the two keeps every verdict, also
    /// in a converted file.
    fn stored(&mut self, record: &Record<'_>, value: &Value) -> Value {
        let has_flags = matches!(record.value(Role::Op), Ok(Some(Value::Bool(_))));
        let is_porcupines = has_flags && self.mapping.operations.is_empty();
        if is_porcupines && *value == Value::Int(0) && self.mapping.initial.is_none() {
            self.assume(ZERO);
            return Value::Nil;
        }
        value.clone()
    }

    fn is_empty_initial(&self) -> bool {
        self.mapping.initial.as_ref().and_then(Value::as_text) == Some("")
    }

    /// Returns the zero value that Go leaves out.
    fn omitted(&self) -> Value {
        match self.mapping.initial {
            Some(Value::Int(0)) => Value::Int(0),
            _ => "".into(),
        }
    }
}

pub(super) fn is_placeholder(value: &Value) -> bool {
    *value == Value::Int(-1) || value.as_text().is_some_and(outcomes::is_like_status)
}
