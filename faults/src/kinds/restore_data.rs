//! Restore data: a node returns with an older copy of its data folder, as from a backup.

use serde::{Deserialize, Serialize};

use super::common::damage::victims;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Holds, InWalks, Needs, Processes, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{Harm, Name};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Interrupted,
    data: Data::Corrupted,
    in_walks: InWalks::LeftOut("consensus assumes that synced data survives"),
    weights: &[],
};

/// Copies the data folders of running nodes. At its end it kills them, and starts them on the copies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RestoreData {
    /// The target nodes.
    pub target: Role,
}

impl FaultKind for RestoreData {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = victims(draws, "restore-data")?;
        Some(RestoreData { target })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Keeps the plan's order, because a node that is down still has files.
    fn preferred(&self, order: &[Name], _: &Holds) -> Vec<Name> {
        order.to_vec()
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Start(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let copy = Harm::Copy { fault: site.id };
        let effect = Effect::on_each(site.nodes(), |node| site.target.disks()?.harm(node, &copy));
        if effect.errors.is_empty() {
            site.holds.copied.insert(site.id);
        }
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = Effect::default().by_damage();
        if site.holds.copied.remove(&site.id) {
            effect = site.kill_and_harm(&Harm::Restore { fault: site.id });
        }
        effect.errors.extend(site.start().errors);
        effect
    }
}
