//! `whitewater run` and `whitewater maelstrom`: execute runs and print their verdicts.

use basics::{Error, Result};

use super::{interrupt, print_json, print_verdict, remark};
use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::judge::checks::needs_real_time;
use crate::judge::outcome::Outcome;
use crate::options::OutputArgs;
use crate::plan;
use crate::plan::for_maelstrom::make::{plan_of, remarks};
use crate::plan::for_maelstrom::options::MaelstromArgs;
use crate::plan::format::Plan;
use crate::plan::options::RunArgs;
use crate::report::command_on;
use crate::report::json::Document;
use crate::report::progress::{Display, Outline, extent, inform};
use crate::search::images::{self, Imaged};
use crate::store::StoreError;
use crate::units::amount;

/// Executes the requested runs.
pub(crate) fn run(args: &RunArgs) -> Result<Exit> {
    let mut first = Plan::make(&args.plan, args.time, fresh_seed())?;
    super::secrets::find(&mut first)?;
    let plans = (0..args.test_count).map(|number| match number {
        0 => Ok(first.clone()),
        _ => first.reseed(first.seed.wrapping_add(number)),
    });
    make_each(plans, &args.store.store, &args.output)
}

/// Executes the requested runs of a program that was written for Maelstrom.
pub(crate) fn maelstrom(args: &MaelstromArgs) -> Result<Exit> {
    remarks(args).into_iter().for_each(remark);
    let fresh_seed = fresh_seed();
    let plans = (0..args.test_count).map(|number| {
        let mut plan = plan_of(args, fresh_seed, number)?;
        if args.deterministic {
            plan.make_deterministic();
        }
        Ok(plan)
    });
    make_each(plans, &args.store.store, &args.output)
}

/// Runs each plan, stopping at the first run that is not valid.
pub(crate) fn make_each(
    plans: impl IntoIterator<Item = Result<Plan, plan::PlanError>>,
    store: &std::path::Path,
    output: &OutputArgs,
) -> Result<Exit> {
    let interrupt = interrupt()?;
    let (mut plans, mut earlier_runs) = (plans.into_iter().peekable(), Vec::new());
    while let Some(plan) = plans.next() {
        let outcome = make(&plan?, store, &interrupt)?;
        let is_last = outcome.exit() != Exit::Valid || interrupt.asked() || plans.peek().is_none();
        if output.json {
            let last = Document::of_run(&outcome);
            match is_last {
                true => print_json(&Series {
                    last,
                    earlier_runs: &earlier_runs,
                }),
                false => earlier_runs.push(serde_json::json!(last)),
            }
        }
        tell(&outcome, output);
        if is_last {
            if outcome.exit() == Exit::Valid && plans.peek().is_some() {
                return Err(Error::failed("stopped before all runs were made"));
            }
            return Ok(outcome.exit());
        }
    }
    Ok(Exit::Valid)
}

/// The one document of several runs. The last run decides the exit code, so its verdict is on top.
#[derive(serde::Serialize)]
struct Series<'a> {
    #[serde(flatten)]
    last: Document<'a>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    earlier_runs: &'a [serde_json::Value],
}

/// Runs a plan and shows its progress.
fn make(
    plan: &Plan,
    store: &std::path::Path,
    interrupt: &Interrupt,
) -> Result<Outcome, StoreError> {
    announce(plan);
    let mut display = Display::of(Outline::of(plan));
    let watch = &mut |notice: &_| display.show(notice);
    let imaged = images::run(plan, &Default::default(), store, interrupt, watch);
    display.finish();
    imaged.map(Imaged::worst)
}

/// Returns a new seed that is short enough to type. Any value works, since it is printed and
/// stored.
pub(crate) fn fresh_seed() -> u64 {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    let nanos = now.map_or(0, |since| since.as_nanos() as u64);
    seeds::Stream::new(nanos, seeds::Purpose::Campaign, 0).below(1_000_000_000)
}

fn announce(plan: &Plan) {
    let kinds: Vec<&str> = plan.faults.kinds.keys().map(|kind| kind.name()).collect();
    let faults = if kinds.is_empty() {
        "no faults".to_owned()
    } else if !plan.scenes().is_empty() {
        amount(plan.scenes().len() as u64, "scenario")
    } else {
        kinds.join(", ")
    };
    let bugs = match &plan.system.bugs[..] {
        [] => String::new(),
        bugs => format!(" with {}", bugs.join(", ")),
    };
    let clients = amount(plan.workload.clients, "client");
    let load = match (&plan.tests, plan.has_only_tests()) {
        (None, _) => format!("{clients}, workload {}", plan.workload.name),
        (_, false) => format!("your tests, {clients}, workload {}", plan.workload.name),
        (_, true) => "your tests".to_owned(),
    };
    inform(format_args!(
        "{} of {}{bugs}, {load}, {}, {:.1} s, seed {}",
        amount(plan.system.nodes.len() as u64, "node"),
        plan.system.name,
        faults,
        plan.duration_ms as f64 / 1e3,
        plan.seed
    ));
}

/// Prints what is meant for people.
fn tell(outcome: &Outcome, output: &OutputArgs) {
    if !output.json
        && let Some(text) = outcome.text_within(extent())
    {
        print_verdict(&text);
        if outcome.exit() == Exit::Violation {
            inform(format_args!(
                "to find its cause: {}",
                command_on("explain", &outcome.folder.path().to_string_lossy())
            ));
            let is_measured = (outcome.judged.iter()).any(|(_, it)| needs_real_time(&it.report));
            if let Some(options) = outcome.plan.debugger_options().filter(|_| !is_measured) {
                inform(format_args!(
                    "to debug it: {} {options}",
                    outcome.replay_command()
                ));
            }
        }
    }
    for complaint in &outcome.complaints {
        remark(complaint.clone());
    }
    // The text's headline has the failure, unless a violation takes its place.
    let is_stated = !output.json && outcome.judged.is_some() && outcome.exit() != Exit::Violation;
    if let Some(failure) = outcome.why_not_made().filter(|_| !is_stated) {
        let what = if outcome.judged.is_some() {
            "stopped early"
        } else {
            "could not be made"
        };
        remark(format!("the run {what}: {failure}"));
        remark(format!("its directory is {}", outcome.shown_path()));
    }
}
