//! The options of a campaign. They are the keys of a campaign file too.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::ArgPredicate::IsPresent;
use clap::{Args, ValueEnum, value_parser};

use super::Shard;
use crate::options::{OutputArgs, StoreArgs};
use crate::plan::options::PlanArgs;
use crate::units::time_ms;

/// The options of `campaign`.
#[derive(Debug, Clone, Args)]
pub(crate) struct CampaignArgs {
    /// A campaign file with these options in TOML
    ///
    /// A list of values creates one cell (a combination of options) for each value.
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
    /// Time for all runs
    #[arg(long = "time", value_name = "TIME", value_parser = time_ms, default_value = "15m")]
    pub total_time: u64,
    /// Workload duration of each run [default: mostly short runs, and a few long ones]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub run_time: Option<u64>,
    /// Change only the seed from run to run, and keep the defaults of `run`
    #[arg(long)]
    pub fixed: bool,
    /// Stop after the first run with a violation
    #[arg(long)]
    pub fail_fast: bool,
    /// Keep the directories of valid runs too
    #[arg(long)]
    pub keep_all: bool,
    /// Write JUnit XML here [default: in the campaign's directory]
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Maximum percentage of the time to spend on experiments that explain new problems; 0% for
    /// none
    #[arg(long, value_name = "SHARE", value_parser = percent, default_value = "50%", default_value_if("replays", "0", "0%"))]
    pub explain: f64,
    /// Replay the first run with each failure signature this many times, using at most a quarter of
    /// the time [default: none]
    ///
    /// An explicit 0 also means --explain 0%.
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true, value_parser = value_parser!(u64).range(..=1_000))]
    pub replays: u64,
    /// The system's version in summaries, e.g. its commit [default: its version and a checksum]
    #[arg(long, value_name = "TEXT")]
    pub label: Option<String>,
    /// Continue the campaign that the same command began, if it was stopped or killed within the last
    /// 12 hours. This asserts that the system has not changed since
    #[arg(long)]
    pub resume: bool,
    /// Start from scratch, even where a campaign would resume by itself, as one of raft-kv does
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

/// How many runs go side by side.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct JobsArgs {
    /// Number of parallel runs [default: adapts to the machine's load; for replay, rewind and
    /// bisect, one per four CPUs]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=256))]
    pub jobs: Option<u64>,
}

/// How a campaign is spread over machines.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct SpreadArgs {
    /// Run only shard I of N
    ///
    /// I may count from 0 or 1. See `whitewater docs ci` for a complete CI job.
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,
    /// Number of shards. This shard's index is read from the environment variables of Kubernetes,
    /// Slurm, AWS Batch, GitLab, Buildkite or GNU parallel
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=10_000))]
    pub shards: Option<u64>,
    /// Instead of running the campaign, print a job definition that runs it in --shards parts
    #[arg(long, value_name = "ENGINE")]
    pub emit: Option<Engine>,
    /// With --emit github or gitlab: generate the job for self-hosted runners, which allow longer
    /// jobs
    #[arg(long, requires = "emit")]
    pub self_hosted: bool,
}

/// An engine that runs a job on many machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Engine {
    /// An Indexed Job
    Kubernetes,
    /// A job array for sbatch
    Slurm,
    /// A workflow for GitHub Actions
    Github,
    /// Jobs for .gitlab-ci.yml
    Gitlab,
    /// A shell script for GNU parallel
    Parallel,
}

/// What the store keeps.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct RetentionArgs {
    /// Delete earlier campaigns from the store if they are older than this, e.g. 30d
    #[arg(long, value_name = "TIME", value_parser = age)]
    pub keep: Option<Duration>,
    /// Limit the store to this size, e.g. 10G. Deletes the oldest campaigns first, then this
    /// campaign's run directories, except for each failure's example
    #[arg(long, value_name = "SIZE", value_parser = size)]
    pub keep_size: Option<u64>,
}

/// How `campaign` and `merge` judge and publish their summary.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct SummaryArgs {
    /// Compare with an earlier campaign, whose problems count as known
    ///
    /// Give the directory, archive or URL of a campaign or a merge. A campaign runs the plans of
    /// the known problems beside its search, or before it with --fail-fast.
    #[arg(long, value_name = "SOURCE")]
    pub against: Option<String>,
    /// Percentage of undecided runs to tolerate, e.g. 2% [default: 0%; in a merge, the shards'
    /// setting]
    #[arg(long, value_name = "SHARE", value_parser = percent)]
    pub undecided: Option<f64>,
    /// Tolerate this percentage of a cell's fault types never taking effect [default: 50% if the
    /// time ran out; in a merge, the shards' setting]
    #[arg(long, value_name = "SHARE", value_parser = percent)]
    pub untried: Option<f64>,
    /// Write a Markdown summary to this file, e.g. for a CI job's page
    #[arg(long, value_name = "FILE")]
    pub summary: Option<PathBuf>,
    /// At the end, upload the results directory as an archive under this URL, e.g.
    /// s3://bucket/nightly
    #[arg(long, value_name = "URL")]
    pub upload: Option<String>,
}

/// The sign is required: 0.5 could mean a half or half a percent.
fn percent(text: &str) -> Result<f64, &'static str> {
    let number = text.strip_suffix('%').and_then(|it| it.trim().parse().ok());
    number
        .filter(|it| (0.0..=100.0).contains(it))
        .ok_or("expected 0% to 100%, with the percent sign")
}

/// The parser's own error suggests seconds, which would empty the store.
fn age(text: &str) -> Result<Duration, &'static str> {
    humantime::parse_duration(text).map_err(|_| "expected a time with a unit, e.g. 30d for 30 days")
}

/// The unit is required: a limit of 10 bytes would empty the store.
fn size(text: &str) -> Result<u64, &'static str> {
    crate::units::with_unit(text).ok_or("expected a size with a unit, e.g. 500M or 10G")
}
