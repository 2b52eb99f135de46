//! What the checks read of the notes that a run leaves in its history.

use std::collections::BTreeMap;

use histories::Value;
use serde::Deserialize;
use serde::de::DeserializeOwned;

/// Reads a note. Returns `None` if it has another shape.
pub(super) fn read<T: DeserializeOwned>(value: &Value) -> Option<T> {
    // Serde would fill a struct from a list too.
    matches!(value, Value::Map(_)).then(|| histories::from_value(value))?
}

/// How long the cluster took to serve again.
#[derive(Deserialize)]
pub(super) struct Recovery {
    pub limit_ms: i64,
    /// `None` if it did not within the limit. The field itself must be there.
    #[serde(deserialize_with = "Option::deserialize")]
    pub took_ms: Option<i64>,
}

/// The state of the nodes after the last update.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Rest {
    /// How many keys are read.
    pub keys: u64,
    pub nodes: Vec<String>,
    /// Maps nodes to their digests, in the order in which they are reported.
    pub digests: Value,
    /// Maps the nodes without a digest to the reason.
    pub unasked: Value,
    pub positions: BTreeMap<String, i64>,
    /// The nodes whose state still changed when the wait ended.
    pub advancing: Vec<String>,
    /// The time between the last change and the digests.
    pub quiet_ms: u64,
}

/// Why a fault failed.
#[derive(Deserialize)]
pub(super) struct Failure {
    pub errors: Vec<String>,
}

/// What any fault may say about one node.
#[derive(Default, Deserialize)]
pub(super) struct Evidence {
    /// Present if the fault had no chance to act.
    pub idle: Option<Value>,
    pub error: Option<String>,
}
