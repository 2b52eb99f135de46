//! Judges a history that is larger than memory, one part of its keys at a time.
//!
//! Linearizability is local: a history is linearizable exactly if each key's history is.

use std::time::Instant;

use checkers::{Cancel, Check, Limits, Report, Verdict};
use histories::{History, Parts};

use super::{Judged, judge, of_maelstrom};
use crate::coverage::KindCoverage;
use crate::criteria::Criteria;
use crate::units::ms;

/// A history that needs more memory than this is split, unless a lower limit is given.
const MEMORY_BYTES: u64 = 1 << 30;

/// Returns the memory that decides whether a history is split.
pub fn memory_bytes(limits: &Limits) -> u64 {
    limits.memory_bytes.min(MEMORY_BYTES)
}

/// Judges the parts in order, up to the first with a violation in its operations. The limits apply
/// to each part. Returns the last part that was judged, for reports, and the verdict on all.
pub fn judge_parts(
    mut parts: Parts,
    criteria: &Criteria,
    limits: &Limits,
) -> Result<(History, Judged), String> {
    let start = Instant::now();
    let mut total = Total::default();
    let mut number = 0;
    let (part, last) = loop {
        let mut part = parts.read(number).map_err(|error| error.to_string())?;
        number += 1;
        let is_last = number == parts.count();
        // A fault kind need only be exercised in one part, so require it only in the last.
        if let Some(run) = &mut part.header.run {
            run.faults
                .retain(|kind| is_last && !total.has_exercised(kind));
        }
        let judged =
            judge(&part, criteria, limits, &Cancel::new()).map_err(|error| error.to_string())?;
        total.add(&judged);
        if is_last || shows_operations(&judged.report) {
            part.header = parts.outline().header.clone();
            break (part, judged);
        }
    };
    let nemesis: Vec<_> = part.events.nemesis().collect();
    let mut checks = total.checks;
    checks.extend(of_maelstrom::availability_of(
        &nemesis,
        parts.acknowledged(),
        parts.operations(),
    ));
    checks.push(describe_split(
        number,
        &parts,
        &checks,
        last.report.operations,
    ));
    let judged = Judged {
        report: Report::new(
            parts.operations(),
            total.keys,
            checks,
            last.report.counterexample,
        ),
        coverage: total.coverage,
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

/// Reports how the history was split and how that limits the results.
fn describe_split(judged: usize, parts: &Parts, checks: &[Check], operations: u64) -> Check {
    let count = parts.count();
    let mut details = vec![
        format!("the history was split by key into {count} parts, to fit into memory"),
        format!(
            "details, latencies and plots are those of part {judged}, with {operations} operations"
        ),
    ];
    if checks.iter().any(|check| check.name == "positions") {
        details.push("positions were compared within each part".to_owned());
    }
    match judged == count {
        true => Check::valid("parts"),
        false => Check::unknown(
            "parts",
            format!("the parts after the violation in part {judged} were not judged"),
        ),
    }
    .with_details(details)
}

/// The result of the parts so far.
#[derive(Default)]
struct Total {
    /// The worst result of each check, and the latest of equal ones.
    checks: Vec<Check>,
    keys: u64,
    coverage: Vec<KindCoverage>,
}

impl Total {
    fn add(&mut self, judged: &Judged) {
        self.keys += judged.report.keys;
        for mut check in judged.report.checks.iter().cloned() {
            match check.name {
                // Availability applies to the whole history. A single part may fall short.
                of_maelstrom::AVAILABILITY => continue,
                // A gap in one part's operations does not mean that the system stalled.
                "assumptions" => check
                    .details
                    .retain(|line| !line.starts_with("nothing was acknowledged")),
                _ => {}
            }
            match self
                .checks
                .iter_mut()
                .find(|known| known.name == check.name)
            {
                Some(known) if known.verdict > check.verdict => {}
                Some(known) => *known = check,
                None => self.checks.push(check),
            }
        }
        // Every part has all faults, and so the same kinds in the same order.
        let earlier = std::mem::replace(&mut self.coverage, judged.coverage.clone());
        for (kind, earlier) in self.coverage.iter_mut().zip(earlier) {
            kind.overlapped += earlier.overlapped;
        }
    }

    fn has_exercised(&self, kind: &str) -> bool {
        self.coverage
            .iter()
            .any(|it| it.kind == kind && it.is_exercised())
    }
}
