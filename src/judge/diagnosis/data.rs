//! The findings about what clients saw.

use std::collections::{BTreeSet, HashSet};

use checkers::Pattern;
use checkers::results::{Anomaly, Check, Counterexample};
use histories::{Operation, Outcome};

use super::fate::Miss;
use super::finding::Finding;
use super::scene::{Scene, end_ns, witnesses};
use super::story;
use super::story::Line;
use crate::judge::checks::{digests, linearizability, positions};
use crate::judge::failed_writes;
use crate::judge::values::{is_refused, seen, written};
use crate::symptom::{Symptom, SymptomKind};

/// The most operations in a story. The proof lists all.
const TOLD_MAX: usize = 4;

/// Returns the finding of the counterexample, or one for each kind of anomaly.
pub(super) fn of_check(scene: &Scene<'_>, check: &Check) -> Vec<Finding> {
    if check.name == linearizability::NAME {
        let found = scene.report.counterexample.iter();
        return found
            .filter_map(|found| of_counterexample(scene, found))
            .collect();
    }
    let mut kinds = BTreeSet::new();
    let anomalies = check
        .findings
        .iter()
        .flat_map(|findings| &findings.anomalies);
    let firsts = anomalies.filter(|anomaly| {
        anomaly.is_violation && kinds.insert((anomaly.kind, anomaly.pattern.map(Pattern::as_str)))
    });
    firsts
        .map(|anomaly| of_anomaly(scene, check, anomaly))
        .collect()
}

/// Returns the operations that may be at fault, the likeliest first.
pub(super) fn suspects(found: &Counterexample) -> impl Iterator<Item = &Operation> {
    found
        .suspects()
        .filter_map(|place| Some(&found.core.get(place)?.operation))
}

fn of_counterexample(scene: &Scene<'_>, found: &Counterexample) -> Option<Finding> {
    let operations = Vec::from_iter(found.core.iter().map(|core| core.operation.clone()));
    let culprit = operations.get(found.culprit)?;
    let by_pattern = || {
        let kind = match found.pattern? {
            Pattern::LostUpdate => SymptomKind::LostWrite,
            // Replicas that differ each apply an update once, which fits this pattern too.
            Pattern::AppliedTwice
                if scene.violated(digests::NAME).is_some()
                    && operations.iter().any(|other| other.node != culprit.node) =>
            {
                SymptomKind::ReplicasDiffer
            }
            Pattern::AppliedTwice => SymptomKind::AppliedTwice,
            Pattern::OutOfNowhere => SymptomKind::UnwrittenValue,
            pattern @ (Pattern::TwoHolders | Pattern::LeaseEndedEarly) => {
                let symptom = SymptomKind::Anomaly.with_site(pattern.as_str());
                return Some(shown_by(scene, symptom, &operations));
            }
            Pattern::StaleRead | Pattern::OrderReversed | Pattern::LostWrite => return None,
        };
        let mut finding = shown_by(scene, kind, &operations);
        finding
            .remarks
            .extend((found.pattern == Some(Pattern::LostUpdate)).then(|| {
                "Two acknowledged updates replaced the same state, so one of them is lost."
                    .to_owned()
            }));
        Some(finding)
    };
    let by_fate = || {
        // A proof that blames the first of two reads need not list the write that it missed.
        let unlisted = || {
            let all = scene.history.operations();
            let sources = Vec::from_iter(all.iter().filter(|update| {
                update.key == culprit.key
                    && !is_refused(update)
                    && !written(update).is_empty()
                    && seen(culprit) != Some(written(update))
                    && operations
                        .iter()
                        .any(|other| seen(other) == Some(written(update)))
            }));
            predecessor(&sources, culprit).cloned()
        };
        // Where values cannot tell which update was missed, it is one whose end the proof needs.
        let needed = (found.core.iter()).filter(|it| it.is_bounded() || seen(culprit).is_some());
        let needed = Vec::from_iter(needed.map(|it| it.operation.clone()));
        let missed = predecessor(&needed, culprit)
            .or_else(|| predecessor(&operations, culprit))
            .cloned()
            .or_else(unlisted)
            .filter(|_| {
                matches!(
                    found.pattern,
                    Some(Pattern::StaleRead | Pattern::OrderReversed | Pattern::LostWrite)
                )
            })?;
        let mut finding = Miss::new(scene, &missed, culprit).finding();
        let is_renamed = found.pattern == Some(Pattern::StaleRead)
            && finding.symptom.kind < SymptomKind::StaleRead;
        finding.remarks.extend(is_renamed.then(|| {
            "Taken alone, the operations of the proof look like a stale read.".to_owned()
        }));
        Some(finding)
    };
    let mut finding = refused_write(scene, culprit)
        .or_else(|| applied_twice(scene, &operations, culprit))
        .or_else(|| met_itself(scene, &operations, culprit))
        .or_else(by_pattern)
        .or_else(by_fate)
        .or_else(|| {
            super::invariant::of_digests(scene).filter(|conflict| conflict.at_ns <= end_ns(culprit))
        })
        .unwrap_or_else(|| shown_by(scene, SymptomKind::Inconsistent, &operations));
    // Of two updates that replaced one state, a story tells both.
    if !found.other_suspects.is_empty() && found.pattern != Some(Pattern::LostUpdate) {
        let names = Vec::from_iter(suspects(found).map(story::call_on_node));
        finding.remarks.push(format!(
            "That is one reading: the wrong answer may be {}.",
            names.join(" or ")
        ));
    }
    Some(Finding {
        operations,
        ..finding
    })
}

fn of_anomaly(scene: &Scene<'_>, check: &Check, anomaly: &Anomaly) -> Finding {
    let operations = witnesses(scene.history, anomaly);
    if let (positions::NAME, [earlier, later]) = (check.name, &operations[..]) {
        let finding = Miss::new(scene, earlier, later).of_positions();
        return Finding {
            operations,
            ..finding
        };
    }
    let is_of_transactions = check
        .findings
        .as_ref()
        .is_some_and(|findings| findings.isolation.is_some());
    let last = operations.last();
    let symptom = match anomaly.pattern {
        Some(Pattern::LostWrite) => SymptomKind::LostWrite.into(),
        Some(Pattern::AppliedTwice) => SymptomKind::AppliedTwice.into(),
        Some(Pattern::StaleRead) => Symptom {
            at: last.and_then(|read| scene.responder(read)),
            ..SymptomKind::StaleRead.into()
        },
        _ if operations
            .iter()
            .any(|operation| operation.outcome == Outcome::Fail) =>
        {
            SymptomKind::RefusedWrite.into()
        }
        Some(Pattern::OutOfNowhere) => match last.and_then(|read| refused_write(scene, read)) {
            Some(refused) => return refused,
            None => SymptomKind::UnwrittenValue.into(),
        },
        Some(pattern @ Pattern::TwoHolders) => SymptomKind::Anomaly.with_site(pattern.as_str()),
        _ if is_of_transactions => SymptomKind::Isolation.with_site(anomaly.kind),
        // The model has seen the same violation, under a name that other workloads share.
        _ if scene
            .report
            .counterexample
            .as_ref()
            .is_some_and(|found| found.pattern.is_some()) =>
        {
            SymptomKind::Inconsistent.into()
        }
        _ => SymptomKind::Anomaly.with_site(format!("{}: {}", check.name, anomaly.kind)),
    };
    let mut finding = shown_by(scene, symptom, &operations);
    if let ([] | [_], SymptomKind::LostWrite) | ([], _) = (&operations[..], finding.symptom.kind) {
        // Only the end of the run shows that something never came back.
        (finding.at_ns, finding.nodes) = (scene.end_ns(), BTreeSet::new());
        finding.evidence.push(scene.at_end(&anomaly.text));
    }
    finding
}

/// Returns a finding with the time and the nodes of these operations.
pub(super) fn shown_by(
    scene: &Scene<'_>,
    symptom: impl Into<Symptom>,
    operations: &[Operation],
) -> Finding {
    let mut told = Vec::from_iter(
        operations
            .iter()
            .map(|operation| (story::of_operation(scene, operation), operation)),
    );
    told.sort_by_key(|(line, _)| line.at_ns);
    told.drain(..told.len().saturating_sub(TOLD_MAX));
    let (evidence, told): (Vec<Line>, Vec<&Operation>) = told.into_iter().unzip();
    let at_ns = evidence.last().map_or(0, |line| line.at_ns);
    let finding = Finding::at(scene, symptom, at_ns).on(told
        .iter()
        .filter_map(|operation| operation.node.as_deref().map(String::from)));
    let focus_ns = told
        .iter()
        .map(|operation| operation.invoked.time_ns)
        .min()
        .unwrap_or(0);
    Finding {
        // One operation does not tell when its value was made up.
        from_ns: if told.len() > 1 {
            focus_ns
        } else {
            finding.from_ns
        },
        focus_ns,
        evidence,
        operations: operations.to_vec(),
        ..finding
    }
}

fn refused_write(scene: &Scene<'_>, reader: &Operation) -> Option<Finding> {
    let write = failed_writes::source(reader, &scene.history.operations())?;
    // A counter's sum may equal an increment by chance.
    (&*write.f != "add" || reader.output.as_list().is_some()).then(|| {
        let remark = "Either the system applied what it refused, or the client takes an unknown outcome for a failure.";
        let remark = repetition(&write).unwrap_or_else(|| remark.to_owned());
        Finding { remarks: vec![remark], ..shown_by(scene, SymptomKind::RefusedWrite, &[write, reader.clone()]) }
    })
}

/// A retried `delete` or `cas` that answers no may have found its own effect, and missed nothing.
fn met_itself(scene: &Scene<'_>, operations: &[Operation], culprit: &Operation) -> Option<Finding> {
    let is_denied = matches!(&*culprit.f, "delete" | "cas") && culprit.output == false.into();
    Some(Finding {
        remarks: vec![repetition(culprit).filter(|_| is_denied)?],
        ..shown_by(scene, SymptomKind::Inconsistent, operations)
    })
}

fn repetition(update: &Operation) -> Option<String> {
    was_retried(update).then(|| {
        format!(
            "The {} went to {}. An early attempt may have taken effect, and a retry have given the answer.",
            update.f,
            update.path.join(", ")
        )
    })
}

/// A result has an element twice that was written once. Or a value was read, was replaced while
/// its write was being retried, and was then read again.
fn applied_twice(
    scene: &Scene<'_>,
    operations: &[Operation],
    culprit: &Operation,
) -> Option<Finding> {
    let found = seen(culprit)?;
    let repeated = || {
        let mut distinct = HashSet::new();
        let twice = found.iter().find(|element| !distinct.insert(*element))?;
        let all = scene.history.operations();
        let mut sources = all.iter().filter(|update| {
            update.key == culprit.key && !is_refused(update) && written(update).contains(twice)
        });
        let source = sources.next().filter(|_| sources.next().is_none())?;
        let mut finding = shown_by(
            scene,
            SymptomKind::AppliedTwice,
            &[source.clone(), culprit.clone()],
        );
        let twice = checkers::brief(&twice.to_string());
        finding
            .remarks
            .push(format!("The answer has {twice} twice."));
        Some((source, finding))
    };
    let rewritten = || {
        let replacement = predecessor(operations, culprit)?;
        let write = operations.iter().find(|write| {
            was_retried(write)
                && written(write) == found
                && end_ns(write) > replacement.invoked.time_ns
        })?;
        operations.iter().find(|read| {
            seen(read).as_ref() == Some(&found) && end_ns(read) < culprit.invoked.time_ns
        })?;
        let mut finding = shown_by(scene, SymptomKind::Inconsistent, operations);
        finding.remarks.push(
            "An old value came back: its update was applied twice, or the later ones were missed."
                .to_owned(),
        );
        Some((write.clone(), finding))
    };
    let (source, mut finding) = repeated().or_else(rewritten)?;
    finding.remarks.extend(was_retried(&source).then(|| {
        format!(
            "The update was retried: it went to {}.",
            source.path.join(", ")
        )
    }));
    Some(finding)
}

/// Returns whether a request reached some node twice. A single redirect is no retry.
fn was_retried(operation: &Operation) -> bool {
    BTreeSet::from_iter(&operation.path).len() < operation.path.len()
}

/// Returns the last operation that had ended before the culprit began, and had left another state
/// than the culprit found.
fn predecessor<'a>(operations: &'a [Operation], culprit: &Operation) -> Option<&'a Operation> {
    let found = seen(culprit);
    let left = |operation: &Operation| {
        Some(written(operation))
            .filter(|elements| !elements.is_empty())
            .or_else(|| seen(operation))
    };
    let earlier = operations.iter().filter(|operation| {
        operation.outcome == Outcome::Ok
            && operation
                .ended
                .is_some_and(|ended| ended.index < culprit.invoked.index)
    });
    let is_missing = |operation| {
        left(operation)
            .zip(found.as_ref())
            .is_some_and(|(left, found)| left.iter().any(|element| !found.contains(element)))
    };
    earlier.max_by_key(|operation| {
        (
            is_missing(*operation),
            found.is_some() && left(operation) != found,
            end_ns(operation),
        )
    })
}
