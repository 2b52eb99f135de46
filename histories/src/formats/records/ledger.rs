//! Accounts for the fields that no operation has used. Each is known to be irrelevant, or else it
//! stops the verdict.
//!
//! A field in the request of an update may be a condition, a lifetime or a token, and so the file is
//! refused. Any other can at most say that its operation does not count, which is a [`Guess`].

use basics::shell_word;
use rustc_hash::FxHashMap;

use super::columns::{Column, Side};
use super::names::{Role, Scope};
use super::origin::Guess;
use super::outcomes::{hints_at_failure, is_bad_news};
use super::record::{Field, Record};
use super::timeline::{Entry, Place};
use super::times::{Clock, Time};
use super::weights::Weight;
use crate::envelope::moment::Moment;
use crate::event::EventType;
use crate::events::{Events, Packed, Symbol};

/// What is known of an operation, beside its entry.
#[derive(Clone, Copy, Default)]
pub(super) struct Facts {
    pub number: u64,
    /// Whether it changes nothing.
    pub is_query: bool,
    /// Whether it counts as a success without saying so, and whether it then has a result.
    pub is_unconfirmed: bool,
    pub has_result: bool,
    /// Whether it is a `cas` that has no flag for its outcome.
    pub is_bare_cas: bool,
    /// Whether the history seems to have no times.
    pub is_untimed: bool,
}

/// The unused fields so far, by the numbers of their columns.
#[derive(Default)]
pub(super) struct Ledger {
    usages: Vec<Usage>,
    /// The successful updates and queries.
    totals: [usize; 2],
    /// How many operations of each name count as successes without saying so.
    unconfirmed: FxHashMap<Symbol, usize>,
    /// The first plain update that says that it did not swap, with the column. That is only Go's zero
    /// value if queries or conditional writes have the flag too.
    unswapped: Option<(Update, usize)>,
    is_flag_shared: bool,
}

/// An update's place and name, with the role that found no use in it.
type Update = (Place, Symbol, Option<Role>);

#[derive(Clone, Default)]
struct Usage {
    first: Option<Packed>,
    varies: bool,
    /// The successful updates and queries that have it.
    counts: [usize; 2],
    bare_cases: usize,
    /// Whether a flag is set in it, or it has a value such as `nx`.
    is_telling: bool,
    /// Whether a completion has another value at its path.
    changes: bool,
    bond: Bond,
    /// The first update whose effect it may change.
    update: Option<Update>,
    /// The operations that it may disqualify.
    doubted: Vec<u64>,
    /// The unconfirmed successes without a result that have it, and whether it looks like an error.
    silent: Vec<(u64, Symbol, bool)>,
    /// The same look beside a result. That much is no sign of an error.
    with_result: Option<bool>,
    /// Whether a value was a number, and neither a status of HTTP nor a return code of C.
    has_other_numbers: bool,
    /// If it is a clock: its latest time, and whether it went back, or on within an operation.
    latest: Option<Time>,
    steps_back: bool,
    advances: bool,
}

/// A field that queries and updates of one key share, such as a shard, is no condition.
#[derive(Clone, Default)]
struct Bond {
    values: FxHashMap<Packed, (Packed, bool)>,
    is_shared: bool,
    is_broken: bool,
}

impl Ledger {
    pub(crate) fn new(columns: usize) -> Self {
        Ledger {
            usages: vec![Usage::default(); columns],
            ..Ledger::default()
        }
    }

    /// Notes the unused fields of the next operation.
    pub(crate) fn note(
        &mut self,
        record: &Record<'_>,
        entry: &Entry,
        facts: Facts,
        events: &Events,
    ) {
        let is_ok = entry.kind == EventType::Ok;
        self.totals[usize::from(facts.is_query)] += usize::from(is_ok);
        if facts.is_unconfirmed {
            *self.unconfirmed.entry(entry.f).or_default() += 1;
        }
        if let Some(flag) = record.first(Role::Swapped).filter(|_| is_ok) {
            self.is_flag_shared |= facts.is_query || events.symbol_name(entry.f).starts_with("cas");
            let update = ((entry.file, entry.line), entry.f, Some(Role::Swapped));
            let refusal = (flag.value == Packed::FALSE).then_some((update, flag.column.number));
            self.unswapped = self.unswapped.or(refusal);
        }
        let unused = record.unused().map(|(role, field)| (Some(role), field));
        for (role, field) in unused.chain(record.others.iter().map(|field| (None, *field))) {
            let usage = &mut self.usages[field.column.number];
            let echo = || {
                record
                    .others
                    .iter()
                    .find(|it| it.is_answer() && it.column.path == field.column.path)
            };
            if field.column.side == Side::Invocation {
                let echo = echo().map(|it| it.value).filter(|it| !record.is_zero(*it));
                usage.changes |= echo.is_some_and(|it| it != field.value);
                if facts.is_untimed {
                    usage.note_time([Some(field.value), echo], events);
                }
            }
            let is_blank = match (role, field.value) {
                // A write that expects null may need a missing key.
                (Some(Role::From), _) => false,
                (Some(Role::Swapped), Packed::TRUE) => true,
                (_, Packed::FALSE) => {
                    field.column.side != Side::Record && !field.is_answer() || role.is_some()
                }
                (None, it) if it.as_int().is_some() && field.column.weight != Weight::Span => false,
                (_, value) => record.is_zero(value),
            };
            let may_count =
                is_ok || entry.kind == EventType::Info && !facts.is_query && !field.is_answer();
            if may_count && !is_blank {
                usage.note((role, field), entry, facts, events);
            }
        }
    }

    /// Returns true if a column never varies, or only with the key.
    fn is_irrelevant(&self, column: &Column) -> bool {
        let usage = &self.usages[column.number];
        let ([updates, queries], is_bearing) = (
            usage.counts,
            usage.is_telling || column.weight == Weight::Bearing,
        );
        let is_bound = usage.bond.is_shared && !usage.bond.is_broken;
        let is_asked = column.side == Side::Invocation || column.scope == Scope::Input;
        match updates == self.totals[0] {
            _ if column.weight == Weight::Span => {
                queries > 0 || !is_asked && self.totals == [updates, 0]
            }
            true if queries > 0 => !usage.varies || is_bound,
            // One number in all updates, and in no query, may be their lifetime.
            true if self.totals[1] > 0 && usage.first.and_then(Packed::as_int) > Some(0) => false,
            true => !usage.varies && !is_bearing && updates > 1,
            false => {
                !usage.varies
                    && !is_bearing
                    && updates == 0
                    && queries == self.totals[1]
                    && queries > 1
            }
        }
    }

    /// Returns true for a setting of the whole test, such as the `lease_ms` in all of its rows.
    pub(crate) fn is_setting(&self, column: &Column) -> bool {
        let usage = &self.usages[column.number];
        !usage.varies && usage.counts[1] > 0 && usage.counts[1] == self.totals[1]
    }

    fn relevant<'a>(
        &'a self,
        columns: &'a [Column],
    ) -> impl Iterator<Item = (&'a Column, &'a Usage)> {
        let all = columns.iter().zip(&self.usages);
        all.filter(|(column, usage)| usage.first.is_some() && !self.is_irrelevant(column))
    }

    /// Returns the paths of the unused fields.
    pub(crate) fn paths(&self, columns: &[Column]) -> Vec<String> {
        let all = columns.iter().zip(&self.usages);
        sorted(all.filter(|(column, usage)| usage.first.is_some() && column.weight > Weight::Span))
    }

    /// Returns the paths of the fields that behave as one with this role would.
    pub(crate) fn like(&self, role: Role, columns: &[Column]) -> Vec<String> {
        let asks = |column: &Column| column.side != Side::Completion;
        let candidates = columns
            .iter()
            .zip(&self.usages)
            .filter(|(column, usage)| match role {
                Role::Time => usage.steps_back && usage.advances,
                _ if usage.first.is_none() || column.weight <= Weight::Span => false,
                Role::Key if usage.is_telling || column.weight == Weight::Bearing => false,
                Role::Key if column.side == Side::Record => !self.is_irrelevant(column),
                Role::Key => asks(column) && usage.varies && !usage.changes,
                Role::Result => {
                    usage.counts[1] > 0
                        && column.side != Side::Invocation
                        && (usage.varies || usage.counts[0] == 0)
                }
                Role::Swapped => {
                    !asks(column) && usage.bare_cases == usage.counts.iter().sum::<usize>()
                }
                _ => true,
            });
        sorted(candidates)
    }

    /// Describes the first field that may change the effect of an update.
    pub(crate) fn doubt(&self, columns: &[Column], events: &Events) -> Option<(Place, String)> {
        let open = self
            .relevant(columns)
            .filter_map(|(column, usage)| Some((usage.update?, column)));
        let unswapped = self.unswapped.filter(|_| !self.is_flag_shared);
        let open = open.chain(unswapped.map(|(update, column)| (update, &columns[column])));
        let ((place, f, role), column) = open.min_by_key(|((place, ..), _)| *place)?;
        let (f, path, word) = (
            events.symbol_name(f),
            &column.path,
            shell_word(&column.path),
        );
        let what = match role {
            Some(role) if role != Role::From => format!(
                "the field {path} is taken for the {role}, and no built-in model has such a {f} (hint: \
                 --model-program; or --field ROLE={word} with its true role, which is ignore if it \
                 cannot change a result)"
            ),
            _ => format!(
                "the field {path} of the {f} is not understood, and may be a condition, a lifetime, a \
                 token or its outcome (hint: --field ROLE={word} with a role such as from, if-absent, \
                 expected-version, ttl-ms, token, key or ok, or with ignore if it cannot change a result)"
            ),
        };
        Some((place, what))
    }

    /// Returns the fields that may disqualify operations: those in the requests of queries, and
    /// those that look like an error, or that like operations lack.
    pub(crate) fn guesses(&self, columns: &[Column]) -> Vec<Guess> {
        let total = self.unconfirmed.values().sum();
        let guesses = self.relevant(columns).filter_map(|(column, usage)| {
            let mut counts = FxHashMap::<_, usize>::default();
            usage
                .silent
                .iter()
                .for_each(|(_, f, _)| *counts.entry(f).or_default() += 1);
            let silent = usage.silent.iter().filter(|(_, f, is_alarming)| {
                (counts[f] < self.unconfirmed[f] || *is_alarming && !usage.has_other_numbers)
                    && Some(*is_alarming) > usage.with_result
            });
            let mut numbers = Vec::from_iter(silent.map(|(number, ..)| *number));
            // What all have, such as the name of a test, tells none of them apart.
            numbers.truncate(if numbers.len() == total { 0 } else { total });
            numbers.extend(&usage.doubted);
            (!numbers.is_empty()).then(|| Guess::Unread(column.path.clone(), numbers))
        });
        guesses.collect()
    }
}

impl Usage {
    fn note(
        &mut self,
        (role, field): (Option<Role>, Field<'_>),
        entry: &Entry,
        facts: Facts,
        events: &Events,
    ) {
        let (Field { column, value }, place) = (field, (entry.file, entry.line));
        let (is_ok, text) = (entry.kind == EventType::Ok, events.text(value));
        if self.first.is_none() {
            self.is_telling = value.as_bool().is_some()
                || text.is_some_and(|it| Weight::of(it) == Weight::Bearing);
        }
        self.varies |= *self.first.get_or_insert(value) != value;
        self.counts[usize::from(facts.is_query)] += usize::from(is_ok);
        self.bare_cases += usize::from(facts.is_bare_cas);
        let is_open =
            !matches!(column.weight, Weight::Diagnostic | Weight::Remark) || role.is_some();
        let bond = &mut self.bond;
        if is_open && !bond.is_broken && !entry.key.is_nil() {
            let known = *(bond.values.entry(entry.key)).or_insert((value, facts.is_query));
            bond.is_broken = known.0 != value;
            bond.is_shared |= known.1 != facts.is_query;
        }
        let is_lock = || matches!(events.symbol_name(entry.f), "acquire" | "release");
        let may_decide = is_open
            && (!field.is_answer() || role.is_some() || value.as_bool().is_some() || is_lock());
        let is_prose = text.is_some() && (column.side, column.scope) == (Side::Record, Scope::Top);
        match facts.is_query {
            // A record may explain its unknown outcome in any words.
            _ if !is_ok && is_prose && column.weight < Weight::Bearing => {}
            false if may_decide => _ = self.update.get_or_insert((place, entry.f, role)),
            _ if may_decide && !value.is_nil() || is_ok && text.is_some_and(is_bad_news) => {
                self.doubted.push(facts.number)
            }
            _ if !facts.is_unconfirmed || column.side == Side::Invocation => {}
            _ => {
                let number = value
                    .as_int()
                    .filter(|_| column.weight > Weight::Diagnostic);
                let is_alarming = value == Packed::TRUE
                    || matches!(number, Some(..0 | 400..600))
                    || text.is_some_and(hints_at_failure);
                self.has_other_numbers |= matches!(number, Some(1..200 | 205..400 | 600..));
                match facts.has_result {
                    _ if !is_alarming && column.weight == Weight::Diagnostic => {}
                    true => self.with_result = self.with_result.max(Some(is_alarming)),
                    false => self.silent.push((facts.number, entry.f, is_alarming)),
                }
            }
        }
    }

    /// Looks for a clock in the values of an invocation and its completion.
    fn note_time(&mut self, values: [Option<Packed>; 2], events: &Events) {
        let [called, ended] = values.map(|it| Clock::default().parse(&events.value_of(it?)));
        if called.is_some() {
            // A coarse clock may stand still throughout every operation.
            let is_date = || {
                values[1]
                    .and_then(|it| Moment::parse(events.text(it)?))
                    .is_some()
            };
            self.advances = self.advances || ended > called || is_date();
            self.steps_back |= called < self.latest;
            self.latest = called;
        }
    }
}

fn sorted<'a>(columns: impl Iterator<Item = (&'a Column, &'a Usage)>) -> Vec<String> {
    const NAMED_MAX: usize = 20;
    let paths =
        std::collections::BTreeSet::from_iter(columns.map(|(column, _)| column.path.clone()));
    paths.into_iter().take(NAMED_MAX).collect()
}
