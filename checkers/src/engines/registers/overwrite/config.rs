//! Configurations, and a set that drops dominated ones.

use std::hash::BuildHasher;

use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::engines::search::{Mask, Used, UsedSets};

/// The state that represents all values that no remaining call can distinguish (R5).
pub(super) const DEAD: u32 = u32::MAX;

/// Marks a configuration that another one replaced.
const REPLACED: Used = Used::MAX;
/// Up to this many configurations a scan is faster than a table.
const SCANNED_MAX: usize = 12;
/// Up to this many configurations, pruning finds duplicates faster than insertion does.
const UNCHECKED_MAX: usize = 64;
/// A table keeps room for this many configurations.
const ROOM_KEPT: usize = 4096;

/// A family of linearizations of the history so far. Any unplaced pending write invoked before
/// `cover` can still be linearized just before the last write, along with the observers that it
/// satisfies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Config<M> {
    /// The slots of the pending calls that are placed.
    pub placed: M,
    /// The moment at which the last write was placed; 0 if there was none.
    pub cover: u32,
    /// The value, or [`DEAD`].
    pub state: u32,
    /// Open calls that are placed.
    pub used: Used,
    /// The last decision that led here, if there is a trail.
    pub mark: u32,
}

/// A set of configurations. Among those with equal placed calls and state, it drops the dominated
/// ones: a later cover and fewer used open calls are better (R3).
#[derive(Debug)]
pub(super) struct ConfigSet<M> {
    configs: Vec<Config<M>>,
    /// The last configuration with each hash of placed calls and state. Empty for a small set.
    lasts: FxHashMap<u64, u32>,
    /// For each configuration in that table, the one before it with the same hash.
    earlier: Vec<Option<u32>>,
    /// How many configurations [`visit`](ConfigSet::visit) has passed.
    visited: usize,
}

impl<M: Mask> ConfigSet<M> {
    pub(super) fn new() -> Self {
        ConfigSet {
            configs: Vec::new(),
            lasts: FxHashMap::default(),
            earlier: Vec::new(),
            visited: 0,
        }
    }

    #[inline]
    pub(super) fn clear(&mut self) {
        if !self.earlier.is_empty() {
            // Clearing takes time in proportion to the capacity, so keep that near the need.
            self.lasts.clear();
            self.lasts.shrink_to(ROOM_KEPT.max(4 * self.earlier.len()));
            self.earlier.clear();
        }
        self.configs.clear();
        self.visited = 0;
    }

    /// Like `insert`, for a set that is pruned afterwards.
    #[inline]
    pub(super) fn push(&mut self, config: Config<M>, used: &UsedSets) {
        match self.configs.len() < UNCHECKED_MAX {
            true => self.configs.push(config),
            false => self.insert(config, used),
        }
    }

    /// Inserts a configuration unless the set has one that is at least as good.
    #[inline]
    pub(super) fn insert(&mut self, config: Config<M>, used: &UsedSets) {
        if self.configs.len() <= SCANNED_MAX {
            if !self
                .configs
                .iter_mut()
                .any(|old| old.absorbs(&config, used))
            {
                self.configs.push(config);
            }
            return;
        }
        for at in self.earlier.len()..self.configs.len() {
            let earlier = self.lasts.insert(self.configs[at].key(), at as u32);
            self.earlier.push(earlier);
        }
        // A new key has no list to search, so it can be entered at once.
        let new = self.configs.len() as u32;
        let last = self.lasts.entry(config.key()).or_insert(new);
        let earlier = (*last != new).then_some(*last);
        let mut next = earlier;
        while let Some(at) = next {
            if self.configs[at as usize].absorbs(&config, used) {
                return;
            }
            next = self.earlier[at as usize];
        }
        *last = new;
        self.earlier.push(earlier);
        self.configs.push(config);
    }

    /// Returns the next configuration in insertion order, skipping replaced ones.
    pub(super) fn visit(&mut self) -> Option<Config<M>> {
        let mut rest = self.configs[self.visited..]
            .iter()
            .inspect(|_| self.visited += 1);
        rest.find(|config| config.used != REPLACED).cloned()
    }

    /// Moves the surviving configurations into `other` and reuses its buffer.
    pub(super) fn swap(&mut self, other: &mut Vec<Config<M>>) {
        self.configs.retain(|config| config.used != REPLACED);
        std::mem::swap(&mut self.configs, other);
        self.clear();
    }

    pub(super) fn bytes(&self, width: usize) -> usize {
        self.configs.capacity() * (size_of::<Config<M>>() + M::heap_bytes(width))
            + self.lasts.capacity() * size_of::<(u64, u32)>()
            + self.earlier.capacity() * size_of::<Option<u32>>()
    }
}

impl<M: Mask> Config<M> {
    fn key(&self) -> u64 {
        FxBuildHasher.hash_one((self.state, &self.placed))
    }

    /// Returns whether this is at least as good as `new`. Marks it as replaced if it is worse.
    // A call costs more than the first comparison, which usually decides.
    #[inline(always)]
    fn absorbs(&mut self, new: &Self, used: &UsedSets) -> bool {
        if self.state != new.state || self.placed != new.placed || self.used == REPLACED {
            return false;
        }
        if self.cover >= new.cover && used.is_within(self.used, new.used) {
            return true;
        }
        if new.cover >= self.cover && used.is_within(new.used, self.used) {
            self.used = REPLACED;
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(slot: u32, state: u32, cover: u32, used: Used) -> Config<[u64; 1]> {
        Config {
            placed: [1 << slot],
            cover,
            state,
            used,
            mark: 0,
        }
    }

    /// Scanned and hashed sets both keep only the best entries for given placed calls and state.
    #[test]
    fn dominated_configurations_are_dropped() {
        let mut sets = UsedSets::default();
        let one = sets.plus_one(0, 3, |_| false);
        for kinds in [2, 10, 500] {
            let mut set = ConfigSet::new();
            for round in 0..3 {
                for kind in 0..kinds {
                    let (slot, state) = (kind % 64, kind / 64);
                    set.insert(config(slot, state, round, 0), &sets);
                    set.insert(config(slot, state, round, one), &sets);
                    // This has a later cover but uses more open calls, so neither dominates.
                    set.insert(config(slot, state, 9, one), &sets);
                }
            }
            let mut kept = Vec::new();
            set.swap(&mut kept);
            assert_eq!(kept.len() as u32, kinds * 2);
            for config in kept {
                assert_eq!(config.cover, if config.used == one { 9 } else { 2 });
            }
            assert_eq!(set.visit(), None);
        }
    }
}
