//! Options for finding bugs: campaigns and the zoo.

use std::path::PathBuf;

use clap::Args;
use clap::builder::ArgPredicate::IsPresent;

use super::{JobsArgs, OutputArgs, RetentionArgs, SpreadArgs, StoreArgs, SummaryArgs};
use crate::plan::options::PlanArgs;
use crate::units::time_ms;

/// `campaign`.
#[derive(Debug, Clone, Args)]
pub struct CampaignArgs {
    /// A campaign file: these options in TOML, with lists for several cells (docs/campaigns.md)
    #[arg(value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Maximum number of runs over all shards; with --time alone, as many as fit
    #[arg(
        long,
        value_name = "N",
        default_value_t = 20,
        default_value_if("total_time", IsPresent, "1000000")
    )]
    pub runs: u64,
    /// Time budget for all runs, e.g. 15m
    #[arg(long = "time", value_name = "TIME", value_parser = time_ms, default_value = "15m")]
    pub total_time: u64,
    /// Workload duration of each run [default: mostly short runs, and a few long ones]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub run_time: Option<u64>,
    /// Change only the seed from run to run, and keep the defaults of `run` (docs/campaigns.md)
    #[arg(long)]
    pub fixed: bool,
    /// Stop after the first run with a violation
    #[arg(long)]
    pub fail_fast: bool,
    /// Keep the folders of valid runs too
    #[arg(long)]
    pub keep_all: bool,
    /// Where to write the JUnit XML [default: junit.xml in the campaign's folder]
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// How often to replay a new failure, within a quarter of the time
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(..=1_000))]
    pub replays: u64,
    /// The system's version in summaries, e.g. its commit [default: its version and a checksum]
    #[arg(long, value_name = "TEXT")]
    pub label: Option<String>,
    /// Start anew, even if the same command was stopped or killed within the last 12 hours
    #[arg(long)]
    pub fresh: bool,
    /// How many runs go side by side.
    #[command(flatten)]
    pub jobs: JobsArgs,
    /// How the runs are spread over machines.
    #[command(flatten)]
    pub spread: SpreadArgs,
    /// What the store keeps.
    #[command(flatten)]
    pub retention: RetentionArgs,
    /// How the summary is judged and published.
    #[command(flatten)]
    pub results: SummaryArgs,
    /// The options of each run.
    #[command(flatten)]
    pub plan: PlanArgs,
    /// Where the campaign's folder is made.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the summary is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// `zoo`.
#[derive(Debug, Clone, Args)]
pub struct ZooArgs {
    /// The bugs to look for (`whitewater raft-kv --list-bugs` names them) [default: all]
    #[arg(value_name = "BUG")]
    pub bugs: Vec<String>,
    /// Maximum number of runs per bug; with --drawn alone, as many as fit
    #[arg(long, value_name = "N", default_value_t = 20, default_value_if("drawn", "true", "1000000"),
        value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub runs: u64,
    /// Time budget per bug, e.g. 5m
    #[arg(long = "time", visible_alias = "budget", value_name = "TIME", value_parser = time_ms, default_value = "5m")]
    pub total_time: u64,
    /// Seed of each bug's first run; each further run adds one
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Run a campaign for each bug instead of its recipe, with only the options relevant to the bug
    #[arg(long)]
    pub drawn: bool,
    /// Run those campaigns like `campaign --fixed`: single faults and fixed settings
    #[arg(long, requires = "drawn")]
    pub fixed: bool,
    /// Number of bugs to search for in parallel
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=64))]
    pub jobs: u64,
    /// Run each recipe (with --drawn, each campaign) once without the bug and expect no violation
    #[arg(long)]
    pub correct: bool,
    /// Where to write JUnit XML [default: nowhere]
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Where the runs that found something are kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the table is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}
