//! Verdicts, and the report that combines several checks.

use std::cmp::Reverse;

use serde::Serialize;

use crate::results::counterexample::Counterexample;
use crate::results::findings::Findings;

/// A check's conclusion about a history. Verdicts are ordered from best to worst; the worst wins.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Default,
    Serialize,
    serde::Deserialize,
    strum::Display,
    strum::IntoStaticStr,
)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Verdict {
    /// A correct system could have produced it.
    Valid,
    /// The check could not decide, or had nothing to decide. It gives the reason separately.
    #[default]
    Unknown,
    /// No correct system could have produced it.
    Invalid,
}

impl Verdict {
    /// Returns `valid`, `unknown` or `invalid`.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Check {
    /// The name, such as `linearizability` or that of an [analysis](crate::analyses::Analysis).
    pub name: &'static str,
    /// The check's verdict.
    pub verdict: Verdict,
    /// A one-line reason. It is always present unless the verdict is `Valid`.
    pub reason: Option<String>,
    /// Advice for the user.
    pub hint: Option<String>,
    /// Further details, one line each.
    pub details: Vec<String>,
    /// The counts and anomalies of an analysis.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub findings: Option<Findings>,
    /// For a violation that Jepsen's or Maelstrom's own checker allows: the check that judges as
    /// that checker does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub their_reading: Option<&'static str>,
    /// What the check has stated as its [concern](Check::concern).
    #[serde(skip)]
    pub(crate) concern: Option<Concern>,
    /// The place in `details` of the longest time in which nothing was acknowledged.
    #[serde(skip)]
    pub(crate) silence_at: Option<usize>,
}

impl Check {
    /// Creates the result of a check that passed.
    pub fn valid(name: &'static str) -> Self {
        Check {
            name,
            verdict: Verdict::Valid,
            reason: None,
            hint: None,
            details: Vec::new(),
            findings: None,
            their_reading: None,
            concern: None,
            silence_at: None,
        }
    }

    /// Creates the result of a check that could not decide, or had nothing to decide.
    pub fn unknown(name: &'static str, reason: impl Into<String>) -> Self {
        Check {
            verdict: Verdict::Unknown,
            reason: Some(reason.into()),
            ..Check::valid(name)
        }
    }

    /// Creates the result of a check that found a violation.
    pub fn invalid(name: &'static str, reason: impl Into<String>) -> Self {
        Check {
            verdict: Verdict::Invalid,
            reason: Some(reason.into()),
            ..Check::valid(name)
        }
    }

    /// Sets the hint.
    #[must_use]
    pub fn with_hint(self, hint: impl Into<String>) -> Self {
        Check {
            hint: Some(hint.into()),
            ..self
        }
    }

    /// Sets the details.
    #[must_use]
    pub fn with_details(self, details: Vec<String>) -> Self {
        Check {
            details,
            silence_at: None,
            ..self
        }
    }

    /// Sets the counts and anomalies.
    #[must_use]
    pub fn with_findings(self, findings: Findings) -> Self {
        Check {
            findings: Some(findings),
            ..self
        }
    }

    /// States what this result is about, whatever its verdict.
    #[must_use]
    pub fn with_concern(self, concern: Concern) -> Self {
        Check {
            concern: Some(concern),
            ..self
        }
    }

    /// Returns the stated concern. Without one, a violation concerns the clients' data, and any
    /// other result is a doubt.
    pub fn concern(&self) -> Concern {
        self.concern.unwrap_or(match self.verdict {
            Verdict::Invalid => Concern::ClientData,
            Verdict::Valid | Verdict::Unknown => Concern::Doubt,
        })
    }

    /// Drops the detail about the longest time in which nothing was acknowledged. In a part of a
    /// history, such a gap does not mean that the system stalled.
    #[doc(hidden)]
    pub fn forget_silence(&mut self) {
        if let Some(at) = self.silence_at.take().filter(|at| *at < self.details.len()) {
            self.details.remove(at);
        }
    }
}

/// What a check has found. It ranks checks with the same verdict, the gravest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Concern {
    /// Clients saw lost or wrong data.
    ClientData,
    /// The nodes reported wrong data.
    NodeState,
    /// A node ended or logged a failure.
    Crash,
    /// The system did not serve or catch up in time.
    Liveness,
    /// The run or its check showed too little.
    Doubt,
}

fn leading(checks: &[Check]) -> Option<&Check> {
    checks
        .iter()
        .min_by_key(|check| (Reverse(check.verdict), check.concern()))
}

/// The combined result of all checks of a history.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Report {
    /// The worst verdict of all checks; `Unknown` when there were none.
    pub verdict: Verdict,
    /// The reason of the [leading](Report::leading) check.
    pub reason: Option<String>,
    /// How many operations the history has, failed ones included.
    pub operations: u64,
    /// The number of parts (keys) that were checked independently.
    pub keys: u64,
    /// The checks, in the order in which they ran.
    pub checks: Vec<Check>,
    /// The operations that contradict each other, when the history is not linearizable.
    pub counterexample: Option<Counterexample>,
}

impl Report {
    /// Combines checks. The worst verdict wins, and an empty list gives `Unknown`.
    pub fn new(
        operations: u64,
        keys: u64,
        checks: Vec<Check>,
        counterexample: Option<Counterexample>,
    ) -> Self {
        let (verdict, reason) = match leading(&checks) {
            Some(worst) => (worst.verdict, worst.reason.clone()),
            None => (Verdict::Unknown, Some("nothing was checked".to_owned())),
        };
        Report {
            verdict,
            reason,
            operations,
            keys,
            checks,
            counterexample,
        }
    }

    /// Returns the check that heads the report. Among the checks with the worst verdict, lost or
    /// wrong data comes first, then crashes, then liveness, then doubts about the run.
    pub fn leading(&self) -> Option<&Check> {
        leading(&self.checks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_verdict_wins_with_its_reason() {
        let checks = vec![
            Check::valid("assumptions"),
            Check::unknown("recovery", "no recovery was recorded"),
            Check::invalid("linearizability", "a stale read"),
        ];
        let report = Report::new(3, 1, checks.clone(), None);
        assert_eq!(report.verdict, Verdict::Invalid);
        assert_eq!(report.reason.as_deref(), Some("a stale read"));
        let report = Report::new(3, 1, checks[..2].to_vec(), None);
        assert_eq!(report.verdict, Verdict::Unknown);
        assert_eq!(
            Report::new(3, 1, checks[..1].to_vec(), None).verdict,
            Verdict::Valid
        );
    }

    #[test]
    fn the_gravest_finding_leads_wherever_it_stands() {
        use Concern::{ClientData, Crash, Liveness, NodeState};
        let (invalid, unknown) = (|it| Check::invalid(it, it), |it| Check::unknown(it, it));
        let ranks = [
            vec![invalid("a"), invalid("b").with_concern(ClientData)],
            vec![invalid("c").with_concern(NodeState)],
            vec![invalid("d").with_concern(Crash)],
            vec![invalid("e").with_concern(Liveness)],
            vec![unknown("f").with_concern(ClientData)],
            vec![unknown("g").with_concern(Crash)],
            vec![unknown("h").with_concern(Liveness)],
            vec![unknown("i")],
        ];
        for (at, rank) in ranks.iter().enumerate() {
            for graver in rank {
                for lesser in ranks[at + 1..].iter().flatten() {
                    for checks in [[graver, lesser], [lesser, graver]] {
                        let report = Report::new(1, 1, checks.map(Check::clone).to_vec(), None);
                        assert_eq!(report.leading(), Some(graver));
                        assert_eq!(report.reason, graver.reason);
                    }
                }
            }
        }
    }

    #[test]
    fn no_check_is_not_valid() {
        let report = Report::new(0, 0, Vec::new(), None);
        assert_eq!(report.verdict, Verdict::Unknown);
        assert!(report.reason.is_some());
    }

    #[test]
    fn the_json_has_the_documented_fields() {
        let report = Report::new(2, 1, vec![Check::unknown("assumptions", "why")], None);
        let json = serde_json::to_value(&report).unwrap();
        assert_eq!(
            json,
            serde_json::json!({
                "verdict": "unknown", "reason": "why", "operations": 2, "keys": 1,
                "checks": [{
                    "name": "assumptions", "verdict": "unknown", "reason": "why",
                    "hint": null, "details": []
                }],
                "counterexample": null
            })
        );
    }
}
