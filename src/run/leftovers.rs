//! Frees the space that a run's nodes have taken and that nobody needs, once they have ended.

pub(crate) mod blocks;
pub(super) mod temporary;

use crate::plan::format::Plan;
use crate::store::RunFolder;

/// Frees the empty blocks of the nodes' data. Whatever cannot be freed stays, since no verdict
/// depends on it.
pub(super) fn free(plan: &Plan, folder: &RunFolder) {
    for node in &plan.system.nodes {
        blocks::free_below(&folder.node_path(node));
    }
}
