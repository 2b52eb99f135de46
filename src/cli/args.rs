//! The raw command-line options. `crate::plan` interprets them and fills in defaults.

mod nights;
mod searches;

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};

pub use super::known::KnownArgs;
pub(super) use super::replay::ProgramArgs;
pub use super::runs::RunFilter;
pub use crate::import::options::{FailedCasArg, KeysArg, NilReadsArg};
pub use crate::options::{LimitArgs, OutputArgs, StoreArgs};
pub use crate::plan::options::{MixArgs, PlanArgs, ScenarioArgs, TransactionArgs};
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
    Check(super::check::CheckArgs),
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
