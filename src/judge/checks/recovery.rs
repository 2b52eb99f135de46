//! Checks that the cluster served again after every fault was healed.

use std::collections::BTreeMap;

use checkers::Verdict;
use checkers::results::{Check, Concern};
use faults::kinds::Kind;
use histories::{Event, Outcome};

use super::read_back::ABSENT_KEY_HINT;
use super::{Checker, Method, Obligation};
use crate::judge::record::Record;
use crate::judge::rules::Missed;
use crate::notes::ending::{Nodes, ReadBack, Recovery};

pub(crate) const NAME: &str = "recovery";

pub(super) const CHECK: Checker = Checker {
    name: NAME,
    applies: |record| record.has::<Recovery>(),
    concern: None,
    discharges: Some(Obligation::Recovery),
    method: Method::Read(recovery),
};

fn recovery(record: &Record<'_>) -> Option<Check> {
    let mut check = checkers::analyses::recovery(&record.nemesis)?;
    let noted = record.note::<Recovery>();
    if let Some(reason) = (check.reason.as_ref()).filter(|_| noted.iter().any(|it| !it.decides)) {
        let detail = format!("{reason}; this decides only with --recovery-limit");
        return Some(Check::valid(NAME).with_details(vec![detail]));
    }
    let mut missed = noted
        .as_ref()
        .map(|it| Missed::recovery(it.stall, it.basis));
    if check.verdict == Verdict::Valid
        && let Some(reads) = (record.note::<ReadBack>()).filter(|it| it.keys > 0 && it.answers == 0)
    {
        missed = Some(Missed::recovery(reads.stall, reads.basis));
        check = without_reads(record, reads);
    }
    if let Some(text) = noted.as_ref().and_then(without_leaders) {
        match check.verdict {
            Verdict::Invalid => check.reason = Some(text),
            _ => check.details.push(text),
        }
    }
    if record.has_only_tests() {
        check
            .details
            .push("without clients, a leader counts as service".to_owned());
    }
    if check.verdict == Verdict::Invalid {
        check.details.extend(last_errors(record));
    }
    Some(match missed {
        Some(missed) => missed.judge(record, check),
        None => check,
    })
}

/// Describes a cluster that took an update again, but only in some of its Raft groups.
fn without_leaders(recovery: &Recovery) -> Option<String> {
    (!recovery.leaderless.is_empty()).then(|| {
        format!(
            "no leader in Raft group {} within {} ms after every fault was healed",
            recovery.leaderless.join(", "),
            recovery.limit_ms
        )
    })
}

/// Judges a cluster that took an update again, but answered none of the final reads.
fn without_reads(record: &Record<'_>, reads: ReadBack) -> Check {
    let reason = format!(
        "after every fault was healed, the cluster took updates but answered no read for {} ms{}",
        reads.limit_ms,
        String::from_iter(reads.error.map(|error| format!(": {error}")))
    );
    // The system is to blame only if the client understands both answers that a read can have.
    let has_read = |is_absent: bool| {
        record.operations.iter().any(|operation| {
            operation.outcome == Outcome::Ok
                && record.is_read(&operation)
                && operation.output.is_nil() == is_absent
        })
    };
    let is_damaged =
        (record.faults.iter()).any(|fault| fault.kind.parse().is_ok_and(Kind::damage_lasts));
    if is_damaged {
        Check::unknown(NAME, reason).with_hint("a node may refuse to read damaged files")
    } else if has_read(true) && has_read(false) || !record.conventions.has_client_settings {
        Check::invalid(NAME, reason).with_concern(Concern::Liveness)
    } else {
        Check::unknown(NAME, reason).with_hint(ABSENT_KEY_HINT)
    }
}

/// Returns whether the cluster served again in time.
pub(crate) fn has_recovered(nemesis: &[Event]) -> bool {
    checkers::analyses::recovery(nemesis).is_some_and(|it| it.verdict == Verdict::Valid)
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
