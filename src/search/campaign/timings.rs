//! The outages and latencies of a campaign, and how they compare with those of an earlier one.

mod shift;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use checkers::Latency;
use serde::{Deserialize, Serialize};
use systems::definition::Setting;

use super::Summary;
use crate::judge::timings::{LeftOut, Timings, WaitFor};
use crate::plan::format::Plan;
use crate::plan::secrets::spotting::starred;
use shift::Stratum;
pub(crate) use shift::{Shift, Trend};

/// A run keeps so many of its latencies, at evenly spaced ranks. It keeps all other waits.
const LATENCIES_MAX: usize = 20;
/// Runs are matched in a further option while that leaves this share of the comparison's weight.
const MATCHED_SHARE_MIN: f64 = 0.8;
/// Only the latest runs of a cell are compared with.
const EARLIER_RUNS_MAX: usize = 1_000;

/// The values that a cell's runs can give each option of the system.
pub(crate) type Offered = BTreeMap<String, BTreeSet<String>>;

/// What one run has measured, and under which settings.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RunTimings {
    pub setting: Conditions,
    /// The clients' timeout.
    pub timeout_ms: u64,
    /// The system's options that were given or drawn.
    pub options: BTreeMap<String, String>,
    pub election_ms: Option<u64>,
    /// The option that sets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_option: Option<String>,
    /// The lengths, in microseconds. Of latencies, it has 20 at evenly spaced ranks.
    pub times_us: BTreeMap<WaitFor, Vec<u64>>,
    /// How many waits were left out, by the reason.
    pub left_out: BTreeMap<LeftOut, u64>,
}

/// What must be equal in two runs for their times to be compared.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Conditions {
    pub nodes: u64,
    pub workload: String,
    pub load: LoadClass,
    /// Whether the nodes had the disks that can inject faults, which are slower.
    pub disk_faults: bool,
}

/// A class of rates.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LoadClass {
    /// Up to 100 operations a second.
    #[default]
    Light,
    /// Up to 1,000.
    Brisk,
    /// More, or as many as the system takes.
    Full,
}

impl RunTimings {
    pub(crate) fn of(plan: &Plan, timings: &Timings) -> Self {
        let kept = |wait: WaitFor, times_ns: &[u64]| {
            let all = times_ns.len();
            let count = if wait.is_latency() {
                all.min(LATENCIES_MAX)
            } else {
                all
            };
            Vec::from_iter((0..count).map(|at| times_ns[(2 * at + 1) * all / (2 * count)] / 1_000))
        };
        let load = match (plan.workload.rate_per_s, plan.workload.rate_thousandths) {
            (0, 0) | (1_001.., _) => LoadClass::Full,
            (101.., _) => LoadClass::Brisk,
            _ => LoadClass::Light,
        };
        let options = plan.system.options.iter();
        let times = timings.times_ns.iter();
        RunTimings {
            setting: Conditions {
                nodes: plan.system.main_count() as u64,
                workload: plan.workload.name.clone(),
                load,
                disk_faults: plan.disk_faults,
            },
            timeout_ms: plan.workload.timeout_ms,
            options: options
                .map(|(name, it)| (name.clone(), shown(name, it)))
                .collect(),
            election_ms: timings.election_ms,
            election_option: plan.system.definition().ok().and_then(|it| {
                match &it.timing.election_ms {
                    Some(Setting::Option { option, .. }) => Some(option.clone()),
                    _ => None,
                }
            }),
            times_us: times.map(|(wait, it)| (*wait, kept(*wait, it))).collect(),
            left_out: timings.left_out(),
        }
    }
}

/// Returns the value of an option without its credentials.
fn shown(name: &str, value: &str) -> String {
    let option = starred(&format!("{name}={value}"));
    option.split_once('=').unwrap_or_default().1.to_owned()
}

/// Returns what was typed for each option, or else what the campaign draws, or else its default.
pub(super) fn offered(plan: &Plan, is_varied: bool) -> Offered {
    let mut all = BTreeMap::<&String, Vec<&String>>::new();
    let definition = plan.system.definition();
    if let Ok(definition) = &definition {
        all.extend((definition.options.iter()).map(|(name, it)| (name, vec![&it.default])));
        let varied = definition.vary.options.iter().filter(|_| is_varied);
        all.extend(varied.map(|(name, values)| (name, values.iter().collect())));
    }
    all.extend((plan.system.options.iter()).map(|(name, value)| (name, vec![value])));
    let show = |(name, values): (&String, Vec<&String>)| {
        (
            name.clone(),
            values.iter().map(|it| shown(name, it)).collect(),
        )
    };
    all.into_iter().map(show).collect()
}

/// What the runs of a cell have measured.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CellTimings {
    pub options: Offered,
    pub runs: Vec<RunTimings>,
}

impl CellTimings {
    /// Returns those of each cell, for a later campaign to compare with.
    pub(super) fn all(summary: &Summary) -> BTreeMap<String, Self> {
        let cells = summary.by_cell().into_iter().map(|(cell, mut runs)| {
            runs.sort_by(|one, other| other.began.cmp(&one.began));
            let runs = runs.into_iter().filter_map(|run| run.timings.clone());
            let timings = CellTimings {
                options: summary.offered(cell).clone(),
                runs: runs.take(EARLIER_RUNS_MAX).collect(),
            };
            (cell.to_owned(), timings)
        });
        cells.filter(|(_, it)| !it.runs.is_empty()).collect()
    }

    /// Returns the options whose values differ now, with the earlier and the present ones.
    pub(crate) fn changes<'a>(
        &'a self,
        now: &'a Offered,
    ) -> impl Iterator<Item = (&'a String, [Option<&'a BTreeSet<String>>; 2])> {
        let names = BTreeSet::from_iter(self.options.keys().chain(now.keys())).into_iter();
        let all = names.map(|name| (name, [self.options.get(name), now.get(name)]));
        all.filter(|(_, [before, now])| before != now)
    }

    /// Compares one kind of wait in the runs that are alike.
    ///
    /// A definition may offer thousands of combinations of options, so that no two runs share one. An
    /// option that both campaigns draw from the same values favours neither, and need not be matched.
    /// Which are matched depends only on the runs' settings, and not on their times.
    fn shift(&self, wait: WaitFor, offered: &Offered, runs: &[&RunTimings]) -> Shift {
        // An option without a common value is what the user wants compared.
        let drawn = offered.iter().filter(|(name, now)| {
            let before = self.options.get(*name);
            before.is_some_and(|it| !it.is_disjoint(now) && it.union(now).count() > 1)
        });
        let election = runs.iter().find_map(|run| run.election_option.as_ref());
        let (mut matched, free): (Vec<_>, Vec<_>) = (drawn.map(|it| it.0))
            .partition(|name| Some(*name) == election || self.options[*name] != offered[*name]);
        let strata = |names: &[&String]| self.strata(wait, names, offered, runs);
        let weight = |names: &[&String]| strata(names).iter().map(shift::weight).sum::<f64>();
        let least = MATCHED_SHARE_MIN * weight(&matched);
        let mut unmatched = Vec::new();
        for name in free {
            matched.push(name);
            if weight(&matched) < least {
                unmatched.extend(matched.pop().cloned());
            }
        }
        Shift::of(wait, strata(&matched), unmatched)
    }

    /// Sorts the earlier and the present runs by their settings and these options.
    fn strata<'a>(
        &'a self,
        wait: WaitFor,
        names: &[&String],
        offered: &Offered,
        runs: &[&'a RunTimings],
    ) -> Vec<Stratum<'a>> {
        let mut strata = BTreeMap::<_, Stratum<'a>>::new();
        let before = self.runs.iter().map(|run| (0, &self.options, run));
        for (night, offered, run) in before.chain(runs.iter().map(|run| (1, offered, *run))) {
            let value = |name: &&String| {
                let only = offered[*name].first().filter(|_| offered[*name].len() == 1);
                run.options.get(*name).or(only)
            };
            // Clients wait for a silent leader until they time out.
            let is_silent = matches!(wait, WaitFor::LeaderPaused | WaitFor::LeaderCutOff);
            let timeout_ms = is_silent.then_some(run.timeout_ms);
            let key = (
                &run.setting,
                timeout_ms,
                Vec::from_iter(names.iter().map(value)),
            );
            let times_us = run.times_us.get(&wait).filter(|it| !it.is_empty());
            strata.entry(key).or_default()[night].extend(times_us.map(Vec::as_slice));
        }
        strata.into_values().collect()
    }
}

/// One kind of wait in one cell.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct WaitRow {
    pub cell: String,
    #[serde(skip)]
    pub wait: WaitFor,
    /// Its quantiles, named after the wait.
    #[serde(flatten)]
    pub quantiles: Latency,
    /// The comparison with the earlier campaign, if that has measured this cell.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub against: Option<Shift>,
}

impl WaitRow {
    pub(super) fn all(summary: &Summary) -> Vec<Self> {
        let mut rows = Vec::new();
        for (cell, runs) in summary.by_cell() {
            let runs = Vec::from_iter(runs.into_iter().filter_map(|run| run.timings.as_ref()));
            let mut times_ns = BTreeMap::<_, Vec<_>>::new();
            for (wait, times_us) in runs.iter().flat_map(|run| &run.times_us) {
                let own = times_us.iter().map(|it| it.saturating_mul(1_000));
                times_ns.entry(*wait).or_default().extend(own);
            }
            let earlier = summary.against_timings.get(cell);
            rows.extend(times_ns.into_iter().filter_map(|(wait, times_ns)| {
                Some(WaitRow {
                    cell: cell.to_owned(),
                    wait,
                    quantiles: Latency::of(wait.into(), times_ns)?,
                    against: earlier.map(|it| it.shift(wait, summary.offered(cell), &runs)),
                })
            }));
        }
        rows
    }
}
