//! Partition: directed links are cut atomically, and restored atomically by healing.

use serde::{Deserialize, Serialize};

use super::common::packets::{ports_problem, time_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Holds, InWalks, Needs, Processes, Profile, Site,
    Undo,
};
use crate::aim::{Aim, Cut, Direction, Peers, Prepared, Shape};
use crate::target::{Name, Treatment};

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::Cuts,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(10),
    // Partitions have the most variants.
    weights: &[
        (Profile::Gentle, 2),
        (Profile::Default, 2),
        (Profile::Hostile, 2),
        (Profile::Disk, 1),
        (Profile::Clock, 2),
        (Profile::Explore, 3),
    ],
};

/// Divides the nodes from each other, from the clients, or both.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Partition {
    /// How the nodes are divided.
    pub shape: Shape,
    /// Whether to drop packets to the isolated nodes, from them, or both.
    pub direction: Direction,
    /// Whether the nodes are cut off from the other nodes, the clients, or both.
    pub peers: Peers,
    /// Drops only packets to or from these TCP or UDP ports. Empty means all packets.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<u16>,
    /// The flapping period. Links are cut in its first half and restored in its second. 0 keeps
    /// them cut.
    pub flap_period_ms: u64,
}

impl FaultKind for Partition {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        use Direction::{Both, In, Out};
        let divides = |shape: &&Shape| !shape.cuts(Both, draws.nodes, None).is_empty();
        let mut shapes: Vec<Shape> = Shape::ALL.iter().filter(divides).copied().collect();
        // A star around the leader would cut no link in use, so stars are left to scenarios.
        shapes.retain(|shape| *shape != Shape::Star);
        let shape = draws.deal("partition", &shapes)?;
        let direction = draws.deal("partition direction", &[Both, Both, Both, Both, In, Out])?;
        // Clients usually stay connected, because requests to isolated nodes expose wrong answers.
        let reach = [[Peers::Nodes; 7].as_slice(), &[Peers::All]].concat();
        let peers = draws.deal("partition peers", &reach)?;
        let flaps = draws.deal(
            "partition flapping",
            &[false, false, false, false, false, true],
        )?;
        let flap_period_ms = if flaps { draws.between(100, 1_000) } else { 0 };
        Some(Partition {
            shape,
            direction,
            peers: if shape.has_sides() {
                peers
            } else {
                Peers::Nodes
            },
            ports: Vec::new(),
            flap_period_ms,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        if self.peers.has_clients() && !self.shape.has_sides() {
            let why = format!("a {} sets no nodes apart from the clients", self.shape);
            return Some(("peers", why));
        }
        ports_problem(&self.ports).or_else(|| time_problem("flap_period_ms", self.flap_period_ms))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Cut(Cut {
            shape: self.shape,
            direction: self.direction,
            peers: self.peers,
        })
    }

    /// Keeps the plan's order, because it isolates nodes in any state.
    fn preferred(&self, order: &[Name], _: &Holds) -> Vec<Name> {
        order.to_vec()
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Rejoin(prepared.links.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let flap_period_ms = self.flap_period_ms;
        site.impose_on_links(&self.ports, Treatment::Cut { flap_period_ms })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_links(|counts| {
            let evidence = vec![("dropped_packets", counts.affected)];
            (evidence, counts.affected > 0)
        })
    }
}
