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

use std::collections::BTreeSet;
use std::ops::Range;

use rustc_hash::FxHashMap;

use super::error::{ReadError, ReadErrorKind};
use super::records::Origin;
use super::threads;
use crate::event::{Event, EventType};
use crate::events::{Events, Packed, Values};
use crate::history::History;
use crate::value::Value;

/// The name of the note at the start of a history that has no real time. Every format keeps it.
const UNTIMED: &str = "untimed";

const ABORTED: i64 = -1;

/// So many parsed lines stay in the processor's cache.
const BATCH_LINES: usize = 1_024;

impl Events {
    /// Returns false if only the events of each process are in their real order.
    pub fn has_real_time(&self) -> bool {
        let first = self.nemesis.first();
        first.is_none_or(|at| self.symbol_name(self.fs[*at as usize]) != UNTIMED)
    }
}

/// A line of the file.
struct Line {
    number: u32,
    is_write: bool,
    key: i128,
    value: i128,
    session: u64,
    txn: i64,
}

/// All steps as they appear in the invocations, and in the completions.
type Steps = [Vec<Packed>; 2];

/// The place of each transaction among all, by its number in the file.
#[derive(Default)]
struct Places {
    /// Most numbers are higher than all before them, and need no lookup.
    rising: Vec<(i64, usize)>,
    others: FxHashMap<i64, usize>,
}

impl Places {
    fn get_or_insert(&mut self, id: i64, new: usize) -> usize {
        if self.rising.last().is_none_or(|(highest, _)| id > *highest) {
            self.rising.push((id, new));
            return new;
        }
        match self.rising.binary_search_by_key(&id, |(known, _)| *known) {
            Ok(at) => self.rising[at].1,
            Err(_) => *self.others.entry(id).or_insert(new),
        }
    }
}

struct Transaction {
    /// The number of its session in the file.
    session: u64,
    line: u32,
    is_aborted: bool,
    writes_only_zeros: bool,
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
    let (mut plain, mut digits) = (0_u64, 0);
    while let Some(digit @ b'0'..=b'9') = text.get(digits) {
        plain = plain.wrapping_mul(10).wrapping_add((digit - b'0').into());
        digits += 1;
    }
    if (1..=u64::MAX.ilog10() as usize).contains(&digits) && text.get(digits) == Some(&end) {
        *text = &text[digits + 1..];
        return Some(plain.into());
    }
    let len = memchr::memchr(end, text)?;
    str::from_utf8(&text.split_off(..=len)?[..len])
        .ok()?
        .trim()
        .parse()
        .ok()
}

fn parse(text: &str, line: u32) -> Option<Line> {
    let rest = &mut text.as_bytes();
    let start = rest.split_off(..2).filter(|start| begins(start))?;
    let parsed = Line {
        number: line,
        is_write: start[0] == b'w',
        key: number(rest, b',')?,
        value: number(rest, b',')?,
        session: number(rest, b',')?.try_into().ok()?,
        txn: number(rest, b')')?.try_into().ok()?,
    };
    rest.is_empty().then_some(parsed)
}

/// Parses the lines, without the reads of aborted transactions.
fn batches(text: &str) -> impl Iterator<Item = Result<Vec<Line>, ReadError>> + Clone {
    let mut ends = (1..).zip(memchr::memchr_iter(b'\n', text.as_bytes()).chain([text.len()]));
    let mut begin = 0;
    std::iter::from_fn(move || {
        let mut batch = (begin < text.len()).then(|| Vec::with_capacity(BATCH_LINES))?;
        for (number, end) in ends.by_ref().take(BATCH_LINES) {
            let line = &text[std::mem::replace(&mut begin, end + 1)..end];
            match parse(line.trim_ascii(), number).or_else(|| parse(line.trim(), number)) {
                Some(step) if step.txn == ABORTED && !step.is_write => {}
                Some(step) => batch.push(step),
                None if matches!(line.trim().as_bytes(), [] | [b'#', ..]) => {}
                None => {
                    let found = String::from_iter(line.trim().chars().take(60));
                    let what = format!(
                        "expected r(key,value,session,transaction) or w(…) with whole numbers, found {found:?}"
                    );
                    return Some(Err(ReadErrorKind::Malformed(what).at_line(number as usize)));
                }
            }
        }
        Some(Ok(batch))
    })
}

/// Appends the steps of these lines. `unanswered` has the read without a result of each key so far.
fn pack(
    lines: &[Line],
    keeps_zeros: bool,
    table: &mut Values,
    unanswered: &mut FxHashMap<Packed, Packed>,
    [asked, answered]: &mut Steps,
) {
    let [read, write] = ["r", "w"].map(|name| table.pack_text(name));
    let mut pack_number = |number: i128| match i64::try_from(number) {
        Ok(number) => table.pack_int(number),
        Err(_) => table.pack_text(&number.to_string()),
    };
    let steps = Vec::from_iter(lines.iter().map(|line| {
        let value = (keeps_zeros || line.value != 0).then(|| pack_number(line.value));
        [
            if line.is_write { write } else { read },
            pack_number(line.key),
            value.unwrap_or_default(),
        ]
    }));
    let begin = answered.len();
    answered.extend(table.pack_lists(&steps));
    asked.extend(
        steps
            .iter()
            .zip(&answered[begin..])
            .map(|(&[f, key, _], whole)| match f == read {
                true => *unanswered
                    .entry(key)
                    .or_insert_with(|| table.pack_lists(&[[read, key, Packed::NIL]])[0]),
                false => *whole,
            }),
    );
}

fn transactions(
    text: &str,
    keeps_zeros: bool,
    table: &mut Values,
) -> Result<(Vec<Transaction>, Steps), ReadError> {
    let count = memchr::memchr_iter(b'\n', text.as_bytes()).count() + 1;
    // A step has three elements, and is itself an element of two lists.
    table.reserve(count + count / 4, 5 * count);
    let (mut all, mut owners) = (Vec::<Transaction>::new(), Vec::with_capacity(count));
    let (mut steps, mut places) = ([count; 2].map(Vec::with_capacity), Places::default());
    let (mut last_id, mut at) = (ABORTED, 0);
    let mut unanswered = FxHashMap::default();
    threads::pipeline(batches(text), |lines| {
        let lines = lines?;
        pack(&lines, keeps_zeros, table, &mut unanswered, &mut steps);
        for line in &lines {
            let (id, session) = (line.txn, line.session);
            at = match id {
                ABORTED => all.len(),
                _ if id == last_id => at,
                _ => places.get_or_insert(id, all.len()),
            };
            last_id = id;
            if at == all.len() {
                all.push(Transaction {
                    session,
                    line: line.number,
                    is_aborted: id == ABORTED,
                    writes_only_zeros: true,
                    steps: 0..0,
                });
            }
            let txn = &mut all[at];
            if txn.session != session {
                let what = format!(
                    "transaction {id} is in session {session} here, and in session {} on line {} \
                     (hint: number the transactions across all sessions)",
                    txn.session, txn.line
                );
                return Err(ReadErrorKind::Malformed(what).at_line(line.number as usize));
            }
            txn.steps.end += 1;
            txn.writes_only_zeros &= line.is_write & (line.value == 0);
            owners.push(at as u32);
        }
        Ok(())
    })?;
    // The lines of transactions may interleave.
    if !owners.is_sorted() {
        let mut order = Vec::from_iter(0..owners.len());
        order.sort_by_key(|step| owners[*step]);
        steps = steps.map(|packed| order.iter().map(|step| packed[*step]).collect());
    }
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
    let (mut all, steps) = transactions(text, keeps_zeros, &mut events.table)?;
    let mut origin = Origin::default();
    origin
        .assumptions
        .push("the file has no real time: only the order within each session counts".to_owned());
    if !keeps_zeros {
        origin
            .assumptions
            .push("every key starts as 0, which is shown as nil".to_owned());
        let mut sessions = BTreeSet::new();
        // Some files spell out the transaction that writes the initial values.
        all.retain(|txn| {
            let is_first = !txn.is_aborted && sessions.insert(txn.session);
            !(is_first && txn.writes_only_zeros)
        });
    }
    events.push(Event::note(UNTIMED, Value::Nil));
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
fn push_events(events: &mut Events, all: &[Transaction], steps: &Steps) {
    let [inputs, outputs] = steps.each_ref().map(|packed| {
        let lists = Vec::from_iter(all.iter().map(|txn| &packed[txn.steps.clone()]));
        events.table.pack_lists(&lists)
    });
    events.reserve(2 * all.len());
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
