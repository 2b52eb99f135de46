//! Values of a history in the JSON of results.

use histories::Value;
use serde::{Serialize, Serializer};

/// Serializes a value as JSON. Map keys that are not text use their `Display` form.
pub(super) struct Json<'a>(pub &'a Value);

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

pub(super) fn key<S: Serializer>(key: &Option<Value>, serializer: S) -> Result<S::Ok, S::Error> {
    key.as_ref().map(Json).serialize(serializer)
}
