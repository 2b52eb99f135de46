//! Runs the named commands of a system's definition.

use std::collections::BTreeMap;

use cluster::Entrance;
use faults::{Commands, TargetError};
use histories::Value;
use systems::Probe;

use super::probe::NodeProbe;
use super::system::System;

/// How many characters of a command's output are kept.
const OUTPUT_CHARS_MAX: usize = 200;

/// The commands, filled in for every node.
pub(super) struct SystemCommands {
    /// Maps a command's name to pairs of node name and command.
    commands: BTreeMap<String, Vec<(String, NodeProbe)>>,
    /// Enters a network that reaches every node.
    entrance: Entrance,
}

impl SystemCommands {
    /// Returns the system's commands, or `None` if it has none.
    pub fn of(system: &System, entrance: Entrance) -> Result<Option<Self>, String> {
        let mut commands = BTreeMap::new();
        for (name, command) in &system.definition.commands {
            let probe = Probe::Command(command.command.clone());
            let nodes = (0..system.nodes_count()).map(|at| {
                let node_probe = NodeProbe::new(&probe, system, at)?.within(command.limit_ms);
                Ok((system.place(at).name.clone(), node_probe))
            });
            commands.insert(name.clone(), nodes.collect::<Result<_, String>>()?);
        }
        Ok((!commands.is_empty()).then_some(SystemCommands { commands, entrance }))
    }
}

impl Commands for SystemCommands {
    fn names(&self) -> Vec<String> {
        self.commands.keys().cloned().collect()
    }

    fn run(&self, node: &str, command: &str) -> Result<Value, TargetError> {
        let problem = |why: String| TargetError(format!("cannot run {command} on {node}: {why}"));
        let nodes = self.commands.get(command).ok_or_else(|| {
            problem(format!(
                "there is no such command, only {}",
                self.names().join(", ")
            ))
        })?;
        let node_probe = nodes.iter().find(|(name, _)| name == node);
        let (_, node_probe) =
            node_probe.ok_or_else(|| problem("there is no such node".to_owned()))?;
        let output = self.entrance.run(|| node_probe.ask_blocking());
        let output = output
            .map_err(|error| problem(error.to_string()))?
            .map_err(problem)?;
        let output: String = output.trim().chars().take(OUTPUT_CHARS_MAX).collect();
        Ok(output.as_str().into())
    }
}
