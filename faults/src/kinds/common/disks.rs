//! Shared code for rule-based disk faults. Injection installs a rule on each target's disk. Healing
//! removes the rule and restarts nodes that exited.

use super::{Effect, Site};
use crate::aim::Role;
use crate::evidence::DiskHits;
use crate::target::DiskRule;

/// The highest count of operations that a crash may wait for.
pub(crate) const NTH_MAX: u64 = 1_000_000_000;

/// Target roles for disk faults, repeated by weight.
pub(crate) const TARGETS: [Role; 6] = [
    Role::Leader,
    Role::Leader,
    Role::Follower,
    Role::One,
    Role::Minority,
    Role::Majority,
];

impl Site<'_> {
    /// Installs a rule on the nodes' disks. Its effect is unknown until it is lifted.
    pub(crate) fn impose_on_disks(&self, rule: &DiskRule) -> Effect {
        Effect::on_each(self.nodes(), |node| {
            self.target.disks()?.impose(node, self.id, rule)
        })
    }

    /// Removes this fault's rule, and restarts the nodes that exited.
    pub(crate) fn lift_from_disks(&self) -> Effect {
        let mut effect = Effect::on_each(self.nodes(), |node| {
            let hits = self.target.disks()?.lift(node, self.id)?;
            if !self.holds.down.is_held(node) {
                self.target.start(node)?;
            }
            Ok(hits)
        });
        effect.effective = Some(effect.shows(|rule: DiskHits| rule.hits > 0));
        effect
    }
}

/// Rejects an empty pattern, which would match nothing.
pub(crate) fn pattern_problem(path: &str) -> Option<(&'static str, String)> {
    path.is_empty()
        .then(|| ("path", "a pattern such as \"*\" or \"wal/*\"".to_owned()))
}

/// Rejects a value outside `range`.
pub(crate) fn range_problem(
    field: &'static str,
    value: u64,
    range: std::ops::RangeInclusive<u64>,
) -> Option<(&'static str, String)> {
    (!range.contains(&value)).then(|| (field, format!("{} to {}", range.start(), range.end())))
}
