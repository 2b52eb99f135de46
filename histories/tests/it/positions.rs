//! Tests that log positions are recorded, written and read, and that unrelated fields with the same
//! names are ignored.

use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex};

use histories::{
    Completion, Encoding, Event, Events, Format, Header, History, Invocation, Outcome, Position,
    Recorder, Value, compare, left_out, read_file, write_binary, write_jsonl,
};

use crate::read;

/// Loads a file from the fuzz corpus.
fn stored(name: &str) -> (Vec<u8>, History) {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/fuzz/corpus");
    let bytes = fs::read(corpus.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"));
    let history = read_file(&corpus.join(name), None).unwrap_or_else(|error| panic!("{error}"));
    (bytes, history)
}

fn position(change: Option<u64>, as_of: Option<u64>, stale: bool) -> Position {
    Position {
        change,
        as_of,
        stale,
    }
}

/// Stored version 1 files, with and without positions, still read the same and are rewritten byte
/// for byte. Both native formats are checked.
#[test]
fn stored_files_stay_readable() {
    let expected = [
        (2, position(Some(48605), Some(48605), false)),
        (3, position(Some(48605), Some(48607), false)),
        (6, position(None, Some(48604), true)),
    ];
    for (name, expected) in [("run", &[][..]), ("positions", &expected)] {
        let (lines, history) = stored(&format!("jsonl/{name}.jsonl"));
        let (chunks, same) = stored(&format!("binary/{name}.bin"));
        assert!(history.events.log_positions().eq(expected.iter().copied()));
        assert_eq!(history.events, same.events, "{name}");
        let (mut text, mut binary) = (Vec::new(), Vec::new());
        write_jsonl(&history, &mut text).expect("writing to memory succeeds");
        write_binary(&history, &mut binary).expect("writing to memory succeeds");
        assert_eq!(String::from_utf8(text), String::from_utf8(lines), "{name}");
        assert_eq!(binary, chunks, "{name}");
    }
}

/// Older readers reject the positions flag, so only chunks that need it may set it.
#[test]
fn only_a_chunk_with_positions_has_the_flag() {
    for (name, flags) in [("run", 0), ("positions", 2)] {
        let (bytes, _) = stored(&format!("binary/{name}.bin"));
        let header_length = bytes[20..].first_chunk::<4>().copied().expect("a header");
        let chunk = 32 + u32::from_le_bytes(header_length) as usize;
        assert_eq!(bytes[chunk..chunk + 2], [2, flags], "{name}");
    }
}

#[test]
fn an_invalid_position_field_is_ignored_and_listed() {
    let line = |fields: &str| format!("{{\"process\":0,\"type\":\"invoke\",\"f\":\"f\"{fields}}}");
    let rows: [(&str, &[&str], Position); 6] = [
        (",\"position\":7", &[], Position::of_change(7)),
        (
            ",\"position\":null,\"stale\":false",
            &[],
            Position::default(),
        ),
        (
            ",\"position\":\"front\",\"as_of\":3",
            &["position"],
            position(None, Some(3), false),
        ),
        (",\"position\":-1", &["position"], Position::default()),
        (
            ",\"as_of\":1.5,\"stale\":1",
            &["as_of", "stale"],
            Position::default(),
        ),
        (
            ",\"position\":18446744073709551615",
            &[],
            Position::of_change(u64::MAX),
        ),
    ];
    for (fields, passed_over, expected) in rows {
        for text in [line(fields), format!("[{}]", line(fields))] {
            let history = read(&text, None).unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(history.events.log_position(0), expected, "{text}");
            assert_eq!(history.passed_over, passed_over, "{text}");
        }
    }
    let (_, edn) = stored("edn/positions.edn");
    assert_eq!(edn.passed_over, ["position"]);
    assert_eq!(
        edn.operations().log_position(0),
        position(Some(48605), Some(48605), false)
    );
    assert_eq!(
        edn.operations().log_position(1),
        position(None, Some(48607), true)
    );
}

#[test]
fn omitted_positions_are_reported() {
    let (_, history) = stored("edn/positions.edn");
    for format in Format::ALL {
        let left = left_out(&history, format);
        let has_no_place = matches!(format, Format::JepsenLog | Format::PorcupineKv);
        assert_eq!(
            left.contains(&"positions in the system's log"),
            has_no_place,
            "{format}"
        );
    }
    let mut other = history.clone();
    other.events = history.events.iter().collect();
    assert_ne!(other.events, history.events);
    let error = compare(&history, &other, Format::Jsonl).expect_err("they are gone");
    assert_eq!(
        error.to_string(),
        "cannot be expressed in jsonl: event 1: its log position or its mark as final would be read back \
         as another"
    );
    assert_eq!(compare(&history, &other, Format::JepsenLog), Ok(()));
}

/// An in-memory output for a recorder.
#[derive(Clone, Default)]
struct Memory(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Memory {
    fn write(&mut self, data: &[u8]) -> std::io::Result<usize> {
        self.0.lock().expect("no reader panics").write(data)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[test]
fn recorded_positions_round_trip() {
    let positions = [
        Position::of_change(5),
        Position::default(),
        position(Some(5), Some(9), true),
    ];
    for encoding in Encoding::ALL {
        let memory = Memory::default();
        let header = Header::default();
        let recorder = Recorder::start(Recorder::LINGER, encoding, memory.clone(), &header, || 0);
        let recorder = recorder.expect("writing to memory succeeds");
        for position in positions {
            let invocation = Invocation {
                process: 0,
                f: "write".into(),
                key: None,
                value: Value::Nil,
                node: None,
            };
            recorder.invoke(invocation).expect("it is recorded");
            let completion = Completion {
                process: 0,
                f: "write".into(),
                key: None,
                outcome: Outcome::Ok,
                value: Value::Nil,
                node: None,
                error: None,
                path: Vec::new(),
            };
            let recorded = recorder.complete_at(completion, position);
            recorded.expect("it is recorded");
        }
        recorder.finish().expect("it is written");
        let bytes = memory.0.lock().expect("no writer panics").clone();
        let history = histories::read("h", &bytes, None).expect("a valid native history");
        let operations = history.operations();
        let read: Vec<Position> = (0..3).map(|at| operations.log_position(at)).collect();
        assert_eq!(read, positions, "{encoding:?}");
    }
}

/// An `Event` has no log position, so comparing columns with plain events ignores positions.
#[test]
fn events_are_the_same_with_and_without_positions() {
    let (_, history) = stored("jsonl/positions.jsonl");
    let events: Vec<Event> = history.events.iter().collect();
    assert_eq!(history.events, events);
    assert_ne!(history.events, Events::from(events));
}
