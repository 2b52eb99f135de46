//! Tests the position check on a simulated replicated log. A correct log is never `invalid`,
//! whichever field is used as the position, and every replica bug is detected.

use histories::{Event, EventType, Events, Position, Process};

use super::*;
use crate::analyses::LivePositions;

/// The bug in the third of three replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    Nothing,
    /// It skips one entry and renumbers the later ones.
    Skips,
    /// It swaps every pair of entries.
    Reorders,
    /// It serves an older state without marking the response as stale.
    Lags,
}

/// The response fields that are configured as positions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PositionField {
    /// The position of the change and `as_of`.
    Both,
    Change,
    State,
    /// A mistake: reads report `as_of` as the position of the change.
    StateAsChange,
    /// A mistake: the position is the key's version counter.
    Version,
}

/// A client request.
#[derive(Debug, Clone, PartialEq)]
enum Request {
    Read,
    Write(Value),
    Cas(Value, Value),
    Append(Value),
    Delete,
}

struct Client {
    process: u64,
    node: usize,
    key: u64,
    request: Request,
    is_stale: bool,
    /// The result and the position, once it took effect.
    done: Option<(Value, Position)>,
}

/// A node's view of a key.
struct KeyView {
    value: Value,
    /// The position of the last change.
    change: Option<u64>,
    versions: u64,
    as_of: u64,
}

/// A system with a single log of keys and requests.
struct System {
    log: Vec<(u64, Request)>,
    fault: Fault,
    field: PositionField,
    /// Whether updates that change nothing are logged too.
    logs_all: bool,
}

const CLIENTS: u64 = 4;

impl Request {
    /// Returns the new value, the result, and whether the request made a change.
    fn run(&self, value: Value) -> (Value, Value, bool) {
        match self {
            Request::Read => (value.clone(), value, false),
            Request::Write(new) => (new.clone(), Value::Nil, true),
            Request::Cas(expected, new) if *expected == value => (new.clone(), true.into(), true),
            Request::Cas(..) => (value, false.into(), false),
            Request::Append(end) => {
                let begin = value.as_text().unwrap_or_default();
                let text = format!("{begin}{}", end.as_text().unwrap_or_default());
                (text.into(), Value::Nil, true)
            }
            Request::Delete => (Value::Nil, (!value.is_nil()).into(), !value.is_nil()),
        }
    }

    /// The name of the operation and its argument.
    fn call(&self, is_kv: bool) -> (&'static str, Value) {
        match (self, is_kv) {
            (Request::Read, false) => ("read", Value::Nil),
            (Request::Read, true) => ("get", Value::Nil),
            (Request::Write(value), false) => ("write", value.clone()),
            (Request::Write(value), true) => ("put", value.clone()),
            (Request::Cas(expected, new), _) => {
                ("cas", Value::List(vec![expected.clone(), new.clone()]))
            }
            (Request::Append(value), _) => ("append", value.clone()),
            (Request::Delete, _) => ("delete", Value::Nil),
        }
    }
}

impl System {
    fn key_view(&self, node: usize, key: u64, behind: usize) -> KeyView {
        let fault = if node == 2 {
            self.fault
        } else {
            Fault::Nothing
        };
        let behind = if fault == Fault::Lags { 5 } else { behind };
        let applied = self.log.len().saturating_sub(behind);
        let place = |at: usize| match fault {
            Fault::Skips if at > 9 => at - 1,
            Fault::Reorders => at ^ 1,
            _ => at,
        };
        // Every seventh position is an internal log entry.
        let position = |at: usize| 100 + (at + at / 6) as u64;
        let is_seen = |at: &usize| fault != Fault::Skips || *at != 9;
        let mut seen: Vec<usize> = (0..applied).filter(is_seen).collect();
        seen.sort_by_key(|at| place(*at));
        let last = seen.last().map_or(99, |at| position(place(*at)));
        let mut view = KeyView {
            value: Value::Nil,
            change: None,
            versions: 0,
            as_of: last,
        };
        for at in seen.into_iter().filter(|at| self.log[*at].0 == key) {
            let (value, _, is_change) = self.log[at].1.run(view.value);
            view.value = value;
            if is_change {
                view.change = Some(position(place(at)));
                view.versions += 1;
            }
        }
        view
    }

    /// Executes the client's request.
    fn apply(&mut self, client: &mut Client, chance: &mut Stream) {
        let behind = if client.is_stale { chance.below(6) } else { 0 };
        let is_read = client.request == Request::Read;
        let node = if is_read { client.node } else { 0 };
        let before = self.key_view(node, client.key, behind as usize);
        let (_, result, is_change) = client.request.run(before.value.clone());
        let is_logged = is_change || self.logs_all && !is_read;
        if is_logged {
            self.log.push((client.key, client.request.clone()));
        }
        let after = match is_logged {
            true => self.key_view(0, client.key, 0),
            false => before,
        };
        let change = match self.field {
            PositionField::Version => after.change.map(|_| after.versions),
            PositionField::StateAsChange => Some(after.as_of),
            PositionField::State => None,
            PositionField::Both | PositionField::Change => after.change,
        };
        let reports_as_of = [PositionField::Both, PositionField::State].contains(&self.field);
        let position = Position {
            change,
            as_of: reports_as_of.then_some(after.as_of),
            stale: client.is_stale,
        };
        client.done = Some((result, position));
    }
}

/// Draws the next request. Some values are written twice.
fn request(chance: &mut Stream, is_kv: bool, value: &mut i64) -> Request {
    let new = |value: i64| match is_kv {
        true => Value::from(format!("{value} ")),
        false => Value::Int(value),
    };
    *value += i64::from(chance.below(12) > 0);
    match chance.below(if is_kv { 12 } else { 9 }) {
        0..5 => Request::Read,
        5..8 => Request::Write(new(*value)),
        8 => Request::Cas(new(*value - 1 - chance.below(3).cast_signed()), new(*value)),
        9..11 => Request::Append(new(*value)),
        _ => Request::Delete,
    }
}

/// Generates a history with roughly the given number of operations.
fn history(fault: Fault, field: PositionField, operations: usize, chance: &mut Stream) -> History {
    let (keys, is_kv) = (1 + chance.below(4), chance.below(2) == 0);
    let mut system = System {
        log: Vec::new(),
        fault,
        field,
        logs_all: chance.below(2) == 0,
    };
    let mut events = Events::new();
    let mut clients: Vec<Option<Client>> = (0..CLIENTS).map(|_| None).collect();
    let mut processes: Vec<u64> = (0..CLIENTS).collect();
    // Abandoned operations may still take effect.
    let mut late: Vec<Client> = Vec::new();
    let mut value = 0;
    while events.len() < 2 * operations {
        let at = chance.below(CLIENTS) as usize;
        if !late.is_empty() && chance.below(8) == 0 {
            system.apply(&mut late.swap_remove(0), chance);
        }
        let mut record = |client: &Client, kind: EventType| {
            let event = event(client, kind, is_kv, events.len() as u64);
            let done = client.done.as_ref().filter(|_| kind == EventType::Ok);
            events.push_at(event, done.map_or_else(Position::default, |done| done.1));
        };
        let Some(mut client) = clients[at].take() else {
            let request = request(chance, is_kv, &mut value);
            let client = Client {
                process: processes[at],
                node: chance.below(3) as usize,
                key: chance.below(keys),
                is_stale: request == Request::Read && chance.below(9) == 0,
                request,
                done: None,
            };
            record(&client, EventType::Invoke);
            clients[at] = Some(client);
            continue;
        };
        match (chance.below(20), client.done.is_some()) {
            (0, false) => record(&client, EventType::Fail),
            (1, is_done) => {
                record(&client, EventType::Info);
                processes[at] += CLIENTS;
                if !is_done {
                    late.push(client);
                }
            }
            (_, false) => {
                system.apply(&mut client, chance);
                clients[at] = Some(client);
            }
            (_, true) => record(&client, EventType::Ok),
        }
    }
    History {
        events,
        ..History::default()
    }
}

fn event(client: &Client, kind: EventType, is_kv: bool, index: u64) -> Event {
    let (f, argument) = client.request.call(is_kv);
    let result = client.done.as_ref().map(|(value, _)| value.clone());
    Event {
        index,
        time_ns: 1_000_000 * index + 1,
        process: Process::Client(client.process),
        kind,
        f: f.into(),
        key: Some(format!("k{}", client.key).into()),
        value: match kind {
            EventType::Invoke => argument,
            EventType::Ok => result.unwrap_or_default(),
            EventType::Fail | EventType::Info => Value::Nil,
        },
        node: Some(format!("n{}", client.node + 1).into()),
        error: None,
        path: Vec::new(),
    }
}

fn check(history: &History) -> Check {
    let (limits, cancel) = (Limits::default(), Cancel::new());
    let context = AnalysisContext::new(&limits, &cancel);
    Analysis::Positions.check(&history.operations(), &context)
}

/// Checks a history incrementally and asserts that a violation never disappears.
fn follow(history: &History) -> Option<String> {
    let mut live = LivePositions::new(None);
    let mut found = None;
    for (at, event) in history.events.iter().enumerate() {
        live.push(&event, history.events.log_position(at));
        let now = live.violation();
        assert!(found.is_none() || now.is_some(), "{found:?} is gone");
        found = now;
    }
    found
}

/// Returns the seeds to try. To try more, run
/// `POSITIONS_HISTORIES=100000 cargo test --release -p checkers positions -- --include-ignored`.
fn seeds(few: u64) -> std::ops::Range<u64> {
    let wanted = std::env::var("POSITIONS_HISTORIES");
    0..wanted.ok().and_then(|it| it.parse().ok()).unwrap_or(few)
}

/// Goal: a correct system is never `invalid`, even if the wrong field is used as the position.
/// Method: seeded histories with unknown outcomes, failures, stale reads, repeated values.
#[test]
fn a_correct_log_is_never_blamed() {
    let names = [
        PositionField::Both,
        PositionField::Change,
        PositionField::State,
        PositionField::StateAsChange,
        PositionField::Version,
    ];
    let mut states_recognised = 0;
    for seed in seeds(400) {
        let mut chance = chance(seed);
        let field = names[seed as usize % names.len()];
        let operations = [6, 30, 150][chance.below(3) as usize];
        let history = history(Fault::Nothing, field, operations, &mut chance);
        let check = check(&history);
        let is_long = operations == 150;
        states_recognised +=
            u64::from(field == PositionField::StateAsChange && check.verdict == Valid);
        let expected = match field {
            // There may be too few reads to recognize the mistake.
            PositionField::Version | PositionField::StateAsChange => check.verdict != Invalid,
            _ if is_long => check.verdict == Valid,
            _ => check.verdict != Invalid,
        };
        assert!(expected, "{seed} {field:?} {operations}: {check:#?}");
        assert_eq!(follow(&history), None, "{seed} {field:?}");
    }
    assert!(states_recognised > 0);
}

/// Goal: every fault of a replica is found, while the history grows and afterwards.
#[test]
#[ignore = "slow"]
fn every_fault_of_a_replica_is_found() {
    for fault in [Fault::Skips, Fault::Reorders, Fault::Lags] {
        for field in [
            PositionField::Both,
            PositionField::Change,
            PositionField::StateAsChange,
        ] {
            for seed in seeds(30) {
                let mut chance = chance(seed);
                let history = history(fault, field, 250, &mut chance);
                let check = check(&history);
                let what = format!("{fault:?} {field:?} {seed}");
                assert_eq!(check.verdict, Invalid, "{what}: {check:#?}");
                assert!(follow(&history).is_some(), "{what}");
            }
        }
    }
}

/// Parses sequential operations of the form `NODE F KEY ARGUMENT RESULT POSITION`, with `_` for
/// nil. `POSITION` is `CHANGE` or `CHANGE/AS_OF`, followed by `~` if the state may be stale.
fn parse_history(row: &str) -> History {
    let mut events = Events::new();
    for (process, call) in (0..).zip(row.split(", ")) {
        let words: Vec<&str> = call.split(' ').collect();
        let [node, f, key, argument, result, position] = words[..] else {
            panic!("{call}");
        };
        let value = |word: &str| match word {
            "_" => Value::Nil,
            word => histories::edn::parse_value(word).unwrap(),
        };
        let (position, stale) = match position.strip_suffix('~') {
            Some(position) => (position, true),
            None => (position, false),
        };
        let (change, as_of) = position.split_once('/').unwrap_or((position, ""));
        let position = Position {
            change: change.parse().ok(),
            as_of: as_of.parse().ok(),
            stale,
        };
        for (kind, value, position) in [
            (EventType::Invoke, value(argument), Position::default()),
            (EventType::Ok, value(result), position),
        ] {
            let index = events.len() as u64;
            let event = Event {
                index,
                time_ns: 500_000_000 * index + 1,
                process: Process::Client(process),
                kind,
                f: f.into(),
                key: (key != "_").then_some(key.into()),
                value,
                node: Some(node.into()),
                error: None,
                path: Vec::new(),
            };
            events.push_at(event, position);
        }
    }
    History {
        events,
        ..History::default()
    }
}

#[test]
fn reasons_describe_the_contradiction() {
    let rows = [
        (
            "n1 write k 17 _ 48605, n2 write k 21 _ 48605",
            Invalid,
            "one position twice (1): key \"k\": the writes of 17 and 21 both have position 48605, through \
             n1 (at 0.500 s) and n2 (at 1.500 s)",
        ),
        (
            "n1 write a 17 _ 48605, n2 cas b [17,21] true 48605",
            Invalid,
            "one position twice (1): the write of 17 on key \"a\" and the cas to 21 on key \"b\" both have \
             position 48605, through n1 (at 0.500 s) and n2 (at 1.500 s)",
        ),
        (
            "n1 write k 17 _ 5, n1 write j 18 _ 6, n1 read k _ 17 5, n2 read k _ 17 7",
            Invalid,
            "two positions (1): key \"k\": 17 has position 5 through n1 (at 0.500 s), and 7 through n2 (at \
             3.500 s)",
        ),
        (
            "n1 write k 17 _ 9, n2 write k 21 _ 7",
            Invalid,
            "went back (1): key \"k\": the write of 21 through n2 (at 1.500 s) has position 7, \
             but before it began, position 9 had already been reported by the write of 17 through \
             n1 (at 0.500 s)",
        ),
        (
            "n1 write k 17 _ 9/9, n2 read k _ _ /8",
            Invalid,
            "went back (1): key \"k\": the read through n2 (at 1.500 s) was answered from the \
             state as of position 8, but before it began, position 9 had already been reported by \
             the write of 17 through n1 (at 0.500 s)",
        ),
        ("n1 write k 17 _ 9/9, n2 read k _ _ /8~", Valid, ""),
        // The read's position may really be `as_of`.
        (
            "n1 write k 17 _ 5, n1 read k _ 17 6",
            Unknown,
            "key \"k\": 17 has position 5 through n1 (at 0.500 s), and 6 through n1 (at 1.500 s), unless \
             a read's position is the applied index",
        ),
        (
            "n1 write a 17 _ 5, n1 write b 18 _ 6, n2 read a _ 17 6",
            Unknown,
            "the write of 18 on key \"b\" and the read of 17 on key \"a\" both have position 6, through n1 (at \
             1.500 s) and n2 (at 2.500 s), unless a read's position is the applied index",
        ),
        // The reads also report `as_of`, which rules that out.
        (
            "n1 write a 17 _ 5/5, n1 read b _ _ /5, n1 write b 18 _ 6/6, n1 read a _ 17 5/6, \
             n2 read a _ 17 6/6",
            Invalid,
            "one position twice (1), two positions (1): the write of 18 on key \"b\" and the read of 17 on \
             key \"a\" both have position 6, through n1 (at 2.500 s) and n2 (at 4.500 s)",
        ),
        // An operation that changed nothing has no position of its own.
        (
            "n1 write k 1 _ 5, n1 cas k [2,3] false 5, n1 delete j _ false 5",
            Valid,
            "",
        ),
        // A compare-and-set of a value to itself may be a change, or none.
        (
            "n1 write k 3 _ 5, n1 cas k [3,3] true 6, n1 read k _ 3 6",
            Valid,
            "",
        ),
        (
            "n1 write k 3 _ 5, n1 cas k [3,3] true 5, n1 read k _ 3 5",
            Valid,
            "",
        ),
        // Either write may have been read.
        (
            "n1 write k 1 _ 5, n1 write k 2 _ 6, n1 write k 1 _ 7, n2 read k _ 1 7, n2 read k _ 1 8",
            Valid,
            "",
        ),
        // A transaction may change several keys at once.
        (
            "n1 txn _ [[:w,a,1],[:w,b,2]] _ 5, n1 read a _ 1 5, n1 read b _ 2 5",
            Valid,
            "",
        ),
        (
            "n1 write a 1 _ 1, n1 write b 2 _ 1",
            Unknown,
            "the write of 1 on key \"a\" and the write of 2 on key \"b\" both have position 1, through n1 (at \
             0.500 s) and n1 (at 1.500 s), but positions do not grow from one key to another: they seem \
             to be counted key by key",
        ),
        (
            "n1 write k 17 _ 5",
            Unknown,
            "no two operations have positions that could be compared",
        ),
        (
            "n1 write k 17 _ _, n1 read k _ 17 _",
            Unknown,
            "no operation has a position in the system's log",
        ),
    ];
    for (row, verdict, reason) in rows {
        let check = check(&parse_history(row));
        assert_eq!(check.reason.as_deref().unwrap_or_default(), reason, "{row}");
        assert_eq!(check.verdict, verdict, "{row}");
    }
}

/// If only some operations have positions, those are checked and counted.
#[test]
fn partial_positions_are_checked_and_counted() {
    let row = "n1 write k 1 _ _, n1 write k 2 _ 7, n1 read k _ 2 _, n1 write k 3 _ 6";
    let check = check(&parse_history(row));
    assert_eq!(check.verdict, Invalid);
    assert_eq!(count(&check, "acknowledged"), 4);
    assert_eq!(count(&check, "with position"), 2);
}
