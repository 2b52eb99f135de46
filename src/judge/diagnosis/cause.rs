//! Derives one name from a diagnosis, for `causes` in JSON and for signatures.

use checkers::Pattern;
use checkers::raft::Rule;
use checkers::results::Report;
use faults::kinds::Kind;
use faults::schedule::Event;
use histories::{FaultSpan, History};
use serde::Serialize;

use super::scene::Scene;
use super::{Diagnosis, Finding, outage, scene_of};
use crate::judge::checks::{liveness, recovery};
use crate::judge::losses;
use crate::judge::spans::{hits, is};
use crate::symptom::{Invariant, Responder, SymptomKind};

/// The name of the cause if none fits.
pub(crate) const UNKNOWN: &str = "unknown";

/// A diagnosis under one name. A fault in that name was in the story, and was not tested.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Cause {
    /// A stable name, such as `two-leaders`. It is `unknown` if none fits.
    pub name: &'static str,
    /// The symptom in a few words.
    pub title: String,
    /// The story, a sentence for each event.
    pub evidence: Vec<String>,
    /// The invocation indexes of the operations that contradict each other.
    pub operations: Vec<u64>,
}

impl std::fmt::Display for Cause {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.", self.title)?;
        self.evidence
            .iter()
            .try_for_each(|fact| write!(f, " {fact}"))
    }
}

/// Returns one cause for an invalid run. Other verdicts have none, and neither have foreign histories.
pub(crate) fn diagnose(history: &History, report: &Report) -> Vec<Cause> {
    Vec::from_iter(scene_of(history, report).as_ref().and_then(Cause::of))
}

impl Cause {
    pub(crate) fn of(scene: &Scene<'_>) -> Option<Self> {
        let (diagnosis, finding) = (Diagnosis::of_scene(scene)?, scene.findings.first()?);
        let story = diagnosis
            .story
            .iter()
            .map(|line| format!("At {}, {}.", line.time(), line.text));
        Some(Cause {
            name: name(scene, finding, diagnosis.fingerprint().invariant),
            evidence: story
                .chain(diagnosis.notes())
                .chain(diagnosis.quotes())
                .collect(),
            title: diagnosis.title,
            operations: finding
                .operations
                .iter()
                .map(|operation| operation.invoked.index)
                .collect(),
        })
    }
}

fn name(scene: &Scene<'_>, finding: &Finding, invariant: Option<Invariant>) -> &'static str {
    use SymptomKind::*;
    let faults = scene.faults_of_story();
    let had = |test: &dyn Fn(&FaultSpan) -> bool| faults.iter().any(|fault| test(fault));
    let reader = finding
        .operations
        .last()
        .and_then(|last| last.node.as_deref());
    let restarts = |fault: &FaultSpan| {
        is(fault, Kind::ends_nodes) && reader.is_none_or(|node| hits(fault, node))
    };
    let leadership = |operation| {
        scene
            .role(operation)
            .map(|role| (role.leads.then_some(&role.node), role.term))
    };
    let known = Vec::from_iter(finding.operations.iter().filter_map(leadership));
    let has_one_leader = known.first() == known.last();
    let pattern = scene
        .report
        .counterexample
        .as_ref()
        .and_then(|found| found.pattern);
    let mut transfers = scene
        .steps
        .iter()
        .map(|step| step.logged.event)
        .filter(|event| matches!(event, Event::SnapshotBegun | Event::SnapshotInstalled));
    let is_in_transfer = transfers.next_back() == Some(Event::SnapshotBegun);
    match (finding.symptom.kind, invariant) {
        (_, Some(Invariant::Asserted(_))) | (FailedAssertion, _) => "failed-assertion",
        (Crash, _) => "crash",
        (FailedTest, _) => "failed-test",
        (RefusedWrite, _) => "failed-write",
        (kind, _) if kind != StaleRead && had(&losses::took_stranded_data) => "failed-fsync",
        (_, Some(Invariant::Raft(Rule::MonotonicTerms))) => "forgotten-term",
        (_, Some(Invariant::Raft(Rule::OneVotePerTerm))) => "second-vote",
        (_, Some(Invariant::Raft(Rule::OneLeaderPerTerm))) => "two-leaders",
        (_, Some(Invariant::Raft(rule))) => rule.into(),
        (AppliedTwice, _) => "applied-twice",
        (StaleRead, _) if finding.symptom.at == Some(Responder::DeposedLeader) => "deposed-leader",
        (StaleRead, _) if finding.symptom.at == Some(Responder::Follower) => "follower-read",
        (LostWrite | MissedWrite | UnwrittenValue | ReplicasDiffer, _)
            if had(&|fault| is(fault, Kind::damages_files)) =>
        {
            "damaged-data"
        }
        (ReplicasDiffer, _) => "diverged-replicas",
        (LostWrite | MissedWrite, _)
            if !has_one_leader && had(&|fault| is(fault, Kind::needs_membership)) =>
        {
            "member-change"
        }
        (LostWrite | MissedWrite, _) if had(&|fault| !losses::of_fault(fault).is_empty()) => {
            "power-loss"
        }
        (LostWrite | MissedWrite, _) if had(&restarts) => "restart",
        (LostWrite | MissedWrite | StaleRead, _) if !has_one_leader => "leader-change",
        (LostWrite, _) if pattern == Some(Pattern::LostUpdate) && faults.is_empty() => "race",
        (NodeDown, _) if had(&restarts) => "failed-restart",
        (NodeDown | LoggedFailure, _) => "node-failure",
        (StuckReplica, _) if is_in_transfer => "unfinished-snapshot",
        (StuckReplica, _) => "stuck-replica",
        (NoProgress, _) if outage::leaderless_terms(scene, finding).is_some() => "no-leader",
        (NoProgress, _) if scene.violated(liveness::NAME).is_some() => "no-service",
        (NoProgress, _) if finding.check == recovery::NAME => "no-recovery",
        _ => UNKNOWN,
    }
}
