//! `whitewater regress`: runs the minimal plans of known problems, as regression tests.

use std::path::{Path, PathBuf};
use std::time::Instant;

use basics::{Context, Error, Result};
use checkers::Verdict;
use clap::Args;
use serde::Serialize;
use serde_json::json;

use super::replay::ProgramArgs;
use super::{interrupt, print, print_json};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::plan::accepted::Accepted;
use crate::plan::format::Plan;
use crate::search::campaign::PLANS_FOLDER;
use crate::search::campaign::options::JobsArgs;
use crate::search::goal::Goal;
use crate::search::rate::Rate;
use crate::search::retest::{Extent, Past, Retest};
use crate::search::runner::Runner;
use crate::search::trials::Bench;
use crate::terminal::one_line;
use crate::units::{ms, time_ms};

/// The options of `regress`.
#[derive(Debug, Clone, Args)]
pub(crate) struct RegressArgs {
    /// Plan files, directories of plan files, or a campaign directory
    #[arg(value_name = "PLAN", required = true)]
    plans: Vec<PathBuf>,
    /// Time budget for all plans
    #[arg(long, value_name = "TIME", value_parser = time_ms, default_value = "10m")]
    time: u64,
    /// Test this system or definition, with its accepted problems [default: the copy in each plan]
    #[arg(long, value_name = "NAME|FILE")]
    system: Option<String>,
    /// A file of accepted problems, which are counted but do not fail the command
    #[arg(long, value_name = "FILE")]
    accepted: Option<PathBuf>,
    #[command(flatten)]
    programs: ProgramArgs,
    #[command(flatten)]
    jobs: JobsArgs,
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, Clone, Copy, Serialize, strum::Display)]
#[serde(rename_all = "UPPERCASE")]
#[strum(serialize_all = "UPPERCASE")]
enum Status {
    Passed,
    Accepted,
    Failed,
    Unknown,
}

/// The result of one plan.
#[derive(Serialize)]
struct Row {
    plan: String,
    status: Status,
    exit: Exit,
    problem: String,
    retest: Retest,
    confidence: f64,
    /// Why it did not pass, and the run that shows it.
    reason: Option<String>,
    folder: Option<String>,
}

/// Runs each plan until it fails or has passed often enough, and prints a line for each.
pub(crate) fn regress(args: &RegressArgs) -> Result<Exit> {
    let files = args
        .plans
        .iter()
        .map(|path| files(path))
        .collect::<Result<Vec<_>>>()?
        .concat();
    let plans = files
        .iter()
        .map(|file| read(file, args))
        .collect::<Result<Vec<_>>>()?;
    let (start, interrupt, mut rows) = (Instant::now(), interrupt()?, Vec::new());
    for (file, plan) in files.iter().zip(&plans) {
        let time_ms =
            args.time.saturating_sub(ms(start.elapsed())) / (plans.len() - rows.len()) as u64;
        let runner = Runner::of_plan(plan, &args.store.store, args.jobs.jobs, &interrupt)?;
        let row = test(file, plan, runner, time_ms);
        if !args.output.json {
            let head = format!("{:<8} {}: {}", row.status, row.plan, row.problem);
            let details = [
                row.retest.has_runs().then(|| row.retest.to_string()),
                row.reason.clone(),
                row.folder.clone(),
            ];
            let lines = [head].into_iter().chain(
                details
                    .iter()
                    .flatten()
                    .map(|detail| format!("         {detail}")),
            );
            print(&String::from_iter(lines.map(|line| one_line(&line) + "\n")));
        }
        rows.push(row);
    }
    let exit = rows
        .iter()
        .fold(Exit::Valid, |worst, row| worst.worse(row.exit));
    if args.output.json {
        print_json(&json!({ "exit": exit, "plans": rows }));
    }
    Ok(exit)
}

fn files(path: &Path) -> Result<Vec<PathBuf>> {
    let Some(folder) = [path.join(PLANS_FOLDER), path.to_owned()]
        .into_iter()
        .find(|folder| folder.is_dir())
    else {
        return Ok(vec![path.to_owned()]);
    };
    let entries = folder
        .read_dir()
        .and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut files: Vec<PathBuf> =
        entries.or_usage(format!("failed to read {}", folder.display()))?;
    files.retain(|file| {
        file.extension()
            .is_some_and(|extension| extension == "toml")
    });
    files.sort();
    match files.is_empty() {
        true => Err(Error::usage(format!("{} has no plans", folder.display())).with_hint("`whitewater explain` writes one, and a campaign one for each problem that it explains")),
        false => Ok(files),
    }
}

fn read(file: &Path, args: &RegressArgs) -> Result<Plan> {
    let mut plan = Plan::read(file).map_err(Error::usage)?;
    // No campaign is there to fail for them.
    plan.check.set_aside.clear();
    if let Some(system) = &args.system {
        plan.system
            .choose(system, Path::new(""))
            .map_err(Error::usage)?;
        plan.system.bugs.clear();
        if plan.system.here.is_some() {
            plan.check.accepted = Accepted::beside(Path::new(system)).map_err(Error::usage)?;
        }
    }
    if let Some(accepted) = &args.accepted {
        plan.check.accepted = Accepted::read(accepted).map_err(Error::usage)?;
    }
    args.programs
        .apply(&mut plan, file)
        .map_err(|error| error.within(file.display()))?;
    Ok(plan)
}

fn test(file: &Path, plan: &Plan, runner: Runner<Plan>, time_ms: u64) -> Row {
    let goal = Goal(plan.reproduces.clone().map(|known| known.failure));
    let measured = plan
        .reproduces
        .as_ref()
        .map_or_else(Rate::default, |known| Rate {
            failed: known.failed,
            runs: known.runs,
        });
    let mut bench = Bench::new(runner, goal.clone(), time_ms);
    bench.evidence = Some(Vec::new());
    let retest = Retest::of_rate(measured).run(plan, &Past::default(), Extent::Proof, &mut bench);
    let worst = bench
        .evidence
        .take()
        .into_iter()
        .flatten()
        .max_by_key(|run| run.verdict);
    let (status, exit, reason) = match (&worst, bench.error.take()) {
        (Some(run), _) if run.verdict == Verdict::Invalid => {
            (Status::Failed, Exit::Violation, Some(run.message()))
        }
        (_, Some(error)) => (Status::Unknown, Exit::NotRun, Some(error.to_string())),
        (Some(run), _) if run.is_valid() => (Status::Accepted, Exit::Valid, Some(run.message())),
        _ if retest.has_passed() => (Status::Passed, Exit::Valid, None),
        (Some(run), _) => (Status::Unknown, Exit::Undecided, Some(run.message())),
        (None, _) => (
            Status::Unknown,
            Exit::Undecided,
            Some("too few runs exercised it (hint: a longer --time)".to_owned()),
        ),
    };
    let folder = worst
        .filter(|_| reason.is_some())
        .and_then(|run| Some(run.folder?.display().to_string()));
    Row {
        plan: file.display().to_string(),
        status,
        exit,
        problem: goal.to_string(),
        retest,
        confidence: retest.confidence(),
        reason,
        folder,
    }
}
