//! Assigns network rules to the hosts that enforce them.
//!
//! A cut drops packets for a node on arrival at its host, so the sender sees only silence, as in a
//! real network. Packets for clients are dropped as they leave the node's host, because this
//! machine's network is never changed.

use std::net::Ipv4Addr;

use faults::{CLIENTS, Link, Name, Rule, TargetError, Treatment};

use super::wire::{Cut, HostRules, Shaping};
use super::{duplicates, netem};

/// Why some packet faults are unavailable on hosts.
pub(super) const UNSUPPORTED: &str =
    "reordering, refusals and repaired checksums need the sandbox's packet switch";

/// The source and destination addresses of one node, or of the clients.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct AddressSet(pub Vec<Ipv4Addr>);

impl AddressSet {
    /// Adds addresses, skipping duplicates.
    pub(crate) fn add(&mut self, addresses: impl IntoIterator<Item = Ipv4Addr>) {
        for address in addresses {
            if !self.0.contains(&address) {
                self.0.push(address);
            }
        }
    }

    /// Returns the primary address, to which peers connect.
    pub(crate) fn first(&self) -> Option<Ipv4Addr> {
        self.0.first().copied()
    }
}

/// The addresses of all nodes and of the clients.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Map {
    pub nodes: Vec<(Name, AddressSet)>,
    pub clients: AddressSet,
}

impl Map {
    /// The addresses of a node or of the clients.
    pub(crate) fn of(&self, name: &str) -> Result<&AddressSet, TargetError> {
        if name == CLIENTS {
            return Ok(&self.clients);
        }
        self.place(name).map(|at| &self.nodes[at].1)
    }

    /// Returns a node's index.
    pub(crate) fn place(&self, name: &str) -> Result<usize, TargetError> {
        let at = self.nodes.iter().position(|(node, _)| &**node == name);
        at.ok_or_else(|| TargetError(format!("there is no node {name}")))
    }

    /// Returns the rules of each node's host, in the order of nodes.
    ///
    /// # Errors
    /// A rule names an unknown node, or hosts cannot apply it.
    pub(crate) fn place_rules(&self, rules: &[Rule]) -> Result<Vec<HostRules>, TargetError> {
        let mut hosts = vec![HostRules::default(); self.nodes.len()];
        for (at, host) in hosts.iter_mut().enumerate() {
            for rule in rules {
                let (fault, ports) = (rule.fault, rule.ports.clone());
                match rule.treatment {
                    Treatment::Cut { flap_period_ms } => {
                        let pairs: Result<Vec<_>, _> = rule
                            .links
                            .iter()
                            .map(|link| self.dropped_at(at, link))
                            .collect();
                        host.cuts.push(Cut {
                            fault,
                            ports,
                            flap_period_ms,
                            pairs: pairs?.concat(),
                        });
                    }
                    treatment if netem::supports(treatment) || duplicates::supports(treatment) => {
                        let outgoing = rule
                            .links
                            .iter()
                            .filter(|link| link.from == self.nodes[at].0);
                        let peers: Result<Vec<_>, _> = outgoing
                            .map(|link| self.of(&link.to).map(|ends| &ends.0[..]))
                            .collect();
                        host.shapings.push(Shaping {
                            fault,
                            ports,
                            treatment,
                            peers: peers?.concat(),
                        });
                    }
                    _ => return Err(TargetError(UNSUPPORTED.into())),
                }
            }
            host.cuts.retain(|cut| !cut.pairs.is_empty());
            host.shapings.retain(|shaping| !shaping.peers.is_empty());
        }
        Ok(hosts)
    }

    /// Returns the addresses of the clients and of all nodes but this one.
    pub(crate) fn peers_of(&self, node: &Name) -> Vec<Ipv4Addr> {
        let others = self
            .nodes
            .iter()
            .filter(|(name, _)| name != node)
            .map(|(_, ends)| ends);
        others
            .chain([&self.clients])
            .flat_map(|ends| ends.0.clone())
            .collect()
    }

    /// Returns the source and destination pairs that node `at`'s host must drop to cut `link`.
    fn dropped_at(&self, at: usize, link: &Link) -> Result<Vec<(Ipv4Addr, Ipv4Addr)>, TargetError> {
        let host = if &*link.to == CLIENTS {
            self.place(&link.from)?
        } else {
            self.place(&link.to)?
        };
        let (from, to) = (self.of(&link.from)?, self.of(&link.to)?);
        if host != at {
            return Ok(Vec::new());
        }
        let pairs = from
            .0
            .iter()
            .flat_map(|from| to.0.iter().map(move |to| (*from, *to)));
        Ok(pairs.collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ends(numbers: &[u8]) -> AddressSet {
        AddressSet(
            numbers
                .iter()
                .map(|last| Ipv4Addr::new(10, 0, 0, *last))
                .collect(),
        )
    }

    fn map() -> Map {
        Map {
            nodes: vec![("n1".into(), ends(&[1])), ("n2".into(), ends(&[2, 12]))],
            clients: ends(&[9]),
        }
    }

    fn rule(links: &[(&str, &str)]) -> Rule {
        let link = |(from, to): &(&str, &str)| Link {
            from: (*from).into(),
            to: (*to).into(),
        };
        Rule {
            fault: 4,
            links: links.iter().map(link).collect(),
            ports: vec![8080],
            treatment: Treatment::Cut { flap_period_ms: 7 },
        }
    }

    #[test]
    fn cuts_apply_on_ingress_to_nodes_and_on_egress_to_clients() {
        type Links = &'static [(&'static str, &'static str)];
        type Pairs = &'static [(u8, u8)];
        let rows: [(Links, [Pairs; 2]); 5] = [
            (&[("n1", "n2")], [&[], &[(1, 2), (1, 12)]]),
            (&[("n2", "n1")], [&[(2, 1), (12, 1)], &[]]),
            (&[("clients", "n1")], [&[(9, 1)], &[]]),
            (&[("n2", "clients")], [&[], &[(2, 9), (12, 9)]]),
            (&[], [&[], &[]]),
        ];
        for (links, expected) in rows {
            let cuts = map().place_rules(&[rule(links)]).unwrap();
            for (HostRules { cuts, .. }, expected) in cuts.iter().zip(expected) {
                let pairs = cuts.iter().flat_map(|cut| &cut.pairs);
                let pairs: Vec<_> = pairs.map(|(a, b)| (a.octets()[3], b.octets()[3])).collect();
                assert_eq!(pairs, expected, "{links:?}");
                assert!(
                    cuts.iter()
                        .all(|cut| (cut.fault, cut.flap_period_ms) == (4, 7))
                );
            }
        }
    }

    #[test]
    fn unknown_nodes_and_unsupported_treatments_are_rejected() {
        assert!(map().place_rules(&[rule(&[("n1", "n3")])]).is_err());
        let mut rule = rule(&[("n1", "n2")]);
        rule.treatment = Treatment::Refuse { permille: 10 };
        assert!(map().place_rules(&[rule]).is_err());
    }
}
