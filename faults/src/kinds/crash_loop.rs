//! Crash loop: a node is repeatedly killed soon after it starts.

use histories::{Value, to_value};
use serde::{Deserialize, Serialize};

use super::common::processes::lists_killed_process;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::evidence::entries;

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Nothing,
    processes: Processes::Interrupted,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1), (Profile::Explore, 1)],
};

/// Kills and restarts nodes repeatedly.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CrashLoop {
    /// The target nodes. Every round hits the same ones.
    pub target: Role,
    /// How long they run between a start and the next kill.
    pub up_ms: u64,
    /// How long they are down between a kill and the next start.
    pub down_ms: u64,
}

/// One node's evidence: every kill that found it running.
#[derive(Serialize)]
struct Crashes {
    crashes: usize,
    kills: Vec<Value>,
}

impl Default for CrashLoop {
    fn default() -> Self {
        CrashLoop {
            target: Role::default(),
            up_ms: 200,
            down_ms: 100,
        }
    }
}

impl FaultKind for CrashLoop {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(CrashLoop {
            target: draws.target("crash-loop")?,
            up_ms: draws.between(100, 500),
            down_ms: draws.between(10, 150),
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        let times = [("up_ms", self.up_ms), ("down_ms", self.down_ms)];
        let mut zero = times.iter().filter(|(_, time_ms)| *time_ms == 0);
        zero.next().map(|(field, _)| (*field, "at least 1".into()))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Long enough for three to six crashes, or fewer on a machine that is busy.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        let rounds = draws.between(2, 5);
        let round_ms = self.up_ms.saturating_add(self.down_ms);
        // The last crash happens `down_ms / 2` before the fault is healed.
        Some(
            rounds
                .saturating_mul(round_ms)
                .saturating_add(self.down_ms / 2),
        )
    }

    /// Alternates between `down_ms` and `up_ms`.
    fn next_beat_ms(&self, beats: u64) -> Option<u64> {
        Some(if is_start(beats) {
            self.down_ms
        } else {
            self.up_ms
        })
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Start(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let effect = crash(site);
        Effect {
            // The fault counts as effective only after a second crash.
            effective: None,
            ..effect
        }
    }

    fn beat(&self, beats: u64, site: &mut Site<'_>) -> Effect {
        if is_start(beats) {
            site.start()
        } else {
            Effect {
                effective: None,
                ..crash(site)
            }
        }
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let started = site.start();
        if !started.errors.is_empty() {
            return started;
        }
        let crashes = site.holds.crashes.remove(&site.id).unwrap_or_default();
        let most = crashes.values().map(Vec::len).max().unwrap_or(0);
        let evidence = crashes.into_iter().map(|(node, kills)| {
            let crashes = kills.len();
            (Value::Text(node), to_value(&Crashes { crashes, kills }))
        });
        Effect {
            evidence: Value::Map(evidence.collect()),
            effective: Some(most > 1),
            errors: Vec::new(),
        }
    }
}

/// Returns whether the next beat starts the nodes. Otherwise it kills them.
fn is_start(beats: u64) -> bool {
    beats.is_multiple_of(2)
}

/// Kills the nodes and records a crash for each one that was running.
fn crash(site: &mut Site<'_>) -> Effect {
    let effect = site.kill();
    let crashes = site.holds.crashes.entry(site.id).or_default();
    for (node, gone) in entries(&effect.evidence).filter(|(_, it)| lists_killed_process(it)) {
        crashes.entry(node.into()).or_default().push(gone.clone());
    }
    effect
}
