//! What a run records if another may start on its data, or if it starts on that of another.

use serde::{Deserialize, Serialize};

use super::Note;
use super::stall::Stall;
use crate::plan::images::Window;
use crate::plan::limits::Basis;

/// The folder of a failed run that has each node's image as it was before the start.
pub(crate) const IMAGES: &str = "images";

/// What another run needs to go on from an instant of this one. Recorded at the end.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Recording {
    /// A time of the disks' recordings, less this, is a time of the history.
    pub lead_ns: i64,
    /// How many keys each slot of the workload has had.
    pub generations: Vec<u64>,
    /// How long the cluster took for its first start.
    pub start_ms: u64,
}

impl Note for Recording {
    const NAME: &str = "recording";
}

impl Recording {
    /// The first start lies before the history's time, and counts as its beginning.
    pub(crate) fn history_ns(&self, disk_ns: u64) -> u64 {
        disk_ns.saturating_add_signed(-self.lead_ns)
    }
}

/// The operations before this note are copied from the run that has made the preload. Its nodes were killed,
/// and these have started on copies of their data directories.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Preload {
    /// The seed of that run.
    pub seed: Option<u64>,
}

impl Note for Preload {
    const NAME: &str = "preload";
}

/// All events before this note are copied from another run. The nodes start on what a crash at that
/// instant would have left.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct CrashImage {
    pub node: String,
    pub window: Window,
    /// The node's last file operations, and those that it did not get to.
    pub done: Vec<String>,
    pub undone: Vec<String>,
    /// The nodes that start with it. The others return once these have served.
    pub peers: Vec<String>,
}

impl Note for CrashImage {
    const NAME: &str = "crash-image";
}

impl CrashImage {
    /// Returns the sentences that describe it.
    pub(crate) fn sentences(&self) -> Vec<String> {
        let CrashImage { node, window, .. } = self;
        let company = match &self.peers[..] {
            [] => String::new(),
            peers => format!(" It started with {}, as of that instant.", peers.join(", ")),
        };
        let quoted =
            |steps: &[String]| Vec::from_iter(steps.iter().map(|step| format!("`{step}`")));
        let steps = [
            quoted(&self.done),
            vec!["CRASH".to_owned()],
            quoted(&self.undone),
        ]
        .concat();
        vec![
            format!("The data of {node} is a crash image: {window}.{company}"),
            format!("Its file operations: {}.", steps.join(", ")),
        ]
    }
}

/// The nodes that started on crash images took no update without the others.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Unserved {
    pub nodes: Vec<String>,
    #[serde(flatten)]
    pub stall: Stall,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for Unserved {
    const NAME: &str = "unserved";
}
