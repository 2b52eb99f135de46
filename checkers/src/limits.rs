//! Resource limits and cancellation for checks.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Resource limits for a check. Reaching a limit gives the verdict `Unknown`, never `Valid`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The time limit for the whole check, in milliseconds. If a violation is found late,
    /// explaining it may take a fifth longer.
    pub time_ms: u64,
    /// The memory limit for all searches together, in bytes, estimated from their table sizes.
    pub memory_bytes: u64,
    /// The number of keys searched in parallel. 0 means one per processor.
    pub threads: usize,
    /// Whether to find every non-linearizable key instead of stopping at the first.
    pub all: bool,
}

impl Limits {
    /// Returns the limits for work that follows the verdict of a check started at `begin`.
    pub(crate) fn after_verdict(&self, begin: Instant) -> Limits {
        Limits {
            time_ms: time_left_ms(self.time_ms, begin),
            ..*self
        }
    }
}

/// Returns what is left of `time_ms` since `begin`, but at least a fifth of it.
pub(crate) fn time_left_ms(time_ms: u64, begin: Instant) -> u64 {
    let elapsed = u64::try_from(begin.elapsed().as_millis()).unwrap_or(u64::MAX);
    time_ms.saturating_sub(elapsed).max(time_ms / 5)
}

impl Default for Limits {
    /// One minute, 2 GiB, all processors.
    fn default() -> Self {
        Limits {
            time_ms: 60_000,
            memory_bytes: 2 << 30,
            threads: 0,
            all: false,
        }
    }
}

/// A shared flag that cancels a check. A cancelled check has the verdict `Unknown`.
#[derive(Debug, Clone, Default)]
pub struct Cancel(Arc<AtomicBool>);

impl Cancel {
    /// Creates an unset flag.
    pub fn new() -> Self {
        Cancel::default()
    }

    /// Sets the flag for all clones.
    pub fn cancel(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    /// Returns whether the flag is set.
    pub fn is_cancelled(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// The limit that stopped a search.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exhausted {
    Time,
    Memory,
    Nodes,
    Cancelled,
}

/// The resources available to a search. The searches of all keys share one budget.
#[derive(Debug, Clone)]
pub(crate) struct Budget {
    deadline: Option<Instant>,
    memory_bytes: u64,
    /// The limit on nodes (units of work) for one search, or `u64::MAX` for none.
    pub(crate) nodes: u64,
    held_bytes: Arc<AtomicU64>,
    cancel: Cancel,
    /// Set when another key was found in violation.
    stop: Cancel,
}

impl Budget {
    pub(crate) fn new(limits: &Limits, cancel: &Cancel) -> Self {
        Budget {
            deadline: Instant::now().checked_add(Duration::from_millis(limits.time_ms)),
            cancel: cancel.clone(),
            ..Budget::of_memory(limits.memory_bytes)
        }
    }

    /// Creates a budget that limits only memory.
    pub(crate) fn of_memory(memory_bytes: u64) -> Self {
        Budget {
            deadline: None,
            memory_bytes,
            nodes: u64::MAX,
            held_bytes: Arc::default(),
            cancel: Cancel::new(),
            stop: Cancel::new(),
        }
    }

    /// Returns a copy with the given node limit.
    pub(crate) fn with_nodes(&self, nodes: u64) -> Self {
        Budget {
            nodes,
            ..self.clone()
        }
    }

    /// Returns a copy whose deadline is at most `time_ms` from now.
    pub(crate) fn within_ms(&self, time_ms: u64) -> Self {
        let requested = Instant::now().checked_add(Duration::from_millis(time_ms));
        Budget {
            deadline: [self.deadline, requested].into_iter().flatten().min(),
            ..self.clone()
        }
    }

    /// Stops every search that shares this budget.
    pub(crate) fn stop(&self) {
        self.stop.cancel();
    }

    /// Checks cancellation, memory use and the deadline. Call this every few hundred nodes.
    pub(crate) fn check(&self) -> Result<(), Exhausted> {
        self.check_ahead(Duration::ZERO)
    }

    /// Like [`Budget::check`], for a caller that needs some time to stop.
    pub(crate) fn check_ahead(&self, stopping: Duration) -> Result<(), Exhausted> {
        if self.cancel.is_cancelled() || self.stop.is_cancelled() {
            return Err(Exhausted::Cancelled);
        }
        if self.held_bytes.load(Ordering::Relaxed) > self.memory_bytes {
            return Err(Exhausted::Memory);
        }
        if self
            .deadline
            .is_some_and(|deadline| Instant::now() + stopping >= deadline)
        {
            return Err(Exhausted::Time);
        }
        Ok(())
    }
}

/// One search's share of the tracked memory. It is released on drop.
#[derive(Debug)]
pub(crate) struct Account {
    held_bytes: Arc<AtomicU64>,
    own_bytes: u64,
}

impl Account {
    pub(crate) fn new(budget: &Budget) -> Self {
        Account {
            held_bytes: Arc::clone(&budget.held_bytes),
            own_bytes: 0,
        }
    }

    /// Records the search's current memory use.
    pub(crate) fn set(&mut self, bytes: u64) {
        // The addition wraps, so it also applies a decrease.
        let change = bytes.wrapping_sub(self.own_bytes);
        self.held_bytes.fetch_add(change, Ordering::Relaxed);
        self.own_bytes = bytes;
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        self.set(0);
    }
}
