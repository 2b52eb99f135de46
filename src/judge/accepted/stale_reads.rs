//! Checks a history again, with reads that may be stale.
//!
//! Such a read counts as invoked at the start of the run, so it may return any state that there has
//! been, and no other. Updates and the final reads keep their times: writes must still be
//! linearizable and durable.

use std::collections::HashMap;

use checkers::Verdict;
use checkers::results::{Check, Report};
use histories::{History, Operation, Outcome, Point};

use super::{Recheck, names};
use crate::judge::checks::{linearizability, positions};
use crate::judge::diagnosis::Scene;
use crate::judge::values::is_read;
use crate::notes::Note;
use crate::notes::ending::{Replicas, Settled};
use crate::plan::accepted::Accepted;
use crate::symptom::{Symptom, SymptomKind};

/// The operations of a history, as far as they are still held to their model.
pub(super) struct Relaxed<'a> {
    history: &'a History,
    operations: Vec<Operation>,
    /// The reads that may be stale as they were recorded, by the index of their completion, each with
    /// the entry that allows it.
    reads: HashMap<u64, (Operation, &'a Accepted)>,
}

impl<'a> Relaxed<'a> {
    pub(crate) fn new(history: &'a History, report: &Report, entries: &'a [Accepted]) -> Self {
        let scene = Scene::new(history, report);
        let rest = history
            .events
            .nemesis()
            .find(|event| [Settled::NAME, Replicas::NAME].contains(&&*event.f));
        let rest_index = rest.map_or(u64::MAX, |event| event.index);
        let needs_roles = entries.iter().any(|entry| entry.at.is_some());
        let (mut operations, mut reads) = (history.operations().to_vec(), HashMap::new());
        for read in operations.iter_mut().filter(|read| {
            is_read(read) && read.outcome == Outcome::Ok && read.invoked.index < rest_index
        }) {
            let symptom = Symptom {
                at: needs_roles.then(|| scene.responder(read)).flatten(),
                ..SymptomKind::StaleRead.into()
            };
            let ended = read.ended.unwrap_or(read.invoked);
            if let Some(entry) = entries
                .iter()
                .find(|entry| names(entry, &symptom, ended.time_ns, &scene.faults))
            {
                reads.insert(ended.index, (read.clone(), entry));
                read.invoked = Point::default();
            }
        }
        Relaxed {
            history,
            operations,
            reads,
        }
    }

    /// Replaces the violated checks of operations. Returns the entries that made a difference.
    pub(crate) fn recheck(&self, report: &mut Report, recheck: &Recheck<'_>) -> Vec<Accepted> {
        if self.reads.is_empty() {
            return Vec::new();
        }
        let before = report.clone();
        self.replace(report, recheck(&self.backdated()), |name| {
            name != positions::NAME
        });
        if before
            .checks
            .iter()
            .any(|check| check.name == positions::NAME && check.verdict == Verdict::Invalid)
        {
            self.replace(report, recheck(&self.marked()), |name| {
                name == positions::NAME
            });
        }
        let remaining = blamed(report);
        let cleared = blamed(&before)
            .into_iter()
            .filter(|index| !remaining.contains(index));
        let mut used = Vec::from_iter(cleared.filter_map(|index| self.reads.get(&index)));
        if used.is_empty()
            && before
                .checks
                .iter()
                .zip(&report.checks)
                .any(|(old, new)| old.verdict != new.verdict)
        {
            used.extend(self.reads.values());
        }
        used.into_iter()
            .map(|(_, entry)| (*entry).clone())
            .collect()
    }

    /// Checks linearizability without the key of the counterexample. Returns `false`, and changes
    /// nothing, if no other key has a violation or is undecided.
    pub(crate) fn drop_violated_key(&mut self, report: &mut Report, recheck: &Recheck<'_>) -> bool {
        let Some(first) = report
            .counterexample
            .as_ref()
            .and_then(|found| found.core.first())
        else {
            return false;
        };
        self.operations
            .retain(|operation| operation.key != first.operation.key);
        let objects =
            |check: &Check| check.name == linearizability::NAME && check.verdict != Verdict::Valid;
        let again = recheck(&self.backdated()).filter(|again| again.checks.iter().any(objects));
        let has_more = again.is_some();
        self.replace(report, again, |name| name == linearizability::NAME);
        has_more
    }

    fn backdated(&self) -> History {
        History::from_operations(&self.operations)
    }

    /// Returns the history with the mark by which the check of positions knows such reads.
    fn marked(&self) -> History {
        let mut marked = History::default();
        for (at, event) in self.history.events.iter().enumerate() {
            let mut position = self.history.events.log_position(at);
            position.stale |= self.reads.contains_key(&event.index);
            marked.events.push_at(event, position);
        }
        marked
    }

    /// Takes over the results of some violated checks, with their operations as they were recorded.
    fn replace(&self, report: &mut Report, again: Option<Report>, is_wanted: fn(&str) -> bool) {
        let Some(mut again) = again else { return };
        let recorded = |index: Option<u64>| Some(&self.reads.get(&index?)?.0);
        for mut new in again.checks.drain(..).filter(|check| is_wanted(check.name)) {
            let Some(old) = report
                .checks
                .iter_mut()
                .find(|old| old.name == new.name && old.verdict == Verdict::Invalid)
            else {
                continue;
            };
            let anomalies = new
                .findings
                .iter_mut()
                .flat_map(|findings| &mut findings.anomalies);
            for witness in anomalies.flat_map(|anomaly| &mut anomaly.operations) {
                *witness = recorded(witness.end_index).map_or(witness.clone(), Into::into);
            }
            if new.name == linearizability::NAME {
                report.counterexample = again.counterexample.take();
                for core in report
                    .counterexample
                    .iter_mut()
                    .flat_map(|found| &mut found.core)
                {
                    core.operation = recorded(core.operation.ended.map(|ended| ended.index))
                        .unwrap_or(&core.operation)
                        .clone();
                }
                // They would be those of the changed history.
                report
                    .counterexample
                    .iter_mut()
                    .for_each(|found| found.guarantees = None);
            }
            if !self.reads.is_empty() {
                new.details.push(
                    "checked with stale reads allowed, except for the final reads (--settle delays those)".to_owned(),
                );
                new.reason.get_or_insert_with(|| {
                    format!("that reads are current, by the check `{}`", new.name)
                });
            }
            *old = new;
        }
    }
}

/// Returns the completions of the operations that show a report's violations.
fn blamed(report: &Report) -> Vec<u64> {
    let core = report.counterexample.iter().flat_map(|found| &found.core);
    let anomalies = report
        .checks
        .iter()
        .flat_map(|check| &check.findings)
        .flat_map(|findings| &findings.anomalies);
    let witnesses = anomalies
        .filter(|anomaly| anomaly.is_violation)
        .flat_map(|anomaly| &anomaly.operations);
    core.filter_map(|core| Some(core.operation.ended?.index))
        .chain(witnesses.filter_map(|witness| witness.end_index))
        .collect()
}
