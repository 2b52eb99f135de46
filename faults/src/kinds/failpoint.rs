//! Failpoint: a node crashes or sleeps at a named place in its code. No fault from outside can aim
//! between two steps in memory.

use histories::{Value, to_value};
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use super::common::disks::{NTH_MAX, range_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::evidence::FailpointHit;
use crate::names::by_name;
use crate::target::{Arming, Failpoints, Name, TargetError};

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Failpoints,
    processes: Processes::Interrupted,
    data: Data::Kept,
    in_walks: InWalks::Weight(6),
    weights: &[(Profile::Explore, 1)],
};

/// Healing may have to wait for a sleep to end.
pub(crate) const SLEEP_MS_MAX: u64 = 10_000;
/// How long a node can outlive its panic. A panic may end only one thread, or be caught.
const POLL_MS: u64 = 5;

/// What a node does at a failpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum FailpointAction {
    /// It panics, and is killed if it survives that.
    Crash,
    /// The thread that passes the point sleeps.
    Sleep,
}
by_name!(FailpointAction, "action");

/// Arms a failpoint. Healing disarms it, and restarts the nodes that crashed.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Failpoint {
    /// The target nodes. Each counts its own passes.
    pub(crate) target: Role,
    /// The point's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) point: Option<String>,
    /// Without a name, the point is chosen by this number and the fault's ID.
    pub(crate) pick: u64,
    /// What happens there.
    pub(crate) action: FailpointAction,
    /// It happens at the nth pass after injection, counting from 1.
    pub(crate) nth: u64,
    /// How long a sleep lasts, in milliseconds.
    pub(crate) sleep_ms: u64,
}

impl Default for Failpoint {
    fn default() -> Self {
        Failpoint {
            target: Role::default(),
            point: None,
            pick: 0,
            action: FailpointAction::Crash,
            nth: 1,
            sleep_ms: 500,
        }
    }
}

/// One node's evidence at the injection.
#[derive(Serialize)]
struct Armed<'a> {
    point: &'a str,
    /// Why it is not known to be armed.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

impl Failpoint {
    /// Returns whether a name can stand in the requests and variables that arm a point.
    pub fn is_name(name: &str) -> bool {
        let is_sound = |byte: u8| byte.is_ascii_graphic() && !b"=;?#%\"".contains(&byte);
        (1..=200).contains(&name.len()) && name.bytes().all(is_sound)
    }

    fn arming(&self, fault: u64, points: &[String]) -> Arming {
        let turn = self.pick.wrapping_add(fault) % points.len().max(1) as u64;
        let point = self.point.as_ref().or(points.get(turn as usize));
        Arming {
            point: point.cloned().unwrap_or_default(),
            nth: self.nth,
            sleep_ms: (self.action == FailpointAction::Sleep).then_some(self.sleep_ms),
        }
    }
}

impl FaultKind for Failpoint {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        use FailpointAction::{Crash, Sleep};
        // Nothing tells whether a leader or a follower passes a point.
        let roles = [Role::All, Role::All, Role::Leader, Role::Follower];
        Some(Failpoint {
            target: draws.target_among("failpoint", &roles)?,
            point: None,
            pick: draws.between(0, 9_999),
            action: draws.deal("failpoint action", &[Crash, Crash, Sleep])?,
            nth: draws.deal("failpoint pass", &[1, 1, 1, 2, 3, 10])?,
            sleep_ms: draws.between(50, 1_500),
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        let unfit = self.point.as_ref().filter(|it| !Failpoint::is_name(it));
        (unfit.map(|name| ("point", format!("{name:?} is not a failpoint name"))))
            .or_else(|| range_problem("nth", self.nth, 1..=NTH_MAX))
            .or_else(|| range_problem("sleep_ms", self.sleep_ms, 1..=SLEEP_MS_MAX))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn next_beat_ms(&self, _: u64) -> Option<u64> {
        (self.action == FailpointAction::Crash).then_some(POLL_MS)
    }

    /// Completes the crash of each node that has panicked.
    fn beat(&self, _: u64, site: &mut Site<'_>) -> Effect {
        Effect::on_each(site.nodes(), |node| {
            if !site.holds.down.is_held(node) && site.target.failpoints()?.has_fired(node, site.id)
            {
                site.holds.down.hold(node, site.id);
                site.end(node)?;
            }
            Ok(Value::Nil)
        })
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Disarm(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        Effect::on_each(site.nodes(), |node| {
            let points = site.target.failpoints()?;
            let arming = self.arming(site.id, points.points());
            let error = match site.can_answer(node) || points.variable(node).is_some() {
                true => points.arm(node, site.id, &arming).err().map(|it| it.0),
                false => Some("the node is down or paused".to_owned()),
            };
            if site.pass_variable(points, node)? && site.can_answer(node) {
                site.end(node)?;
                site.target.start(node)?;
            }
            let point = &arming.point;
            Ok(to_value(&Armed { point, error }))
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        // All are disarmed first, so that a restart provokes no further crash.
        let disarmed = Effect::on_each(site.nodes(), |node| {
            let points = site.target.failpoints()?;
            let is_disarmed = points.disarm(node, site.id, site.can_answer(node));
            site.pass_variable(points, node)?;
            match is_disarmed {
                true => Ok(Value::Nil),
                false => site.end(node),
            }
        });
        let mut effect = Effect::on_each(site.nodes(), |node| {
            let hit = site.target.failpoints()?.take_hit(node, site.id);
            if hit.as_ref().is_some_and(|it| it.crashed) {
                site.end(node)?;
            }
            Ok(to_value(&hit))
        });
        effect.effective = Some(effect.shows(|hit: FailpointHit| hit.fired));
        effect.errors.extend(disarmed.errors);
        effect.errors.extend(site.start().errors);
        effect
    }
}

impl Site<'_> {
    fn can_answer(&self, node: &Name) -> bool {
        !self.holds.down.is_held(node) && !self.holds.stopped.is_held(node)
    }

    /// Hands the node's armed points to its later starts. Returns whether it is armed that way.
    fn pass_variable(&self, points: &dyn Failpoints, node: &str) -> Result<bool, TargetError> {
        let Some((name, value)) = points.variable(node) else {
            return Ok(false);
        };
        self.target.set_variable(node, name, &value).map(|()| true)
    }
}
