//! A depth-first search over configurations, which tries the most likely order first.
//!
//! The search remembers visited configurations. It finishes quickly if there are many
//! linearizations, but must visit every configuration if there is none.
//!
//! Open calls are tried last, and the latest first. An old one has rarely taken effect just now,
//! and trying them all at every dead end would take quadratic time. So a configuration is *parked*
//! with its older open calls untried, until the search has been stuck for as long as a try takes.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::hash_map::Entry;
use std::time::Duration;

use rustc_hash::{FxHashMap, FxHashSet};

use super::outlook::Outlook;
use super::spare::{NO_SPARE, Spare, SpareSets};
use super::transitions::{StateId, Transitions};
use super::window::{Pending, Window};
use super::{Decision, LookAhead, Mask, Problem, Search, Timeline};
use crate::limits::{Account, Budget, Exhausted};
use crate::model::Model;

/// A batch has one node, and one more for every so many that the search has been stuck for. On the way
/// forward, most nodes on the stack are never visited. In a dead end, all of them are.
const STUCK_NODES_PER_NODE: u64 = 8;

const BATCH_NODES_MAX: u64 = 64;

/// The number of nodes between budget checks.
const NODES_PER_CHECK: u64 = 256;
/// Trying this many pending calls, or classes of open calls, costs as much as one node.
const OPEN_PER_NODE: u64 = 16;
/// So does building new states of this size. A budget of nodes then bounds the time and the memory
/// of a search, however large its states are.
const STATE_BYTES_PER_NODE: usize = 16 << 10;
/// How fast small states are freed. The search stops early enough to free them within the limit.
const FREED_BYTES_PER_US: usize = 2_000;

/// How many classes of open calls are tried before a configuration is parked.
const OPEN_LATEST: usize = 16;
/// A node is compared with this many of the latest that differ only in their spare calls.
const RIVALS_MAX: usize = 32;
/// The start of the trail.
const TRAIL_START: u32 = u32::MAX;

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
    let mut search = start(problem, LookAhead::On, Some(Vec::new()), budget);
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
    start(problem, ahead, None, budget)
}

fn start<'s, M: Model>(
    problem: &'s Problem<'_, M>,
    ahead: LookAhead,
    trail: Option<Trail>,
    budget: &Budget,
) -> Box<dyn Search + 's> {
    let (steps, starts) = Transitions::new(problem.model, &problem.classes, &problem.starts);
    let start = match problem.width {
        0..=64 => DepthSearch::<[u64; 1]>::start,
        65..=256 => DepthSearch::<[u64; 4]>::start,
        _ => DepthSearch::<Box<[u64]>>::start,
    };
    start(&problem.timeline, steps, &starts, ahead, trail, budget)
}

/// A configuration just before the moment at `position`, which is a return (or the end).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Node<K> {
    position: u32,
    /// The slots of the pending calls that are placed. Calls that have returned always are.
    placed: K,
    state: StateId,
    /// The open calls that have begun and are not placed, as indexes into [`Window::open`].
    spare: Spare,
}

/// Placed calls, each with the index of the one before it.
type Trail = Vec<(u32, u32)>;

/// Work to do on a node.
#[derive(Debug)]
struct Step<K> {
    node: Node<K>,
    task: Task,
    /// The index in the trail of the call that the node placed last.
    last: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Task {
    /// Try the calls that will return.
    Visit,
    LatestOpen,
    OlderOpen,
}

/// The search, resumable between turns.
struct DepthSearch<'p, K> {
    timeline: &'p Timeline,
    transitions: Transitions<'p>,
    spare: SpareSets,
    /// How many moments `window` and `outlook` have passed.
    position: usize,
    window: Window,
    /// The future reads and writes, if look-ahead is enabled and the model has facts.
    outlook: Option<Outlook<'p>>,
    /// For each position, including the end, the first return at or after it.
    next_returns: Vec<u32>,
    stack: Vec<Step<K>>,
    /// The visits that an external model has been told of. They come before the stack.
    batch: Vec<Step<K>>,
    /// The parked steps. The last is the furthest, and among those the first to be parked.
    parked: BTreeMap<(u32, Reverse<u64>), Step<K>>,
    /// The spare calls of the best node so far with this position, placed calls and state.
    best: FxHashMap<(u32, K, StateId), Spare>,
    /// The nodes that were neither better nor worse than the best.
    others: FxHashSet<Node<K>>,
    /// The spare calls of the latest of those.
    rivals: FxHashMap<(u32, K, StateId), Vec<Spare>>,
    /// `None` unless the order is wanted.
    trail: Option<Trail>,
    /// [`Step::last`] of the node in hand.
    last: u32,
    furthest: usize,
    /// The nodes spent when the search reached `furthest`.
    nodes_at_furthest: u64,
    budget: Budget,
    account: Account,
    nodes: u64,
    /// The work done since the last budget check.
    work: u64,
}

impl<K: Mask> Search for DepthSearch<'_, K> {
    fn advance(&mut self, nodes: u64) -> Decision {
        let turn = self.nodes.saturating_add(nodes);
        while let Some(Step { node, task, last }) = self.next_step() {
            self.last = last;
            if node.position as usize >= self.timeline.moments.len() {
                return Decision::Linearizable;
            }
            let before = self.transitions.state_bytes();
            self.seek(node.position as usize);
            match task {
                Task::Visit => self.visit(node),
                Task::LatestOpen | Task::OlderOpen => self.push_open(node, task),
            }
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
        let trail = self.trail.as_ref()?;
        let entry = |at: u32| trail.get(at as usize);
        let backward = std::iter::successors(entry(self.last), |(_, before)| entry(*before));
        let mut order: Vec<u32> = backward.map(|(call, _)| *call).collect();
        order.reverse();
        Some(order)
    }
}

impl<'p, K: Mask> DepthSearch<'p, K> {
    fn start(
        timeline: &'p Timeline,
        transitions: Transitions<'p>,
        starts: &[StateId],
        ahead: LookAhead,
        trail: Option<Trail>,
        budget: &Budget,
    ) -> Box<dyn Search + 'p> {
        let mut next_returns: Vec<u32> = (0..=timeline.moments.len() as u32).collect();
        for (position, moment) in timeline.moments.iter().enumerate().rev() {
            if !moment.returns {
                next_returns[position] = next_returns[position + 1];
            }
        }
        let facts = timeline.facts.as_ref().filter(|_| ahead == LookAhead::On);
        let window = Window::new(timeline);
        let mut search = DepthSearch {
            timeline,
            transitions,
            spare: SpareSets::new(window.open.len()),
            position: 0,
            outlook: facts.map(|facts| Outlook::new(facts, &timeline.calls, &window.open)),
            window,
            next_returns,
            stack: Vec::new(),
            batch: Vec::new(),
            parked: BTreeMap::new(),
            best: FxHashMap::default(),
            others: FxHashSet::default(),
            rivals: FxHashMap::default(),
            trail,
            last: TRAIL_START,
            furthest: 0,
            nodes_at_furthest: 0,
            budget: budget.clone(),
            account: Account::new(budget),
            nodes: 0,
            work: 0,
        };
        for &state in starts {
            let node = Node {
                position: 0,
                placed: K::empty(timeline.width),
                state,
                spare: NO_SPARE,
            };
            search.push_at_next_return(node, None);
        }
        Box::new(search)
    }

    /// Takes the furthest step. Parked ones wait until the search is stuck.
    fn next_step(&mut self) -> Option<Step<K>> {
        if let Some(step) = self.batch.pop() {
            return Some(step);
        }
        let is_stuck = self.nodes - self.nodes_at_furthest > self.window.open.len() as u64;
        if let Some(parked) = self.parked.last_entry()
            && (self.stack.last()).is_none_or(|top| is_stuck && top.node.position < parked.key().0)
        {
            return Some(parked.remove());
        }
        if self.transitions.is_external {
            self.begin_batch();
        }
        self.batch.pop().or_else(|| self.stack.pop())
    }

    /// Pushes the node's successors, with the most promising on top.
    fn visit(&mut self, mut node: Node<K>) {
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
                self.last = extended(&mut self.trail, self.last, Some(pending.call));
            }
        }
        if node.placed.has(slot) {
            self.push_return(node, slot, None);
            return;
        }
        let goal = self.transitions.step(node.state, class);
        if node.spare != NO_SPARE {
            let (node, task, last) = (node.clone(), Task::LatestOpen, self.last);
            self.stack.push(Step { node, task, last });
        }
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
        if position > self.furthest {
            (self.furthest, self.nodes_at_furthest) = (position, self.nodes);
        }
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

    /// Tries the earliest unused open call of the latest classes, or of the others.
    fn push_open(&mut self, node: Node<K>, task: Task) {
        let returning = self.timeline.moments[self.position].call;
        let returning = self.timeline.calls[returning as usize].class;
        let spare = self.spare.descending(node.spare);
        let mut spare: Vec<(u32, u32)> = match task {
            Task::OlderOpen => spare.skip(OPEN_LATEST).collect(),
            _ => spare.take(OPEN_LATEST + 1).collect(),
        };
        let has_older = task == Task::LatestOpen && spare.len() > OPEN_LATEST;
        spare.truncate(spare.len() - usize::from(has_older));
        self.nodes += spare.len() as u64 / OPEN_PER_NODE;
        self.work += spare.len() as u64 / OPEN_PER_NODE;
        if self.transitions.is_external && task == Task::OlderOpen {
            let classes = self.classes_of(spare.iter().copied());
            let steps = classes.into_iter().map(|class| (node.state, class));
            self.transitions.foresee_steps(&Vec::from_iter(steps));
        }
        for (place, count) in spare.into_iter().rev() {
            let open = &self.window.open[place as usize];
            let (class, call) = (open.class, open.next(count));
            // R2: an equal call that must return goes first.
            let is_placed = |pending: &Pending| node.placed.has(pending.slot);
            if class != returning
                && self.window.updates_of(class).all(is_placed)
                && let Some(state) = self.transitions.step(node.state, class)
                && state != node.state
            {
                let mut next = node.clone();
                next.state = state;
                next.spare = self.spare.changed(node.spare, place, -1);
                if !self.is_doomed(class, &next) {
                    self.push(next, Some(call));
                }
            }
        }
        if has_older {
            let (task, last) = (Task::OlderOpen, self.last);
            let rank = (node.position, Reverse(self.nodes));
            self.parked.insert(rank, Step { node, task, last });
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
        let is_spare = |place: u32| self.spare.count(node.spare, place) > 0;
        outlook.is_doomed(class, &self.window, |call| !placed.has(call.slot), is_spare)
    }

    /// Pushes `node` after the return of the call in `slot`, which it has placed.
    fn push_return(&mut self, mut node: Node<K>, slot: u32, places: Option<u32>) {
        node.placed.flip(slot);
        node.position += 1;
        self.push_at_next_return(node, places);
    }

    /// Moves `node` past the invocations before the next return, and pushes it.
    fn push_at_next_return(&mut self, mut node: Node<K>, places: Option<u32>) {
        let next = self.next_returns[node.position as usize];
        for moment in &self.timeline.moments[node.position as usize..next as usize] {
            let call = self.timeline.calls[moment.call as usize];
            if let Some(place) = self.window.place_of(call) {
                node.spare = self.spare.changed(node.spare, place, 1);
            }
        }
        node.position = next;
        self.push(node, places);
    }

    /// Pushes `node`, reached by placing the call `places`, unless it was seen before.
    fn push(&mut self, node: Node<K>, places: Option<u32>) {
        if self.is_new(&node) {
            let (task, last) = (Task::Visit, extended(&mut self.trail, self.last, places));
            self.stack.push(Step { node, task, last });
        }
    }

    /// Records the node. R3: it counts as seen if one like it had all its spare calls.
    fn is_new(&mut self, node: &Node<K>) -> bool {
        let alike = (node.position, node.placed.clone(), node.state);
        match self.best.entry(alike) {
            Entry::Occupied(best) if self.spare.includes(*best.get(), node.spare) => false,
            Entry::Occupied(best) if !self.spare.includes(node.spare, *best.get()) => {
                let rivals = self.rivals.entry(best.key().clone()).or_default();
                let is_new = !rivals.iter().any(|&it| self.spare.includes(it, node.spare))
                    && self.others.insert(node.clone());
                if is_new {
                    rivals.truncate(RIVALS_MAX - 1);
                    rivals.insert(0, node.spare);
                }
                is_new
            }
            entry => {
                entry.insert_entry(node.spare);
                true
            }
        }
    }

    /// Counts the nodes of one visit, and enforces the limits and the end of the turn.
    fn count(&mut self, nodes: u64, turn: u64) -> Result<(), Exhausted> {
        self.nodes += nodes;
        self.work += nodes;
        if self.work >= NODES_PER_CHECK {
            self.work = 0;
            let node_bytes = size_of::<Step<K>>() + K::heap_bytes(self.timeline.width);
            let seen = self.best.capacity() + self.others.capacity() + 2 * self.rivals.capacity();
            let nodes = (seen + self.stack.capacity() + 2 * self.parked.len()) * node_bytes;
            let trail = self.trail.as_ref().map_or(0, |it| size_of_val(&it[..]));
            let bytes = nodes + trail + self.transitions.bytes() + self.spare.bytes();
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

/// Returns the index in the trail of `call` placed after the one at `last`.
fn extended(trail: &mut Option<Trail>, last: u32, call: Option<u32>) -> u32 {
    let (Some(trail), Some(call)) = (trail, call) else {
        return last;
    };
    trail.push((call, last));
    trail.len() as u32 - 1
}

/// What the search does for an external model, whose steps are slow.
impl<K: Mask> DepthSearch<'_, K> {
    /// Moves the next visits from the stack into the batch, and announces all their steps at once.
    /// The topmost is visited last, so that its successors are on top again.
    fn begin_batch(&mut self) {
        let stuck = self.nodes - self.nodes_at_furthest;
        let end = self.timeline.moments.len() as u32;
        let is_visit = |step: &mut Step<K>| step.task == Task::Visit && step.node.position < end;
        let mut steps = Vec::new();
        for _ in 0..BATCH_NODES_MAX.min(1 + stuck / STUCK_NODES_PER_NODE) {
            let Some(step) = self.stack.pop_if(is_visit) else {
                break;
            };
            self.seek(step.node.position as usize);
            steps.extend(
                self.classes_to_try(&step.node)
                    .map(|class| (step.node.state, class)),
            );
            self.batch.push(step);
        }
        steps.sort_unstable();
        steps.dedup();
        self.transitions.foresee_steps(&steps);
    }

    fn classes_to_try(&self, node: &Node<K>) -> impl Iterator<Item = u32> {
        let pending = self.window.observers.iter().chain(&self.window.updates);
        let pending = pending.filter(|call| !node.placed.has(call.slot));
        let open = self.classes_of(self.spare.descending(node.spare).take(OPEN_LATEST));
        pending.map(|call| call.class).chain(open)
    }

    /// Returns the classes of these spare calls.
    fn classes_of(&self, spare: impl Iterator<Item = (u32, u32)>) -> Vec<u32> {
        let open = spare.map(|(place, _)| &self.window.open[place as usize]);
        open.map(|open| open.class).collect()
    }
}
