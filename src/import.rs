//! Reads a recorded history, ours or another tool's, works out how to judge it, and judges it.

pub(crate) mod arguments;
mod balances;
mod choice;
mod dialects;
mod example;
mod failed_cas;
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
mod stored;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::mem::take;

use basics::{Error, Result};
use checkers::results::{Check, Report};
use checkers::{Cancel, Limits, Verdict};
use histories::records::Input;
use histories::{History, Parts, Tuples};

use crate::judge::judgement::{Judged, judge};
use crate::judge::parts;
use crate::plan::criteria::Criteria;
use crate::report::screen::Extent;
use crate::report::text;
use choice::Choice;
use input::{Form, Source, history_file};
use options::{CheckOptions, KeysArg, NilReadsArg};
use readings::{Change, Reading};

const BY_LINE: &str = "the file has no indexes, so operations are named by their lines";
const TORN: &str = "the last line is torn and left out, as after a sudden end of the run";

/// Another reading gets this much time, and ten times as much as the first has taken.
const READING_MS: u64 = 10_000;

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
        match self.check_in_parts(left, cancel)? {
            Some(checked) => Ok(checked),
            None => self.check_whole(Numbers::AsInFile, left, cancel),
        }
    }

    /// Reads the whole history, and adapts it to the criteria that it chooses.
    pub(crate) fn prepare(&self, numbers: Numbers) -> Result<(History, Choice)> {
        self.prepare_from(&records::open(self)?, numbers)
    }

    fn prepare_from(&self, inputs: &[Input], numbers: Numbers) -> Result<(History, Choice)> {
        let (mut history, form) = self.read_from(inputs)?;
        let (origin, program) = (history.origin(), self.options.model_program.as_deref());
        let is_by_line =
            numbers == Numbers::AsInFile && program.is_none() && history.number_as_in_file();
        let reading = example::describe(&history, form.format);
        let mut choice = match program {
            Some(command) => program::choose(command, &history, form)?,
            None => choice::resolve(self, &mut history, form)?,
        };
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
        let (options, inputs) = (self.options, records::open(self)?);
        let (mut history, mut choice) = self.prepare_from(&inputs, numbers)?;
        let (mut criteria, mut notes) = (choice.criteria.clone(), take(&mut choice.notes));
        // A violation must not be announced while another reading may excuse it.
        let unheard = Cancel::new();
        let is_open = guesses::may_excuse(&choice) || !choice.readings.is_empty();
        let limits = left(Limits {
            all: options.all,
            ..options.limits.limits()
        });
        let judged = judge(
            &history,
            &criteria,
            &limits,
            if is_open { &unheard } else { cancel },
        );
        let mut judged = judged.map_err(|error| {
            // A program's failure is no fault of the file.
            if criteria.program.is_some() {
                return error;
            }
            let error = Error::usage(self.file.display()).with_source(error);
            match non_integer_hint(&history, &criteria).filter(|_| !options.numbers_by_value) {
                Some(hint) => error.with_hint(hint),
                None => error,
            }
        })?;
        let time_ms = READING_MS + 10 * judged.elapsed_ms;
        let judge_other = |history: &History, criteria: &Criteria| {
            let left = left(limits);
            let time_ms = left.time_ms.min(time_ms);
            judge(history, criteria, &Limits { time_ms, ..left }, &unheard).ok()
        };
        // A read of the initial value is no part of a violation that remains if that value is granted.
        let is_lone_read = judged
            .report
            .counterexample
            .as_ref()
            .is_some_and(|it| it.core.len() == 1);
        if is_lone_read
            && let Some(start) = guesses::initial_values(&history, &choice, &judged.report).first()
            && let Some((reread, others)) =
                self.under(&[start], (&inputs, numbers), (&history, &criteria))
            && let Some(other) =
                judge_other(&reread, &others).filter(|it| it.report.verdict == Verdict::Invalid)
        {
            notes.push(format!(
                "the history is also invalid {}, and is explained so",
                start.condition
            ));
            (history, judged, criteria) = (reread.into_owned(), other, others);
            choice.criteria = criteria.clone();
        }
        let report = &mut judged.report;
        if choice.form.tuples == Tuples::Surely {
            notes.extend(arguments::without_key(&history, &arguments::REMOVALS));
            require_keyed_reads(options, &history, report);
        }
        notes.extend(
            choice
                .origin
                .iter()
                .flat_map(|it| records::details(it, &history, report)),
        );
        // A violation stands if the test's own checker has found one too.
        if report.verdict != Verdict::Invalid
            || choice.test.as_ref().and_then(|it| it.passed) != Some(false)
        {
            let mut others = guesses::open(&history, &choice, options, report);
            others.append(&mut choice.readings);
            readings::compare(report, &others, |trial| {
                let (history, criteria) =
                    self.under(trial, (&inputs, numbers), (&history, &criteria))?;
                Some(judge_other(&history, &criteria)?.report.verdict)
            });
        }
        let verdict_by = |other: &Criteria| Some(judge_other(&history, other)?.report.verdict);
        notes.extend(stored::review(report, &history, &choice, verdict_by));
        if history.header.run.is_none() && report.verdict == Verdict::Invalid {
            let own = options.workload.as_deref().filter(|_| choice.row.is_none());
            notes.extend(own.and_then(stored::namesake));
        }
        if report.verdict == Verdict::Unknown {
            let hint = non_integer_hint(&history, &criteria).filter(|_| !options.numbers_by_value);
            notes.splice(..0, hint.or_else(|| names_hint(&history, report)));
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

    /// Returns a history and its criteria as these readings have them, unless it cannot be read so.
    fn under<'h>(
        &self,
        readings: &[&Reading],
        (inputs, numbers): (&[Input], Numbers),
        (history, criteria): (&'h History, &Criteria),
    ) -> Option<(Cow<'h, History>, Criteria)> {
        let (mut history, mut criteria, mut options) =
            (Cow::Borrowed(history), criteria.clone(), None);
        for reading in readings {
            if let Change::Options(change) = &reading.change {
                change(options.get_or_insert_with(|| self.options.clone()));
            }
        }
        if let Some(options) = &options {
            let (file, remark) = (self.file, &drop);
            let (reread, choice) = Source {
                file,
                options,
                remark,
            }
            .prepare_from(inputs, numbers)
            .ok()?;
            (history, criteria) = (Cow::Owned(reread), choice.criteria);
        }
        for reading in readings {
            match &reading.change {
                Change::Criteria(change) => change(&mut criteria),
                Change::History(change) => change(history.to_mut()),
                Change::Options(_) | Change::Unknowable => {}
            }
        }
        Some((history, criteria))
    }

    /// Judges a long history in parts. Returns `None` if it is short or must be read whole.
    fn check_in_parts(&self, left: Left<'_>, cancel: &Cancel) -> Result<Option<Checked>> {
        let options = self.options;
        let is_changed = options.numbers_by_value
            || options.model_program.is_some()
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
        if !asked.is_by_key() || is_foreign && (dialects::may_apply(&asked) || parts.outline().torn)
        {
            return Ok(None);
        }
        if parts.outline().torn {
            (self.remark)(TORN.to_owned());
        }
        let criteria =
            choice::resolve(self, &mut parts.outline().clone(), Form::default())?.criteria;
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

/// Returns a hint if a check has met operations that it does not know.
fn names_hint(history: &History, report: &Report) -> Option<String> {
    const NAMED_MAX: usize = 12;
    let findings = report.checks.iter().filter_map(|it| it.findings.as_ref());
    let mut counts = findings.flat_map(|it| &it.counts);
    counts
        .find(|(name, count)| *name == "strange" && *count > 0 && history.header.run.is_none())?;
    let names = BTreeSet::from_iter(history.operations().iter().map(|one| one.f));
    let names = Vec::from_iter(names.into_iter().take(NAMED_MAX)).join(", ");
    Some(format!(
        "the operations are named {names}: --op WRITTEN=NAME translates one that the check does not know"
    ))
}

/// Returns a hint if a check that sums values meets a number not written as an integer.
fn non_integer_hint(history: &History, criteria: &Criteria) -> Option<String> {
    let (found, plain) = history.odd_number().filter(|_| criteria.needs_numbers())?;
    Some(format!(
        "{found} is not a whole number as it is written: --numbers-by-value takes it for {plain}"
    ))
}
