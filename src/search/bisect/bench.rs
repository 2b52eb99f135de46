//! Builds and runs the versions of a bisection.

use std::path::{Path, PathBuf};

use basics::{Error, Result};

use super::commits::Commits;
use super::{Found, Tried, bisect};
use crate::plan::format::Plan;
use crate::plan::relocate::{self, Moved, Places};
use crate::search::goal::{Goal, Shown};
use crate::search::run_summary::RunSummary;
use crate::search::runner::Runner;
use crate::store::StoreError;

/// A version is skipped after this many undecided runs in a row.
const UNDECIDED_MAX: u64 = 5;

/// Where the versions come from.
pub(crate) enum Source<'a> {
    /// Commits, and the shell command that builds one.
    Commits(Commits, &'a str),
    /// Programs, oldest first.
    Binaries(&'a [PathBuf]),
}

/// What a bisection reports of a version.
pub(crate) enum Event<'a> {
    Building,
    Ran(&'a RunSummary),
    Skipped(Error),
}

/// Why a bisection ends without a result.
enum Halt {
    Stopped,
    Store(StoreError),
}

/// A plan, and the versions that it runs on.
pub(crate) struct Bench<'a> {
    pub plan: Plan,
    pub goal: Goal,
    /// The name of each version, oldest first.
    pub names: Vec<String>,
    source: Source<'a>,
    /// The version that the plan runs now.
    current: Option<usize>,
    undecided: u64,
}

impl<'a> Bench<'a> {
    /// Points the plan that was read from `path` at the programs of this machine. `binary` is the
    /// one that a build makes. `on_moved` gets each path that was replaced.
    pub(crate) fn new(
        mut plan: Plan,
        path: &Path,
        source: Source<'a>,
        binary: Option<&Path>,
        on_moved: &dyn Fn(&Moved),
    ) -> Result<Self> {
        let (commits, names, places) = match &source {
            // A copy in the run folder would be the same at every commit.
            Source::Commits(it, _) => (Some(it), it.names.clone(), Places::in_checkout(&it.root)),
            Source::Binaries(all) => {
                if let Some(missing) = all.iter().find(|it| !it.is_file()) {
                    let missing = missing.display();
                    return Err(Error::usage(format!("--binaries: {missing} is not a file")));
                }
                let names = all.iter().map(|it| it.display().to_string());
                (None, names.collect(), Places::around(path))
            }
        };
        // The program under search is replaced or built anew, so it may be missing.
        let searched = plan.system.newest_binary().take_if(|path| {
            binary.is_some() || commits.is_none_or(|it| path.starts_with(&it.root))
        });
        let moved = relocate::find(&mut plan, &places).map_err(Error::usage)?;
        moved.iter().for_each(on_moved);
        if searched.is_some() {
            *plan.system.newest_binary() = searched;
        }
        if let Some(commits) = commits {
            commits.redirect(&mut plan, binary)?;
        }
        Ok(Bench {
            plan,
            goal: Goal::default(),
            names,
            source,
            current: None,
            undecided: 0,
        })
    }

    /// Bisects the versions. Returns `None` if the user stopped it. Build logs go to `logs`.
    pub(crate) fn bisect(
        &mut self,
        runner: &mut Runner,
        logs: &Path,
        times: u64,
        tell: &dyn Fn(&str, Event<'_>),
    ) -> Result<Option<Found>> {
        // Each build makes another run of a deterministic plan's seed, so one seed says little.
        let step = u64::from(self.plan.deterministic.is_some());
        let mut seeds = (0..).map(|it| it * step);
        let found = bisect(self.names.len(), times, |version, wanted| {
            if runner.is_stopped() {
                return Err(Halt::Stopped);
            }
            let name = self.names[version].clone();
            let tell = &|event: Event<'_>| tell(&name, event);
            if let Err(why) = self.switch_to(version, logs, tell) {
                tell(Event::Skipped(why));
                return Ok(Tried::Untestable);
            }
            // The bisection decides anew after each round.
            let plans = (0..wanted.min(runner.jobs))
                .zip(&mut seeds)
                .map(|(_, added)| Plan {
                    seed: self.plan.seed.wrapping_add(added),
                    ..self.plan.clone()
                });
            let mut runs = Vec::new();
            (runner.each_summary(plans, |run| runs.push(run))).map_err(Halt::Store)?;
            Ok(self.count(&runs, tell))
        });
        match found {
            Ok(found) => Ok(Some(found)),
            Err(Halt::Stopped) => Ok(None),
            Err(Halt::Store(error)) => Err(error.into()),
        }
    }

    fn switch_to(&mut self, version: usize, logs: &Path, tell: &dyn Fn(Event<'_>)) -> Result<()> {
        if self.current.replace(version) == Some(version) {
            return Ok(());
        }
        self.undecided = 0;
        match &self.source {
            Source::Commits(commits, command) => {
                tell(Event::Building);
                commits.build(&self.names[version], command, logs)
            }
            Source::Binaries(all) => {
                let binary = std::path::absolute(&all[version]).map_err(Error::failed)?;
                *self.plan.system.newest_binary() = Some(binary);
                Ok(())
            }
        }
    }

    fn count(&mut self, runs: &[RunSummary], tell: &dyn Fn(Event<'_>)) -> Tried {
        let mut decided = Vec::new();
        for run in runs {
            tell(Event::Ran(run));
            let shown = self.goal.shown_by(run);
            if !matches!(shown, Shown::Pass | Shown::Failure(_)) {
                self.undecided += 1;
            } else {
                self.undecided = 0;
                decided.push(shown != Shown::Pass);
            }
        }
        if decided.is_empty() && self.undecided >= UNDECIDED_MAX {
            tell(Event::Skipped(Error::failed(
                "its runs stay undecided, or fail in another way",
            )));
            return Tried::Untestable;
        }
        Tried::Runs(decided)
    }
}
