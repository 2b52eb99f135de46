//! Command-line options for generating transactions.

use basics::{Error, Result};
use clap::{Args, ValueEnum};
use workloads::KeyChoice;

/// Options for generating transactions.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct TransactionArgs {
    /// Steps per list-append or rw-register transaction: N or FROM-TO [default: 1-4]
    #[arg(long, value_name = "STEPS", value_parser = steps)]
    pub txn_steps: Option<(u64, u64)>,
    /// Percentage of read-only transactions [default: left to chance, about 23]
    #[arg(long, value_name = "PERCENT", value_parser = clap::value_parser!(u64).range(0..100))]
    pub txn_read_only: Option<u64>,
    /// Distribution over the active keys: `uniform`, or `skewed` (half of all steps on one key, a
    /// quarter on the next, and so on) [default: skewed]
    #[arg(long, value_name = "CHOICE")]
    pub txn_keys: Option<KeyChoiceArg>,
}

/// How transactions choose keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum KeyChoiceArg {
    /// Some keys are more likely than others.
    Skewed,
    /// All keys are equally likely.
    Uniform,
}

impl From<KeyChoiceArg> for KeyChoice {
    fn from(choice: KeyChoiceArg) -> Self {
        match choice {
            KeyChoiceArg::Skewed => KeyChoice::Skewed,
            KeyChoiceArg::Uniform => KeyChoice::Uniform,
        }
    }
}

/// Parses a step count or range: `3` or `2-6`.
fn steps(text: &str) -> Result<(u64, u64)> {
    let (min, max) = text.split_once('-').unwrap_or((text, text));
    match (min.parse(), max.parse()) {
        (Ok(min), Ok(max)) => Ok((min, max)),
        _ => Err(Error::usage("expected a number, or two as in 2-6")),
    }
}
