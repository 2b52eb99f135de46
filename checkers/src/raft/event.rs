//! The events of a trace, as `docs/raft-trace.md` describes them.

use std::num::NonZeroU32;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

use super::members::Members;

/// A name that the implementation chose: of a node, a write or a read. `2` and `"2"` are the same.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Id(pub SmolStr);

/// Stands for the content of an entry, or of a state machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ContentHash(pub NonZeroU32);

/// The place of an entry. The order is that of Raft §5.4.1: by term, then by index.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct EntryId {
    pub term: u64,
    pub index: u64,
}

/// An entry, or the last entry that a snapshot covers.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `index` and `term`")]
pub(super) struct Entry {
    pub index: u64,
    pub term: u64,
    #[serde(default)]
    pub hash: Option<ContentHash>,
    /// Of a snapshot.
    #[serde(default)]
    pub state: Option<ContentHash>,
    #[serde(default)]
    pub members: Option<Arc<Members>>,
    /// Marks a change of members whose result is known only once it is applied.
    #[serde(default)]
    pub change: bool,
}

impl Entry {
    pub(crate) fn id(&self) -> EntryId {
        EntryId {
            term: self.term,
            index: self.index,
        }
    }
}

/// The role of a node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "kebab-case")]
pub enum Role {
    /// A learner is one too.
    #[default]
    #[serde(alias = "learner")]
    Follower,
    /// Asks for pre-votes.
    PreCandidate,
    /// Asks for votes.
    Candidate,
    /// Has won its term.
    Leader,
}

/// A change of the persistent state, or all of it at a start.
#[derive(Debug, Default)]
pub(super) struct Write {
    pub id: Option<Id>,
    pub term: Option<u64>,
    pub vote: Option<Id>,
    pub snapshot: Option<Box<Entry>>,
    pub truncate: Option<u64>,
    pub entries: Vec<Entry>,
    pub compact: Option<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum MessageType {
    Vote,
    VoteReply,
    Append,
    AppendReply,
    Snapshot,
    Other,
}

#[derive(Debug)]
pub(super) struct Message {
    pub kind: MessageType,
    pub peer: Id,
    pub term: u64,
    /// The last entry of a candidate or a snapshot, or the entry before those of an append.
    pub anchor: Option<EntryId>,
    pub snapshot: Option<Box<Entry>>,
    /// Pairs a reply with its request.
    pub id: Option<Box<Id>>,
    pub entries: Vec<Entry>,
    pub commit: u64,
    pub granted: bool,
    /// 0 unless it acknowledges entries.
    pub matched: u64,
}

impl Message {
    pub(crate) fn new(kind: MessageType, peer: Id, term: u64) -> Self {
        Message {
            kind,
            peer,
            term,
            anchor: None,
            snapshot: None,
            id: None,
            entries: Vec::new(),
            commit: 0,
            granted: false,
            matched: 0,
        }
    }

    /// Returns the entries that it says the sender has.
    pub(crate) fn named_entries(&self) -> impl Iterator<Item = EntryId> {
        let entries = self.entries.iter().map(Entry::id);
        self.anchor
            .into_iter()
            .chain(entries)
            .filter(|entry| entry.index > 0)
    }
}

#[derive(Debug)]
pub(super) enum Action {
    Boot {
        recovered: Box<Write>,
        members: Option<Arc<Members>>,
        commit: u64,
        is_fresh: bool,
        is_complete: bool,
    },
    Role {
        role: Role,
        term: u64,
    },
    Write(Write),
    Synced(Option<Id>),
    Failed(Id),
    Send(Message),
    Receive(Message),
    Commit(u64),
    /// A leader commits by counting replicas, in a trace that has no entries.
    Count {
        index: u64,
        /// Of the entry, if the leader has made it.
        term: Option<u64>,
    },
    Apply {
        index: u64,
        term: Option<u64>,
        hash: Option<ContentHash>,
        state: Option<ContentHash>,
    },
    Restore(Box<Entry>),
    Members(Arc<Members>),
    Read {
        id: Id,
        uses_read_index: bool,
    },
    Serve {
        read: Option<Id>,
        index: u64,
        /// Of the entry that was made for the client's write.
        term: Option<u64>,
        hash: Option<ContentHash>,
    },
}

/// Where a line stands.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Place {
    /// The number of its source.
    pub source: usize,
    pub line: u64,
}

/// One line of a trace.
#[derive(Debug)]
pub(super) struct Event {
    pub node: Id,
    pub group: Option<Id>,
    pub seq: Option<u64>,
    pub action: Action,
    /// It happened between these times, as far as they are known.
    pub earliest_ns: Option<u64>,
    pub latest_ns: Option<u64>,
    /// The place in the implementation's source.
    pub location: Option<Id>,
    pub note: Option<Box<str>>,
    pub place: Place,
    /// Whether its line shows that the program does not tell a zero from an absent field.
    pub omits_zeros: bool,
}

/// An event that a rule may have to cite later.
pub(super) type Evidence = Arc<Event>;
