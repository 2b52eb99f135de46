//! Chooses the calls of a core that are listed. The others are its *context*: the contradiction
//! remains whichever of them took effect, so the listed calls are not linearizable by themselves.
//!
//! Open calls are context. So is a completed update that is in the core only because it ended: if
//! it were open, it could explain a much later result.

use std::hash::BuildHasher;

use histories::{Operation, Value};
use rustc_hash::FxBuildHasher;

use super::shrink::{READABLE_MAX, Size, remove_chunks};
use super::weaken::Only;
use crate::engines::normalise::Part;
use crate::engines::search::{self, Decision, Problem};
use crate::limits::Budget;
use crate::model::{Interval, Model, ModelError};

/// How long to look for completed updates that are context.
const TIME_MS_MAX: u64 = 500;
/// With more possible states than this, any state counts as possible.
const STATES_MAX: usize = 16;

/// Returns the calls to list, in order.
pub(super) fn listed<M: Model>(core: &Problem<'_, M>, budget: &Budget) -> Vec<usize> {
    let has_context = Size::of(core).has_context;
    let mut listed: Vec<usize> = (0..core.calls.len()).collect();
    listed.retain(|&call| !(has_context && core.calls[call].open));
    if listed.len() <= READABLE_MAX || core.returns(Only::Observers).len() > READABLE_MAX {
        return listed;
    }
    let budget = budget.within_ms(TIME_MS_MAX);
    let may_be_context = |&call: &usize| {
        let is_last = core.return_of(call as u32) as usize + 1 == core.moments.len();
        !(is_last || core.is_pinned(call as u32) || core.observers[core.calls[call].class as usize])
    };
    let updates = |listed: &Vec<usize>| listed.iter().copied().filter(may_be_context).collect();
    let without = |listed: &Vec<usize>, calls: &[usize]| {
        let mut rest = listed.clone();
        rest.retain(|call| calls.binary_search(call).is_err());
        Ok(is_violated(core, &rest, &budget).then_some(rest))
    };
    remove_chunks(&mut listed, updates, without, &budget);
    listed
}

/// Returns whether the core is not linearizable even if only the `listed` calls must take effect.
pub(super) fn is_violated<M: Model>(
    core: &Problem<'_, M>,
    listed: &[usize],
    budget: &Budget,
) -> bool {
    let marked = |(call, Interval { op, begins, ends })| {
        let op = (op, ends.is_some() && listed.binary_search(&call).is_err());
        Interval { op, begins, ends }
    };
    let intervals: Vec<_> = core
        .intervals()
        .into_iter()
        .enumerate()
        .map(marked)
        .collect();
    let starts = core.starts.iter().map(|start| vec![start.clone()]);
    let model = Optional(core.model);
    let problem = Part::of_intervals(None, &intervals).problem(&model, false);
    let (decision, _) = search::decide(&problem.starting_from(starts.collect()), budget);
    matches!(decision, Decision::NotLinearizable { .. })
}

/// A model in which marked operations may have no effect. It parses nothing.
struct Optional<'m, M>(&'m M);

impl<M: Model> Model for Optional<'_, M> {
    /// The possible states. An empty list stands for all states.
    type State = Vec<M::State>;
    type Op = (M::Op, bool);

    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn parse(&self, _operation: &Operation) -> Result<Option<Self::Op>, ModelError> {
        Ok(None)
    }

    fn part(&self, _operation: &Operation, _op: &Self::Op) -> Option<Value> {
        None
    }

    fn initial(&self, _part: Option<&Value>) -> Self::State {
        Vec::new()
    }

    fn step(&self, states: &Self::State, (op, is_optional): &Self::Op) -> Option<Self::State> {
        let changed = states.iter().filter_map(|state| self.0.step(state, op));
        let unchanged = states.iter().filter(|_| *is_optional).cloned();
        let mut next: Self::State = changed.chain(unchanged).collect();
        next.sort_by_cached_key(|state| FxBuildHasher.hash_one(state));
        next.dedup();
        match next.len() {
            0 if !states.is_empty() => None,
            0..=STATES_MAX => Some(next),
            _ => Some(Vec::new()),
        }
    }

    fn state_bytes(&self, states: &Self::State) -> usize {
        states.iter().map(|state| self.0.state_bytes(state)).sum()
    }
}
