//! R9: prunes configurations that differ only in calls that can be hidden.

use std::cmp::Reverse;

use super::config::Config;
use super::supply::Supply;
use super::window::Window;
use crate::search::Mask;

/// The maximum number of comparisons per configuration. It avoids quadratic time on large sets.
const COMPARED_MAX: usize = 512;

/// Removes dominated configurations (`checker.md` section 2.1, R9).
///
/// A dominates B if they have the same value and the same placed CAS calls, and:
///
/// - A's cover is no earlier than B's;
/// - A has used no more open calls than B;
/// - A has placed every observer that B has;
/// - B has placed every write that A has.
///
/// A can then follow any completion of B. It skips the observers that it has already placed, and
/// hides B's extra writes when they return. Hiding is possible because a write is placed as a cover
/// or behind one, so it was invoked before the cover of every configuration that has placed it.
pub(super) fn prune<M: Mask, K: Copy>(
    configs: &mut Vec<Config<M, K>>,
    window: &Window<M>,
    supply: &Supply,
) {
    // Sort each configuration before those that it dominates.
    configs.sort_unstable_by_key(|config| {
        (
            config.state,
            Reverse(config.cover),
            config.placed.and(&window.writes).len(),
            Reverse(config.placed.len()),
            supply.total(config.used),
        )
    });
    let mut kept = 0;
    let mut group = 0;
    for at in 0..configs.len() {
        if kept > 0 && configs[kept - 1].state != configs[at].state {
            group = kept;
        }
        let from = group.max(kept.saturating_sub(COMPARED_MAX));
        let config = &configs[at];
        let is_dominated = configs[from..kept]
            .iter()
            .any(|better| dominates(better, config, window, supply));
        if !is_dominated {
            configs.swap(kept, at);
            kept += 1;
        }
    }
    configs.truncate(kept);
}

fn dominates<M: Mask, K>(
    better: &Config<M, K>,
    config: &Config<M, K>,
    window: &Window<M>,
    supply: &Supply,
) -> bool {
    let (mine, its) = (&better.placed, &config.placed);
    let more = mine.without(its);
    let fewer = its.without(mine);
    more.and(&window.writes).is_empty()
        && fewer.and(&window.reads).is_empty()
        && fewer.and(&window.nots).is_empty()
        && more.and(&window.cas).is_empty()
        && fewer.and(&window.cas).is_empty()
        && supply.is_within(better.used, config.used)
}
