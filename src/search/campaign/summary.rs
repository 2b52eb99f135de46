//! The state and result of a campaign, as stored in `campaign.json`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::SystemTime;

use basics::{Context, Error, Result};
use checkers::Verdict;
use faults::scenario::State;
use serde::{Deserialize, Serialize};

use super::budget::Budget;
use super::cell::Build;
use super::cluster_states::ClusterStates;
use super::coverage::{Coverage, Reach, Untried};
use super::growth::{self, Use};
use super::problem::{Inherited, Problem};
use super::scope::Scope;
use super::timings::{CellTimings, Offered, WaitRow};
use super::{Doubt, Failure, Shard, grouping};
use crate::exit::Exit;
use crate::migrate;
use crate::plan::accepted::Accepted;
use crate::search::instrumentation::Instrumentation;
use crate::search::run_summary::RunSummary;
use crate::store::code_coverage::CodeCoverage;

pub(crate) const SUMMARY_FILE: &str = "campaign.json";
const VERSION: u32 = 1;

/// The result of a campaign, of one shard, or of a merge.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Summary {
    /// The version of this format.
    #[serde(default)]
    pub version: u32,
    /// The version of Whitewater.
    #[serde(default)]
    pub whitewater: String,
    /// The size and the modification time of its executable, which tell builds of one version apart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) executable: Option<String>,
    /// When the campaign began.
    #[serde(default)]
    pub began: String,
    /// The worst verdict, apart from tolerated undecided runs. It is never `valid` without runs, or
    /// before the end.
    pub verdict: Verdict,
    /// The reason for the verdict.
    pub reason: Option<String>,
    /// The command's exit code.
    pub exit: Exit,
    /// Whether the campaign is under way, or was stopped or killed.
    #[serde(default)]
    pub unfinished: bool,
    /// How many campaigns were merged into this one.
    #[serde(default)]
    pub merged: u64,
    /// Those campaigns.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<Part>,
    /// The shards that the merge lacks, or that did not finish.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) lacking_shards: Vec<Shard>,
    /// The seed from which the runs' seeds are drawn.
    #[serde(default)]
    pub seed: u64,
    /// The part of the campaign that this is.
    pub shard: Option<Shard>,
    /// The most runs side by side.
    #[serde(default)]
    pub jobs: u64,
    /// How many runs were asked for, over all shards.
    pub runs_asked: u64,
    /// The time that it was given. In a merge, the longest of its shards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) budget: Option<Budget>,
    /// How many runs its end stopped before they had a verdict. They are not among `runs`.
    #[serde(default)]
    pub(crate) abandoned: u64,
    /// The share of undecided runs that is tolerated.
    #[serde(default)]
    pub undecided_percent: f64,
    /// How many operations were recorded in all runs.
    pub operations: u64,
    /// How long the campaign took, in milliseconds.
    pub elapsed_ms: u64,
    /// What was to be tested.
    #[serde(default)]
    pub cells: Vec<CellSummary>,
    /// The systems and versions of the campaign that this one was compared with.
    pub against: Option<String>,
    /// When that campaign began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) against_began: Option<String>,
    /// What that campaign has measured, by cell.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) against_timings: BTreeMap<String, CellTimings>,
    /// The outages and latencies. They are derived from `runs` and `against_timings`.
    #[serde(skip_deserializing, skip_serializing_if = "Vec::is_empty")]
    pub(crate) timings: Vec<WaitRow>,
    /// The problems, the most urgent first. They are derived from `runs` and `inherited`.
    #[serde(default)]
    pub(crate) groups: Vec<Problem>,
    /// The problems of the campaign that this one was compared with.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) inherited: Vec<Inherited>,
    /// The share of the time that may go into explaining problems.
    #[serde(default)]
    pub(crate) explain_percent: u64,
    /// The invalid runs by signature: new ones first, then the most frequent.
    #[serde(default)]
    pub failures: Vec<Failure>,
    /// Why the campaign is incomplete, e.g. a missing shard.
    #[serde(default)]
    pub problems: Vec<String>,
    /// Notes, e.g. on measured timings.
    #[serde(default)]
    pub remarks: Vec<String>,
    /// What each cell can test.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) scope: BTreeMap<String, Scope>,
    /// What no run reached, by cell. It is derived from `scope` and `runs`.
    #[serde(default)]
    pub untried: BTreeMap<String, Untried>,
    /// The states that the runs reached or were after, by cell.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub states: BTreeMap<String, BTreeMap<State, Reach>>,
    /// The assertions and failpoints that the runs reached or not, by cell.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub inside: BTreeMap<String, Instrumentation>,
    /// Which of the systems' code ran, if that was measured.
    #[serde(default, skip_serializing_if = "CodeCoverage::is_empty")]
    pub(crate) code_coverage: CodeCoverage,
    /// When each abstract cluster state was first seen, by cell.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) cluster_states: BTreeMap<String, ClusterStates>,
    /// What the nodes used and what kept growing, by cell and measure. It is derived from `runs`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) resources: BTreeMap<String, BTreeMap<String, Use>>,
    /// The same of the campaign that this one was compared with.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) earlier_resources: BTreeMap<String, BTreeMap<String, Use>>,
    /// The result of each run.
    pub runs: Vec<RunSummary>,
}

/// What a cell tests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CellSummary {
    /// A name that is the same on every machine.
    pub name: String,
    /// The system's name.
    pub system: String,
    /// The system's version.
    pub version: String,
    /// The cell's share of the runs, relative to the others.
    pub weight: u64,
    /// The options of `campaign` that make this cell.
    pub options: Vec<String>,
    /// Of its program, with the arguments.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) checksum: Option<u32>,
    /// The problems that its runs accept.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) accepted: Vec<Accepted>,
    /// The settings that the user has decided, and that the campaign therefore does not try by itself.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) settled: BTreeSet<Doubt>,
}

impl CellSummary {
    pub(crate) fn build(&self) -> Build {
        Build {
            version: self.version.clone(),
            checksum: self.checksum,
        }
    }
}

/// A campaign in a merge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Part {
    /// Its shard, if it is one.
    pub shard: Option<Shard>,
    /// Its seed.
    pub seed: u64,
    /// The version of Whitewater that ran it.
    #[serde(default)]
    pub whitewater: String,
    /// When it began.
    pub began: String,
    /// How long it took, in milliseconds.
    pub elapsed_ms: u64,
    /// Whether it was under way, stopped or killed.
    pub unfinished: bool,
    /// How many runs were asked for, over all shards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runs_asked: Option<u64>,
    /// How many runs it made.
    pub runs: u64,
    /// How many of them were invalid.
    pub invalid: u64,
}

impl Part {
    pub(crate) fn of(summary: &Summary) -> Self {
        let invalid = summary
            .runs
            .iter()
            .filter(|run| run.verdict == Verdict::Invalid);
        Part {
            shard: summary.shard,
            seed: summary.seed,
            whitewater: summary.whitewater.clone(),
            began: summary.began.clone(),
            elapsed_ms: summary.elapsed_ms,
            unfinished: summary.unfinished,
            runs_asked: Some(summary.runs_asked),
            runs: summary.runs.len() as u64,
            invalid: invalid.count() as u64,
        }
    }
}

impl Summary {
    /// Creates a summary without runs.
    pub(crate) fn new(seed: u64, runs_asked: u64, cells: Vec<CellSummary>) -> Self {
        Summary {
            version: VERSION,
            whitewater: env!("CARGO_PKG_VERSION").to_owned(),
            began: humantime::format_rfc3339_nanos(SystemTime::now()).to_string(),
            unfinished: true,
            seed,
            jobs: 1,
            runs_asked,
            cells,
            ..Summary::default()
        }
    }

    /// Reads the summary in a campaign's folder, which may have been moved.
    pub(crate) fn read(folder: &Path) -> Result<Self> {
        let path = folder.join(SUMMARY_FILE);
        let what = format!("failed to read {}", path.display());
        let bytes = std::fs::read(&path).or_usage(&what)?;
        let mut summary: Summary = serde_json::from_slice(&bytes).or_usage(&what)?;
        if summary.version > VERSION {
            let later = summary.version;
            let why = format!("it has version {later}, and this build reads version {VERSION}");
            return Err(Error::usage(why).within(what));
        }
        let written = path
            .metadata()
            .and_then(|it| it.modified())
            .or_usage(what)?;
        migrate::campaign(&mut summary, written);
        Failure::restore(std::mem::take(&mut summary.failures), &mut summary.runs);
        for kept in summary.runs.iter_mut().map(|run| &mut run.folder) {
            *kept = kept
                .as_ref()
                .and_then(|it| Some(folder.join(it.file_name()?)))
                .filter(|it| it.is_dir() && !it.is_symlink());
        }
        summary.group();
        Ok(summary)
    }

    /// Returns the campaigns that were merged into it, or else itself.
    pub(crate) fn all_parts(&self) -> Vec<Part> {
        match self.parts.is_empty() {
            true => vec![Part::of(self)],
            false => self.parts.clone(),
        }
    }

    fn group(&mut self) {
        self.groups = grouping::problems(self);
        self.failures = Failure::all(self);
        self.timings = WaitRow::all(self);
    }

    pub(crate) fn add(&mut self, mut run: RunSummary) {
        self.count_inside(&run.cell, &std::mem::take(&mut run.inside));
        for state in std::mem::take(&mut run.cluster_states) {
            self.cluster_states
                .entry(run.cell.clone())
                .or_default()
                .see(state, self.elapsed_ms);
        }
        self.runs.push(run);
        self.conclude();
    }

    pub(crate) fn count_inside(&mut self, cell: &str, inside: &Instrumentation) {
        if !inside.is_empty() {
            self.inside.entry(cell.to_owned()).or_default().add(inside);
        }
    }

    /// Marks the failures of an earlier campaign as known.
    pub(crate) fn compare(&mut self, earlier: &Summary) {
        self.against = Some(earlier.versions()).filter(|it| !it.is_empty());
        self.against_began = Some(earlier.began.clone());
        self.against_timings = CellTimings::all(earlier);
        self.earlier_resources = earlier.resources.clone();
        self.code_coverage.compare(&earlier.code_coverage);
        for cell in &self.cells {
            if let Some(states) = earlier.cluster_states.get(&cell.name) {
                self.cluster_states
                    .entry(cell.name.clone())
                    .or_default()
                    .inherit(states);
            }
        }
        // Several nights may have been joined. The later ones know more of a problem than its first.
        self.inherit(earlier.groups.iter().rev().filter_map(Problem::bequeathed));
        self.conclude();
    }

    /// Adds problems of an earlier night, or the runs of their plans to those that it has.
    pub(crate) fn inherit(&mut self, problems: impl IntoIterator<Item = Inherited>) {
        let ids = self.inherited.iter().map(|own| own.problem.id.clone());
        let mut places = BTreeMap::from_iter(ids.enumerate().rev().map(|(at, id)| (id, at)));
        for other in problems {
            let place = places.entry(other.problem.id.clone());
            let place = *place.or_insert(self.inherited.len());
            match self.inherited.get_mut(place) {
                Some(own) => {
                    own.retest = own.retest.plus(other.retest);
                    own.obstacle.take_if(|_| own.retest.has_runs());
                }
                None => self.inherited.push(other),
            }
        }
    }

    /// Sets the share of each cell's kinds of faults that may never take effect, if one is given.
    pub(crate) fn allow_untried(&mut self, percent: Option<f64>) {
        for untried in self.untried.values_mut() {
            untried.allowed_percent = percent.map(|it| it as u64).or(untried.allowed_percent);
        }
        self.conclude();
    }

    /// Puts the cell's name before a remark, unless it is the only cell.
    pub(crate) fn about(&self, cell: &str, remark: &str) -> String {
        match self.cells.len() {
            1 => remark.to_owned(),
            _ => format!("{cell}: {remark}"),
        }
    }

    /// Lists the systems with their versions.
    pub(crate) fn versions(&self) -> String {
        let all: BTreeSet<String> = self
            .cells
            .iter()
            .map(|it| format!("{} {}", it.system, it.version))
            .collect();
        Vec::from_iter(all).join(", ")
    }

    /// Returns the values that a cell's runs can give the system's options.
    pub(crate) fn offered(&self, cell: &str) -> &Offered {
        const NONE: &Offered = &Offered::new();
        self.scope.get(cell).map_or(NONE, |it| &it.system_options)
    }

    /// Returns the fault kinds that took effect in a cell.
    pub(crate) fn exercised(&self, cell: &str) -> BTreeSet<String> {
        self.runs
            .iter()
            .filter(|run| run.cell == cell)
            .flat_map(|run| run.exercised.clone())
            .collect()
    }

    pub(super) fn has_valid_run(&self, cell: &str) -> bool {
        (self.runs.iter()).any(|run| run.cell == cell && run.is_valid())
    }

    /// Returns the runs of each cell, including cells without any.
    pub(crate) fn by_cell(&self) -> BTreeMap<&str, Vec<&RunSummary>> {
        let mut cells: BTreeMap<&str, Vec<_>> = self
            .cells
            .iter()
            .map(|it| (&*it.name, Vec::new()))
            .collect();
        for run in &self.runs {
            cells.entry(&run.cell).or_default().push(run);
        }
        cells
    }

    /// Leaves out the cells of an earlier release's unfinished campaign, which do not tell.
    fn find_untried(&self) -> BTreeMap<String, Untried> {
        let of_cell = |(cell, runs): (&str, Vec<&RunSummary>)| {
            let (stored, coverage) = (self.untried.get(cell), Coverage::of(self, cell, &runs));
            let untried = Untried {
                scenarios: coverage.scenarios.missed().into_iter().collect(),
                faults: coverage.faults.missed().into_iter().collect(),
                allowed_percent: stored.and_then(|it| it.allowed_percent),
            };
            (stored.is_some() || self.scope.contains_key(cell)).then(|| (cell.to_owned(), untried))
        };
        self.by_cell().into_iter().filter_map(of_cell).collect()
    }

    /// Derives counts, verdict and exit code from the runs.
    pub(crate) fn conclude(&mut self) {
        let lacking = self
            .runs
            .iter()
            .filter(|run| run.verdict == Verdict::Unknown);
        for cell in lacking.map(|run| run.cell.clone()).collect::<BTreeSet<_>>() {
            let (exercised, has_valid_run) = (self.exercised(&cell), self.has_valid_run(&cell));
            for run in self.runs.iter_mut().filter(|run| run.cell == cell) {
                if has_valid_run {
                    run.excuse_overlap();
                }
                run.excuse(&exercised);
            }
        }
        self.operations = self
            .runs
            .iter()
            .fold(0, |sum, run| sum.saturating_add(run.operations));
        let cells = self.by_cell().into_iter();
        let states = cells.map(|(cell, runs)| (cell.to_owned(), Reach::of(&runs)));
        self.states = states.filter(|(_, states)| !states.is_empty()).collect();
        self.untried = self.find_untried();
        self.resources = growth::uses(self);
        self.group();

        let invalid = (self.runs.iter()).find(|run| run.fails_campaign());
        let mut reasons =
            Vec::from_iter(invalid.map(|run| (Exit::Violation, run.why().to_owned())));
        reasons.extend(self.problems.iter().map(|it| (Exit::NotRun, it.clone())));
        let undecided = self.groups.iter().filter(|problem| problem.is_undecided);
        reasons.extend(undecided.map(|problem| {
            let why = problem.reason.as_deref().unwrap_or_default();
            (Exit::Undecided, format!("{}: {why}", problem.title))
        }));
        reasons.extend(
            self.by_cell()
                .iter()
                .filter_map(|(cell, runs)| self.shortfall(cell, runs)),
        );
        reasons.extend(
            self.runs
                .is_empty()
                .then(|| (Exit::NotRun, "no run was made".to_owned())),
        );
        self.exit = reasons
            .iter()
            .fold(Exit::Valid, |worst, (exit, _)| worst.worse(*exit));
        self.reason = reasons
            .into_iter()
            .find(|(exit, _)| *exit == self.exit)
            .map(|(_, why)| why)
            .or_else(|| {
                Accepted::caveat(
                    &self
                        .runs
                        .iter()
                        .flat_map(|run| run.accepted.clone())
                        .collect(),
                )
            });
        self.verdict = match self.exit {
            Exit::Valid => Verdict::Valid,
            Exit::Violation => Verdict::Invalid,
            _ => Verdict::Unknown,
        };
    }
}
