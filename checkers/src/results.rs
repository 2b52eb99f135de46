//! What checks return. Facts are fields, and no sentence is read again once it is made.

mod counterexample;
mod cycle;
mod findings;
mod guarantees;
mod lanes;
mod verdict;

use histories::Value;
use serde::{Serialize, Serializer};

pub use self::cycle::{Cycle, EdgeKind, Step};
pub use self::findings::{Anomaly, Findings, Isolation, Latency, Witness};
pub use self::guarantees::{Finding, Guarantee, Guarantees, StaleRead, Staleness, Standing};
pub use self::verdict::{Concern, Report};
pub use counterexample::Pattern;
pub use counterexample::{CoreOperation, Counterexample};
pub use lanes::lanes;
pub use verdict::{Check, Verdict};

#[cfg(test)]
pub(crate) mod tests;

/// Serializes a value as JSON. Map keys that are not text use their `Display` form.
struct Json<'a>(pub &'a Value);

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

fn key<S: Serializer>(key: &Option<Value>, serializer: S) -> Result<S::Ok, S::Error> {
    key.as_ref().map(Json).serialize(serializer)
}
