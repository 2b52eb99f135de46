//! Target selection: a fault acts on the nodes of a role or on links.

mod groups;
mod links;
mod role;
mod shape;

use serde::Serialize;

pub(crate) use groups::Surroundings;
pub use groups::{Group, Reach};
pub use links::Peers;
pub(crate) use links::{Cut, Scope};
pub use role::Role;
pub use shape::{Direction, Shape};

use crate::target::{Link, Name};

/// The targets of a fault, as its parameters specify them.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Aim<'a> {
    /// The nodes of this role.
    Nodes(Role),
    /// The packets of some links.
    Packets(Scope<'a>),
    /// The links that a partition cuts.
    Cut(Cut),
}

/// The resolved targets of a fault that is about to be injected.
#[derive(Debug, Clone, Default)]
pub(crate) struct Prepared {
    /// The nodes it acts on; none when there is nothing to do.
    pub targets: Vec<Name>,
    /// The links it acts on.
    pub links: Vec<Link>,
    /// The nodes of the other groups.
    pub outside: Vec<Name>,
    pub choices: Choices,
}

/// What the history records after the fault's parameters.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Choices {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<Name>,
    /// The one program of each node that it hits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<Name>,
    /// The groups at the other end of its links, if not all are.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub with: Vec<Name>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub whole_group: bool,
    /// The leader, if the targets depended on it. `Some(None)` means that no leader was known, and
    /// the first node in the plan's order was used instead.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leader: Option<Option<Name>>,
    /// The nodes that it would have hit, if other faults had not held them down or paused.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub instead_of: Vec<Name>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub first_start: bool,
    /// The links of a packet fault.
    #[serde(skip_serializing_if = "Option::is_none")]
    on: Option<Vec<(Name, Name)>>,
    /// The links of a partition.
    #[serde(skip_serializing_if = "Option::is_none")]
    cut: Option<Vec<(Name, Name)>>,
}

impl Aim<'_> {
    /// Returns the name and value of the field that selects the targets.
    pub(crate) fn choice(&self) -> (&'static str, String) {
        match self {
            Aim::Nodes(role) => ("target", role.to_string()),
            Aim::Packets(scope) => scope.choice(),
            Aim::Cut(cut) => ("shape", cut.shape.to_string()),
        }
    }

    /// Returns whether the targets are a majority of the nodes.
    pub(crate) fn is_majority(&self) -> bool {
        matches!(self, Aim::Nodes(role) if role.is_majority())
    }

    /// Resolves the targets from the order of preference and the current leader. The result has no
    /// targets if the cluster is too small for the fault.
    pub(crate) fn resolve(&self, order: &[Name], leader: Option<&str>) -> Prepared {
        self.resolve_among(order, leader, &Surroundings::default())
    }

    /// Like `resolve`, for a group that has others around it.
    pub(crate) fn resolve_among(
        &self,
        order: &[Name],
        leader: Option<&str>,
        around: &Surroundings,
    ) -> Prepared {
        let mut prepared = Prepared::default();
        let is_about_leader = match self {
            Aim::Nodes(role) => {
                prepared.targets = role.resolve(order, leader);
                role.is_about_leader()
            }
            Aim::Packets(scope) => {
                (prepared.targets, prepared.links) = scope.resolve(order, leader, around);
                prepared.choices.on = Some(ends(&prepared.links));
                scope.is_about_leader()
            }
            Aim::Cut(cut) => {
                (prepared.targets, prepared.links) = cut.resolve(order, leader, around);
                if prepared.links.is_empty() {
                    return Prepared::default();
                }
                prepared.choices.cut = Some(ends(&prepared.links));
                cut.shape.is_about_leader()
            }
        };
        prepared.choices.leader = is_about_leader.then(|| leader.map(Name::from));
        prepared
    }
}

fn ends(links: &[Link]) -> Vec<(Name, Name)> {
    let ends = |link: &Link| (link.from.clone(), link.to.clone());
    links.iter().map(ends).collect()
}
