//! The findings about nodes: crashes, assertions, replicas and nodes that stay down.

use checkers::results::{Check, Concern};
use faults::kinds::Kind;
use faults::schedule::Event;
use histories::FaultSpan;

use super::finding::Finding;
use super::scene::{ROLE_LAG_NS, Scene};
use super::story::{Citation, Line};
use crate::judge::checks::assertions::{self, Sequel};
use crate::judge::checks::bounds;
use crate::judge::checks::{drivers, logs, node_exits, replicas};
use crate::judge::spans::{begin_ns, hits, is};
use crate::notes::drivers::TestEnded;
use crate::notes::ending::{Nodes, Recovery, Replicas};
use crate::notes::events::Step;
use crate::notes::groups::Within;
use crate::notes::incidents::{LogFailures, LoggedCrash, NodeExit};
use crate::notes::inside::FailedAssertion;
use crate::notes::usage::Usage;
use crate::notes::{Note, Noted};
use crate::symptom::{Invariant, SymptomKind, constant_words};

/// A cluster at rest has no reason to send one node this many snapshots.
const ENDLESS_SNAPSHOTS_MIN: usize = 3;

pub(super) fn failed_assertions(scene: &Scene<'_>) -> Vec<Finding> {
    let faults = scene.history.faults();
    let failures = assertions::Failure::all(&scene.nemesis, &faults).into_iter();
    let failures = failures.filter(|failure| failure.sequel() != Some(Sequel::Exited));
    Vec::from_iter(failures.map(|failure| {
        let (text, assertion) = (failure.describe(), failure.assertion);
        let events = scene.cite(failure.at_ns..=failure.at_ns, |noted: FailedAssertion| {
            noted == assertion
        });
        let symptom = SymptomKind::FailedAssertion.with_site(&assertion.message);
        // It may be the assertion of a test.
        let node = Some(assertion.who).filter(|who| scene.nodes().contains(who));
        let details = Some(assertion.details).filter(|details| !details.is_empty());
        Finding {
            invariant: Some(Invariant::Asserted(assertion.message)),
            remarks: Vec::from_iter(details.map(|details| format!("Its details: {details}."))),
            ..Finding::of_line(scene, symptom, Line::new(failure.at_ns, text, events)).on(node)
        }
    }))
}

pub(super) fn failed_tests(scene: &Scene<'_>) -> Vec<Finding> {
    let failures = TestEnded::all(&scene.nemesis).filter_map(drivers::Failure::of);
    Vec::from_iter(failures.map(|failure| {
        let events = scene.cite(failure.to_ns..=failure.to_ns, |test: TestEnded| {
            test.name == failure.name
        });
        Finding {
            from_ns: failure.from_ns,
            focus_ns: failure.from_ns,
            remarks: Vec::from_iter(
                failure
                    .last_lines
                    .last()
                    .map(|line| format!("Its last line: {line}.")),
            ),
            ..Finding::of_line(
                scene,
                SymptomKind::FailedTest.with_site(failure.name),
                Line::new(failure.to_ns, failure.reason, events),
            )
        }
    }))
}

pub(super) fn crash(scene: &Scene<'_>) -> Option<Finding> {
    let faults = scene.history.faults();
    let first = node_exits::blamed(&scene.nemesis, &faults)?;
    let symptom = SymptomKind::Crash.with_site(first.identity());
    let exits = scene.cite(first.at_ns..=first.at_ns, |exit: NodeExit| {
        exit.node == first.note.node
    });
    let reports = scene.cite(.., |report: LoggedCrash| {
        report.node == first.note.node && Some(report.crash) == first.note.crash
    });
    let line = Line::new(first.at_ns, first.headline(), [exits, reports].concat());
    Some(Finding::of_line(scene, symptom, line).on([first.note.node]))
}

pub(super) fn logged_failures(scene: &Scene<'_>) -> Vec<Finding> {
    let noted = LogFailures::last(&scene.nemesis).and_then(|noted| noted.ok());
    let lines = noted
        .into_iter()
        .flat_map(|failures| failures.lines)
        .filter(|line| logs::is_blamed(line, &scene.faults));
    Vec::from_iter(lines.map(|line| {
        let first = line.text.split(" | ").next().unwrap_or_default();
        let symptom = SymptomKind::LoggedFailure.with_site(constant_words(first));
        let text = format!("by the end of the run, a log has {}", line.text);
        let line = Line::new(scene.end_ns(), text, scene.cite(.., |_: LogFailures| true));
        // The note does not say when the line was written.
        Finding {
            from_ns: scene.end_ns(),
            focus_ns: 0,
            ..Finding::of_line(scene, symptom, line)
        }
    }))
}

/// The final comparison concerns the nodes that differ from a majority, or else all that it compared.
pub(super) fn replicas(scene: &Scene<'_>, check: &Check) -> Finding {
    let noted =
        replicas::of_violated_raft_group(&scene.nemesis).or_else(|| Replicas::last(&scene.nemesis));
    let at_ns = noted.as_ref().map_or(scene.end_ns(), |noted| noted.time_ns);
    let note = noted.and_then(|noted| noted.ok());
    let (raft_group, states) = note
        .map(|note| (note.raft_group, note.states))
        .unwrap_or_default();
    let states = states.unwrap_or_default();
    let own_steps = raft_group
        .clone()
        .map(|name| Step::of_group(&scene.nemesis, &scene.main.seen(Within::One(name))));
    let digests = Vec::from_iter(states.digests.iter());
    let odd = digests.iter().filter(|(_, own)| {
        2 * digests.iter().filter(|(_, other)| other == own).count() <= digests.len()
    });
    let nodes = Vec::from_iter(
        odd.map(|(node, _)| node.to_string())
            .chain(states.behind.clone()),
    );
    let rest_ns = Recovery::last(&scene.nemesis).map_or(at_ns, |noted| noted.time_ns);
    let installs_endlessly = |node: &String| {
        let at_rest = own_steps
            .as_ref()
            .unwrap_or(&scene.steps)
            .iter()
            .filter(|step| step.at_ns >= rest_ns);
        let installs = at_rest.filter(|step| {
            step.logged.node == *node && step.logged.event == Event::SnapshotInstalled
        });
        installs.count() >= ENDLESS_SNAPSHOTS_MIN
    };
    let symptom = match check.concern() {
        Concern::Liveness if nodes.iter().any(installs_endlessly) => {
            SymptomKind::StuckReplica.with_site("endless snapshots")
        }
        Concern::Liveness => SymptomKind::StuckReplica.into(),
        _ => SymptomKind::ReplicasDiffer.into(),
    };
    let text = check.reason.clone().unwrap_or_default();
    let mut line = Line::new(at_ns, text, scene.cite(.., |_: Replicas| true));
    let anomaly = check
        .findings
        .iter()
        .flat_map(|findings| &findings.anomalies)
        .find(|anomaly| anomaly.is_violation);
    let reads = anomaly.iter().flat_map(|anomaly| &anomaly.operations);
    line.events
        .extend(reads.filter_map(|read| read.end_index.map(Citation::Completion)));
    Finding {
        raft_group,
        ..Finding::of_line(scene, symptom, line).on(nodes)
    }
}

pub(super) fn nodes_down(scene: &Scene<'_>) -> Vec<Finding> {
    let Some((at_ns, nodes)) =
        Nodes::last(&scene.nemesis).and_then(|noted| Some((noted.time_ns, noted.ok()?)))
    else {
        return Vec::new();
    };
    let is_damaged =
        |node| (scene.faults.iter()).any(|it| hits(it, node) && is(it, Kind::damage_lasts));
    let down = nodes.problems.iter().filter(|(node, _)| !is_damaged(node));
    Vec::from_iter(down.filter_map(|(node, why)| {
        let text = format!(
            "{node} still does not serve, though no fault is left: {}",
            why.as_ref()?
        );
        let line = Line::new(at_ns, text, scene.cite(at_ns..=at_ns, |_: Nodes| true));
        let mut finding = Finding::of_line(scene, SymptomKind::NodeDown, line).on([node.to_owned()]);
        let polls = scene.roles.said.iter().rev().filter(|role| role.node == node);
        let alive_ns = polls.clone().find(|role| role.answers).map_or(0, |role| role.at_ns);
        // Without a site, it would join the problem of any node that is down.
        finding.symptom.site = match last_exit(scene, node, alive_ns.saturating_sub(ROLE_LAG_NS)) {
            Some(exit) => (exit.crash)
                .or(exit.failed_starts.and(exit.error))
                .map(|cause| cause.identity()),
            None => Some("running but not serving".to_owned()),
        };
        if let Some(fault) = survived_disk_error(scene, node, at_ns) {
            finding.symptom.site = Some("not restarted since a disk error".to_owned());
            finding.remarks.push(format!(
                "{node} has kept running since fault {} ({}). Some systems stop serving after a disk \
                 error on purpose, until they are restarted.",
                fault.id, fault.kind
            ));
        }
        if let Some(silent) = polls.take_while(|role| !role.answers).last() {
            finding.from_ns = silent.at_ns.saturating_sub(ROLE_LAG_NS);
            finding.focus_ns = silent.at_ns;
            let (at_ns, text) = (silent.at_ns, format!("{node} stops reporting a role for good"));
            let events = scene.cite_reports(&scene.main, at_ns..=at_ns, |own, _| own == node);
            finding.evidence.insert(0, Line::new(at_ns, text, events));
        }
        Some(finding)
    }))
}

/// Returns the last disk error of a node, if the same process still runs at `at_ns`.
fn survived_disk_error<'a>(scene: &'a Scene<'_>, node: &str, at_ns: u64) -> Option<&'a FaultSpan> {
    let fails_writes = |kind| matches!(kind, Kind::IoError | Kind::DiskFull);
    let fault = scene.faults.iter().rfind(|fault| {
        hits(fault, node) && is(fault, fails_writes) && fault.effective != Some(false)
    })?;
    let from_ns = begin_ns(fault);
    (last_exit(scene, node, from_ns).is_none() && !scene.was_restarted(node, from_ns, at_ns))
        .then_some(fault)
}

/// Returns how a node last ended by itself, if it has since `from_ns`.
fn last_exit(scene: &Scene<'_>, node: &str, from_ns: u64) -> Option<NodeExit> {
    NodeExit::all(&scene.nemesis)
        .filter(|noted| noted.time_ns >= from_ns)
        .filter_map(|noted| noted.ok())
        .filter(|exit| exit.node == node)
        .last()
}

/// Returns a finding for each measure that exceeded its bound.
pub(super) fn excesses(scene: &Scene<'_>) -> Vec<Finding> {
    let Some(Noted {
        index,
        note: Ok(usage),
        ..
    }) = Usage::last(&scene.nemesis)
    else {
        return Vec::new();
    };
    let finding = |it: bounds::Excess<'_>| {
        let symptom = SymptomKind::ExceededBound.with_site(&it.series.measure);
        let line = Line::new(it.at_ns, it.text, [Citation::Note(index)]);
        let finding = Finding::of_line(scene, symptom, line);
        // It has built up over the whole run, so the last events do not explain it.
        Finding {
            from_ns: it.at_ns,
            ..finding.on([it.series.node.clone()])
        }
    };
    bounds::excesses(&usage).into_iter().map(finding).collect()
}
