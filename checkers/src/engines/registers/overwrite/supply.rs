//! The open calls that have begun, in classes of equal accesses.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use super::config::Config;
use super::window::Pending;
use crate::engines::registers::OPEN;
use crate::engines::search::{Used, UsedSets};
use crate::model::Access;

/// The minimum number of sets before compaction.
const SETS_MIN: usize = 64;

/// Open calls with the same access, which is a write or a CAS.
#[derive(Debug)]
struct Class {
    access: Access<u32>,
    /// The number and invocation of each call, except those that every configuration has used.
    begun: VecDeque<(u32, u32)>,
}

/// The classes that involve one value.
#[derive(Debug, Default)]
struct OfValue {
    write: Option<u32>,
    /// The classes of CAS that expect the value. `to` has those that write it.
    from: Vec<u32>,
    to: Vec<u32>,
}

/// The classes of open calls, and the sets of them that configurations have used.
#[derive(Debug, Default)]
pub(super) struct Supply {
    classes: Vec<Class>,
    values: Vec<OfValue>,
    /// For each value, its index in `values` plus one, or 0. Most values have no open call.
    indexes: Vec<u32>,
    pub used: UsedSets,
    /// Whether any class is a CAS.
    pub has_cas: bool,
    /// The values that an open write writes and an open CAS expects.
    pub joints: Vec<u32>,
    /// The number of calls in all classes.
    calls: usize,
    /// The number of sets that survived the last compaction.
    sets_kept: usize,
}

impl Supply {
    /// Records the invocation of an open update.
    pub(super) fn begin(&mut self, call: Pending) {
        let class = self.class(call.access) as usize;
        self.classes[class]
            .begun
            .push_back((call.number, call.begins));
        self.calls += 1;
    }

    /// Undoes the last [`begin`](Supply::begin) with this access.
    pub(super) fn unbegin(&mut self, access: Access<u32>) {
        let class = self.class(access) as usize;
        self.classes[class].begun.pop_back();
        self.calls -= 1;
    }

    /// Returns the class of an update, and creates it if needed.
    fn class(&mut self, access: Access<u32>) -> u32 {
        let at = self.index(access.finds().or(access.leaves()).unwrap_or_default());
        let of = &self.values[at];
        let mut known = of.write.iter().chain(&of.from).copied();
        let known = known.find(|&class| self.classes[class as usize].access == access);
        known.unwrap_or_else(|| self.add_class(access))
    }

    fn add_class(&mut self, access: Access<u32>) -> u32 {
        let value = access.finds().or(access.leaves()).unwrap_or_default();
        let at = self.index(value);
        let of = &mut self.values[at];
        let class = self.classes.len() as u32;
        let begun = VecDeque::new();
        self.classes.push(Class { access, begun });
        let is_joint = |of: &OfValue| of.write.is_some() && !of.from.is_empty();
        let was_joint = is_joint(of);
        match access {
            Access::Cas(..) => of.from.push(class),
            _ => of.write = Some(class),
        }
        if is_joint(of) && !was_joint {
            self.joints.push(value);
        }
        if let Access::Cas(_, new) = access {
            let at = self.index(new);
            self.values[at].to.push(class);
            self.has_cas = true;
        }
        class
    }

    /// Returns the index of `value` in `values`, and adds it if needed.
    fn index(&mut self, value: u32) -> usize {
        let value = value as usize;
        self.indexes.resize(self.indexes.len().max(value + 1), 0);
        if self.indexes[value] == 0 {
            self.values.push(OfValue::default());
            self.indexes[value] = self.values.len() as u32;
        }
        self.indexes[value] as usize - 1
    }

    #[inline]
    fn of(&self, value: u32) -> Option<&OfValue> {
        let at = self.indexes.get(value as usize)?.checked_sub(1)?;
        Some(&self.values[at as usize])
    }

    /// Returns the next unused call in `class`.
    #[inline]
    fn next(&self, class: u32, used: Used) -> Option<Pending> {
        let Class { access, begun } = &self.classes[class as usize];
        let &(number, begins) = begun.get(self.used.count(used, class) as usize)?;
        Some(Pending {
            number,
            access: *access,
            begins,
            returns: OPEN,
            index: class,
        })
    }

    /// Returns the next unused write of each value.
    pub(super) fn writes(&self, used: Used) -> impl Iterator<Item = Pending> {
        let classes = (0..).zip(&self.classes);
        let writes = classes.filter(|(_, of)| matches!(of.access, Access::Write(_)));
        writes.filter_map(move |(class, _)| self.next(class, used))
    }

    /// Returns the next unused write of `value`.
    #[inline]
    pub(super) fn write_of(&self, value: u32, used: Used) -> Option<Pending> {
        self.next(self.of(value)?.write?, used)
    }

    /// Returns the next unused call of each class of CAS that expects `value`, the newest first.
    pub(super) fn cas_from(&self, value: u32, used: Used) -> impl Iterator<Item = Pending> {
        let classes = self.of(value).map_or(&[][..], |of| &of.from);
        classes
            .iter()
            .rev()
            .filter_map(move |&class| self.next(class, used))
    }

    /// Returns whether an unused call writes `value`.
    pub(super) fn can_write(&self, value: u32, used: Used) -> bool {
        let is_left = |&class: &u32| self.next(class, used).is_some();
        let has_one = |of: &OfValue| of.write.iter().chain(&of.to).any(is_left);
        self.of(value).is_some_and(has_one)
    }

    /// Returns the set with one more call of `class`, minus writes of values that match `forget`.
    pub(super) fn use_one(&mut self, used: Used, class: u32, forget: impl Fn(u32) -> bool) -> Used {
        self.used.plus_one(used, class, |other| {
            matches!(self.classes[other as usize].access, Access::Write(value) if forget(value))
        })
    }

    /// Returns whether enough sets were added to make compaction worthwhile.
    pub(super) fn wants_compaction(&self) -> bool {
        self.used.len() > SETS_MIN.max(2 * self.sets_kept)
    }

    /// Drops the sets that no configuration in `alive` has, the calls that all of them have used,
    /// and empty classes. This renumbers classes and sets.
    pub(super) fn compact<M>(&mut self, alive: &mut [&mut Config<M>]) {
        let old = std::mem::take(self);
        self.indexes = old.indexes;
        for class in &old.classes {
            class.access.map(|value| self.indexes[value as usize] = 0);
        }
        let mut sets: Vec<Used> = alive.iter().map(|config| config.used).collect();
        sets.sort_unstable();
        sets.dedup();
        // For each old class, its new number and how many calls it lost.
        let mut moved = Vec::with_capacity(old.classes.len());
        for (number, mut class) in (0..).zip(old.classes) {
            let mut counts = sets.iter().map(|&used| old.used.count(used, number));
            let least = counts.try_fold(u32::MAX, |least, n| (n > 0).then(|| least.min(n)));
            let gone = least.filter(|_| !sets.is_empty()).unwrap_or(0);
            class.begun.drain(..gone as usize);
            moved.push((self.classes.len() as u32, gone));
            if !class.begun.is_empty() {
                self.calls += class.begun.len();
                let new = self.add_class(class.access);
                self.classes[new as usize] = class;
            }
        }
        let mut numbers = FxHashMap::default();
        for config in alive {
            config.used = *numbers.entry(config.used).or_insert_with(|| {
                let set = old.used.get(config.used).iter().filter_map(|&(class, n)| {
                    let (class, gone) = moved[class as usize];
                    (n > gone).then_some((class, n - gone))
                });
                self.used.intern(&set.collect::<Vec<_>>())
            });
        }
        self.sets_kept = self.used.len();
    }

    pub(super) fn bytes(&self) -> usize {
        self.used.bytes
            + self.calls * size_of::<(u32, u32)>()
            + size_of_val(&self.classes[..])
            + size_of_val(&self.values[..])
            + size_of_val(&self.indexes[..])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engines::search::NONE_USED;

    #[test]
    fn compaction_drops_calls_that_every_set_uses() {
        let mut supply = Supply::default();
        for number in 0..6 {
            supply.begin(Pending {
                number,
                access: Access::Write(7 + number % 2),
                begins: number,
                returns: OPEN,
                index: 0,
            });
        }
        let sevens = (0..3).fold(NONE_USED, |used, _| supply.use_one(used, 0, |_| false));
        let more = supply.use_one(sevens, 1, |_| false);
        let [mut a, mut b] = [sevens, more].map(|used| Config {
            placed: (),
            cover: 0,
            state: 0,
            used,
            mark: 0,
        });
        supply.compact(&mut [&mut a, &mut b]);
        assert_eq!((a.used, supply.classes.len()), (NONE_USED, 1));
        let next = |value, used| supply.write_of(value, used).map(|write| write.number);
        assert_eq!(next(7, a.used), None);
        assert_eq!((next(8, a.used), next(8, b.used)), (Some(1), Some(3)));
    }
}
