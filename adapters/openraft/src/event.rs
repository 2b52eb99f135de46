//! The lines of a trace, and how the library's numbers appear in them.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use serde::Serialize;

/// Every node's ID is below this.
pub(crate) const IDS_PER_TERM: u64 = 1000;

/// A term of the library may have several leaders, in the order of their IDs. Each gets a term of
/// its own. Term 0 has none: it is that of the entry that `initialize` writes.
fn traced_term(term: u64, leader: u64) -> u64 {
    match term {
        0 => 0,
        term => term * IDS_PER_TERM + leader,
    }
}

/// A vote of the library.
#[derive(Clone, Copy, Default)]
pub(crate) struct Ballot {
    pub term: u64,
    pub candidate: u64,
    pub is_elected: bool,
}

impl Ballot {
    pub fn new(term: u64, candidate: u64, is_elected: bool) -> Self {
        Self {
            term: traced_term(term, candidate),
            candidate,
            is_elected,
        }
    }

    pub fn vote(self) -> Option<u64> {
        (self.term > 0).then_some(self.candidate)
    }

    pub fn carrying(self, body: Body) -> Message {
        Message { ballot: self, body }
    }

    /// Returns the reply that acknowledges the log up to `last`.
    pub fn matching(self, last: Position) -> Message {
        let matched = (last.index > 0).then_some(last.index);
        self.carrying(Body::AppendReply { matched })
    }

    pub fn refusing(self) -> Message {
        self.carrying(Body::AppendReply { matched: None })
    }
}

/// A log ID. The default is the place before the first entry.
#[derive(Clone, Copy, Default, Serialize)]
pub(crate) struct Position {
    pub index: u64,
    pub term: u64,
}

impl Position {
    /// The library counts indexes from 0, and a trace from 1.
    pub fn new(index: u64, term: u64, leader: u64) -> Self {
        Self {
            index: index + 1,
            term: traced_term(term, leader),
        }
    }
}

/// An entry, or the last one that a snapshot covers.
#[derive(Clone, Serialize)]
pub(crate) struct Entry {
    #[serde(flatten)]
    pub position: Position,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hash: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub members: Option<Members>,
}

impl Entry {
    pub fn new(position: Position, content: &impl Serialize, members: Option<Members>) -> Self {
        // Nodes that each call `initialize` put their own IDs into the entry of term 0.
        let content = (position.term > 0).then(|| serde_json::to_value(content));
        // Unlike its text, a value does not depend on the order of a `HashMap`.
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        let hash = content.and_then(|content| Some(hasher.hash_one(content.ok()?) as u32));
        Self {
            position,
            hash,
            members,
        }
    }

    /// Returns `None` for the snapshot of an empty log.
    pub fn of_snapshot(last: Position, members: Members) -> Option<Self> {
        (last.index > 0).then_some(Self {
            position: last,
            hash: None,
            members: Some(members),
        })
    }
}

#[derive(Clone, Serialize)]
pub(crate) struct Members {
    voters: BTreeSet<u64>,
    outgoing: BTreeSet<u64>,
    learners: BTreeSet<u64>,
}

impl Members {
    pub fn new(joint: &[BTreeSet<u64>], learners: impl Iterator<Item = u64>) -> Self {
        let mut newest_first = joint.iter().rev().cloned();
        Self {
            voters: newest_first.next().unwrap_or_default(),
            outgoing: newest_first.next().unwrap_or_default(),
            learners: learners.collect(),
        }
    }
}

/// A request or a reply, with the vote that it carries.
pub(crate) struct Message {
    pub ballot: Ballot,
    pub body: Body,
}

#[derive(Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(crate) enum Body {
    Vote {
        last: Position,
    },
    VoteReply {
        granted: bool,
    },
    Append {
        previous: Position,
        entries: Vec<Position>,
        commit: u64,
    },
    AppendReply {
        #[serde(skip_serializing_if = "Option::is_none")]
        matched: Option<u64>,
    },
    Snapshot {
        last: Entry,
    },
    Other,
}

impl Body {
    /// Keeps only the first and the last entry of each term.
    pub fn append(previous: Position, entries: &[Position], commit: Position) -> Self {
        let terms = entries.chunk_by(|entry, next| entry.term == next.term);
        let ends = terms.flat_map(|term| term.first().into_iter().chain(term[1..].last()));
        Self::Append {
            previous,
            entries: ends.copied().collect(),
            commit: commit.index,
        }
    }

    pub fn snapshot(last: Option<Entry>) -> Self {
        last.map_or(Self::Other, |last| Self::Snapshot { last })
    }
}

/// What a write changes.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Change<'a> {
    Ballot { term: u64, vote: Option<u64> },
    Entries { entries: &'a [Entry] },
    Truncate { truncate: u64 },
    Compact { compact: u64 },
    Snapshot { snapshot: &'a Entry },
}

#[derive(Serialize)]
pub(crate) struct Envelope<'a> {
    pub peer: u64,
    pub term: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    #[serde(flatten)]
    pub body: &'a Body,
}

#[derive(Serialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub(crate) enum Event<'a> {
    Boot {
        term: u64,
        vote: Option<u64>,
        snapshot: Option<&'a Entry>,
        entries: &'a [Entry],
        commit: u64,
    },
    Role {
        role: &'static str,
        term: u64,
    },
    Write {
        id: u64,
        #[serde(flatten)]
        change: Change<'a>,
    },
    Synced {
        id: u64,
    },
    Send(Envelope<'a>),
    Receive(Envelope<'a>),
    Commit {
        index: u64,
    },
    Apply {
        #[serde(flatten)]
        position: Position,
        hash: Option<u32>,
    },
    Restore {
        snapshot: &'a Entry,
    },
    Read {
        id: u64,
        read_index: bool,
    },
    Serve {
        #[serde(skip_serializing_if = "Option::is_none")]
        id: Option<u64>,
        index: u64,
    },
}

#[derive(Serialize)]
pub(crate) struct Line<'a> {
    pub node: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<&'a str>,
    pub seq: u64,
    #[serde(flatten)]
    pub event: Event<'a>,
}
