//! What the reference stores, sends and traces.

pub(crate) const NODES_MAX: usize = 5;

/// One bit for each node.
pub(crate) type Nodes = u8;

pub(crate) fn each(nodes: Nodes) -> impl Iterator<Item = usize> {
    (0..NODES_MAX).filter(move |node| nodes >> node & 1 == 1)
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct Position {
    pub index: u64,
    pub term: u64,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Entry {
    pub term: u64,
    /// 0 unless a client wrote it.
    pub value: u64,
    pub voters: Option<Nodes>,
}

impl Entry {
    /// The state machine is a digest of the clients' writes, in their order.
    pub(crate) fn applied_to(self, machine: u64) -> u64 {
        match self.value {
            0 => machine,
            value => (machine * 1009 + value) % 1_000_000_007,
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) struct Snapshot {
    pub last: Position,
    pub voters: Nodes,
    pub machine: u64,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct State {
    pub term: u64,
    pub vote: Option<usize>,
    pub snapshot: Snapshot,
    /// The entries after the snapshot.
    pub log: Vec<Entry>,
}

impl State {
    pub(crate) fn entry(&self, index: u64) -> Option<Entry> {
        let offset = index.checked_sub(self.snapshot.last.index + 1)?;
        self.log.get(offset as usize).copied()
    }

    /// Returns 0 for an entry that it does not have.
    pub(crate) fn term_at(&self, index: u64) -> u64 {
        match self.entry(index) {
            Some(entry) => entry.term,
            None if index == self.snapshot.last.index => self.snapshot.last.term,
            None => 0,
        }
    }

    pub(crate) fn last(&self) -> Position {
        let index = self.snapshot.last.index + self.log.len() as u64;
        Position {
            index,
            term: self.term_at(index),
        }
    }

    /// Returns the last configuration up to an index, and its own index if it is still in the log.
    pub(crate) fn configuration(&self, until: u64) -> (Nodes, u64) {
        (self.snapshot.last.index + 1..=until)
            .rev()
            .find_map(|index| Some((self.entry(index)?.voters?, index)))
            .unwrap_or((self.snapshot.voters, 0))
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(crate) enum Role {
    #[default]
    Follower,
    Candidate,
    Leader,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Append {
    pub previous: Position,
    pub entries: Vec<Entry>,
    pub commit: u64,
    /// Counts the leader's requests, so that it can tell which ones it sent after a read arrived.
    pub round: u64,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Body {
    Vote {
        last: Position,
    },
    VoteReply {
        granted: bool,
    },
    Append(Append),
    Snapshot(Snapshot),
    /// 0 stands for none.
    AppendReply {
        matched: u64,
        round: u64,
    },
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Message {
    pub from: usize,
    pub to: usize,
    pub term: u64,
    pub body: Body,
    /// The step that made it. It may leave in a later one, after a sync.
    pub step: u64,
}

#[derive(Debug, Clone)]
pub(crate) enum Input {
    Message(Message),
    Timeout,
    /// Sends `count` entries, beginning `back` before the end. Any choice is safe, so this stands
    /// for every way to keep `nextIndex`.
    Replicate {
        to: Nodes,
        back: u64,
        count: u64,
    },
    Write,
    Read,
    Change {
        toggled: Nodes,
    },
    Sync,
    Apply,
    Compact,
    Restart {
        loses_power: bool,
    },
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Event {
    Boot {
        state: State,
        commit: u64,
    },
    Role(Role, u64),
    Ballot(u64, Option<usize>),
    Truncate(u64),
    Append(u64, Entry),
    /// A new snapshot, with the entries that remain.
    Compact(State),
    Synced,
    Send(Message),
    Receive(Message),
    Commit(u64),
    Apply {
        index: u64,
        entry: Entry,
        machine: u64,
    },
    Restore(Snapshot),
    Read(u64),
    ServeRead {
        id: u64,
        index: u64,
    },
    /// With the entry that was made for the client.
    ServeWrite(u64, Entry),
}
