//! Leader election: pre-vote, vote, stepping down (paper, section 5.2; dissertation, 6.2 and 9.6).

use std::collections::BTreeSet;
use std::sync::Arc;

use super::leases::Lease;
use super::reads::Reads;
use super::replication::Progress;
use super::types::{Body, Name, Payload};
use super::{Raft, Role};
use crate::bugs::Bug;

impl Raft {
    /// Handles a timeout after a silent leader or a failed election.
    pub(super) fn election_timeout(&mut self) {
        let due_ms = self.election_due_ms;
        self.reset_election_timer();
        self.leader = None;
        if !self.may_stand() {
            self.role = Role::Follower;
            return self.trace_role();
        }
        // `FixedElectionTimeout` needs split votes. Nodes therefore skip the pre-vote, and count
        // the next timeout from the previous deadline even if they noticed it late.
        if self.has_fixed_timeout() {
            self.become_candidate();
            let next_ms = due_ms + self.config.election_ms;
            self.election_due_ms = match next_ms > self.now_ms {
                true => next_ms,
                false => self.election_due_ms,
            };
            return;
        }
        self.role = Role::PreCandidate;
        self.trace_role();
        self.votes_repeated = 0;
        self.votes = BTreeSet::from([Arc::clone(&self.config.name)]);
        let body = Body::PreVote {
            proposed: self.term() + 1,
            last: self.log.last(),
        };
        self.broadcast(&body);
        self.count_votes();
    }

    fn become_candidate(&mut self) {
        self.reset_election_timer();
        self.role = Role::Candidate;
        self.hard_state.term += 1;
        self.trace_role();
        self.hard_state.vote = None;
        self.hard_state_changed = true;
        self.record_vote(Arc::clone(&self.config.name));
        self.votes_repeated = 0;
        self.votes = BTreeSet::from([Arc::clone(&self.config.name)]);
        self.note(format!("stands for election in term {}", self.term()));
        // `FixedElectionTimeout` delays vote requests, like a slow disk, until all are candidates.
        match self.has_fixed_timeout() {
            true => self.vote_requests_due_ms = Some(self.now_ms + self.config.election_ms / 3),
            false => self.ask_for_votes(),
        }
        self.count_votes();
    }

    /// Returns whether `FixedElectionTimeout` applies. It starts only after the first leader, so
    /// that the cluster has a leader to lose.
    fn has_fixed_timeout(&self) -> bool {
        self.config.bugs.has(Bug::FixedElectionTimeout) && self.log.last_index() > 0
    }

    pub(super) fn ask_for_votes(&mut self) {
        self.vote_requests_due_ms = None;
        self.broadcast(&Body::Vote {
            last: self.log.last(),
        });
    }

    fn become_leader(&mut self) {
        self.role = Role::Leader;
        self.trace_role();
        self.leader = Some(Arc::clone(&self.config.name));
        self.peers.clear();
        let next = self.log.last_index() + 1;
        for name in self.other_members() {
            self.peers.insert(name, Progress::new(next, self.now_ms));
        }
        self.round = 0;
        self.lease = Lease::default();
        self.led_since_ms = (self.latest_time_ms(), self.now_ms);
        self.heartbeat_due_ms = self.now_ms + self.config.heartbeat_ms;
        self.note(format!("leads term {} from {next} on", self.term()));
        // Bug: without a no-op entry the leader does not learn the commit index, but
        // `ReadBeforeNoop` serves reads anyway. `ChangeWithoutNoop` omits the no-op to widen the
        // window before the term's first commit.
        let bugs = self.config.bugs;
        if !bugs.has(Bug::ReadBeforeNoop) && !bugs.has(Bug::ChangeWithoutNoop) {
            self.append_own(Payload::Noop);
        }
    }

    /// Becomes a follower in `term`.
    #[track_caller]
    pub(super) fn become_follower(&mut self, term: u64, leader: Option<Name>) {
        if term != self.term() {
            self.hard_state.term = term;
            self.hard_state.vote = None;
            self.hard_state_changed = true;
        }
        if self.role != Role::Follower {
            self.reset_election_timer();
        }
        if self.role == Role::Leader {
            self.note("no longer leads".to_owned());
            self.deposed_ms = Some(self.now_ms);
        }
        if leader.is_some() && leader != self.leader {
            let leader = leader.as_deref().unwrap_or_default();
            self.note(format!("follows {leader} in term {term}"));
        }
        self.role = Role::Follower;
        self.trace_role();
        self.leader = leader;
        self.peers.clear();
        self.rounds.clear();
        self.reads_waiting.clear();
    }

    /// Records a message from the current leader and resets the election timer.
    pub(super) fn on_leader_contact(&mut self, leader: &Name) {
        if self.role != Role::Follower || self.leader.as_ref() != Some(leader) {
            self.become_follower(self.term(), Some(Arc::clone(leader)));
        }
        self.heard_leader_ms = self.now_ms;
        self.reset_election_timer();
    }

    pub(super) fn reset_election_timer(&mut self) {
        let shortest_ms = self.config.election_ms;
        // Two bugs need simultaneous candidates, so they narrow the timeout range.
        let bugs = self.config.bugs;
        let spread_ms = match () {
            () if bugs.has(Bug::ForgetVote) => shortest_ms / 20,
            () if bugs.has(Bug::CountVoteTwice) => shortest_ms / 2,
            // Bug: nodes that lose their leader time out together and split the vote every time.
            () if self.has_fixed_timeout() => 0,
            () => shortest_ms,
        };
        self.election_due_ms = self.now_ms + shortest_ms + self.chance.below(spread_ms + 1);
    }

    /// Whether this node leads, or has heard from the leader within the shortest timeout.
    pub(super) fn has_live_leader(&self) -> bool {
        let timeout_ms = self.config.election_ms;
        // Bug: `VoteWhileLed` grants votes while a leader still relies on its lease. The other two
        // bugs need a lagging candidate to get votes, so they also disable leader stickiness.
        let without_stickiness = [
            Bug::VoteWhileLed,
            Bug::VoteWithoutLogCheck,
            Bug::VoteLogLengthOnly,
        ];
        if without_stickiness
            .iter()
            .any(|bug| self.config.bugs.has(*bug))
        {
            return false;
        }
        // With leases, a node must assume that it heard from a leader just before it restarted.
        let heard = self.leader.is_some() || self.config.reads == Reads::Lease;
        self.role == Role::Leader || (heard && self.now_ms < self.heard_leader_ms + timeout_ms)
    }

    pub(super) fn on_pre_vote(&mut self, from: Name, proposed: u64, last: (u64, u64)) {
        let granted = proposed > self.term() && !self.has_live_leader() && self.is_up_to_date(last);
        self.send(from, Body::PreVoteReply { proposed, granted });
    }

    pub(super) fn on_pre_vote_reply(&mut self, from: Name, proposed: u64, granted: bool) {
        if self.role == Role::PreCandidate && granted && proposed == self.term() + 1 {
            self.take_vote(from);
        }
    }

    pub(super) fn on_vote(&mut self, from: Name, current: bool, last: (u64, u64)) {
        let free = self
            .hard_state
            .vote
            .as_ref()
            .is_none_or(|vote| *vote == from);
        let granted = current && free && self.is_up_to_date(last);
        if granted {
            self.record_vote(Arc::clone(&from));
            self.note(format!("votes for {from} in term {}", self.term()));
            self.reset_election_timer();
        }
        self.send(from, Body::VoteReply { granted });
    }

    pub(super) fn on_vote_reply(&mut self, from: Name, granted: bool) {
        if self.role == Role::Candidate && granted {
            self.take_vote(from);
        }
    }

    fn take_vote(&mut self, from: Name) {
        // Bug: replies are counted, not voters.
        if !self.votes.insert(from) && self.config.bugs.has(Bug::CountVoteTwice) {
            self.votes_repeated += 1;
        }
        self.count_votes();
    }

    fn record_vote(&mut self, candidate: Name) {
        // Bug: a node that forgets its vote can vote again in the same term, so two simultaneous
        // candidates both win.
        if !self.config.bugs.has(Bug::ForgetVote) {
            self.hard_state.vote = Some(candidate);
            self.hard_state_changed = true;
        }
    }

    /// Returns whether a log with this last entry is at least as up to date as ours (paper, 5.4.1).
    fn is_up_to_date(&self, (index, term): (u64, u64)) -> bool {
        let (own_index, own_term) = self.log.last();
        // Bug: comparing only lengths lets an old leader's long log pass as up to date.
        if self.config.bugs.has(Bug::VoteLogLengthOnly) {
            return index >= own_index;
        }
        // Bug: a node that lags is elected, and its log replaces committed entries.
        (term, index) >= (own_term, own_index) || self.config.bugs.has(Bug::VoteWithoutLogCheck)
    }

    fn count_votes(&mut self) {
        // Bug: votes from learners count.
        let learners = self.config.bugs.has(Bug::NonVoterCounted);
        let counts = |name: &&Name| match learners {
            true => self.members.contains_key(*name),
            false => self.votes(name),
        };
        let counted = self.votes.iter().filter(counts).count();
        if counted + self.votes_repeated < self.quorum() {
            return;
        }
        match self.role {
            Role::PreCandidate => self.become_candidate(),
            Role::Candidate => self.become_leader(),
            Role::Follower | Role::Leader => {}
        }
    }

    fn broadcast(&mut self, body: &Body) {
        for name in self.other_members() {
            self.send(name, body.clone());
        }
    }
}
