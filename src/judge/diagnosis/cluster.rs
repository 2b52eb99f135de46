//! The findings about nodes: crashes, assertions, replicas and lack of progress.

use std::collections::{BTreeMap, BTreeSet};

use checkers::results::{Check, Concern};
use faults::kinds::Kind;
use histories::Outcome;

use super::finding::Finding;
use super::scene::{ROLE_LAG_NS, Scene, begin_ns, end_ns, hits, is};
use super::story::Line;
use crate::judge::checks::assertions::{self, Sequel};
use crate::judge::checks::{drivers, liveness, node_exits};
use crate::judge::values::is_read;
use crate::notes::Note;
use crate::notes::drivers::TestEnded;
use crate::notes::ending::{Nodes, Recovery, Replicas};
use crate::notes::incidents::{LogFailures, NodeExit};
use crate::notes::watch::Outage;
use crate::symptom::{Invariant, SymptomKind};
use crate::terminal::shortened;
use crate::units::span;

const ERROR_COLUMNS_MAX: usize = 120;

pub(super) fn failed_assertions(scene: &Scene<'_>) -> Vec<Finding> {
    let faults = scene.history.faults();
    let failures = assertions::Failure::all(&scene.nemesis, &faults).into_iter();
    let failures = failures.filter(|failure| failure.sequel() != Some(Sequel::Exited));
    Vec::from_iter(failures.map(|failure| {
        let (text, assertion) = (failure.describe(), failure.assertion);
        let symptom = SymptomKind::FailedAssertion.with_site(&assertion.message);
        // It may be the assertion of a test.
        let node = Some(assertion.who).filter(|who| scene.nodes().contains(who));
        let details = Some(assertion.details).filter(|details| !details.is_empty());
        Finding {
            invariant: Some(Invariant::Asserted(assertion.message)),
            remarks: Vec::from_iter(details.map(|details| format!("Its details: {details}."))),
            ..Finding::at(scene, symptom, failure.at_ns, text).on(node)
        }
    }))
}

pub(super) fn failed_tests(scene: &Scene<'_>) -> Vec<Finding> {
    let failures = TestEnded::all(&scene.nemesis).filter_map(drivers::Failure::of);
    Vec::from_iter(failures.map(|failure| {
        Finding {
            from_ns: failure.from_ns,
            focus_ns: failure.from_ns,
            remarks: Vec::from_iter(
                failure
                    .last_lines
                    .last()
                    .map(|line| format!("Its last line: {line}.")),
            ),
            ..Finding::at(
                scene,
                SymptomKind::FailedTest.with_site(failure.name),
                failure.to_ns,
                failure.reason,
            )
        }
    }))
}

pub(super) fn crash(scene: &Scene<'_>) -> Option<Finding> {
    let faults = scene.history.faults();
    let first = node_exits::blamed(&scene.nemesis, &faults)?;
    let symptom = SymptomKind::Crash.with_site(first.identity());
    Some(Finding::at(scene, symptom, first.at_ns, first.headline()).on([first.note.node]))
}

pub(super) fn logged_failures(scene: &Scene<'_>) -> Vec<Finding> {
    let noted = LogFailures::last(&scene.nemesis).and_then(|noted| noted.ok());
    let lines = noted
        .into_iter()
        .flat_map(|failures| failures.lines)
        .filter(|line| line.under.is_none());
    Vec::from_iter(lines.map(|line| {
        // Times, ids and addresses differ from run to run.
        let first = line
            .text
            .split(" | ")
            .take(1)
            .flat_map(|text| text.split([' ', ',']));
        let words = Vec::from_iter(
            first.filter(|word| !word.is_empty() && !word.contains(char::is_numeric)),
        );
        let symptom = SymptomKind::LoggedFailure.with_site(words.join(" "));
        // The note does not say when the line was written.
        Finding {
            from_ns: scene.end_ns(),
            focus_ns: 0,
            ..Finding::at(
                scene,
                symptom,
                scene.end_ns(),
                format!("by the end of the run, a log has {}", line.text),
            )
        }
    }))
}

/// The final comparison concerns the nodes that differ from a majority, or else all that it compared.
pub(super) fn replicas(scene: &Scene<'_>, check: &Check) -> Finding {
    let noted = Replicas::last(&scene.nemesis);
    let at_ns = noted.as_ref().map_or(scene.end_ns(), |noted| noted.time_ns);
    let states = noted
        .and_then(|noted| noted.ok()?.states)
        .unwrap_or_default();
    let digests = Vec::from_iter(states.digests.iter());
    let odd = digests.iter().filter(|(_, own)| {
        2 * digests.iter().filter(|(_, other)| other == own).count() <= digests.len()
    });
    let nodes = odd
        .map(|(node, _)| node.to_string())
        .chain(states.behind.clone());
    let kind = match check.concern() {
        Concern::Liveness => SymptomKind::StuckReplica,
        _ => SymptomKind::ReplicasDiffer,
    };
    Finding::at(scene, kind, at_ns, check.reason.clone().unwrap_or_default()).on(nodes)
}

pub(super) fn nodes_down(scene: &Scene<'_>) -> Vec<Finding> {
    let Some((at_ns, nodes)) =
        Nodes::last(&scene.nemesis).and_then(|noted| Some((noted.time_ns, noted.ok()?)))
    else {
        return Vec::new();
    };
    let is_damaged = |node| {
        scene
            .faults
            .iter()
            .any(|fault| hits(fault, node) && is(fault, Kind::damage_lasts))
    };
    let down = nodes.problems.iter().filter(|(node, _)| !is_damaged(node));
    Vec::from_iter(down.filter_map(|(node, why)| {
        let text = format!(
            "{node} still does not serve, though no fault is left: {}",
            why.as_ref()?
        );
        let mut finding =
            Finding::at(scene, SymptomKind::NodeDown, at_ns, text).on([node.to_owned()]);
        finding.symptom.site = NodeExit::exception_at_start(&scene.nemesis, node)
            .map(|exception| exception.identity());
        let polls = scene
            .roles
            .said
            .iter()
            .rev()
            .filter(|role| role.node == node);
        if let Some(silent) = polls.take_while(|role| !role.answers).last() {
            finding.from_ns = silent.at_ns.saturating_sub(ROLE_LAG_NS);
            finding.focus_ns = silent.at_ns;
            finding.evidence.insert(
                0,
                Line {
                    at_ns: silent.at_ns,
                    text: format!("{node} stops answering for good"),
                },
            );
        }
        Some(finding)
    }))
}

pub(super) fn no_progress(scene: &Scene<'_>, check: &Check) -> Finding {
    let outages = Outage::all(&scene.nemesis).filter(|_| check.name == liveness::NAME);
    let outages = outages.filter_map(|noted| {
        Some((
            noted.time_ns,
            noted.ok()?.since_ms.saturating_mul(1_000_000),
        ))
    });
    let (at_ns, from_ns) = outages
        .max_by_key(|(to_ns, from_ns)| to_ns.saturating_sub(*from_ns))
        .unwrap_or_else(|| {
            let at_ns =
                Recovery::last(&scene.nemesis).map_or(scene.end_ns(), |noted| noted.time_ns);
            let healed = scene
                .faults
                .iter()
                .map(|fault| fault.heal.map_or(begin_ns(fault), |heal| heal.time_ns));
            let (healed_ns, operations) =
                (healed.max().unwrap_or(at_ns), scene.history.operations());
            let latest_first = (0..operations.len())
                .rev()
                .map(|number| operations.get(number));
            let mut updates = latest_first
                .filter(|operation| operation.outcome == Outcome::Ok && !is_read(operation));
            (
                at_ns,
                updates
                    .find(|update| end_ns(update) <= healed_ns)
                    .as_ref()
                    .map_or(0, end_ns),
            )
        });
    let text = format!(
        "no update has succeeded for {}",
        span(at_ns.saturating_sub(from_ns))
    );
    let mut finding = Finding {
        from_ns,
        focus_ns: from_ns,
        ..Finding::at(scene, SymptomKind::NoProgress, at_ns, text)
    };
    let leader = scene
        .roles
        .leader_at(from_ns.midpoint(at_ns))
        .and_then(|leader| leader.node.as_ref());
    finding
        .remarks
        .extend(match (leaderless_terms(scene, &finding), leader) {
            (Some([first, last]), _) => Some(format!(
                "Elections kept failing: no node was seen to lead in terms {first} to {last}."
            )),
            (None, Some(leader)) => Some(format!(
                "Halfway through that time, {leader} claimed to lead."
            )),
            (None, None) => None,
        });
    finding
        .remarks
        .extend(commonest_error(scene, from_ns, at_ns));
    finding
}

/// Quotes what most updates of this time were told, since a stuck node often says why.
fn commonest_error(scene: &Scene<'_>, from_ns: u64, to_ns: u64) -> Option<String> {
    let mut counts: BTreeMap<_, u64> = BTreeMap::new();
    for operation in scene.history.operations().iter() {
        if !is_read(&operation) && (from_ns..=to_ns).contains(&operation.invoked.time_ns) {
            *counts.entry(operation.error).or_default() += 1;
        }
    }
    let total: u64 = counts.values().sum();
    let (error, count) = counts.into_iter().max_by_key(|(_, count)| *count)?;
    let error = error.filter(|_| 2 * count > total)?;
    Some(format!(
        "{count} of {total} updates in that time got the error: {}",
        shortened(&error, ERROR_COLUMNS_MAX)
    ))
}

/// Returns the first and the last of the longest row of terms without a leader, if it has several.
pub(super) fn leaderless_terms(scene: &Scene<'_>, finding: &Finding) -> Option<[u64; 2]> {
    let polled = scene
        .roles
        .said
        .iter()
        .map(|role| (role.at_ns, role.leads, role.term));
    let logged = scene.steps.iter().map(|step| {
        (
            step.at_ns,
            step.logged.event == faults::schedule::Event::Leader,
            step.logged.term,
        )
    });
    let (mut terms, mut led) = (BTreeSet::new(), BTreeSet::new());
    for (at_ns, leads, term) in polled.chain(logged) {
        led.extend(term.filter(|_| leads));
        terms.extend(term.filter(|_| leads || (finding.from_ns..=finding.at_ns).contains(&at_ns)));
    }
    let terms = Vec::from_iter(terms);
    match terms
        .split(|term| led.contains(term))
        .max_by_key(|row| row.len())?
    {
        [first, .., last] => Some([*first, *last]),
        _ => None,
    }
}
