//! `whitewater check`: judge a recorded history, with no cluster.

mod raft_trace;

use std::collections::BTreeSet;
use std::mem::ManuallyDrop;
use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use checkers::Cancel;
use checkers::certificates::{CertifyError, VerifyError};
use checkers::models::ModelOptions;
use clap::Args;
use histories::History;
use serde::Serialize;

use super::bounds::Bounds;
use super::{complain, print, print_json, print_verdict, remark, undecided};
use crate::exit::Exit;
use crate::import::input::Source;
use crate::import::options::CheckOptions;
use crate::import::{Checked, Numbers, store};
use crate::judge::certificates::{self, WriteError};
use crate::judge::violations::{self, Violations};
use crate::options::OutputArgs;
use crate::plan::criteria::Criteria;
use crate::plan::format::Plan;
use crate::report::json::Document;
use crate::report::{html, progress};
use crate::store::output::{Output, Outputs};
use crate::terminal::one_line;
use crate::units::amount;

/// `check`.
#[derive(Debug, Clone, Args)]
pub(crate) struct CheckArgs {
    /// A history file, a run directory, a Jepsen store directory, or - for standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// How it is read and judged.
    #[command(flatten)]
    pub options: CheckOptions,
    /// If the verdict is valid, write a proof: the linearization order of each key
    #[arg(long, value_name = "CERT", conflicts_with = "verify")]
    pub certificate: Option<PathBuf>,
    /// Write the report into this HTML file
    #[arg(long, value_name = "FILE", conflicts_with = "verify")]
    pub report: Option<PathBuf>,
    /// Verify a proof written by --certificate instead of checking the history; the other options
    /// must be the same
    #[arg(long, value_name = "CERT", conflicts_with_all = ["all", "check_time", "check_memory"])]
    pub verify: Option<PathBuf>,
    /// Whether the files are Raft traces instead.
    #[command(flatten)]
    pub raft: raft_trace::RaftTraceArgs,
    /// How the verdict is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Checks the given history.
pub(crate) fn check(args: &CheckArgs) -> Result<Exit> {
    if args.raft.raft_trace {
        return raft_trace::check(args);
    }
    if args.options.model_program.is_some() && (args.certificate.is_some() || args.verify.is_some())
    {
        return Err(Error::usage("certificates are only for built-in models")
            .with_hint("leave out --certificate and --verify, or use --model"));
    }
    let has_one_output = args.output.json || args.report.is_some() || args.certificate.is_some();
    if let tests @ [_, _, ..] = &store::tests_in(&args.file)[..]
        && !has_one_output
        && args.verify.is_none()
    {
        let exits = tests.iter().map(|file| {
            print(&format!("== {}\n", one_line(&file.display().to_string())));
            let file = file.clone();
            check(&CheckArgs {
                file,
                ..args.clone()
            })
            .unwrap_or_else(complain)
        });
        return Ok(exits.fold(Exit::Valid, Exit::worse));
    }
    let source = Source {
        file: &args.file,
        options: &args.options,
        remark: &remark,
    };
    let mut outputs = Outputs::new(|| source.inputs()).with_json(args.output.json);
    let report = outputs.claim_any("--report", args.report.as_deref())?;
    let certificate = outputs.claim_any("--certificate", args.certificate.as_deref())?;
    let bounds = Bounds::new(&args.options.limits, args.output.json);
    if let Some(certificate) = &args.verify {
        let prepared = source.prepare(Numbers::AsRead);
        bounds.end();
        let (history, choice) = &*ManuallyDrop::new(prepared?);
        return verify(args, certificate, history, model_of(&choice.criteria)?);
    }
    let left = |limits| bounds.left(limits);
    let checked = match args.certificate {
        Some(_) => source.check_whole(Numbers::AsRead, &left, &bounds.cancel),
        None => source.check(&left, &bounds.cancel),
    };
    bounds.end();
    // The process exits next. Freeing millions of values would take a tenth of its time.
    let checked = ManuallyDrop::new(checked?);
    let verdict = show(args, &checked);
    let unwritten = report.and_then(|it| it.write(page(args, &source, it.name(), &checked)).err());
    let floor = unwritten.map_or(Exit::Valid, complain);
    let exit = match &certificate {
        Some(file) => certify(
            args,
            file,
            &checked.history,
            model_of(&checked.criteria)?,
            verdict,
        )?,
        None => verdict,
    };
    Ok(exit.worse(floor))
}

/// Prints the verdict and returns its exit code.
fn show(args: &CheckArgs, checked: &Checked) -> Exit {
    let Checked {
        history, judged, ..
    } = checked;
    if args.output.json {
        print_json(&Document::of_check(judged).with_history(history));
    } else {
        print_verdict(&checked.text_within(progress::extent()));
    }
    Exit::from(judged.report.verdict)
}

/// Renders the report that is to be written to `file`.
fn page(args: &CheckArgs, source: &Source<'_>, file: &Path, checked: &Checked) -> String {
    let Checked {
        history,
        criteria,
        judged,
    } = checked;
    let plan = Plan::read(&args.file.join("plan.toml")).ok();
    let time_ms = violations::time_after_check(judged.elapsed_ms, args.options.all);
    let is_in_folder = plan.is_some() && file.parent() == Some(&*args.file);
    let page = html::Page {
        title: &args
            .file
            .file_name()
            .unwrap_or(args.file.as_os_str())
            .to_string_lossy(),
        history,
        report: &judged.report,
        violations: &Violations::find(history, &judged.report, criteria.model.as_ref(), time_ms),
        command: &match is_in_folder {
            true => html::REPLAY_HERE.to_owned(),
            false => command(typed()),
        },
        recipe: &plan
            .as_ref()
            .map_or_else(|| recipe(args, &source.inputs()), html::Recipe::of_plan),
        timings: judged.timings.as_ref(),
        checked_in_ms: Some(judged.elapsed_ms),
        plan: plan.as_ref(),
        folder: plan.as_ref().map(|_| &*args.file),
        is_in_folder,
        failure: None,
        unavailable: &[],
        messages: None,
    };
    page.render()
}

fn typed() -> impl Iterator<Item = String> {
    std::env::args_os()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned())
}

fn command(words: impl Iterator<Item = String>) -> String {
    let words = words.map(|word| format!(" {}", basics::shell_word(&word)));
    format!("whitewater{}", String::from_iter(words))
}

/// Returns this check for someone who has its files in the working directory.
fn recipe(args: &CheckArgs, files: &[PathBuf]) -> html::Recipe {
    let folder = args.file.parent().unwrap_or(Path::new(""));
    let local = |path: &Path| match path.strip_prefix(folder) {
        _ if path == "-" => PathBuf::from("input"),
        inside => inside.unwrap_or(path).to_owned(),
    };
    let mut is_report = false;
    let words = typed().filter(|word| {
        !std::mem::replace(&mut is_report, word == "--report") && !word.starts_with("--report")
    });
    let named = Vec::from_iter([&args.file].into_iter().chain(&args.options.more_files));
    let mut recipe = html::Recipe::default();
    recipe.command = command(
        words.map(|word| match named.iter().find(|it| **it == &word) {
            Some(path) => local(path).display().to_string(),
            None => word,
        }),
    );
    for file in BTreeSet::from_iter(files.iter().filter(|it| it.exists() || *it == "-")) {
        recipe.read(file, &local(file));
    }
    recipe
}

/// Writes the certificate for a valid verdict. Returns a failing exit code if none is written.
fn certify(
    args: &CheckArgs,
    file: &Output,
    history: &History,
    model: &ModelOptions,
    exit: Exit,
) -> Result<Exit> {
    const NONE: &str = "no certificate is written";
    const DEFECT: &str = "this is a defect of the checker: please report it";
    if exit != Exit::Valid {
        remark(format!("{NONE}: only a valid verdict has one"));
        return Ok(exit);
    }
    let none = |error: Error, hint| Ok(undecided(error.within(NONE).with_hint(hint)));
    let (operations, limits) = (history.operations(), args.options.limits.limits());
    let certificate =
        match checkers::certificates::certify(&operations, model, &limits, &Cancel::new()) {
            Ok(certificate) => certificate,
            Err(error @ CertifyError::Limit { .. }) => {
                return none(
                    Error::failed(error),
                    "a higher --check-time or --check-memory",
                );
            }
            Err(error) => return none(Error::failed(error), DEFECT),
        };
    match certificates::write(file, &certificate, &operations, model) {
        Ok(accepted) => {
            remark(format!(
                "{file} orders {} operations on {}, and is verified",
                accepted.placed,
                amount(accepted.parts, "key")
            ));
            Ok(exit)
        }
        Err(WriteError::File(error)) => Err(error.within(NONE)),
        Err(error @ WriteError::Refused(_)) => none(Error::failed(error), DEFECT),
    }
}

/// Checks a proof that was written earlier.
fn verify(args: &CheckArgs, file: &Path, history: &History, model: &ModelOptions) -> Result<Exit> {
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
            return Err(error).or_usage(args.file.display());
        }
        Err(VerifyError::Read(error)) => return Err(Error::usage(error)),
    };
    if args.output.json {
        print_json(&document);
    } else {
        print(&document.to_string());
    }
    match document.accepted {
        true => Ok(Exit::Valid),
        false => Ok(Exit::Violation),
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

/// The model that a certificate is about.
fn model_of(criteria: &Criteria) -> Result<&ModelOptions> {
    criteria.model.as_ref().ok_or_else(|| {
        Error::usage(
            "a certificate proves an order, and the history is not checked against a model",
        )
        .with_hint("--model")
    })
}
