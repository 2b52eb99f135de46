//! Shared code for faults that change the members.

use histories::{Value, from_value};
use serde::Deserialize;

use super::Site;
use crate::aim::{Aim, Prepared};
use crate::target::{Name, Part, TargetError};

/// The longest wait for the system's answer. No other fault can begin during it.
pub(crate) const WAIT_MS_MAX: u64 = 60_000;

/// Rejects a `wait_ms` that is zero or too long.
pub(crate) fn wait_problem(wait_ms: u64) -> Option<(&'static str, String)> {
    let why = || format!("{wait_ms} ms, expected 1 to {WAIT_MS_MAX}");
    (!(1..=WAIT_MS_MAX).contains(&wait_ms)).then(|| ("wait_ms", why()))
}

/// Resolves the targets of a request, and keeps the leader, which may have to receive it.
pub(crate) fn with_leader(aim: Aim<'_>, order: &[Name], leader: Option<&str>) -> Prepared {
    let mut prepared = aim.resolve(order, leader);
    prepared.choices.leader = Some(leader.map(Name::from));
    prepared
}

impl Site<'_> {
    /// Asks for a [change](crate::target::Membership::change) of members, and waits for it.
    pub(crate) fn change(
        &mut self,
        node: &str,
        part: Part,
        leader: Option<&str>,
        wait_ms: u64,
    ) -> Result<Value, TargetError> {
        self.wait(|target| target.membership()?.change(node, part, leader, wait_ms))
    }
}

/// One node's evidence: the membership that the asked node reports after a change.
#[derive(Deserialize)]
pub(crate) struct Reported {
    /// The node that was asked.
    #[serde(default)]
    pub leader: Option<String>,
    #[serde(default)]
    agreed: bool,
    members: Vec<String>,
    learners: Vec<String>,
    /// Why the cluster did not agree.
    #[serde(default)]
    pub error: Option<String>,
}

impl Reported {
    pub(crate) fn of(evidence: &Value) -> Option<Self> {
        from_value(evidence)
    }

    /// Returns whether the list gives the node this part. The change may not be committed yet.
    pub(crate) fn shows(&self, node: &str, part: Part) -> bool {
        let is_in = |nodes: &[String]| nodes.iter().any(|it| it == node);
        part == match (is_in(&self.members), is_in(&self.learners)) {
            (_, true) => Part::Learner,
            (true, false) => Part::Voter,
            (false, false) => Part::Outside,
        }
    }

    /// Returns whether the cluster has also agreed.
    pub(crate) fn confirms(&self, node: &str, part: Part) -> bool {
        self.agreed && self.shows(node, part)
    }
}

/// The field of a node's evidence which says that `member-change` will empty it.
pub(crate) const REJOINS_EMPTY: &str = "rejoins_empty";

/// The evidence for a node that is left alone, since the change would not be safe.
pub(crate) const IN_FLUX: &str = "left alone: another change of members is not finished";
