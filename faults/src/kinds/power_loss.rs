//! Power loss: a node is killed and loses everything that it had not made durable.

use histories::Value;
use serde::{Deserialize, Serialize};

use super::common::disks::range_problem;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::evidence::Losses;

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Killed,
    data: Data::UnsyncedLost,
    in_walks: InWalks::Weight(5),
    // Power failures reveal the most.
    weights: &[(Profile::Disk, 3), (Profile::Explore, 1)],
};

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

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        // Arm all nodes first. Otherwise the rest would notice the kill and have no data to lose.
        let armed = Effect::on_each(site.nodes(), |node| {
            site.target
                .disks()?
                .arm_power_loss(node)
                .map(|()| Value::Nil)
        });
        let mut wait_ms = self.wait_ms;
        let mut effect = Effect::on_each(site.nodes(), |node| {
            // Held even if the call fails: some of its processes may be gone.
            site.holds.down.hold(node, site.id);
            let lost = site
                .target
                .disks()?
                .lose_power(node, std::mem::take(&mut wait_ms))?;
            site.holds.stopped.release_all(node);
            Ok(lost)
        });
        effect.errors.extend(armed.errors);
        effect.effective = Some(effect.shows(|losses: Losses| losses.is_any()));
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.start()
    }
}
