//! The data types of workloads, and their encoding for systems that store only strings.

use std::str::FromStr;

use histories::Value;

/// The data type of a workload's keys. Workloads share operation names such as `read`, so a client
/// that supports several must know which one is running.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Data {
    /// An integer: `read`, `write`, `cas`.
    #[default]
    Register,
    /// A string: `get`, `put`, `append`, `cas`, `delete`.
    Kv,
    /// A set: `add`, `read`.
    Set,
    /// A list: `append`, `read`.
    List,
    /// A queue: `enqueue`, `dequeue`.
    Queue,
    /// A number: `add`, `read`.
    Counter,
    /// A lock: `acquire`, `release`.
    Lock,
    /// A lock whose holder receives a fencing token.
    FencedLock,
    /// Accounts: `transfer`, `read`.
    Bank,
    /// A value and all its changes: `put`, `watch`.
    Watch,
    /// Lists under several keys: `txn`.
    Lists,
    /// Numbers under several keys: `txn`.
    Registers,
}

/// The workload name of each data type.
const NAMES: [(Data, &str); 12] = [
    (Data::Register, "register"),
    (Data::Kv, "kv"),
    (Data::Set, "set"),
    (Data::List, "append"),
    (Data::Queue, "queue"),
    (Data::Counter, "counter"),
    (Data::Lock, "lock"),
    (Data::FencedLock, "fenced-lock"),
    (Data::Bank, "bank"),
    (Data::Watch, "watch"),
    (Data::Lists, "list-append"),
    (Data::Registers, "rw-register"),
];

impl Data {
    /// The name of the workload.
    pub fn workload(self) -> &'static str {
        let named = NAMES.iter().find(|(data, _)| *data == self);
        named.map_or("register", |(_, name)| name)
    }
}

/// A workload that this client does not serve.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("no built-in client serves the workload {workload:?}")]
pub struct UnservedWorkload {
    /// Its name.
    pub workload: String,
}

impl FromStr for Data {
    type Err = UnservedWorkload;

    fn from_str(workload: &str) -> Result<Self, UnservedWorkload> {
        let found = NAMES.iter().find(|(_, name)| *name == workload);
        found
            .map(|(data, _)| *data)
            .ok_or_else(|| UnservedWorkload {
                workload: workload.to_owned(),
            })
    }
}

/// Formats an integer or a string as plain text.
pub(crate) fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Int(number) => Some(number.to_string()),
        Value::Text(text) => Some((**text).to_owned()),
        _ => None,
    }
}

/// Parses an integer in canonical form. Rejects "07", which no client writes.
pub(crate) fn number_in(text: &str) -> Option<Value> {
    let number = text.parse::<i64>().ok()?;
    (number.to_string() == text).then_some(Value::Int(number))
}

/// Encodes a set or list element as JSON, so that `5` and `"5"` stay distinct.
pub(crate) fn element_text(value: &Value) -> Option<String> {
    match value {
        Value::Int(_) | Value::Text(_) => serde_json::to_string(value).ok(),
        _ => None,
    }
}

/// Decodes an element from JSON.
pub(crate) fn element_in(text: &str) -> Option<Value> {
    match serde_json::from_str(text).ok()? {
        serde_json::Value::Number(_) => number_in(text),
        serde_json::Value::String(text) => Some(text.into()),
        _ => None,
    }
}

/// Decodes elements. A corrupt one is kept as text, so that the checker reports it.
pub(crate) fn elements_in(texts: impl IntoIterator<Item = impl AsRef<str>>) -> Value {
    let element = |text: &str| element_in(text).unwrap_or_else(|| text.into());
    Value::List(
        texts
            .into_iter()
            .map(|text| element(text.as_ref()))
            .collect(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_workload_is_known_by_its_name() {
        for (data, name) in NAMES {
            assert_eq!((name.parse(), data.workload()), (Ok(data), name));
        }
        let error = "sat"
            .parse::<Data>()
            .expect_err("an unknown name")
            .to_string();
        assert_eq!(error, "no built-in client serves the workload \"sat\"");
    }

    #[test]
    fn elements_round_trip() {
        for value in [
            Value::Int(5),
            Value::Int(i64::MIN),
            "5".into(),
            "".into(),
            "a \"b\"\n,".into(),
        ] {
            let text = element_text(&value).expect("it can be written");
            assert_eq!(element_in(&text), Some(value));
        }
        for odd in [
            "",
            "05",
            "5.0",
            "[5]",
            "null",
            "true",
            "5 6",
            "18446744073709551615",
        ] {
            assert_eq!(element_in(odd), None, "{odd}");
        }
        assert_eq!(element_text(&Value::Nil), None);
        for odd in ["", "+5", "05", " 5", "5.0", "x"] {
            assert_eq!(number_in(odd), None, "{odd}");
        }
    }
}
