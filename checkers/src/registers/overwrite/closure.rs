//! Explores the sequences of compare-and-sets (CAS) that can precede a returning call. Unlike a
//! write, a CAS does not hide the previous value, so every order matters.

use super::config::{Config, ConfigSet};
use super::engine::{ConfigOf, Engine, Returning, Stopped};
use super::supply::NO_CLASS;
use super::trail::Trail;
use crate::registers::Access;
use crate::search::Mask;

/// The number of configurations that one return may visit, as a multiple of the beam width.
const CLOSURE_PER_BEAM: usize = 16;

/// The last step that led to a configuration. It restricts the next step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Last {
    /// Anything may follow.
    Free = 0,
    /// A write that was placed only to enable a CAS from its value.
    Enabling = 1,
    /// An open CAS whose value is not yet observed. It is useful only if the next step observes it.
    Unseen = 2,
}

/// The configurations to visit, grouped by their last step.
#[derive(Debug)]
pub(super) struct Closure<M, K> {
    sets: [ConfigSet<M, K>; 3],
    done: [usize; 3],
}

impl<M: Mask, T: Trail> Engine<M, T> {
    /// Emits every way to place the returning call after all placed calls. CAS calls and the writes
    /// that enable them may come in between.
    pub(super) fn close(
        &mut self,
        config: &ConfigOf<M, T>,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        let nodes_max = self
            .beam
            .map_or(usize::MAX, |beam| beam.saturating_mul(CLOSURE_PER_BEAM));
        self.closure.clear();
        self.reach(config.clone(), Last::Free, returning)?;
        let mut visited = 0;
        while let Some((config, last)) = self.closure.next() {
            self.count()?;
            visited += 1;
            if visited > nodes_max {
                self.truncated = true;
                break;
            }
            self.place(config.clone(), last, returning)?;
            self.move_pending_cas(&config, returning)?;
            self.move_open_cas(&config, returning)?;
            if last == Last::Free {
                self.move_enabling(&config, returning)?;
            }
        }
        Ok(())
    }

    /// Tries each pending CAS that is legal in the configuration.
    fn move_pending_cas(
        &mut self,
        config: &ConfigOf<M, T>,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        let Some(of) = self.window.cas_value(config.state) else {
            return Ok(());
        };
        let mut left = of.from.without(&config.placed);
        // R2: the returning call goes first in its class.
        left = left.without(&returning.same_access);
        while let Some(slot) = left.slots().next() {
            let Access::Cas(_, to) = self.window.slot(slot).access else {
                return Ok(());
            };
            let same = match self.window.cas_value(to) {
                Some(of) => left.and(&of.to),
                None => left.clone(),
            };
            left = left.without(&same);
            if let Some(first) = self.window.earliest(&same) {
                let mut moved = config.clone();
                moved.placed.add(first);
                let call = self.window.slot(first).call;
                moved.mark = self.record(moved.mark, call, false);
                self.enter(&mut moved, to);
                if !self.is_doomed(config.state, &moved) {
                    self.reach(moved, Last::Free, returning)?;
                }
            }
        }
        Ok(())
    }

    /// Tries each open CAS that is legal in the configuration.
    fn move_open_cas(
        &mut self,
        config: &ConfigOf<M, T>,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        let Some(of) = self.window.cas_value(config.state) else {
            return Ok(());
        };
        let (from, mut next) = (of.from.clone(), of.open_from);
        while next != NO_CLASS {
            let class = next;
            let of = &self.supply.classes()[class as usize];
            let access = of.access;
            next = of.next_from;
            let Access::Cas(_, to) = access else {
                continue;
            };
            let Some((_, call)) = self.supply.next(config.used, class) else {
                continue;
            };
            // R2: an equal CAS that must return goes first.
            let closed = self.window.cas_value(to).map(|of| from.and(&of.to));
            if closed.is_some_and(|closed| !config.placed.contains_all(&closed)) {
                continue;
            }
            let mut moved = config.clone();
            moved.used = self.use_one(&moved, class);
            moved.mark = self.record(moved.mark, call, false);
            self.enter(&mut moved, to);
            let is_seen = moved.placed != config.placed;
            if !self.is_doomed(config.state, &moved) {
                let last = if is_seen { Last::Free } else { Last::Unseen };
                self.reach(moved, last, returning)?;
            }
        }
        Ok(())
    }

    /// Tries each write that enables a CAS.
    fn move_enabling(
        &mut self,
        config: &ConfigOf<M, T>,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        for value in self.enabling(config) {
            // The returning call goes first in its class, and placing it finishes the sequence.
            if returning.access == Access::Write(value) {
                continue;
            }
            if let Some(source) = self.source(value, config, None) {
                let mut moved = config.clone();
                if self.cover_with(&mut moved, source, value) {
                    self.reach(moved, Last::Enabling, returning)?;
                }
            }
        }
        Ok(())
    }

    /// Returns the values that would enable an unplaced CAS if they were written.
    fn enabling(&self, config: &ConfigOf<M, T>) -> Vec<u32> {
        let window = &self.window;
        let is_open = |value: u32| window.has_open_from(value, config.used, &self.supply);
        let mut values = Vec::new();
        for slot in window.cas.without(&config.placed).slots() {
            if let Access::Cas(old, _) = window.slot(slot).access {
                values.push(old);
            }
        }
        if self.supply.has_cas() {
            for slot in window.writes.without(&config.placed).slots() {
                if let Access::Write(value) = window.slot(slot).access
                    && is_open(value)
                {
                    values.push(value);
                }
            }
            let joints = self.supply.joints.iter().copied();
            values.extend(joints.filter(|&value| is_open(value)));
        }
        values.sort_unstable();
        values.dedup();
        values
    }

    /// Emits the configuration if it has placed the returning call, and queues it otherwise.
    fn reach(
        &mut self,
        config: ConfigOf<M, T>,
        last: Last,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        if config.placed.has(returning.slot) {
            return self.emit(config, returning);
        }
        self.closure.sets[last as usize].insert(config, &self.supply);
        Ok(())
    }
}

impl<M: Mask, K: Copy> Closure<M, K> {
    pub(super) fn new() -> Self {
        Closure {
            sets: [ConfigSet::new(), ConfigSet::new(), ConfigSet::new()],
            done: [0; 3],
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.sets.iter().map(ConfigSet::bytes).sum()
    }

    fn clear(&mut self) {
        for set in &mut self.sets {
            set.clear();
        }
        self.done = [0; 3];
    }

    /// Returns the next configuration to visit.
    fn next(&mut self) -> Option<(Config<M, K>, Last)> {
        for last in [Last::Free, Last::Enabling, Last::Unseen] {
            let (set, done) = (&self.sets[last as usize], &mut self.done[last as usize]);
            while *done < set.inserted() {
                *done += 1;
                if let Some(config) = set.get(*done - 1) {
                    return Some((config.clone(), last));
                }
            }
        }
        None
    }
}
