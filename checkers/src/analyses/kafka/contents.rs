//! Finds the message at each offset, and checks that each was sent, and is there once.

use std::collections::BTreeMap;

use histories::{Outcome, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::record::{Entry, Form, Log, Record, Send};
use crate::analyses::op::{Op, judge_origin};
use crate::analyses::tally::Tally;

/// What is known to be in one log. Offsets may have gaps.
pub(super) struct Contents<'a> {
    pub record: &'a Log<'a>,
    pub at: BTreeMap<i64, Slot<'a>>,
    /// The sends that were acknowledged, or whose transaction is known to have committed.
    pub committed: Vec<&'a Send<'a>>,
    messages: FxHashMap<&'a Value, Message<'a>>,
}

/// The first message that was observed at an offset.
#[derive(Clone, Copy)]
pub(super) struct Slot<'a> {
    pub message: &'a Value,
    pub by: &'a Op,
    /// The first successful poll of the offset.
    pub reader: Option<&'a Op>,
}

#[derive(Default)]
struct Message<'a> {
    /// The sends that did not fail.
    sends: Vec<&'a Op>,
    failed: Option<&'a Op>,
    /// Each offset, with the first operation that observed the message there.
    places: BTreeMap<i64, &'a Op>,
    is_polled: bool,
}

/// Returns the contents of all logs, and reports where the observations contradict each other.
pub(super) fn of<'a>(record: &'a Record<'a>, tally: &mut Tally) -> Vec<Contents<'a>> {
    let mut logs: Vec<_> = record.logs.values().map(Contents::new).collect();
    // A transaction with an unknown outcome committed if one of its messages was polled.
    let messages = logs.iter().flat_map(|log| log.messages.values());
    let proofs = messages.filter(|it| it.is_polled && it.sends.len() == 1);
    let unknown = proofs.map(|it| it.sends[0]).filter(|op| !op.is_ok());
    let proved: FxHashSet<u64> = unknown.map(Op::began).collect();
    let has_committed = |op: &Op| op.is_ok() || proved.contains(&op.began());
    for log in &mut logs {
        let sends = log.record.sends.iter();
        for send in sends.filter(|send| has_committed(send.op)) {
            log.committed.push(send);
            if send.entry.message != send.message {
                log.judge_origin(send.op, send.entry.message, record.form, tally);
            }
            log.place(send.op, send.entry, record.form, tally);
        }
        // Polls must return only committed messages, whatever becomes of their own transaction.
        for poll in &log.record.polls {
            for &(_, entry) in &poll.entries {
                log.judge_origin(poll.op, entry.message, record.form, tally);
                log.place(poll.op, entry, record.form, tally);
                let offset = log.offset_of(entry).filter(|_| poll.op.is_ok());
                if let Some(slot) = offset.and_then(|offset| log.at.get_mut(&offset)) {
                    slot.reader.get_or_insert(poll.op);
                }
            }
        }
    }
    logs
}

impl<'a> Contents<'a> {
    fn new(record: &'a Log<'a>) -> Self {
        let mut messages: FxHashMap<_, Message<'_>> = FxHashMap::default();
        for send in &record.sends {
            let message = messages.entry(send.message).or_default();
            match send.op.outcome {
                Outcome::Fail => message.failed = Some(send.op),
                Outcome::Ok | Outcome::Info => message.sends.push(send.op),
            }
        }
        let polls = record.polls.iter().filter(|poll| poll.op.is_ok());
        for (_, entry) in polls.flat_map(|poll| &poll.entries) {
            messages.entry(entry.message).or_default().is_polled = true;
        }
        Contents {
            record,
            at: BTreeMap::new(),
            committed: Vec::new(),
            messages,
        }
    }

    /// Returns the sends of a message that did not fail.
    pub(crate) fn sends(&self, message: &Value) -> &[&'a Op] {
        self.messages.get(message).map_or(&[], |it| &it.sends)
    }

    /// Returns the only operation that a message can have come from.
    pub(crate) fn writer(&self, message: &Value) -> Option<&'a Op> {
        let message = self.messages.get(message)?;
        match message.sends[..] {
            [] => message.failed,
            [send] => Some(send),
            _ => None,
        }
    }

    /// Returns the offset of an entry, which other operations may tell if it does not.
    pub(crate) fn offset_of(&self, entry: Entry<'_>) -> Option<i64> {
        entry.offset.or_else(|| {
            let message = self.messages.get(entry.message)?;
            let first = message.places.keys().next().copied();
            first.filter(|_| message.sends.len() <= 1)
        })
    }

    /// Returns the offset of a send. That of a transaction that may have aborted means nothing.
    pub(crate) fn offset_of_send(&self, send: &Send<'_>) -> Option<i64> {
        match send.op.outcome {
            Outcome::Ok => self.offset_of(send.entry),
            Outcome::Fail if !self.sends(send.message).is_empty() => None,
            _ => self.offset_of(Entry::without_offset(send.message)),
        }
    }

    /// Returns whether a successful poll returned what was sent.
    pub(crate) fn is_polled(&self, sent: Entry<'_>) -> bool {
        let Some(message) = self.messages.get(sent.message) else {
            return false;
        };
        match sent.offset.and_then(|offset| self.at.get(&offset)) {
            Some(slot) if message.sends.len() > 1 => slot.reader.is_some(),
            _ => message.is_polled,
        }
    }

    /// Checks that a message that `reader` found can have been committed by then.
    fn judge_origin(&self, reader: &Op, message: &Value, form: Form, tally: &mut Tally) {
        let key = self.record.key;
        match self.writer(message) {
            Some(writer) if form == Form::Jepsen && std::ptr::eq(writer, reader) => {
                let text = || format!("{reader} polled its own {message} before it had committed");
                tally.violation("precommitted-read", key, text, &[reader]);
            }
            // Jepsen does not hold an aborted message against a poll that did not succeed.
            Some(writer) if !writer.may_have_happened() && !reader.is_ok() => {}
            Some(writer) if !writer.may_have_happened() => {
                let text =
                    || format!("{reader} found {message}, although its send, {writer}, failed");
                tally.violation(form.name("unexpected", "G1a"), key, text, &[writer, reader]);
            }
            _ => {
                let first = self.sends(message).first().copied();
                let seen = (reader, format_args!("found {message}"));
                judge_origin(key, seen, (first, "sent"), tally);
            }
        }
    }

    /// Records that `by` observed an entry. Checks that its offset has no other message, and that
    /// the message has no more offsets than sends.
    fn place(&mut self, by: &'a Op, entry: Entry<'a>, form: Form, tally: &mut Tally) {
        let (key, message, reader) = (self.record.key, entry.message, None);
        let Some(offset) = entry.offset else { return };
        let Message { sends, places, .. } = self.messages.entry(message).or_default();
        if places.contains_key(&offset) {
            return;
        }
        let is_full = places.len() >= sends.len();
        if let Some((place, &first)) = places.first_key_value().filter(|_| is_full) {
            let text = || {
                format!("{first} has {message} at offset {place}, and {by} has it at {offset} too")
            };
            tally.violation(
                form.name("duplicated", "duplicate"),
                key,
                text,
                &[first, by],
            );
        }
        places.insert(offset, by);
        let slot = Slot {
            message,
            by,
            reader,
        };
        let slot = *self.at.entry(offset).or_insert(slot);
        if slot.message != message {
            let (known, first) = (slot.message, slot.by);
            let text = || format!("at offset {offset} {first} has {known} and {by} has {message}");
            let kind = form.name("inconsistent offsets", "inconsistent-offsets");
            tally.violation(kind, key, text, &[first, by]);
        }
    }
}
