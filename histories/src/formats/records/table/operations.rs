//! Makes an operation of each record, and of each pair of events.

use std::rc::Rc;

use basics::{Error, Result};
use rustc_hash::{FxHashMap, FxHashSet};

use super::{End, Whole};
use crate::event::EventType;
use crate::events::{Events, Packed, Symbol};
use crate::formats::fields::{Fields, Style};
use crate::formats::records::calls::{Calls, is_placeholder};
use crate::formats::records::columns::{Cell, Columns};
use crate::formats::records::ledger::{Facts, Ledger};
use crate::formats::records::mapping::Mapping;
use crate::formats::records::names::{Role, Scope};
use crate::formats::records::origin::Guess;
use crate::formats::records::outcomes::{self, Meaning, Said, word_of};
use crate::formats::records::pairs::{Half, Pair};
use crate::formats::records::record::{Field, Record};
use crate::formats::records::successes::{Successes, lacks_success};
use crate::formats::records::timeline::{Entry, Timeline};
use crate::formats::records::times::Time;
use crate::formats::records::whole;
use crate::tuples::QUERIES;

/// At most this many ways to tell an outcome are remembered.
const OUTCOMES_MAX: usize = 4_096;

/// One pass over the rows.
pub(super) struct Operations<'t, 'm> {
    pub mapping: &'m Mapping,
    pub trimmed: &'t FxHashSet<Packed>,
    pub is_untimed: bool,
    pub timeline: &'t mut Timeline,
    pub found: Found<'m>,
    pub said: FxHashMap<Vec<u64>, Rc<Said>>,
    pub words: Vec<u64>,
}

/// What a pass has shown.
pub(super) struct Found<'m> {
    pub calls: Calls<'m>,
    pub ledger: Ledger,
    pub successes: Successes,
    /// The entries that only the name of a field made a `cas`.
    pub inferred: Vec<usize>,
    pub has_keys: bool,
    /// Whether some status of an output is the system's own word.
    pub has_own_statuses: bool,
}

impl Operations<'_, '_> {
    pub(crate) fn add_record<'c>(
        &mut self,
        row: &Whole,
        columns: &'c Columns<'_>,
        record: &mut Record<'c>,
    ) -> Result<()> {
        let mut entry = self.begin(&row.call, columns, record)?;
        let is_answered = match row.end {
            End::Never => false,
            // In Porcupine, the model decides what the output of such an operation means.
            End::Last => self.mapping.is_whole && record.value(Role::Output)?.is_some(),
            _ => true,
        };
        let (facts, grant) = match self.mapping.is_whole {
            true => self.take_whole(record, row.rest, is_answered, &mut entry)?,
            false => self.interpret(record, row.call.client, is_answered, &mut entry)?,
        };
        entry.end = match (&row.end, entry.kind) {
            (End::At(time), _) => *time,
            (End::Last, EventType::Ok) => Time::MAX,
            (End::Wrong(what), EventType::Ok) => return Err(Error::usage(what)),
            // After any other outcome, a harness may write anything there.
            _ => {
                // Without a reason, a failed `cas` may count as an observation in its interval.
                let symbols = &mut self.timeline.events.symbols;
                entry
                    .error
                    .get_or_insert_with(|| symbols.intern("no return"));
                entry.call
            }
        };
        self.push(entry, record, facts, grant)
    }

    pub(crate) fn add_pair<'c>(
        &mut self,
        ((call, end), ranks): (Pair<'_>, [u32; 2]),
        columns: &'c Columns<'_>,
        [record, reply]: &mut [Record<'c>; 2],
    ) -> Result<()> {
        let mut entry = self.begin(call, columns, record)?;
        (entry.end, entry.ranks) = (end.unwrap_or(call).time, ranks);
        reply.fill(
            end.map_or(&[], |end| end.fields(&columns.kept)),
            &columns.all,
        );
        let events = &self.timeline.events;
        record.join(reply, self.mapping.path(Role::Result).is_some(), events)?;
        if !record.annotations.is_empty() {
            let mut fields = Fields::default();
            for Field { column, value } in &record.annotations {
                fields.set(Style::Json, &column.name, events.value_of(*value));
            }
            self.timeline.annotate_next(fields.annotation());
        }
        let is_flat = record.has(Role::Op) || record.has(Role::Key) || !record.has(Role::Input);
        let (facts, grant) = match self.mapping.is_whole {
            true if is_flat => self.take_verbatim(record, end.is_some(), &mut entry)?,
            true => self.take_whole(record, None, end.is_some(), &mut entry)?,
            false => self.interpret(record, call.client, end.is_some(), &mut entry)?,
        };
        self.push(entry, record, facts, grant)
    }

    fn begin<'c>(
        &mut self,
        call: &Half,
        columns: &'c Columns<'_>,
        record: &mut Record<'c>,
    ) -> Result<Entry> {
        record.fill(call.fields(&columns.kept), &columns.all);
        let client = Some(call.client).filter(|it| !it.is_nil());
        let mut entry = self.timeline.entry(client, call.place.0, call.place.1)?;
        entry.call = call.time;
        Ok(entry)
    }

    /// Adds an entry, and the `grant` of its lease. `facts` are `None` if the model gets all its fields.
    fn push(
        &mut self,
        mut entry: Entry,
        record: &Record<'_>,
        facts: Option<Facts>,
        grant: Option<Packed>,
    ) -> Result<()> {
        let is_open = self.found.calls.initial.is_none() && !self.mapping.is_whole;
        if let Some(field) = record.first(Role::Initial).filter(|_| is_open) {
            return Err(Error::usage(format!("{field} may be the initial value"))
                .with_hint(format!("--initial VALUE, or --field ignore={field}")));
        }
        let Timeline {
            entries, events, ..
        } = &mut *self.timeline;
        if let Some(mut facts) = facts {
            (facts.number, facts.is_untimed) = (entries.len() as u64, self.is_untimed);
            self.found.ledger.note(record, &entry, facts, events);
        }
        let node = record
            .first(Role::Node)
            .filter(|it| !it.value.is_nil())
            .map(|it| events.value_of(it.value));
        entry.node = node.map(|node| events.symbols.intern(&word_of(&node)));
        entries.push(entry);
        if let Some(input) = grant.filter(|_| entry.kind != EventType::Fail) {
            let (f, client) = (
                events.symbols.intern("grant"),
                events.table.pack_text("leases"),
            );
            let mut grant = self.timeline.entry(Some(client), entry.file, entry.line)?;
            (grant.call, grant.end, grant.ranks) = (entry.call, entry.end, entry.ranks);
            (grant.f, grant.input, grant.kind) = (f, input, entry.kind);
            self.timeline.entries.push(grant);
        }
        Ok(())
    }

    /// Reads the outcome of the operation `f` once for all that tell it in the same words.
    fn said(&mut self, record: &Record<'_>, f: Symbol) -> Rc<Said> {
        let has_arguments = record
            .first(Role::To)
            .is_some_and(|to| to.column.name.ends_with('2'));
        let may_be_etcds = has_arguments && record.has(Role::Found);
        let fields = record
            .outcomes
            .iter()
            .filter(|it| !self.mapping.is_whole || !is_inner(it.1));
        self.words.clear();
        self.words
            .push(2 * u64::from(f.0) + u64::from(may_be_etcds));
        (self.words).extend(
            fields
                .clone()
                .flat_map(|(_, it)| [it.column.number as u64, it.value.to_bits()]),
        );
        if let Some(said) = self.said.get(&self.words) {
            return said.clone();
        }
        if self.said.len() == OUTCOMES_MAX {
            self.said.clear();
        }
        let events = &self.timeline.events;
        let said = told(fields, events, |told| {
            outcomes::said(told, events.symbol_name(f), may_be_etcds, self.mapping)
        });
        self.said
            .entry(self.words.clone())
            .or_insert(Rc::new(said))
            .clone()
    }

    /// Sets the outcome.
    fn end(
        &mut self,
        entry: &mut Entry,
        said: &Said,
        meaning: Option<Meaning>,
        is_answered: bool,
    ) -> Result<()> {
        if let Some(doubt) = said.doubt.as_ref().filter(|_| is_answered) {
            return Err(Error::usage(doubt));
        }
        entry.kind = match meaning {
            Some(Meaning::Fail) => EventType::Fail,
            Some(Meaning::Unknown) => EventType::Info,
            _ if is_answered => return Ok(()),
            _ => {
                self.timeline.unanswered += 1;
                EventType::Info
            }
        };
        entry.error = said
            .error
            .as_ref()
            .map(|it| self.timeline.events.symbols.intern(it));
        Ok(())
    }

    /// Translates a record into an operation of the built-in models.
    fn interpret(
        &mut self,
        record: &Record<'_>,
        client: Packed,
        is_answered: bool,
        entry: &mut Entry,
    ) -> Result<Rest> {
        let call = self
            .found
            .calls
            .call(record, client, &mut self.timeline.events)?;
        let (f, argument, said) = (&*call.f, call.argument, self.said(record, call.symbol));
        let (is_query, mapping, events) =
            (QUERIES.contains(&f), self.mapping, &self.timeline.events);
        if f == "append" && self.trimmed.contains(&argument) {
            let text = events.value_of(argument);
            return Err(Error::usage(format!(
                "the spaces around {text} may be padding or part of the appended text"
            ))
            .with_hint("remove them, or record JSON"));
        }
        let written = record
            .value(Role::Result)?
            .or(record.value(Role::Value)?.filter(|_| is_query));
        let is_open = !mapping.statuses.is_empty()
            && said.doubt.is_none()
            && said.meaning <= Some(Meaning::Ok);
        let in_result =
            written.filter(|_| is_open && record.outcomes.iter().all(|it| it.0 == Role::Event));
        let in_result =
            in_result.and_then(|it| outcomes::given(mapping, f, &word_of(&events.value_of(it))));
        let told = in_result.or_else(|| {
            (is_open && lacks_success(record, f)).then(|| outcomes::given(mapping, f, ""))?
        });
        let meaning = told.or(said.meaning);
        self.end(entry, &said, meaning, is_answered)?;
        let (Found { calls, .. }, events) = (&mut self.found, &mut self.timeline.events);
        let mut facts = Facts {
            is_query: matches!(f, "get" | "read" | "scan" | "range" | "contains"),
            ..Facts::default()
        };
        if entry.kind == EventType::Ok {
            let result = match (in_result, is_query) {
                (Some(Meaning::Negative), true) | (Some(Meaning::Ok), false) => Packed::NIL,
                _ => calls.result(record, &call, meaning, events)?,
            };
            (entry.output, facts.is_unconfirmed) = (result, meaning.is_none());
            if !record.others.is_empty() {
                facts.has_result = !record.is_zero(result)
                    && !is_placeholder(result, events)
                    && result != argument;
                facts.is_bare_cas = f == "cas"
                    && lacks_success(record, f)
                    && record.outcomes.iter().all(|it| it.0 != Role::Ok);
            }
            if matches!(f, "add" | "increment") && result.as_int().is_some() && result == argument {
                calls
                    .guesses
                    .extend(echo(record, events, mapping).filter(|it| !calls.guesses.contains(it)));
            }
            if told.is_none() && meaning != Some(Meaning::Negative) && result != Packed::FALSE {
                let is_silent_cas = f == "cas" && result.is_nil() && meaning.is_none();
                (self.found.successes).note(
                    record,
                    call.symbol,
                    (entry.file, entry.line),
                    is_silent_cas,
                );
            }
        } else if f == "cas" && entry.error.is_none() {
            // The result of a failed `cas` may be its reason.
            let reason = record
                .value(Role::Result)?
                .and_then(|it| Some(events.text(it)?.to_owned()));
            entry.error = reason.map(|reason| events.symbols.intern(&reason));
        }
        // A query has a pair only as Jepsen's tuple `[key nil]`.
        let is_tuple = || {
            events
                .list(argument)
                .is_some_and(|it| it.len() == 2 && it.last() == Some(Packed::NIL))
        };
        // A transaction names its keys in its steps.
        self.found.has_keys |= !call.key.is_nil() || is_query && is_tuple() || f == "txn";
        self.found.inferred.extend(
            call.is_inferred
                .then_some(self.timeline.entries.len())
                .filter(|_| entry.kind == EventType::Ok),
        );
        let is_versioned = matches!(f, "put" | "write")
            && record
                .first(Role::ExpectedVersion)
                .is_some_and(|it| !it.value.is_nil());
        entry.f = if is_versioned {
            events.symbols.intern("cas")
        } else {
            call.symbol
        };
        (entry.key, entry.input) = (call.key, argument);
        Ok((Some(facts), call.grant))
    }

    /// Keeps the input and output as they are, or else the `rest` of the record, for a model that knows them.
    fn take_whole(
        &mut self,
        record: &Record<'_>,
        rest: Option<Packed>,
        is_answered: bool,
        entry: &mut Entry,
    ) -> Result<Rest> {
        entry.f = self.timeline.events.symbols.intern(whole::NAME);
        let mut said = match rest {
            Some(_) => Said::default(),
            None => Said::clone(&self.said(record, entry.f)),
        };
        if said.meaning == Some(Meaning::Negative) {
            let what = "the status beside the output would not reach the model";
            said.doubt = Some(format!(
                "{what} (hint: --field input= passes on the whole record)"
            ));
        }
        let (events, calls) = (&self.timeline.events, &mut self.found.calls);
        let shown = record
            .outcomes
            .iter()
            .filter(|it| rest.is_some() || is_inner(it.1));
        told(shown, events, |told| {
            outcomes::add_shown(&mut said, told, whole::NAME, self.mapping)
        });
        if said.is_left_to_model && said.meaning <= Some(Meaning::Ok) {
            calls.assume(
                "statuses and errors are for the model to interpret, so their operations take effect \
                 before they return (--status WORD=unknown, '*=unknown' or WORD=fail says otherwise)",
            );
        }
        if said.meaning == Some(Meaning::Unknown) && is_answered {
            if let Some(status) = said.error.clone().filter(|_| said.may_be_answer) {
                calls.guess(Guess::Timeout(status));
            }
            calls.assume(
                "the model gets no output that indicates a timeout or another unknown outcome \
                 (--status WORD=ok if that is the system's answer)",
            );
        }
        let parts = match rest.and_then(|it| events.list(it)) {
            Some(parts) => [parts.get(0), parts.get(1)],
            None => [record.value(Role::Input)?, record.value(Role::Output)?],
        };
        let key = record
            .value(Role::Key)?
            .filter(|_| self.mapping.path(Role::Key).is_some());
        self.found.has_own_statuses |= said.has_own_status;
        self.found.has_keys |= record.has(Role::Key) || record.has(Role::Input);
        self.end(entry, &said, said.meaning, is_answered)?;
        set_parts(entry, [key, parts[0], parts[1]]);
        Ok((rest.is_none().then(Facts::default), None))
    }

    /// Keeps the name, argument and result of two events as they are, for a model that knows them.
    fn take_verbatim(
        &mut self,
        record: &Record<'_>,
        is_answered: bool,
        entry: &mut Entry,
    ) -> Result<Rest> {
        let events = &mut self.timeline.events;
        let name = record
            .value(Role::Op)?
            .map_or(whole::NAME.into(), |it| events.value_of(it));
        let name = word_of(&name);
        let f = self.mapping.renamed(&name).unwrap_or(&name);
        entry.f = events.symbols.intern(f);
        let said = self.said(record, entry.f);
        let beside = [
            Role::To,
            Role::Amount,
            Role::Version,
            Role::Found,
            Role::Value,
        ]
        .map(|role| record.first(role));
        let refusal = record
            .outcomes
            .last()
            .filter(|_| said.meaning == Some(Meaning::Negative));
        let unused = record.unused().map(|(_, field)| field);
        let mut lost = beside
            .into_iter()
            .flatten()
            .chain(unused)
            .chain(refusal.map(|it| it.1));
        if let Some(field) = lost.find(|field| !field.value.is_nil()) {
            return Err(
                Error::usage(format!("the field {field} would not reach the model")).with_hint(
                    format!(
                        "--whole=false translates it, and --field ignore={field} leaves it out"
                    ),
                ),
            );
        }
        self.end(entry, &said, said.meaning, is_answered)?;
        let input = record.value(Role::Input)?.or(record.value(Role::Argument)?);
        let output = record.value(Role::Output)?.or(record.value(Role::Result)?);
        set_parts(entry, [record.value(Role::Key)?, input, output]);
        self.found.has_keys |= !entry.key.is_nil();
        let is_query = matches!(f, "get" | "read");
        Ok((
            Some(Facts {
                is_query,
                ..Facts::default()
            }),
            None,
        ))
    }
}

/// What [`Operations::push`] needs beside an entry.
type Rest = (Option<Facts>, Option<Packed>);

fn set_parts(entry: &mut Entry, [key, input, output]: [Option<Packed>; 3]) {
    let output = output.filter(|_| entry.kind == EventType::Ok);
    [entry.key, entry.input, entry.output] =
        [key, input, output].map(|it| it.unwrap_or(Packed::NIL));
}

/// Returns true for a status inside a whole output, which the model gets to see.
fn is_inner(field: Field<'_>) -> bool {
    field.column.scope == Scope::Output
}

/// Unpacks fields for `read`.
fn told<'a, 'c: 'a, T>(
    fields: impl Iterator<Item = &'a (Role, Field<'c>)> + Clone,
    events: &Events,
    read: impl FnOnce(&outcomes::Told<'_>) -> T,
) -> T {
    let values = Vec::from_iter(
        fields
            .clone()
            .map(|(_, field)| events.value_of(field.value)),
    );
    let cells = fields
        .zip(&values)
        .map(|((role, Field { column, .. }), value)| (*role, Cell { column, value }));
    read(&Vec::from_iter(cells))
}

/// Returns the guess about an addition whose result equals its amount.
fn echo(record: &Record<'_>, events: &Events, mapping: &Mapping) -> Option<Guess> {
    let path = |role| record.first(role).map(|field| &field.column.path);
    // In Jepsen's events, a completion repeats the field of its invocation.
    (path(Role::Result) != path(Role::Argument)).then_some(())?;
    let name = word_of(&events.value_of(record.first(Role::Op)?.value)).into_owned();
    mapping
        .renamed(&name)
        .is_none()
        .then_some(Guess::Echo(name))
}
