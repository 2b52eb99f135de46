//! Options for finding bugs: campaigns and the zoo.

use std::path::PathBuf;

use clap::Args;

use super::{OutputArgs, StoreArgs};
pub use crate::search::campaign::options::CampaignArgs;
use crate::units::time_ms;

/// The options of `zoo`.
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
