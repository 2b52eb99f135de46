//! A client's session with one node, and the values in its messages.

use faults::Name;
use histories::Value;
use serde_json::Value as Json;

use crate::client::{CallError, Client};
use crate::exact::as_verbatim;
use crate::message::Body;
use crate::net::Net;

/// A client bound to one node. It is used until an operation has an unknown outcome.
pub(crate) struct Session {
    pub(crate) client: Client,
    node: Name,
    timeout_ms: u64,
}

impl Session {
    /// Opens a session with a new client.
    pub(crate) fn new(net: &Net, node: Name, timeout_ms: u64) -> Self {
        Session {
            client: Client::new(net),
            node,
            timeout_ms,
        }
    }

    /// Returns the session's node.
    pub(crate) fn node(&self) -> &Name {
        &self.node
    }

    pub(crate) fn call(&mut self, kind: &str, fields: Json) -> Result<Body, CallError> {
        self.client.call(&self.node, kind, fields, self.timeout_ms)
    }

    pub(crate) fn field<T>(
        &self,
        answer: &Body,
        name: &str,
        expected: &str,
        read: impl FnOnce(&Json) -> Option<T>,
    ) -> Result<T, CallError> {
        Client::field(&self.node, answer, name, expected, read)
    }
}

/// Reads a list from a reply. Accepts `null`, which Go writes for a nil slice.
pub(crate) fn list(json: &Json) -> Option<&[Json]> {
    match json {
        Json::Null => Some(&[]),
        _ => json.as_array().map(Vec::as_slice),
    }
}

/// Reads a whole number from a reply.
pub(crate) fn int(json: &Json) -> Option<Value> {
    json.as_i64().map(Value::Int)
}

/// Converts JSON to a history value. Fractions and huge numbers keep their original text.
pub(crate) fn value_of(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Bool(truth) => (*truth).into(),
        Json::Number(number) => match number.as_i64() {
            Some(number) => number.into(),
            None => number.to_string().into(),
        },
        Json::String(text) => text.as_str().into(),
        Json::Array(elements) => Value::List(elements.iter().map(value_of).collect()),
        Json::Object(fields) => {
            if let Some(text) = as_verbatim(fields) {
                return text.into();
            }
            let field = |(name, json): (&String, &Json)| (name.as_str().into(), value_of(json));
            Value::Map(fields.iter().map(field).collect())
        }
    }
}

/// Converts a history value to JSON.
pub(crate) fn json_of(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(truth) => (*truth).into(),
        Value::Int(number) => (*number).into(),
        Value::Text(text) => (&**text).into(),
        Value::List(values) => values.iter().map(json_of).collect(),
        Value::Map(entries) => {
            let entry = |(key, value): &(Value, Value)| {
                let name = key.as_text().map_or_else(|| key.to_string(), str::to_owned);
                (name, json_of(value))
            };
            Json::Object(entries.iter().map(entry).collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_pass_through_json() {
        let json = serde_json::json!({"a": [1, null, true, "x"], "b": {"c": -7}});
        assert_eq!(json_of(&value_of(&json)), json);
        assert_eq!(value_of(&serde_json::json!(1.5)), Value::from("1.5"));
    }
}
