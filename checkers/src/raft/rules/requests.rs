//! What a leader may send (Raft §5.3).

use super::{Step, Suspicion};
use crate::raft::event::{Entry, EntryId, Message};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{Boot, Complete, Entries, ReceiveVoteReply, Role, Snapshot};

impl Step<'_> {
    pub(super) fn send_entries(&mut self, request: &Message) {
        let process = &self.node.process;
        let Some(leadership) = process.leaderships.get(&request.term) else {
            let deed = format!(
                "acted as the leader of term {}, which it had not won",
                request.term
            );
            return self.suspect(Some(
                Suspicion::of(Rule::OnlyLeaderAppends, deed)
                    .needing(&[Boot, Role])
                    .citing(&process.role_term.event),
            ));
        };
        if leadership.counts_own_vote {
            let unsynced = self.unsynced_vote(request.term, &self.event.node);
            self.suspect(unsynced.map(|suspicion| {
                suspicion
                    .citing(&leadership.elected.event)
                    .also_needing(ReceiveVoteReply)
            }));
        }
        self.suspect(self.foreign_entry_sent(request));
        self.suspect(self.unmatched_commit_sent(request));
        self.suspect(self.unwritten_entry_sent(request));
        for entry in &request.entries {
            self.compare_published(entry.id(), entry.hash);
        }
        if let Some(snapshot) = &request.snapshot {
            if snapshot.index > self.node.disk.written.snapshot && self.node.traced.has(Snapshot) {
                self.check_snapshot(snapshot.id());
            }
            self.compare_snapshot(snapshot);
        }
        // What its snapshot covers is committed, so the other nodes must agree with it, in later lines too.
        let covered =
            self.node.disk.written.snapshot * u64::from(!self.node.process.has_left(request.term));
        for entry in request
            .entries
            .iter()
            .take_while(|entry| entry.index < covered)
        {
            self.compare_committed(entry.id());
        }
        self.note_request(request);
        if let Some((leadership, last)) = self
            .node
            .process
            .leaderships
            .get_mut(&request.term)
            .zip(request.entries.last())
        {
            leadership.log.learn(last.id());
            leadership.sent.raise(
                last.index.min(self.node.disk.written.log.last().index),
                self.event,
            );
        }
    }

    /// A complete trace shows an entry as soon as it is in memory, and so before any request with it.
    fn unwritten_entry_sent(&self, request: &Message) -> Option<Suspicion> {
        let log = &self
            .node
            .process
            .leaderships
            .get(&request.term)
            .filter(|_| self.node.traced.has(Complete))?
            .log;
        let unwritten = request.named_entries().find(|entry| log.lacks(*entry))?;
        Some(
            Suspicion::of(
                Rule::OnlyLeaderAppends,
                "named an entry that is not in its log",
            )
            .citing(&self.node.process.last_log_write)
            .but(format!(
                "it never had {unwritten} as the leader of that term"
            )),
        )
    }

    /// A request is a piece of the leader's log. It may be sent before the leader writes it (thesis §10.2.1).
    fn foreign_entry_sent(&self, request: &Message) -> Option<Suspicion> {
        let (written, process) = (&self.node.disk.written, &self.node.process);
        let is_covered = |entry: &EntryId| entry.index < written.snapshot;
        let mut covered = request.entries.iter().map(Entry::id).take_while(is_covered);
        if process.has_left(request.term) {
            let is_too_new = request.entries.last()?.term > request.term;
            return is_too_new.then(|| {
                Suspicion::of(
                    Rule::OnlyLeaderAppends,
                    format!(
                        "sent entries of a later leader as the leader of term {}",
                        request.term
                    ),
                )
                .needing(&[])
                .citing(&process.role_term.event)
            });
        }
        if let Some((entry, committed)) =
            covered.find_map(|entry| Some((entry, self.agreement.committed_rival(entry)?)))
        {
            let deed = format!("sent {entry}, which a snapshot had replaced");
            return Some(
                Suspicion::of(Rule::LogFollowsSnapshot, deed)
                    .citing(committed.1)
                    .but(format!("{} is committed", committed.0)),
            );
        }
        let own = request
            .named_entries()
            .find_map(|entry| written.log.get(entry.index).filter(|own| *own != entry))?;
        Some(
            Suspicion::of(
                Rule::OnlyLeaderAppends,
                "named an entry that is not in its log",
            )
            .needing(&[Boot, Entries])
            .citing(&process.last_log_write)
            .but(format!("its log has {own}")),
        )
    }
}
