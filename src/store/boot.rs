//! The order to start a run's nodes on the data of another run: on its crash images, or on its preload.

use std::path::PathBuf;

use basics::{Context, Result};
use cluster::selection::Selection;
use faults::Crash;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::{RunFolder, StoreError};
use crate::notes::images::{CrashImage, Recording};
use crate::plan::elections::USUAL_MS;
use crate::plan::format::Plan;

/// Enough operations a second to notice soon that the cluster serves. A slow system gets fewer, since
/// it refuses them all until it has a leader.
const RATE_PER_S: u64 = 40;
const RATE_PER_S_MIN: u64 = 10;

/// Where a run begins, in place of a first start.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Boot {
    /// The folder of the recorded run.
    pub source: PathBuf,
    /// The folder of the run on whose images that one began, if any.
    pub parent: Option<PathBuf>,
    pub recording: Recording,
    /// The crash comes just before this time of the disks' recordings.
    pub instant_ns: u64,
    pub crash: Crash,
    /// Set if a power loss takes only some of the unsynced changes.
    pub selection: Option<Selection>,
    pub image: CrashImage,
    /// Whether the run ends once the node has stayed up alone.
    pub is_brief: bool,
    /// Whether the run is recorded in turn, so that its recovery can be crashed.
    pub is_recorded: bool,
    /// Whether the final reads do not wait for stale replicas. A wrong answer then proves nothing.
    pub is_hasty: bool,
}

/// The order to start on what the run in this folder has preloaded.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Preloaded(pub PathBuf);

/// What a run's folder tells its controller besides the plan. The file exists only until that has read it,
/// since the other run does not stay.
pub(crate) trait Order: Serialize + DeserializeOwned {
    const FILE: &str;

    fn write(&self, folder: &RunFolder) -> Result<(), StoreError> {
        let json = serde_json::to_vec(self).map_err(|error| StoreError::Io {
            action: "write",
            path: folder.path().join(Self::FILE),
            source: error.into(),
        })?;
        folder.write(Self::FILE, &json)
    }

    /// Reads and removes a folder's order, if it has one.
    fn take(folder: &RunFolder) -> Result<Option<Self>> {
        let path = folder.path().join(Self::FILE);
        if !path.exists() {
            return Ok(None);
        }
        let json = std::fs::read(&path).or_failed(path.display())?;
        std::fs::remove_file(&path).or_failed(path.display())?;
        serde_json::from_slice(&json).or_failed(path.display())
    }
}

impl Order for Boot {
    const FILE: &str = "boot.json";
}

impl Order for Preloaded {
    const FILE: &str = "preloaded.json";
}

impl Preloaded {
    /// Returns what is left to do of a plan. The stored plan is whole, so that a replay preloads anew.
    pub(crate) fn rest_of(mut plan: Plan) -> Plan {
        plan.workload.preload_updates = 0;
        plan
    }

    pub(crate) fn former_folder_of(&self, node: &str) -> PathBuf {
        super::node_in(&self.0, node)
    }
}

impl Boot {
    /// Returns what is left to do of a plan. The stored plan is whole, so that a replay records anew.
    pub(crate) fn rest_of(&self, mut plan: Plan) -> Plan {
        plan.only_serve();
        plan.workload.preload_updates = 0;
        plan.images.take_if(|_| !self.is_recorded);
        // A client may keep to one node.
        plan.workload.clients = plan.system.nodes.len().max(2) as u64;
        // Which values are large depends on the rate.
        if plan.workload.large_value_bytes == 0 {
            let election_ms = plan.election_ms().unwrap_or(0).max(USUAL_MS);
            plan.workload.rate_per_s = (RATE_PER_S * USUAL_MS / election_ms).max(RATE_PER_S_MIN);
        }
        plan
    }

    /// Returns the folders that a node had before the crashes.
    pub(crate) fn former_folders_of(&self, node: &str) -> impl Iterator<Item = PathBuf> {
        let folders = self.parent.iter().chain([&self.source]);
        folders.map(move |folder| super::node_in(folder, node))
    }

    /// Returns the recording of a node, and how that node crashes.
    pub(crate) fn origin_of(&self, node: &str) -> (PathBuf, Crash, Option<&Selection>) {
        let log = super::recording_in(&self.source, node);
        match self.image.node == node {
            true => (log, self.crash, self.selection.as_ref()),
            false => (log, Crash::Kill, None),
        }
    }
}
