//! `whitewater bisect`: the first commit or binary at which a plan fails.

use std::path::PathBuf;

use basics::{Error, Result};
use clap::Args;

use super::replay::tell_moved;
use super::{interrupt, print, undecided};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::report::json;
use crate::report::progress::{inform, say};
use crate::search::bisect::{Bench, Commits, Event, Found, Source};
use crate::search::campaign::options::JobsArgs;
use crate::search::goal::Goal;
use crate::search::load;
use crate::search::replay::stored_plan;
use crate::search::runner::Runner;
use crate::search::shrink::Original;
use crate::store;

/// The options of `bisect`.
#[derive(Debug, Clone, Args)]
pub(crate) struct BisectArgs {
    /// A plan file, such as shrunk.toml, or a run directory
    #[arg(value_name = "PLAN")]
    pub plan: PathBuf,
    /// A commit of this repository at which the plan passes
    #[arg(
        long,
        value_name = "COMMIT",
        required_unless_present = "binaries",
        requires = "build"
    )]
    pub good: Option<String>,
    /// A later commit at which it fails
    #[arg(long, value_name = "COMMIT", default_value = "HEAD")]
    pub bad: String,
    /// The shell command that builds the system; it runs in the root of a temporary clone
    #[arg(long, value_name = "COMMAND")]
    pub build: Option<String>,
    /// Path of the built node program, relative to the repository root [default: the plan's]
    #[arg(long, value_name = "FILE")]
    pub binary: Option<PathBuf>,
    /// Bisect these node programs instead of commits, oldest first
    #[arg(long, value_name = "FILE", num_args = 2.., conflicts_with_all = ["good", "bad", "build", "binary"])]
    pub binaries: Vec<PathBuf>,
    /// Number of runs used to measure a failure rate
    #[arg(long = "runs", visible_alias = "times", value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    pub times: u64,
    /// Count any invalid run as a reproduction, whatever its symptom
    #[arg(long)]
    pub any: bool,
    /// How many runs go side by side.
    #[command(flatten)]
    pub jobs: JobsArgs,
    /// Where build logs and failing runs are kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the result is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Bisects the versions, reports each run and prints the first bad version.
pub(crate) fn bisect(args: &BisectArgs) -> Result<Exit> {
    let plan = stored_plan(&args.plan)?;
    let source = match args.good.as_ref().zip(args.build.as_ref()) {
        Some((good, build)) => Source::Commits(Commits::between(good, &args.bad)?, build),
        None => Source::Binaries(&args.binaries),
    };
    let mut bench = Bench::new(
        plan,
        &args.plan,
        source,
        args.binary.as_deref(),
        &tell_moved,
    )?;
    if !args.any {
        // A folder may also be that of a valid run, or lack its history.
        let of_run = || Original::read(&args.plan, |_| Ok(())).ok()?.goal(false).0;
        bench.goal = Goal(of_run().or(bench.plan.reproduces.clone().map(|plan| plan.failure)));
    }
    let jobs = load::jobs(args.jobs.jobs, [&bench.plan])?;
    let folder = store::create_unique(&args.store.store, "bisect")?;
    let mut runner = Runner::new(&folder, jobs, &interrupt()?);
    inform(format_args!(
        "bisecting {} versions for {}; evidence: {}",
        bench.names.len(),
        bench.goal,
        folder.display()
    ));
    match bench.bisect(&mut runner, &folder, args.times, &tell)? {
        Some(found) => print_result(&found, &bench.names, args),
        None => Ok(undecided("the bisection was stopped")),
    }
}

fn tell(version: &str, event: Event<'_>) {
    match event {
        Event::Building => inform(format_args!("{version}: building")),
        Event::Ran(run) => inform(format_args!("{version}: {}", run.message())),
        Event::Skipped(why) => say(format_args!("{version}: skipped: {why}")),
    }
}

fn print_result(found: &Found, names: &[String], args: &BisectArgs) -> Result<Exit> {
    let ((good, before), (bad, after)) = match *found {
        Found::Between(good, bad) => (good, bad),
        Found::WrongEnd(at, rate) => {
            let (what, hint) = match at {
                0 => ("fails too", "start from an older version"),
                _ => ("does not fail", "more --runs, or `whitewater shrink`"),
            };
            let why = Error::failed(format!("{} {what}: {rate}", names[at]));
            return Ok(undecided(why.with_hint(hint)));
        }
        Found::UntestableEnd(at) => {
            return Err(Error::failed(format!(
                "{} cannot be tested, and the search needs both ends",
                names[at]
            )));
        }
    };
    let suspects = &names[good + 1..=bad];
    print(&match (args.output.json, suspects) {
        (true, _) => {
            json::to_text(
                &serde_json::json!({ "last_good": names[good], "first_bad": suspects, "before": before, "after": after }),
            ) + "\n"
        }
        (false, [only]) => format!("first bad: {only} ({before}, then {after})\n"),
        (false, _) => format!(
            "first bad: one of {} ({before}, then {after}); only the last could be tested\n",
            suspects.join(", ")
        ),
    });
    Ok(match suspects {
        [_] => Exit::Valid,
        _ => Exit::Undecided,
    })
}
