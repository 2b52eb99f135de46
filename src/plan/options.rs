//! The options that define a run, as they are typed. `make` turns them into a plan.

mod transactions;

use std::path::PathBuf;

use clap::Args;

use super::{DiskKind, HistoryFormat, NetworkBackend};
use crate::options::{LimitArgs, OutputArgs, StoreArgs};
use crate::units::time_ms;
pub use transactions::TransactionArgs;

/// `run`.
#[derive(Debug, Clone, Args)]
pub struct RunArgs {
    /// How long to run the workload, e.g. 30s or 5m [default: 30s, or 15 election timeouts]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub time: Option<u64>,
    /// Number of runs, with consecutive seeds; stops at the first that is not valid
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    pub test_count: u64,
    /// The run.
    #[command(flatten)]
    pub plan: PlanArgs,
    /// Where it is kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the verdict is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// The options that define a run. All are optional.
#[derive(Debug, Clone, Default, Args)]
pub struct PlanArgs {
    /// Read the plan from a TOML file, as found in a run folder; other options override it
    #[arg(long, value_name = "FILE")]
    pub plan: Option<PathBuf>,
    /// The system under test: a name from `whitewater systems`, or a definition file such as
    /// ./mine.toml (docs/systems.md) [default: raft-kv]
    #[arg(long, value_name = "NAME|FILE")]
    pub system: Option<String>,
    /// Number of nodes [default: set by the system, 5 for raft-kv]
    #[arg(long, value_name = "N")]
    pub nodes: Option<u64>,
    /// Run one node on each of these hosts over ssh: HOST, HOST=ADDRESS or sudo:HOST, separated by
    /// commas (docs/hosts.md)
    #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
    pub hosts: Vec<cluster::remote::Host>,
    /// Keep each node's data below this folder of its host [default: a temporary one]
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// Leave the data in --data-dir after the run
    #[arg(long)]
    pub keep_data: bool,
    /// Limit on each node's stored output, in MiB; the start and the end are kept [default: 64]
    #[arg(long, value_name = "MIB")]
    pub log_limit: Option<u64>,
    /// Run each node in a container of this image, using `docker` (docs/docker.md)
    #[arg(long, value_name = "IMAGE", conflicts_with = "hosts")]
    pub docker: Option<String>,
    /// The workload, e.g. register, kv, set, queue, lock, bank (docs/workloads.md) [default: the
    /// first in the system definition, register for raft-kv]
    #[arg(long, value_name = "NAME")]
    pub workload: Option<String>,
    /// Number of concurrent clients [default: 10]
    #[arg(long, value_name = "N")]
    pub clients: Option<u64>,
    /// Scheduled arrival rate over all clients, in operations per second [default: as fast as the
    /// cluster responds]
    #[arg(long, value_name = "N")]
    pub rate: Option<u64>,
    /// Seed for all random choices [default: a new seed, which is printed]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// The fault profile: gentle, default, hostile, disk, clock or explore [default: default; in a
    /// campaign, explore]
    #[arg(long, value_name = "NAME")]
    pub profile: Option<String>,
    /// Fault kinds, separated by commas and optionally weighted (kill,partition:3), or none
    /// (docs/faults.md) [default: the profile's]
    #[arg(long, value_name = "KINDS")]
    pub faults: Option<String>,
    /// Exit with code 4 before the run starts if any of these fault kinds is unavailable on this
    /// machine
    #[arg(long, value_name = "KINDS")]
    pub require: Option<String>,
    /// Which scenarios are drawn.
    #[command(flatten)]
    pub scenarios: ScenarioArgs,
    /// Read faults from a TOML file of `schedule` tables instead of generating them
    /// (docs/faults.md)
    #[arg(long, value_name = "FILE")]
    pub schedule: Option<PathBuf>,
    /// Mean time between fault starts [default: the profile's]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub fault_interval: Option<u64>,
    /// Mean time that a fault lasts [default: the profile's]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub fault_duration: Option<u64>,
    /// Maximum number of faults active at once [default: the profile's]
    #[arg(long, value_name = "N")]
    pub fault_overlap: Option<u32>,
    /// Enable a raft-kv bug (repeatable; see `whitewater raft-kv --list-bugs`)
    #[arg(long = "bug", value_name = "NAME")]
    pub bugs: Vec<String>,
    /// Run this node program instead of the one in the system definition. For upgrades, give one
    /// per version, oldest first: --binary 3.4.23=/usr/bin/etcd --binary 3.5.1=./etcd
    #[arg(long = "binary", value_name = "[VERSION=]FILE")]
    pub binaries: Vec<PathBuf>,
    /// A single `--binary` value, for callers that build these options in code.
    #[arg(skip)]
    pub binary: Option<PathBuf>,
    /// Versions from the system definition, oldest first, separated by commas [default: all if an
    /// upgrade or rollback is requested, otherwise none]
    #[arg(
        long,
        value_name = "VERSIONS",
        value_delimiter = ',',
        conflicts_with = "binaries"
    )]
    pub versions: Vec<String>,
    /// Set a system option on every node (repeatable), e.g. transport=udp, reads=lease or
    /// snapshot-entries=100; `whitewater raft-kv --help` lists them
    #[arg(long = "system-option", value_name = "NAME=VALUE")]
    pub system_options: Vec<String>,
    /// Set a client option (repeatable): a field of `[client.NAME]` in the system definition
    #[arg(long = "client-option", value_name = "NAME=VALUE")]
    pub client_options: Vec<String>,
    /// How many keys are in use at once [default: the workload's own]
    #[arg(long, value_name = "N")]
    pub keys: Option<u64>,
    /// Replace a key with a new one after this many operations (for transactions, writes) [default:
    /// the workload's own]
    #[arg(long, value_name = "N")]
    pub ops_per_key: Option<u64>,
    /// Values to write: `unique`, so that a read identifies its write, or `few:N` [default: unique]
    #[arg(long, value_name = "MODE")]
    pub values: Option<String>,
    /// How its operations are mixed.
    #[command(flatten)]
    pub mix: MixArgs,
    /// How its transactions are drawn.
    #[command(flatten)]
    pub transactions: TransactionArgs,
    /// Time after which an operation's outcome counts as unknown [default: 1s]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub timeout: Option<u64>,
    /// Time limit for the cluster to serve again after healing [default: set by the system
    /// definition, otherwise the longest of 10s, three start-up times and five elections]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub recovery_limit: Option<u64>,
    /// How many operations must be acknowledged: `total`, or a share such as 0.9
    #[arg(long, value_name = "SHARE")]
    pub availability: Option<maelstrom::Availability>,
    /// Idle time between healing and the final reads [default: none]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub settle: Option<u64>,
    /// Continue after the live check finds a violation [default: heal the cluster, check the
    /// history and stop]
    #[arg(long)]
    pub keep_going: bool,
    /// Consistency model for list-append and rw-register, e.g. serializable (repeatable) [default:
    /// the system's guarantee for the requested isolation level, otherwise strict-serializable]
    #[arg(long = "consistency-model", value_name = "MODEL")]
    pub consistency_models: Vec<String>,
    /// Give each node a fault-injecting disk and add the faults power-loss, crash-point,
    /// torn-write, io-error, disk-full and slow-fsync (docs/faults.md). Not needed if --faults
    /// names one of these, bit-flip or lying-fsync
    #[arg(long)]
    pub disk_faults: bool,
    /// Whether fsync on those disks persists only the file, or also earlier directory entries as
    /// ext4 does [default: strict]
    #[arg(long, value_name = "KIND")]
    pub disk: Option<DiskKind>,
    /// Run on loopback addresses without namespaces; supports process faults only
    #[arg(long)]
    pub plain: bool,
    /// History format: readable JSON lines, or binary at an eighth of the size [default: jsonl]
    #[arg(long, value_name = "FORMAT")]
    pub history_format: Option<HistoryFormat>,
    /// Packet forwarding: `switch` is Whitewater's and supports every fault; `bridge` is the
    /// kernel's with nf_tables, for partitions and resets at near-native speed [default: switch]
    #[arg(long, value_name = "WHO")]
    pub network: Option<NetworkBackend>,
    /// Capture every frame between nodes and clients into packets.pcapng of the run folder; dropped
    /// packets go to a separate interface
    #[arg(long)]
    pub pcap: bool,
    /// Limits of the check.
    #[command(flatten)]
    pub limits: LimitArgs,
}

/// Which scenarios are drawn.
#[derive(Debug, Clone, Default, Args)]
pub struct ScenarioArgs {
    /// Fault scenarios, such as isolating and reconnecting the leader (docs/scenarios.md): all,
    /// none, or names separated by commas [default: all in a campaign and with --profile explore,
    /// otherwise none]
    #[arg(long, value_name = "NAMES")]
    pub scenarios: Option<String>,
    /// The system's shortest election timeout, which times the faults [default: set by the system
    /// definition, otherwise measured by a campaign]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub election_timeout: Option<u64>,
}

/// The mix of operations of `register` and `kv`.
#[derive(Debug, Clone, Default, Args)]
pub struct MixArgs {
    /// Percentage of register and kv operations that are reads [default: 45]
    #[arg(long, value_name = "PERCENT")]
    pub reads: Option<u64>,
    /// Pad kv values to this many bytes [default: no padding]
    #[arg(long, value_name = "N")]
    pub value_bytes: Option<u64>,
}

impl PlanArgs {
    /// Returns whether any option sets the timing of single faults.
    pub(crate) fn has_rhythm(&self) -> bool {
        self.fault_interval.is_some()
            || self.fault_duration.is_some()
            || self.fault_overlap.is_some()
    }
}
