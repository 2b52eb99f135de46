//! Lying fsync: fsync succeeds but persists nothing, as on a disk that hides its volatile cache.
//!
//! If a power failure follows, even a correct system loses acknowledged data unless enough other
//! nodes still have it. Such a violation is the fault of the disk, not the system.

use serde::{Deserialize, Serialize};

use crate::disk_fault::{DiskFault, pattern_problem};
use crate::draws::Draws;
use crate::{DiskRule, Role};

/// Makes fsyncs report success without persisting anything.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LyingFsync {
    /// The target nodes.
    pub target: Role,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub path: String,
}

impl Default for LyingFsync {
    fn default() -> Self {
        LyingFsync {
            target: Role::default(),
            path: "*".to_owned(),
        }
    }
}

impl DiskFault for LyingFsync {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target("lying-fsync")?;
        Some(LyingFsync {
            target,
            ..LyingFsync::default()
        })
    }

    fn target(&self) -> Role {
        self.target
    }

    fn rule(&self) -> DiskRule {
        DiskRule::LyingFsync {
            path: self.path.clone(),
        }
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
    }
}
