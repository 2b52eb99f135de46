//! Places a returning call, either just before the last write or after all placed calls.

use super::config::Config;
use super::engine::Engine;
use super::window::Pending;
use crate::engines::registers::OPEN;
use crate::engines::search::Mask;
use crate::model::Access;

impl<M: Mask> Engine<M> {
    /// Emits every way to place the returning call just before the last write. Returns `true` if
    /// placing it later would gain nothing.
    pub(super) fn hide(&mut self, config: &Config<M>, returning: Pending) -> bool {
        match returning.access {
            // Writing the current value again at the end is at least as good as hiding it.
            Access::Write(value) if value != config.state => {
                let hidden = self.hidden(config, returning, value);
                let suffices = self.window.is_never_seen(value, &hidden.placed);
                if !self.is_doomed(value, &hidden) {
                    self.emit(hidden, returning);
                }
                return suffices;
            }
            Access::Write(_) | Access::Cas(..) => {}
            Access::Read(_) | Access::Not(_) => {
                self.each_source(config, returning, config.cover, |engine, write, value| {
                    let hidden = engine.hidden(config, write, value);
                    (!engine.is_doomed(value, &hidden)).then_some(hidden)
                });
            }
        }
        false
    }

    /// Emits every way to place the returning call after all placed calls. For an observer, this
    /// places a write that satisfies it.
    pub(super) fn place(&mut self, config: &Config<M>, returning: Pending) {
        if returning.access.leaves().is_none() {
            self.each_source(config, returning, OPEN, |engine, write, _| {
                engine.append(config, write)
            });
        } else if returning.access.accepts(config.state)
            && let Some(next) = self.append(config, returning)
        {
            self.emit(next, returning);
        }
    }

    /// Places a write of `value` just before the last write, with the observers that it satisfies.
    #[inline]
    fn hidden(&mut self, config: &Config<M>, write: Pending, value: u32) -> Config<M> {
        let mut hidden = self.with(config, write, true);
        for slot in self.window.served(value).without(&hidden.placed).slots() {
            if self.window.slot(slot).begins < config.cover {
                hidden.placed.flip(slot);
            }
        }
        hidden
    }

    /// Emits what `place` makes of each write that satisfies the returning observer and was invoked
    /// before `moment`.
    #[inline]
    fn each_source(
        &mut self,
        config: &Config<M>,
        observer: Pending,
        moment: u32,
        place: impl Fn(&mut Self, Pending, u32) -> Option<Config<M>>,
    ) {
        let try_write = |engine: &mut Self, write: Pending, value| {
            if let Some(next) = place(engine, write, value) {
                engine.emit(next, observer);
            }
        };
        if let Access::Read(value) = observer.access {
            if let Some(write) = self.source(value, config, moment) {
                try_write(self, write, value);
            }
            return;
        }
        let pending = self.window.writes.without(&config.placed);
        let pending = pending.slots().map(|slot| self.window.slot(slot));
        let writes = pending.chain(self.supply.writes(config.used));
        let mut values: Vec<u32> = writes.filter_map(|write| write.access.leaves()).collect();
        values.retain(|&value| observer.access.accepts(value));
        values.sort_unstable();
        values.dedup();
        // Dead values are all equivalent (R5), so R2 treats their writes as one class.
        let mut first_dead: Option<(Pending, u32)> = None;
        let urgency = |write: Pending| (write.returns, write.begins);
        for value in values {
            let Some(write) = self.source(value, config, moment) else {
                continue;
            };
            if !self.window.is_dead(value, &config.placed) {
                try_write(self, write, value);
            } else if first_dead.is_none_or(|(first, _)| urgency(write) < urgency(first)) {
                first_dead = Some((write, value));
            }
        }
        if let Some((write, value)) = first_dead {
            try_write(self, write, value);
        }
    }
}
