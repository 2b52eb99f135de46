//! Reads the operations that `whitewater maelstrom` records.
//!
//! - `send` has the log as its key, takes the message and returns `[offset message]`.
//! - `poll` takes a map from log to first offset and returns a map from log to a list of
//!   `[offset message]`.
//! - `commit` takes a map from log to offset, and `list` returns such a map.

use histories::Value;
use rustc_hash::FxHashMap;

use super::record::{Entry, Form, Origin, Poll, Record, Send, map};
use crate::analyses::op::Op;
use crate::analyses::tally::Tally;

pub(super) const COUNTS: &[&str] = &[
    "sends",
    "acknowledged",
    "polls",
    "last polls",
    "polled",
    "never polled",
    "lost",
    "gaps",
    "reordered",
    "duplicated",
    "inconsistent offsets",
    "offsets went back",
    "stale commits",
    "unexpected",
    "strange",
];

/// The last acknowledged send of each process to each log.
type LastSends<'a> = FxHashMap<(u64, &'a Value), usize>;

pub(super) fn read<'a>(ops: &'a [Op], tally: &mut Tally) -> Record<'a> {
    let (mut record, mut last) = (Record::new(Form::Own), LastSends::default());
    for op in ops {
        let added = match &*op.f {
            "send" => add_send(op, &mut record, &mut last, tally),
            "poll" if op.is_ok() => add_poll(op, &mut record, tally),
            "commit" => add_commit(op, &mut record),
            "list" if op.is_ok() => add_list(op, &mut record),
            "poll" | "list" => Some(()),
            _ => None,
        };
        tally.add("strange", usize::from(added.is_none()));
    }
    record
}

fn add_send<'a>(
    op: &'a Op,
    record: &mut Record<'a>,
    last: &mut LastSends<'a>,
    tally: &mut Tally,
) -> Option<()> {
    tally.add("sends", 1);
    let key = op.key.as_ref()?;
    let sends = &mut record.log(key).sends;
    let answer = entry(&op.output).filter(|_| op.is_ok());
    tally.add("acknowledged", usize::from(answer.is_some()));
    let previous = answer.and_then(|_| last.insert((op.process, key), sends.len()));
    sends.push(Send {
        op,
        message: &op.input,
        entry: answer.unwrap_or(Entry::without_offset(&op.input)),
        previous,
    });
    (answer.is_some() == op.is_ok()).then_some(())
}

fn add_poll<'a>(op: &'a Op, record: &mut Record<'a>, tally: &mut Tally) -> Option<()> {
    tally.add("polls", 1);
    let (asked, found) = (map(&op.input)?, map(&op.output)?);
    let (starts, results) = (by_log(asked), by_log(found));
    let unasked = found.iter().filter(|it| !starts.contains_key(&it.0));
    for (key, _) in asked.iter().chain(unasked) {
        let entries = results.get(key).map_or(Some(&[][..]), |it| it.as_list())?;
        let entries = entries.iter().map(|it| Some((0, entry(it)?)));
        let entries: Vec<_> = entries.collect::<Option<_>>()?;
        tally.add("polled", entries.len());
        let start = match starts.get(key) {
            Some(from) => Origin::Offset(from.as_int()?),
            None => Origin::Anywhere,
        };
        record.log(key).polls.push(Poll {
            op,
            start,
            entries,
            is_subscribed: false,
            is_rebalanced: false,
        });
    }
    Some(())
}

fn add_commit<'a>(op: &'a Op, record: &mut Record<'a>) -> Option<()> {
    for (key, offset) in map(&op.input)? {
        let commit = op.may_have_happened().then_some((op, offset.as_int()?));
        record.log(key).commits.extend(commit);
    }
    Some(())
}

fn add_list<'a>(op: &'a Op, record: &mut Record<'a>) -> Option<()> {
    let found = by_log(map(&op.output)?);
    for key in op.input.as_list()? {
        let offset = match found.get(key) {
            None | Some(Value::Nil) => None,
            Some(offset) => Some(offset.as_int()?),
        };
        record.log(key).lists.push((op, offset));
    }
    Some(())
}

fn entry(value: &Value) -> Option<Entry<'_>> {
    Entry::read(value).filter(|entry| entry.offset.is_some())
}

fn by_log(entries: &[(Value, Value)]) -> FxHashMap<&Value, &Value> {
    entries.iter().map(|(key, value)| (key, value)).collect()
}
