//! How a recorded history is read and judged: the options of `check`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::records::RecordOptions;
use crate::options::LimitArgs;

/// How a recorded history is read and judged. Each field is an option of `whitewater check`.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct CheckOptions {
    /// More files of the same history, e.g. one for each client
    #[arg(value_name = "MORE")]
    pub more_files: Vec<PathBuf>,
    /// A model, e.g. cas-register, kv, mutex [default: the one that the history names]
    #[arg(long, value_name = "MODEL")]
    pub model: Option<String>,
    /// Your own model, e.g. "python3 model.py"
    ///
    /// `whitewater docs models` has the protocol.
    #[arg(
        long,
        value_name = "COMMAND",
        conflicts_with_all = ["model", "workload", "checks", "consistency_models", "initial", "nil_reads"]
    )]
    pub model_program: Option<String>,
    /// Use this workload's checks, e.g. set, queue, bank, list-append
    #[arg(long, value_name = "WORKLOAD", conflicts_with_all = ["model", "checks"])]
    pub workload: Option<String>,
    /// A specialised check, with or without a model (repeatable): set, log, queue, unordered-queue,
    /// lock, leader-election, counter, final-counter, unique-ids, watch, bank, echo, eventual-set,
    /// kafka, list-append, rw-register or positions; or one of Jepsen's and Maelstrom's: set-full,
    /// final-set, total-queue, at-most-once, bank-totals, pn-counter, every-echo, long-fork,
    /// causal-reverse or adya-g2
    #[arg(long = "check", value_name = "CHECK")]
    pub checks: Vec<String>,
    /// Consistency model for the list-append and rw-register checks (repeatable): read-uncommitted,
    /// read-committed, snapshot-isolation, repeatable-read, serializable, strict-serializable,
    /// strong-session-serializable, strong-session-snapshot-isolation, strong-snapshot-isolation,
    /// read-atomic, causal, pram, monotonic-reads, monotonic-writes, read-your-writes,
    /// writes-follow-reads, any other of Elle's, awdit-read-committed, awdit-read-atomic or
    /// awdit-causal [default: the run's model, otherwise strict-serializable]
    #[arg(long = "consistency-model", value_name = "MODEL")]
    pub consistency_models: Vec<String>,
    /// Report every key that is not linearizable instead of stopping at the first, and explain the
    /// violation in full even if that takes longer than the verdict. For transactions, look for the
    /// strongest model that holds even in a long history
    #[arg(long)]
    pub all: bool,
    /// The file's format
    ///
    /// One of auto, jsonl, binary, jepsen-log, edn, elle-json, porcupine-kv, json-records, csv or
    /// polysi.
    #[arg(long, value_name = "FORMAT", default_value = "auto")]
    pub format: String,
    /// Where to find keys: `tuple` reads values as `[key value]`, as in Jepsen's independent tests;
    /// `field` uses only the key field; `auto` uses tuples if they are unambiguous
    #[arg(long, value_name = "PLACE", default_value = "auto")]
    pub keys: KeysArg,
    /// The value before the first operation, as EDN, e.g. 0, nil or {:x 0, :y 0}
    #[arg(long, value_name = "VALUE")]
    pub initial: Option<String>,
    /// Meaning of a nil read: `observe` (there was no value) or `any` (the value is unknown)
    #[arg(long, value_name = "MEANING", default_value = "observe")]
    pub nil_reads: NilReadsArg,
    /// Meaning of a failed compare-and-set: `observed` (it saw another value) or `no-effect` (only
    /// that it did not happen) [default: observed for maelstrom/lin-kv and for a Jepsen text log
    /// outside a store, otherwise no-effect]
    #[arg(long, value_name = "MEANING")]
    pub failed_cas: Option<FailedCasArg>,
    /// Compare numbers by value, so that 17, 17.0 and "17" are equal
    #[arg(long)]
    pub numbers_by_value: bool,
    /// Let a violation stand even if it only rests on the difference between 17, 17.0 and "17"
    #[arg(long, conflicts_with = "numbers_by_value")]
    pub numbers_as_written: bool,
    /// Treat a stale read as a violation in the set-full check, like Jepsen's `:linearizable?`
    #[arg(long)]
    pub linearizable: bool,
    /// Allow the accounts of a bank to be overdrawn, as Jepsen's `:negative-balances?` does
    #[arg(long)]
    pub negative_balances: bool,
    /// The time to live of the leases whose grants state none, e.g. 500ms. It gives locks a lease
    #[arg(long, value_name = "DURATION", value_parser = crate::units::time_ms)]
    pub lease: Option<u64>,
    /// How much earlier than its time to live a lease may end [default: 10ms, plus 5% of that time]
    #[arg(long, value_name = "DURATION", value_parser = crate::units::time_ms)]
    pub clock_tolerance: Option<u64>,
    /// The sum of a bank's balances [default: that of --initial]
    #[arg(long, value_name = "AMOUNT", allow_negative_numbers = true)]
    pub total_amount: Option<i64>,
    /// The accounts that a read of a bank may show, e.g. 0,1,2 [default: any]
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub accounts: Vec<String>,
    /// In the kafka check, also order sends by their offsets and allow cycles, like Jepsen's
    /// `:ww-deps`
    #[arg(long)]
    pub ww_deps: bool,
    /// How to read records of whole operations.
    #[command(flatten)]
    pub records: RecordOptions,
    /// Limits of the check.
    #[command(flatten)]
    pub limits: LimitArgs,
}

impl Default for CheckOptions {
    fn default() -> Self {
        CheckOptions {
            more_files: Vec::new(),
            model: None,
            model_program: None,
            workload: None,
            checks: Vec::new(),
            consistency_models: Vec::new(),
            all: false,
            format: "auto".to_owned(),
            keys: KeysArg::Auto,
            initial: None,
            nil_reads: NilReadsArg::Observe,
            failed_cas: None,
            numbers_by_value: false,
            numbers_as_written: false,
            linearizable: false,
            negative_balances: false,
            lease: None,
            clock_tolerance: None,
            total_amount: None,
            accounts: Vec::new(),
            ww_deps: false,
            records: RecordOptions::default(),
            limits: LimitArgs::default(),
        }
    }
}

/// Where the keys of operations are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum KeysArg {
    /// In the values if they are unambiguously tuples, otherwise in a field.
    Auto,
    /// In the values: [key value].
    Tuple,
    /// In a separate field.
    Field,
}

/// The meaning of a nil read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum NilReadsArg {
    /// Nothing was there.
    Observe,
    /// The value is unknown, so the read is always legal.
    Any,
}

/// The meaning of a failed compare-and-set.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum FailedCasArg {
    /// It found another value.
    Observed,
    /// It did not happen, for whatever reason.
    NoEffect,
}
