//! A cluster: the nodes and their network.

mod clock_watcher;
mod disks;
mod former;
mod patience;
pub(crate) mod replacements;
mod simulated;
mod supervisor;
mod target;
pub(crate) mod versions;

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use faults::target::DiskModel;
use faults::{CLIENTS, Clock, Distortion, Name, Target, TargetError, Unavailable};
use histories::Value;

use crate::cluster::clock_watcher::ClockWatcher;
use crate::disk::NodeDisk;
use crate::error::ClusterError;
use crate::exit::{ExitCallback, tail_text};
use crate::interfaces::Interfaces;
use crate::limits::cgroup::TOKEN;
use crate::limits::janitor::Janitor;
use crate::mode::Mode;
use crate::network::entrance::Entrance;
use crate::network::relay::{Relay, Relaying};
use crate::network::{Addresses, CONTROL, NameOptions, Network, NetworkSpec};
use crate::node::running::Node;
use crate::node::spec::{NodeCommand, NodeSpec, OnOverdue, Readiness, Supervision};
use crate::trace::OrWarn;
use basics::{Context, Result};
pub(crate) use disks::no_disks;
use disks::{check_disks, open_disk, watch_crashes};
use parking_lot::Mutex;
use patience::Patience;
use replacements::Renewal;
use simulated::Simulated;
use tracing::debug;

/// The interval between readiness checks.
const READINESS_POLL: Duration = Duration::from_millis(5);

/// How long one attempt to connect to a node may take.
const CONNECT_LIMIT: Duration = Duration::from_millis(250);

/// The configuration of a cluster.
pub struct ClusterSpec {
    /// Where the nodes run and under which addresses.
    pub addresses: Addresses,
    /// The nodes, one for each name in `addresses`.
    pub nodes: Vec<NodeSpec>,
    /// The network configuration, used in a sandbox.
    pub network: NetworkSpec,
    /// Whether to mount a FUSE disk on each node's data folder, as disk faults require. If the
    /// machine does not allow it, the nodes run without one and [`disks`](faults::Target::disks)
    /// reports why.
    pub disk_faults: bool,
    /// Whether each node must be ready before the next is prepared and started.
    pub one_by_one: bool,
    /// How long the nodes may take to become ready.
    pub ready_limit_ms: u64,
    /// Called on every unexpected exit of a node, including during startup.
    pub on_exit: ExitCallback,
}

/// The commands that each node runs after its last stop.
pub type Teardown = BTreeMap<Name, Vec<NodeCommand>>;

/// For each node, the index in its commands of each program that has a name.
pub type ProgramNames = BTreeMap<Name, BTreeMap<String, u8>>;

/// The options of a cluster that have a default.
#[derive(Debug, Clone, Default)]
pub struct ClusterOptions {
    /// The commands that nodes run after their last stop, also if the start fails.
    pub teardown: Teardown,
    /// The commands of nodes that restart otherwise than they first start.
    pub restarts: BTreeMap<Name, Vec<NodeCommand>>,
    /// What the disks guarantee.
    pub disk_model: DiskModel,
    /// Whether segmentation offload stays on under packet faults.
    pub keeps_offload: bool,
    /// What follows the starts and exits of nodes.
    pub supervision: Supervision,
    /// Whether nodes in a sandbox resolve each other by name.
    pub names: Option<NameOptions>,
    /// The ports on which each node listens at 127.0.0.1, for all hosts to reach. They need a sandbox
    /// or a relay.
    pub localhost: BTreeMap<Name, Vec<u16>>,
    /// The ports that every node has for itself.
    pub common_ports: BTreeSet<u16>,
    /// Whether TCP goes through a relay in plain mode.
    pub relaying: Relaying,
    /// Whether no fault will reach the clients, so that their connections need not take the relay.
    pub spares_clients: bool,
    /// The programs that a fault can hit alone.
    pub programs: ProgramNames,
    /// The file in which each node's disk is recorded from its first start, and the time that the
    /// recording counts from.
    pub recordings: BTreeMap<Name, (PathBuf, Instant)>,
    /// The folder that each node had in an earlier run, if it starts on a copy of the data that it left there.
    pub former_folders: BTreeMap<Name, PathBuf>,
    /// An agent runs in plain mode, but as root it can still mount disks.
    pub(crate) is_agent: bool,
}

/// A running cluster. Dropping it kills every process of every node.
///
/// As a [`Target`] it returns this evidence:
///
/// * kill: the killed pids, `{"gone" [412 413]}`.
/// * terminate: the same, plus how the node exited.
/// * pause, resume: each process with its kernel state, `[{"pid" 412 "state" "T"}]`.
/// * start: the pid of the node's init, `{"init" 411}`.
///
/// All pids are in the controller's namespace. Only start reports an init's pid.
pub struct Cluster {
    addresses: Addresses,
    nodes: Arc<[Node]>,
    network: Option<Network>,
    /// The network of plain mode, or why there is none.
    relay: Result<Relay, Unavailable>,
    /// Without that, a relay that only confines the nodes' ports.
    confinement: Option<Relay>,
    /// The same nodes, in a deterministic run.
    simulated: Option<Simulated>,
    /// Whether nodes have FUSE disks, or why not.
    disks: Result<(), Unavailable>,
    clock_watcher: ClockWatcher,
    /// The cached result of the trial for clock faults.
    clocks_tried: OnceLock<Result<(), Unavailable>>,
    threads_tried: OnceLock<Result<(), Unavailable>>,
    /// The cached result of the trial for time namespaces.
    boots_tried: OnceLock<Result<(), Unavailable>>,
    /// The system's own interfaces.
    pub interfaces: Interfaces,
    /// Without it, no node can be replaced.
    renewal: Option<Renewal>,
    programs: ProgramNames,
    on_overdue: Option<OnOverdue>,
    recordings: BTreeMap<Name, (PathBuf, Instant)>,
    former_folders: BTreeMap<Name, PathBuf>,
    /// Each node's restart commands, until its first start.
    restarts: Mutex<BTreeMap<Name, Vec<NodeCommand>>>,
    /// The version names of the nodes' programs. Empty if there is only one version.
    pub(crate) version_names: Vec<String>,
    /// Emptied when it has run.
    teardown: Mutex<Teardown>,
    /// Removes our cgroups if we die. In a sandbox, the outer process has the janitor.
    _janitor: Option<Janitor>,
}

impl Cluster {
    /// Builds the network, starts every node and waits until each is ready.
    ///
    /// [`Mode::Sandbox`] needs to be called inside a [`Sandbox`](crate::Sandbox).
    pub fn start_with(spec: ClusterSpec, options: ClusterOptions) -> Result<Self, ClusterError> {
        let (one_by_one, limit_ms) = (spec.one_by_one, spec.ready_limit_ms);
        let cluster = Cluster::build(spec, options)?;
        cluster.launch(&cluster.nodes(), one_by_one, &(limit_ms..=limit_ms))?;
        Ok(cluster)
    }

    /// Builds the network and the nodes' disks, and starts no node.
    pub fn build(spec: ClusterSpec, options: ClusterOptions) -> Result<Self, ClusterError> {
        let addresses = spec.addresses;
        let can_mount = addresses.mode() == Mode::Sandbox || options.is_agent;
        let disks = check_disks(spec.disk_faults, can_mount);
        check_names(&addresses, &spec.nodes)?;
        let network = match addresses.mode() {
            Mode::Sandbox => {
                let mut network = Network::build(&addresses, &spec.network)?;
                if options.keeps_offload {
                    network.keep_offload();
                }
                if let Some(names) = options.names {
                    // Most systems need no names. The faults that do are then unavailable.
                    network.name_nodes(names).or_warn("serve the nodes' names");
                }
                if !options.localhost.is_empty() {
                    network.share_loopback(&options.localhost)?;
                }
                Some(network)
            }
            Mode::Plain => {
                check_ports(&addresses, &spec.nodes)?;
                None
            }
        };
        let confines = network.is_none() && matches!(options.relaying, Relaying::Confining(_));
        let confinement = confines.then(|| Relay::confine(&addresses)).transpose()?;
        let relay = match (&network, options.relaying) {
            (None, Relaying::On) => Ok(Relay::start(
                &addresses,
                spec.network.seed,
                &options.localhost,
                &options.common_ports,
                options.spares_clients,
            )?),
            (_, Relaying::Impossible(why) | Relaying::Confining(Some(why))) => Err(why),
            _ => Err(target::no_relay()),
        };
        let holder = relay.as_ref().ok().or(confinement.as_ref());
        let entrance = |name: &str| entrance(network.as_ref(), holder, name);
        let (janitor, token) = match addresses.mode() {
            Mode::Sandbox => (None, std::env::var(TOKEN).ok()),
            Mode::Plain => {
                let janitor = Janitor::start();
                let token = janitor.as_ref().map(|janitor| janitor.token().to_owned());
                (janitor, token)
            }
        };
        let token: Option<Arc<str>> = token.map(Arc::from);
        let mut crashes = Vec::new();
        let (mut nodes, mut exits) = (Vec::new(), Vec::new());
        for node in spec.nodes {
            let host = entrance(&node.name);
            let disk = match disks {
                Ok(()) => Some(open_disk(&node, spec.network.seed, &mut crashes)?),
                Err(_) => None,
            };
            let (on_exit, heard) = supervisor::listen(spec.on_exit.clone());
            let mut node = Node::new(node, addresses.mode(), host, disk, on_exit, token.clone());
            node.supervise(&options.supervision, entrance(CONTROL));
            nodes.push(node);
            exits.push(heard);
        }
        let nodes: Arc<[Node]> = nodes.into();
        let cluster = Self {
            simulated: exact::is_inside().then(|| Simulated(Arc::clone(&nodes))),
            nodes,
            addresses,
            network,
            relay,
            confinement,
            clock_watcher: ClockWatcher::default(),
            clocks_tried: OnceLock::new(),
            threads_tried: OnceLock::new(),
            boots_tried: OnceLock::new(),
            disks,
            interfaces: Interfaces::default(),
            renewal: None,
            programs: options.programs,
            on_overdue: options.supervision.on_overdue,
            recordings: options.recordings,
            former_folders: options.former_folders,
            restarts: Mutex::new(options.restarts),
            version_names: Vec::new(),
            teardown: Mutex::new(options.teardown),
            _janitor: janitor,
        };
        watch_crashes(&cluster.nodes, crashes)?;
        supervisor::watch(&cluster.nodes, exits)?;
        (cluster.nodes.iter().filter_map(Node::disk))
            .for_each(|disk| disk.set_model(options.disk_model));
        Ok(cluster)
    }

    /// Prepares and starts these nodes for the first time, and waits until each is ready. The limit
    /// grows within `limits_ms` while the nodes are at work.
    pub fn launch(
        &self,
        nodes: &[Name],
        one_by_one: bool,
        limits_ms: &RangeInclusive<u64>,
    ) -> Result<(), ClusterError> {
        for name in nodes {
            let node = self.node(name)?;
            self.prepare(std::slice::from_ref(name))?;
            node.start()?;
            self.end_first_start(node);
            if one_by_one {
                self.await_node(node, &mut Patience::new(Instant::now(), limits_ms))?;
            }
        }
        let mut patience = Patience::new(Instant::now(), limits_ms);
        (nodes.iter()).try_for_each(|name| self.await_node(self.node(name)?, &mut patience))
    }

    /// Prepares these nodes for their first start, and leaves that to the caller.
    pub fn prepare(&self, nodes: &[Name]) -> Result<(), ClusterError> {
        nodes.iter().try_for_each(|name| {
            let node = self.node(name)?;
            node.prepare()?;
            self.take_former_data(node)?;
            self.begin_recording(node)
        })
    }

    fn end_first_start(&self, node: &Node) {
        if let Some(commands) = self.restarts.lock().remove(&node.spec.name) {
            node.restart_with(commands);
        }
    }

    /// Returns the address assignments.
    pub fn addresses(&self) -> &Addresses {
        &self.addresses
    }

    /// Returns the entrance to the clients' host.
    pub fn clients_entrance(&self) -> Entrance {
        let holder = self.relay.as_ref().ok().or(self.confinement.as_ref());
        entrance(self.network.as_ref(), holder, CLIENTS)
    }

    /// Returns the entrance to the control host, which reaches every node despite partitions.
    pub fn control_entrance(&self) -> Entrance {
        entrance(self.network.as_ref(), self.relay.as_ref().ok(), CONTROL)
    }

    /// Returns the network, if any, for access to counters and entrances.
    pub fn packet_network(&self) -> Option<&Network> {
        self.network.as_ref()
    }

    /// Returns the pids of a node's processes in our namespace, excluding its init.
    pub fn node_pids(&self, node: &str) -> Result<Vec<i32>, ClusterError> {
        let processes = self.node(node)?.processes()?;
        Ok(processes
            .iter()
            .map(|process| process.pid.as_raw())
            .collect())
    }

    /// Returns whether a thread of a node is running, or waits for a processor.
    pub fn is_busy(&self, node: &str) -> bool {
        let pids = self.node_pids(node).unwrap_or_default().into_iter();
        let threads = pids.filter_map(|pid| procfs::process::Process::new(pid).ok()?.tasks().ok());
        let mut stats = threads
            .flatten()
            .filter_map(|thread| thread.ok()?.stat().ok());
        stats.any(|stat| stat.state == 'R')
    }

    /// Returns whether a node has exited, and no policy starts it again.
    pub fn stays_down(&self, node: &str) -> bool {
        let stays =
            |node: &Node| (node.exit()).is_some_and(|it| !node.is_restarted_after(it.status));
        self.node(node).is_ok_and(stays)
    }

    /// Returns how a node has exited on its own, if it has.
    pub fn exit_of(&self, node: &str) -> Option<crate::NodeExit> {
        self.node(node).ok()?.exit()
    }

    /// Waits until a node is ready. Fails at once if it exits.
    pub fn await_ready(&self, node: &str, limit_ms: u64) -> Result<(), ClusterError> {
        let mut patience = Patience::new(Instant::now(), &(limit_ms..=limit_ms));
        self.await_node(self.node(node)?, &mut patience)
    }

    /// Distorts a node's clock as described in [`faults::Clocks`]. Does not check first whether
    /// this machine allows it.
    fn distort(
        &self,
        node: &str,
        clock: Clock,
        distortions: &[(u64, Distortion)],
    ) -> Result<Value, ClusterError> {
        let evidence = self.node(node)?.set_distortions(clock, distortions)?;
        let kept = self.clock_watcher.watch(&self.nodes);
        kept.map_err(|error| ClusterError::Node {
            action: "look after the clocks of",
            node: node.into(),
            error,
        })?;
        Ok(evidence)
    }

    /// Kills every process of every node and takes the network down.
    ///
    /// Every node is tried; the first failure is returned.
    pub fn stop(self) -> Result<(), ClusterError> {
        self.kill_all()
    }

    /// Kills every process of every node. Their logs remain readable.
    pub(crate) fn kill_all(&self) -> Result<(), ClusterError> {
        debug!("stopping all nodes");
        let mut outcome = Ok(());
        for node in self.nodes.iter() {
            outcome = outcome.and(node.kill().map(drop)).and(node.unlimit());
            node.disk().into_iter().for_each(NodeDisk::end_recording);
        }
        let teardown = std::mem::take(&mut *self.teardown.lock());
        for (node, commands) in teardown {
            outcome = outcome.and(self.node(&node).and_then(|node| node.tear_down(&commands)));
        }
        outcome
    }

    pub(crate) fn all(&self) -> &[Node] {
        &self.nodes
    }

    pub(crate) fn node(&self, name: &str) -> Result<&Node, ClusterError> {
        find(&self.nodes, name)
    }

    fn disk(&self, name: &str) -> Result<(&Node, &NodeDisk), TargetError> {
        let node = self.node(name)?;
        let disk = node.disk();
        disk.map(|disk| (node, disk))
            .ok_or_else(|| TargetError(format!("node {name} has no simulated disk")))
    }

    /// Says where a node listens, if its port refuses connections.
    fn other_addresses(&self, node: &Node, address: Ipv4Addr) -> Option<String> {
        try_port(address, node.spec.readiness.port()?).err()?;
        let listeners = self.network.as_ref()?.listeners(&node.spec.name);
        let listed = Vec::from_iter(listeners.iter().map(SocketAddr::to_string)).join(", ");
        Some(
            match listeners.iter().any(|listener| listener.ip().is_loopback()) {
                _ if listed.is_empty() => "; it listens on no TCP port".to_owned(),
                true => format!(
                    "; it listens on {listed} (hint: name each node's ports on 127.0.0.1 in [localhost]; see `whitewater docs localhost`)"
                ),
                false => format!("; it listens on {listed}"),
            },
        )
    }

    fn await_node(&self, node: &Node, patience: &mut Patience) -> Result<(), ClusterError> {
        let name = &node.spec.name;
        let address = self
            .addresses
            .of(name)
            .ok_or_else(|| ClusterError::NoSuchNode(name.to_string()))?;
        debug!(node = %name, limit_ms = patience.limit_ms(), "waiting until it is ready");
        self.control_entrance().run(|| {
            let (begun, mut last_exit) = (Instant::now(), None);
            loop {
                let exit = node.exit();
                if let Some(exit) = exit
                    .clone()
                    .filter(|it| !node.is_restarted_after(it.status))
                {
                    return Err(ClusterError::ExitedEarly(exit));
                }
                last_exit = exit.or(last_exit);
                let Err(why) = try_ready(&node.spec.readiness, address) else {
                    if let (Ok(relay), Some(port)) = (&self.relay, node.spec.readiness.port()) {
                        relay.note_service(name, port);
                    }
                    return Ok(());
                };
                // An idle node may be waiting for a peer that is still starting.
                let is_busy = || self.nodes.iter().any(|peer| self.is_busy(&peer.spec.name));
                if patience.is_over(Instant::now(), is_busy) {
                    return Err(ClusterError::NotReady {
                        node: name.to_string(),
                        limit_ms: patience.limit_ms(),
                        why: format!(
                            "{why}{}{}",
                            self.other_addresses(node, address).unwrap_or_default(),
                            patience::hint()
                        ),
                        tail: match last_exit {
                            Some(exit) => format!("; restarts did not help: {exit}"),
                            None => tail_text(&node.last_lines()),
                        },
                    });
                }
                thread::sleep(exact::probe_pause(READINESS_POLL, begun..patience.deadline));
            }
        })?
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // Any process that survives this dies with the controller.
        self.kill_all().or_warn("stop the nodes");
    }
}

fn find<'a>(nodes: &'a [Node], name: &str) -> Result<&'a Node, ClusterError> {
    let found = nodes.iter().find(|node| &*node.spec.name == name);
    found.ok_or_else(|| ClusterError::NoSuchNode(name.into()))
}

fn entrance(network: Option<&Network>, relay: Option<&Relay>, name: &str) -> Entrance {
    network
        .and_then(|network| network.entrance(name))
        .or_else(|| relay?.entrance(name))
        .unwrap_or_else(Entrance::plain)
}

/// Checks once whether a node is ready. The error says why not.
fn try_ready(readiness: &Readiness, address: Ipv4Addr) -> Result<()> {
    match readiness {
        Readiness::Started => Ok(()),
        Readiness::TcpPort(port) => try_port(address, *port),
        Readiness::Answer(port, check) => {
            try_port(address, *port)?;
            check(address)
        }
    }
}

fn try_port(address: Ipv4Addr, port: u16) -> Result<()> {
    if port == 0 {
        return Ok(());
    }
    let address = SocketAddr::from((address, port));
    let connected = TcpStream::connect_timeout(&address, CONNECT_LIMIT);
    connected
        .map(drop)
        .or_failed(format_args!("no connection to {address}"))
}

/// Checks that the nodes' ports are free. Another listener would be mistaken for the node.
fn check_ports(addresses: &Addresses, nodes: &[NodeSpec]) -> Result<(), ClusterError> {
    for node in nodes {
        let Some(address) = addresses.of(&node.name).zip(node.readiness.port()) else {
            continue;
        };
        let address = SocketAddr::from(address);
        // The node itself reports any other problem with the address.
        if TcpListener::bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrInUse) {
            let node = node.name.to_string();
            return Err(ClusterError::AddressInUse { node, address });
        }
    }
    Ok(())
}

/// Checks that addresses and nodes correspond one to one.
fn check_names(addresses: &Addresses, nodes: &[NodeSpec]) -> Result<(), ClusterError> {
    let planned: BTreeSet<&Name> = addresses.nodes().map(|(name, _)| name).collect();
    let given: BTreeSet<&Name> = nodes.iter().map(|node| &node.name).collect();
    if planned != given || given.len() != nodes.len() {
        let problem = format!("addresses are for {planned:?}, commands for {given:?}");
        return Err(ClusterError::Names(problem));
    }
    Ok(())
}
