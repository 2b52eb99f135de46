//! Resource limits and cancellation for checks.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// Work that a verdict does not need gets this fraction of the limits.
const OPTIONAL_PARTS: u32 = 4;
/// The time limit of one cross-check.
const CROSS_CHECK_TIME: Duration = Duration::from_secs(1);

/// Resource limits for a check. Reaching a limit gives the verdict `Unknown`, never `Valid`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The time limit for the whole check, in milliseconds. If a violation is found late,
    /// explaining it may take a tenth longer.
    pub time_ms: u64,
    /// The memory limit for all searches together, in bytes, estimated from their table sizes.
    pub memory_bytes: u64,
    /// The number of keys searched in parallel. 0 means one per processor.
    pub threads: usize,
    /// Whether to find every non-linearizable key instead of stopping at the first, and to explain
    /// the violation in full even if that takes longer than the verdict did.
    pub all: bool,
}

impl Limits {
    /// Returns the limits for work that follows the verdict of a check started at `begin`. It gets
    /// the time that is left, but at least `least_ms`.
    pub(crate) fn after_verdict(&self, begin: Instant, least_ms: u64) -> Limits {
        let elapsed = u64::try_from(begin.elapsed().as_millis()).unwrap_or(u64::MAX);
        Limits {
            time_ms: self.time_ms.saturating_sub(elapsed).max(least_ms),
            memory_bytes: self.memory_bytes / u64::from(OPTIONAL_PARTS),
            ..*self
        }
    }

    /// Maps the parts on the allowed number of threads. The largest begin first, so that none is
    /// left to run alone at the end.
    pub(crate) fn in_parallel<'p, P: Sync, R: Send>(
        &self,
        parts: &'p [P],
        size: fn(&P) -> usize,
        work: impl Fn(&'p P) -> R + Sync,
    ) -> Vec<R> {
        let mut order: Vec<usize> = (0..parts.len()).collect();
        order.sort_by_cached_key(|&part| std::cmp::Reverse(size(&parts[part])));
        let taken = AtomicUsize::new(0);
        let worker = || -> Vec<(usize, R)> {
            let own = std::iter::from_fn(|| order.get(taken.fetch_add(1, Ordering::Relaxed)));
            own.map(|&part| (part, work(&parts[part]))).collect()
        };
        let pool = rayon::ThreadPoolBuilder::new().num_threads(self.threads);
        // Use the current thread if there is only one part or thread, or no pool can be created.
        let done = match (parts.len() > 1 && self.threads != 1).then(|| pool.build()) {
            Some(Ok(pool)) => pool.broadcast(|_| worker()),
            Some(Err(_)) | None => vec![worker()],
        };
        let mut results = Vec::from_iter(parts.iter().map(|_| None));
        for (part, result) in done.into_iter().flatten() {
            results[part] = Some(result);
        }
        results.into_iter().flatten().collect()
    }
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

/// A shared handle that cancels a check. A cancelled check has the verdict `Unknown`.
#[derive(Debug, Clone, Default)]
pub struct Cancel(Arc<Flags>);

#[derive(Debug, Default)]
struct Flags {
    cancelled: AtomicBool,
    violated_at: OnceLock<Instant>,
}

impl Cancel {
    /// Creates a handle that is not cancelled.
    pub fn new() -> Self {
        Cancel::default()
    }

    /// Cancels the checks that use this handle or a clone of it.
    pub fn cancel(&self) {
        self.0.cancelled.store(true, Ordering::Relaxed);
    }

    /// Returns whether the handle was cancelled.
    pub fn is_cancelled(&self) -> bool {
        self.0.cancelled.load(Ordering::Relaxed)
    }

    /// Records that a check has found a violation. The linearizability check does so before it
    /// explains one, for a caller that cannot wait for the explanation.
    pub fn note_violation(&self) {
        self.0.violated_at.get_or_init(Instant::now);
    }

    /// Returns whether a violation was noted.
    pub fn has_violation(&self) -> bool {
        self.violated_at().is_some()
    }

    /// Returns when the first violation was noted.
    pub fn violated_at(&self) -> Option<Instant> {
        self.0.violated_at.get().copied()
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
    /// The cross-checks of all keys end by then, which leaves time for the keys that wait.
    cross_check_deadline: Option<Instant>,
    pub(crate) memory_bytes: u64,
    /// The limit on nodes (units of work) for one search, or `u64::MAX` for none.
    pub(crate) nodes: u64,
    held_bytes: Arc<AtomicU64>,
    pub(crate) cancel: Cancel,
    /// The place of this search in an order of all, and the last place that is still of interest.
    rank: u64,
    last_rank: Arc<AtomicU64>,
    allowance: Option<Arc<Allowance>>,
    /// The steps taken so far, if this is the budget of a refinement.
    steps: Option<Arc<AtomicU64>>,
}

/// The limit for each *refinement*: work that only improves the explanation of a violation.
///
/// It is in steps, so that a history is always explained in the same way. A step is a node of the
/// general search, or a call that a model's own algorithm reads: roughly a microsecond.
#[derive(Debug)]
struct Allowance {
    steps: u64,
    has_cut: AtomicBool,
}

impl Budget {
    pub(crate) fn new(limits: &Limits, cancel: &Cancel) -> Self {
        let (now, time) = (Instant::now(), Duration::from_millis(limits.time_ms));
        Budget {
            deadline: now.checked_add(time),
            cross_check_deadline: now.checked_add(time / OPTIONAL_PARTS),
            cancel: cancel.clone(),
            ..Budget::of_memory(limits.memory_bytes)
        }
    }

    /// Creates a budget that limits only memory.
    pub(crate) fn of_memory(memory_bytes: u64) -> Self {
        Budget {
            deadline: None,
            cross_check_deadline: None,
            memory_bytes,
            nodes: u64::MAX,
            held_bytes: Arc::default(),
            cancel: Cancel::new(),
            rank: 0,
            last_rank: Arc::new(AtomicU64::new(u64::MAX)),
            allowance: None,
            steps: None,
        }
    }

    /// Allows each refinement this many steps.
    pub(crate) fn allowing(self, steps: u64) -> Self {
        let has_cut = AtomicBool::new(false);
        Budget {
            allowance: Some(Arc::new(Allowance { steps, has_cut })),
            ..self
        }
    }

    /// Returns the budget for a refinement. Within a refinement, it is that of the outer one.
    pub(crate) fn for_refinement(&self) -> Self {
        Budget {
            steps: Some(self.steps.clone().unwrap_or_default()),
            ..self.clone()
        }
    }

    /// Counts steps, if they belong to a refinement.
    pub(crate) fn spend(&self, steps: usize) {
        if let Some(taken) = &self.steps {
            taken.fetch_add(steps as u64, Ordering::Relaxed);
        }
    }

    /// Returns whether this refinement has used up its steps. The caller must then end it.
    pub(crate) fn is_spent(&self) -> bool {
        let (Some(allowance), Some(taken)) = (&self.allowance, &self.steps) else {
            return false;
        };
        let is_spent = taken.load(Ordering::Relaxed) > allowance.steps;
        allowance.has_cut.fetch_or(is_spent, Ordering::Relaxed);
        is_spent
    }

    /// Returns whether any refinement was cut short for lack of steps.
    pub(crate) fn has_cut(&self) -> bool {
        (self.allowance.iter()).any(|it| it.has_cut.load(Ordering::Relaxed))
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

    /// Returns the share for a second opinion on a part that is already decided.
    pub(crate) fn for_cross_check(self) -> Self {
        let own = self.deadline.map(|_| Instant::now() + CROSS_CHECK_TIME);
        let deadlines = [own, self.deadline, self.cross_check_deadline];
        Budget {
            deadline: deadlines.into_iter().flatten().min(),
            memory_bytes: self.memory_bytes / u64::from(OPTIONAL_PARTS),
            ..self
        }
    }

    /// Returns a copy for the search that has this place among those that share the budget.
    pub(crate) fn with_rank(self, rank: u64) -> Self {
        Budget { rank, ..self }
    }

    /// Stops every search that shares this budget and has a later place.
    pub(crate) fn stop_after(&self, rank: u64) {
        self.last_rank.fetch_min(rank, Ordering::Relaxed);
    }

    /// Returns whether the searches at this place were stopped.
    pub(crate) fn has_stopped(&self, rank: u64) -> bool {
        rank > self.last_rank.load(Ordering::Relaxed)
    }

    /// Checks cancellation, memory use and the deadline. Call this every few hundred nodes.
    pub(crate) fn check(&self) -> Result<(), Exhausted> {
        self.check_ahead(Duration::ZERO)
    }

    /// Like [`Budget::check`], for a caller that needs some time to stop.
    pub(crate) fn check_ahead(&self, stopping: Duration) -> Result<(), Exhausted> {
        if self.cancel.is_cancelled() || self.has_stopped(self.rank) {
            return Err(Exhausted::Cancelled);
        }
        if self.held_bytes.load(Ordering::Relaxed) > self.memory_bytes {
            return Err(Exhausted::Memory);
        }
        let is_late = |deadline| Instant::now() + stopping >= deadline;
        if self.is_spent() || self.deadline.is_some_and(is_late) {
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
