//! Kill: SIGKILL to every process of a node; healed by a restart on the data left behind.

use histories::Value;
use serde::{Deserialize, Serialize};

use crate::aim::Aim;
use crate::draws::Draws;
use crate::kind::{Effect, FaultKind, Prepared, leaf_values};
use crate::standing::Standing;
use crate::{Name, Role, Target, TargetError, Unavailable, Undo};

/// Kills nodes and starts them again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Kill {
    /// The target nodes.
    pub target: Role,
}

impl FaultKind for Kill {
    fn available(_: &dyn Target) -> Result<(), Unavailable> {
        Ok(())
    }

    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target("kill")?;
        Some(Kill { target })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// One kill in three is healed almost immediately. A restart within the same election exposes
    /// state that the node failed to persist.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        brief_length_ms(draws)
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
        kill(id, &prepared.targets, target, standing)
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

/// Returns a duration shorter than an election, with probability 1/3.
pub(crate) fn brief_length_ms(draws: &mut Draws<'_>) -> Option<u64> {
    (draws.stream.chance(1, 3)).then(|| draws.between(50, 299))
}

/// Returns whether the evidence lists a killed process.
pub(crate) fn lists_killed_process(gone: &Value) -> bool {
    gone.get("gone")
        .is_some_and(|gone| leaf_values(gone).iter().any(|pid| pid.as_int().is_some()))
}

/// Kills these nodes, and holds them down for this fault.
pub(crate) fn kill(
    id: u64,
    nodes: &[Name],
    target: &dyn Target,
    standing: &mut Standing,
) -> Effect {
    let mut effect = Effect::on_each(nodes, |node| {
        // Held even if the call fails: some of its processes may be gone.
        standing.down.hold(node, id);
        let pids = target.kill(node)?;
        // The stopped processes are gone; those of a restart will run.
        standing.stopped.release_all(node);
        Ok(pids)
    });
    // A node that was down already has no pids to show.
    effect.effective = Some(effect.any(lists_killed_process));
    effect
}

/// Releases this fault's hold on the nodes, and starts those that no other fault holds down.
pub(crate) fn start(
    id: u64,
    nodes: &[Name],
    target: &dyn Target,
    standing: &mut Standing,
) -> Effect {
    Effect::on_each(nodes, |node| {
        if standing.down.release(node, id) {
            target.start(node)
        } else {
            Ok(Value::from("kept down by another fault"))
        }
    })
}

/// Restarts nodes that exited because of the fault just healed. Skips nodes that are running or
/// that another fault holds down.
pub(crate) fn start_ended(
    nodes: &[Name],
    target: &dyn Target,
    standing: &Standing,
) -> Vec<TargetError> {
    let to_run = nodes.iter().filter(|node| !standing.down.is_held(node));
    to_run.filter_map(|node| target.start(node).err()).collect()
}
