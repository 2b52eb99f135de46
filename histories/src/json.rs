//! JSON values, one line at a time (RFC 8259).
//!
//! Unlike common parsers, this one preserves the text of numbers that do not fit `i64` and the
//! order of object members. A map with non-string keys, which EDN allows, is encoded as
//! `{"$map":[[key,value],…]}`.

pub(crate) mod rows;

use std::borrow::Cow;
use std::fmt;

use serde::de::{self, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::scanner::{Scanner, SyntaxError};
use crate::value::Value;

/// The maximum nesting depth, which prevents stack overflow. It covers every value that the EDN
/// reader accepts, since one EDN level takes at most three JSON levels.
const DEPTH_MAX: usize = 256;

/// The key that marks a map whose keys are not all text.
const MAP: &str = "$map";

/// Parses exactly one JSON value.
pub(crate) fn parse(text: &str) -> Result<Value, SyntaxError> {
    let mut scanner = Scanner::new(text);
    let value = value(&mut scanner, 0)?;
    end(&mut scanner)?;
    Ok(value)
}

pub(crate) fn next_value(scanner: &mut Scanner<'_>) -> Result<Value, SyntaxError> {
    value(scanner, 0)
}

/// Parses an object member's value at the start of `text`. Returns it with its length in bytes.
pub(crate) fn parse_member(text: &str) -> Option<(Value, usize)> {
    let mut scanner = Scanner::new(text);
    let value = value(&mut scanner, 1).ok()?;
    Some((value, scanner.offset()))
}

/// Writes a value, on one line.
pub(crate) fn write(value: &(impl Serialize + ?Sized), out: &mut Vec<u8>) {
    serde_json::to_writer(out, value).expect("every value has a form in JSON");
}

/// Returns the keys, if all are text and the first is not [`MAP`].
fn names(entries: &[(Value, Value)]) -> Option<Vec<&str>> {
    let names: Vec<&str> = entries
        .iter()
        .map(|(key, _)| key.as_text())
        .collect::<Option<_>>()?;
    (names.first() != Some(&MAP)).then_some(names)
}

/// Uses the same JSON representation as history files.
impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Value::Nil => serializer.serialize_unit(),
            Value::Bool(truth) => serializer.serialize_bool(*truth),
            Value::Int(number) => serializer.serialize_i64(*number),
            Value::Text(text) => serializer.serialize_str(text),
            Value::List(values) => serializer.collect_seq(values),
            Value::Map(entries) => match names(entries) {
                Some(names) => {
                    let values = entries.iter().map(|(_, value)| value);
                    serializer.collect_map(names.into_iter().zip(values))
                }
                None => serializer.collect_map([(MAP, entries)]),
            },
        }
    }
}

/// Uses the same JSON representation as history files, but rejects numbers that do not fit `i64`.
/// Only the history readers preserve those.
impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ValueVisitor)
    }
}

impl Value {
    /// Returns its form in JSON.
    #[doc(hidden)]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("every value has a form in JSON")
    }
}

struct ValueVisitor;

impl<'de> Visitor<'de> for ValueVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("null, a boolean, a whole number of 64 bits, a string, a list or an object")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Nil)
    }

    fn visit_bool<E>(self, truth: bool) -> Result<Value, E> {
        Ok(Value::Bool(truth))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
        Ok(Value::Int(number))
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<Value, E> {
        let refused = |_| E::invalid_value(de::Unexpected::Unsigned(number), &self);
        i64::try_from(number).map(Value::Int).map_err(refused)
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Value, A::Error> {
        let mut values = Vec::new();
        while let Some(value) = elements.next_element()? {
            values.push(value);
        }
        Ok(Value::List(values))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Value, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = members.next_entry()? {
            entries.push(entry);
        }
        Ok(map_of(entries))
    }
}

fn value(scanner: &mut Scanner<'_>, depth: usize) -> Result<Value, SyntaxError> {
    if depth > DEPTH_MAX {
        return Err(scanner.error(format!("at most {DEPTH_MAX} levels of nesting")));
    }
    skip_space(scanner);
    match scanner.peek() {
        Some(b'"') => Ok(Value::Text(string(scanner)?.into())),
        Some(b'{') => object(scanner, depth),
        Some(b'[') => list(scanner, depth),
        Some(b'-' | b'0'..=b'9') => number(scanner),
        _ => word(scanner),
    }
}

fn word(scanner: &mut Scanner<'_>) -> Result<Value, SyntaxError> {
    const WORDS: [(&str, Value); 3] = [
        ("null", Value::Nil),
        ("true", Value::Bool(true)),
        ("false", Value::Bool(false)),
    ];
    let from = scanner.offset();
    let word = scanner.take_while(|byte| byte.is_ascii_alphanumeric());
    // Python writes it, as the time of a call that never returned.
    if word == "Infinity" && scanner.is_lenient() {
        return Ok(word.into());
    }
    let end = scanner.peek().is_none();
    for (name, value) in WORDS {
        if word == name {
            return Ok(value);
        }
        if end && name.starts_with(word) {
            return Err(scanner.error("a JSON value"));
        }
    }
    Err(scanner.error_at(from, "a JSON value"))
}

fn number(scanner: &mut Scanner<'_>) -> Result<Value, SyntaxError> {
    let from = scanner.offset();
    scanner.take(b'-');
    let whole = digits(scanner)?;
    if whole.len() > 1 && whole.starts_with('0') {
        return Err(scanner.error_at(from, "a number without a leading zero"));
    }
    if scanner.take(b'.') {
        digits(scanner)?;
    }
    if scanner.take(b'e') || scanner.take(b'E') {
        if !scanner.take(b'-') {
            scanner.take(b'+');
        }
        digits(scanner)?;
    }
    let text = scanner.slice(from, scanner.offset());
    Ok(text.parse().map_or_else(|_| Value::from(text), Value::Int))
}

fn digits<'a>(scanner: &mut Scanner<'a>) -> Result<&'a str, SyntaxError> {
    let digits = scanner.take_while(|byte| byte.is_ascii_digit());
    if digits.is_empty() {
        Err(scanner.error("a digit"))
    } else {
        Ok(digits)
    }
}

fn list(scanner: &mut Scanner<'_>, depth: usize) -> Result<Value, SyntaxError> {
    scanner.take(b'[');
    let mut values = Vec::new();
    skip_space(scanner);
    if scanner.take(b']') {
        return Ok(Value::List(values));
    }
    loop {
        values.push(value(scanner, depth + 1)?);
        skip_space(scanner);
        if scanner.take(b']') {
            return Ok(Value::List(values));
        }
        if !scanner.take(b',') {
            return Err(scanner.error("`,` or `]`"));
        }
        skip_space(scanner);
        if scanner.take_after_comma(b']') {
            return Ok(Value::List(values));
        }
    }
}

fn object(scanner: &mut Scanner<'_>, depth: usize) -> Result<Value, SyntaxError> {
    let mut entries = Vec::new();
    members(scanner, |name, scanner| {
        entries.push((Value::Text(name.into()), value(scanner, depth + 1)?));
        Ok(())
    })?;
    Ok(map_of(entries))
}

/// Converts an object's members to a map, decoding the `$map` form.
fn map_of(entries: Vec<(Value, Value)>) -> Value {
    match entries.as_slice() {
        [(Value::Text(name), Value::List(pairs))] if **name == *MAP => match pairs_of(pairs) {
            Some(pairs) => Value::Map(pairs),
            None => Value::Map(entries),
        },
        _ => Value::Map(entries),
    }
}

fn pairs_of(pairs: &[Value]) -> Option<Vec<(Value, Value)>> {
    let pair = |pair: &Value| match pair.as_list()? {
        [key, value] => Some((key.clone(), value.clone())),
        _ => None,
    };
    pairs.iter().map(pair).collect()
}

/// Parses an object. `member` gets each name, and must parse its value.
fn members(
    scanner: &mut Scanner<'_>,
    mut member: impl FnMut(Cow<'_, str>, &mut Scanner<'_>) -> Result<(), SyntaxError>,
) -> Result<(), SyntaxError> {
    scanner.take(b'{');
    skip_space(scanner);
    if scanner.take(b'}') {
        return Ok(());
    }
    loop {
        skip_space(scanner);
        if scanner.take_after_comma(b'}') {
            return Ok(());
        }
        if scanner.peek() != Some(b'"') {
            return Err(scanner.error("a name in quotes"));
        }
        let name = string(scanner)?;
        skip_space(scanner);
        if !scanner.take(b':') {
            return Err(scanner.error("`:`"));
        }
        skip_space(scanner);
        member(name, scanner)?;
        skip_space(scanner);
        if scanner.take(b'}') {
            return Ok(());
        }
        if !scanner.take(b',') {
            return Err(scanner.error("`,` or `}`"));
        }
    }
}

#[inline(always)]
fn string<'a>(scanner: &mut Scanner<'a>) -> Result<Cow<'a, str>, SyntaxError> {
    let escape = |it: &mut Scanner<'_>| it.take_escape("\"\\/", "an escape that JSON knows");
    scanner.take_string(|byte| byte != b'"' && byte >= 0x20, escape)
}

fn end(scanner: &mut Scanner<'_>) -> Result<(), SyntaxError> {
    skip_space(scanner);
    match scanner.peek() {
        None => Ok(()),
        Some(_) => Err(scanner.error("the end of the line")),
    }
}

/// Skips whitespace, and comments if the scanner is lenient.
#[inline]
pub(crate) fn skip_space(scanner: &mut Scanner<'_>) {
    while matches!(scanner.peek(), Some(..=b' ' | b'#')) {
        scanner.take_while(|byte| matches!(byte, b' ' | b'\t' | b'\r' | b'\n'));
        if !scanner.take_hash_comment() {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn serde_agrees_with_the_history_parser() {
        for text in [
            "null",
            "true",
            "-9223372036854775808",
            r#""a \"b\" \u00e9""#,
            r#"[1,[],{"a":null,"b":[true]}]"#,
            r#"{"$map":[[1,"a"],[[2],"b"]]}"#,
            r#"{"$map":[[1]]}"#,
        ] {
            let expected = parse(text).expect(text);
            let found: Value = serde_json::from_str(text).expect(text);
            assert_eq!(found, expected, "{text}");
            let written = serde_json::to_string(&found).expect(text);
            assert_eq!(parse(&written), Ok(expected), "{text}");
        }
        for odd in ["1.5", "9223372036854775808", "", "[1"] {
            assert!(serde_json::from_str::<Value>(odd).is_err(), "{odd}");
        }
    }
}
