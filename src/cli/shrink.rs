//! `whitewater shrink`: a smaller plan for the same failure.

use std::path::Path;
use std::time::Instant;

use checkers::Verdict;

use super::args::ShrinkArgs;
use super::replay::ProgramArgs;
use super::run::listen;
use super::{fail, not_run, print, usage};
use crate::exit::Exit;
use crate::judge::parts::Early;
use crate::plan::Plan;
use crate::report::json;
use crate::report::progress::inform;
use crate::search::shrink::{self, Goal, Original};
use crate::search::signature::Signature;
use crate::search::trials::Trials;
use crate::store::{self, RunFolder};
use crate::terminal::one_line;
use crate::units::{amount, ms};

pub fn shrink(args: &ShrinkArgs, programs: &ProgramArgs) -> Result<Exit, Exit> {
    let start = Instant::now();
    let (mut original, signature) = read(&args.run)?;
    programs.apply(&mut original.plan, &args.run)?;
    let out = args
        .out
        .clone()
        .unwrap_or_else(|| args.run.join("shrunk.toml"));
    let jobs = crate::search::load::jobs(args.jobs.jobs, [&original.plan]).map_err(usage)?;
    let trials = Trials {
        store: &args.store.store,
        jobs,
        interrupt: &listen()?,
        keeps_evidence: false,
    };
    let mut bench = Bench {
        trials,
        goal: Goal::new(signature.clone(), args.any),
        start,
        overhead_ms: 0,
        error: None,
    };
    let save = |plan: &Plan, note: String| {
        let text = format!(
            "# {}\n# {note}\n{}",
            one_line(&signature.to_string()),
            plan.to_short_toml()
        );
        std::fs::write(&out, text)
            .map_err(|error| not_run(format!("failed to write {}: {error}", out.display())))
    };

    inform(format_args!("shrinking {signature}"));
    let shrunk = shrink::shrink(
        &original,
        &mut |plan| bench.run(plan, jobs, args.time / 4 * 3),
        &mut |plan, rate| {
            inform(format_args!(
                "{}: fails {rate}",
                changes(&original.plan, plan)
            ));
            // Saved at once, so that a kill loses one step.
            let _ = save(
                plan,
                format!("Shrinking did not end. This step failed {rate} runs."),
            );
        },
    );
    let Some(mut shrunk) = shrunk else {
        let why = bench.goal.why_not_reached();
        return Err(bench.error.unwrap_or_else(|| fail(Exit::Undecided, why)));
    };
    let rate = shrunk.confirm(args.times, &mut |plan, wanted| {
        bench.run(plan, wanted, args.time)
    });
    save(&shrunk.plan, format!("Fails {}.", rate.with_interval()))?;
    if !shrunk.is_complete {
        inform("not every step was tried (hint: a longer --time)");
    }
    print(&match args.output.json {
        true => {
            json::to_text(&serde_json::json!({
                "plan": out.to_string_lossy(), "signature": signature, "before": sizes(&original.plan), "after": sizes(&shrunk.plan),
                "rate": rate, "complete": shrunk.is_complete, "runs": bench.goal.all.runs, "elapsed_ms": ms(start.elapsed()),
            })) + "\n"
        }
        false => format!(
            "{}; fails {rate}: {}\n",
            changes(&original.plan, &shrunk.plan),
            out.display()
        ),
    });
    Ok(bench.error.unwrap_or_else(|| match rate.failed {
        0 => fail(
            Exit::Undecided,
            "the smaller plan failed during the search, but in no run after it",
        ),
        _ => Exit::Valid,
    }))
}

fn read(run: &Path) -> Result<(Original, Signature), Exit> {
    let plan = RunFolder::open(run)
        .and_then(|it| it.plan())
        .map_err(usage)?;
    let (history, judged) =
        crate::judge::judge_file(&store::history_in(run), &plan, Early::default())
            .map_err(usage)?;
    if judged.report.verdict != Verdict::Invalid {
        return Err(usage(format!(
            "{} is {}: only an invalid run can be shrunk",
            run.display(),
            judged.report.verdict
        )));
    }
    let signature = Signature::new(&plan, &history, &judged.report);
    Ok((Original::new(plan, &history, &judged.report), signature))
}

/// Tries plans while the time lasts.
struct Bench<'a> {
    trials: Trials<'a>,
    goal: Goal,
    start: Instant,
    /// The most that a run took beyond its plan's estimated length.
    overhead_ms: u64,
    error: Option<Exit>,
}

impl Bench<'_> {
    fn run(&mut self, plan: &Plan, wanted: u64, until_ms: u64) -> Option<Vec<bool>> {
        let end_ms = ms(self.start.elapsed()) + shrink::length_ms(plan) + self.overhead_ms;
        if end_ms > until_ms || self.trials.interrupt.asked() || self.error.is_some() {
            return None;
        }
        let runs = self
            .trials
            .batch(plan, wanted)
            .map_err(|error| self.error = Some(not_run(error)))
            .ok()?;
        // Later, a cluster that does not start only rules out its step.
        if self.goal.all.runs == 0
            && let Some(run) = runs
                .iter()
                .find(|run| run.exit() == Exit::NotRun && run.operations == 0)
        {
            self.error = Some(not_run(format!("the run could not be made: {}", run.why())));
            return None;
        }
        let failed = runs.iter().map(|run| {
            self.overhead_ms = self
                .overhead_ms
                .max(run.elapsed_ms.saturating_sub(shrink::length_ms(plan)));
            self.goal.count(run.signature.as_ref())
        });
        Some(failed.collect())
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
