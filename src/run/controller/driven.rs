//! The cluster that a run drives: local, on remote hosts, in containers or on pipes.

use std::time::Instant;

use cluster::network::Network;
use cluster::remote::Remote;
use cluster::{Cluster, Entrance};
use faults::{Membership, Target};

/// A cluster whose nodes serve.
pub(super) enum Driven {
    /// On this machine.
    Here(Box<Cluster>),
    /// A node on each of several hosts, or in each of several containers.
    Remote(Box<Remote>),
    /// Programs that speak Maelstrom's protocol on their standard input and output.
    Piped(Box<maelstrom::Cluster>),
}

impl Driven {
    /// Returns the cluster as a fault target.
    pub fn target(&self) -> &dyn Target {
        match self {
            Driven::Here(cluster) => &**cluster,
            Driven::Remote(remote) => &**remote,
            Driven::Piped(cluster) => &**cluster,
        }
    }

    /// Enables membership changes through the system's own interface.
    pub fn set_membership(&mut self, membership: Box<dyn Membership + Send + Sync>) {
        match self {
            Driven::Here(cluster) => cluster.set_membership(membership),
            Driven::Remote(remote) => remote.set_membership(membership),
            Driven::Piped(_) => {}
        }
    }

    /// Returns the entrance to the clients' network.
    pub fn clients_entrance(&self) -> Entrance {
        match self {
            Driven::Here(cluster) => cluster.clients_entrance(),
            Driven::Remote(_) | Driven::Piped(_) => Entrance::plain(),
        }
    }

    /// Returns the entrance to the network from which the controller probes nodes. In a remote
    /// cluster, cuts that affect the clients affect the probes too.
    pub fn control_entrance(&self) -> Entrance {
        match self {
            Driven::Here(cluster) => cluster.control_entrance(),
            Driven::Remote(_) | Driven::Piped(_) => Entrance::plain(),
        }
    }

    /// Describes what happened to the cluster besides faults, with times counted from `zero`.
    pub fn disturbances(&self, zero: Instant) -> Vec<String> {
        match self {
            Driven::Here(cluster) => {
                match cluster.packet_network().map_or(0, Network::missed_packets) {
                    0 => Vec::new(),
                    missed => vec![format!(
                        "the packet switch lost {missed} packets that no fault dropped"
                    )],
                }
            }
            Driven::Remote(remote) => {
                let describe = |(at, text): (Instant, String)| match at.checked_duration_since(zero)
                {
                    Some(time) => format!("at {:.1} s: {text}", time.as_secs_f64()),
                    None => format!("before the run: {text}"),
                };
                remote.disturbances().into_iter().map(describe).collect()
            }
            Driven::Piped(_) => Vec::new(),
        }
    }

    /// Returns the Maelstrom cluster, if this is one.
    pub fn piped(&self) -> Option<&maelstrom::Cluster> {
        match self {
            Driven::Piped(cluster) => Some(cluster),
            _ => None,
        }
    }

    /// Returns why the run cannot continue: a host was lost, or a piped program exited or violated
    /// the protocol.
    pub fn lost(&self) -> Option<String> {
        match self {
            Driven::Here(_) => None,
            Driven::Remote(remote) => remote.lost().map(|lost| lost.to_string()),
            Driven::Piped(cluster) => cluster.net().failure().map(str::to_owned),
        }
    }

    /// Stops every node.
    pub fn stop(self) -> Result<(), String> {
        match self {
            Driven::Here(cluster) => cluster.stop().map_err(|error| error.to_string()),
            Driven::Piped(cluster) => cluster.stop().map_err(|error| error.to_string()),
            Driven::Remote(remote) => remote.stop().map_err(|error| error.to_string()),
        }
    }
}
