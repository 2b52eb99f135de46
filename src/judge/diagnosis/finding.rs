//! Turns the results of all checks into one vocabulary: a symptom, with its time and its nodes.

use std::collections::BTreeSet;

use checkers::Verdict;
use checkers::analyses::Analysis;
use checkers::results::Check;
use histories::Operation;

use super::scene::Scene;
use super::story::Line;
use super::{cluster, data, outage, progress};
use crate::judge::checks::{
    assertions, bounds, crash_image, digests, drivers, first_start, idle, joins, liveness, logs,
    node_exits, nodes, positions, pre_vote, raft, recovery, replicas, terms, waits,
};
use crate::symptom::{Invariant, Symptom, SymptomKind};

/// One violation.
#[derive(Debug, Clone)]
pub(crate) struct Finding {
    pub symptom: Symptom,
    /// The check that found it.
    pub check: &'static str,
    /// The invariant that it breaks by itself.
    pub invariant: Option<Invariant>,
    /// The last time at which all was known to be well.
    pub(super) from_ns: u64,
    /// When it showed.
    pub at_ns: u64,
    /// The time around which events matter most.
    pub(super) focus_ns: u64,
    /// The nodes concerned. Empty if any may be.
    pub(super) nodes: BTreeSet<String>,
    /// The declared Raft group concerned. `None` if any may be.
    pub(super) raft_group: Option<String>,
    /// The lines of the story that show it.
    pub(super) evidence: Vec<Line>,
    pub(super) remarks: Vec<String>,
    /// The operations that contradict each other, if it has any.
    pub(super) operations: Vec<Operation>,
}

impl Finding {
    /// Creates a finding that may have come about at any time since the cluster was last healthy.
    pub(super) fn at(scene: &Scene<'_>, symptom: impl Into<Symptom>, at_ns: u64) -> Self {
        Finding {
            symptom: symptom.into(),
            check: "",
            invariant: None,
            from_ns: scene.healthy_ns(at_ns),
            at_ns,
            focus_ns: at_ns,
            nodes: BTreeSet::new(),
            raft_group: None,
            evidence: Vec::new(),
            remarks: Vec::new(),
            operations: Vec::new(),
        }
    }

    /// Like `at`, for a finding that one line shows.
    pub(super) fn of_line(scene: &Scene<'_>, symptom: impl Into<Symptom>, line: Line) -> Self {
        let finding = Finding::at(scene, symptom, line.at_ns);
        Finding {
            evidence: vec![line],
            ..finding
        }
    }

    pub(super) fn on(self, nodes: impl IntoIterator<Item = String>) -> Self {
        Finding {
            nodes: nodes.into_iter().collect(),
            ..self
        }
    }

    pub(super) fn concerns(&self, node: &str) -> bool {
        self.nodes.is_empty() || self.nodes.contains(node)
    }

    /// Returns whether it shows that a node was still stuck when the run ended.
    pub(super) fn leaves_stuck(&self, scene: &Scene<'_>, node: &str) -> bool {
        let lasted = match (self.symptom.kind, self.check) {
            (_, liveness::NAME) => !recovery::has_recovered(&scene.nemesis),
            // If the later operations did not help it either, `replicas` has a finding too.
            (_, idle::NAME) => false,
            (SymptomKind::NodeDown | SymptomKind::StuckReplica | SymptomKind::NoProgress, _) => {
                true
            }
            _ => false,
        };
        lasted && self.concerns(node)
    }

    /// Says in one line what showed it.
    pub(crate) fn describe(&self) -> &str {
        self.evidence.last().map_or("", |line| &line.text)
    }

    pub(super) fn title(&self) -> String {
        let site = self.symptom.site.as_deref().unwrap_or_default();
        match self.symptom.kind {
            SymptomKind::LostWrite => {
                "A write was lost after it had been acknowledged or read".into()
            }
            SymptomKind::ReplicasDiffer => "The replicas differ".into(),
            SymptomKind::RefusedWrite => "A refused write took effect".into(),
            SymptomKind::AppliedTwice if self.check == Analysis::UniqueIds.as_str() => {
                "An id was given twice".into()
            }
            SymptomKind::AppliedTwice => "An update took effect twice".into(),
            SymptomKind::UnwrittenValue => {
                "A client saw a value that nobody had written there".into()
            }
            SymptomKind::Isolation => format!("The transactions show {site}"),
            SymptomKind::Anomaly => format!("A check failed: {site}"),
            SymptomKind::WrongPositions => {
                "The reported log positions contradict each other".into()
            }
            SymptomKind::StaleRead => match self.symptom.at {
                Some(node) => format!("A read at {node} was stale"),
                None => "A read was stale".into(),
            },
            SymptomKind::MissedWrite => "An answer missed an earlier write".into(),
            SymptomKind::Inconsistent => "The answers contradict each other".into(),
            SymptomKind::BrokenInvariant => format!(
                "An invariant was broken: {}",
                String::from_iter(self.invariant.iter().map(ToString::to_string))
            ),
            SymptomKind::FailedAssertion => "An assertion failed".into(),
            SymptomKind::Crash => "A node crashed".into(),
            SymptomKind::FailedTest => format!("The test {site} failed"),
            SymptomKind::LoggedFailure => "A node logged a failure".into(),
            SymptomKind::NodeDown => "A node did not serve again".into(),
            SymptomKind::StuckReplica => "A replica stopped catching up".into(),
            SymptomKind::NoProgress => "The cluster made no progress".into(),
            SymptomKind::ExceededBound => format!("A node exceeded the bound on {site}"),
        }
    }
}

/// Returns the findings of all violated checks, led by the one that heads the diagnosis.
pub(super) fn all(scene: &Scene<'_>) -> Vec<Finding> {
    let accepted = crate::judge::accepted::listed(&scene.nemesis);
    let violated = scene
        .report
        .checks
        .iter()
        .filter(|check| check.verdict == Verdict::Invalid);
    let mut ranked = Vec::new();
    for check in violated {
        for mut finding in of_check(scene, check) {
            finding.check = check.name;
            // One check may see that a write is gone for good, where another sees only a wrong answer.
            let precision = match finding.symptom.kind {
                _ if check.name == raft::NAME => -1,
                kind if kind.is_vague() => 4,
                // Positions that are wrong in one place prove nothing in another.
                SymptomKind::WrongPositions => 2,
                _ if check.name == positions::NAME => 3,
                SymptomKind::LostWrite => 0,
                SymptomKind::ReplicasDiffer if finding.invariant.is_none() => 2,
                SymptomKind::BrokenInvariant => 5,
                _ => 1,
            };
            let is_accepted = accepted
                .iter()
                .any(|entry| crate::judge::accepted::applies(entry, scene, &finding));
            ranked.push(((is_accepted, check.concern(), precision), finding));
        }
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, finding)| finding).collect()
}

/// Returns at least one finding for a violated check.
fn of_check(scene: &Scene<'_>, check: &Check) -> Vec<Finding> {
    let found = match check.name {
        assertions::NAME => cluster::failed_assertions(scene),
        drivers::NAME => cluster::failed_tests(scene),
        node_exits::NAME => Vec::from_iter(cluster::crash(scene)),
        logs::NAME => cluster::logged_failures(scene),
        raft::NAME => super::invariant::of_trace(scene),
        terms::NAME => super::invariant::of_terms(scene),
        digests::NAME => Vec::from_iter(super::invariant::of_digests(scene)),
        replicas::NAME => vec![cluster::replicas(scene, check)],
        nodes::NAME => cluster::nodes_down(scene),
        liveness::NAME | recovery::NAME => vec![outage::no_progress(scene, check)],
        first_start::NAME => Vec::from_iter(progress::unformed(scene, check)),
        crash_image::NAME => Vec::from_iter(progress::unserved(scene, check)),
        joins::NAME => Vec::from_iter(progress::unjoined(scene, check)),
        idle::NAME => Vec::from_iter(progress::idle_follower(scene, check)),
        pre_vote::NAME => Vec::from_iter(progress::deposal(scene)),
        waits::NAME => Vec::from_iter(progress::long_wait(scene, check)),
        bounds::NAME => cluster::excesses(scene),
        _ => data::of_check(scene, check),
    };
    if !found.is_empty() {
        return found;
    }
    let symptom = SymptomKind::Anomaly.with_site(check.name);
    let line = scene.at_end(check.reason.as_deref().unwrap_or_default());
    let mut finding = Finding::of_line(scene, symptom, line);
    // Its time is not known, so no event can be said to bear on it.
    (finding.from_ns, finding.focus_ns) = (finding.at_ns, 0);
    vec![finding]
}
