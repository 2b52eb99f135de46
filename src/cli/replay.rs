//! `whitewater replay`: runs a stored plan again without regenerating any of it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use basics::{Error, Result};
use clap::Args;
use serde_json::json;

use super::debugger::DebuggerArgs;
use super::{complain, interrupt, print_json, print_verdict, remark, run, undecided};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::plan::format::Plan;
use crate::plan::model_program::ModelProgram;
use crate::plan::options::named_values;
use crate::plan::relocate::{self, Moved, Places};
use crate::report::progress::inform;
use crate::report::replay_command;
use crate::search::campaign::options::JobsArgs;
use crate::search::capture::Capture;
use crate::search::load;
use crate::search::replay::{Replays, expect_steps, no_steps, stored_plan};
use crate::search::run_summary::RunSummary;
use crate::search::runner::Runner;
use crate::search::shrink::Original;
use crate::terminal::one_line;
use crate::units::{amount, time_ms};

const CAPTURE_MS: u64 = 300_000;

/// The options of `replay`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ReplayArgs {
    /// The directory of the run to replay, or a plan file
    #[arg(value_name = "RUN-DIR")]
    pub run: PathBuf,
    /// Replay this many times and report the failure rate
    ///
    /// The runs that are not valid are kept.
    #[arg(long = "runs", visible_alias = "times", value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub times: Option<u64>,
    /// Whether an ordinary failure is made deterministic.
    #[command(flatten)]
    pub capture: CaptureArgs,
    /// Where a deterministic run is stopped.
    #[command(flatten)]
    pub debugger: DebuggerArgs,
    /// Where the programs are on this machine.
    #[command(flatten)]
    pub programs: ProgramArgs,
    /// How many runs go side by side.
    #[command(flatten)]
    pub jobs: JobsArgs,
    /// Where the new run is kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the verdict is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Whether an ordinary failure is made deterministic.
#[derive(Debug, Clone, Default, PartialEq, Args)]
pub(crate) struct CaptureArgs {
    /// Find and keep a deterministic run that reproduces this run's failure
    #[arg(long, conflicts_with = "times")]
    deterministic: bool,
    /// Time budget for --deterministic [default: 5m]
    #[arg(long, value_name = "TIME", value_parser = time_ms, requires = "deterministic")]
    time: Option<u64>,
    /// Count any invalid run as a reproduction, whatever its symptom
    #[arg(long, requires = "deterministic")]
    any: bool,
}

/// Where a stored plan's programs are on this machine.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ProgramArgs {
    /// Path of the node program on this machine
    ///
    /// Give VERSION=FILE for each version to replace. Defaults to the plan's program. If that is
    /// missing, Whitewater searches for it as `whitewater docs failures` describes.
    #[arg(long, value_name = "[VERSION=]FILE")]
    binary: Vec<PathBuf>,
    /// The definition's directory on this machine, which replaces {here}
    #[arg(long, value_name = "DIR")]
    here: Option<PathBuf>,
    /// Check against the model that this program implements
    ///
    /// Defaults to the plan's model or model program.
    #[arg(long, value_name = "COMMAND")]
    model_program: Option<String>,
    /// Set a secret option, since plans do not store secrets (repeatable)
    #[arg(long = "system-option", value_name = "NAME=VALUE")]
    secrets: Vec<String>,
}

impl ProgramArgs {
    /// Points the plan that was read from `source` at the programs of this machine.
    pub(super) fn apply(&self, plan: &mut Plan, source: &Path) -> Result<()> {
        relocate::choose(&mut plan.system, &self.binary).map_err(Error::usage)?;
        if let Some(command) = &self.model_program {
            plan.check.set_program(ModelProgram::find(command)?);
        }
        let places = Places {
            here: self.here.as_deref(),
            ..Places::around(source)
        };
        let moved = relocate::find(plan, &places).map_err(Error::usage)?;
        moved.iter().for_each(tell_moved);
        let typed = named_values("--system-option", &self.secrets, "e.g. password=VALUE")?;
        let (sealed, typed): (BTreeMap<_, _>, _) =
            (typed.into_iter()).partition(|(name, _)| plan.system.sealed.contains_key(name));
        plan.unseal(&|name| sealed.get(name).cloned())?;
        super::secrets::ask_for_sealed(plan)?;
        let stored = plan.system.options.clone();
        plan.system.options.extend(typed);
        super::secrets::find(plan)?;
        if plan.system.options != stored {
            let error =
                Error::usage("--system-option: a stored plan takes only its secret options");
            return Err(error.with_hint("`run --plan FILE` changes the others"));
        }
        plan.validate().map_err(Error::usage)
    }
}

/// Says that a path was replaced: another program may behave differently.
pub(crate) fn tell_moved(moved: &Moved) {
    remark(moved.to_string());
}

/// Replays the run in a new folder, once or `--runs` times.
pub(crate) fn replay(args: &ReplayArgs) -> Result<Exit> {
    let mut plan = stored_plan(&args.run)?;
    args.programs.apply(&mut plan, &args.run)?;
    let has_steps = expect_steps(&mut plan, &args.run)?;
    args.debugger.check(&plan)?;
    if args.capture.deterministic && !has_steps {
        return capture(args, plan);
    }
    if args.debugger.is_asked_for() {
        return match has_steps {
            true => args.debugger.replay(&plan, &args.run, &args.store.store),
            false => Err(no_steps("stopping at a moment", &args.run)),
        };
    }
    if plan.deterministic.is_some() && !has_steps && args.run.is_dir() {
        remark(
            "the original has no record of its steps, so the replay is not compared with it"
                .to_owned(),
        );
    }
    let Some(times) = args.times else {
        return run::make_each([Ok(plan)], &args.store.store, &args.output);
    };
    let jobs = load::jobs(args.jobs.jobs, [&plan])?;
    let mut runner = Runner::new(&args.store.store, jobs, &interrupt()?);
    let mut replays = Replays::default();
    let made = replays.make(&mut runner, &plan, times, &mut |number, run| {
        inform(format_args!("{number}/{times}: {}", run.message()));
    });
    print_result(&replays, args);
    Ok(replays
        .exit()
        .worse(made.map_or_else(complain, |()| Exit::Valid)))
}

/// Searches for a deterministic run with the original's failure, and debugs that if it is asked to.
fn capture(args: &ReplayArgs, plan: Plan) -> Result<Exit> {
    if args.run.is_file() {
        let error = Error::usage(
            "--deterministic needs the directory of an invalid run, to know its failure",
        );
        return Err(error.with_hint("for a plan, use `run --plan FILE --deterministic --runs 20`"));
    }
    let original = Original::of_plan(&args.run, plan.clone())?;
    let (goal, store) = (&original.goal(args.capture.any), &args.store.store);
    inform(format_args!("looking for a deterministic run with {goal}"));
    let time_ms = args.capture.time.unwrap_or(CAPTURE_MS);
    let captured = Capture {
        goal,
        store,
        jobs: args.jobs.jobs,
        time_ms,
        interrupt: &interrupt()?,
    }
    .search(original)?;
    let (Some(run), Some(folder)) = (&captured.run, captured.folder()) else {
        return Ok(undecided(format!(
            "{} (hint: a longer --time, or --any)",
            captured.why_not_found()
        )));
    };
    let shown = folder.to_string_lossy();
    match args.output.json {
        true => print_json(&json!({ "run": run, "runs": captured.runs })),
        false => print_verdict(&format!(
            "INVALID: {}\nfound in {}; every replay repeats it\nrun:    {}\ndebug:  {} --gdb\n",
            one_line(run.why()),
            amount(captured.runs, "deterministic run"),
            one_line(&shown),
            one_line(&replay_command(&shown))
        )),
    }
    match args.debugger.is_asked_for() {
        true => args
            .debugger
            .replay(&exact_plan(folder, &plan)?, folder, store),
        false => Ok(Exit::Violation),
    }
}

/// Returns the plan that repeats a captured run. No stored plan has the secrets, but its `source` does.
pub(super) fn exact_plan(run: &Path, source: &Plan) -> Result<Plan> {
    let mut plan = Plan {
        system: source.system.clone(),
        ..stored_plan(run)?
    };
    expect_steps(&mut plan, run).map(|_| plan)
}

fn print_result(replays: &Replays, args: &ReplayArgs) {
    let (runs, rate) = (&replays.runs, replays.rate());
    if args.output.json {
        return print_json(&json!({ "rate": rate, "interval": rate.interval(), "runs": runs }));
    }
    let mut groups: BTreeMap<String, Vec<&RunSummary>> = BTreeMap::new();
    for run in runs.iter().filter(|run| !run.is_valid()) {
        groups
            .entry(
                run.fingerprint()
                    .as_ref()
                    .map_or_else(|| format!("undecided: {}", run.why()), ToString::to_string),
            )
            .or_default()
            .push(run);
    }
    let mut text = format!("invalid {}\n", rate.with_interval());
    for (what, runs) in groups {
        text += &format!(
            "{:>4}  {}  {}\n",
            runs.len(),
            one_line(&what),
            runs[0].folder.clone().unwrap_or_default().display()
        );
    }
    print_verdict(&text);
}
