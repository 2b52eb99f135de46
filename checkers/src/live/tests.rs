//! Compares the live check with the oracle's verdict on the whole history.

mod by_chance;

use histories::{Event, EventType, History, Operation, Outcome, Process, Value};
use seeds::Stream;

use by_chance::{Request, cas_op, history, keyed, kv_op, multi_op, register_op, request};

use super::{Live, LiveLimit, LiveLimits, LiveViolation};
use crate::engines::{normalise, oracle};
use crate::model::{Model, ModelError, NilReads};
use crate::models::{Kv, MultiRegister, Register, RegisterOp};
use crate::testing::chance;

fn of_events(events: &[Event]) -> History {
    History {
        events: events.iter().cloned().collect(),
        ..History::default()
    }
}

/// Returns the keys of the parts that the oracle rejects.
fn violated<M: Model>(model: &M, history: &[Event]) -> Vec<Option<Value>> {
    let history = of_events(history);
    let operations = history.operations();
    let parts = normalise::parts(model, &operations).unwrap();
    let violated = parts.iter().filter(|part| {
        let intervals = part.problem(model, false).intervals();
        let initial = model.initial(part.key.as_ref());
        !oracle::is_linearizable(model, &initial, &intervals, u64::MAX).unwrap()
    });
    let realm = |part: &normalise::Part<M::Op>| {
        let member = &part.members[0];
        model.realm(&operations.get(member.source as usize), &member.op)
    };
    violated.map(realm).collect()
}

/// Asserts that the live check agrees with the oracle when it runs after every event.
fn agrees<M: Model + Clone + Send + 'static>(model: &M, history: &[Event]) {
    let expected = violated(model, history);
    let mut live = Live::of(model.clone(), LiveLimits::default());
    for event in history {
        live.push(event).unwrap();
        live.catch_up();
    }
    live.finish().unwrap();
    assert_eq!(live.undecided_parts(), 0, "{history:#?}");
    assert_eq!(live.violations(), expected.len() as u64, "{history:#?}");
    let Some(LiveViolation { part, operation }) = live.violation() else {
        return;
    };
    // With failed operations removed, the violation appears at this completion. Invocations with
    // the same timestamp may have come first.
    let end = operation.ended.unwrap();
    let operations = of_events(history).operations().to_vec();
    let failed = operations.iter().filter(|one| one.outcome == Outcome::Fail);
    let failed: Vec<u64> = failed.map(|one| one.invoked.index).collect();
    let is_included = |event: &&Event| {
        let begins_then = event.kind == EventType::Invoke && event.time_ns == end.time_ns;
        !failed.contains(&event.index) && (event.index <= end.index || begins_then)
    };
    let with: Vec<Event> = history.iter().filter(is_included).cloned().collect();
    let mut without = with.clone();
    without.retain(|event| event.index != end.index);
    assert!(
        violated(model, &with).contains(part),
        "{operation:?} {history:#?}"
    );
    assert!(
        !violated(model, &without).contains(part),
        "{operation:?} {history:#?}"
    );
}

/// Checks random histories and returns how many have a violation.
fn violations<M: Model + Clone + Send + 'static>(
    model: &M,
    histories: u64,
    op: impl Fn(&mut Stream) -> Request,
) -> u64 {
    let violating = (0..histories).filter(|&seed| {
        let mut chance = chance(seed);
        let (count, width) = (1 + chance.below(9) as usize, 1 + chance.below(4) as usize);
        let history = history(&mut chance, count, width, &op);
        agrees(model, &history);
        !violated(model, &history).is_empty()
    });
    violating.count() as u64
}

fn register() -> Register {
    Register::new(Value::Int(0), NilReads::Observe)
}

fn cas_register() -> Register {
    Register::with_cas(Value::Int(0), NilReads::Observe)
}

fn kv() -> Kv {
    Kv::new(None, NilReads::Observe).unwrap()
}

fn multi() -> MultiRegister {
    MultiRegister::new(None, NilReads::Any).unwrap()
}

/// Goal: the live verdict matches the oracle's verdict on the whole history. Method: check many
/// small random histories after each event.
#[test]
#[ignore = "slow"]
fn random_histories_match_the_oracle() {
    for violations in [
        violations(&register(), 300, register_op),
        violations(&cas_register(), 300, cas_op),
        violations(&cas_register(), 300, keyed(cas_op)),
        violations(&kv(), 300, kv_op),
        violations(&kv(), 300, keyed(kv_op)),
        violations(&multi(), 300, multi_op),
    ] {
        // Both verdicts must be well covered.
        assert!((30..270).contains(&violations), "{violations} of 300");
    }
}

/// Builds events that invoke all operations and then complete them in the same order.
fn concurrent(operations: &[Request]) -> Vec<Event> {
    let event = |index: usize, process: usize, kind, request: &Request, value: &Value| Event {
        index: index as u64,
        time_ns: index as u64,
        process: Process::Client(process as u64),
        kind,
        f: request.f.into(),
        key: request.key.clone(),
        value: value.clone(),
        node: None,
        error: None,
        path: Vec::new(),
    };
    let count = operations.len();
    let begin = operations.iter().enumerate();
    let begin = begin.map(|(i, request)| event(i, i, EventType::Invoke, request, &request.input));
    let end = operations.iter().enumerate();
    let end = end.map(|(i, request)| event(count + i, i, EventType::Ok, request, &request.output));
    begin.chain(end).collect()
}

/// Goal: the verdict is correct at any concurrency. Method: the first call to return reads the last
/// write, and all writes in between use one other value.
#[test]
fn any_number_of_operations_may_be_under_way() {
    for width in [1, 2, 63, 64, 65, 66, 200, 256, 257, 300, 511, 512, 513, 600] {
        for (found, violations) in [(7, 0), (8, 1)] {
            let mut operations = vec![request("read", Value::Nil, Value::Int(found))];
            let write = || request("write", Value::Int(5), Value::Nil);
            operations.extend(std::iter::repeat_with(write).take(width));
            operations.push(request("write", Value::Int(7), Value::Nil));
            operations.push(request("read", Value::Nil, Value::Int(5)));
            let mut events = concurrent(&operations);
            events.extend(concurrent(&[request("read", Value::Nil, Value::Int(5))]));
            let mut live = Live::of(register(), LiveLimits::default());
            for (index, event) in (0..).zip(&mut events) {
                (event.index, event.time_ns) = (index, index);
                live.push(event).unwrap();
            }
            live.finish().unwrap();
            assert_eq!(live.undecided(), [], "{width}");
            assert_eq!(live.violations(), violations, "{width}");
            let violation = live
                .violation()
                .map(|violation| violation.operation.process);
            assert_eq!(violation, (violations > 0).then_some(0), "{width}");
        }
    }
}

/// Goal: a part that exceeds a limit is reported, and the other parts are still checked.
#[test]
fn a_limit_gives_up_only_the_affected_part() {
    let on_key = |key: i64, f, input: Value, output: Value| Request {
        key: Some(key.into()),
        ..request(f, input, output)
    };
    // Both reads return an unwritten value. The concurrent writes give the first key many orders to
    // search, while the second key has only one.
    let writes = (0..12).map(|number| on_key(1, "write", number.into(), Value::Nil));
    let mut operations: Vec<Request> = writes.collect();
    operations.push(on_key(1, "read", Value::Nil, 99.into()));
    operations.push(on_key(2, "read", Value::Nil, 99.into()));
    let events = concurrent(&operations);
    for (limits, expected) in [
        (
            LiveLimits {
                nodes_per_return_max: 8,
                ..LiveLimits::default()
            },
            LiveLimit::Work,
        ),
        (
            LiveLimits {
                memory_bytes: 1000,
                ..LiveLimits::default()
            },
            LiveLimit::Memory,
        ),
    ] {
        let mut live = Live::of(Tying(register()), limits);
        for event in &events {
            live.push(event).unwrap();
        }
        live.finish().unwrap();
        let undecided: Vec<_> = live.undecided().iter().collect();
        assert_eq!(undecided.len(), 1, "{expected}");
        assert_eq!(undecided[0].part, Some(Value::Int(1)));
        assert_eq!(undecided[0].limit, expected);
        assert_eq!(live.undecided_parts(), 1);
        assert_eq!(live.violations(), 1, "{expected}");
        assert_eq!(
            live.checked_through().map(|through| through.index),
            Some(27)
        );
    }
}

/// A register model in which an operation without a key touches all keys.
#[derive(Clone)]
struct Tying(Register);

impl Model for Tying {
    type State = Value;
    type Op = RegisterOp;

    fn name(&self) -> &'static str {
        "tying"
    }
    fn parse(&self, operation: &Operation) -> Result<Option<RegisterOp>, ModelError> {
        self.0.parse(operation)
    }
    fn part(&self, operation: &Operation, _op: &RegisterOp) -> Option<Value> {
        operation.key.clone()
    }
    fn initial(&self, part: Option<&Value>) -> Value {
        self.0.initial(part)
    }
    fn step(&self, state: &Value, op: &RegisterOp) -> Option<Value> {
        self.0.step(state, op)
    }
    fn describe(&self, op: &RegisterOp) -> String {
        self.0.describe(op)
    }
    fn describe_state(&self, state: &Value) -> String {
        self.0.describe_state(state)
    }
}

/// Goal: an operation on all keys merges all parts. Method: put it first, then last.
#[test]
fn an_operation_on_all_keys_merges_the_parts() {
    let write = |key: Option<&str>| Request {
        key: key.map(Value::from),
        ..request("write", Value::Int(1), Value::Nil)
    };
    let read = |found: i64| Request {
        key: Some("k".into()),
        ..request("read", Value::Nil, Value::Int(found))
    };
    for operations in [
        [write(None), write(Some("k"))],
        [write(Some("k")), write(None)],
    ] {
        for (found, violations) in [(1, 0), (2, 1)] {
            let read = read(found);
            let mut live = Live::of(Tying(register()), LiveLimits::default());
            let events = operations
                .iter()
                .chain([&read])
                .flat_map(|request| concurrent(std::slice::from_ref(request)));
            for (index, mut event) in (0..).zip(events) {
                (event.index, event.time_ns) = (index, index);
                live.push(&event).unwrap();
                live.catch_up();
            }
            live.finish().unwrap();
            assert_eq!((live.undecided_parts(), live.violations()), (0, violations));
            assert_eq!(live.checked_through().map(|point| point.index), Some(5));
        }
    }
}

/// Goal: idle parts are evicted and never mistaken for new ones. Method: write more keys than are
/// retained, then read an early key or a late one.
#[test]
fn idle_parts_are_evicted_and_reported_on_reuse() {
    let limits = LiveLimits {
        resting_parts_max: 100,
        ..LiveLimits::default()
    };
    let on_key = |key: i64, f, input: Value, output| Request {
        key: Some(key.into()),
        ..request(f, input, output)
    };
    for (key, undecided) in [(3, 1), (4_999, 0)] {
        let mut live = Live::of(register(), limits);
        let mut most = 0;
        let writes = (0..5_000).map(|key| on_key(key, "write", Value::Int(1), Value::Nil));
        let read = on_key(key, "read", Value::Nil, Value::Int(1));
        for (number, request) in (0..).zip(writes.chain([read])) {
            for (index, mut event) in (2 * number..).zip(concurrent(&[request])) {
                (event.index, event.time_ns) = (index, index);
                live.push(&event).unwrap();
            }
            most = most.max(live.bytes());
        }
        live.finish().unwrap();
        assert_eq!((live.violations(), live.undecided_parts()), (0, undecided));
        let why = live.undecided().first().map(|first| first.limit);
        assert_eq!(why, (undecided > 0).then_some(LiveLimit::Forgotten));
        assert!(most < 16 << 20, "{most}");
    }
}

/// Goal: a part that the offline check would refuse does not count as decided. Method: a read of an
/// unwritten value ends before it begins.
#[test]
fn a_part_that_cannot_be_read_is_given_up() {
    let mut events = concurrent(&[request("read", Value::Nil, Value::Int(7))]);
    events[0].index = 2;
    let mut live = Live::of(register(), LiveLimits::default());
    for event in &events {
        live.push(event).unwrap();
    }
    live.finish().unwrap();
    let why = live.undecided().first().map(|first| first.limit);
    assert_eq!(why, Some(LiveLimit::Defect));
}
