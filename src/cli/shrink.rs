//! `whitewater shrink`: a smaller plan for the same failure.

use std::path::{Path, PathBuf};
use std::time::Instant;

use basics::{Error, Result};
use clap::Args;

use super::replay::ProgramArgs;
use super::{interrupt, print, remark, undecided};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::plan::format::Plan;
use crate::report::json;
use crate::report::progress::inform;
use crate::search::campaign::options::JobsArgs;
use crate::search::goal::Goal;
use crate::search::rate::Rate;
use crate::search::runner::Runner;
use crate::search::shrink::{Original, Search, plan_file};
use crate::search::trials::{Bench, Trials};
use crate::store::output::{Output, Outputs};
use crate::store::{RunFolder, records};
use crate::units::time_ms;
use crate::units::{amount, ms};

/// The options of `shrink`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ShrinkArgs {
    /// The directory of an invalid run
    #[arg(value_name = "RUN-DIR")]
    pub run: PathBuf,
    /// Time budget; the last quarter is reserved for measuring the result
    #[arg(long, value_name = "TIME", value_parser = time_ms, default_value = "10m")]
    pub time: u64,
    /// Number of runs used to measure the smaller plan's failure rate, if time allows
    #[arg(long = "runs", visible_alias = "times", value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    pub times: u64,
    /// Count any invalid run as a reproduction, whatever its symptom
    #[arg(long)]
    pub any: bool,
    /// Where to write the smaller plan [default: shrunk.toml in the run directory]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Where the programs are on this machine.
    #[command(flatten)]
    pub programs: ProgramArgs,
    /// How many runs go side by side.
    #[command(flatten)]
    pub jobs: JobsArgs,
    /// Where the runs are made.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the result is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Shrinks the run's plan, reports each step and prints the result.
pub(crate) fn shrink(args: &ShrinkArgs) -> Result<Exit> {
    let start = Instant::now();
    let out = (args.out.clone()).unwrap_or_else(|| args.run.join("shrunk.toml"));
    let (original, out) = open(&args.run, &args.programs, &out, &args.output)?;
    let goal = original.goal(args.any);
    let runner = Runner::of_plan(
        &original.plan,
        &args.store.store,
        args.jobs.jobs,
        &interrupt()?,
    )?;
    inform(format_args!("shrinking {goal}"));
    let mut bench = Bench::new(runner, goal.clone(), args.time);
    bench.repeats_seeds = true;
    let on_step = &mut |plan: &Plan, rate| save_step(&original, &goal, plan, rate, &out);
    let Some(mut search) = Search::reproduce(&original, &mut bench, on_step) else {
        return not_reproduced(bench);
    };
    search.shrink();
    let rate = search.measure(|_| args.times);
    let (plan, is_complete) = (search.trials.failing(&search.plan), search.is_complete);
    // One seed's runs say nothing about another build.
    let measured = if plan.deterministic.is_some() {
        Rate::default()
    } else {
        rate
    };
    let note = format!("Fails {}.", rate.with_interval());
    out.write(plan_file(&plan, goal.0.as_ref(), measured, &note))?;
    if !is_complete {
        inform("not every step was tried (hint: a longer --time)");
    }
    print(&match args.output.json {
        true => {
            json::to_text(&serde_json::json!({
                "plan": out.name().to_string_lossy(),
                "signature": original.signature,
                "before": sizes(&original.plan),
                "after": sizes(&plan),
                "rate": rate,
                "complete": is_complete,
                "runs": bench.all.runs,
                "elapsed_ms": ms(start.elapsed()),
            })) + "\n"
        }
        false => format!("{}; fails {rate}: {out}\n", changes(&original.plan, &plan)),
    });
    match (bench.error.take(), rate.failed) {
        (Some(error), _) => Err(error),
        (None, 0) => Ok(undecided(
            "the smaller plan failed during the search, but in no run after it",
        )),
        (None, _) => Ok(Exit::Valid),
    }
}

/// Reads an invalid run, and claims `out` for a smaller plan.
pub(super) fn open(
    run: &Path,
    programs: &ProgramArgs,
    out: &Path,
    output: &OutputArgs,
) -> Result<(Original, Output)> {
    let plan = RunFolder::open(run).and_then(|folder| folder.read_plan());
    let mut plan = plan.map_err(Error::usage)?;
    programs.apply(&mut plan, run)?;
    let inputs = || [records::of_run(run), plan.inputs()].concat();
    let out = Outputs::new(inputs)
        .with_json(output.json)
        .claim("--out", out)?;
    Ok((Original::of_plan(run, plan)?, out))
}

/// Reports a better plan and saves it at once, so that a kill loses one step.
pub(super) fn save_step(original: &Original, goal: &Goal, plan: &Plan, rate: Rate, out: &Output) {
    inform(format_args!(
        "{}: fails {rate}",
        changes(&original.plan, plan)
    ));
    let note = format!("The search did not end. This step failed {rate} runs.");
    if !out.is_stream() {
        let saved = out.write(plan_file(plan, goal.0.as_ref(), Rate::default(), &note));
        saved.unwrap_or_else(|error| remark(error.to_string()));
    }
}

pub(super) fn not_reproduced(mut bench: Bench) -> Result<Exit> {
    bench
        .error
        .take()
        .map_or_else(|| Ok(undecided(bench.why_not_reached())), Err)
}

#[derive(serde::Serialize)]
struct Sizes {
    faults: u64,
    duration_ms: u64,
    nodes: u64,
    clients: u64,
    keys: u64,
}

fn sizes(plan: &Plan) -> Sizes {
    Sizes {
        faults: plan.schedule.faults.len() as u64,
        duration_ms: plan.duration_ms,
        nodes: plan.system.nodes.len() as u64,
        clients: plan.workload.clients,
        keys: plan.workload.keys,
    }
}

fn changes(before: &Plan, after: &Plan) -> String {
    let (old, new) = (sizes(before), sizes(after));
    let mut parts = vec![
        format!("{} to {}", amount(old.faults, "fault"), new.faults),
        format!(
            "{:.1} s to {:.1} s",
            old.duration_ms as f64 / 1e3,
            new.duration_ms as f64 / 1e3
        ),
    ];
    let counts = [
        ("node", old.nodes, new.nodes),
        ("client", old.clients, new.clients),
        ("key", old.keys, new.keys),
        (
            "option",
            before.system.options.len() as u64,
            after.system.options.len() as u64,
        ),
    ];
    parts.extend(
        counts
            .into_iter()
            .filter(|(_, old, new)| old != new)
            .map(|(what, old, new)| match old {
                0 => amount(new, what),
                _ => format!("{} to {new}", amount(old, what)),
            }),
    );
    parts.join(", ")
}
