//! Selection of the links that a network fault acts on.

use std::collections::BTreeSet;

use strum::{IntoStaticStr, VariantArray};

use super::{Direction, Role, Shape, Surroundings};
use crate::names::by_name;
use crate::target::{CLIENTS, Link, Name};

/// The peers whose traffic with the target nodes is affected.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Peers {
    /// The other nodes. Clients can still reach an isolated node, so it can give a wrong answer.
    #[default]
    Nodes,
    /// The clients.
    Clients,
    /// The other nodes and the clients.
    All,
}
by_name!(Peers, "peers");

impl Peers {
    pub(crate) fn has_nodes(self) -> bool {
        self != Peers::Clients
    }

    pub(crate) fn has_clients(self) -> bool {
        self != Peers::Nodes
    }
}

/// How a partition divides the cluster.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cut {
    pub shape: Shape,
    pub direction: Direction,
    pub peers: Peers,
}

impl Cut {
    /// Returns the isolated nodes and the links to cut, given the order of preference and the
    /// leader. Other groups are on the far side of the cut. A bridge, a ring and a star have none,
    /// and stay within their group.
    pub(crate) fn resolve(
        &self,
        order: &[Name],
        leader: Option<&str>,
        around: &Surroundings,
    ) -> (Vec<Name>, Vec<Link>) {
        let targets = match around.whole_group {
            true => order.to_vec(),
            false => self.shape.targets(order, leader),
        };
        let mut links = match around.spares_own {
            true => Vec::new(),
            false => self.shape.cuts(self.direction, order, leader),
        };
        let has_far_side = self.shape.has_far_side() || around.whole_group;
        let mut far = Vec::from_iter(around.others.iter().filter(|_| has_far_side));
        if links.is_empty() && far.is_empty() {
            return (targets, links);
        }
        if !self.peers.has_nodes() {
            links.clear();
            far.clear();
        }
        let clients = Name::from(CLIENTS);
        if self.peers.has_clients() && self.shape.has_sides() {
            far.push(&clients);
        }
        for node in &targets {
            for peer in &far {
                links.extend(self.direction.includes(true).then(|| link(node, peer)));
                links.extend(self.direction.includes(false).then(|| link(peer, node)));
            }
        }
        (targets, links)
    }
}

/// The packets that a fault affects.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub target: Role,
    pub peers: Peers,
    pub direction: Direction,
    pub links: &'a [(Name, Name)],
    pub ports: &'a [u16],
}

impl Scope<'_> {
    /// Returns the selected nodes and links, given the order of preference and the leader.
    pub(crate) fn resolve(
        &self,
        order: &[Name],
        leader: Option<&str>,
        around: &Surroundings,
    ) -> (Vec<Name>, Vec<Link>) {
        if !self.links.is_empty() {
            return self.given(&[order, &around.others].concat());
        }
        let targets = self.target.resolve(order, leader);
        let clients = Name::from(CLIENTS);
        let mut peers: Vec<&Name> = Vec::new();
        if self.peers.has_nodes() {
            peers.extend(order.iter().filter(|_| !around.spares_own));
            peers.extend(&around.others);
        }
        if self.peers.has_clients() {
            peers.push(&clients);
        }
        let mut links = Vec::new();
        for node in &targets {
            for peer in peers.iter().copied().filter(|peer| *peer != node) {
                links.extend(self.direction.includes(true).then(|| link(node, peer)));
                links.extend(self.direction.includes(false).then(|| link(peer, node)));
            }
        }
        // A link between two targets may have been added twice.
        links.sort();
        links.dedup();
        if links.is_empty() {
            return (Vec::new(), links);
        }
        (targets, links)
    }

    /// Returns the nodes and links of the explicit list. Both are empty if any link is invalid.
    fn given(&self, order: &[Name]) -> (Vec<Name>, Vec<Link>) {
        let is_known = |name: &Name| order.contains(name) || &**name == CLIENTS;
        let is_link = |(from, to): &(Name, Name)| from != to && is_known(from) && is_known(to);
        if !self.links.iter().all(is_link) {
            return (Vec::new(), Vec::new());
        }
        let links: BTreeSet<Link> = self.links.iter().map(|(from, to)| link(from, to)).collect();
        let links = Vec::from_iter(links);
        let is_end = |node: &&Name| {
            let mut ends = links.iter().flat_map(|link| [&link.from, &link.to]);
            ends.any(|end| end == *node)
        };
        (order.iter().filter(is_end).cloned().collect(), links)
    }

    /// Returns whether the selection depends on the leader.
    pub(crate) fn is_about_leader(&self) -> bool {
        self.links.is_empty() && self.target.is_about_leader()
    }

    /// Returns the name and value of the field that selects the links.
    pub(crate) fn choice(&self) -> (&'static str, String) {
        if self.links.is_empty() {
            return ("target", self.target.to_string());
        }
        let links = self
            .links
            .iter()
            .map(|(from, to)| format!("{from} to {to}"));
        ("links", links.collect::<Vec<_>>().join(", "))
    }
}

fn link(from: &Name, to: &Name) -> Link {
    Link {
        from: from.clone(),
        to: to.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn links(scope: Scope<'_>) -> String {
        let order: Vec<Name> = ["n2", "n1", "n3"].map(Name::from).to_vec();
        let (targets, links) = scope.resolve(&order, Some("n1"), &Surroundings::default());
        let short = |name: &Name| name.trim_start_matches('n')[..1].to_owned();
        let links = links
            .iter()
            .map(|link| short(&link.from) + &short(&link.to));
        let targets: Vec<String> = targets.iter().map(short).collect();
        format!(
            "{}: {}",
            targets.join(""),
            links.collect::<Vec<_>>().join(" ")
        )
    }

    #[test]
    fn a_scope_resolves_to_the_expected_links() {
        use Direction::{Both, In, Out};
        let rows = [
            (Role::Leader, Peers::Nodes, Both, "1: 12 13 21 31"),
            (Role::Leader, Peers::Nodes, In, "1: 21 31"),
            (Role::Leader, Peers::Nodes, Out, "1: 12 13"),
            (Role::One, Peers::Nodes, Out, "2: 21 23"),
            (Role::One, Peers::Clients, Both, "2: c2 2c"),
            (Role::One, Peers::Clients, In, "2: c2"),
            (Role::Leader, Peers::All, Out, "1: 1c 12 13"),
            (Role::All, Peers::Nodes, Both, "213: 12 13 21 23 31 32"),
            (Role::All, Peers::Nodes, In, "213: 12 13 21 23 31 32"),
            (Role::All, Peers::Clients, In, "213: c1 c2 c3"),
            (Role::Majority, Peers::Nodes, In, "21: 12 21 31 32"),
        ];
        for (target, peers, direction, expected) in rows {
            let scope = Scope {
                target,
                peers,
                direction,
                links: &[],
                ports: &[],
            };
            assert_eq!(links(scope), expected, "{target} {peers} {direction}");
        }
    }

    #[test]
    fn links_can_be_given() {
        let given = |pairs: &[(&str, &str)]| {
            let pairs: Vec<(Name, Name)> = pairs
                .iter()
                .map(|(from, to)| (Name::from(*from), Name::from(*to)))
                .collect();
            links(Scope {
                target: Role::Leader,
                peers: Peers::All,
                direction: Direction::In,
                links: &pairs,
                ports: &[],
            })
        };
        assert_eq!(given(&[("n1", "n2")]), "21: 12");
        assert_eq!(
            given(&[("n3", "n1"), ("clients", "n1"), ("n3", "n1")]),
            "13: c1 31"
        );
        assert_eq!(given(&[("n1", "n1")]), ": ");
        assert_eq!(given(&[("n1", "n2"), ("n1", "n9")]), ": ");
    }

    #[test]
    fn a_node_alone_has_no_peers() {
        let order = [Name::from("n1")];
        let scope = Scope {
            target: Role::All,
            peers: Peers::Nodes,
            direction: Direction::Both,
            links: &[],
            ports: &[],
        };
        let resolved = scope.resolve(&order, None, &Surroundings::default());
        assert_eq!(resolved, (Vec::new(), Vec::new()));
    }
}
