//! Kill at start: a node is killed, then killed again during recovery.

use serde::{Deserialize, Serialize};

use crate::aim::Aim;
use crate::draws::Draws;
use crate::kill::{kill, lists_killed_process, start};
use crate::kind::{Effect, FaultKind, Prepared};
use crate::standing::Standing;
use crate::{Role, Target, Unavailable, Undo};

/// Kills nodes, starts them at once, and kills them again a moment after.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct KillAtStart {
    /// The target nodes.
    pub target: Role,
    /// The delay from the restart to the second kill. If there is no process to kill yet, each
    /// retry doubles the delay.
    pub after_ms: u64,
}

/// The maximum number of attempts at the second kill.
const ATTEMPTS_MAX: u64 = 4;

/// Any node has finished starting by this time.
const AFTER_MS_MAX: u64 = 10_000;

impl Default for KillAtStart {
    fn default() -> Self {
        KillAtStart {
            target: Role::default(),
            after_ms: 30,
        }
    }
}

impl FaultKind for KillAtStart {
    fn available(_: &dyn Target) -> Result<(), Unavailable> {
        Ok(())
    }

    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(KillAtStart {
            target: draws.target("kill-at-start")?,
            after_ms: draws.between(10, 100),
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        let is_wrong = !(1..=AFTER_MS_MAX).contains(&self.after_ms);
        is_wrong.then(|| ("after_ms", format!("from 1 to {AFTER_MS_MAX}")))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Longer than the time to the second kill, with room for a machine that is busy.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        let after_second_ms = draws.between(500, 1_500);
        Some(self.after_ms.saturating_add(after_second_ms))
    }

    fn next_beat_ms(&self, beats: u64) -> Option<u64> {
        (beats < ATTEMPTS_MAX).then(|| self.after_ms.saturating_mul(1 << beats))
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
        let killed = kill(id, &prepared.targets, target, standing);
        let started = start(id, &prepared.targets, target, standing);
        Effect {
            evidence: killed.evidence,
            // The second kill determines whether the fault is effective.
            effective: None,
            errors: [killed.errors, started.errors].concat(),
        }
    }

    fn beat(
        &self,
        id: u64,
        beats: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        if standing.killed_again.contains_key(&id) {
            return Effect::default();
        }
        let mut effect = kill(id, &prepared.targets, target, standing);
        if effect.effective == Some(true) {
            standing.killed_again.insert(id, effect.evidence.clone());
        } else if beats + 1 < ATTEMPTS_MAX {
            let started = start(id, &prepared.targets, target, standing);
            effect.errors.extend(started.errors);
        }
        effect
    }

    fn heal(
        &self,
        id: u64,
        prepared: &Prepared,
        target: &dyn Target,
        standing: &mut Standing,
    ) -> Effect {
        let started = start(id, &prepared.targets, target, standing);
        if !started.errors.is_empty() {
            return started;
        }
        let again = standing.killed_again.remove(&id);
        let mut effect = Effect {
            evidence: again.unwrap_or_default(),
            ..Effect::default()
        };
        effect.effective = Some(effect.any(lists_killed_process));
        effect
    }
}
