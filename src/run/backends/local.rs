//! Nodes that are processes on this machine, in a sandbox if it can have one.

use std::fs;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use cluster::network::{Network, Relaying};
use cluster::{
    Addresses, CaptureSpec, Cluster, ClusterOptions, ClusterSpec, Entrance, Mode, NetworkSpec, sdk,
};
use faults::evidence::Losses;
use faults::kinds::Kind;
use faults::{Name, Target, Unavailable};
use histories::Recorder;
use systems::Place;
use systems::definition::Moment;

use super::{Backend, Setup, Started, Starter};
use crate::notes::Note;
use crate::notes::incidents::Disturbance;
use crate::plan::NetworkPlan;
use crate::run::stacks;
use crate::run::system::{System, groups};
use crate::store::{boot::Boot, recording_in};

pub(crate) const STARTER: Starter = Starter {
    name: "local",
    is_asked_for: |plan| plan.system.is_here(),
    wants_sandbox: true,
    has_definition: true,
    start,
};

/// A relayed connection takes two, and overlapping runs share this process.
const RELAY_DESCRIPTORS: u64 = 16_384;

struct Local {
    cluster: Cluster,
    /// Held until the nodes have ended.
    _subnet: Option<Subnet>,
}

fn start(setup: &Setup<'_>) -> Result<Started> {
    let Setup {
        plan,
        folder,
        mode,
        relaying,
        exits,
        only_prepares,
        preloaded,
        origin,
    } = *setup;
    let subnet = (mode == Mode::Plain).then(Subnet::claim).flatten();
    let addresses = match &subnet {
        Some(subnet) => Addresses::plan_in(mode, subnet.first_bytes, &plan.system.nodes),
        None => Addresses::plan(mode, &plan.system.nodes),
    }?;
    let mut groups = groups::of(plan, folder, |it, setting| {
        System::local(it, setting, folder, &addresses)
    })?;
    let (system, served) = groups::main_and_served(&groups)?;
    for group in &groups {
        create_folders(group)?;
        group.run_steps(Moment::Before)?;
    }
    let nodes = groups::collect(&groups, System::nodes)?;
    groups.iter().try_for_each(write_files)?;
    let exit_reporter = exits.clone();
    let capture = plan.network.pcap.then(|| CaptureSpec {
        path: folder.capture_path(),
        frame_bytes_max: plan.network.pcap_frame_bytes_max,
    });
    if mode == Mode::Plain && plan.network != NetworkPlan::default() {
        return Err(Error::failed(
            "without a sandbox there is no virtual network to capture or to choose",
        )
        .with_hint("`whitewater doctor` says what this machine lacks"));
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
        ready_limit_ms: system.definition.ready.limit_ms(),
        on_exit: Arc::new(move |exit| exit_reporter.report(&exit)),
    };
    let mut options = ClusterOptions::default();
    options.teardown = groups::collect(&groups, System::teardown)?;
    options.restarts = groups::collect(&groups, System::restarts)?;
    options.programs = groups.iter().flat_map(System::program_names).collect();
    options.supervision = groups::supervision(&groups, exits);
    // A debugger could not attach under the supervisor.
    if plan.deterministic.is_none() {
        options.supervision.on_overdue = Some(Arc::new(stacks::of_overdue_stop(folder.clone())));
    }
    options.names = groups::names(&groups, folder);
    options.localhost = groups.iter().flat_map(System::localhost).collect();
    options.relaying = relaying.clone();
    if *relaying == Relaying::On {
        super::allow_descriptors(RELAY_DESCRIPTORS);
        let ports = groups.iter().flat_map(|it| it.definition.ports.values());
        options.common_ports = ports.copied().collect();
        let mut faults = plan.schedule.faults.iter();
        options.spares_clients = !faults.any(|fault| fault.action.reaches_clients());
    }
    options.disk_model = plan.disk;
    for node in plan.system.nodes.iter().filter(|_| plan.images.is_some()) {
        (options.recordings).insert(node.clone(), (recording_in(folder.path(), node), origin));
    }
    if let Some(preloaded) = preloaded {
        if mode == Mode::Plain {
            return Err(Error::failed(
                "without a sandbox, the nodes' addresses and folders differ from run to run",
            ));
        }
        let former = |node: &Name| (node.clone(), preloaded.former_folder_of(node));
        options.former_folders = plan.system.nodes.iter().map(former).collect();
    }
    // Large values in small packets would congest the switch. But only a real packet has a checksum to break.
    let corrupts = (plan.schedule.faults.iter()).any(|fault| fault.action.kind() == Kind::Corrupt);
    options.keeps_offload = plan.workload.large_value_bytes > 0 && !corrupts;
    let mut cluster = Cluster::build(spec, options).or_failed("failed to start the cluster")?;
    groups::start(&groups, |group| {
        if only_prepares {
            return (cluster.prepare(group.names())).or_failed("failed to start the cluster");
        }
        let (start, ready) = (&group.definition.start, &group.definition.ready);
        // Under the supervisor, computing takes no time.
        let limits_ms = match plan.deterministic {
            Some(_) => ready.limit_ms()..=ready.limit_ms(),
            None => {
                let (least_ms, most_ms) = ready.limits_ms().into_inner();
                let grown_ms = plan.system.grown_start_limit_ms.unwrap_or(0);
                grown_ms.clamp(least_ms, most_ms)..=most_ms
            }
        };
        let launched = cluster.launch(group.names(), start.one_by_one, &limits_ms);
        launched.or_failed("failed to start the cluster")?;
        match preloaded {
            Some(_) => Ok(()),
            None => (cluster.control_entrance()).run(|| group.run_steps(Moment::Bootstrap))?,
        }
    })?;
    let versions = system.versions()?;
    if !versions.is_empty() {
        let on_start = exits.versions().begin(&versions);
        cluster.set_versions(&versions, &on_start)?;
    }
    if system.definition.join_args().is_some() {
        let (system, entrance) = (system.clone(), cluster.control_entrance());
        cluster.set_renewal(Box::new(move |node, members| {
            system.next_incarnation(node, members, &entrance)
        }));
    }
    cluster.interfaces = super::interfaces(system, cluster.control_entrance(), folder)?;
    let load = served.load(plan, folder)?;
    for group in &mut groups {
        let first = group.place(0).name.clone();
        group.look_behind_wrapper(|| cluster.node_pids(&first).unwrap_or_default())?;
    }
    groups::list_programs(&groups, folder)?;
    Ok(Started {
        load,
        groups,
        backend: Box::new(Local {
            cluster,
            _subnet: subnet,
        }),
    })
}

impl Backend for Local {
    fn target(&self) -> &dyn Target {
        &self.cluster
    }

    fn clients_entrance(&self) -> Entrance {
        self.cluster.clients_entrance()
    }

    fn control_entrance(&self) -> Entrance {
        self.cluster.control_entrance()
    }

    fn network(&self) -> Option<&Network> {
        self.cluster.packet_network()
    }

    fn traffic(&self, nodes: &[Name]) -> Option<Vec<Vec<u64>>> {
        self.cluster.traffic(nodes)
    }

    fn time_to_retransmit(&self) -> Duration {
        self.cluster.time_to_retransmit()
    }

    fn leak(&self) -> Option<Unavailable> {
        self.cluster.leak()
    }

    fn restore(&self, node: &str, boot: &Boot) -> Result<Losses> {
        (boot.former_folders_of(node))
            .try_for_each(|former| self.cluster.redirect_folder(node, &former))
            .or_failed(format!("failed to redirect the former folder of {node}"))?;
        let (log, crash, selection) = boot.origin_of(node);
        (self.cluster).restore_image(node, &log, boot.instant_ns, crash, selection)
    }

    fn has_no_data(&self, node: &Place) -> bool {
        !holds_data(&node.folder)
    }

    fn stays_down(&self, node: &str) -> bool {
        self.cluster.stays_down(node)
    }

    fn exit_of(&self, node: &str) -> Option<cluster::NodeExit> {
        self.cluster.exit_of(node)
    }

    fn pids(&self, node: &str) -> Vec<i32> {
        self.cluster.node_pids(node).unwrap_or_default()
    }

    fn is_busy(&self, node: &str) -> bool {
        self.cluster.is_busy(node)
    }

    fn lost(&self) -> Option<Error> {
        None
    }

    fn record_notes(&self, recorder: &Recorder, _: Instant, _: u64) {
        if let Some(missed @ 1..) = self.cluster.packet_network().map(Network::missed_packets) {
            let text = format!("the packet switch lost {missed} packets that no fault dropped");
            Disturbance(text).record(recorder);
        }
    }

    fn stop(self: Box<Self>) -> Result<()> {
        Ok(self.cluster.stop()?)
    }
}

/// Loopback addresses that no other run in plain mode uses.
struct Subnet {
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

fn create_folders(system: &System) -> Result<()> {
    let places = (0..system.nodes_count()).map(|at| system.place(at));
    let mut folders = places.flat_map(|place| [&place.folder, &place.data]);
    folders.try_for_each(|folder| {
        fs::create_dir_all(folder).or_failed(format!("failed to create {}", folder.display()))
    })
}

/// Writes the files that the definition gives every node.
fn write_files(system: &System) -> Result<()> {
    for at in 0..system.nodes_count() {
        for (path, text) in system.files(at)? {
            let written = cluster::write_file(&path, &text);
            written.or_failed(format!("failed to write {}", path.display()))?;
        }
    }
    Ok(())
}

/// Returns whether `folder` contains a non-empty file other than our logs and the
/// certificates. Returns `true` if it cannot be read.
fn holds_data(folder: &Path) -> bool {
    let Ok(entries) = fs::read_dir(folder) else {
        return true;
    };
    let ours = [
        "stdout.log",
        "stderr.log",
        cluster::DISK_GAPS_LOG,
        cluster::raft_trace::FILE,
        sdk::LOG,
        sdk::FOLDER,
        systems::tls::FOLDER,
    ];
    let mut entries = entries
        .flatten()
        .filter(|entry| ours.iter().all(|it| entry.file_name() != *it));
    entries.any(|entry| match entry.metadata() {
        Ok(facts) if facts.is_dir() => holds_data(&entry.path()),
        Ok(facts) => facts.len() > 0,
        Err(_) => true,
    })
}
