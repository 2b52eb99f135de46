//! Reads the text form of PolySI, Plume and AWDIT: one step of a transaction on each line.
//!
//! ```text
//! w(3,1,0,0)
//! r(3,1,1,1)
//! ```
//!
//! The numbers are the key, the value, the session and the transaction. Every key starts as 0, and
//! the transaction -1 stands for any that aborted. A session's transactions are in the order of
//! their first lines. Between sessions, the file has no order.

use std::collections::{HashMap, HashSet};

use super::error::{ReadError, ReadErrorKind};
use super::records::Origin;
use crate::event::{Event, EventType, Process};
use crate::events::{Events, Packed};
use crate::history::History;
use crate::value::Value;

/// The name of the note at the start of a history that has no real time. Every format keeps it.
const UNTIMED: &str = "untimed";

const ABORTED: i64 = -1;

impl Events {
    /// Returns false if only the events of each process are in their real order.
    pub fn has_real_time(&self) -> bool {
        let first = self.nemesis.first();
        first.is_none_or(|at| self.symbol_name(self.fs[*at as usize]) != UNTIMED)
    }
}

#[derive(Clone, Copy)]
struct Step {
    is_write: bool,
    key: i128,
    value: i128,
}

struct Transaction {
    /// The number of its session in the file.
    session: u64,
    line: u32,
    is_aborted: bool,
    steps: Vec<Step>,
}

/// Returns true if the text begins with a step.
pub(super) fn begins(text: &[u8]) -> bool {
    matches!(text, [b'r' | b'w', b'(', ..])
}

/// Returns a step with its session and transaction.
fn parse(line: &str) -> Option<(Step, u64, i64)> {
    let (f, numbers) = line.strip_suffix(')')?.split_once('(')?;
    let mut numbers = numbers.split(',').map(str::trim);
    // Keys and values may be hashes of 64 bits, with or without a sign.
    let step = Step {
        is_write: f == "w",
        key: numbers.next()?.parse().ok()?,
        value: numbers.next()?.parse().ok()?,
    };
    let parsed = (
        step,
        numbers.next()?.parse().ok()?,
        numbers.next()?.parse().ok()?,
    );
    (["r", "w"].contains(&f) && numbers.next().is_none()).then_some(parsed)
}

fn transactions(text: &str) -> Result<Vec<Transaction>, ReadError> {
    let mut all: Vec<Transaction> = Vec::new();
    let mut places = HashMap::new();
    for (line, text) in (1_u32..).zip(text.lines().map(str::trim)) {
        let refuse = |what| ReadErrorKind::Malformed(what).at_line(line as usize);
        if text.is_empty() || text.starts_with('#') {
            continue;
        }
        let (step, session, id) = parse(text).ok_or_else(|| {
            let found = String::from_iter(text.chars().take(60));
            refuse(format!(
                "expected r(key,value,session,transaction) or w(…) with whole numbers, found {found:?}"
            ))
        })?;
        let is_aborted = id == ABORTED;
        if is_aborted && !step.is_write {
            continue;
        }
        let at = if is_aborted {
            all.len()
        } else {
            *places.entry(id).or_insert(all.len())
        };
        match all.get_mut(at) {
            None => all.push(Transaction {
                session,
                line,
                is_aborted,
                steps: vec![step],
            }),
            Some(known) if known.session == session => known.steps.push(step),
            Some(known) => {
                return Err(refuse(format!(
                    "transaction {id} is in session {session} here, and in session {} on line {} \
                     (hint: number the transactions across all sessions)",
                    known.session, known.line
                )));
            }
        }
    }
    Ok(all)
}

/// Reads a history. Unless it `keeps_zeros`, 0 becomes nil, which is what our keys start as.
pub(super) fn read(text: &str, keeps_zeros: bool) -> Result<(History, Origin), ReadError> {
    let mut all = transactions(text)?;
    let mut origin = Origin::default();
    origin
        .assumptions
        .push("the file has no real time: only the order within each session counts".to_owned());
    if !keeps_zeros {
        origin
            .assumptions
            .push("every key starts as 0, which is shown as nil".to_owned());
        let mut sessions = HashSet::new();
        // Some files spell out the transaction that writes the initial values.
        all.retain(|it| {
            let is_first = !it.is_aborted && sessions.insert(it.session);
            !(is_first && it.steps.iter().all(|step| step.is_write && step.value == 0))
        });
    }
    let mut events = Events::new();
    events.push(Event {
        index: 0,
        time_ns: 0,
        process: Process::Nemesis,
        kind: EventType::Info,
        f: UNTIMED.into(),
        key: None,
        value: Value::Nil,
        node: None,
        error: None,
        path: Vec::new(),
    });
    let f = events.symbols.intern("txn");
    let names = ["r", "w"].map(|name| events.table.pack_text(name));
    for one in &all {
        let slot = events.processes.client_slot(one.session);
        let end = if one.is_aborted {
            EventType::Fail
        } else {
            EventType::Ok
        };
        for kind in [EventType::Invoke, end] {
            let table = &mut events.table;
            let steps = table.begin();
            for step in &one.steps {
                let is_nil = (step.value == 0 && !keeps_zeros) || (!step.is_write && kind != end);
                let value = if is_nil {
                    Value::Nil
                } else {
                    number(step.value)
                };
                let parts = [
                    names[usize::from(step.is_write)],
                    table.pack(&number(step.key)),
                    table.pack(&value),
                ];
                let begin = table.begin();
                parts.into_iter().for_each(|part| table.add(part));
                let packed = table.end_list(begin);
                table.add(packed);
            }
            let (steps, index) = (table.end_list(steps), events.len() as u64);
            events.push_row(slot, kind, f, Packed::NIL, steps);
            events.stamp(index, index, one.line);
        }
    }
    Ok((
        History {
            events,
            ..History::default()
        },
        origin,
    ))
}

fn number(number: i128) -> Value {
    i64::try_from(number).map_or_else(|_| number.to_string().into(), Value::Int)
}
