//! Converts between a [`Value`] and any serde type, for notes and the evidence of faults.

use serde::de::value::{Error, MapAccessDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, IntoDeserializer, Visitor};
use serde::{Deserializer, Serialize, forward_to_deserialize_any};

use crate::json;
use crate::value::Value;

/// Returns `fact` as a history would read it from JSON. Fields keep their order. A fraction, an
/// integer beyond `i64` and the key of a map become text.
///
/// What JSON cannot express, such as a map with lists as keys, gives the reason as text, so that a
/// note never ends a run.
pub fn to_value(fact: &(impl Serialize + ?Sized)) -> Value {
    parse(serde_json::to_string(fact))
}

fn parse(written: serde_json::Result<String>) -> Value {
    match written {
        Ok(text) => json::parse(&text).unwrap_or_else(|_| text.into()),
        Err(error) => error.to_string().into(),
    }
}

/// Undoes [`to_value`]. Returns `None` if `value` has another shape.
///
/// A number that became text is read back only where serde knows the type beforehand: not inside
/// a flattened field or a tagged or untagged enum.
pub fn from_value<T: DeserializeOwned>(value: &Value) -> Option<T> {
    T::deserialize(Reader(value)).ok()
}

/// For `deserialize_with`: reads a field on its own, so that a malformed one hides no other.
pub fn or_default<'de, D: serde::Deserializer<'de>, T: serde::de::DeserializeOwned + Default>(
    field: D,
) -> Result<T, D::Error> {
    let value: Value = serde::Deserialize::deserialize(field)?;
    Ok(from_value(&value).unwrap_or_default())
}

#[derive(Clone, Copy)]
struct Reader<'a>(&'a Value);

impl<'de> IntoDeserializer<'de> for Reader<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

fn readers(entries: &[(Value, Value)]) -> impl Iterator<Item = (Reader<'_>, Reader<'_>)> {
    entries.iter().map(|it| (Reader(&it.0), Reader(&it.1)))
}

/// Reads a number, which may be stored as text.
macro_rules! numbers {
    ($visit:ident: $($method:ident)+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            match self.0.as_text().and_then(|text| text.parse().ok()) {
                Some(number) => visitor.$visit(number),
                None => self.deserialize_any(visitor),
            }
        }
    )+};
}

impl<'de> Deserializer<'de> for Reader<'de> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Value::Nil => visitor.visit_unit(),
            Value::Bool(truth) => visitor.visit_bool(*truth),
            Value::Int(number) => visitor.visit_i64(*number),
            Value::Text(text) => visitor.visit_str(text),
            Value::List(values) => {
                SeqDeserializer::new(values.iter().map(Reader)).deserialize_any(visitor)
            }
            Value::Map(entries) => visitor.visit_map(MapDeserializer::new(readers(entries))),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.0 {
            Value::Nil => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.0 {
            Value::Text(name) => visitor.visit_enum((&**name).into_deserializer()),
            Value::Map(entries) if entries.len() == 1 => {
                let variant = MapDeserializer::new(readers(entries));
                visitor.visit_enum(MapAccessDeserializer::new(variant))
            }
            _ => self.deserialize_any(visitor),
        }
    }

    numbers!(visit_i64: deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64);
    numbers!(visit_u64: deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64);
    numbers!(visit_f64: deserialize_f32 deserialize_f64);

    forward_to_deserialize_any! {
        bool i128 u128 char str string bytes byte_buf unit unit_struct seq tuple tuple_struct map
        struct identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Deserialize;

    use super::*;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    enum Loss {
        Everything,
        Rename { from: String, to: String },
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Note {
        took_ms: u64,
        seed: u64,
        share: f64,
        leader: Option<String>,
        losses: Vec<Loss>,
        terms: BTreeMap<u32, i64>,
        other: Value,
    }

    #[test]
    fn a_fact_keeps_its_order_and_comes_back() {
        let (from, to) = ("a".into(), "17".into());
        let note = Note {
            took_ms: 5,
            seed: u64::MAX,
            share: 0.25,
            leader: None,
            losses: vec![Loss::Everything, Loss::Rename { from, to }],
            terms: [(2, -1)].into(),
            other: Value::Map(vec![(1.into(), true.into())]),
        };
        let value = to_value(&note);
        assert_eq!(
            value.to_string(),
            r#"{"took_ms" 5, "seed" 18446744073709551615, "share" "0.25", "leader" nil, "#
                .to_owned()
                + r#""losses" ["everything" {"rename" {"from" "a", "to" "17"}}], "#
                + r#""terms" {"2" -1}, "other" {1 true}}"#
        );
        assert_eq!(from_value(&value), Some(note));
    }

    #[test]
    fn fields_may_come_and_go_but_not_change_their_type() {
        #[derive(Debug, PartialEq, Deserialize)]
        struct Recovery {
            took_ms: u32,
            node: Option<String>,
        }
        let read = |text| from_value::<Recovery>(&json::parse(text).expect(text));
        let (took_ms, node) = (5, None);
        assert_eq!(
            read(r#"{"newer":[1,{"a":2}],"took_ms":5}"#),
            Some(Recovery { took_ms, node })
        );
        for other in [r#"{"took_ms":-5}"#, r#"{"took_ms":"soon"}"#, "{}", "null"] {
            assert_eq!(read(other), None, "{other}");
        }
    }

    #[test]
    fn what_json_cannot_express_gives_the_reason() {
        let value = to_value(&BTreeMap::from([((1, 2), 3)]));
        assert_eq!(value, "key must be a string".into());
    }
}
