//! Items grouped by a key, such as edges by their source or writes by their register.

use std::hash::Hash;

use rustc_hash::FxHashMap;

/// The items of all groups in one array, group after group.
#[derive(Debug, Clone)]
pub(crate) struct Groups<T> {
    starts: Vec<usize>,
    items: Vec<T>,
}

impl<T: Copy> Groups<T> {
    /// Collects the items that `each` emits with their groups, in order. Calls `each` twice.
    pub(crate) fn new(groups: usize, each: impl Fn(&mut dyn FnMut(u32, T))) -> Self {
        let mut starts = vec![0_usize; groups + 2];
        let mut any = None;
        each(&mut |group, item| {
            starts[group as usize + 2] += 1;
            any = Some(item);
        });
        for group in 2..starts.len() {
            starts[group] += starts[group - 1];
        }
        let mut items = any.map_or_else(Vec::new, |any| vec![any; starts[groups + 1]]);
        // Filling a group moves its start to its end, which is the start of the next.
        each(&mut |group, item| {
            let next = &mut starts[group as usize + 1];
            items[*next] = item;
            *next += 1;
        });
        starts.pop();
        Groups { starts, items }
    }

    /// Groups a list of items.
    pub(crate) fn by(groups: usize, items: &[T], group: impl Fn(&T) -> u32) -> Self {
        Groups::new(groups, |add| {
            items.iter().for_each(|item| add(group(item), *item));
        })
    }

    /// Returns the number of groups.
    pub(crate) fn len(&self) -> u32 {
        self.starts.len() as u32 - 1
    }

    pub(crate) fn all(&self) -> &[T] {
        &self.items
    }

    #[inline]
    pub(crate) fn get(&self, group: u32) -> &[T] {
        &self.items[self.starts[group as usize]..self.starts[group as usize + 1]]
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, group: u32) -> &mut [T] {
        &mut self.items[self.starts[group as usize]..self.starts[group as usize + 1]]
    }

    pub(crate) fn map<U>(&self, convert: impl Fn(&T) -> U) -> Groups<U> {
        Groups {
            starts: self.starts.clone(),
            items: self.items.iter().map(convert).collect(),
        }
    }

    /// Sorts each group.
    pub(crate) fn sorted_by_key<K: Ord>(mut self, key: impl Fn(&T) -> K) -> Self {
        for group in 0..self.len() {
            self.get_mut(group).sort_unstable_by_key(&key);
        }
        self
    }
}

/// Groups values by key, in order of first appearance.
pub(crate) fn grouped<K: Eq + Hash, V>(pairs: impl IntoIterator<Item = (K, V)>) -> Vec<Vec<V>> {
    let mut places = FxHashMap::default();
    let mut groups = Vec::new();
    for (key, value) in pairs {
        let place = *places.entry(key).or_insert_with(|| {
            groups.push(Vec::new());
            groups.len() - 1
        });
        groups[place].push(value);
    }
    groups
}
