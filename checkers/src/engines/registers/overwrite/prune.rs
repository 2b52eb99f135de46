//! R9: prunes configurations that differ only in calls that can be hidden.

use super::config::Config;
use super::window::Window;
use crate::engines::search::{Mask, UsedSets};

/// The maximum number of comparisons per configuration. It avoids quadratic time on large sets.
const COMPARED_MAX: usize = 512;

/// Removes dominated configurations (R9).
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
pub(super) fn prune<M: Mask>(configs: &mut Vec<Config<M>>, window: &Window<M>, used: &UsedSets) {
    // Sort each configuration before those that it dominates. As a number, a set of calls is less
    // than its supersets.
    let key = |config: &Config<M>| {
        let first = u64::from(config.state) << 32 | u64::from(!config.cover);
        (first, config.placed.xor(&window.observers))
    };
    configs.sort_unstable_by(|a, b| {
        let by_used = || used.total(a.used).cmp(&used.total(b.used));
        key(a).cmp(&key(b)).then_with(by_used)
    });
    let mut kept = 0;
    let mut group = 0;
    for at in 0..configs.len() {
        if kept > 0 && configs[kept - 1].state != configs[at].state {
            group = kept;
        }
        let from = group.max(kept.saturating_sub(COMPARED_MAX));
        let config = &configs[at];
        let dominates = |better: &Config<M>| {
            // The calls that only one of them has placed.
            let more = better.placed.without(&config.placed);
            let fewer = config.placed.without(&better.placed);
            window.observers.contains_all(&more)
                && window.writes.contains_all(&fewer)
                && used.is_within(better.used, config.used)
        };
        if !configs[from..kept].iter().any(dominates) {
            configs.swap(kept, at);
            kept += 1;
        }
    }
    configs.truncate(kept);
}
