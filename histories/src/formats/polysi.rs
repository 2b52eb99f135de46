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

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::error::{ReadError, ReadErrorKind};
use super::records::Origin;
use crate::event::{Event, EventType, Process};
use crate::events::{Events, Packed, Values};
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
    key: Packed,
    value: Packed,
    /// The place of its transaction among all.
    txn: u32,
}

struct Transaction {
    /// The number of its session in the file.
    session: u64,
    line: u32,
    is_aborted: bool,
    steps: Range<usize>,
}

/// Returns true if the text begins with a step.
pub(super) fn begins(text: &[u8]) -> bool {
    matches!(text, [b'r' | b'w', b'(', ..])
}

/// Splits off a number and the byte `end` after it. It may be a hash of 64 bits, with or without a
/// sign.
#[inline(always)]
fn number(text: &mut &[u8], end: u8) -> Option<i128> {
    let (mut plain, mut digits) = (0, 0);
    while digits < u64::MAX.ilog10() as usize
        && let Some(digit @ b'0'..=b'9') = text.get(digits)
    {
        plain = plain * 10 + u64::from(digit - b'0');
        digits += 1;
    }
    let len = digits + text[digits..].iter().position(|byte| *byte == end)?;
    let field = &text.split_off(..=len)?[..len];
    match 0 < digits && digits == len {
        true => Some(plain.into()),
        false => str::from_utf8(field).ok()?.trim().parse().ok(),
    }
}

/// Returns a step with its session and transaction.
fn parse(line: &str, table: &mut Values) -> Option<(Step, u64, i64)> {
    let rest = &mut line.as_bytes();
    let start = rest.split_off(..2).filter(|start| begins(start))?;
    let mut pack = |number: i128| match i64::try_from(number) {
        Ok(number) => table.pack_int(number),
        Err(_) => table.pack_text(&number.to_string()),
    };
    let step = Step {
        is_write: start[0] == b'w',
        key: pack(number(rest, b',')?),
        value: pack(number(rest, b',')?),
        txn: 0,
    };
    let session = number(rest, b',')?.try_into().ok()?;
    let id = number(rest, b')')?.try_into().ok()?;
    rest.is_empty().then_some((step, session, id))
}

fn lines(text: &str) -> impl Iterator<Item = &str> {
    let ends = memchr::memchr_iter(b'\n', text.as_bytes()).chain([text.len()]);
    let mut begin = 0;
    ends.map(move |end| text[std::mem::replace(&mut begin, end + 1)..end].trim())
}

fn transactions(
    text: &str,
    table: &mut Values,
) -> Result<(Vec<Transaction>, Vec<Step>), ReadError> {
    let mut all: Vec<Transaction> = Vec::new();
    let mut steps = Vec::with_capacity(text.len() / "r(0,0,0,0)\n".len());
    let mut places = BTreeMap::new();
    let (mut last_id, mut at) = (ABORTED, 0);
    for (line, text) in (1_u32..).zip(lines(text)) {
        let refuse = |what| ReadErrorKind::Malformed(what).at_line(line as usize);
        if text.is_empty() || text.starts_with('#') {
            continue;
        }
        let (step, session, id) = parse(text, table).ok_or_else(|| {
            let found = String::from_iter(text.chars().take(60));
            refuse(format!(
                "expected r(key,value,session,transaction) or w(…) with whole numbers, found {found:?}"
            ))
        })?;
        at = match id {
            ABORTED if !step.is_write => continue,
            ABORTED => all.len(),
            _ if id == last_id => at,
            _ => *places.entry(id).or_insert(all.len()),
        };
        last_id = id;
        steps.push(Step {
            txn: at as u32,
            ..step
        });
        match all.get_mut(at) {
            None => all.push(Transaction {
                session,
                line,
                is_aborted: id == ABORTED,
                steps: 0..1,
            }),
            Some(known) if known.session == session => known.steps.end += 1,
            Some(known) => {
                return Err(refuse(format!(
                    "transaction {id} is in session {session} here, and in session {} on line {} \
                     (hint: number the transactions across all sessions)",
                    known.session, known.line
                )));
            }
        }
    }
    // The lines of transactions may interleave.
    steps.sort_by_key(|step| step.txn);
    let mut begin = 0;
    for txn in &mut all {
        txn.steps = begin..begin + txn.steps.len();
        begin = txn.steps.end;
    }
    Ok((all, steps))
}

/// Reads a history. Unless it `keeps_zeros`, 0 becomes nil, which is what our keys start as.
pub(super) fn read(text: &str, keeps_zeros: bool) -> Result<(History, Origin), ReadError> {
    let mut events = Events::new();
    let (mut all, mut steps) = transactions(text, &mut events.table)?;
    let mut origin = Origin::default();
    origin
        .assumptions
        .push("the file has no real time: only the order within each session counts".to_owned());
    if !keeps_zeros {
        origin
            .assumptions
            .push("every key starts as 0, which is shown as nil".to_owned());
        for step in steps
            .iter_mut()
            .filter(|step| step.value.as_int() == Some(0))
        {
            step.value = Packed::NIL;
        }
        let mut sessions = BTreeSet::new();
        // Some files spell out the transaction that writes the initial values.
        all.retain(|txn| {
            let is_first = !txn.is_aborted && sessions.insert(txn.session);
            let is_initial = |step: &Step| step.is_write && step.value.is_nil();
            !(is_first && steps[txn.steps.clone()].iter().all(is_initial))
        });
    }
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
    push_events(&mut events, &all, &steps);
    Ok((
        History {
            events,
            ..History::default()
        },
        origin,
    ))
}

/// Adds the invocation and the completion of each transaction.
fn push_events(events: &mut Events, all: &[Transaction], steps: &[Step]) {
    let table = &mut events.table;
    // A step has three elements, and is itself an element of two lists.
    table.reserve(steps.len() + 2 * all.len(), 5 * steps.len());
    let [read, write] = ["r", "w"].map(|name| table.pack_text(name));
    let name = |step: &Step| if step.is_write { write } else { read };
    let mut packed = table.pack_lists(steps.iter().map(|step| [name(step), step.key, step.value]));
    let outputs = table.pack_lists(all.iter().map(|txn| &packed[txn.steps.clone()]));
    let reads = (0..steps.len()).filter(|at| !steps[*at].is_write);
    let unanswered = table.pack_lists(reads.clone().map(|at| [read, steps[at].key, Packed::NIL]));
    reads
        .zip(unanswered)
        .for_each(|(at, step)| packed[at] = step);
    let inputs = table.pack_lists(all.iter().map(|txn| &packed[txn.steps.clone()]));
    let f = events.symbols.intern("txn");
    for ((txn, input), output) in all.iter().zip(inputs).zip(outputs) {
        let slot = events.processes.client_slot(txn.session);
        let end = if txn.is_aborted {
            EventType::Fail
        } else {
            EventType::Ok
        };
        for (kind, value) in [(EventType::Invoke, input), (end, output)] {
            let index = events.len() as u64;
            events.push_row(slot, kind, f, Packed::NIL, value);
            events.stamp(index, index, txn.line);
        }
    }
}
