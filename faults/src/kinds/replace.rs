//! Replace: a node is removed from the cluster, emptied, and added again as a new member.
//! It never overlaps with another change of members.

use serde::{Deserialize, Serialize};

use super::common::members::{IN_FLUX, wait_problem, with_leader};
use super::common::replacement::Steps;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Holds, InWalks, Needs, Processes, Profile, Site,
    Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{Name, Part};

pub(super) const ABOUT: About = About {
    family: Family::Administration,
    needs: Needs::Replacements,
    processes: Processes::ShutDown,
    data: Data::Emptied,
    in_walks: InWalks::Weight(2),
    weights: &[(Profile::Explore, 1)],
};

/// Removes a node and kills it. Healing empties it, adds it and starts it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Replace {
    /// The target: `follower`, `leader` or `one`.
    pub(crate) target: Role,
    /// How long to wait for the removal, for the addition and for the new node, in milliseconds.
    pub wait_ms: u64,
}

impl Default for Replace {
    fn default() -> Self {
        Replace {
            target: Role::Follower,
            // etcd refuses changes for five seconds after a peer has connected.
            wait_ms: 10_000,
        }
    }
}

const ROLES: [Role; 3] = [Role::Follower, Role::Leader, Role::One];

impl FaultKind for Replace {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target_among("replace", &ROLES)?;
        (draws.nodes.len() >= NODES_MIN).then(|| Replace {
            target,
            ..Replace::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        let many = || format!("{}, expected follower, leader or one", self.target);
        let target = (!ROLES.contains(&self.target)).then(|| ("target", many()));
        target.or_else(|| wait_problem(self.wait_ms))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// It does not, but the others may have no node to spare, and must agree to the addition.
    fn takes_majority_down(&self) -> bool {
        true
    }

    /// Keeps the plan's order, because a node that is down is the usual one to replace.
    fn preferred(&self, order: &[Name], _: &Holds) -> Vec<Name> {
        order.to_vec()
    }

    fn prepare(&self, order: &[Name], leader: Option<&str>) -> Prepared {
        match order.len() >= NODES_MIN {
            true => with_leader(self.aim(), order, leader),
            false => Prepared::default(),
        }
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Replace(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let (is_free, wait_ms) = (site.holds.are_members_settled(), self.wait_ms);
        let mut effect = Effect::on_each(site.nodes(), |node| {
            if !is_free {
                return Ok(IN_FLUX.into());
            }
            let mut steps = Steps {
                site,
                node,
                wait_ms,
            };
            steps.begin()?;
            // Healing asks again, so a refusal is no error yet.
            let removal = steps.require(Part::Outside);
            steps.stop()?;
            Ok(removal.unwrap_or_else(|why| why.0.into()))
        });
        effect.effective = Some(is_under_way(site));
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        if !is_under_way(site) {
            return Effect::default();
        }
        let wait_ms = self.wait_ms;
        Effect::on_each(site.nodes(), |node| {
            Steps {
                site,
                node,
                wait_ms,
            }
            .finish()
        })
    }
}

/// One of two nodes could not be added again: that takes a majority of two while it is down.
const NODES_MIN: usize = 3;

fn is_under_way(site: &Site<'_>) -> bool {
    (site.nodes().iter()).any(|node| site.holds.is_replacing(node, site.id))
}
