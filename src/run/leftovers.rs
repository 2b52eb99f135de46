//! Frees the space that a run's nodes have taken and that nobody needs, once they have ended.

pub(crate) mod blocks;
mod temporary;

pub(super) use temporary::watch;

use crate::plan::format::Plan;
use crate::store::RunFolder;

/// Removes the nodes' temporary files, and frees the empty blocks of their data. Whatever cannot be
/// freed stays, since no verdict depends on it.
pub(super) fn free(plan: &Plan, folder: &RunFolder) {
    temporary::remove(plan, folder.path());
    for node in &plan.system.nodes {
        blocks::free_below(&folder.node_path(node));
    }
}
