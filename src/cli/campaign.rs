//! `whitewater campaign`: a series of runs within a time budget.

use std::io::IsTerminal;

use basics::Result;

use super::run::fresh_seed;
use super::{interrupt, print, summary};
use crate::exit::Exit;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::report::progress::{Display, Outline, inform, say};
use crate::search::campaign::options::CampaignArgs;
use crate::search::campaign::{RUNS_UNLIMITED, Summary};
use crate::search::nightly::{Ended, Event, Nightly};
use crate::units::amount;

/// Runs the campaign, reports each run and writes the summary. `typed` holds the options as words.
pub(crate) fn campaign(args: &CampaignArgs, typed: &[String]) -> Result<Exit> {
    let mut nightly = Nightly::plan(args, typed, fresh_seed())?;
    if let Some(job) = nightly.job()? {
        print(&job);
        return Ok(Exit::Valid);
    }
    let (args, mut display) = (nightly.args().clone(), None);
    let tell = &mut |event: Event<'_>| tell(event, &args, &mut display);
    let wanted = nightly.empty_summary(tell)?;
    let Ended {
        summary,
        folder,
        reports,
    } = nightly.run(wanted, &interrupt()?, tell)?;
    let exit = summary::publish(
        &summary,
        &folder.path,
        &reports,
        &args.results,
        &args.output,
    );
    if !summary.unfinished {
        folder.release();
    }
    Ok(exit)
}

fn tell(event: Event<'_>, args: &CampaignArgs, display: &mut Option<Display>) {
    match event {
        Event::Undivided(shard) => inform(format_args!(
            "job {shard} of an array makes all runs (hint: --shards {} divides them)",
            shard.count
        )),
        Event::Resumed(folder, earlier) => say(format_args!(
            "resuming {} after {} (--fresh starts from scratch)",
            folder.display(),
            amount(earlier.runs.len() as u64, "run")
        )),
        Event::NotResumed(folder) => say(format_args!(
            "starting anew, since the system may have changed after {} was stopped (hint: if it has not, pass --resume)",
            folder.display()
        )),
        Event::Began(summary, jobs) => announce(summary, jobs, args),
        Event::Studying(what) => inform(what),
        Event::Pruned(line) => say(line),
        Event::Notice(plan, notice) => show(plan, notice, display),
        Event::Ran(summary) => {
            if let Some(run) = summary.runs.last() {
                let cell = match summary.cells.len() {
                    2.. => format!("{}, ", run.cell),
                    _ => String::new(),
                };
                inform(format_args!("{cell}seed {}: {}", run.seed, run.message()));
            }
        }
    }
}

fn announce(summary: &Summary, jobs: Option<u64>, args: &CampaignArgs) {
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
        jobs.map_or("as many as the machine can run".to_owned(), |it| it
            .to_string())
    ));
}

/// Shows each run on a terminal as `run` does; elsewhere the line at each run's end is enough.
fn show(plan: &Plan, notice: &Notice, display: &mut Option<Display>) {
    if !std::io::stderr().is_terminal() {
        return;
    }
    let shown = display.get_or_insert_with(|| Display::of(Outline::of(plan)));
    if let Notice::Progress(_) = notice {
        shown.show(notice);
    }
    if let Notice::Finished { .. } | Notice::Failed(_) = notice {
        shown.finish();
        *display = None;
    }
}
