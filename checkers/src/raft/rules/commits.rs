//! When an entry may be committed (Raft §5.3 and §5.4.2).
//!
//! The checker keeps the highest index that a node has had reason to commit. So `commit` may be
//! traced late, even after a change of role or members.

use super::{Step, Suspicion};
use crate::raft::event::{Action, EntryId, Id, Message, MessageType};
use crate::raft::node::{Heard, Leadership};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{Boot, Complete, Count, Entries, ReceiveAck, Synced};

const UNACKNOWLEDGED: &str = "committed an entry that no quorum had acknowledged";

impl Step<'_> {
    pub(super) fn hear_follower(&mut self, reply: &Message) {
        self.note_confirmation(reply);
        let Some(leadership) = self.node.process.leaderships.get_mut(&reply.term) else {
            return;
        };
        let follower = leadership.followers.entry(reply.peer.clone()).or_default();
        follower.has_replied = true;
        follower.matched.raise(reply.matched, self.event);
        if reply.matched > self.node.committable {
            self.count_replicas();
        }
    }

    /// A leader counts itself only as far as it has synced (thesis §10.2.1).
    fn stored_by(&self, leadership: &Leadership, voter: &Id) -> u64 {
        let disk = &self.node.disk;
        match self.is_self(voter) {
            true if self.node.traced.has(Synced) => disk.synced.log.last().index,
            true => disk.written.log.last().index,
            false => leadership
                .followers
                .get(voter)
                .map_or(0, |follower| follower.matched.value),
        }
    }

    pub(super) fn count_replicas(&mut self) {
        self.count_confirmations();
        let (process, log) = (&self.node.process, &self.node.disk.written.log);
        let Some((&term, leadership)) = process.leaderships.last_key_value() else {
            return;
        };
        // Its commits may be traced after its successor's term, but not after its successor's entries.
        if log.last().term > term {
            return;
        }
        let stored = |voter: &Id| self.stored_by(leadership, voter).min(log.last().index);
        let Some((members, _)) = self.members() else {
            self.node.committable = self.node.committable.max(log.last().index);
            return;
        };
        let by_old_members = self
            .previous_members()
            .map_or(0, |(old, until)| old.reached_by_quorum(stored).min(until));
        let replicated = members.reached_by_quorum(stored).max(by_old_members);
        let committable = match log.get(replicated).is_some_and(|entry| entry.term == term) {
            true => replicated,
            // §5.4.2 allows an older entry that is on every server.
            false => members
                .voter_sets()
                .flatten()
                .map(stored)
                .min()
                .unwrap_or(0),
        };
        self.node.committable = self.node.committable.max(committable);
        self.node
            .process
            .leaderships
            .entry(term)
            .and_modify(|leadership| leadership.replicated = leadership.replicated.max(replicated));
    }

    /// A commit index without an entry to compare is the sender's responsibility.
    pub(super) fn trust_commit(&mut self, message: &Message) {
        let trusted = match (message.kind, message.anchor) {
            (MessageType::Append, Some(_)) => 0,
            (MessageType::Snapshot, Some(last)) => last.index,
            _ => message.commit,
        };
        self.node.committable = self.node.committable.max(trusted);
        if trusted.max(message.commit) > 0 {
            self.node.process.informed_in = self.node.process.informed_in.max(message.term);
        }
    }

    /// A node passes on only a commit index that it could have taken itself.
    pub(super) fn unfounded_commit_sent(&self, message: &Message) -> Option<Suspicion> {
        let claimed = message.commit.max(
            message
                .snapshot
                .as_ref()
                .map_or(0, |snapshot| snapshot.index),
        );
        let last = self.node.disk.written.log.last().index;
        let index = claimed.min(last);
        // Other traces may show the write of an entry after the message that commits it.
        let is_beyond_log = self.node.traced.has(Complete)
            && message.commit > last
            && !self.may_commit(message.commit);
        let suspicion = match self.node.process.leaderships.get(&message.term) {
            Some(leadership) if is_beyond_log => Some(
                Suspicion::of(Rule::CommitQuorum, UNACKNOWLEDGED)
                    .citing(&leadership.elected.event)
                    .but(format!("its own log ends at index {last}")),
            ),
            _ if self.may_commit(index) => None,
            Some(leadership) => self.commit_without_quorum(leadership, message.term, index),
            None => self.commit_without_word(index),
        }?;
        Some(Suspicion {
            deed: format!(
                "{}, by what it told {}",
                suspicion.deed,
                self.names.of(&message.peer)
            ),
            ..suspicion
        })
    }

    fn may_commit(&self, index: u64) -> bool {
        let is_told = |(term, heard): (&u64, &Heard)| {
            heard.commit.value >= index && self.matches_leader(*term, heard, index)
        };
        let bootstrapped = self.node.bootstrapped;
        index <= self.node.committable.max(self.node.process.stale_commit)
            || self.node.process.leaders.iter().rev().any(is_told)
            || index <= bootstrapped.index && self.node.disk.written.log.holds(bootstrapped)
    }

    /// Returns true if a commit may have reached the disk without being traced. The entries may have
    /// too, so it is enough that a leader has named the index, or that the followers had it.
    pub(super) fn could_have_committed(&self, index: u64) -> bool {
        let process = &self.node.process;
        let is_acknowledged = |leadership: &Leadership| {
            let has =
                |voter: &Id| self.is_self(voter) || self.stored_by(leadership, voter) >= index;
            self.members()
                .is_none_or(|(members, _)| members.is_quorum(has))
                || self
                    .previous_members()
                    .is_some_and(|(old, _)| old.is_quorum(has))
        };
        self.may_commit(index)
            || process
                .leaders
                .values()
                .any(|heard| heard.commit.value >= index)
            || process.leaderships.values().any(is_acknowledged)
    }

    /// So a heartbeat without `previous` may commit only what its receiver has acknowledged.
    pub(super) fn unmatched_commit_sent(&self, request: &Message) -> Option<Suspicion> {
        let leadership = self
            .node
            .process
            .leaderships
            .get(&request.term)
            .filter(|_| request.anchor.is_none())?;
        let matched = leadership
            .followers
            .get(&request.peer)
            .map(|follower| follower.matched.clone())
            .unwrap_or_default();
        (request.commit > matched.value).then(|| {
            let follower = self.names.of(&request.peer);
            Suspicion::of(
                Rule::FollowerCommit,
                format!("told {follower} to commit entries that were not known to match"),
            )
            .needing(&[Boot, ReceiveAck])
            .citing(&leadership.elected.event)
            .citing(&matched.event)
            .but(format!(
                "{follower} has not acknowledged that index, and gets no entry to compare"
            ))
        })
    }

    pub(super) fn commit(&mut self, index: u64) {
        let process = &self.node.process;
        let before = process.commit.value;
        if index <= before {
            // Other traces may repeat an index that a snapshot has overtaken.
            let is_lowered = index < before && self.node.traced.has(Complete);
            return self.suspect(is_lowered.then(|| {
                Suspicion::of(
                    Rule::FollowerCommit,
                    format!("lowered its commit index from {before} to {index}"),
                )
                .citing(&process.commit.event)
            }));
        }
        let leads = process.leading().is_some();
        if !self.may_commit(index) {
            self.suspect(match process.leading() {
                Some(leadership) => {
                    self.commit_without_quorum(leadership, process.term.value, index)
                }
                None => self.commit_without_word(index),
            });
        }
        if leads {
            self.require_members(&[Rule::CommitQuorum, Rule::CommitOwnTerm]);
        }
        let last = self.node.disk.written.log.last().index;
        if index > last {
            let deed = format!(
                "commits index {index}, but its traced log ends at index {last} (hint: trace `write` when the log changes in memory, before `commit`)"
            );
            self.suspect(Some(
                self.untraced_or(
                    Rule::FollowerCommit,
                    "committed an index beyond its log",
                    deed,
                )
                .also_needing(Entries),
            ));
        } else if self.knows_log() {
            self.compare_commit(before + 1, index);
        }
        self.node.process.commit.raise(index, self.event);

        self.node.committable = self.node.committable.max(index);
    }

    /// Without the leader's log, only the acknowledgements can be counted.
    pub(super) fn commit_by_count(&mut self, index: u64, term: Option<u64>) {
        self.require_members(&[Rule::CommitQuorum]);
        self.suspect(self.unacknowledged_count(index));
        if let Some(term) = term {
            self.compare_committed(EntryId { term, index });
        }
    }

    fn unacknowledged_count(&self, index: u64) -> Option<Suspicion> {
        let (leadership, (members, _)) = self.node.process.leading().zip(self.members())?;
        let acknowledged = members.reached_by_quorum(|voter| match self.is_self(voter) {
            true => index,
            false => self.stored_by(leadership, voter),
        });
        (acknowledged < index).then(|| {
            let acks = leadership
                .followers
                .values()
                .flat_map(|follower| &follower.matched.event);
            Suspicion::of(Rule::CommitQuorum, UNACKNOWLEDGED)
                .needing(&[Boot, Count])
                .citing(acks.chain(&leadership.elected.event))
                .but(format!(
                    "a majority of {} has acknowledged only index {acknowledged}",
                    self.names.voters(members)
                ))
        })
    }

    /// §5.3: an entry is committed once it is on a majority. §5.4.2: only entries of the leader's
    /// own term are committed by counting.
    fn commit_without_quorum(
        &self,
        leadership: &Leadership,
        term: u64,
        index: u64,
    ) -> Option<Suspicion> {
        let (members, _) = self.members()?;
        let entry = self.node.disk.written.log.get(index)?;
        let acks = || {
            leadership
                .followers
                .values()
                .map(|follower| &follower.matched)
        };
        let suspicion = if leadership.replicated >= index {
            Suspicion::of(
                Rule::CommitOwnTerm,
                "committed an entry of an earlier term by counting replicas",
            )
            .citing(
                acks()
                    .filter(|ack| ack.value >= index)
                    .flat_map(|ack| &ack.event),
            )
            .but(format!(
                "that entry has term {}, and no entry of term {term} is on a majority",
                entry.term
            ))
        } else if members
            .is_quorum(|voter| self.is_self(voter) || self.stored_by(leadership, voter) >= index)
        {
            Suspicion::of(
                Rule::CommitQuorum,
                "counted itself for a commit before it had synced the entry",
            )
            .citing(acks().flat_map(|ack| &ack.event))
            .citing(self.node.disk.waiting(|write| write.changes_log()))
            .but("its own write is not synced")
        } else {
            Suspicion::of(Rule::CommitQuorum, UNACKNOWLEDGED)
                .citing(acks().flat_map(|ack| &ack.event))
                .but(format!(
                    "a majority of {} has acknowledged only index {}",
                    self.names.voters(members),
                    leadership.replicated
                ))
        };
        Some(self.resting_on_members(
            suspicion.citing(&leadership.elected.event),
            leadership.repliers(),
        ))
    }

    fn mismatch_with_last_request(&self, heard: &Heard, index: u64) -> Option<(EntryId, EntryId)> {
        let Action::Receive(request) = &heard.request.as_ref()?.action else {
            return None;
        };
        self.mismatch(
            heard,
            request
                .named_entries()
                .last()?
                .index
                .min(index)
                .max(request.anchor?.index),
        )
    }

    /// Figure 2: a follower commits up to the leader's commit index, and no further than the last new entry.
    fn commit_without_word(&self, index: u64) -> Option<Suspicion> {
        let (process, nothing) = (&self.node.process, Heard::default());
        let heard = self.newest_leader().unwrap_or(&nothing);
        let own = self.node.disk.written.log.get(index);
        let suspicion = if heard.commit.value < index {
            Suspicion::of(
                Rule::FollowerCommit,
                "committed entries that no leader had told it to",
            )
            .citing(&process.role_term.event)
            .citing(&heard.commit.event)
        } else if let Some((own, theirs)) = self.mismatch_with_last_request(heard, index) {
            Suspicion::of(
                Rule::ConsistencyCheck,
                "committed by a request that contradicts its log",
            )
            .needing(&[Boot, Entries])
            .citing(&process.last_log_write)
            .citing(&heard.request)
            .but(format!(
                "it has {own}, where the leader has term {}",
                theirs.term
            ))
        } else if own.is_none() && heard.log.last().index >= index {
            // It has received the entry, and may only trace its write late.
            return None;
        } else {
            Suspicion::of(
                Rule::FollowerCommit,
                "committed entries that were not known to match the leader's",
            )
            .citing(&process.last_log_write)
            .citing(&heard.request)
            .but(own.map_or("its log is shorter".to_owned(), |own| {
                format!("no request of this leader confirms {own}")
            }))
        };
        // It may be a late word on what it committed as a leader.
        Some(if process.leaderships.is_empty() {
            suspicion
        } else {
            suspicion.also_needing(ReceiveAck)
        })
    }
}
