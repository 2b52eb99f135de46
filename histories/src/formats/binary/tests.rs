//! Reads histories whose chunks end anywhere, and are cut or damaged anywhere.

use super::*;
use crate::chance::Chance;
use crate::event::{Event, EventType, Process};
use crate::position::Position;
use crate::value::Value;

impl Chance {
    fn under(&mut self, bound: u64) -> u64 {
        self.below(bound as usize) as u64
    }

    fn value(&mut self) -> Value {
        match self.under(7) {
            0 => Value::Nil,
            1 => Value::Bool(true),
            2 => Value::from(format!("text {}", self.under(4))),
            3 => Value::List(vec![Value::Int(1), Value::from("x")]),
            4 => Value::Int(-(self.under(1 << 40) as i64)),
            _ => Value::Int(self.under(300) as i64),
        }
    }

    fn position(&mut self) -> Position {
        let bits = [4, 20, 63][self.under(3) as usize];
        Position {
            change: (self.under(2) == 0).then(|| self.under(1 << bits)),
            as_of: (self.under(2) == 0).then(|| self.under(1 << bits)),
            stale: self.under(5) == 0,
        }
    }
}

/// Generates `events` random events. Operations invoked from position `keyed` on have keys.
fn history(events: usize, keyed: usize, rng: &mut Chance) -> History {
    let mut open: Vec<Option<(String, Option<Value>)>> = vec![None; 5];
    let (mut index, mut time_ns) = (rng.under(3), 0);
    let positioned = rng.under(3);
    let mut made = Events::new();
    while made.len() < events {
        index += 1 + rng.under(20) / 19;
        let bits = 4 * rng.under(10);
        time_ns += rng.under(1 << bits);
        let client = rng.under(5);
        let nemesis = rng.under(12) == 0;
        let (kind, (f, key)) = match (nemesis, &mut open[client as usize]) {
            (true, _) => (EventType::Info, ("kill".to_owned(), None)),
            (false, open @ None) => {
                let key = (made.len() >= keyed).then(|| Value::Int(rng.under(3) as i64));
                let f = format!("f{}", rng.under(3));
                *open = Some((f.clone(), key.clone()));
                (EventType::Invoke, (f, key))
            }
            (false, open) => {
                let kind = [EventType::Ok, EventType::Fail, EventType::Info];
                (kind[rng.under(3) as usize], open.take().unwrap())
            }
        };
        let position = match positioned == 0 || rng.under(8) < positioned {
            true => Position::default(),
            false => rng.position(),
        };
        let event = Event {
            index,
            time_ns,
            process: match nemesis {
                true => Process::Nemesis,
                false => Process::Client(client * 1_000_000),
            },
            kind,
            f: f.into(),
            key,
            value: rng.value(),
            node: (rng.under(3) == 0).then(|| format!("n{}", rng.under(3)).into()),
            error: (rng.under(9) == 0).then(|| "slow".into()),
            path: vec!["n1".into(); (rng.under(8) / 6) as usize],
        };
        made.push_at(event, position);
    }
    History {
        events: made,
        ..History::default()
    }
}

/// Encodes the history with a chunk boundary at each position in `ends`.
fn in_chunks(history: &History, ends: &[usize]) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_preamble(&history.header, history.failed_cas, &mut bytes).unwrap();
    let mut chunk = Chunk::default();
    for (position, event) in history.events.iter().enumerate() {
        if ends.contains(&position) {
            chunk.write(&mut bytes).unwrap();
        }
        chunk.push(&event, history.events.log_position(position));
    }
    chunk.write(&mut bytes).unwrap();
    bytes
}

fn read_all(bytes: &[u8]) -> Result<History, String> {
    read(bytes, bytes.len() as u64).map_err(|error| error.to_string())
}

/// Chunk boundaries do not affect the events read.
#[test]
fn chunks_may_end_anywhere() {
    for seed in 0..60 {
        let mut rng = Chance::new(seed);
        let (events, keyed) = (rng.under(40) as usize, rng.under(60) as usize);
        let history = history(events, keyed, &mut rng);
        let ends: Vec<usize> = (0..events).filter(|_| rng.under(4) == 0).collect();
        for ends in [vec![], ends, (0..events).collect()] {
            let read = read_all(&in_chunks(&history, &ends)).expect("a valid native history");
            assert_eq!(read.events, history.events, "{ends:?}");
            assert!(!read.torn);
        }
    }
}

/// A file truncated at any byte yields the events of its complete chunks, without an error.
#[test]
fn torn_at_every_byte() {
    let history = history(30, 9, &mut Chance::new(7));
    let ends = [3, 4, 11, 20];
    let bytes = in_chunks(&history, &ends);
    let mut whole = Vec::new();
    let mut at = MAGIC.len() + 4;
    while let Some(length) = bytes.get(at + 8..).and_then(|rest| rest.first_chunk::<4>()) {
        at += FRAME_BYTES + u32::from_le_bytes(*length) as usize;
        whole.push(at);
    }
    assert_eq!(whole.len(), 1 + ends.len() + 1, "a header and the chunks");
    for cut in 1..=bytes.len() {
        let read = read_all(&bytes[..cut]).expect("a torn tail is not an error");
        let chunks = whole.iter().filter(|end| **end <= cut).count();
        let events = match chunks {
            0 | 1 => 0,
            _ => *ends.get(chunks - 2).unwrap_or(&30),
        };
        let expected: Vec<Event> = history.events.iter().take(events).collect();
        assert_eq!(read.events, expected, "cut at {cut}");
        assert_eq!(read.torn, !whole.contains(&cut), "cut at {cut}");
    }
}

/// Corrupts every byte in several ways. That is an error, and no panic with the checksums recomputed.
#[test]
#[ignore = "slow, in CI"]
fn damaged_at_every_byte() {
    let history = history(24, 5, &mut Chance::new(3));
    let bytes = in_chunks(&history, &[2, 9, 10, 17]);
    let (mut refused, mut read) = (0, 0);
    for at in MAGIC.len() + 4..bytes.len() {
        for change in [0x01, 0x80, 0xff] {
            let mut bytes = bytes.clone();
            bytes[at] ^= change;
            assert!(read_all(&bytes).is_err(), "{at}");
            repair(&mut bytes);
            match read_all(&bytes) {
                Ok(_) => read += 1,
                Err(_) => refused += 1,
            }
        }
    }
    assert!(refused > 100 && read > 100, "{refused} {read}");
}

/// The first of two bad chunks is reported. One chunk has an invalid
/// event type and the other an invalid name. Both orders are tested.
#[test]
fn the_first_invalid_chunk_is_reported() {
    let payload = |kind: u8, name: u8| {
        let mut payload = vec![1, 1, b'r', 0, 1, 0, kind];
        payload.extend_from_slice(&[0; 8]);
        payload.push(0);
        payload.extend_from_slice(&[0; 8]);
        payload.extend_from_slice(&[0, 1, 1, 1, name]);
        payload.extend_from_slice(&[1, 1, 1, 1, 0, 0, 0]);
        payload
    };
    let mut beginning = Vec::new();
    write_preamble(&Header::default(), FailedCas::default(), &mut beginning).unwrap();
    let words = |payloads: &[Vec<u8>]| {
        let mut bytes = beginning.clone();
        for payload in payloads {
            write_frame(CHUNK_FRAME, 0, 1, payload, &mut bytes).unwrap();
        }
        let error = read_all(&bytes).expect_err("one is wrong");
        error[..error.find(", found").unwrap_or(error.len())].to_owned()
    };
    let (bad_kind, bad_name) = (payload(9, 0), payload(0, 7));
    let kind = "expected a type of event";
    let name = "expected a number of what the chunk holds";
    for (first, second, expected) in [
        (&bad_kind, &bad_name, kind),
        (&bad_name, &bad_kind, name),
        (&payload(9, 7), &bad_name, kind),
    ] {
        for good in [0, 1, 20] {
            let mut payloads = vec![payload(0, 0); good];
            payloads.extend([first.clone(), second.clone()]);
            let words = words(&payloads);
            let place = format!("chunk {good}, events {good} to {}: {expected}", good + 1);
            assert!(words.ends_with(&place), "{words}");
        }
    }
}
