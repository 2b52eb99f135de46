//! Reads the lines of a trace as programs write them: in a logger's envelope, and between other output.
//!
//! A plain line needs only `parse`. Any other is opened by `histories::envelope`, and then
//! translated by `etcd`, or brought into the plain form by `spelling` and `zeros`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;

use histories::envelope::{self, Damage, Datum, Entry, Line, Members, Templates};

use super::clocks::Clocks;
use super::etcd::{self, Etcd};
use super::event::{Evidence, Id, Place};
use super::findings::Summary;
use super::merge;
use super::parse::{self, BadLine, LINE_BYTES_MAX, Unreadable};
use super::sampling::{Burst, Sampling};
use super::spelling::{self, event_named, field_named};
use super::zeros::{self, Zeros};
use crate::words::{amount, listed};

const DAMAGED: &str = "it has a broken piece of JSON, which may have been an event (hint: write each event as one line, in one call)";

/// Reads all sources of a checker.
#[derive(Debug)]
pub(super) struct Reader {
    logs: Vec<Log>,
    pub zeros: Zeros,
    pub etcd: Etcd,
    /// How many lines were no events, and the first of them.
    skipped: Option<(u64, Place)>,
    /// For each field that is bound to a logger, the events that had it, and the first of them.
    bound: BTreeMap<String, (BTreeSet<&'static str>, Place)>,
    pub sampling: Sampling,
    pub clocks: Clocks,
}

/// What the earlier lines of one source say about the next.
#[derive(Debug, Default)]
struct Log {
    envelopes: envelope::Reader,
    templates: Option<Box<Templates>>,
    /// The unknown fields of its first event. They are the logger's if every event has the same.
    bound: Option<Members>,
    /// The message of its last event that had the field `event`.
    message: Option<Option<String>>,
    /// The test in which its first event was written. Each other test is a group.
    first_test: Option<Option<String>>,
    burst: Burst,
}

impl Reader {
    pub(crate) fn new(sources: usize) -> Self {
        Reader {
            logs: (0..sources).map(|_| Log::default()).collect(),
            zeros: Zeros::default(),
            etcd: Etcd::default(),
            skipped: None,
            bound: BTreeMap::new(),
            sampling: Sampling::default(),
            clocks: Clocks::default(),
        }
    }

    /// Adds the events of a line to a queue. An observer's times replace the one in the line.
    pub(crate) fn read(
        &mut self,
        line: &str,
        place: Place,
        written_ns: Option<RangeInclusive<u64>>,
        queue: &mut VecDeque<merge::Line>,
    ) {
        match parse::parse(line, place, written_ns.clone()) {
            Ok(mut event) => {
                self.zeros.note(&event, &[]);
                self.clocks.note(&event, None);
                self.assign_test(&mut event);
                queue.push_back(Ok(event));
            }
            Err(bad) if matches!(bad.why, Unreadable::Torn) || line.len() > LINE_BYTES_MAX => {
                queue.push_back(Err(bad));
            }
            Err(bad) => {
                let log = &mut self.logs[place.source];
                let is_telling = |name: &str| name.eq_ignore_ascii_case("event");
                let mut templates =
                    (log.templates.take()).unwrap_or_else(|| Box::new(Templates::new(is_telling)));
                let (opened, _) = templates.read(&mut log.envelopes, line, &is_event);
                queue.extend(self.open((line, opened), place, written_ns, bad));
                self.logs[place.source].templates = Some(templates);
            }
        }
    }

    /// `bad` is what is wrong with the line as a plain one.
    #[cold]
    fn open(
        &mut self,
        (line, opened): (&str, &Line),
        place: Place,
        written_ns: Option<RangeInclusive<u64>>,
        bad: Box<BadLine>,
    ) -> Vec<merge::Line> {
        let log = &mut self.logs[place.source];
        let unreadable = |why| vec![Err(BadLine::of_no_node(place.line, why))];
        let entry = match opened {
            Line::Wanted(entry) => entry,
            Line::Other(entry) if log.may_be_event(entry) => entry,
            Line::Other(_) => {
                self.skipped.get_or_insert((0, place)).0 += 1;
                return Vec::new();
            }
            Line::Damaged(Damage::EndsEarly) => return unreadable(Unreadable::Torn),
            Line::Damaged(_) if line.starts_with("{\"node\"") => return vec![Err(bad)],
            Line::Damaged(Damage::Withheld) => {
                return unreadable(Unreadable::Malformed(Damage::WITHHELD.to_owned()));
            }
            Line::Nothing => return Vec::new(),
            _ => return unreadable(Unreadable::Malformed(DAMAGED.to_owned())),
        };
        let time_ns = entry
            .time()
            .and_then(envelope::Stamp::ns)
            .or_else(|| entry.time_of_day_ns());
        self.sampling.note(entry, &mut log.burst);
        let is_observed = written_ns.is_some();
        let written_ns = written_ns.or(time_ns.filter(|ns| *ns > 0).map(|ns| ns..=ns));
        if !etcd::is_event(entry) {
            return vec![self.event(entry, place, written_ns, is_observed)];
        }
        let group = self.test_group(place.source);
        match self.etcd.translate(entry, group, place, written_ns) {
            Ok(events) => events.into_iter().map(Ok).collect(),
            Err(why) => unreadable(Unreadable::Malformed(why)),
        }
    }

    fn event(
        &mut self,
        entry: &Entry,
        place: Place,
        written_ns: Option<RangeInclusive<u64>>,
        is_observed: bool,
    ) -> merge::Line {
        let log = &mut self.logs[place.source];
        // What lies around the event is the logger's, unless it may be meant for one of our fields.
        let (outer, own) = entry.fields.split_at(entry.outer);
        let outer = outer
            .iter()
            .filter(|(name, _)| spelling::may_be_field(name));
        let mut fields = spelling::respell(outer.chain(own).cloned().collect());
        if fields.iter().any(|(name, _)| name == "event") {
            log.message = Some(entry.message.clone());
        }
        let text = |text: &str| Datum::Text(text.to_owned());
        let inherited = entry
            .spans
            .iter()
            .filter(|(name, _)| ["node", "group"].contains(&&**name));
        let implied = [
            (
                "event",
                entry
                    .message
                    .as_deref()
                    .and_then(event_named)
                    .filter(|_| log.message.is_none())
                    .map(text),
            ),
            ("at", entry.location.as_deref().map(text)),
        ];
        let implied = implied
            .into_iter()
            .filter_map(|(name, value)| Some((name.to_owned(), value?)));
        for (name, value) in inherited.cloned().chain(implied) {
            if fields.iter().all(|(own, _)| *own != name) {
                fields.push((name, value));
            }
        }
        if entry.is_logged {
            self.remove_bound(&mut fields, place)?;
        }
        let is_padded = zeros::remove_padding(&mut fields);
        let absent = zeros::fill(&mut fields);
        // The lines of two nodes may have run into each other.
        let has_one_node = fields.iter().filter(|(name, _)| name == "node").count() == 1;
        let mut event = parse::parse(&Datum::Map(fields).to_string(), place, written_ns).map_err(
            |mut bad| {
                bad.node
                    .take_if(|_| !has_one_node || absent.contains(&zeros::Slot::Node));
                bad
            },
        )?;
        if let Some(event) = Arc::get_mut(&mut event) {
            event.omits_zeros = is_padded || !absent.is_empty();
        }
        self.zeros.note(&event, &absent);
        self.assign_test(&mut event);
        self.clocks.note(
            &event,
            Some(entry).filter(|it| it.is_logged && !is_observed),
        );
        Ok(event)
    }

    /// Removes the fields that were bound to the logger, such as `component`. A misspelt field is
    /// not in every event, or not with one value, and so is left for `parse` to refuse.
    fn remove_bound(&mut self, fields: &mut Members, place: Place) -> Result<(), Box<BadLine>> {
        let may_be_bound = |(name, _): &&(String, Datum)| !spelling::may_be_field(name);
        let bound = self.logs[place.source]
            .bound
            .get_or_insert_with(|| fields.iter().filter(may_be_bound).cloned().collect());
        let lacked = bound
            .iter()
            .position(|(name, _)| fields.iter().all(|(own, _)| own != name));
        if let Some((name, _)) = lacked.map(|lacked| bound.remove(lacked)) {
            let first = self.bound.remove(&name).map_or(0, |(_, first)| first.line);
            return Err(BadLine::of_no_node(
                first,
                Unreadable::Malformed(unknown_field(&name)),
            ));
        }
        fields.retain(|field| !bound.contains(field));
        let event = fields.iter().find(|(name, _)| name == "event");
        let event = event.and_then(|(_, value)| event_named(value.text()?));
        for (name, _) in bound {
            let (events, _) = self
                .bound
                .entry(name.clone())
                .or_insert((BTreeSet::new(), place));
            events.extend(event);
        }
        Ok(())
    }

    /// Tests in one file are different clusters. With a file for each node, only `group` can tell.
    fn test_group(&mut self, source: usize) -> Option<Id> {
        let is_alone = self.logs.len() == 1;
        let log = &mut self.logs[source];
        let test = log.envelopes.test();
        let first = log
            .first_test
            .get_or_insert_with(|| test.map(str::to_owned));
        test.filter(|test| is_alone && first.as_deref() != Some(test))
            .map(|test| Id(test.into()))
    }

    fn assign_test(&mut self, event: &mut Evidence) {
        if let Some(test) = self.test_group(event.place.source)
            && let Some(event) = Arc::get_mut(event)
        {
            event.group.get_or_insert(test);
        }
    }

    /// Adds what was assumed in reading. `at` puts a text at a place.
    pub(crate) fn describe(&self, summary: &mut Summary, at: impl Fn(Place, &str) -> String) {
        summary.remarks.extend(self.skipped.map(|(count, first)| {
            at(
                first,
                &format!(
                    "the first of {} skipped as not being events",
                    amount(count, "line")
                ),
            )
        }));
        let (bound, doubtful): (Vec<_>, Vec<_>) = self
            .bound
            .iter()
            .partition(|(_, (events, _))| events.len() > 1);
        summary.defects.extend(
            doubtful
                .iter()
                .map(|(name, (_, first))| at(*first, &unknown_field(name))),
        );
        let bound = Vec::from_iter(bound.iter().map(|(name, _)| format!("`{name}`")));
        summary.remarks.extend((!bound.is_empty()).then(|| {
            format!(
                "taken for the logger's, as the same in every event: {}",
                listed(&bound)
            )
        }));
        summary.remarks.extend(self.sampling.remark());
        summary
            .remarks
            .extend(self.clocks.remark().map(|(place, text)| at(place, &text)));
    }
}

fn unknown_field(name: &str) -> String {
    format!(
        "unknown field `{name}` (hint: a field of the logger's must be the same in every event)"
    )
}

fn is_event(entry: &Entry) -> bool {
    let name = entry.field("event").and_then(Datum::text);
    name.and_then(event_named).is_some()
        || etcd::is_event(entry)
        || entry.field("node").is_some() && is_named_by_message(entry)
}

/// As in `INFO role node=1 role=leader term=1`.
fn is_named_by_message(entry: &Entry) -> bool {
    entry.field("event").is_none() && entry.message.as_deref().and_then(event_named).is_some()
}

impl Log {
    /// Returns true if a line may be an event with a mistake, which must not be skipped.
    fn may_be_event(&self, entry: &Entry) -> bool {
        let has_span = entry.spans.iter().any(|(name, _)| name == "node");
        let has_node = has_span || entry.field("node").is_some();
        let has_fields = entry
            .fields
            .iter()
            .any(|(name, _)| field_named(name).is_some());
        let nests_node = entry
            .fields
            .iter()
            .any(|(_, value)| value.get("node").is_some());
        let is_like_events = match &self.message {
            _ if !entry.is_logged => true,
            Some(message) => *message == entry.message,
            None => is_named_by_message(entry) || entry.message.is_none(),
        };
        // structlog has its message in `event`.
        let is_prose = entry
            .field("event")
            .and_then(Datum::text)
            .is_some_and(|text| text.contains(' '));
        let has_misspelt_message = || {
            let message = entry.message.as_deref().filter(|_| self.message.is_none());
            message.is_some_and(spelling::is_near_event)
        };
        (has_node && has_fields || nests_node)
            && !is_prose
            && (is_like_events || has_misspelt_message())
            || spelling::has_misspelt_event(&entry.fields, has_node)
    }
}
