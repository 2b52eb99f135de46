//! Sets up a run: starts the nodes, finds the available faults and opens the history.

use std::fs::File;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::Arc;

use cluster::remote::{HostOptions, Remote, RemoteNodes};
use cluster::{Addresses, CaptureSpec, Cluster, ClusterSpec, Entrance, Mode, NetworkSpec};
use faults::{Kind, Target};
use histories::{Header, Recorder, RunInfo};
use systems::Members;
use workloads::Workload;
use workloads::clients::{Complaints, Factory, Node};

use super::clock::Clock;
use super::commands::SystemCommands;
use super::driven::Driven;
use super::exits::Exits;
use super::member_requests::RequestedMembers;
use super::membership::RaftKvMembers;
use super::system::System;
use super::view::{Leader, RoleProbe, Watch};
use crate::notice::{Failure, UnavailableFault};
use crate::plan::{DiskKind, NetworkPlan, Plan};
use crate::store::RunFolder;

/// A serving cluster with its workload and clients.
pub(super) struct Started {
    pub cluster: Driven,
    pub workload: &'static dyn Workload,
    pub clients: Box<dyn Factory>,
    /// Errors in the clients themselves.
    pub complaints: Complaints,
    /// The definition, filled in. Programs on pipes have none, and no addresses or roles.
    pub system: Option<System>,
    pub nodes: Arc<[Node]>,
    /// The role probe of each node.
    pub role_probes: Vec<RoleProbe>,
    /// Held until the run is over.
    pub _subnet: Option<Subnet>,
}

/// Loopback addresses that no other run in plain mode uses.
pub(super) struct Subnet {
    first_bytes: [u8; 3],
    /// An abstract socket name is shared by all users, and is released however its process exits.
    _claim: UnixDatagram,
}

impl Subnet {
    fn claim() -> Option<Self> {
        (0..=u8::MAX).find_map(|number| {
            let name =
                SocketAddr::from_abstract_name(format!("whitewater-subnet-{number}")).ok()?;
            Some(Subnet {
                first_bytes: [127, 77, number],
                _claim: UnixDatagram::bind_addr(&name).ok()?,
            })
        })
    }
}

impl Started {
    /// Starts every node and waits until each serves.
    pub fn new(plan: &Plan, folder: &RunFolder, mode: Mode, exits: &Exits) -> Result<Self, String> {
        if let Some(options) = &plan.maelstrom {
            return super::maelstrom::start(plan, options, folder);
        }
        let workload =
            workloads::by_name(&plan.workload.name).map_err(|error| error.to_string())?;
        let subnet = (mode == Mode::Plain && plan.system.is_here())
            .then(Subnet::claim)
            .flatten();
        let (system, mut cluster) = start_cluster(plan, folder, mode, subnet.as_ref(), exits)?;
        let nodes = system.client_nodes();
        set_membership(&mut cluster, &system, &nodes)?;
        let (clients, complaints) = system.clients(plan, folder)?;
        let role_probes = system.role_probes()?;
        Ok(Started {
            cluster,
            workload,
            clients,
            complaints,
            system: Some(system),
            nodes,
            role_probes,
            _subnet: subnet,
        })
    }

    /// Waits for the initial leader. Returns `None` if the system is leaderless, or if none appears
    /// and the definition allows that.
    pub fn first_leader(&self, plan: &Plan) -> Result<Option<Leader>, String> {
        let definition = self.system.as_ref().map(|system| &system.definition);
        let Some((Some(roles), ready)) = definition.map(|it| (&it.roles, &it.ready)) else {
            return Ok(None);
        };
        let watch = Watch {
            nodes: &self.nodes,
            role_probes: &self.role_probes,
        };
        let led = self
            .cluster
            .control_entrance()
            .run(|| watch.await_leader(ready.limit_ms.max(plan.elections_ms())));
        match led.map_err(|error| error.to_string())? {
            Err(_) if roles.may_lack => Ok(None),
            led => led.map(Some),
        }
    }
}

/// Enables membership changes if the system's definition supports them.
fn set_membership(cluster: &mut Driven, system: &System, nodes: &[Node]) -> Result<(), String> {
    let entrance = cluster.control_entrance();
    match &system.definition.members {
        None => {}
        Some(Members::RaftKv(_)) => cluster.set_membership(Box::new(RaftKvMembers {
            nodes: nodes.into(),
            entrance,
        })),
        Some(Members::Requests(requests)) => {
            let members = RequestedMembers::new(requests, system, entrance)?;
            cluster.set_membership(Box::new(members));
        }
    }
    Ok(())
}

fn start_cluster(
    plan: &Plan,
    folder: &RunFolder,
    mode: Mode,
    subnet: Option<&Subnet>,
    exits: &Exits,
) -> Result<(System, Driven), String> {
    if !plan.system.is_here() {
        return start_remote(plan, folder, exits);
    }
    let addresses = match subnet {
        Some(subnet) => Addresses::plan_in(mode, subnet.first_bytes, &plan.system.nodes),
        None => Addresses::plan(mode, &plan.system.nodes),
    };
    let addresses = addresses.map_err(|error| error.to_string())?;
    let system = System::new(plan, folder, &addresses)?;
    let nodes = system.nodes()?;
    system.write_files()?;
    let exit_reporter = exits.clone();
    let capture = plan.network.pcap.then(|| CaptureSpec {
        path: folder.capture_path(),
        frame_bytes_max: plan.network.pcap_frame_bytes_max,
    });
    if mode == Mode::Plain && plan.network != NetworkPlan::default() {
        return Err(
            "without a sandbox there is no virtual network to capture or to choose (hint: \
                    `whitewater doctor` says what this machine lacks)"
                .to_owned(),
        );
    }
    let spec = ClusterSpec {
        addresses,
        nodes,
        network: NetworkSpec {
            backend: plan.network.backend.into(),
            seed: plan.seed,
            capture,
        },
        disk_faults: plan.disk_faults,
        one_by_one: system.definition.start.one_by_one,
        ready_limit_ms: system.definition.ready.limit_ms,
        on_exit: Arc::new(move |exit| exit_reporter.report(&exit)),
    };
    let cluster = Cluster::start_with_teardown(spec, system.teardown()?);
    let mut cluster = cluster.map_err(|error| format!("failed to start the cluster: {error}"))?;
    let restarts = cluster.restart_with(system.restarts()?);
    restarts.map_err(|error| error.to_string())?;
    if plan.disk == DiskKind::Ordered {
        cluster.order_disks();
    }
    let bootstrapped = cluster.control_entrance().run(|| system.bootstrap());
    bootstrapped.map_err(|error| error.to_string())??;
    let versions = system.versions()?;
    if !versions.is_empty() {
        let on_start = exits.versions().begin(&versions);
        let set = cluster.set_versions(&versions, &on_start);
        set.map_err(|error| error.to_string())?;
    }
    let commands = SystemCommands::of(&system, cluster.control_entrance())?;
    if let Some(commands) = commands {
        cluster.set_commands(Box::new(commands));
    }
    Ok((system, Driven::Here(Box::new(cluster))))
}

/// Starts every node on its host or in its container, and waits until each serves.
fn start_remote(
    plan: &Plan,
    folder: &RunFolder,
    exits: &Exits,
) -> Result<(System, Driven), String> {
    let names = &plan.system.nodes;
    let connected = match &plan.system.docker {
        Some(image) => Remote::contain(image, names),
        None => Remote::connect(&plan.system.hosts, names),
    };
    let (mut remote, places) = connected.map_err(|error| error.to_string())?;
    let (system, programs) = System::remote(plan, folder, &places)?;
    if !system.definition.node.args_of_new_cluster.is_empty() {
        return Err(
            "`node.args_of_new_cluster` of the definition is for nodes on this machine: elsewhere every start is alike"
                .to_owned(),
        );
    }
    let exits = exits.clone();
    let spec = RemoteNodes {
        nodes: system.remote_nodes(folder)?,
        programs,
        user: system.definition.node.user.clone(),
        one_by_one: system.definition.start.one_by_one,
        ready_limit_ms: system.definition.ready.limit_ms,
        on_exit: Arc::new(move |exit| exits.report(&exit)),
    };
    let mut options = HostOptions::default();
    options.teardown = system.teardown()?;
    options.disk_faults = plan.disk_faults;
    options.ordered_disks = plan.disk == DiskKind::Ordered;
    options.own_data_dir = plan.system.data_dir.is_some();
    options.keep_data = plan.system.keep_data;
    options.capture_bytes = plan
        .network
        .pcap
        .then_some(plan.network.pcap_frame_bytes_max);
    let started = remote.start_with(spec, options);
    started.map_err(|error| format!("failed to start the cluster: {error}"))?;
    system.bootstrap()?;
    if let Some(commands) = SystemCommands::of(&system, Entrance::plain())? {
        remote.set_commands(Box::new(commands));
    }
    Ok((system, Driven::Remote(Box::new(remote))))
}

/// The minimum of the default recovery limit. An explicit limit may be lower.
pub(super) const RECOVERY_LIMIT_MIN_MS: u64 = 10_000;

/// Splits the plan's fault kinds into available and unavailable ones.
///
/// # Errors
/// Fails if a fault requested by name, by profile or by enabling disk faults is unavailable.
/// Skipping it would suggest that it had been tested.
pub(super) fn split_by_availability(
    plan: &Plan,
    target: &dyn Target,
) -> Result<(Vec<Kind>, Vec<UnavailableFault>), Failure> {
    let faults = &plan.faults;
    let (mut available, mut unavailable, mut missed) = (Vec::new(), Vec::new(), None);
    let needs_disks = plan.disk_faults && faults.profile != faults::Profile::Explore;
    for kind in faults.kinds.keys() {
        let Err(why) = kind.available(target) else {
            available.push(*kind);
            continue;
        };
        let is_asked_for = faults.are_asked_for() || faults.must_have.contains(kind);
        if is_asked_for || needs_disks && kind.needs_disk() {
            missed.get_or_insert_with(|| format!("the fault {kind} is unavailable: {why}"));
        }
        unavailable.push(UnavailableFault {
            kind: kind.to_string(),
            cause: why.cause,
            remedy: why.remedy,
        });
    }
    if let (true, Err(why)) = (needs_disks, target.disks()) {
        missed.get_or_insert_with(|| {
            format!("a disk of its own for each node is unavailable: {why}")
        });
    }
    match missed {
        None => Ok((available, unavailable)),
        Some(missed) if available.is_empty() => Err(Failure::unavailable(missed)),
        Some(missed) => {
            let others: Vec<String> = available.iter().map(Kind::to_string).collect();
            Err(Failure::unavailable(format!(
                "{missed}; without the unavailable faults: --faults {}",
                others.join(",")
            )))
        }
    }
}

/// Starts recording the history, with timestamps from `clock`.
pub(super) fn start_recorder(
    plan: &Plan,
    folder: &RunFolder,
    available: &[Kind],
    clock: Clock,
) -> Result<Recorder, String> {
    let encoding = plan.history_format.into();
    let path = folder.history_path(encoding);
    let problem = |why: String| format!("failed to record into {}: {why}", path.display());
    let file = File::create(&path).map_err(|error| problem(error.to_string()))?;
    // Assumptions are checked against the kinds that are both scheduled and available.
    let planned = |kind: &&Kind| {
        plan.schedule
            .faults
            .iter()
            .any(|planned| planned.action.kind() == **kind)
    };
    let run = RunInfo {
        system: plan.system.name.clone(),
        workload: plan.workload.name.clone(),
        model: plan.check.model.clone(),
        nodes: plan
            .system
            .nodes
            .iter()
            .map(|node| node.to_string())
            .collect(),
        clients: plan.workload.clients,
        faults: available
            .iter()
            .filter(planned)
            .map(|kind| kind.to_string())
            .collect(),
        seed: plan.seed,
    };
    let clock = move || u64::try_from(clock.elapsed().as_nanos()).unwrap_or(u64::MAX);
    Recorder::start_as(encoding, file, &Header { run: Some(run) }, clock, None)
        .map_err(|error| problem(error.to_string()))
}
