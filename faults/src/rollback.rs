//! Rollback: an upgraded node restarts on the previous version, with the newer version's data.

use histories::Value;
use serde::{Deserialize, Serialize};

use crate::aim::Aim;
use crate::draws::Draws;
use crate::kind::{Effect, FaultKind, Prepared};
use crate::restart::grace_problem;
use crate::standing::Standing;
use crate::versions::{Change, WAIT_MS, shows_change, switch_version};
use crate::{Name, Role, Target, Unavailable, Undo};

/// Takes nodes back to the version that they had before they were upgraded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Rollback {
    /// The target nodes. Upgraded nodes are preferred.
    pub target: Role,
    /// How long each node may take to exit after SIGTERM.
    pub grace_ms: u64,
}

/// The evidence for a node that is on the oldest version.
const NO_OLDER_VERSION: &str = "not upgraded: there is no version to go back to";

/// Target roles, repeated by weight: one node or all.
const TARGETS: [Role; 4] = [Role::One, Role::One, Role::Leader, Role::All];

impl Default for Rollback {
    fn default() -> Self {
        Rollback {
            target: Role::One,
            grace_ms: 5_000,
        }
    }
}

impl FaultKind for Rollback {
    fn available(target: &dyn Target) -> Result<(), Unavailable> {
        target.versions().map(|_| ())
    }

    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(Rollback {
            target: draws.target_among("rollback", &TARGETS)?,
            ..Rollback::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        grace_problem(self.grace_ms)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// The nodes restart immediately, unless they reject the data.
    fn takes_majority_down(&self) -> bool {
        false
    }

    /// Prefers nodes that can be rolled back, and among those the running ones.
    fn preferred(&self, order: &[Name], standing: &Standing) -> Vec<Name> {
        let mut order = standing.running_first(order);
        let versions = &standing.versions;
        order.sort_by_key(|node| versions.reached(node) == 0 || versions.rolled_back.is_held(node));
        order
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::UpgradeAgain(prepared.targets.clone())
    }

    fn inject(
        &self,
        id: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        let mut effect = Effect::on_each(&prepared.targets, |node| {
            if standing.versions.reached(node) == 0 {
                return Ok(Value::from(NO_OLDER_VERSION));
            }
            let was_rolled_back = standing.versions.rolled_back.is_held(node);
            // Held even if the restart fails: the node may already have the older version.
            standing.versions.rolled_back.hold(node, id);
            match was_rolled_back {
                true => Ok(Value::from("rolled back by another fault")),
                false => switch_version(node, self.change(0), target, standing),
            }
        });
        effect.effective = Some(shows_change(&effect));
        effect
    }

    fn heal(
        &self,
        id: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        let mut effect = Effect::on_each(&prepared.targets, |node| {
            let versions = &mut standing.versions;
            if !versions.rolled_back.is_held(node) {
                return Ok(Value::from(NO_OLDER_VERSION));
            }
            if !versions.rolled_back.release(node, id) {
                return Ok(Value::from("kept back by another fault"));
            }
            let switched = switch_version(node, self.change(WAIT_MS), target, standing);
            if switched.is_err() {
                // Keep the hold so that healing can be retried.
                standing.versions.rolled_back.hold(node, id);
            }
            switched
        });
        // A node that was down at injection may since have restarted on the older version.
        let ran = |seen: &Value| seen.get("before")?.get("version").cloned();
        effect.effective = effect.any(|seen| ran(seen).is_some()).then_some(true);
        effect
    }
}

impl Rollback {
    fn change(&self, wait_ms: u64) -> Change {
        Change {
            grace_ms: self.grace_ms,
            wait_ms,
        }
    }
}
