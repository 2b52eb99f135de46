//! `whitewater rewind`: when the failure of a deterministic run became certain.

use std::path::PathBuf;

use basics::Result;
use clap::{Args, value_parser};
use serde_json::json;

use super::replay::ProgramArgs;
use super::{interrupt, print, print_json};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::report::progress::inform;
use crate::report::{self, json};
use crate::search::campaign::options::JobsArgs;
use crate::search::load;
use crate::search::replay::{expect_steps, no_steps};
use crate::search::rewind::{Effort, search};
use crate::search::runner::Runner;
use crate::search::shrink::Original;
use crate::store::{RunFolder, rewind};

/// The options of `rewind`.
#[derive(Debug, Clone, Args)]
pub(crate) struct RewindArgs {
    /// The directory of an invalid deterministic run
    #[arg(value_name = "RUN-DIR")]
    pub run: PathBuf,
    /// Number of points in time at which to branch off from the run
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u64).range(2..=1_000))]
    pub moments: u64,
    /// Number of other seeds to try from each point
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = value_parser!(u64).range(1..=1_000))]
    pub seeds: u64,
    /// Count any invalid run as a reproduction, whatever its symptom
    #[arg(long)]
    pub any: bool,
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

/// Makes the runs, adds their curve to the run's report, and prints when it turns.
pub(crate) fn rewind(args: &RewindArgs) -> Result<Exit> {
    let original = Original::read(&args.run, |plan| {
        args.programs.apply(plan, &args.run)?;
        let has_steps = expect_steps(plan, &args.run)?;
        has_steps
            .then_some(())
            .ok_or_else(|| no_steps("`rewind`", &args.run))
    })?;
    let jobs = load::jobs(args.jobs.jobs, [&original.plan])?;
    let mut runner = Runner::new(&args.store.store, jobs, &interrupt()?);
    let goal = original.goal(args.any);
    inform(format_args!("rewinding {goal}"));
    let effort = Effort {
        moments: args.moments,
        seeds: args.seeds,
    };
    let (found, mut outcome) = search(
        &mut runner,
        (&original, &goal),
        &effort,
        &mut |at_ms, it| {
            let at_s = at_ms as f64 / 1e3;
            inform(format_args!(
                "from {at_s:.3} s: fails {} of {}",
                it.failed, it.runs
            ));
        },
    )?;
    // The replay's history is the original's.
    outcome.folder = RunFolder::open(&args.run)?;
    outcome
        .folder
        .write(rewind::FILE, json::to_text(&found).as_bytes())?;
    report::write_page(&outcome)?;
    let turning = found.turning();
    match args.output.json {
        true => print_json(&json!({
            "moments": found.moments,
            "escaped_ms": turning.and_then(|it| it.0),
            "certain_ms": turning.map(|it| it.1),
        })),
        false => print(&format!(
            "{}\nreport: {}/report.html\n",
            found.describe(),
            outcome.shown_path()
        )),
    }
    Ok(turning.map_or(Exit::Undecided, |_| Exit::Valid))
}
