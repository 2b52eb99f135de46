//! `failures` in `campaign.json`: the invalid runs by signature. They are derived from the runs and the problems.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Summary;
use super::problem::{Problem, day, shared_faults};
use crate::search::rate::Rate;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;

/// The invalid runs with one signature.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Failure {
    /// What the runs share.
    pub signature: Signature,
    /// Whether an earlier campaign had it.
    pub known: bool,
    /// The day on which it was first seen, in UTC. If it is known, that of its problem.
    pub since: String,
    /// The day on which it was last seen, likewise.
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
    /// The kinds of faults that took effect in each of its runs. If it did not show, those of its problem.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub faults: BTreeSet<String>,
    /// Those that this campaign did not try, if the problem did not show.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub untried: BTreeSet<String>,
}

impl Failure {
    /// Lists them: new ones first, then the most frequent.
    pub(super) fn all(summary: &Summary) -> Vec<Failure> {
        let signatures = summary.groups.iter().flat_map(|it| &it.signatures);
        let failures = BTreeSet::from_iter(signatures).into_iter();
        let mut all = Vec::from_iter(failures.map(|it| Failure::of(it, summary)));
        all.sort_by_key(|it| (it.known, Reverse(it.rate.failed)));
        all
    }

    fn of(signature: &Signature, summary: &Summary) -> Self {
        let runs = summary.runs.iter();
        let own = Vec::from_iter(runs.clone().filter(|run| run.has(signature)));
        let has_it = |problem: &&Problem| problem.signatures.contains(signature);
        let problem = summary.groups.iter().find(has_it);
        let inherited = summary.inherited.iter().map(|it| &it.problem);
        let earlier = inherited
            .filter(has_it)
            .flat_map(|it| [&it.since, &it.last_seen]);
        let began = own
            .iter()
            .map(|run| run.began.as_ref().unwrap_or(&summary.began));
        let days = began.chain(earlier.clone()).map(|time| day(time));
        let cells = BTreeSet::from_iter(own.iter().map(|run| run.cell.clone()));
        let example = own.iter().copied().reduce(better_example);
        Failure {
            signature: signature.clone(),
            known: earlier.count() > 0,
            since: days.clone().min().unwrap_or_default().to_owned(),
            last_seen: days.max().unwrap_or_default().to_owned(),
            rate: Rate {
                failed: own.len() as u64,
                runs: runs.filter(|run| cells.contains(&run.cell)).count() as u64,
            },
            cells,
            replays: example.map_or_default(|run| run.replays),
            folder: example.and_then(|run| run.folder.clone()),
            text: example.and_then(|run| run.text.clone().or(run.reason.clone())),
            faults: shared_faults(&own)
                .or(problem.map(|it| it.faults.clone()))
                .unwrap_or_default(),
            untried: problem
                .filter(|_| own.is_empty())
                .map_or_default(|it| it.untried_faults(summary)),
        }
    }

    /// Gives its example back what is stored only here.
    pub(super) fn restore(self, runs: &mut [RunSummary]) {
        let own = runs.iter_mut().filter(|run| run.has(&self.signature));
        if let Some(example) = own.min_by_key(|run| run.folder != self.folder) {
            (example.text, example.replays) = (self.text, self.replays);
        }
    }
}

/// Prefers the run that has its evidence and reproduces best, and then the earlier one.
fn better_example<'a>(one: &'a RunSummary, other: &'a RunSummary) -> &'a RunSummary {
    let rank = |it: &RunSummary| {
        let evidence = (it.folder.is_some(), it.text.is_some());
        (evidence, it.replays.interval().0, it.replays.runs)
    };
    if rank(other) > rank(one) { other } else { one }
}
