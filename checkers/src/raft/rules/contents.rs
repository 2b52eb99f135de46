//! Compares what the nodes hold at an index: the entry in their logs, the one that they apply, and
//! the state that results.

use std::collections::BTreeMap;

use super::{Precondition, Step, Suspicion};
use crate::raft::event::{Action, ContentHash, Entry, EntryId, Evidence, Id};
use crate::raft::ledger::{Comparison, Content, Ledger, Record, differ};
use crate::raft::rule::Rule;
use crate::raft::staircase::Staircase;
use crate::raft::traced::{Traced, TracedSet};

const DISPUTES_MAX: usize = 4096;

#[derive(Debug, Default)]
pub(in crate::raft) struct Contents {
    /// Each entry has the term of the one before it.
    written: Ledger,
    applied: Ledger,
    states: Ledger,
    /// The versions of the entries that nodes disagree on, each with the node that may still take it back.
    disputes: BTreeMap<EntryId, Vec<(Content, Option<Id>)>>,
    /// The ranges of indexes that a node has passed over. They must be no-ops.
    passed_over: BTreeMap<(Id, Rule, TracedSet), Staircase<Suspicion>>,
}

impl Contents {
    pub(crate) fn is_disputed(&self, entry: EntryId) -> bool {
        let versions = || self.disputes.get(&entry).into_iter().flatten();
        versions().any(|(one, _)| versions().any(|(other, _)| one.differs_from(*other)))
    }
}

fn settled(content: Content) -> Record {
    Record {
        content,
        is_final: true,
    }
}

impl Step<'_> {
    /// Unless it is complete, a trace may leave out the `apply` of a no-op. Then a node may pass over
    /// these indexes if no node applies one of them, in an earlier line or a later one.
    pub(super) fn suspect_unless_no_ops(&mut self, first: u64, last: u64, suspicion: Suspicion) {
        let Some(rule) = suspicion
            .rule
            .filter(|_| first <= last && self.node.process.is_followed)
        else {
            return;
        };
        if self.node.traced.has(Traced::Complete) {
            return self.suspicions.push(missing(suspicion, first, None));
        }
        let contents = &mut self.agreement.contents;
        match self
            .node
            .recall(rule, contents.applied.first_among(first, last))
            .flatten()
        {
            Some((index, applied)) => self.suspicions.push(missing(suspicion, index, applied)),
            None => {
                let ranges =
                    contents
                        .passed_over
                        .entry((self.event.node.clone(), rule, suspicion.needs));
                ranges
                    .or_default()
                    .insert(first, last, || suspicion.blaming(self.event));
            }
        }
    }

    /// State machine safety: no two nodes apply different entries at one index.
    pub(super) fn compare_applied(
        &mut self,
        index: u64,
        term: Option<u64>,
        hash: Option<ContentHash>,
    ) {
        let (own, contents) = (Content::new(hash, term), &mut self.agreement.contents);
        match self.node.recall(
            Rule::StateMachineSafety,
            contents.applied.compare(index, 0, settled(own), self.event),
        ) {
            Some(Comparison::First) => {
                for ((_, rule, _), ranges) in &contents.passed_over {
                    let passed = self
                        .node
                        .recall(*rule, ranges.find(index + 1, index - 1))
                        .flatten();
                    self.suspicions.extend(
                        passed.map(|suspicion| missing(suspicion.clone(), index, Some(self.event))),
                    );
                }
            }
            Some(Comparison::Differs(first, other)) => {
                let flaw = match differ(first.content.term, own.term) {
                    false => "with another hash",
                    true if hash.is_some() && hash == first.content.hash => {
                        "with the same hash (is `term` that of the entry?)"
                    }
                    true => "",
                };
                let deed = match &other {
                    Some(other) if self.is_self(&other.node) => {
                        format!("applied two different entries at index {index}")
                    }
                    Some(other) => format!(
                        "and {} applied different entries at index {index}",
                        self.names.of(&other.node)
                    ),
                    None => format!(
                        "applied another entry at index {index} than a much earlier line shows"
                    ),
                };
                self.suspect(Some(
                    Suspicion::of(Rule::StateMachineSafety, deed)
                        .citing(&other)
                        .but(flaw),
                ));
            }
            _ => {}
        }
        if let Some(term) = term {
            self.compare_committed(EntryId { term, index });
        }
    }

    /// The same entries lead to the same state, whether a node has applied them or loaded a snapshot.
    pub(super) fn compare_state(&mut self, index: u64, state: Option<ContentHash>) {
        if state.is_none() {
            return;
        }
        let comparison = self.agreement.contents.states.compare(
            index,
            0,
            settled(Content::new(state, None)),
            self.event,
        );
        if let Some(Comparison::Differs(_, other)) = self.node.recall(Rule::SameState, comparison) {
            let deed = format!(
                "has a different state at index {index} than {}",
                self.holder(other.as_ref())
            );
            self.suspect(Some(
                Suspicion::of(Rule::SameState, deed)
                    .needing(&[])
                    .citing(&other)
                    .but("with another `state`"),
            ));
        }
    }

    fn holder(&self, event: Option<&Evidence>) -> String {
        match event {
            Some(event) if self.is_self(&event.node) => "it had before".to_owned(),
            Some(event) => format!("{} had", self.names.of(&event.node)),
            None => "a much earlier line shows".to_owned(),
        }
    }

    /// Log matching: an index and a term name one content and one previous entry, and so one prefix.
    /// Before this event, the node's log reached `held`.
    pub(super) fn compare_entries(&mut self, entries: &[Entry], held: u64) {
        let mut listed_before = None;
        for entry in entries {
            let (stored, process) = (&self.node.disk.written, &self.node.process);
            let previous = listed_before
                .replace(entry.id())
                .filter(|previous| previous.index + 1 == entry.index)
                .or_else(|| {
                    stored
                        .log
                        .get(entry.index - 1)
                        .filter(|_| process.is_followed && entry.index > stored.snapshot)
                });
            let own = Record {
                content: Content::new(entry.hash, previous.map(|previous| previous.term)),
                is_final: process.has_heard_since(entry.term),
            };
            self.compare_entry(entry.id(), own, !process.is_followed || entry.index > held);
        }
    }

    /// A request, or the answer to a client, must name an entry as it was written.
    pub(super) fn compare_published(&mut self, entry: EntryId, hash: Option<ContentHash>) {
        if hash.is_some() {
            self.compare_entry(entry, settled(Content::new(hash, None)), false);
        }
    }

    /// An entry that a crash took before it reached anyone may be made anew. That line may still be
    /// to come, so a difference counts only if it lasts.
    fn compare_entry(&mut self, entry: EntryId, own: Record, is_anew: bool) {
        let (contents, node) = (&mut self.agreement.contents, &self.event.node);
        let version = || (own.content, (!own.is_final).then(|| node.clone()));
        if let Some(versions) = contents.disputes.get_mut(&entry) {
            versions.retain(|known| {
                *known != version() && !(is_anew && known.1.as_ref() == Some(node))
            });
            return versions.push(version());
        }
        let comparison = contents
            .written
            .compare(entry.index, entry.term, own, self.event);
        let Some(Comparison::Differs(first, other)) =
            self.node.recall(Rule::LogMatching, comparison)
        else {
            return;
        };
        let author = other
            .as_ref()
            .filter(|_| !first.is_final)
            .map(|other| other.node.clone());
        let is_own = author.as_ref() == Some(node);
        if is_own && is_anew {
            contents.written.erase(entry.index, entry.term);
            return self.compare_entry(entry, own, false);
        }
        if contents.disputes.len() == DISPUTES_MAX {
            return self
                .node
                .leave_unjudged(Rule::LogMatching, Traced::NearbyLines);
        }
        contents.disputes.insert(
            entry,
            vec![(first.content, author.filter(|_| !is_own)), version()],
        );
        let holder = self.holder(other.as_ref());
        let (rule, deed) = match (
            &self.event.action,
            differ(first.content.hash, own.content.hash),
        ) {
            (Action::Boot { .. }, true) => (
                Rule::RecoverSynced,
                format!("recovered {entry} with different content than was written"),
            ),
            (Action::Serve { .. }, _) => (
                Rule::AnswerOwnEntry,
                format!("acknowledged a write as {entry}, which has different content"),
            ),
            (Action::Send(_), _) => (
                Rule::LogMatching,
                format!("sent {entry} with different content than {holder}"),
            ),
            (_, true) => (
                Rule::LogMatching,
                format!("has {entry} with different content than {holder}"),
            ),
            (_, false) => (
                Rule::LogMatching,
                format!("has {entry} with a different entry before it than {holder}"),
            ),
        };
        let suspicion = Suspicion::of(rule, deed).needing(&[]).citing(&other);
        self.suspect(Some(suspicion.provided(Precondition::StaysDisputed(entry))));
    }
}

fn missing(suspicion: Suspicion, index: u64, applied: Option<&Evidence>) -> Suspicion {
    suspicion
        .citing(applied)
        .but(format!("it has not applied index {index}"))
}
