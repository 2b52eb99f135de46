//! Advances the set of configurations through a history, one invocation or return at a time.

use std::cmp::Reverse;

use super::beam::Beam;
use super::config::Config;
use super::engine::{Engine, Mode};
use super::prune::prune;
use super::trail::Trail;
use super::unobserved::unobserved;
use super::window::{Pending, Window};
use crate::engines::registers::{OPEN, RegisterHistory};
use crate::engines::search::{Decision, Mask, Search};
use crate::limits::{Budget, Exhausted};
use crate::model::Access;

/// The slot of a call that is dropped (R4).
const LEFT_OUT: u32 = u32::MAX;

/// A run along a history, resumable between turns.
#[derive(Debug)]
pub(super) struct Run<'h, M> {
    history: &'h RegisterHistory,
    engine: Engine<M>,
    /// The configurations before the moment at `position`.
    current: Vec<Config<M>>,
    position: usize,
    /// The slot that each call holds while it is pending.
    slots: Vec<u32>,
    beam: Option<Beam<M>>,
}

impl<M: Mask> Search for Run<'_, M> {
    fn advance(&mut self, nodes: u64) -> Decision {
        self.engine.nodes_turn = self.engine.nodes.saturating_add(nodes);
        while let Some(&moment) = self.history.moments.get(self.position) {
            let event = self.position;
            if let Some(beam) = &mut self.beam {
                beam.reach(event, &self.current, self.engine.truncated);
                self.engine.beam = beam.width();
                self.engine.caller_bytes = size_of_val(&self.slots[..]) + beam.bytes;
            }
            if let Err(limit) = self.step(moment) {
                return Decision::Undecided { limit, event };
            }
            self.position += 1;
            if self.current.is_empty() && !self.retry() {
                return Decision::NotLinearizable { event };
            }
            self.compact();
        }
        Decision::Linearizable
    }

    fn nodes(&self) -> u64 {
        self.engine.nodes
    }

    fn order(&self) -> Option<Vec<u32>> {
        let trail = self.engine.trail.as_ref()?;
        trail.order(self.current.first()?.mark, self.history)
    }
}

impl<'h, M: Mask> Run<'h, M> {
    pub(super) fn new(
        history: &'h RegisterHistory,
        width: usize,
        mode: Mode,
        budget: &Budget,
    ) -> Self {
        let mut slots = vec![0; history.calls.len()];
        for call in unobserved(history) {
            slots[call as usize] = LEFT_OUT;
        }
        let mut window = Window::new(width, history.values as usize);
        for (call, &slot) in history.calls.iter().zip(&slots) {
            if slot != LEFT_OUT {
                window.expect(call.access.plain(), call.returns == OPEN);
            }
        }
        let mut engine = Engine::new(window, mode, budget);
        engine.caller_bytes = size_of_val(&slots[..]);
        let current = vec![engine.start()];
        Run {
            history,
            engine,
            current,
            position: 0,
            slots,
            beam: (!matches!(mode, Mode::Exact(_))).then(Beam::new),
        }
    }

    /// Returns the call that a moment belongs to, unless it is dropped.
    #[inline]
    fn call(&self, moment: u32) -> Option<Pending> {
        let number = moment >> 1;
        let (call, slot) = (
            self.history.calls[number as usize],
            self.slots[number as usize],
        );
        (slot != LEFT_OUT).then_some(Pending {
            number,
            access: call.access.plain(),
            begins: call.begins,
            returns: call.returns,
            index: slot,
        })
    }

    /// Applies the moment at `position`. On error nothing has changed, so it can be retried.
    #[inline]
    fn step(&mut self, moment: u32) -> Result<(), Exhausted> {
        let Some(call) = self.call(moment) else {
            return Ok(());
        };
        self.engine.now = self.position as u32;
        self.engine.count(1)?;
        match moment & 1 {
            0 => self.begin(call),
            _ => self.end(call)?,
        }
        Ok(())
    }

    fn begin(&mut self, mut call: Pending) {
        let engine = &mut self.engine;
        engine
            .window
            .shift_ahead(call.access, call.returns == OPEN, -1);
        if call.returns == OPEN {
            return engine.supply.begin(call);
        }
        call.index = engine.window.free_slot();
        self.slots[call.number as usize] = call.index;
        engine.window.flip(call);
        if call.access.leaves().is_some() {
            return;
        }
        // R1: an observer is placed as soon as it is legal.
        for config in &mut self.current {
            if call.access.accepts(config.state) {
                config.placed.flip(call.index);
                if let Access::Read(_) = call.access {
                    engine.canonicalise(config);
                }
            }
        }
    }

    /// Places the returning call, and any calls it needs, in every configuration.
    fn end(&mut self, call: Pending) -> Result<(), Exhausted> {
        if self
            .current
            .iter()
            .all(|config| config.placed.has(call.index))
        {
            // Dead values and dominance were already handled when the call was placed.
            for config in &mut self.current {
                config.placed.flip(call.index);
            }
        } else {
            self.force(call)?;
            self.settle();
        }
        self.engine.window.flip(call);
        Ok(())
    }

    /// Fills the engine's next set with every way to have placed the returning call.
    fn force(&mut self, call: Pending) -> Result<(), Exhausted> {
        let engine = &mut self.engine;
        engine.after.clear();
        for config in &self.current {
            let is_placed = config.placed.has(call.index);
            if is_placed {
                let mut kept = config.clone();
                kept.placed.flip(call.index);
                engine.after.push(kept, &engine.supply.used);
            } else if !(call.begins < config.cover && engine.hide(config, call)) {
                engine.close(config, call)?;
            }
            engine.count(u64::from(is_placed))?;
        }
        Ok(())
    }

    /// Makes the engine's next set the current one, prunes it and applies the beam.
    fn settle(&mut self) {
        let (engine, current) = (&mut self.engine, &mut self.current);
        let used = &engine.supply.used;
        engine.after.swap(current);
        if current.len() > 1 {
            prune(current, &engine.window, used);
        }
        if let Some(width) = engine.beam.filter(|&width| current.len() > width) {
            current.sort_by_cached_key(|config| {
                let early = config.placed.and(&engine.window.writes).count();
                let placed = (early, Reverse(config.placed.count()));
                (used.total(config.used), !config.cover, config.state, placed)
            });
            current.truncate(width);
            engine.truncated = true;
        }
    }

    /// Returns to a checkpoint with a wider beam after the set has run empty. Returns `false` if no
    /// configuration was dropped, so that the history is not linearizable.
    fn retry(&mut self) -> bool {
        let Some(beam) = self.beam.as_mut().filter(|_| self.engine.truncated) else {
            return false;
        };
        let checkpoint = beam.widen(self.position - 1);
        self.current.clone_from(&checkpoint.configs);
        self.engine.truncated = checkpoint.truncated;
        let undone = &self.history.moments[checkpoint.position..self.position];
        self.position = checkpoint.position;
        for &moment in undone.iter().rev() {
            let Some(call) = self.call(moment) else {
                continue;
            };
            let open = call.returns == OPEN;
            if moment & 1 == 0 {
                self.engine.window.shift_ahead(call.access, open, 1);
            }
            match open {
                true => self.engine.supply.unbegin(call.access),
                false => self.engine.window.flip(call),
            }
        }
        true
    }

    /// Frees the supply and trail entries that no configuration uses, once enough have built up.
    #[inline]
    fn compact(&mut self) {
        let Engine { supply, trail, .. } = &mut self.engine;
        if supply.wants_compaction() || trail.as_ref().is_some_and(Trail::wants_compaction) {
            let checkpoints = self.beam.iter_mut().flat_map(|beam| &mut beam.checkpoints);
            let saved = checkpoints.flat_map(|checkpoint| &mut checkpoint.configs);
            let mut alive: Vec<_> = self.current.iter_mut().chain(saved).collect();
            supply.compact(&mut alive);
            if let Some(trail) = trail {
                trail.compact(&mut alive);
            }
        }
    }
}
