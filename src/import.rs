//! Reads a recorded history, ours or another tool's, works out how to judge it, and judges it.

pub(crate) mod arguments;
mod balances;
mod choice;
mod dialects;
mod example;
mod guesses;
mod initial;
pub(crate) mod input;
pub(crate) mod options;
mod polls;
mod program;
pub(crate) mod raft_trace;
mod readings;
pub(crate) mod records;
mod rows;
mod settings;
pub(crate) mod store;

use std::mem::take;

use basics::{Error, Result};
use checkers::results::{Check, Report};
use checkers::{Cancel, Limits, Verdict};
use histories::{Format, History, Parts, Tuples};

use crate::judge::judgement::{Judged, judge};
use crate::judge::parts;
use crate::plan::criteria::Criteria;
use crate::report::screen::Extent;
use crate::report::text;
use choice::Choice;
use input::{Form, Source, history_file};
use options::{CheckOptions, KeysArg, NilReadsArg};

const BY_LINE: &str = "the file has no indexes, so operations are named by their lines";
const FROM_ZERO: &str =
    "the history is invalid whether registers start as nil or as 0, and is explained from 0";
const TORN: &str = "the last line is torn and left out, as after a sudden end of the run";

/// A recorded history with its verdict.
#[derive(Debug)]
#[non_exhaustive]
pub struct Checked {
    /// The history as it was judged. Of one that is larger than memory, this is one part.
    pub history: History,
    /// The model and checks that were asked for or inferred.
    #[doc(hidden)]
    pub(crate) criteria: Criteria,
    /// The results of the checks.
    pub judged: Judged,
}

impl Checked {
    /// Returns the worst verdict of the checks.
    pub fn verdict(&self) -> Verdict {
        self.judged.report.verdict
    }

    /// Returns the report that `whitewater check --details` prints.
    pub fn text(&self) -> String {
        self.text_within(Extent::Whole)
    }

    pub(crate) fn text_within(&self, extent: Extent) -> String {
        text::render(
            &self.judged,
            &self.history,
            &text::Context::default(),
            None,
            None,
            extent,
        )
    }
}

/// Whom the numbers of operations are for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Numbers {
    /// Someone who looks them up in the file.
    AsInFile,
    /// A certificate, which must stay valid if the file is laid out anew or converted.
    AsRead,
}

/// Reduces the limits by what reading the history took.
type Left<'a> = &'a dyn Fn(Limits) -> Limits;

impl Source<'_> {
    /// Judges the history, in parts if it is long.
    pub(crate) fn check(&self, left: Left<'_>, cancel: &Cancel) -> Result<Checked> {
        if let Some(command) = &self.options.model_program {
            return self.check_by_program(command, left, cancel);
        }
        match self.check_in_parts(left, cancel)? {
            Some(checked) => Ok(checked),
            None => self.check_whole(Numbers::AsInFile, left, cancel),
        }
    }

    /// Reads the whole history, and adapts it to the criteria that it chooses.
    pub(crate) fn prepare(&self, numbers: Numbers) -> Result<(History, Choice)> {
        let (mut history, form) = self.read()?;
        let origin = history.origin();
        let is_by_line = numbers == Numbers::AsInFile && history.number_as_in_file();
        let reading = example::describe(&history, form.format);
        let mut choice = choice::resolve(self, &mut history, form)?;
        choice.notes.extend(reading);
        records::require(&history, origin.as_deref(), &choice.criteria)
            .map_err(|why| why.within(self.file.display()))?;
        (choice.origin, choice.is_by_line) = (origin, is_by_line);
        if history.torn {
            (self.remark)(TORN.to_owned());
        }
        Ok((history, choice))
    }

    /// Judges the history in one piece.
    pub(crate) fn check_whole(
        &self,
        numbers: Numbers,
        left: Left<'_>,
        cancel: &Cancel,
    ) -> Result<Checked> {
        let options = self.options;
        let (history, mut choice) = self.prepare(numbers)?;
        let (mut criteria, mut notes) = (choice.criteria.clone(), take(&mut choice.notes));
        // A violation must not be announced while another reading may excuse it.
        let has_guesses = choice
            .origin
            .iter()
            .any(|origin| !origin.guesses.is_empty());
        let unheard = (has_guesses || !choice.readings.is_empty()).then(Cancel::new);
        let cancel = unheard.as_ref().unwrap_or(cancel);
        let limits = left(Limits {
            all: options.all,
            ..options.limits.limits()
        });
        let mut judged = judge(&history, &criteria, &limits, cancel).map_err(|error| {
            let error = Error::usage(self.file.display()).with_source(error);
            match non_integer_hint(&history, &criteria).filter(|_| !options.numbers_by_value) {
                Some(hint) => error.with_hint(hint),
                None => error,
            }
        })?;
        if let Some(reading) = readings::from_zero(&judged.report, &choice.readings)
            && let Ok(other) = judge(&history, &reading.criteria, &left(limits), cancel)
            && other.report.verdict == Verdict::Invalid
        {
            notes.push(FROM_ZERO.to_owned());
            (judged, criteria) = (other, reading.criteria.clone());
        }
        let report = &mut judged.report;
        if choice.had_tuples {
            notes.extend(arguments::without_key(&history, &arguments::REMOVALS));
            require_keyed_reads(options, &history, report);
        }
        if let Some(origin) = &choice.origin {
            notes.extend(records::details(origin, &history, report));
            guesses::review(report, &history, origin, &criteria, |other| {
                Some(
                    judge(other, &criteria, &left(limits), cancel)
                        .ok()?
                        .report
                        .verdict,
                )
            });
        }
        if !options.numbers_by_value {
            note_number_format(&history, &criteria, report);
        }
        let verdict_by = |other: &Criteria| {
            let judged = judge(&history, other, &left(limits), cancel).ok()?;
            Some(judged.report.verdict)
        };
        notes.extend(readings::review(report, &history, &choice, verdict_by));
        if history.header.run.is_none() && report.verdict == Verdict::Invalid {
            let own = options.workload.as_deref().filter(|_| choice.row.is_none());
            notes.extend(own.and_then(readings::namesake));
            notes.extend(
                initial::hint(&history, &criteria, report).filter(|_| choice.readings.is_empty()),
            );
        }
        let is_by_line = choice.is_by_line && report.verdict != Verdict::Valid;
        notes.extend(is_by_line.then(|| BY_LINE.to_owned()));
        qualify(report, notes);
        Ok(Checked {
            history,
            criteria,
            judged,
        })
    }

    /// Judges a long history in parts. Returns `None` if it is short or must be read whole.
    fn check_in_parts(&self, left: Left<'_>, cancel: &Cancel) -> Result<Option<Checked>> {
        let options = self.options;
        let is_changed = options.numbers_by_value
            || options.failed_cas.is_some()
            || options.keys == KeysArg::Tuple;
        let is_own = ["auto", "jsonl", "binary"].contains(&options.format.as_str());
        if is_changed || !is_own || options.all || records::are_asked_for(self) {
            return Ok(None);
        }
        let limits = options.limits.limits();
        let parts = Parts::open(&history_file(self.file)?, parts::memory_bytes(&limits));
        let Some(parts) = parts.map_err(Error::usage)? else {
            return Ok(None);
        };
        let is_foreign = parts.outline().header.run.is_none();
        // The criteria of a store follow from all its operations, and dialects are adapted as a whole.
        let asked = choice::asked(options, parts.outline())?;
        let (Some((asked, None)), None) = (asked, self.test(parts.outline())) else {
            return Ok(None);
        };
        if !asked.is_by_key() || (is_foreign && dialects::may_apply(&asked)) {
            return Ok(None);
        }
        if parts.outline().torn {
            (self.remark)(TORN.to_owned());
        }
        let form = Form {
            format: Format::Jsonl,
            tuples: Tuples::No,
            is_respelled: false,
        };
        let criteria = choice::resolve(self, &mut parts.outline().clone(), form)?.criteria;
        let (history, judged) =
            parts::judge_parts(parts, &criteria, &left(limits), cancel).map_err(Error::usage)?;
        if is_foreign {
            arguments::require(&history, &criteria)
                .map_err(|why| why.within(self.file.display()))?;
        }
        Ok(Some(Checked {
            history,
            criteria,
            judged,
        }))
    }
}

/// Prevents `valid` if a read was not judged, because it returned nil and names no key.
fn require_keyed_reads(options: &CheckOptions, history: &History, report: &mut Report) {
    if !matches!(options.nil_reads, NilReadsArg::Any)
        && let Some(why) = arguments::without_key(history, &arguments::READS)
    {
        readings::add(report, Check::unknown("keys", why));
    }
}

/// Adds what the verdict rests on to its details, because standard error is in no report.
fn qualify(report: &mut Report, notes: Vec<String>) {
    let verdict = report.verdict;
    let checks = report.checks.iter_mut();
    let deciding =
        checks.min_by_key(|check| (check.verdict != verdict, check.name == "assumptions"));
    if let Some(check) = deciding {
        check.details.splice(..0, notes);
    }
}

/// Adds a note if the verdict may depend on number formats: a value was read in a different format
/// than it was written, or a numeric check was given strings.
fn note_number_format(history: &History, criteria: &Criteria, report: &mut Report) {
    let text = match report.verdict {
        Verdict::Valid => None,
        // To a bank, the accounts 1 and "1" are the same.
        Verdict::Invalid if criteria.is_of_bank() => None,
        Verdict::Invalid if choice::joins_texts(history, criteria) => None,
        Verdict::Invalid => history.other_form().map(|(found, written)| {
            format!(
                "{found} was found and never written, but {written} was: --numbers-by-value takes them \
                 for equal"
            )
        }),
        Verdict::Unknown => non_integer_hint(history, criteria),
    };
    let verdict = report.verdict;
    let decides = |check: &&mut Check| check.verdict == verdict;
    if let Some(text) = text
        && let Some(check) = report.checks.iter_mut().find(decides)
    {
        // A shortened verdict keeps the first details.
        check.details.insert(0, text);
    }
}

/// Returns a hint if a check that sums values meets a number not written as an integer.
fn non_integer_hint(history: &History, criteria: &Criteria) -> Option<String> {
    let (found, plain) = history.odd_number().filter(|_| criteria.needs_numbers())?;
    Some(format!(
        "{found} is not a whole number as it is written: --numbers-by-value takes it for {plain}"
    ))
}
