//! `whitewater bisect`: the first commit or binary at which a plan fails.

use basics::{Error, Result};

use super::args::BisectArgs;
use super::replay::tell_moved;
use super::{fail, interrupt, print};
use crate::exit::Exit;
use crate::report::json;
use crate::report::progress::{inform, say};
use crate::search::bisect::{Bench, Commits, Event, Found, Source};
use crate::search::load;
use crate::search::replay::stored_plan;
use crate::search::runner::Runner;
use crate::store;

/// Bisects the versions, reports each run and prints the first bad version.
pub fn bisect(args: &BisectArgs) -> Result<Exit> {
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
    let jobs = load::jobs(args.jobs.jobs, [&bench.plan])?;
    let folder = store::create_unique(&args.store.store, "bisect")?;
    let mut runner = Runner::new(&folder, jobs, &interrupt()?);
    inform(format_args!(
        "bisecting {} versions; evidence: {}",
        bench.names.len(),
        folder.display()
    ));
    match bench.bisect(&mut runner, &folder, args.times, &tell)? {
        Some(found) => print_result(&found, &bench.names, args),
        None => Ok(fail(Exit::Undecided, "the bisection was stopped")),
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
                _ => ("does not fail", "more --times, or `whitewater shrink`"),
            };
            let why = Error::failed(format!("{} {what}: {rate}", names[at]));
            return Ok(fail(Exit::Undecided, why.with_hint(hint)));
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
