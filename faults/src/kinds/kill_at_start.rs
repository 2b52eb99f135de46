//! Kill at start: a node is killed, then killed again during recovery.

use serde::{Deserialize, Serialize};

use super::common::processes::lists_killed_process;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Nothing,
    processes: Processes::Interrupted,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1), (Profile::Explore, 1)],
};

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
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let (target, after_ms) = (draws.target("kill-at-start")?, draws.between(10, 100));
        Some(KillAtStart {
            target,
            after_ms: draws.wide(after_ms, 5, 2_000),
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

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let killed = site.kill();
        let started = site.start();
        Effect {
            evidence: killed.evidence,
            // The second kill determines whether the fault is effective.
            effective: None,
            errors: [killed.errors, started.errors].concat(),
        }
    }

    fn beat(&self, beats: u64, site: &mut Site<'_>) -> Effect {
        if site.holds.killed_again.contains_key(&site.id) {
            return Effect::default();
        }
        let mut effect = site.kill();
        if effect.effective == Some(true) {
            site.holds
                .killed_again
                .insert(site.id, effect.evidence.clone());
        } else if beats + 1 < ATTEMPTS_MAX {
            let started = site.start();
            effect.errors.extend(started.errors);
        }
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let started = site.start();
        if !started.errors.is_empty() {
            return started;
        }
        let again = site.holds.killed_again.remove(&site.id);
        let mut effect = Effect {
            evidence: again.unwrap_or_default(),
            ..Effect::default()
        };
        effect.effective = Some(effect.any(lists_killed_process));
        effect
    }
}
