//! Writes, snapshots and restarts (Raft §7, thesis §3.8 and §5.1).

use std::sync::Arc;

use super::elections::fallen_term;
use super::{Step, Suspicion};
use crate::raft::disk::{Change, Disk, Stored};
use crate::raft::event::{Entry, EntryId, Id, Write};
use crate::raft::members::Members;
use crate::raft::node::{Mark, Node, Process};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{
    Apply, Boot, Commit, Entries, ReceiveAppend, ReceiveSnapshot, Synced,
};

impl Step<'_> {
    pub(super) fn boot(
        &mut self,
        recovered: &Write,
        members: Option<&Arc<Members>>,
        commit: u64,
        is_fresh: bool,
    ) {
        let mut state = Stored::default();
        state.changes.extend(members.map(|members| Change {
            index: 0,
            members: Some(members.clone()),
            written: self.event.clone(),
        }));
        state.write(recovered, self.event);
        self.node.disk.limit_promises();
        let was_followed = self.node.process.is_followed;
        self.node.process = Process {
            is_followed: true,
            ..Process::default()
        };
        if !is_fresh {
            let loss = self
                .lost_ballot(recovered)
                .or_else(|| self.lost_entries(&state))
                .filter(|_| was_followed);
            self.suspect(loss.or_else(|| self.forgotten_vote(recovered)));
        }
        // A node that has lost its data is a new one. Its next mistakes would only repeat the finding.
        if is_fresh || !self.suspicions.is_empty() {
            *self.node = Node {
                traced: self.node.traced,
                seq: self.node.seq,
                process: std::mem::take(&mut self.node.process),
                ..Node::default()
            };
        }
        let promises = Some(std::mem::take(&mut self.node.disk.promises)).filter(|_| was_followed);
        let (term, commit) = (
            Mark::new(state.term, self.event),
            commit.max(state.snapshot),
        );
        self.node.disk = Disk::recovered(state, promises.unwrap_or_default());
        let process = &mut self.node.process;
        (process.term, process.last_log_write) = (term, Some(self.event.clone()));
        process.commit = Mark::new(commit, self.event);
        self.node.committable = self.node.committable.max(commit);
        self.suspect(self.log_beside_snapshot(recovered));
        self.note_members(recovered);
        let of_snapshot = recovered
            .snapshot
            .as_ref()
            .and_then(|snapshot| snapshot.members.as_ref());
        if let Some(members) = of_snapshot.or(members) {
            self.adopt(members);
        }
        self.compare_entries(&recovered.entries, 0);
    }

    /// Thesis §3.8: term and vote survive a restart.
    fn lost_ballot(&self, recovered: &Write) -> Option<Suspicion> {
        let (term, vote, evidence) = self.node.disk.promises.ballot.as_ref()?;
        let deed = match recovered.term? {
            older if older < *term => {
                format!("lost term {term} in a restart, although it had synced it")
            }
            same if same == *term && vote.is_some() && recovered.vote != *vote => {
                format!("lost its vote of term {term} in a restart, although it had synced it")
            }
            _ => return None,
        };
        Some(Suspicion::of(Rule::RecoverSynced, deed).citing(evidence))
    }

    /// A vote that was sent had to be on disk, even if syncs are not traced.
    fn forgotten_vote(&self, recovered: &Write) -> Option<Suspicion> {
        let (voted, term) = (&self.node.voted_term, recovered.term?);
        if voted.event.is_some() && voted.value == term && recovered.vote.is_none() {
            let deed = format!("forgot in a restart that it had voted in term {term}");
            return Some(
                Suspicion::of(Rule::OneVotePerTerm, deed)
                    .also_needing(Boot)
                    .citing(&voted.event)
                    .but("without that vote"),
            );
        }
        fallen_term(voted, term)
    }

    /// Thesis §3.8: the entries survive too.
    fn lost_entries(&self, recovered: &Stored) -> Option<Suspicion> {
        let (last, evidence) = self.node.disk.promises.log.as_ref()?;
        let entry = self.node.disk.synced.log.get(*last)?;
        (entry.index > recovered.snapshot && recovered.log.lacks(entry)).then(|| {
            Suspicion::of(
                Rule::RecoverSynced,
                "lost entries in a restart, although it had synced them",
            )
            .citing(evidence)
            .but(format!("it had synced {entry}"))
        })
    }

    /// §7: no entries are missing between a snapshot and the log, and a log that conflicts with it goes.
    fn log_beside_snapshot(&self, recovered: &Write) -> Option<Suspicion> {
        let snapshot = recovered
            .snapshot
            .as_deref()
            .map_or_else(EntryId::default, Entry::id);
        let first = recovered.entries.first()?;
        let conflicts = |entry: &&Entry| {
            entry.index >= snapshot.index && entry.term < snapshot.term
                || entry.index == snapshot.index && entry.term != snapshot.term
        };
        let deed = match recovered.entries.iter().find(conflicts) {
            Some(entry) => format!(
                "kept {} beside a snapshot that ends at {snapshot}",
                entry.id()
            ),
            None if first.index > snapshot.index + 1 => format!(
                "started without the entries {} to {}, which no snapshot covers",
                snapshot.index + 1,
                first.index - 1
            ),
            None => return None,
        };
        Some(Suspicion::of(Rule::LogFollowsSnapshot, deed))
    }

    pub(super) fn write(&mut self, write: &Write) {
        self.write_term(write);
        self.note_members(write);
        let last = self.node.disk.written.log.last();
        if let Some(snapshot) = &write.snapshot {
            self.suspect(self.premature_snapshot(snapshot.id()));
            self.take_as_committed(snapshot);
        }
        self.suspect(self.premature_compaction(write));
        if write.changes_log() {
            self.check_log_write(write);
            self.check_changes(write);
            self.node.process.last_log_write = Some(self.event.clone());
        }
        self.node.disk.write(write, self.event);
        if self.node.disk.written.log.last() < last {
            self.reconsider_requests();
        }
        self.compare_entries(&write.entries, last.index);
        self.count_replicas();
    }

    pub(super) fn sync(&mut self, id: Option<&Id>) {
        if self.node.disk.is_overrun {
            self.suspect(Some(Suspicion::contradiction(
                "has more writes waiting for `synced` than the checker follows",
            )));
        }
        self.node.disk.sync(id, self.event);
        self.count_replicas();
    }

    /// §7: a node takes a snapshot of what it has applied, or receives one from a leader.
    fn premature_snapshot(&self, snapshot: EntryId) -> Option<Suspicion> {
        let process = &self.node.process;
        let own = self.node.disk.written.log.get(snapshot.index)?;
        let suspect = |deed: String| Suspicion::of(Rule::SnapshotCommitted, deed);
        if snapshot.index <= process.commit.value && own != snapshot {
            return Some(
                suspect(format!("gave a snapshot the wrong term: it ends at {own}"))
                    .citing(&process.commit.event),
            );
        }
        let was_offered = process.leaders.values().any(|heard| {
            heard
                .snapshot
                .is_some_and(|offered| offered.index >= snapshot.index)
        });
        if was_offered {
            return None;
        }
        // Only followers receive snapshots, so a leader's snapshot is its own.
        let unless_received: &[_] = match process.leading() {
            Some(_) => &[Boot, Entries],
            None => &[Boot, Entries, ReceiveAppend, ReceiveSnapshot],
        };
        if snapshot.index > process.commit.value {
            return Some(
                suspect("took a snapshot of entries that were not committed".into())
                    .needing(unless_received)
                    .also_needing(Commit)
                    .citing(&process.commit.event),
            );
        }
        let applied = process.applied.as_ref()?;
        let (missed, _) = self
            .agreement
            .first_applied(applied.value + 1, snapshot.index)?;
        Some(
            suspect(format!(
                "took a snapshot up to index {} before it had applied index {missed}",
                snapshot.index
            ))
            .needing(unless_received)
            .also_needing(Apply)
            .citing(&applied.event),
        )
    }

    /// Thesis §5.1: the log is discarded once the snapshot is complete.
    fn premature_compaction(&self, write: &Write) -> Option<Suspicion> {
        let (disk, compacted) = (&self.node.disk, write.compact?);
        let with_it = write.snapshot.as_ref().map_or(0, |snapshot| snapshot.index);
        if compacted <= disk.synced.snapshot.max(with_it) {
            return None;
        }
        let suspicion = Suspicion::of(
            Rule::CompactAfterSnapshot,
            "compacted its log before a snapshot of it was on disk",
        );
        Some(match compacted <= disk.written.snapshot {
            true => suspicion
                .also_needing(Synced)
                .citing(disk.waiting(|write| write.snapshot.is_some()))
                .but("the snapshot is not synced"),
            false => suspicion.but(format!(
                "its snapshots reach only index {}",
                disk.written.snapshot
            )),
        })
    }
}
