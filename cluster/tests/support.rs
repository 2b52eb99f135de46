//! Shared test helpers.

use std::ffi::OsString;
use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{env, process, thread};

use cluster::{
    Addresses, Cluster, ClusterError, ClusterOptions, ClusterSpec, Mode, NetworkSpec, NodeCommand,
    NodeExit, NodeSpec, Readiness,
};

/// A test and its name.
pub(crate) type Test = (&'static str, fn());

/// This binary.
pub(crate) const OWN: &str = "/proc/self/exe";

/// Where the nodes of the tests listen.
pub(crate) const PORT: u16 = 7000;

/// A generous timeout, reached only if the awaited event never happens.
pub(crate) const LIMIT: Duration = Duration::from_secs(30);

/// Does nothing until killed.
pub(crate) fn park() -> ! {
    loop {
        thread::park();
    }
}

/// Waits until something is true.
pub(crate) fn eventually(what: &str, mut is_true: impl FnMut() -> bool) {
    let deadline = Instant::now() + LIMIT;
    while !is_true() {
        assert!(Instant::now() < deadline, "timed out waiting until: {what}");
        thread::sleep(Duration::from_millis(2));
    }
}

/// The result of starting a test cluster, with its exit reports and folder.
pub(crate) struct Started {
    pub cluster: Result<Cluster, ClusterError>,
    pub exits: Receiver<NodeExit>,
    pub folder: tempfile::TempDir,
}

impl Started {
    /// Nodes that all run one of the test programs.
    pub(crate) fn new(mode: Mode, nodes: &[&str], program: &[&str], readiness: &Readiness) -> Self {
        let command = |address: Ipv4Addr| {
            let args = program.iter().map(|arg| match *arg {
                "ADDRESS" => address.to_string().into(),
                arg => arg.into(),
            });
            let args = ["program".into()].into_iter().chain(args);
            NodeCommand::own(args.collect::<Vec<OsString>>())
        };
        Self::with(mode, nodes, command, readiness, LIMIT)
    }

    /// Nodes of a sandbox that echo on TCP, on a network of this kind.
    pub(crate) fn on(network: NetworkSpec, nodes: &[&str]) -> Self {
        let port = PORT.to_string();
        let command = |address: Ipv4Addr| {
            let address = address.to_string();
            NodeCommand::own(args(&["program", "echo", &address, &port]))
        };
        let readiness = Readiness::TcpPort(PORT);
        Self::start(
            Mode::Sandbox,
            nodes,
            command,
            &readiness,
            LIMIT,
            network,
            false,
            ClusterOptions::default(),
        )
    }

    /// Nodes under the relay that echo on TCP, and all bind the same port on every address.
    pub(crate) fn relayed(nodes: &[&str]) -> Self {
        let port = PORT.to_string();
        let command = |_| NodeCommand::own(args(&["program", "echo", "0.0.0.0", &port]));
        let (network, mut options) = (NetworkSpec::default(), ClusterOptions::default());
        options.relaying = cluster::network::Relaying::On;
        let readiness = Readiness::TcpPort(PORT);
        Self::start(
            Mode::Plain,
            nodes,
            command,
            &readiness,
            LIMIT,
            network,
            false,
            options,
        )
    }

    /// Nodes that all run one of the test programs, with disks that can fail.
    pub(crate) fn on_disks(
        mode: Mode,
        nodes: &[&str],
        program: &[&str],
        readiness: &Readiness,
        options: ClusterOptions,
    ) -> Self {
        let args = ["program"].into_iter().chain(program.iter().copied());
        let args: Vec<OsString> = args.map(OsString::from).collect();
        let command = |_| NodeCommand::own(args.clone());
        let network = NetworkSpec::default();
        Self::start(
            mode, nodes, command, readiness, LIMIT, network, true, options,
        )
    }

    /// Nodes that run any command, ready within a limit.
    pub(crate) fn with(
        mode: Mode,
        nodes: &[&str],
        command: impl Fn(Ipv4Addr) -> NodeCommand,
        readiness: &Readiness,
        limit: Duration,
    ) -> Self {
        let network = NetworkSpec::default();
        Self::start(
            mode,
            nodes,
            command,
            readiness,
            limit,
            network,
            false,
            ClusterOptions::default(),
        )
    }

    #[allow(clippy::too_many_arguments)]
    fn start(
        mode: Mode,
        nodes: &[&str],
        command: impl Fn(Ipv4Addr) -> NodeCommand,
        readiness: &Readiness,
        limit: Duration,
        network: NetworkSpec,
        disk_faults: bool,
        options: ClusterOptions,
    ) -> Self {
        let addresses = match mode {
            Mode::Sandbox => Addresses::plan(mode, nodes),
            // Tests may run at the same time as others.
            Mode::Plain => {
                let pid = process::id().to_le_bytes();
                Addresses::plan_in(mode, [127, 1 + pid[1] % 250, pid[0]], nodes)
            }
        };
        let addresses = addresses.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let (sender, exits) = channel();
        let sender = Mutex::new(sender);
        let node = |(name, address): (&faults::Name, Ipv4Addr)| {
            let mut command = command(address);
            command.env.push(("GREETING".into(), "hello".into()));
            NodeSpec {
                name: name.clone(),
                commands: vec![command],
                prepare: Vec::new(),
                data_dir: folder.path().join(&**name).join("data"),
                log_dir: folder.path().join(&**name),
                readiness: readiness.clone(),
            }
        };
        let spec = ClusterSpec {
            nodes: addresses.nodes().map(node).collect(),
            addresses,
            network,
            disk_faults,
            one_by_one: false,
            ready_limit_ms: limit.as_millis() as u64,
            // The test may have dropped the receiver.
            on_exit: Arc::new(move |exit| drop(sender.lock().unwrap().send(exit))),
        };
        Self {
            cluster: Cluster::start_with(spec, options),
            exits,
            folder,
        }
    }

    /// Nodes that echo on TCP.
    pub(crate) fn echo(mode: Mode, nodes: &[&str]) -> Self {
        let port = PORT.to_string();
        Self::new(
            mode,
            nodes,
            &["echo", "ADDRESS", &port],
            &Readiness::TcpPort(PORT),
        )
    }

    pub(crate) fn cluster(&self) -> &Cluster {
        self.cluster
            .as_ref()
            .unwrap_or_else(|error| panic!("{error}"))
    }

    /// The error of a cluster that did not start.
    pub(crate) fn error(&self) -> String {
        self.cluster.as_ref().err().unwrap().to_string()
    }

    pub(crate) fn log(&self, node: &str, stream: &str) -> PathBuf {
        self.folder.path().join(node).join(format!("{stream}.log"))
    }

    pub(crate) fn output(&self, node: &str) -> String {
        fs::read_to_string(self.log(node, "stdout")).unwrap()
    }
}

/// The network interfaces that this process sees, in order.
pub(crate) fn interfaces() -> Vec<String> {
    let text = fs::read_to_string("/proc/self/net/dev").unwrap();
    let names = text.lines().filter_map(|line| line.split_once(':'));
    let mut names: Vec<String> = names.map(|(name, _)| name.trim().to_owned()).collect();
    names.sort();
    names
}

/// A process, identified by pid and start time because pids are reused.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ProcessStat {
    pub pid: i32,
    pub parent: i32,
    pub state: String,
    pub start_time: String,
}

impl ProcessStat {
    pub(crate) fn of(pid: i32) -> Option<Self> {
        let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_ascii_whitespace().collect();
        Some(Self {
            pid,
            parent: fields[1].parse().ok()?,
            state: fields[0].to_owned(),
            start_time: fields[19].to_owned(),
        })
    }

    /// Whether this process is still alive, and its pid not reused.
    pub(crate) fn is_alive(&self) -> bool {
        Self::of(self.pid).is_some_and(|now| now.start_time == self.start_time && now.state != "Z")
    }
}

/// Every process that this one can see.
pub(crate) fn all_processes() -> Vec<ProcessStat> {
    let names = fs::read_dir("/proc").unwrap();
    let pids = names.filter_map(|name| name.ok()?.file_name().to_str()?.parse().ok());
    pids.filter_map(ProcessStat::of).collect()
}

/// A process and everything below it.
pub(crate) fn tree_of(root: i32) -> Vec<ProcessStat> {
    let all = all_processes();
    let mut tree: Vec<ProcessStat> = all
        .iter()
        .filter(|seen| seen.pid == root)
        .cloned()
        .collect();
    let mut at = 0;
    while at < tree.len() {
        let parent = tree[at].pid;
        tree.extend(all.iter().filter(|seen| seen.parent == parent).cloned());
        at += 1;
    }
    tree
}

/// The states that evidence gives for pids.
pub(crate) fn states(evidence: &histories::Value) -> Vec<(i64, String)> {
    let of = |entry: &histories::Value| {
        let pid = entry.get("pid").unwrap().as_int().unwrap();
        (
            pid,
            entry.get("state").unwrap().as_text().unwrap().to_owned(),
        )
    };
    evidence.as_list().unwrap().iter().map(of).collect()
}

/// The pids that evidence of a kill says are gone.
pub(crate) fn gone(evidence: &histories::Value) -> Vec<i64> {
    let pids = evidence.get("gone").unwrap().as_list().unwrap();
    pids.iter().map(|pid| pid.as_int().unwrap()).collect()
}

/// Length of a file.
pub(crate) fn length(path: &Path) -> u64 {
    fs::metadata(path).unwrap().len()
}

/// Runs `part` and returns success unless it panics.
pub(crate) fn succeed(part: impl FnOnce()) -> ExitCode {
    part();
    ExitCode::SUCCESS
}

/// Arguments for this binary.
pub(crate) fn args(args: &[&str]) -> Vec<OsString> {
    args.iter().map(OsString::from).collect()
}

/// A command that runs this binary.
pub(crate) fn own_command(args: &[&str]) -> process::Command {
    let mut command = process::Command::new(env::current_exe().unwrap());
    command.args(args);
    command
}

/// Returns the cgroups of runs started by the process `maker`.
pub(crate) fn cgroups(maker: u32) -> Vec<PathBuf> {
    let begin = format!("whitewater-{maker}-");
    let mut found = Vec::new();
    let mut folders = vec![(PathBuf::from("/sys/fs/cgroup"), 0)];
    while let Some((folder, depth)) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
            if is_folder
                && entry
                    .file_name()
                    .as_encoded_bytes()
                    .starts_with(begin.as_bytes())
            {
                found.push(entry.path());
            } else if is_folder && depth < 8 {
                folders.push((entry.path(), depth + 1));
            }
        }
    }
    found
}

/// Whether this is the process that removes cgroups when all others are gone.
pub(crate) fn is_janitor(seen: &ProcessStat) -> bool {
    let line = fs::read(format!("/proc/{}/cmdline", seen.pid)).unwrap_or_default();
    line.split(|byte| *byte == 0).any(|arg| arg == b"janitor")
}
