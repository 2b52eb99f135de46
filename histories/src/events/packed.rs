//! Values in eight bytes each.

use crate::value::Value;

/// A value packed into eight bytes. Nil, booleans, 63-bit integers and pairs of 30-bit integers are
/// stored inline. Any other value is an index into its history's value table.
///
/// Within one history, two packed values are equal if and only if the values are. Their order is
/// total but arbitrary. Inline values (`Packed::is_inline`) are the same in every history.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Packed(u64);

/// If the lowest bit is 0, the other bits hold an integer. Otherwise the three lowest bits are one
/// of these tags.
const CONSTANT: u64 = 0b001;
const PAIR: u64 = 0b101;
const IN_TABLE: u64 = 0b111;
const TAG_BITS: u32 = 3;

/// The width of each integer in a pair.
const HALF_BITS: u32 = 30;

impl Default for Packed {
    fn default() -> Self {
        Packed::NIL
    }
}

impl Packed {
    /// Nil, which also means "no key".
    pub const NIL: Packed = Packed(CONSTANT);
    /// `false`.
    pub(crate) const FALSE: Packed = Packed(CONSTANT | 1 << TAG_BITS);
    /// `true`.
    pub const TRUE: Packed = Packed(CONSTANT | 2 << TAG_BITS);

    /// Packs a boolean.
    #[inline]
    pub(crate) fn from_bool(truth: bool) -> Self {
        if truth { Self::TRUE } else { Self::FALSE }
    }

    /// Packs an integer, if it fits 63 bits.
    #[inline]
    pub fn from_int(number: i64) -> Option<Self> {
        let shifted = number << 1;
        (shifted >> 1 == number).then_some(Packed(shifted as u64))
    }

    #[inline]
    pub(crate) fn from_u32(number: u32) -> Self {
        Packed(u64::from(number) << 1)
    }

    /// Packs a list of two integers, if each fits 30 bits.
    #[inline]
    pub(crate) fn from_pair(first: i64, second: i64) -> Option<Self> {
        let half = |number: i64| {
            let shifted = number << (64 - HALF_BITS);
            let fits = shifted >> (64 - HALF_BITS) == number;
            fits.then_some(shifted as u64 >> (64 - HALF_BITS))
        };
        let bits = half(first)? | half(second)? << HALF_BITS;
        Some(Packed(PAIR | bits << TAG_BITS))
    }

    /// Returns true if the value is nil.
    #[inline]
    pub fn is_nil(self) -> bool {
        self == Self::NIL
    }

    /// Returns the boolean, if the value is one.
    #[inline]
    pub fn as_bool(self) -> Option<bool> {
        match self {
            Self::TRUE => Some(true),
            Self::FALSE => Some(false),
            _ => None,
        }
    }

    /// Returns the integer, if the value is one that fits 63 bits. Wider ones are in the table.
    #[inline]
    pub fn as_int(self) -> Option<i64> {
        (self.0 & 1 == 0).then_some(self.0 as i64 >> 1)
    }

    /// Returns both elements, if the value is a list of two 30-bit integers.
    #[inline]
    pub fn as_pair(self) -> Option<(i64, i64)> {
        let half = |bits: u64| ((bits << (64 - HALF_BITS)) as i64) >> (64 - HALF_BITS);
        (self.0 & IN_TABLE == PAIR).then(|| {
            let bits = self.0 >> TAG_BITS;
            (half(bits), half(bits >> HALF_BITS))
        })
    }

    /// Returns true if the value is stored inline, and so is the same in every history.
    #[inline]
    fn is_inline(self) -> bool {
        self.0 & IN_TABLE != IN_TABLE
    }

    /// Returns the index into the history's value table, or `None` for an inline value.
    #[inline]
    pub(crate) fn table_number(self) -> Option<usize> {
        (!self.is_inline()).then_some((self.0 >> TAG_BITS) as usize)
    }

    /// Returns the raw bits, for use as a lookup key.
    #[inline]
    pub(crate) fn to_bits(self) -> u64 {
        self.0
    }

    /// Inverts [`Packed::to_bits`]. Returns `None` unless the bits are a valid inline value.
    #[inline]
    pub(crate) fn from_inline_bits(bits: u64) -> Option<Self> {
        let packed = Packed(bits);
        let canonical = match bits & IN_TABLE {
            CONSTANT => (bits >> TAG_BITS) <= 2,
            PAIR => bits >> (TAG_BITS + 2 * HALF_BITS) == 0,
            IN_TABLE => false,
            _ => bits & 1 == 0,
        };
        canonical.then_some(packed)
    }

    /// Returns the table index, if `bits` is tagged as a table reference.
    #[inline]
    pub(crate) fn table_number_of_bits(bits: u64) -> Option<u64> {
        (bits & IN_TABLE == IN_TABLE).then_some(bits >> TAG_BITS)
    }

    /// Unpacks an inline value.
    pub(crate) fn inline_value(self) -> Option<Value> {
        if let Some(number) = self.as_int() {
            return Some(Value::Int(number));
        }
        if let Some((first, second)) = self.as_pair() {
            return Some(Value::List(vec![Value::Int(first), Value::Int(second)]));
        }
        if self.is_nil() {
            return Some(Value::Nil);
        }
        self.as_bool().map(Value::Bool)
    }

    #[inline]
    pub(crate) fn in_table(number: u32) -> Self {
        Packed(u64::from(number) << TAG_BITS | IN_TABLE)
    }
}

#[cfg(test)]
mod tests {
    use super::super::Values;
    use super::*;

    /// Packing preserves equality and inequality, and round-trips.
    #[test]
    fn packing_preserves_equality() {
        let list = |values: &[i64]| Value::List(values.iter().copied().map(Value::Int).collect());
        let wide = 1 << 29;
        let rows = [
            Value::Nil,
            Value::Bool(false),
            Value::Bool(true),
            Value::Int(0),
            Value::Int(1),
            Value::Int(-1),
            Value::Int(i64::MAX),
            Value::Int(i64::MIN),
            Value::Int(i64::MAX >> 1),
            Value::Int(i64::MIN >> 1),
            Value::Int((i64::MAX >> 1) + 1),
            Value::from(""),
            Value::from("0"),
            Value::from("0\0"),
            Value::from("a longer text than eight bytes"),
            list(&[]),
            list(&[0]),
            list(&[0, 0]),
            list(&[-1, 1]),
            list(&[1, -1]),
            list(&[wide - 1, -wide]),
            list(&[wide, 0]),
            list(&[0, -wide - 1]),
            list(&[1, 2, 3]),
            Value::List(vec![Value::Int(1), Value::Nil]),
            Value::Map(vec![(Value::from("x"), Value::Int(1))]),
        ];
        let mut values = Values::default();
        let packed: Vec<Packed> = rows.iter().map(|value| values.pack(value)).collect();
        for (at, value) in rows.iter().enumerate() {
            assert_eq!(values.value_of(packed[at]), *value);
            assert_eq!(values.pack(&value.clone()), packed[at], "{value}");
            assert_eq!(values.find(value), Some(packed[at]), "{value}");
            assert_eq!(
                packed.iter().filter(|other| **other == packed[at]).count(),
                1
            );
            let bits = Packed::from_inline_bits(packed[at].to_bits());
            assert_eq!(
                bits,
                packed[at].is_inline().then_some(packed[at]),
                "{value}"
            );
        }
        assert_eq!(values.pack_text("0"), values.pack(&Value::from("0")));
        assert_eq!(values.find(&Value::from("unseen")), None);
    }

    #[test]
    fn many_values_keep_their_numbers() {
        let mut values = Values::default();
        let packed: Vec<Packed> = (0..5_000)
            .map(|number| values.pack_text(&format!("v{number}")))
            .collect();
        for (number, packed) in packed.iter().enumerate() {
            assert_eq!(packed.table_number(), Some(number));
            let value = Value::from(format!("v{number}"));
            assert_eq!(values.find(&value), Some(*packed));
        }
        assert_eq!(values.len(), 5_000);
    }
}
