//! The groups of a run's nodes. Terms, leaders and digests mean something only within a group.

use histories::Event;
use serde::{Deserialize, Serialize};

use super::Note;

/// The groups in the order of their start. Recorded only if there are several.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Groups(pub Vec<Group>);

impl Note for Groups {
    const NAME: &str = "groups";
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Group {
    /// `None` for the only group, which has all nodes without listing them.
    pub name: Option<String>,
    pub nodes: Vec<String>,
    pub is_main: bool,
    pub has_clients: bool,
}

impl Group {
    const ONLY: Group = Group {
        name: None,
        nodes: Vec::new(),
        is_main: true,
        has_clients: true,
    };

    /// Returns the groups among nemesis events, at least one.
    pub fn all(nemesis: &[Event]) -> Vec<Group> {
        let noted = Groups::all(nemesis).next().and_then(|it| it.ok());
        noted
            .filter(|it| !it.0.is_empty())
            .map_or(vec![Group::ONLY], |it| it.0)
    }

    /// Returns the group whose leader is the system's.
    pub fn main(nemesis: &[Event]) -> Group {
        let main = Group::all(nemesis).into_iter().find(|it| it.is_main);
        main.unwrap_or(Group::ONLY)
    }

    pub fn has(&self, node: &str) -> bool {
        self.name.is_none() || self.nodes.iter().any(|it| it == node)
    }

    /// Returns those of a run's nodes that are its own.
    pub fn among(&self, nodes: &[String]) -> Vec<String> {
        nodes.iter().filter(|it| self.has(it)).cloned().collect()
    }
}
