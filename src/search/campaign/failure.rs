//! A failure: all invalid runs with one signature. It is the released view of a problem.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use super::{Status, Untried};
use crate::search::rate::Rate;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;

/// How long after it was last seen a fixed problem is watched for a regression.
const MEMORY: Duration = Duration::from_secs(30 * 24 * 3_600);

/// The invalid runs with one signature.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Failure {
    /// What the runs share.
    pub signature: Signature,
    /// Whether an earlier campaign had it.
    pub known: bool,
    /// The day on which it was first seen, in UTC.
    pub since: String,
    /// The day on which it was last seen.
    pub last_seen: String,
    /// The cells that showed it.
    pub cells: BTreeSet<String>,
    /// How many of the runs of these cells showed it.
    pub rate: Rate,
    /// How many replays of the example were invalid.
    pub replays: Rate,
    /// The run folder of an example.
    pub folder: Option<PathBuf>,
    /// The example's text report.
    pub text: Option<String>,
    /// The kinds of faults that took effect in each of its runs, when it was last seen.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) faults: BTreeSet<String>,
    /// Those that this campaign did not try, if the failure did not show.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) untried: BTreeSet<String>,
    /// The status of its problem, once a summary has grouped its runs.
    #[serde(skip)]
    pub(crate) of_problem: Option<Status>,
}

impl Failure {
    /// Creates a failure with this run as its example, if the run is invalid.
    pub(super) fn of(run: &RunSummary, seen: SystemTime) -> Option<Self> {
        Some(Failure {
            signature: run.signature.clone()?,
            known: false,
            of_problem: None,
            since: day(seen),
            last_seen: day(seen),
            cells: BTreeSet::new(),
            faults: BTreeSet::new(),
            untried: BTreeSet::new(),
            rate: Rate::default(),
            replays: Rate::default(),
            folder: run.folder.clone(),
            text: run.text.clone().or_else(|| run.reason.clone()),
        })
    }

    /// Returns what a later campaign keeps of it.
    pub(super) fn remembered(&self) -> Option<Self> {
        is_remembered(self.of_problem?, &self.last_seen).then(|| Failure {
            known: true,
            replays: Rate::default(),
            folder: None,
            text: None,
            ..self.clone()
        })
    }

    /// Adds another sighting. The example that reproduces best is kept.
    pub(super) fn absorb(&mut self, other: Failure) {
        let rank = |it: &Failure| {
            (
                it.folder.is_some(),
                it.text.is_some(),
                it.replays.interval().0,
                it.replays.runs,
            )
        };
        if rank(&other) > rank(self) {
            (self.folder, self.text, self.replays) = (other.folder, other.text, other.replays);
        }
        self.known |= other.known;
        if self.faults.is_empty() {
            self.faults = other.faults;
        }
        self.since = other.since.min(self.since.clone());
        self.last_seen = other.last_seen.max(self.last_seen.clone());
    }

    pub(super) fn count(&mut self, runs: &[RunSummary], untried: &BTreeMap<String, Untried>) {
        let own = runs
            .iter()
            .filter(|run| run.signature.as_ref() == Some(&self.signature));
        self.cells = own.clone().map(|run| run.cell.clone()).collect();
        let faults = own
            .clone()
            .map(|run| BTreeSet::from_iter(run.exercised.clone()));
        match faults.reduce(|shared, next| &shared & &next) {
            Some(shared) => (self.faults, self.untried) = (shared, BTreeSet::new()),
            None => self.untried = self.untried_in(runs, untried),
        }
        self.rate = Rate {
            failed: own.count() as u64,
            runs: runs
                .iter()
                .filter(|run| self.cells.contains(&run.cell))
                .count() as u64,
        };
    }

    /// Returns its faults that the runs of its system and workload could not have had, or all if they
    /// had none. Most faults of a run are incidental, so one that chance left out does not count.
    fn untried_in(
        &self,
        runs: &[RunSummary],
        by_chance: &BTreeMap<String, Untried>,
    ) -> BTreeSet<String> {
        let Signature {
            system, workload, ..
        } = &self.signature;
        let alike = runs
            .iter()
            .filter(|run| (&run.system, &run.workload) == (system, workload));
        let exercised = BTreeSet::from_iter(alike.clone().flat_map(|run| run.exercised.clone()));
        let mut untried = &self.faults - &exercised;
        if untried != self.faults {
            let cells = alike.filter_map(|run| by_chance.get(&run.cell));
            untried.retain(|kind| !cells.clone().any(|cell| cell.faults.contains(kind)));
        }
        untried
    }

    /// Returns whether this campaign showed it.
    pub fn is_seen(&self) -> bool {
        self.rate.failed > 0
    }
}

/// Returns whether a later campaign keeps a problem that was last seen on this day.
pub(super) fn is_remembered(status: Status, last_seen: &str) -> bool {
    match status {
        Status::Accepted => false,
        Status::Fixed => *last_seen >= *day(SystemTime::now() - MEMORY),
        _ => true,
    }
}

fn day(time: SystemTime) -> String {
    humantime::format_rfc3339_seconds(time.max(SystemTime::UNIX_EPOCH)).to_string()[..10].to_owned()
}
