//! What the search does for an external model, whose steps are slow and which has no hints.

use rustc_hash::FxHashMap;

use super::super::{Mask, NONE_USED, Used};
use super::{DepthSearch, Node};

/// The steps from this many nodes on the stack are announced while the search backtracks.
const NODES_AHEAD_MAX: usize = 32;
/// A node is compared with this many of the latest that differ only in their open calls.
const RIVALS_MAX: usize = 64;

/// The open calls with which each node was reached.
pub(super) type Spent<K> = FxHashMap<Node<K>, Vec<Used>>;

impl<K: Mask> DepthSearch<'_, K> {
    /// Announces the steps that the visit of `node` may try.
    pub(super) fn foresee(&self, node: &Node<K>) {
        let pending = self.window.observers.iter().chain(&self.window.updates);
        let pending = pending.filter(|it| !node.placed.has(it.slot));
        let open = self.window.open.iter();
        let open = open.filter(|it| it.calls.len() > self.used.count(node.used, it.class) as usize);
        let mut classes = Vec::from_iter(pending.map(|it| it.class));
        classes.extend(open.map(|it| it.class));
        classes.sort_unstable();
        classes.dedup();
        let mut states = vec![node.state];
        // On the way forward, most nodes on the stack are never visited.
        if self.position < self.furthest {
            let next = self.stack.iter().rev().take(NODES_AHEAD_MAX);
            let siblings = next.take_while(|it| it.node.position == node.position);
            states.extend(siblings.map(|it| it.node.state));
        }
        self.transitions.foresee(&states, &classes);
    }

    /// R3: returns whether the search has reached `node` with only some of its open calls.
    /// Otherwise it would try every subset of the open writes that nothing has read.
    pub(super) fn is_wasteful(&mut self, node: &Node<K>) -> bool {
        if node.used == NONE_USED {
            return false;
        }
        let bare = Node {
            used: NONE_USED,
            ..node.clone()
        };
        if self.seen.contains(&bare) {
            return true;
        }
        let rivals = self.spent.entry(bare).or_default();
        let mut latest = rivals.iter().rev().take(RIVALS_MAX);
        let is_wasteful = latest.any(|&rival| self.used.is_within(rival, node.used));
        if !is_wasteful {
            rivals.push(node.used);
        }
        is_wasteful
    }
}
