//! A campaign as a job runs it: planned from options, kept in a store, and resumed after a kill.

mod jobs;
pub(crate) mod reports;

use std::collections::BTreeSet;
use std::path::Path;

use basics::{Error, Result};

use super::campaign::file::{self, Request};
use super::campaign::folders::{Folder, Retention};
use super::campaign::options::CampaignArgs;
use super::campaign::{Campaign, Cell, Progress, Rules, Shard, Summary, killed};
use super::{load, merge};
use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::report::campaign::save;
use crate::search::campaign::options::SummaryArgs;
use crate::search::merge::objects;
use crate::store::output::Outputs;
use reports::Reports;

/// What a nightly campaign reports as it goes.
pub(crate) enum Event<'a> {
    /// This job is one of an array, but was not asked to divide the runs.
    Undivided(Shard),
    /// The campaign in this folder goes on, after the runs of its summary.
    Resumed(&'a Path, &'a Summary),
    /// The campaign in this folder is unfinished, but may have tested another build.
    NotResumed(&'a Path),
    /// The campaign begins, with a number of runs side by side or with as many as have room.
    Began(&'a Summary, Option<u64>),
    /// The limits of the store made something go.
    Pruned(&'a str),
    /// A notice of the only run under way.
    Notice(&'a Plan, &'a Notice),
    /// Experiments on a problem begin.
    Studying(&'a str),
    /// The last run of the summary has ended.
    Ran(&'a Summary),
}

/// A campaign that was asked for.
pub(crate) struct Nightly {
    requests: Vec<Request>,
    cells: Vec<Cell>,
    typed: Vec<String>,
    is_fresh: bool,
    is_asked_to_resume: bool,
}

/// A campaign that has ended. Its folder is still locked.
pub(crate) struct Ended {
    pub summary: Summary,
    pub folder: Folder,
    pub reports: Reports,
}

impl Nightly {
    /// Plans the cells. `typed` holds the options as words. `fresh_seed` applies unless they give one.
    pub(crate) fn plan(args: &CampaignArgs, typed: &[String], fresh_seed: u64) -> Result<Self> {
        // These say which campaign to make, and are no part of it.
        let mut typed = typed.to_vec();
        typed.retain(|word| word != "--fresh" && word != "--resume");
        withdraw_reports(args);
        let requests = file::requests(args, &typed).map_err(Error::usage)?;
        // The file may name others.
        withdraw_reports(&requests[0].args);
        let cells = plan_cells(&requests, fresh_seed)?;
        claim_reports(&requests, &cells)?;
        Ok(Nightly {
            cells,
            is_fresh: args.fresh || requests[0].args.fresh,
            is_asked_to_resume: args.resume || requests[0].args.resume,
            requests,
            typed,
        })
    }

    /// Returns the options that all cells share, with those of the file.
    pub(crate) fn args(&self) -> &CampaignArgs {
        &self.requests[0].args
    }

    /// Returns the job that `--emit` asks for.
    pub(crate) fn job(&self) -> Result<Option<String>> {
        let emit = |engine| jobs::emit(engine, self.args(), &self.typed, &self.cells);
        self.args().spread.emit.map(emit).transpose()
    }

    /// Returns the summary of the campaign before its first run.
    pub(crate) fn empty_summary(&self, tell: &mut dyn FnMut(Event<'_>)) -> Result<Summary> {
        let (args, cells) = (self.args(), &self.cells);
        let mut summary = Summary::new(
            cells[0].plan.seed,
            args.runs,
            cells.iter().map(|it| it.summary.clone()).collect(),
        );
        summary.executable = executable();
        summary.shard = shard(args, tell)?.filter(|it| it.count > 1);
        summary.jobs = load::jobs(args.jobs.jobs, cells.iter().map(|it| &it.plan))?;
        jobs::validate_runs(args.runs, summary.shard.map_or(1, |it| it.count))?;
        judge(&mut summary, &args.results)?;
        Ok(summary)
    }

    /// Runs the `wanted` campaign, or resumes it if the store has it unfinished for the same system.
    pub(crate) fn run(
        &mut self,
        wanted: Summary,
        interrupt: &Interrupt,
        tell: &mut dyn FnMut(Event<'_>),
    ) -> Result<Ended> {
        for cell in &self.cells {
            cell.plan.system.clone().find_secrets(&|_| None)?;
        }
        let (folder, mut summary) = self.open(wanted, tell)?;
        let plans = self.cells.iter().map(|it| &it.plan);
        let is_paced = self.args().jobs.jobs.is_none() && load::can_pace(plans);
        let jobs = (!is_paced).then_some(summary.jobs);
        summary.jobs = jobs.unwrap_or(1);
        summary.explain_percent = if self.args().fail_fast {
            0
        } else {
            self.args().explain.ceil() as u64
        };
        tell(Event::Began(&summary, jobs));
        let (cells, args) = (std::mem::take(&mut self.cells), self.args());
        let (junit, page) = (args.junit.as_deref(), args.results.summary.as_deref());
        let reports = Reports::beside(&folder.path, junit, page)?;
        let retention = Retention {
            age: args.retention.keep,
            bytes: args.retention.keep_size,
        };
        let prune = |summary: &mut Summary, tell: &mut dyn FnMut(Event<'_>)| {
            for line in retention.apply(&args.store.store, summary) {
                tell(Event::Pruned(&line));
            }
        };
        // Saved after each run, so that a kill loses only the runs under way.
        let checkpoint = |summary: &Summary| {
            let (view, errors) = save(summary, &folder.path, true);
            for error in errors {
                tracing::debug!(%error, "failed to save the campaign so far");
            }
            reports.preview(&view);
        };
        prune(&mut summary, tell);
        let rules = Rules {
            time_ms: args.total_time,
            fail_fast: args.fail_fast,
            keep_all: args.keep_all,
            replays: args.replays,
            is_paced,
        };
        let is_alone = jobs == Some(1);
        let on_progress = &mut |progress: Progress<'_>| match progress {
            Progress::Notice(plan, notice) if is_alone => tell(Event::Notice(plan, notice)),
            Progress::Notice(..) => {}
            Progress::Studying(what) => tell(Event::Studying(what)),
            Progress::Changed(summary) => checkpoint(summary),
            Progress::Ran(summary) => {
                if summary.runs.last().is_some_and(|run| run.folder.is_some()) {
                    prune(summary, tell);
                }
                checkpoint(summary);
                tell(Event::Ran(summary));
            }
        };
        // An error is among the summary's problems too.
        let (mut summary, _) =
            Campaign::new(cells, rules, summary).run(&folder.path, interrupt, on_progress);
        summary.allow_untried(args.results.untried);
        Ok(Ended {
            summary,
            folder,
            reports,
        })
    }

    fn open(
        &mut self,
        wanted: Summary,
        tell: &mut dyn FnMut(Event<'_>),
    ) -> Result<(Folder, Summary)> {
        let store = &self.args().store.store;
        let Some((folder, mut earlier)) = Folder::resume(store, &wanted).filter(|_| !self.is_fresh)
        else {
            return Ok((Folder::create(store, wanted.seed)?, wanted));
        };
        let is_unchanged = self.cells.iter().all(Cell::is_embedded)
            && wanted.executable.is_some()
            && wanted.executable == earlier.executable;
        if !is_unchanged && !self.is_asked_to_resume {
            tell(Event::NotResumed(&folder.path));
            return Ok((Folder::create(store, wanted.seed)?, wanted));
        }
        tell(Event::Resumed(&folder.path, &earlier));
        self.cells = plan_cells(&self.requests, earlier.seed)?;
        killed::count_violations(&mut earlier, &folder.path, &self.cells);
        earlier.conclude();
        Ok((folder, earlier))
    }
}

/// Returns the size and the modification time of this executable.
fn executable() -> Option<String> {
    let file = std::env::current_exe().ok()?.metadata().ok()?;
    let modified = file.modified().ok()?.max(std::time::UNIX_EPOCH);
    Some(format!(
        "{} {}",
        file.len(),
        humantime::format_rfc3339_nanos(modified)
    ))
}

fn withdraw_reports(args: &CampaignArgs) {
    if args.spread.emit.is_none() {
        Reports::withdraw(args.junit.as_deref(), args.results.summary.as_deref());
    }
}

fn claim_reports(requests: &[Request], cells: &[Cell]) -> Result<()> {
    let args = &requests[0].args;
    if args.spread.emit.is_some() {
        return Ok(());
    }
    let inputs = || {
        let mut files = merge::inputs(&args.results.against);
        files.extend(args.file.clone());
        files.extend(requests.iter().flat_map(|it| it.args.plan.inputs()));
        files.extend(cells.iter().flat_map(|it| it.plan.inputs()));
        files
    };
    let outputs = Outputs::new(inputs).with_json(args.output.json);
    let (junit, page) = (args.junit.as_deref(), args.results.summary.as_deref());
    Reports::claim(outputs.creating(&args.store.store), junit, page).map(drop)
}

fn plan_cells(requests: &[Request], seed: u64) -> Result<Vec<Cell>> {
    let mut cells: Vec<Cell> = requests
        .iter()
        .map(|it| it.cell(seed))
        .collect::<Result<_, _>>()
        .map_err(Error::usage)?;
    let mut names = BTreeSet::new();
    for (number, cell) in (1..).zip(&mut cells) {
        // E.g. two definition files that give their systems one name.
        if !names.insert(cell.summary.name.clone()) {
            cell.summary.name += &format!(" #{number}");
        }
    }
    Ok(cells)
}

fn shard(args: &CampaignArgs, tell: &mut dyn FnMut(Event<'_>)) -> Result<Option<Shard>> {
    if args.spread.shard.is_some() {
        return Ok(args.spread.shard);
    }
    let variable = |name: &str| std::env::var(name).ok().filter(|it| !it.is_empty());
    let found = Shard::of_job(args.spread.shards, variable);
    if args.file.is_some() || args.spread.shards.is_some() || variable("WHITEWATER_SHARD").is_some()
    {
        return found;
    }
    // The jobs of a matrix may each run a campaign of their own, which must not lose runs.
    if let Ok(Some(shard)) = found {
        tell(Event::Undivided(shard));
    }
    Ok(None)
}

/// Applies `--against` and `--undecided`, and checks `--upload` before any work is done.
pub(crate) fn judge(summary: &mut Summary, args: &SummaryArgs) -> Result<()> {
    args.upload
        .iter()
        .try_for_each(|url| objects::validate(url))
        .map_err(|why| Error::usage(why).within("--upload"))?;
    summary.undecided_percent = args.undecided.unwrap_or(summary.undecided_percent);
    if let Some(source) = &args.against {
        match merge::baseline(source)? {
            Some(earlier) => summary.compare(&earlier),
            None => summary
                .remarks
                .push(format!("there is no campaign in {source} to compare with")),
        }
    }
    summary.conclude();
    Ok(())
}

/// Stores the folder under the URL of `--upload`, if there is one.
pub(crate) fn upload(summary: &Summary, folder: &Path, args: &SummaryArgs) -> Result<()> {
    let Some(url) = &args.upload else {
        return Ok(());
    };
    tracing::debug!(?folder, "uploading");
    objects::upload(folder, url, &archive_name(summary)).map_err(|why| {
        Error::failed(why).within(format!("failed to upload {} to {url}", folder.display()))
    })
}

/// A resumed campaign replaces its own archive, and no other.
fn archive_name(summary: &Summary) -> String {
    let kind = if summary.merged > 0 {
        "merged"
    } else {
        "campaign"
    };
    let shard = summary
        .shard
        .map(|it| format!("-shard-{}", it.index))
        .unwrap_or_default();
    format!(
        "{kind}-{}{shard}-{}",
        summary.seed,
        summary.began.replace(|it: char| !it.is_ascii_digit(), "")
    )
}
