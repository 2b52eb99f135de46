//! The raw command-line options. `crate::plan` interprets them and fills in defaults.

mod nights;
mod searches;

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};

pub use super::known::KnownArgs;
pub(super) use super::replay::ProgramArgs;
pub use super::runs::RunFilter;
pub use crate::plan::options::{LimitArgs, MixArgs, PlanArgs, ScenarioArgs, TransactionArgs};
use crate::store::DEFAULT_STORE;
use crate::units::time_ms;
pub use nights::{
    BisectArgs, Engine, JobsArgs, MergeArgs, RetentionArgs, ShrinkArgs, SpreadArgs, SummaryArgs,
};
pub use searches::{CampaignArgs, ZooArgs};

/// Starts a real cluster, injects faults, and checks whether a correct system could have produced
/// the results that its clients saw.
#[derive(Debug, Parser)]
#[command(name = "whitewater", version, about, max_term_width = 100, after_help = EXIT_CODES)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// Show no progress; run, replay, maelstrom and check print only the verdict's line
    #[arg(long, short, global = true)]
    pub quiet: bool,
}

const EXIT_CODES: &str = "\
Exit codes: 0 valid, 1 violation found, 2 usage or unreadable input, 3 undecided, 4 the run could \
not be made.";

/// The commands.
#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "there is one value per process")]
pub enum Command {
    /// Start a cluster, run a workload under faults, and check the history
    Run(RunArgs),
    /// Check a history recorded by Whitewater or another tool
    Check(CheckArgs),
    /// Convert a history between Whitewater's and other tools' formats
    Convert(ConvertArgs),
    /// Run the stored plan of an earlier run again
    #[command(args = ProgramArgs::options())]
    Replay(ReplayArgs),
    /// List the stored runs with their verdicts
    Runs(RunsArgs),
    /// Search for bugs within a time budget, varying faults and settings, e.g. in a nightly job
    Campaign(CampaignArgs),
    /// Join the shards of a campaign, and group their failures into new and known ones
    Merge(MergeArgs),
    /// Find a smaller plan that fails as an invalid run did
    #[command(args = ProgramArgs::options())]
    Shrink(ShrinkArgs),
    /// Find the first commit or binary at which a plan fails
    Bisect(BisectArgs),
    /// Run Maelstrom node programs, which exchange JSON messages on standard input and output
    Maelstrom(Box<super::maelstrom::MaelstromArgs>),
    /// Run the example nodes for Maelstrom's workloads; needs python3
    Demo(super::demo::DemoArgs),
    /// Show the stored runs in a browser
    Serve(super::serve::ServeArgs),
    /// Search for every raft-kv bug, and report which were found and how quickly
    Zoo(ZooArgs),
    /// List or reproduce known behaviours of real systems (docs/known.md)
    Known(KnownArgs),
    /// List the defined systems and whether they can run here
    Systems(SystemsArgs),
    /// Create a commented definition for a new system
    Init(InitArgs),
    /// Check this machine's capabilities and explain how to enable missing ones
    Doctor(DoctorArgs),
    /// Clean up after killed runs on this machine, on hosts, or in a Docker engine
    Heal(HealArgs),
    /// Print a completion script for a shell
    Completions(super::manual::CompletionsArgs),
    /// Write the man pages into a folder
    Man(super::manual::ManArgs),
    /// Serve as one node of the embedded system under test, a small Raft key-value store
    RaftKv(raft_kv::cli::Args),
}

/// How a verdict is printed.
#[derive(Debug, Clone, Default, Args)]
pub struct OutputArgs {
    /// Print the verdict as one JSON document on standard output, and nothing else there
    #[arg(long)]
    pub json: bool,
}

/// Where runs are kept.
#[derive(Debug, Clone, Args)]
pub struct StoreArgs {
    /// The folder that holds the run folders
    #[arg(long, value_name = "DIR", default_value = DEFAULT_STORE)]
    pub store: PathBuf,
}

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

/// `check`.
#[derive(Debug, Clone, Args)]
pub struct CheckArgs {
    /// A history file, a run folder, a Jepsen store folder, or - for standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The consistency model, e.g. register, cas-register, kv, append-list, fifo-queue, mutex
    /// (docs/histories.md) [default: the model named in a Whitewater history]
    #[arg(long, value_name = "MODEL")]
    pub model: Option<String>,
    /// A workload whose model and checks judge the history, e.g. set, queue, lock, bank
    /// (docs/workloads.md lists them)
    #[arg(long, value_name = "WORKLOAD", conflicts_with_all = ["model", "checks"])]
    pub workload: Option<String>,
    /// A specialised check, with or without a model (repeatable): set, log, queue, unordered-queue,
    /// lock, leader-election, counter, final-counter, unique-ids, watch, bank, echo, eventual-set,
    /// kafka, list-append, rw-register or positions
    #[arg(long = "check", value_name = "CHECK")]
    pub checks: Vec<String>,
    /// Consistency model for the list-append and rw-register checks (repeatable): read-uncommitted,
    /// read-committed, snapshot-isolation, repeatable-read, serializable, strict-serializable,
    /// strong-session-serializable, strong-session-snapshot-isolation, strong-snapshot-isolation,
    /// read-atomic, causal, pram, monotonic-reads, monotonic-writes, read-your-writes or
    /// writes-follow-reads [default: the run's model, otherwise strict-serializable]
    #[arg(long = "consistency-model", value_name = "MODEL")]
    pub consistency_models: Vec<String>,
    /// Report every key that is not linearizable instead of stopping at the first
    #[arg(long, conflicts_with = "verify")]
    pub all: bool,
    /// The file's format: auto, jsonl, binary, jepsen-log, edn, elle-json or porcupine-kv
    #[arg(long, value_name = "FORMAT", default_value = "auto")]
    pub format: String,
    /// Where to find keys: `tuple` reads values as `[key value]`, as in Jepsen's independent tests;
    /// `field` uses only the key field; `auto` uses tuples if they are unambiguous
    #[arg(long, value_name = "PLACE", default_value = "auto")]
    pub keys: KeysArg,
    /// The value before the first operation, as EDN, e.g. 0, nil or {:x 0, :y 0}
    #[arg(long, value_name = "VALUE")]
    pub initial: Option<String>,
    /// Meaning of a nil read: `observe` (there was no value) or `any` (the value is unknown)
    #[arg(long, value_name = "MEANING", default_value = "observe")]
    pub nil_reads: NilReadsArg,
    /// Meaning of a failed compare-and-set: `observed` (it saw another value) or `no-effect` (only
    /// that it did not happen) [default: observed for jepsen-log, otherwise no-effect]
    #[arg(long, value_name = "MEANING")]
    pub failed_cas: Option<FailedCasArg>,
    /// Compare numbers by value, so that 17, 17.0 and "17" are equal
    #[arg(long)]
    pub numbers_by_value: bool,
    /// If the verdict is valid, write a proof: the linearization order of each key
    #[arg(long, value_name = "CERT", conflicts_with = "verify")]
    pub certificate: Option<PathBuf>,
    /// Write the report into this HTML file
    #[arg(long, value_name = "FILE", conflicts_with = "verify")]
    pub report: Option<PathBuf>,
    /// Verify a proof written by --certificate instead of checking the history; the other options
    /// must be the same
    #[arg(long, value_name = "CERT", conflicts_with_all = ["check_time", "check_memory"])]
    pub verify: Option<PathBuf>,
    /// Limits.
    #[command(flatten)]
    pub limits: LimitArgs,
    /// How the verdict is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// `convert`.
#[derive(Debug, Clone, Args)]
pub struct ConvertArgs {
    /// A history file, a run folder, or - for standard input
    #[arg(value_name = "IN")]
    pub input: PathBuf,
    /// The output file; an existing file is overwritten only with --force
    #[arg(value_name = "OUT")]
    pub output: PathBuf,
    /// The format of IN, as `check --format` takes it
    #[arg(long, value_name = "FORMAT", default_value = "auto")]
    pub from: String,
    /// The format of OUT: jsonl, binary, jepsen-log, edn, elle-json or porcupine-kv; auto uses the
    /// extension: .jsonl, .bin, .log, .edn or .json
    #[arg(long, value_name = "FORMAT", default_value = "auto")]
    pub to: String,
    /// Where keys are in IN, as `check --keys` takes it
    #[arg(long, value_name = "PLACE", default_value = "auto")]
    pub keys: KeysArg,
    /// Meaning of a failed compare-and-set in IN, as for `check --failed-cas`
    #[arg(long, value_name = "MEANING")]
    pub failed_cas: Option<FailedCasArg>,
    /// Overwrite OUT if it exists
    #[arg(long)]
    pub force: bool,
}

/// Where the keys of operations are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum KeysArg {
    /// In the values if they are unambiguously tuples, otherwise in a field.
    Auto,
    /// In the values: [key value].
    Tuple,
    /// In a separate field.
    Field,
}

/// The meaning of a nil read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum NilReadsArg {
    /// Nothing was there.
    Observe,
    /// The value is unknown, so the read is always legal.
    Any,
}

/// The meaning of a failed compare-and-set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum FailedCasArg {
    /// It found another value.
    Observed,
    /// It did not happen, for whatever reason.
    NoEffect,
}

/// `replay`.
#[derive(Debug, Clone, Args)]
pub struct ReplayArgs {
    /// The folder of the run to replay, or a plan file
    #[arg(value_name = "RUN-FOLDER")]
    pub run: PathBuf,
    /// Replay this many times and say how often it fails; keeps the runs that are not valid
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub times: Option<u64>,
    /// How many of these go side by side.
    #[command(flatten)]
    pub jobs: JobsArgs,
    /// Where the new run is kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the verdict is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// `runs`.
#[derive(Debug, Clone, Args)]
pub struct RunsArgs {
    /// Which of them are listed.
    #[command(flatten)]
    pub filter: RunFilter,
    /// Where the runs are.
    #[command(flatten)]
    pub store: StoreArgs,
}

/// `systems`.
#[derive(Debug, Clone, Args)]
pub struct SystemsArgs {
    /// System names or definition files [default: all built-in systems]
    #[arg(value_name = "NAME|FILE")]
    pub systems: Vec<String>,
    /// Print the findings as JSON
    #[arg(long)]
    pub json: bool,
}

/// `init`. On a terminal, it prompts for missing options.
#[derive(Debug, Clone, Args)]
pub struct InitArgs {
    /// The system's name [default: mine]
    #[arg(value_name = "NAME")]
    pub name: Option<String>,
    /// The command that starts a node, e.g. "python3 server.py --listen {node.ip}:{port.client}"
    #[arg(long, value_name = "COMMAND")]
    pub command: Option<String>,
    /// The port where clients are served [default: 8080]
    #[arg(long, value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    pub port: Option<u16>,
    /// The system's usual number of nodes [default: 3]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=31))]
    pub nodes: Option<u64>,
    /// The workload
    #[arg(long, value_name = "NAME", default_value = "register")]
    pub workload: String,
    /// The client: HTTP requests described in the definition, or your own program in any language,
    /// starting from a generated Python skeleton [default: http]
    #[arg(long, value_name = "CLIENT")]
    pub client: Option<InitClient>,
    /// The folder to write into
    #[arg(long, value_name = "DIR", default_value = ".")]
    pub dir: PathBuf,
    /// Overwrite existing files
    #[arg(long)]
    pub force: bool,
}

/// The clients that `init` can generate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum InitClient {
    /// HTTP requests described in the definition
    Http,
    /// A program in any language that exchanges JSON lines
    Program,
}

impl std::fmt::Display for InitClient {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            InitClient::Http => "http",
            InitClient::Program => "program",
        })
    }
}

impl std::str::FromStr for InitClient {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        clap::ValueEnum::from_str(text, false)
    }
}

/// `doctor`.
#[derive(Debug, Clone, Args)]
pub struct DoctorArgs {
    /// Print the findings as JSON
    #[arg(long)]
    pub json: bool,
    /// Check these hosts over ssh instead: HOST or HOST=ADDRESS, separated by commas
    #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
    pub hosts: Vec<cluster::remote::Host>,
    /// Check the Docker engine instead, using Whitewater's own container
    #[arg(long, conflicts_with = "hosts")]
    pub docker: bool,
    /// Check only these fault kinds, separated by commas, on a temporary cluster; exit with code 4
    /// if one is unavailable
    #[arg(long, value_name = "KINDS", conflicts_with_all = ["json", "hosts", "docker"])]
    pub require: Option<String>,
}

/// `heal`.
#[derive(Debug, Clone, Args)]
pub struct HealArgs {
    /// Where to clean up.
    #[command(flatten)]
    pub place: HealPlace,
    /// Print the cleanup actions as JSON
    #[arg(long)]
    pub json: bool,
}

/// Where to clean up.
#[derive(Debug, Clone, Args)]
#[group(multiple = false)]
pub struct HealPlace {
    /// Clean up these ssh hosts, separated by commas
    #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
    pub hosts: Vec<cluster::remote::Host>,
    /// Clean up the Docker engine
    #[arg(long)]
    pub docker: bool,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }
}
