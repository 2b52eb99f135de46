//! Writes one history in every shape, split and joined at random. The verdict must be that of a
//! search through all orders. With fields of unknown names there may be none, but never the other.

use std::fs;
use std::ops::Range;

use checkers::Verdict;
use seeds::{Purpose, Stream};
use serde_json::{Value, json};
use whitewater::CheckOptions;

use crate::support::store;

const CLIENTS: usize = 3;

#[derive(Debug, Clone, Copy)]
enum Action {
    Read(Option<u64>),
    /// A value, and whether it may expire.
    Write(u64, bool),
    Cas(Option<u64>, u64, bool),
}

/// The value of a key, and whether it may expire.
type Cell = (Option<u64>, bool);

/// The names of the fields that make more of a write: its expected value, its flag that the key must
/// be missing, and its lifetime.
type Qualifiers = [&'static str; 3];

const USUAL: [Qualifiers; 3] = [
    ["expected", "if_absent", "ttl_ms"],
    ["ifValue", "nx", "px"],
    ["prev_value", "IfNotExists", "expiresInMs"],
];
const UNUSUAL: [Qualifiers; 4] = [
    ["was", "fresh", "life"],
    ["provided", "insert_only", "valid_for"],
    ["seen_before", "exclusive", "max_age"],
    ["request_match", "client_creates", "timeout_expiry"],
];

#[derive(Debug, Clone, Copy)]
struct Operation {
    id: usize,
    client: usize,
    key: usize,
    action: Action,
    status: &'static str,
    /// Those of the call and the return. No two are equal.
    times: [u64; 2],
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Dialect {
    Jepsen,
    Results,
    Ids,
    PorcupineEvents,
    Records,
    PorcupineRecords,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Syntax {
    Lines,
    Array,
    Wrapped,
    Edn,
    Csv,
}

/// A record or an event, with its time and client.
type Row = (u64, usize, Value);

#[test]
#[ignore = "slow, in CI"]
fn every_shape_gets_the_same_verdict() {
    assert_eq!(refusals(0..16, &[None]), Vec::<String>::new());
}

#[test]
#[ignore = "slow, in CI"]
fn the_usual_names_of_conditions_and_lifetimes_get_the_same_verdict() {
    assert_eq!(refusals(16..40, &USUAL.map(Some)), Vec::<String>::new());
}

#[test]
#[ignore = "slow, in CI"]
fn no_other_name_gets_the_opposite_verdict() {
    for refusal in refusals(40..64, &UNUSUAL.map(Some)) {
        // A shuffled file with the standard names gets the error of their reader.
        let is_explained = refusal.contains("--field") || refusal.contains("contradicts itself");
        assert!(is_explained, "{refusal}");
    }
}

/// Checks the history of each seed in every shape, and returns the reasons where there is no verdict.
fn refusals(seeds: Range<u64>, spellings: &[Option<Qualifiers>]) -> Vec<String> {
    use {Dialect::*, Syntax::*};
    let (folder, mut counts, mut refusals) = (store(), [0; 2], Vec::new());
    for (seed, names) in seeds.zip(spellings.iter().cycle()) {
        let random = &mut Stream::new(seed, Purpose::Client, 0);
        let has_lifetimes = names.is_some() && random.chance(1, 2);
        let initial = (random.chance(1, 4) && !has_lifetimes).then_some(1);
        let history = draw(random, initial, has_lifetimes);
        let is_valid = is_linearizable(&history, [(initial, false); 2]);
        counts[usize::from(is_valid)] += 1;
        let dialects = [
            Jepsen,
            Results,
            Ids,
            Records,
            PorcupineRecords,
            PorcupineEvents,
        ];
        // Porcupine's events have no times, which a lifetime needs.
        for &dialect in &dialects[..dialects.len() - usize::from(has_lifetimes)] {
            for syntax in [Lines, Array, Wrapped, Edn, Csv] {
                let clock = if has_lifetimes { 1 } else { random.below(7) };
                let rows = history
                    .iter()
                    .flat_map(|one| rows(one, dialect, clock, *names));
                let texts = write(rows.collect(), initial, (dialect, syntax), random);
                let mut options = CheckOptions::default();
                options.model = Some(
                    if has_lifetimes {
                        "kv-all"
                    } else {
                        "cas-register"
                    }
                    .into(),
                );
                options.records.one_clock = true;
                options.initial = initial
                    .filter(|_| syntax == Csv)
                    .map(|value| value.to_string());
                for (number, text) in texts.iter().enumerate() {
                    options
                        .more_files
                        .push(folder.path().join(number.to_string()));
                    fs::write(&options.more_files[number], text).unwrap();
                }
                let shown = format!("seed {seed}:\n{}", texts.join("\n--\n"));
                match whitewater::check(options.more_files.remove(0), &options) {
                    Ok(checked) if checked.verdict() != Verdict::Unknown => {
                        assert_eq!(checked.verdict() == Verdict::Valid, is_valid, "{shown}");
                        let operations = checked.history.operations();
                        let own = operations.iter().filter(|one| &*one.f != "grant");
                        assert_eq!(own.count(), history.len(), "{shown}");
                    }
                    Ok(checked) => refusals.push(format!("{}, {shown}", checked.text())),
                    Err(error) => refusals.push(format!("{error}, {shown}")),
                }
            }
        }
    }
    assert!(counts.iter().all(|count| *count >= 3), "{counts:?}");
    refusals
}

/// Runs a store that now and then answers from an earlier state.
fn draw(random: &mut Stream, initial: Option<u64>, has_lifetimes: bool) -> Vec<Operation> {
    let (mut history, mut states) = (Vec::<Operation>::new(), vec![[(initial, false); 2]]);
    let mut clients = Vec::from_iter((0..6 * CLIENTS).map(|turn| turn % CLIENTS));
    random.shuffle(&mut clients);
    let mut open = [None::<usize>; CLIENTS];
    for (time, client) in (1..).zip(clients) {
        if let Some(id) = open[client].take() {
            history[id].times[1] = time;
            continue;
        }
        let (id, key) = (history.len(), usize::from(random.chance(1, 4)));
        let mut state = states[if random.chance(1, 4) { id / 3 } else { id }];
        if state[key].1 && random.chance(1, 2) {
            state[key] = (None, false);
        }
        let (old, new) = (
            Some(random.below(3)).filter(|it| *it > 0),
            1 + random.below(3),
        );
        let actions = [
            Action::Read(state[key].0),
            Action::Write(new, has_lifetimes && random.chance(1, 2)),
            Action::Cas(old, new, state[key].0 == old),
        ];
        let action = actions[random.below(5) as usize % 3];
        let status = *["fail", "info"]
            .get(random.below(10) as usize)
            .unwrap_or(&"ok");
        if let (Action::Write(..) | Action::Cas(.., true), "ok" | "info") = (action, status) {
            state[key] = (Some(new), matches!(action, Action::Write(_, true)));
        }
        states.push(state);
        open[client] = Some(id);
        history.push(Operation {
            id,
            client,
            key,
            action,
            status,
            times: [time; 2],
        });
    }
    history
}

fn is_linearizable(rest: &[Operation], state: [Cell; 2]) -> bool {
    let answered = rest.iter().filter(|one| one.status == "ok");
    let Some(deadline) = answered.map(|one| one.times[1]).min() else {
        return true;
    };
    let mut candidates = rest
        .iter()
        .filter(|one| one.status != "fail" && one.times[0] < deadline)
        .flat_map(|one| [(one, false), (one, true)]);
    candidates.any(|(one, has_expired)| {
        let (mut next, held) = (state, state[one.key]);
        let held = match has_expired {
            true if !held.1 => return false,
            true => (None, false),
            false => held,
        };
        next[one.key] = match one.action {
            Action::Write(new, expires) => (Some(new), expires),
            Action::Cas(old, new, swapped)
                if held.0 == old && (swapped || one.status == "info") =>
            {
                (Some(new), false)
            }
            Action::Cas(old, _, false) if held.0 != old => held,
            Action::Read(found) if found == held.0 => held,
            _ => return false,
        };
        let others = rest.iter().copied().filter(|other| other.id != one.id);
        is_linearizable(&Vec::from_iter(others), next)
    })
}

/// Returns the texts of the files.
fn write(
    mut all: Vec<Row>,
    initial: Option<u64>,
    (dialect, syntax): (Dialect, Syntax),
    random: &mut Stream,
) -> Vec<String> {
    all.sort_by_key(|(time, ..)| *time);
    // Porcupine's events have no times, so they cannot be taken apart.
    let way = if dialect == Dialect::PorcupineEvents {
        0
    } else {
        random.below(4)
    };
    let (mut logs, has_indexes) = (vec![Vec::new(); CLIENTS], random.chance(1, 3));
    for (time, client, mut row) in all {
        let log = &mut logs[[0, client, time as usize / 7, random.below(3) as usize][way as usize]];
        if has_indexes {
            row["index"] = log.len().into();
        }
        log.push(row);
    }
    logs.retain(|log| !log.is_empty());
    random.shuffle(&mut logs);
    let header = match initial {
        Some(value) => Some(json!({"initial": value})),
        None => random
            .chance(1, 4)
            .then(|| json!({"format": 2, "started": "today"})),
    };
    let files = logs.chunks(1 + random.below(4) as usize);
    files
        .map(|logs| file(logs, header.as_ref(), syntax))
        .collect()
}

fn rows(one: &Operation, dialect: Dialect, clock: u64, names: Option<Qualifiers>) -> Vec<Row> {
    let Operation {
        id,
        client,
        key,
        status,
        ..
    } = *one;
    let [call, end] = one.times.map(|time| match clock {
        0 => json!(time as f64 / 4.0),
        1 => json!(format!(
            "2026-01-01 00:00:{:02}{}",
            time / 2,
            ["", ".500000"][time as usize % 2]
        )),
        2 => json!(format!("2026-01-01T0{0}:00:{time:02}+0{0}:00", time % 3)),
        3 => json!(1_800_000_000_000 + time),
        4 => json!(time * 1_000_000_000),
        _ => json!(time),
    });
    let (f, argument, field, result) = match one.action {
        Action::Read(found) => ("read", json!(null), "result", json!(found)),
        Action::Write(new, _) => ("write", json!(new), "result", json!(null)),
        Action::Cas(_, new, swapped) if names.is_some() => {
            ("write", json!(new), "swapped", json!(swapped))
        }
        Action::Cas(old, new, swapped) => ("cas", json!([old, new]), "swapped", json!(swapped)),
    };
    let qualifier = names.and_then(|[expected, absent, lifetime]| match one.action {
        Action::Cas(Some(old), ..) => Some((expected, json!(old))),
        Action::Cas(None, ..) => Some((absent, json!(true))),
        Action::Write(_, true) => Some((lifetime, json!(1))),
        _ => None,
    });
    let (name, error) = (
        format!("c{client}"),
        (status == "fail").then_some("refused"),
    );
    let input = json!({"Op": f, "Key": key, "Value": argument});
    let output = json!({field: result, "Status": status, "Err": error});
    let mut rows = match dialect {
        Dialect::Jepsen => vec![
            json!({"process": client, "type": "invoke", "f": f, "key": key, "value": argument, "time": call}),
            json!({"process": client, "type": status, "f": f, "key": key, "value": result, "time": end}),
        ],
        Dialect::Results => vec![
            json!({"process": client, "type": "invoke", "f": f, "k": key, "value": argument, "ts": call}),
            json!({"process": client, "type": status, "f": f, "value": argument, field: result, "ts": end}),
        ],
        Dialect::Ids => vec![
            json!({"op_id": id, "worker": name, "event": "call", "op": f, "key": key, "arg": argument, "t": call}),
            json!({"op_id": id, "event": "return", "output": result, "status": status, "error": error, "t": end}),
        ],
        Dialect::PorcupineEvents => vec![
            json!({"ClientId": client, "Kind": false, "Value": input, "Id": id}),
            json!({"ClientId": client, "Kind": true, "Value": output, "Id": id}),
        ],
        Dialect::Records => vec![json!({
            "client": name, "op": f, "key": key, "value": argument, field: result,
            "status": status, "error": error, "start": call, "end": end,
        })],
        Dialect::PorcupineRecords => vec![
            json!({"ClientId": client, "Input": input, "Call": call, "Output": output, "Return": end}),
        ],
    };
    if let Some((name, value)) = qualifier {
        match dialect {
            Dialect::PorcupineEvents => rows[0]["Value"][name] = value,
            Dialect::PorcupineRecords => rows[0]["Input"][name] = value,
            _ => rows[0][name] = value,
        }
        // None of these changes anything.
        for (row, time) in rows.iter_mut().zip(one.times) {
            (row["latency_us"], row["traceId"]) = (time.into(), format!("t{id}").into());
        }
    }
    one.times
        .into_iter()
        .zip(rows)
        .map(|(time, row)| (time, client, row))
        .collect()
}

/// Joins logs into one file.
fn file(logs: &[Vec<Value>], header: Option<&Value>, syntax: Syntax) -> String {
    let rows = logs.iter().flat_map(|log| header.into_iter().chain(log));
    match syntax {
        Syntax::Lines => Vec::from_iter(rows.map(Value::to_string)).join("\n"),
        Syntax::Edn => Vec::from_iter(rows.map(edn)).join("\n"),
        Syntax::Array => format!("{:#}", json!(Vec::from_iter(rows))),
        Syntax::Wrapped => json!({"run": header, "history": logs}).to_string(),
        Syntax::Csv => csv(&logs.concat()),
    }
}

fn edn(value: &Value) -> String {
    let member = |(name, value)| format!(":{name} {}", edn(value));
    match value {
        Value::Null => "nil".to_owned(),
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(edn)).join(" ")),
        Value::Object(members) => format!(
            "{{{}}}",
            Vec::from_iter(members.iter().map(member)).join(", ")
        ),
        other => other.to_string(),
    }
}

fn csv(rows: &[Value]) -> String {
    let mut names = Vec::from_iter(
        rows.iter()
            .flat_map(|row| row.as_object().unwrap().keys().cloned()),
    );
    names.sort();
    names.dedup();
    let cell = |value: &Value| {
        value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned)
    };
    let lines = rows
        .iter()
        .map(|row| Vec::from_iter(names.iter().map(|name| cell(&row[name]))).join("\t"));
    format!(
        "{}\n{}\n",
        names.join("\t"),
        Vec::from_iter(lines).join("\n")
    )
}
