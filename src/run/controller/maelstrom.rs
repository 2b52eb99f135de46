//! Starts a Maelstrom cluster: programs on pipes, with our router as their network.

use std::ffi::OsString;
use std::sync::Arc;
use std::time::Instant;

use maelstrom::{
    Challenge, Client, Cluster, ClusterSpec, MaelstromOptions, NodeClient, NodesSpec, Print, Shown,
};
use nix::sys::resource::{Resource, getrlimit, setrlimit};

use super::driven::Driven;
use super::setup::Started;
use crate::plan::Plan;
use crate::report::progress::say;
use crate::store::RunFolder;

/// A generous bound on the file descriptors needed to start and run one node.
const DESCRIPTORS_PER_NODE: u64 = 16;

/// Starts every node, and waits until each has answered `init`.
pub(super) fn start(
    plan: &Plan,
    options: &MaelstromOptions,
    folder: &RunFolder,
) -> Result<Started, String> {
    let name = &plan.workload.name;
    let challenge =
        Challenge::by_name(name).ok_or_else(|| format!("there is no workload {name}"))?;
    let nodes = plan.system.nodes.clone();
    allow_descriptors(nodes.len() as u64 * DESCRIPTORS_PER_NODE);
    let cluster = Cluster::open(cluster_spec(plan, options, folder), Instant::now())
        .map_err(|error| error.to_string())?;
    cluster.nodes().start_all()?;
    let net = cluster.net().clone();
    let introduced = challenge.introduce(&nodes, options.topology, &mut Client::new(&net));
    introduced.map_err(|why| net.failure().map_or(why, str::to_owned))?;
    // Clients may send requests before the conductor sets the exact start time.
    net.begin(Instant::now());
    let timeout_ms = plan.workload.timeout_ms;
    let clients = move |number: u32| -> Box<dyn workloads::Client> {
        let node = nodes[number as usize % nodes.len()].clone();
        Box::new(NodeClient::new(&net, challenge, node, timeout_ms))
    };
    Ok(Started {
        cluster: Driven::Piped(Box::new(cluster)),
        workload: challenge,
        clients: Box::new(clients),
        complaints: Default::default(),
        system: None,
        nodes: Arc::default(),
        role_probes: Vec::new(),
        _subnet: None,
    })
}

/// Raises the soft descriptor limit, since the usual 1024 is too low for a large cluster's pipes.
/// If that fails, starting a node reports the error.
fn allow_descriptors(count: u64) {
    if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE)
        && soft < count
    {
        let _ = setrlimit(Resource::RLIMIT_NOFILE, count.min(hard), hard);
    }
}

fn cluster_spec(plan: &Plan, options: &MaelstromOptions, folder: &RunFolder) -> ClusterSpec {
    let print = |shown: bool| shown.then(|| Print::new(|line: &str| say(line)));
    ClusterSpec {
        nodes: NodesSpec {
            names: plan.system.nodes.clone(),
            program: plan.system.binary.clone().unwrap_or_default(),
            args: options.args.iter().map(OsString::from).collect(),
            logs: folder.path().join("nodes"),
            show: print(options.log_stderr),
            init_limit_ms: options.init_limit_ms,
        },
        seed: plan.seed,
        latency: options.latency,
        loss_ppm: options.loss_ppm,
        messages: folder.messages_path(),
        shown: Shown {
            sent: print(options.log_net_send),
            received: print(options.log_net_recv),
        },
    }
}
