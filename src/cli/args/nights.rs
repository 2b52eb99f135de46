//! Options for nightly jobs and for the morning after.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum, value_parser};

use super::{OutputArgs, StoreArgs};
use crate::search::campaign::Shard;
use crate::units::time_ms;

/// How many runs go side by side.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct JobsArgs {
    /// Number of runs side by side [default: one per four processors]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=256))]
    pub jobs: Option<u64>,
}

/// How a campaign is spread over machines.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct SpreadArgs {
    /// Make only this machine's part of the runs; I may count from 0 or 1 (docs/ci.md)
    #[arg(long, value_name = "I/N")]
    pub shard: Option<Shard>,
    /// Number of shards, with the index from the variables of Kubernetes, Slurm, AWS Batch, GitLab,
    /// Buildkite or GNU parallel
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=10_000))]
    pub shards: Option<u64>,
    /// Print a job that runs this campaign in --shards parts, and run nothing
    #[arg(long, value_name = "ENGINE")]
    pub emit: Option<Engine>,
    /// With --emit github or gitlab: the job is for your own runners, which may run longer
    #[arg(long, requires = "emit")]
    pub self_hosted: bool,
}

/// An engine that runs a job on many machines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[non_exhaustive]
pub enum Engine {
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
#[non_exhaustive]
pub struct RetentionArgs {
    /// Delete the store's campaigns of earlier nights that are older than this, e.g. 30d
    #[arg(long, value_name = "TIME", value_parser = age)]
    pub keep: Option<Duration>,
    /// Delete the store's oldest nights, then repeated evidence, beyond this size, e.g. 10G
    #[arg(long, value_name = "SIZE", value_parser = size)]
    pub keep_size: Option<u64>,
}

/// How `campaign` and `merge` judge and publish their summary.
#[derive(Debug, Clone, Default, Args)]
#[non_exhaustive]
pub struct SummaryArgs {
    /// An earlier campaign or merge, whose failures count as known: a folder, archive or URL
    #[arg(long, value_name = "SOURCE")]
    pub against: Option<String>,
    /// Share of undecided runs to tolerate, e.g. 2% [default: 0%; in a merge, that of the shards]
    #[arg(long, value_name = "SHARE", value_parser = percent)]
    pub undecided: Option<f64>,
    /// Share of a cell's kinds of faults that may never take effect [default: 50% if the time ran
    /// out; in a merge, that of the shards]
    #[arg(long, value_name = "SHARE", value_parser = percent)]
    pub untried: Option<f64>,
    /// Write a summary in Markdown, for a job's page
    #[arg(long, value_name = "FILE")]
    pub summary: Option<PathBuf>,
    /// At the end, store the folder as an archive under this URL, e.g. s3://bucket/night
    #[arg(long, value_name = "URL")]
    pub upload: Option<String>,
}

/// `merge`.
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

/// `shrink`.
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

/// `bisect`.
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
    let size = text
        .parse::<bytesize::ByteSize>()
        .ok()
        .filter(|_| text.ends_with(char::is_alphabetic));
    size.map(|it| it.as_u64())
        .ok_or("expected a size with a unit, e.g. 500M or 10G")
}
