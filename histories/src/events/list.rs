//! Zero-copy views of list values.

use super::packed::Packed;

/// A borrowed list value, or a prefix of one.
#[derive(Debug, Clone, Copy)]
pub struct List<'a> {
    elements: Elements<'a>,
    len: usize,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Elements<'a> {
    /// An inline pair.
    Pair([Packed; 2]),
    /// Integers that fit `u32`.
    Small(&'a [u32]),
    Any(&'a [Packed]),
}

impl Default for List<'_> {
    fn default() -> Self {
        List::of(Elements::Any(&[]))
    }
}

impl<'a> List<'a> {
    /// Creates a list of two 30-bit integers.
    pub(crate) fn pair(first: i64, second: i64) -> Self {
        let pair = [first, second].map(|number| Packed::from_int(number).unwrap_or_default());
        List::of(Elements::Pair(pair))
    }

    #[inline]
    pub(crate) fn of(elements: Elements<'a>) -> Self {
        let len = match elements {
            Elements::Pair(pair) => pair.len(),
            Elements::Small(numbers) => numbers.len(),
            Elements::Any(elements) => elements.len(),
        };
        List { elements, len }
    }

    /// Returns the number of elements.
    #[inline]
    pub fn len(&self) -> usize {
        self.len
    }

    /// Returns true if the list has no elements.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the element at index `at`, or `None` if it is out of bounds.
    #[inline]
    pub fn get(&self, at: usize) -> Option<Packed> {
        (at < self.len).then(|| match self.elements {
            Elements::Pair(pair) => pair[at],
            Elements::Small(numbers) => Packed::from_u32(numbers[at]),
            Elements::Any(elements) => elements[at],
        })
    }

    /// Returns the last element.
    pub fn last(&self) -> Option<Packed> {
        self.get(self.len.checked_sub(1)?)
    }

    /// Returns the first `len` elements, or the whole list if it is shorter.
    #[must_use]
    pub fn first(self, len: usize) -> Self {
        List {
            len: len.min(self.len),
            ..self
        }
    }

    /// Iterates over the elements in order.
    pub fn iter(self) -> impl DoubleEndedIterator<Item = Packed> + ExactSizeIterator + use<'a> {
        (0..self.len).map(move |at| self.get(at).unwrap_or_default())
    }

    /// Returns true if the list contains `element`.
    pub fn contains(self, element: Packed) -> bool {
        self.iter().any(|other| other == element)
    }

    /// Returns true if `other` is a prefix of this list.
    pub fn starts_with(self, other: List<'_>) -> bool {
        self.first(other.len) == other
    }
}

impl PartialEq for List<'_> {
    fn eq(&self, other: &Self) -> bool {
        match (self.elements, other.elements) {
            (Elements::Small(numbers), Elements::Small(others)) => {
                numbers[..self.len] == others[..other.len]
            }
            _ => self.len == other.len && self.iter().eq(other.iter()),
        }
    }
}

impl Eq for List<'_> {}
