//! Terms, votes and elections (Raft §5.1, §5.2 and §5.4.1).

use super::{Precondition, RECENT_TERMS_MAX, Step, Suspicion};
use crate::raft::event::{EntryId, Id, Message, Role, Write};
use crate::raft::log::TERMS_MAX;
use crate::raft::node::{Leadership, Mark, Request, of_term};
use crate::raft::rule::Rule;
use crate::raft::traced::Traced::{self, Ballot, Boot, Synced};

impl Step<'_> {
    pub(super) fn take_role(&mut self, role: Role, term: u64) {
        self.suspect(fallen_term(&self.node.process.role_term, term));
        self.suspect(self.candidacy_under_leader(role, term));
        let process = &mut self.node.process;
        (process.role, process.role_term) = (role, Mark::new(term, self.event));
        process.term.raise(term, self.event);
        if role == Role::Leader && !process.leaderships.contains_key(&term) {
            self.win(term);
        }
    }

    fn win(&mut self, term: u64) {
        // Some libraries let a leader go on in its term after a restart.
        let resumes = self.node.won_term.replace(term) == Some(term);
        if !resumes {
            self.suspect(self.missing_votes(term));
            self.require_members(&[Rule::ElectionQuorum]);
        }
        let needs_own_vote = self
            .members()
            .is_none_or(|(members, _)| !members.is_quorum(|voter| self.has_granted(voter, term)));
        let is_alone = self
            .members()
            .is_none_or(|(members, _)| members.is_quorum(|voter| self.is_self(voter)));
        let inherited = self
            .node
            .disk
            .written
            .log
            .spans()
            .iter()
            .rfind(|span| span.term < term);
        *of_term(&mut self.node.process.leaderships, term, RECENT_TERMS_MAX) = Leadership {
            elected: Mark::new(inherited.map_or(0, |span| span.last), self.event),
            counts_own_vote: needs_own_vote && !is_alone,
            log: self
                .node
                .disk
                .written
                .log
                .tail(self.node.process.commit.value),
            ..Leadership::default()
        };
        if needs_own_vote {
            self.cast_vote(term, &self.event.node);
        }
        self.compare_leader(term);
        self.count_replicas();
    }

    fn has_granted(&self, voter: &Id, term: u64) -> bool {
        !self.is_self(voter)
            && self
                .node
                .process
                .elections
                .get(&term)
                .is_some_and(|election| election.grants.contains_key(voter))
    }

    /// §5.2: a candidate wins with the votes of a majority, for the same term.
    fn missing_votes(&self, term: u64) -> Option<Suspicion> {
        let (members, _) = self.members()?;
        if members.is_quorum(|voter| self.is_self(voter) || self.has_granted(voter, term)) {
            return None;
        }
        let grants = || {
            self.node
                .process
                .elections
                .get(&term)
                .into_iter()
                .flat_map(|election| &election.grants)
        };
        let suspicion = Suspicion::of(
            Rule::ElectionQuorum,
            format!("became leader of term {term} without the votes of a quorum"),
        )
        .citing(grants().map(|(_, grant)| grant))
        .but(format!(
            "its votes are not a majority of {}",
            self.names.voters(members)
        ));
        Some(self.resting_on_members(suspicion, grants().map(|(voter, _)| voter)))
    }

    pub(super) fn hear_of_election(&mut self, message: &Message) {
        let election = of_term(
            &mut self.node.process.elections,
            message.term,
            RECENT_TERMS_MAX,
        );
        let (peer, event) = (message.peer.clone(), self.event.clone());
        if let Some(last) = message.anchor {
            self.node
                .process
                .candidates
                .insert(peer.clone(), event.clone());
            if message.term < self.node.process.term.value {
                return;
            }
            let own_last = self.node.disk.written.log.last();
            let request = election.requests.entry(peer).or_insert(Request {
                event,
                last,
                own_last,
                granted: None,
            });
            request.last = request.last.max(last);
        } else if message.granted {
            election.grants.entry(peer).or_insert(event);
        }
    }

    /// Lets the requests for votes know that the log has lost its end.
    pub(super) fn reconsider_requests(&mut self) {
        let own_last = self.node.disk.written.log.last();
        for request in self
            .node
            .process
            .elections
            .values_mut()
            .flat_map(|election| election.requests.values_mut())
        {
            request.own_last = request.own_last.min(own_last);
        }
    }

    pub(super) fn grant_vote(&mut self, reply: &Message) {
        self.suspect(self.vote_for_older_log(reply));
        self.suspect(self.unsynced_vote(reply.term, &reply.peer));
        self.cast_vote(reply.term, &reply.peer);
        self.node.voted_term.raise(reply.term, self.event);
        let process = &mut self.node.process;
        match process
            .elections
            .get_mut(&reply.term)
            .and_then(|election| election.requests.get_mut(&reply.peer))
        {
            Some(request) => request.granted = Some(self.event.clone()),
            None => self.suspect(self.untimely_vote(reply)),
        }
    }

    /// §5.1: a vote answers a request of the same term, which arrived before the voter left that term.
    fn untimely_vote(&self, reply: &Message) -> Option<Suspicion> {
        let process = &self.node.process;
        let request = process.candidates.get(&reply.peer)?;
        Some(
            Suspicion::of(
                Rule::RejectOldTerm,
                format!(
                    "granted a vote in term {} without a timely request",
                    reply.term
                ),
            )
            .needing(&[Boot])
            .citing(&process.term.event)
            .citing([request])
            .but("no request for that term arrived while it was in that term"),
        )
    }

    /// A vote vouches that the candidate has all that the voter has stored for earlier leaders
    /// (§5.4.3). So the voter must not store `entry` for the leader of `term` afterwards.
    pub(super) fn entry_behind_vote(
        &self,
        entry: EntryId,
        term: u64,
        deed: &str,
    ) -> Option<Suspicion> {
        let mut later = self.node.process.elections.range(term + 1..);
        let (voted_in, request) = later.find_map(|(voted_in, election)| {
            let mut granted = election
                .requests
                .values()
                .filter(|request| request.granted.is_some());
            Some((voted_in, granted.find(|request| request.last < entry)?))
        })?;
        Some(
            Suspicion::of(
                Rule::RejectOldTerm,
                format!("{deed} of term {term} after it had voted in term {voted_in}"),
            )
            .needing(&[Boot])
            .citing([&request.event])
            .citing(&request.granted)
            .but(format!(
                "it has voted for a log that ends at {}",
                request.last
            )),
        )
    }

    /// §5.4.1: a voter refuses if its own log is more up to date.
    fn vote_for_older_log(&self, reply: &Message) -> Option<Suspicion> {
        let request = self
            .node
            .process
            .elections
            .get(&reply.term)?
            .requests
            .get(&reply.peer)?;
        // A vote that is already cast may be repeated, whatever the log has become.
        let is_repeated = self.node.votes.get(&reply.term).is_some_and(|vote| {
            vote.as_ref()
                .is_some_and(|(candidate, _)| *candidate == reply.peer)
        });
        // Until a leader of this term or a later one writes to it, the log is the one that the vote vouches for.
        let (process, written) = (&self.node.process, &self.node.disk.written);
        let is_unchanged = !process.has_heard_since(reply.term)
            && written.log.last().term < reply.term
            && written.log.last().index > written.snapshot;
        let (own_last, need) = match is_unchanged && request.last >= request.own_last {
            true if process.leaderships.contains_key(&written.log.last().term) => {
                (written.log.last(), Boot)
            }
            true => (written.log.last(), Traced::ReceiveAppend),
            false => (request.own_last, Boot),
        };
        (request.last < own_last
            && !is_repeated
            && !self.node.process.leaders.contains_key(&reply.term))
        .then(|| {
            Suspicion::of(
                Rule::UpToDateVote,
                format!(
                    "voted for {}, whose log is behind its own",
                    self.names.of(&reply.peer)
                ),
            )
            .citing(&self.node.process.last_log_write)
            .citing([&request.event])
            .also_needing(need)
            .but(format!("its own log ends at {own_last}"))
        })
    }

    /// §5.2: a node votes for at most one candidate in a term.
    fn cast_vote(&mut self, term: u64, candidate: &Id) {
        let (first, event) = of_term(&mut self.node.votes, term, TERMS_MAX)
            .get_or_insert_with(|| (candidate.clone(), self.event.clone()))
            .clone();
        self.suspect(
            (first != *candidate)
                .then(|| self.second_vote(term, &first, candidate).citing([&event])),
        );
    }

    fn second_vote(&self, term: u64, first: &Id, second: &Id) -> Suspicion {
        let deed = format!(
            "voted twice in term {term}: for {}, and for {}",
            self.names.of(first),
            self.names.of(second)
        );
        Suspicion::of(Rule::OneVotePerTerm, deed).needing(&[])
    }

    /// Figure 2: term and vote are on stable storage before a node responds.
    pub(super) fn unsynced_vote(&self, term: u64, candidate: &Id) -> Option<Suspicion> {
        let disk = &self.node.disk;
        let [is_written, is_synced] = [&disk.written, &disk.synced].map(|state| {
            state.term > term || state.term == term && state.vote.as_ref() == Some(candidate)
        });
        if is_synced {
            return None;
        }
        if let Some(other) = disk
            .written
            .vote
            .as_ref()
            .filter(|_| !is_written && disk.written.term == term)
        {
            return Some(
                self.second_vote(term, other, candidate)
                    .needing(&[Boot])
                    .citing(
                        disk.promises
                            .ballot
                            .iter()
                            .map(|(.., evidence)| &evidence[0]),
                    )
                    .provided(Precondition::AreNodes([other.clone(), candidate.clone()])),
            );
        }
        let deed = match self.is_self(candidate) {
            true => format!("led term {term} before its vote for itself was on disk"),
            false => format!("granted a vote in term {term} before it was on disk"),
        };
        Some(self.unsynced_ballot(Suspicion::of(Rule::DurableVote, deed), "vote", is_written))
    }

    pub(super) fn unsynced_term(&self, rule: Rule, term: u64, deed: &str) -> Option<Suspicion> {
        (self.node.disk.synced.term < term).then(|| {
            let suspicion = Suspicion::of(
                rule,
                format!("{deed} in term {term} before that term was on disk"),
            );
            self.unsynced_ballot(suspicion, "term", self.node.disk.written.term >= term)
        })
    }

    fn unsynced_ballot(&self, suspicion: Suspicion, what: &str, is_written: bool) -> Suspicion {
        match is_written {
            true => suspicion
                .needing(&[Boot, Ballot, Synced])
                .citing(self.node.disk.waiting(|write| write.term.is_some()))
                .but(format!("the {what} is not synced")),
            // `boot` tells the term, and some write shows that writes are traced.
            false => suspicion
                .needing(&[Boot, Ballot, Traced::Write])
                .but(format!("it has not written the {what}")),
        }
    }

    /// A candidate that crashed could stand again in the same term with a shorter log, and count
    /// the votes for its longer one.
    pub(super) fn unsynced_candidacy(&self, request: &Message) -> Option<Suspicion> {
        let (process, disk, last) = (&self.node.process, &self.node.disk, request.anchor?);
        let is_over = process.has_left(request.term) || process.leaders.contains_key(&request.term);
        if is_over || last <= disk.synced.log.last() {
            return self.unsynced_term(Rule::DurableCandidacy, request.term, "asked for votes");
        }
        let suspicion = Suspicion::of(
            Rule::DurableCandidacy,
            "asked for votes with entries that were not on its disk",
        )
        .citing(&process.last_log_write);
        Some(match last <= disk.written.log.last() {
            true => suspicion
                .also_needing(Synced)
                .but(format!("its synced log ends at {}", disk.synced.log.last())),
            false => suspicion
                .needing(&[Boot, Traced::Entries])
                .but(format!("its log ends at {}", disk.written.log.last())),
        })
    }

    /// §5.2: an election begins a new term. In an old one, a change of members may let a second leader win.
    pub(super) fn reused_term(&self, request: &Message) -> Option<Suspicion> {
        // Entries of term 1 may come from a bootstrap.
        let last = request
            .anchor
            .filter(|last| last.term >= request.term.max(2))?;
        Some(late_candidacy(request.term, last.term).citing(&self.node.process.last_log_write))
    }

    /// The same mistake, by a node without an entry of that term. Unless a trace is complete, it may
    /// show the new role before the new term.
    fn candidacy_under_leader(&self, role: Role, term: u64) -> Option<Suspicion> {
        let process = &self.node.process;
        let heard = process.leaders.get(&term)?;
        let stands =
            role == Role::Candidate && process.role != role && process.role_term.value == term;
        (stands && self.node.traced.has(Traced::Complete))
            .then(|| late_candidacy(term, term).citing(&heard.request))
    }

    pub(super) fn write_term(&mut self, write: &Write) {
        let Some(term) = write.term else { return };
        let before = Mark {
            value: self.node.disk.written.term,
            ..self.node.process.term.clone()
        };
        self.suspect(fallen_term(&before, term));
        self.suspect(self.withdrawn_vote(term, write.vote.as_ref()));

        self.node.process.term.raise(term, self.event);
    }

    /// A candidate may pass its own vote to another, and any node may note the term's leader as its vote.
    fn withdrawn_vote(&self, term: u64, vote: Option<&Id>) -> Option<Suspicion> {
        let (written, heard) = (
            &self.node.disk.written,
            self.node.process.leaders.get(&term),
        );
        let first = written
            .vote
            .as_ref()
            .filter(|first| written.term == term && Some(*first) != vote)?;
        let is_free = self.is_self(first) && vote.is_some() && self.node.won_term != Some(term)
            || heard.is_some_and(|heard| Some(&heard.leader) == vote);
        // Other traces may write a term without its vote.
        (!is_free && self.node.traced.has(Traced::Complete)).then(|| {
            let suspicion = match vote {
                Some(second) => self.second_vote(term, first, second),
                None => Suspicion::of(
                    Rule::OneVotePerTerm,
                    format!(
                        "forgot its vote for {} in term {term}",
                        self.names.of(first)
                    ),
                ),
            };
            suspicion.also_needing(Boot).citing(
                self.node
                    .votes
                    .get(&term)
                    .into_iter()
                    .flatten()
                    .map(|(_, cast)| cast),
            )
        })
    }
}

fn late_candidacy(term: u64, led: u64) -> Suspicion {
    Suspicion::of(
        Rule::MonotonicTerms,
        format!("stood for election in term {term} without raising its term"),
    )
    .needing(&[Boot])
    .but(format!("term {led} has already had a leader"))
}

/// §5.1: a node's term only grows.
pub(super) fn fallen_term(before: &Mark, term: u64) -> Option<Suspicion> {
    (term < before.value).then(|| {
        Suspicion::of(
            Rule::MonotonicTerms,
            format!("went back from term {} to term {term}", before.value),
        )
        .needing(&[Boot])
        .citing(&before.event)
    })
}
