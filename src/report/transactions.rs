//! Lists the statements of an anomaly's transactions: as SQL if it was recorded, otherwise as
//! steps.

use checkers::analyses::Analysis;
use checkers::describe_process;
use checkers::results::{Anomaly, Check, Isolation};
use histories::{History, Operation, Outcome, Value};
use serde::Serialize;
use workloads::clients::sql::{Script, Statement};

use crate::judge::checks::durability;
use crate::notes::Note;
use crate::notes::setup::Sql;

/// The first violation that a check of transactions found.
#[derive(Debug)]
pub(crate) struct Violation<'a> {
    /// The anomaly that the check reported.
    pub anomaly: &'a Anomaly,
    /// The transactions involved, in the anomaly's order.
    pub transactions: Vec<Transaction>,
    /// How the consistency models fared in the same check.
    pub isolation: Option<&'a Isolation>,
}

/// A transaction formatted for display.
#[derive(Debug, Serialize)]
pub(crate) struct Transaction {
    /// The index of its invocation.
    pub index: u64,
    /// Its statements or steps, with the result of each read.
    pub statements: Vec<String>,
    /// A heading with its process, node and outcome.
    #[serde(skip)]
    pub title: String,
    /// The recorded operation.
    #[serde(skip)]
    pub operation: Operation,
}

impl<'a> Violation<'a> {
    /// `None` if no check of transactions found a violation.
    pub(crate) fn first(checks: &'a [Check], history: &History) -> Option<Self> {
        let checks = checks.iter().filter(|check| {
            let analysis = check.name.parse::<Analysis>();
            check.name == durability::NAME
                || analysis.is_ok_and(|analysis| analysis.is_of_transactions())
        });
        let findings = checks.filter_map(|check| check.findings.as_ref());
        let mut anomalies = findings.flat_map(|it| it.anomalies.iter().map(move |one| (it, one)));
        let (findings, anomaly) = anomalies.find(|(_, anomaly)| anomaly.is_violation)?;
        let (operations, script) = (history.operations(), script(history));
        let transactions = anomaly.operations.iter().filter_map(|witness| {
            let index = |number: usize| history.events.index(operations.positions(number).0);
            let number = (0..operations.len()).find(|&number| index(number) == witness.index)?;
            Some(Transaction::new(
                history,
                operations.get(number),
                script.as_ref(),
            ))
        });
        Some(Violation {
            anomaly,
            transactions: transactions.collect(),
            isolation: findings.isolation.as_ref(),
        })
    }

    /// Says which models the history violates, and which still hold.
    pub(crate) fn models(&self) -> Vec<String> {
        let Some(Isolation {
            violated,
            strongest,
            ..
        }) = self.isolation
        else {
            return Vec::new();
        };
        let holds = match &strongest[..] {
            [] => "No model is known to hold.".to_owned(),
            [only] => format!("The strongest model that holds is {only}."),
            several => format!("The strongest models that hold are {}.", several.join(", ")),
        };
        let violated = (!violated.is_empty())
            .then(|| format!("The history violates {}.", violated.join(", ")));
        violated.into_iter().chain([holds]).collect()
    }

    /// Returns the anomaly's name and meaning.
    pub(crate) fn title(&self) -> String {
        let kind = self.anomaly.kind;
        let meaning = match kind {
            "G0" => "write cycle",
            "G1a" => "aborted read",
            "G1b" => "intermediate read",
            "G1c" => "circular information flow",
            "G-single" if self.anomaly.pattern.is_none() => "read skew",
            "G2-item" => "write skew",
            "lost" => "a committed write is gone",
            _ => match self.anomaly.pattern {
                Some(pattern) if kind != "lost-update" => pattern.as_str(),
                _ => return kind.to_owned(),
            },
        };
        format!("{kind} ({meaning})")
    }
}

impl Transaction {
    fn new(history: &History, operation: Operation, script: Option<&Script>) -> Self {
        let is_committed = operation.outcome == Outcome::Ok;
        let steps = if is_committed {
            &operation.output
        } else {
            &operation.input
        };
        let steps = steps.as_list().unwrap_or_default();
        let line = |Statement {
                        sql,
                        reads,
                        is_fallback,
                    }| {
            let read = reads.filter(|_| is_committed);
            match read.and_then(|step: usize| steps[step].as_list()?.last()) {
                Some(Value::Nil) => format!("{sql};  -- no row"),
                Some(found) => format!("{sql};  -- {found}"),
                None if is_fallback => format!("{sql};  -- only if no row was updated"),
                None => format!("{sql};"),
            }
        };
        Transaction {
            index: operation.invoked.index,
            statements: match script.and_then(|script| script.statements(steps)) {
                Some(statements) => statements.into_iter().map(line).collect(),
                None => steps.iter().map(Value::to_string).collect(),
            },
            title: title(history, &operation),
            operation,
        }
    }
}

fn title(history: &History, operation: &Operation) -> String {
    let error = String::from_iter(operation.error.iter().map(|error| format!(": {error}")));
    let outcome = match operation.outcome {
        Outcome::Ok => "committed",
        Outcome::Fail => "aborted, perhaps before its last statement",
        Outcome::Info => "outcome unknown",
    };
    let (index, who) = (
        operation.invoked.index,
        describe_process(&history.events, operation),
    );
    format!("operation {index} by {who}, {outcome}{error}")
}

fn script(history: &History) -> Option<Script> {
    Some(Sql::last(history.events.nemesis())?.ok()?.0)
}
