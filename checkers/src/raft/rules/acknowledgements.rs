//! What a follower may acknowledge (Raft §5.3 and figure 2).

use super::{Precondition, Step, Suspicion};
use crate::raft::event::{Action, Message, MessageType, Write};
use crate::raft::node::Heard;
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{
    self, Boot, Commit, Complete, Entries, ReceiveAppend, ReceiveSnapshot,
};

impl Step<'_> {
    pub(super) fn acknowledge(&mut self, reply: &Message) {
        if reply.matched > 0 {
            self.acknowledge_entries(reply);
        }
        self.suspect(self.false_confirmation(reply));
    }

    fn acknowledge_entries(&mut self, reply: &Message) {
        self.suspect(self.stale_request_acknowledged(reply));
        self.suspect(self.unsynced_term(Rule::DurableVote, reply.term, "acknowledged entries"));
        self.suspect(self.unrequested_ack(reply));
        let (process, written) = (&self.node.process, &self.node.disk.written);
        let heard = process.leaders.get(&reply.term);
        // What a leader's snapshot covers is committed, so no quorum rests on this reply.
        let offered = heard
            .or(self.newest_leader())
            .and_then(|heard| heard.snapshot);
        if offered.is_some_and(|snapshot| snapshot.index >= reply.matched) {
            return;
        }
        let own = written.log.get(reply.matched);
        let requested = heard.and_then(|heard| heard.log.get(reply.matched));
        let is_uncommitted = reply.matched > process.commit.value;
        if let Some(entry) = requested.filter(|_| {
            is_uncommitted
                && process.term.value > reply.term
                && !process.has_heard_since(reply.term + 1)
        }) {
            self.suspect(self.entry_behind_vote(
                entry,
                reply.term,
                "acknowledged entries to the leader",
            ));
        }
        if self.has_log_of(reply.term) {
            self.suspect(self.unmatched_ack(reply));
        } else if own.is_none() || own != requested {
            return;
        }
        self.suspect(self.unsynced_ack(reply.matched));
        if own.is_some() && is_uncommitted {
            self.node.acknowledged.raise(reply.matched, self.event);
        }
    }

    /// Whether no later leader can have replaced entries while a reply of this term waited.
    fn has_log_of(&self, term: u64) -> bool {
        let (process, traced) = (&self.node.process, self.node.traced);
        let shows_leaders = traced.has(ReceiveAppend)
            && (self.node.disk.written.snapshot == 0 || traced.has(ReceiveSnapshot));
        !process.has_left(term) || shows_leaders && !process.has_heard_since(term + 1)
    }

    fn stale_request_acknowledged(&self, reply: &Message) -> Option<Suspicion> {
        let process = &self.node.process;
        let Action::Receive(stale) = &process.stale_request.as_ref()?.action else {
            return None;
        };
        let is_from_leader = process
            .leaders
            .get(&reply.term)
            .is_some_and(|heard| heard.leader == reply.peer);
        let last = stale.named_entries().last()?;
        let suspicion = self.stale_request_accepted(|_| {
            !is_from_leader && stale.peer == reply.peer && last.index == reply.matched
        })?;
        // Otherwise it may answer a timely request of the other kind.
        Some(match stale.kind {
            MessageType::Snapshot => suspicion.also_needing(ReceiveAppend),
            _ if self.node.traced.has(ReceiveSnapshot) => suspicion,
            _ => suspicion
                .also_needing(Traced::Write)
                .provided(Precondition::ShowsSnapshots),
        })
    }

    /// A complete trace shows all that a leader has sent, and what the log was in that leader's term.
    fn unrequested_ack(&self, reply: &Message) -> Option<Suspicion> {
        let process = self
            .node
            .traced
            .has(Complete)
            .then_some(&self.node.process)?;
        let heard = process.leaders.get(&reply.term);
        let matched = heard.map_or(Some(0), |heard| heard.matched_at_end)?;
        (reply.matched > matched).then(|| {
            Suspicion::of(
                Rule::ConsistencyCheck,
                "acknowledged entries that it had not compared with the leader's",
            )
            .citing(heard.and_then(|heard| heard.request.as_ref()))
            .but(format!(
                "no request of that term confirms index {}",
                reply.matched
            ))
        })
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
