//! `whitewater shrink`: a smaller plan for the same failure.

use std::path::PathBuf;
use std::time::Instant;

use basics::Result;
use clap::Args;

use super::replay::ProgramArgs;
use super::{interrupt, print, remark, undecided};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::plan::format::Plan;
use crate::report::json;
use crate::report::progress::inform;
use crate::search::campaign::options::JobsArgs;
use crate::search::load;
use crate::search::runner::Runner;
use crate::search::shrink::{self, Bench};
use crate::units::time_ms;
use crate::units::{amount, ms};

/// The options of `shrink`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct ShrinkArgs {
    /// The folder of an invalid run
    #[arg(value_name = "RUN-FOLDER")]
    pub run: PathBuf,
    /// Time budget; the last quarter is reserved for measuring the result
    #[arg(long, value_name = "TIME", value_parser = time_ms, default_value = "10m")]
    pub time: u64,
    /// Number of runs that measure the result, as far as the time allows
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    pub times: u64,
    /// Count every invalid run as the failure, whatever its pattern and cause
    #[arg(long)]
    pub any: bool,
    /// Where to write the smaller plan [default: shrunk.toml in the run folder]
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
pub fn shrink(args: &ShrinkArgs) -> Result<Exit> {
    let start = Instant::now();
    let relocate = |plan: &mut _| args.programs.apply(plan, &args.run);
    let (original, goal) = shrink::read(&args.run, args.any, relocate)?;
    let out = (args.out.clone()).unwrap_or_else(|| args.run.join("shrunk.toml"));
    let jobs = load::jobs(args.jobs.jobs, [&original.plan])?;
    let runner = Runner::new(&args.store.store, jobs, &interrupt()?);
    inform(format_args!("shrinking {}", goal.signature));
    let mut bench = Bench::new(runner, goal, start, &out);
    let shrunk = bench.shrink(
        &original,
        args.time,
        args.times,
        &mut |plan, rate, saved| {
            inform(format_args!(
                "{}: fails {rate}",
                changes(&original.plan, plan)
            ));
            saved.unwrap_or_else(|error| remark(error.to_string()));
        },
    )?;
    let Some(shrunk) = shrunk else {
        return Ok(undecided(bench.goal.why_not_reached()));
    };
    if !shrunk.is_complete {
        inform("not every step was tried (hint: a longer --time)");
    }
    let rate = shrunk.rate;
    print(&match args.output.json {
        true => {
            json::to_text(&serde_json::json!({
                "plan": out.to_string_lossy(),
                "signature": bench.goal.signature,
                "before": sizes(&original.plan),
                "after": sizes(&shrunk.plan),
                "rate": rate,
                "complete": shrunk.is_complete,
                "runs": bench.goal.all.runs,
                "elapsed_ms": ms(start.elapsed()),
            })) + "\n"
        }
        false => format!(
            "{}; fails {rate}: {}\n",
            changes(&original.plan, &shrunk.plan),
            out.display()
        ),
    });
    match (bench.error, rate.failed) {
        (Some(error), _) => Err(error),
        (None, 0) => Ok(undecided(
            "the smaller plan failed during the search, but in no run after it",
        )),
        (None, _) => Ok(Exit::Valid),
    }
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
