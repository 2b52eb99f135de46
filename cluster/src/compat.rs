//! Released ways to start a cluster. The engine uses [`Cluster::start_with`].

use std::collections::BTreeMap;

use faults::Name;

use crate::cluster::{Cluster, ClusterOptions, ClusterSpec, Teardown};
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
        self.set_disks_ordered();
    }
}
