//! Interns names, so that they can be compared as integers.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::sync::{Arc, OnceLock};

/// The maximum number of distinct names or values in a history.
pub(crate) const NUMBERS_MAX: usize = u32::MAX as usize - 1;

/// An interned name of an operation, node or error. Within one history, two symbols are equal if
/// and only if their names are.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Symbol(pub(crate) u32);

impl Symbol {
    /// Returns the symbol's number. Names are numbered from 0 in order of first appearance.
    #[inline]
    pub fn number(self) -> usize {
        self.0 as usize
    }
}

/// A history's symbol table.
#[derive(Debug, Clone, Default)]
pub(crate) struct Symbols {
    names: Vec<Arc<str>>,
    numbers: HashIndex,
}

impl Symbols {
    /// Returns the symbol for `name`, adding it if it is new.
    pub(crate) fn intern(&mut self, name: &str) -> Symbol {
        self.intern_with(name, || name.into())
    }

    /// Like `intern`, but shares the string instead of copying it.
    pub(crate) fn intern_shared(&mut self, name: &Arc<str>) -> Symbol {
        self.intern_with(name, || name.clone())
    }

    /// Returns the symbol for `name`, if it is already interned.
    pub(crate) fn find(&self, name: &str) -> Option<Symbol> {
        let same = |number: u32| *self.names[number as usize] == *name;
        self.numbers.find(hash_text(name), same).map(Symbol)
    }

    #[inline]
    pub(crate) fn name(&self, symbol: Symbol) -> &Arc<str> {
        &self.names[symbol.number()]
    }

    /// Returns all names, indexed by symbol number.
    pub(crate) fn names(&self) -> &[Arc<str>] {
        &self.names
    }

    fn intern_with(&mut self, name: &str, shared: impl FnOnce() -> Arc<str>) -> Symbol {
        let hash = hash_text(name);
        let same = |number: u32| *self.names[number as usize] == *name;
        if let Some(number) = self.numbers.find(hash, same) {
            return Symbol(number);
        }
        let number = self.numbers.add(hash);
        self.names.push(shared());
        Symbol(number)
    }
}

/// A hash index of item numbers. The caller stores the items, in number order.
///
/// The table uses linear probing and is at most half full. A slot holds the number plus one (0
/// means empty) and the hash, so growing does not rehash the items.
#[derive(Debug, Clone, Default)]
pub(crate) struct HashIndex {
    slots: Vec<(u32, u32)>,
    len: usize,
}

impl HashIndex {
    /// Returns the number that has this hash and satisfies `same`.
    #[inline]
    pub(crate) fn find(&self, hash: u32, same: impl Fn(u32) -> bool) -> Option<u32> {
        if self.slots.is_empty() {
            return None;
        }
        let mask = self.slots.len() - 1;
        let mut at = hash as usize & mask;
        loop {
            match self.slots[at] {
                (0, _) => return None,
                (number, other) if other == hash && same(number - 1) => return Some(number - 1),
                _ => at = (at + 1) & mask,
            }
        }
    }

    /// Brings the slots of these hashes into the cache. In a large table each lookup waits for
    /// memory, and these loads wait together.
    pub(crate) fn prefetch<'h>(&self, hashes: impl Iterator<Item = &'h u32>) {
        let mask = self.slots.len().wrapping_sub(1);
        let slots = hashes.filter_map(|hash| self.slots.get(*hash as usize & mask));
        std::hint::black_box(slots.fold(0, |all, slot| all ^ slot.0));
    }

    /// Assigns the next number to an item that is not yet in the table.
    pub(crate) fn add(&mut self, hash: u32) -> u32 {
        assert!(
            self.len < NUMBERS_MAX,
            "more than 2^32 different names do not fit into memory"
        );
        if self.len * 2 >= self.slots.len() {
            self.reserve(1);
        }
        let number = self.len as u32;
        self.put((number + 1, hash));
        self.len += 1;
        number
    }

    /// Makes room for `more` items.
    pub(crate) fn reserve(&mut self, more: usize) {
        let needed = ((self.len + more) * 2).next_power_of_two().max(16);
        if needed > self.slots.len() {
            let before = std::mem::replace(&mut self.slots, vec![(0, 0); needed]);
            for slot in before.into_iter().filter(|(number, _)| *number != 0) {
                self.put(slot);
            }
        }
    }

    pub(crate) fn heap_bytes(&self) -> usize {
        self.slots.capacity() * size_of::<(u32, u32)>()
    }

    fn put(&mut self, slot: (u32, u32)) {
        let mask = self.slots.len() - 1;
        let mut at = slot.1 as usize & mask;
        while self.slots[at].0 != 0 {
            at = (at + 1) & mask;
        }
        self.slots[at] = slot;
    }
}

#[inline]
pub(crate) fn hash_text(text: &str) -> u32 {
    let mut hasher = FoldedHasher::new();
    hasher.write(text.as_bytes());
    hasher.finish() as u32
}

/// A folded-multiply hasher, fast on short strings. It is seeded randomly per process to resist
/// files crafted to collide.
pub(crate) struct FoldedHasher(u64);

impl FoldedHasher {
    #[inline]
    pub(crate) fn new() -> Self {
        static SEED: OnceLock<u64> = OnceLock::new();
        FoldedHasher(*SEED.get_or_init(|| RandomState::new().build_hasher().finish()))
    }

    #[inline]
    fn fold(&mut self, word: u64) {
        self.fold_both(word, 0);
    }

    /// Mixes in two words with one multiplication.
    #[inline]
    pub(crate) fn fold_both(&mut self, first: u64, second: u64) {
        let product = u128::from(self.0 ^ first) * u128::from(second ^ 0x9e37_79b9_7f4a_7c15);
        self.0 = (product >> 64) as u64 ^ product as u64;
    }
}

impl Hasher for FoldedHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.fold(u64::from_le_bytes(*word));
        }
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        // Mix in the length, so that trailing zero bytes change the hash.
        self.fold(u64::from_le_bytes(last) ^ ((bytes.len() as u64) << 56));
    }

    #[inline]
    fn write_u8(&mut self, byte: u8) {
        self.fold(u64::from(byte));
    }

    #[inline]
    fn write_u64(&mut self, word: u64) {
        self.fold(word);
    }

    #[inline]
    fn write_usize(&mut self, word: usize) {
        self.fold(word as u64);
    }

    #[inline]
    fn finish(&self) -> u64 {
        // The high half is better mixed.
        self.0 ^ (self.0 >> 32)
    }
}
