//! A cell: one combination of system, workload and options in a campaign.

use std::io::Read;

use super::sequence::{OVERHEAD_MS, needed_ms};
use super::{CellSummary, Experiments};
use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::plan::programs;

/// The source of a cell's plans.
#[derive(Debug)]
pub(crate) struct Cell {
    pub summary: CellSummary,
    pub plan: Plan,
    /// Varies the plan between runs. Without it, only the seed varies.
    pub experiments: Option<Experiments>,
}

impl Cell {
    pub fn new(plan: Plan, experiments: Option<Experiments>) -> Self {
        let faults = match plan.faults.required {
            true => "custom".to_owned(),
            false => plan.faults.profile.to_string(),
        };
        let summary = CellSummary {
            name: format!("{}/{}/{faults}", plan.system.name, plan.workload.name),
            system: plan.system.name.clone(),
            version: version(&plan).unwrap_or_else(|| "unknown".to_owned()),
            weight: 1,
            options: Vec::new(),
        };
        Cell {
            summary,
            plan,
            experiments,
        }
    }

    /// Returns the time that even the shortest run needs.
    pub fn least_ms(&self) -> u64 {
        match &self.experiments {
            Some(experiments) => experiments.shortest_ms() + OVERHEAD_MS,
            None => needed_ms(&self.plan),
        }
    }

    /// Returns the next run's plan.
    pub fn next(&mut self, seed: u64, left_ms: u64) -> Result<Plan, PlanError> {
        match &mut self.experiments {
            Some(experiments) => experiments.next(seed, left_ms),
            None => self.plan.reseed(seed),
        }
    }
}

/// Returns the version that the program reports and a checksum of its file, since nightly builds
/// often report the same version.
fn version(plan: &Plan) -> Option<String> {
    let system = Some(&plan.system).filter(|it| it.is_here())?;
    let definition = system.definition().ok()?;
    let found = programs::find(&definition, system.binary.as_deref(), system.here()).ok()?;
    let Some(path) = found.path else {
        return found.version;
    };
    let mut file = std::fs::File::open(path).ok()?;
    let (mut checksum, mut block) = (crc32fast::Hasher::new(), vec![0; 1 << 16]);
    while let length @ 1.. = file.read(&mut block).ok()? {
        checksum.update(&block[..length]);
    }
    Some(format!(
        "{}{:08x}",
        found.version.map(|it| it + "+").unwrap_or_default(),
        checksum.finalize()
    ))
}
