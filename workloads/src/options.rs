//! How a workload is run.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// How a workload is run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// The number of keys in use at once. It is small, so that clients contend.
    pub keys: u64,
    /// The number of operations after which a key is replaced. This gives the checker many short
    /// histories rather than a few long ones.
    pub ops_per_key: u64,
    /// Which values are written.
    pub values: Values,
}

/// Adjustments to a workload's default operations.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Mix {
    /// The percentage of operations drawn as reads. The others keep their proportions.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_percent: Option<u64>,
    /// Strings are padded to this many bytes.
    pub value_bytes: u64,
}

/// Which values are written. As text: `unique` or `few:N`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Values {
    /// No value is written twice in a run, so a read identifies the write that it saw.
    #[default]
    Unique,
    /// Only this many distinct values, at least one. This is harder to check, and closer to real
    /// applications.
    Few(u64),
}

/// An error from parsing `Values`.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown values {text:?} (known: unique, few:N with N of at least 1)")]
pub struct UnknownValues {
    /// The text as it was given.
    pub text: String,
}

impl FromStr for Values {
    type Err = UnknownValues;

    fn from_str(text: &str) -> Result<Self, UnknownValues> {
        let few = |text: &str| {
            text.strip_prefix("few:")?
                .parse()
                .ok()
                .filter(|&few| few > 0)
        };
        match (text, few(text)) {
            ("unique", _) => Ok(Values::Unique),
            (_, Some(few)) => Ok(Values::Few(few)),
            _ => Err(UnknownValues {
                text: text.to_owned(),
            }),
        }
    }
}

impl fmt::Display for Values {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Values::Unique => f.write_str("unique"),
            Values::Few(few) => write!(f, "few:{few}"),
        }
    }
}

/// Options for generating transactions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TransactionOptions {
    /// The minimum number of steps.
    pub steps_min: u64,
    /// The maximum number of steps.
    pub steps_max: u64,
    /// The percentage of read-only transactions. If unset, each step is independently a read with
    /// probability one half.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub read_only_percent: Option<u64>,
    /// How a step's key is chosen.
    pub key_choice: KeyChoice,
}

/// The upper limit for `steps_max`.
const STEPS_MAX: u64 = 100;

impl Default for TransactionOptions {
    fn default() -> Self {
        TransactionOptions {
            steps_min: 1,
            steps_max: 4,
            read_only_percent: None,
            key_choice: KeyChoice::default(),
        }
    }
}

impl TransactionOptions {
    /// Validates the options.
    ///
    /// # Errors
    /// Fails if the number of steps or the read-only percentage is out of range.
    pub fn validate(&self) -> Result<(), String> {
        let (min, max) = (self.steps_min, self.steps_max);
        if min == 0 || min > max || max > STEPS_MAX {
            return Err(format!(
                "transactions of {min} to {max} steps, expected at least 1 and at most {STEPS_MAX}"
            ));
        }
        match self.read_only_percent {
            Some(percent @ 100..) => Err(format!(
                "{percent} percent of the transactions only read, expected 0 to 99: without writes there is nothing to check"
            )),
            _ => Ok(()),
        }
    }
}

/// How a step's key is chosen among the keys in use.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyChoice {
    /// Half of all steps use one key, a quarter the next, and so on. This creates contention.
    #[default]
    Skewed,
    /// All keys are equally likely.
    Uniform,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transaction_options_are_range_checked() {
        let options = |steps_min, steps_max, read_only_percent| TransactionOptions {
            steps_min,
            steps_max,
            read_only_percent,
            ..TransactionOptions::default()
        };
        for valid in [options(1, 1, None), options(1, STEPS_MAX, Some(99))] {
            assert_eq!(valid.validate(), Ok(()));
        }
        for (invalid, expected) in [
            (options(0, 4, None), "0 to 4 steps"),
            (options(5, 4, None), "5 to 4 steps"),
            (options(1, STEPS_MAX + 1, None), "1 to 101 steps"),
            (options(1, 4, Some(100)), "100 percent"),
        ] {
            let why = invalid.validate().expect_err("it is invalid");
            assert!(why.contains(expected), "{why}");
        }
    }

    #[test]
    fn values_round_trip() {
        for values in [Values::Unique, Values::Few(1), Values::Few(20)] {
            assert_eq!(values.to_string().parse(), Ok(values));
        }
        for text in [
            "", "few", "few:", "few:0", "few:-1", "few:x", "Unique", "unique ",
        ] {
            let error = Values::from_str(text).expect_err(text).to_string();
            assert!(error.contains("unique, few:N"), "{error}");
        }
    }
}
