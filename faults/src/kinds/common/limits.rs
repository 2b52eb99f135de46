//! Resource limits on nodes. If several faults limit the same resource, the lowest limit applies.

use histories::Value;

use super::{Effect, Site};
use crate::target::{LimitShown, Name, Resource, Target, TargetError};

/// Quotas for random schedules, low enough to make a busy node fall behind.
pub(crate) const PERCENT: &[u64] = &[1, 2, 3];

/// Rejects a percentage outside 1 to 100.
pub(crate) fn percent_problem(percent: u64) -> Option<(&'static str, String)> {
    let is_wrong = !(1..=100).contains(&percent);
    is_wrong.then(|| ("percent", "from 1 to 100".to_owned()))
}

/// One fault's limit on a node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limited {
    fault: u64,
    amount: u64,
    /// Whether the node reached the applied limit while this fault was active.
    was_reached: bool,
}

impl Site<'_> {
    /// Applies this fault's limit to the nodes. Its effect is unknown until a node reaches the limit.
    pub(crate) fn limit(&mut self, resource: Resource, amount: u64) -> Effect {
        let mut is_reached = false;
        let mut effect = Effect::on_each(self.nodes(), |node| {
            // Only a CPU quota carries over to the next start of a node that is down.
            if self.holds.down.is_held(node) && resource != Resource::CpuPercent {
                return Ok(Value::Nil);
            }
            let held = self
                .holds
                .limits
                .entry((resource, node.clone()))
                .or_default();
            // Held even if the call fails: some of its processes may be limited.
            held.push(Limited {
                fault: self.id,
                amount,
                was_reached: false,
            });
            let shown = set(node, resource, held, self.target)?;
            for limited in held.iter_mut() {
                limited.was_reached |= match limited.fault == self.id {
                    true => shown.is_reached,
                    false => shown.was_reached,
                };
            }
            is_reached |= shown.is_reached;
            Ok(shown.evidence)
        });
        let was_possible = effect.any(|shown| *shown != Value::Nil);
        effect.effective = match (was_possible, is_reached) {
            (false, _) => Some(false),
            (true, true) => Some(true),
            (true, false) => None,
        };
        effect
    }

    /// Removes this fault's limits. The limits of other faults remain.
    pub(crate) fn lift_limit(&mut self, resource: Resource) -> Effect {
        let mut was_reached = false;
        let mut effect = Effect::on_each(self.nodes(), |node| {
            let place = (resource, node.clone());
            let mut held = self.holds.limits.remove(&place).unwrap_or_default();
            let own = held.iter().position(|limited| limited.fault == self.id);
            let own = own.map(|at| held.remove(at));
            let shown = set(node, resource, &held, self.target);
            if let Ok(shown) = &shown {
                was_reached |= own.is_some_and(|own| own.was_reached || shown.was_reached);
                for limited in &mut held {
                    limited.was_reached |= shown.was_reached;
                }
            }
            if !held.is_empty() {
                self.holds.limits.insert(place, held);
            }
            shown.map(|shown| shown.evidence)
        });
        effect.effective = Some(was_reached);
        effect
    }
}

/// Applies the lowest limit in `held`, or removes the limit if `held` is empty.
fn set(
    node: &Name,
    resource: Resource,
    held: &[Limited],
    target: &dyn Target,
) -> Result<LimitShown, TargetError> {
    let least = held.iter().map(|limited| limited.amount).min();
    target.limits()?.limit(node, resource, least)
}
