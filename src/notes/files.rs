//! What the nodes did to their files.

use std::collections::BTreeMap;

use faults::evidence::DiskGap;
use faults::target::Census;
use serde::{Deserialize, Serialize};

use super::Note;

/// A count for each kind of file operation of all nodes, while the schedule was played.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct FileOperations(pub Census);

impl Note for FileOperations {
    const NAME: &str = "file-operations";
}

/// For each kind of call that the disks refused, the nodes that made it. Recorded at the end, unless none has.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct DiskGaps(pub BTreeMap<DiskGap, Vec<String>>);

impl Note for DiskGaps {
    const NAME: &str = "disk-gaps";
}

impl DiskGaps {
    pub(crate) fn lines(&self) -> impl Iterator<Item = String> {
        (self.0.iter())
            .map(|(gap, nodes)| format!("Whitewater's disk on {} {gap}", nodes.join(", ")))
    }

    /// Names the calls that were refused, as a possible cause of a failure.
    pub(crate) fn into_suspicion(mut self) -> Option<String> {
        self.0.remove(&DiskGap::NoRelay);
        let refusals = Vec::from_iter(self.lines()).join("; ");
        (!refusals.is_empty()).then(|| {
            format!("{refusals}, which may have caused this (see `whitewater docs disk-faults`)")
        })
    }
}
