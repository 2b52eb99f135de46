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

/// Returns the operations a second that suit virtual time, in place of an ordinary run's; 0 is unlimited.
/// Only work costs real time there, and no rate is too high for the cluster to be delivered in full.
pub(crate) fn frugal_rate(usual: u64) -> u64 {
    const RATES: (u64, u64) = (100, 300);
    match usual {
        0 => RATES.1,
        _ => (usual / 5).clamp(RATES.0, RATES.1).min(usual),
    }
}

/// The settings of a run that its seed repeats.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct DeterministicPlan {
    /// The variables that programs get in place of the command's own.
    pub env: BTreeMap<String, String>,
    /// If set, the nodes' threads stall now and then as on a busy machine, for at most this long.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) stall_max_ms: Option<u64>,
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

    /// Saves the third of a deterministic run's steps in which Go's threads only wake each other.
    pub(crate) fn use_one_go_thread(&mut self) {
        if let Some(deterministic) = &mut self.deterministic {
            deterministic
                .env
                .insert("GOMAXPROCS".to_owned(), "1".to_owned());
        }
    }

    /// Returns the options of `replay` that lead to its failure in a debugger, if any can.
    pub(crate) fn debugger_options(&self) -> Option<&'static str> {
        match self.deterministic {
            Some(_) => Some("--gdb"),
            None if self.images.is_some() || self.seeks_growth => None,
            None => self
                .real_option()
                .is_none()
                .then_some("--deterministic --gdb"),
        }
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
        // Only the whole history shows whether a violation is an accepted one, except for a rule
        // of Raft, which the live check passes over.
        !self.check.keep_going
            && self.accepted().iter().all(|entry| entry.rule().is_some())
            && self.deterministic.as_ref().is_none_or(may_stop)
    }

    /// Returns an option of the plan that needs a real network.
    fn real_option(&self) -> Option<&'static str> {
        let real = [
            ("--hosts and --docker", !self.system.is_here()),
            ("--plain", self.sandbox == SandboxMode::Plain),
            (
                "--network bridge",
                self.network.backend == NetworkBackend::Bridge,
            ),
        ];
        real.into_iter()
            .find_map(|(option, is_asked)| is_asked.then_some(option))
    }

    pub(super) fn validate_deterministic(&self) -> Result<(), PlanError> {
        match self.real_option().filter(|_| self.deterministic.is_some()) {
            None => Ok(()),
            Some(option) => Err(PlanError::new(format!(
                "a deterministic run has a virtual network on this machine, and so goes without {option}"
            ))),
        }
    }
}
