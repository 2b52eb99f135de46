//! Advances the configuration set by one invocation or return.

use super::closure::Closure;
use super::config::{Config, ConfigSet};
use super::prune::prune;
use super::supply::{NONE_USED, Supply, Used};
use super::trail::Trail;
use super::window::{Slot, Window, plain};
use crate::limits::{Account, Budget, Exhausted};
use crate::registers::Access;
use crate::search::Mask;

/// The number of nodes between budget checks.
const NODES_PER_CHECK: u64 = 2048;

/// The reason why processing a return was interrupted. The return can be retried.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stopped {
    /// This turn's nodes are used up.
    TurnOver,
    /// A limit is reached.
    Exhausted(Exhausted),
}

/// The set of configurations after some moments of a history.
#[derive(Debug)]
pub(super) struct Engine<M: Mask, T: Trail> {
    /// Whether to drop doomed configurations (R6), which detects violations early.
    pub look_ahead: bool,
    /// The current moment.
    pub now: u64,
    pub window: Window<M>,
    pub supply: Supply,
    pub current: Vec<Config<M, T::Mark>>,
    pub trail: T,
    /// The maximum number of configurations to keep.
    pub beam: Option<usize>,
    /// Whether the beam has dropped any configurations.
    pub truncated: bool,
    /// The nodes spent so far. The turn is over when this exceeds `nodes_turn`.
    pub nodes: u64,
    pub nodes_turn: u64,
    /// The peak number of configurations.
    pub configs_max: usize,
    pub after: ConfigSet<M, T::Mark>,
    pub closure: Closure<M, T::Mark>,
    budget: Budget,
    account: Account,
    next_check_at: u64,
    /// Memory held by the caller, which also counts against the budget.
    pub caller_bytes: usize,
}

/// The call that returns now.
#[derive(Debug)]
pub(super) struct Returning<M> {
    pub slot: u32,
    pub access: Access<u32>,
    pub begins: u64,
    /// The slots of all calls with the same access.
    pub same_access: M,
}

/// A configuration of an engine.
pub(super) type ConfigOf<M, T> = Config<M, <T as Trail>::Mark>;

impl<M: Mask, T: Trail> Engine<M, T> {
    /// Creates an engine for up to `width` pending calls and for values below `values`.
    pub(super) fn new(width: usize, values: usize, look_ahead: bool, budget: &Budget) -> Self {
        let mut window = Window::new(width);
        window.make_room(values);
        Engine {
            look_ahead,
            now: 0,
            window,
            supply: Supply::new(),
            current: Vec::new(),
            trail: T::default(),
            beam: None,
            truncated: false,
            nodes: 0,
            nodes_turn: u64::MAX,
            configs_max: 0,
            after: ConfigSet::new(),
            closure: Closure::new(),
            budget: budget.clone(),
            account: Account::new(budget),
            next_check_at: NODES_PER_CHECK,
            caller_bytes: 0,
        }
    }

    /// Adds a possible start value.
    pub(super) fn start(&mut self, value: u32, width: usize) {
        let mut config = Config {
            placed: M::empty(width),
            cover: 0,
            state: value,
            used: NONE_USED,
            mark: self.trail.start(value),
        };
        self.canonicalise(&mut config);
        if !self.current.iter().any(|other| other.state == config.state) {
            self.current.push(config);
        }
        self.configs_max = self.current.len();
    }

    /// Handles the invocation of a call that returns at `deadline`. `slot` must be free.
    pub(super) fn begin(&mut self, slot: u32, call: u32, access: Access<u32>, deadline: u64) {
        let access = plain(access);
        self.window.mark_invoked(access, false);
        let begins = self.now;
        self.window.occupy(
            slot,
            Slot {
                access,
                begins,
                deadline,
                call,
            },
        );
        let mut current = std::mem::take(&mut self.current);
        match access {
            Access::Read(value) => {
                for config in &mut current {
                    if config.state == value {
                        config.placed.add(slot);
                        self.canonicalise(config);
                    }
                }
            }
            Access::Not(value) => {
                for config in &mut current {
                    if config.state != value {
                        config.placed.add(slot);
                    }
                }
            }
            Access::Write(_) | Access::Cas(..) => {}
        }
        self.current = current;
    }

    /// Handles the invocation of an open call, which may take effect at any later time or never.
    /// Open observers constrain nothing and are ignored.
    pub(super) fn begin_open(&mut self, call: u32, access: Access<u32>) {
        let access = plain(access);
        if let Access::Write(_) | Access::Cas(..) = access {
            self.window.mark_invoked(access, true);
            let class = self.window.class_or_new(access, &mut self.supply);
            self.supply.begin(class, self.now, call);
        }
    }

    /// Handles the return of the call in `slot` by placing it, and any calls it needs, in every
    /// configuration. Returns `false` if no configuration survives. On error the set is unchanged.
    pub(super) fn end(&mut self, slot: u32) -> Result<bool, Stopped> {
        self.count()?;
        let call = *self.window.slot(slot);
        if self.current.iter().all(|config| config.placed.has(slot)) {
            // Dead values and dominance were already handled when the call was placed.
            for config in &mut self.current {
                config.placed.remove(slot);
            }
        } else {
            let current = std::mem::take(&mut self.current);
            let returning = Returning {
                slot,
                access: call.access,
                begins: call.begins,
                same_access: self.same_access(call.access),
            };
            self.after.clear();
            let worked = self.force_all(&current, &returning);
            self.current = current;
            worked?;
            self.settle();
        }
        if matches!(call.access, Access::Not(_)) {
            self.window.shift_nots(-1);
        }
        self.window.vacate(slot);
        Ok(!self.current.is_empty())
    }

    /// Returns whether the beam has dropped configurations. If so, an empty set proves nothing.
    pub(super) fn is_truncated(&self) -> bool {
        self.truncated
    }

    /// Returns whether enough garbage has built up to call `compact`.
    pub(super) fn wants_compaction(&self) -> bool {
        self.supply.wants_compaction() || self.trail.wants_compaction()
    }

    /// Frees supply and trail entries that neither the current configurations nor `others` use.
    pub(super) fn compact<'c>(&mut self, others: impl Iterator<Item = &'c mut ConfigOf<M, T>>)
    where
        M: 'c,
        T: 'c,
    {
        let mut alive: Vec<&mut ConfigOf<M, T>> = Vec::new();
        alive.extend(&mut self.current);
        // Push one by one, because these references have a longer lifetime.
        for other in others {
            alive.push(other);
        }
        let before: Vec<Access<u32>> = self.supply.classes().iter().map(|of| of.access).collect();
        let mut used: Vec<Used> = alive.iter().map(|config| config.used).collect();
        used.sort_unstable();
        used.dedup();
        let moved = self.supply.compact(&used);
        for config in &mut alive {
            let at = used.partition_point(|&used| used < config.used);
            config.used = moved[at];
        }
        self.window.relink(&before, &mut self.supply);
        let mut marks: Vec<_> = alive.iter_mut().map(|config| &mut config.mark).collect();
        self.trail.compact(&mut marks);
    }

    /// Estimates the memory in use.
    pub(super) fn bytes(&self) -> usize {
        let heap = self
            .current
            .first()
            .map_or(0, |config| config.placed.heap_bytes());
        self.window.bytes()
            + self.supply.bytes()
            + self.trail.bytes()
            + self.after.bytes()
            + self.closure.bytes()
            + self.current.capacity() * (size_of::<ConfigOf<M, T>>() + heap)
            + self.caller_bytes
    }

    /// Makes `after` the current set, prunes it and applies the beam.
    fn settle(&mut self) {
        self.after.swap(&mut self.current);
        if self.current.len() > 1 {
            prune(&mut self.current, &self.window, &self.supply);
        }
        if let Some(beam) = self.beam
            && self.current.len() > beam
        {
            let supply = &self.supply;
            self.current
                .sort_by_key(|config| (supply.total(config.used), u64::MAX - config.cover));
            self.current.truncate(beam);
            self.truncated = true;
        }
        self.configs_max = self.configs_max.max(self.current.len());
    }

    /// Returns the slots of the updates with this access.
    fn same_access(&self, access: Access<u32>) -> M {
        let none = || self.window.writes.without(&self.window.writes);
        match access {
            Access::Write(value) => self.window.value(value).writes.clone(),
            Access::Cas(old, new) => {
                let of = |value| self.window.cas_value(value);
                match (of(old), of(new)) {
                    (Some(old), Some(new)) => old.from.and(&new.to),
                    _ => none(),
                }
            }
            Access::Read(_) | Access::Not(_) => none(),
        }
    }

    /// Counts one node and enforces the limits.
    #[inline]
    pub(super) fn count(&mut self) -> Result<(), Stopped> {
        self.nodes += 1;
        if self.nodes >= self.next_check_at {
            self.check_budget()?;
        }
        match self.nodes > self.nodes_turn {
            true => Err(Stopped::TurnOver),
            false => Ok(()),
        }
    }

    /// Updates the memory account and checks the budget.
    #[cold]
    fn check_budget(&mut self) -> Result<(), Stopped> {
        self.next_check_at = self.nodes + NODES_PER_CHECK;
        let bytes = self.bytes() as u64;
        self.account.set(bytes);
        self.budget.check().map_err(Stopped::Exhausted)
    }
}
