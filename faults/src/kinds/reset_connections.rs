//! Reset connections: the kernel aborts a node's TCP connections once. Both ends get an error
//! immediately and may reconnect.

use serde::{Deserialize, Serialize};

use super::common::packets::ports_problem;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
    leaf_values,
};
use crate::aim::{Aim, Peers, Prepared, Role};
use crate::target::{CLIENTS, Name};

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::Resets,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(4),
    weights: &[(Profile::Hostile, 1), (Profile::Explore, 1)],
};

/// Aborts the TCP connections of nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ResetConnections {
    /// The target nodes.
    pub target: Role,
    /// The peers whose connections with the targets are aborted.
    pub peers: Peers,
    /// Aborts only connections to or from these ports. Empty means all connections.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<u16>,
}

impl Default for ResetConnections {
    fn default() -> Self {
        ResetConnections {
            target: Role::default(),
            peers: Peers::All,
            ports: Vec::new(),
        }
    }
}

impl FaultKind for ResetConnections {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        use Role::{All, Follower, Leader, One};
        let target = draws.target_among("reset", &[Leader, Leader, Follower, One, All])?;
        let peers = draws.deal("reset peers", &[Peers::All, Peers::All, Peers::Nodes])?;
        Some(ResetConnections {
            target,
            // A single node has only client connections.
            peers: if draws.nodes.len() < 2 {
                Peers::Clients
            } else {
                peers
            },
            ports: Vec::new(),
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        ports_problem(&self.ports)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// The target nodes keep serving.
    fn takes_majority_down(&self) -> bool {
        false
    }

    /// A reset is a one-off action, so the duration only covers its consequences.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        Some(draws.between(50, 300))
    }

    fn prepare(&self, order: &[Name], leader: Option<&str>) -> Prepared {
        match self.peers == Peers::Nodes && order.len() < 2 {
            true => Prepared::default(),
            false => self.aim().resolve(order, leader),
        }
    }

    fn undo(&self, _: &Prepared) -> Undo {
        Undo::Nothing
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let nodes = site.target.nodes();
        let mut effect = Effect::on_each(site.nodes(), |node| {
            let mut others: Vec<Name> = Vec::new();
            if self.peers.has_nodes() {
                others.extend(nodes.iter().filter(|other| *other != node).cloned());
            }
            if self.peers.has_clients() {
                others.push(CLIENTS.into());
            }
            let network = site.target.network()?;
            network.reset_connections(node, &others, &self.ports)
        });
        let is_any = |found: &histories::Value| {
            leaf_values(found)
                .iter()
                .any(|leaf| leaf.as_int().is_some_and(|count| count > 0))
        };
        effect.effective = Some(effect.any(is_any));
        effect
    }

    fn heal(&self, _: &mut Site<'_>) -> Effect {
        Effect::default()
    }
}
