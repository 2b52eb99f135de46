//! Writes and restarts (thesis §3.8).

use std::sync::Arc;

use super::elections::fallen_term;
use super::{Step, Suspicion};
use crate::raft::disk::{Change, Disk, Stored};
use crate::raft::event::{Entry, Id, Write};
use crate::raft::log::TERMS_MAX;
use crate::raft::members::Members;
use crate::raft::node::{Mark, Node, Process, of_term};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{Boot, BootTerm, Complete, Entries, OmitsZeros, ReceiveAck};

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
        let unfounded = self
            .unfounded_commit_recovered(commit, state.snapshot)
            .filter(|_| was_followed && !is_fresh);
        let last_boot = self.node.process.boot.take();
        self.node.process = Process {
            is_followed: true,
            boot: Some(self.event.clone()),
            ..Process::default()
        };
        if !is_fresh {
            // The last start is cited, since a fault at any time after it may have damaged the data.
            let invented = self
                .invented_entry(recovered)
                .or_else(|| self.invented_commit(commit.max(state.snapshot)))
                .map(|suspicion| suspicion.citing(&last_boot));
            let loss = self
                .lost_ballot(recovered)
                .or_else(|| self.lost_entries(&state))
                .or_else(|| self.lost_acknowledgement(&state))
                .or(invented)
                .or_else(|| self.wrong_members(recovered.snapshot.as_ref()?))
                .filter(|_| was_followed);
            self.suspect(loss.or_else(|| self.forgotten_vote(recovered)));
        }
        let lost_with_term = self
            .lost_with_absent_term(recovered)
            .filter(|_| was_followed && !is_fresh);
        // A node that has lost its data is a new one. Its next mistakes would only repeat the finding.
        if is_fresh || !self.suspicions.is_empty() {
            *self.node = Node {
                traced: self.node.traced,
                unjudged: std::mem::take(&mut self.node.unjudged),
                process: std::mem::take(&mut self.node.process),
                ..Node::default()
            };
        }
        let is_sound = self.suspicions.is_empty();
        self.suspect(lost_with_term);
        self.suspect(
            unfounded
                .filter(|_| is_sound)
                .map(|it| it.citing(&last_boot)),
        );
        if !was_followed {
            self.node.acknowledged = Mark::default();
        }
        let promises = was_followed.then_some(std::mem::take(&mut self.node.disk.promises));
        let (term, commit) = (
            Mark::new(state.term, self.event),
            commit.max(state.snapshot),
        );
        self.node.disk = Disk::recovered(state, promises.unwrap_or_default());
        let process = &mut self.node.process;
        (process.term, process.last_log_write) = (term, Some(self.event.clone()));
        process.commit = Mark::new(commit, self.event);
        process.applied = self
            .node
            .traced
            .has(Complete)
            .then(|| Mark::new(0, self.event));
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
        self.note_written(recovered);
        self.compare_entries(&recovered.entries, u64::MAX);
        if let Some(snapshot) = &recovered.snapshot {
            self.compare_snapshot(snapshot);
        }
        if recovered.term.is_some() && self.knows_log() {
            self.compare_commit(1, commit);
        }
    }

    fn note_written(&mut self, write: &Write) {
        for of_one_term in write
            .entries
            .chunk_by(|entry, next| entry.term == next.term)
        {
            let (first, last) = (&of_one_term[0], &of_one_term[of_one_term.len() - 1]);
            let range = of_term(&mut self.node.ever_written, first.term, TERMS_MAX)
                .get_or_insert((first.index, last.index));
            *range = (range.0.min(first.index), range.1.max(last.index));
        }
    }

    /// A crash may undo any write that was not synced, but it makes no entries.
    fn invented_entry(&self, recovered: &Write) -> Option<Suspicion> {
        let (written, covered) = (
            &self.node.ever_written,
            recovered
                .snapshot
                .as_ref()
                .map_or(0, |snapshot| snapshot.index),
        );
        let was_written = |entry: &Entry| match written.get(&entry.term) {
            Some(Some((first, last))) => (first..=last).contains(&&entry.index),
            _ => written.len() >= TERMS_MAX,
        };
        let invented = recovered
            .entries
            .iter()
            .find(|entry| entry.index > covered && !was_written(entry))?;
        self.node.traced.has(Entries).then(|| {
            Suspicion::of(
                Rule::RecoverSynced,
                "recovered an entry that it had never written",
            )
            .needing(&[Boot])
            .but(format!("no write had {}", invented.id()))
        })
    }

    /// Only a complete trace shows each commit before it is stored.
    fn invented_commit(&self, commit: u64) -> Option<Suspicion> {
        (commit > self.node.committable && self.node.traced.has(Complete))
            .then(|| self.recovered_as_committed(commit))
    }

    /// In any other trace, the messages before a restart still show what may have been committed.
    fn unfounded_commit_recovered(&self, commit: u64, snapshot: u64) -> Option<Suspicion> {
        (commit > snapshot && !self.could_have_committed(commit)).then(|| {
            let suspicion = self
                .recovered_as_committed(commit)
                .needing(Rule::FollowerCommit.needs());
            match self.node.process.leaderships.is_empty() {
                true => suspicion,
                false => suspicion.also_needing(ReceiveAck),
            }
        })
    }

    fn recovered_as_committed(&self, commit: u64) -> Suspicion {
        Suspicion::of(
            Rule::RecoverSynced,
            format!("recovered index {commit} as committed, although it had never committed it"),
        )
        .but(format!(
            "it had reason to commit only up to index {}",
            self.node.committable
        ))
    }

    /// Thesis §3.8: term and vote survive a restart.
    fn lost_ballot(&self, recovered: &Write) -> Option<Suspicion> {
        let (term, vote, evidence) = self.node.disk.promises.ballot.as_ref()?;
        let is_newest = recovered.vote.is_some() && recovered.vote == self.node.disk.written.vote;
        let deed = match recovered.term? {
            older if older < *term => {
                format!("lost term {term} in a restart, although it had synced it")
            }
            same if same == *term && vote.is_some() && recovered.vote != *vote && !is_newest => {
                format!("lost its vote of term {term} in a restart, although it had synced it")
            }
            _ => return None,
        };
        Some(Suspicion::of(Rule::RecoverSynced, deed).citing(evidence))
    }

    /// `omitempty` leaves out the term of a node that has lost everything.
    fn lost_with_absent_term(&self, recovered: &Write) -> Option<Suspicion> {
        let nothing = Write {
            term: Some(0),
            ..Write::default()
        };
        let loss = self
            .lost_ballot(&nothing)
            .or_else(|| self.forgotten_vote(&nothing));
        let loss = loss.filter(|_| recovered.term.is_none())?;
        Some(loss.also_needing(BootTerm).also_needing(OmitsZeros))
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

    /// An acknowledgement vouches for the disk too, whether syncs are traced or not. A kill may have
    /// left the entries in the page cache, where the next start found them.
    fn lost_acknowledgement(&self, recovered: &Stored) -> Option<Suspicion> {
        let acknowledged = &self.node.acknowledged;
        let entry = self.node.disk.written.log.get(acknowledged.value)?;
        let is_owed =
            self.node.traced.has(Entries) && !self.settings.waive.contains(&Rule::DurableAck);
        (is_owed && entry.index > recovered.snapshot && recovered.log.lacks(entry)).then(|| {
            Suspicion::of(
                Rule::RecoverSynced,
                "lost entries in a restart, although it had acknowledged them",
            )
            .needing(&[Boot])
            .citing(&acknowledged.event)
            .but(format!("without {entry}"))
        })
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

    pub(super) fn write(&mut self, write: &Write) {
        self.write_term(write);
        self.note_members(write);
        let last = self.node.disk.written.log.last();
        if let Some(snapshot) = &write.snapshot {
            self.check_snapshot(snapshot.id());
            self.take_as_committed(snapshot);
        }
        self.suspect(self.premature_compaction(write));
        if write.changes_log() {
            self.check_log_write(write);
            self.check_changes(write);
            self.node.process.last_log_write = Some(self.event.clone());
        }
        if let Some(removed) = self.node.disk.write(write, self.event) {
            self.node.acknowledged.value = self.node.acknowledged.value.min(removed - 1);
        }
        if self.node.disk.written.log.last() < last {
            self.reconsider_requests();
        }
        self.note_written(write);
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
}
