//! JSON that round-trips numbers digit for digit.
//!
//! `serde_json` rounds large integers and long fractions to `f64`. Its arbitrary-precision feature
//! would affect every crate in the build. Such numbers are instead kept as text, in an object with
//! one reserved key.

use std::collections::BTreeMap;
use std::fmt;

use serde::ser::{Error, Serialize, Serializer};
use serde_json::value::RawValue;
use serde_json::{Map, Value as Json};

const VERBATIM: &str = "$whitewater::verbatim";
/// Values nested deeper than this are kept as text.
const DEPTH_MAX: usize = 64;

pub(crate) fn read(raw: &RawValue) -> Json {
    read_within(raw.get(), DEPTH_MAX)
}

fn read_within(text: &str, depth: usize) -> Json {
    let inner = |raw: &RawValue| read_within(raw.get(), depth - 1);
    let read = match text.as_bytes().first() {
        _ if depth == 0 => None,
        Some(b'[') => serde_json::from_str(text)
            .ok()
            .map(|list: Vec<&RawValue>| list.into_iter().map(inner).collect()),
        Some(b'{') => serde_json::from_str(text)
            .ok()
            .map(|fields: BTreeMap<String, &RawValue>| {
                fields
                    .into_iter()
                    .map(|(name, raw)| (name, inner(raw)))
                    .collect()
            }),
        _ => serde_json::from_str(text).ok().filter(|json: &Json| {
            !json.is_f64() || serde_json::to_string(json).is_ok_and(|again| again == text)
        }),
    };
    read.unwrap_or_else(|| Json::Object(verbatim(text)))
}

/// Wraps raw JSON text in a placeholder object.
pub(crate) fn verbatim(text: &str) -> Map<String, Json> {
    Map::from_iter([(VERBATIM.to_owned(), text.into())])
}

/// Returns the raw JSON text, if `fields` is a placeholder object.
pub(crate) fn as_verbatim(fields: &Map<String, Json>) -> Option<&str> {
    fields.get(VERBATIM)?.as_str()
}

/// Serializes a value, replacing placeholders with their original text.
pub(crate) struct Exact<'a, T>(pub &'a T);

impl Serialize for Exact<'_, Json> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Json::Array(list) => serializer.collect_seq(list.iter().map(Exact)),
            Json::Object(fields) => Exact(fields).serialize(serializer),
            scalar => scalar.serialize(serializer),
        }
    }
}

impl Serialize for Exact<'_, Map<String, Json>> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match as_verbatim(self.0) {
            Some(text) => serde_json::from_str::<&RawValue>(text)
                .map_err(Error::custom)?
                .serialize(serializer),
            None => serializer.collect_map(self.0.iter().map(|(name, json)| (name, Exact(json)))),
        }
    }
}

impl<T> fmt::Display for Exact<'_, T>
where
    Self: Serialize,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&serde_json::to_string(self).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_round_trip_exactly() {
        let deep = format!("{}1.10{}", "[".repeat(5_000), "]".repeat(5_000));
        for text in [
            "340282366920938463463374607431768211455",
            "-9223372036854775809",
            "[0.1000000000000000055511151231257827,1766630000.1234567,1.0,1E5,1e999,-0,2.5]",
            r#"{"a":{"b":[18446744073709551616,"\ud800",null,true]}}"#,
            &deep,
        ] {
            assert_eq!(Exact(&read_within(text, DEPTH_MAX)).to_string(), text);
        }
    }

    #[test]
    fn equality_compares_all_digits_and_ignores_whitespace() {
        let read = |text| read_within(text, DEPTH_MAX);
        assert_ne!(read("18446744073709551616"), read("18446744073709551617"));
        assert_eq!(
            read(r#"{"a": [1, 1.50], "b": 2}"#),
            read(r#"{"b":2,"a":[1,1.50]}"#)
        );
    }
}
