//! The definition of a system, as read from its TOML file.

pub(crate) mod access;
mod code_coverage;
pub(crate) mod commands;
pub(crate) mod events;
pub(crate) mod failpoints;
pub(crate) mod groups;
pub(crate) mod growth;
pub(crate) mod liveness;
pub(crate) mod members;
pub(crate) mod options;
pub(crate) mod ports;
pub(crate) mod probe;
pub(crate) mod raft;
pub(crate) mod raft_groups;
pub(crate) mod replicas;
pub(crate) mod roles;
pub(crate) mod start;
pub(crate) mod vary;
pub(crate) mod versions;
mod workloads;

use std::collections::BTreeMap;

use ::workloads::Pattern;
use ::workloads::clients::none::NoClient;
use ::workloads::clients::options::ClientOptions;
use ::workloads::kinds::Declared;
pub use access::{Login, Tls};
pub use code_coverage::{CodeCoverage, CoverageTool};
pub use commands::FaultCommand;
pub use events::{Events, Told};
pub use failpoints::{FailpointLibrary, FailpointRequests, Failpoints};
use faults::kinds::Kind;
pub use growth::{Bound, Growth, Number};
pub use liveness::{Liveness, WaitLimits};
pub(crate) use members::Rejoin;
pub use members::{MemberRequests, Members, RaftKvMembers};
pub use options::{Piece, SystemOption};
pub use ports::NodePorts;
use probe::client;
pub use probe::{HttpProbe, Probe, TcpProbe};
pub use raft::Raft;
pub(crate) use raft_groups::RaftGroups;
pub use replicas::Replicas;
pub use roles::{Extract, Roles, Status, Test};
use serde::{Deserialize, Serialize};
pub use start::{Moment, Restart, RestartWhen, Start, StartStep};
pub use vary::{Dimension, Setting, Snapshots, Times, Vary, Walk};
pub use versions::{ProgramVersion, is_version_name, version_numbers};

groups::declare! {
of_the_system {
    /// The system's name: letters, digits and dashes.
    pub name: String,
    /// A one-line description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub about: String,
    /// The workloads that the system supports. The first is the default. If omitted, all workloads
    /// that its client can run are available.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(length(min = 1)))]
    pub workloads: Vec<String>,
    /// Workloads of your own, by name. Each declares its operations and its model program.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub workload: BTreeMap<String, Declared>,
    /// The options that a user can set with `--system-option NAME=VALUE`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub options: BTreeMap<String, SystemOption>,
    /// The faults that the system does not tolerate.
    #[serde(default, skip_serializing_if = "Faults::is_empty")]
    pub faults: Faults,
    /// The disks on which the system must survive a power loss: `strict` or `ext4`. It is the
    /// default for `--disk`. If omitted, a campaign is `unknown` once a failure needs strict disks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk: Option<Disk>,
    /// The settings that a campaign may vary between runs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub vary: Vary,
    /// Limits on the further settings that a campaign's walks draw.
    #[serde(default, skip_serializing_if = "is_default")]
    pub walk: Walk,
    /// The credentials of the client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<Login>,
    /// The client that sends requests to the system. Without one, only `--tests` can drive it.
    #[serde(default = "no_client")]
    pub client: ClientOptions,
    /// Settings for the programs that `--tests` runs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub tests: Tests,
    /// Named groups of nodes, for a system with different types of node. Each group describes its
    /// nodes with the fields that are otherwise at the top level.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub groups: BTreeMap<String, Group>,
    /// The group that the client talks to. Required with several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_group: Option<String>,
}
of_each_group {
    /// The default number of nodes.
    #[serde(default = "usual_nodes")]
    #[cfg_attr(test, schemars(range(min = 1, max = 31)))]
    pub nodes: u64,
    /// How to find the program that each node runs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub program: Program,
    /// The image of the nodes' containers. Without `[program]`, they run its entry point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// Local files and directories to copy into each container. Each key is a path in the
    /// container, and its value is the local path (a template).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub copy: BTreeMap<String, String>,
    /// The program versions that upgrades and rollbacks switch between, by name. A run uses only
    /// the versions requested for it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub versions: BTreeMap<String, ProgramVersion>,
    /// The ports of a node by name. Clients are served on `client`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ports: BTreeMap<String, u16>,
    /// Named ports on 127.0.0.1 that differ from node to node. Give the first node's port, from
    /// which the others count up, or an array with one port per node. Connections from other nodes
    /// are forwarded to the port's node through Whitewater's switch.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub localhost: BTreeMap<String, NodePorts>,
    /// Named lists of nodes for use in templates, such as a list of peers.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub lists: BTreeMap<String, List>,
    /// Files that are written into every node's directory before its first start.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<File>,
    /// Commands that run in order on a node before its first start.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prepare: Vec<Step>,
    /// Commands that run on a node after its last stop, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub teardown: Vec<Step>,
    /// The node's main process.
    #[serde(default)]
    pub node: Node,
    /// Other processes on the node. A fault on the node affects them along with the main process.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub beside: Vec<Step>,
    /// How the cluster is started.
    #[serde(default)]
    pub start: Start,
    /// TLS settings for the client and the probes. Omit this table if they do not use TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<Tls>,
    /// The readiness check for a node.
    #[serde(default)]
    pub ready: Ready,
    /// The log lines that count as failures.
    #[serde(default, skip_serializing_if = "Logs::is_empty")]
    pub logs: Logs,
    /// The crashes that do not count as violations.
    #[serde(default, skip_serializing_if = "is_default")]
    pub crashes: Crashes,
    /// The violations that the system's own documentation describes. A verdict cites them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub documented: Vec<Documented>,
    /// Patterns for the log lines that report role changes, votes and snapshots.
    #[serde(default, skip_serializing_if = "is_default")]
    pub events: Events,
    /// Declares that the nodes write a Raft trace, which can replace `[roles]` and `[events]`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft: Option<Raft>,
    /// The Raft groups that every node runs: how many, or their names. `{raft_group}` stands for
    /// each in `[roles]` and `[replicas]`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft_groups: Option<RaftGroups>,
    /// How to find the leader. Without it, the leader is inferred.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roles: Option<Roles>,
    /// How to compare the nodes' states. Unset if nodes report no digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<Replicas>,
    /// How to add and remove members. Unset if membership is fixed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub members: Option<Members>,
    /// Administrative commands by name. The `command` fault runs one of them against a node.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub commands: BTreeMap<String, FaultCommand>,
    /// The failpoints in the system's code. The `failpoint` fault arms one of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failpoints: Option<Failpoints>,
    /// How to measure which of the system's code ran.
    #[serde(default, skip_serializing_if = "is_default")]
    pub code_coverage: CodeCoverage,
    /// The system's timing parameters.
    #[serde(default, skip_serializing_if = "is_default")]
    pub timing: Times,
    /// How far a node can lag before it needs a snapshot.
    #[serde(default, skip_serializing_if = "is_default")]
    pub snapshots: Snapshots,
    /// What the system promises about progress.
    #[serde(default, skip_serializing_if = "is_default")]
    pub liveness: Liveness,
    /// The numbers to sample besides memory, descriptors, threads and data, and bounds on them all.
    #[serde(default, skip_serializing_if = "is_default")]
    pub growth: Growth,
}
}

fn is_default<T: Default + PartialEq>(table: &T) -> bool {
    *table == T::default()
}

fn no_client() -> ClientOptions {
    ClientOptions::new(NoClient::default())
}

/// Settings for the user's own test programs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Tests {
    /// Extra environment variables. The values are templates, filled in for the first node that
    /// clients talk to.
    pub env: BTreeMap<String, String>,
}

/// The guarantees of a file system that a system may rely on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Disk {
    /// Only those of POSIX: a file's name needs an fsync of its directory.
    Strict,
    /// Those of ext4 with its default options.
    Ext4,
}

/// Restrictions on the faults for a system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Faults {
    /// Fault types that the system does not tolerate or that do not apply to it, each with the
    /// reason. They are never generated, and requesting one by name is an error. A reason
    /// `{option.NAME.FIELD}` applies only under the option's values that have that field.
    #[cfg_attr(test, schemars(schema_with = "crate::schema::reasons_by_fault"))]
    pub exclude: BTreeMap<Kind, String>,
}

impl Faults {
    fn is_empty(&self) -> bool {
        self.exclude.is_empty()
    }

    /// Drops the exclusions whose reason, as `written`, an option's value has made empty.
    fn drop_lapsed(&mut self, written: &Faults) {
        self.exclude
            .retain(|kind, reason| !reason.is_empty() || written.exclude.get(kind) == Some(reason));
    }
}

/// How to find and install a system's program.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Program {
    /// A subcommand of the current executable.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub embedded: Option<String>,
    /// Paths, or names to look up in PATH and the `sbin` directories. The first that exists is
    /// used. A `*` in a path matches any name, and the last match in sort order is used. `{here}`
    /// is the directory of the definition's file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub candidates: Vec<String>,
    /// How to query the program's version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<Version>,
    /// How to install the program, such as `apt-get install etcd-server`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub install: Option<String>,
}

/// How to ask a program for its version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Version {
    /// The arguments that make the program print its version.
    #[serde(default = "version_args")]
    pub args: Vec<String>,
    /// Extracts the dotted version number from the output.
    pub pattern: Pattern,
    /// The oldest supported version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minimum: Option<String>,
}

/// A list of nodes formatted as a string, such as `n1=10.77.0.1,n2=10.77.0.2`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct List {
    /// The template for each node's entry.
    pub each: String,
    /// The separator between entries.
    #[serde(default = "comma")]
    pub separator: String,
    /// Whether to omit the node that receives the list.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub others: bool,
}

/// The main process of a node.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Node {
    /// A name for this process, so that a fault can kill or pause it without affecting the node's
    /// other processes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The program's arguments (templates).
    pub args: Vec<String>,
    /// Extra arguments for the first node (templates).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) args_of_first: Vec<String>,
    /// Extra arguments for all other nodes (templates).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) args_of_others: Vec<String>,
    /// One array of extra arguments (templates) per node, for arguments that follow no pattern.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub args_of_each: Vec<Vec<String>>,
    /// Extra arguments for the first start of the first node (templates). They create the cluster,
    /// and every later start joins it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub args_of_new_cluster: Vec<String>,
    /// Extra environment variables (templates).
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
    /// The directory in which the program starts (a template).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub working_dir: Option<String>,
    /// The user name or ID that the node's processes appear to run as, for programs that refuse to
    /// run as root. File ownership does not change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The arguments that pass on an option not declared in `[options]`, as templates with
    /// `{option.name}` and `{option.value}`. Empty if undeclared options are not allowed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pass_option: Vec<String>,
    /// Starts the node again after it has exited on its own. Without it, such an exit fails the run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart: Option<Restart>,
}

/// A file of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct File {
    /// The path (a template), such as `{folder}/redis.conf` or `{data}/myid`.
    pub path: String,
    /// The contents (a template).
    pub text: String,
    /// The nodes that get the file.
    #[serde(default)]
    pub on: On,
}

/// A command on a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// The program and its arguments (templates). The program is looked up as in `[program]`,
    /// including `*` wildcards.
    #[cfg_attr(test, schemars(length(min = 1)))]
    pub command: Vec<String>,
    /// The nodes that run the command.
    #[serde(default)]
    pub on: On,
    /// Only in `[[beside]]`: a name for this process, so that a fault can kill or pause it alone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Environment variables of this command alone (templates).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
    /// Not in `[[beside]]`: how long the command may take, in milliseconds. Defaults to one minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub limit_ms: Option<u64>,
}

/// A selection of nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum On {
    /// Every node.
    #[default]
    All,
    /// The first.
    First,
    /// All but the first.
    Others,
}

impl On {
    /// Returns whether the selection includes the node at zero-based index `at`.
    pub fn has(self, at: usize) -> bool {
        match self {
            On::All => true,
            On::First => at == 0,
            On::Others => at > 0,
        }
    }
}

/// The readiness check: a node must accept connections and answer the probe, if there is one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Ready {
    /// The port, by name, that must accept connections.
    pub port: String,
    /// Whether to skip the port check and rely on `ask`. Use this for a server that crashes when a
    /// connection closes without a request.
    #[serde(skip_serializing_if = "is_default")]
    pub only_ask: bool,
    /// A probe that must also succeed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ask: Option<Probe>,
    /// How long a node may take to become ready, in milliseconds. Defaults to 15000, which in the
    /// first start on this machine grows to as much as two minutes while a node is using the CPU.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub limit_ms: Option<u64>,
    /// How long the cluster may take to recover after all faults are healed, in milliseconds.
    /// Defaults to the longest of ten seconds, three times its start-up time and five election
    /// timeouts. Without an election timeout, missing the default is only `unknown`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub recovery_limit_ms: Option<u64>,
}

/// The nodes' logs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Logs {
    /// Extra log files (templates). Standard output and standard error go to `stdout.log` and
    /// `stderr.log` in the node's directory.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// Patterns for lines that indicate a failure, such as `panic: `.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failures: Vec<Pattern>,
    /// Patterns for lines that match `failures` but are harmless.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) except: Vec<Pattern>,
}

impl Logs {
    fn is_empty(&self) -> bool {
        *self == Logs::default()
    }

    /// Returns whether a line indicates a failure.
    pub fn is_failure(&self, line: &str) -> bool {
        let any = |patterns: &[Pattern]| {
            patterns
                .iter()
                .any(|pattern| pattern.regex().is_match(line))
        };
        any(&self.failures) && !any(&self.except)
    }
}

/// A violation that the system's documentation describes. The run stays invalid.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Documented {
    /// The symptoms of the violation, such as `stale-read`.
    pub symptoms: Vec<String>,
    /// What the documentation says, as a sentence.
    pub behaviour: String,
    /// Where the documentation says so.
    pub source: String,
    /// The setting that changes the behaviour, as a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy: Option<String>,
    /// The system or client option values that this entry assumes. The entry does not apply if the
    /// run sets one of them to another value.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub defaults: BTreeMap<String, String>,
    /// Whether this entry applies only after a fault or a leader change.
    #[serde(default, skip_serializing_if = "is_default")]
    pub after_failure: bool,
}

/// The crashes of nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Crashes {
    /// Patterns for crashes that are counted but do not fail the run. They are matched against a
    /// crash's message and top stack frame, as the verdict prints them. For any other exit, they
    /// are matched against the last log line, the last error and the status, such as `exit status 1`.
    pub tolerate: Vec<Pattern>,
}

impl Ready {
    /// The default of `limit_ms`.
    pub const LIMIT_MS: u64 = 15_000;

    /// Returns `limit_ms`, or its default.
    pub fn limit_ms(&self) -> u64 {
        self.limit_ms.unwrap_or(Ready::LIMIT_MS)
    }

    /// Returns the range within which the limit of the first start may grow.
    pub fn limits_ms(&self) -> std::ops::RangeInclusive<u64> {
        const GROWN_MS_MAX: u64 = 120_000;
        match self.limit_ms() {
            Ready::LIMIT_MS => Ready::LIMIT_MS..=GROWN_MS_MAX,
            limit_ms => limit_ms..=limit_ms,
        }
    }
}

impl Default for Ready {
    fn default() -> Self {
        Ready {
            port: client(),
            only_ask: false,
            ask: None,
            limit_ms: None,
            recovery_limit_ms: None,
        }
    }
}

impl Definition {
    /// Returns the version names, oldest first. The order is numeric: 3.10 comes after 3.4.
    pub fn version_names(&self) -> Vec<&str> {
        versions::oldest_first(&self.versions)
    }

    /// Returns the names of a node's programs, each with the nodes that run it.
    pub fn named_programs(&self) -> impl Iterator<Item = (&str, On)> {
        let beside = self.beside.iter().map(|it| (&it.name, it.on));
        let all = [(&self.node.name, On::All)].into_iter().chain(beside);
        all.filter_map(|(name, on)| Some((name.as_deref()?, on)))
    }

    /// Returns whether the nodes run the entry point of their image.
    pub fn runs_entry_point(&self) -> bool {
        self.image.is_some()
            && self.program.candidates.is_empty()
            && self.program.embedded.is_none()
    }

    /// Returns whether a client can drive the system.
    pub fn has_client(&self) -> bool {
        self.client.of::<NoClient>().is_none()
    }

    /// Returns the default workload.
    pub fn usual_workload(&self) -> &str {
        usual_workload(&self.workloads)
    }
}

pub(crate) fn usual_workload(offered: &[String]) -> &str {
    offered.first().map_or("register", |name| name)
}

fn usual_nodes() -> u64 {
    3
}

fn version_args() -> Vec<String> {
    vec!["--version".to_owned()]
}

fn comma() -> String {
    ",".to_owned()
}
