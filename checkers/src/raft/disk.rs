//! A node's persistent state: as it has written it, and as far as that is synced.

use std::collections::VecDeque;
use std::sync::Arc;

use super::event::{Action, Entry, EntryId, Evidence, Id, Write};
use super::log::Log;
use super::members::Members;

/// How many writes may wait for their sync.
const UNSYNCED_MAX: usize = 16_384;
const CHANGES_MAX: usize = 256;

/// A configuration in the log.
#[derive(Debug, Clone)]
pub(super) struct Change {
    pub index: u64,
    /// `None` if it is known only once applied.
    pub members: Option<Arc<Members>>,
    pub written: Evidence,
}

/// The state of Raft's figure 2. Compacted entries stay known.
#[derive(Debug, Clone, Default)]
pub(super) struct Stored {
    pub term: u64,
    pub vote: Option<Id>,
    pub snapshot: u64,
    pub log: Log,
    pub changes: Vec<Change>,
}

impl Stored {
    /// Returns the first entry that a write removes or replaces, apart from what its snapshot does.
    pub(crate) fn removed_by(&self, write: &Write) -> Option<EntryId> {
        let (first, last) = (write.entries.first(), write.entries.last());
        let replaced = write
            .entries
            .iter()
            .find(|entry| self.log.lacks(entry.id()));
        let index = match write.truncate {
            Some(index) if first.is_none_or(|first| index < first.index) => index,
            _ => replaced.map_or(last?.index + 1, |entry| entry.index),
        };
        let covered = write
            .snapshot
            .as_ref()
            .map_or(0, |snapshot| snapshot.index)
            .max(self.snapshot);
        self.log.get(index.max(covered + 1))
    }

    pub(crate) fn write(&mut self, write: &Write, event: &Evidence) {
        if let Some(term) = write.term {
            if term != self.term || write.vote.is_some() {
                self.vote.clone_from(&write.vote);
            }
            self.term = term;
        }
        if let Some(snapshot) = &write.snapshot {
            self.install(snapshot, event);
        }
        let covered = self.snapshot;
        if let Some(index) = write
            .entries
            .first()
            .map(|entry| entry.index)
            .into_iter()
            .chain(write.truncate)
            .min()
        {
            let index = index.max(covered + 1);
            self.log.truncate(index);
            self.changes
                .truncate(self.changes.partition_point(|change| change.index < index));
        }
        for entry in write.entries.iter().filter(|entry| entry.index > covered) {
            self.append(entry, event);
        }
    }

    /// A log that does not have the snapshot's last entry goes (Raft §7).
    pub(crate) fn install(&mut self, snapshot: &Entry, event: &Evidence) {
        if snapshot.index > self.snapshot && self.log.lacks(snapshot.id()) {
            self.log = Log::default();
            // Without a word on the members, they are those of the start, unless a change was seen.
            let has_changed = self.changes.iter().any(|change| change.index > 0);
            self.changes
                .retain(|_| !has_changed && snapshot.members.is_none());
            self.append(snapshot, event);
        }
        self.snapshot = self.snapshot.max(snapshot.index);
    }

    fn append(&mut self, entry: &Entry, event: &Evidence) {
        self.log.learn(entry.id());
        if entry.members.is_some() || entry.change {
            self.changes.push(Change {
                index: entry.index,
                members: entry.members.clone(),
                written: event.clone(),
            });
            if self.changes.len() > CHANGES_MAX {
                self.changes.remove(0);
            }
        }
    }
}

/// What a node has said is synced. A kill keeps more than that, which a power loss may still take.
#[derive(Debug, Clone, Default)]
pub(super) struct Promises {
    /// A term and vote, with its write and its sync.
    pub ballot: Option<(u64, Option<Id>, [Evidence; 2])>,
    /// The end of the log, likewise.
    pub log: Option<(u64, [Evidence; 2])>,
}

#[derive(Debug)]
struct Unsynced {
    event: Evidence,
    /// The first index that it removes.
    removes: Option<u64>,
}

impl Unsynced {
    fn write(&self) -> Option<&Write> {
        match &self.event.action {
            Action::Write(write) => Some(write),
            _ => None,
        }
    }
}

impl Write {
    pub(super) fn changes_log(&self) -> bool {
        self.truncate.is_some() || !self.entries.is_empty()
    }

    /// Term, log and snapshot may be stored separately, so an fsync covers only writes of the same kind.
    fn shares_file_with(&self, other: &Write) -> bool {
        self.term.is_some() && other.term.is_some() || self.changes_log() && other.changes_log()
    }
}

#[derive(Debug, Default)]
pub(super) struct Disk {
    pub written: Stored,
    pub synced: Stored,
    pub promises: Promises,
    unsynced: VecDeque<Unsynced>,
    /// Whether more writes waited than are remembered.
    pub is_overrun: bool,
}

impl Disk {
    pub(crate) fn recovered(state: Stored, promises: Promises) -> Self {
        Disk {
            written: state.clone(),
            synced: state,
            promises,
            ..Disk::default()
        }
    }

    /// Returns the first index that the write removes.
    pub(crate) fn write(&mut self, write: &Write, event: &Evidence) -> Option<u64> {
        let drops_log = write
            .snapshot
            .as_ref()
            .is_some_and(|snapshot| self.written.log.rival_of(snapshot.id()).is_some());
        let removes = match drops_log {
            true => Some(self.written.snapshot + 1),
            false => self.written.removed_by(write).map(|entry| entry.index),
        };
        self.written.write(write, event);
        self.unsynced.push_back(Unsynced {
            event: event.clone(),
            removes,
        });
        if self.unsynced.len() > UNSYNCED_MAX {
            self.unsynced.clear();
            (self.synced, self.promises, self.is_overrun) =
                (self.written.clone(), Promises::default(), true);
        }
        removes
    }

    fn position(&self, id: &Id) -> Option<usize> {
        self.unsynced.iter().rposition(|waiting| {
            waiting
                .write()
                .is_some_and(|write| write.id.as_ref() == Some(id))
        })
    }

    /// Confirms one write with those before it in its file, or all writes.
    pub(crate) fn sync(&mut self, id: Option<&Id>, event: &Evidence) {
        let mut left = id.map_or(self.unsynced.len(), |id| {
            self.position(id).map_or(0, |position| position + 1)
        });
        let Some(newest) = left
            .checked_sub(1)
            .map(|position| self.unsynced[position].event.clone())
        else {
            return;
        };
        let mut position = 0;
        while left > 0 {
            left -= 1;
            let written = self.unsynced[position].event.clone();
            match (&written.action, &newest.action) {
                (Action::Write(write), Action::Write(newest))
                    if id.is_none() || left == 0 || write.shares_file_with(newest) =>
                {
                    self.unsynced.remove(position);
                    self.confirm(write, [written.clone(), event.clone()]);
                }
                _ => position += 1,
            }
        }
    }

    fn confirm(&mut self, write: &Write, evidence: [Evidence; 2]) {
        let last = self.synced.log.last();
        self.synced.write(write, &evidence[0]);
        if write.term.is_some() {
            self.promises.ballot =
                Some((self.synced.term, self.synced.vote.clone(), evidence.clone()));
        }
        if write.changes_log() || last != self.synced.log.last() {
            self.promises.log = Some((self.synced.log.last().index, evidence));
        }
    }

    /// Takes a write back, with the later ones of its file. Any part of them may still be on the disk.
    pub(crate) fn fail(&mut self, id: &Id) {
        let Some(position) = self.position(id) else {
            return;
        };
        self.limit_promises();
        let mut later = self.unsynced.split_off(position);
        let failed = later.pop_front();
        let failed = failed.as_ref().and_then(Unsynced::write);
        self.unsynced.extend(later.into_iter().filter(|next| {
            !next
                .write()
                .zip(failed)
                .is_some_and(|(next, failed)| next.shares_file_with(failed))
        }));
        self.written = self.synced.clone();
        for waiting in &self.unsynced {
            if let Some(write) = waiting.write() {
                self.written.write(write, &waiting.event);
            }
        }
    }

    /// Gives up the synced entries that an unconfirmed write may have removed.
    pub(crate) fn limit_promises(&mut self) {
        let removed = self
            .unsynced
            .iter()
            .filter_map(|waiting| waiting.removes)
            .min();
        if let Some(((last, _), removed)) = self.promises.log.as_mut().zip(removed) {
            *last = (*last).min(removed - 1);
        }
    }

    /// Returns the oldest write of some kind that waits for its sync.
    pub(crate) fn waiting(&self, is_wanted: impl Fn(&Write) -> bool) -> Option<&Evidence> {
        let found = self
            .unsynced
            .iter()
            .find(|waiting| waiting.write().is_some_and(&is_wanted));
        found.map(|waiting| &waiting.event)
    }
}
