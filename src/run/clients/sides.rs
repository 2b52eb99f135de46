//! Chooses the node of each operation while a partition says which operations its targets get.

use faults::Name;
use faults::schedule::Operations;

/// The two sides of such a partition.
#[derive(Debug)]
pub(crate) struct Sides {
    pub fault: u64,
    pub targets: Vec<Name>,
    pub targets_get: Operations,
    pub others: Vec<Name>,
}

/// Where one client is in the nodes of the other side, and in the targets. It moves on when a node
/// does not answer, and so finds the leader of each side.
#[derive(Debug, Default)]
pub(super) struct Turns([usize; 2]);

/// A node, and its side as an index into [`Turns`].
pub(super) struct Choice {
    pub node: Name,
    side: usize,
}

impl Turns {
    pub(crate) fn choose(&self, sides: &Sides, client: u32, is_read: bool) -> Option<Choice> {
        // The targets may never answer, so every other client stays away from them.
        let asks_targets =
            client.is_multiple_of(2) && is_read == (sides.targets_get == Operations::Reads);
        let side = usize::from(asks_targets);
        let nodes = [&sides.others, &sides.targets][side];
        let place = (client as usize / 2 + self.0[side]).checked_rem(nodes.len())?;
        let node = nodes[place].clone();
        Some(Choice { node, side })
    }

    pub(crate) fn move_on(&mut self, unanswered: &Choice) {
        self.0[unanswered.side] += 1;
    }
}
