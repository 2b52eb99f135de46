//! What the network knows of the nodes' traffic, whether it is the sandbox's or a relay.

use std::time::Duration;

use faults::{Name, Unavailable};

use super::Cluster;

impl Cluster {
    /// Returns how many bytes of payload each of these nodes has sent to each, if those are counted.
    pub fn traffic(&self, nodes: &[Name]) -> Option<Vec<Vec<u64>>> {
        match (&self.network, &self.relay) {
            (Some(network), _) => network.traffic(nodes),
            (None, Ok(relay)) if relay.leak().is_none() => relay.traffic(nodes),
            (None, _) => None,
        }
    }

    /// Returns the time until every TCP connection of the nodes has tried again.
    pub fn time_to_retransmit(&self) -> Duration {
        match (&self.network, &self.relay) {
            (Some(network), _) => (self.nodes.iter())
                .map(|node| network.time_to_retransmit(&node.spec.name))
                .fold(Duration::ZERO, Duration::max),
            (None, Ok(relay)) => relay.time_to_retransmit(),
            (None, Err(_)) => Duration::ZERO,
        }
    }

    /// Returns why the relay's faults have become unavailable, if traffic passes it by.
    pub fn leak(&self) -> Option<Unavailable> {
        self.relay.as_ref().ok()?.leak()
    }
}
