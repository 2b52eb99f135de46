//! Puts the rows in order and interprets them. Refuses a history whose fields could be misread, and
//! says how any other was read.

use std::collections::BTreeSet;
use std::mem::take;

use super::operations::{Found, Operations};
use super::{End, Table};
use crate::formats::joined;
use crate::formats::records::calls::{Calls, Sign, Signs};
use crate::formats::records::columns::{Column, Side};
use crate::formats::records::ledger::Ledger;
use crate::formats::records::names::{self, Role, Scope};
use crate::formats::records::origin::{Guess, Order, Origin};
use crate::formats::records::pairs::{self, Doubt, Pair};
use crate::formats::records::record::Record;
use crate::formats::records::timeline::Timeline;
use crate::formats::records::times::Kind;
use crate::formats::records::{Layout, Text, json, metadata, unwritten};
use crate::history::History;
use strum::VariantArray;

impl<'m> Table<'m> {
    pub(super) fn finish(mut self, texts: &[Text<'_>]) -> Result<(History, Origin), Doubt> {
        let mut origin = Origin {
            files: texts.iter().map(|it| it.name.clone()).collect(),
            ..Origin::default()
        };
        let mut timeline = Timeline::default();
        timeline.events = take(&mut self.columns.events);
        let found = self.operations(&mut timeline, &mut origin)?;
        if timeline.entries.is_empty() {
            return Err((None, "has no operations".to_owned()));
        }
        if let Some(doubt) = self.doubt(&found, origin.order) {
            return Err((None, doubt));
        }
        let is_table = texts.iter().any(|it| it.layout == Some(Layout::Csv));
        let doubt = (found.ledger.doubt(&self.columns.all, &timeline.events))
            .or_else(|| {
                self.mapping
                    .path(Role::Result)
                    .is_none()
                    .then(|| unwritten::result(&timeline, is_table))?
            })
            .or_else(|| {
                unwritten::condition(&timeline, &found.inferred, found.calls.initial.as_ref())
            })
            .or_else(|| found.successes.doubt(&timeline.events));
        if let Some((place, what)) = doubt {
            return Err((Some(place), what));
        }
        let (signs, ignored) = (found.calls.signs, found.ledger.paths(&self.columns.all));
        let assumptions = self.assumptions(&found, &origin, texts);
        origin.reading = Some(self.reading(&origin, &ignored));
        origin.guesses = [found.calls.guesses, found.ledger.guesses(&self.columns.all)].concat();
        // Beside only `ok` and the like, a timeout is the client's.
        (origin.guesses).retain(|it| found.has_own_statuses || !matches!(it, Guess::Timeout(_)));
        [origin.has_versions, origin.has_tokens, origin.has_lifetimes] =
            [Sign::Versions, Sign::Tokens, Sign::Lifetimes].map(|sign| signs.has(sign));
        let unit_ns = self.unit_ns(&timeline, &mut origin)?;
        let timed = self
            .columns
            .all
            .iter()
            .find(|it| it.read_as == Some(Role::Time));
        origin.time_path = timed.map(|it| it.path.clone());
        let is_coarse = !self.mapping.settles_order() && texts.iter().any(|text| text.is_coarse);
        let coarse_clock = self.time_name.filter(|_| is_coarse).map(|(name, _)| name);
        drop((self.records, self.columns, self.ids));
        let mut history = timeline.finish(&mut origin, unit_ns, &self.clock, coarse_clock)?;
        history.passed_over = Vec::from_iter(self.metadata.ignored.into_iter().chain(ignored));
        history.torn = self.is_torn;
        origin.assumptions.extend(assumptions);
        origin.initial = (self.metadata.initial)
            .map(|value| metadata::with_keys_of(&history.events, value, self.metadata.is_by_key));
        Ok((history, origin))
    }

    /// Pairs the events, and adds all operations to the timeline.
    fn operations(
        &mut self,
        timeline: &mut Timeline,
        origin: &mut Origin,
    ) -> Result<Found<'m>, Doubt> {
        let mut halves = take(&mut self.halves);
        origin.order = (!halves.is_empty())
            .then(|| pairs::stamp(&mut halves, self.lists == 1))
            .transpose()?;
        let is_untold = !self.mapping.settles_order();
        let indexes = (halves.iter()).filter_map(|half| Some((half.client, half.index()?)));
        if origin.order == Some(Order::File) && is_untold && joined::restarts_indexes(indexes) {
            return Err((None, joined::UNTIMED.to_owned()));
        }
        origin.is_reordered = !halves.is_sorted_by_key(|half| half.time);
        if origin.is_reordered {
            halves.sort_by_key(|half| half.time);
        }
        (1..)
            .zip(&mut halves)
            .for_each(|(position, half)| half.position = position);
        let pairs = pairs::pair(&halves, &self.columns.kept)?;
        let mut answered = pairs
            .iter()
            .filter_map(|(call, end)| Some(end.as_ref()?.time == call.time))
            .peekable();
        let is_guessed = origin.order == Some(Order::Times) && is_untold && origin.is_reordered;
        if is_guessed && answered.peek().is_some() && answered.all(|is_instant| is_instant) {
            let what = "every completion has the time of its invocation, which may be a copy (hint: \
                        --field time=NAME if it is the true time, or --field time= if the order of \
                        the file counts)";
            return Err((None, what.to_owned()));
        }
        let as_in_file = |(call, end): &Pair<'_>| [call.position, end.unwrap_or(call).position];
        let ranks = match self.lists == 1 && !origin.is_reordered {
            true => pairs.iter().map(as_in_file).collect(),
            false => pairs::rank(&pairs),
        };
        if self.columns.has(Role::ExpectedVersion) {
            let is_version = |it: &Column| {
                it.read_as.is_none()
                    && it.side != Side::Invocation
                    && names::is_of_version(&it.name)
            };
            self.columns
                .recast(|it| is_version(it).then_some(Some(Role::Version)));
        }
        let is_untimed = origin.order == Some(Order::File);
        let mut pass =
            |table: &Self, earlier| table.pass((&pairs, &ranks), is_untimed, earlier, timeline);
        let found = pass(self, Signs::default())?;
        let is_setting = |it: &Column| {
            it.read_as
                .is_some_and(|role| role > Role::ExpectedVersion && role.is_qualifier())
                && it.mapped.is_empty()
                && found.ledger.is_setting(it)
        };
        let has_settings = self.columns.all.iter().any(is_setting);
        if !has_settings && !found.calls.signs.are_contradictory() {
            return Ok(found);
        }
        self.columns.recast(|it| is_setting(it).then_some(None));
        pass(self, found.calls.signs)
    }

    /// Interprets all rows in the light of what an `earlier` pass has shown.
    fn pass(
        &self,
        (pairs, ranks): (&[Pair<'_>], &[[u32; 2]]),
        is_untimed: bool,
        earlier: Signs,
        timeline: &mut Timeline,
    ) -> Result<Found<'m>, Doubt> {
        timeline.clear();
        timeline.entries.reserve(self.records.len() + pairs.len());
        let mut records = [(); 2].map(|()| Record::new(&mut timeline.events));
        let initial = self
            .mapping
            .initial
            .clone()
            .or(self.metadata.initial.clone());
        let roles = Role::VARIANTS
            .iter()
            .copied()
            .filter(|role| self.columns.has(*role))
            .collect();
        let mut operations = Operations {
            mapping: self.mapping,
            trimmed: &self.trimmed,
            is_untimed,
            timeline,
            found: Found {
                calls: Calls::new(self.mapping, initial, roles, earlier),
                ledger: Ledger::new(self.columns.all.len()),
                successes: Default::default(),
                inferred: Vec::new(),
                has_keys: false,
                has_own_statuses: false,
            },
            said: Default::default(),
            words: Vec::new(),
        };
        for row in &self.records {
            let added = operations.add_record(row, &self.columns, &mut records[0]);
            added.map_err(|what| (Some(row.call.place), what.into()))?;
        }
        for (pair, ranks) in pairs.iter().zip(ranks) {
            let added = operations.add_pair((*pair, *ranks), &self.columns, &mut records);
            added.map_err(|what| (Some(pair.1.unwrap_or(pair.0).place), what.into()))?;
        }
        Ok(operations.found)
    }

    /// Returns the nanoseconds in the unit of the times.
    fn unit_ns(&self, timeline: &Timeline, origin: &mut Origin) -> Result<u64, Doubt> {
        const SECOND_NS: u64 = 1_000_000_000;
        let (name, has_fractions) = (
            self.time_name.as_ref().map(|it| &*it.0),
            self.clock.has_fractions,
        );
        let are_numbers = self.clock.kind == Some(Kind::Number);
        // The times since 1970 from 2001 to 2096, in each unit.
        let first = timeline.entries[0].call / crate::formats::records::times::UNIT;
        let is_of_epoch = |unit_ns: &u64| (1e18..4e18).contains(&(first as f64 * *unit_ns as f64));
        let of_epoch = [1, 1_000, 1_000_000, SECOND_NS]
            .into_iter()
            .find(is_of_epoch);
        let known = self.mapping.time_unit_ns.or(name.and_then(names::unit_ns));
        origin.has_dates = self.clock.form().is_some()
            || of_epoch.is_some_and(|it| known.is_none_or(|own| own == it));
        Ok(match known {
            _ if !are_numbers && self.mapping.time_unit_ns.is_some() => {
                return Err((
                    None,
                    "--time-unit does nothing, because the times are no plain numbers".to_owned(),
                ));
            }
            _ if !are_numbers => name.map_or(1, |_| SECOND_NS),
            Some(unit_ns) => unit_ns,
            // Jepsen's `time` counts nanoseconds.
            None if name == Some("time") && !has_fractions => 1,
            None => {
                origin.guesses.push(Guess::TimeUnit { has_fractions });
                if has_fractions { SECOND_NS } else { 1 }
            }
        })
    }

    /// Asks for a role that no field has. For an optional one, some field must be able to have it.
    fn lacking(&self, ledger: &Ledger, role: Role, is_optional: bool) -> Option<String> {
        let candidates = ledger.like(role, &self.columns.all);
        if self.mapping.path(role).is_some() || (is_optional && candidates.is_empty()) {
            return None;
        }
        let others =
            (!candidates.is_empty()).then(|| format!(", but there is {}", candidates.join(", ")));
        let none = is_optional.then(|| format!(", or --field {role}= if there is none"));
        let [others, none] = [others, none].map(Option::unwrap_or_default);
        let noun = if role == Role::Swapped {
            "flag for a cas".to_owned()
        } else {
            role.to_string()
        };
        let row = if self.records.is_empty() {
            "event"
        } else {
            "record"
        };
        Some(format!(
            "no {row} has a {noun}{others} (hint: --field {role}=NAME{none})"
        ))
    }

    /// Describes an option that has not applied.
    fn unapplied(&self, ledger: &Ledger, has_events: bool) -> Option<String> {
        if self.records.is_empty() && !self.mapping.no_return.is_empty() {
            return Some(
                "--no-return does nothing, because the log has events and no records".to_owned(),
            );
        }
        if self.mapping.is_whole && !has_events && !self.mapping.operations.is_empty() {
            return Some(
                "--op does nothing, because the model gets whole records (hint: --whole=false)"
                    .to_owned(),
            );
        }
        let mut fields = self
            .mapping
            .fields
            .iter()
            .filter(|(_, path)| !path.is_empty());
        fields.find_map(|(role, path)| {
            let has_it = |it: &Column| {
                it.mapped.contains(role) && names::plain(&it.path).eq(names::plain(path))
            };
            let why = match role {
                Role::Ignore => return None,
                Role::Initial => self
                    .metadata
                    .initial
                    .is_none()
                    .then_some("no metadata has this field")?,
                Role::Event | Role::Id | Role::Time | Role::Index if !has_events => {
                    "only events have this role, and the log has records"
                }
                _ if self.columns.all.iter().any(has_it) => return None,
                // A run may have no errors. Then no field is left that could be the one meant.
                Role::Error if ledger.paths(&self.columns.all).is_empty() => return None,
                _ => "no record has this field",
            };
            Some(format!("--field {role}={path}: {why}"))
        })
    }

    /// Returns what is in doubt about the fields of the history as a whole.
    fn doubt(&self, found: &Found<'_>, order: Option<Order>) -> Option<String> {
        let has = |sign| found.calls.signs.has(sign);
        let lacking = |role, is_optional| self.lacking(&found.ledger, role, is_optional);
        let has_results = has(Sign::OwnResult) || has(Sign::SharedResult);
        let has_returns =
            order.is_some() || self.records.iter().any(|it| !matches!(it.end, End::Never));
        let is_interpreted = !self.mapping.is_whole || self.records.is_empty();
        // A completion may be a copy of its invocation, with the result added.
        let is_unread =
            has(Sign::AbsentResult) || (has(Sign::NullResult) && self.records.is_empty());
        let is_blank = has(Sign::EmptyResult) || has(Sign::AbsentResult);
        let may_be_keys =
            self.arrays.iter().any(|name| !names::is_of_client(name)) && !found.has_keys;
        let doubts = [
            (may_be_keys && self.mapping.path(Role::Key).is_none()).then(|| {
                format!(
                    "no record has a key, and the names of the arrays {} may be keys (hint: give \
                     each record its key, or --field key= if there is none)",
                    self.arrays.join(", ")
                )
            }),
            self.unapplied(&found.ledger, order.is_some()),
            lacking(Role::Swapped, true),
            lacking(Role::Time, true),
            lacking(Role::Return, false).filter(|_| !has_returns),
            lacking(Role::Value, false).filter(|_| has(Sign::EmptyWrite) && !has(Sign::Write)),
            lacking(Role::Result, true).filter(|_| is_unread && !has_results),
            lacking(Role::Key, true).filter(|_| is_interpreted && !found.has_keys),
            (has(Sign::OwnResult) && has(Sign::SharedResult)).then(|| {
                "some queries have a value, and others a result (hint: --field result=NAME)"
                    .to_owned()
            }),
            (is_blank && has(Sign::EmptyWrite) && found.calls.initial.is_none()).then(|| {
                "empty values are written and read, so an empty result may or may not be a missing \
                 key (hint: --initial '\"\"' or --initial 0 if keys start so, else --initial nil)"
                    .to_owned()
            }),
        ];
        doubts.into_iter().flatten().next()
    }

    fn reading(&self, origin: &Origin, ignored: &[String]) -> String {
        let rows = match origin.order {
            None => "records",
            Some(_) if !self.records.is_empty() => "records and events",
            Some(Order::Times) => "events in the order of their times",
            Some(Order::Indexes) => "events in the order of their indexes",
            Some(Order::File) => "events in the order of the file",
        };
        let read = self
            .columns
            .all
            .iter()
            .filter_map(|column| match column.read_as? {
                Role::Ignore => None,
                role if role.is_qualifier() && ignored.contains(&column.path) => None,
                Role::Value if column.side == Side::Completion && column.scope == Scope::Top => {
                    Some((Role::Result, &column.path))
                }
                role => Some((role, &column.path)),
            });
        let fields = BTreeSet::from_iter(read)
            .into_iter()
            .map(|(role, path)| format!("{role}={path}"));
        format!(
            "{rows}, with the fields {}",
            Vec::from_iter(fields).join(", ")
        )
    }

    fn assumptions(&self, found: &Found<'_>, origin: &Origin, texts: &[Text<'_>]) -> Vec<String> {
        let skipped = format!(
            "rows of metadata or of the nemesis are left out (cases: {})",
            self.metadata.rows
        );
        let rows = [
            (
                origin.is_reordered && origin.order == Some(Order::Times),
                "the events are merged by their times, which are taken to be from one clock",
            ),
            (
                self.clock.form().is_some_and(|form| !form.has_zone),
                "the times name no zone, and are taken to be in the same one",
            ),
            (
                self.clock.form().is_some_and(|form| !form.has_date),
                "the times have no date, and are taken to be of the same day",
            ),
            (
                self.records.len() != 1 && texts.iter().any(|text| json::is_one_line(&text.text)),
                "in a file of one line, each record counts as a line",
            ),
            (
                self.mapping.is_whole && self.metadata.initial.is_some(),
                "the initial value in the file is not passed on: the model must start from it",
            ),
            (self.metadata.rows > 0, &skipped),
        ];
        let others = rows
            .into_iter()
            .filter_map(|(applies, what)| applies.then_some(what));
        found
            .calls
            .assumptions
            .iter()
            .copied()
            .chain(others)
            .map(str::to_owned)
            .collect()
    }
}
