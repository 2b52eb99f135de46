//! `whitewater campaign`: a series of runs within a time budget.

use std::collections::BTreeSet;

use super::args::CampaignArgs;
use super::run::{fresh_seed, listen};
use super::{not_run, print, summary, usage};
use crate::exit::Exit;
use crate::plan;
use crate::report::progress::{Display, inform, say};
use crate::search::campaign::file::{self, Request};
use crate::search::campaign::folders::{Folder, Retention};
use crate::search::campaign::report::{preview, save, withdraw};
use crate::search::campaign::{
    Cell, Progress, RUNS_UNLIMITED, Rules, Runner, Shard, Summary, jobs,
};
use crate::units::amount;

/// Runs the campaign, reports each run and writes the summary. `typed` holds the options as words.
pub fn campaign(args: &CampaignArgs, typed: &[String]) -> Result<Exit, Exit> {
    // The campaign that --fresh began is resumed without it.
    let (is_fresh, typed) = (
        args.fresh,
        Vec::from_iter(typed.iter().filter(|it| *it != "--fresh").cloned()),
    );
    withdraw_reports(args);
    let requests = file::requests(args, &typed).map_err(usage)?;
    let args = &requests[0].args;
    // The file may name others.
    withdraw_reports(args);
    let mut cells = plan_cells(&requests, fresh_seed())?;
    if let Some(engine) = args.spread.emit {
        print(&jobs::emit(engine, args, &typed, &cells).map_err(usage)?);
        return Ok(Exit::Valid);
    }
    let (store, wanted) = (&args.store.store, begin(args, &cells)?);
    let interrupt = listen()?;
    let (folder, summary) =
        match Folder::resume(store, &wanted).filter(|_| !is_fresh && !args.fresh) {
            Some((folder, mut earlier)) => {
                say(format_args!(
                    "resuming {} after {} (--fresh starts anew)",
                    folder.path.display(),
                    amount(earlier.runs.len() as u64, "run")
                ));
                cells = plan_cells(&requests, earlier.seed)?;
                earlier.conclude();
                (folder, earlier)
            }
            None => (Folder::create(store, wanted.seed).map_err(not_run)?, wanted),
        };
    let junit = args
        .junit
        .clone()
        .unwrap_or_else(|| folder.path.join("junit.xml"));
    let mut summary = run(args, cells, summary, &folder, &junit, &interrupt);
    summary.allow_untried(args.results.untried);
    let exit = summary::publish(&summary, &folder.path, &junit, &args.results, &args.output);
    if !summary.unfinished {
        folder.release();
    }
    Ok(exit)
}

fn withdraw_reports(args: &CampaignArgs) {
    if args.spread.emit.is_none() {
        withdraw(args.junit.as_deref(), args.results.summary.as_deref());
    }
}

fn plan_cells(requests: &[Request], seed: u64) -> Result<Vec<Cell>, Exit> {
    let mut cells: Vec<Cell> = requests
        .iter()
        .map(|it| it.cell(seed))
        .collect::<Result<_, _>>()
        .map_err(usage)?;
    let mut names = BTreeSet::new();
    for (number, cell) in (1..).zip(&mut cells) {
        // E.g. two definition files that give their systems one name.
        if !names.insert(cell.summary.name.clone()) {
            cell.summary.name += &format!(" #{number}");
        }
    }
    Ok(cells)
}

/// Returns the summary of the campaign before its first run.
fn begin(args: &CampaignArgs, cells: &[Cell]) -> Result<Summary, Exit> {
    let mut summary = Summary::new(
        cells[0].plan.seed,
        args.runs,
        cells.iter().map(|it| it.summary.clone()).collect(),
    );
    summary.shard = shard(args).map_err(usage)?.filter(|it| it.count > 1);
    summary.jobs = crate::search::load::jobs(args.jobs.jobs, cells.iter().map(|it| &it.plan))
        .map_err(usage)?;
    let shards = summary.shard.map_or(1, |it| it.count);
    jobs::validate_runs(args.runs, shards).map_err(usage)?;
    summary::judge(&mut summary, &args.results)?;
    Ok(summary)
}

fn shard(args: &CampaignArgs) -> Result<Option<Shard>, String> {
    if args.spread.shard.is_some() {
        return Ok(args.spread.shard);
    }
    let variable = |name: &str| std::env::var(name).ok().filter(|it| !it.is_empty());
    let found = Shard::from_variables(args.spread.shards, variable);
    if args.file.is_some() || args.spread.shards.is_some() || variable("WHITEWATER_SHARD").is_some()
    {
        return found;
    }
    // The jobs of a matrix may each run a campaign of their own, which must not lose runs.
    if let Ok(Some(shard)) = found {
        inform(format_args!(
            "job {shard} of an array makes all runs (hint: --shards {} divides them)",
            shard.count
        ));
    }
    Ok(None)
}

fn run(
    args: &CampaignArgs,
    cells: Vec<Cell>,
    mut summary: Summary,
    folder: &Folder,
    junit: &std::path::Path,
    interrupt: &crate::interrupt::Interrupt,
) -> Summary {
    let runs = match args.runs {
        RUNS_UNLIMITED.. => "as many runs as fit".to_owned(),
        runs => format!("at most {runs} runs"),
    };
    let shard = summary
        .shard
        .map(|it| format!(", shard {it}"))
        .unwrap_or_default();
    inform(format_args!(
        "campaign with seed {}{shard}: {runs} in {:.0} s, {} at a time",
        summary.seed,
        args.total_time as f64 / 1e3,
        summary.jobs
    ));
    let retention = Retention {
        age: args.retention.keep,
        bytes: args.retention.keep_size,
    };
    let prune = |summary: &mut Summary| {
        retention
            .apply(&args.store.store, summary)
            .iter()
            .for_each(say)
    };
    // Saved after each run, so that a kill loses only the runs under way.
    let checkpoint = |summary: &Summary| {
        save(summary, &folder.path);
        preview(summary, Some(junit), args.results.summary.as_deref());
    };
    prune(&mut summary);
    checkpoint(&summary);
    let rules = Rules {
        time_ms: args.total_time,
        fail_fast: args.fail_fast,
        keep_all: args.keep_all,
        replays: args.replays,
    };
    let (mut show, is_alone) = (show(), summary.jobs == 1);
    let on_progress = &mut |progress: Progress<'_>| match progress {
        Progress::Notice(plan, notice) if is_alone => show(plan, notice),
        Progress::Notice(..) => {}
        Progress::Replayed(summary) => checkpoint(summary),
        Progress::Ran(summary) => {
            if summary.runs.last().is_some_and(|run| run.folder.is_some()) {
                prune(summary);
            }
            checkpoint(summary);
            if let Some(run) = summary.runs.last() {
                let cell = if summary.cells.len() > 1 {
                    format!("{}, ", run.cell)
                } else {
                    String::new()
                };
                inform(format_args!("{cell}seed {}: {}", run.seed, run.message()));
            }
        }
    };
    Runner::new(cells, rules, &folder.path, summary)
        .run(interrupt, on_progress)
        .0
}

/// Shows each run on a terminal as `run` does; elsewhere the line at each run's end is enough.
fn show() -> impl FnMut(&plan::Plan, &crate::notice::Notice) {
    use std::io::IsTerminal;

    use crate::notice::Notice;
    let terminal = std::io::stderr().is_terminal();
    let mut display: Option<Display> = None;
    move |plan, notice| {
        if !terminal {
            return;
        }
        let shown = display.get_or_insert_with(|| Display::new(plan.duration_ms));
        if let Notice::Progress(_) = notice {
            shown.show(notice);
        }
        if let Notice::Finished { .. } | Notice::Failed(_) = notice {
            shown.finish();
            display = None;
        }
    }
}
