//! The identity of a failure, which is the same for every seed and every night.

use std::fmt;

use checkers::analyses::Analysis;
use checkers::results::Report;
use checkers::{Pattern, Verdict};
use histories::History;
use serde::{Deserialize, Serialize};

use crate::judge::diagnosis::{Scene, UNKNOWN, diagnose};
use crate::judge::outcome::Outcome;
use crate::plan::format::Plan;

/// What violations must share to count as one failure.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Signature {
    /// The system's name.
    pub system: String,
    /// The workload's name.
    pub workload: String,
    /// What the clients saw: a pattern such as `stale read`, or the violated check and its anomaly.
    /// A failed assertion has its message here, and a failed test its name.
    pub pattern: String,
    /// The name of the first [cause](crate::judge::diagnosis::Cause).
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
        let reported = Scene::new(history, report).reported().map(|it| it.name);
        Signature {
            pattern: reported.or_else(|| pattern(report)).unwrap_or(bare.pattern),
            cause: diagnose(history, report)
                .first()
                .map_or(bare.cause, |it| it.name.to_owned()),
            ..bare
        }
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

/// Returns whether the violation shows a log that lacks an update. Which of its signs stops a run
/// is chance.
pub(crate) fn misses_update(report: &Report) -> bool {
    match &report.counterexample {
        Some(found) => matches!(
            found.pattern,
            Some(Pattern::StaleRead | Pattern::LostWrite | Pattern::LostUpdate)
        ),
        None => report.leading().is_some_and(|check| {
            let mut anomalies = check.findings.iter().flat_map(|it| &it.anomalies);
            check.name == Analysis::Positions.as_str() && anomalies.any(|it| it.is_violation)
        }),
    }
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
mod tests;
