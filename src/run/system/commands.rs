//! Runs the named commands of a system's definition.

use std::collections::BTreeMap;
use std::sync::mpsc;
use std::thread;

use basics::{Context, Error, ErrorKind, Result};
use cluster::Entrance;
use faults::target::{Job, Purpose};
use faults::{Commands, TargetError};
use histories::Value;
use systems::definition::FaultCommand;
use tokio::sync::oneshot;
use workloads::clients::Complaints;

use super::System;
use super::probe::{NodeProbe, runtime};

/// How many characters of a command's output are kept.
const OUTPUT_CHARS_MAX: usize = 200;

/// The commands, filled in for every node.
pub struct SystemCommands {
    commands: BTreeMap<String, Command>,
    nodes: Vec<String>,
    /// Enters a network that reaches every node.
    entrance: Entrance,
    complaints: Complaints,
}

struct Command {
    does: Option<Purpose>,
    /// The request for each target, and then for each node that may receive it.
    probes: Vec<Vec<NodeProbe>>,
}

impl Command {
    fn new(command: &FaultCommand, system: &System) -> Result<Self> {
        let (probe, nodes) = (command.probe(), 0..system.nodes_count());
        let for_target = |target| {
            let scope = system.scope(target)?;
            let probes = nodes.clone().map(|asked| {
                let scope = system.layout().asking(scope.clone(), asked);
                Ok(NodeProbe::about(&probe, system, asked, &scope)?.within(command.limit_ms))
            });
            probes.collect()
        };
        Ok(Command {
            does: command.does,
            probes: nodes.clone().map(for_target).collect::<Result<_>>()?,
        })
    }
}

impl SystemCommands {
    /// Returns the system's commands, or `None` if it has none.
    pub fn of(system: &System, entrance: Entrance) -> Result<Option<Self>> {
        let mut commands = BTreeMap::new();
        for (name, command) in &system.definition.commands {
            commands.insert(name.clone(), Command::new(command, system)?);
        }
        Ok((!commands.is_empty()).then(|| SystemCommands {
            commands,
            nodes: system.places.iter().map(|it| it.name.clone()).collect(),
            entrance,
            complaints: system.probers.complaints(),
        }))
    }

    /// Returns the request. A transfer goes to the leader, if one is known.
    fn probe(&self, node: &str, command: &str, leader: Option<&str>) -> Result<NodeProbe> {
        let command = self.commands.get(command).ok_or_else(|| {
            let names = self.names().join(", ");
            Error::usage(format!("there is no such command, only {names}"))
        })?;
        let number = |name| self.nodes.iter().position(|it| it == name);
        let target = number(node).ok_or_else(|| Error::usage("there is no such node"))?;
        let leader = leader.filter(|_| command.does == Some(Purpose::Transfer));
        Ok(command.probes[target][leader.and_then(number).unwrap_or(target)].clone())
    }
}

/// Runs a probe on this thread until it ends or `stop` loses its sender. Returns its output.
fn output(probe: &NodeProbe, entrance: &Entrance, stop: oneshot::Receiver<()>) -> Result<Value> {
    entrance.enter().map_err(Error::failed)?;
    let output = runtime()?.block_on(async {
        tokio::select! {
            output = probe.ask() => output,
            _ = stop => Err(Error::failed("it was cut short")),
        }
    })?;
    let output = basics::secrets::hide(&output);
    let output: String = output.trim().chars().take(OUTPUT_CHARS_MAX).collect();
    Ok(output.into())
}

impl Commands for SystemCommands {
    fn names(&self) -> Vec<String> {
        self.commands.keys().cloned().collect()
    }

    fn run(&self, node: &str, command: &str) -> Result<Value, TargetError> {
        self.begin(node, command, None)?.finish()
    }

    fn purpose(&self, command: &str) -> Option<Purpose> {
        self.commands.get(command)?.does
    }

    fn begin(&self, node: &str, command: &str, leader: Option<&str>) -> Result<Job, TargetError> {
        let what = format!("cannot run {command} on {node}");
        let failed = move |why: Error| TargetError(format!("{what}: {why}"));
        let probe = self.probe(node, command, leader).map_err(&failed)?;
        let ((sender, outcome), (guard, stop)) = (mpsc::channel(), oneshot::channel());
        let (entrance, complaints, describe) = (
            self.entrance.clone(),
            self.complaints.clone(),
            failed.clone(),
        );
        let refused = move |why: Error| {
            // The system may refuse a command, but one that cannot be started has asked it nothing.
            if why.kind() == ErrorKind::Usage {
                complaints.add(describe(why.clone()).0);
            }
            describe(why)
        };
        // The send fails only if the command was cancelled, and then its result is not needed.
        let work = move || drop(sender.send(output(&probe, &entrance, stop).map_err(refused)));
        let spawned = thread::Builder::new().name("command".into()).spawn(work);
        (spawned.or_failed("failed to start a thread")).map_err(failed)?;
        Ok(Job::new(outcome, guard))
    }
}
