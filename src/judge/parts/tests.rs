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

    fn push(&mut self, by: u64, kind: EventType, f: &str, key: i64, value: Value, at: Option<i64>) {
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
