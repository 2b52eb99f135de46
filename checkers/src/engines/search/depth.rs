//! A depth-first search over configurations, which tries the most likely order first.
//!
//! The search remembers visited configurations. It finishes quickly if there are many
//! linearizations, but must visit every configuration if there is none. It tracks the current path,
//! so it can also return the linearization.

mod external;

use std::cmp::Reverse;
use std::time::Duration;

use rustc_hash::FxHashSet;

use super::outlook::Outlook;
use super::transitions::{StateId, Transitions};
use super::window::{Open, Pending, Window};
use super::{Decision, LookAhead, Mask, NONE_USED, Problem, Search, Timeline, Used, UsedSets};
use crate::limits::{Account, Budget, Exhausted};
use crate::model::Model;

/// The number of nodes between budget checks.
const NODES_PER_CHECK: u64 = 256;
/// Trying this many pending calls, or classes of open calls, costs as much as one node.
const OPEN_PER_NODE: u64 = 16;
/// So does building new states of this size. A budget of nodes then bounds the time and the memory
/// of a search, however large its states are.
const STATE_BYTES_PER_NODE: usize = 16 << 10;
/// How fast small states are freed. The search stops early enough to free them within the limit.
const FREED_BYTES_PER_US: usize = 2_000;

/// Decides whether the problem is linearizable. Also returns the nodes spent.
pub(crate) fn decide<M: Model>(problem: &Problem<'_, M>, budget: &Budget) -> (Decision, u64) {
    let mut search = search(problem, LookAhead::On, budget);
    (search.advance(budget.nodes), search.nodes())
}

/// Decides without look-ahead (R6). This is slower, but a violation's event ends the shortest
/// non-linearizable prefix.
pub(crate) fn decide_in_order<M: Model>(problem: &Problem<'_, M>, budget: &Budget) -> Decision {
    search(problem, LookAhead::Off, budget).advance(budget.nodes)
}

/// Returns a linearization, or `Ok(None)` if there is none. It contains every completed call once
/// and each open call at most once.
///
/// # Errors
/// Returns the limit that stopped the search.
pub(crate) fn order<M: Model>(
    problem: &Problem<'_, M>,
    budget: &Budget,
) -> Result<Option<Vec<u32>>, Exhausted> {
    let mut search = search(problem, LookAhead::On, budget);
    match search.advance(budget.nodes) {
        Decision::Linearizable => Ok(search.order()),
        Decision::NotLinearizable { .. } => Ok(None),
        Decision::Undecided { limit, .. } => Err(limit),
    }
}

/// Returns a resumable search that can take turns with others.
pub(crate) fn search<'s, M: Model>(
    problem: &'s Problem<'_, M>,
    ahead: LookAhead,
    budget: &Budget,
) -> Box<dyn Search + 's> {
    let (steps, starts) = Transitions::new(problem.model, &problem.classes, &problem.starts);
    let start = match problem.width {
        0..=64 => DepthSearch::<[u64; 1]>::start,
        65..=256 => DepthSearch::<[u64; 4]>::start,
        _ => DepthSearch::<Box<[u64]>>::start,
    };
    start(&problem.timeline, steps, &starts, ahead, budget)
}

/// A configuration just before the moment at `position`, which is a return (or the end).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Node<K> {
    position: u32,
    /// The slots of the pending calls that are placed. Calls that have returned always are.
    placed: K,
    state: StateId,
    /// Open calls that are placed.
    used: Used,
}

/// A node to be visited, and how it is reached.
#[derive(Debug)]
struct Step<K> {
    node: Node<K>,
    /// How many calls the order has before this step.
    before: u32,
    /// The call that this step places.
    places: Option<u32>,
}

/// The search, resumable between turns.
struct DepthSearch<'p, K> {
    timeline: &'p Timeline,
    transitions: Transitions<'p>,
    used: UsedSets,
    /// How many moments `window` and `outlook` have passed.
    position: usize,
    window: Window,
    /// The future reads and writes, if look-ahead is enabled and the model has facts.
    outlook: Option<Outlook<'p>>,
    /// For each position, including the end, the first return at or after it.
    next_returns: Vec<u32>,
    stack: Vec<Step<K>>,
    seen: FxHashSet<Node<K>>,
    spent: external::Spent<K>,
    /// The calls placed on the way to the node visited last.
    order: Vec<u32>,
    furthest: usize,
    budget: Budget,
    account: Account,
    nodes: u64,
    /// The work done since the last budget check.
    work: u64,
}

impl<K: Mask> Search for DepthSearch<'_, K> {
    fn advance(&mut self, nodes: u64) -> Decision {
        let turn = self.nodes.saturating_add(nodes);
        while let Some(step) = self.stack.pop() {
            self.order.truncate(step.before as usize);
            self.order.extend(step.places);
            if step.node.position as usize >= self.timeline.moments.len() {
                return Decision::Linearizable;
            }
            let before = self.transitions.state_bytes();
            self.visit(step.node);
            let built = (self.transitions.state_bytes() - before) / STATE_BYTES_PER_NODE;
            if let Err(limit) = self.count(1 + built as u64, turn) {
                let event = self.furthest;
                return Decision::Undecided { limit, event };
            }
        }
        // With look-ahead, the violation may lie beyond the furthest position reached.
        let event = match self.outlook {
            Some(_) => self.timeline.moments.len().saturating_sub(1),
            None => self.furthest,
        };
        Decision::NotLinearizable { event }
    }

    fn nodes(&self) -> u64 {
        self.nodes
    }

    fn order(&self) -> Option<Vec<u32>> {
        Some(self.order.clone())
    }
}

impl<'p, K: Mask> DepthSearch<'p, K> {
    fn start(
        timeline: &'p Timeline,
        transitions: Transitions<'p>,
        starts: &[StateId],
        ahead: LookAhead,
        budget: &Budget,
    ) -> Box<dyn Search + 'p> {
        let mut next_returns: Vec<u32> = (0..=timeline.moments.len() as u32).collect();
        for (position, moment) in timeline.moments.iter().enumerate().rev() {
            if !moment.returns {
                next_returns[position] = next_returns[position + 1];
            }
        }
        let facts = timeline.facts.as_ref().filter(|_| ahead == LookAhead::On);
        let mut search = DepthSearch {
            timeline,
            transitions,
            used: UsedSets::default(),
            position: 0,
            window: Window::default(),
            outlook: facts.map(|facts| Outlook::new(facts, &timeline.calls)),
            next_returns,
            stack: Vec::new(),
            seen: FxHashSet::default(),
            spent: external::Spent::default(),
            order: Vec::new(),
            furthest: 0,
            budget: budget.clone(),
            account: Account::new(budget),
            nodes: 0,
            work: 0,
        };
        for &state in starts {
            let node = Node {
                position: search.next_returns[0],
                placed: K::empty(timeline.width),
                state,
                used: NONE_USED,
            };
            search.push(node, None);
        }
        Box::new(search)
    }

    /// Pushes the node's successors, with the most promising on top.
    fn visit(&mut self, mut node: Node<K>) {
        self.seek(node.position as usize);
        if self.transitions.is_external {
            self.foresee(&node);
        }
        let pending = self.window.updates.len() + self.window.observers.len();
        self.work += pending as u64 / OPEN_PER_NODE;
        let call = self.timeline.moments[self.position].call;
        let class = self.timeline.calls[call as usize].class;
        let slot = self.timeline.slots[call as usize];
        // R1: place every pending observer that is legal now.
        for pending in &self.window.observers {
            if !node.placed.has(pending.slot) && self.transitions.allows(node.state, pending.class)
            {
                node.placed.flip(pending.slot);
                self.order.push(pending.call);
            }
        }
        if node.placed.has(slot) {
            self.push_return(node, slot, None);
            return;
        }
        let goal = self.transitions.step(node.state, class);
        self.push_open(&node, class);
        self.push_updates(&node, class);
        if let Some(state) = goal {
            node.state = state;
            node.placed.flip(slot);
            if !self.is_doomed(class, &node) {
                self.push_return(node, slot, Some(call));
            }
        }
    }

    /// Moves the window and the outlook to where exactly `position` moments have passed.
    fn seek(&mut self, position: usize) {
        self.furthest = self.furthest.max(position);
        while self.position != position {
            let forward = self.position < position;
            let moment = self.timeline.moments[self.position - usize::from(!forward)];
            self.window.flip(self.timeline, moment.call);
            if let Some(outlook) = &mut self.outlook {
                let call = self.timeline.calls[moment.call as usize];
                outlook.pass(call, moment.returns, forward);
            }
            match forward {
                true => self.position += 1,
                false => self.position -= 1,
            }
        }
    }

    /// Tries the earliest unused open call of each class.
    fn push_open(&mut self, node: &Node<K>, returning: u32) {
        for at in (0..self.window.open.len()).rev() {
            let Open { class, ref calls } = self.window.open[at];
            // R2: an equal call that must return goes first.
            let is_placed = |pending: &Pending| node.placed.has(pending.slot);
            if let Some(&call) = calls.get(self.used.count(node.used, class) as usize)
                && class != returning
                && self.window.updates_of(class).all(is_placed)
                && let Some(state) = self.transitions.step(node.state, class)
                && state != node.state
            {
                let mut next = node.clone();
                next.state = state;
                next.used = self.used.plus_one(node.used, class, |_| false);
                if !self.is_doomed(class, &next) {
                    self.push(next, Some(call));
                }
            }
        }
    }

    /// R2: tries the pending update of each class that must return first.
    fn push_updates(&mut self, node: &Node<K>, returning: u32) {
        let mut firsts: Vec<Pending> = Vec::new();
        for pending in &self.window.updates {
            let is_first = firsts.last().is_none_or(|last| last.class != pending.class);
            if is_first && pending.class != returning && !node.placed.has(pending.slot) {
                firsts.push(*pending);
            }
        }
        // The earliest deadline last, so that it is tried first.
        firsts.sort_unstable_by_key(|pending| Reverse(pending.deadline));
        for pending in firsts {
            if let Some(state) = self.transitions.step(node.state, pending.class) {
                let mut next = node.clone();
                next.state = state;
                next.placed.flip(pending.slot);
                if !self.is_doomed(pending.class, &next) {
                    self.push(next, Some(pending.call));
                }
            }
        }
    }

    /// R6: returns whether `node` cannot be completed after placing a call of `class`.
    fn is_doomed(&mut self, class: u32, node: &Node<K>) -> bool {
        let Some(outlook) = &mut self.outlook else {
            return false;
        };
        let mut placed = node.placed.clone();
        for pending in &self.window.observers {
            if !placed.has(pending.slot) && self.transitions.allows(node.state, pending.class) {
                placed.flip(pending.slot);
            }
        }
        let used = |open: &Open| self.used.count(node.used, open.class) as usize;
        let has_more = |open: &Open| used(open) < open.calls.len();
        outlook.is_doomed(class, &self.window, |call| !placed.has(call.slot), has_more)
    }

    /// Pushes `node` after the return of the call in `slot`, which it has placed.
    fn push_return(&mut self, mut node: Node<K>, slot: u32, places: Option<u32>) {
        node.placed.flip(slot);
        node.position = self.next_returns[node.position as usize + 1];
        self.push(node, places);
    }

    /// Pushes `node`, reached by placing the call `places`, unless it was seen before.
    fn push(&mut self, node: Node<K>, places: Option<u32>) {
        if self.transitions.is_external && self.is_wasteful(&node) {
            return;
        }
        if self.seen.insert(node.clone()) {
            let before = self.order.len() as u32;
            self.stack.push(Step {
                node,
                before,
                places,
            });
        }
    }

    /// Counts the nodes of one visit, and enforces the limits and the end of the turn.
    fn count(&mut self, nodes: u64, turn: u64) -> Result<(), Exhausted> {
        self.nodes += nodes;
        self.work += nodes + self.window.open.len() as u64 / OPEN_PER_NODE;
        if self.work >= NODES_PER_CHECK {
            self.work = 0;
            let node_bytes = size_of::<Step<K>>() + K::heap_bytes(self.timeline.width);
            let nodes = (self.seen.capacity() + self.stack.capacity() + 2 * self.spent.capacity())
                * node_bytes;
            let bytes = nodes + self.transitions.bytes() + self.used.bytes;
            self.account.set(bytes as u64);
            let freeing_us = self.transitions.state_bytes() / FREED_BYTES_PER_US;
            self.budget
                .check_ahead(Duration::from_micros(freeing_us as u64))?;
        }
        match self.nodes < turn {
            true => Ok(()),
            false => Err(Exhausted::Nodes),
        }
    }
}
