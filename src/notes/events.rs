//! Notes on the steps of the protocol that the nodes logged.

use std::collections::BTreeMap;

use faults::schedule::Event;
use serde::{Deserialize, Serialize};

use super::Note;
use super::groups::Group;
use super::roles::{Role, Roles};

/// A node logged a line that matches a pattern of `[events]`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Logged {
    pub node: String,
    pub event: Event,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// Who got the vote, as the system names it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub candidate: Option<String>,
    /// The Raft group, if the line names one. Each has its own terms.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub raft_group: Option<String>,
    /// The line was written at most this long before the note.
    pub age_ms: u64,
}

impl Logged {
    /// Returns whether the node has taken a role.
    pub(crate) fn is_role(&self) -> bool {
        [Event::Leader, Event::Follower, Event::Candidate].contains(&self.event)
    }
}

/// Names a term, with its Raft group if it has one.
pub(crate) fn term_name(term: u64, raft_group: Option<&str>) -> String {
    match raft_group {
        Some(group) => format!("term {term} of Raft group {group}"),
        None => format!("term {term}"),
    }
}

impl Note for Logged {
    const NAME: &str = "logged";
}

/// An event in a history.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    /// When its line was found.
    pub at_ns: u64,
    pub logged: Logged,
}

impl Step {
    /// Returns the main group's steps among nemesis events, without the malformed ones. The elections
    /// of several Raft groups are left out, since they would read as those of one.
    pub(crate) fn all(nemesis: &[histories::Event]) -> Vec<Step> {
        Step::of_one_raft_group(nemesis, &Group::main(nemesis))
    }

    /// Like [`Step::all`], for any group.
    pub(crate) fn of_one_raft_group(nemesis: &[histories::Event], group: &Group) -> Vec<Step> {
        let mut steps = Step::of_group(nemesis, group);
        if Step::by_raft_group(&steps).keys().flatten().count() > 1 {
            steps.retain(|step| step.logged.raft_group.is_none() || step.logged.term.is_none());
        }
        steps
    }

    /// Splits steps by their Raft group. There is always an entry for those that name none.
    pub(crate) fn by_raft_group(steps: &[Step]) -> BTreeMap<Option<&str>, Vec<Step>> {
        let mut groups = BTreeMap::from([(None, Vec::new())]);
        for step in steps {
            let group = groups.entry(step.logged.raft_group.as_deref());
            group.or_default().push(step.clone());
        }
        groups
    }

    /// Within a declared Raft group, the steps name none, as if it were the only one.
    pub(crate) fn of_group(nemesis: &[histories::Event], group: &Group) -> Vec<Step> {
        let steps = Logged::all(nemesis).filter_map(|noted| {
            let at_ns = noted.time_ns;
            noted.ok().map(|logged| Step { at_ns, logged })
        });
        let is_own = |Step { logged, .. }: &Step| {
            group.has(&logged.node) && group.covers(logged.raft_group.as_ref())
        };
        let mut steps = Vec::from_iter(steps.filter(is_own));
        if group.raft_group().is_some() {
            steps
                .iter_mut()
                .for_each(|step| step.logged.raft_group = None);
        }
        steps
    }

    /// Returns what it shows of its node, as a poll would: its term, and whether it has won that.
    pub(crate) fn as_role(&self) -> Role {
        Role {
            at_ns: self.at_ns,
            node: self.logged.node.clone(),
            answers: true,
            leads: self.logged.event == Event::Leader,
            named: None,
            term: self.logged.term,
            follows: None,
        }
    }

    /// Returns the earliest time at which its line can have been written.
    pub(crate) fn earliest_ns(&self) -> u64 {
        let age_ns = self.logged.age_ms.saturating_mul(1_000_000);
        self.at_ns.saturating_sub(age_ns)
    }
}

/// Returns the claims to lead one of Raft's terms, polled or logged, in order of time.
pub(crate) fn leaderships(roles: &Roles, steps: &[Step]) -> Vec<Role> {
    let polled = (roles.said.iter()).filter(|role| role.leads && roles.terms_are_kept);
    let logged = steps.iter().map(Step::as_role).filter(|role| role.leads);
    let mut all: Vec<Role> = polled.cloned().chain(logged).collect();
    all.sort_by_key(|role| role.at_ns);
    all
}

/// What the search for events missed. Recorded at the end, if the definition has `[events]`.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct LogEvents {
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// The events whose patterns matched no line.
    pub unmatched: Vec<Event>,
    /// Each part of the logs that was not searched.
    pub unread: Vec<String>,
    /// Whether the nodes' traces show several Raft groups, which a pattern may mix up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_raft_groups: bool,
    /// The declared Raft groups that no matching line named.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unnamed: Vec<String>,
    /// Whether a logged vote may have been stored already, since the definition does not say otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_have_stored_votes: bool,
}

impl Note for LogEvents {
    const NAME: &str = "log-events";
}
