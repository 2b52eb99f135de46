//! Shrinks a non-linearizable history by weakening its operations.
//!
//! Simply deleting an operation can create a violation, such as a read whose write is gone. So
//! *weakening* gives a completed update an unknown outcome, and deletes only observers. Both steps
//! preserve linearizability (`checker.md` R7). Open updates that no call can observe are then
//! dropped too (R4). The rest is delta debugging (Zeller and Hildebrandt, "Simplifying and
//! isolating failure-inducing input", 2002).

use super::place;
use super::weaken::{Only, Weaken};
use crate::Model;
use crate::limits::Budget;
use crate::oracle;
use crate::registers::{self, Access, Excerpt};
use crate::search::{self, Decision, Problem};

/// The budget of one check, as a multiple of the cost of finding the violation.
const CHECK_COST_FACTOR: u64 = 10;
const CHECK_NODES_MIN: u64 = 20_000;
/// The number of trailing returns in the first window tried.
const WINDOW_FIRST: usize = 4;

/// A core with more calls than this is shrunk again with the earlier history dropped.
const READABLE_MAX: usize = 6;
/// With more returns than this, first try dropping all but the last few. Dropping a long prefix is
/// cheaper than weakening it.
const WHOLE_RETURNS_MAX: usize = 128;
/// How long to look for a smaller core by weakening, after dropping the prefix has found one.
const SMALLER_TIME_MS: u64 = 500;
/// The maximum number of returns kept when the prefix is dropped.
const LOCAL_RETURNS_MAX: usize = 4_096;

/// The result of shrinking.
pub(crate) struct Shrunk<P> {
    /// The remaining non-linearizable history.
    pub core: P,
    /// Whether weakening any one more operation was tried, and found to make it linearizable.
    pub minimal: bool,
    /// Whether the general search linearized a core that a faster engine rejected.
    pub contradicted: bool,
}

/// Shrinks a non-linearizable history as far as the budget allows.
///
/// Starts from the calls in `hint` if they contradict each other. Otherwise works on the shortest
/// non-linearizable prefix, which ends at `event` if known (linearizability is prefix-closed).
pub(crate) fn shrink<P: Weaken>(
    whole: P,
    event: Option<usize>,
    hint: Option<&[u32]>,
    nodes: u64,
    budget: &Budget,
) -> Shrunk<P> {
    let upto = |end: usize| whole.weakened(end, |_| true);
    if let Some(calls) = hint {
        let budget = check_budget(nodes, budget);
        let hinted = whole.weakened(whole.moments(), |call| calls.contains(&call));
        if let Some(hinted) = cut_if_bad(hinted, &budget) {
            // The hint needs nothing after its last return.
            let last = calls.iter().map(|&call| whole.return_of(call) as usize);
            let end = last.max().map_or(whole.moments(), |last| last + 1);
            let end = event.map_or(end, |event| end.min(event + 1));
            let is_long = hinted.calls() > oracle::OPERATIONS_MAX;
            let hinted = || Shrinker::new(hinted, budget.clone()).shrink_by_weakening();
            // Local violations are simple, so their budget ignores the cost of finding the hint.
            let local = || shrink_suffix(&upto(end), 0, &budget);
            return match is_long.then(local).flatten() {
                Some(local) => local.or_smaller(|| Some(hinted())),
                None if is_long => hinted(),
                None => hinted().or_smaller(local),
            };
        }
    }
    let whole = event.map_or_else(|| upto(whole.moments()), |event| upto(event + 1));
    // When values repeat, much of a core serves only to rule out older values. So also try
    // dropping the prefix, and try that first if the history is long.
    let is_long = whole.returns(Only::All).len() > WHOLE_RETURNS_MAX;
    let before = match is_long {
        true => shrink_suffix(&whole, nodes, budget),
        false => None,
    };
    match before {
        Some(local) if local.is_readable() => local,
        Some(local) => local.or_smaller(|| {
            let budget = budget.within_ms(SMALLER_TIME_MS);
            Some(shrink_window(whole, nodes, &budget))
        }),
        None if is_long => shrink_window(whole, nodes, budget),
        None => {
            let all = whole.weakened(whole.moments(), |_| true);
            shrink_window(all, nodes, budget).or_smaller(|| shrink_suffix(&whole, nodes, budget))
        }
    }
}

/// Weakens everything before the last few returns, then shrinks the rest.
fn shrink_window<P: Weaken>(whole: P, nodes: u64, budget: &Budget) -> Shrunk<P> {
    let mut shrinker = Shrinker::new(whole, check_budget(nodes, budget));
    shrinker.shrink_to_window();
    shrinker.shrink_by_weakening()
}

/// Looks for a suffix that is not linearizable by itself, and shrinks it. `whole` need not be known
/// to contain a violation.
pub(crate) fn shrink_suffix<P: Weaken>(
    whole: &P,
    nodes: u64,
    budget: &Budget,
) -> Option<Shrunk<P>> {
    let budget = check_budget(nodes, budget);
    let end = bad_suffix(whole, &budget)?;
    Some(Shrinker::new(end, budget).shrink_by_weakening())
}

/// Shrinks a short non-linearizable history by weakening alone.
pub(crate) fn shrink_all<P: Weaken>(whole: P, nodes: u64, budget: &Budget) -> Shrunk<P> {
    Shrinker::new(whole, check_budget(nodes, budget)).shrink_by_weakening()
}

/// Returns the budget of one check, given the `nodes` spent on finding the violation.
fn check_budget(nodes: u64, budget: &Budget) -> Budget {
    let nodes = nodes.saturating_mul(CHECK_COST_FACTOR);
    budget.with_nodes(nodes.max(CHECK_NODES_MIN))
}

/// Returns the candidate truncated at its violation, if it is proven non-linearizable.
pub(super) fn cut_if_bad<P: Weaken>(candidate: P, budget: &Budget) -> Option<P> {
    match candidate.decide(budget) {
        Decision::NotLinearizable { event } => Some(candidate.weakened(event + 1, |_| true)),
        Decision::Linearizable | Decision::Undecided { .. } => None,
    }
}

/// Finds the shortest suffix that is not linearizable by itself. A suffix consists of the last few
/// returns and the calls still pending at the cut.
fn bad_suffix<P: Weaken>(whole: &P, budget: &Budget) -> Option<P> {
    let returns = whole.returns(Only::All);
    let most = returns.len().min(LOCAL_RETURNS_MAX);
    let bad = |window: usize| {
        // Cut right after a return, where the fewest calls are pending.
        let before = returns[..returns.len() - window].last();
        let cut = before.map_or(0, |&before| before as usize + 1);
        let candidate = whole.without_before(cut)?;
        cut_if_bad(against_updates(&candidate), budget).or_else(|| cut_if_bad(candidate, budget))
    };
    let mut good = 0;
    let mut window = 1;
    let mut found = loop {
        if good >= most || budget.check().is_err() {
            return None;
        }
        match bad(window) {
            Some(found) => break found,
            None => good = window,
        }
        window = (window * 2).min(most);
    };
    // A longer suffix only adds constraints, so bisect for the shortest.
    while window - good > 1 && budget.check().is_ok() {
        let middle = good.midpoint(window);
        match bad(middle) {
            Some(shorter) => (found, window) = (shorter, middle),
            None => good = middle,
        }
    }
    Some(found)
}

struct Shrinker<P> {
    /// The smallest non-linearizable history so far.
    current: P,
    budget: Budget,
    /// Whether any check was undecided since this flag was last reset.
    undecided: bool,
}

impl<P: Weaken> Shrunk<P> {
    /// Returns whether the core is small enough to read at a glance.
    pub(crate) fn is_readable(&self) -> bool {
        self.core.calls() <= READABLE_MAX
    }

    /// Returns `other` if this core is not readable and `other` is smaller. Otherwise keeps `self`.
    pub(crate) fn or_smaller(self, other: impl FnOnce() -> Option<Self>) -> Self {
        if self.is_readable() {
            return self;
        }
        match other() {
            Some(other) if other.core.calls() < self.core.calls() => other,
            _ => self,
        }
    }
}

impl<P: Weaken> Shrinker<P> {
    /// Creates a shrinker that limits each check to `budget`.
    fn new(current: P, budget: Budget) -> Self {
        Shrinker {
            current,
            budget,
            undecided: false,
        }
    }

    /// Tries growing windows of trailing returns, because most violations are local.
    fn shrink_to_window(&mut self) {
        let mut window = WINDOW_FIRST;
        loop {
            let returns = self.current.returns(Only::All);
            if window * 2 > returns.len() {
                return;
            }
            let first = returns[returns.len() - window];
            if self.budget.check().is_err() {
                return;
            }
            if self.weaken(|position| position < first) {
                return;
            }
            window *= 4;
        }
    }

    fn shrink_by_weakening(mut self) -> Shrunk<P> {
        // Observers go first: weakening removes them, while updates only lose their return.
        self.shrink_by_chunks(Only::Observers);
        let minimal = self.shrink_by_chunks(Only::All);
        Shrunk {
            core: self.current,
            minimal,
            contradicted: false,
        }
    }

    /// Weakens calls in chunks of decreasing size, oldest first. Returns whether the result is
    /// minimal, meaning that no single remaining call can be weakened.
    fn shrink_by_chunks(&mut self, only: Only) -> bool {
        let mut chunk = self.current.returns(only).len().div_ceil(2).max(1);
        loop {
            let mut from = 0;
            let mut changed = false;
            self.undecided = false;
            loop {
                let returns = self.current.returns(only);
                let Some(rest @ [_, ..]) = returns.get(from..) else {
                    break;
                };
                let weakened = &rest[..chunk.min(rest.len())];
                if self.weaken(|position| weakened.binary_search(&position).is_ok()) {
                    changed = true;
                } else {
                    from += chunk;
                }
                if self.budget.check().is_err() {
                    return false;
                }
            }
            match chunk {
                1 if !changed => return !self.undecided,
                _ => chunk = chunk.div_ceil(2),
            }
        }
    }

    /// Tries to weaken the calls whose return positions match `weakens`. Returns whether the
    /// violation survived and the result was kept.
    fn weaken(&mut self, weakens: impl Fn(u32) -> bool) -> bool {
        let current = &self.current;
        let candidate =
            current.weakened(current.moments(), |call| !weakens(current.return_of(call)));
        self.replace(candidate)
    }

    /// Adopts the candidate, truncated at its violation, if it is proven non-linearizable.
    fn replace(&mut self, candidate: P) -> bool {
        match candidate.decide(&self.budget) {
            Decision::NotLinearizable { event } => {
                self.current = candidate.weakened(event + 1, |_| true);
                true
            }
            Decision::Linearizable => false,
            Decision::Undecided { .. } => {
                self.undecided = true;
                false
            }
        }
    }
}

/// Weakens everything except blind updates and the last call to return. A stale observation still
/// shows in the result, which is much cheaper to decide.
fn against_updates<P: Weaken>(whole: &P) -> P {
    let last = whole.moments().saturating_sub(1) as u32;
    whole.weakened(whole.moments(), |call| {
        whole.return_of(call) == last || whole.is_blind(call)
    })
}

impl<M: Model> Weaken for Problem<'_, M> {
    fn moments(&self) -> usize {
        self.moments.len()
    }

    fn calls(&self) -> usize {
        self.calls.len()
    }

    fn returns(&self, only: Only) -> Vec<u32> {
        let wanted = |call: u32| {
            let class = self.calls[call as usize].class;
            (only == Only::All || self.observers[class as usize]) && !self.is_pinned(call)
        };
        (0..)
            .zip(&self.moments)
            .filter(|(_, moment)| moment.returns && wanted(moment.call))
            .map(|(position, _)| position)
            .collect()
    }

    fn return_of(&self, call: u32) -> u32 {
        self.returns[call as usize]
    }

    fn is_blind(&self, call: u32) -> bool {
        let class = self.calls[call as usize].class as usize;
        let op = &self.classes[class];
        !self.observers[class] && self.model.observed(op).is_none()
    }

    fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self {
        Problem::weakened(self, end, bounded)
    }

    fn without_before(&self, cut: usize) -> Option<Self> {
        Problem::without_before(self, cut)
    }

    fn decide(&self, budget: &Budget) -> Decision {
        place::decide_without_search(self, budget).unwrap_or_else(|| search::decide(self, budget).0)
    }
}

impl Weaken for Excerpt {
    fn moments(&self) -> usize {
        self.history.moments.len()
    }

    fn calls(&self) -> usize {
        self.history.calls.len()
    }

    fn returns(&self, only: Only) -> Vec<u32> {
        let wanted = |moment: u32| {
            let access = self.history.calls[(moment >> 1) as usize].access;
            only == Only::All || matches!(access, Access::Read(_) | Access::Not(_))
        };
        (0..)
            .zip(&self.history.moments)
            .filter(|(_, moment)| *moment & 1 == 1 && wanted(**moment))
            .map(|(position, _)| position)
            .collect()
    }

    fn return_of(&self, call: u32) -> u32 {
        self.history.calls[call as usize].returns
    }

    fn is_blind(&self, call: u32) -> bool {
        matches!(self.history.calls[call as usize].access, Access::Write(_))
    }

    fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self {
        Excerpt::weakened(self, end, bounded)
    }

    fn without_before(&self, cut: usize) -> Option<Self> {
        self.may_begin_anywhere
            .then(|| Excerpt::without_before(self, cut))
    }

    fn decide(&self, budget: &Budget) -> Decision {
        registers::decide_excerpt(self, budget)
    }
}
