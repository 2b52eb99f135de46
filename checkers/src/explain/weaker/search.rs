//! Searches depth first for a sequentially consistent order of any object's operations.

use std::cmp::Reverse;
use std::rc::Rc;

use rustc_hash::FxHashSet;

use super::{Answer, Cause};
use crate::limits::Budget;
use crate::model::{Access, Interval, Model};

/// Maximum number of search steps, and the reason given at that limit.
const STEPS_MAX: u64 = 100_000;
const STEPS_MAX_REACHED: &str = "limit of 100,000 steps reached";
/// Memory limit for visited configurations, in bytes.
const REMEMBERED_BYTES_MAX: usize = 64 << 20;
/// The number of steps between budget checks.
const STEPS_PER_CHECK: u64 = 64;
/// A move asks every process. This many count as one more step of the budget, with a state of up to
/// this size.
const PROCESSES_PER_STEP: usize = 16;
const STATE_BYTES: usize = 256;

/// The input of a search.
pub(super) struct Search<'a, M: Model, A> {
    pub model: &'a M,
    /// The operations of each process, in their order.
    pub processes: &'a [Vec<Interval<M::Op>>],
    /// Returns what an operation does to a register, if the object is one. It guides the search.
    pub access: A,
}

/// A configuration: each process's position and the model state.
#[derive(PartialEq, Eq, Hash)]
struct Node<S> {
    places: Box<[u32]>,
    state: S,
}

/// Applies a process's next operation, or omits one with an unknown outcome. Moves are tried in the
/// order of this type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Move {
    omits: bool,
    /// The earliest completion of a next operation that needs the value written.
    awaited: u64,
    ends: u64,
    process: Reverse<usize>,
}

impl<M: Model, A: Fn(&M::Op) -> Option<Access<u32>>> Search<'_, M, A> {
    /// Checks that some order of the operations respects process order and explains all results.
    pub(super) fn check(&self, initial: M::State, budget: &Budget) -> Answer {
        let start = self.observe(vec![0; self.processes.len()].into(), initial);
        let mut seen = FxHashSet::from_iter([Rc::clone(&start)]);
        // Growing the table would hash every configuration again.
        let calls: usize = self.processes.iter().map(Vec::len).sum();
        seen.reserve(calls.min(STEPS_MAX as usize));
        let mut stack = vec![(None, start)];
        let (mut steps, mut bytes, mut awaited) = (0, 0, Vec::new());
        while let Some((tried, node)) = stack.last_mut() {
            if self.is_done(node) {
                return Answer::Holds;
            }
            let Some((next, state)) = self.next_move(node, *tried, &mut awaited) else {
                stack.pop();
                continue;
            };
            *tried = Some(next);
            let mut places = node.places.clone();
            places[next.process.0] += 1;
            let node = self.observe(places, state);
            steps += 1;
            if steps > STEPS_MAX {
                return Answer::Undecided(STEPS_MAX_REACHED.to_owned());
            }
            let size = self.model.state_bytes(&node.state);
            budget.spend(1 + node.places.len() * (1 + size / STATE_BYTES) / PROCESSES_PER_STEP);
            if budget.is_spent() {
                return Answer::cut_short();
            }
            if steps % STEPS_PER_CHECK == 0 && budget.check().is_err() {
                return Answer::out_of_time();
            }
            if seen.insert(Rc::clone(&node)) {
                bytes += size + size_of_val(&*node.places);
                // The table and the stack take about as much again.
                if bytes > REMEMBERED_BYTES_MAX || 2 * bytes as u64 > budget.memory_bytes {
                    return Answer::Undecided("limit of memory reached".to_owned());
                }
                stack.push((None, node));
            }
        }
        Answer::Broken(Cause::Unlocated)
    }

    /// Returns whether all remaining operations have unknown outcomes and so may be omitted.
    fn is_done(&self, node: &Node<M::State>) -> bool {
        let processes = self.processes.iter().zip(&node.places);
        let mut left = processes.flat_map(|(calls, &place)| &calls[place as usize..]);
        left.all(|call| call.ends.is_none())
    }

    /// Applies all enabled observations. They change no state, so delaying them cannot help.
    fn observe(&self, mut places: Box<[u32]>, state: M::State) -> Rc<Node<M::State>> {
        if self.model.is_external() {
            let heads = self
                .processes
                .iter()
                .zip(&places)
                .filter_map(|(calls, &place)| calls.get(place as usize));
            let observers = heads.filter(|call| self.model.is_observer(&call.op));
            self.model
                .foresee_steps(&Vec::from_iter(observers.map(|call| (&state, &call.op))));
        }
        for (calls, place) in self.processes.iter().zip(&mut places) {
            while let Some(call) = calls.get(*place as usize)
                && self.model.is_observer(&call.op)
                && (call.ends.is_none() || self.model.step(&state, &call.op).is_some())
            {
                *place += 1;
            }
        }
        Rc::new(Node { places, state })
    }

    /// Returns the first legal move after `tried`, and the state that it leads to. `awaited` is
    /// scratch space, indexed by value.
    fn next_move(
        &self,
        node: &Node<M::State>,
        tried: Option<Move>,
        awaited: &mut Vec<u64>,
    ) -> Option<(Move, M::State)> {
        let heads = self.processes.iter().zip(&node.places).enumerate();
        let heads = heads.filter_map(|(process, (calls, &place))| {
            let call = calls.get(place as usize)?;
            Some((process, call, call.ends.unwrap_or(u64::MAX)))
        });
        let needs = heads
            .clone()
            .filter_map(|(_, call, ends)| Some(((self.access)(&call.op)?.finds()? as usize, ends)));
        for (value, ends) in needs.clone() {
            awaited.resize(awaited.len().max(value + 1), u64::MAX);
            awaited[value] = ends.min(awaited[value]);
        }
        let mut best: Option<(Move, M::State)> = None;
        for (process, call, ends) in heads {
            let leaves = (self.access)(&call.op).and_then(Access::leaves);
            let first = leaves.and_then(|value| awaited.get(value as usize).copied());
            let applies = Move {
                omits: false,
                awaited: first.unwrap_or(u64::MAX),
                ends,
                process: Reverse(process),
            };
            let omits = Move {
                omits: true,
                awaited: 0,
                ..applies
            };
            let is_next = |next| Some(next) > tried && best.as_ref().is_none_or(|it| next < it.0);
            if is_next(applies)
                && let Some(state) = self.model.step(&node.state, &call.op)
            {
                best = Some((applies, state));
            } else if call.ends.is_none() && is_next(omits) {
                best = Some((omits, node.state.clone()));
            }
        }
        needs.for_each(|(value, _)| awaited[value] = u64::MAX);
        best
    }
}
