//! Checks that reading a history in parts matches reading it whole.

use std::collections::BTreeSet;

use histories::{Event, EventType, History, Parts, Position, Process, Value};
use tempfile::NamedTempFile;

/// Three clients with overlapping operations. One key lives throughout; the others are retired.
fn history(rounds: u64) -> History {
    let mut history = History::default();
    for round in 0..rounds {
        let ending = [EventType::Ok, EventType::Fail, EventType::Info][round as usize % 3];
        for (kind, client) in [EventType::Invoke, ending]
            .into_iter()
            .flat_map(|kind| (0..4).map(move |it| (kind, it)))
        {
            let index = history.events.len() as u64;
            let (process, key): (_, Option<Value>) = match client {
                0 if round % 7 == 0 => (Process::Nemesis, None),
                0 => continue,
                1 if round % 9 == 0 => (Process::Client(1), Some(0.into())),
                _ => (
                    Process::Client(client),
                    Some(format!("k{client}-{}", round / 5).into()),
                ),
            };
            let event = Event {
                index,
                time_ns: 3 * index,
                process,
                kind,
                f: "write".into(),
                key,
                value: vec![Value::from(format!("v{round}")), Value::Nil].into(),
                node: Some(format!("n{client}").into()),
                error: (kind == EventType::Fail).then(|| "refused".into()),
                path: if kind == EventType::Info {
                    vec!["n1".into(), "n2".into()]
                } else {
                    Vec::new()
                },
            };
            let position = if kind == EventType::Ok {
                Position::of_change(index)
            } else {
                Position::default()
            };
            history.events.push_at(event, position);
        }
    }
    history
}

fn file(bytes: &[u8]) -> NamedTempFile {
    let file = NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, bytes).expect("the file is writable");
    file
}

fn jsonl(history: &History) -> Vec<u8> {
    let mut bytes = Vec::new();
    histories::write_jsonl(history, &mut bytes).expect("memory");
    bytes
}

/// Writes the binary format as a slow run does, with few events in each chunk.
fn small_chunks(history: &History) -> Vec<u8> {
    let binary = |rows: &[(Event, Position, _)]| {
        let (mut chunk, mut bytes) = (History::default(), Vec::new());
        for (event, position, _) in rows {
            chunk.events.push_at(event.clone(), *position);
        }
        histories::write_binary(&chunk, &mut bytes).expect("memory");
        bytes
    };
    let mut bytes = binary(&[]);
    let header = bytes.len();
    for rows in rows(history).collect::<Vec<_>>().chunks(20) {
        bytes.extend(&binary(rows)[header..]);
    }
    bytes
}

fn rows(history: &History) -> impl Iterator<Item = (Event, Position, Option<u32>)> {
    let events = &history.events;
    (0..events.len()).map(|at| (events.get(at), events.log_position(at), events.line(at)))
}

#[test]
#[ignore = "slow, in CI"]
fn every_key_is_whole_in_exactly_one_part() {
    let (text, mut binary) = (jsonl(&history(100)), Vec::new());
    // Two chunks.
    histories::write_binary(&history(11_000), &mut binary).unwrap();
    let (torn, small) = (&text[..text.len() - 9], small_chunks(&history(300)));
    for (bytes, memory) in [
        (&text[..], 1),
        (&text, 9_000),
        (torn, 50_000),
        (&small, 50_000),
        (&binary, 7 * binary.len()),
    ] {
        let file = file(bytes);
        let whole = histories::read_file(file.path(), None).unwrap();
        let mut parts = Parts::open(file.path(), memory as u64).unwrap().unwrap();
        assert_eq!(parts.operations(), whole.operations().len() as u64);
        let (mut seen, mut operations) = (BTreeSet::new(), 0);
        for number in 0..parts.count() {
            let part = parts.read(number).unwrap();
            let keys: BTreeSet<Value> = part.events.iter().filter_map(|event| event.key).collect();
            let expected = rows(&whole)
                .filter(|(event, ..)| event.key.as_ref().is_none_or(|key| keys.contains(key)));
            assert!(
                rows(&part).eq(expected),
                "part {number} within {memory} bytes"
            );
            assert_eq!(part.torn, whole.torn);
            assert!(keys.into_iter().all(|key| seen.insert(key)));
            operations += part.operations().len() as u64;
        }
        assert_eq!(operations, parts.operations());
    }
}

#[test]
#[ignore = "slow, in CI"]
fn a_damaged_line_gives_the_same_error_as_a_whole_read() {
    let text = String::from_utf8(jsonl(&history(12))).unwrap();
    let damages: [fn(&mut Vec<&str>, usize); 3] = [
        |lines, at| lines.swap(at, at + 1),
        |lines, at| lines[at] = "",
        |lines, at| lines[at] = r#"{"index":1}"#,
    ];
    for damage in damages {
        for at in 1..text.lines().count() - 1 {
            let mut lines: Vec<&str> = text.lines().collect();
            damage(&mut lines, at);
            let file = file(lines.join("\n").as_bytes());
            let whole = histories::read_file(file.path(), None)
                .err()
                .map(|error| error.to_string());
            assert_eq!(
                Parts::open(file.path(), 1)
                    .err()
                    .map(|error| error.to_string()),
                whole
            );
        }
    }
}

#[test]
fn short_histories_and_those_without_keys_are_read_whole() {
    let mut history = history(50);
    assert!(
        Parts::open(file(&jsonl(&history)).path(), 1 << 20)
            .unwrap()
            .is_none()
    );
    let last = history.events.last().unwrap();
    history.events.push(Event {
        index: last.index + 1,
        kind: EventType::Invoke,
        key: None,
        ..last
    });
    assert!(
        Parts::open(file(&jsonl(&history)).path(), 1)
            .unwrap()
            .is_none()
    );
}
