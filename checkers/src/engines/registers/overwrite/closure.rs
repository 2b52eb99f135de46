//! Explores the sequences of compare-and-sets (CAS) that can precede a returning call. Unlike a
//! write, a CAS does not hide the previous value, so every order matters.

use super::config::Config;
use super::engine::Engine;
use super::window::Pending;
use crate::engines::registers::OPEN;
use crate::engines::search::Mask;
use crate::limits::Exhausted;
use crate::model::Access;

/// The number of configurations that one return may visit, as a multiple of the beam width.
const CLOSURE_PER_BEAM: usize = 16;
/// Looking for writes of this many values costs as much as one node.
const VALUES_PER_NODE: u64 = 8;

/// The last step that led to a configuration. It restricts the next step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Last {
    /// Anything may follow.
    Free,
    /// A write that was placed only to enable a CAS from its value.
    Enabling,
    /// An open CAS whose value is not yet observed. It is useful only if the next step observes it.
    Unseen,
}

impl<M: Mask> Engine<M> {
    /// Emits every way to place the returning call after all placed calls. CAS calls and the writes
    /// that enable them may come in between.
    pub(super) fn close(
        &mut self,
        config: &Config<M>,
        returning: Pending,
    ) -> Result<(), Exhausted> {
        if !self.supply.has_cas && config.placed.contains_all(&self.window.cas) {
            self.place(config, returning);
            return Ok(());
        }
        let visited_max = self.beam.map(|beam| beam * CLOSURE_PER_BEAM);
        self.closure.iter_mut().for_each(|set| set.clear());
        self.reach(config.clone(), Last::Free, returning);
        let mut visited = 0;
        while let Some((config, last)) = [Last::Free, Last::Enabling, Last::Unseen]
            .into_iter()
            .find_map(|last| Some((self.closure[last as usize].visit()?, last)))
        {
            self.count(1)?;
            if Some(visited) == visited_max {
                self.truncated = true;
                break;
            }
            visited += 1;
            // A write would hide an `Enabling` or `Unseen` step and make it pointless.
            if last == Last::Free || matches!(returning.access, Access::Cas(..)) {
                self.place(&config, returning);
            }
            self.move_pending_cas(&config, returning);
            self.move_open_cas(&config, returning);
            if last == Last::Free {
                self.move_enabling(&config, returning);
            }
        }
        Ok(())
    }

    /// Tries each pending CAS that is legal in the configuration.
    fn move_pending_cas(&mut self, config: &Config<M>, returning: Pending) {
        let Some(from) = self.window.cas_from(config.state) else {
            return;
        };
        let mut left = from.without(&config.placed);
        while let Some(slot) = { left.slots().next() } {
            let access = self.window.slot(slot).access;
            let same = self.window.same_cas(access).and(&left);
            left = left.without(&same);
            // R2: the returning call goes first in its class.
            if access != returning.access
                && let Some(first) = self.window.earliest(&same, OPEN)
                && let Some(moved) = self.append(config, first)
            {
                self.reach(moved, Last::Free, returning);
            }
        }
    }

    /// Tries each open CAS that is legal in the configuration.
    fn move_open_cas(&mut self, config: &Config<M>, returning: Pending) {
        // R2: an equal CAS that must return goes first.
        let is_due = |cas: &Pending| {
            config
                .placed
                .contains_all(&self.window.same_cas(cas.access))
        };
        let open = self.supply.cas_from(config.state, config.used);
        for cas in open.filter(is_due).collect::<Vec<_>>() {
            if let Some(moved) = self.append(config, cas) {
                let is_seen = moved.placed != config.placed;
                let last = if is_seen { Last::Free } else { Last::Unseen };
                self.reach(moved, last, returning);
            }
        }
    }

    /// Tries each write that enables an unplaced CAS.
    fn move_enabling(&mut self, config: &Config<M>, returning: Pending) {
        let (window, supply) = (&self.window, &self.supply);
        let access = |slot| window.slot(slot).access;
        let cas = window.cas.without(&config.placed);
        let mut values: Vec<u32> = cas.slots().filter_map(|at| access(at).finds()).collect();
        if supply.has_cas {
            let writes = window.writes.without(&config.placed);
            let written = writes.slots().filter_map(|at| access(at).leaves());
            let enables = |&value: &u32| supply.cas_from(value, config.used).next().is_some();
            values.extend(written.chain(supply.joints.iter().copied()).filter(enables));
        }
        values.sort_unstable();
        values.dedup();
        self.nodes += values.len() as u64 / VALUES_PER_NODE;
        for value in values {
            // The returning call goes first in its class, and placing it finishes the sequence.
            if returning.access != Access::Write(value)
                && let Some(write) = self.source(value, config, OPEN)
                && let Some(moved) = self.append(config, write)
            {
                self.reach(moved, Last::Enabling, returning);
            }
        }
    }

    /// Emits the configuration if it has placed the returning call, and queues it otherwise.
    fn reach(&mut self, config: Config<M>, last: Last, returning: Pending) {
        match config.placed.has(returning.index) {
            true => self.emit(config, returning),
            false => self.closure[last as usize].insert(config, &self.supply.used),
        }
    }
}
