//! Searches depth first for a sequentially consistent order of any object's operations.

use std::cmp::Reverse;
use std::rc::Rc;

use rustc_hash::{FxHashMap, FxHashSet};

use super::answer::{Answer, Cause};
use crate::Model;
use crate::limits::Budget;
use crate::oracle::Interval;

/// Maximum number of search steps, and the reason given at that limit.
const STEPS_MAX: u64 = 100_000;
const STEPS_MAX_REACHED: &str = "limit of 100,000 steps reached";
/// Memory limit for visited configurations, in bytes.
const REMEMBERED_BYTES_MAX: usize = 128 << 20;
/// The number of steps between budget checks.
const STEPS_PER_CHECK: u64 = 64;

/// The input of a search.
pub(super) struct Search<'a, M: Model> {
    pub model: &'a M,
    /// The operations of each process, in their order.
    pub processes: &'a [Vec<Interval<M::Op>>],
    /// Returns the only state in which an operation is legal, if known. It guides the search.
    pub awaits: fn(&M::Op) -> Option<M::State>,
}

/// A configuration: each process's position and the model state.
#[derive(PartialEq, Eq, Hash)]
struct Node<S> {
    places: Box<[u32]>,
    state: S,
}

/// Applies a process's next operation, or omits one with an unknown outcome.
#[derive(Clone, Copy)]
struct Move {
    process: u32,
    omits: bool,
}

impl<M: Model> Search<'_, M> {
    /// Checks that some order of the operations respects process order and explains all results.
    pub(super) fn check(&self, initial: M::State, budget: &Budget) -> Answer {
        let start = self.observe(vec![0; self.processes.len()].into(), initial);
        let mut seen = FxHashSet::from_iter([Rc::clone(&start)]);
        let mut stack = vec![(self.moves(&start), start)];
        let (mut steps, mut bytes) = (0, 0);
        while let Some((untried, node)) = stack.last_mut() {
            if self.is_done(node) {
                return Answer::Holds;
            }
            let Some(node) = untried.pop().and_then(|next| self.after(node, next)) else {
                stack.pop_if(|(untried, _)| untried.is_empty());
                continue;
            };
            steps += 1;
            if steps > STEPS_MAX {
                return Answer::Undecided(STEPS_MAX_REACHED.to_owned());
            }
            if steps % STEPS_PER_CHECK == 0 && budget.check().is_err() {
                return Answer::out_of_time();
            }
            if seen.insert(Rc::clone(&node)) {
                // Twice the size of the configuration leaves room for its moves.
                bytes += 2 * (self.model.state_bytes(&node.state) + size_of_val(&*node.places));
                if bytes > REMEMBERED_BYTES_MAX {
                    return Answer::Undecided("limit of memory reached".to_owned());
                }
                stack.push((self.moves(&node), node));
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

    /// Returns the configuration that a move leads to.
    fn after(&self, node: &Node<M::State>, next: Move) -> Option<Rc<Node<M::State>>> {
        let process = next.process as usize;
        let call = &self.processes[process][node.places[process] as usize];
        let state = match next.omits {
            true => node.state.clone(),
            false => self.model.step(&node.state, &call.op)?,
        };
        let mut places = node.places.clone();
        places[process] += 1;
        Some(self.observe(places, state))
    }

    /// Applies all enabled observations. They change no state, so delaying them cannot help.
    fn observe(&self, mut places: Box<[u32]>, state: M::State) -> Rc<Node<M::State>> {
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

    /// Lists the moves from `node`, best last. Updates rank by the earliest completion of an
    /// operation that awaits their result, then by their own. Omitting an operation ranks lowest.
    fn moves(&self, node: &Node<M::State>) -> Vec<Move> {
        let heads = (0..).zip(self.processes.iter().zip(&node.places));
        let heads = heads.filter_map(|(process, (calls, &place))| {
            let call = calls.get(place as usize)?;
            Some((process, call, call.ends.unwrap_or(u64::MAX)))
        });
        let mut awaited = FxHashMap::default();
        for (_, call, ends) in heads.clone() {
            if let Some(state) = (self.awaits)(&call.op) {
                let first = awaited.entry(state).or_insert(ends);
                *first = ends.min(*first);
            }
        }
        let (mut moves, mut ranked) = (Vec::new(), Vec::new());
        for (process, call, ends) in heads {
            let of = |omits| Move { process, omits };
            if let Some(state) = self.model.step(&node.state, &call.op) {
                let awaited = awaited.get(&state).copied().unwrap_or(u64::MAX);
                ranked.push((of(false), awaited, ends));
            }
            if call.ends.is_none() {
                moves.push(of(true));
            }
        }
        ranked.sort_by_key(|&(_, awaited, ends)| Reverse((awaited, ends)));
        moves.extend(ranked.iter().map(|&(next, ..)| next));
        moves
    }
}
