//! Generates random histories as events.

use histories::{Event, EventType, Process, Value};
use seeds::Stream;

/// An operation's request, and its result if it completes with `ok`.
pub(super) struct Request {
    pub f: &'static str,
    pub key: Option<Value>,
    pub input: Value,
    pub output: Value,
}

pub(super) fn request(f: &'static str, input: Value, output: Value) -> Request {
    Request {
        f,
        key: None,
        input,
        output,
    }
}

pub(super) fn small_int(chance: &mut Stream, count: u64) -> Value {
    Value::Int(chance.below(count) as i64)
}

/// Draws a random request with a random result, as do the generators below.
pub(super) fn register_op(chance: &mut Stream) -> Request {
    let (a, b) = (small_int(chance, 3), small_int(chance, 3));
    match chance.below(2) {
        0 => request("read", Value::Nil, a),
        _ => request("write", b, Value::Nil),
    }
}

pub(super) fn cas_op(chance: &mut Stream) -> Request {
    let (a, b) = (small_int(chance, 3), small_int(chance, 3));
    let input = Value::List(vec![a.clone(), b.clone()]);
    match chance.below(8) {
        0..3 => request("read", Value::Nil, a),
        3..5 => request("write", b, Value::Nil),
        5..7 => request("cas", input, Value::Bool(true)),
        _ => request("cas", input, Value::Bool(false)),
    }
}

pub(super) fn kv_op(chance: &mut Stream) -> Request {
    let text =
        |chance: &mut Stream| -> Value { ["a", "b", "ab", "ba"][chance.below(4) as usize].into() };
    let held = |chance: &mut Stream| match chance.below(3) {
        0 => Value::Nil,
        _ => text(chance),
    };
    let short = |chance: &mut Stream| -> Value { ["a", "b"][chance.below(2) as usize].into() };
    match chance.below(10) {
        0..3 => request("get", Value::Nil, held(chance)),
        3 => request("put", text(chance), Value::Nil),
        4..7 => request("append", short(chance), Value::Nil),
        7 => {
            let input = Value::List(vec![held(chance), text(chance)]);
            request("cas", input, Value::Bool(chance.chance(2, 3)))
        }
        8 => request("delete", Value::Nil, Value::Nil),
        _ => request("delete", Value::Nil, Value::Bool(chance.chance(1, 2))),
    }
}

pub(super) fn multi_op(chance: &mut Stream) -> Request {
    let count = 2 + chance.below(2) as usize;
    // Each transaction touches both registers, so that no prefix splits into separate parts.
    let registers = ["x", "y", "x"];
    let step = |register: &&str| {
        let f: Value = ["r", "w"][chance.below(2) as usize].into();
        Value::List(vec![f, (*register).into(), small_int(chance, 2)])
    };
    let steps = registers[..count].iter().map(step);
    let steps = Value::List(steps.collect());
    request("txn", steps.clone(), steps)
}

/// Gives each generated operation one of two keys.
pub(super) fn keyed(op: impl Fn(&mut Stream) -> Request) -> impl Fn(&mut Stream) -> Request {
    move |chance| Request {
        key: Some(small_int(chance, 2)),
        ..op(chance)
    }
}

/// Generates a history with up to `width` concurrent operations. Some fail, have an unknown outcome
/// or never complete, and some events share a timestamp.
pub(super) fn history(
    chance: &mut Stream,
    count: usize,
    width: usize,
    op: &impl Fn(&mut Stream) -> Request,
) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    let mut free: Vec<u64> = (0..width as u64).collect();
    let mut fresh = width as u64;
    let mut under_way: Vec<(u64, Request)> = Vec::new();
    let (mut begun, mut time_ns) = (0, 0);
    while begun < count || !under_way.is_empty() {
        let begins = begun < count && !free.is_empty();
        let (process, kind, request, value) =
            if begins && (under_way.is_empty() || chance.chance(1, 2)) {
                let process = free.swap_remove(chance.below(free.len() as u64) as usize);
                let request = op(chance);
                begun += 1;
                let value = request.input.clone();
                let event = (
                    process,
                    EventType::Invoke,
                    (request.f, request.key.clone()),
                    value,
                );
                // Some operations never complete, and their process is retired.
                if chance.chance(1, 20) {
                    free.push(fresh);
                    fresh += 1;
                } else {
                    under_way.push((process, request));
                }
                event
            } else {
                let ends = chance.below(under_way.len() as u64) as usize;
                let (process, request) = under_way.swap_remove(ends);
                let (kind, value) = match chance.below(12) {
                    0 => (EventType::Fail, Value::Nil),
                    1 => (EventType::Info, Value::Nil),
                    _ => (EventType::Ok, request.output.clone()),
                };
                free.push(process);
                (process, kind, (request.f, request.key), value)
            };
        time_ns += u64::from(!chance.chance(1, 4));
        events.push(Event {
            index: events.len() as u64,
            time_ns,
            process: Process::Client(process),
            kind,
            f: request.0.into(),
            key: request.1,
            value,
            node: None,
            error: None,
            path: Vec::new(),
        });
    }
    events
}
