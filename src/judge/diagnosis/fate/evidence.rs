//! The questions about a missed write that the rest of the history can answer.

use faults::kinds::Kind;
use histories::{Operation, Outcome, Position};

use super::{Miss, is_update};
use crate::judge::checks::replicas;
use crate::judge::diagnosis::finding::Finding;
use crate::judge::diagnosis::scene::{ROLE_LAG_NS, end_ns};
use crate::judge::diagnosis::{cluster, data, invariant};
use crate::judge::spans::is;
use crate::judge::values::{is_read, is_refused, seen, written};
use crate::notes::Note;
use crate::notes::ending::Replicas;
use crate::symptom::{Responder, SymptomKind};

/// A log position that is reused longer after the answer belongs to another loss.
const SOON_NS: u64 = 2_000_000_000;

impl Miss<'_> {
    pub(super) fn position(&self, operation: &Operation) -> Position {
        self.positions
            .get(&operation.invoked.index)
            .copied()
            .unwrap_or_default()
    }

    /// Returns the updates whose values an operation saw, as far as values identify them.
    fn sources(&self, reader: &Operation) -> impl Iterator<Item = &Operation> {
        let writer =
            |element| Some(&self.nearby[(*self.writers.get(&(reader.key.clone(), element))?)?]);
        // A counter's sum may equal an increment by chance.
        let is_source =
            |update: &&Operation| &*update.f != "add" || reader.output.as_list().is_some();
        seen(reader)
            .into_iter()
            .flatten()
            .filter_map(writer)
            .filter(is_source)
    }

    pub(super) fn shows(&self, reader: &Operation, write: &Operation) -> bool {
        reader.key == write.key
            && self
                .sources(reader)
                .any(|source| source.invoked == write.invoked)
    }

    /// Returns the update that the culprit lacks.
    pub(super) fn write(&self) -> Option<&Operation> {
        match is_update(self.missed) {
            true => Some(self.missed),
            false => self
                .sources(self.missed)
                .filter(|write| !self.shows(self.culprit, write))
                .last(),
        }
    }

    /// Returns the acknowledged operations from the culprit on. A deposed leader's say nothing about
    /// what the cluster has kept.
    fn later(
        &self,
        is_wanted: impl Fn(&Operation) -> bool,
    ) -> impl DoubleEndedIterator<Item = &Operation> {
        self.nearby.iter().filter(move |operation| {
            operation.invoked > self.culprit.invoked
                && operation.outcome == Outcome::Ok
                && is_wanted(operation)
                && self.scene.responder(operation) != Some(Responder::DeposedLeader)
        })
    }

    /// Returns an answer that has the write, and the last that has the culprit's state without it.
    /// The former is the first after the latter, if there is one.
    pub(super) fn last_sightings(&self) -> (Option<&Operation>, Option<&Operation>) {
        let (write, old) = (self.write(), seen(self.culprit));
        let has_write = |answer: &Operation| write.is_some_and(|write| self.shows(answer, write));
        // With few distinct values, the old one may have been written again.
        let is_unique = old
            .as_ref()
            .is_some_and(|old| self.sources(self.culprit).count() == old.len());
        // So may a missing key, by a delete.
        let deleted_ns = self.nearby.iter().find_map(|delete| {
            let is_later =
                delete.outcome == Outcome::Info || end_ns(delete) >= self.missed.invoked.time_ns;
            (&*delete.f == "delete"
                && delete.key == self.culprit.key
                && is_later
                && !is_refused(delete))
            .then_some(delete.invoked.time_ns)
        });
        let has_old = |answer: &Operation| {
            is_unique
                && deleted_ns.is_none_or(|at_ns| end_ns(answer) < at_ns)
                && answer.key == self.culprit.key
                && seen(answer) == old
        };
        let lacks_it = self.culprit.key == self.missed.key
            && !has_write(self.culprit)
            && (is_update(self.missed) || seen(self.missed) != old);
        let without = lacks_it.then(|| self.later(has_old).next_back().unwrap_or(self.culprit));
        let is_after =
            |answer: &&Operation| without.is_none_or(|without| answer.invoked > without.invoked);
        (
            self.later(has_write)
                .find(is_after)
                .or_else(|| self.later(has_write).next_back()),
            without,
        )
    }

    /// Returns a refused update of the value that the culprit saw, which may have followed the missed
    /// write. That happens only if values repeat.
    pub(super) fn refused_source(&self) -> Option<&Operation> {
        let found = seen(self.culprit).filter(|found| !found.is_empty())?;
        self.nearby.iter().rfind(|update| {
            update.outcome == Outcome::Fail
                && update.key == self.culprit.key
                && end_ns(update) >= self.missed.invoked.time_ns
                && update.invoked.time_ns <= end_ns(self.culprit)
                && written(update) == found
        })
    }

    /// Returns a later update that got the write's log position, or a lower one.
    pub(super) fn usurper(&self) -> Option<&Operation> {
        let taken = self
            .position(self.missed)
            .change
            .filter(|_| self.has_failover())?;
        self.nearby.iter().find(|update| {
            is_update(update)
                && update.invoked.time_ns >= end_ns(self.missed)
                && update.invoked.time_ns <= end_ns(self.culprit).saturating_add(SOON_NS)
                && self
                    .position(update)
                    .change
                    .is_some_and(|position| position <= taken)
        })
    }

    /// Returns whether a change at this position or above, from before the culprit, is seen after it.
    pub(super) fn has_lasting_position(&self, least: Option<u64>) -> bool {
        let is_contested = |write: &Operation| {
            write.invoked <= self.missed.invoked && self.position(write).change >= least
        };
        self.later(|reader| self.sources(reader).any(is_contested))
            .next()
            .is_some()
    }

    /// Returns another node's answer with a write that followed the missed one in its leader's log.
    pub(super) fn survivor(&self) -> Option<&Operation> {
        let leader = self
            .scene
            .role(self.missed)
            .filter(|role| role.leads && role.term.is_some())?;
        let follows = |write: &Operation| {
            write.outcome == Outcome::Ok
                && write.invoked.time_ns >= end_ns(self.missed)
                && self.scene.role(write) == Some(leader)
        };
        self.has_failover().then(|| {
            self.later(|reader| {
                reader.node != self.missed.node && self.sources(reader).any(follows)
            })
            .next()
        })?
    }

    pub(super) fn is_final(&self, read: &Operation) -> bool {
        Replicas::last(&self.scene.nemesis).is_some_and(|rest| rest.index < read.invoked.index)
    }

    /// Returns whether the answering node had got past the write in the log.
    pub(super) fn is_ahead(&self, answer: &Operation) -> bool {
        if let Some((state, write)) = self
            .position(answer)
            .as_of
            .zip(self.position(self.missed).change)
        {
            return state >= write;
        }
        let is_newer = |update: &Operation| update.invoked.time_ns >= end_ns(self.missed);
        if self.sources(answer).any(is_newer) && answer.key == self.missed.key {
            return true;
        }
        // Without roles, the keys need not share a log.
        let Some(role) = self.scene.role(answer) else {
            return false;
        };
        let is_new_leader = role.leads && self.has_failover();
        self.nearby.iter().any(|earlier| {
            earlier.node == answer.node
                && (end_ns(self.missed)..=answer.invoked.time_ns).contains(&end_ns(earlier))
                && (is_read(earlier) && self.sources(earlier).any(is_newer)
                    || is_new_leader
                        && is_update(earlier)
                        && is_newer(earlier)
                        && self.scene.role(earlier) == Some(role))
                && !self
                    .scene
                    .may_have_ended(&role.node, end_ns(earlier), end_ns(answer))
        })
    }

    /// Returns whether the culprit's node can have lagged. A leader, or the node that made the write,
    /// must show that by its position, or it may as well have dropped the write.
    pub(super) fn is_behind(&self) -> bool {
        self.culprit.node != self.missed.node && self.responder() != Some(Responder::Leader)
            || self.position(self.culprit).as_of.is_some()
            || self.responder() == Some(Responder::Follower)
    }

    /// Returns whether the two answers came from different leaderships, and not from an older one
    /// after a newer. Without roles, any fault in between may have caused that.
    pub(super) fn has_failover(&self) -> bool {
        let (scene, from_ns, to_ns) = (
            self.scene,
            self.missed.invoked.time_ns,
            end_ns(self.culprit),
        );
        let Some((old, new)) = scene.role(self.missed).zip(scene.role(self.culprit)) else {
            return scene
                .faults_within(from_ns, to_ns)
                .any(|fault| !scene.has_roles_of_answers() || is(fault, Kind::ends_nodes));
        };
        if new.leads
            && new.term.is_some()
            && new.term < old.term
            && old.node != new.node
            && !scene.may_have_ended(&new.node, from_ns, to_ns)
        {
            return false;
        }
        let is_rival = old.leads && new.leads && old.node != new.node;
        scene.may_have_ended(&old.node, from_ns, to_ns)
            || scene.responder(self.missed) == Some(Responder::DeposedLeader)
            || self.responder() != Some(Responder::DeposedLeader)
                && (is_rival
                    || old.term < new.term
                    || scene
                        .roles
                        .changes_ns()
                        .iter()
                        .any(|at_ns| (from_ns..to_ns.saturating_add(ROLE_LAG_NS)).contains(at_ns)))
    }

    /// Returns the difference that two replicas had shown by the time of the culprit.
    pub(super) fn divergence(&self) -> Option<Finding> {
        invariant::of_digests(self.scene).filter(|conflict| conflict.at_ns <= end_ns(self.culprit))
    }

    /// Returns the difference of the replicas at the end, if the odd replica gave one of the two
    /// answers.
    pub(super) fn final_difference(&self) -> Option<Finding> {
        let found = cluster::replicas(self.scene, self.scene.violated(replicas::NAME)?);
        let mut nodes = self.missed.node.iter().chain(&self.culprit.node);
        let bears = found.symptom.kind == SymptomKind::ReplicasDiffer
            && !self.has_failover()
            && nodes.any(|node| found.concerns(node));
        bears.then_some(found)
    }

    /// Returns whether the replicas differ because the old leader has applied what the new one lacks.
    pub(super) fn is_left_by_loss(&self, conflict: &Finding) -> bool {
        let new = self.scene.role(self.culprit).filter(|role| role.leads);
        self.has_failover()
            && self.missed.node.iter().any(|old| conflict.concerns(old))
            && new.is_some_and(|role| role.at_ns.saturating_sub(ROLE_LAG_NS) <= conflict.at_ns)
    }

    pub(super) fn has_diverged(&self) -> bool {
        self.divergence().is_some()
    }

    /// The write's term may show that a leader was deposed, before any poll does.
    pub(super) fn responder(&self) -> Option<Responder> {
        let term = |operation| self.scene.role(operation)?.term;
        match self.scene.responder(self.culprit)? {
            Responder::Leader if term(self.culprit) < term(self.missed) => {
                Some(Responder::DeposedLeader)
            }
            other => Some(other),
        }
    }

    /// Returns whether the write has a value that no other has.
    pub(super) fn is_identified(&self) -> bool {
        self.write().is_some_and(|write| {
            let is_unique = |element| {
                matches!(
                    self.writers.get(&(write.key.clone(), element)),
                    Some(Some(_))
                )
            };
            written(write).into_iter().all(is_unique)
        })
    }

    /// Returns an update that may have replaced the write, and would then explain the culprit.
    pub(super) fn rival(&self) -> Option<&Operation> {
        let write = self.write()?;
        self.nearby.iter().rfind(|rival| {
            matches!(&*rival.f, "write" | "put" | "delete")
                && rival.key == write.key
                && rival.invoked != write.invoked
                && !is_refused(rival)
                && (rival.outcome == Outcome::Info || end_ns(rival) >= write.invoked.time_ns)
                && rival.invoked.time_ns <= end_ns(self.culprit)
                && !self.shows(write, rival)
                && (seen(self.culprit).is_none()
                    || &*rival.f == "delete"
                    || self.shows(self.culprit, rival))
        })
    }

    /// Returns whether the counterexample blames the culprit alone, so that a story must not clear it.
    pub(super) fn is_only_suspect(&self) -> bool {
        let suspects = self
            .scene
            .report
            .counterexample
            .iter()
            .flat_map(data::suspects);
        suspects
            .map(|suspect| suspect.invoked)
            .eq([self.culprit.invoked])
    }

    /// Returns a read that has the write in place of its rival, at a node that can lag.
    pub(super) fn lagging_read(&self, rival: &Operation) -> Option<&Operation> {
        let write = self.write()?;
        self.nearby.iter().rfind(|read| {
            is_read(read)
                && rival.invoked.time_ns <= end_ns(read)
                && read.invoked.time_ns <= end_ns(self.culprit)
                && self.shows(read, write)
                && !self.shows(read, rival)
                && self.scene.responder(read) != Some(Responder::Leader)
        })
    }
}
