//! Makes the name, argument and result of an operation from the fields of its record.

mod qualifiers;

use std::sync::Arc;

use basics::{Error, Result};
use rustc_hash::FxHashMap;

use super::mapping::Mapping;
use super::names::{Role, Scope, is_in, plain};
use super::origin::Guess;
use super::outcomes::{self, Meaning, word_of};
use super::record::{Field, Record};
use super::successes::has_ok_in_output;
use crate::events::{Events, Packed, Symbol};
use crate::tuples::QUERIES;
use crate::value::Value;

/// The models' names of operations, each with the other usual ones.
const NAMES: [(&str, &str); 15] = [
    ("get", "get"),
    ("read", "read r load"),
    ("put", "put set"),
    ("write", "write w store"),
    ("append", "append"),
    ("delete", "delete del"),
    ("cas", "cas compareandswap compareandset"),
    ("put-if-absent", "putifabsent setifabsent setnx"),
    ("delete-if-equal", "deleteifequal compareanddelete"),
    ("delete-range", "deleterange deleteprefix"),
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
    let text = String::from_iter(plain(text));
    let mut names = NAMES.iter();
    names.find(|it| is_in(it.1, &text)).map(|it| it.0)
}

/// Returns true for what Go writes for a field that was never set.
pub(crate) fn is_zero(value: &Value) -> bool {
    match value {
        Value::Nil | Value::Bool(false) | Value::Int(0) => true,
        Value::Text(text) => text.is_empty(),
        Value::List(values) => values.is_empty(),
        Value::Map(entries) => entries.is_empty(),
        _ => false,
    }
}

/// Something that a history shows, and that bears on how all of it is read.
#[derive(Debug, Clone, Copy)]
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
    Tokens,
    Lifetimes,
}

/// A set of signs.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Signs(u32);

impl Signs {
    pub(crate) fn has(self, sign: Sign) -> bool {
        self.0 & 1 << sign as u32 != 0
    }

    fn add(&mut self, sign: Sign) {
        self.0 |= 1 << sign as u32;
    }

    /// Returns true if records were read in a way that later ones disproved.
    pub(crate) fn are_contradictory(self) -> bool {
        self.has(Sign::NullResult) && self.has(Sign::EmptyResult)
            || self.has(Sign::DeleteFound) && self.has(Sign::DeleteMissing)
    }
}

/// What an operation was asked to do.
pub(super) struct Call {
    pub f: Arc<str>,
    pub symbol: Symbol,
    pub key: Packed,
    pub argument: Packed,
    /// The argument of the grant of a lease that gives its key a lifetime.
    pub grant: Option<Packed>,
    /// Whether only a name made a `cas` of it.
    pub is_inferred: bool,
}

/// Reads calls, and collects what they show.
pub(super) struct Calls<'m> {
    mapping: &'m Mapping,
    /// The initial value that the user or the file gives.
    pub initial: Option<Value>,
    /// The roles that some record has.
    pub roles: Vec<Role>,
    /// The names of operations, and whether the log has each for a `delete`.
    names: FxHashMap<Packed, (Arc<str>, Symbol, bool)>,
    /// The last owner that each client has named.
    owners: FxHashMap<Packed, Packed>,
    leases: u64,
    /// What an earlier pass over the same records showed.
    earlier: Signs,
    pub signs: Signs,
    pub assumptions: Vec<&'static str>,
    pub guesses: Vec<Guess>,
}

impl<'m> Calls<'m> {
    pub(crate) fn new(
        mapping: &'m Mapping,
        initial: Option<Value>,
        roles: Vec<Role>,
        earlier: Signs,
    ) -> Self {
        Calls {
            mapping,
            initial,
            roles,
            names: FxHashMap::default(),
            owners: FxHashMap::default(),
            leases: 0,
            earlier,
            signs: Signs::default(),
            assumptions: Vec::new(),
            guesses: Vec::new(),
        }
    }

    pub(crate) fn assume(&mut self, assumption: &'static str) {
        if !self.assumptions.contains(&assumption) {
            self.assumptions.push(assumption);
        }
    }

    pub(crate) fn guess(&mut self, guess: Guess) {
        if !self.guesses.contains(&guess) {
            self.guesses.push(guess);
        }
    }

    /// Reads what this client has asked for.
    pub(crate) fn call(
        &mut self,
        record: &Record<'_>,
        client: Packed,
        events: &mut Events,
    ) -> Result<Call> {
        let (f, symbol, is_delete) = self.name(record, events)?;
        let mut call = Call {
            f,
            symbol,
            key: record.value(Role::Key)?.unwrap_or(Packed::NIL),
            argument: Packed::NIL,
            grant: None,
            is_inferred: false,
        };
        call.argument = match self.qualify(&mut call, record, (client, is_delete), events)? {
            Some(argument) => argument,
            None => self.argument(record, &call.f, events)?,
        };
        Ok(call)
    }

    fn name(
        &mut self,
        record: &Record<'_>,
        events: &mut Events,
    ) -> Result<(Arc<str>, Symbol, bool)> {
        let Some(field) = record.get(Role::Op)?.filter(|it| !it.value.is_nil()) else {
            return Err(Error::usage("no field names the operation").with_hint("--field op=NAME"));
        };
        if let Some(known) = self.names.get(&field.value) {
            return Ok(known.clone());
        }
        let value = events.value_of(field.value);
        let (word, mapping) = (word_of(&value), self.mapping);
        let (usual, other) = (usual_name(&word), word.to_lowercase().replace('_', "-"));
        let renamed = mapping.renamed(&word).or_else(|| mapping.renamed(usual?));
        let name = renamed.or_else(|| value.as_text().and(usual.or(Some(&other))));
        let symbol = events.symbols.intern(match name {
            Some(name) => name,
            None => self.coded(record, field, &value)?,
        });
        let known = (events.shared_name(symbol), symbol, usual == Some("delete"));
        self.names
            .extend(name.map(|_| (field.value, known.clone())));
        Ok(known)
    }

    /// Names an operation by Porcupine's numbers and flags.
    fn coded(
        &mut self,
        record: &Record<'_>,
        field: Field<'_>,
        code: &Value,
    ) -> Result<&'static str> {
        // Others number differently. That shows only if arguments and results are kept apart.
        let is_checkable = field.column.scope == Scope::Input && !record.has(Role::Value);
        let [has_argument, has_result] =
            [Role::Argument, Role::Result].map(|it| record.set_field(it).is_some());
        let is_echo = record.value(Role::Result)? == record.value(Role::Argument)?;
        let name = match code {
            _ if !is_checkable || !self.mapping.operations.is_empty() => None,
            Value::Int(0) | Value::Bool(true) if !has_argument => Some("get"),
            Value::Int(1) | Value::Bool(false) if !has_result || is_echo => Some("put"),
            Value::Int(2) if record.has(Role::To) || record.has(Role::From) => Some("cas"),
            Value::Int(2) if has_argument => Some("append"),
            _ => None,
        };
        self.assume(code.as_int().map_or(FLAGS, |_| CODES));
        name.ok_or_else(|| {
            Error::usage(format!(
                "{field} is {code}, which does not name the operation"
            ))
            .with_hint("name each code, as in --op 0=put,1=get")
        })
    }

    /// Returns the argument of the operation `f`, which has no condition but that of a `cas`.
    fn argument(&mut self, record: &Record<'_>, f: &str, events: &mut Events) -> Result<Packed> {
        let is_query = QUERIES.contains(&f);
        let shared = record.value(Role::Value)?.filter(|_| !is_query);
        let value = record.value(Role::Argument)?.or(shared);
        let (to, amount) = (record.value(Role::To)?, record.value(Role::Amount)?);
        if f == "transfer" && amount.is_some() {
            // Go can leave out the account 0.
            let parts = [
                ("from", record.value(Role::From)?),
                ("to", to),
                ("amount", amount),
            ];
            return Ok(map(
                events,
                &parts.map(|(name, it)| (name, it.or(Packed::from_int(0)))),
            ));
        }
        if matches!(f, "put" | "write" | "cas")
            && let Some(version) = record.value(Role::ExpectedVersion)?
        {
            if let (Some(_), Some(field)) =
                (events.text(version), record.first(Role::ExpectedVersion))
            {
                return Err(Error::usage(format!(
                    "{field} is a condition on a tag, and no built-in model has tags"
                ))
                .with_hint("--model-program, with a model that keeps each key's tag"));
            }
            self.signs.add(Sign::Versions);
            let new = self.written(record, value.or(to));
            return Ok(pair(events, version, new));
        }
        if f == "cas" {
            let (old, new) = match (record.value(Role::From)?, to, value) {
                (None, None, Some(both)) if events.list(both).is_some() => return Ok(both),
                (None, Some(_), _) => (value, to),
                (from, ..) => (from, to.or(value)),
            };
            let old = self.held(record, old, events);
            let new = match new {
                None if record.has(Role::To) && !self.is_empty_initial() => Packed::NIL,
                None if !record.has(Role::Argument)
                    && !record.has(Role::Value)
                    && self.initial.is_none() =>
                {
                    self.guess(Guess::EmptyValue);
                    self.written(record, None)
                }
                None if self.initial == Some(Value::Nil) => Packed::NIL,
                new => self.written(record, new),
            };
            return Ok(pair(events, old, new));
        }
        let mut set = [value, to, amount]
            .into_iter()
            .flatten()
            .filter(|it| !record.is_zero(*it));
        let argument = set.next();
        if set.any(|it| Some(it) != argument) {
            return Err(Error::usage(format!("the {f} has more than one argument"))
                .with_hint("--field ignore=NAME for the one that does not count"));
        }
        Ok(match argument.or(value).or(to).or(amount) {
            zero if WRITES.contains(&f) => self.written(record, zero),
            Some(zero) if !is_query && !matches!(f, "delete" | "acquire" | "release") => zero,
            _ => argument.unwrap_or(Packed::NIL),
        })
    }

    /// Returns the result of a call that was answered with `meaning`.
    pub(crate) fn result(
        &mut self,
        record: &Record<'_>,
        Call { f, argument, .. }: &Call,
        meaning: Option<Meaning>,
        events: &mut Events,
    ) -> Result<Packed> {
        let (f, is_no) = (&**f, meaning == Some(Meaning::Negative));
        let (found, result) = (
            flag(record, Role::Found, events)?,
            record.value(Role::Result)?,
        );
        if QUERIES.contains(&f) {
            return self.observed(record, f, if is_no { Some(false) } else { found }, events);
        }
        let made = record
            .value(Role::Version)?
            .filter(|it| !record.is_zero(*it));
        let is_conditional = matches!(f, "cas" | "cas-many");
        let swapped = is_conditional
            .then(|| flag(record, Role::Swapped, events))
            .transpose()?;
        let swapped = swapped.flatten().or(result.and_then(Packed::as_bool));
        let next = || Packed::from_int(record.first(Role::ExpectedVersion)?.value.as_int()? + 1);
        Ok(match (f, found, made) {
            ("scan" | "range", ..) => result
                .or(record.value(Role::Value)?)
                .unwrap_or(events.pack(&Value::List(Vec::new()))),
            _ if is_no => Packed::FALSE,
            _ if is_conditional && swapped == Some(false) => {
                if result.is_some_and(|it| !record.is_zero(it)) {
                    self.assume("the value that a failed cas returns is not checked");
                }
                Packed::FALSE
            }
            ("acquire", ..)
                if swapped != Some(false)
                    && let Some(token) = self.token(record, events)? =>
            {
                map(events, &[("token", Some(token))])
            }
            (.., Some(made)) => {
                self.signs.add(Sign::Versions);
                made
            }
            // In MIT's 6.5840, a put adds one to the version that it expects.
            ("put" | "write", ..) if let Some(next) = next() => next,
            _ if is_conditional && swapped.is_some() => Packed::TRUE,
            // A completion may repeat its map of arguments, or the value that it wrote.
            ("cas", ..) if result.is_some() && result == record.value(Role::Input)? => Packed::NIL,
            ("cas" | "put-leased" | "acquire" | "release", ..)
                if record.is_qualified()
                    && result.is_some()
                    && result == record.value(Role::Argument)? =>
            {
                Packed::NIL
            }
            ("contains", Some(found), _) => Packed::from_bool(found),
            ("delete", Some(true), _) => {
                self.signs.add(Sign::DeleteFound);
                Packed::TRUE
            }
            ("delete", Some(false), _) => match outcomes::given(self.mapping, f, "not found") {
                Some(Meaning::Negative) => Packed::FALSE,
                Some(_) => Packed::NIL,
                None if self.earlier.has(Sign::DeleteFound) => Packed::FALSE,
                // A harness that never sets the flag in a delete leaves it false.
                None => {
                    self.signs.add(Sign::DeleteMissing);
                    self.guess(Guess::UnusedFlag);
                    Packed::NIL
                }
            },
            ("txn", ..) => result.unwrap_or(*argument),
            _ => {
                let is_void =
                    WRITES.contains(&f) || matches!(f, "delete" | "release" | "put-leased");
                let is_void = is_void || (f == "cas" && has_ok_in_output(record));
                let is_unset = |it: &Packed| is_void && record.is_zero(*it) && *it != Packed::FALSE;
                result.filter(|it| !is_unset(it)).unwrap_or(Packed::NIL)
            }
        })
    }

    /// Returns what a query saw.
    fn observed(
        &mut self,
        record: &Record<'_>,
        f: &str,
        found: Option<bool>,
        events: &mut Events,
    ) -> Result<Packed> {
        let own = record.get(Role::Result)?;
        let shared = record.get(Role::Value)?;
        let shared = shared.filter(|_| self.mapping.path(Role::Result).is_none());
        let [has_own, has_shared] =
            [own, shared].map(|it| it.filter(|it| !record.is_zero(it.value)));
        if has_own.is_some() {
            self.signs.add(Sign::OwnResult);
        }
        if let Some(shared) = has_shared.filter(|it| Some(it.value) != own.map(|own| own.value)) {
            self.signs.add(Sign::SharedResult);
            if let Some(own) = has_own {
                return Err(Error::usage(format!(
                    "both {own} and {shared} could be the result of the {f}"
                ))
                .with_hint(format!(
                    "--field result={own}, or --field status={own} if it tells the outcome"
                )));
            }
        }
        let set = has_own.or(has_shared);
        let field = set
            .or(own.filter(|it| !it.value.is_nil()))
            .or(shared)
            .or(own);
        let value = field.map(|it| it.value).filter(|it| !it.is_nil());
        let value = match (found, set) {
            (Some(false), Some(field)) if !is_placeholder(field.value, events) => {
                let value = events.value_of(field.value);
                return Err(
                    Error::usage(format!("the {f} found nothing, but {field} is {value}"))
                        .with_hint("--field ignore=NAME for the field that does not count"),
                );
            }
            (Some(false), _) => Packed::NIL,
            (Some(true), _) => match value {
                Some(value) => self.stored(record, value),
                None => self.omitted(record),
            },
            (None, _) if field.is_some() && value.is_none() && !self.is_empty_initial() => {
                self.signs.add(Sign::NullResult);
                Packed::NIL
            }
            (None, _) => {
                if field.is_none() {
                    self.signs.add(Sign::AbsentResult);
                }
                self.held(record, value, events)
            }
        };
        Ok(match record.value(Role::Version)? {
            Some(version) if found != Some(false) => {
                self.signs.add(Sign::Versions);
                // The version tells an empty value from a missing key.
                let is_empty = value.is_nil() && !record.is_zero(version);
                pair(
                    events,
                    version,
                    if is_empty {
                        self.omitted(record)
                    } else {
                        value
                    },
                )
            }
            _ => value,
        })
    }

    /// Returns a value that an operation saw or expected. It is nil if it stands for a missing key.
    fn held(&mut self, record: &Record<'_>, value: Option<Packed>, events: &mut Events) -> Packed {
        let is_stated = || match &self.initial {
            // Other keys start as missing.
            Some(Value::Map(keys)) => keys.iter().any(|(_, value)| value.as_text() == Some("")),
            initial => initial.is_some(),
        };
        match (value, &self.initial) {
            (None, Some(initial)) if is_zero(initial) && is_stated() => events.pack(initial),
            (None, _) => Packed::NIL,
            (Some(value), _)
                if value == record.empty()
                    && !is_stated()
                    && !self.earlier.has(Sign::NullResult) =>
            {
                if !record.has(Role::Version) {
                    self.signs.add(Sign::EmptyResult);
                    self.assume(BLANK);
                }
                Packed::NIL
            }
            (Some(value), _) => self.stored(record, value),
        }
    }

    /// Returns the value that an update stores.
    fn written(&mut self, record: &Record<'_>, value: Option<Packed>) -> Packed {
        // Without a flag, such a log cannot tell an empty value from a missing key in a result either.
        let is_null = record.has(Role::Argument)
            || record.has(Role::Value)
            || self.initial == Some(Value::Nil)
                && !self.roles.contains(&Role::Found)
                && !self.earlier.has(Sign::NullResult);
        let value = match value {
            Some(value) => self.stored(record, value),
            None if is_null && !self.is_empty_initial() => Packed::NIL,
            None => self.omitted(record),
        };
        self.signs.add(if value == record.empty() {
            Sign::EmptyWrite
        } else {
            Sign::Write
        });
        value
    }

    /// Porcupine's register starts as 0, and ours as nil. Swapping the two keeps every verdict, also
    /// in a converted file.
    fn stored(&mut self, record: &Record<'_>, value: Packed) -> Packed {
        let has_flags = || {
            record
                .first(Role::Op)
                .is_some_and(|op| op.value.as_bool().is_some())
        };
        if value.as_int() == Some(0)
            && has_flags()
            && self.mapping.operations.is_empty()
            && self.initial.is_none()
        {
            self.assume(ZERO);
            return Packed::NIL;
        }
        value
    }

    fn is_empty_initial(&self) -> bool {
        self.initial.as_ref().and_then(Value::as_text) == Some("")
    }

    /// Returns the zero value that Go leaves out.
    fn omitted(&self, record: &Record<'_>) -> Packed {
        match self.initial {
            Some(Value::Int(0)) => Packed::from_u32(0),
            _ => record.empty(),
        }
    }
}

/// Uses the flag with this role.
fn flag(record: &Record<'_>, role: Role, events: &Events) -> Result<Option<bool>> {
    let Some(field) = record.get(role)?.filter(|it| !it.value.is_nil()) else {
        return Ok(None);
    };
    let found = events.value_of(field.value);
    let refuse = || Error::usage(format!("expected true or false in {field}, found {found}"));
    outcomes::flag(&found).map(Some).ok_or_else(refuse)
}

fn pair(events: &mut Events, first: Packed, second: Packed) -> Packed {
    let begin = events.table.begin();
    events.table.add(first);
    events.table.add(second);
    events.table.end_list(begin)
}

/// Makes a map of the members that have a value.
fn map(events: &mut Events, members: &[(&str, Option<Packed>)]) -> Packed {
    let entries = (members.iter())
        .filter_map(|(name, value)| Some(((*name).into(), events.value_of((*value)?))));
    let map = Value::Map(entries.collect());
    events.pack(&map)
}

pub(super) fn is_placeholder(value: Packed, events: &Events) -> bool {
    value.as_int() == Some(-1) || events.text(value).is_some_and(outcomes::is_like_status)
}
