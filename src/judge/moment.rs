//! The moments of a run at which a replay can stop.

use std::fmt;
use std::str::FromStr;

use basics::{Context, Error, Result};
use checkers::Verdict;
use checkers::results::Report;
use histories::{History, Operation, Outcome};
use regex::Regex;

use super::checks::raft::Rulings;
use super::checks::{assertions, node_exits};
use super::diagnosis::Scene;
use crate::symptom::SymptomKind;
use crate::units::{NS_PER_MS, time_ms};

/// So many operations on each side of one tell its client from others that keep in step with it.
const NEIGHBOURS: usize = 8;

/// A moment as the user names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Until {
    Time {
        at_ms: u64,
    },
    Violation,
    /// The most telling of the next three, the wrong reply and `Violation`.
    Failure,
    Rule,
    Assertion,
    Crash,
    Operation(u64),
    Log(String),
}

impl FromStr for Until {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        Ok(match text.split_once(':').unwrap_or((text, "")) {
            ("violation", "") => Until::Violation,
            ("failure", "") => Until::Failure,
            ("rule", "") => Until::Rule,
            ("assertion", "") => Until::Assertion,
            ("crash", "") => Until::Crash,
            ("op", index) => Until::Operation(
                index
                    .parse()
                    .or_usage("expected an index of the history, as in op:198")?,
            ),
            ("log", pattern) if !pattern.is_empty() => Until::Log(pattern.to_owned()),
            _ if text.starts_with(char::is_alphabetic) => {
                return Err(Error::usage(
                    "expected a time, violation, failure, rule, assertion, crash, op:INDEX or log:REGEX",
                ));
            }
            _ => Until::Time {
                at_ms: time_ms(text).map_err(Error::usage)?,
            },
        })
    }
}

/// A moment as a replay recognises it. `noted_ns` is when the run learned of it, which is a little later.
#[derive(Debug, Clone)]
pub(crate) enum Moment {
    Time {
        at_ns: u64,
    },
    /// The node writes this line of its Raft trace.
    Rule {
        node: String,
        line: u64,
        rule: String,
    },
    Assertion {
        who: String,
        message: String,
        noted_ns: u64,
    },
    /// The node prints this message, or gets a fatal signal.
    Crash {
        node: String,
        died_of_signal: bool,
        message: String,
        noted_ns: u64,
    },
    Reply {
        operation: Box<Operation>,
        /// The same client's operations on that node around it, and itself.
        neighbours: Vec<Operation>,
    },
    Log(Regex),
}

impl Until {
    /// Returns the moments to try, the best first. Only some need the run to be `judged`.
    pub(crate) fn moments(
        &self,
        judged: impl FnOnce() -> Result<(History, Report)>,
    ) -> Result<Vec<Moment>> {
        match self {
            Until::Time { at_ms } => Ok(vec![Moment::Time {
                at_ns: at_ms.saturating_mul(NS_PER_MS),
            }]),
            Until::Log(pattern) => Ok(vec![Moment::Log(
                Regex::new(pattern).or_usage("--until log")?,
            )]),
            Until::Operation(index) => Ok(vec![Moment::of_operation(&judged()?.0, *index)?]),
            _ => {
                let (history, report) = judged()?;
                let mut moments = Moment::of_failure(&history, &report);
                let (lacking, is_wanted): (_, fn(&Moment) -> bool) = match self {
                    Until::Rule => ("broken Raft rule", |moment| {
                        matches!(moment, Moment::Rule { .. })
                    }),
                    Until::Assertion => ("failed assertion", |moment| {
                        matches!(moment, Moment::Assertion { .. })
                    }),
                    Until::Crash => ("crash that counts as a violation", |moment| {
                        matches!(moment, Moment::Crash { .. })
                    }),
                    Until::Violation => {
                        ("violation", |moment| matches!(moment, Moment::Time { .. }))
                    }
                    _ => ("violation", |_| true),
                };
                moments.retain(is_wanted);
                match moments.is_empty() {
                    true => Err(Error::usage(format!("the run has no {lacking} to stop at"))
                        .with_hint("--until also takes a time, op:INDEX or log:REGEX")),
                    false => Ok(moments),
                }
            }
        }
    }
}

impl Moment {
    /// Returns the moments of an invalid run, led by those that are nearest to its cause.
    pub(crate) fn of_failure(history: &History, report: &Report) -> Vec<Self> {
        if report.verdict != Verdict::Invalid {
            return Vec::new();
        }
        let (nemesis, faults) = (Vec::from_iter(history.events.nemesis()), history.faults());
        let scene = Scene::new(history, report);
        let rule = Rulings::of_run(&nemesis, &faults)
            .blamed
            .first()
            .and_then(|broken| {
                let event = broken.evidence.last()?;
                // A trace may have its own names for the nodes.
                let node = event.file.rsplit('/').nth(1)?.to_owned();
                Some(Moment::Rule {
                    node,
                    line: event.line,
                    rule: broken.rule.to_string(),
                })
            });
        let is_blamed = scene
            .findings
            .iter()
            .any(|finding| finding.symptom.kind == SymptomKind::FailedAssertion);
        let failed = assertions::Failure::all(&nemesis, &faults)
            .into_iter()
            .find(|_| is_blamed);
        let assertion = failed.map(|failed| Moment::Assertion {
            who: failed.assertion.who,
            message: failed.assertion.message,
            noted_ns: failed.at_ns,
        });
        let crash = node_exits::blamed(&nemesis, &faults).and_then(|exit| {
            Some(Moment::Crash {
                died_of_signal: exit.note.code > Some(128),
                message: exit.note.crash?.message,
                node: exit.note.node,
                noted_ns: exit.at_ns,
            })
        });
        let culprit = report
            .counterexample
            .as_ref()
            .and_then(|found| found.core.get(found.culprit));
        let reply = culprit.map(|culprit| Moment::reply(history, culprit.operation.clone()));
        let time = Moment::Time {
            at_ns: (scene.time_ns() / NS_PER_MS + 1) * NS_PER_MS,
        };
        [rule, assertion, crash, reply, Some(time)]
            .into_iter()
            .flatten()
            .collect()
    }

    fn of_operation(history: &History, index: u64) -> Result<Self> {
        let has_index = |operation: &Operation| {
            operation.invoked.index == index
                || operation.ended.is_some_and(|end| end.index == index)
        };
        match history.operations().iter().find(has_index) {
            None => Err(Error::usage(format!(
                "event {index} of the history belongs to no operation"
            ))),
            Some(operation) if operation.outcome == Outcome::Info => {
                let hint = format!(
                    "it began at --until {}ms",
                    operation.invoked.time_ns / NS_PER_MS
                );
                Err(Error::usage(format!(
                    "operation {index} has an unknown outcome, so it may have no reply"
                ))
                .with_hint(hint))
            }
            Some(operation) => Ok(Moment::reply(history, operation)),
        }
    }

    fn reply(history: &History, operation: Operation) -> Self {
        let is_alike = |other: &Operation| {
            (other.process, &other.node) == (operation.process, &operation.node)
                && other.ended.is_some()
        };
        let alike = Vec::from_iter(history.operations().iter().filter(is_alike));
        let place = alike.partition_point(|other| other.invoked.index < operation.invoked.index);
        let neighbours =
            alike[place.saturating_sub(NEIGHBOURS)..alike.len().min(place + NEIGHBOURS)].to_vec();
        Moment::Reply {
            operation: operation.into(),
            neighbours,
        }
    }

    /// Returns whether one thread is at work in it.
    pub(crate) fn has_thread(&self) -> bool {
        !matches!(self, Moment::Time { .. })
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Moment::Time { at_ns } => write!(f, "the time {} s", (at_ns / NS_PER_MS) as f64 / 1e3),
            Moment::Rule { rule, .. } => write!(f, "the trace line that breaks the rule {rule}"),
            Moment::Assertion { message, .. } => write!(f, "the failed assertion \"{message}\""),
            Moment::Crash { message, .. } => write!(f, "the crash \"{message}\""),
            Moment::Reply { operation, .. } => write!(
                f,
                "the reply to operation {} ({})",
                operation.invoked.index, operation.f
            ),
            Moment::Log(pattern) => write!(f, "a log line that matches /{pattern}/"),
        }
    }
}
