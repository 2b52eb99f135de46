//! Target selection: a fault acts on the nodes of a role or on links.

use histories::Value;

use crate::kind::Prepared;
use crate::packets::{Scope, links_value};
use crate::standing::Standing;
use crate::{Link, Name, Partition, Role};

/// The targets of a fault, as its parameters specify them.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Aim<'a> {
    /// The nodes of this role.
    Nodes(Role),
    /// The packets of some links.
    Packets(Scope<'a>),
    /// The links that this partition cuts.
    Cut(&'a Partition),
}

impl Aim<'_> {
    /// Returns the name and value of the field that selects the targets.
    pub fn choice(&self) -> (&'static str, String) {
        match self {
            Aim::Nodes(role) => ("target", role.to_string()),
            Aim::Packets(scope) => scope.choice(),
            Aim::Cut(partition) => ("shape", partition.shape.to_string()),
        }
    }

    /// Returns whether the targets are a majority of the nodes.
    pub fn is_majority(&self) -> bool {
        matches!(self, Aim::Nodes(role) if role.is_majority())
    }

    /// Returns the order in which to choose nodes. Running nodes come first, because a node that is
    /// down has no processes or packets to affect. A partition keeps the plan's order: it isolates
    /// nodes in any state.
    pub fn preferred(&self, order: &[Name], standing: &Standing) -> Vec<Name> {
        match self {
            Aim::Nodes(_) | Aim::Packets(_) => standing.running_first(order),
            Aim::Cut(_) => order.to_vec(),
        }
    }

    /// Resolves the targets from the order of preference and the current leader. The result has no
    /// targets if the cluster is too small for the fault.
    pub fn resolve(&self, order: &[Name], leader: Option<&str>) -> Prepared {
        match self {
            Aim::Nodes(role) => Prepared {
                targets: role.resolve(order, leader),
                choices: leader_choice(role.is_about_leader(), leader),
                ..Prepared::default()
            },
            Aim::Packets(scope) => {
                let (targets, links) = scope.resolve(order, leader);
                let about_leader = leader_choice(scope.is_about_leader(), leader);
                on_links(targets, links, about_leader, "on")
            }
            Aim::Cut(partition) => {
                let links = partition.links(order, leader);
                if links.is_empty() {
                    return Prepared::default();
                }
                let targets = partition.shape.targets(order, leader);
                let about_leader = leader_choice(partition.shape.is_about_leader(), leader);
                on_links(targets, links, about_leader, "cut")
            }
        }
    }
}

/// Prepares a link fault. The history records the links under `name`, after the leader.
fn on_links(
    targets: Vec<Name>,
    links: Vec<Link>,
    mut choices: Vec<(Value, Value)>,
    name: &str,
) -> Prepared {
    choices.push((name.into(), links_value(&links)));
    Prepared {
        targets,
        links,
        choices,
    }
}

/// Returns the history entry for the current leader, if the choice of targets depended on it. `nil`
/// means that no leader was known and the first node in the plan's order was used instead.
pub(crate) fn leader_choice(about_leader: bool, leader: Option<&str>) -> Vec<(Value, Value)> {
    match about_leader {
        true => vec![("leader".into(), leader.map_or(Value::Nil, Value::from))],
        false => Vec::new(),
    }
}
