//! Snapshots and compaction (Raft §7, thesis §5.1).

use super::{Step, Suspicion};
use crate::raft::event::{Entry, EntryId, Write};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{
    Apply, Boot, Commit, Complete, Entries, MembersEvent, ReceiveAppend, ReceiveSnapshot, Synced,
};

impl Step<'_> {
    /// Holds a snapshot against all that is known of its index, wherever it appears.
    pub(super) fn compare_snapshot(&mut self, snapshot: &Entry) {
        self.suspect(self.wrong_members(snapshot));
        self.compare_committed(snapshot.id());
        self.compare_state(snapshot.index, snapshot.state);
    }

    /// §7: a snapshot includes the latest configuration as of its last index.
    pub(super) fn wrong_members(&self, snapshot: &Entry) -> Option<Suspicion> {
        let written = &self.node.disk.written;
        let stored = snapshot
            .members
            .as_ref()
            .filter(|_| written.log.holds(snapshot.id()))?;
        let change = written
            .changes
            .iter()
            .rfind(|change| change.index <= snapshot.index)?;
        // The event `members` may tell of changes that the entries do not show.
        let is_exact = !self.node.traced.has(MembersEvent)
            && (change.index > 0 || self.node.traced.has(Complete));
        let logged = change
            .members
            .as_ref()
            .filter(|logged| is_exact && !logged.voters.is_empty())?;
        stored.voter_sets().ne(logged.voter_sets()).then(|| {
            Suspicion::of(
                Rule::SnapshotMembers,
                "has a snapshot with other voters than its log has at that index",
            )
            .needing(&[Boot, Entries])
            .citing([&change.written])
            .but(format!(
                "it has the voters {} in place of {}",
                self.names.voters(stored),
                self.names.voters(logged)
            ))
        })
    }

    /// §7: no entries are missing between a snapshot and the log, and a log that conflicts with it goes.
    pub(super) fn log_beside_snapshot(&self, recovered: &Write) -> Option<Suspicion> {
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

    /// §7: a node takes a snapshot of what it has applied, or receives one from a leader.
    pub(super) fn check_snapshot(&mut self, snapshot: EntryId) {
        let process = &self.node.process;
        let Some(own) = self.node.disk.written.log.get(snapshot.index) else {
            return;
        };
        let suspect = |deed: String| Suspicion::of(Rule::SnapshotCommitted, deed);
        if snapshot.index <= process.commit.value && own != snapshot {
            return self.suspect(Some(
                suspect(format!("gave a snapshot the wrong term: it ends at {own}"))
                    .citing(&process.commit.event),
            ));
        }
        let was_offered = process.leaders.values().any(|heard| {
            heard
                .snapshot
                .is_some_and(|offered| offered.index >= snapshot.index)
        });
        if was_offered {
            return;
        }
        // Only followers receive snapshots, so a leader's snapshot is its own.
        let unless_received: &[_] = match process.leading() {
            Some(_) => &[Boot, Entries],
            None => &[Boot, Entries, ReceiveAppend, ReceiveSnapshot],
        };
        if snapshot.index > process.commit.value {
            return self.suspect(Some(
                suspect("took a snapshot of entries that were not committed".into())
                    .needing(unless_received)
                    .also_needing(Commit)
                    .citing(&process.commit.event),
            ));
        }
        if let Some(applied) = &process.applied {
            let early = suspect(format!(
                "took a snapshot up to index {} of a state that had reached index {}",
                snapshot.index, applied.value
            ))
            .needing(unless_received)
            .also_needing(Apply)
            .citing(&applied.event);
            self.suspect_unless_no_ops(applied.value + 1, snapshot.index, early);
        }
    }

    /// Thesis §5.1: the log is discarded once the snapshot is complete.
    pub(super) fn premature_compaction(&self, write: &Write) -> Option<Suspicion> {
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
