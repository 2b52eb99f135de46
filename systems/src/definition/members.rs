//! How the members of a cluster are changed.

use faults::target::JoinOrder;
use serde::{Deserialize, Serialize};

use super::Definition;
use super::probe::Probe;

/// How members are added and removed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Members {
    /// Change members through raft-kv's API, which redirects to the leader and distinguishes a
    /// refusal from an unknown outcome.
    RaftKv(RaftKvMembers),
    /// Change members through requests given in the definition.
    Requests(Box<MemberRequests>),
}

/// The requests that change and list the members. Each is sent to one node.
///
/// Templates refer to the node being added or removed. `{asked.name}` and `{asked.ip}` refer to the
/// node that receives the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct MemberRequests {
    /// Adds the node as a voter. Returns once the cluster has agreed. Unset if a node joins by
    /// itself when it is started with `join_args`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) add: Option<Probe>,
    /// Removes the node. Returns once the cluster has agreed.
    pub remove: Probe,
    /// Makes the node a learner, whether or not it is a member. Unset if the system has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub learner: Option<Probe>,
    /// Lists the members. It is enough if the leader answers.
    pub list: Probe,
    /// A regular expression that matches the response to `list` if the node is a member. It is a
    /// template for that node, and substituted values match literally.
    pub is_member: String,
    /// Like `is_member`, for a learner. Required if `learner` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_learner: Option<String>,
    /// A regular expression like `is_member`, for a system that assigns member IDs itself. Its
    /// first capture group is the node's ID, which `remove` can use as `{member.id}`. A removed
    /// node can then rejoin only without its data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub member_id: Option<String>,
    /// Extra arguments (templates) with which a node joins the running cluster after its data was
    /// wiped. `{asked.…}` refers to a member, the leader if one is known. The node keeps them for
    /// every later start. If this is unset, no node is replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) join_args: Option<Vec<String>>,
    /// Whether an empty node is added before it is started (`add-first`) or afterwards
    /// (`start-first`). The default is `add-first`, unless `add` is unset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub(crate) join_order: Option<JoinOrder>,
    /// Whether a removed node can rejoin `with-data` or only `empty`. The default is `with-data`,
    /// unless `member_id` is set or `add` is unset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) rejoin: Option<Rejoin>,
}

/// How a node that was removed becomes a member again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Rejoin {
    /// It keeps running, and is added again.
    WithData,
    /// Its data is deleted, and it is started with `join_args`.
    Empty,
}

impl MemberRequests {
    /// Returns `add`, or `None` if a node joins by itself.
    pub fn addition(&self) -> Option<&Probe> {
        self.add.as_ref()
    }

    /// Returns `join_order`, or its default.
    pub fn order_of_joining(&self) -> JoinOrder {
        self.join_order.unwrap_or(match self.addition() {
            Some(_) => JoinOrder::AddFirst,
            None => JoinOrder::StartFirst,
        })
    }
}

/// Membership changes for the embedded system. There are no options.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct RaftKvMembers {}

impl Definition {
    /// Returns the extra arguments of an emptied node, or `None` if no node can be replaced.
    pub fn join_args(&self) -> Option<Vec<String>> {
        match self.members.as_ref()? {
            Members::RaftKv(_) => Some(vec!["--join".to_owned()]),
            Members::Requests(requests) => requests.join_args.clone(),
        }
    }

    /// Returns whether a node can be made a learner.
    pub fn has_learners(&self) -> bool {
        match &self.members {
            Some(Members::Requests(requests)) => requests.learner.is_some(),
            members => members.is_some(),
        }
    }

    /// Returns whether a removed node can return with its data. That holds its old id, so it cannot
    /// if the system gives each added member a new one. Nor can it if only a start makes it join.
    pub fn readmits(&self) -> bool {
        match &self.members {
            Some(Members::Requests(requests)) => {
                requests.member_id.is_none()
                    && requests.addition().is_some()
                    && requests.rejoin != Some(Rejoin::Empty)
            }
            members => members.is_some(),
        }
    }
}
