//! What the checker reports. A run stores these in its history.

use serde::{Deserialize, Serialize};

use super::event::Role;
use super::log::Span;
use super::rule::Rule;

/// A broken rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// The rule.
    pub rule: Rule,
    /// The node whose event broke it.
    pub node: String,
    /// What happened, with the source of the rule.
    pub text: String,
    /// How many events the checker had taken before.
    pub position: u64,
    /// The events that it rests on. The last one breaks the rule.
    pub evidence: Vec<Cited>,
    /// The nodes' states before `frames`.
    pub before: Vec<NodeState>,
    /// The last events of the cluster. Only the first violations have them.
    pub frames: Vec<Frame>,
}

/// An event, for people.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cited {
    /// Its node.
    pub node: String,
    /// What the node did, with its name.
    pub text: String,
    /// It happened no earlier than this.
    pub earliest_ns: Option<u64>,
    /// It happened no later than this.
    pub time_ns: Option<u64>,
    /// The file of the trace.
    pub file: String,
    /// Its line there.
    pub line: u64,
    /// The place in the implementation's source.
    pub location: Option<String>,
}

/// An event, and what it made of its node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    /// The event.
    pub event: Cited,
    /// The sender and the receiver, if it is about a message.
    pub message: Option<(String, String)>,
    /// Its node afterwards.
    pub state: NodeState,
}

/// A node at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeState {
    /// Its name.
    pub node: String,
    /// Its role.
    pub role: Role,
    /// Its term.
    pub term: u64,
    /// Its commit index.
    pub commit: u64,
    /// The last index that it has applied.
    pub applied: u64,
    /// The last index that its snapshot covers.
    pub snapshot: u64,
    /// The last index that it has synced, if it traces that.
    pub synced: Option<u64>,
    /// The last terms of its log.
    pub log: Vec<Span>,
}

/// What a whole trace allowed the checker to say, apart from violations.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// How many events were read.
    pub events: u64,
    /// The nodes that traced any.
    pub nodes: Vec<String>,
    /// The rules whose events the trace has, and that could judge each of them.
    pub checked: Vec<Rule>,
    /// The others.
    pub unchecked: Vec<Unchecked>,
    /// The rules that do not count.
    pub waived: Vec<Rule>,
    /// What is wrong with the trace itself, each with its line. It cannot be valid then.
    pub defects: Vec<String>,
    /// The limits that kept a part of the trace from being checked. It cannot be valid then either.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limits: Vec<String>,
    /// What does not change the verdict.
    pub remarks: Vec<String>,
}

/// A rule that the trace lacks events for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unchecked {
    /// The rule.
    pub rule: Rule,
    /// The missing events.
    pub needs: Vec<String>,
}

/// A step of the protocol that a run may wait for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Milestone {
    /// The node has taken a role in a term.
    Role(Role, u64),
    /// It has voted for a node in a term.
    Vote(String, u64),
    /// It has taken a snapshot.
    SnapshotTaken,
    /// It sends a snapshot.
    SnapshotSent,
    /// It has loaded a snapshot that it received.
    SnapshotInstalled,
}

impl Violation {
    /// Returns when the rule was broken, at the latest.
    pub fn time_ns(&self) -> Option<u64> {
        self.evidence.last()?.time_ns
    }
}
