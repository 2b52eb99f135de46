//! `whitewater explain`: what a failure needs, by experiment.

mod stack;

use std::path::PathBuf;

use basics::{Error, Result};
use clap::Args;
use serde_json::json;

use super::replay::ProgramArgs;
use super::shrink::{not_reproduced, open, save_step};
use super::{interrupt, print, print_json};
use crate::exit::Exit;
use crate::options::{OutputArgs, StoreArgs};
use crate::plan::format::Plan;
use crate::report::diagnosis;
use crate::report::progress::inform;
use crate::search::campaign::options::JobsArgs;
use crate::search::explain::{self, Explanation, TIMES};
use crate::search::runner::Runner;
use crate::search::trials::Bench;
use crate::terminal::{hanging, one_line};
use crate::units::{amount, ms, time_ms};

/// The options of `explain`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ExplainArgs {
    /// The directory of an invalid run
    #[arg(value_name = "RUN-DIR")]
    run: PathBuf,
    /// Time budget
    #[arg(long, value_name = "TIME", value_parser = time_ms, default_value = "5m")]
    time: u64,
    /// Number of runs of the minimal plan and of each control experiment, if time allows
    #[arg(long = "runs", visible_alias = "times", value_name = "N", default_value_t = TIMES, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    times: u64,
    /// Count any invalid run as a reproduction, whatever its symptom
    #[arg(long)]
    any: bool,
    /// Use deterministic runs, which helps with rare failures and long timeouts [default: on if the
    /// original run was deterministic]
    #[arg(long)]
    deterministic: bool,
    /// Where to write the minimal plan [default: minimal.toml in the run directory]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    programs: ProgramArgs,
    #[command(flatten)]
    jobs: JobsArgs,
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    output: OutputArgs,
}

/// Makes the experiments, writes the minimal plan and prints what they showed.
pub(crate) fn explain(args: &ExplainArgs) -> Result<Exit> {
    let out = (args.out.clone()).unwrap_or_else(|| args.run.join("minimal.toml"));
    let (mut original, out) = open(&args.run, &args.programs, &out, &args.output)?;
    let (stored_plan, interrupt) = (original.plan.clone(), interrupt()?);
    if args.deterministic {
        original.plan.make_deterministic();
        original.plan.validate().map_err(Error::usage)?;
    }
    let goal = original.goal(args.any);
    let runner = Runner::of_plan(
        &original.plan,
        &args.store.store,
        args.jobs.jobs,
        &interrupt,
    )?;
    if let Some(diagnosis) = original.diagnosis.as_ref().filter(|_| !args.output.json) {
        print(&(diagnosis::text(diagnosis) + "\n"));
    }
    let begun = std::time::Instant::now();
    let taken = stack::take(args, stored_plan, &goal, &interrupt).unwrap_or_else(|why| {
        super::remark(format!("no stack: {why}"));
        None
    });
    taken
        .iter()
        .filter(|_| !args.output.json)
        .for_each(|taken| print(&taken.text()));
    inform(format_args!("explaining {goal}"));
    let mut bench = Bench::new(
        runner,
        goal.clone(),
        args.time - ms(begun.elapsed()).min(stack::budget_ms(args)),
    );
    let on_step = &mut |plan: &Plan, rate| save_step(&original, &goal, plan, rate, &out);
    let Some(explanation) = explain::explain(&original, &goal, &mut bench, args.times, on_step)
    else {
        return not_reproduced(bench);
    };
    let saved = out.write(&explanation.plan);
    let minimal_run = bench.keep_example(&args.run);
    if args.output.json {
        print_json(&json!({
            "diagnosis": original.diagnosis,
            "explanation": explanation,
            "stack": taken,
            "others": Vec::from_iter(bench.others.keys()),
            "plan": out.name().to_string_lossy(),
            "runs": bench.all.runs,
            "elapsed_ms": bench.elapsed_ms(),
        }));
    } else {
        let mut text = table(&explanation);
        text.extend(bench.others.iter().map(|(other, count)| {
            hanging(
                "",
                &one_line(&format!(
                    "{} failed in another way: {other}",
                    amount(*count, "run")
                )),
            )
        }));
        if let Some((story, folder)) = explanation.diagnosis.as_ref().zip(minimal_run) {
            let folder = one_line(&folder.to_string_lossy());
            text += &format!(
                "\nA run of the {}, in {folder}:\n{}",
                explanation.plan_title(),
                diagnosis::text(story)
            );
        }
        text += &format!(
            "\n{}plan: {}\n",
            hanging("", &one_line(&format!("{goal}: {}.", explanation.sentence))),
            one_line(&out.to_string())
        );
        print(&text);
    }
    saved.and(bench.error.take().map_or(Ok(Exit::Valid), Err))
}

fn table(explanation: &Explanation) -> String {
    let row = |failed: String, what: &str| hanging(&format!("{failed:>10}  "), &one_line(what));
    let mut text = row("failed".to_owned(), "experiment")
        + &row(
            explanation.rate.to_string(),
            &format!("the {}", explanation.plan_title()),
        );
    for tried in explanation
        .experiments
        .iter()
        .filter(|tried| tried.rate.runs + tried.inconclusive > 0)
    {
        let mut what = explanation.how(&tried.change);
        what.extend(
            (tried.inconclusive > 0)
                .then(|| format!(" ({} more inconclusive)", tried.inconclusive)),
        );
        text += &row(tried.rate.to_string(), &what);
    }
    text
}
