//! The ports of a node: those of `[ports]`, which all nodes have, and its own in `[localhost]`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Definition;
use crate::parse::{Invalid, Problem, invalid};

/// One port of each node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    untagged,
    expecting = "expected the first node's port, or a list with each node's"
)]
pub enum NodePorts {
    /// The first node's port. The other nodes use the ports that follow it.
    From(u16),
    /// One port per node.
    Each(Vec<u16>),
}

impl NodePorts {
    pub(crate) fn of(&self, at: usize) -> Option<u16> {
        match self {
            NodePorts::From(first) => first.checked_add(at.try_into().ok()?),
            NodePorts::Each(ports) => ports.get(at).copied(),
        }
    }
}

impl Definition {
    /// Returns the named port of the first node.
    pub fn port(&self, name: &str) -> u16 {
        self.port_of(name, 0)
    }

    /// Returns the named port of the node at index `at`, or 0 if it is unknown. A validated
    /// definition uses only known ports.
    pub fn port_of(&self, name: &str, at: usize) -> u16 {
        let own = || self.localhost.get(name)?.of(at);
        self.ports
            .get(name)
            .copied()
            .or_else(own)
            .unwrap_or_default()
    }

    /// Returns the names of all ports.
    pub fn port_names(&self) -> impl Iterator<Item = &str> + Clone {
        self.ports
            .keys()
            .chain(self.localhost.keys())
            .map(String::as_str)
    }

    /// Checks that it has ports and arguments for so many nodes.
    ///
    /// # Errors
    /// Names the field that has too few, or whose ports then meet those of another.
    pub fn check_size(&self, nodes: usize) -> Result<(), Problem> {
        let checked = self.validate_size(nodes);
        checked.map_err(|Invalid { field, problem }| Problem::new(format!("`{field}`: {problem}")))
    }

    pub(crate) fn validate_size(&self, nodes: usize) -> Result<(), Invalid> {
        let too_few = |field: String, given| {
            invalid(
                field,
                format!("it is for {given} nodes, and there are {nodes}"),
            )
        };
        if (1..nodes).contains(&self.node.args_of_each.len()) {
            return Err(too_few(
                "node.args_of_each".to_owned(),
                self.node.args_of_each.len(),
            ));
        }
        let mut ports = Vec::from_iter(
            self.ports
                .iter()
                .map(|(name, port)| (format!("ports.{name}"), name, *port)),
        );
        for (name, own) in &self.localhost {
            let field = format!("localhost.{name}");
            if self.ports.contains_key(name) {
                return Err(invalid(
                    field,
                    format!("it takes the place of `ports.{name}`, so remove that"),
                ));
            }
            for at in 0..nodes {
                ports.push((
                    field.clone(),
                    name,
                    own.of(at).ok_or_else(|| too_few(field.clone(), at))?,
                ));
            }
        }
        let mut taken = BTreeMap::new();
        for (field, name, port) in ports {
            if port == 0 {
                return Err(invalid(field, "found 0, expected 1 to 65535"));
            }
            if let Some(other) = taken.insert(port, name).filter(|other| *other != name) {
                return Err(invalid(
                    field,
                    format!("{port} is the port of {other} already"),
                ));
            }
        }
        Ok(())
    }
}
