//! Raft messages, log entries and persistent state.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::kv::Request;

/// The name of a node.
pub type Name = Arc<str>;

/// The nodes of the cluster.
pub type Members = BTreeMap<Name, Member>;

/// One node of the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// The node's address.
    pub address: IpAddr,
    /// Whether the node receives the log without counting towards quorums (dissertation, 4.2.1).
    pub learner: bool,
}

impl From<IpAddr> for Member {
    /// A member with a vote.
    fn from(address: IpAddr) -> Member {
        Member {
            address,
            learner: false,
        }
    }
}

/// A reading of the node's clocks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Time {
    /// The monotonic clock, in milliseconds.
    pub ms: u64,
    /// The wall clock, in milliseconds since 1970. It may jump, and only bugs depend on it.
    pub wall_ms: u64,
}

/// One entry of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The 1-based log index.
    pub index: u64,
    /// The term of the leader that created it.
    pub term: u64,
    /// The cluster time at creation, in milliseconds. It continues from the previous entry's time
    /// at the rate of the leader's clock, and never decreases (dissertation, 6.3).
    pub(crate) time_ms: u64,
    /// The entry's content.
    pub(crate) payload: Payload,
}

/// The content of an entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Payload {
    /// A no-op, which a new leader appends to learn the commit index (section 8 of the paper).
    Noop,
    /// A client's request.
    Request(Request),
    /// From this entry on, the cluster has these members.
    Members(Members),
}

/// The term and vote, which must survive restarts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HardState {
    /// The latest term seen.
    pub term: u64,
    /// The candidate voted for in this term.
    pub vote: Option<Name>,
}

/// The replicated state as of an entry. It replaces the log up to that entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The index of the last entry included.
    pub(crate) index: u64,
    /// The term of that entry.
    pub(crate) term: u64,
    /// The cluster's time as of that entry.
    pub(crate) time_ms: u64,
    /// The members as of that entry.
    pub(crate) members: Members,
    /// The state.
    pub(crate) data: Vec<u8>,
}

/// A message between nodes. Each is self-contained and may safely be lost, duplicated, delayed or
/// reordered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// The sender.
    pub from: Name,
    /// The recipient.
    pub to: Name,
    /// The sender's term.
    pub(crate) term: u64,
    /// The message's content.
    pub body: Body,
}

/// The content of a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Body {
    /// Asks whether the recipient would grant a vote, without starting a term (dissertation, 9.6).
    PreVote {
        /// The term the sender would stand in.
        proposed: u64,
        /// The index and term of the sender's last entry.
        last: (u64, u64),
    },
    /// The answer to a [`Body::PreVote`].
    PreVoteReply {
        /// The term that was asked about.
        proposed: u64,
        /// Whether the answer is yes.
        granted: bool,
    },
    /// Requests a vote in the sender's term.
    Vote {
        /// The index and term of the sender's last entry.
        last: (u64, u64),
    },
    /// The answer to a [`Body::Vote`] in the same term.
    VoteReply {
        /// Whether the vote is given.
        granted: bool,
    },
    /// Entries to append. A message without entries is a heartbeat.
    Append {
        /// The index and term of the entry before them.
        previous: (u64, u64),
        /// The entries, in order and without gap.
        entries: Vec<Arc<Entry>>,
        /// The leader's commit index.
        commit: u64,
        /// The leader's current round of leadership confirmation.
        round: u64,
    },
    /// The answer to a [`Body::Append`].
    AppendReply {
        /// The last index known to match, or the mismatch.
        result: Result<u64, Mismatch>,
        /// The round of the append answered.
        round: u64,
    },
    /// A snapshot chunk, for a follower whose missing entries were compacted.
    Install {
        /// Index and term of the last entry that the snapshot includes.
        last: (u64, u64),
        /// The chunk's offset in the encoded snapshot.
        offset: u64,
        /// The size of the encoded snapshot, in bytes.
        total: u64,
        /// The bytes.
        bytes: Vec<u8>,
        /// As in [`Body::Append`].
        round: u64,
    },
    /// The answer to a [`Body::Install`].
    InstallReply {
        /// The snapshot's index.
        index: u64,
        /// The bytes received from the start without gap; `None` when the snapshot is installed or
        /// no longer needed.
        received: Option<u64>,
        /// The round of the message answered.
        round: u64,
    },
}

/// A follower's log does not have the entry that an append builds on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mismatch {
    /// The index that was refused.
    pub(crate) refused: u64,
    /// Where the leader should try next: the end of a log that is too short, or the first entry
    /// of the term in conflict (section 5.3 of the paper).
    pub(crate) retry_from: u64,
}

/// A write that must be durable before the messages that depend on it are sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Stores the term and vote.
    HardState(HardState),
    /// Removes the entries from this index on.
    Truncate(u64),
    /// Appends these entries.
    Append(Vec<Arc<Entry>>),
    /// Stores a snapshot and rewrites the log, superseding all earlier writes.
    Snapshot(Arc<Snapshot>, LogImage),
}

/// The complete log that remains after compaction.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogImage {
    /// The term and vote.
    pub hard_state: HardState,
    /// The index and term of the entry before the first.
    pub(crate) start: (u64, u64),
    /// The members when the log was begun, for a node that has no snapshot.
    pub members: Members,
    /// The entries.
    pub(crate) entries: Vec<Arc<Entry>>,
}
