//! The checksum that identifies a history.

use histories::{Operations, Outcome, Place, Value};

/// An odd multiplier with well-mixed bits: the golden ratio in 64 bits.
const FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;

/// Returns the checksum as 16 hexadecimal digits.
///
/// It covers the fields that affect a verdict: process, name, key, argument, result, outcome,
/// invocation and completion. It ignores nodes, errors and line numbers.
pub(super) fn of(operations: &Operations<'_>) -> String {
    let mut checksum = Checksum(0);
    for number in 0..operations.len() {
        let operation = operations.packed(number);
        checksum.word(operation.process);
        checksum.text(operations.symbol_name(operation.f));
        for packed in [operation.key, operation.input, operation.output] {
            checksum.value(&operations.value_of(packed));
        }
        checksum.word(match operation.outcome {
            Outcome::Ok => 0,
            Outcome::Fail => 1,
            Outcome::Info => 2,
        });
        checksum.point(Some(operation.invoked));
        // The time at which a client gave up does not bound the operation.
        checksum.point(operation.ended.filter(|_| operation.outcome == Outcome::Ok));
    }
    format!("{:016x}", checksum.0)
}

/// A multiplicative hash. After each word, the better-mixed high half is folded into the low half.
struct Checksum(u64);

impl Checksum {
    fn word(&mut self, word: u64) {
        let mixed = (self.0 ^ word).wrapping_add(1).wrapping_mul(FACTOR);
        self.0 = mixed ^ (mixed >> 32);
    }

    fn text(&mut self, text: &str) {
        self.word(text.len() as u64);
        for chunk in text.as_bytes().chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.word(u64::from_le_bytes(word));
        }
    }

    fn point(&mut self, point: Option<Place>) {
        self.word(u64::from(point.is_some()));
        if let Some(point) = point {
            self.word(point.index);
            self.word(point.time_ns);
        }
    }

    /// Hashes a value with type tags and length prefixes, so that its encoding is unambiguous.
    /// Avoids recursion because values may be deeply nested.
    fn value(&mut self, value: &Value) {
        let mut left = vec![value];
        while let Some(value) = left.pop() {
            match value {
                Value::Nil => self.word(1),
                Value::Bool(truth) => self.word(2 + u64::from(*truth)),
                Value::Int(number) => {
                    self.word(4);
                    self.word(number.cast_unsigned());
                }
                Value::Text(text) => {
                    self.word(5);
                    self.text(text);
                }
                Value::List(values) => {
                    self.word(6);
                    self.word(values.len() as u64);
                    left.extend(values.iter().rev());
                }
                Value::Map(entries) => {
                    self.word(7);
                    self.word(entries.len() as u64);
                    left.extend(entries.iter().rev().flat_map(|(key, value)| [value, key]));
                }
            }
        }
    }
}
