//! `whitewater shrink`: a smaller plan for the same failure.

use std::time::Instant;

use basics::Result;

use super::args::ShrinkArgs;
use super::replay::ProgramArgs;
use super::{fail, interrupt, print};
use crate::exit::Exit;
use crate::plan::Plan;
use crate::report::json;
use crate::report::progress::inform;
use crate::search::load;
use crate::search::runner::Runner;
use crate::search::shrink::{self, Bench};
use crate::units::{amount, ms};

/// Shrinks the run's plan, reports each step and prints the result.
pub fn shrink(args: &ShrinkArgs, programs: &ProgramArgs) -> Result<Exit> {
    let start = Instant::now();
    let (mut original, goal) = shrink::read(&args.run, args.any)?;
    programs.apply(&mut original.plan, &args.run)?;
    let out = (args.out.clone()).unwrap_or_else(|| args.run.join("shrunk.toml"));
    let jobs = load::jobs(args.jobs.jobs, [&original.plan])?;
    let runner = Runner::new(&args.store.store, jobs, &interrupt()?);
    inform(format_args!("shrinking {}", goal.signature));
    let mut bench = Bench::new(runner, goal, start, &out);
    let shrunk = bench.shrink(&original, args.time, args.times, &mut |plan, rate| {
        inform(format_args!(
            "{}: fails {rate}",
            changes(&original.plan, plan)
        ));
    })?;
    let Some(shrunk) = shrunk else {
        return Ok(fail(Exit::Undecided, bench.goal.why_not_reached()));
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
        (None, 0) => Ok(fail(
            Exit::Undecided,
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
