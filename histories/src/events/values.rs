//! The intern table for values that cannot be stored inline.

use std::hash::Hasher;
use std::sync::Arc;

use super::intern::{FoldedHasher, HashIndex, hash_text};
use super::list::{Elements, List};
use super::packed::Packed;
use crate::value::Value;

/// Interned values, indexed by number. Lists and maps hold packed values, so equal containers hold
/// the same numbers. An element's number is always lower than its container's.
#[derive(Debug, Clone, Default)]
pub(crate) struct Values {
    stored: Vec<Stored>,
    /// A hash depends on the contents alone, so it is the same in every table.
    hashes: Vec<u32>,
    numbers: HashIndex,
    texts: Vec<Arc<str>>,
    /// List elements, and alternating map keys and values.
    elements: Vec<Packed>,
    /// The elements of lists that hold only `u32` integers, in half the space.
    small: Vec<u32>,
    /// The elements of the lists under construction, innermost last.
    open: Vec<Packed>,
}

/// The storage location of a value.
#[derive(Debug, Clone, Copy)]
enum Stored {
    /// An index into `texts`.
    Text(u32),
    /// The low and high halves of a 64-bit integer.
    Wide(u32, u32),
    /// An offset and a length in `elements`.
    List(u32, u32),
    /// An offset and a length in `small`.
    Small(u32, u32),
    /// An offset and a length in `elements`, with two elements per entry.
    Map(u32, u32),
}

/// The number of values whose slots are fetched together.
const PREFETCHED: usize = 64;

/// The hash of a value that is not yet in the table.
struct Vacant(u32);

impl Values {
    /// Packs a value, interning it if necessary.
    pub(crate) fn pack(&mut self, value: &Value) -> Packed {
        match value {
            Value::Nil => Packed::NIL,
            Value::Bool(truth) => Packed::from_bool(*truth),
            Value::Int(number) => self.pack_int(*number),
            Value::Text(text) => self.pack_with(text, || text.clone()),
            Value::List(values) => {
                let begin = self.begin();
                for value in values {
                    let packed = self.pack(value);
                    self.add(packed);
                }
                self.end_list(begin)
            }
            Value::Map(entries) => {
                let begin = self.begin();
                for (key, value) in entries {
                    let both = [self.pack(key), self.pack(value)];
                    self.open.extend(both);
                }
                self.end_map(begin)
            }
        }
    }

    pub(crate) fn pack_text(&mut self, text: &str) -> Packed {
        self.pack_with(text, || text.into())
    }

    pub(crate) fn pack_int(&mut self, number: i64) -> Packed {
        let inline = Packed::from_int(number).ok_or(());
        inline.unwrap_or_else(|()| {
            let unknown = self.find_wide(number);
            let bits = number.cast_unsigned();
            unknown.unwrap_or_else(|hash| {
                self.insert(hash, Stored::Wide(bits as u32, (bits >> 32) as u32))
            })
        })
    }

    /// Starts a list or map and returns a marker for [`Values::end_list`] or
    /// [`Values::discard_list`].
    #[inline]
    pub(crate) fn begin(&self) -> usize {
        self.open.len()
    }

    /// Adds an element to the innermost open list.
    #[inline]
    pub(crate) fn add(&mut self, element: Packed) {
        self.open.push(element);
    }

    /// Packs the elements added since `begin` as a list.
    pub(crate) fn end_list(&mut self, begin: usize) -> Packed {
        let packed = self.find_list(&self.open[begin..]).unwrap_or_else(|hash| {
            let stored = store_list(&self.open[begin..], &mut self.small, &mut self.elements);
            self.insert(hash, stored)
        });
        self.open.truncate(begin);
        packed
    }

    /// Makes room for more `lists`, which have these `elements` in all.
    pub(crate) fn reserve(&mut self, lists: usize, elements: usize) {
        self.numbers.reserve(lists);
        self.stored.reserve(lists);
        self.hashes.reserve(lists);
        self.elements.reserve(elements);
    }

    /// Packs many lists, faster than one by one.
    pub(crate) fn pack_lists(&mut self, lists: &[impl AsRef<[Packed]>]) -> Vec<Packed> {
        let (mut packed, mut hashes) = (Vec::with_capacity(lists.len()), Vec::new());
        for batch in lists.chunks(PREFETCHED) {
            hashes.extend(batch.iter().map(|list| self.hash_of(list.as_ref())));
            self.numbers.prefetch(hashes.iter());
            for (list, hash) in batch.iter().map(AsRef::as_ref).zip(hashes.drain(..)) {
                packed.push(self.find_hashed_list(list, || hash).unwrap_or_else(|hash| {
                    let stored = store_list(list, &mut self.small, &mut self.elements);
                    self.insert(hash, stored)
                }));
            }
        }
        packed
    }

    /// Discards the elements added since `begin`.
    pub(crate) fn discard_list(&mut self, begin: usize) {
        self.open.truncate(begin);
    }

    /// Returns the packed form of `value`, if it is inline or already interned.
    pub(crate) fn find(&self, value: &Value) -> Option<Packed> {
        let all = |values: &mut dyn Iterator<Item = &Value>| -> Option<Vec<Packed>> {
            values.map(|value| self.find(value)).collect()
        };
        let found = match value {
            Value::Nil => Ok(Packed::NIL),
            Value::Bool(truth) => Ok(Packed::from_bool(*truth)),
            Value::Int(number) => {
                Packed::from_int(*number).map_or_else(|| self.find_wide(*number), Ok)
            }
            Value::Text(text) => self.find_text(text),
            Value::List(values) => self.find_list(&all(&mut values.iter())?),
            Value::Map(entries) => {
                let mut both = entries.iter().flat_map(|(key, value)| [key, value]);
                self.find_map(&all(&mut both)?)
            }
        };
        found.ok()
    }

    /// Unpacks a value of this history.
    pub(crate) fn value_of(&self, packed: Packed) -> Value {
        let Some(number) = packed.table_number() else {
            return packed.inline_value().unwrap_or_default();
        };
        match self.stored[number] {
            Stored::Text(at) => Value::Text(self.texts[at as usize].clone()),
            Stored::Wide(low, high) => Value::Int(wide(low, high)),
            Stored::Small(from, len) => {
                let numbers = self.small[range(from, len)].iter();
                Value::List(
                    numbers
                        .map(|number| Value::Int(i64::from(*number)))
                        .collect(),
                )
            }
            Stored::List(from, len) => {
                let elements = self.elements[range(from, len)].iter();
                Value::List(elements.map(|element| self.value_of(*element)).collect())
            }
            Stored::Map(from, len) => {
                let (entries, _) = self.elements[range(from, len)].as_chunks();
                let entry =
                    |[key, value]: &[Packed; 2]| (self.value_of(*key), self.value_of(*value));
                Value::Map(entries.iter().map(entry).collect())
            }
        }
    }

    /// Returns the string, if `packed` is text.
    #[inline]
    pub(crate) fn text(&self, packed: Packed) -> Option<&str> {
        match self.stored[packed.table_number()?] {
            Stored::Text(at) => Some(&self.texts[at as usize]),
            _ => None,
        }
    }

    /// Returns the elements, if `packed` is a list.
    #[inline]
    pub(crate) fn list(&self, packed: Packed) -> Option<List<'_>> {
        let Some(number) = packed.table_number() else {
            let (first, second) = packed.as_pair()?;
            return Some(List::pair(first, second));
        };
        match self.stored[number] {
            Stored::List(from, len) => {
                Some(List::of(Elements::Any(&self.elements[range(from, len)])))
            }
            Stored::Small(from, len) => {
                Some(List::of(Elements::Small(&self.small[range(from, len)])))
            }
            Stored::Text(_) | Stored::Wide(..) | Stored::Map(..) => None,
        }
    }

    /// Returns all interned strings.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        self.texts.iter().map(|text| &**text)
    }

    /// Returns the number of interned values.
    pub(crate) fn len(&self) -> usize {
        self.stored.len()
    }

    /// Interns all values of `other`. Returns their new packed forms, indexed by old number.
    pub(crate) fn append(&mut self, other: &Values) -> Vec<Packed> {
        let mut remapped: Vec<Packed> = Vec::with_capacity(other.len());
        for (number, stored) in other.stored.iter().enumerate() {
            if number % PREFETCHED == 0 {
                self.numbers
                    .prefetch(other.hashes[number..].iter().take(PREFETCHED));
            }
            let begin = self.begin();
            let moved = |packed: &Packed| packed.table_number().map_or(*packed, |at| remapped[at]);
            let packed = match *stored {
                Stored::Text(at) => {
                    let text = &other.texts[at as usize];
                    self.pack_with(text, || text.clone())
                }
                Stored::Wide(low, high) => self.pack_int(wide(low, high)),
                Stored::Small(from, len) => {
                    let numbers = other.small[range(from, len)].iter();
                    self.open
                        .extend(numbers.map(|number| Packed::from_u32(*number)));
                    self.end_list(begin)
                }
                Stored::List(from, len) => {
                    self.open
                        .extend(other.elements[range(from, len)].iter().map(moved));
                    self.end_list(begin)
                }
                Stored::Map(from, len) => {
                    self.open
                        .extend(other.elements[range(from, len)].iter().map(moved));
                    self.end_map(begin)
                }
            };
            remapped.push(packed);
        }
        remapped
    }

    /// Returns heap usage in bytes, excluding string contents.
    pub(crate) fn heap_bytes(&self) -> usize {
        self.stored.capacity() * size_of::<Stored>()
            + self.hashes.capacity() * size_of::<u32>()
            + self.texts.capacity() * size_of::<Arc<str>>()
            + self.elements.capacity() * size_of::<Packed>()
            + self.small.capacity() * size_of::<u32>()
            + self.numbers.heap_bytes()
    }

    fn pack_with(&mut self, text: &str, shared: impl FnOnce() -> Arc<str>) -> Packed {
        self.find_text(text).unwrap_or_else(|hash| {
            let at = to_offset(self.texts.len());
            self.texts.push(shared());
            self.insert(hash, Stored::Text(at))
        })
    }

    fn end_map(&mut self, begin: usize) -> Packed {
        let packed = self.find_map(&self.open[begin..]).unwrap_or_else(|hash| {
            let from = to_offset(self.elements.len());
            let entries = &self.open[begin..];
            self.elements.extend_from_slice(entries);
            self.insert(hash, Stored::Map(from, entries.len() as u32))
        });
        self.open.truncate(begin);
        packed
    }

    fn insert(&mut self, Vacant(hash): Vacant, stored: Stored) -> Packed {
        self.stored.push(stored);
        self.hashes.push(hash);
        Packed::in_table(self.numbers.add(hash))
    }

    fn find_text(&self, text: &str) -> Result<Packed, Vacant> {
        self.find_stored(hash_text(text), |stored| match stored {
            Stored::Text(at) => *self.texts[at as usize] == *text,
            _ => false,
        })
    }

    fn find_wide(&self, number: i64) -> Result<Packed, Vacant> {
        let hash = hash(&mut [number.cast_unsigned()].into_iter());
        self.find_stored(hash, |stored| match stored {
            Stored::Wide(low, high) => wide(low, high) == number,
            _ => false,
        })
    }

    fn find_list(&self, elements: &[Packed]) -> Result<Packed, Vacant> {
        self.find_hashed_list(elements, || self.hash_of(elements))
    }

    #[inline]
    fn find_hashed_list(
        &self,
        elements: &[Packed],
        hash: impl Fn() -> u32,
    ) -> Result<Packed, Vacant> {
        if let [first, second] = elements
            && let (Some(first), Some(second)) = (first.as_int(), second.as_int())
            && let Some(pair) = Packed::from_pair(first, second)
        {
            return Ok(pair);
        }
        self.find_stored(hash(), |stored| match stored {
            Stored::List(from, len) => self.elements[range(from, len)] == *elements,
            Stored::Small(from, len) => {
                let numbers = self.small[range(from, len)].iter();
                numbers
                    .map(|number| Packed::from_u32(*number))
                    .eq(elements.iter().copied())
            }
            _ => false,
        })
    }

    /// Looks up a map, ignoring the order of its entries.
    fn find_map(&self, both: &[Packed]) -> Result<Packed, Vacant> {
        let entries: &[[Packed; 2]] = both.as_chunks().0;
        let of_entry = |entry: &[Packed; 2]| self.hash_of(entry);
        let hash = entries.iter().map(of_entry).fold(0, u32::wrapping_add);
        let sorted = |entries: &[[Packed; 2]]| {
            let mut entries = entries.to_vec();
            entries.sort_unstable();
            entries
        };
        self.find_stored(hash, |stored| match stored {
            Stored::Map(from, len) => {
                let others = self.elements[range(from, len)].as_chunks().0;
                others == entries || sorted(others) == sorted(entries)
            }
            _ => false,
        })
    }

    #[inline]
    fn hash_of(&self, elements: &[Packed]) -> u32 {
        let word = |element: &Packed| match element.table_number() {
            Some(number) => u64::from(self.hashes[number]),
            None => element.to_bits(),
        };
        hash(&mut elements.iter().map(word))
    }

    #[inline]
    fn find_stored(&self, hash: u32, is_match: impl Fn(Stored) -> bool) -> Result<Packed, Vacant> {
        let found = self
            .numbers
            .find(hash, |number| is_match(self.stored[number as usize]));
        found.map(Packed::in_table).ok_or(Vacant(hash))
    }
}

/// Appends a list to the `numbers` if all its elements fit there, and else to the `elements`.
#[inline]
fn store_list(list: &[Packed], numbers: &mut Vec<u32>, elements: &mut Vec<Packed>) -> Stored {
    if list.iter().all(|element| small(*element).is_some()) {
        let from = to_offset(numbers.len());
        numbers.extend(list.iter().copied().filter_map(small));
        return Stored::Small(from, list.len() as u32);
    }
    let from = to_offset(elements.len());
    elements.extend_from_slice(list);
    Stored::List(from, list.len() as u32)
}

#[inline]
fn small(element: Packed) -> Option<u32> {
    element
        .as_int()
        .and_then(|number| u32::try_from(number).ok())
}

fn wide(low: u32, high: u32) -> i64 {
    (u64::from(low) | u64::from(high) << 32).cast_signed()
}

#[inline]
fn range(from: u32, len: u32) -> std::ops::Range<usize> {
    from as usize..from as usize + len as usize
}

fn to_offset(len: usize) -> u32 {
    u32::try_from(len).expect("2^32 elements of lists do not fit into memory")
}

#[inline]
fn hash(words: &mut impl Iterator<Item = u64>) -> u32 {
    let mut hasher = FoldedHasher::new();
    while let Some(first) = words.next() {
        // Pad an odd number of words with a bit pattern that no packed value has.
        hasher.fold_both(first, words.next().unwrap_or(u64::MAX));
    }
    hasher.finish() as u32
}
