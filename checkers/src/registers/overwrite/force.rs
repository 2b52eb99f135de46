//! Places a returning call, either just before the last write or after all placed calls.

use super::closure::Last;
use super::config::DEAD;
use super::engine::{ConfigOf, Engine, Returning, Stopped};
use super::supply::{NO_CLASS, Used};
use super::trail::{Step, Trail};
use crate::registers::Access;
use crate::search::Mask;

/// The write that supplies a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    /// The write in this slot.
    Slot(u32),
    /// An open write of this class.
    Open(u32),
}

impl<M: Mask, T: Trail> Engine<M, T> {
    pub(super) fn force_all(
        &mut self,
        current: &[ConfigOf<M, T>],
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        for config in current {
            if config.placed.has(returning.slot) {
                let mut kept = config.clone();
                kept.placed.remove(returning.slot);
                self.after.insert(kept, &self.supply);
                self.count()?;
            } else {
                self.force(config, returning)?;
            }
        }
        Ok(())
    }

    /// Emits every way to place the returning call, which `config` has not yet placed.
    fn force(&mut self, config: &ConfigOf<M, T>, returning: &Returning<M>) -> Result<(), Stopped> {
        let has_begun = returning.begins < config.cover;
        if has_begun && self.hide(config, returning)? {
            return Ok(());
        }
        let is_cas = matches!(returning.access, Access::Cas(..));
        if is_cas || self.supply.has_cas() || !config.placed.contains_all(&self.window.cas) {
            self.close(config, returning)
        } else {
            self.place(config.clone(), Last::Free, returning)?;
            Ok(())
        }
    }

    /// Places the returning call just before the last write. Returns `true` if placing it later
    /// would gain nothing.
    fn hide(&mut self, config: &ConfigOf<M, T>, returning: &Returning<M>) -> Result<bool, Stopped> {
        match returning.access {
            // Writing the current value again at the end is at least as good.
            Access::Write(value) if value == config.state => Ok(false),
            Access::Write(value) => {
                let mut hidden = config.clone();
                hidden.placed.add(returning.slot);
                let call = self.window.slot(returning.slot).call;
                hidden.mark = self.record(hidden.mark, call, true);
                self.serve_hidden(&mut hidden, value);
                let hiding_suffices = self.is_never_seen(value, &hidden.placed);
                if !self.is_doomed(value, &hidden) {
                    self.emit(hidden, returning)?;
                }
                Ok(hiding_suffices)
            }
            Access::Read(value) => {
                self.hide_source(config, value, returning)?;
                Ok(false)
            }
            Access::Not(value) => {
                for source in self.sources_except(value, config, Some(config.cover)) {
                    self.hide_source(config, source, returning)?;
                }
                Ok(false)
            }
            Access::Cas(..) => Ok(false),
        }
    }

    /// R5: returns whether it is enough to hide a write of `value`. The value must be dead, and no
    /// `Not` call may remain, because a visible write could satisfy it.
    fn is_never_seen(&self, value: u32, placed: &M) -> bool {
        self.window.is_dead(value, placed) && !self.window.has_unplaced_not(placed)
    }

    /// Satisfies the returning observer with a write placed just before the last write.
    fn hide_source(
        &mut self,
        config: &ConfigOf<M, T>,
        value: u32,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        if let Some(source) = self.source(value, config, Some(config.cover)) {
            let mut hidden = config.clone();
            self.take(&mut hidden, source, true);
            self.serve_hidden(&mut hidden, value);
            if hidden.state == value || !self.is_doomed(value, &hidden) {
                self.emit(hidden, returning)?;
            }
        }
        Ok(())
    }

    /// Places the pending observers that a hidden write satisfies.
    fn serve_hidden(&self, config: &mut ConfigOf<M, T>, value: u32) {
        let served = self.window.served(value).without(&config.placed);
        let served = self.window.begun_before(&served, config.cover);
        config.placed.add_all(&served);
    }

    /// Places the returning call after all placed calls. For an observer, this places a write that
    /// satisfies it.
    pub(super) fn place(
        &mut self,
        config: ConfigOf<M, T>,
        last: Last,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        // A write would hide an `Enabling` or `Unseen` step and make it pointless.
        let may_cover = last == Last::Free;
        match returning.access {
            Access::Write(value) if may_cover => {
                self.place_write(config, Source::Slot(returning.slot), value, returning)
            }
            Access::Read(value) if may_cover => match self.source(value, &config, None) {
                Some(source) => self.place_write(config, source, value, returning),
                None => Ok(()),
            },
            Access::Not(value) if may_cover => {
                for other in self.sources_except(value, &config, None) {
                    if let Some(source) = self.source(other, &config, None) {
                        self.place_write(config.clone(), source, other, returning)?;
                    }
                }
                Ok(())
            }
            Access::Cas(old, new) if config.state == old => {
                let mut placed = config;
                placed.placed.add(returning.slot);
                let call = self.window.slot(returning.slot).call;
                placed.mark = self.record(placed.mark, call, false);
                self.enter(&mut placed, new);
                match self.is_doomed(old, &placed) {
                    true => Ok(()),
                    false => self.emit(placed, returning),
                }
            }
            _ => Ok(()),
        }
    }

    /// Appends a write that is, or satisfies, the returning call, and emits the result.
    fn place_write(
        &mut self,
        mut config: ConfigOf<M, T>,
        source: Source,
        value: u32,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        match self.cover_with(&mut config, source, value) {
            true => self.emit(config, returning),
            false => Ok(()),
        }
    }

    /// Places a write after all placed calls. Returns `false` if that dooms the configuration.
    pub(super) fn cover_with(
        &mut self,
        config: &mut ConfigOf<M, T>,
        source: Source,
        value: u32,
    ) -> bool {
        let left = config.state;
        self.take(config, source, false);
        self.enter(config, value);
        config.cover = self.now;
        left == value || !self.is_doomed(left, config)
    }

    /// Returns the values other than `value` that have an unplaced write. Dead values are all
    /// equivalent (R5), so R2 treats their writes as one class and only the first is kept.
    fn sources_except(&self, value: u32, config: &ConfigOf<M, T>, cover: Option<u64>) -> Vec<u32> {
        let mut values = Vec::new();
        for slot in self.window.writes.without(&config.placed).slots() {
            if let Access::Write(other) = self.window.slot(slot).access {
                values.push(other);
            }
        }
        for (class, of) in (0..).zip(self.supply.classes()) {
            if let Access::Write(other) = of.access
                && self.supply.next(config.used, class).is_some()
            {
                values.push(other);
            }
        }
        values.sort_unstable();
        values.dedup();
        values.retain(|&other| other != value);
        self.keep_one_dead(&mut values, config, cover);
        values
    }

    fn keep_one_dead(&self, values: &mut Vec<u32>, config: &ConfigOf<M, T>, cover: Option<u64>) {
        let first = |value: u32| match self.source(value, config, cover)? {
            Source::Slot(slot) => Some((self.window.slot(slot).deadline, 0)),
            Source::Open(class) => {
                let (begins, _) = self.supply.next(config.used, class)?;
                Some((u64::MAX, begins))
            }
        };
        let is_dead = |value: u32| self.window.is_dead(value, &config.placed);
        let mut best: Option<((u64, u64), u32)> = None;
        values.retain(|&value| {
            if !is_dead(value) {
                return true;
            }
            if let Some(order) = first(value)
                && best.is_none_or(|(least, _)| order < least)
            {
                best = Some((order, value));
            }
            false
        });
        values.extend(best.map(|(_, value)| value));
    }

    /// R2: returns the write of `value` to use first. It must be invoked before `cover`, if given.
    pub(super) fn source(
        &self,
        value: u32,
        config: &ConfigOf<M, T>,
        cover: Option<u64>,
    ) -> Option<Source> {
        let of = self.window.value(value);
        let mut left = of.writes.without(&config.placed);
        if let Some(cover) = cover {
            left = self.window.begun_before(&left, cover);
        }
        let open = || {
            let (begins, _) = (of.open_writes != NO_CLASS)
                .then(|| self.supply.next(config.used, of.open_writes))??;
            let has_begun = cover.is_none_or(|cover| begins < cover);
            has_begun.then_some(Source::Open(of.open_writes))
        };
        let bounded = self.window.earliest(&left).map(Source::Slot);
        // R2: use an open write only if no equal write that returns is available.
        bounded.or_else(open)
    }

    /// Marks the write as placed, without updating the state or the cover.
    pub(super) fn take(&mut self, config: &mut ConfigOf<M, T>, source: Source, hidden: bool) {
        let call = match source {
            Source::Slot(slot) => {
                config.placed.add(slot);
                self.window.slot(slot).call
            }
            Source::Open(class) => {
                let next = self.supply.next(config.used, class);
                config.used = self.use_one(config, class);
                next.map_or(u32::MAX, |(_, call)| call)
            }
        };
        config.mark = self.record(config.mark, call, hidden);
    }

    /// Sets the register's value and places the observers that it satisfies.
    pub(super) fn enter(&self, config: &mut ConfigOf<M, T>, value: u32) {
        config.state = value;
        config.placed.add_all(&self.window.served(value));
    }

    /// Uses one more open call of `class`. Writes of dead values are never needed again (R4), so
    /// their counts are dropped to let more configurations merge.
    pub(super) fn use_one(&mut self, config: &ConfigOf<M, T>, class: u32) -> Used {
        let Engine { supply, window, .. } = self;
        supply.plus_one(config.used, class, |supply, class| {
            let Access::Write(value) = supply.classes()[class as usize].access else {
                return false;
            };
            window.is_dead(value, &config.placed) && !window.has_unplaced_not(&config.placed)
        })
    }

    /// Adds a configuration that has placed the returning call to the next set.
    pub(super) fn emit(
        &mut self,
        mut config: ConfigOf<M, T>,
        returning: &Returning<M>,
    ) -> Result<(), Stopped> {
        self.canonicalise(&mut config);
        config.placed.remove(returning.slot);
        self.after.insert(config, &self.supply);
        self.count()
    }

    /// R5: replaces a dead value with `DEAD`.
    #[inline]
    pub(super) fn canonicalise(&self, config: &mut ConfigOf<M, T>) {
        if config.state != DEAD && self.window.is_dead(config.state, &config.placed) {
            config.state = DEAD;
        }
    }

    /// R6: returns whether overwriting or using up `value` has doomed the configuration.
    #[inline]
    pub(super) fn is_doomed(&self, value: u32, config: &ConfigOf<M, T>) -> bool {
        self.look_ahead
            && value != DEAD
            && self
                .window
                .is_doomed(value, &config.placed, config.used, &self.supply)
    }

    pub(super) fn record(&mut self, mark: T::Mark, call: u32, hidden: bool) -> T::Mark {
        let moment = self.now;
        self.trail.add(
            mark,
            Step {
                call,
                hidden,
                moment,
            },
        )
    }
}
