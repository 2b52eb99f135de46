//! The topologies that the `broadcast` workload sends to the nodes.

use std::str::FromStr;

use basics::Named;
use faults::Name;
use serde::{Deserialize, Serialize};

/// A graph of neighbouring nodes.
#[derive(
    Debug,
    Clone,
    Copy,
    Default,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    strum::Display,
    strum::VariantArray,
    strum::IntoStaticStr,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub enum Topology {
    /// A chain in node order.
    Line,
    /// A square grid, filled row by row.
    #[default]
    Grid,
    /// A tree with up to two children per node.
    #[serde(alias = "tree")]
    Tree2,
    /// A tree with up to three children per node.
    Tree3,
    /// A tree with up to four children per node.
    Tree4,
    /// A complete graph.
    Total,
}

/// The error for an unknown topology name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown topology {0:?} (known: line, grid, tree, tree2, tree3, tree4, total)")]
pub struct UnknownTopology(pub String);

impl FromStr for Topology {
    type Err = UnknownTopology;

    fn from_str(text: &str) -> Result<Self, UnknownTopology> {
        let name = if text == "tree" { "tree2" } else { text };
        Topology::named(name).ok_or_else(|| UnknownTopology(text.to_owned()))
    }
}

impl Topology {
    /// Returns each node's neighbours, in node order.
    pub(crate) fn neighbours(self, nodes: &[Name]) -> Vec<(Name, Vec<Name>)> {
        let count = nodes.len();
        let of = |node: usize| -> Vec<Name> {
            let others = (0..count).filter(|other| *other != node);
            let are = others.filter(|other| self.joins(count, node.min(*other), node.max(*other)));
            are.map(|other| nodes[other].clone()).collect()
        };
        (0..count)
            .map(|node| (nodes[node].clone(), of(node)))
            .collect()
    }

    /// Returns true if two of `count` nodes are neighbours. Requires `first < second`.
    fn joins(self, count: usize, first: usize, second: usize) -> bool {
        let below = |children: usize| (second - 1) / children == first;
        match self {
            Topology::Line => second - first == 1,
            Topology::Grid => {
                let side = (1..).find(|side| side * side >= count).unwrap_or(1);
                second - first == side || (second - first == 1 && !second.is_multiple_of(side))
            }
            Topology::Tree2 => below(2),
            Topology::Tree3 => below(3),
            Topology::Tree4 => below(4),
            Topology::Total => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_topology_has_the_expected_neighbours() {
        let nodes: Vec<Name> = (0..5).map(|n| Name::from(format!("n{n}"))).collect();
        for (topology, expected) in [
            ("line", "1 02 13 24 3"),
            ("grid", "13 024 1 04 13"),
            ("tree", "12 034 0 1 1"),
            ("tree3", "123 04 0 0 1"),
            ("tree4", "1234 0 0 0 0"),
            ("total", "1234 0234 0134 0124 0123"),
        ] {
            let topology: Topology = topology.parse().expect("a topology");
            let shown: Vec<String> = topology
                .neighbours(&nodes)
                .iter()
                .map(|(_, others)| others.iter().map(|name| &name[1..]).collect())
                .collect();
            assert_eq!(shown.join(" "), expected, "{topology}");
        }
        assert_eq!(Topology::Grid.neighbours(&nodes[..1])[0].1, []);
        assert!("ring".parse::<Topology>().is_err());
    }
}
