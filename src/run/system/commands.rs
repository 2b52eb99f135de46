//! Runs the named commands of a system's definition.

use std::sync::mpsc;
use std::thread;

use basics::{Context, Error, ErrorKind, Result};
use cluster::Entrance;
use faults::target::{Job, Purpose};
use faults::{Commands, TargetError};
use histories::Value;
use tokio::sync::oneshot;
use workloads::clients::Complaints;

use super::System;
use super::probe::{NodeProbe, runtime};

/// How many characters of a command's output are kept.
const OUTPUT_CHARS_MAX: usize = 200;

/// The commands of a system.
pub(crate) struct SystemCommands {
    system: System,
    /// Enters a network that reaches every node.
    entrance: Entrance,
    complaints: Complaints,
}

impl SystemCommands {
    /// Returns the system's commands, or `None` if it has none.
    pub(crate) fn of(system: &System, entrance: Entrance) -> Result<Option<Self>> {
        let commands = SystemCommands {
            system: system.clone(),
            entrance,
            complaints: system.probers.complaints(),
        };
        // A mistake in a request must end the run before it begins.
        for name in commands.names() {
            for node in system.names() {
                commands.probe(node, &name, None)?;
            }
        }
        Ok((!system.definition.commands.is_empty()).then_some(commands))
    }

    /// Returns the request, filled in for the node as it is now. A transfer goes to the leader, if
    /// one is known.
    fn probe(&self, node: &str, command: &str, leader: Option<&str>) -> Result<NodeProbe> {
        let system = &self.system;
        let command = system.definition.commands.get(command).ok_or_else(|| {
            let names = self.names().join(", ");
            Error::usage(format!("there is no such command, only {names}"))
        })?;
        let number = |name| system.places.iter().position(|place| place.name == name);
        let target = number(node).ok_or_else(|| Error::usage("there is no such node"))?;
        let leader = leader.filter(|_| command.does == Some(Purpose::Transfer));
        let asked = leader.and_then(number).unwrap_or(target);
        let scope = system.scope_asking(target, asked)?;
        Ok(NodeProbe::about(&command.probe(), system, asked, &scope)?.within(command.limit_ms))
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
        self.system.definition.commands.keys().cloned().collect()
    }

    fn run(&self, node: &str, command: &str) -> Result<Value, TargetError> {
        self.begin(node, command, None)?.finish()
    }

    fn purpose(&self, command: &str) -> Option<Purpose> {
        self.system.definition.commands.get(command)?.does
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
