//! The state of the engine, and the steps that place one update in a configuration.

use super::config::{Config, ConfigSet, DEAD};
use super::supply::Supply;
use super::trail::Trail;
use super::window::{Pending, Window};
use crate::engines::registers::OPEN;
use crate::engines::search::{LookAhead, Mask, NONE_USED};
use crate::limits::{Account, Budget, Exhausted};
use crate::model::Access;

/// How the engine runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    /// It keeps every configuration.
    Exact(LookAhead),
    /// It looks ahead and keeps a beam of configurations.
    Beam,
    /// Like `Beam`, and it records the order.
    Order,
}

/// The number of nodes between budget checks.
const NODES_PER_CHECK: u64 = 2048;

/// Everything that is needed to derive the configurations after a moment from those before it.
#[derive(Debug)]
pub(super) struct Engine<M> {
    /// Whether to drop doomed configurations (R6), which detects violations early.
    look_ahead: bool,
    /// The current moment.
    pub now: u32,
    pub window: Window<M>,
    pub supply: Supply,
    pub trail: Option<Trail>,
    /// The maximum number of configurations to keep.
    pub beam: Option<usize>,
    /// Whether the beam has dropped any configurations. If so, an empty set proves nothing.
    pub truncated: bool,
    /// The configurations that have placed the returning call.
    pub after: ConfigSet<M>,
    /// Those that are still to place it, grouped by their last step.
    pub closure: [ConfigSet<M>; 3],
    /// The nodes spent so far. The turn is over when this exceeds `nodes_turn`.
    pub nodes: u64,
    pub nodes_turn: u64,
    /// Memory held by the caller, which also counts against the budget.
    pub caller_bytes: usize,
    budget: Budget,
    account: Account,
    next_check_at: u64,
}

impl<M: Mask> Engine<M> {
    pub(super) fn new(window: Window<M>, mode: Mode, budget: &Budget) -> Self {
        Engine {
            look_ahead: mode != Mode::Exact(LookAhead::Off),
            now: 0,
            window,
            supply: Supply::default(),
            trail: (mode == Mode::Order).then(Trail::default),
            beam: None,
            truncated: false,
            after: ConfigSet::new(),
            closure: std::array::from_fn(|_| ConfigSet::new()),
            nodes: 0,
            nodes_turn: u64::MAX,
            caller_bytes: 0,
            budget: budget.clone(),
            account: Account::new(budget),
            next_check_at: NODES_PER_CHECK,
        }
    }

    /// Returns the first configuration.
    pub(super) fn start(&mut self) -> Config<M> {
        let mut config = Config {
            placed: M::empty(self.window.width),
            cover: 0,
            state: 0,
            used: NONE_USED,
            mark: self.trail.as_mut().map_or(0, Trail::start),
        };
        self.canonicalise(&mut config);
        config
    }

    /// R2: returns the write of `value` to use first, among those invoked before `moment`. An open
    /// write is used only if none that returns is available.
    #[inline]
    pub(super) fn source(&self, value: u32, config: &Config<M>, moment: u32) -> Option<Pending> {
        let left = self.window.writes_of(value).without(&config.placed);
        self.window.earliest(&left, moment).or_else(|| {
            let open = self.supply.write_of(value, config.used);
            open.filter(|write| write.begins < moment)
        })
    }

    /// Places an update after all placed calls, and the observers that it satisfies. Returns `None`
    /// if that dooms the configuration.
    #[inline]
    pub(super) fn append(&mut self, config: &Config<M>, update: Pending) -> Option<Config<M>> {
        let mut next = self.with(config, update, false);
        next.state = update.access.leaves()?;
        next.placed = next.placed.or(&self.window.served(next.state));
        if let Access::Write(_) = update.access {
            next.cover = self.now;
        }
        (!self.is_doomed(config.state, &next)).then_some(next)
    }

    /// Marks an update as placed, without changing the state or the cover.
    #[inline]
    pub(super) fn with(&mut self, config: &Config<M>, update: Pending, hidden: bool) -> Config<M> {
        let mut next = config.clone();
        if update.returns == OPEN {
            // Writes that nothing can see are never needed again (R4), so their counts are dropped
            // to let more configurations merge.
            let is_useless = |value| self.window.is_never_seen(value, &config.placed);
            next.used = self.supply.use_one(config.used, update.index, is_useless);
        } else {
            next.placed.flip(update.index);
        }
        if let Some(trail) = &mut self.trail {
            next.mark = trail.add(config.mark, update.number, hidden, self.now);
        }
        next
    }

    /// Adds a configuration that has placed the returning call to the next set.
    #[inline]
    pub(super) fn emit(&mut self, mut config: Config<M>, returning: Pending) {
        self.canonicalise(&mut config);
        config.placed.flip(returning.index);
        self.after.push(config, &self.supply.used);
        self.nodes += 1;
    }

    /// R5: replaces a dead value with `DEAD`.
    #[inline]
    pub(super) fn canonicalise(&self, config: &mut Config<M>) {
        if config.state != DEAD && self.window.is_dead(config.state, &config.placed) {
            config.state = DEAD;
        }
    }

    /// R6: returns whether a call must still observe `value`, which the register no longer holds
    /// and no remaining call can write.
    #[inline]
    pub(super) fn is_doomed(&self, value: u32, config: &Config<M>) -> bool {
        self.look_ahead
            && value != DEAD
            && value != config.state
            && self.window.lacks(value, &config.placed)
            && !self.supply.can_write(value, config.used)
    }

    /// Counts `nodes`, and enforces the limits and the end of the turn.
    #[inline]
    pub(super) fn count(&mut self, nodes: u64) -> Result<(), Exhausted> {
        self.nodes += nodes;
        if self.nodes >= self.next_check_at {
            self.check_budget()?;
        }
        match self.nodes > self.nodes_turn {
            true => Err(Exhausted::Nodes),
            false => Ok(()),
        }
    }

    /// Updates the memory account and checks the budget.
    #[cold]
    fn check_budget(&mut self) -> Result<(), Exhausted> {
        self.next_check_at = self.nodes + NODES_PER_CHECK;
        // The current set takes turns with the buffer of `after`, so that counts twice.
        let sets = self.closure.iter().chain([&self.after; 2]);
        let bytes = sets.map(|set| set.bytes(self.window.width)).sum::<usize>()
            + self.window.bytes()
            + self.supply.bytes()
            + self.trail.as_ref().map_or(0, Trail::bytes)
            + self.caller_bytes;
        self.account.set(bytes as u64);
        self.budget.check()
    }
}
