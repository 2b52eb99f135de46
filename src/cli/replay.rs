//! `whitewater replay`: runs a stored plan again without regenerating any of it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use basics::{Error, Result};
use clap::Args;
use serde_json::json;

use super::args::ReplayArgs;
use super::{complain, interrupt, print_json, print_verdict, remark, run};
use crate::exit::Exit;
use crate::plan::Plan;
use crate::plan::relocate::{self, Moved, Places};
use crate::report::progress::inform;
use crate::search::load;
use crate::search::replay::{Replays, stored_plan};
use crate::search::run_summary::RunSummary;
use crate::search::runner::Runner;
use crate::terminal::one_line;

// Apart from `ReplayArgs`, which programs may build field by field.
#[derive(Debug, Args)]
pub struct ProgramArgs {
    /// The node program on this machine; VERSION=FILE for each version to replace [default: the
    /// plan's, or else found as docs/failures.md says]
    #[arg(long, value_name = "[VERSION=]FILE")]
    binary: Vec<PathBuf>,
    /// The folder of the system's definition on this machine, which {here} stands for
    #[arg(long, value_name = "DIR", display_order = 0)]
    here: Option<PathBuf>,
}

impl ProgramArgs {
    pub fn options() -> Vec<clap::Arg> {
        let command = Self::augment_args(clap::Command::new("programs"));
        command.get_arguments().cloned().collect()
    }

    /// Points the plan that was read from `source` at the programs of this machine.
    pub fn apply(&self, plan: &mut Plan, source: &Path) -> Result<()> {
        relocate::choose(&mut plan.system, &self.binary).map_err(Error::usage)?;
        let places = Places {
            here: self.here.as_deref(),
            ..Places::around(source)
        };
        let moved = relocate::find(&mut plan.system, &places).map_err(Error::usage)?;
        moved.iter().for_each(tell_moved);
        plan.validate().map_err(Error::usage)
    }
}

/// Says that a path was replaced: another program may behave differently.
pub fn tell_moved(moved: &Moved) {
    remark(moved.to_string());
}

/// Replays the run in a new folder, once or `--times` times.
pub fn replay(args: &ReplayArgs, programs: &ProgramArgs) -> Result<Exit> {
    let mut plan = stored_plan(&args.run)?;
    programs.apply(&mut plan, &args.run)?;
    let Some(times) = args.times else {
        return Ok(run::make_each([Ok(plan)], &args.store.store, &args.output));
    };
    let jobs = load::jobs(args.jobs.jobs, [&plan])?;
    let mut runner = Runner::new(&args.store.store, jobs, &interrupt()?);
    let mut replays = Replays::default();
    let made = replays.make(&mut runner, &plan, times, &mut |number, run| {
        inform(format_args!("{number}/{times}: {}", run.message()));
    });
    print_result(&replays, args);
    Ok(replays
        .exit()
        .worse(made.map_or_else(complain, |()| Exit::Valid)))
}

fn print_result(replays: &Replays, args: &ReplayArgs) {
    let (runs, rate) = (&replays.runs, replays.rate());
    if args.output.json {
        return print_json(&json!({ "rate": rate, "interval": rate.interval(), "runs": runs }));
    }
    let mut groups: BTreeMap<String, Vec<&RunSummary>> = BTreeMap::new();
    for run in runs.iter().filter(|run| !run.is_valid()) {
        groups
            .entry(
                run.signature
                    .as_ref()
                    .map_or_else(|| format!("undecided: {}", run.why()), ToString::to_string),
            )
            .or_default()
            .push(run);
    }
    let mut text = format!("invalid {}\n", rate.with_interval());
    for (what, runs) in groups {
        text += &format!(
            "{:>4}  {}  {}\n",
            runs.len(),
            one_line(&what),
            runs[0].folder.clone().unwrap_or_default().display()
        );
    }
    print_verdict(&text);
}
