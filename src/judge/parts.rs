//! Judges a history that is larger than memory, one part of its keys at a time.
//!
//! Linearizability is local: a history is linearizable exactly if each key's history is.

#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};
use std::time::Instant;

use basics::{Error, Result};
use checkers::results::{Check, Report};
use checkers::{Cancel, Limits, Verdict};
use histories::{History, Parts};

use super::accepted;
use super::checks::{assumptions, availability, membership, positions, replicas};
use super::judgement::{Judged, judge};
use crate::plan::accepted::Accepted;
use crate::plan::criteria::Criteria;
use crate::units::ms;

/// The check that tells how a history was split.
pub(crate) const NAME: &str = "parts";

/// A history that needs more memory than this is split, unless a lower limit is given.
const MEMORY_BYTES: u64 = 1 << 30;

/// Returns the memory that decides whether a history is split.
pub(crate) fn memory_bytes(limits: &Limits) -> u64 {
    limits.memory_bytes.min(MEMORY_BYTES)
}

/// Judges the parts in order, up to the first with a violation in its operations.
/// The limits apply to each part. Returns the last part that was judged, for
/// reports, and the verdict on all.
pub(crate) fn judge_parts(
    mut parts: Parts,
    criteria: &Criteria,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<(History, Judged)> {
    let start = Instant::now();
    let mut total = Total::default();
    let mut number = 0;
    let (part, last) = loop {
        let is_last = number + 1 == parts.count();
        let mut part = parts.read(number).map_err(Error::usage)?;
        number += 1;
        // A fault kind need only be exercised in one part, so require it only in the last.
        if let Some(run) = &mut part.header.run {
            run.faults
                .retain(|kind| is_last && !total.has_exercised(kind));
        }
        let judged = judge(&part, criteria, limits, cancel)?;
        total.add(&judged, is_last);
        if is_last || shows_operations(&judged.report) {
            part.header = parts.outline().header.clone();
            break (part, judged);
        }
    };
    let nemesis: Vec<_> = part.events.nemesis().collect();
    total.checks.extend(availability::of_counts(
        &nemesis,
        parts.acknowledged(),
        parts.operations(),
    ));
    let split = describe_split(number, &parts, &total, last.report.operations);
    total.checks.push(split);
    total.checks.splice(0..0, accepted::result(&total.accepted));
    let mut coverage = last.coverage;
    for kind in &mut coverage {
        kind.overlapped = total.overlapped[&kind.kind];
    }
    let judged = Judged {
        report: Report::new(
            parts.operations(),
            total.keys,
            total.checks,
            last.report.counterexample,
        ),
        coverage,
        accepted: total.accepted,
        messages: last.messages,
        elapsed_ms: ms(start.elapsed()),
    };
    Ok((part, judged))
}

/// Returns whether a violation names operations. Other violations, such as a logged panic, appear
/// in every part and must not hide later ones.
fn shows_operations(report: &Report) -> bool {
    let violated = report
        .checks
        .iter()
        .filter(|check| check.verdict == Verdict::Invalid);
    report.counterexample.is_some()
        || violated
            .filter_map(|check| check.findings.as_ref())
            .any(|it| !it.anomalies.is_empty())
}

/// Returns whether the check of the replicas is undecided and had no reads to compare.
fn lacks_final_reads(replicas: &Check) -> bool {
    let findings = replicas.findings.as_ref();
    replicas.verdict == Verdict::Unknown
        && findings.is_some_and(|it| it.counts.contains(&("compared", 0)))
}

/// Reports how the history was split and how that limits the results.
fn describe_split(judged: usize, parts: &Parts, total: &Total, operations: u64) -> Check {
    let count = parts.count();
    let mut details = vec![
        format!("the history was split by key into {count} parts, to fit into memory"),
        format!(
            "details, latencies and plots are those of part {judged}, with {operations} operations"
        ),
    ];
    if total
        .checks
        .iter()
        .any(|check| check.name == positions::NAME)
    {
        details.push("positions were compared within each part".to_owned());
    }
    match judged == count {
        true => Check::valid(NAME),
        false => Check::unknown(
            NAME,
            format!("the parts after the violation in part {judged} were not checked"),
        ),
    }
    .with_details(details)
}

/// The result of the parts so far.
#[derive(Default)]
struct Total {
    /// The worst result of each check, and the latest of equal ones.
    checks: Vec<Check>,
    accepted: BTreeSet<Accepted>,
    keys: u64,
    /// The number of operations that overlapped an effective fault, by its kind.
    overlapped: HashMap<String, u64>,
}

impl Total {
    fn add(&mut self, judged: &Judged, is_last: bool) {
        self.keys += judged.report.keys;
        for kind in &judged.coverage {
            *self.overlapped.entry(kind.kind.clone()).or_default() += kind.overlapped;
        }
        self.accepted.extend(judged.accepted.clone());
        // The latest part gives the order.
        let mut earlier = std::mem::take(&mut self.checks);
        for mut check in judged.report.checks.iter().cloned() {
            match check.name {
                // Availability applies to the whole history. A single part may fall short.
                availability::NAME => continue,
                accepted::NAME => continue,
                // Only the newest and the doubtful keys are read through every node.
                replicas::NAME if !is_last && lacks_final_reads(&check) => continue,
                membership::NAME if !is_last => continue,
                // A gap in one part's operations does not mean that the system stalled.
                assumptions::NAME => check.forget_silence(),
                _ => {}
            }
            let known = earlier.iter().position(|known| known.name == check.name);
            let known = known.map(|at| earlier.remove(at));
            let worse = known.filter(|known| known.verdict > check.verdict);
            self.checks.push(worse.unwrap_or(check));
        }
        self.checks.extend(earlier);
    }

    fn has_exercised(&self, kind: &str) -> bool {
        self.overlapped.get(kind).is_some_and(|count| *count > 0)
    }
}
