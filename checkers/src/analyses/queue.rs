//! Checks that a queue delivers every enqueued value once and in order.
//!
//! - A value is *unexpected* if it was delivered before any enqueue of it began. Failed enqueues do
//!   not count.
//! - It is *duplicated* if it was delivered more often than it may have been enqueued.
//! - It is *lost* if it was acknowledged but never delivered, and a later dequeue found the queue
//!   empty. Each dequeue with an unknown outcome may have taken one value, so it excuses one loss.
//! - Two values are *out of order* if the first was acknowledged before the second's enqueue began,
//!   but the first's dequeue began after the second's had completed.
//! - A queue is *wrongly empty* if a dequeue found nothing while a value was certainly queued: the
//!   value was acknowledged before that dequeue and taken by one that began after it.

use histories::Value;
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::descriptor::{Descriptor, Patterns, Start};
use super::op::{Highest, Op, by_key, doubt_refusals, judge_origin, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};
use crate::words::amount;

pub(super) static QUEUE: Descriptor = Descriptor {
    name: "queue",
    check: |operations, _| check(&mut ops(operations), true),
    object: Object::Queue,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &[],
    patterns: PATTERNS,
};

pub(super) static UNORDERED_QUEUE: Descriptor = Descriptor {
    name: "unordered-queue",
    check: |operations, _| check(&mut ops(operations), false),
    object: Object::Queue,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &[],
    patterns: PATTERNS,
};

const PATTERNS: Patterns = &[
    ("lost", Pattern::LostWrite),
    ("wrongly empty", Pattern::StaleRead),
    ("duplicated", Pattern::AppliedTwice),
    ("unexpected", Pattern::OutOfNowhere),
    ("out of order", Pattern::OrderReversed),
];

const COUNTS: [&str; 11] = [
    "attempts",
    "acknowledged",
    "delivered",
    "lost",
    "perhaps taken",
    "not looked for",
    "duplicated",
    "out of order",
    "wrongly empty",
    "unexpected",
    "strange",
];

/// The result that Jepsen's clients give a `drain` whose dequeues are all in the history.
pub(super) const EXHAUSTED: &str = "exhausted";

/// Checks `enqueue`, `dequeue` and `drain`. A dequeue returns nil if the queue is empty. A drain
/// returns a list of all remaining values, or `exhausted`.
fn check(ops: &mut [Op], in_order: bool) -> Check {
    let descriptor = if in_order { &QUEUE } else { &UNORDERED_QUEUE };
    let mut tally = Tally::of(descriptor, &COUNTS);
    tally.add("strange", doubt_refusals(ops, &["enqueue"]));
    for (key, ops) in by_key(ops) {
        let mut queue = Queue::default();
        for op in ops {
            queue.take(op, &mut tally);
        }
        queue.judge_values(key, &mut tally);
        queue.judge_loss(key, &mut tally);
        queue.judge_order(key, in_order, &mut tally);
    }
    tally.require("acknowledged", "no enqueue was acknowledged");
    if let unseen @ 1.. = tally.count("not looked for") {
        tally.unknown(format!(
            "not delivered: {}; and no dequeue that began later found the queue empty",
            amount(unseen, "acknowledged value")
        ));
    }
    tally.finish_about("queues")
}

#[derive(Default)]
struct Queue<'a> {
    items: IndexMap<&'a Value, Item<'a>, FxBuildHasher>,
    /// Dequeues that found nothing, and drains.
    empties: Vec<&'a Op>,
    /// Dequeues of unknown outcome.
    open: Vec<&'a Op>,
}

#[derive(Default)]
struct Item<'a> {
    /// The enqueues that did not fail.
    enqueues: Vec<&'a Op>,
    deliveries: Vec<&'a Op>,
}

impl<'a> Queue<'a> {
    fn take(&mut self, op: &'a Op, tally: &mut Tally) {
        match (&*op.f, &op.output) {
            ("enqueue", _) => {
                tally.add("attempts", 1);
                let item = self.items.entry(&op.input).or_default();
                item.enqueues.extend(op.may_have_happened().then_some(op));
            }
            ("dequeue" | "drain", _) if !op.may_have_happened() => {}
            ("dequeue" | "drain", _) if op.done().is_none() => self.open.push(op),
            ("dequeue" | "drain", Value::Nil) => self.empties.push(op),
            ("dequeue", value) => self.items.entry(value).or_default().deliveries.push(op),
            ("drain", Value::List(values)) => {
                for value in values {
                    self.items.entry(value).or_default().deliveries.push(op);
                }
                self.empties.push(op);
            }
            // Earlier dequeues delivered its values.
            ("drain", Value::Text(text)) if **text == *EXHAUSTED => self.empties.push(op),
            _ => tally.add("strange", 1),
        }
    }

    fn judge_values(&self, key: &Value, tally: &mut Tally) {
        for (value, item) in &self.items {
            let (times, most) = (item.deliveries.len(), item.enqueues.len());
            tally.add("delivered", times);
            let Some(&first) = item.deliveries.iter().min_by_key(|one| one.done()) else {
                continue;
            };
            let seen = (first, format_args!("got {value}"));
            let enqueue = (item.enqueues.first().copied(), "enqueued");
            if judge_origin(key, seen, enqueue, tally) && times > most {
                let text =
                    || format!("{value} was delivered {times} times, and enqueued at most {most}");
                tally.violation("duplicated", key, text, &item.deliveries);
            }
        }
    }

    /// Reports undelivered values that were acknowledged before the queue was last found empty.
    fn judge_loss(&self, key: &Value, tally: &mut Tally) {
        let last = self.empties.last().copied();
        let mut gone: Vec<&Op> = Vec::new();
        for item in self.items.values() {
            let acknowledged = item.enqueues.iter().filter(|one| one.done().is_some());
            let before =
                (acknowledged.clone()).filter(|one| last.is_some_and(|last| one.precedes(last)));
            // A delivery may belong to any enqueue of the same value.
            let (count, delivered) = (acknowledged.count(), item.deliveries.len());
            let certain = before.clone().count().saturating_sub(delivered);
            gone.extend(before.take(certain));
            tally.add("acknowledged", count);
            tally.add("not looked for", count.saturating_sub(delivered) - certain);
        }
        let Some(last) = last else { return };
        let takers = self.open.iter().filter(|one| !last.precedes(one));
        let takers = match takers.clone().any(|one| one.is("drain")) {
            true => usize::MAX,
            false => takers.count(),
        };
        let lost = gone.len().saturating_sub(takers);
        tally.add("perhaps taken", gone.len() - lost);
        for &enqueue in &gone[..lost] {
            let value = &enqueue.input;
            let text = || match takers {
                0 => format!(
                    "{value}, acknowledged by {enqueue}, was never delivered, and {last} found the \
                     queue empty"
                ),
                _ => format!(
                    "{value}, acknowledged by {enqueue}, or another value was never delivered: the \
                     queue was empty for {last}, and only {takers} dequeues have an unknown outcome"
                ),
            };
            tally.violation("lost", key, text, &[enqueue, last]);
        }
    }

    fn judge_order(&self, key: &Value, in_order: bool, tally: &mut Tally) {
        // The enqueue and the dequeue of each value that has one of each, both acknowledged.
        let mut passages: Vec<(&Op, &Op)> = Vec::new();
        for item in self.items.values() {
            if let ([enqueue], [dequeue]) = (&item.enqueues[..], &item.deliveries[..]) {
                passages.extend(enqueue.done().map(|_| (*enqueue, *dequeue)));
            }
        }
        passages.sort_by_key(|(enqueue, _)| enqueue.done());
        let latest = Highest::of(&passages, Op::began);
        // Finds a value that was in the queue from before `from` until after `until`.
        let kept = |from, until: &Op| latest.before(from).filter(|(_, out)| until.precedes(out));
        for &(second, early) in &passages {
            if let Some((first, late)) = kept(second, early) {
                let text = || {
                    format!(
                        "{} was enqueued before {} and taken after it, by {late}, which began \
                         after {early} had ended",
                        first.input, second.input
                    )
                };
                let shown_by = [first, second, early, late];
                tally.anomaly("out of order", in_order, key, text, &shown_by);
            }
        }
        for &empty in self.empties.iter().filter(|one| one.is("dequeue")) {
            if let Some((enqueue, dequeue)) = kept(empty, empty) {
                let text = || {
                    format!(
                        "{empty} found nothing, though {} was in the queue: acknowledged by \
                         {enqueue}, taken by {dequeue}",
                        enqueue.input
                    )
                };
                let shown_by = [enqueue, empty, dequeue];
                tally.anomaly("wrongly empty", in_order, key, text, &shown_by);
            }
        }
    }
}
