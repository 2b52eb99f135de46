//! Groups of like nodes. A fault hits nodes of one group, and roles and majorities are that group's.

use crate::kinds::Kind;
use crate::target::Name;

/// A group of nodes, as faults see it. A cluster without groups is one group without a name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Group {
    /// Its name.
    pub name: Option<Name>,
    /// Its nodes.
    pub nodes: Vec<Name>,
    /// Whether a fault that names no group hits this one.
    pub is_main: bool,
    /// The groups that it is known to talk to.
    pub neighbours: Vec<Name>,
    /// The names of the programs that a fault can hit alone, each with the nodes that run it.
    pub programs: Vec<(Name, Vec<Name>)>,
    /// The kinds of faults that are not drawn for it.
    pub spared: Vec<Kind>,
}

impl Group {
    /// Returns the groups of a cluster whose nodes are all alike.
    pub fn only(nodes: &[Name]) -> [Group; 1] {
        [Group {
            nodes: nodes.to_vec(),
            is_main: true,
            ..Group::default()
        }]
    }
}

/// How far a fault reaches, besides what its own parameters say.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reach {
    /// The group whose nodes it hits. `None` if the cluster has no groups.
    pub group: Option<Name>,
    /// The groups at the other end of the links that it hits. Empty means all.
    pub with: Vec<Name>,
    /// Whether a partition isolates the whole group, whatever its shape.
    pub whole_group: bool,
    /// The one program of each node that a kill or a pause hits.
    pub program: Option<Name>,
}

/// The nodes that may be at the other end of a fault's links.
#[derive(Debug, Clone, Default)]
pub(crate) struct Surroundings {
    /// Those of other groups.
    pub others: Vec<Name>,
    /// Whether the links within the fault's own group are left alone.
    pub spares_own: bool,
    pub whole_group: bool,
}

impl Reach {
    /// Returns the group that the fault hits.
    pub(crate) fn own<'a>(&self, groups: &'a [Group]) -> Option<&'a Group> {
        groups.iter().find(|it| it.name == self.group)
    }

    pub(crate) fn surroundings(&self, groups: &[Group]) -> Surroundings {
        let is_meant = |name: &Option<Name>| {
            self.with.is_empty() || name.iter().any(|it| self.with.contains(it))
        };
        let others = groups
            .iter()
            .filter(|it| it.name != self.group && is_meant(&it.name));
        Surroundings {
            others: others.flat_map(|it| it.nodes.clone()).collect(),
            spares_own: self.whole_group || !is_meant(&self.group),
            whole_group: self.whole_group,
        }
    }
}
