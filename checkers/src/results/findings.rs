//! The counts, latencies and anomalies of a check, as data for reports.

use histories::{Operation, Value};
use serde::{Serialize, Serializer};

use super::counterexample::Pattern;
use super::cycle::{Cycle, Step};

/// The results of an [analysis](crate::analyses::Analysis).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Findings {
    /// Named counts. A given check always reports the same names.
    #[serde(serialize_with = "as_map")]
    pub counts: Vec<(&'static str, u64)>,
    /// Latency distributions that have at least one sample.
    pub latencies: Vec<Latency>,
    /// The first 20 anomalies of each kind.
    pub anomalies: Vec<Anomaly>,
    /// For a check of transactions, how the consistency models fared.
    #[serde(skip)]
    pub isolation: Option<Isolation>,
}

/// The consistency models that matter about a history of transactions, by name.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Isolation {
    /// Those that were asked for, and are contradicted.
    pub violated: Vec<&'static str>,
    /// The strongest that nothing contradicts.
    pub strongest: Vec<&'static str>,
}

impl Findings {
    /// Returns the count of this name, if the check has one.
    pub fn count(&self, name: &str) -> Option<u64> {
        self.counts.iter().find(|it| it.0 == name).map(|it| it.1)
    }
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
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Anomaly {
    /// The kind of anomaly, which is one of the names in the counts.
    pub kind: &'static str,
    /// The common pattern that it is an instance of, if any.
    pub pattern: Option<Pattern>,
    /// Whether the anomaly is impossible in a correct system.
    pub is_violation: bool,
    /// The key, if the history has keys.
    #[serde(serialize_with = "super::key")]
    pub key: Option<Value>,
    /// A one-sentence description.
    pub text: String,
    /// The operations that show it.
    pub operations: Vec<Witness>,
    /// The dependencies between the operations, if they form a cycle.
    #[serde(skip)]
    pub cycle: Option<Cycle>,
}

impl Anomaly {
    /// Creates an anomaly that is impossible in a correct system.
    pub fn violation(kind: &'static str, text: impl Into<String>) -> Self {
        Anomaly {
            kind,
            pattern: None,
            is_violation: true,
            key: None,
            text: text.into(),
            operations: Vec::new(),
            cycle: None,
        }
    }

    /// Returns one sentence for each step of a cycle, or else the description.
    pub fn reasons(&self) -> Vec<&str> {
        match &self.cycle {
            Some(cycle) => cycle.sentences().collect(),
            None => vec![&self.text],
        }
    }

    /// Returns the steps of a cycle of several transactions, unless some are left out.
    pub fn whole_cycle(&self) -> Option<&[Step]> {
        let Cycle { steps, rest } = self.cycle.as_ref()?;
        (steps.len() > 1 && rest.is_none()).then_some(steps)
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
