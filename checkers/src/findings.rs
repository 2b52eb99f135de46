//! The counts, latencies and anomalies of a check, as data for reports.

use histories::{Operation, Value};
use serde::ser::SerializeStruct;
use serde::{Serialize, Serializer};

use crate::Pattern;
use crate::counterexample::Json;

/// The results of an [analysis](crate::Analysis).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Findings {
    /// Named counts. A given check always reports the same names.
    #[serde(serialize_with = "as_map")]
    pub counts: Vec<(&'static str, u64)>,
    /// Latency distributions that have at least one sample.
    pub latencies: Vec<Latency>,
    /// The first anomalies of each kind.
    pub anomalies: Vec<Anomaly>,
}

/// Nearest-rank quantiles of a duration, stored in nanoseconds and serialized in milliseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Latency {
    /// The name of the measurement.
    pub name: &'static str,
    /// The number of samples.
    pub count: u64,
    /// The median.
    #[serde(rename = "p50_ms", serialize_with = "as_ms")]
    pub p50_ns: u64,
    /// The 95th percentile.
    #[serde(rename = "p95_ms", serialize_with = "as_ms")]
    pub p95_ns: u64,
    /// The 99th percentile.
    #[serde(rename = "p99_ms", serialize_with = "as_ms")]
    pub p99_ns: u64,
    /// The maximum.
    #[serde(rename = "max_ms", serialize_with = "as_ms")]
    pub max_ns: u64,
}

impl Latency {
    /// Computes the quantiles of `times_ns`. Returns `None` if it is empty.
    pub fn of(name: &'static str, mut times_ns: Vec<u64>) -> Option<Self> {
        times_ns.sort_unstable();
        let max_ns = *times_ns.last()?;
        let count = times_ns.len();
        let rank = |percent: usize| times_ns[(count * percent).div_ceil(100) - 1];
        Some(Latency {
            name,
            count: count as u64,
            p50_ns: rank(50),
            p95_ns: rank(95),
            p99_ns: rank(99),
            max_ns,
        })
    }
}

/// Unusual behaviour found in a history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Anomaly {
    /// The kind of anomaly, which is one of the names in the counts.
    pub kind: &'static str,
    /// Whether the anomaly is impossible in a correct system.
    pub is_violation: bool,
    /// The key, if the history has keys.
    pub key: Option<Value>,
    /// A one-sentence description.
    pub text: String,
    /// The operations that show it.
    pub operations: Vec<Witness>,
}

/// Ends a step of a cycle that shows a lost write and not just a stale read.
pub(crate) const NEVER_READ_AGAIN: &str = ", which the last read of that key lacks";

impl Anomaly {
    /// Returns the common pattern that this anomaly is an instance of, if any.
    pub fn pattern(&self) -> Option<Pattern> {
        Some(match self.kind {
            _ if self.text.contains(NEVER_READ_AGAIN) => Pattern::LostWrite,
            "lost" => Pattern::LostWrite,
            "stale" | "wrongly empty" | "G-single-realtime" | "G-single-process"
            | "missing-own-write" | "non-monotonic-read" => Pattern::StaleRead,
            "lost-update" => Pattern::LostUpdate,
            "duplicated" | "duplicate-elements" => Pattern::AppliedTwice,
            "two holders" | "two leaders" => Pattern::TwoHolders,
            "unexpected" | "unwritten" => Pattern::OutOfNowhere,
            "reordered" | "out of order" | "forks" | "G0" | "G0-process" | "G0-realtime" => {
                Pattern::OrderReversed
            }
            _ => return None,
        })
    }
}

impl Serialize for Anomaly {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("Anomaly", 6)?;
        fields.serialize_field("kind", self.kind)?;
        fields.serialize_field("pattern", &self.pattern().map(Pattern::as_str))?;
        fields.serialize_field("is_violation", &self.is_violation)?;
        fields.serialize_field("key", &self.key.as_ref().map(Json))?;
        fields.serialize_field("text", &self.text)?;
        fields.serialize_field("operations", &self.operations)?;
        fields.end()
    }
}

/// The location of an operation in the history.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Witness {
    /// The index of its invocation.
    pub index: u64,
    /// The index of its completion.
    pub end_index: Option<u64>,
    /// The process.
    pub process: u64,
    /// The last node that the client contacted.
    pub node: Option<String>,
    /// When it was invoked.
    pub invoked_ns: u64,
    /// When it was completed.
    pub ended_ns: Option<u64>,
}

impl From<&Operation> for Witness {
    fn from(operation: &Operation) -> Self {
        Witness {
            index: operation.invoked.index,
            end_index: operation.ended.map(|ended| ended.index),
            process: operation.process,
            node: operation.node.as_deref().map(str::to_owned),
            invoked_ns: operation.invoked.time_ns,
            ended_ns: operation.ended.map(|ended| ended.time_ns),
        }
    }
}

fn as_map<S: Serializer>(counts: &[(&'static str, u64)], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(counts.iter().copied())
}

fn as_ms<S: Serializer>(time_ns: &u64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_f64(*time_ns as f64 / 1e6)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_are_times_that_were_measured() {
        assert_eq!(Latency::of("x", Vec::new()), None);
        let of = |times: std::ops::RangeInclusive<u64>| {
            let found = Latency::of("x", times.rev().collect()).unwrap();
            [found.p50_ns, found.p95_ns, found.p99_ns, found.max_ns]
        };
        assert_eq!(of(7..=7), [7, 7, 7, 7]);
        assert_eq!(of(1..=2), [1, 2, 2, 2]);
        assert_eq!(of(1..=100), [50, 95, 99, 100]);
    }
}
