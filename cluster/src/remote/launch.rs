//! Launches a node through its agent.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use faults::Name;
use faults::target::DiskModel;

use super::error::RemoteError;
use super::placement::{AddressSet, Map};
use super::session::Session;
use super::wire::{self, Ask, Launch};
use crate::cluster::{ProgramNames, Teardown};
use crate::exit::ExitCallback;
use crate::node::spec::{NodeCommand, NodeSpec, Readiness, Supervision};

/// How long a serving node may take to become reachable from this machine.
const REACH_LIMIT: Duration = Duration::from_secs(5);

/// The pause between attempts to reach a node.
const REACH_POLL: Duration = Duration::from_millis(25);

/// How long one attempt to connect to a node may take.
const CONNECT_LIMIT: Duration = Duration::from_secs(2);

/// The nodes to run on the hosts.
pub struct RemoteNodes {
    /// The nodes, in order.
    pub nodes: Vec<RemoteNode>,
    /// Candidates for the nodes' main program, tried in order on each host: names in its PATH, or
    /// paths. Empty means this executable. This overrides the main program in each node's spec.
    /// Other programs are looked up as the spec names them.
    pub programs: Vec<String>,
    /// The remote user, by name or number, that a node's programs run as. `None` means the agent's
    /// user, or the image's default user.
    pub user: Option<String>,
    /// Whether each node must be ready before the next is prepared and started.
    pub one_by_one: bool,
    /// The time limit for a node to become ready after its start.
    pub ready_limit_ms: u64,
    /// Called for every unexpected node exit, including during startup.
    pub on_exit: ExitCallback,
}

/// Further options of nodes on hosts.
#[derive(Debug, Clone, Default)]
pub struct HostOptions {
    /// The commands that each node runs after its last stop.
    pub teardown: Teardown,
    /// The programs that a fault can hit alone.
    pub programs: ProgramNames,
    /// Whether each node gets a FUSE disk. That needs root.
    pub disk_faults: bool,
    /// What those disks guarantee.
    pub disk_model: DiskModel,
    /// Decides what those disks leave to chance.
    pub seed: u64,
    /// Whether the parent of each node's data folder is a new folder outside the agent's.
    pub own_data_dir: bool,
    /// Whether that folder stays after the run.
    pub keep_data: bool,
    /// Captures this many bytes of each packet into `packets.pcap` beside the node's fetched logs.
    pub capture_bytes: Option<u32>,
    /// What follows the starts and exits of nodes.
    pub supervision: Supervision,
}

/// One node's specification, with paths on its host.
pub struct RemoteNode {
    /// The node. Its readiness check runs on this machine, and its commands' users are ignored.
    pub spec: NodeSpec,
    /// The node's folder.
    pub folder: PathBuf,
    /// The path and content of each file to write before its first start.
    pub files: Vec<(PathBuf, String)>,
    /// The logs that it writes besides its standard streams.
    pub logs: Vec<PathBuf>,
    /// The local files that receive its standard output, its standard error and `logs`.
    pub fetched: Vec<PathBuf>,
}

/// Has an agent start its node, and waits until it is ready and reachable from this machine.
pub(super) fn launch(
    session: &Session,
    node: &RemoteNode,
    all: &RemoteNodes,
    options: &HostOptions,
    map: &Map,
    user: Option<&str>,
    hint: &'static str,
) -> Result<(), RemoteError> {
    let begin = Instant::now();
    let spec = &node.spec;
    let address = map
        .of(&spec.name)
        .ok()
        .and_then(AddressSet::first)
        .unwrap_or(Ipv4Addr::UNSPECIFIED);
    let (port, check) = match &spec.readiness {
        Readiness::Started => (None, None),
        Readiness::TcpPort(port) => (Some(*port), None),
        Readiness::Answer(port, check) => (Some(*port), Some(check)),
    };
    let port = port.filter(|it| *it > 0);
    let on_wire = |commands: &[NodeCommand]| {
        let commands = commands.iter().map(|command| on_wire(command, &spec.name));
        commands.collect::<Result<Vec<_>, _>>()
    };
    let mut commands = on_wire(&spec.commands)?;
    if let Some(main) = commands.first_mut() {
        main.programs.clone_from(&all.programs);
    }
    let launch = Launch {
        name: spec.name.to_string(),
        address,
        files: node.files.clone(),
        prepare: on_wire(&spec.prepare)?,
        teardown: on_wire(options.teardown.get(&spec.name).map_or(&[], Vec::as_slice))?,
        disk_faults: options.disk_faults,
        disk_model: options.disk_model,
        seed: options.seed,
        data_home: spec
            .data_dir
            .parent()
            .filter(|_| options.own_data_dir)
            .map(PathBuf::from),
        keep_data: options.keep_data,
        capture: options
            .capture_bytes
            .map(|bytes| (bytes, map.peers_of(&spec.name))),
        commands,
        programs: options
            .programs
            .get(&spec.name)
            .cloned()
            .unwrap_or_default(),
        user: user.map(str::to_owned),
        folder: node.folder.clone(),
        data_dir: spec.data_dir.clone(),
        log_dir: spec.log_dir.clone(),
        logs: node.logs.clone(),
        port,
        ready_limit_ms: all.ready_limit_ms,
        restart: options.supervision.policies.get(&spec.name).copied(),
    };
    let limit = Duration::from_millis(all.ready_limit_ms);
    let preparing: Duration = spec.prepare.iter().map(NodeCommand::limit).sum();
    session.ask::<()>(Ask::Launch(Box::new(launch)), limit + preparing)?;
    if let Some(port) = port {
        reach(session, &spec.name, SocketAddr::from((address, port)), hint)?;
    }
    while let Some(Err(why)) = check.map(|check| check(address)) {
        if begin.elapsed() >= limit + preparing {
            let limit_ms = all.ready_limit_ms;
            let late = format!("node {} was not ready within {limit_ms} ms", spec.name);
            return Err(session.refused(why.within(late)));
        }
        thread::sleep(REACH_POLL);
    }
    Ok(())
}

/// Converts a command to its wire format.
fn on_wire(command: &NodeCommand, node: &Name) -> Result<wire::Command, RemoteError> {
    let text = |part: &std::ffi::OsStr| {
        let text = part.to_str().map(str::to_owned);
        text.ok_or_else(|| RemoteError::Here(format!("an argument of node {node} is not text")))
    };
    let args = command.args.iter().map(|arg| text(arg));
    let env = command.env.iter();
    let env = env.map(|(name, value)| Ok((text(name)?, text(value)?)));
    Ok(wire::Command {
        programs: vec![text(command.program.as_os_str())?],
        args: args.collect::<Result<_, _>>()?,
        env: env.collect::<Result<_, RemoteError>>()?,
        folder: command.folder.clone(),
        step_limit: command.step_limit,
    })
}

/// Waits until a serving node accepts a connection from this machine.
fn reach(
    session: &Session,
    node: &Name,
    address: SocketAddr,
    hint: &'static str,
) -> Result<(), RemoteError> {
    let deadline = Instant::now() + REACH_LIMIT;
    loop {
        let Err(error) = TcpStream::connect_timeout(&address, CONNECT_LIMIT) else {
            return Ok(());
        };
        if Instant::now() >= deadline {
            return Err(RemoteError::Unreachable {
                node: node.to_string(),
                place: session.place.name.clone(),
                address,
                why: error.to_string(),
                hint,
            });
        }
        thread::sleep(REACH_POLL);
    }
}
