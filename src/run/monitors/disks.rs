//! Follows what the nodes do on their disks.

use std::collections::BTreeSet;
use std::fs;

use faults::Target;
use faults::injector::Injector;
use faults::schedule::{Condition, Planned, Schedule, Sightings, Sign};
use faults::target::{Census, FileAccess};
use histories::Fault;

use crate::notes::files::DiskGaps;
use crate::notice::Failure;
use crate::plan::format::Plan;
use crate::store::RunFolder;

/// Looks for the file operations and the firings that a schedule waits for.
pub(crate) struct DiskWatch<'a> {
    target: &'a dyn Target,
    operations: BTreeSet<FileAccess>,
    /// The faults whose firing is awaited.
    awaited: BTreeSet<u64>,
    /// Those of them that have fired.
    pub fired: BTreeSet<u64>,
}

impl<'a> DiskWatch<'a> {
    pub(crate) fn new(schedule: &Schedule, target: &'a dyn Target) -> Self {
        let conditions = schedule.faults.iter().flat_map(Planned::alternatives);
        DiskWatch {
            target,
            operations: schedule.awaited_operations(),
            awaited: conditions.filter_map(Condition::fired).collect(),
            fired: BTreeSet::new(),
        }
    }

    /// Asks the disks what happened since the last call. One that cannot answer meets no condition.
    pub(crate) fn poll(&mut self, injector: &Injector, sightings: &mut Sightings) {
        for (id, ..) in injector.active() {
            let is_open = self.awaited.contains(&id) && !self.fired.contains(&id);
            if is_open && injector.has_fired(id, self.target) {
                self.fired.insert(id);
            }
        }
        for access in &self.operations {
            for node in self.target.nodes() {
                if (self.target.disks()).is_ok_and(|it| it.has_seen(&node, access).unwrap_or(false))
                {
                    sightings.add(Sign::File(access.clone()), node);
                }
            }
        }
    }

    /// Takes in a fault's healing, since it may have fired after the last poll.
    pub(crate) fn note_healing(&mut self, fault: &Fault) {
        if self.awaited.contains(&fault.id) && fault.effective == Some(true) {
            self.fired.insert(fault.id);
        }
    }
}

/// Returns the file operations of all nodes since the last call, if they have disks of their own.
pub(crate) fn take_census(target: &dyn Target) -> Option<Census> {
    let (disks, mut all) = (target.disks().ok()?, Census::new());
    for node in target.nodes() {
        match disks.take_census(&node) {
            Ok(census) => {
                for (kind, count) in census {
                    *all.entry(kind).or_default() += count;
                }
            }
            Err(error) => tracing::warn!(%node, %error, "failed to count its file operations"),
        }
    }
    Some(all)
}

/// Returns where the disks have fallen short, if anywhere. The nodes must have stopped.
pub(crate) fn gaps(plan: &Plan, folder: &RunFolder) -> Option<DiskGaps> {
    let mut gaps = DiskGaps::default();
    for node in plan.system.nodes.iter().filter(|_| plan.disk_faults) {
        let log = folder.node_path(node).join(cluster::DISK_GAPS_LOG);
        let log = fs::read_to_string(log).unwrap_or_default();
        for gap in log.lines().flat_map(serde_json::from_str) {
            gaps.0.entry(gap).or_default().push(node.to_string());
        }
    }
    (!gaps.0.is_empty()).then_some(gaps)
}

/// Adds the calls that the disks have refused to the error of a run, which has no verdict to name them.
pub(crate) fn name_gaps(mut failure: Failure, plan: &Plan, folder: &RunFolder) -> Failure {
    if let Some(suspicion) = gaps(plan, folder).and_then(DiskGaps::into_suspicion) {
        failure.text = format!("{}\n{suspicion}", failure.text);
    }
    failure
}
