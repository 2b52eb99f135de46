//! Normalises different representations of a number, such as `17`, `17.0` and `"17"`.
//!
//! Values are compared by representation, so these are three distinct values. Some systems return a
//! number in a different form from the one that was written.

use std::collections::{HashMap, HashSet};

use crate::event::{EventType, Process};
use crate::events::Packed;
use crate::history::History;
use crate::operations::CAS;
use crate::value::Value;

/// Longer decimals are left unchanged, because two of them could round to the same `f64`.
const DIGITS_MAX: usize = 15;

impl History {
    /// Rewrites numbers and numeric strings in all keys and values to a canonical form.
    pub fn unify_numbers(&mut self) {
        let events = &mut self.events;
        let mut unified: HashMap<Packed, Packed> = HashMap::new();
        let columns = events.values.iter().chain(&events.keys);
        let packed: HashSet<Packed> = columns.copied().collect();
        for packed in packed {
            let value = events.table.value_of(packed);
            let same = events.table.pack(&unify(&value));
            unified.insert(packed, same);
        }
        for packed in events.values.iter_mut().chain(&mut events.keys) {
            *packed = unified.get(packed).copied().unwrap_or(*packed);
        }
    }

    /// Returns whether [`History::unify_numbers`] changes the digits of a client's value, as it
    /// does for `"007"` and `1.50` but not for `"7"`.
    pub fn has_unusual_numbers(&self) -> bool {
        let events = &self.events;
        let is_unusual = |text: &str| {
            number(text).is_some_and(|plain| plain.to_string().trim_matches('"') != text)
        };
        let mut clients = (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
        self.has_numeric_text()
            && clients.any(|at| {
                let mut found = false;
                each_scalar(&events.value_of(events.values[at]), &mut |value| {
                    found |= value.as_text().is_some_and(is_unusual);
                });
                found
            })
    }

    /// Finds an integer written as a string or decimal. Returns it with its canonical form.
    pub fn odd_number(&self) -> Option<(Value, Value)> {
        let events = self.has_numeric_text().then_some(&self.events)?;
        let clients = (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
        let mut found = None;
        for at in clients {
            each_scalar(&events.value_of(events.values[at]), &mut |value| {
                let plain = unify(value);
                if found.is_none() && plain != *value && plain.as_int().is_some() {
                    found = Some((value.clone(), plain));
                }
            });
            if found.is_some() {
                break;
            }
        }
        found
    }

    /// Finds a number that was read in a form that no client wrote, but was written in another.
    /// Returns the form read and the form written.
    pub fn other_form(&self) -> Option<(Value, Value)> {
        let events = self.has_numeric_text().then_some(&self.events)?;
        let clients = (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
        let mut keys = vec![Packed::NIL; events.processes.len()];
        let (mut written, mut found) = (HashSet::new(), HashSet::new());
        for at in clients {
            let mut value = events.values[at];
            // The expected value of a compare-and-set is not written.
            if events.kinds[at] == EventType::Invoke && events.symbol_name(events.fs[at]) == CAS {
                value = events.list(value).and_then(|it| it.last()).unwrap_or(value);
            }
            // A completion may omit its key.
            let slot = events.slots[at] as usize;
            match events.kinds[at] {
                EventType::Invoke => {
                    keys[slot] = events.key(at);
                    written.insert((keys[slot], value))
                }
                EventType::Ok => found.insert((keys[slot], value)),
                EventType::Fail | EventType::Info => false,
            };
        }
        let mut forms: HashMap<(Packed, Value), Value> = HashMap::new();
        let mut scalars = HashSet::new();
        for (key, packed) in written {
            each_scalar(&events.value_of(packed), &mut |value| {
                scalars.insert((key, value.clone()));
                forms
                    .entry((key, unify(value)))
                    .or_insert_with(|| value.clone());
            });
        }
        let mut pairs = Vec::new();
        for (key, packed) in found {
            each_scalar(&events.value_of(packed), &mut |value| {
                if !scalars.contains(&(key, value.clone()))
                    && let Some(form) = forms.get(&(key, unify(value)))
                {
                    pairs.push((value.clone(), form.clone()));
                }
            });
        }
        // Take the minimum for a deterministic result.
        pairs.into_iter().min()
    }

    /// Every form of a number but the plain integer is stored as text. Asking this first spares
    /// most histories a pass over all their values.
    fn has_numeric_text(&self) -> bool {
        let mut texts = self.events.table.texts();
        texts.any(|text| number(text).is_some())
    }
}

impl Value {
    /// Returns the value with its numbers as [`History::unify_numbers`] writes them.
    pub fn with_unified_numbers(&self) -> Value {
        unify(self)
    }
}

/// Calls `each` on every integer and string in `value`, recursively.
fn each_scalar(value: &Value, each: &mut impl FnMut(&Value)) {
    match value {
        Value::List(values) => values.iter().for_each(|value| each_scalar(value, each)),
        Value::Map(entries) => {
            for (key, value) in entries {
                each_scalar(key, each);
                each_scalar(value, each);
            }
        }
        Value::Nil | Value::Bool(_) => {}
        Value::Int(_) | Value::Text(_) => each(value),
    }
}

/// Returns `value` with every number in canonical form.
fn unify(value: &Value) -> Value {
    match value {
        Value::Text(text) => number(text).unwrap_or_else(|| value.clone()),
        Value::List(values) => Value::List(values.iter().map(unify).collect()),
        Value::Map(entries) => {
            let entries = entries.iter();
            Value::Map(
                entries
                    .map(|(key, value)| (unify(key), unify(value)))
                    .collect(),
            )
        }
        Value::Nil | Value::Bool(_) | Value::Int(_) => value.clone(),
    }
}

/// Parses a number into its canonical form: `Int` if it is an integer, and text otherwise.
fn number(text: &str) -> Option<Value> {
    let text = text.trim_ascii();
    let digits = text.strip_suffix(['M', 'N']).unwrap_or(text);
    // Reject `inf` and `nan`, which the `f64` parser accepts.
    digits.bytes().next_back().filter(u8::is_ascii_digit)?;
    let zeros = digits.split_once('.');
    let zeros = zeros.filter(|(_, fraction)| fraction.bytes().all(|digit| digit == b'0'));
    if let Ok(whole) = zeros.map_or(digits, |(whole, _)| whole).parse() {
        return Some(Value::Int(whole));
    }
    let number: f64 = digits.parse().ok()?;
    let plain = number.to_string();
    let count = |text: &str| text.bytes().filter(u8::is_ascii_digit).count();
    if count(digits) > DIGITS_MAX || count(&plain) > DIGITS_MAX {
        return None;
    }
    Some(
        plain
            .parse()
            .map_or_else(|_| Value::from(&*plain), Value::Int),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_in_other_forms() {
        let rows = [
            ("17.0", "17"),
            ("17", "17"),
            ("+17", "17"),
            ("1.7e1", "17"),
            ("17N", "17"),
            ("1.50", "\"1.5\""),
            ("1.5M", "\"1.5\""),
            ("-0.0", "0"),
            ("12345678901234567.0", "12345678901234567"),
        ];
        for (text, expected) in rows {
            let found = number(text).map(|value| value.to_string());
            assert_eq!(found.as_deref(), Some(expected), "{text}");
        }
        for text in [
            "",
            "x",
            "nan",
            "inf",
            "1x",
            "N",
            "n1",
            "1 2",
            "12345678901234567.5",
            "1e99",
        ] {
            assert_eq!(number(text), None, "{text}");
        }
    }
}
