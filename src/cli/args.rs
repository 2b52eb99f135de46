//! The raw command-line options. `crate::plan` interprets them and fills in defaults.

mod nights;
mod searches;

use std::path::PathBuf;

use clap::Args;

pub use super::known::KnownArgs;
pub(super) use super::replay::ProgramArgs;
pub use super::runs::RunFilter;
pub use crate::compat::args::*;
pub use crate::import::options::{FailedCasArg, KeysArg, NilReadsArg};
pub use crate::options::{LimitArgs, OutputArgs, StoreArgs};
pub use crate::plan::options::{MixArgs, PlanArgs, RunArgs, ScenarioArgs, TransactionArgs};
pub use nights::{
    BisectArgs, Engine, JobsArgs, MergeArgs, RetentionArgs, ShrinkArgs, SpreadArgs, SummaryArgs,
};
pub use searches::{CampaignArgs, ZooArgs};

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
