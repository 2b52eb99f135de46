//! Program versions of nodes, for upgrades and rollbacks.

use std::collections::BTreeMap;

use faults::{Name, TargetError, Versions};
use histories::Value;

use crate::cluster::Cluster;
use crate::error::ClusterError;
use crate::node::running::Node;
use crate::node::spec::NodeCommand;
use crate::node::versions::{Running, StartCallback, Version};
use crate::trace::OrWarn;

/// A version of the programs that nodes run.
#[derive(Clone, Debug)]
pub struct VersionSpec {
    /// Its name.
    pub name: String,
    /// Each node's concurrent programs, as in [`NodeSpec::commands`](crate::NodeSpec).
    pub commands: BTreeMap<Name, Vec<NodeCommand>>,
}

impl Cluster {
    /// Sets the versions that nodes can be started with, oldest first. The first must be the
    /// version that they are already running. A node that no version names keeps its program.
    ///
    /// # Errors
    /// Fails if a version lacks a node that another has.
    pub fn set_versions(
        &mut self,
        versions: &[VersionSpec],
        on_start: &StartCallback,
    ) -> Result<(), ClusterError> {
        let has_versions = |node: &&Node| {
            versions
                .iter()
                .any(|it| it.commands.contains_key(&node.spec.name))
        };
        for node in self.all().iter().filter(has_versions) {
            let name = &node.spec.name;
            let of_node = versions.iter().map(|version| {
                let commands = version.commands.get(name);
                let commands = commands.ok_or_else(|| ClusterError::NoSuchNode(name.to_string()));
                Ok(Version {
                    name: version.name.clone(),
                    commands: commands?.clone(),
                })
            });
            let of_node = of_node.collect::<Result<Vec<_>, ClusterError>>()?;
            node.versions.lock().set(of_node, on_start.clone());
        }
        self.version_names = versions.iter().map(|one| one.name.clone()).collect();
        Ok(())
    }
}

impl Versions for Cluster {
    fn names(&self) -> Vec<String> {
        self.version_names.clone()
    }

    fn choose(&self, node: &str, version: &str) -> Result<(), TargetError> {
        match self.node(node)?.versions.lock().choose(version) {
            true => Ok(()),
            false => Err(TargetError(format!("{node} has no version {version}"))),
        }
    }

    fn running(&self, node: &str, wait_ms: u64) -> Result<Value, TargetError> {
        if wait_ms > 0 {
            // Continue even if the node is not ready by then.
            self.await_ready(node, wait_ms).or_warn("await a version");
        }
        let running = self.node(node)?.running()?;
        let evidence = |running: Running| {
            Value::Map(vec![
                ("version".into(), running.version.into()),
                ("pid".into(), i64::from(running.pid.as_raw()).into()),
                (
                    "program".into(),
                    running.program.display().to_string().into(),
                ),
            ])
        };
        Ok(running.map_or(Value::Nil, evidence))
    }
}
