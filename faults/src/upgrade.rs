//! Upgrade: nodes are restarted one at a time on the next version of their program.

use histories::Value;
use serde::{Deserialize, Serialize};

use crate::aim::Aim;
use crate::draws::Draws;
use crate::kind::{Effect, FaultKind, Prepared};
use crate::restart::grace_problem;
use crate::standing::Standing;
use crate::versions::{Change, Upgrading, WAIT_MS, shows_change, switch_version, versions_of};
use crate::{Name, Role, Target, TargetError, Unavailable, Undo};

/// A rolling upgrade. If it targets only some nodes, the cluster runs mixed versions until healing
/// upgrades the rest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Upgrade {
    /// The nodes to upgrade first, in the plan's order. Healing upgrades the rest.
    pub target: Role,
    /// The pause between two nodes.
    pub pause_ms: u64,
    /// How long each node may take to exit after SIGTERM.
    pub grace_ms: u64,
}

/// The roles to upgrade first, repeated by weight.
const TARGETS: [Role; 4] = [Role::All, Role::All, Role::Minority, Role::Majority];

impl Default for Upgrade {
    fn default() -> Self {
        Upgrade {
            target: Role::All,
            pause_ms: 1_000,
            grace_ms: 5_000,
        }
    }
}

impl FaultKind for Upgrade {
    fn available(target: &dyn Target) -> Result<(), Unavailable> {
        target.versions().map(|_| ())
    }

    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(Upgrade {
            target: draws.target_among("upgrade", &TARGETS)?,
            pause_ms: draws.between(200, 2_000),
            ..Upgrade::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        if self.pause_ms == 0 {
            return Some(("pause_ms", "at least 1".into()));
        }
        grace_problem(self.grace_ms)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Nodes restart one at a time.
    fn takes_majority_down(&self) -> bool {
        false
    }

    /// Long enough for every node, and for the cluster to stay mixed for a while.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        let nodes = draws.nodes.len() as u64;
        Some(self.pause_ms.saturating_mul(nodes))
    }

    /// Each beat upgrades one node. The beats stop when no node can be left.
    fn next_beat_ms(&self, beats: u64) -> Option<u64> {
        (beats < 31).then_some(self.pause_ms)
    }

    /// Keeps the plan's order, because a node that is down restarts on the new version.
    fn preferred(&self, order: &[Name], _: &Standing) -> Vec<Name> {
        order.to_vec()
    }

    fn undo(&self, _: &Prepared) -> Undo {
        Undo::FinishUpgrade
    }

    fn inject(
        &self,
        id: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        let to = match next_version(target, standing) {
            Ok(Some(to)) => to,
            Ok(None) => {
                return Effect {
                    evidence: "every node has the newest version".into(),
                    effective: Some(false),
                    errors: Vec::new(),
                };
            }
            Err(error) => {
                return Effect {
                    errors: vec![error],
                    ..Effect::default()
                };
            }
        };
        let upgrading = Upgrading {
            to,
            done: Vec::new(),
        };
        standing.versions.upgrades.insert(id, upgrading);
        self.upgrade_next(id, &prepared.targets, target, standing)
    }

    fn beat(
        &self,
        id: u64,
        _: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        self.upgrade_next(id, &prepared.targets, target, standing)
    }

    /// Upgrades the remaining nodes, waiting for each to serve before the next.
    fn heal(&self, id: u64, _: &Prepared, target: &dyn Target, standing: &mut Standing) -> Effect {
        let mut errors = Vec::new();
        for node in target.nodes() {
            errors.extend(self.upgrade(id, &node, WAIT_MS, target, standing).errors);
        }
        if !errors.is_empty() {
            return Effect {
                errors,
                ..Effect::default()
            };
        }
        let Some(Upgrading { to, done }) = standing.versions.upgrades.remove(&id) else {
            return Effect::default();
        };
        // A node that was down at its turn may since have restarted on the new version.
        let runs_new = |(node, _): &(Value, Value)| {
            let versions = target.versions().ok()?;
            let running = versions.running(node.as_text()?, 0).ok()?;
            Some(running.get("version")?.as_text()? == versions.names().get(to)?)
        };
        let is_any_upgraded = done.iter().any(|node| runs_new(node) == Some(true));
        Effect {
            effective: is_any_upgraded.then_some(true),
            evidence: Value::Map(done),
            errors,
        }
    }
}

impl Upgrade {
    /// Upgrades the first of `nodes` that is not on the new version yet.
    fn upgrade_next(
        &self,
        id: u64,
        nodes: &[Name],
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        let to = standing.versions.upgrades.get(&id).map_or(0, |one| one.to);
        let next = nodes
            .iter()
            .find(|node| standing.versions.reached(node) < to);
        match next {
            Some(node) => self.upgrade(id, node, 0, target, standing),
            None => Effect::default(),
        }
    }

    /// Upgrades a node, unless it has the new version.
    fn upgrade(
        &self,
        id: u64,
        node: &Name,
        wait_ms: u64,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        let to = standing.versions.upgrades.get(&id).map_or(0, |one| one.to);
        let before = standing.versions.reached(node);
        if before >= to {
            return Effect::default();
        }
        let change = Change {
            grace_ms: self.grace_ms,
            wait_ms,
        };
        let mut effect = Effect::on_each(std::slice::from_ref(node), |node| {
            standing.versions.reach(node, to);
            let switched = switch_version(node, change, target, standing);
            if switched.is_err() {
                // Restore the old level so that the upgrade is retried.
                standing.versions.reach(node, before);
            }
            switched
        });
        if let (Value::Map(seen), Some(upgrading)) =
            (&effect.evidence, standing.versions.upgrades.get_mut(&id))
        {
            upgrading.done.extend(seen.iter().cloned());
        }
        effect.effective = Some(shows_change(&effect));
        effect
    }
}

/// Returns the version after the oldest one in use, or `None` if all nodes have the newest.
fn next_version(target: &dyn Target, standing: &Standing) -> Result<Option<usize>, TargetError> {
    let count = versions_of(target)?.names().len();
    let nodes = target.nodes();
    let reached = nodes.iter().map(|node| standing.versions.reached(node));
    let next = reached.min().unwrap_or(0) + 1;
    Ok((next < count).then_some(next))
}
