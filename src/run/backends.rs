//! Where the nodes of a run live. Each backend is one file, and one line in [`ALL`].

mod containers;
mod hosts;
mod local;
mod pipes;
mod remote;

use std::time::{Duration, Instant};

use basics::{Error, Result};
use cluster::network::Relaying;
use cluster::{Entrance, Interfaces, Mode};
use faults::evidence::Losses;
use faults::{Name, Target, Unavailable};
use histories::Recorder;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use systems::Place;

use super::clients::load::Load;
use super::monitors::exits::Exits;
use super::system::commands::SystemCommands;
use super::system::failpoints::SystemFailpoints;
use super::system::{System, members};
use crate::plan::format::Plan;
use crate::store::RunFolder;
use crate::store::boot::{Boot, Preloaded};

/// The first that the plan asks for is chosen. Nodes are local if it asks for none.
const ALL: &[Starter] = &[pipes::STARTER, containers::STARTER, hosts::STARTER];

/// Returns how the plan's nodes start.
pub(crate) fn of(plan: &Plan) -> &'static Starter {
    let asked = ALL.iter().find(|it| (it.is_asked_for)(plan));
    asked.unwrap_or(&local::STARTER)
}

/// Returns what faults can do through the system itself. `entrance` leads to a host that reaches
/// every node.
fn interfaces(system: &System, entrance: Entrance, folder: &RunFolder) -> Result<Interfaces> {
    let mut interfaces = Interfaces::default();
    if let Some(commands) = SystemCommands::of(system, entrance.clone())? {
        interfaces.commands = Ok(Box::new(commands));
    }
    if let Some(members) = members::of(system, entrance.clone())? {
        interfaces.membership = Ok(members);
    }
    interfaces.failpoints =
        SystemFailpoints::of(system, entrance, folder).map(|it| Box::new(it) as _);
    Ok(interfaces)
}

/// Raises the soft descriptor limit, since the usual 1024 is too low for a large cluster's pipes
/// or relayed connections. If that fails, starting a node reports the error.
fn allow_descriptors(count: u64) {
    if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE)
        && soft < count
        && let Err(error) = setrlimit(Resource::RLIMIT_NOFILE, count.min(hard), hard)
    {
        tracing::warn!(%error, "failed to raise the limit on descriptors");
    }
}

/// What is known of a backend before its nodes run.
pub(crate) struct Starter {
    pub name: &'static str,
    is_asked_for: fn(&Plan) -> bool,
    /// Whether its faults would otherwise touch this machine's network.
    pub wants_sandbox: bool,
    /// Whether its nodes are those of the plan's system definition.
    pub has_definition: bool,
    /// Starts every node and waits until each serves, unless they are only to be prepared.
    pub start: fn(&Setup<'_>) -> Result<Started>,
}

/// What a backend starts from.
pub(crate) struct Setup<'a> {
    pub plan: &'a Plan,
    pub folder: &'a RunFolder,
    /// Whether this process is in a sandbox.
    pub mode: Mode,
    pub relaying: &'a Relaying,
    pub exits: &'a Exits,
    /// Whether the run itself starts the nodes, under faults or on crash images.
    pub only_prepares: bool,
    /// The run on whose data the nodes start, if any.
    pub preloaded: Option<&'a Preloaded>,
    /// The time from which recordings of the disks count.
    pub origin: Instant,
}

/// A serving cluster with its clients.
pub(crate) struct Started {
    pub backend: Box<dyn Backend>,
    /// The definition of each group, filled in. Without any, the controller cannot probe the nodes.
    pub groups: Vec<System>,
    pub load: Load,
}

/// A cluster whose nodes have started. No method that affects a verdict has a default.
pub(crate) trait Backend: Sync {
    /// Returns the cluster as a fault target.
    fn target(&self) -> &dyn Target;

    /// Returns the entrance to the clients' network.
    fn clients_entrance(&self) -> Entrance {
        Entrance::plain()
    }

    /// Returns the entrance to the network from which the controller probes nodes. If it is the
    /// plain one, cuts that affect the clients affect the probes too.
    fn control_entrance(&self) -> Entrance {
        Entrance::plain()
    }

    /// Returns the virtual network, if the nodes have one.
    fn network(&self) -> Option<&cluster::network::Network> {
        None
    }

    /// Returns how many bytes each of these nodes has sent to each, if those are counted.
    fn traffic(&self, _nodes: &[Name]) -> Option<Vec<Vec<u64>>> {
        None
    }

    /// Returns the time until every TCP connection of the nodes has tried again, as far as is known.
    fn time_to_retransmit(&self) -> Duration {
        Duration::ZERO
    }

    /// Returns why the relay's faults have become unavailable, if traffic passes it by.
    fn leak(&self) -> Option<Unavailable> {
        None
    }

    /// Gives a node that is only prepared the data that the crash of this boot would have left.
    fn restore(&self, node: &str, _: &Boot) -> Result<Losses> {
        Err(Error::failed(format!(
            "{node} cannot start on a crash image"
        )))
    }

    /// Takes in when the run's time began.
    fn begin(&self, _zero: Instant) {}

    /// Waits for what nodes must do after a restart and before they take requests.
    fn await_restarts(&self) -> Result<()> {
        Ok(())
    }

    /// Returns whether a node is known to have written nothing to disk.
    fn has_no_data(&self, _node: &Place) -> bool {
        false
    }

    /// Returns whether a node is known to have exited, with no restart to come.
    fn stays_down(&self, _node: &str) -> bool {
        false
    }

    /// Returns how a node has exited on its own, if that is known.
    fn exit_of(&self, _node: &str) -> Option<cluster::NodeExit> {
        None
    }

    /// Returns the processes of a node, if they are on this machine.
    fn pids(&self, _node: &str) -> Vec<i32> {
        Vec::new()
    }

    /// Returns whether a thread of a node is known to be running, or waiting for a processor.
    fn is_busy(&self, _node: &str) -> bool {
        false
    }

    /// Returns why the run cannot continue, such as a lost host.
    fn lost(&self) -> Option<Error>;

    /// Records what happened besides faults, in a run of so many operations that began at `zero`.
    fn record_notes(&self, recorder: &Recorder, zero: Instant, operations: u64);

    /// Stops every node.
    fn stop(self: Box<Self>) -> Result<()>;
}
