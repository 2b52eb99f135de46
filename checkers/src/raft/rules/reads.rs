//! Answers to clients (Raft §8, thesis §6.4).

use std::cmp::max_by_key;

use super::{Step, Suspicion};
use crate::raft::event::Id;
use crate::raft::node::{Mark, WaitingRead};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{Entries, ReceiveAck, SharedClock};

/// How many reads may wait. A read that is refused is never served, so the oldest are forgotten.
const READS_MAX: usize = 65_536;
/// For how many different times the acknowledged index is remembered.
const ANSWERS_MAX: usize = 4096;

impl Step<'_> {
    pub(super) fn serve_write(&mut self, index: u64) {
        self.node.served.raise(index, self.event);
        self.suspect(self.uncommitted(
            Rule::AnswerCommitted,
            index,
            "acknowledged a write before it was committed",
        ));
        let Some(time_ns) = self
            .event
            .latest_ns
            .filter(|_| self.node.traced.has(SharedClock))
        else {
            return;
        };
        let answers = &mut self.agreement.answers;
        match answers.back_mut() {
            Some((last_ns, last)) if *last_ns >= time_ns || last.value >= index => {
                last.raise(index, self.event)
            }
            _ => answers.push_back((time_ns, Mark::new(index, self.event))),
        }
        if answers.len() > ANSWERS_MAX {
            answers.pop_front();
        }
    }

    pub(super) fn begin_read(&mut self, id: &Id, uses_read_index: bool) {
        let (answers, process) = (&self.agreement.answers, &mut self.node.process);
        let earlier =
            answers.partition_point(|(time_ns, _)| Some(*time_ns) < self.event.earliest_ns);
        let read = WaitingRead {
            event: self.event.clone(),
            acknowledged: earlier
                .checked_sub(1)
                .map(|last| answers[last].1.clone())
                .unwrap_or_default(),
            at_leader: process.leading().filter(|_| uses_read_index).map(|_| {
                (
                    process.term.value,
                    max_by_key(&self.node.served, &process.commit, |mark| mark.value).clone(),
                )
            }),
        };
        if process.reads.len() >= READS_MAX {
            process.reads.retain(|_, read| {
                read.event.place.line + READS_MAX as u64 / 2 > self.event.place.line
            });
        }
        process.reads.insert(id.clone(), read);
    }

    pub(super) fn serve_read(&mut self, id: &Id, index: u64) {
        self.node.served.raise(index, self.event);
        let Some(read) = self.node.process.reads.remove(id) else {
            return;
        };
        self.suspect(
            self.skipped_step(&read, index)
                .map(|suspicion| suspicion.citing([&read.event])),
        );
        self.suspect((index < read.acknowledged.value).then(|| {
            Suspicion::of(
                Rule::FreshRead,
                "served a read from a state older than an acknowledged write",
            )
            .needing(&[SharedClock])
            .citing(&self.node.process.role_term.event)
            .citing(&read.acknowledged.event)
            .citing([&read.event])
        }));
    }

    /// Thesis §6.4: the leader commits in its term, notes its commit index, hears from a majority,
    /// and applies up to that index.
    fn skipped_step(&self, read: &WaitingRead, index: u64) -> Option<Suspicion> {
        let ((term, commit), process) = (read.at_leader.as_ref()?, &self.node.process);
        let leadership = process.leading().filter(|_| process.term.value == *term)?;
        let suspect =
            |before: &str| Suspicion::of(Rule::ReadIndex, format!("served a read before {before}"));
        if index < commit.value {
            return Some(suspect("it had applied what was committed").citing(&commit.event));
        }
        if index < leadership.elected.value {
            let flaw = format!(
                "an earlier leader may have committed up to index {}",
                leadership.elected.value
            );
            return Some(
                suspect("it had committed an entry of its term")
                    .also_needing(Entries)
                    .citing(&leadership.elected.event)
                    .but(flaw),
            );
        }
        // After a change, the old members may have confirmed it.
        let (members, _) = self
            .members()
            .filter(|(_, told)| told.place.line < read.event.place.line)?;
        let has_replied = |voter: &Id| {
            leadership
                .followers
                .get(voter)
                .is_some_and(|follower| follower.replied > read.event.place.line)
        };
        (!members.is_quorum(|voter| self.is_self(voter) || has_replied(voter))).then(|| {
            let flaw = format!(
                "no majority of {} has replied since the read arrived",
                self.names.voters(members)
            );
            self.resting_on_members(
                suspect("a quorum had confirmed that it leads")
                    .also_needing(ReceiveAck)
                    .but(flaw),
                leadership.followers.keys(),
            )
        })
    }
}
