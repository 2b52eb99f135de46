//! The commands, and which options each takes.

use clap::{Args, Parser, Subcommand};

use super::{
    bisect, check, convert, demo, explain, init, known, manual, merge, regress, replay, rewind,
    runs, serve, shrink, systems, zoo,
};
use crate::options::GlobalArgs;
use crate::plan::for_maelstrom::options::MaelstromArgs;
use crate::plan::options::RunArgs;
use crate::search::campaign::options::CampaignArgs;

/// Starts a real cluster, injects faults, and checks whether a correct system could have produced
/// the results that its clients saw.
#[derive(Debug, Parser)]
#[command(name = "whitewater", version, about, max_term_width = 100)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub(crate) command: Command,
    /// The options of every command.
    #[command(flatten)]
    pub(crate) global: GlobalArgs,
}

/// The commands.
#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "there is one value per process")]
pub(crate) enum Command {
    /// Run a cluster under load and faults, and check its history
    Run(RunArgs),
    /// Check a history recorded by Whitewater or another tool
    Check(check::CheckArgs),
    /// Convert a history between Whitewater's and other tools' formats
    Convert(convert::ConvertArgs),
    /// Run the stored plan of an earlier run again
    Replay(replay::ReplayArgs),
    /// List the stored runs with their verdicts
    Runs(runs::RunsArgs),
    /// Search for bugs in many runs, varying faults and settings
    Campaign(CampaignArgs),
    /// Merge a campaign's shards and report which problems are new
    Merge(merge::MergeArgs),
    /// Find when the failure of a deterministic run became certain
    Rewind(rewind::RewindArgs),
    /// Find by experiment which faults and settings a failure needs
    Explain(explain::ExplainArgs),
    /// Run the minimal plans of known problems as regression tests
    Regress(regress::RegressArgs),
    /// Reduce a failing run to a smaller plan with the same failure
    Shrink(shrink::ShrinkArgs),
    /// Find the first commit or binary at which a plan fails
    Bisect(bisect::BisectArgs),
    /// Test a node program that was written for Maelstrom
    Maelstrom(Box<MaelstromArgs>),
    /// Run the example nodes for Maelstrom; needs python3
    Demo(demo::DemoArgs),
    /// Show the stored runs in a browser
    Serve(serve::ServeArgs),
    /// Search for each bug of raft-kv and report how long it took
    Zoo(zoo::ZooArgs),
    /// List or reproduce known behaviours of real systems
    Known(known::KnownArgs),
    /// List the defined systems and whether they can run here
    Systems(systems::SystemsArgs),
    /// Create a commented definition for a new system
    Init(init::InitArgs),
    /// Check what this machine supports, or test a definition
    Doctor(DoctorArgs),
    /// Clean up after killed runs: here, on hosts or in Docker
    Heal(HealArgs),
    /// Print a page of the manual, or list the pages
    Docs(manual::DocsArgs),
    /// Print a completion script for a shell
    Completions(manual::CompletionsArgs),
    /// Write the man pages into a directory
    Man(manual::ManArgs),
    /// Serve as a node of the built-in Raft key-value store
    RaftKv(raft_kv::cli::Args),
}

// These two commands exist only on Linux, but their options are parsed everywhere.

/// The definition that `doctor` tries.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct ExaminedArgs {
    /// Start this system's cluster and test each part of its definition; exit with code 2 if one
    /// does not work (see `whitewater docs systems`)
    #[arg(long, value_name = "NAME|FILE", conflicts_with_all = ["hosts", "docker", "require"])]
    pub system: Option<String>,
    /// Set an option of that definition; may be repeated
    #[arg(long, value_name = "NAME=VALUE", requires = "system")]
    pub system_option: Vec<String>,
    /// Use this node program instead of the one in the definition
    #[arg(long, value_name = "PATH", requires = "system")]
    pub binary: Option<String>,
    /// Try this workload's operations [default: `register` or `kv`, or else the definition's first]
    #[arg(long, value_name = "NAME", requires = "system")]
    pub workload: Option<String>,
    /// The system's election timeout; doctor waits five times this long for a leader [default: 3s]
    #[arg(long, value_name = "TIME", requires = "system")]
    pub election_timeout: Option<String>,
}

/// The options of `doctor`.
#[derive(Debug, Clone, Args)]
pub(crate) struct DoctorArgs {
    /// Print the findings as JSON
    #[arg(long)]
    pub json: bool,
    /// Check these hosts over ssh instead: HOST or HOST=ADDRESS, separated by commas
    #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
    pub hosts: Vec<cluster::remote::Host>,
    /// Check the Docker engine instead, using Whitewater's own container
    #[arg(long, conflicts_with = "hosts")]
    pub docker: bool,
    /// Check only these fault types, separated by commas, on a temporary cluster; exit with code 4
    /// if one is unavailable
    #[arg(long, value_name = "KINDS", conflicts_with_all = ["json", "hosts", "docker"])]
    pub require: Option<String>,
    /// The definition to try instead.
    #[command(flatten)]
    pub definition: ExaminedArgs,
}

/// The options of `heal`.
#[derive(Debug, Clone, Args)]
pub(crate) struct HealArgs {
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
pub(crate) struct HealPlace {
    /// Clean up these ssh hosts, separated by commas
    #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
    pub hosts: Vec<cluster::remote::Host>,
    /// Clean up the Docker engine
    #[arg(long)]
    pub docker: bool,
}
