//! Runs unmodified Maelstrom node programs, which exchange one JSON message per line on standard
//! input and output.
//!
//! This crate is a part of Whitewater's engine. Programs use the crate `whitewater`.
//!
//! - `Cluster` holds the node processes and their network. It is a `faults::Target`, so kills,
//!   pauses, partitions, loss, delay, duplication and reordering work as on other clusters.
//! - `Net` delivers each message at its deadline. Random decisions about a message depend on the
//!   run's seed, its link and its sequence number on that link.
//! - `Client` sends a request to a node and waits for the reply.
//! - `Challenge` defines a workload and its requests. `NodeClient` performs them in a run.
//!
//! The network also hosts the services `lin-kv`, `seq-kv`, `lww-kv` and `lin-tso`.

// Portable modules have parts that only a run uses.
#![cfg_attr(not(target_os = "linux"), allow(dead_code))]

pub mod challenges;

mod client;
#[cfg(target_os = "linux")]
mod cluster;
mod errors;
mod exact;
mod journal;
mod latency;
mod link;
mod message;
mod net;
mod node_client;
#[cfg(target_os = "linux")]
mod nodes;
mod options;
mod print;
mod services;
mod session;
mod stats;
#[cfg(target_os = "linux")]
mod target;
mod topology;

pub use challenges::Challenge;
pub use client::Client;
pub use journal::Shown;
pub use latency::{Latency, LatencyDist};
pub use net::{NODES_MAX, Net};
pub use node_client::NodeClient;
pub use options::{Availability, MaelstromOptions, Partitions, fraction_ppm};
pub use print::Print;
pub use services::SERVICES;
pub use topology::Topology;
#[cfg(target_os = "linux")]
pub use {
    crate::cluster::{Cluster, ClusterSpec, OpenError},
    nodes::{Nodes, NodesSpec, StartError},
};
