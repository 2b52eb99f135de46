//! `failures` in `campaign.json`: the invalid runs by signature. They are derived from the runs and the problems.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use super::Summary;
use super::census::Census;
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

/// What has a signature.
struct Bearers<'s> {
    /// The first problem with it.
    problem: &'s Problem,
    inherited: Vec<&'s Problem>,
    runs: Vec<&'s RunSummary>,
}

impl Failure {
    /// Lists them: new ones first, then the most frequent.
    pub(super) fn all(summary: &Summary) -> Vec<Failure> {
        let census = &Census::of(summary);
        let mut bearers = BTreeMap::new();
        for problem in &summary.groups {
            for signature in &problem.signatures {
                let (inherited, runs) = (Vec::new(), Vec::new());
                bearers.entry(signature).or_insert(Bearers {
                    problem,
                    inherited,
                    runs,
                });
            }
        }
        for problem in summary.inherited.iter().map(|it| &it.problem) {
            for signature in &problem.signatures {
                bearers
                    .entry(signature)
                    .and_modify(|it| it.inherited.push(problem));
            }
        }
        for run in &summary.runs {
            if let Some(signature) = &run.signature {
                bearers.entry(signature).and_modify(|it| it.runs.push(run));
            }
        }
        let failure = |(signature, bearers)| Failure::of(signature, bearers, summary, census);
        let mut all = Vec::from_iter(bearers.into_iter().map(failure));
        all.sort_by_key(|it| (it.known, Reverse(it.rate.failed)));
        all
    }

    fn of(
        signature: &Signature,
        bearers: Bearers<'_>,
        summary: &Summary,
        census: &Census<'_>,
    ) -> Self {
        let (problem, own) = (bearers.problem, bearers.runs);
        let earlier = (bearers.inherited.iter()).flat_map(|it| [&it.since, &it.last_seen]);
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
                runs: census.runs_of(&cells),
            },
            cells,
            replays: example.map_or_default(|run| run.replays),
            folder: example.and_then(|run| run.folder.clone()),
            text: example.and_then(|run| run.text.clone().or(run.reason.clone())),
            faults: shared_faults(&own).unwrap_or_else(|| problem.faults.clone()),
            untried: match own.is_empty() {
                true => census.untried_faults(problem),
                false => BTreeSet::new(),
            },
        }
    }

    /// Gives their examples back what is stored only here.
    pub(super) fn restore(failures: Vec<Failure>, runs: &mut [RunSummary]) {
        let mut bearers = BTreeMap::<Signature, Vec<&mut RunSummary>>::new();
        for run in runs {
            if let Some(signature) = run.signature.clone() {
                bearers.entry(signature).or_default().push(run);
            }
        }
        for failure in failures {
            let own = bearers.get_mut(&failure.signature).into_iter().flatten();
            if let Some(example) = own.min_by_key(|run| run.folder != failure.folder) {
                (example.text, example.replays) = (failure.text, failure.replays);
            }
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
