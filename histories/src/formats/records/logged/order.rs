//! Decides whether the order of a log's lines is the real one. It is, unless something in them
//! contradicts it: a time that steps back, whether or not it can be read, or a second writer.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use crate::envelope::moment::{Form, HOUR_NS, MINUTE_NS, Moment};
use crate::envelope::{COLLECTED, DATE, Datum, Entry, WRITER, ZONE};

const SECOND_NS: i128 = MINUTE_NS / 60;
const DAY_NS: i128 = 24 * HOUR_NS;
/// At most this many of the numbers in a prefix are watched.
const CLOCKS_MAX: usize = 16;

/// A line, and what it shows.
type Sign = (u32, String);

/// What the lines so far show of their order.
#[derive(Default)]
pub(super) struct Chronology {
    /// The time of the last line, and the date beside it that could not be read.
    last: Option<(i128, Option<Form>, Option<Datum>)>,
    /// Whether some line has no time of a logger's, or one with the name that Jepsen's has.
    lacks_time: bool,
    has_jepsens_name: bool,
    has_ties: bool,
    has_steps: bool,
    pub has_fractions: bool,
    steps_back: bool,
    /// The last time of each client, if it has no zone.
    local_times: FxHashMap<String, i128>,
    clock_set_back: Option<Sign>,
    /// Whether a label differs that may name a writer, and the first that surely does.
    may_have_writers: bool,
    second_writer: Option<Sign>,
    unread: BTreeMap<String, Counter>,
}

/// A number that may be a clock. It is one if for each client it moves on far more often than back.
#[derive(Default)]
struct Counter {
    last: Vec<f64>,
    by_client: FxHashMap<String, Vec<f64>>,
    advances: u64,
    retreats: u64,
    step_back: Option<Sign>,
}

impl Chronology {
    /// Notes that a label is not the same in all operations.
    pub(crate) fn note_change(&mut self, label: &str, has_own_client: bool, line: u32) {
        // A log may call its clients processes, and its servers hosts.
        let is_sure = [WRITER, "hostname", ZONE].contains(&label)
            || has_own_client && ["pid", "process"].contains(&label);
        self.may_have_writers |= is_sure || ["pid", "host"].contains(&label);
        if is_sure {
            let what = format!("this operation has another {label} than the first");
            self.second_writer.get_or_insert((line, what));
        }
    }

    /// Notes the next operation.
    pub(crate) fn note(&mut self, entry: &Entry, client: Option<&str>, line: u32) {
        self.lacks_time |= self.note_time(entry, client, line).is_none();
        for stamp in entry.unread_times.iter().take(CLOCKS_MAX) {
            let word = stamp.value.word().unwrap_or_default();
            let counter = match self.unread.get_mut(&stamp.name) {
                Some(counter) => counter,
                None => self.unread.entry(stamp.name.clone()).or_default(),
            };
            let now = match Moment::parse(word) {
                Some(moment) => vec![moment.ns as f64],
                None => {
                    let parts = word.split(|it: char| !it.is_ascii_digit() && it != '.');
                    parts.filter_map(|part| part.parse().ok()).collect()
                }
            };
            if now < counter.last && counter.step_back.is_none() {
                let what = format!("the time {word} is before that of the operation above");
                counter.step_back = Some((line, what));
            }
            if stamp.name == COLLECTED {
                counter.advances = 1;
            } else if let Some(before) = counter
                .by_client
                .insert(client.unwrap_or_default().to_owned(), now.clone())
            {
                counter.advances += u64::from(now > before);
                counter.retreats += u64::from(now < before);
            }
            counter.last = now;
        }
    }

    fn note_time(&mut self, entry: &Entry, client: Option<&str>, line: u32) -> Option<()> {
        let stamp = entry.time()?;
        let moment = stamp.value.text().and_then(Moment::parse);
        let form = moment.map(|moment| moment.form);
        let now = match moment {
            Some(moment) => moment.ns,
            // Any other number may be the program's own.
            None => stamp
                .ns()
                .filter(|_| stamp.is_in_ms || is_unix_time(&stamp.value))?
                .into(),
        };
        self.has_fractions |= now % SECOND_NS != 0;
        self.has_jepsens_name |= stamp.name == "time";
        let is_undated = form.is_some_and(|form| !form.has_date);
        // Midnight may lie between two times of day.
        let step_from = |before: i128| match now - before {
            step if is_undated && step < HOUR_NS - DAY_NS => step + DAY_NS,
            step if is_undated && step > DAY_NS / 2 => step - DAY_NS,
            step => step,
        };
        let date = entry.labels.iter().find(|(name, _)| name == DATE);
        let current = (now, form, date.map(|(_, date)| date.clone()));
        if let Some((before, last_form, last_date)) = &self.last {
            let is_other_day = *last_date != current.2 && now >= *before;
            self.steps_back |= step_from(*before) < 0 || *last_form != form || is_other_day;
            self.has_ties |= now == *before;
            self.has_steps |= now != *before;
        }
        self.last = Some(current);
        let Some(client) = client.filter(|_| form.is_some_and(|form| !form.has_zone)) else {
            return Some(());
        };
        let Some(before) = self.local_times.get_mut(client) else {
            self.local_times.insert(client.to_owned(), now);
            return Some(());
        };
        // With dates, the parts of a rotated log may be in any order, but summer time may end too.
        let step = step_from(std::mem::replace(before, now));
        if is_undated && step < 0 || (-HOUR_NS..=-30 * MINUTE_NS).contains(&step) {
            let what = format!("the time of client {client} steps back to {}", stamp.value);
            self.clock_set_back.get_or_insert((line, what));
        }
        Some(())
    }

    /// Returns the name of an unread clock that steps back, and where it does.
    fn contradicting_clock(&self) -> Option<(&String, &Sign)> {
        let clocks = self
            .unread
            .iter()
            .filter(|(_, it)| it.advances > 2 * it.retreats);
        { clocks }.find_map(|(name, counter)| Some((name, counter.step_back.as_ref()?)))
    }

    fn is_contradicted(&self) -> bool {
        self.steps_back || self.may_have_writers || self.contradicting_clock().is_some()
    }

    /// Returns true if the file gives the order at least as well as the logger's times. Its clock may
    /// tick only once a second, but one process writes its lines in their true order. Events that are
    /// `standard` apart from that time are read faster without it.
    pub(crate) fn is_finer_than_its_times(&self, are_standard: bool) -> bool {
        let is_undated = matches!(self.last, Some((_, Some(form), _)) if !form.has_date);
        let is_spare = are_standard && !self.has_jepsens_name;
        !self.lacks_time && !self.is_contradicted() && (self.has_ties || is_undated || is_spare)
    }

    /// Returns true if the logger's times must give the order.
    pub(crate) fn is_merged(&self, is_alone: bool) -> bool {
        !self.lacks_time && (!is_alone || self.is_contradicted())
    }

    /// Returns why neither the file nor the times give the order, with the line that shows it.
    pub(crate) fn doubt(&self, has_stamps: bool, is_alone: bool) -> Option<Sign> {
        // A time that never changes is none.
        let has_times = has_stamps && (self.lacks_time || self.has_steps || !is_alone);
        const OR_FILE: &str = "--field time= if the order of the file counts";
        let (sign, remedy) = match self.contradicting_clock() {
            _ if has_times => (
                self.clock_set_back.as_ref()?,
                "log the date and the zone; --field time=timestamp sorts by a prefix as it is"
                    .to_owned(),
            ),
            Some((name, sign)) => (sign, format!("--field time={name} sorts by that time")),
            None => (
                self.second_writer.as_ref()?,
                "log a precise time with each operation".to_owned(),
            ),
        };
        let (line, what) = sign;
        Some((
            *line,
            format!("{what}, so the order of the events is not known (hint: {remedy}; {OR_FILE})"),
        ))
    }
}

/// Returns true for whole seconds since 1970, from 2017 to 2096.
fn is_unix_time(time: &Datum) -> bool {
    matches!(
        time.word().map(str::parse::<u32>),
        Some(Ok(1_500_000_000..4_000_000_000))
    )
}
