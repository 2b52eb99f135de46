//! Tells a lost write from a stale read, by what the rest of the history shows of the write.
//!
//! The write is lost if its log position was reused, or if a node that has later writes lacks it,
//! and nobody sees it again. The read was stale if the write is seen again. A register often
//! overwrites the evidence, and the symptom then says so.

use std::collections::HashMap;

use faults::kinds::Kind;
use histories::{Operation, Outcome, Position, Value};

use super::data::shown_by;
use super::finding::Finding;
use super::scene::{Scene, end_ns, is};
use super::{invariant, story};
use crate::judge::values::{is_read, is_refused, seen, written};
use crate::notes::Note;
use crate::notes::ending::Replicas;
use crate::symptom::{Responder, Symptom, SymptomKind};

/// How many operations of other keys are searched for evidence, after the write and around the read.
const NEARBY_MAX: usize = 5_000;
/// A log position that is reused longer after the answer belongs to another loss.
const SOON_NS: u64 = 2_000_000_000;

/// An answer that lacks what an earlier operation had written or seen.
pub(super) struct Miss<'a> {
    scene: &'a Scene<'a>,
    missed: &'a Operation,
    culprit: &'a Operation,
    /// The operations of their keys and of their time, in order of invocation.
    nearby: Vec<Operation>,
    /// Their log positions, by the index of the invocation.
    positions: HashMap<u64, Position>,
    /// The place in `nearby` of the writer of each key and element, or `None` if it has several.
    writers: HashMap<(Option<Value>, Value), Option<usize>>,
}

impl<'a> Miss<'a> {
    pub fn new(scene: &'a Scene<'a>, missed: &'a Operation, culprit: &'a Operation) -> Self {
        let all = scene.history.operations();
        let number = |operation: &Operation| {
            (0..all.len())
                .find(|number| all.packed(*number).invoked.index == operation.invoked.index)
        };
        let numbers = Vec::from_iter([missed, culprit].into_iter().filter_map(number));
        let is_near = |number: &usize| {
            numbers.iter().any(|own| {
                own.abs_diff(*number) <= NEARBY_MAX
                    || all.packed(*own).key == all.packed(*number).key
            })
        };
        let mut miss = Miss {
            scene,
            missed,
            culprit,
            nearby: Vec::new(),
            positions: HashMap::new(),
            writers: HashMap::new(),
        };
        for number in (0..all.len()).filter(is_near) {
            let operation = all.get(number);
            for element in written(&operation)
                .into_iter()
                .filter(|_| !is_refused(&operation))
            {
                let writer = miss.writers.entry((operation.key.clone(), element));
                writer
                    .and_modify(|place| *place = None)
                    .or_insert(Some(miss.nearby.len()));
            }
            miss.positions
                .insert(operation.invoked.index, all.log_position(number));
            miss.nearby.push(operation);
        }
        miss
    }

    /// Returns what became of the write.
    pub fn finding(&self) -> Finding {
        use SymptomKind::{LostWrite, MissedWrite, ReplicasDiffer, StaleRead};
        let (last_with, last_without) = self.last_sightings();
        let is_back = last_with
            .filter(|with| last_without.is_none_or(|without| without.invoked < with.invoked));
        let is_current = |answer: &&Operation| {
            is_update(answer) || self.is_final(answer) || self.is_ahead(answer)
        };
        let (kind, proof) = if let Some(again) = is_back {
            let is_forked = self.culprit.key == self.missed.key && is_current(&self.culprit)
                || last_without.is_some_and(|answer| is_current(&answer))
                || self.has_diverged();
            (
                if is_forked { ReplicasDiffer } else { StaleRead },
                Some((again, "the write is still there")),
            )
        } else if let Some(usurper) = self.usurper() {
            (
                LostWrite,
                Some((usurper, "the write's log position is used again")),
            )
        } else if let Some(answer) = last_without.filter(is_current) {
            let why = match answer {
                _ if is_update(answer) => "it builds on the state without the write",
                _ if self.is_final(answer) => "a final read, without the write",
                _ => "the node has later writes, but not this one",
            };
            // A node that does not lead may be the only one that lacks it.
            let is_local = match self.scene.responder(answer) {
                Some(Responder::DeposedLeader) => true,
                Some(Responder::Follower) if last_with.is_some() => true,
                _ => self.has_diverged(),
            };
            (
                if is_local { ReplicasDiffer } else { LostWrite },
                Some((answer, why)),
            )
        } else if self.has_diverged() {
            (ReplicasDiffer, None)
        } else if let Some(reader) = self.survivor() {
            (
                StaleRead,
                Some((reader, "the same leader's later write is still there")),
            )
        } else if !self.has_failover() && !is_update(self.culprit) && self.is_behind() {
            (StaleRead, None)
        } else {
            (MissedWrite, None)
        };
        self.told(kind, proof)
    }

    /// Like `finding`, for two answers whose log positions contradict each other. A system may also
    /// report wrong positions for data that is right.
    pub fn of_positions(&self) -> Finding {
        let [earlier, later] =
            [self.missed, self.culprit].map(|operation| self.position(operation));
        let is_older = later.as_of.or(later.change) < earlier.as_of.max(earlier.change)
            && end_ns(self.missed) <= self.culprit.invoked.time_ns;
        let mut finding = if is_read(self.culprit) && is_older {
            self.finding()
        } else if self.has_diverged() {
            self.told(SymptomKind::ReplicasDiffer, None)
        } else if self.has_failover() && !self.has_lasting_position(later.change.or(later.as_of)) {
            let mut lost = self.told(SymptomKind::LostWrite, None);
            lost.remarks
                .push("The evidence is the log positions that the system reports.".to_owned());
            lost
        } else if self.scene.is_data_wrong() {
            self.told(SymptomKind::Inconsistent, None)
        } else {
            self.told(SymptomKind::WrongPositions, None)
        };
        for (line, position) in finding.evidence.iter_mut().zip([earlier, later]) {
            let (change, state) = (
                position.change,
                position
                    .as_of
                    .filter(|as_of| Some(*as_of) != position.change),
            );
            line.text
                .extend(change.map(|change| format!("; log position {change}")));
            line.text
                .extend(state.map(|state| format!("; state as of {state}")));
        }
        finding
    }

    fn told(&self, kind: SymptomKind, proof: Option<(&Operation, &str)>) -> Finding {
        let at = self.responder().filter(|_| kind == SymptomKind::StaleRead);
        let mut finding = shown_by(
            self.scene,
            Symptom { at, ..kind.into() },
            &[self.missed.clone(), self.culprit.clone()],
        );
        if let Some((operation, why)) = proof {
            let mut line = story::of_operation(self.scene, operation);
            finding.evidence.retain(|told| *told != line);
            line.text += &format!(": {why}");
            finding.evidence.push(line);
        }
        // The proof may have a read of the write in place of the write itself.
        if let Some(write) = self
            .write()
            .filter(|write| write.invoked != self.missed.invoked && self.culprit.key == write.key)
        {
            let line = story::of_operation(self.scene, write);
            finding.from_ns = finding.from_ns.min(line.at_ns);
            finding.evidence.push(line);
        }
        // The answers then only show what had happened earlier.
        if let Some(conflict) = self
            .divergence()
            .filter(|_| kind == SymptomKind::ReplicasDiffer)
        {
            finding.from_ns = finding.from_ns.min(conflict.from_ns);
            finding.focus_ns = conflict.at_ns;
            finding.nodes.extend(conflict.nodes);
            finding.evidence.extend(conflict.evidence);
        }
        finding.remarks.extend(match (kind, proof) {
            (SymptomKind::MissedWrite, _) => Some("No later answer shows whether the write was lost or the answer only stale.".to_owned()),
            (SymptomKind::StaleRead, None) => Some("No later answer shows the write, but no failover that could have lost it came in between.".to_owned()),
            _ => None,
        });
        finding
    }

    fn position(&self, operation: &Operation) -> Position {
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

    fn shows(&self, reader: &Operation, write: &Operation) -> bool {
        reader.key == write.key
            && self
                .sources(reader)
                .any(|source| source.invoked == write.invoked)
    }

    /// Returns the update that the culprit lacks.
    fn write(&self) -> Option<&Operation> {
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
    fn last_sightings(&self) -> (Option<&Operation>, Option<&Operation>) {
        let (write, old) = (self.write(), seen(self.culprit));
        let has_write = |answer: &Operation| write.is_some_and(|write| self.shows(answer, write));
        // With few distinct values, the old one may have been written again.
        let is_unique = old
            .as_ref()
            .is_some_and(|old| self.sources(self.culprit).count() == old.len());
        let has_old =
            |answer: &Operation| is_unique && answer.key == self.culprit.key && seen(answer) == old;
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

    /// Returns a later update that got the write's log position, or a lower one.
    fn usurper(&self) -> Option<&Operation> {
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
    fn has_lasting_position(&self, least: Option<u64>) -> bool {
        let is_contested = |write: &Operation| {
            write.invoked <= self.missed.invoked && self.position(write).change >= least
        };
        self.later(|reader| self.sources(reader).any(is_contested))
            .next()
            .is_some()
    }

    /// Returns a later answer that has a write which followed the missed one in its leader's log.
    fn survivor(&self) -> Option<&Operation> {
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
            self.later(|reader| self.sources(reader).any(follows))
                .next()
        })?
    }

    fn is_final(&self, read: &Operation) -> bool {
        Replicas::last(&self.scene.nemesis).is_some_and(|rest| rest.index < read.invoked.index)
    }

    /// Returns whether the answering node had got past the write in the log.
    fn is_ahead(&self, answer: &Operation) -> bool {
        if let Some((state, write)) = self
            .position(answer)
            .as_of
            .zip(self.position(self.missed).change)
        {
            return state >= write;
        }
        // Without roles, the keys need not share a log.
        let Some(role) = self.scene.role(answer) else {
            return false;
        };
        let is_newer = |update: &Operation| update.invoked.time_ns >= end_ns(self.missed);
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

    /// Returns whether the culprit's node can have lagged. One that made the write itself must show
    /// that by its position, or it may as well have dropped the write.
    fn is_behind(&self) -> bool {
        self.culprit.node != self.missed.node
            || self.position(self.culprit).as_of.is_some()
            || self.responder() == Some(Responder::Follower)
    }

    /// Returns whether the two answers came from different leaderships, and not from an older one
    /// after a newer. Without roles, any fault in between may have caused that.
    fn has_failover(&self) -> bool {
        let (scene, from_ns, to_ns) = (
            self.scene,
            self.missed.invoked.time_ns,
            end_ns(self.culprit),
        );
        let Some((old, new)) = scene.role(self.missed).zip(scene.role(self.culprit)) else {
            return scene
                .faults_within(from_ns, to_ns)
                .any(|fault| scene.roles.said.is_empty() || is(fault, Kind::ends_nodes));
        };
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
                        .any(|at_ns| (from_ns..to_ns).contains(at_ns)))
    }

    /// Returns the difference that two replicas had shown by the time of the culprit.
    fn divergence(&self) -> Option<Finding> {
        invariant::of_digests(self.scene).filter(|conflict| conflict.at_ns <= end_ns(self.culprit))
    }

    fn has_diverged(&self) -> bool {
        self.divergence().is_some()
    }

    /// The write's term may show that a leader was deposed, before any poll does.
    fn responder(&self) -> Option<Responder> {
        let term = |operation| self.scene.role(operation)?.term;
        match self.scene.responder(self.culprit)? {
            Responder::Leader if term(self.culprit) < term(self.missed) => {
                Some(Responder::DeposedLeader)
            }
            other => Some(other),
        }
    }
}

/// Returns whether an operation was acknowledged and changed the state.
fn is_update(operation: &Operation) -> bool {
    operation.outcome == Outcome::Ok && !is_refused(operation) && !written(operation).is_empty()
}
