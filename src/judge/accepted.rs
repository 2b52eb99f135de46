//! Takes the accepted problems out of a report, and checks what they would have hidden.

mod stale_reads;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use checkers::Verdict;
use checkers::results::{Check, Concern, Report};
use histories::{Event, FaultSpan, History};

use super::checks::raft::{self, Rulings};
use super::checks::{checkpoints, linearizability};
use super::crashes::{Incident, Standing};
use super::diagnosis::{Finding, Scene};
use super::record::Record;
use crate::notes::Note;
use crate::notes::setup::AcceptedProblems;
use crate::plan::accepted::Accepted;
use crate::symptom::{Invariant, Symptom, SymptomKind};

/// The result that names the accepted problems of a run.
pub(crate) const NAME: &str = "accepted";

/// Runs the checks of operations on a changed history.
pub(super) type Recheck<'a> = dyn Fn(&History) -> Option<Report> + 'a;

/// Returns the problems that a run accepts. A malformed note accepts none.
pub(super) fn listed(nemesis: &[Event]) -> Vec<Accepted> {
    let noted = AcceptedProblems::last(nemesis).and_then(|noted| noted.ok());
    noted.map_or_else(Vec::new, |AcceptedProblems(all)| all)
}

/// Returns whether an entry names a symptom that showed at this time.
pub(super) fn names(entry: &Accepted, symptom: &Symptom, at_ns: u64, faults: &[FaultSpan]) -> bool {
    let came_before = |kind: &str| {
        faults.iter().any(|fault| {
            *fault.kind == *kind && fault.inject.is_some_and(|inject| inject.time_ns <= at_ns)
        })
    };
    entry.may_name(symptom) && entry.after.is_none_or(|kind| came_before(kind.name()))
}

/// Returns whether an entry excuses a finding as it stands. A stale read never is excused: it is
/// allowed in a second check, which still sees everything else.
pub(super) fn applies(entry: &Accepted, scene: &Scene<'_>, finding: &Finding) -> bool {
    entry.symptom != SymptomKind::StaleRead
        && names(entry, &finding.symptom, finding.at_ns, &scene.faults)
        && (entry.invariant.is_none() || entry.invariant == finding.invariant)
}

/// Amends the report, and returns the accepted problems that showed.
pub(super) fn apply(
    history: &History,
    record: &Record<'_>,
    report: &mut Report,
    recheck: &Recheck<'_>,
) -> BTreeSet<Accepted> {
    let entries = listed(&record.nemesis);
    if entries.is_empty() || !record.is_run() {
        return BTreeSet::new();
    }
    let mut crashes = Incident::all(&record.nemesis, &record.faults);
    crashes.retain(|crash| crash.standing == Standing::Accepted);
    let mut shown = BTreeSet::from_iter(
        entries
            .iter()
            .filter(|entry| {
                crashes
                    .iter()
                    .any(|crash| crash.is_named_by(entry, &record.faults))
            })
            .cloned(),
    );
    if report.verdict == Verdict::Invalid {
        let mut relaxed = stale_reads::Relaxed::new(history, report, &entries);
        shown.extend(relaxed.recheck(report, recheck));
        // A counterexample is that of one key, and the next key may have another problem.
        while let Some(entry) = excuses(
            &entries,
            &Scene::new(history, report),
            linearizability::NAME,
        ) && relaxed.drop_violated_key(report, recheck)
        {
            shown.extend(entry);
        }
        shown.extend(excuse_checks(history, report, &entries));
        // An entry with the symptom of a remaining violation was probably meant for it.
        let findings = Scene::new(history, report).findings;
        for entry in entries.iter().filter(|entry| !shown.contains(entry)) {
            let alike = findings
                .iter()
                .find(|finding| finding.symptom.kind == entry.symptom);
            let is_its_check = |check: &&mut Check| {
                alike.is_some_and(|finding| {
                    finding.check == check.name && !entry.may_name(&finding.symptom)
                })
            };
            if let Some(check) = report.checks.iter_mut().find(is_its_check) {
                check.details.push(entry.unmatched());
            }
        }
    }
    let mut checks = std::mem::take(&mut report.checks);
    checks.splice(0..0, result(&shown));
    *report = Report::new(
        report.operations,
        report.keys,
        checks,
        report.counterexample.take(),
    );
    shown
}

/// Returns the entries that excuse the findings of a violated check, if each has one.
fn excuses(entries: &[Accepted], scene: &Scene<'_>, check: &str) -> Option<Vec<Accepted>> {
    let findings = scene
        .findings
        .iter()
        .filter(|finding| finding.check == check);
    let excuses: Option<Vec<_>> = findings
        .map(|finding| {
            entries
                .iter()
                .find(|entry| applies(entry, scene, finding))
                .cloned()
        })
        .collect();
    excuses.filter(|excuses| !excuses.is_empty())
}

fn excuse_checks(history: &History, report: &mut Report, entries: &[Accepted]) -> Vec<Accepted> {
    let (before, mut shown) = (report.clone(), Vec::new());
    let scene = Scene::new(history, &before);
    for check in &mut report.checks {
        if let Some(excuses) = excuses(entries, &scene, check.name) {
            shown.extend(excuses);
            report
                .counterexample
                .take_if(|_| check.name == linearizability::NAME);
            waive(check);
        } else if let Some(first) = scene
            .findings
            .iter()
            .find(|finding| finding.check == check.name)
            && scene.findings.iter().any(|finding| {
                finding.check == check.name
                    && entries.iter().any(|entry| applies(entry, &scene, finding))
            })
        {
            // The check's own reason may be about the accepted one.
            let reason = check.reason.replace(reason_of(history, first));
            check.details.splice(0..0, reason);
        }
    }
    // A cluster that is not whole cannot play the next scenario, so these do end a run.
    if shown.iter().any(|entry| {
        entry.symptom >= SymptomKind::NodeDown || entry.symptom == SymptomKind::ReplicasDiffer
    }) {
        let ended = report
            .checks
            .iter_mut()
            .filter(|check| check.name == checkpoints::NAME && check.verdict == Verdict::Unknown);
        ended.for_each(waive);
    }
    shown
}

/// Words a finding as the reason of its check.
fn reason_of(history: &History, finding: &Finding) -> String {
    let nemesis: Vec<Event> = history.events.nemesis().collect();
    let blamed = Rulings::of_run(&nemesis, &history.faults()).blamed;
    let violation = blamed.iter().find(|violation| {
        finding.check == raft::NAME && finding.invariant == Some(Invariant::Raft(violation.rule))
    });
    match violation {
        Some(violation) => violation.text.clone(),
        None => format!("{}: {}", finding.symptom, finding.describe()),
    }
}

fn waive(check: &mut Check) {
    let found = check
        .reason
        .take()
        .into_iter()
        .chain(check.details.drain(..));
    *check = Check::valid(check.name).with_details(found.collect());
    check.reason = Some(format!(
        "an accepted problem may hide others from the check `{}`",
        check.name
    ));
}

/// Returns the result that gives a valid report its reason, if any problem showed.
pub(super) fn result(shown: &BTreeSet<Accepted>) -> Option<Check> {
    let details = shown
        .iter()
        .map(|entry| format!("{}: {}", entry.fingerprint(), entry.reason));
    let mut check = Check::valid(NAME)
        .with_concern(Concern::ClientData)
        .with_details(details.collect());
    check.reason = Some(Accepted::caveat(shown)?);
    Some(check)
}

/// Returns whether a report is valid only because its problems are accepted.
pub(crate) fn qualifies(report: &Report) -> bool {
    report.leading().is_some_and(|check| check.name == NAME)
}
