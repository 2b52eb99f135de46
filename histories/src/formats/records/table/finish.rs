//! Refuses a history whose fields could be misread, and says how any other was read.

use super::Table;
use crate::formats::records::calls::Sign;
use crate::formats::records::names::{self, Role};
use crate::formats::records::pairs::{Doubt, Order};
use crate::formats::records::times::Kind;
use crate::formats::records::{Layout, Origin, Text, json, metadata, unwritten};
use crate::history::History;

impl Table<'_> {
    /// Asks for a role that no field has. For an optional one, some field must be able to have it.
    fn lacking(&self, role: Role, is_optional: bool) -> Option<String> {
        let (row, candidates) = match self.has_records {
            true => ("record", self.roles.unknown.clone()),
            false => ("event", self.suspects.like(role)),
        };
        if self.mapping.path(role).is_some() || (is_optional && candidates.is_empty()) {
            return None;
        }
        let others = (!candidates.is_empty())
            .then(|| format!(", but there is {}", Vec::from_iter(candidates).join(", ")));
        let none = is_optional.then(|| format!(", or --field {role}= if there is none"));
        let noun = if role == Role::Swapped {
            "flag for a cas".to_owned()
        } else {
            role.to_string()
        };
        let [others, none] = [others, none].map(Option::unwrap_or_default);
        Some(format!(
            "no {row} has a {noun}{others} (hint: --field {role}=NAME{none})"
        ))
    }

    /// Returns what is in doubt about the fields of the history as a whole.
    fn doubt(&self) -> Option<String> {
        let has = |sign| self.calls.signs.contains(&sign);
        let lacking = |role, is_optional| self.lacking(role, is_optional);
        let has_results = has(Sign::OwnResult) || has(Sign::SharedResult);
        let is_interpreted = !self.mapping.is_whole || !self.has_records;
        // A completion may be a copy of its invocation, with the result added.
        let is_unread = has(Sign::AbsentResult) || (has(Sign::NullResult) && !self.has_records);
        let initial = self.mapping.path(Role::Initial);
        let missed = initial.filter(|path| !path.is_empty() && self.metadata.initial.is_none());
        let is_blank = has(Sign::EmptyResult) || has(Sign::AbsentResult);
        let may_be_key = |name: &String| !names::is_of_client(name);
        let may_be_keys = self.arrays.iter().any(may_be_key) && !self.has_keys;
        let doubts = [
            (may_be_keys && self.mapping.path(Role::Key).is_none()).then(|| {
                format!(
                    "no record has a key, and the names of the arrays {} may be keys (hint: give \
                     each record its key, or --field key= if there is none)",
                    self.arrays.join(", ")
                )
            }),
            self.roles.missed(),
            lacking(Role::Swapped, true).filter(|_| !self.has_records),
            missed.map(|path| format!("--field initial={path}: no metadata has this field")),
            lacking(Role::Time, true).filter(|_| self.order == Some(Order::File)),
            lacking(Role::Return, false).filter(|_| !self.has_returns),
            lacking(Role::Value, false).filter(|_| has(Sign::EmptyWrite) && !has(Sign::Write)),
            lacking(Role::Result, true).filter(|_| is_unread && !has_results),
            lacking(Role::Key, true).filter(|_| is_interpreted && !self.has_keys),
            (has(Sign::OwnResult) && has(Sign::SharedResult)).then(|| {
                "some queries have a value, and others a result (hint: --field result=NAME)"
                    .to_owned()
            }),
            (is_blank && has(Sign::EmptyWrite) && self.mapping.initial.is_none()).then(|| {
                "empty values are written and read, so an empty result may or may not be a missing \
                 key (hint: --initial '\"\"' or --initial 0 if keys start so, else --initial nil)"
                    .to_owned()
            }),
        ];
        doubts.into_iter().flatten().next()
    }

    pub(super) fn finish(self, texts: &mut [Text<'_>]) -> Result<(History, Origin), Doubt> {
        if self.timeline.entries.is_empty() {
            return Err((None, "has no operations".to_owned()));
        }
        if let Some(doubt) = self.doubt() {
            return Err((None, doubt));
        }
        let is_table = texts.iter().any(|it| it.layout == Layout::Csv);
        let is_mapped = self.mapping.path(Role::Result).is_some();
        let odd_result = (!is_mapped)
            .then(|| unwritten::doubt(&self.timeline, is_table))
            .flatten();
        if let Some((place, what)) = odd_result.or_else(|| self.successes.doubt()) {
            return Err((Some(place), what));
        }
        let is_in_seconds =
            self.clock.kind.is_some_and(|kind| kind != Kind::Number) || self.clock.has_fractions;
        let named = self.time_names.first().and_then(|it| names::unit_ns(it));
        let named = named.filter(|_| self.clock.kind == Some(Kind::Number));
        let unit_ns = named.unwrap_or(if is_in_seconds { 1_000_000_000 } else { 1 });
        let (reading, assumptions) = (self.reading(), self.assumptions(texts));
        // The events take about as much memory as the texts did.
        for file in texts.iter_mut().filter(|_| !self.mapping.is_whole) {
            file.text = "".into();
        }
        let is_coarse =
            self.mapping.path(Role::Time).is_none() && texts.iter().any(|text| text.is_coarse);
        let coarse_clock = self.time_names.first().filter(|_| is_coarse).cloned();
        let (mut history, mut origin) =
            self.timeline
                .finish(texts.len(), unit_ns, &self.clock, coarse_clock)?;
        history.passed_over =
            Vec::from_iter(self.metadata.ignored.into_iter().chain(self.roles.unknown));
        history.torn = self.is_torn;
        origin.assumptions.extend(assumptions);
        origin.reading = Some(reading);
        origin.initial = self
            .metadata
            .initial
            .map(|value| metadata::with_keys_of(&history.events, value, self.metadata.is_by_key));
        origin.is_reordered = self.is_reordered;
        origin.has_versions = self.calls.signs.contains(&Sign::Versions);
        Ok((history, origin))
    }

    fn reading(&self) -> String {
        let rows = match self.order {
            None => "records",
            Some(_) if self.has_records => "records and events",
            Some(Order::Times) => "events in the order of their times",
            Some(Order::Indexes) => "events in the order of their indexes",
            Some(Order::File) => "events in the order of the file",
        };
        let fields = self
            .used
            .iter()
            .map(|(role, path)| format!("{role}={path}"));
        format!(
            "{rows}, with the fields {}",
            Vec::from_iter(fields).join(", ")
        )
    }

    fn assumptions(&self, texts: &[Text<'_>]) -> Vec<String> {
        let has = |sign| self.calls.signs.contains(&sign);
        let is_one_line = texts.iter().any(|text| json::is_one_line(text.content()));
        let skipped = format!(
            "rows of metadata or of the nemesis are left out (cases: {})",
            self.metadata.rows
        );
        let rows = [
            (
                self.is_reordered && self.order == Some(Order::Times),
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
                has(Sign::DeleteMissing) && !has(Sign::DeleteFound),
                "no delete says that it found its key, so that flag is taken to be unused",
            ),
            (
                is_one_line && self.timeline.entries.len() > 1,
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
        self.calls
            .assumptions
            .iter()
            .copied()
            .chain(others)
            .map(str::to_owned)
            .collect()
    }
}
