//! Shrinks non-linearizable candidates by weakening their operations, and keeps the smallest.
//!
//! Simply deleting an operation can create a violation, such as a read whose write is gone. So
//! *weakening* gives a completed update an unknown outcome, and deletes only observers. Both steps
//! preserve linearizability (R7 in `engines`). Open updates that no call can observe are then
//! dropped too (R4). The rest is delta debugging (Zeller and Hildebrandt, "Simplifying and
//! isolating failure-inducing input", 2002).

use super::weaken::Only;
use crate::engines::search::Problem;
use crate::limits::{Budget, Exhausted};
use crate::model::Model;

/// A core of at most this many calls can be read at a glance.
pub(super) const READABLE_MAX: usize = 6;
/// How long to look for a better core once one is known.
const BETTER_TIME_MS: u64 = 500;
/// The budget of one check, as a multiple of the cost of finding the violation.
const CHECK_COST_FACTOR: u64 = 10;
pub(super) const CHECK_NODES_MIN: u64 = 20_000;

/// The result of shrinking.
pub(super) struct Shrunk<'m, M: Model> {
    /// The remaining non-linearizable history.
    pub core: Problem<'m, M>,
    /// Whether weakening any one more operation was tried, and found to make it linearizable.
    pub minimal: bool,
}

/// How hard a core is to read. Smaller is better.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Size {
    /// Whether the core is too large to list whole. Its open calls are then only *context*: they
    /// could have explained the results, but do not.
    pub has_context: bool,
    /// The number of calls that are listed.
    pub listed: usize,
    calls: usize,
}

impl Size {
    pub(super) fn of<M: Model>(core: &Problem<'_, M>) -> Self {
        let calls = core.calls.len();
        let has_context = calls > READABLE_MAX;
        let returns = core.moments.len() - calls;
        Size {
            has_context,
            listed: if has_context { returns } else { calls },
            calls,
        }
    }
}

/// The best core so far. Attempts are made in turn until one gives a core that can be listed whole.
pub(super) struct Smallest<'m, M: Model> {
    pub best: Option<Shrunk<'m, M>>,
    /// What is left for further attempts.
    pub budget: Budget,
    check_nodes: u64,
    is_settled: bool,
}

impl<'m, M: Model> Smallest<'m, M> {
    /// Starts without a core. It took `nodes` to find the violation.
    pub(super) fn new(budget: &Budget, nodes: u64) -> Self {
        Smallest {
            best: None,
            budget: budget.clone(),
            check_nodes: nodes.saturating_mul(CHECK_COST_FACTOR).max(CHECK_NODES_MIN),
            is_settled: false,
        }
    }

    /// Returns whether there is a core, and no reason or no time to look for a better one.
    pub(super) fn is_done(&self) -> bool {
        self.is_settled || (self.best.is_some() && self.budget.check().is_err())
    }

    /// Returns whether there is a core that lists few calls, with or without context.
    pub(super) fn is_short(&self) -> bool {
        let mut best = self.best.iter();
        best.any(|best| Size::of(&best.core).listed <= READABLE_MAX)
    }

    /// Returns the budget for checking one candidate.
    pub(super) fn check_budget(&self) -> Budget {
        self.budget.with_nodes(self.check_nodes)
    }

    /// Keeps `core` if it is the smallest so far, but goes on looking for a plainer one.
    pub(super) fn keep(&mut self, core: Option<Shrunk<'m, M>>) {
        let Some(core) = core else { return };
        self.budget = self.budget.within_ms(BETTER_TIME_MS);
        let is_better = |best: &Shrunk<'m, M>| Size::of(&core.core) < Size::of(&best.core);
        if self.best.as_ref().is_none_or(is_better) {
            self.best = Some(core);
        }
        if self.is_short() {
            self.budget = self.budget.for_refinement();
        }
    }

    /// Makes an attempt that does its own shrinking. Returns whether it gave a core.
    pub(super) fn attempt(
        &mut self,
        attempt: impl FnOnce(&Budget) -> Option<Shrunk<'m, M>>,
    ) -> bool {
        let Some(core) = (!self.is_done()).then(|| attempt(&self.budget)).flatten() else {
            return false;
        };
        match Size::of(&core.core).has_context {
            true => self.keep(Some(core)),
            false => (self.best, self.is_settled) = (Some(core), true),
        }
        true
    }

    /// Shrinks the non-linearizable candidate that `propose` finds. Returns whether it found one.
    pub(super) fn shrink(
        &mut self,
        propose: impl FnOnce(&Budget) -> Option<Problem<'m, M>>,
    ) -> bool {
        let budget = self.check_budget();
        self.attempt(|_| Some(shrink(propose(&budget)?, &budget)))
    }
}

/// Weakens as many calls as possible, oldest first.
pub(super) fn shrink<'m, M: Model>(mut core: Problem<'m, M>, budget: &Budget) -> Shrunk<'m, M> {
    let without = |core: &Problem<'m, M>, returns: &[u32]| {
        let stays = |call| returns.binary_search(&core.return_of(call)).is_err();
        core.weakened(core.moments.len(), stays)
            .cut_at_violation(budget)
    };
    // Observers go first: weakening removes them, while updates only lose their return.
    remove_chunks(&mut core, |it| it.returns(Only::Observers), without, budget);
    let minimal = remove_chunks(&mut core, |it| it.returns(Only::All), without, budget);
    Shrunk { core, minimal }
}

/// Removes pieces of a non-linearizable history, in chunks of decreasing size. `without` returns
/// the rest if that is still not linearizable.
///
/// Returns whether the result is minimal, meaning that no single piece can be removed.
pub(super) fn remove_chunks<H, Piece>(
    history: &mut H,
    pieces_of: impl Fn(&H) -> Vec<Piece>,
    without: impl Fn(&H, &[Piece]) -> Result<Option<H>, Exhausted>,
    budget: &Budget,
) -> bool {
    let mut pieces = pieces_of(history);
    let mut size = pieces.len();
    loop {
        let (mut from, mut is_changed, mut is_certain) = (0, false, true);
        while from < pieces.len() {
            if budget.check().is_err() {
                return false;
            }
            match without(history, &pieces[from..pieces.len().min(from + size)]) {
                Ok(Some(rest)) => {
                    *history = rest;
                    pieces = pieces_of(history);
                    is_changed = true;
                }
                kept => {
                    is_certain &= kept.is_ok();
                    from += size;
                }
            }
        }
        if size <= 1 && !is_changed {
            return is_certain;
        }
        size = size.div_ceil(2);
    }
}

/// Returns the result of the least size from 1 to `most` at which `attempt` succeeds, assuming that
/// it succeeds at all larger ones. Small sizes are tried first. In any case, the attempt at the next
/// smaller size has failed.
pub(super) fn least<T>(most: usize, mut attempt: impl FnMut(usize) -> Option<T>) -> Option<T> {
    let (mut failed, mut size) = (0, 1);
    let mut found = loop {
        if failed >= most {
            return None;
        }
        match attempt(size) {
            Some(found) => break found,
            None => (failed, size) = (size, most.min(size * 2)),
        }
    };
    while size - failed > 1 {
        let middle = failed.midpoint(size);
        match attempt(middle) {
            Some(smaller) => (found, size) = (smaller, middle),
            None => failed = middle,
        }
    }
    Some(found)
}
