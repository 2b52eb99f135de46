//! A map for the states of models. A search keeps many states that differ in a few entries, so a
//! changed copy shares the rest with the original, and hashing it takes constant time.
//!
//! It is a hash trie whose shape depends only on its keys. Equal tables can therefore be compared
//! node by node, and a shared node needs no comparison. The persistent maps of `imbl` and `rpds`
//! hash every entry, which would keep a step linear.

use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use rustc_hash::FxBuildHasher;

use super::monitors::sums::scattered;

/// A node with more entries than this is divided, as long as the hash has bits left.
const LEAF_ENTRIES_MAX: usize = 12;
const BRANCH_BITS: u32 = 3;
const BRANCHES: usize = 1 << BRANCH_BITS;
const DEPTH_MAX: u32 = u64::BITS / BRANCH_BITS;
/// A description has at most this many entries.
const SHOWN_MAX: usize = 64;

/// A map whose copies share memory.
#[derive(Debug, Clone)]
pub struct Table<K, V> {
    root: Arc<Node<K, V>>,
    /// The sum of the hashes of the entries.
    digest: u64,
    own_bytes: usize,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Node<K, V> {
    /// Entries, sorted by key.
    Leaf(Vec<(K, V)>),
    /// The number of entries, and the nodes that hold them.
    Branch(usize, [Arc<Node<K, V>>; BRANCHES]),
}

impl<K: Clone + Ord + Hash, V: Clone + Hash> Table<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.root.len()
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        let (mut node, mut depth, mut hash) = (&*self.root, 0, None);
        loop {
            match node {
                Node::Leaf(entries) => return Some(&entries[find(entries, key).ok()?].1),
                Node::Branch(_, nodes) => {
                    node = &nodes[branch(*hash.get_or_insert_with(|| hash_of(key)), depth)];
                }
            }
            depth += 1;
        }
    }

    /// Returns a copy, to become the next state.
    pub(crate) fn fork(&self) -> Self {
        Table {
            own_bytes: 0,
            ..self.clone()
        }
    }

    /// Sets a key's value, or with `None` removes the key.
    pub(crate) fn set(&mut self, key: &K, value: Option<V>) {
        let share = |value: Option<&V>| value.map_or(0, |value| hash_of(&(key, value)));
        let added = share(value.as_ref());
        let old = Node::set(&mut self.root, key, value, 0, &mut self.own_bytes);
        self.digest = (self.digest.wrapping_add(added)).wrapping_sub(share(old.as_ref()));
    }

    /// Returns the entries, in an order that depends only on the keys.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &(K, V)> {
        self.root.iter()
    }

    /// Returns the entries in order of their keys, or only some if there are many.
    pub(crate) fn shown(&self) -> Vec<&(K, V)> {
        let mut entries = Vec::from_iter(self.iter().take(SHOWN_MAX));
        entries.sort_unstable_by_key(|(key, _)| key);
        entries
    }

    /// Estimates the memory that it does not share with the table that it was forked from.
    pub(crate) fn own_bytes(&self) -> usize {
        size_of::<Self>() + self.own_bytes
    }
}

impl<K: Clone + Ord + Hash, V: Clone> Node<K, V> {
    /// Builds a node from entries that are sorted by key.
    fn of(entries: Vec<(K, V)>, depth: u32) -> Self {
        if entries.len() <= LEAF_ENTRIES_MAX || depth == DEPTH_MAX {
            return Node::Leaf(entries);
        }
        let (len, mut parts) = (entries.len(), [const { Vec::new() }; BRANCHES]);
        for entry in entries {
            parts[branch(hash_of(&entry.0), depth)].push(entry);
        }
        Node::Branch(len, parts.map(|part| Arc::new(Node::of(part, depth + 1))))
    }

    fn len(&self) -> usize {
        match self {
            Node::Leaf(entries) => entries.len(),
            Node::Branch(len, _) => *len,
        }
    }

    fn iter(&self) -> impl Iterator<Item = &(K, V)> {
        let (mut next, mut left) = (Some(self), Vec::new());
        let leaves = std::iter::from_fn(move || {
            loop {
                match next.take().or_else(|| left.pop())? {
                    Node::Leaf(entries) => return Some(entries),
                    Node::Branch(_, nodes) => left.extend(nodes.iter().map(Arc::as_ref)),
                }
            }
        });
        leaves.flatten()
    }

    /// Returns the old value, and adds the memory that it allocates to `bytes`.
    fn set(
        this: &mut Arc<Self>,
        key: &K,
        value: Option<V>,
        depth: u32,
        bytes: &mut usize,
    ) -> Option<V> {
        let (is_shared, is_kept) = (Arc::strong_count(this) > 1, value.is_some());
        *bytes += usize::from(is_shared) * size_of::<Self>();
        let node = Arc::make_mut(this);
        match node {
            Node::Leaf(entries) => {
                *bytes += (1 + usize::from(is_shared) * entries.len()) * size_of::<(K, V)>();
                match (find(entries, key), value) {
                    (Ok(at), Some(value)) => Some(std::mem::replace(&mut entries[at].1, value)),
                    (Ok(at), None) => Some(entries.remove(at).1),
                    (Err(at), value) => {
                        let entry = (key.clone(), value?);
                        entries.reserve_exact(1);
                        entries.insert(at, entry);
                        *node = Node::of(std::mem::take(entries), depth);
                        None
                    }
                }
            }
            Node::Branch(len, nodes) => {
                let below = &mut nodes[branch(hash_of(key), depth)];
                let old = Node::set(below, key, value, depth + 1, bytes);
                *len = *len + usize::from(is_kept) - usize::from(old.is_some());
                if *len <= LEAF_ENTRIES_MAX {
                    *node = Node::Leaf(sorted(node.iter().cloned()));
                }
                old
            }
        }
    }
}

/// Of several entries with one key, the first counts.
impl<K: Clone + Ord + Hash, V: Clone + Hash> FromIterator<(K, V)> for Table<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let entries = sorted(entries);
        let hashes = entries.iter().map(hash_of);
        Table {
            digest: hashes.fold(0, u64::wrapping_add),
            own_bytes: size_of::<Node<K, V>>() + size_of_val(&entries[..]),
            root: Arc::new(Node::of(entries, 0)),
        }
    }
}

impl<K: Clone + Ord + Hash, V: Clone + Hash> Default for Table<K, V> {
    fn default() -> Self {
        Table::from_iter([])
    }
}

impl<K: Eq, V: Eq> PartialEq for Table<K, V> {
    fn eq(&self, other: &Self) -> bool {
        // `Arc` compares the pointers first.
        self.digest == other.digest && self.root == other.root
    }
}

impl<K: Eq, V: Eq> Eq for Table<K, V> {}

impl<K, V> Hash for Table<K, V> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.digest);
    }
}

fn hash_of(value: &impl Hash) -> u64 {
    scattered(FxBuildHasher.hash_one(value))
}

/// Takes the bits from the top, because the lowest is always set.
fn branch(hash: u64, depth: u32) -> usize {
    (hash << (depth * BRANCH_BITS) >> (u64::BITS - BRANCH_BITS)) as usize
}

fn find<K: Ord, V>(entries: &[(K, V)], key: &K) -> Result<usize, usize> {
    entries.binary_search_by(|(other, _)| other.cmp(key))
}

fn sorted<K: Ord, V>(entries: impl IntoIterator<Item = (K, V)>) -> Vec<(K, V)> {
    let mut entries = Vec::from_iter(entries);
    entries.sort_by(|one, other| one.0.cmp(&other.0));
    entries.dedup_by(|later, first| later.0 == first.0);
    entries
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::testing::chance;

    /// A key whose hash collides with that of many others.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
    struct Key(u64);

    impl Hash for Key {
        fn hash<H: Hasher>(&self, hasher: &mut H) {
            hasher.write_u64(self.0.max(20));
        }
    }

    /// Goal: a table is a map, equal to any other with its entries, and a change leaves its copies
    /// alone. Method: random changes beside a `BTreeMap`, while it grows and shrinks.
    #[test]
    fn it_behaves_like_a_map() {
        for seed in 0..12 {
            let (mut chance, keys) = (chance(seed), [14, 30, 200][seed as usize % 3]);
            let (mut table, mut map) = (Table::default(), BTreeMap::new());
            for step in 0..1_200 {
                let (before, earlier) = (table.clone(), map.clone());
                let key = Key(chance.below(keys));
                let is_kept = chance.chance([9, 1][step / 300 % 2], 10);
                let value = is_kept.then(|| chance.below(2));
                table.set(&key, value);
                _ = match value {
                    Some(value) => map.insert(key, value),
                    None => map.remove(&key),
                };
                assert_eq!((table.get(&key), table.len()), (value.as_ref(), map.len()));
                assert_eq!(table, Table::from_iter(map.clone()));
                assert_eq!(table == before, map == earlier);
                assert_eq!(BTreeMap::from_iter(before.iter().copied()), earlier);
            }
        }
    }

    #[test]
    fn a_change_copies_little_of_a_large_table() {
        let large = Table::from_iter((0..20_000_u64).map(|key| (key, key)));
        let mut next = large.fork();
        next.set(&7, Some(0));
        assert!(next.own_bytes() < 1_000, "{}", next.own_bytes());
    }
}
