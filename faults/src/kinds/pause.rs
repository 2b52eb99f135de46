//! Pause: SIGSTOP to every process of a node; healed by SIGCONT.

use histories::Value;

use serde::{Deserialize, Serialize};

use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
    leaf_values,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::ProgramAction;

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Nothing,
    processes: Processes::Paused,
    data: Data::Kept,
    in_walks: InWalks::Weight(3),
    weights: &[
        (Profile::Gentle, 1),
        (Profile::Default, 1),
        (Profile::Hostile, 1),
        (Profile::Clock, 1),
        (Profile::Explore, 1),
    ],
};

/// Pauses nodes. Healing resumes them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Pause {
    /// The target nodes.
    pub target: Role,
}

impl FaultKind for Pause {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target("pause")?;
        Some(Pause { target })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Resume(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = match site.program() {
            Some(program) => site.on_program(&program, ProgramAction::Pause),
            None => pause_nodes(site),
        };
        effect.effective = Some(effect.any(all_stopped));
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        if let Some(program) = site.program() {
            return site.on_program(&program, ProgramAction::Resume);
        }
        Effect::on_each(site.nodes(), |node| {
            if site.holds.stopped.release(node, site.id) {
                site.target.resume(node)
            } else {
                Ok("kept stopped by another pause".into())
            }
        })
    }
}

fn pause_nodes(site: &mut Site<'_>) -> Effect {
    Effect::on_each(site.nodes(), |node| {
        // A node that is down has nothing to stop, and will run when it is started.
        if site.holds.down.is_held(node) {
            return Ok(Value::Nil);
        }
        // Held even if the call fails: some of its processes may be stopped.
        site.holds.stopped.hold(node, site.id);
        site.target.pause(node)
    })
}

/// Returns whether some process is stopped, and none can run. A shell whose child was stopped
/// between vfork(2) and exec waits for it in state `D`.
fn all_stopped(states: &Value) -> bool {
    let states: Vec<&str> = leaf_values(states)
        .into_iter()
        .filter_map(Value::as_text)
        .collect();
    states.contains(&"T") && states.iter().all(|&state| matches!(state, "T" | "D"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_stopped_requires_every_process_to_be_stopped() {
        let states = |states: &[&str]| {
            let process = |&state: &&str| {
                Value::Map(vec![
                    ("pid".into(), 4.into()),
                    ("state".into(), state.into()),
                ])
            };
            Value::List(states.iter().map(process).collect())
        };
        assert!(all_stopped(&states(&["T"])) && all_stopped(&states(&["T", "T"])));
        assert!(all_stopped(&states(&["D", "T"])));
        for running in [&["T", "R"][..], &["S"], &["D"], &["t"], &[]] {
            assert!(!all_stopped(&states(running)), "{running:?}");
        }
        assert!(!all_stopped(&Value::Nil));
    }
}
