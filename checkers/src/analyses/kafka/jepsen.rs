//! Reads the operations of `jepsen.tests.kafka`, which Maelstrom records too.
//!
//! - `send`, `poll` and `txn` have a list of steps. `[:send key message]` completes as
//!   `[:send key [offset message]]`, and `[:poll]` as `[:poll {key [[offset message] …]}]`.
//! - `assign` and `subscribe` have the list of the logs that the process polls from then on.
//! - `crash` ends a client, and `debug-topic-partitions` does nothing.
//!
//! The readers of files append the fields [`REBALANCE_LOG`] and [`SEEK_TO_BEGINNING`] to these lists.

use histories::{Outcome, REBALANCE_LOG, SEEK_TO_BEGINNING, Value};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::record::{Assignment, Entry, Form, Origin, Poll, Position, Record, Send, map};
use crate::analyses::op::Op;
use crate::analyses::tally::Tally;

pub(super) const COUNTS: &[&str] = &[
    "sends",
    "acknowledged",
    "polls",
    "polled",
    "inconsistent-offsets",
    "duplicate",
    "lost-write",
    "unseen",
    "G1a",
    "precommitted-read",
    "poll-skip",
    "nonmonotonic-poll",
    "int-poll-skip",
    "int-nonmonotonic-poll",
    "nonmonotonic-send",
    "int-nonmonotonic-send",
    "int-send-skip",
    "G0",
    "G1c",
    "unexpected",
    "strange",
];

/// Returns whether the first operation that either form knows is in this one.
pub(super) fn is_their_form(ops: &[Op]) -> bool {
    let tells = |op: &Op| match &*op.f {
        "send" | "poll" => Some(op.key.is_none() && map(&op.input).is_none()),
        "txn" | "assign" | "subscribe" | "crash" => Some(true),
        "commit" | "list" => Some(false),
        _ => None,
    };
    ops.iter().find_map(tells) == Some(true)
}

pub(super) fn read<'a>(ops: &'a [Op], tally: &mut Tally) -> Record<'a> {
    let mut record = Record::new(Form::Jepsen);
    let mut clients: FxHashMap<u64, Client<'a>> = FxHashMap::default();
    for op in ops {
        let client = clients.entry(op.process).or_default();
        let is_understood = match &*op.f {
            "send" | "poll" | "txn" => client.transact(op, &mut record, tally),
            "assign" | "subscribe" => client.assign(op, &mut record),
            "crash" => {
                *client = Client::default();
                true
            }
            f => f == "debug-topic-partitions",
        };
        tally.add("strange", usize::from(!is_understood));
    }
    record
}

/// The steps of one operation.
#[derive(Default)]
struct Steps<'a> {
    sends: Vec<(&'a Value, Entry<'a>)>,
    /// What was polled from each log, as in [`Poll::entries`].
    polled: IndexMap<&'a Value, Vec<(usize, Entry<'a>)>, FxBuildHasher>,
    polls: usize,
    has_blank_poll: bool,
    /// The logs that were rebalanced, if the operation records rebalances.
    rebalanced: Option<FxHashSet<Value>>,
}

impl<'a> Steps<'a> {
    fn read(value: &'a Value) -> Option<Self> {
        let mut steps = Steps::default();
        for step in value.as_list()? {
            let (name, arguments) = step.as_list()?.split_first()?;
            match (name.as_text()?, arguments) {
                ("send", [key, sent]) => {
                    let entry = Entry::read(sent).unwrap_or(Entry::without_offset(sent));
                    steps.sends.push((key, entry));
                }
                ("poll", [] | [Value::Nil]) => {
                    steps.polls += 1;
                    steps.has_blank_poll |= arguments.is_empty();
                }
                ("poll", [logs]) => steps.add_poll(map(logs)?)?,
                (REBALANCE_LOG, [events]) => {
                    let events = events.as_list().unwrap_or_default().iter();
                    let keys = events.filter_map(|event| event.get("keys")?.as_list());
                    let keys = keys.flatten().map(|key| Form::Jepsen.identity(key));
                    steps.rebalanced = Some(keys.collect());
                }
                _ => return None,
            }
        }
        Some(steps)
    }

    fn add_poll(&mut self, logs: &'a [(Value, Value)]) -> Option<()> {
        self.polls += 1;
        for (key, pairs) in logs {
            let entries = self.polled.entry(key).or_default();
            for pair in list(pairs)? {
                entries.push((self.polls, Entry::read(pair)?));
            }
        }
        Some(())
    }
}

/// Clojure writes an empty sequence as nil.
fn list(value: &Value) -> Option<&[Value]> {
    value.as_list().or(value.is_nil().then_some(&[]))
}

/// The producer and the consumer of one process.
#[derive(Default)]
struct Client<'a> {
    assignment: Option<Assignment<'a>>,
    positions: FxHashMap<Value, Position<'a>>,
    /// The last acknowledged send to each log.
    sends: FxHashMap<Value, usize>,
    failed_poll: Option<&'a Op>,
}

impl<'a> Client<'a> {
    /// Adds a list of steps, and returns whether it was understood.
    fn transact(&mut self, op: &'a Op, record: &mut Record<'a>, tally: &mut Tally) -> bool {
        let completed = Steps::read(&op.output);
        let is_understood = completed.is_some() || !op.is_ok();
        let Some(steps) = completed.or_else(|| Steps::read(&op.input)) else {
            return false;
        };
        tally.add("sends", steps.sends.len());
        self.send(op, &steps.sends, record);
        if op.is_ok() {
            tally.add("acknowledged", steps.sends.len());
            tally.add("polls", steps.polls);
            tally.add("polled", steps.polled.values().map(Vec::len).sum());
        }
        record.consumers.have_rebalances |= steps.rebalanced.is_some();
        if steps.polls > 0 {
            self.poll(op, steps, record);
        }
        is_understood
    }

    fn send(&mut self, op: &'a Op, sent: &[(&'a Value, Entry<'a>)], record: &mut Record<'a>) {
        for &(key, entry) in sent {
            let (identity, sends) = (record.form.identity(key), &mut record.log(key).sends);
            let previous = match sends.last() {
                Some(last) if std::ptr::eq(last.op, op) => Some(sends.len() - 1),
                _ if op.may_have_happened() => self.sends.get(&identity).copied(),
                _ => None,
            };
            if op.is_ok() {
                self.sends.insert(identity, sends.len());
            }
            sends.push(Send {
                op,
                message: entry.message,
                entry,
                previous,
            });
        }
    }

    fn poll(&mut self, op: &'a Op, steps: Steps<'a>, record: &mut Record<'a>) {
        let consumers = &mut record.consumers;
        match op.outcome {
            Outcome::Ok if steps.has_blank_poll => {
                consumers.blank_polls.push(op);
                self.positions = FxHashMap::default();
            }
            Outcome::Ok => consumers.polls.push((op, self.assignment)),
            Outcome::Info => consumers.have_unknown_polls = true,
            Outcome::Fail => {}
        }
        let rebalanced = steps.rebalanced.unwrap_or_default();
        for (key, entries) in steps.polled {
            let identity = record.form.identity(key);
            let is_rebalanced = rebalanced.contains(&identity);
            let start = self.positions.get(&identity).map(|position| Position {
                failure: self.failed_poll.filter(|it| position.op.precedes(it)),
                ..*position
            });
            // An operation that did not succeed must leave the position as it was.
            if op.is_ok() && !steps.has_blank_poll {
                self.advance(identity, op, entries.last().map(|it| it.1));
            }
            record.log(key).polls.push(Poll {
                op,
                start: start.map_or(Origin::Anywhere, Origin::After),
                entries,
                is_subscribed: self.assignment.is_some_and(|it| it.op.is("subscribe")),
                is_rebalanced,
            });
        }
        if op.outcome == Outcome::Fail {
            self.failed_poll = Some(op);
        }
    }

    fn advance(&mut self, log: Value, op: &'a Op, last: Option<Entry<'a>>) {
        if let Some(entry) = last {
            let position = Position {
                op,
                entry,
                has_polled_nothing: false,
                has_assigned: false,
                failure: None,
            };
            self.positions.insert(log, position);
        } else if let Some(position) = self.positions.get_mut(&log) {
            position.has_polled_nothing = true;
        }
    }

    /// Forgets the logs that are not assigned again. Returns whether the operation was understood.
    fn assign(&mut self, op: &'a Op, record: &mut Record<'a>) -> bool {
        let is_seek = |it: &Value| {
            let name = it.as_list().and_then(|pair| pair.first()?.as_text());
            name == Some(SEEK_TO_BEGINNING)
        };
        let Some(all) = list(&op.input) else {
            *self = Client::default();
            return false;
        };
        let (keys, seeks) = match all.split_last() {
            Some((last, keys)) if is_seek(last) => (keys, true),
            _ => (all, false),
        };
        let consumers = &mut record.consumers;
        consumers.have_assignments = true;
        consumers.have_subscriptions |= op.is("subscribe");
        consumers.have_seeks |= seeks;
        if !op.may_have_happened() {
            return true;
        }
        let mut before = std::mem::take(self);
        self.assignment = Some(Assignment { op, keys });
        self.failed_poll = before.failed_poll;
        for log in keys.iter().map(|key| record.form.identity(key)) {
            self.sends.extend(before.sends.remove_entry(&log));
            if let Some(mut position) = before.positions.remove(&log).filter(|_| !seeks) {
                position.has_assigned = true;
                self.positions.insert(log, position);
            }
        }
        true
    }
}
