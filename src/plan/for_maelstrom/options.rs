//! The options of `whitewater maelstrom`: Maelstrom's own, and ours.

use std::path::PathBuf;

use basics::{Error, Result};
use clap::Args;

use crate::options::{LimitArgs, OutputArgs, StoreArgs};
use crate::units::time_ms;

/// The options of `maelstrom`.
#[derive(Debug, Clone, Args)]
pub(crate) struct MaelstromArgs {
    /// Optional, for compatibility with Maelstrom. `serve` and `demo` run those commands
    #[arg(value_name = "test")]
    pub command: Option<String>,
    /// The program's arguments
    #[arg(value_name = "ARG")]
    pub words: Vec<String>,
    /// The workload
    ///
    /// One of echo, broadcast, g-set, g-counter, pn-counter, unique-ids, lin-kv, txn-list-append,
    /// txn-rw-register or kafka.
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv")]
    pub workload: String,
    /// The program that runs as each node
    #[arg(long, value_name = "FILE")]
    pub bin: PathBuf,
    /// More arguments for the program, which may begin with a hyphen
    #[arg(last = true, value_name = "ARGS")]
    pub args: Vec<String>,
    /// How many nodes: n0, n1, … [default: n1 to n5]
    #[arg(long, value_name = "N")]
    pub node_count: Option<u64>,
    /// The nodes' names, separated by commas or one by one; --node-count overrides them
    #[arg(
        short,
        long,
        visible_alias = "node",
        value_name = "NAMES",
        value_delimiter = ','
    )]
    pub nodes: Vec<String>,
    /// How long the workload runs
    ///
    /// In seconds or with a unit.
    #[arg(long, value_name = "TIME", value_parser = seconds, default_value = "60")]
    pub time_limit: u64,
    /// Number of runs, with consecutive seeds; stops at the first that is not valid
    #[arg(long, visible_alias = "runs", value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    pub test_count: u64,
    /// Operations per second [default: 5]
    ///
    /// The rate is over all clients. 0 is as fast as the nodes respond.
    #[arg(long = "rate", value_name = "RATE", value_parser = thousandths)]
    pub rate_thousandths: Option<u64>,
    /// Number of concurrent clients; 4n means four per node
    #[arg(long, value_name = "N", default_value = "1n")]
    pub concurrency: String,
    /// Mean latency between nodes
    ///
    /// In milliseconds or with a unit. It applies to services too, but not to clients.
    #[arg(long, value_name = "TIME", value_parser = milliseconds, default_value = "0")]
    pub latency: u64,
    /// Latency distribution: constant, uniform (from 0 to twice the mean) or exponential
    #[arg(long, value_name = "DIST", default_value = "constant",
        value_parser = ["constant", "uniform", "exponential"])]
    pub latency_dist: String,
    /// Fraction of messages between nodes and services to drop, e.g. 0.05
    #[arg(long, value_name = "P", default_value = "0")]
    pub p_loss: String,
    /// Faults, e.g. partition,kill
    ///
    /// Some of partition, one-way, kill, pause, loss, duplicate, reorder, delay, restart,
    /// crash-loop and kill-at-start.
    #[arg(long, value_name = "FAULTS", value_delimiter = ',')]
    pub nemesis: Vec<String>,
    /// Mean duration of a fault and of the gap before the next, in seconds or with a unit
    #[arg(long, value_name = "TIME", value_parser = seconds, default_value = "10")]
    pub nemesis_interval: u64,
    /// Topology for `broadcast`: line, grid, tree, tree2, tree3, tree4 or total [default: grid]
    #[arg(long, value_name = "NAME")]
    pub topology: Option<String>,
    /// Consistency models for transactions, separated by commas, e.g. read-uncommitted,
    /// read-committed, snapshot-isolation, serializable, strict-serializable [default:
    /// strict-serializable]
    #[arg(long, value_name = "MODELS", value_delimiter = ',')]
    pub consistency_models: Vec<String>,
    /// How many operations must be acknowledged: `total`, or a fraction such as 0.9
    #[arg(long, value_name = "SHARE")]
    pub availability: Option<String>,
    /// How many keys are in use at once [default: the workload's own]
    #[arg(long, value_name = "N")]
    pub key_count: Option<u64>,
    /// Maximum number of operations per transaction [default: 4]
    #[arg(long, value_name = "N")]
    pub max_txn_length: Option<u64>,
    /// Replace a transaction key with a new one after this many writes [default: 16]
    #[arg(long, value_name = "N")]
    pub max_writes_per_key: Option<u64>,
    /// Also show the nodes' standard error
    #[arg(long)]
    pub log_stderr: bool,
    /// Also show messages as they are sent
    #[arg(long)]
    pub log_net_send: bool,
    /// Also show messages as they are received
    #[arg(long)]
    pub log_net_recv: bool,
    /// Seed for all random choices, including message delivery [default: a new seed, which is
    /// printed]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Response timeout [default: 5s; with lin-kv ten times the latency, and at least 1s]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub timeout: Option<u64>,
    /// Idle time between healing and the final reads, for workloads in which nodes must converge
    #[arg(long, value_name = "TIME", value_parser = seconds, default_value = "10")]
    pub settle: u64,
    /// Time limit for a node to answer `init`
    #[arg(long, value_name = "TIME", value_parser = seconds, default_value = "10")]
    pub init_timeout: u64,
    /// Time limit for the nodes to serve again after healing [default: 60s, and missing it is only
    /// `unknown`]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub recovery_limit: Option<u64>,
    /// Continue after the live check finds a violation
    #[arg(long)]
    pub keep_going: bool,
    /// Limits of the check.
    #[command(flatten)]
    pub limits: LimitArgs,
    /// Where the run is kept.
    #[command(flatten)]
    pub store: StoreArgs,
    /// How the verdict is printed.
    #[command(flatten)]
    pub output: OutputArgs,
    /// Run one thread at a time in virtual time, so that the same seed gives the same history
    ///
    /// See `whitewater docs deterministic`.
    #[arg(long)]
    pub deterministic: bool,
}

impl MaelstromArgs {
    /// Returns the node program's arguments that precede `--`.
    pub(super) fn positional_args(&self) -> Vec<String> {
        let first = self.command.iter().filter(|word| *word != "test");
        first.chain(&self.words).cloned().collect()
    }
}

/// Parses a duration into milliseconds. A bare number means seconds, as in Maelstrom.
fn seconds(text: &str) -> Result<u64> {
    match text.parse::<f64>() {
        Ok(seconds) if (0.0..=604_800.0).contains(&seconds) => Ok((seconds * 1e3).round() as u64),
        Ok(_) => Err(Error::usage("expected 0 to 604800 seconds")),
        Err(_) => time_ms(text),
    }
}

/// Parses a rate such as 0.5 into thousandths.
fn thousandths(text: &str) -> Result<u64> {
    let rate = text
        .parse()
        .ok()
        .filter(|rate: &f64| *rate == 0.0 || (0.001..=1e6).contains(rate));
    rate.map(|rate| (rate * 1e3).round() as u64)
        .ok_or_else(|| Error::usage("expected 0, or 0.001 to 1000000"))
}

/// Parses a duration into milliseconds. A bare number means milliseconds, as in Maelstrom.
fn milliseconds(text: &str) -> Result<u64> {
    text.parse().or_else(|_| time_ms(text))
}
