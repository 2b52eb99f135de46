//! Reads a recorded history, ours or another tool's, works out how to judge it, and judges it.

pub(crate) mod arguments;
mod balances;
mod choice;
mod dialects;
mod inference;
pub(crate) mod input;
mod jepsen;
mod misreadings;
pub(crate) mod options;
mod polls;
mod program;
pub(crate) mod records;
mod settings;

use basics::{Error, Result};
use checkers::results::{Check, Report};
use checkers::{Cancel, Limits, Verdict};
use histories::{Format, History, Parts, Tuples};

use crate::judge::judgement::{Judged, judge};
use crate::judge::parts;
use crate::plan::criteria::Criteria;
use crate::report::text;
use input::{Form, Source, history_file};
use options::{CheckOptions, KeysArg, NilReadsArg};

const TORN: &str = "the last line is torn and left out, as after a sudden end of the run";

/// A recorded history with its verdict.
#[derive(Debug)]
#[non_exhaustive]
pub struct Checked {
    /// The history as it was judged. Of one that is larger than memory, this is one part.
    pub history: History,
    /// The model and checks that were asked for or inferred.
    #[doc(hidden)]
    pub criteria: Criteria,
    /// The results of the checks.
    pub judged: Judged,
}

impl Checked {
    /// Returns the worst verdict of the checks.
    pub fn verdict(&self) -> Verdict {
        self.judged.report.verdict
    }

    /// Returns the report that `whitewater check` prints.
    pub fn text(&self) -> String {
        text::render(&self.judged, &self.history, &text::Context::default())
    }
}

/// A history that is adapted to its criteria.
pub(crate) struct Prepared {
    pub history: History,
    pub criteria: Criteria,
    form: Form,
    origin: Option<std::sync::Arc<histories::records::Origin>>,
    /// What was assumed on the way.
    notes: Vec<String>,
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
            None => self.check_whole(left, cancel),
        }
    }

    /// Reads the whole history and determines its criteria.
    pub(crate) fn prepare(&self) -> Result<Prepared> {
        let (mut history, form) = self.read()?;
        let origin = history.origin();
        let (criteria, notes) = choice::resolve(self, &mut history, form)?;
        records::require(&history, origin.as_deref(), &criteria)
            .map_err(|why| why.within(self.file.display()))?;
        if history.torn {
            (self.remark)(TORN.to_owned());
        }
        Ok(Prepared {
            history,
            criteria,
            form,
            origin,
            notes,
        })
    }

    /// Judges the history in one piece.
    pub(crate) fn check_whole(&self, left: Left<'_>, cancel: &Cancel) -> Result<Checked> {
        let options = self.options;
        let Prepared {
            history,
            criteria,
            form,
            origin,
            mut notes,
        } = self.prepare()?;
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
        if form.tuples == Tuples::Surely {
            notes.extend(arguments::without_key(&history, &arguments::REMOVALS));
            require_keyed_reads(options, &history, &mut judged.report);
        }
        notes.extend(
            origin
                .iter()
                .flat_map(|it| records::details(it, &history, &judged.report)),
        );
        let doubt = misreadings::doubt(options, &history, &criteria, judged.report.verdict);
        if !options.numbers_by_value {
            note_number_format(&history, &criteria, &mut judged.report);
        }
        qualify(&mut judged.report, doubt.into_iter().chain(notes).collect());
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
        if is_foreign && self.file.is_dir() {
            return Ok(None);
        }
        let (asked, _) = choice::criteria(self, parts.outline())?;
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
        let (criteria, _) = choice::resolve(self, &mut parts.outline().clone(), form)?;
        let decided = parts::Decided::default();
        let (history, mut judged) =
            parts::judge_parts(parts, &decided, &criteria, &left(limits), cancel)
                .map_err(Error::usage)?;
        if is_foreign {
            arguments::require(&history, &criteria)
                .map_err(|why| why.within(self.file.display()))?;
            let doubt = misreadings::doubt(options, &history, &criteria, judged.report.verdict);
            qualify(&mut judged.report, Vec::from_iter(doubt));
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
        let mut checks = std::mem::take(&mut report.checks);
        checks.push(Check::unknown("keys", why));
        *report = Report::new(
            report.operations,
            report.keys,
            checks,
            report.counterexample.take(),
        );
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
        check.details.push(text);
    }
}

/// Returns a hint if a check that sums values meets a number not written as an integer.
fn non_integer_hint(history: &History, criteria: &Criteria) -> Option<String> {
    let (found, plain) = history.odd_number().filter(|_| criteria.needs_numbers())?;
    Some(format!(
        "{found} is no whole number as it is written: --numbers-by-value takes it for {plain}"
    ))
}
