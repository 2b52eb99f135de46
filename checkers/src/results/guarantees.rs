//! The guarantees, and what a check reports about them.

use serde::{Serialize, Serializer};

use crate::groups::grouped;
use crate::words::amount;

/// A per-key guarantee that is weaker than linearizability.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Guarantee {
    /// A single order of all operations respects process order.
    SequentialConsistency,
    /// Each read finds the last write before it, or one that it overlaps.
    RegularRegister,
    /// For any two reads, one includes everything in the other.
    ComparableReads,
    /// No process reads a write older than one it read before.
    MonotonicReads,
    /// No process reads writes older than its own.
    ReadYourWrites,
    /// A process's writes are ordered after the writes it has read.
    WritesFollowReads,
}

impl Guarantee {
    /// Returns the guarantee's name.
    fn as_str(self) -> &'static str {
        match self {
            Guarantee::SequentialConsistency => "sequential consistency",
            Guarantee::RegularRegister => "regular register",
            Guarantee::ComparableReads => "comparable reads",
            Guarantee::MonotonicReads => "monotonic reads",
            Guarantee::ReadYourWrites => "read your writes",
            Guarantee::WritesFollowReads => "writes follow reads",
        }
    }
}

impl Serialize for Guarantee {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

/// Whether a guarantee holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Standing {
    /// The guarantee holds.
    Holds,
    /// The guarantee is violated.
    Broken,
    /// The check was inconclusive. The finding gives the reason.
    Undecided,
}

/// The result for one guarantee.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The guarantee that was checked.
    pub guarantee: Guarantee,
    /// Whether it holds.
    pub standing: Standing,
    /// Why the guarantee is violated or undecided.
    pub reason: Option<String>,
    /// The invocation indexes of the operations that show the violation.
    ///
    /// For session guarantees and the regular register this is the earliest violation, dating reads
    /// by completion and writes by invocation. If each read identifies its write, the guarantee
    /// held until then.
    pub operations: Vec<u64>,
}

/// A read of a value that had certainly been overwritten.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StaleRead {
    /// The index of its invocation.
    pub index: u64,
    /// The process.
    pub process: u64,
    /// What the history calls that process.
    #[serde(skip)]
    pub client: String,
    /// The node that answered.
    pub node: Option<String>,
    /// The number of writes that began after the observed write completed and completed before the
    /// read began. If the read has several possible sources, this is the minimum over them.
    pub writes: u64,
    /// The time in nanoseconds from the first completion of such a write to the read's invocation.
    /// `None` if the history has no timestamps.
    pub behind_ns: Option<u64>,
}

/// The stalest reads.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Staleness {
    /// The read that missed the most writes.
    pub by_writes: StaleRead,
    /// The read whose value had been outdated longest. `None` if the history has no timestamps.
    pub by_time: Option<StaleRead>,
}

/// The weaker guarantees of one key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Guarantees {
    /// The result for each checked guarantee, strongest first.
    pub findings: Vec<Finding>,
    /// The stalest reads, or `None` if no stale read was found.
    pub staleness: Option<Staleness>,
}

impl Guarantees {
    /// Formats the results as one sentence per line.
    pub fn lines(&self) -> Vec<String> {
        let of = |standing| self.findings.iter().filter(move |f| f.standing == standing);
        let holding: Vec<&str> = of(Standing::Holds).map(|f| f.guarantee.as_str()).collect();
        let mut lines = vec![match holding.is_empty() {
            true => "no weaker guarantee is known to hold".to_owned(),
            false => format!("weaker guarantees that still hold: {}", holding.join(", ")),
        }];
        for (word, standing) in [
            ("broken", Standing::Broken),
            ("not decided", Standing::Undecided),
        ] {
            // Guarantees with the same reason share a line.
            for alike in grouped(of(standing).map(|finding| (&finding.reason, finding))) {
                let names: Vec<&str> = alike.iter().map(|f| f.guarantee.as_str()).collect();
                let reason = alike[0].reason.as_deref().unwrap_or("no reason is known");
                lines.push(format!("{word}: {}: {reason}", names.join(", ")));
            }
        }
        if let Some(Staleness { by_writes, by_time }) = &self.staleness {
            lines.push(format!("the stalest read was {}", by_writes.describe()));
            if let Some(read) = by_time.iter().find(|read| read.index != by_writes.index) {
                lines.push(format!("the longest out of date was {}", read.describe()));
            }
        }
        lines
    }
}

impl StaleRead {
    /// Formats `3 writes and 38.2 ms behind (operation 1042 of process 7 on n2)`.
    fn describe(&self) -> String {
        let writes = amount(self.writes, "write");
        let time = self
            .behind_ns
            .map_or_else(String::new, |ns| format!(" and {:.1} ms", ns as f64 / 1e6));
        let node: String = self.node.iter().map(|node| format!(" on {node}")).collect();
        let (index, process) = (self.index, &self.client);
        format!("{writes}{time} behind (operation {index} of process {process}{node})")
    }
}
