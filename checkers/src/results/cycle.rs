//! Cycles of dependencies between transactions.

use histories::Value;
use serde::Serialize;

/// A dependency cycle between transactions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Cycle {
    /// The steps, or the first few of a long cycle. Each begins at one of the anomaly's operations.
    pub steps: Vec<Step>,
    /// A sentence that counts the steps that are left out, if any are.
    pub rest: Option<String>,
}

impl Cycle {
    pub(crate) fn sentences(&self) -> impl Iterator<Item = &str> {
        let steps = self.steps.iter().map(|step| step.text.as_str());
        steps.chain(self.rest.as_deref())
    }
}

/// One edge of a cycle. It names transactions by the indexes of their invocations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Step {
    /// The transaction that comes first.
    pub from: u64,
    /// The transaction that comes after it.
    pub to: u64,
    /// Why it does.
    pub kind: EdgeKind,
    /// The key that shows it, unless the order is one of time.
    #[serde(serialize_with = "super::key")]
    pub key: Option<Value>,
    /// Whether the last read of the key lacks the write of `to` as well.
    pub is_lost: bool,
    /// Whether `from` missed the write of `to` and wrote the same register, which loses an update.
    pub overwrites: bool,
    /// The step in a sentence.
    pub text: String,
}

/// Why one transaction precedes another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum EdgeKind {
    /// The second overwrote the first's value.
    Ww,
    /// The second read the first's value.
    Wr,
    /// The second overwrote a value that the first read.
    Rw,
    /// The second came later in the same process.
    Process,
    /// The first completed before the second began.
    Realtime,
    /// The first read the second's value, so that value is newer than the writes that the first
    /// must have seen.
    Found,
}
