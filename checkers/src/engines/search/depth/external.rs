//! What the search does for an external model, whose steps are slow.

use super::super::Mask;
use super::{DepthSearch, Node, OPEN_LATEST};

/// The steps from this many nodes on the stack are announced while the search backtracks.
const NODES_AHEAD_MAX: usize = 32;

impl<K: Mask> DepthSearch<'_, K> {
    /// Announces the steps that the visit of `node` may try.
    pub(super) fn foresee(&self, node: &Node<K>) {
        let pending = self.window.observers.iter().chain(&self.window.updates);
        let pending = pending.filter(|it| !node.placed.has(it.slot));
        let mut classes = self.classes_of(self.spare.descending(node.spare).take(OPEN_LATEST));
        classes.extend(pending.map(|it| it.class));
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

    /// Returns the classes of these spare calls.
    pub(super) fn classes_of(&self, spare: impl Iterator<Item = (u32, u32)>) -> Vec<u32> {
        let open = spare.map(|(place, _)| &self.window.open[place as usize]);
        open.map(|open| open.class).collect()
    }
}
