//! The options of the commands that follow a campaign: `merge`, `shrink` and `bisect`.

use std::path::PathBuf;

use clap::{Args, value_parser};

use super::{OutputArgs, StoreArgs};
pub use crate::search::campaign::options::{
    Engine, JobsArgs, RetentionArgs, SpreadArgs, SummaryArgs,
};
use crate::units::time_ms;

/// The options of `merge`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct MergeArgs {
    /// Folders, archives (.tar, .tar.gz, .zip) or URLs that hold campaigns
    #[arg(value_name = "SOURCE", required = true)]
    pub sources: Vec<String>,
    /// The folder for the summary and an example of each failure; a number is added if it is in use
    #[arg(long, value_name = "DIR", default_value = "merged")]
    pub out: PathBuf,
    /// Where to write the JUnit XML [default: junit.xml in that folder]
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// How the summary is judged and published.
    #[command(flatten)]
    pub results: SummaryArgs,
    /// How the summary is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// The options of `shrink`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct ShrinkArgs {
    /// The folder of an invalid run
    #[arg(value_name = "RUN-FOLDER")]
    pub run: PathBuf,
    /// Time budget; the last quarter is reserved for measuring the result
    #[arg(long, value_name = "TIME", value_parser = time_ms, default_value = "10m")]
    pub time: u64,
    /// Number of runs that measure the result, as far as the time allows
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = value_parser!(u64).range(1..))]
    pub times: u64,
    /// Count every invalid run as the failure, whatever its pattern and cause
    #[arg(long)]
    pub any: bool,
    /// Where to write the smaller plan [default: shrunk.toml in the run folder]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// How many runs go side by side.
    #[command(flatten)]
    pub jobs: JobsArgs,
    /// Where the runs are made.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the result is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// The options of `bisect`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct BisectArgs {
    /// A plan file, such as shrunk.toml, or a run folder
    #[arg(value_name = "PLAN")]
    pub plan: PathBuf,
    /// A commit of this repository at which the plan passes
    #[arg(
        long,
        value_name = "COMMIT",
        required_unless_present = "binaries",
        requires = "build"
    )]
    pub good: Option<String>,
    /// A later commit at which it fails
    #[arg(long, value_name = "COMMIT", default_value = "HEAD")]
    pub bad: String,
    /// The shell command that builds the system; it runs at the top of a temporary clone
    #[arg(long, value_name = "COMMAND")]
    pub build: Option<String>,
    /// The node program that the build makes, from the top of the repository [default: the plan's]
    #[arg(long, value_name = "FILE")]
    pub binary: Option<PathBuf>,
    /// Bisect these node programs instead of commits, oldest first
    #[arg(long, value_name = "FILE", num_args = 2.., conflicts_with_all = ["good", "bad", "build", "binary"])]
    pub binaries: Vec<PathBuf>,
    /// Number of runs that measure a failure rate
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = value_parser!(u64).range(1..))]
    pub times: u64,
    /// How many runs go side by side.
    #[command(flatten)]
    pub jobs: JobsArgs,
    /// Where build logs and failing runs are kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the result is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}
