//! Options that several commands share.

use std::error::Error as _;
use std::num::{IntErrorKind, ParseIntError};
use std::path::PathBuf;

use basics::{Error, Result};
use checkers::Limits;
use clap::Args;
use clap::error::{ContextKind, ErrorKind};

use crate::units::{size_mib, time_ms};

/// The default store, relative to the working directory.
pub(crate) const DEFAULT_STORE: &str = "runs";

/// The options of every command.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct GlobalArgs {
    /// Show no progress
    ///
    /// run, replay, maelstrom and check print only the verdict's line.
    #[arg(long, short, global = true)]
    pub quiet: bool,
    /// Print all checks and tables of a failure, not one screen
    ///
    /// Setting the variable WHITEWATER_DETAILS to 1 does the same.
    #[arg(long, global = true)]
    pub details: bool,
    /// Trace each step to standard error
    ///
    /// A run's trace also goes into its trace.log. RUST_LOG selects other events.
    #[arg(long, global = true)]
    pub verbose: bool,
}

/// Parses the options of one command, as recipes and library users give them.
pub(crate) fn parse<'a, A: Args>(
    command: &'static str,
    words: impl IntoIterator<Item = &'a str>,
) -> Result<A> {
    let command = clap::Command::new(command).bin_name(format!("whitewater {command}"));
    let command = GlobalArgs::augment_args(A::augment_args(command.no_binary_name(true)));
    let matches = command.try_get_matches_from(words);
    matches
        .and_then(|it| A::from_arg_matches(&it))
        .map_err(|it| Error::usage(reworded(it)))
}

/// Mends the messages of clap and of the standard library that would mislead.
pub(crate) fn reworded(mut error: clap::Error) -> clap::Error {
    // The error lists all values, and the most similar may be the opposite of what was meant, as
    // `valid` is for `failed`.
    error.remove(ContextKind::SuggestedValue);
    let cause = (error.source()).and_then(|it| it.downcast_ref::<ParseIntError>());
    let typed = [ContextKind::InvalidValue, ContextKind::InvalidArg].map(|it| error.get(it));
    match (cause.map(ParseIntError::kind), typed) {
        (Some(IntErrorKind::InvalidDigit), [Some(value), Some(option)]) => clap::Error::raw(
            ErrorKind::ValueValidation,
            format!("invalid value '{value}' for '{option}': expected a whole number, such as 3\n"),
        ),
        _ => error,
    }
}

/// How a verdict is printed.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct OutputArgs {
    /// Print only one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Where runs are kept.
#[derive(Debug, Clone, Args)]
pub(crate) struct StoreArgs {
    /// Where runs are kept
    #[arg(long, value_name = "DIR", default_value = DEFAULT_STORE)]
    pub store: PathBuf,
}

/// Limits of a check.
#[derive(Debug, Clone, Default, Args)]
pub struct LimitArgs {
    /// Time for the check [default: 60s]
    #[arg(long, value_name = "TIME", value_parser = time_ms)]
    pub check_time: Option<u64>,
    /// Memory for the check [default: 2GiB]
    ///
    /// A bare number is in MiB.
    #[arg(long, value_name = "SIZE", value_parser = size_mib)]
    pub check_memory: Option<u64>,
}

impl LimitArgs {
    /// Returns the requested limits, with defaults filled in.
    pub(crate) fn limits(&self) -> Limits {
        let defaults = Limits::default();
        let memory_bytes = self.check_memory.map(|mib| mib.saturating_mul(1 << 20));
        Limits {
            time_ms: self.check_time.unwrap_or(defaults.time_ms),
            memory_bytes: memory_bytes.unwrap_or(defaults.memory_bytes),
            ..defaults
        }
    }
}
