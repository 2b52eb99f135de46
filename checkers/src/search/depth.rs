//! A depth-first search over configurations, which tries the most likely order first.
//!
//! The search remembers visited configurations. It finishes quickly if there are many
//! linearizations, but must visit every configuration if there is none. It tracks the current path,
//! so it can also return the linearization.

use rustc_hash::FxHashSet;

use super::mask::{Fixed, Mask, Spilled};
use super::race::Search;
use super::supply::{NONE_USED, Supply, Used};
use super::transitions::{StateId, Transitions};
use super::under_way::Pending;
use super::window::Window;
use super::{Decision, Problem, Progress, Timeline};
use crate::Model;
use crate::limits::{Account, Budget, Exhausted};

/// The number of nodes between budget checks.
const NODES_PER_CHECK: u64 = 256;
/// Trying this many classes of open calls costs as much as one node.
const OPEN_PER_NODE: u64 = 16;
/// No call.
const NO_CALL: u32 = u32::MAX;

/// Decides whether the problem is linearizable. Also returns the nodes spent.
pub(crate) fn decide<M: Model>(problem: &Problem<'_, M>, budget: &Budget) -> (Decision, u64) {
    finish(search(problem, LookAhead::On, budget), budget)
}

/// Decides without look-ahead (R6). This is slower, but a violation's event ends the shortest
/// non-linearizable prefix.
pub(crate) fn decide_in_order<M: Model>(problem: &Problem<'_, M>, budget: &Budget) -> Decision {
    finish(search(problem, LookAhead::Off, budget), budget).0
}

/// Returns a resumable search that can take turns with others.
pub(crate) fn search<'s, M: Model>(
    problem: &'s Problem<'_, M>,
    ahead: LookAhead,
    budget: &Budget,
) -> Box<dyn Search + 's> {
    match problem.width {
        0..=64 => Box::new(DepthSearch::<Fixed<1>>::new(problem, ahead, budget)),
        65..=256 => Box::new(DepthSearch::<Fixed<4>>::new(problem, ahead, budget)),
        _ => Box::new(DepthSearch::<Spilled>::new(problem, ahead, budget)),
    }
}

fn finish(mut search: Box<dyn Search + '_>, budget: &Budget) -> (Decision, u64) {
    let decision = match search.advance(budget.nodes) {
        Progress::Done(decision) => decision,
        Progress::Paused => Decision::Undecided {
            limit: Exhausted::Nodes,
            event: search.position(),
        },
        Progress::GaveUp(limit) => Decision::Undecided {
            limit,
            event: search.position(),
        },
    };
    (decision, search.nodes())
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
    match problem.width {
        0..=64 => DepthSearch::<Fixed<1>>::new(problem, LookAhead::On, budget).order(),
        65..=256 => DepthSearch::<Fixed<4>>::new(problem, LookAhead::On, budget).order(),
        _ => DepthSearch::<Spilled>::new(problem, LookAhead::On, budget).order(),
    }
}

/// Whether a search uses look-ahead (R6).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LookAhead {
    On,
    Off,
}

/// The state and the placed calls. Calls that have returned are always placed, so they are omitted.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Config<K> {
    /// The slots of the pending updates that are placed.
    updates: K,
    /// The slots of the pending observers that are placed.
    observers: K,
    state: StateId,
    /// Open calls that are placed.
    used: Used,
}

/// A configuration just before the moment at `position`, which is a return (or the end).
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Node<K> {
    position: u32,
    config: Config<K>,
}

/// A node to be visited, and how it is reached.
#[derive(Debug)]
struct Step<K> {
    node: Node<K>,
    /// How many calls the order has before this step.
    before: u32,
    /// The call that this step places, or [`NO_CALL`].
    places: u32,
}

/// The search, resumable between turns.
pub(crate) struct DepthSearch<'p, K: Mask> {
    timeline: &'p Timeline,
    transitions: Transitions<'p>,
    supply: Supply,
    window: Window<'p>,
    /// For each moment, the position of the first return at or after it.
    next_returns: Vec<u32>,
    /// The open calls of each class, in invocation order.
    open_calls: Vec<Vec<u32>>,
    stack: Vec<Step<K>>,
    seen: FxHashSet<Node<K>>,
    /// The successors of the current node, each with the call that it places.
    successors: Vec<(Node<K>, u32)>,
    /// The calls placed on the way to the node visited last.
    order: Vec<u32>,
    furthest: u32,
    budget: Budget,
    account: Account,
    nodes: u64,
    /// The work done since the last budget check.
    work: u64,
}

impl<K: Mask> Search for DepthSearch<'_, K> {
    fn advance(&mut self, nodes: u64) -> Progress {
        let turn = self.nodes.saturating_add(nodes);
        while let Some(step) = self.stack.pop() {
            self.order.truncate(step.before as usize);
            if step.places != NO_CALL {
                self.order.push(step.places);
            }
            let node = step.node;
            if node.position as usize >= self.timeline.moments.len() {
                return Progress::Done(Decision::Linearizable);
            }
            self.furthest = self.furthest.max(node.position);
            self.visit(node);
            self.nodes += 1;
            self.work += 1 + self.window.under_way.open.len() as u64 / OPEN_PER_NODE;
            if self.work >= NODES_PER_CHECK {
                self.work = 0;
                self.account.set(self.bytes());
                if let Err(limit) = self.budget.check() {
                    return Progress::GaveUp(limit);
                }
            }
            if self.nodes >= turn {
                return Progress::Paused;
            }
        }
        // With look-ahead, the violation may lie beyond the furthest position reached.
        let event = match self.window.outlook {
            Some(_) => self.timeline.moments.len().saturating_sub(1),
            None => self.furthest as usize,
        };
        Progress::Done(Decision::NotLinearizable { event })
    }

    fn position(&self) -> usize {
        self.furthest as usize
    }

    fn nodes(&self) -> u64 {
        self.nodes
    }
}

impl<'p, K: Mask> DepthSearch<'p, K> {
    pub(crate) fn new<M: Model>(
        problem: &'p Problem<'_, M>,
        ahead: LookAhead,
        budget: &Budget,
    ) -> Self {
        let (transitions, starts) =
            Transitions::new(problem.model, &problem.classes, &problem.starts);
        Self::of(&problem.timeline, transitions, &starts, ahead, budget)
    }

    fn of(
        timeline: &'p Timeline,
        transitions: Transitions<'p>,
        starts: &[StateId],
        ahead: LookAhead,
        budget: &Budget,
    ) -> Self {
        let next_returns = next_returns(timeline);
        let stack = starts
            .iter()
            .map(|&state| Step {
                node: Node {
                    position: next_returns[0],
                    config: Config {
                        updates: K::empty(timeline.width),
                        observers: K::empty(timeline.width),
                        state,
                        used: NONE_USED,
                    },
                },
                before: 0,
                places: NO_CALL,
            })
            .collect();
        DepthSearch {
            timeline,
            transitions,
            supply: Supply::new(),
            window: match ahead {
                LookAhead::On => Window::new(timeline).looking_ahead(),
                LookAhead::Off => Window::new(timeline),
            },
            next_returns,
            open_calls: open_calls(timeline),
            stack,
            seen: FxHashSet::default(),
            successors: Vec::new(),
            order: Vec::new(),
            furthest: 0,
            budget: budget.clone(),
            account: Account::new(budget),
            nodes: 0,
            work: 0,
        }
    }

    /// Runs the search to completion and returns the linearization, if there is one.
    fn order(mut self) -> Result<Option<Vec<u32>>, Exhausted> {
        match self.advance(self.budget.nodes) {
            Progress::Done(Decision::Linearizable) => Ok(Some(self.order)),
            Progress::Done(_) => Ok(None),
            Progress::Paused => Err(Exhausted::Nodes),
            Progress::GaveUp(limit) => Err(limit),
        }
    }

    /// Pushes the node's successors, with the most promising on top.
    fn visit(&mut self, mut node: Node<K>) {
        self.window.seek(node.position as usize);
        let call = self.timeline.moments[node.position as usize].call as usize;
        let (class, slot) = (self.timeline.calls[call].class, self.timeline.slots[call]);
        let observes = self.timeline.observers[class as usize];
        self.absorb(&mut node.config);
        if node.config.updates.has(slot) || node.config.observers.has(slot) {
            node.config.updates.remove(slot);
            node.config.observers.remove(slot);
            node.position = self.next_returns[node.position as usize + 1];
            self.push(node, NO_CALL);
            return;
        }
        let goal = self.transitions.step(node.config.state, class);
        if goal.is_none() || !observes {
            self.successors_open(&node, class);
            self.successors_updates(&node, class, slot);
        }
        if let Some(state) = goal {
            let position = self.next_returns[node.position as usize + 1];
            let config = Config {
                state,
                ..node.config
            };
            if !self.is_doomed(class, &config, Some(slot)) {
                self.successors
                    .push((Node { position, config }, call as u32));
            }
        }
        let mut successors = std::mem::take(&mut self.successors);
        for (successor, places) in successors.drain(..) {
            self.push(successor, places);
        }
        self.successors = successors;
    }

    /// R1: places every pending observer that is legal now.
    fn absorb(&mut self, config: &mut Config<K>) {
        let before = config.observers.clone();
        self.window
            .under_way
            .absorb(&mut self.transitions, config.state, &mut config.observers);
        for pending in &self.window.under_way.observers {
            if config.observers.has(pending.slot) && !before.has(pending.slot) {
                self.order.push(self.call_of(pending));
            }
        }
    }

    /// Looks up a pending call's number by the position of its return.
    fn call_of(&self, pending: &Pending) -> u32 {
        self.timeline.moments[pending.deadline as usize].call
    }

    fn successors_open(&mut self, node: &Node<K>, returning: u32) {
        for at in (0..self.window.under_way.open.len()).rev() {
            let open = self.window.under_way.open[at];
            let bounded = || {
                let updates = &self.window.under_way.updates;
                let from = updates.partition_point(|pending| pending.class < open.class);
                updates[from..]
                    .iter()
                    .take_while(|pending| pending.class == open.class)
                    .any(|pending| !node.config.updates.has(pending.slot))
            };
            let used = self.supply.count(node.config.used, open.class);
            if used >= open.count || open.class == returning || bounded() {
                continue;
            }
            match self.transitions.step(node.config.state, open.class) {
                Some(state) if state != node.config.state => {
                    // Calls of one class are interchangeable: the earliest that is left will do.
                    let call = self.open_calls[open.class as usize][used as usize];
                    let used = self.supply.plus_one(node.config.used, open.class);
                    let config = Config {
                        state,
                        used,
                        ..node.config.clone()
                    };
                    if !self.is_doomed(open.class, &config, None) {
                        self.successors.push((Node { config, ..*node }, call));
                    }
                }
                _ => {}
            }
        }
    }

    fn successors_updates(&mut self, node: &Node<K>, returning: u32, slot: u32) {
        let mut candidates = Vec::new();
        let mut class_done = None;
        // R2: in each class, try only the call that must return first.
        for pending in &self.window.under_way.updates {
            if pending.slot == slot || node.config.updates.has(pending.slot) {
                continue;
            }
            if class_done == Some(pending.class) || pending.class == returning {
                continue;
            }
            class_done = Some(pending.class);
            candidates.push(*pending);
        }
        // The earliest deadline last, so that it is tried first.
        candidates.sort_unstable_by_key(|pending| std::cmp::Reverse(pending.deadline));
        for pending in candidates {
            if let Some(state) = self.transitions.step(node.config.state, pending.class) {
                let mut config = Config {
                    state,
                    ..node.config.clone()
                };
                config.updates.add(pending.slot);
                let call = self.call_of(&pending);
                if !self.is_doomed(pending.class, &config, None) {
                    self.successors.push((Node { config, ..*node }, call));
                }
            }
        }
    }

    /// R6: returns whether `config` cannot be completed after placing a call of `class`.
    /// `returning` is that call's slot if it returns now.
    fn is_doomed(&mut self, class: u32, config: &Config<K>, returning: Option<u32>) -> bool {
        let Window {
            under_way, outlook, ..
        } = &self.window;
        let Some(outlook) = outlook else {
            return false;
        };
        let mut observers = config.observers.clone();
        under_way.absorb(&mut self.transitions, config.state, &mut observers);
        let is_placed =
            |slot: u32| config.updates.has(slot) || observers.has(slot) || returning == Some(slot);
        let has_open = |class: u32| {
            let mut open = under_way.open.iter().filter(|open| open.class == class);
            open.any(|open| self.supply.count(config.used, class) < open.count)
        };
        outlook.is_doomed(class, under_way, is_placed, has_open)
    }

    /// Pushes `node`, reached by placing the call `places`, unless it was seen before.
    fn push(&mut self, node: Node<K>, places: u32) {
        if self.seen.insert(node.clone()) {
            let before = self.order.len() as u32;
            self.stack.push(Step {
                node,
                before,
                places,
            });
        }
    }

    fn bytes(&self) -> u64 {
        let heap = self
            .stack
            .first()
            .map_or(0, |step| 2 * step.node.config.updates.heap_bytes());
        let nodes = (self.seen.capacity() + self.stack.capacity()) * (size_of::<Step<K>>() + heap);
        (nodes + self.transitions.bytes() + self.supply.bytes()) as u64
    }
}

/// Returns the open calls of each class, in invocation order.
fn open_calls(timeline: &Timeline) -> Vec<Vec<u32>> {
    let mut calls = vec![Vec::new(); timeline.observers.len()];
    for moment in timeline.moments.iter().filter(|moment| !moment.returns) {
        let call = timeline.calls[moment.call as usize];
        if call.open {
            calls[call.class as usize].push(moment.call);
        }
    }
    calls
}

/// Maps each position, including the end, to the first return at or after it.
fn next_returns(timeline: &Timeline) -> Vec<u32> {
    let end = timeline.moments.len();
    let mut next = vec![end as u32; end + 1];
    for position in (0..end).rev() {
        let returns = timeline.moments[position].returns;
        next[position] = if returns {
            position as u32
        } else {
            next[position + 1]
        };
    }
    next
}
