//! A problem: the invalid runs that are taken for one bug, followed from night to night.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use super::cell::Build;
use super::{CellSummary, Doubt, Summary};
use crate::judge::diagnosis::Diagnosis;
use crate::search::explain::Explanation;
use crate::search::rate::Rate;
use crate::search::retest::Retest;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;
use crate::search::stage::Stage;
use crate::symptom::Fingerprint;

/// Where a campaign's folder has the minimal plans.
pub(crate) const PLANS_FOLDER: &str = "plans";

/// How long after it was last seen a fixed problem is watched for a regression.
const MEMORY: Duration = Duration::from_hours(30 * 24);

/// How a problem compares with earlier nights, the most urgent first.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::Display,
    strum::IntoStaticStr,
)]
#[serde(rename_all = "UPPERCASE")]
#[strum(serialize_all = "UPPERCASE")]
pub(crate) enum Status {
    #[default]
    New,
    Regressed,
    Known,
    Accepted,
    Fixed,
    /// It did not show, and was not shown to be fixed.
    Quiet,
    /// Its faults were not tried.
    NotRun,
}

/// An entry of `groups` in `campaign.json`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Problem {
    /// A name that stays from night to night.
    pub id: String,
    pub status: Status,
    pub title: String,
    pub system: String,
    /// The ways in which it has shown. The first gave it its title.
    pub fingerprints: Vec<Fingerprint>,
    pub signatures: BTreeSet<Signature>,
    /// The days on which it was first and last seen, in UTC.
    pub since: String,
    pub last_seen: String,
    /// The cells that showed it, and in how many of their runs.
    pub cells: BTreeSet<String>,
    pub rate: Rate,
    /// The kinds of faults that took effect in each of its runs, when it was last seen.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub faults: BTreeSet<String>,
    /// The seed, the folder and the diagnosis of an example.
    pub seed: Option<u64>,
    pub folder: Option<PathBuf>,
    pub diagnosis: Option<Diagnosis>,
    pub explanation: Option<Explanation>,
    /// Without an explanation, the whole plan of one of its runs. If that fails again in a later
    /// campaign, the problem is explained there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unshrunk_plan: Option<String>,
    /// The cell in which its plan was found.
    pub explained_in: String,
    /// The runs of its minimal plan since it was last seen or called fixed.
    pub retest: Retest,
    /// Why it is accepted, or was not explained or tried.
    pub reason: Option<String>,
    /// The simplest conditions under which it has shown.
    pub stage: Option<Stage>,
    /// The programs that had it when it was last seen.
    pub builds: BTreeSet<Build>,
    /// The id of an earlier program's problem with the same symptom. Nothing shows whether they are one bug.
    pub resembles: Option<String>,
    /// What a campaign chose that may have caused it: `nodes`, `workload`, `strict-disks` or `text`. It is
    /// `unconfirmed` for a crash image without a control.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<Doubt>,
    /// Whether it keeps this campaign from being valid, without making it invalid.
    #[serde(skip)]
    pub is_undecided: bool,
    /// The place of the run whose study gave the explanation, unless that is inherited.
    #[serde(skip)]
    pub explained_run: Option<usize>,
    /// The places of its runs in the summary.
    #[serde(skip)]
    pub runs: Vec<usize>,
}

/// A problem as an earlier night left it, and this night's runs of its plan.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Inherited {
    pub problem: Problem,
    pub retest: Retest,
    /// Why the plan was not run, or says nothing about the problem.
    pub obstacle: Option<String>,
}

impl Inherited {
    /// Returns the runs of the plan since the problem was last seen, with this night's.
    pub(crate) fn all_retests(&self) -> Retest {
        self.problem.retest.plus(self.retest)
    }
}

impl Problem {
    /// Creates a problem without runs. The `occasion` sets its id apart from others with this fingerprint.
    pub(crate) fn founded(found: &Fingerprint, system: &str, occasion: &str) -> Problem {
        let checksum = crc32fast::hash(format!("{system} {found} {occasion}").as_bytes());
        Problem {
            id: format!("{}-{:06x}", found.symptom.kind, checksum >> 8),
            title: found.to_string(),
            system: system.to_owned(),
            fingerprints: vec![found.clone()],
            ..Problem::default()
        }
    }

    pub(crate) fn see_on(&mut self, time: &str) {
        let day = day(time).to_owned();
        if self.since.is_empty() || day < self.since {
            self.since.clone_from(&day);
        }
        self.last_seen = day.max(self.last_seen.clone());
    }

    pub(crate) fn is_seen(&self) -> bool {
        self.rate.failed > 0
    }

    /// Returns whether this campaign has shown it, and it is not accepted.
    pub(crate) fn is_open(&self) -> bool {
        self.status < Status::Accepted
    }

    pub(crate) fn fails_campaign(&self) -> bool {
        self.is_open() && !self.is_undecided
    }

    pub(crate) fn runs_in<'a>(
        &'a self,
        summary: &'a Summary,
    ) -> impl Iterator<Item = &'a RunSummary> + Clone {
        self.runs.iter().map(|place| &summary.runs[*place])
    }

    /// Returns whether a cell's program or arguments have changed since it was last seen.
    pub(crate) fn is_of_other_builds(&self, cell: &CellSummary) -> bool {
        !self.builds.is_empty()
            && self
                .builds
                .iter()
                .all(|build| build.differs_from(&cell.build()))
    }

    /// Returns how often its minimal plan has failed. An inherited one is measured further by each
    /// retest that confirms it.
    pub(super) fn plan_rate(&self) -> Rate {
        match (&self.explanation, self.explained_run) {
            (Some(explanation), Some(_)) => explanation.rate,
            _ => self.retest.pooled(),
        }
    }

    /// Returns whether passes of its minimal plan could make it `FIXED`.
    pub(crate) fn can_show_fix(&self) -> bool {
        Retest::of_rate(self.plan_rate()).can_show_fix()
    }

    /// Returns what a later night keeps of it.
    pub(super) fn bequeathed(&self) -> Option<Inherited> {
        // Passes add up over the nights until they suffice.
        let retest = match self.status {
            Status::Quiet | Status::NotRun if !self.retest.changed => self.retest,
            _ => Retest::of_rate(self.plan_rate()),
        };
        let problem = Problem {
            retest,
            cells: BTreeSet::new(),
            rate: Rate::default(),
            seed: None,
            folder: None,
            reason: None,
            resembles: None,
            is_undecided: false,
            explained_run: None,
            runs: Vec::new(),
            ..self.clone()
        };
        let oldest = humantime::format_rfc3339(SystemTime::now() - MEMORY).to_string();
        let is_remembered = match self.status {
            Status::Accepted => false,
            Status::Fixed => *self.last_seen >= *day(&oldest),
            _ => true,
        };
        is_remembered.then_some(Inherited {
            problem,
            ..Inherited::default()
        })
    }

    /// Returns the name of its plan's file. The id may come from a file that anyone wrote.
    pub(crate) fn plan_name(&self) -> String {
        self.id
            .replace(|character: char| !character.is_ascii_alphanumeric(), "-")
            + ".toml"
    }
}

/// Returns the day of a time in RFC 3339.
pub(super) fn day(time: &str) -> &str {
    time.get(..10).unwrap_or(time)
}

/// Returns the kinds of faults that took effect in each of these runs, if there are any runs.
pub(super) fn shared_faults(runs: &[&RunSummary]) -> Option<BTreeSet<String>> {
    let faults = runs
        .iter()
        .map(|run| BTreeSet::from_iter(run.exercised.clone()));
    faults.reduce(|shared, next| &shared & &next)
}
