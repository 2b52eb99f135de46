//! `whitewater replay`: runs a stored plan again without regenerating any of it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use checkers::Verdict;
use clap::Args;

use super::args::ReplayArgs;
use super::{not_run, print, print_verdict, run, usage};
use crate::exit::Exit;
use crate::plan::Plan;
use crate::plan::relocate::{self, Places};
use crate::report::json;
use crate::report::progress::{inform, say};
use crate::search::campaign::RunSummary;
use crate::search::rate::Rate;
use crate::search::trials::Trials;
use crate::store::RunFolder;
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
    pub fn apply(&self, plan: &mut Plan, source: &Path) -> Result<(), Exit> {
        relocate::choose(&mut plan.system, &self.binary).map_err(usage)?;
        let places = Places {
            here: self.here.as_deref(),
            ..Places::around(source)
        };
        find_programs(plan, &places)?;
        plan.validate().map_err(usage)
    }
}

/// Replaces the paths that this machine lacks, and says so: another program may behave differently.
pub fn find_programs(plan: &mut Plan, places: &Places<'_>) -> Result<(), Exit> {
    for moved in relocate::find(&mut plan.system, places).map_err(usage)? {
        say(format_args!("whitewater: {moved}"));
    }
    Ok(())
}

/// Replays the run in a new folder, once or `--times` times.
pub fn replay(args: &ReplayArgs, programs: &ProgramArgs) -> Result<Exit, Exit> {
    let mut plan = stored_plan(&args.run)?;
    programs.apply(&mut plan, &args.run)?;
    let Some(times) = args.times else {
        return Ok(run::make_each([Ok(plan)], &args.store.store, &args.output));
    };
    let jobs = crate::search::load::jobs(args.jobs.jobs, [&plan]).map_err(usage)?;
    let trials = Trials {
        store: &args.store.store,
        jobs,
        interrupt: &run::listen()?,
        keeps_evidence: true,
    };
    let (mut runs, mut exit) = (Vec::new(), Exit::Valid);
    while (runs.len() as u64) < times && !trials.interrupt.asked() && exit == Exit::Valid {
        match trials.batch(&plan, times - runs.len() as u64) {
            Ok(made) => {
                for run in made {
                    inform(format_args!(
                        "{}/{times}: {}",
                        runs.len() + 1,
                        run.message()
                    ));
                    runs.push(run);
                }
            }
            Err(error) => exit = not_run(error),
        }
    }
    print_result(&runs, args);
    if trials.interrupt.asked() && (runs.len() as u64) < times {
        exit = not_run("stopped before all runs were made");
    }
    Ok(runs
        .iter()
        .map(RunSummary::exit)
        .reduce(Exit::worse)
        .unwrap_or(Exit::Undecided)
        .worse(exit))
}

/// Reads a plan file, or the plan of a run folder.
pub fn stored_plan(path: &Path) -> Result<Plan, Exit> {
    match path.is_file() {
        true => Plan::read(path).map_err(usage),
        false => RunFolder::open(path)
            .and_then(|folder| folder.plan())
            .map_err(usage),
    }
}

fn print_result(runs: &[RunSummary], args: &ReplayArgs) {
    let mut rate = Rate::default();
    // A run that could not be made says nothing about the rate.
    runs.iter()
        .filter(|run| run.exit() != Exit::NotRun)
        .for_each(|run| rate.add(run.verdict == Verdict::Invalid));
    if args.output.json {
        return print(
            &(json::to_text(
                &serde_json::json!({ "rate": rate, "interval": rate.interval(), "runs": runs }),
            ) + "\n"),
        );
    }
    let mut groups: BTreeMap<String, Vec<&RunSummary>> = BTreeMap::new();
    for run in runs.iter().filter(|run| run.verdict != Verdict::Valid) {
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
