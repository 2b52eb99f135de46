//! `whitewater campaign`: a series of runs within a time budget.

use super::args::CampaignArgs;
use super::exit::Exit;
use super::run::{fresh_seed, listen};
use super::{fail, print};
use crate::campaign::{self, Campaign, Course, Experiments, RUNS_UNLIMITED};
use crate::plan;
use crate::reports::json;
use crate::reports::progress::{Display, inform, say};
use crate::store;

/// Runs the campaign, reports each run and writes the summary.
pub fn campaign(args: &CampaignArgs) -> Exit {
    let planned = Experiments::or_fixed(&args.plan, args.run_time, fresh_seed(), args.fixed);
    let (plan, experiments) = match planned {
        Ok(planned) => planned,
        Err(error) => return fail(Exit::Usage, error),
    };
    if args.runs == 0 {
        return fail(Exit::Usage, "--runs is 0, expected at least 1");
    }
    let interrupt = match listen() {
        Ok(interrupt) => interrupt,
        Err(exit) => return exit,
    };
    let folder = match store::create_unique(&args.store.store, &format!("campaign-{}", plan.seed)) {
        Ok(folder) => folder,
        Err(error) => return fail(Exit::NotRun, error),
    };
    let junit = args
        .junit
        .clone()
        .unwrap_or_else(|| folder.join("junit.xml"));
    inform(format_args!(
        "campaign with seed {}: {} in {:.0} s",
        plan.seed,
        match args.runs {
            RUNS_UNLIMITED.. => "as many runs as fit".to_owned(),
            runs => format!("at most {runs} runs"),
        },
        args.total_time as f64 / 1e3
    ));
    let (summary, _) = campaign::run_course(
        &Campaign {
            plan: &plan,
            runs_max: args.runs,
            time_ms: args.total_time,
            folder: &folder,
            keep_all: args.keep_all,
        },
        Course {
            experiments,
            fail_fast: args.fail_fast,
        },
        &interrupt,
        &mut show(),
        &mut |so_far| {
            // Save after each run, so that a kill loses only the current one. Skip this for a pipe,
            // which can take only one document.
            if !junit.symlink_metadata().is_ok_and(|file| !file.is_file()) {
                campaign::write(so_far, &folder, &junit);
            }
            if let Some(run) = so_far.runs.last() {
                inform(format_args!("seed {}: {}", run.seed, run.message()));
            }
        },
    );
    let complaints = campaign::write(&summary, &folder, &junit);
    match args.output.json {
        true => print(&format!("{}\n", json::to_text(&summary))),
        false => {
            print(&campaign::render(&summary));
            print(&format!(
                "evidence: {}\njunit:    {}\n",
                folder.display(),
                junit.display()
            ));
        }
    }
    for complaint in &complaints {
        say(format_args!("whitewater: {complaint}"));
    }
    // A nightly job must not pass without its report.
    if complaints.is_empty() {
        summary.exit
    } else {
        summary.exit.worse(Exit::NotRun)
    }
}

/// Shows each run on a terminal as `run` does; elsewhere the line at each run's end is enough.
fn show() -> impl FnMut(&plan::Plan, &crate::controller::notice::Notice) {
    use std::io::IsTerminal;

    use crate::controller::notice::Notice;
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
