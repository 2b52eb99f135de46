//! Refuse connections: TCP connection attempts get a reset, as from a closed port.

use histories::Value;

use super::common::packets::{DrawnScope, PacketFault, packet_fault, permille_problem};
use super::common::{About, Data, Draws, Family, InWalks, Needs, Processes, Profile};
use crate::aim::{Direction, Peers, Prepared};
use crate::target::{Name, RuleCounts, Target, Treatment};

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::Packets(|| RefuseConnections::default().treatment()),
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1)],
};

packet_fault! {
    /// Refuses new TCP connections. `direction` refers to the packet that opens the connection.
    RefuseConnections for All {
        /// Refused attempts per thousand.
        permille: u32 = 1_000,
        /// Whether to also reset existing connections to force reconnects, if the kernel can.
        reset: bool = true,
    }
}

impl PacketFault for RefuseConnections {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let decks = ["refuse", "refuse peers", "refuse direction"];
        let scope = DrawnScope::draw(draws, decks)?;
        let permille = draws.deal("refuse share", &[1_000, 500])?;
        Some(RefuseConnections {
            permille,
            // Connection attempts are rare, so a narrower scope would seldom have an effect.
            peers: Peers::All,
            direction: Direction::Both,
            links: Vec::new(),
            ..Self::drawn(scope)
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        permille_problem(self.permille)
    }

    fn treatment(&self) -> Treatment {
        Treatment::Refuse {
            permille: self.permille,
        }
    }

    fn after_install(&self, prepared: &Prepared, target: &dyn Target) -> Vec<(Value, Value)> {
        let Some(network) = target.network().ok().filter(|_| self.reset) else {
            return Vec::new();
        };
        let reset = |node: &Name| {
            let others = prepared.links.iter().filter_map(|link| match node {
                node if link.from == *node => Some(link.to.clone()),
                node if link.to == *node => Some(link.from.clone()),
                _ => None,
            });
            let others: Vec<Name> = others.collect();
            // A failed reset only goes into the evidence, because the refusals still work.
            let done = network.reset_connections(node, &others, &self.ports);
            (
                node.clone(),
                done.unwrap_or_else(|error| error.to_string().into()),
            )
        };
        let done = prepared.targets.iter().map(reset);
        let done = done.map(|(node, done)| (Value::Text(node), done)).collect();
        vec![("ended".into(), Value::Map(done))]
    }

    fn evidence(&self, counts: &RuleCounts) -> Vec<(&'static str, u64)> {
        vec![("attempts", counts.packets), ("refused", counts.affected)]
    }
}
