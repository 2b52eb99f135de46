//! The facts around a violation: its operations, the roles of their nodes, and the faults.

use checkers::results::{Anomaly, Check, Report};
use checkers::{Pattern, Verdict};
use histories::{Event, FaultSpan, History, Operation, Outcome};

use super::onset::{AFTERMATH_NS, Onset};
use super::repeats::elements;
use crate::judge::failed_writes::written;
use crate::judge::words::describe_operation;
use crate::notes::events::Step;
use crate::notes::groups::Group;
use crate::notes::roles::{Role, Roles};
use crate::terminal::shortened;
use crate::units::{listed, seconds, span};

/// Roles are polled, so a change is recorded up to this long after it happened.
pub(super) const ROLE_LAG_NS: u64 = 250_000_000;
/// The anomaly of an answer from an older log position.
const WENT_BACK: &str = "went back";
const FAULTS_NAMED_MAX: usize = 4;
const OPERATION_COLUMNS_MAX: usize = 48;

/// A violation and its surroundings.
pub(crate) struct Scene<'a> {
    pub history: &'a History,
    pub report: &'a Report,
    /// The events of faults and notes.
    pub(super) nemesis: Vec<Event>,
    pub(super) onset: Option<Onset>,
    pub roles: Roles,
    /// What the nodes logged.
    pub steps: Vec<Step>,
    /// The faults that were injected and not shown to be without effect.
    pub faults: Vec<FaultSpan>,
    pub pattern: Option<Pattern>,
    /// The operations that contradict each other. Some violations have none.
    pub operations: Vec<Operation>,
    /// The acknowledged operation that cannot be placed.
    pub culprit: Option<Operation>,
    /// The acknowledged operation that the culprit should have seen.
    pub missed: Option<Operation>,
    /// The anomaly that the operations are from, unless they are from the counterexample.
    anomaly: Option<&'a Anomaly>,
}

impl<'a> Scene<'a> {
    /// Returns the scene of the counterexample, or else of the first anomaly.
    pub fn new(history: &'a History, report: &'a Report) -> Self {
        let anomaly = anomalies(report)
            .next()
            .filter(|_| report.counterexample.is_none());
        Scene::of(history, report, anomaly)
    }

    /// Returns the scenes of answers from an older log position. Unlike a counterexample, each shows
    /// which answer was the wrong one.
    pub fn of_positions(history: &'a History, report: &'a Report) -> impl Iterator<Item = Self> {
        anomalies(report)
            .filter(|it| it.kind == WENT_BACK)
            .map(|it| Scene::of(history, report, Some(it)))
    }

    fn of(history: &'a History, report: &'a Report, anomaly: Option<&'a Anomaly>) -> Self {
        let counterexample = report.counterexample.as_ref().filter(|_| anomaly.is_none());
        let operations = match counterexample {
            Some(found) => found.core.iter().map(|it| it.operation.clone()).collect(),
            None => anomaly.map_or_else(Vec::new, |it| witnesses(history, it)),
        };
        let culprit = counterexample.map_or(operations.len().saturating_sub(1), |it| it.culprit);
        let culprit = operations
            .get(culprit)
            .filter(|it| it.outcome == Outcome::Ok)
            .cloned();
        let pattern = counterexample.and_then(|it| it.pattern);
        let missed = culprit.as_ref().and_then(|culprit| {
            let rival = operations
                .iter()
                .rfind(|it| it.f == culprit.f && it.outcome == Outcome::Ok && *it != culprit);
            rival
                .filter(|_| pattern == Some(Pattern::LostUpdate))
                .or_else(|| predecessor(&operations, culprit))
        });
        let mut faults = history.faults();
        faults.retain(|fault| fault.inject.is_some() && fault.effective != Some(false));
        let nemesis: Vec<Event> = history.events.nemesis().collect();
        let mut scene = Scene {
            history,
            report,
            roles: Roles::among(&nemesis),
            steps: Step::all(&nemesis),
            nemesis,
            onset: None,
            faults,
            pattern,
            missed: missed.cloned(),
            culprit,
            operations,
            anomaly,
        };
        scene.onset = Onset::of(&scene);
        scene
    }

    /// Returns the check of this name if it found a violation.
    pub fn violated(&self, name: &str) -> Option<&Check> {
        self.report
            .checks
            .iter()
            .find(|check| check.name == name && check.verdict == Verdict::Invalid)
    }

    /// Returns the missed operation and the culprit of a history that is not linearizable.
    pub fn pair(&self) -> Option<(&Operation, &Operation)> {
        self.outdated().filter(|_| self.anomaly.is_none())
    }

    /// Like `pair`, but also for an answer from an older log position, whatever its value.
    pub fn outdated(&self) -> Option<(&Operation, &Operation)> {
        let pair = self.missed.as_ref().zip(self.culprit.as_ref());
        pair.filter(|_| self.anomaly.is_none_or(|it| it.kind == WENT_BACK))
    }

    /// Returns when the violation showed, or the end of the history.
    pub fn time_ns(&self) -> u64 {
        let shown = (self.culprit.as_ref().map(end_ns)).or(self.onset.as_ref().map(|it| it.to_ns));
        shown.unwrap_or(self.end_ns())
    }

    /// Returns the time from the last sign that all was well until the violation showed. If the
    /// evidence does not tell, that is the whole history.
    pub fn span_ns(&self) -> [u64; 2] {
        (self.onset.as_ref()).map_or([0, self.end_ns()], |it| [it.from_ns, it.to_ns])
    }

    pub(super) fn end_ns(&self) -> u64 {
        self.history.events.times_ns().last().copied().unwrap_or(0)
    }

    /// Returns the role in which a node answered an operation.
    ///
    /// A node that is seen to lead just afterwards is taken to have led already.
    pub fn role(&self, operation: &Operation) -> Option<&Role> {
        let (node, time_ns) = (operation.node.as_deref()?, end_ns(operation));
        let mut said = self
            .roles
            .said
            .iter()
            .filter(|role| role.node == node && role.answers);
        let elected = said.clone().find(|role| {
            role.leads && (time_ns..time_ns.saturating_add(ROLE_LAG_NS)).contains(&role.at_ns)
        });
        let when_invoked = said
            .clone()
            .rfind(|role| role.at_ns <= operation.invoked.time_ns)
            .filter(|role| role.leads);
        let last = said.rfind(|role| role.at_ns <= time_ns);
        elected
            .or(last.filter(|role| role.leads))
            .or(when_invoked)
            .or(last)
    }

    /// Returns the faults of these kinds that were in force at some time in this range, the latest first.
    pub fn faults_within(
        &self,
        is_wanted: fn(faults::kinds::Kind) -> bool,
        from_ns: u64,
        to_ns: u64,
    ) -> Vec<&FaultSpan> {
        let overlaps = |fault: &&FaultSpan| {
            begin_ns(fault) <= to_ns && fault.heal.is_none_or(|heal| heal.time_ns >= from_ns)
        };
        self.faults
            .iter()
            .rev()
            .filter(overlaps)
            .filter(|fault| fault.kind.parse().is_ok_and(is_wanted))
            .collect()
    }

    /// Describes the two answers that do not fit together.
    pub fn contradiction(&self) -> Option<String> {
        // A cycle of transactions does not fit into a sentence.
        let culprit = self.culprit.as_ref().filter(|it| &*it.f != "txn")?;
        let answer = |operation: &Operation| {
            let node = operation.node.as_deref().unwrap_or("a node");
            let role = self.role(operation).map_or_else(String::new, |role| {
                let part = if role.leads { "leader" } else { "follower" };
                role.term.map_or_else(
                    || format!(" ({part})"),
                    |term| format!(" ({part}, term {term})"),
                )
            });
            format!(
                "{node}{role} answered {}",
                shortened(&describe_operation(operation), OPERATION_COLUMNS_MAX)
            )
        };
        Some(match &self.missed {
            Some(missed) => match end_ns(culprit).checked_sub(end_ns(missed)) {
                Some(later_ns) => format!(
                    "{}; {} later, {}",
                    answer(missed),
                    span(later_ns),
                    answer(culprit)
                ),
                None => format!("{}, and {}", answer(missed), answer(culprit)),
            },
            None => answer(culprit),
        })
    }

    /// Relates the violation to the faults in force, or else to the last one that ended, of those that
    /// can have had a part in it.
    pub fn nearest_fault(&self) -> Option<String> {
        self.fault_near(self.time_ns(), self.onset.as_ref()?)
    }

    /// Like `nearest_fault`, for something that showed at this time and has this onset.
    pub(super) fn fault_near(&self, time_ns: u64, onset: &Onset) -> Option<String> {
        let ended_ns =
            |fault: &FaultSpan| fault.heal.map_or(time_ns, |heal| heal.time_ns.min(time_ns));
        let faults = self
            .faults
            .iter()
            .filter(|fault| begin_ns(fault) <= time_ns && onset.concerns(fault));
        let fault = faults.clone().max_by_key(|fault| ended_ns(fault))?;
        // A single operation has no beginning that would rule out any fault.
        if self.operations.len() == 1 && time_ns - ended_ns(fault) > AFTERMATH_NS {
            return None;
        }
        Some(match time_ns - ended_ns(fault) {
            0 => {
                let in_force = faults.filter(|fault| ended_ns(fault) == time_ns);
                let names = Vec::from_iter(in_force.map(|fault| self.name(fault)));
                format!("It showed during {}", listed(&names, FAULTS_NAMED_MAX))
            }
            after_ns => format!(
                "It showed {} after the end of {}",
                span(after_ns),
                self.name(fault)
            ),
        })
    }

    /// Returns `fault 3 (kill of n1, n2 at 4.20 s)`.
    pub fn name(&self, fault: &FaultSpan) -> String {
        let targets = match fault.targets.len() {
            count if count > 1 && count == self.nodes().len() => "all nodes".to_owned(),
            _ => fault.targets.join(", "),
        };
        format!(
            "fault {} ({} of {targets} at {})",
            fault.id,
            fault.kind,
            seconds(begin_ns(fault))
        )
    }

    fn nodes(&self) -> &[String] {
        let run = self.history.header.run.as_ref();
        run.map_or(&[], |run| &run.nodes)
    }

    /// Returns whether these distinct nodes are a majority of some group.
    pub fn is_majority<'n>(&self, nodes: impl Iterator<Item = &'n str> + Clone) -> bool {
        Group::all(&self.nemesis).iter().any(|group| {
            let hit = nodes.clone().filter(|it| group.has(it));
            hit.count() > group.among(self.nodes()).len() / 2
        })
    }
}

/// Returns the anomalies that are violations.
fn anomalies(report: &Report) -> impl Iterator<Item = &Anomaly> {
    let findings = report.checks.iter().filter_map(|it| it.findings.as_ref());
    findings
        .flat_map(|it| &it.anomalies)
        .filter(|it| it.is_violation)
}

/// Returns the last acknowledged operation before the culprit, or else one that overlaps it. The
/// update that wrote the culprit's result comes last, since those two do not contradict each other.
fn predecessor<'a>(operations: &'a [Operation], culprit: &Operation) -> Option<&'a Operation> {
    let others = operations
        .iter()
        .filter(|it| it.outcome == Outcome::Ok && it.invoked != culprit.invoked);
    let seen = elements(&culprit.output);
    others.max_by_key(|it| {
        let is_before = end_ns(it) <= culprit.invoked.time_ns;
        (
            is_before,
            seen.is_empty() || written(it) != seen,
            end_ns(it),
        )
    })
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

pub(super) fn begin_ns(fault: &FaultSpan) -> u64 {
    fault.begin.or(fault.inject).map_or(0, |it| it.time_ns)
}
