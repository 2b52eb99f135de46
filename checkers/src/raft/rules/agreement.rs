//! The properties of Raft's figure 3, which compare the nodes with each other.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{Step, Suspicion};
use crate::raft::event::{Action, ContentHash, Entry, EntryId, Evidence, Id};
use crate::raft::log::{Log, TERMS_MAX};
use crate::raft::members::Members;
use crate::raft::node::{Mark, of_term};
use crate::raft::rule::Rule;

/// How many of the newest entries are compared by their hashes. Older ones are compared by term.
pub(in crate::raft) const ENTRIES_MAX: usize = 100_000;

/// What all nodes of a cluster must agree on.
#[derive(Debug, Default)]
pub(in crate::raft) struct Agreement {
    terms: BTreeMap<u64, Term>,
    committed: Log,
    /// By index and term.
    written: BTreeMap<(u64, u64), Written>,
    applied: BTreeMap<u64, Applied>,
    /// How often a node applied an entry too late for its hash to be compared.
    pub uncompared: u64,
    /// Every node that a configuration has named.
    pub(super) members: BTreeSet<Id>,
    /// The highest index that was acknowledged to a client, by time.
    pub(super) answers: VecDeque<(u64, Mark)>,
}

#[derive(Debug, Default)]
struct Term {
    elected: Option<Evidence>,
    /// The leader's log at its election.
    log: Option<Log>,
    /// The last entry that the leader committed.
    commit: Option<(EntryId, Evidence)>,
    /// The last entry of this term that any node committed.
    last_committed: Mark,
}

#[derive(Debug)]
struct Written {
    hash: Option<ContentHash>,
    previous_term: Option<u64>,
    event: Evidence,
    /// Whether a second node has written it.
    is_shared: bool,
}

#[derive(Debug)]
struct Applied {
    hash: Option<ContentHash>,
    term: Option<u64>,
    event: Evidence,
}

fn differ<T: PartialEq>(one: Option<T>, other: Option<T>) -> bool {
    one.zip(other).is_some_and(|(one, other)| one != other)
}

impl Agreement {
    pub(super) fn note_members(&mut self, members: &Members) {
        self.members.extend(
            members
                .voter_sets()
                .flatten()
                .chain(&members.learners)
                .cloned(),
        );
    }

    /// Returns the first of these indexes that some node has applied.
    pub(super) fn first_applied(&self, first: u64, last: u64) -> Option<(u64, &Evidence)> {
        let (index, applied) = (first <= last)
            .then(|| self.applied.range(first..=last))?
            .next()?;
        Some((*index, &applied.event))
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
    /// Election safety, and leader completeness for the commits that are known so far.
    pub(super) fn compare_leader(&mut self, term: u64) {
        // An empty log has no write to show that writes are traced. Those of a committer do.
        let log = self
            .node
            .process
            .is_followed
            .then(|| self.node.disk.written.log.clone());
        let mut commits = self
            .agreement
            .terms
            .range(..term)
            .rev()
            .flat_map(|(_, earlier)| &earlier.commit);
        let missing = commits
            .find(|(entry, _)| log.as_ref().is_some_and(|log| log.lacks(*entry)))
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
        let known = of_term(&mut self.agreement.terms, term, TERMS_MAX);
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
    }

    pub(super) fn compare_commit(&mut self, first: u64, last: u64) {
        let log = &self.node.disk.written.log;
        let (entries, newest) = (Vec::from_iter(log.bounds(first, last)), log.get(last));
        entries
            .into_iter()
            .for_each(|entry| self.compare_committed(entry));
        // Only a leader's commit tells in which term it was made.
        let Some(entry) = newest.filter(|_| self.node.process.leading().is_some()) else {
            return;
        };
        let term = self.node.process.term.value;
        if self.node.process.has_left(term) {
            return;
        }
        of_term(&mut self.agreement.terms, term, TERMS_MAX).commit =
            Some((entry, self.event.clone()));
        let lacking = self
            .agreement
            .terms
            .range(term + 1..)
            .find(|(_, later)| later.log.as_ref().is_some_and(|log| log.lacks(entry)));
        self.suspect(lacking.map(|(term, later)| {
            Suspicion::of(
                Rule::LeaderCompleteness,
                format!("committed {entry}, which the leader of term {term} did not have"),
            )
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
            of_term(&mut self.agreement.terms, entry.term, TERMS_MAX)
                .last_committed
                .raise(entry.index, self.event);
        }
    }

    /// State machine safety: no two nodes apply different entries at one index.
    pub(super) fn compare_applied(
        &mut self,
        index: u64,
        term: Option<u64>,
        hash: Option<ContentHash>,
    ) {
        let applied = &mut self.agreement.applied;
        let first = applied.entry(index).or_insert_with(|| Applied {
            hash,
            term,
            event: self.event.clone(),
        });
        let other = (differ(first.hash, hash) || differ(first.term, term)).then(|| {
            let flaw = match differ(first.term, term) {
                false => "with another hash",
                true if hash.is_some() && hash == first.hash => {
                    "with the same hash (is `term` that of the entry?)"
                }
                true => "",
            };
            (first.event.clone(), flaw)
        });
        if applied.len() > ENTRIES_MAX
            && applied
                .pop_first()
                .is_some_and(|(oldest, _)| oldest == index)
        {
            self.agreement.uncompared += 1;
        }
        self.suspect(other.map(|(other, flaw)| {
            let deed = match self.is_self(&other.node) {
                true => format!("applied two different entries at index {index}"),
                false => format!(
                    "and {} applied different entries at index {index}",
                    self.names.of(&other.node)
                ),
            };
            Suspicion::of(Rule::StateMachineSafety, deed)
                .citing([&other])
                .but(flaw)
        }));
        if let Some(term) = term {
            self.compare_committed(EntryId { term, index });
        }
    }

    /// Log matching: an index and a term name one content and one previous entry, and so one prefix.
    /// Before this event, the node's log reached `held`.
    pub(super) fn compare_entries(&mut self, entries: &[Entry], held: u64) {
        let (is_followed, is_boot) = (
            self.node.process.is_followed,
            matches!(self.event.action, Action::Boot { .. }),
        );
        let mut listed_before = None;
        for entry in entries {
            let stored = &self.node.disk.written;
            let previous = listed_before
                .replace(entry.id())
                .filter(|previous| previous.index + 1 == entry.index);
            let previous = previous.or_else(|| {
                stored
                    .log
                    .get(entry.index - 1)
                    .filter(|_| is_followed && entry.index > stored.snapshot)
            });
            let previous_term = previous.map(|previous| previous.term);
            let own = || Written {
                hash: entry.hash,
                previous_term,
                event: self.event.clone(),
                is_shared: false,
            };
            let first = self
                .agreement
                .written
                .entry((entry.index, entry.term))
                .or_insert_with(own);
            first.is_shared |= first.event.node != self.event.node;
            let flaw = if differ(first.hash, entry.hash) {
                "different content"
            } else if differ(first.previous_term, previous_term) {
                "a different entry before it"
            } else {
                continue;
            };
            // An entry that a crash took before it reached anyone may be made anew.
            if !(first.is_shared || is_boot || is_followed && entry.index <= held) {
                *first = own();
                continue;
            }
            let suspicion = match is_boot && differ(first.hash, entry.hash) {
                true => Suspicion::of(
                    Rule::RecoverSynced,
                    format!(
                        "recovered {} with different content than was written",
                        entry.id()
                    ),
                ),
                false => Suspicion::of(
                    Rule::LogMatching,
                    format!(
                        "has {} with {flaw} than {} had",
                        entry.id(),
                        self.names.of(&first.event.node)
                    ),
                ),
            };
            let suspicion = suspicion.needing(&[]).citing([&first.event]);
            self.suspect(Some(suspicion));
            break;
        }
        while self.agreement.written.len() > ENTRIES_MAX {
            self.agreement.written.pop_first();
        }
    }
}
