//! Judging parts early never changes the verdict, whatever the rest of the run records.

use std::io::{Seek, Write};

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

/// Writes a history piece by piece, and judges it as far as possible after each.
fn follow(bytes: &[u8], cancel: &Cancel) -> (NamedTempFile, Early) {
    let (mut file, mut early) = (NamedTempFile::new().unwrap(), Early::default());
    for piece in bytes.chunks(1_000) {
        file.write_all(piece).unwrap();
        while (early.advance(file.path(), &criteria(), &limits(), cancel)).unwrap() {}
    }
    (file, early)
}

/// Makes the final check. Returns it without the line on the live check, and whether it had one.
fn finish(file: &NamedTempFile, early: Early) -> (Judged, bool) {
    let (parts, decided) = early.finish(file.path(), &limits()).unwrap().unwrap();
    let (_, mut judged) =
        judge_parts(parts, &decided, &criteria(), &limits(), &Cancel::new()).unwrap();
    let details = &mut judged.report.checks.last_mut().unwrap().details;
    let line = details.pop_if(|line| line.starts_with("the live check had decided"));
    (judged, line.is_some())
}

/// Requires the same result as without the live check. Returns the first check that is not valid,
/// and whether parts were skipped.
fn compare(bytes: &[u8], cancel: &Cancel) -> (Option<(&'static str, Verdict)>, bool) {
    let (file, early) = follow(bytes, cancel);
    let (judged, has_skipped) = finish(&file, early);
    let (again, _) = finish(&file, Early::default());
    assert_eq!(judged.report, again.report);
    assert_eq!(judged.coverage, again.coverage);
    let mut checks = judged.report.checks.iter();
    let problem = checks.find(|check| check.verdict != Verdict::Valid);
    (problem.map(|it| (it.name, it.verdict)), has_skipped)
}

/// Compares on a run in which `add` records more after the key `at`.
fn compare_with(at: i64, add: impl Fn(&mut Run)) -> (Option<(&'static str, Verdict)>, bool) {
    let bytes = Run::record(|run, key| {
        if key == at {
            add(run);
        }
    });
    compare(&bytes, &Cancel::new())
}

#[test]
fn a_decided_part_is_counted_but_not_read_again() {
    let bytes = Run::record(|_, _| {});
    assert_eq!(compare(&bytes, &Cancel::new()), (None, true));
    let (mut file, early) = follow(&bytes, &Cancel::new());
    file.rewind().unwrap();
    file.write_all(&vec![b'?'; bytes.len() / 2]).unwrap();
    let (judged, _) = finish(&file, early);
    let report = &judged.report;
    assert_eq!(
        (report.verdict, report.operations, report.keys),
        (Verdict::Valid, 300, 100)
    );
    assert_eq!(judged.coverage[0].overlapped, 200);
}

#[test]
fn a_violation_of_an_old_key_is_found_whenever_it_is_recorded() {
    for at in [OLD, KEYS / 2, KEYS - 1] {
        let found = compare_with(at, |run| run.read(OLD, 7, None));
        assert_eq!(found, (Some(("linearizability", Verdict::Invalid)), true));
        let found = compare_with(at, |run| run.read(OLD, 1, Some(1)));
        assert_eq!(found, (Some(("positions", Verdict::Invalid)), true));
    }
}

#[test]
fn the_final_reads_of_an_old_key_are_compared() {
    let found = compare_with(KEYS - 1, |run| {
        run.note(replicas::NAME, Value::Map(vec![("keys".into(), 1.into())]));
        run.read(OLD, 1, None);
        run.push(2, EventType::Invoke, "read", OLD, Value::Nil, None);
        run.push(2, EventType::Ok, "read", OLD, 7.into(), None);
    });
    assert_eq!(found, (Some(("replicas", Verdict::Invalid)), true));
}

#[test]
fn a_part_that_shows_too_little_stays_unknown() {
    let found = compare_with(OLD, |run| {
        for _ in 0..20 {
            for kind in [EventType::Invoke, EventType::Fail] {
                let values = Value::List(vec![1.into(), 2.into()]);
                run.push(2, kind, "cas", OLD, values, None);
            }
        }
    });
    assert_eq!(found, (Some(("assumptions", Verdict::Unknown)), true));
}

#[test]
fn what_the_live_check_gave_up_is_left_to_the_final_check() {
    let cancel = Cancel::new();
    cancel.cancel();
    assert_eq!(compare(&Run::record(|_, _| {}), &cancel), (None, false));
}

#[test]
fn later_nemesis_events_count_for_a_decided_part() {
    // The effect of a long fault shows only when it is healed.
    let bytes = Run::record(|run, key| match key {
        OLD => run.fault(1_000, FaultPhase::Inject, false),
        90 => run.fault(1_000, FaultPhase::Heal, true),
        _ => {}
    });
    assert_eq!(compare(&bytes, &Cancel::new()), (None, true));
    // An operation that never ends overlaps all later faults.
    let found = compare_with(OLD, |run| {
        run.push(2, EventType::Invoke, "read", OLD, Value::Nil, None);
    });
    assert_eq!(found, (None, true));
    let found = compare_with(KEYS - 1, |run| run.note("settled", Value::Nil));
    assert_eq!(found, (None, false));
}

#[test]
fn final_reads_in_the_last_part_make_up_for_missing_digests() {
    for (has_reads, expected) in [(true, None), (false, Some(("replicas", Verdict::Unknown)))] {
        let found = compare_with(KEYS - 1, |run| {
            let value = r#"{"keys" 1, "digests" {}, "unasked" {"n1" "none", "n2" "none"}}"#;
            run.note(replicas::NAME, histories::edn::parse_value(value).unwrap());
            run.read(KEYS - 1, 1, None);
            if has_reads {
                run.push(2, EventType::Invoke, "read", KEYS - 1, Value::Nil, None);
                run.push(2, EventType::Ok, "read", KEYS - 1, 1.into(), None);
            }
        });
        assert_eq!(found, (expected, true));
    }
}
