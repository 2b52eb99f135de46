//! Times the crate `porcupine-rs`, with models as its users write them.
//!
//! It gets its operations ready-made, starts a thread for each key, and explains nothing. A failed
//! operation is left out, and one with an unknown outcome returns after all others.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use checkers::Verdict;
use histories::{History, Outcome, Value};
use porcupine_rs::{Model, Operation, check_operations};

use crate::measure::{Peer, RUNS, median, status_kib};
use crate::simulate::Object;

/// The limits of the peer. Its search cannot be bounded in memory, so both are watched from outside.
const TIME: Duration = Duration::from_secs(2);
const MEMORY_GIB: u64 = 2;
const POLL: Duration = Duration::from_millis(20);

/// Times the peer, which must come to the right `verdict`. It may still be running afterwards.
pub(crate) fn measure(history: &History, object: Object, verdict: Verdict) -> Peer {
    match object {
        Object::Register { .. } => {
            watch::<Register>(convert(history, register), check_operations, verdict)
        }
        Object::Kv { .. } => watch::<Store>(convert(history, store), check_operations, verdict),
        Object::Queue => watch::<Queue>(convert(history, queue), check_operations, verdict),
        Object::Set => watch::<Element>(convert(history, element), check_elements, verdict),
    }
}

/// Repeats `check` on another thread, as far as the limits allow.
fn watch<M: Model + 'static>(
    history: Vec<Operation<M>>,
    check: fn(&[Operation<M>]) -> bool,
    verdict: Verdict,
) -> Peer {
    let (sender, results) = channel();
    let (began, before_kib) = (Instant::now(), status_kib("VmRSS:"));
    thread::spawn(move || {
        for _ in 0..RUNS {
            let began = Instant::now();
            let _ = sender.send((check(&history), began.elapsed()));
        }
    });
    let mut times = Vec::new();
    let limit = loop {
        match results.recv_timeout(POLL) {
            Ok((is_valid, time)) => {
                assert_eq!(is_valid, verdict == Verdict::Valid, "the peer disagrees");
                times.push(time);
                if began.elapsed() > TIME / 2 {
                    break None;
                }
            }
            Err(RecvTimeoutError::Disconnected) => break None,
            Err(_) if began.elapsed() > TIME => break Some(format!("{} s", TIME.as_secs())),
            Err(_) if status_kib("VmRSS:") > before_kib + (MEMORY_GIB << 20) => {
                break Some(format!("{MEMORY_GIB} GiB"));
            }
            Err(_) => {}
        }
    };
    match median(times) {
        Some(time) => Peer { time, limit: None },
        None => Peer {
            time: began.elapsed(),
            limit: Some(limit.expect("the peer panicked")),
        },
    }
}

fn convert<M: Model>(
    history: &History,
    op: fn(&histories::Operation) -> M::Op,
) -> Vec<Operation<M>> {
    let operations = history.operations();
    let possible = operations.iter().filter(|it| it.outcome != Outcome::Fail);
    let convert = |operation: histories::Operation| {
        let ended = operation.ended.filter(|_| operation.outcome == Outcome::Ok);
        Operation {
            client_id: None,
            call_time: operation.invoked.index.cast_signed(),
            return_time: ended.map_or(i64::MAX, |ended| ended.index.cast_signed()),
            op: op(&operation),
            metadata: None,
        }
    };
    possible.map(convert).collect()
}

fn partition<M: Model, K: Hash + Eq>(
    history: &[Operation<M>],
    key: fn(&M::Op) -> K,
) -> Vec<Vec<Operation<M>>> {
    let mut parts: HashMap<K, Vec<_>> = HashMap::new();
    for operation in history {
        let part = parts.entry(key(&operation.op)).or_default();
        part.push(operation.clone());
    }
    parts.into_values().collect()
}

#[derive(Debug, Clone)]
enum Register {
    Read(Option<i64>),
    Write(Option<i64>),
    Cas {
        old: Option<i64>,
        new: Option<i64>,
        may_fail: bool,
    },
}

fn register(operation: &histories::Operation) -> Register {
    match (&*operation.f, operation.input.as_list()) {
        ("read", _) => Register::Read(operation.output.as_int()),
        (_, Some([old, new])) => Register::Cas {
            old: old.as_int(),
            new: new.as_int(),
            may_fail: operation.outcome != Outcome::Ok,
        },
        _ => Register::Write(operation.input.as_int()),
    }
}

impl Model for Register {
    type State = Option<i64>;
    type Op = Self;
    type Metadata = ();

    fn init() -> Option<i64> {
        None
    }

    fn step(&state: &Option<i64>, op: &Self) -> (bool, Option<i64>) {
        match *op {
            Register::Read(found) => (found == state, state),
            Register::Write(new) => (true, new),
            Register::Cas { old, new, .. } if old == state => (true, new),
            Register::Cas { may_fail, .. } => (may_fail, state),
        }
    }
}

/// An operation on a key. A missing key is an empty string.
#[derive(Debug, Clone)]
struct Store(Option<i64>, Access, String);

#[derive(Debug, Clone)]
enum Access {
    Get,
    Put,
    Append,
}

fn store(operation: &histories::Operation) -> Store {
    let (access, text) = match &*operation.f {
        "get" => (Access::Get, &operation.output),
        "put" => (Access::Put, &operation.input),
        _ => (Access::Append, &operation.input),
    };
    let key = operation.key.as_ref().and_then(Value::as_int);
    Store(key, access, text.as_text().unwrap_or_default().to_owned())
}

impl Model for Store {
    type State = String;
    type Op = Self;
    type Metadata = ();

    fn partition_operations(history: &[Operation<Self>]) -> Vec<Vec<Operation<Self>>> {
        partition(history, |Store(key, ..)| *key)
    }

    fn init() -> String {
        String::new()
    }

    fn step(state: &String, Store(_, access, text): &Self) -> (bool, String) {
        match access {
            Access::Get if state != text => (false, String::new()),
            Access::Get | Access::Put => (true, text.clone()),
            Access::Append => (true, [&**state, text].concat()),
        }
    }
}

#[derive(Debug, Clone)]
enum Queue {
    Enqueue(i64),
    Dequeue(Option<i64>),
}

fn queue(operation: &histories::Operation) -> Queue {
    let put = operation.input.as_int();
    put.map_or(Queue::Dequeue(operation.output.as_int()), Queue::Enqueue)
}

impl Model for Queue {
    type State = VecDeque<i64>;
    type Op = Self;
    type Metadata = ();

    fn init() -> VecDeque<i64> {
        VecDeque::new()
    }

    fn step(state: &VecDeque<i64>, op: &Self) -> (bool, VecDeque<i64>) {
        match *op {
            Queue::Enqueue(value) => (true, state.iter().copied().chain([value]).collect()),
            Queue::Dequeue(found) if found != state.front().copied() => (false, VecDeque::new()),
            Queue::Dequeue(_) => (true, state.iter().copied().skip(1).collect()),
        }
    }
}

/// An operation on one element of a set: whether the element was there before, and after.
#[derive(Debug, Clone)]
struct Element(Option<i64>, bool, bool);

fn element(operation: &histories::Operation) -> Element {
    let answer = operation.output == Value::Bool(true);
    let (before, after) = match &*operation.f {
        "add" => (!answer, true),
        "remove" => (answer, false),
        _ => (answer, answer),
    };
    Element(operation.input.as_int(), before, after)
}

/// Checks the elements one after the other. They are too many for a thread each.
fn check_elements(history: &[Operation<Element>]) -> bool {
    let elements = partition(history, |Element(element, ..)| *element);
    elements.iter().all(|element| check_operations(element))
}

impl Model for Element {
    type State = bool;
    type Op = Self;
    type Metadata = ();

    fn init() -> bool {
        false
    }

    fn step(is_there: &bool, Element(_, before, after): &Self) -> (bool, bool) {
        (is_there == before, *after)
    }
}
