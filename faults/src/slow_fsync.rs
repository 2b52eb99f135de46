//! Slow fsync: fsync is delayed or hangs.

use serde::{Deserialize, Serialize};

use crate::disk_fault::{DiskFault, TARGETS, pattern_problem, range_problem};
use crate::draws::Draws;
use crate::{DiskRule, Role};

/// The maximum delay. In practice, it blocks an fsync until the fault is healed.
const DELAY_MS_MAX: u64 = 3_600_000;

/// Delays the fsyncs of nodes. Pending fsyncs complete when the fault is healed.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SlowFsync {
    /// The target nodes.
    pub target: Role,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub path: String,
    /// The delay added to each fsync, in milliseconds. Use 3600000 for a hang.
    pub added_ms: u64,
}

impl Default for SlowFsync {
    fn default() -> Self {
        SlowFsync {
            target: Role::default(),
            path: "*".to_owned(),
            added_ms: 200,
        }
    }
}

impl DiskFault for SlowFsync {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(SlowFsync {
            target: draws.target_among("slow-fsync", &TARGETS)?,
            path: "*".to_owned(),
            added_ms: draws.deal("slow-fsync delay", &[20, 100, 500, DELAY_MS_MAX])?,
        })
    }

    fn target(&self) -> Role {
        self.target
    }

    fn rule(&self) -> DiskRule {
        DiskRule::SlowFsync {
            path: self.path.clone(),
            delay_ms: self.added_ms,
        }
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
            .or_else(|| range_problem("added_ms", self.added_ms, 1..=DELAY_MS_MAX))
    }
}
