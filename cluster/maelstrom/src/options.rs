//! The Maelstrom-specific part of a run's plan.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use workloads::TransactionOptions;

use crate::latency::Latency;
use crate::topology::Topology;

/// Options for a run that uses Maelstrom's protocol.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MaelstromOptions {
    /// The arguments of the nodes' program.
    pub args: Vec<String>,
    /// The loss rate between nodes and services, in parts per million.
    pub loss_ppm: u32,
    /// The topology that `broadcast` sends to the nodes.
    pub topology: Topology,
    /// The names of the consistency models that transactions must satisfy.
    pub consistency_models: Vec<String>,
    /// The fraction of operations that must be acknowledged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub availability: Option<Availability>,
    /// The maximum number of operations in a transaction.
    pub max_txn_length: u64,
    /// Transactional workloads retire a key after this many writes.
    pub max_writes_per_key: u64,
    /// The time for nodes to converge between healing and the final reads, in milliseconds.
    pub settle_ms: u64,
    /// The timeout for a node's reply to `init`, in milliseconds.
    pub init_limit_ms: u64,
    /// The directions that generated partitions cut.
    pub partitions: Partitions,
    /// Whether to print the nodes' standard error.
    pub log_stderr: bool,
    /// Whether to print sent messages.
    pub log_net_send: bool,
    /// Whether to print received messages.
    pub log_net_recv: bool,
    /// How long messages between nodes and services take.
    pub latency: Latency,
}

impl Default for MaelstromOptions {
    fn default() -> Self {
        MaelstromOptions {
            args: Vec::new(),
            loss_ppm: 0,
            topology: Topology::default(),
            consistency_models: Vec::new(),
            availability: None,
            max_txn_length: 4,
            max_writes_per_key: 16,
            settle_ms: 10_000,
            init_limit_ms: 10_000,
            partitions: Partitions::default(),
            log_stderr: false,
            log_net_send: false,
            log_net_recv: false,
            latency: Latency::default(),
        }
    }
}

impl MaelstromOptions {
    /// Returns the options for the transaction generator.
    pub fn transactions(&self) -> TransactionOptions {
        TransactionOptions {
            steps_max: self.max_txn_length.max(1),
            ..TransactionOptions::default()
        }
    }
}

/// The directions that generated partitions cut.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Partitions {
    /// Cuts both directions continuously, between nodes only.
    #[default]
    BothWays,
    /// Cuts one direction, alternating between traffic to and from the isolated nodes.
    OneWay,
    /// Alternates between two-way and one-way cuts.
    Mixed,
}

/// The share of operations that must be acknowledged. Written as `total` or as a fraction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Availability {
    /// The share in parts per million.
    pub ppm: u32,
}

/// The error for an invalid availability string.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not an availability, expected `total` or a fraction such as 0.9")]
pub struct NoAvailability(pub String);

impl FromStr for Availability {
    type Err = NoAvailability;

    fn from_str(text: &str) -> Result<Self, NoAvailability> {
        if text == "total" {
            return Ok(Availability { ppm: 1_000_000 });
        }
        let ppm = fraction_ppm(text).ok_or_else(|| NoAvailability(text.to_owned()))?;
        Ok(Availability { ppm })
    }
}

impl TryFrom<String> for Availability {
    type Error = NoAvailability;

    fn try_from(text: String) -> Result<Self, NoAvailability> {
        text.parse()
    }
}

impl From<Availability> for String {
    fn from(availability: Availability) -> String {
        availability.to_string()
    }
}

impl fmt::Display for Availability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ppm {
            0 => f.write_str("0"),
            1_000_000 => f.write_str("total"),
            ppm => f.write_str(format!("0.{ppm:06}").trim_end_matches('0')),
        }
    }
}

/// Parses a fraction from 0 to 1 into parts per million. Returns `None` for any other input.
pub fn fraction_ppm(text: &str) -> Option<u32> {
    let fraction: f64 = text.parse().ok()?;
    (0.0..=1.0)
        .contains(&fraction)
        .then_some((fraction * 1e6).round() as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn availability_round_trips() {
        for text in ["total", "0.9", "0.000001", "0.5"] {
            let availability: Availability = text.parse().expect(text);
            assert_eq!(availability.to_string(), text);
        }
        for wrong in ["", "all", "1.5", "-0.1", "NaN", "90%"] {
            assert!(wrong.parse::<Availability>().is_err(), "{wrong}");
        }
    }
}
