//! What the search does for an external model, whose steps are slow.

use super::super::Mask;
use super::{DepthSearch, Node, OPEN_LATEST, Step, Task};

/// A batch has one node, and one more for every so many that the search has been stuck for. On the way
/// forward, most nodes on the stack are never visited. In a dead end, all of them are.
const STUCK_NODES_PER_NODE: u64 = 8;
const BATCH_NODES_MAX: u64 = 64;

impl<K: Mask> DepthSearch<'_, K> {
    /// Moves the next visits from the stack into the batch, and announces all their steps at once.
    /// The topmost is visited last, so that its successors are on top again.
    pub(super) fn begin_batch(&mut self) {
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
    pub(super) fn classes_of(&self, spare: impl Iterator<Item = (u32, u32)>) -> Vec<u32> {
        let open = spare.map(|(place, _)| &self.window.open[place as usize]);
        open.map(|open| open.class).collect()
    }
}
