//! Entries on their way from the leader's log to a follower's (Raft §5.3).

use super::{RECENT_TERMS_MAX, Step, Suspicion};
use crate::raft::event::{Action, Entry, EntryId, Message, MessageType, Write};
use crate::raft::node::{Heard, of_term};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{Boot, Commit, Entries, ReceiveAppend, ReceiveVoteReply, Role};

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
        if let Some((leadership, last)) = self
            .node
            .process
            .leaderships
            .get_mut(&request.term)
            .zip(request.entries.last())
        {
            leadership.sent.raise(
                last.index.min(self.node.disk.written.log.last().index),
                self.event,
            );
        }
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

    pub(super) fn hear_leader(&mut self, request: &Message) {
        let process = &mut self.node.process;
        if request.term < process.term.value {
            process.stale_request = Some(self.event.clone());
            return;
        }
        let heard = of_term(&mut process.leaders, request.term, RECENT_TERMS_MAX);
        heard.leader.clone_from(&request.peer);
        request
            .named_entries()
            .for_each(|entry| heard.log.learn(entry));
        heard.commit.raise(request.commit, self.event);
        if request.anchor.is_some() {
            heard.request = Some(self.event.clone());
        }
        if request.kind == MessageType::Snapshot {
            heard.snapshot = heard.snapshot.max(request.anchor);
        }
    }

    pub(super) fn check_log_write(&mut self, write: &Write) {
        let (written, process) = (&self.node.disk.written, &self.node.process);
        let replaces_log = write
            .snapshot
            .as_ref()
            .is_some_and(|snapshot| written.log.lacks(snapshot.id()));
        let removed = written.removed_by(write).filter(|_| !replaces_log);
        let mut added = write
            .entries
            .iter()
            .map(Entry::id)
            .filter(|entry| entry.index > written.snapshot && written.log.lacks(*entry));
        let first_added = added.clone().next();
        let is_deposed = write
            .entries
            .last()
            .is_some_and(|entry| entry.term > process.term.value)
            || process.has_left(process.term.value);
        let suspicions = [
            self.removal_by_leader(removed.or(first_added), removed.is_some())
                .filter(|_| !is_deposed),
            added.find_map(|entry| self.unauthorized(entry)),
            first_added
                .filter(|_| !replaces_log)
                .and_then(|entry| self.append_onto_mismatch(entry)),
            removed.and_then(|entry| self.needless_truncation(entry)),
            removed.and_then(|entry| self.removal_of_committed(entry)),
            self.hole(write),
        ];
        suspicions
            .into_iter()
            .for_each(|suspicion| self.suspect(suspicion));
    }

    fn hole(&self, write: &Write) -> Option<Suspicion> {
        let last = self
            .node
            .disk
            .written
            .log
            .last()
            .index
            .max(write.snapshot.as_ref().map_or(0, |snapshot| snapshot.index));
        let first = write
            .entries
            .first()
            .filter(|first| first.index > last + 1)?
            .index;
        Some(match &self.node.process.last_failure {
            Some(failure) => Suspicion::of(
                Rule::ConsistencyCheck,
                "left a hole in its log after a failed write",
            )
            .needing(&[Boot])
            .citing([failure])
            .but(format!("its log ends at index {last}")),
            None => Suspicion::contradiction(format!(
                "writes index {first}, but its traced log ends at index {last} (hint: trace every write and snapshot, and the entries in `boot`)"
            )),
        })
    }

    /// Figure 3: a leader never overwrites or deletes entries. After a failed write, that matters
    /// for those that it has sent.
    fn removal_by_leader(
        &self,
        first_changed: Option<EntryId>,
        is_in_log: bool,
    ) -> Option<Suspicion> {
        let (process, index) = (&self.node.process, first_changed?.index);
        let leadership = process.leading()?;
        let was_sent = index <= leadership.sent.value;
        (is_in_log || was_sent).then(|| {
            Suspicion::of(
                Rule::LeaderAppendOnly,
                format!("removed index {index} from its own log while it led"),
            )
            .citing(&leadership.elected.event)
            .citing(&process.last_log_write)
            .citing(leadership.sent.event.iter().filter(|_| was_sent))
            .citing(&process.last_failure)
        })
    }

    /// An entry is made by the leader of its term, and copied from a current leader.
    fn unauthorized(&self, entry: EntryId) -> Option<Suspicion> {
        let process = &self.node.process;
        let is_bootstrap = entry.term <= 1 && process.leaders.is_empty();
        if is_bootstrap
            || process.leaderships.contains_key(&entry.term)
            || process
                .leaders
                .values()
                .rev()
                .any(|heard| heard.log.holds(entry))
        {
            return None;
        }
        let from_old_leader = self.stale_request_accepted(|request| {
            request.entries.iter().any(|sent| sent.id() == entry)
        });
        Some(from_old_leader.unwrap_or_else(|| {
            Suspicion::of(
                Rule::OnlyLeaderAppends,
                "appended an entry that no leader had sent it",
            )
            .citing(&process.role_term.event)
            .citing(
                self.newest_leader()
                    .and_then(|heard| heard.request.as_ref()),
            )
            .but(format!(
                "it does not lead term {}, and has not received index {} of it",
                entry.term, entry.index
            ))
        }))
    }

    pub(super) fn newest_leader(&self) -> Option<&Heard> {
        self.node.process.leaders.values().next_back()
    }

    /// §5.1: a request with a stale term is rejected.
    fn stale_request_accepted(&self, is_answered: impl Fn(&Message) -> bool) -> Option<Suspicion> {
        let (term, event) = (
            &self.node.process.term,
            self.node.process.stale_request.as_ref()?,
        );
        let Action::Receive(request) = &event.action else {
            return None;
        };
        is_answered(request).then(|| {
            let deed = format!(
                "accepted entries from the leader of term {} when it was in term {}",
                request.term, term.value
            );
            Suspicion::of(Rule::RejectOldTerm, deed)
                .needing(&[Boot])
                .citing(&term.event)
                .citing([event])
        })
    }

    /// Returns the first entry of a leader up to `last` for which this log has another.
    pub(super) fn mismatch(&self, heard: &Heard, last: u64) -> Option<(EntryId, EntryId)> {
        let written = &self.node.disk.written;
        let mut theirs = heard
            .log
            .bounds(written.snapshot + 1, last.min(written.log.last().index));
        theirs.find_map(|theirs| {
            Some((
                written.log.get(theirs.index).filter(|own| *own != theirs)?,
                theirs,
            ))
        })
    }

    /// §5.3: a follower refuses entries unless it has the one before them.
    fn append_onto_mismatch(&self, first: EntryId) -> Option<Suspicion> {
        let heard = self
            .node
            .process
            .leaders
            .values()
            .rev()
            .find(|heard| heard.log.holds(first))?;
        let (own, theirs) = self
            .node
            .disk
            .written
            .log
            .get(first.index - 1)
            .zip(heard.log.get(first.index - 1))?;
        (own != theirs).then(|| {
            Suspicion::of(
                Rule::ConsistencyCheck,
                "appended entries after one that differs from the leader's",
            )
            .needing(&[Boot])
            .citing(&self.node.process.last_log_write)
            .citing(&heard.request)
            .but(format!(
                "it has {own}, where the leader has term {}",
                theirs.term
            ))
        })
    }

    /// §5.3: a follower removes entries only from a conflict on. An old request may arrive late.
    fn needless_truncation(&self, removed: EntryId) -> Option<Suspicion> {
        let (process, log) = (&self.node.process, &self.node.disk.written.log);
        let conflicts = |heard: &Heard| {
            heard.log.rival_of(removed).is_some()
                || self.mismatch(heard, removed.index).is_some()
                || heard.snapshot.is_some_and(|snapshot| log.lacks(snapshot))
        };
        (!process
            .leaders
            .range(log.last().term..)
            .any(|(_, heard)| conflicts(heard)))
        .then(|| {
            Suspicion::of(
                Rule::TruncateOnConflict,
                "removed entries that did not conflict with the leader's",
            )
            .citing(&process.last_log_write)
            .citing(
                self.newest_leader()
                    .and_then(|heard| heard.request.as_ref()),
            )
            .but(format!("no request contradicts {removed}"))
        })
    }

    fn removal_of_committed(&self, removed: EntryId) -> Option<Suspicion> {
        let commit = &self.node.process.commit;
        (removed.index <= commit.value).then(|| {
            Suspicion::of(
                Rule::KeepCommitted,
                format!("removed {removed}, which it had committed"),
            )
            .citing(&commit.event)
        })
    }

    pub(super) fn acknowledge(&mut self, reply: &Message) {
        let process = &self.node.process;
        if process
            .leaders
            .get(&reply.term)
            .is_none_or(|heard| heard.leader != reply.peer)
        {
            self.suspect(self.stale_request_accepted(|request| {
                request.peer == reply.peer
                    && request
                        .named_entries()
                        .last()
                        .is_some_and(|last| last.index == reply.matched)
            }));
        }
        self.suspect(self.unsynced_term(Rule::DurableVote, reply.term, "acknowledged entries"));
        // What a leader's snapshot covers is committed, so no quorum rests on this reply.
        let offered = self.newest_leader().and_then(|heard| heard.snapshot);
        if !self.node.process.has_left(reply.term)
            && offered.is_none_or(|snapshot| snapshot.index < reply.matched)
        {
            self.suspect(self.unmatched_ack(reply));
            self.suspect(self.unsynced_ack(reply.matched));
        }
    }

    /// Whether the log is known to equal that of the leader of `term` up to `index`.
    pub(super) fn matches_leader(&self, term: u64, heard: &Heard, index: u64) -> bool {
        let log = &self.node.disk.written.log;
        let last = log.last();
        index <= last.index
            && (last.term == term
                || heard
                    .log
                    .bounds(index, last.index)
                    .any(|entry| log.holds(entry)))
    }

    /// §5.3: success tells the leader that the logs are identical up to there.
    fn unmatched_ack(&self, reply: &Message) -> Option<Suspicion> {
        let process = &self.node.process;
        let heard = process.leaders.get(&reply.term)?;
        let suspect = |deed: &str| {
            Suspicion::of(Rule::ConsistencyCheck, deed)
                .citing(&process.last_log_write)
                .citing(&heard.request)
        };
        if let Some((own, theirs)) = self.mismatch(heard, reply.matched) {
            return Some(
                suspect("acknowledged entries that differ from the leader's").but(format!(
                    "it has {own}, where the leader has term {}",
                    theirs.term
                )),
            );
        }
        let own = self.node.disk.written.log.get(reply.matched)?;
        (reply.matched > process.commit.value
            && !self.matches_leader(reply.term, heard, reply.matched))
        .then(|| {
            suspect("acknowledged entries that it had not compared with the leader's")
                .needing(&[Boot, Entries, ReceiveAppend, Commit])
                .but(format!("no request of this leader confirms {own}"))
        })
    }

    /// Figure 2: the log is on stable storage before a node responds.
    fn unsynced_ack(&self, matched: u64) -> Option<Suspicion> {
        let (disk, process) = (&self.node.disk, &self.node.process);
        let suspect = |state: &str| {
            Suspicion::of(
                Rule::DurableAck,
                format!("acknowledged entries before they were {state}"),
            )
        };
        let last = disk.written.log.last().index;
        if matched > last {
            let suspicion = suspect("written")
                .needing(&[Boot, Entries])
                .citing(&process.last_log_write)
                .citing(&process.last_failure);
            return Some(suspicion.but(format!("its log ends at index {last}")));
        }
        // An entry that is committed is on a quorum without this node.
        (matched > process.commit.value && disk.synced.log.lacks(disk.written.log.get(matched)?))
            .then(|| {
                suspect("synced")
                    .citing(disk.waiting(Write::changes_log))
                    .but("that write is not synced")
            })
    }
}
