//! Power loss: a node is killed and loses everything that it had not made durable.

use histories::{Value, from_value};
use serde::{Deserialize, Serialize};

use crate::aim::Aim;
use crate::disk_fault::{disks, range_problem};
use crate::draws::Draws;
use crate::evidence::Losses;
use crate::kill::start;
use crate::kind::{Effect, FaultKind, Prepared};
use crate::standing::Standing;
use crate::{Role, Target, Unavailable, Undo};

/// How long an armed power failure may wait.
const WAIT_MS_MAX: u64 = 60_000;

/// Cuts the power of all target nodes at once. Healing restarts them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PowerLoss {
    /// The target nodes.
    pub target: Role,
    /// How long to wait for the node to have unsynced data, in milliseconds. A program that syncs
    /// after each write has such data for only microseconds at a time.
    pub wait_ms: u64,
}

impl Default for PowerLoss {
    fn default() -> Self {
        PowerLoss {
            target: Role::default(),
            wait_ms: 300,
        }
    }
}

impl FaultKind for PowerLoss {
    fn available(target: &dyn Target) -> Result<(), Unavailable> {
        target.disks().map(|_| ())
    }

    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target("power-loss")?;
        Some(PowerLoss {
            target,
            ..PowerLoss::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        range_problem("wait_ms", self.wait_ms, 0..=WAIT_MS_MAX)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Half of all power losses are healed almost immediately. A restart within the same election
    /// exposes state that the node failed to persist.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        (draws.stream.chance(1, 2)).then(|| draws.between(50, 299))
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Start(prepared.targets.clone())
    }

    fn inject(
        &self,
        id: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        // Arm all nodes first. Otherwise the rest would notice the kill and have no data to lose.
        let armed = Effect::on_each(&prepared.targets, |node| {
            disks(target)?.arm_power_loss(node).map(|()| Value::Nil)
        });
        let mut wait_ms = self.wait_ms;
        let mut effect = Effect::on_each(&prepared.targets, |node| {
            // Held even if the call fails: some of its processes may be gone.
            standing.down.hold(node, id);
            let lost = disks(target)?.lose_power(node, std::mem::take(&mut wait_ms))?;
            standing.stopped.release_all(node);
            Ok(lost)
        });
        effect.errors.extend(armed.errors);
        effect.effective = Some(effect.any(lost_something));
        effect
    }

    fn heal(
        &self,
        id: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        start(id, &prepared.targets, target, standing)
    }
}

fn lost_something(evidence: &Value) -> bool {
    from_value::<Losses>(evidence).is_some_and(|losses| losses.is_any())
}
