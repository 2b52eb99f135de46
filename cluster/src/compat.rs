//! Released ways to start a cluster, and to make crash images. The engine uses [`Cluster::start_with`].

use std::collections::BTreeMap;
use std::path::Path;

use basics::Result;
use faults::evidence::Losses;
use faults::{Crash, Name};

use crate::cluster::{Cluster, ClusterOptions, ClusterSpec, Teardown};
use crate::disk::Model;
use crate::error::ClusterError;
use crate::node::spec::NodeCommand;

impl Cluster {
    /// Starts a cluster without further options.
    pub fn start(spec: ClusterSpec) -> Result<Self, ClusterError> {
        Self::start_with(spec, ClusterOptions::default())
    }

    /// Starts a cluster with [`ClusterOptions::teardown`].
    pub fn start_with_teardown(
        spec: ClusterSpec,
        teardown: Teardown,
    ) -> Result<Self, ClusterError> {
        Self::start_with(
            spec,
            ClusterOptions {
                teardown,
                ..ClusterOptions::default()
            },
        )
    }

    /// Sets [`ClusterOptions::restarts`] after the start. Only the first call counts.
    pub fn restart_with(
        &self,
        commands: BTreeMap<Name, Vec<NodeCommand>>,
    ) -> Result<(), ClusterError> {
        self.set_restarts(commands)
    }

    /// Sets [`ClusterOptions::ordered_disks`] after the start.
    pub fn order_disks(&self) {
        self.set_disk_model(Model::Ordered);
    }

    /// Like [`Cluster::restore_image`] without a selection.
    #[doc(hidden)]
    pub fn restore(&self, name: &str, log: &Path, instant_ns: u64, crash: Crash) -> Result<Losses> {
        self.restore_image(name, log, instant_ns, crash, None)
    }
}

/// The released form of [`crate::crash_images`].
pub mod images {
    use std::collections::{BTreeMap, BTreeSet};
    use std::io;
    use std::path::Path;
    use std::sync::Arc;

    use faults::Crash;
    use faults::evidence::Losses;
    use faults::target::FileAccess;

    use crate::disk::images;
    pub use crate::disk::images::RECORDING_BYTES_MAX;

    basics::released! {
        /// One operation, and the state of the folder after it.
        #[derive(Debug)]
        pub struct Step => images::Step {
            time_ns: u64, until_ns: u64, access: FileAccess, kind: FileAccess,
            shape: Arc<BTreeMap<(String, bool), bool>>, unsynced: Arc<BTreeSet<String>>,
            tear: Option<Crash>,
        }
        and { reorderings: Vec::new(), changes: 0 }
    }

    basics::released! {
        /// What a node did to its files.
        #[derive(Debug, Default)]
        pub struct Survey => images::Survey {
            steps: Vec<Step> as _, end_ns: u64, is_full: bool, has_mapped_writes: bool,
        }
    }

    /// Lists the steps of a recording.
    pub fn survey(log: &Path, scratch: &Path) -> io::Result<Survey> {
        images::survey(log, scratch).map(Survey::from)
    }

    /// Fills the empty folder `data` with what a crash just before `instant_ns` would have left.
    pub fn derive(log: &Path, instant_ns: u64, crash: Crash, data: &Path) -> io::Result<Losses> {
        images::derive(log, instant_ns, crash, None, data)
    }
}
