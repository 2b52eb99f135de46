//! The facts around a violation: the roles of the nodes, their logged events, and the faults.

use std::ops::RangeBounds;

use checkers::Verdict;
use checkers::results::{Anomaly, Check, Concern, Report};
use faults::evidence::DiskHits;
use faults::kinds::Kind;
use histories::{Event, FaultSpan, History, Operation};

use super::finding::{self, Finding};
use super::story;
use super::story::{Citation, Line};
use crate::judge::checks::{digests, replicas};
use crate::judge::spans::{hits, is, overlaps};
use crate::notes::Note;
use crate::notes::events::{Logged, Step};
use crate::notes::groups::Group;
use crate::notes::roles::{Role, RoleChange, Roles};
use crate::notes::watch::Checkpoint;
use crate::symptom::Responder;

/// Roles are polled, so a change is recorded up to this long after it happened.
pub(super) const ROLE_LAG_NS: u64 = 250_000_000;
/// How much a picture shows of the time before a violation began.
const PRELUDE_NS: u64 = 1_000_000_000;

/// The violations of a history, and their surroundings.
pub(crate) struct Scene<'a> {
    pub history: &'a History,
    pub report: &'a Report,
    /// The events of faults and notes.
    pub(super) nemesis: Vec<Event>,
    /// The main group, in the Raft group that the faults aimed at.
    pub(super) main: Group,
    pub roles: Roles,
    /// What the nodes logged.
    pub steps: Vec<Step>,
    /// The faults that were injected and not shown to be without effect.
    pub faults: Vec<FaultSpan>,
    /// What the violated checks found. The first heads the diagnosis.
    pub findings: Vec<Finding>,
}

impl<'a> Scene<'a> {
    pub(crate) fn new(history: &'a History, report: &'a Report) -> Self {
        let faults = history.faults().into_iter().filter_map(as_felt).collect();
        let nemesis: Vec<Event> = history.events.nemesis().collect();
        let mut scene = Scene {
            history,
            report,
            main: Group::main(&nemesis),
            roles: Roles::among(&nemesis),
            steps: Step::all(&nemesis),
            nemesis,
            faults,
            findings: Vec::new(),
        };
        scene.findings = finding::all(&scene);
        scene
    }

    /// Returns the check of this name if it found a violation.
    pub(super) fn violated(&self, name: &str) -> Option<&Check> {
        let mut checks = self.report.checks.iter();
        checks.find(|check| check.name == name && check.verdict == Verdict::Invalid)
    }

    /// Returns whether the values or the replicas are wrong, whatever positions were reported.
    pub(super) fn is_data_wrong(&self) -> bool {
        let differ = |name| {
            self.violated(name)
                .is_some_and(|check| check.concern() != Concern::Liveness)
        };
        self.report.counterexample.is_some() || differ(replicas::NAME) || differ(digests::NAME)
    }

    /// Returns when the violation showed, or the end of the history.
    pub(crate) fn time_ns(&self) -> u64 {
        self.findings
            .first()
            .map_or(self.end_ns(), |finding| finding.at_ns)
    }

    /// Returns the time from just before the violation began until it showed.
    pub(crate) fn span_ns(&self) -> [u64; 2] {
        let began_ns = self.findings.first().map_or(0, |finding| finding.focus_ns);
        [began_ns.saturating_sub(PRELUDE_NS), self.time_ns()]
    }

    /// Returns the faults that touched the nodes of the violation while it came about.
    pub(crate) fn faults_of_story(&self) -> Vec<&FaultSpan> {
        self.findings
            .first()
            .map_or_else(Vec::new, |finding| story::faults(self, finding))
    }

    pub(super) fn end_ns(&self) -> u64 {
        self.history.events.times_ns().last().copied().unwrap_or(0)
    }

    /// Returns a line on something that only the whole run shows.
    pub(super) fn at_end(&self, text: &str) -> Line {
        let last = self
            .history
            .events
            .last()
            .map(|event| Citation::End(event.index));
        Line::new(self.end_ns(), format!("the run ends: {text}"), last)
    }

    /// Cites the notes of one kind that were recorded in this time and pass a test.
    pub(super) fn cite<N: Note>(
        &self,
        times_ns: impl RangeBounds<u64>,
        is_meant: impl Fn(N) -> bool,
    ) -> Vec<Citation> {
        let events = self
            .nemesis
            .iter()
            .filter(|event| times_ns.contains(&event.time_ns));
        Vec::from_iter(
            N::all(events).filter_map(|noted| {
                is_meant(noted.note.ok()?).then_some(Citation::Note(noted.index))
            }),
        )
    }

    /// Cites the polls and the logged events of this time whose node and term pass a test.
    pub(super) fn cite_reports(
        &self,
        group: &Group,
        times_ns: impl RangeBounds<u64> + Clone,
        is_meant: impl Fn(&str, Option<u64>) -> bool,
    ) -> Vec<Citation> {
        let polls = self.cite(times_ns.clone(), |poll: RoleChange| {
            group.covers(poll.raft_group.as_ref())
                && is_meant(&poll.node.unwrap_or_default(), poll.term)
        });
        [
            polls,
            self.cite(times_ns, |line: Logged| {
                group.covers(line.raft_group.as_ref()) && is_meant(&line.node, line.term)
            }),
        ]
        .concat()
    }

    /// Returns the main group in each Raft group that a finding may concern, with its roles and steps.
    pub(super) fn raft_groups_of(&self, finding: &Finding) -> Vec<(Group, Roles, Vec<Step>)> {
        let mut groups = self.main.in_each_raft_group();
        groups.retain(|group| {
            finding.raft_group.is_none() || group.covers(finding.raft_group.as_ref())
        });
        Vec::from_iter(groups.into_iter().map(|group| {
            let roles = Roles::of_group(&self.nemesis, &group);
            let steps = Step::of_one_raft_group(&self.nemesis, &group);
            (group, roles, steps)
        }))
    }

    /// Returns whether polls tell the role in which a node answered. Nothing tells which of several
    /// Raft groups has an operation's key.
    pub(super) fn has_roles_of_answers(&self) -> bool {
        !self.roles.said.is_empty() && self.main.raft_groups.len() <= 1
    }

    /// Returns when a checkpoint last found the cluster healthy before this time, or 0.
    pub(super) fn healthy_ns(&self, before_ns: u64) -> u64 {
        let passed = Checkpoint::all(&self.nemesis).filter(|noted| {
            noted.time_ns < before_ns
                && noted
                    .note
                    .as_ref()
                    .is_ok_and(|checkpoint| checkpoint.problem.is_none())
        });
        passed.last().map_or(0, |noted| noted.time_ns)
    }

    /// Returns the role in which a node answered an operation, as far as the polls tell.
    pub(super) fn role(&self, operation: &Operation) -> Option<&Role> {
        let node = operation
            .node
            .as_deref()
            .filter(|_| self.has_roles_of_answers())?;
        let time_ns = end_ns(operation);
        let said = || {
            self.roles
                .said
                .iter()
                .filter(|role| role.node == node && role.answers)
        };
        let as_of = |at_ns: u64| {
            let role = said().rfind(|role| role.at_ns <= at_ns)?;
            (!role.leads || !self.was_restarted(node, role.at_ns, time_ns)).then_some(role)
        };
        let soon = time_ns..time_ns.saturating_add(ROLE_LAG_NS);
        let next = said().find(|role| role.leads && soon.contains(&role.at_ns));
        // The log tells more exactly than a poll whether the node had won by then.
        let next = next.filter(|role| {
            !self.steps.iter().any(|step| {
                (&*step.logged.node, step.logged.term) == (node, role.term)
                    && step.logged.event == faults::schedule::Event::Leader
                    && (time_ns..=role.at_ns).contains(&step.earliest_ns())
            })
        });
        let last = as_of(time_ns);
        let candidates = [last, as_of(operation.invoked.time_ns), next];
        let has_won_since = |role: &&Role| {
            self.steps.iter().any(|step| {
                (&*step.logged.node, step.logged.event) == (node, faults::schedule::Event::Leader)
                    && (role.at_ns..time_ns).contains(&step.earliest_ns())
            })
        };
        let leading = candidates.into_iter().flatten().find(|role| role.leads);
        leading.or(last.filter(|role| !has_won_since(role)))
    }

    /// Like `role`, and tells a leader that had a successor from one that had none.
    pub(crate) fn responder(&self, operation: &Operation) -> Option<Responder> {
        let own = self.role(operation)?;
        let succeeds = |node: &String, term: Option<u64>, at_ns: u64| {
            *node != own.node
                && at_ns <= end_ns(operation)
                && term
                    .zip(own.term)
                    .map_or(at_ns > own.at_ns, |(new, old)| new > old)
        };
        let has_successor = || {
            (self.roles.said.iter())
                .any(|role| role.leads && succeeds(&role.node, role.term, role.at_ns))
                || (self.roles.leaders.iter()).any(|leader| {
                    leader
                        .node
                        .iter()
                        .any(|node| succeeds(node, leader.term, leader.at_ns))
                })
        };
        Some(match own.leads {
            false => Responder::Follower,
            true if has_successor() => Responder::DeposedLeader,
            true => Responder::Leader,
        })
    }

    /// Returns whether a fault that ends the node was in force in this time.
    pub(super) fn may_have_ended(&self, node: &str, from_ns: u64, to_ns: u64) -> bool {
        self.faults_within(from_ns, to_ns)
            .any(|fault| hits(fault, node) && is(fault, Kind::ends_nodes))
    }

    /// Returns whether such a fault was also healed in this time.
    pub(super) fn was_restarted(&self, node: &str, from_ns: u64, to_ns: u64) -> bool {
        self.faults_within(from_ns, to_ns).any(|fault| {
            hits(fault, node)
                && is(fault, Kind::ends_nodes)
                && fault.heal.is_some_and(|heal| heal.time_ns <= to_ns)
        })
    }

    /// Returns the faults that were in force at some time in this range.
    pub(super) fn faults_within(
        &self,
        from_ns: u64,
        to_ns: u64,
    ) -> impl DoubleEndedIterator<Item = &FaultSpan> {
        (self.faults.iter()).filter(move |fault| overlaps(fault, from_ns, to_ns))
    }

    pub(super) fn nodes(&self) -> &[String] {
        let run = self.history.header.run.as_ref();
        run.map_or(&[], |run| &run.nodes)
    }
}

/// Returns a fault with only the nodes that it may have affected, if there are any.
fn as_felt(mut fault: FaultSpan) -> Option<FaultSpan> {
    if is(&fault, |kind| {
        matches!(kind, Kind::CrashPoint | Kind::IoError)
    }) {
        let evidence = &fault.heal_evidence;
        fault
            .targets
            .retain(|node| DiskHits::on(node, evidence).is_none_or(|found| found.hits > 0));
    }
    // A request that failed may have done a part of its work, or take effect later. A power loss
    // that took no data has still killed its nodes.
    let may_have_acted = fault.effective != Some(false)
        || is(&fault, |kind| {
            matches!(kind, Kind::Command | Kind::MemberChange | Kind::PowerLoss)
        });
    (may_have_acted && fault.inject.is_some()).then_some(fault)
}

/// Returns the operations of an anomaly, in order of completion.
pub(crate) fn witnesses(history: &History, anomaly: &Anomaly) -> Vec<Operation> {
    let all = history.operations();
    let is_witness = |number: &usize| {
        let index = history.events.index(all.positions(*number).0);
        anomaly
            .operations
            .iter()
            .any(|witness| witness.index == index)
    };
    let mut operations: Vec<Operation> = (0..all.len())
        .filter(is_witness)
        .map(|number| all.get(number))
        .collect();
    operations.sort_by_key(end_ns);
    operations
}

pub(super) fn end_ns(operation: &Operation) -> u64 {
    operation.ended.unwrap_or(operation.invoked).time_ns
}
