//! The operations that contradict each other, as data for reports.

use histories::{Operation, Outcome, Value};
use serde::ser::{SerializeMap, SerializeStruct};
use serde::{Serialize, Serializer};

use crate::{Guarantees, Pattern};

/// Why a history is not linearizable: a few of its operations that contradict each other.
#[derive(Debug, Clone, PartialEq)]
pub struct Counterexample {
    /// The key of the operations, if the history has keys.
    pub key: Option<Value>,
    /// The operations, in order of invocation. By themselves they are not linearizable.
    ///
    /// If there would be more than six, those that merely may have taken effect are not listed, and
    /// the last sentence of `explanation` names them. The contradiction remains whichever of them
    /// took effect. `confirmed` and `minimal` take them into account.
    ///
    /// If more than six remain and they form a sum, as in a counter or a bank, only up to three
    /// reads are listed. The contradiction then needs the others too, and `explanation` counts them.
    pub core: Vec<CoreOperation>,
    /// The index in `core` of the operation that cannot be linearized by the time it returns.
    pub culprit: usize,
    /// Whether the earlier history is omitted. If so, the operations are not linearizable from
    /// any value that had been written by the time they begin.
    pub any_start: bool,
    /// The length, in events on this key, of the prefix that is not linearizable.
    pub prefix_events: u64,
    /// Whether an independent exhaustive search confirmed that `core` is not linearizable. That
    /// search runs only on small cores.
    pub confirmed: bool,
    /// Whether every further weakening of `core` was tried and made it linearizable.
    pub minimal: bool,
    /// The explanation in plain sentences. It names and describes the anomaly if it is a known
    /// pattern. Otherwise it says why no order of the operations fits.
    pub explanation: Vec<String>,
    /// The weaker guarantees that still hold for the key, or `None` if they were not checked.
    pub guarantees: Option<Guarantees>,
}

/// Starts the sentence that counts the other terms of a long sum.
pub(crate) const ABRIDGED: &str = "not listed, but part of the contradiction";

impl Counterexample {
    /// Returns whether the contradiction also needs operations that `explanation` only counts.
    pub fn is_abridged(&self) -> bool {
        self.explanation.iter().any(|it| it.starts_with(ABRIDGED))
    }

    /// Returns the pattern named at the start of the explanation, if any.
    pub fn pattern(&self) -> Option<Pattern> {
        let (name, _) = self.explanation.first()?.split_once(':')?;
        let mut known = Pattern::ALL.into_iter();
        known.find(|pattern| pattern.as_str() == name)
    }
}

impl Serialize for Counterexample {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("Counterexample", 11)?;
        let pattern = self.pattern().map(Pattern::as_str);
        fields.serialize_field("pattern", &pattern)?;
        fields.serialize_field("key", &self.key.as_ref().map(Json))?;
        fields.serialize_field("operations", &self.core)?;
        fields.serialize_field("abridged", &self.is_abridged())?;
        fields.serialize_field("culprit", &self.culprit)?;
        fields.serialize_field("any_start", &self.any_start)?;
        fields.serialize_field("prefix_events", &self.prefix_events)?;
        fields.serialize_field("confirmed", &self.confirmed)?;
        fields.serialize_field("minimal", &self.minimal)?;
        fields.serialize_field("explanation", &self.explanation)?;
        fields.serialize_field("guarantees", &self.guarantees)?;
        fields.end()
    }
}

/// One operation of a counterexample.
#[derive(Debug, Clone, PartialEq)]
pub struct CoreOperation {
    /// The operation as recorded.
    pub operation: Operation,
    /// Whether the contradiction remains even if this operation, which completed, is allowed to
    /// take effect at any later time or never: only its invocation counts.
    pub weakened: bool,
}

impl CoreOperation {
    /// Returns whether the operation completed and the contradiction relies on its completion.
    pub fn is_bounded(&self) -> bool {
        self.operation.outcome == Outcome::Ok && !self.weakened
    }
}

impl Serialize for CoreOperation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let operation = &self.operation;
        let outcome = match operation.outcome {
            Outcome::Ok => "ok",
            Outcome::Fail => "fail",
            Outcome::Info => "info",
        };
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("index", &operation.invoked.index)?;
        map.serialize_entry("end_index", &operation.ended.map(|end| end.index))?;
        map.serialize_entry("process", &operation.process)?;
        map.serialize_entry("f", &*operation.f)?;
        map.serialize_entry("key", &operation.key.as_ref().map(Json))?;
        map.serialize_entry("input", &Json(&operation.input))?;
        map.serialize_entry("output", &Json(&operation.output))?;
        map.serialize_entry("outcome", outcome)?;
        map.serialize_entry("invoked_ns", &operation.invoked.time_ns)?;
        map.serialize_entry("ended_ns", &operation.ended.map(|end| end.time_ns))?;
        map.serialize_entry("node", &operation.node.as_deref())?;
        map.serialize_entry("error", &operation.error.as_deref())?;
        map.serialize_entry("line", &operation.line)?;
        map.serialize_entry("weakened", &self.weakened)?;
        map.end()
    }
}

/// Serializes a value as JSON. Map keys that are not text use their `Display` form.
pub(crate) struct Json<'a>(pub &'a Value);

impl Serialize for Json<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::List(values) => serializer.collect_seq(values.iter().map(Json)),
            Value::Map(entries) => serializer.collect_map(entries.iter().map(|(key, value)| {
                let name = key.as_text().map_or_else(|| key.to_string(), str::to_owned);
                (name, Json(value))
            })),
            scalar => scalar.serialize(serializer),
        }
    }
}
