//! `whitewater check`: judge a recorded history, with no cluster.

use std::mem::ManuallyDrop;
use std::path::Path;

use checkers::certificate::{self, CertifyError, VerifyError};
use checkers::{Cancel, Check, Limits, ModelOptions, Report, Verdict};
use histories::{Format, History, Parts, Tuples};
use serde::Serialize;

use super::args::{CheckArgs, KeysArg, LimitArgs, NilReadsArg};
use super::bounds::Bounds;
use super::{fail, print, print_verdict};
use crate::exit::Exit;
use crate::import::input::{Form, Source, history_file};
use crate::import::{arguments, choice, dialects, misreadings};
use crate::judge::certificates::{self, WriteError};
use crate::judge::violations::Violations;
use crate::judge::{Judged, judge, parts};
use crate::plan::Plan;
use crate::plan::criteria::Criteria;
use crate::report::json::{self, Document};
use crate::report::progress::say;
use crate::report::{html, text};
use crate::units::amount;

/// The hint for internal checker errors.
const DEFECT: &str = "(hint: this is a defect of the checker: please report it)";

/// Checks the given history.
pub fn check(args: &CheckArgs) -> Exit {
    let bounds = Bounds::new(args);
    if let Some(judged) = check_in_parts(args, &bounds).transpose() {
        bounds.end();
        return match judged {
            Ok((part, criteria, judged)) => show(args, &part, &criteria, &judged),
            Err(problem) => fail(Exit::Usage, problem),
        };
    }
    let (history, form, criteria, mut notes) = match prepare(args) {
        // The process exits next. Freeing millions of values would take a tenth of its time.
        Ok((history, form, criteria, notes)) => (ManuallyDrop::new(history), form, criteria, notes),
        Err(problem) => {
            bounds.end();
            return fail(Exit::Usage, problem);
        }
    };
    warn_if_torn(&history);
    if let Some(certificate) = &args.verify {
        bounds.end();
        return match model_of(&criteria) {
            Ok(model) => verify(args, certificate, &history, model),
            Err(problem) => fail(Exit::Usage, problem),
        };
    }
    let limits = bounds.left(Limits {
        all: args.all,
        ..limits(&args.limits)
    });
    let judged = judge(&history, &criteria, &limits, &bounds.cancel);
    bounds.end();
    match judged {
        Ok(mut judged) => {
            if form.tuples == Tuples::Surely {
                notes.extend(arguments::without_key(&history, &arguments::REMOVALS));
                require_keyed_reads(args, &history, &mut judged.report);
            }
            let doubt = misreadings::doubt(args, &history, &criteria, judged.report.verdict);
            if !args.numbers_by_value {
                note_number_format(&history, &criteria, &mut judged.report);
            }
            qualify(&mut judged.report, doubt.into_iter().chain(notes).collect());
            let exit = show(args, &history, &criteria, &judged);
            match &args.certificate {
                Some(file) => match model_of(&criteria) {
                    Ok(model) => certify(args, file, &history, model, exit),
                    Err(problem) => fail(Exit::Usage, problem),
                },
                None => exit,
            }
        }
        Err(error) => {
            let odd = non_integer_hint(&history, &criteria).filter(|_| !args.numbers_by_value);
            let hint = odd.map_or_else(String::new, |odd| format!(" (hint: {odd})"));
            fail(
                Exit::Usage,
                format!("{}: {error}{hint}", args.file.display()),
            )
        }
    }
}

/// Judges a long history in parts. Returns `None` if it is short or must be read whole.
fn check_in_parts(
    args: &CheckArgs,
    bounds: &Bounds,
) -> Result<Option<(History, Criteria, Judged)>, String> {
    let is_changed =
        args.numbers_by_value || args.failed_cas.is_some() || matches!(args.keys, KeysArg::Tuple);
    let is_own = ["auto", "jsonl", "binary"].contains(&args.format.as_str());
    if is_changed || !is_own || args.all || args.verify.is_some() || args.certificate.is_some() {
        return Ok(None);
    }
    let limits = limits(&args.limits);
    let parts = Parts::open(&history_file(&args.file)?, parts::memory_bytes(&limits));
    let Some(parts) = parts.map_err(|error| error.to_string())? else {
        return Ok(None);
    };
    let is_foreign = parts.outline().header.run.is_none();
    // The criteria of a store follow from all its operations, and dialects are adapted as a whole.
    if is_foreign && args.file.is_dir() {
        return Ok(None);
    }
    let (asked, _) = choice::criteria(args, parts.outline())?;
    if !asked.is_by_key() || (is_foreign && dialects::may_apply(&asked)) {
        return Ok(None);
    }
    warn_if_torn(parts.outline());
    let form = Form {
        format: Format::Jsonl,
        tuples: Tuples::No,
        is_respelled: false,
    };
    let (criteria, _) = choice::resolve(args, &mut parts.outline().clone(), form)?;
    let decided = parts::Decided::default();
    let limits = bounds.left(limits);
    let (part, mut judged) =
        parts::judge_parts(parts, &decided, &criteria, &limits, &bounds.cancel)?;
    if is_foreign {
        arguments::require(&part, &criteria)
            .map_err(|why| format!("{}: {why}", args.file.display()))?;
        let doubt = misreadings::doubt(args, &part, &criteria, judged.report.verdict);
        qualify(&mut judged.report, Vec::from_iter(doubt));
    }
    Ok(Some((part, criteria, judged)))
}

fn warn_if_torn(history: &History) {
    if history.torn {
        say(format_args!(
            "whitewater: the last line is torn and left out, as after a sudden end of the run"
        ));
    }
}

/// Prints the verdict and returns its exit code.
fn show(args: &CheckArgs, history: &History, criteria: &Criteria, judged: &Judged) -> Exit {
    if args.output.json {
        print_json(&Document::of_check(judged).with_history(history));
    } else {
        print_verdict(&text::render(judged, history, &text::Context::default()));
    }
    let exit = Exit::from(judged.report.verdict);
    match args
        .report
        .as_ref()
        .map(|file| (file, write_report(args, file, history, criteria, judged)))
    {
        Some((file, Err(error))) => {
            let failed = fail(
                Exit::Usage,
                format!("failed to write {}: {error}", file.display()),
            );
            if exit == Exit::Violation {
                exit
            } else {
                failed
            }
        }
        _ => exit,
    }
}

fn write_report(
    args: &CheckArgs,
    file: &Path,
    history: &History,
    criteria: &Criteria,
    judged: &Judged,
) -> std::io::Result<()> {
    let source = history_file(&args.file)
        .ok()
        .and_then(|it| it.canonicalize().ok());
    if source.is_some() && source == file.canonicalize().ok() {
        return Err(std::io::Error::other("that is the history itself"));
    }
    let typed: Vec<String> = std::env::args_os()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    let plan = Plan::read(&args.file.join("plan.toml")).ok();
    let page = html::Page {
        title: &args
            .file
            .file_name()
            .unwrap_or(args.file.as_os_str())
            .to_string_lossy(),
        history,
        report: &judged.report,
        violations: &Violations::find(history, &judged.report, criteria.model.as_ref()),
        command: &format!(
            "whitewater {}",
            shlex::try_join(typed.iter().map(String::as_str)).unwrap_or_default()
        ),
        checked_in_ms: Some(judged.elapsed_ms),
        plan: plan.as_ref(),
        folder: plan.as_ref().map(|_| &*args.file),
        failure: None,
        unavailable: &[],
        messages: None,
    };
    std::fs::write(file, page.render())
}

/// Prevents `valid` if a read was not judged, because it returned nil and names no key.
fn require_keyed_reads(args: &CheckArgs, history: &History, report: &mut Report) {
    if !matches!(args.nil_reads, NilReadsArg::Any)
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

/// Writes the certificate for a valid verdict. Returns a failing exit code if none is written.
fn certify(
    args: &CheckArgs,
    file: &Path,
    history: &History,
    model: &ModelOptions,
    exit: Exit,
) -> Exit {
    if exit != Exit::Valid {
        say(format_args!(
            "whitewater: no certificate is written: only a valid verdict has one"
        ));
        return exit;
    }
    let operations = history.operations();
    let none = |why: &dyn std::fmt::Display| format!("no certificate is written: {why}");
    let found = certificate::certify(&operations, model, &limits(&args.limits), &Cancel::new());
    let certificate = match found {
        Ok(certificate) => certificate,
        Err(error @ CertifyError::Limit { .. }) => {
            let hint = "(hint: a higher --check-time or --check-memory)";
            return fail(Exit::Undecided, format!("{} {hint}", none(&error)));
        }
        Err(error) => return fail(Exit::Undecided, format!("{} {DEFECT}", none(&error))),
    };
    match certificates::write(file, &certificate, &operations, model) {
        Ok(accepted) => {
            say(format_args!(
                "whitewater: {} orders {} operations on {}, and is verified",
                file.display(),
                accepted.placed,
                amount(accepted.parts, "key")
            ));
            exit
        }
        Err(WriteError::File(error)) => fail(Exit::Usage, none(&error)),
        Err(error @ WriteError::Refused(_)) => {
            fail(Exit::Undecided, format!("{} {DEFECT}", none(&error)))
        }
    }
}

/// Checks a proof that was written earlier.
fn verify(args: &CheckArgs, file: &Path, history: &History, model: &ModelOptions) -> Exit {
    let document = match certificates::verify(file, &history.operations(), model) {
        Ok(accepted) => Verified {
            accepted: true,
            reason: None,
            line: None,
            placed: Some(accepted.placed),
            keys: Some(accepted.parts),
        },
        Err(VerifyError::Refused(refusal)) => Verified {
            accepted: false,
            reason: Some(refusal.why.to_string()),
            line: Some(refusal.line),
            placed: None,
            keys: None,
        },
        Err(VerifyError::Judge(error)) => {
            return fail(Exit::Usage, format!("{}: {error}", args.file.display()));
        }
        Err(VerifyError::Read(error)) => return fail(Exit::Usage, error),
    };
    if args.output.json {
        print_json(&document);
    } else {
        print(&document.to_string());
    }
    match document.accepted {
        true => Exit::Valid,
        false => Exit::Violation,
    }
}

/// The result of verifying a certificate.
#[derive(Debug, Serialize)]
struct Verified {
    accepted: bool,
    /// Why the certificate was rejected.
    reason: Option<String>,
    /// The line at which it was rejected.
    line: Option<u64>,
    /// The number of operations in the orders.
    placed: Option<u64>,
    keys: Option<u64>,
}

impl std::fmt::Display for Verified {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (placed, count) = (self.placed.unwrap_or(0), self.keys.unwrap_or(0));
        match (&self.reason, self.line) {
            (Some(reason), Some(line)) => {
                writeln!(f, "certificate refused: line {line}: {reason}")
            }
            _ => writeln!(
                f,
                "certificate accepted: it orders {placed} operations on {}",
                amount(count, "key")
            ),
        }
    }
}

fn print_json(document: &impl Serialize) {
    print(&format!("{}\n", json::to_text(document)));
}

/// Returns the requested limits, with defaults filled in.
fn limits(args: &LimitArgs) -> Limits {
    let defaults = Limits::default();
    Limits {
        time_ms: args.check_time.unwrap_or(defaults.time_ms),
        memory_bytes: args
            .check_memory
            .map_or(defaults.memory_bytes, |mib| mib.saturating_mul(1 << 20)),
        ..defaults
    }
}

/// The model that a certificate is about.
fn model_of(criteria: &Criteria) -> Result<&ModelOptions, String> {
    criteria.model.as_ref().ok_or_else(|| {
        "a certificate proves an order, and the history is judged by no model (hint: --model)"
            .to_owned()
    })
}

/// Reads the history and determines its criteria, with notes on what was assumed.
fn prepare(args: &CheckArgs) -> Result<(History, Form, Criteria, Vec<String>), String> {
    let source = Source {
        file: &args.file,
        format: &args.format,
        keys: args.keys,
        failed_cas: args.failed_cas,
        numbers_by_value: args.numbers_by_value,
    };
    let (mut history, form) = source.read()?;
    let (criteria, notes) = choice::resolve(args, &mut history, form)?;
    Ok((history, form, criteria, notes))
}
