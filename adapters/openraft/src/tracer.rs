//! Turns a node's steps into lines, for any version of the library.

use std::fs::File;
use std::io::Write;

use crate::event::{Ballot, Body, Change, Entry, Envelope, Event, Line, Message, Position};

/// A request whose reply is still to be traced.
#[derive(Clone, Copy, Default)]
pub(crate) struct Asked {
    /// Where it went, or `None` if this node is to answer it.
    target: Option<u64>,
    id: Option<u64>,
    pub ballot: Ballot,
    /// The entry up to which the logs match if it succeeds.
    pub last: Position,
}

impl Asked {
    /// The reply to a snapshot has only a vote, which is higher if the snapshot was refused.
    pub fn snapshot_reply(self, ballot: Ballot) -> Message {
        match ballot.term > self.ballot.term {
            true => ballot.refusing(),
            false => ballot.matching(self.last),
        }
    }
}

/// The file, and what must be remembered between steps.
pub(crate) struct Tracer {
    file: File,
    lines: Vec<u8>,
    node: u64,
    group: Option<String>,
    seq: u64,
    /// The newest write of entries, until it is synced.
    appending: Option<u64>,
    /// The write of a leader's snapshot, until it is synced.
    installing: Option<u64>,
    /// The last index of the newest snapshot.
    snapshot: u64,
}

impl Tracer {
    pub fn new(file: File, node: u64, group: Option<String>) -> Self {
        Self {
            file,
            lines: Vec::new(),
            node,
            group,
            seq: 0,
            appending: None,
            installing: None,
            snapshot: 0,
        }
    }

    pub fn boot(&mut self, ballot: Ballot, snapshot: Option<&Entry>, log: &[Entry], commit: u64) {
        self.snapshot = snapshot.map_or(0, |last| last.position.index);
        self.emit(Event::Boot {
            term: ballot.term,
            vote: ballot.vote(),
            snapshot,
            entries: log,
            commit,
        });
        self.role(ballot);
    }

    /// The library derives the role from the vote too. Its metrics come late, and skip states.
    fn role(&mut self, ballot: Ballot) {
        let role = match ballot.vote() == Some(self.node) {
            true if ballot.is_elected => "leader",
            true => "candidate",
            false => "follower",
        };
        let term = ballot.term;
        self.emit(Event::Role { role, term });
    }

    /// Returns the ID for `vote_saved`.
    pub fn save_vote(&mut self, ballot: Ballot) -> u64 {
        self.role(ballot);
        self.write(Change::Ballot {
            term: ballot.term,
            vote: ballot.vote(),
        })
    }

    /// A store must complete its writes in order, so the library now counts on earlier entries too.
    pub fn vote_saved(&mut self, id: u64) {
        if let Some(id) = self.appending.take() {
            self.emit(Event::Synced { id });
        }
        self.emit(Event::Synced { id });
    }

    /// Returns the ID for `appended`.
    pub fn append(&mut self, entries: &[Entry]) -> u64 {
        let id = self.write(Change::Entries { entries });
        *self.appending.insert(id)
    }

    pub fn appended(&mut self, id: u64) {
        self.appending.take_if(|newest| *newest == id);
        self.emit(Event::Synced { id });
    }

    /// It counts as synced with the next entries.
    pub fn truncate(&mut self, first: u64) {
        // The library swaps a node's own first entry for its leader's. In a trace, they are one.
        let truncate = first.max(2);
        self.write(Change::Truncate { truncate });
    }

    pub fn purge(&mut self, last: u64) {
        let id = self.write(Change::Compact { compact: last });
        // No promise rests on this, but the checker follows only so many open writes.
        self.emit(Event::Synced { id });
    }

    pub fn apply(&mut self, Entry { position, hash, .. }: Entry) {
        self.emit(Event::Apply { position, hash });
    }

    pub fn install_snapshot(&mut self, snapshot: Option<&Entry>) {
        let Some(snapshot) = snapshot else { return };
        // At a start, the library may install the snapshot that is already stored.
        self.installing = self.write_newer(snapshot);
        self.emit(Event::Restore { snapshot });
    }

    pub fn snapshot_installed(&mut self) {
        if let Some(id) = self.installing.take() {
            self.emit(Event::Synced { id });
        }
    }

    pub fn snapshot_built(&mut self, snapshot: Option<&Entry>) {
        if let Some(id) = snapshot.and_then(|snapshot| self.write_newer(snapshot)) {
            self.emit(Event::Synced { id });
        }
    }

    fn write_newer(&mut self, snapshot: &Entry) -> Option<u64> {
        (snapshot.position.index > self.snapshot).then(|| {
            self.snapshot = snapshot.position.index;
            self.write(Change::Snapshot { snapshot })
        })
    }

    /// Traces a request to `target`, or without one, a request to this node.
    pub fn request(&mut self, target: Option<u64>, Message { ballot, body }: Message) -> Asked {
        let last = match &body {
            Body::Append {
                previous, entries, ..
            } => Some(*entries.last().unwrap_or(previous)),
            Body::Snapshot { last } => Some(last.position),
            _ => None,
        };
        // A reply belongs to one call, so the sender can name its requests without help.
        let id = target.and(last).map(|_| self.next_id());
        let asked = Asked {
            target,
            id,
            ballot,
            last: last.unwrap_or_default(),
        };
        self.message(asked, target.is_some(), ballot, &body);
        asked
    }

    pub fn reply(&mut self, asked: Asked, Message { ballot, body }: Message) {
        self.message(asked, asked.target.is_none(), ballot, &body);
    }

    fn message(&mut self, asked: Asked, is_sent: bool, ballot: Ballot, body: &Body) {
        let envelope = Envelope {
            peer: asked.target.unwrap_or(asked.ballot.candidate),
            term: ballot.term,
            id: asked.id,
            body,
        };
        self.emit(match is_sent {
            true => Event::Send(envelope),
            false => Event::Receive(envelope),
        });
    }

    fn write(&mut self, change: Change<'_>) -> u64 {
        let id = self.next_id();
        self.emit(Event::Write { id, change });
        id
    }

    /// A write, a request or a read is named by the number of its line.
    pub fn next_id(&self) -> u64 {
        self.seq + 1
    }

    pub fn emit(&mut self, event: Event<'_>) {
        self.seq += 1;
        let line = Line {
            node: self.node,
            group: self.group.as_deref(),
            seq: self.seq,
            event,
        };
        serde_json::to_writer(&mut self.lines, &line).expect("a line has only numbers and text");
        self.lines.push(b'\n');
    }

    /// A failure must not stop the node. The checker notices the gap in `seq`.
    pub fn flush(&mut self) {
        self.file.write_all(&self.lines).unwrap_or(());
        self.lines.clear();
    }
}
