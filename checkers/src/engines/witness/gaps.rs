//! Inserts open operations into the gaps of a fixed order, until every step is legal.
//!
//! A gap stays empty until a step is illegal. The search then changes what some earlier gaps hold,
//! and keeps the rest. It takes the first change that gets past that step.
//!
//! Likely changes come first. Changing the n-th gap before the illegal step, or the one with the
//! n-th latest insertion, divides an *allowance* by n. Inserting the n-th latest open operation
//! divides it by n + 1. The allowance doubles until a change is found or the budget is spent.
//!
//! The search can miss an order if many open operations show their effect only much later, as in a
//! deep stack.

use std::collections::BTreeSet;

use rustc_hash::FxHashSet;

use crate::limits::Budget;
use crate::model::{Interval, Model};

/// Each step copies the state, so an ever-growing state would take quadratic time.
pub(super) const STATE_BYTES_MAX: usize = 16 << 10;
/// How many of the latest gaps can still be changed. Each keeps a state.
const GAPS_MAX: usize = 1_024;
/// The search gets this many nodes for each step of the order, and can save up to the maximum.
const NODES_PER_STEP: u64 = 512;
const NODES_MAX: u64 = 2_000_000;
/// Trying a step costs one node, and one more for this much state.
const BYTES_PER_NODE: usize = 128;
/// The allowance doubles this often.
const ALLOWANCE_BITS: u32 = 20;
/// The price of filling a whole gap with the latest open operations, and the largest such gap.
const WHOLE_PRICE: usize = 16;
const WHOLE_ROOM_MAX: u64 = 256;

/// A completed call, and how many open calls may directly precede it.
pub(super) struct Step {
    pub call: usize,
    pub room: u64,
}

/// Why no order was found.
pub(super) enum Stop {
    NoOrder,
    /// The check reached a limit, or the state is too large.
    Limit,
}

/// Returns the calls of `steps` with open calls between them, in an order where all are legal.
pub(super) fn fill<M: Model>(
    model: &M,
    initial: &M::State,
    history: &[Interval<M::Op>],
    steps: &[Step],
    budget: &Budget,
) -> Result<Vec<usize>, Stop> {
    let spare = observed_open(model, initial, history);
    let mut search = Search {
        model,
        history,
        steps,
        gaps: gaps(history, steps, spare.first()).ok_or(Stop::NoOrder)?,
        spare,
        inserted: Vec::new(),
        former: Vec::new(),
        goal: 0,
        passed: 0,
        nodes: NODES_MAX.min(history.len() as u64 * NODES_PER_STEP),
        budget,
    };
    let (mut at, mut gap, mut state) = (0, 0, initial.clone());
    while let Some(step) = steps.get(at) {
        if model.state_bytes(&state) > STATE_BYTES_MAX || budget.check().is_err() {
            return Err(Stop::Limit);
        }
        if search.gaps.get(gap).is_some_and(|gap| gap.at == at) {
            search.gaps[gap].before = Some(state.clone());
            if let Some(old) = gap.checked_sub(GAPS_MAX) {
                search.gaps[old].before = None;
            }
            state = search.refill(gap, state);
            gap += 1;
        }
        if let Some(next) = model.step(&state, &history[step.call].op) {
            (at, state) = (at + 1, next);
            continue;
        }
        let Some(changed) = search.mend(at, gap) else {
            return Err(budget.check().map_or(Stop::Limit, |()| Stop::NoOrder));
        };
        (gap, state) = changed;
        at = search.gaps[gap].at;
    }
    let open = search.inserted.iter();
    let open = open.map(|&(gap, call)| (search.gaps[gap].at, call));
    let completed = steps.iter().map(|step| step.call).enumerate();
    let mut order: Vec<(usize, usize)> = open.chain(completed).collect();
    order.sort_by_key(|(at, _)| *at);
    Ok(order.into_iter().map(|(_, call)| call).collect())
}

/// Returns the open updates that a result may depend on (R4).
fn observed_open<M: Model>(
    model: &M,
    initial: &M::State,
    history: &[Interval<M::Op>],
) -> BTreeSet<usize> {
    let (mut open, completed): (Vec<usize>, Vec<usize>) =
        (0..history.len()).partition(|&call| history[call].ends.is_none());
    open.retain(|&call| !model.is_observer(&history[call].op));
    if !open.is_empty() {
        let ops = |calls: &[usize]| Vec::from_iter(calls.iter().map(|&call| &history[call].op));
        let starts = std::slice::from_ref(initial);
        let mut unobserved = (model.unobserved(starts, &ops(&completed), &ops(&open))).into_iter();
        open.retain(|_| unobserved.next() != Some(true));
    }
    open.into_iter().collect()
}

/// Returns the gaps that an open call from `first` on fits. `None` if the steps defy real time.
fn gaps<Op, State>(
    history: &[Interval<Op>],
    steps: &[Step],
    first: Option<&usize>,
) -> Option<Vec<Gap<State>>> {
    let (mut gaps, mut begun) = (Vec::new(), history.len());
    for (at, step) in steps.iter().enumerate().rev() {
        let ends = history[step.call].ends?;
        while history[..begun].last()?.begins > ends {
            begun -= 1;
        }
        (step.call < begun).then_some(())?;
        if step.room > 0 && first.is_some_and(|&first| first < begun) {
            let before = None;
            gaps.push(Gap { at, begun, before });
        }
    }
    gaps.reverse();
    Some(gaps)
}

/// The place before the step `at`.
struct Gap<State> {
    at: usize,
    /// How many calls begin before any step from here on returns.
    begun: usize,
    /// The state before the gap, while it can still be changed.
    before: Option<State>,
}

/// Calls are numbered in invocation order.
struct Search<'a, M: Model> {
    model: &'a M,
    history: &'a [Interval<M::Op>],
    steps: &'a [Step],
    gaps: Vec<Gap<M::State>>,
    /// The open calls that are not inserted.
    spare: BTreeSet<usize>,
    /// The gaps and open calls so far, in order.
    inserted: Vec<(usize, usize)>,
    /// What the gaps from here on held when they were last passed, in reverse order.
    former: Vec<(usize, usize)>,
    /// The illegal step, and the number of gaps before it.
    goal: usize,
    passed: usize,
    nodes: u64,
    budget: &'a Budget,
}

impl<M: Model> Search<'_, M> {
    /// Changes some of the first `passed` gaps so that the step `goal` is legal. Returns the first
    /// of them and the state before it. Their new contents are in `former`.
    fn mend(&mut self, goal: usize, passed: usize) -> Option<(usize, M::State)> {
        // `fill` has inserted all of `former` again.
        self.former.clear();
        let earned = goal.checked_sub(self.goal)? as u64 * NODES_PER_STEP;
        self.nodes = NODES_MAX.min(self.nodes + earned);
        (self.goal, self.passed) = (goal, passed);
        for allowance in (1..=ALLOWANCE_BITS).map(|bits| 1 << bits) {
            for gap in (0..passed).rev().take(GAPS_MAX) {
                self.rewind(gap);
                if self.price(gap) < allowance
                    && let Some(state) = self.gaps[gap].before.clone()
                    && self.change(gap, &state, allowance)
                {
                    self.former.clear();
                    self.rewind(gap);
                    self.drop_needless(gap, &state);
                    return Some((gap, state));
                }
            }
            while let Some((gap, call)) = self.former.pop() {
                self.spare.remove(&call);
                self.inserted.push((gap, call));
            }
        }
        None
    }

    /// Drops the calls in `former` that the goal does not need. A later step may need them.
    fn drop_needless(&mut self, gap: usize, state: &M::State) {
        for at in (0..self.former.len()).rev() {
            let (held, mut is_needless) = (self.former.remove(at), false);
            self.attempt(|search| {
                let state = search.refill(gap, state.clone());
                is_needless = search.nodes > 0 && search.follow(gap, state, 0);
                false
            });
            if !is_needless {
                self.former.insert(at, held);
            }
        }
    }

    /// Moves the contents of the gaps from `first` on to `former`.
    fn rewind(&mut self, first: usize) {
        while let Some((gap, call)) = self.inserted.pop_if(|(gap, _)| *gap >= first) {
            self.spare.insert(call);
            self.former.push((gap, call));
        }
    }

    /// Returns by how much a change of `gap` divides the allowance.
    fn price(&self, gap: usize) -> usize {
        let later = self.former.partition_point(|it| it.0 > gap);
        match self.former.get(later) {
            Some(held) if held.0 == gap => (later + 1).min(self.passed - gap),
            _ => self.passed - gap,
        }
    }

    /// Returns whether other contents of `gap` lead past the goal. They stay inserted if so.
    fn change(&mut self, gap: usize, state: &M::State, allowance: usize) -> bool {
        let allowance = allowance / self.price(gap);
        if allowance < 2 || self.nodes == 0 || self.budget.check().is_err() {
            return false;
        }
        let Gap { at, begun, .. } = self.gaps[gap];
        let (room, was_filled) = (self.steps[at].room, !self.former_of(gap).is_empty());
        if self.extend(gap, state, room, allowance)
            || (was_filled && self.follow(gap, state.clone(), allowance / 2))
        {
            return true;
        }
        // After a fault, many open operations often take effect in a row.
        allowance >= WHOLE_PRICE
            && (2..=WHOLE_ROOM_MAX).contains(&room)
            && self.attempt(|search| {
                let latest = search.spare.range(..begun).rev().take(room as usize);
                let latest: Vec<usize> = latest.copied().collect();
                let state = search.insert_all(gap, latest, state.clone());
                search.follow(gap, state, allowance / WHOLE_PRICE)
            })
    }

    /// Tries to insert up to `room` more calls.
    fn extend(&mut self, gap: usize, state: &M::State, room: u64, allowance: usize) -> bool {
        let (mut call, mut price, mut tried) = (self.gaps[gap].begun, 2, FxHashSet::default());
        while let Some(&earlier) = self.spare.range(..call).next_back()
            && (room > 0 && price <= allowance && self.nodes > 0)
        {
            let left = allowance / price;
            (call, price) = (earlier, price + 1);
            let is_found = tried.insert(&self.history[call].op)
                && self.attempt(|search| {
                    search.insert(gap, call, state).is_some_and(|next| {
                        search.follow(gap, next.clone(), left)
                            || search.extend(gap, &next, room - 1, left)
                    })
                });
            if is_found {
                return true;
            }
        }
        false
    }

    /// Takes the steps after `gap`, and returns whether they lead past the goal.
    fn follow(&mut self, gap: usize, mut state: M::State, allowance: usize) -> bool {
        let (from, mut gap) = (self.gaps[gap].at, gap + 1);
        self.attempt(|search| {
            for at in from..=search.goal {
                if gap < search.passed && search.gaps[gap].at == at {
                    if search.change(gap, &state, allowance) {
                        return true;
                    }
                    state = search.refill(gap, state);
                    gap += 1;
                }
                match search.step(&state, search.steps[at].call) {
                    Some(next) => state = next,
                    None => return false,
                }
            }
            true
        })
    }

    /// Takes back what `attempt` inserted, unless it succeeds.
    fn attempt(&mut self, attempt: impl FnOnce(&mut Self) -> bool) -> bool {
        let before = self.inserted.len();
        attempt(self) || {
            let inserted = self.inserted.drain(before..);
            self.spare.extend(inserted.map(|(_, call)| call));
            false
        }
    }

    /// Returns the calls that `gap` held, in reverse order.
    fn former_of(&self, gap: usize) -> Vec<usize> {
        let from = self.former.partition_point(|it| it.0 > gap);
        let held = self.former[from..].iter().take_while(|it| it.0 == gap);
        held.map(|it| it.1).collect()
    }

    fn refill(&mut self, gap: usize, state: M::State) -> M::State {
        self.insert_all(gap, self.former_of(gap), state)
    }

    /// Inserts those of `calls` that fit, from the last to the first.
    fn insert_all(&mut self, gap: usize, calls: Vec<usize>, state: M::State) -> M::State {
        let insert = |state, call| self.insert(gap, call, &state).unwrap_or(state);
        calls.into_iter().rev().fold(state, insert)
    }

    /// Inserts the call if it is spare, legal and changes the state.
    fn insert(&mut self, gap: usize, call: usize, state: &M::State) -> Option<M::State> {
        let next = self.step(state, call).filter(|next| next != state)?;
        self.spare.take(&call)?;
        self.inserted.push((gap, call));
        Some(next)
    }

    fn step(&mut self, state: &M::State, call: usize) -> Option<M::State> {
        let cost = 1 + self.model.state_bytes(state) / BYTES_PER_NODE;
        self.nodes = self.nodes.saturating_sub(cost as u64);
        self.model.step(state, &self.history[call].op)
    }
}
