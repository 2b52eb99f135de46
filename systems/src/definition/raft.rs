//! Declares that the nodes write a Raft trace.

use checkers::raft::{Changes, Rule};
use faults::schedule::Event;
use serde::{Deserialize, Serialize};

use super::{Definition, Extract, Probe, Roles, Test, is_default};

/// The `[raft]` table: the nodes trace their steps into the file that `WHITEWATER_RAFT_TRACE` names.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Raft {
    /// When a membership change takes effect: `on-append` (the default) or `on-apply`.
    #[serde(skip_serializing_if = "is_default")]
    #[cfg_attr(test, schemars(with = "String"))]
    pub changes: Changes,
    /// The rules that the system is known to break. Their violations are listed but do not fail the
    /// run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub waive: Vec<Rule>,
    /// Whether a run may have no trace, for example because tracing depends on an option. An
    /// optional trace does not replace `[roles]` or `[events]`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) optional: bool,
}

fn is_required(raft: Option<&Raft>) -> bool {
    raft.is_some_and(|raft| !raft.optional)
}

impl Definition {
    /// Returns whether every run has a Raft trace.
    pub fn is_traced(&self) -> bool {
        is_required(self.raft.as_ref())
    }

    /// Returns whether a log pattern or the trace tells of this event.
    pub fn shows(&self, event: Event) -> bool {
        self.events.shows(event) || self.is_traced()
    }

    /// Gives the traced groups that have no `[roles]` those of their trace.
    pub(crate) fn take_roles_from_traces(&mut self) {
        let groups = self
            .groups
            .values_mut()
            .map(|group| (&group.raft, &mut group.roles));
        for (raft, roles) in groups.chain([(&self.raft, &mut self.roles)]) {
            if is_required(raft.as_ref()) {
                roles.get_or_insert_with(traced_roles);
            }
        }
    }
}

fn traced_roles() -> Roles {
    Roles {
        ask: Probe::RaftTrace {},
        leads: Test {
            pointer: Some("/role".into()),
            pattern: None,
            equals: Some("leader".into()),
            same_as: None,
        },
        term: Some(Extract::Pointer("/term".into())),
        // A traced term need not be synced yet. The check `raft` knows when it must be.
        term_is_kept: false,
        commit: Some(Extract::Pointer("/commit".into())),
        follows: None,
        may_lack: false,
    }
}
