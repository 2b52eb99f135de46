//! The name of an invalid run in JSON, derived from its diagnosis. One bug has many.

use std::fmt;

use basics::Named;
use checkers::Verdict;
use checkers::raft::Rule;
use checkers::results::Report;
use histories::History;
use serde::{Deserialize, Serialize};

use crate::judge::diagnosis::{Cause, Finding, Scene, UNKNOWN};
use crate::judge::outcome::Outcome;
use crate::plan::format::Plan;
use crate::symptom::{Fingerprint, Invariant, SymptomKind};

/// What violations must share to count as one failure.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Signature {
    /// The system's name.
    pub system: String,
    /// The workload's name.
    pub workload: String,
    /// What the clients saw: a pattern such as `stale read`, or the violated check and its anomaly.
    /// A failed assertion has its message here, and a failed test its name.
    pub pattern: String,
    /// The name of its entry in `causes`.
    pub cause: String,
}

impl Signature {
    /// Returns the signature of an invalid run.
    pub(crate) fn of(outcome: &Outcome) -> Option<Self> {
        let plan = &outcome.plan;
        (outcome.verdict() == Verdict::Invalid).then(|| match &outcome.judged {
            Some((history, judged)) => Signature::new(plan, history, &judged.report),
            None => Signature::unexplained(&plan.system.name, &plan.workload.name),
        })
    }

    pub(crate) fn new(plan: &Plan, history: &History, report: &Report) -> Self {
        let bare = Signature::unexplained(&plan.system.name, &plan.workload.name);
        let scene = Scene::new(history, report);
        let site = |kind, findings: &[Finding]| {
            findings
                .iter()
                .find(|finding| finding.symptom.kind == kind)?
                .symptom
                .site
                .clone()
        };
        let reported = site(SymptomKind::FailedAssertion, &scene.findings)
            .or_else(|| site(SymptomKind::Crash, scene.findings.get(..1)?))
            .or_else(|| site(SymptomKind::FailedTest, &scene.findings));
        Signature {
            pattern: reported.or_else(|| pattern(report)).unwrap_or(bare.pattern),
            cause: Cause::of(&scene).map_or(bare.cause, |cause| cause.name.to_owned()),
            ..bare
        }
    }

    /// Returns what this says about a run that has no diagnosis.
    pub(crate) fn fingerprint(&self) -> Fingerprint {
        use SymptomKind::*;
        let invariant = match &*self.cause {
            "forgotten-term" => Some(Invariant::Raft(Rule::MonotonicTerms)),
            "second-vote" => Some(Invariant::Raft(Rule::OneVotePerTerm)),
            "two-leaders" => Some(Invariant::Raft(Rule::OneLeaderPerTerm)),
            "failed-assertion" => Some(Invariant::Asserted(self.pattern.clone())),
            other => Rule::named(other).map(Invariant::Raft),
        };
        let (name, anomaly) = self.pattern.split_once(": ").unwrap_or((&self.pattern, ""));
        let symptom = match (name, &*self.cause) {
            (_, "crash") => Crash.with_site(&self.pattern),
            (_, "failed-assertion") => FailedAssertion.with_site(&self.pattern),
            (_, "failed-test") => FailedTest.with_site(&self.pattern),
            (_, "failed-write") => RefusedWrite.into(),
            ("applied twice", _) | (_, "applied-twice") => AppliedTwice.into(),
            ("stale read" | "positions", "deposed-leader" | "follower-read") => StaleRead.into(),
            ("stale read" | "order reversed", _) => MissedWrite.into(),
            ("lost write" | "lost update" | "durability", _) => LostWrite.into(),
            _ if anomaly == "lost" => LostWrite.into(),
            ("value out of nowhere", _) => UnwrittenValue.into(),
            ("not linearizable" | "violation" | "positions", _) => Inconsistent.into(),
            ("list-append" | "rw-register", _) => Isolation.with_site(anomaly),
            ("terms", _) => BrokenInvariant.into(),
            (_, "stuck-replica" | "unfinished-snapshot") => StuckReplica.into(),
            ("replicas" | "digests", _) => ReplicasDiffer.into(),
            ("nodes", _) => NodeDown.into(),
            ("recovery" | "liveness", _) => NoProgress.into(),
            _ => Anomaly.with_site(&self.pattern),
        };
        Fingerprint { symptom, invariant }
    }

    pub(crate) fn unexplained(system: &str, workload: &str) -> Self {
        Signature {
            system: system.to_owned(),
            workload: workload.to_owned(),
            pattern: "violation".to_owned(),
            cause: UNKNOWN.to_owned(),
        }
    }
}

fn pattern(report: &Report) -> Option<String> {
    // A counterexample belongs to the first check of the clients' data, so it always leads.
    if let Some(found) = &report.counterexample {
        return Some(
            found
                .pattern
                .map_or("not linearizable", |it| it.as_str())
                .to_owned(),
        );
    }
    let check = report.leading()?;
    let anomalies = check.findings.iter().flat_map(|it| &it.anomalies);
    // The least name, since the order of anomalies changes from run to run.
    Some(
        match anomalies
            .filter(|it| it.is_violation)
            .map(|it| it.kind)
            .min()
        {
            Some(kind) => format!("{}: {kind}", check.name),
            None => check.name.to_owned(),
        },
    )
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &*self.cause {
            UNKNOWN => f.write_str(&self.pattern),
            cause => write!(f, "{}, {cause}", self.pattern),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use checkers::{Cancel, Limits};

    use super::*;
    use crate::plan::criteria::Criteria;

    /// Judges a recorded run of `tests/causes`.
    fn judged(name: &str) -> (History, Report) {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/causes");
        let history = histories::read_file(&folder.join(format!("{name}.bin.gz")), None).unwrap();
        let run = history.header.run.as_ref().unwrap();
        let criteria = Criteria::of_run(&run.system, &run.workload, &run.model).unwrap();
        let judged =
            crate::judge::judgement::judge(&history, &criteria, &Limits::default(), &Cancel::new());
        (history, judged.unwrap().report)
    }

    /// Replaces every sentence of a report.
    fn reword(report: &mut Report) {
        let mut texts = Vec::from_iter(&mut report.reason);
        texts.extend(
            report
                .counterexample
                .iter_mut()
                .flat_map(|it| &mut it.explanation),
        );
        for check in &mut report.checks {
            texts.extend(check.reason.iter_mut().chain(&mut check.hint));
            texts.extend(&mut check.details);
            let anomalies = check.findings.iter_mut().flat_map(|it| &mut it.anomalies);
            texts.extend(anomalies.map(|it| &mut it.text));
        }
        for text in texts {
            *text = "in other words".to_owned();
        }
    }

    /// A night tells NEW from KNOWN by signatures, so a better message must not change them.
    #[test]
    #[ignore = "slow, in CI"]
    fn no_signature_depends_on_a_message() {
        let mut changed = Vec::new();
        for name in [
            "stale-read",
            "cas-at-propose",
            "replay-after-snapshot",
            "ack-before-commit",
            "ignore-crc",
            "follower-read-by-positions",
            "forget-vote",
            "keep-conflict",
            "fixed-election-timeout",
            "fixed-election-timeout-with-lag",
        ] {
            let (history, mut report) = judged(name);
            let before = Signature::new(&Plan::default(), &history, &report);
            assert_ne!(before.cause, UNKNOWN, "{name}");
            reword(&mut report);
            let after = Signature::new(&Plan::default(), &history, &report);
            if after != before {
                changed.push(format!("{name}: \"{before}\" became \"{after}\""));
            }
        }
        assert!(changed.is_empty(), "{changed:#?}");
    }
}
