//! Judges a history that is larger than memory, one part of its keys at a time.
//!
//! Linearizability is local: a history is linearizable exactly if each key's history is.

use std::collections::{BTreeSet, HashMap};
use std::time::Instant;

use basics::{Error, Result};
use checkers::results::{Check, Report};
use checkers::{Cancel, Limits, Verdict};
use histories::{History, Parts};

use super::accepted;
use super::checks::{assumptions, availability, membership, positions, replicas, waits};
use super::judgement::{Judged, judge};
use super::record::Record;
use super::timings::{Timings, Update};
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
    let (mut number, mut updates) = (0, Vec::new());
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
        updates.extend(Update::near_faults(&Record::new(&part, criteria)));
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
    // An outage may have ended with an update in any part.
    let record = Record::new(&part, criteria);
    let timings = Timings::with(&record, updates).filter(|_| number == parts.count());
    let limited = waits::of_timings(&record, || timings.clone());
    total
        .checks
        .extend(limited.filter(|_| number == parts.count()));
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
        timings,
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
                // These apply to the whole history. A single part may fall short.
                availability::NAME | waits::NAME => continue,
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

#[cfg(test)]
mod tests {
    //! A history in parts is judged as a whole one is, whenever an old key is used.

    use std::io::Write;

    use checkers::models::{ModelKind, ModelOptions};
    use histories::{Event, EventType, Fault, FaultPhase, Position, Process, RunInfo, Value};
    use tempfile::NamedTempFile;

    use super::*;

    /// The keys of a run. A part has about ten.
    const KEYS: i64 = 100;
    /// A key in one of the first parts.
    const OLD: i64 = 15;

    fn limits() -> Limits {
        Limits {
            memory_bytes: 40_000,
            ..Limits::default()
        }
    }

    fn criteria() -> Criteria {
        Criteria::of_model(ModelOptions::new(ModelKind::CasRegister))
    }

    #[derive(Default)]
    struct Run(History);

    impl Run {
        /// Writes and reads each key under a fault of its own. `after` adds events after each key.
        fn record(after: impl Fn(&mut Run, i64)) -> Vec<u8> {
            let mut run = Run::default();
            run.0.header.run = Some(RunInfo {
                faults: vec!["pause".to_owned()],
                ..RunInfo::default()
            });
            for key in 0..KEYS {
                run.fault(key.cast_unsigned(), FaultPhase::Inject, true);
                run.push(0, EventType::Invoke, "write", key, 1.into(), None);
                run.push(1, EventType::Invoke, "read", key, Value::Nil, None);
                run.push(0, EventType::Ok, "write", key, 1.into(), Some(key + 1));
                run.push(1, EventType::Ok, "read", key, 1.into(), Some(key + 1));
                run.fault(key.cast_unsigned(), FaultPhase::Heal, true);
                run.read(key, 1, None);
                after(&mut run, key);
            }
            let fields = vec![
                ("limit_ms".into(), 1_000.into()),
                ("took_ms".into(), 1.into()),
            ];
            run.note("recovery", Value::Map(fields));
            let mut bytes = Vec::new();
            histories::write_jsonl(&run.0, &mut bytes).unwrap();
            bytes
        }

        fn event(&self, process: Process, kind: EventType, f: &str, value: Value) -> Event {
            let index = self.0.events.len() as u64;
            Event {
                index,
                time_ns: index,
                process,
                kind,
                f: f.into(),
                key: None,
                value,
                node: None,
                error: None,
                path: Vec::new(),
            }
        }

        fn push(
            &mut self,
            by: u64,
            kind: EventType,
            f: &str,
            key: i64,
            value: Value,
            at: Option<i64>,
        ) {
            let event = Event {
                key: Some(key.into()),
                node: Some(format!("n{by}").into()),
                ..self.event(Process::Client(by), kind, f, value)
            };
            let position = at.map(|at| Position::of_change(at.cast_unsigned()));
            self.0.events.push_at(event, position.unwrap_or_default());
        }

        fn read(&mut self, key: i64, value: i64, at: Option<i64>) {
            self.push(1, EventType::Invoke, "read", key, Value::Nil, None);
            self.push(1, EventType::Ok, "read", key, value.into(), at);
        }

        fn note(&mut self, f: &str, value: Value) {
            let event = self.event(Process::Nemesis, EventType::Info, f, value);
            self.0.events.push(event);
        }

        fn fault(&mut self, id: u64, phase: FaultPhase, effective: bool) {
            let fault = Fault {
                id,
                kind: "pause".into(),
                phase,
                targets: vec!["n1".into()],
                parameters: Value::Nil,
                evidence: Value::Nil,
                effective: Some(effective),
            };
            let index = self.0.events.len() as u64;
            self.0.events.push(fault.to_event(index, index));
        }
    }

    fn judged(bytes: &[u8]) -> Judged {
        let mut file = NamedTempFile::new().unwrap();
        file.write_all(bytes).unwrap();
        let parts = Parts::open(file.path(), memory_bytes(&limits()))
            .unwrap()
            .unwrap();
        judge_parts(parts, &criteria(), &limits(), &Cancel::new())
            .unwrap()
            .1
    }

    /// Returns the first check that is not valid, for a run in which `add` records more after the key `at`.
    fn problem_with(at: i64, add: impl Fn(&mut Run)) -> Option<(&'static str, Verdict)> {
        let bytes = Run::record(|run, key| {
            if key == at {
                add(run);
            }
        });
        let mut checks = judged(&bytes).report.checks.into_iter();
        let problem = checks.find(|check| check.verdict != Verdict::Valid);
        problem.map(|it| (it.name, it.verdict))
    }

    #[test]
    fn the_counts_are_those_of_all_parts() {
        let Judged {
            report, coverage, ..
        } = judged(&Run::record(|_, _| {}));
        assert_eq!(
            (report.verdict, report.operations, report.keys),
            (Verdict::Valid, 300, 100)
        );
        assert_eq!(coverage[0].overlapped, 200);
    }

    #[test]
    fn a_violation_of_an_old_key_is_found_whenever_it_is_recorded() {
        for at in [OLD, KEYS / 2, KEYS - 1] {
            let found = problem_with(at, |run| run.read(OLD, 7, None));
            assert_eq!(found, Some(("linearizability", Verdict::Invalid)));
            let found = problem_with(at, |run| run.read(OLD, 1, Some(1)));
            assert_eq!(found, Some(("positions", Verdict::Invalid)));
        }
    }

    #[test]
    fn the_final_reads_of_an_old_key_are_compared() {
        let found = problem_with(KEYS - 1, |run| {
            run.note(replicas::NAME, Value::Map(vec![("keys".into(), 1.into())]));
            run.read(OLD, 1, None);
            run.push(2, EventType::Invoke, "read", OLD, Value::Nil, None);
            run.push(2, EventType::Ok, "read", OLD, 7.into(), None);
        });
        assert_eq!(found, Some(("replicas", Verdict::Invalid)));
    }

    #[test]
    fn a_part_that_shows_too_little_stays_unknown() {
        let found = problem_with(OLD, |run| {
            for _ in 0..20 {
                for kind in [EventType::Invoke, EventType::Fail] {
                    let values = Value::List(vec![1.into(), 2.into()]);
                    run.push(2, kind, "cas", OLD, values, None);
                }
            }
        });
        assert_eq!(found, Some(("assumptions", Verdict::Unknown)));
    }

    #[test]
    fn final_reads_in_the_last_part_make_up_for_missing_digests() {
        for (has_reads, expected) in [(true, None), (false, Some(("replicas", Verdict::Unknown)))] {
            let found = problem_with(KEYS - 1, |run| {
                let value = r#"{"keys" 1, "digests" {}, "unasked" {"n1" "none", "n2" "none"}}"#;
                run.note(replicas::NAME, histories::edn::parse_value(value).unwrap());
                run.read(KEYS - 1, 1, None);
                if has_reads {
                    run.push(2, EventType::Invoke, "read", KEYS - 1, Value::Nil, None);
                    run.push(2, EventType::Ok, "read", KEYS - 1, 1.into(), None);
                }
            });
            assert_eq!(found, expected);
        }
    }
}
