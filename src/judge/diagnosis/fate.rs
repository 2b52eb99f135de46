//! Tells a lost write from a stale read, by what the rest of the history shows of the write.
//!
//! The write is lost if its log position was reused, or if a node that has later writes lacks it,
//! and nobody sees it again. The read was stale if the write is seen again. A register often
//! overwrites the evidence, and the symptom then says so.

mod evidence;

use std::collections::HashMap;

use histories::{Operation, Outcome, Position, Value};

use super::data::shown_by;
use super::finding::Finding;
use super::scene::{Scene, end_ns};
use super::story;
use super::story::Citation;
use crate::judge::values::{is_read, is_refused, seen, written};
use crate::symptom::{Responder, Symptom, SymptomKind};

/// How many operations of other keys are searched for evidence, after the write and around the read.
const NEARBY_MAX: usize = 5_000;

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
    pub(crate) fn new(scene: &'a Scene<'a>, missed: &'a Operation, culprit: &'a Operation) -> Self {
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
    pub(crate) fn finding(&self) -> Finding {
        let found = self.by_answers();
        // Values that repeat leave its fate open, but the replicas' final states may settle it.
        match found.symptom.kind.is_vague() {
            true => self.by_final_difference().unwrap_or(found),
            false => found,
        }
    }

    /// Explains the two answers by a replica that differed from the others in the end.
    fn by_final_difference(&self) -> Option<Finding> {
        let difference = self.final_difference()?;
        let mut evidence = self.told(SymptomKind::Inconsistent, None).evidence;
        evidence.extend(difference.evidence.clone());
        Some(Finding {
            evidence,
            from_ns: self.scene.healthy_ns(end_ns(self.culprit)),
            focus_ns: end_ns(self.culprit),
            ..difference
        })
    }

    fn by_answers(&self) -> Finding {
        use SymptomKind::{LostWrite, MissedWrite, ReplicasDiffer, StaleRead};
        if let Some(refused) = self
            .refused_source()
            .filter(|_| self.usurper().is_none() && !self.has_diverged())
        {
            return self.told(
                SymptomKind::Inconsistent,
                Some((
                    refused,
                    "if it took effect all the same, it may explain the answer",
                )),
            );
        }
        let (last_with, last_without) = self.last_sightings();
        let is_back = last_with
            .filter(|with| last_without.is_none_or(|without| without.invoked < with.invoked));
        let is_current = |answer: &&Operation| {
            is_update(answer) || self.is_final(answer) || self.is_ahead(answer)
        };
        let (kind, proof) = if let Some(again) = is_back {
            let is_forked = self.culprit.key == self.missed.key && is_current(&self.culprit)
                || last_without.is_some_and(|answer| is_current(&answer))
                || self.has_diverged()
                || self.usurper().is_some();
            // After a failover, the old leader may be the only node that has kept it.
            let is_at_writer = again.node == self.missed.node
                && again.node != self.culprit.node
                && self.has_failover();
            match (is_forked, is_at_writer) {
                (true, _) => (ReplicasDiffer, Some((again, "this node has the write"))),
                (false, true) => (MissedWrite, Some((again, "this node still has the write"))),
                (false, false) => (StaleRead, Some((again, "the write is still there"))),
            }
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
                _ => self
                    .divergence()
                    .is_some_and(|conflict| !self.is_left_by_loss(&conflict)),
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
        if kind == StaleRead || self.has_diverged() || self.usurper().is_some() {
            return self.told(kind, proof);
        }
        // If another update may have replaced the write, only some read says that it has not. That
        // read may be the wrong one, and the culprit right.
        let (rival, is_steady) = (self.rival(), !self.has_failover());
        match rival.and_then(|rival| Some((rival, self.lagging_read(rival)?))) {
            Some((rival, read))
                if is_steady && self.shows(self.culprit, rival) && !self.is_only_suspect() =>
            {
                Miss::new(self.scene, rival, read)
                    .told(StaleRead, Some((self.culprit, "the write is still there")))
            }
            None if !is_steady || rival.is_none() && self.is_identified() => self.told(kind, proof),
            _ => self.told(SymptomKind::Inconsistent, None),
        }
    }

    /// Like `finding`, for two answers whose log positions contradict each other. A system may also
    /// report wrong positions for data that is right.
    pub(crate) fn of_positions(&self) -> Finding {
        let [earlier, later] =
            [self.missed, self.culprit].map(|operation| self.position(operation));
        let is_older = later.as_of.or(later.change) < earlier.as_of.max(earlier.change)
            && end_ns(self.missed) <= self.culprit.invoked.time_ns;
        // A system may report the position of a key's last change in place of that of its state.
        let may_be_of_key = self.culprit.node == self.missed.node && later.as_of == later.change;
        // If the two agree on the value, nothing is missing.
        let agree = self.culprit.key == self.missed.key
            && (self.shows(self.culprit, self.missed)
                || is_read(self.missed) && seen(self.missed) == seen(self.culprit));
        let is_old_read = is_read(self.culprit) && is_older && !agree;
        // The positions of a replica that differs cannot be compared with those of the others.
        let is_no_value_wrong = self.scene.report.counterexample.is_none();
        let difference = self.by_final_difference().filter(|_| is_no_value_wrong);
        let mut finding = if let Some(difference) = difference {
            difference
        } else if is_old_read && !may_be_of_key {
            self.finding()
        } else if self.has_diverged() {
            self.told(SymptomKind::ReplicasDiffer, None)
        } else if !agree
            && !is_old_read
            && self.has_failover()
            && !self.has_lasting_position(later.change.or(later.as_of))
        {
            self.told(SymptomKind::LostWrite, None)
        } else if is_old_read
            || self.scene.is_data_wrong()
            || agree && later.change == earlier.change
        {
            self.told(SymptomKind::Inconsistent, None)
        } else {
            self.told(SymptomKind::WrongPositions, None)
        };
        finding
            .remarks
            .push("The evidence is the log positions that the system reports.".to_owned());
        for (operation, position) in [(self.missed, earlier), (self.culprit, later)] {
            let invocation = Citation::Invocation(operation.invoked.index);
            let Some(line) = finding
                .evidence
                .iter_mut()
                .find(|line| line.events.contains(&invocation))
            else {
                continue;
            };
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
            (SymptomKind::StaleRead, None) if at != Some(Responder::DeposedLeader) => Some("No request that began later is known to have seen the write, but no failover that could have lost it came in between.".to_owned()),
            _ => None,
        });
        finding
    }
}

/// Returns whether an operation was acknowledged and changed the state.
fn is_update(operation: &Operation) -> bool {
    operation.outcome == Outcome::Ok && !is_refused(operation) && !written(operation).is_empty()
}
