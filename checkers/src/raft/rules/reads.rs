//! Answers to clients (Raft §8, thesis §6.4).

use super::{Step, Suspicion};
use crate::raft::event::{ContentHash, EntryId, Evidence, Id, Message};
use crate::raft::members::Members;
use crate::raft::node::{Leadership, Mark, WaitingRead};
use crate::raft::rule::Rule;
use crate::raft::staircase::Staircase;
use crate::raft::traced::Traced::{
    self, Boot, Commit, Complete, Entries, ReceiveAck, ReceiveAppend, Role, SharedClock,
};

/// How many reads may wait. A read that is refused is never served, so the oldest are forgotten.
const READS_MAX: usize = 65_536;

/// The answers of all nodes, by time and index.
#[derive(Debug, Default)]
pub(super) struct Answers {
    writes: Staircase<Evidence>,
    /// Both numbers are inverted, since a read is the staler the later it is and the lower its index.
    reads: Staircase<ServedRead>,
}

#[derive(Debug)]
struct ServedRead {
    role: Option<Evidence>,
    arrived: Evidence,
    served: Evidence,
}

impl ServedRead {
    fn missing(&self, write: &Evidence) -> Suspicion {
        Suspicion::of(
            Rule::FreshRead,
            "served a read from a state older than an acknowledged write",
        )
        .needing(&[])
        .citing(&self.role)
        .citing([write, &self.arrived])
    }
}

impl Step<'_> {
    pub(super) fn serve_write(&mut self, index: u64, term: Option<u64>, hash: Option<ContentHash>) {
        self.node.served.raise(index, self.event);
        self.suspect(self.uncommitted(
            Rule::AnswerCommitted,
            index,
            "acknowledged a write before it was committed",
        ));
        if let Some(entry) = term.map(|term| EntryId { term, index }) {
            match self.overwritten_answer(entry) {
                None => self.compare_committed(entry),
                suspicion => self.suspect(suspicion),
            }
            self.compare_published(entry, hash);
        }
        let Some(time_ns) = self.shared_time(self.event.latest_ns) else {
            return;
        };
        let answers = &mut self.agreement.answers;
        answers.writes.insert(time_ns, index, || self.event.clone());
        let stale = self
            .node
            .recall(Rule::FreshRead, answers.reads.find(!time_ns, !index))
            .flatten();
        self.suspicions
            .extend(stale.map(|read| read.missing(self.event).blaming(&read.served)));
    }

    fn shared_time(&mut self, time_ns: Option<u64>) -> Option<u64> {
        if self.settings.shared_clock && time_ns.is_none() {
            self.node.leave_unjudged(Rule::FreshRead, SharedClock);
        }
        time_ns.filter(|_| self.settings.shared_clock)
    }

    /// A later leader may have put another entry at the index that a client waits for.
    fn overwritten_answer(&self, proposed: EntryId) -> Option<Suspicion> {
        let (rival, committed) = self.agreement.committed_rival(proposed)?;
        Some(
            Suspicion::of(
                Rule::AnswerOwnEntry,
                "acknowledged a write whose entry had been overwritten",
            )
            .needing(&[])
            .citing(&self.node.process.role_term.event)
            .citing(committed)
            .but(format!(
                "the client's entry had term {}, and {rival} is committed",
                proposed.term
            )),
        )
    }

    pub(super) fn begin_read(&mut self, id: &Id, uses_read_index: bool) {
        let process = &mut self.node.process;
        let read = WaitingRead {
            event: self.event.clone(),
            moment: process.moment,
            term: uses_read_index.then_some(process.term.value),
            at_leader: process
                .leading()
                .map(|_| (process.commit.clone(), self.node.served.clone())),
        };
        if process.reads.len() >= READS_MAX {
            process
                .reads
                .retain(|_, read| read.moment + READS_MAX as u64 / 2 > process.moment);
        }
        process.reads.insert(id.clone(), read);
        if uses_read_index {
            process.last_read = process.moment;
            self.count_confirmations();
        }
    }

    pub(super) fn note_request(&mut self, request: &Message) {
        let process = &mut self.node.process;
        let Some(leadership) = process.leaderships.get_mut(&request.term) else {
            return;
        };
        if request.id.is_none() && leadership.confirmed >= process.last_read {
            return;
        }
        let follower = leadership
            .followers
            .entry(request.peer.clone())
            .or_default();
        follower.asked = process.moment;
        if let Some(id) = &request.id {
            follower.requests.note(id, process.moment);
        }
    }

    /// A reply shows only that the leader led when it sent the request. Without an `id`, that may
    /// be its newest request.
    pub(super) fn note_confirmation(&mut self, reply: &Message) {
        let (process, traced, snapshot) = (
            &mut self.node.process,
            self.node.traced,
            self.node.disk.written.snapshot,
        );
        let Some(leadership) = process
            .leaderships
            .get_mut(&reply.term)
            .filter(|leadership| leadership.confirmed < process.last_read)
        else {
            return;
        };
        let follower = leadership.followers.entry(reply.peer.clone()).or_default();
        let may_answer_snapshot = match reply.matched {
            0 => follower.matched.value < snapshot,
            matched => matched <= snapshot,
        };
        let asked = match &reply.id {
            _ if !traced.has(Traced::SendAppend)
                || may_answer_snapshot && !traced.has(Traced::SendSnapshot) =>
            {
                process.moment
            }
            _ if !traced.has(Traced::RequestId) => follower.asked,
            Some(id) => follower
                .requests
                .get(id)
                .map_or(follower.asked, |first| first.unwrap_or(0)),
            None => 0,
        };
        follower.confirmed = follower.confirmed.max(asked);
        self.count_confirmations();
    }

    /// Counts as soon as it can, because the members may change before the read is served.
    pub(super) fn count_confirmations(&mut self) {
        let process = &self.node.process;
        let Some((_, leadership)) = process
            .leaderships
            .last_key_value()
            .filter(|(_, last)| last.confirmed < process.last_read)
        else {
            return;
        };
        let by_voter = |voter: &Id| match self.is_self(voter) {
            true => process.moment,
            false => leadership
                .followers
                .get(voter)
                .map_or(0, |follower| follower.confirmed),
        };
        let confirmed = self.members().map_or(process.moment, |(members, _)| {
            self.unrivalled_until(members, &by_voter)
        });
        self.require_members(&[Rule::ReadIndex]);
        if let Some(leadership) = self.node.process.leaderships.values_mut().next_back() {
            leadership.confirmed = leadership.confirmed.max(confirmed);
        }
    }

    /// Returns the last moment at which no later leader can have been elected. That needs no quorum,
    /// only a node of every quorum, in each configuration that a rival may have.
    fn unrivalled_until(&self, members: &Members, confirmed: &impl Fn(&Id) -> u64) -> u64 {
        let by_quorum = members.reached_by_quorum(confirmed);
        let in_every_quorum = members.reached_in_every_quorum(confirmed);
        match self.previous_members() {
            Some((old, _)) => by_quorum
                .max(in_every_quorum.min(old.reached_in_every_quorum(confirmed)))
                .max(old.reached_by_quorum(confirmed) * u64::from(old.overlaps(members))),
            None if self.has_settled_members() => in_every_quorum,
            None => by_quorum,
        }
    }

    pub(super) fn serve_read(&mut self, id: &Id, index: u64) {
        self.node.served.raise(index, self.event);
        let Some(read) = self.node.process.reads.remove(id) else {
            self.node.leave_unjudged(Rule::ReadIndex, Traced::Read);
            return self.node.leave_unjudged(Rule::FreshRead, Traced::Read);
        };
        if let Some(term) = read.term {
            self.check_read_index(&read, term, index);
        }
        let Some(time_ns) = self.shared_time(read.event.earliest_ns) else {
            return;
        };
        let read = ServedRead {
            role: self.node.process.role_term.event.clone(),
            arrived: read.event,
            served: self.event.clone(),
        };
        let answers = &mut self.agreement.answers;
        let missed = self
            .node
            .recall(Rule::FreshRead, answers.writes.find(time_ns, index))
            .flatten();
        self.suspicions
            .extend(missed.map(|write| read.missing(write)));
        answers.reads.insert(!time_ns, !index, || read);
    }

    /// Thesis §6.4: the leader commits in its term, notes its commit index, hears from a majority,
    /// and applies up to that index.
    fn check_read_index(&mut self, read: &WaitingRead, term: u64, index: u64) {
        let suspect = |before: &str| {
            Suspicion::of(Rule::ReadIndex, format!("served a read before {before}"))
                .needing(&[Boot, Role])
                .citing([&read.event])
        };
        let unapplied =
            |reached: &Mark| suspect("it had applied what was committed").citing(&reached.event);
        if let Some((commit, served)) = &read.at_leader {
            self.suspect((index < served.value).then(|| unapplied(served)));
            if index < commit.value {
                self.suspect_unless_no_ops(index + 1, commit.value, unapplied(commit));
            }
        }
        let Some(unless_forwarded) = self.shows_no_forwarding(read, term) else {
            return;
        };
        let suspect = |before: &str| suspect(before).also_needing(unless_forwarded);
        let process = &self.node.process;
        let mut leaderships = process
            .leaderships
            .range(term..)
            .map(|(_, leadership)| leadership);
        let confirmed = leaderships
            .clone()
            .find(|leadership| leadership.confirmed >= read.moment);
        let Some(leadership) = confirmed.or(leaderships.next_back()) else {
            let suspicion = suspect("any leader had confirmed it").citing(&process.role_term.event);
            return self.suspect(Some(
                suspicion.but("it has neither led nor heard from a leader since the read arrived"),
            ));
        };
        let unconfirmed = confirmed
            .is_none()
            .then(|| self.unconfirmed(suspect("a quorum had confirmed that it leads"), leadership));
        let (inherited, is_committed) = (
            leadership.elected.value,
            self.node.committable >= leadership.elected.value,
        );
        if index < inherited {
            let suspect = |before: &str| {
                suspect(before)
                    .also_needing(Entries)
                    .citing(&leadership.elected.event)
            };
            let early = suspect("it had committed an entry of its term")
                .also_needing(Commit)
                .but(format!(
                    "an earlier leader may have committed up to index {inherited}"
                ));
            let unapplied = suspect("it had applied the entries of earlier terms");
            self.suspect((!is_committed).then_some(early));
            self.suspect_unless_no_ops(index + 1, inherited, unapplied);
        }
        self.suspect(unconfirmed);
    }

    /// A node that does not lead may get the index from the leader, by messages that it need not
    /// trace. Returns the kind of event whose absence rules that out.
    fn shows_no_forwarding(&self, read: &WaitingRead, term: u64) -> Option<Traced> {
        let process = &self.node.process;
        match read.at_leader.is_some() {
            true if process.leading().is_some() && process.term.value == term => Some(Role),
            _ if process.last_other > read.moment => None,
            true if !process.has_heard_since(term) => Some(ReceiveAppend),
            _ => self.node.traced.has(Complete).then_some(Complete),
        }
    }

    fn unconfirmed(&self, suspicion: Suspicion, leadership: &Leadership) -> Suspicion {
        let voters = self
            .members()
            .map_or("the voters".to_owned(), |(members, _)| {
                self.names.voters(members)
            });
        let flaw = format!(
            "no majority of {voters} has answered a request that was sent after the read arrived"
        );
        self.resting_on_members(
            suspicion.also_needing(ReceiveAck).but(flaw),
            leadership.repliers(),
        )
    }

    /// A reply with an `id` tells the leader that it still led when that request arrived.
    pub(super) fn false_confirmation(&self, reply: &Message) -> Option<Suspicion> {
        let (process, id) = (&self.node.process, reply.id.as_ref()?);
        let requests = process
            .leaders
            .get(&reply.term)
            .filter(|heard| heard.leader == reply.peer);
        let is_timely = requests.is_some_and(|heard| heard.requests.get(id) != Ok(None));
        // A refusal of an old request carries a later term than that request.
        let is_refusal = process
            .stale_requests
            .get(id)
            .map_or(true, |term| term.is_some_and(|term| term < reply.term));
        (!is_timely && !is_refusal && self.node.traced.has(Traced::ReceivedId)).then(|| {
            let leader = self.names.of(&reply.peer);
            Suspicion::of(
                Rule::ReadIndex,
                format!(
                    "confirmed {leader} as the leader of term {} without a timely request",
                    reply.term
                ),
            )
            .needing(&[Boot, Complete])
            .citing(&process.term.event)
            .but(format!(
                "no request with the id {} arrived while it was in that term",
                id.0
            ))
        })
    }
}
