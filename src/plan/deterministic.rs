//! What a deterministic run adds to a plan.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::format::Plan;
use super::{NetworkBackend, PlanError, SandboxMode};

/// The variables by which programs find their parts. Any other could differ between two runs.
const INHERITED: [&str; 7] = [
    "PATH",
    "LD_LIBRARY_PATH",
    "JAVA_HOME",
    "CLASSPATH",
    "PYTHONPATH",
    "NODE_PATH",
    "GEM_PATH",
];

/// The settings of a run that its seed repeats.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct DeterministicPlan {
    /// The variables that programs get in place of the command's own.
    pub env: BTreeMap<String, String>,
    /// Only the supervisor may know this, or the controller would differ from the original's.
    #[serde(skip)]
    pub(crate) replay: exact::Replay,
    /// Whether the run is one of a search, which has no time for what follows a violation.
    #[serde(skip)]
    pub(crate) is_searched: bool,
}

impl Plan {
    /// Makes the run deterministic, unless it is.
    pub(crate) fn make_deterministic(&mut self) {
        let inherited = |name: &&str| Some((name.to_string(), std::env::var(name).ok()?));
        self.deterministic.get_or_insert_with(|| DeterministicPlan {
            env: INHERITED.iter().filter_map(inherited).collect(),
            ..DeterministicPlan::default()
        });
    }

    /// Returns how a deterministic run relates to an earlier one.
    pub(crate) fn replay(&self) -> Option<&exact::Replay> {
        Some(&self.deterministic.as_ref()?.replay)
    }

    /// Returns whether the live check may end the run. It does so at a real time, which a replay
    /// repeats and a seed does not.
    pub(crate) fn stops_at_violation(&self) -> bool {
        let may_stop = |it: &DeterministicPlan| {
            it.is_searched && (it.replay.original.is_none() || it.replay.fork.is_some())
        };
        // Only the whole history shows whether a violation is an accepted one.
        !self.check.keep_going
            && self.check.accepted.is_empty()
            && self.deterministic.as_ref().is_none_or(may_stop)
    }

    pub(super) fn validate_deterministic(&self) -> Result<(), PlanError> {
        let real = [
            ("--hosts and --docker", !self.system.is_here()),
            ("--plain", self.sandbox == SandboxMode::Plain),
            (
                "--network bridge",
                self.network.backend == NetworkBackend::Bridge,
            ),
        ];
        match real
            .iter()
            .find(|(_, is_asked)| *is_asked && self.deterministic.is_some())
        {
            None => Ok(()),
            Some((option, _)) => Err(PlanError::new(format!(
                "a deterministic run has a virtual network on this machine, and so goes without {option}"
            ))),
        }
    }
}
