//! One machine's part of a campaign.

use std::fmt;
use std::str::FromStr;

use basics::{Error, Result};
use serde::{Deserialize, Serialize};

/// The variables in which array engines give a job its index and, if they do, the number of jobs.
const ENGINES: [(&str, Option<&str>); 6] = [
    ("JOB_COMPLETION_INDEX", None),
    ("SLURM_ARRAY_TASK_ID", Some("SLURM_ARRAY_TASK_COUNT")),
    ("AWS_BATCH_JOB_ARRAY_INDEX", None),
    ("CI_NODE_INDEX", Some("CI_NODE_TOTAL")),
    (
        "BUILDKITE_PARALLEL_JOB",
        Some("BUILDKITE_PARALLEL_JOB_COUNT"),
    ),
    ("PARALLEL_SEQ", None),
];
const COUNT_MAX: u64 = 10_000;

/// Every `count`-th run of a campaign, from run number `index`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Shard {
    pub(crate) index: u64,
    pub(crate) count: u64,
}

impl Shard {
    /// Returns whether the run with this number, from 1, belongs to the shard.
    pub(crate) fn owns(self, number: u64) -> bool {
        number % self.count == self.index % self.count
    }

    /// Finds the shard in an array engine's variables. `count` takes the place of the engine's.
    ///
    /// # Errors
    /// Fails if a value is malformed, or only one of index and count is known.
    pub(crate) fn of_job(
        count: Option<u64>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<Self>> {
        if let Some(text) = variable("WHITEWATER_SHARD") {
            return text
                .parse()
                .map(Some)
                .map_err(|why| Error::usage(why).within("WHITEWATER_SHARD"));
        }
        let found = ENGINES
            .iter()
            .find_map(|(name, total)| Some((name, variable(name)?, total.and_then(&variable))));
        let Some((name, index, total)) = found else {
            let names = ENGINES.map(|(name, _)| name).join(", ");
            return count.map_or(Ok(None), |_| {
                let error = Error::usage(format!("--shards needs an index in one of {names}"));
                Err(error.with_hint("--shard I/N"))
            });
        };
        let count = count.map(|it| it.to_string()).or(total).ok_or_else(|| {
            Error::usage(format!("{name} is set, but the number of jobs is unknown"))
                .with_hint("--shards N, or --shard 1/1 for the whole campaign")
        })?;
        format!("{index}/{count}")
            .parse()
            .map(Some)
            .map_err(|why| Error::usage(why).within(name))
    }
}

impl FromStr for Shard {
    type Err = String;

    /// Reads `I/N`. Index 0 means N, so that engines may count from 0 or from 1.
    fn from_str(text: &str) -> Result<Self, String> {
        let numbers = text
            .split_once('/')
            .and_then(|(index, count)| Some((index.parse().ok()?, count.parse().ok()?)));
        match numbers {
            Some((0, count @ 1..=COUNT_MAX)) => Ok(Shard {
                index: count,
                count,
            }),
            Some((index, count @ 1..=COUNT_MAX)) if index <= count => Ok(Shard { index, count }),
            _ => Err(format!(
                "{text:?} is not a shard, expected I/N with I at most N and N from 1 to {COUNT_MAX}, e.g. 3/8"
            )),
        }
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.count)
    }
}

impl TryFrom<String> for Shard {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Shard> for String {
    fn from(shard: Shard) -> String {
        shard.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_run_has_one_shard_counting_from_0_or_1() {
        for (count, first) in (1..9).flat_map(|count| [(count, 0), (count, 1)]) {
            let shards: Vec<Shard> = (first..first + count)
                .map(|index| format!("{index}/{count}").parse().unwrap())
                .collect();
            assert!((1..50).all(|number| shards.iter().filter(|it| it.owns(number)).count() == 1));
        }
    }

    #[test]
    fn engines_give_the_index() {
        for (variables, count, expected) in [
            ("", None, "none"),
            ("CI_NODE_TOTAL=1", None, "none"),
            ("WHITEWATER_SHARD=2/3 PARALLEL_SEQ=1", None, "2/3"),
            ("JOB_COMPLETION_INDEX=0", Some(4), "4/4"),
            (
                "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=8",
                None,
                "3/8",
            ),
            // A single task that is run again.
            (
                "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_COUNT=1",
                Some(8),
                "3/8",
            ),
            ("AWS_BATCH_JOB_ARRAY_INDEX=1", Some(2), "1/2"),
            ("CI_NODE_INDEX=5 CI_NODE_TOTAL=5", None, "5/5"),
            (
                "BUILDKITE_PARALLEL_JOB=1 BUILDKITE_PARALLEL_JOB_COUNT=3",
                None,
                "1/3",
            ),
            ("PARALLEL_SEQ=2", None, "PARALLEL_SEQ is set, but"),
            (
                "PARALLEL_SEQ=5",
                Some(4),
                "PARALLEL_SEQ: \"5/4\" is not a shard",
            ),
            ("", Some(4), "--shards needs an index"),
        ] {
            let variable = |name: &str| {
                variables
                    .split(' ')
                    .find_map(|it| Some(it.strip_prefix(name)?.strip_prefix('=')?.to_owned()))
            };
            let found = Shard::of_job(count, variable).map_or_else(String::from, |it| {
                it.map_or("none".to_owned(), String::from)
            });
            assert!(found.starts_with(expected), "{variables}: {found}");
        }
    }
}
