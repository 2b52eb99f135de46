//! The follower side of replication: receiving entries and snapshots (paper, sections 5.3 and 7).

use std::sync::Arc;

use super::types::{Body, Entry, Mismatch, Name, Snapshot};
use super::{Log, Raft, Role};
use crate::bugs::Bug;

/// The largest snapshot that is accepted.
const SNAPSHOT_BYTES_MAX: u64 = 1 << 30;

/// A snapshot that is arriving in parts.
#[derive(Debug)]
pub(super) struct Incoming {
    from: Name,
    term: u64,
    last: (u64, u64),
    total: u64,
    bytes: Vec<u8>,
}

impl Raft {
    pub(super) fn on_append(
        &mut self,
        from: Name,
        previous: (u64, u64),
        entries: Vec<Arc<Entry>>,
        commit: u64,
        round: u64,
    ) {
        // Only a bug can produce two leaders in one term. In that case neither steps down.
        if self.role == Role::Leader {
            return;
        }
        self.on_leader_contact(&from);
        if !self.has_previous(previous) {
            let retry_from = match previous.0 > self.log.last_index() {
                true => self.log.last_index() + 1,
                false => self.log.first_of_term(previous.0).max(1),
            };
            let mismatch = Mismatch {
                refused: previous.0,
                retry_from,
            };
            let body = Body::AppendReply {
                result: Err(mismatch),
                round,
            };
            return self.send(from, body);
        }
        let matched = previous.0 + entries.len() as u64;
        self.take_entries(previous.0, entries);
        // Bug: commits entries after the matched ones, which may be left over from another leader.
        let known = match self.config.bugs.has(Bug::CommitPastMatch) {
            true => self.log.last_index(),
            false => matched,
        };
        self.commit = self.commit.max(commit.min(known));
        self.trace_commit();
        self.send(
            from,
            Body::AppendReply {
                result: Ok(matched),
                round,
            },
        );
    }

    /// Rejects a leader of an earlier term. Only the term in the reply matters.
    pub(super) fn refuse_append(&mut self, from: Name, refused: u64) {
        // Rounds restart in each term. If the sender leads the current term too, its old round
        // would confirm later reads.
        let round = 0;
        let mismatch = Mismatch {
            refused,
            retry_from: refused,
        };
        self.send(
            from,
            Body::AppendReply {
                result: Err(mismatch),
                round,
            },
        );
    }

    /// Whether the log has this entry. Up to the start of the log everything is committed, and
    /// hence the same everywhere.
    fn has_previous(&self, (index, term): (u64, u64)) -> bool {
        // Bug: without the term check, an entry at this index does not imply that the logs match.
        if self.config.bugs.has(Bug::NoPrevTermCheck) && index <= self.log.last_index() {
            return true;
        }
        index <= self.log.start().0 || self.log.term_at(index) == Some(term)
    }

    fn take_entries(&mut self, previous: u64, mut entries: Vec<Arc<Entry>>) {
        // Bug: a reordered append removes the entries of a later one, although they may be
        // acknowledged and committed.
        if self.config.bugs.has(Bug::TruncateAlways) {
            self.truncate_from(previous + 1);
        }
        let (start, last) = (self.log.start().0, self.log.last_index());
        // Bug: entries that are already in the log are appended again.
        let is_here = |entry: &Arc<Entry>| self.log.term_at(entry.index) == Some(entry.term);
        if self.config.bugs.has(Bug::DuplicateAppend) && entries.first().is_some_and(is_here) {
            return self.append_again(entries);
        }
        // Bug: conflicting entries from another leader are kept.
        let keeps = self.config.bugs.has(Bug::KeepConflict);
        let known = entries.iter().take_while(|entry| {
            entry.index <= start
                || self.log.term_at(entry.index) == Some(entry.term)
                || (keeps && entry.index <= last)
        });
        let fresh = entries.split_off(known.count());
        if let Some(first) = fresh.first() {
            self.truncate_from(first.index);
            self.append_entries(fresh);
        }
    }

    /// Appends entries at the end of the log, ignoring their original indexes.
    fn append_again(&mut self, entries: Vec<Arc<Entry>>) {
        let next = self.log.last_index() + 1;
        let again = (next..).zip(entries).map(|(index, entry)| {
            let payload = entry.payload.clone();
            Arc::new(Entry {
                index,
                payload,
                ..*entry
            })
        });
        self.append_entries(again.collect());
    }

    #[track_caller]
    fn truncate_from(&mut self, index: u64) {
        let index = index.max(self.log.start().0 + 1);
        if index <= self.log.last_index() {
            self.trace_truncation(index);
            self.log.truncate(index);
            self.actions.writes.push(super::Write::Truncate(index));
            self.forget_members_from(index);
        }
    }

    pub(super) fn on_install(
        &mut self,
        from: Name,
        last: (u64, u64),
        offset: u64,
        total: u64,
        bytes: &[u8],
        round: u64,
    ) {
        if self.role == Role::Leader {
            return;
        }
        self.on_leader_contact(&from);
        // An older snapshot must never replace newer state.
        let outdated = last.0 <= self.commit && !self.config.bugs.has(Bug::InstallRollsBack);
        let received = match outdated || total > SNAPSHOT_BYTES_MAX {
            true => None,
            false => self.take_chunk(&from, last, offset, total, bytes),
        };
        self.send(
            from,
            Body::InstallReply {
                index: last.0,
                received,
                round,
            },
        );
    }

    /// Stores a snapshot chunk. Returns the bytes received so far, or `None` once it is installed.
    fn take_chunk(
        &mut self,
        from: &Name,
        last: (u64, u64),
        offset: u64,
        total: u64,
        bytes: &[u8],
    ) -> Option<u64> {
        let term = self.term();
        let same = |incoming: &Incoming| {
            (&incoming.from, incoming.term, incoming.last, incoming.total)
                == (from, term, last, total)
        };
        let mut incoming = self
            .incoming
            .take()
            .filter(same)
            .unwrap_or_else(|| Incoming {
                from: Arc::clone(from),
                term,
                last,
                total,
                bytes: Vec::new(),
            });
        if incoming.bytes.len() as u64 == offset {
            incoming.bytes.extend_from_slice(bytes);
        }
        let received = incoming.bytes.len() as u64;
        if received < total {
            self.incoming = Some(incoming);
            return Some(received);
        }
        match postcard::from_bytes::<Snapshot>(&incoming.bytes) {
            Ok(snapshot) if (snapshot.index, snapshot.term) == last => {
                self.note(format!("installs the snapshot at {} from {from}", last.0));
                self.replace_state(Arc::new(snapshot));
                None
            }
            // The snapshot was corrupted in transit, so restart the transfer.
            _ => Some(0),
        }
    }

    /// Installs a snapshot. Later entries are kept if the log contains the snapshot's last entry.
    pub(super) fn replace_state(&mut self, snapshot: Arc<Snapshot>) {
        self.trace_restore(&snapshot);
        let (index, term) = (snapshot.index, snapshot.term);
        // Bug: entries after the snapshot are dropped, although they were acknowledged.
        let keeps = !self.config.bugs.has(Bug::InstallRollsBack);
        match keeps && self.log.term_at(index) == Some(term) {
            true => self.drop_log(index),
            false => {
                self.log = Log::new((index, term), Vec::new());
                self.members_at_start = snapshot.members.clone();
                self.find_members();
            }
        }
        self.commit = index;
        self.handed_out = index;
        self.snapshot = Some(Arc::clone(&snapshot));
        self.restored = Some(snapshot);
        self.write_snapshot();
    }
}
