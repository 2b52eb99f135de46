//! The groups of a run's nodes, and the Raft groups in their processes. Terms, leaders and digests
//! mean something only within one.

use histories::Event;
use serde::{Deserialize, Serialize};

use super::Note;
use crate::plan::groups::RaftGroups;

/// The groups in the order of their start. Recorded only if there are several.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Groups(pub Vec<Group>);

impl Note for Groups {
    const NAME: &str = "groups";
}

/// Recorded for each group of nodes whose definition has `raft_groups`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Declared {
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    pub raft_groups: RaftGroups,
}

impl Note for Declared {
    const NAME: &str = "raft-groups";
}

/// Which of their Raft groups some nodes are looked at in.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Within {
    /// The definition declares none.
    #[default]
    Any,
    One(String),
    /// Those that the logs name besides these.
    AllBut(Vec<String>),
}

/// Names a group of nodes and a Raft group, as far as there is a choice.
pub(crate) fn label(group: Option<&str>, raft_group: Option<&str>) -> Option<String> {
    let raft_group = raft_group.map(|name| format!("Raft group {name}"));
    let parts = group.map(String::from).into_iter().chain(raft_group);
    parts.reduce(|group, raft_group| format!("{group}, {raft_group}"))
}

/// Returns the words that end a sentence about a Raft group.
pub(crate) fn in_raft_group(raft_group: Option<&str>) -> String {
    String::from_iter(raft_group.map(|name| format!(" in Raft group {name}")))
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Group {
    /// `None` for the only group, which has all nodes without listing them.
    pub name: Option<String>,
    pub nodes: Vec<String>,
    pub is_main: bool,
    pub has_clients: bool,
    #[serde(skip)]
    pub within: Within,
    /// The names of all its declared Raft groups.
    #[serde(skip)]
    pub raft_groups: Vec<String>,
}

impl Group {
    const ONLY: Group = Group {
        name: None,
        nodes: Vec::new(),
        is_main: true,
        has_clients: true,
        within: Within::Any,
        raft_groups: Vec::new(),
    };

    /// Returns the groups among nemesis events, at least one. Each is seen in the Raft group that the
    /// faults aimed at.
    pub(crate) fn all(nemesis: &[Event]) -> Vec<Group> {
        let noted = Groups::all(nemesis).next().and_then(|it| it.ok());
        let mut all = noted
            .filter(|it| !it.0.is_empty())
            .map_or(vec![Group::ONLY], |it| it.0);
        for declared in Declared::all(nemesis).filter_map(|noted| noted.ok()) {
            if let Some(group) = all.iter_mut().find(|group| group.name == declared.group) {
                group.within = Within::One(declared.raft_groups.aimed);
                group.raft_groups = declared.raft_groups.names;
            }
        }
        all
    }

    /// Returns these nodes as each declared Raft group sees them, or else once.
    pub(crate) fn in_each_raft_group(&self) -> Vec<Group> {
        let names = self.raft_groups.iter().cloned();
        match Vec::from_iter(names.map(|name| self.seen(Within::One(name)))) {
            each if each.is_empty() => vec![self.clone()],
            each => each,
        }
    }

    /// Like `in_each_raft_group`, and once more for the Raft groups that only the logs name.
    pub(crate) fn in_all_raft_groups(&self) -> Vec<Group> {
        let mut all = self.in_each_raft_group();
        if !self.raft_groups.is_empty() {
            all.push(self.seen(Within::AllBut(self.raft_groups.clone())));
        }
        all
    }

    pub(crate) fn seen(&self, within: Within) -> Group {
        Group {
            within,
            ..self.clone()
        }
    }

    /// Returns the declared Raft group in which it is seen.
    pub(crate) fn raft_group(&self) -> Option<&str> {
        match &self.within {
            Within::One(name) => Some(name),
            _ => None,
        }
    }

    pub(crate) fn label(&self) -> Option<String> {
        label(self.name.as_deref(), self.raft_group())
    }

    /// Returns whether a note on this Raft group concerns it.
    pub(crate) fn covers(&self, raft_group: Option<&String>) -> bool {
        match &self.within {
            Within::Any => true,
            Within::One(name) => raft_group == Some(name),
            Within::AllBut(names) => raft_group.is_none_or(|name| !names.contains(name)),
        }
    }

    /// Returns the group whose leader is the system's.
    pub(crate) fn main(nemesis: &[Event]) -> Group {
        let main = Group::all(nemesis).into_iter().find(|it| it.is_main);
        main.unwrap_or(Group::ONLY)
    }

    pub(crate) fn has(&self, node: &str) -> bool {
        self.name.is_none() || self.nodes.iter().any(|it| it == node)
    }

    /// Returns those of a run's nodes that are its own.
    pub(crate) fn among(&self, nodes: &[String]) -> Vec<String> {
        nodes.iter().filter(|it| self.has(it)).cloned().collect()
    }
}
