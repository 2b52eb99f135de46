//! The properties of Raft's figure 3, which compare the nodes with each other.

use std::collections::{BTreeMap, BTreeSet};

use super::contents::Contents;
use super::reads::Answers;
use super::{Step, Suspicion};
use crate::raft::event::{EntryId, Evidence, Id};
use crate::raft::log::{Log, TERMS_MAX};
use crate::raft::members::Members;
use crate::raft::node::Mark;
use crate::raft::rule::Rule;
use crate::raft::staircase::Staircase;
use crate::raft::traced::Traced;

/// What all nodes of a cluster must agree on.
#[derive(Debug, Default)]
pub(in crate::raft) struct Agreement {
    terms: BTreeMap<u64, Term>,
    /// The terms below this one have been dropped.
    first_term: u64,
    committed: Log,
    /// By the last term whose leader may lack the entry, and its index.
    commits: Staircase<(EntryId, Evidence)>,
    pub contents: Contents,
    /// Every node that a configuration has named.
    pub members: BTreeSet<Id>,
    pub(super) answers: Answers,
}

#[derive(Debug, Default)]
struct Term {
    elected: Option<Evidence>,
    /// The end of the leader's log at its election.
    log: Option<Log>,
    /// The last entry of this term that any node committed.
    last_committed: Mark,
}

impl Agreement {
    fn term(&mut self, term: u64) -> &mut Term {
        if self.terms.len() >= TERMS_MAX
            && let Some((oldest, _)) = self.terms.pop_first()
        {
            self.first_term = self.first_term.max(oldest + 1);
        }
        self.terms.entry(term).or_default()
    }

    pub(super) fn note_members(&mut self, members: &Members) {
        self.members.extend(
            members
                .voter_sets()
                .flatten()
                .chain(&members.learners)
                .cloned(),
        );
    }

    pub(super) fn committed_rival(&self, entry: EntryId) -> Option<(EntryId, Option<&Evidence>)> {
        let rival = self.committed.rival_of(entry)?;
        Some((
            rival,
            self.terms
                .get(&rival.term)
                .and_then(|term| term.last_committed.event.as_ref()),
        ))
    }
}

impl Step<'_> {
    fn require_term(&mut self, rule: Rule, term: u64) {
        if term < self.agreement.first_term {
            self.node.leave_unjudged(rule, Traced::NearbyLines);
        }
    }

    /// Election safety, and leader completeness for the commits that are known so far.
    pub(super) fn compare_leader(&mut self, term: u64) {
        // An empty log has no write to show that writes are traced. Those of a committer do.
        let process = &self.node.process;
        let log = process
            .is_followed
            .then(|| self.node.disk.written.log.tail(process.commit.value));
        let newest = self.node.recall(
            Rule::LeaderCompleteness,
            self.agreement.commits.find(term, 0),
        );
        let missing = newest
            .flatten()
            .filter(|(entry, _)| log.as_ref().is_some_and(|log| log.lacks(*entry)))
            .map(|(entry, commit)| {
                Suspicion::of(
                    Rule::LeaderCompleteness,
                    format!("became leader of term {term} without {entry}, which was committed"),
                )
                .needing(&[])
                .citing([commit])
                .but(format!(
                    "its log ends at {}",
                    self.node.disk.written.log.last()
                ))
            });
        let known = self.agreement.term(term);
        if known.elected.is_none() {
            known.log = log;
        }
        let first = known
            .elected
            .get_or_insert_with(|| self.event.clone())
            .clone();
        self.suspect((!self.is_self(&first.node)).then(|| {
            Suspicion::of(
                Rule::OneLeaderPerTerm,
                format!("and {} both led term {term}", self.names.of(&first.node)),
            )
            .citing([&first])
        }));
        self.suspect(missing);
        self.require_term(Rule::OneLeaderPerTerm, term);
    }

    pub(super) fn compare_commit(&mut self, first: u64, last: u64) {
        let log = &self.node.disk.written.log;
        let (entries, newest) = (Vec::from_iter(log.bounds(first, last)), log.get(last));
        entries
            .into_iter()
            .for_each(|entry| self.compare_committed(entry));
        if let Some(entry) = newest {
            self.compare_with_leaders(entry);
        }
    }

    /// Whatever its role, a node knows only of commits up to its own term. The leader of that term
    /// has either made the entry, or had it when it was elected.
    fn compare_with_leaders(&mut self, entry: EntryId) {
        let (process, traced) = (&self.node.process, self.node.traced);
        if !traced.has(Traced::Role) && !traced.has(Traced::Ballot) {
            return self
                .node
                .leave_unjudged(Rule::LeaderCompleteness, Traced::Role);
        }
        let own_term = process
            .term
            .value
            .max(process.informed_in)
            .max(self.node.disk.written.log.last().term);
        let (excused, commits) = (
            entry.term.max(own_term.saturating_sub(1)),
            &mut self.agreement.commits,
        );
        if !commits.insert(excused, entry.index, || (entry, self.event.clone())) {
            return;
        }
        // Still later leaders have been compared with a later entry.
        let last = commits.next_key(excused).unwrap_or(u64::MAX);
        self.require_term(Rule::LeaderCompleteness, excused + 1);
        let lacking = self
            .agreement
            .terms
            .range(excused + 1..=last)
            .find(|(_, later)| later.log.as_ref().is_some_and(|log| log.lacks(entry)));
        self.suspect(lacking.map(|(term, later)| {
            Suspicion::of(
                Rule::LeaderCompleteness,
                format!("committed {entry}, which the leader of term {term} did not have"),
            )
            .needing(&[])
            .citing(&later.elected)
        }));
    }

    /// State machine safety, by the terms of the entries.
    pub(super) fn compare_committed(&mut self, entry: EntryId) {
        if let Some((rival, event)) = self.agreement.committed_rival(entry) {
            let deed = format!("took {entry} for committed, although {rival} is committed");
            return self.suspect(Some(
                Suspicion::of(Rule::StateMachineSafety, deed)
                    .needing(&[])
                    .citing(event),
            ));
        }
        if entry.index > 0 && !self.agreement.committed.holds(entry) {
            self.agreement.committed.learn(entry);
            self.require_term(Rule::StateMachineSafety, entry.term);
            self.agreement
                .term(entry.term)
                .last_committed
                .raise(entry.index, self.event);
        }
    }
}
