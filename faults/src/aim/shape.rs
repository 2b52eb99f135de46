//! The shapes of partitions: which directed links between nodes each of them cuts.

use strum::{IntoStaticStr, VariantArray};

use super::role::leader_or_first;
use crate::names::by_name;
use crate::target::{Link, Name};

/// How a partition divides the nodes. "First" is first in the plan's order, which is drawn from
/// the seed unless the plan names nodes.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Shape {
    /// The first node alone.
    #[default]
    One,
    /// Two halves; with an odd number of nodes the first half is the smaller.
    Halves,
    /// Fewer than a third of the nodes, and the others.
    MinorityThird,
    /// The leader with the largest minority around it, and a majority without it.
    MajorityMinority,
    /// The leader alone.
    LeaderAlone,
    /// Two halves that see each other only through one node, which sees all.
    Bridge,
    /// Every node sees a majority, no two see the same one.
    MajoritiesRing,
    /// The first node sees all, and the others see only it.
    Star,
}
by_name!(Shape, "shape");

/// The direction of the affected packets, relative to the isolated or targeted nodes.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Direction {
    /// Packets in both directions.
    #[default]
    Both,
    /// Incoming packets. If these are dropped, the nodes can send but not receive.
    In,
    /// Outgoing packets. If these are dropped, the nodes can receive but not send.
    Out,
}
by_name!(Direction, "direction");

impl Direction {
    /// Returns whether this direction covers an outgoing (`is_outward`) or incoming packet.
    pub(crate) fn includes(self, is_outward: bool) -> bool {
        match self {
            Direction::Both => true,
            Direction::In => !is_outward,
            Direction::Out => is_outward,
        }
    }
}

impl Shape {
    /// Returns the directed links that this shape cuts among the nodes of `order`. It uses no
    /// randomness. If the shape needs a leader and none is known, it uses the first node.
    ///
    /// The result is empty if there are too few nodes for the shape.
    pub fn cuts(self, direction: Direction, order: &[Name], leader: Option<&str>) -> Vec<Link> {
        let nodes = self.arrange(order, leader);
        let mut links = Vec::new();
        for (from, from_name) in nodes.iter().enumerate() {
            for (to, to_name) in nodes.iter().enumerate() {
                if from != to
                    && self.separates(from, to, nodes.len())
                    && direction.includes(self.is_outward(from, to, nodes.len()))
                {
                    links.push(Link {
                        from: (*from_name).clone(),
                        to: (*to_name).clone(),
                    });
                }
            }
        }
        links
    }

    /// Returns the isolated nodes: a single node, the smaller side, or all nodes.
    pub(crate) fn targets(self, order: &[Name], leader: Option<&str>) -> Vec<Name> {
        let nodes = self.arrange(order, leader);
        let isolated_count = self.isolated_count(nodes.len());
        nodes.into_iter().take(isolated_count).cloned().collect()
    }

    /// Returns whether the cut links depend on the leader.
    pub(crate) fn is_about_leader(self) -> bool {
        self.isolates_leader() || matches!(self, Shape::Bridge | Shape::MajoritiesRing)
    }

    /// Returns whether the shape isolates one side. Rings and stars do not.
    pub(crate) fn has_sides(self) -> bool {
        !matches!(self, Shape::MajoritiesRing | Shape::Star)
    }

    /// Returns whether no node reaches both sides.
    pub(crate) fn has_far_side(self) -> bool {
        self.has_sides() && self != Shape::Bridge
    }

    fn isolates_leader(self) -> bool {
        matches!(self, Shape::LeaderAlone | Shape::MajorityMinority)
    }

    /// Returns the nodes in order, with the leader moved to the front or out of the middle as the
    /// shape requires. In the middle of a bridge or a ring of three, the leader would reach every
    /// node and the cut links would carry no traffic.
    fn arrange<'a>(self, order: &'a [Name], leader: Option<&str>) -> Vec<&'a Name> {
        let mut nodes: Vec<&Name> = order.iter().collect();
        let leader = leader_or_first(order, leader);
        if self.isolates_leader() {
            // Stable, so that the others keep their order.
            nodes.sort_by_key(|node| Some(*node) != leader);
        } else if self.is_about_leader() {
            let middle = nodes.len() / 2;
            if leader.is_some() && nodes.get(middle).copied() == leader {
                nodes.swap(0, middle);
            }
        }
        nodes
    }

    /// Returns the number of isolated nodes, which come first in the arrangement.
    fn isolated_count(self, nodes: usize) -> usize {
        match self {
            Shape::One | Shape::LeaderAlone | Shape::Star => 1,
            Shape::Halves | Shape::Bridge => nodes / 2,
            Shape::MinorityThird => nodes.saturating_sub(1) / 3,
            Shape::MajorityMinority => nodes.saturating_sub(1) / 2,
            Shape::MajoritiesRing => nodes,
        }
    }

    /// Whether the nodes at two positions are cut off from each other.
    fn separates(self, a: usize, b: usize, nodes: usize) -> bool {
        let isolated_count = self.isolated_count(nodes);
        let are_on_two_sides = (a < isolated_count) != (b < isolated_count);
        match self {
            // The node in the middle sees both sides.
            Shape::Bridge => a != isolated_count && b != isolated_count && are_on_two_sides,
            Shape::MajoritiesRing => !ring_neighbours(a, b, nodes),
            Shape::Star => !are_on_two_sides,
            _ => are_on_two_sides,
        }
    }

    /// Returns whether a packet between these positions leaves the isolated side. A ring has no
    /// sides, so a packet is outward if its shorter path runs forwards. Every node then loses some
    /// outgoing and some incoming packets.
    fn is_outward(self, from: usize, to: usize, nodes: usize) -> bool {
        if self.has_sides() {
            return from < self.isolated_count(nodes);
        }
        let forwards = (to + nodes - from) % nodes;
        let backwards = nodes - forwards;
        forwards < backwards || (forwards == backwards && from < to)
    }
}

/// Whether two nodes are joined in the majorities ring: a Harary graph (Harary, "The Maximum
/// Connectivity of a Graph", 1962) in which every node has as many neighbours as a majority has
/// members besides itself.
///
/// Links are bidirectional. Each node is joined to its nearest neighbours on both sides, and to the
/// opposite node if the degree is odd. If both the degree and the node count are odd, no regular
/// graph exists and one node has an extra neighbour. Two nodes cannot have distinct majorities, so
/// they stay connected.
fn ring_neighbours(a: usize, b: usize, nodes: usize) -> bool {
    let degree = nodes / 2;
    let distance = a.abs_diff(b);
    distance.min(nodes - distance) <= degree / 2
        || (!degree.is_multiple_of(2) && distance == degree)
}

#[cfg(test)]
mod tests;
