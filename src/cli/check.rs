//! `whitewater check`: judge a recorded history, with no cluster.

use std::mem::ManuallyDrop;
use std::path::Path;
use std::str::FromStr;

use checkers::certificate::{self, CertifyError, VerifyError};
use checkers::{
    Analysis, Cancel, Check, Consistency, Limits, ModelKind, ModelOptions, NilReads, Report,
    Verdict,
};
use histories::{Format, History, Parts, Value};
use serde::Serialize;
use workloads::Workload;

use super::args::{CheckArgs, KeysArg, LimitArgs, NilReadsArg};
use super::bounds::Bounds;
use super::exit::Exit;
use super::input::{Source, history_file, suggest};
use super::{fail, jepsen, print, print_verdict};
use crate::certificates::{self, WriteError};
use crate::criteria::Criteria;
use crate::judge::{Judged, judge, parts};
use crate::plan::Plan;
use crate::reports::json::{self, Document};
use crate::reports::progress::say;
use crate::reports::{html, text};
use crate::units::amount;
use crate::violations::Violations;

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
    let (history, criteria) = match prepare(args) {
        // The process exits next. Freeing millions of values would take a tenth of its time.
        Ok((history, criteria)) => (ManuallyDrop::new(history), criteria),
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
    let judged = judge(&history, &criteria, &limits, &Cancel::new());
    bounds.end();
    match judged {
        Ok(mut judged) => {
            if !args.numbers_by_value {
                note_number_format(&history, &criteria, &mut judged.report);
            }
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
    let asked = criteria(args, parts.outline())?;
    // Foreign banks and queues are adapted as a whole: starting balances, drains.
    let is_adapted = asked.is_of_bank()
        || asked
            .model
            .as_ref()
            .is_some_and(|it| it.kind == ModelKind::FifoQueue);
    if !asked.is_by_key() || (is_adapted && parts.outline().header.run.is_none()) {
        return Ok(None);
    }
    warn_if_torn(parts.outline());
    let criteria = resolve_criteria(args, &mut parts.outline().clone(), Format::Jsonl)?;
    let decided = parts::Decided::default();
    let (part, judged) = parts::judge_parts(parts, &decided, &criteria, &bounds.left(limits))?;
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

/// Adds a note if the verdict may depend on number formats: a value was read in a different format
/// than it was written, or a numeric check was given strings.
fn note_number_format(history: &History, criteria: &Criteria, report: &mut Report) {
    let text = match report.verdict {
        Verdict::Valid => None,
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

/// Reads the history and determines its criteria.
fn prepare(args: &CheckArgs) -> Result<(History, Criteria), String> {
    let source = Source {
        file: &args.file,
        format: &args.format,
        keys: args.keys,
        failed_cas: args.failed_cas,
    };
    let (mut history, format) = source.read()?;
    if args.numbers_by_value {
        history.unify_numbers();
    }
    let criteria = resolve_criteria(args, &mut history, format)?;
    Ok((history, criteria))
}

/// Applies the options to the criteria, and adapts the history to them.
fn resolve_criteria(
    args: &CheckArgs,
    history: &mut History,
    format: Format,
) -> Result<Criteria, String> {
    let mut criteria = criteria(args, history)?;
    let models = args.consistency_models.iter().map(|name| {
        let model = Consistency::from_str(name);
        model.map_err(|error| suggest(&error, name, Consistency::ALL.map(Consistency::as_str)))
    });
    let models: Vec<Consistency> = models.collect::<Result<_, _>>()?;
    if !models.is_empty() {
        criteria.consistency = models;
    }
    if !criteria.consistency.is_empty() && !criteria.has_transactions() {
        return Err(
            "--consistency-model does nothing without the check list-append or rw-register"
                .to_owned(),
        );
    }
    if let Some(initial) = args.initial.as_deref().map(initial_value).transpose()? {
        criteria.initial = Some(initial);
    }
    // Only Whitewater's own histories start with the bank workload's balances.
    if args.initial.is_none() && history.header.run.is_none() && criteria.is_of_bank() {
        infer_balances(args, history, &mut criteria);
    }
    let is_queue = |model: &ModelOptions| model.kind == ModelKind::FifoQueue;
    if criteria.model.as_ref().is_some_and(is_queue) && history.expand_drains() {
        say(format_args!(
            "whitewater: {}: each drain is judged as the dequeues it stands for",
            args.file.display()
        ));
    }
    if let Some(model) = &mut criteria.model {
        model.initial = criteria.initial.clone().or(missing_key(model.kind, format));
        model.nil_reads = match args.nil_reads {
            NilReadsArg::Observe => NilReads::Observe,
            NilReadsArg::Any => NilReads::Any,
        };
    }
    Ok(criteria)
}

/// Returns the requested criteria, or else infers them from the header or the Jepsen store.
fn criteria(args: &CheckArgs, history: &History) -> Result<Criteria, String> {
    if let Some(name) = &args.workload {
        let workload = workloads::by_name(name)
            .map_err(|error| suggest(&error, name, workloads::ALL.map(Workload::name)))?;
        return Criteria::of_workload(workload.name(), workload.model().unwrap_or_default());
    }
    let model = args.model.as_deref().map(|name| {
        let kind = ModelKind::from_str(name);
        kind.map_err(|error| suggest(&error, name, ModelKind::ALL.map(ModelKind::as_str)))
    });
    let checks = args.checks.iter().map(|name| {
        let analysis = Analysis::from_str(name);
        analysis.map_err(|error| suggest(&error, name, Analysis::ALL.map(Analysis::as_str)))
    });
    let asked = Criteria {
        model: model.transpose()?.map(ModelOptions::new),
        analyses: checks.collect::<Result<_, _>>()?,
        ..Criteria::default()
    };
    match &history.header.run {
        _ if asked != Criteria::default() => Ok(asked),
        Some(run) => Criteria::of_run(&run.system, &run.workload, &run.model),
        None if args.file.is_dir() => {
            let file = history_file(&args.file)?;
            let (criteria, explanation) = jepsen::criteria(&file, history)?;
            say(format_args!(
                "whitewater: {}: {explanation}",
                file.display()
            ));
            Ok(criteria)
        }
        None => Err(format!(
            "{} does not say which model to check (hint: --model with one of {}; or --workload, \
             or --check)",
            args.file.display(),
            ModelKind::ALL.map(ModelKind::as_str).join(", ")
        )),
    }
}

/// Infers a bank's initial balances from the first read. If that fails, a workload uses only its
/// checks, because the model needs the balances.
fn infer_balances(args: &CheckArgs, history: &History, criteria: &mut Criteria) {
    let file = args.file.display();
    criteria.initial = checkers::starting_balances(&history.operations());
    match &criteria.initial {
        Some(initial) => say(format_args!(
            "whitewater: {file}: at the start the accounts hold {initial}, by what the first read \
             shows (--initial says otherwise)"
        )),
        None if !criteria.analyses.is_empty() => {
            criteria.model = None;
            say(format_args!(
                "whitewater: {file}: the first read does not show the initial balances, so only \
                 totals and overdrafts are judged (--initial tells, as {{0 10, 1 10}})"
            ));
        }
        None => {}
    }
}

fn initial_value(text: &str) -> Result<Value, String> {
    histories::edn::parse_value(text)
        .map_err(|error| format!("--initial {text}: {error} (hint: e.g. 0, nil or {{:x 0, :y 0}})"))
}

/// In Porcupine's kv histories a key that is missing reads as the empty string.
fn missing_key(kind: ModelKind, format: Format) -> Option<Value> {
    (kind == ModelKind::Kv && format == Format::PorcupineKv).then(|| Value::from(""))
}
