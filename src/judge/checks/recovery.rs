//! Checks that the cluster served again after every fault was healed.

use std::collections::BTreeMap;

use checkers::Verdict;
use checkers::results::Check;
use histories::Outcome;

use super::{Checker, Method, Scope};
use crate::judge::record::Record;
use crate::notes::ending::{Nodes, Recovery};

pub(crate) const NAME: &str = "recovery";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.is_run() && (!record.has_only_tests() || record.has::<Recovery>()),
    concern: None,
    scope: Scope::WholeRun,
    method: Method::Read(recovery),
};

fn recovery(record: &Record<'_>) -> Option<Check> {
    let unchecked = || Check::unknown(NAME, "the run ended before recovery could be checked");
    let mut check = checkers::analyses::recovery(&record.nemesis).unwrap_or_else(unchecked);
    if record.has_only_tests() {
        check
            .details
            .push("without clients, a leader counts as service".to_owned());
    }
    if check.verdict == Verdict::Invalid {
        check.details.extend(last_errors(record));
    }
    Some(check)
}

/// Returns whether the cluster served again in time.
pub(super) fn has_recovered(record: &Record<'_>) -> bool {
    checkers::analyses::recovery(&record.nemesis).is_some_and(|it| it.verdict == Verdict::Valid)
}

/// Returns each node's last error and log tail, to help explain a failed recovery.
fn last_errors(record: &Record<'_>) -> Vec<String> {
    let mut answers = BTreeMap::new();
    for operation in record
        .operations
        .iter()
        .filter(|it| it.outcome != Outcome::Ok)
    {
        answers.extend(operation.node.zip(operation.error));
    }
    let answers = answers.into_iter();
    let answers = answers.map(|(node, error)| format!("{node} last answered a client: {error}"));
    let Nodes { logs, .. } = record.note().unwrap_or_default();
    let logs = logs.iter();
    let logs = logs.map(|(node, lines)| format!("the log of {node} ends with: {lines}"));
    answers.chain(logs).collect()
}
