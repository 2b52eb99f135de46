//! What the nodes of a cell used over all its runs, and what kept growing.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Summary;
use crate::judge::growth::{Driver, Resources};

/// One measure, over the runs of a cell.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Use {
    /// The highest value on any node in any run.
    pub peak: Option<i64>,
    /// The same in the runs of the scenario `growth`, whose load is the same every night.
    pub quiet_peak: Option<i64>,
    /// How many of those runs could tell whether it grows.
    pub judged: u64,
    /// In how many it kept growing, by what it grew with.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub grew: BTreeMap<Driver, u64>,
    /// In how many of those that cause is only the best guess.
    pub guessed: u64,
    /// Why it has no value in some runs.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unsampled: BTreeSet<String>,
}

/// Returns the measures of each cell, by name.
pub(super) fn uses(summary: &Summary) -> BTreeMap<String, BTreeMap<String, Use>> {
    let mut all = BTreeMap::new();
    for run in &summary.runs {
        if let Some(resources) = &run.resources {
            count(all.entry(run.cell.clone()).or_default(), resources);
        }
    }
    all
}

fn count(uses: &mut BTreeMap<String, Use>, run: &Resources) {
    for (name, why) in &run.unsampled {
        let own = uses.entry(name.clone()).or_default();
        own.unsampled.insert(why.clone());
    }
    for (name, peak) in &run.peaks {
        let own = uses.entry(name.clone()).or_default();
        own.peak = own.peak.max(Some(*peak));
        let Some(trends) = &run.growth else {
            continue;
        };
        own.quiet_peak = own.quiet_peak.max(Some(*peak));
        let growth = trends.growing.get(name);
        own.judged += u64::from(growth.is_some() || trends.level.contains(name));
        if let Some(growth) = growth {
            *own.grew.entry(growth.with).or_default() += 1;
            own.guessed += u64::from(growth.is_guess);
        }
    }
}
