//! The commands, and which options each takes.

use clap::{Parser, Subcommand};

use super::args::{
    BisectArgs, CampaignArgs, ConvertArgs, DoctorArgs, HealArgs, InitArgs, KnownArgs, MergeArgs,
    ProgramArgs, ReplayArgs, RunsArgs, ShrinkArgs, SystemsArgs, ZooArgs,
};
use crate::options::GlobalArgs;
use crate::plan::options::RunArgs;

/// Starts a real cluster, injects faults, and checks whether a correct system could have produced
/// the results that its clients saw.
#[derive(Debug, Parser)]
#[command(name = "whitewater", version, about, max_term_width = 100, after_help = EXIT_CODES)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// The options of every command.
    #[command(flatten)]
    pub global: GlobalArgs,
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
    Maelstrom(Box<crate::plan::of_maelstrom::options::MaelstromArgs>),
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

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }
}
