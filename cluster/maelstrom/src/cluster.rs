//! A cluster of node processes and their simulated network.

use std::io;
use std::path::PathBuf;
use std::time::Instant;

use crate::journal::Journal;
use crate::journal::Shown;
use crate::latency::Latency;
use crate::link::Conditions;
use crate::net::Net;
use crate::nodes::{Nodes, NodesSpec, StartError};

/// The configuration of a cluster.
#[derive(Debug, Clone)]
pub struct ClusterSpec {
    /// The nodes.
    pub nodes: NodesSpec,
    /// The seed for the network's random decisions.
    pub seed: u64,
    /// How long messages between nodes and services take.
    pub latency: Latency,
    /// The loss rate between nodes and services, in parts per million.
    pub loss_ppm: u32,
    /// The path of the message log.
    pub messages: PathBuf,
    /// Callbacks that print messages.
    pub shown: Shown,
}

/// The nodes and their network. Dropping the cluster stops both.
pub struct Cluster {
    pub(crate) nodes: Nodes,
    pub(crate) net: Net,
}

/// An error from creating a cluster.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The message log cannot be created.
    #[error("failed to create {}: {error}", path.display())]
    Journal {
        /// The log's path.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The router thread cannot be spawned.
    #[error("failed to start a thread: {0}")]
    Thread(io::Error),
    /// The nodes cannot be set up.
    #[error(transparent)]
    Start(#[from] StartError),
}

impl From<OpenError> for basics::Error {
    fn from(error: OpenError) -> Self {
        basics::Error::failed(error)
    }
}

impl Cluster {
    /// Creates the network without starting the nodes. Times are measured from `start`.
    ///
    /// # Errors
    /// Fails if the message log or a thread cannot be created.
    pub fn open(spec: ClusterSpec, start: Instant) -> Result<Self, OpenError> {
        let journal = Journal::create(&spec.messages, spec.shown).map_err(|error| {
            let path = spec.messages.clone();
            OpenError::Journal { path, error }
        })?;
        let conditions = Conditions {
            latency: spec.latency,
            loss_ppm: spec.loss_ppm,
        };
        let net = Net::new(
            spec.nodes.names.clone(),
            spec.seed,
            conditions,
            journal,
            start,
        );
        net.deliver_in_background().map_err(OpenError::Thread)?;
        let nodes = Nodes::new(spec.nodes, net.clone())?;
        Ok(Cluster { nodes, net })
    }

    /// Returns the nodes.
    pub fn nodes(&self) -> &Nodes {
        &self.nodes
    }

    /// Returns the network.
    pub fn net(&self) -> &Net {
        &self.net
    }

    /// Kills all nodes and closes the network.
    ///
    /// # Errors
    /// Fails if a process survives.
    pub fn stop(&self) -> Result<(), cluster::ClusterError> {
        let stopped = self.nodes.stop();
        self.net.close();
        stopped
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // A surviving process is killed by its init when this process exits.
        if let Err(error) = self.stop() {
            tracing::warn!("failed to stop the nodes: {error}");
        }
    }
}
