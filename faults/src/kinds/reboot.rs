//! Reboot: a node is killed and restarted as if its machine had rebooted.

use histories::Value;
use serde::{Deserialize, Serialize};

use super::common::processes::{KEPT_DOWN, brief_length_ms};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Boots,
    processes: Processes::Killed,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1), (Profile::Clock, 1)],
};

/// Kills nodes and restarts them with their monotonic clocks reset, as after a reboot. A process
/// restart alone never resets these clocks.
///
/// As on a real machine, the node's `CLOCK_MONOTONIC` and `CLOCK_BOOTTIME` keep their new origin
/// across later restarts, until its next reboot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Reboot {
    /// The target nodes.
    pub target: Role,
    /// The apparent uptime of the machine when the node starts.
    pub uptime_ms: u64,
}

/// Uptimes for random schedules: just after boot, and a few seconds before a 31-bit or 32-bit
/// millisecond counter overflows.
const UPTIMES_MS: &[u64] = &[5_000, (1 << 31) - 4_000, (1 << 32) - 4_000];

/// A hundred years.
const UPTIME_MS_MAX: u64 = 100 * 365 * 24 * 3_600_000;

impl Default for Reboot {
    fn default() -> Self {
        Reboot {
            target: Role::default(),
            uptime_ms: UPTIMES_MS[0],
        }
    }
}

impl FaultKind for Reboot {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(Reboot {
            target: draws.target("reboot")?,
            uptime_ms: draws.deal("reboot uptime", UPTIMES_MS)?,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        let is_wrong = self.uptime_ms > UPTIME_MS_MAX;
        is_wrong.then(|| ("uptime_ms", format!("at most {UPTIME_MS_MAX}")))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        brief_length_ms(draws)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Start(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let mut killed = site.kill();
        // The clock reset can only be verified when the node restarts.
        if killed.effective == Some(true) {
            killed.effective = None;
        }
        killed
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = Effect::on_each(site.nodes(), |node| {
            if !site.holds.down.release(node, site.id) {
                return Ok(Value::from(KEPT_DOWN));
            }
            let boots = site.target.boots()?;
            boots.start_booted(node, self.uptime_ms)
        });
        effect.effective = Some(effect.shows(|node: Booted| node.sees(self.uptime_ms)));
        effect
    }
}

/// One node's evidence: the uptime that it sees, and the time since its start began.
#[derive(Deserialize)]
struct Booted {
    uptime_ms: i64,
    passed_ms: i64,
}

impl Booted {
    /// Returns whether the node sees the requested uptime, allowing for the time elapsed since.
    fn sees(&self, asked_ms: u64) -> bool {
        let shown_ms = self.uptime_ms.saturating_sub_unsigned(asked_ms);
        (-1..=self.passed_ms + 1).contains(&shown_ms)
    }
}
