//! What the samples of a run show: how much the nodes used, and what kept growing with what.
//! None of it changes a verdict. Only the check `bounds` does.

#[cfg(test)]
mod tests;
mod trend;

use std::collections::BTreeMap;

use faults::kinds::Kind;
use histories::{FaultSpan, History};
use serde::{Deserialize, Serialize};
use systems::definition::Growth;

use super::spans::is;
use crate::notes::Note;
use crate::notes::roles::Roles;
use crate::notes::usage::{Series, Usage};
use crate::units::NS_PER_MS;
use trend::Trend;

/// In less time, a system's warm-up looks like growth.
const JUDGED_MS_MIN: u64 = 25_000;
/// The pauses and partitions of five rounds. A slow machine may not get through so many.
const OUTAGES_MIN: usize = 12;

/// What the nodes of a run used. Each map has the measures by name.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Resources {
    /// The highest value on any node. `memory` and `data` are in bytes.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub peaks: BTreeMap<String, i64>,
    /// The definition's bounds in this run.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub bounds: BTreeMap<String, u64>,
    /// Why a measure has no value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub unsampled: BTreeMap<String, String>,
    /// What the scenario `growth` showed, if the run was of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub growth: Option<Trends>,
}

/// The result of the scenario `growth`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Trends {
    /// How many `operations`, `elections` and reset `connections` it had, and its `time` in milliseconds.
    pub activity: BTreeMap<Driver, u64>,
    /// The measures that kept growing.
    pub growing: BTreeMap<String, Increase>,
    /// Those that did not. One that is in neither had too few samples, or the run was too short.
    pub level: Vec<String>,
    /// Whether the workload itself stores more and more.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub workload_grows: bool,
}

/// A measure that kept growing.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Increase {
    /// What its increases coincided with.
    pub with: Driver,
    /// Whether that explains less than half of them, and is only the best guess.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_guess: bool,
    /// The node on which it grew the most.
    pub node: String,
    /// Its lowest value there in the second eighth of the run.
    pub from: i64,
    /// The same in the last eighth.
    pub to: i64,
}

/// What a measure can grow with.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Driver {
    Operations,
    Elections,
    Connections,
    Time,
}

/// How much of each activity there had been at each point.
struct Counts {
    operations: Vec<u64>,
    elections: Vec<u64>,
    /// The connections that faults have reset.
    resets: Vec<u64>,
    /// All that were opened, also by clients and probes.
    opened: Vec<u64>,
    times_ms: Vec<u64>,
    /// How often a node was paused or cut off in all.
    outages: usize,
}

impl Resources {
    /// Returns `None` if the history has no samples, nor a reason for that.
    pub(crate) fn of(history: &History) -> Option<Self> {
        let usage = Usage::last(history.events.nemesis())?.ok()?;
        let mut resources = Resources::default();
        for (name, series) in by_measure(&usage) {
            let peak = series.iter().filter_map(|it| it.peak()).max();
            let failure = series.iter().find_map(|it| it.failure.clone());
            let name = || name.to_owned();
            resources.peaks.extend(peak.map(|it| (name(), it)));
            resources
                .bounds
                .extend(series[0].bound.map(|it| (name(), it)));
            let failure = failure.filter(|_| peak.is_none());
            resources.unsampled.extend(failure.map(|it| (name(), it)));
        }
        let workload = history.header.run.as_ref().map(|it| &*it.workload);
        resources.growth = usage.is_quiet.then(|| Trends {
            workload_grows: !matches!(workload, Some("register" | "kv")),
            ..Trends::of(&usage, &Counts::of(&usage, history))
        });
        Some(resources)
    }
}

impl Trends {
    fn of(usage: &Usage, counts: &Counts) -> Self {
        let total = |counts: &[u64]| {
            let ends = counts.last().zip(counts.first());
            ends.map_or(0, |(last, first)| last.saturating_sub(*first))
        };
        let (points, time_ms) = (counts.times_ms.len(), total(&counts.times_ms));
        let mut trends = Trends {
            activity: BTreeMap::from([
                (Driver::Operations, total(&counts.operations)),
                (Driver::Elections, total(&counts.elections)),
                (Driver::Connections, total(&counts.resets)),
                (Driver::Time, time_ms),
            ]),
            ..Trends::default()
        };
        if points < trend::POINTS_MIN || time_ms < JUDGED_MS_MIN || counts.outages < OUTAGES_MIN {
            return trends;
        }
        for (name, series) in by_measure(usage) {
            let nodes = series.iter().filter_map(|series| {
                Some((&*series.node, Trend::of(series.points.get(..points)?)?))
            });
            let nodes = Vec::from_iter(nodes);
            match Increase::of(name, &nodes, counts) {
                Some(growth) => _ = trends.growing.insert(name.to_owned(), growth),
                None if nodes.is_empty() => {}
                None => trends.level.push(name.to_owned()),
            }
        }
        trends
    }
}

impl Increase {
    /// Looks at the sum of the nodes, and then at each, since the others' noise may hide it.
    fn of(measure: &str, nodes: &[(&str, Trend)], counts: &Counts) -> Option<Self> {
        let grows = |trend: &Trend, nodes| trend.keeps_growing(least_rise(measure, trend, nodes));
        let sum = Trend::sum(nodes.iter().map(|it| &it.1));
        let sum = sum.filter(|sum| grows(sum, nodes.len() as i64));
        let growing = (nodes.iter()).filter(|(_, trend)| sum.is_some() || grows(trend, 1));
        let (node, trend) = growing.max_by_key(|(_, trend)| trend.rise().size())?;
        let (with, misfit) = counts.driver(sum.as_ref().unwrap_or(trend))?;
        Some(Increase {
            with,
            is_guess: misfit > 0.5,
            node: (*node).to_owned(),
            from: trend.rise().from,
            to: trend.rise().to,
        })
    }
}

/// Returns the least rise that counts, in the sum of so many nodes. Allocators and pools of threads
/// creep up by less.
fn least_rise(measure: &str, trend: &Trend, nodes: i64) -> i64 {
    match plain_name(measure) {
        Growth::MEMORY => (nodes << 20).max(trend.rise().from / 20),
        Growth::DATA => nodes * (16 << 10),
        _ => 5 + nodes,
    }
}

impl Counts {
    /// Ends with the last fault. The run may go on for a while, without elections or reconnections.
    fn of(usage: &Usage, history: &History) -> Self {
        let faults = history.faults();
        let end_ns = faults.iter().filter_map(|it| Some(it.heal?.time_ns)).max();
        let is_early = |time_ms: &u64| end_ns.is_none_or(|it| *time_ms <= it / NS_PER_MS);
        let times_ms = Vec::from_iter(usage.times_ms.iter().copied().take_while(is_early));
        let up_to = |events: Vec<(u64, u64)>| {
            let by = |time_ms: &u64| {
                let before = events.iter().filter(|it| it.0 / NS_PER_MS <= *time_ms);
                before.fold(0, |sum, it| it.1.saturating_add(sum))
            };
            times_ms.iter().map(by).collect()
        };
        let is_outage = |it: &&FaultSpan| is(it, |it| matches!(it, Kind::Pause | Kind::Partition));
        let elections = Roles::of(history).changes_ns().into_iter();
        let cut = |counts: &[u64]| counts.iter().copied().take(times_ms.len()).collect();
        Counts {
            operations: cut(&usage.operations),
            elections: up_to(elections.map(|at_ns| (at_ns, 1)).collect()),
            resets: up_to(faults.iter().filter_map(reset_connections).collect()),
            opened: cut(&usage.connections),
            times_ms,
            outages: faults.iter().filter(is_outage).count(),
        }
    }

    /// Returns the activity that fits best, and how badly.
    fn driver(&self, trend: &Trend) -> Option<(Driver, f64)> {
        // Noise favours bursts a little. The last two go on all the time, as operations do, so they must fit far better.
        let candidates = [
            (Driver::Operations, &self.operations, 1.0),
            (Driver::Elections, &self.elections, 1.2),
            (Driver::Connections, &self.resets, 1.2),
            (Driver::Connections, &self.opened, 3.0),
            (Driver::Time, &self.times_ms, 3.0),
        ];
        let fits = candidates.map(|(driver, counts, handicap)| {
            let misfit = trend.misfit(counts);
            (handicap * misfit, (driver, misfit))
        });
        let best = (fits.into_iter()).min_by(|one, other| one.0.total_cmp(&other.0));
        best.map(|it| it.1)
    }
}

/// Returns when a fault has reset connections, and how many.
fn reset_connections(fault: &FaultSpan) -> Option<(u64, u64)> {
    let inject = (fault.inject).filter(|_| is(fault, |it| it == Kind::ResetConnections))?;
    let evidence: BTreeMap<String, BTreeMap<String, u64>> =
        histories::from_value(&fault.inject_evidence)?;
    let counts = evidence.values().flat_map(BTreeMap::values);
    Some((
        inject.time_ns,
        counts.fold(0, |sum, it| it.saturating_add(sum)),
    ))
}

/// Returns each measure with its nodes' series, in the order of sampling.
pub(crate) fn by_measure(usage: &Usage) -> Vec<(&str, Vec<&Series>)> {
    let mut all = indexmap::IndexMap::<_, Vec<_>, rustc_hash::FxBuildHasher>::default();
    for series in &usage.series {
        all.entry(&*series.measure).or_default().push(series);
    }
    all.into_iter().collect()
}

/// Leaves out the group.
fn plain_name(measure: &str) -> &str {
    measure.split_once('/').map_or(measure, |it| it.1)
}

/// Returns whether a measure is in bytes.
pub(crate) fn is_size(measure: &str) -> bool {
    matches!(plain_name(measure), Growth::MEMORY | Growth::DATA)
}

/// Writes a value of a measure: `17`, `1.5 MiB`.
pub(crate) fn quantity(measure: &str, value: impl Into<i128>) -> String {
    let value = value.into();
    match u64::try_from(value) {
        Ok(bytes) if is_size(measure) => bytesize::ByteSize(bytes).to_string(),
        _ => value.to_string(),
    }
}
