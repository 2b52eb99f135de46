//! The story of a violation: its evidence, and what happened to its nodes meanwhile.

mod fault;
mod role;

use std::collections::{BTreeMap, BTreeSet};

use faults::aim::Shape;
use faults::evidence::Parameters;
use faults::kinds::{Family, Kind};
use faults::schedule::Event;
use histories::{FaultSpan, Operation, Outcome, Value};
use serde::{Deserialize, Serialize};

use super::finding::Finding;
use super::scene::{ROLE_LAG_NS, Scene, end_ns};
use crate::judge::checks::raft;
use crate::judge::spans::{hits, is};
use crate::judge::values::{is_read, is_refused};
use crate::judge::words::describe_operation;
use crate::notes::Note;
use crate::notes::events::{Logged, Step};
use crate::notes::groups::{Group, in_raft_group};
use crate::notes::incidents::NodeExit;
use crate::notes::roles::Roles;
use crate::symptom::{Invariant, Responder, SymptomKind};
use crate::terminal::shortened;
use crate::units::{precise_seconds, seconds};
use fault::of_fault;

const LINES_MAX: usize = 10;
const QUOTED_COLUMNS_MAX: usize = 200;

/// Returns the lines in order of time, and how many more there was no room for.
pub(super) fn tell(scene: &Scene<'_>, finding: &Finding) -> (Vec<Line>, u64) {
    if finding.check == raft::NAME {
        return (of_broken_rule(scene, finding), 0);
    }
    let faults = faults(scene, finding)
        .into_iter()
        .map(|fault| of_fault(scene, fault, finding));
    let mut lines = Vec::from_iter(faults.chain(elections(scene, finding)));
    for (group, _, steps) in scene.raft_groups_of(finding) {
        lines.extend(snapshots(scene, finding, &group, &steps));
    }
    lines.extend(exits(scene, finding));
    lines.sort_by_key(|line| line.at_ns.abs_diff(finding.focus_ns));
    let room = LINES_MAX.saturating_sub(finding.evidence.len());
    let omitted = lines.len().saturating_sub(room) as u64;
    lines.truncate(room);
    lines.extend(finding.evidence.clone());
    lines.sort_by_key(|line| line.at_ns);
    (lines, omitted)
}

/// A broken rule rests on its events alone. Only why a node restarted is not in its trace.
fn of_broken_rule(scene: &Scene<'_>, finding: &Finding) -> Vec<Line> {
    let mut lines = finding.evidence.clone();
    if matches!(finding.invariant, Some(Invariant::Raft(rule)) if rule.rests_on_own_disk()) {
        let since_ns = lines.first().map_or(0, |line| line.at_ns);
        let faults = scene
            .faults_within(since_ns, finding.at_ns)
            .filter(|fault| {
                fault.targets.iter().any(|node| finding.concerns(node))
                    && is(fault, |kind| {
                        matches!(kind.family(), Family::Disk | Family::Process)
                    })
            });
        let room = LINES_MAX.saturating_sub(lines.len());
        lines.extend(
            faults
                .take(room)
                .map(|fault| of_fault(scene, fault, finding)),
        );
        lines.sort_by_key(|line| line.at_ns);
    }
    lines
}

/// Returns the faults that touched the finding's nodes in its time.
pub(super) fn faults<'a>(scene: &'a Scene<'_>, finding: &Finding) -> Vec<&'a FaultSpan> {
    // Any node may have held a copy of a lost write, which matters once it votes.
    let is_loss = matches!(
        finding.symptom.kind,
        SymptomKind::LostWrite | SymptomKind::MissedWrite
    ) && (finding.nodes.len() > 1 || !elections(scene, finding).is_empty());
    let touches = |fault: &&FaultSpan| {
        let divides_all = Parameters::of(&fault.parameters)
            .shape
            .is_some_and(|shape| {
                matches!(shape, Shape::Star | Shape::Bridge | Shape::MajoritiesRing)
            });
        // Without roles the story has no election, so the fault that forced it stands in.
        let leader = fault.parameters.get("leader").and_then(Value::as_text);
        let took_leader = scene.roles.said.is_empty()
            && leader.is_some_and(|leader| hits(fault, leader))
            && is(fault, |kind| {
                kind.silences_nodes() || kind == Kind::Partition
            });
        fault.targets.iter().any(|node| finding.concerns(node))
            || took_leader
            || divides_all
            // Every node takes part in a change of members.
            || is(fault, Kind::needs_membership)
            || is_loss
                && is(fault, |kind| {
                    kind.cuts_power() || kind.loses_synced_data()
                })
    };
    scene
        .faults_within(finding.from_ns, finding.at_ns)
        .filter(touches)
        .collect()
}

/// Names an operation with its result, in a few words.
fn call(operation: &Operation) -> String {
    match &*operation.f {
        "txn" => format!("transaction {}", operation.invoked.index),
        _ => describe_operation(operation),
    }
}

pub(super) fn call_on_node(operation: &Operation) -> String {
    call(operation) + &String::from_iter(operation.node.iter().map(|node| format!(" on {node}")))
}

pub(super) fn of_operation(scene: &Scene<'_>, operation: &Operation) -> Line {
    let mut node = operation.node.as_deref().unwrap_or("a node").to_owned();
    let mut events = vec![Citation::Invocation(operation.invoked.index)];
    events.extend(
        operation
            .ended
            .map(|ended| Citation::Completion(ended.index)),
    );
    if operation.outcome == Outcome::Ok
        && let Some((role, sightings)) = role::of_answer(scene, operation)
    {
        node += &format!(" ({role})");
        events.extend(sightings);
    }
    let mut call = call(operation);
    call.extend(
        operation
            .key
            .iter()
            .map(|key| format!(" on key {}", checkers::brief(&key.to_string()))),
    );
    let error = String::from_iter(
        operation
            .error
            .iter()
            .map(|error| format!(" ({})", shortened(error, QUOTED_COLUMNS_MAX))),
    );
    let (at_ns, text) = match operation.outcome {
        Outcome::Info => (
            operation.invoked.time_ns,
            format!("a client sends {call}, and never learns the outcome"),
        ),
        Outcome::Fail => (end_ns(operation), format!("{node} refuses {call}{error}")),
        Outcome::Ok if is_read(operation) || is_refused(operation) => {
            (end_ns(operation), format!("{node} answers {call}"))
        }
        Outcome::Ok => (end_ns(operation), format!("{node} acknowledges {call}")),
    };
    Line::new(at_ns, text, events)
}

/// Every election touches every node. That of a deposed leader's successor may precede the write.
fn elections(scene: &Scene<'_>, finding: &Finding) -> Vec<Line> {
    let groups = scene.raft_groups_of(finding);
    Vec::from_iter(
        groups
            .iter()
            .flat_map(|(group, roles, steps)| elections_in(scene, finding, group, roles, steps)),
    )
}

fn elections_in(
    scene: &Scene<'_>,
    finding: &Finding,
    group: &Group,
    roles: &Roles,
    steps: &[Step],
) -> Vec<Line> {
    let logged = Vec::from_iter(
        steps
            .iter()
            .map(Step::as_role)
            .filter(|it| it.term.is_some()),
    );
    let claims = roles.said.iter().chain(&logged).filter(|role| role.leads);
    let mut claims = Vec::from_iter(claims.map(|role| (role.at_ns, &role.node, role.term)));
    claims.sort_unstable();
    let mut told = BTreeSet::new();
    claims.retain(|(_, node, term)| term.is_none() || told.insert((*node, *term)));
    claims.dedup_by_key(|(_, node, term)| (*node, *term));
    let has_deposed = finding
        .operations
        .iter()
        .any(|operation| scene.responder(operation) == Some(Responder::DeposedLeader));
    let before = claims
        .iter()
        .rposition(|(at_ns, ..)| *at_ns < finding.from_ns)
        .filter(|place| has_deposed && *place > 0);
    let answered = |node: &String, term| {
        finding
            .operations
            .iter()
            .filter_map(|operation| scene.role(operation))
            .any(|role| role.leads && (&role.node, role.term) == (node, term))
    };
    // The cluster's first election is no event of the run.
    let clients = scene.history.operations();
    let start_ns = clients
        .iter()
        .next()
        .map_or(0, |first| first.invoked.time_ns);
    let lines = claims
        .iter()
        .enumerate()
        .filter(|(place, (at_ns, node, term))| {
            let lag_ns = if answered(node, *term) {
                ROLE_LAG_NS
            } else {
                0
            };
            Some(*place) == before
                || (finding.from_ns.max(start_ns)..=finding.at_ns.saturating_add(lag_ns))
                    .contains(at_ns)
        });
    Vec::from_iter(lines.map(|(_, (at_ns, node, term))| Line {
        at_ns: *at_ns,
        text: format!(
            "{node} is seen to lead{}{}",
            String::from_iter(term.map(|term| format!(" term {term}"))),
            in_raft_group(group.raft_group())
        ),
        events: scene.cite_reports(group, *at_ns..=*at_ns, |reporter, _| reporter == *node),
    }))
}

/// Returns each node's last snapshot event of each kind. Nodes take snapshots all the time, so
/// that counts only before a restart, which loads it.
fn snapshots(scene: &Scene<'_>, finding: &Finding, group: &Group, steps: &[Step]) -> Vec<Line> {
    let place = in_raft_group(group.raft_group());
    let mut times_ns: BTreeMap<_, Vec<u64>> = BTreeMap::new();
    let is_in_time = |at_ns| (finding.from_ns..=finding.at_ns).contains(&at_ns);
    for step in steps.iter().filter(|step| is_in_time(step.at_ns)) {
        let node = &step.logged.node;
        let what = match step.logged.event {
            // The sender may be the one that logs it.
            Event::SnapshotBegun if finding.symptom.kind == SymptomKind::StuckReplica => {
                "logs the start of a snapshot transfer"
            }
            _ if !finding.nodes.contains(node) => continue,
            Event::SnapshotBegun if scene.was_restarted(node, step.at_ns, finding.at_ns) => {
                "logs the start of a snapshot transfer"
            }
            Event::SnapshotInstalled => "installs a snapshot",
            Event::SnapshotTaken if scene.was_restarted(node, step.at_ns, finding.at_ns) => {
                "takes a snapshot"
            }
            _ => continue,
        };
        times_ns
            .entry((node, what, step.logged.event))
            .or_default()
            .push(step.at_ns);
    }
    Vec::from_iter(
        times_ns
            .into_iter()
            .filter_map(|((node, what, event), times_ns)| {
                let text = match times_ns[..] {
                    [first_ns, _, ..] => format!(
                        "{node} {what}{place}, the last of {} since {}",
                        times_ns.len(),
                        seconds(first_ns)
                    ),
                    _ => format!("{node} {what}{place}"),
                };
                let (first_ns, last_ns) = (*times_ns.first()?, *times_ns.last()?);
                let events = scene.cite(first_ns..=last_ns, |line: Logged| {
                    line.node == *node
                        && line.event == event
                        && group.covers(line.raft_group.as_ref())
                });
                Some(Line::new(last_ns, text, events))
            }),
    )
}

/// Returns each node's first exit that no fault ordered.
fn exits(scene: &Scene<'_>, finding: &Finding) -> Vec<Line> {
    let mut told = BTreeSet::new();
    let exits = NodeExit::all(&scene.nemesis)
        .filter(|noted| (finding.from_ns..finding.at_ns).contains(&noted.time_ns));
    Vec::from_iter(exits.filter_map(|noted| {
        let (index, at_ns, exit) = (noted.index, noted.time_ns, noted.ok()?);
        (finding.concerns(&exit.node) && told.insert(exit.node.clone()))
            .then(|| Line::new(at_ns, exit.summary().to_owned(), [Citation::Note(index)]))
    }))
}

/// A line of a story, and the events of the history that it rests on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Line {
    pub at_ns: u64,
    pub text: String,
    /// The events that the line rests on, each with `index` and `kind`: `invocation`, `completion`,
    /// `fault`, `note` or `end` (the last event).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<Citation>,
}

/// An event of the history, by its index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", content = "index", rename_all = "kebab-case")]
pub(crate) enum Citation {
    Invocation(u64),
    Completion(u64),
    Fault(u64),
    Note(u64),
    /// The last event, whatever it is.
    End(u64),
}

impl Line {
    pub(super) fn new(
        at_ns: u64,
        text: String,
        events: impl IntoIterator<Item = Citation>,
    ) -> Self {
        Line {
            at_ns,
            text,
            events: events.into_iter().collect(),
        }
    }

    pub(crate) fn is_of_operation(&self) -> bool {
        matches!(self.events.first(), Some(Citation::Invocation(_)))
    }

    /// Returns its time, to the millisecond.
    pub(crate) fn time(&self) -> String {
        precise_seconds(self.at_ns)
    }
}
