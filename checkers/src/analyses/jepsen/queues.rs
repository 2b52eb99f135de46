//! Jepsen's checkers of queues. Neither judges the order, and both take an enqueue that failed for
//! a possible origin of a value.
//!
//! `total-queue` assumes that the test empties the queue, and allows redelivery. `queue`, here
//! `at-most-once`, forbids redelivery and allows loss.

use histories::Value;
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use crate::analyses::descriptor::Descriptor;
use crate::analyses::op::{Op, by_key, doubt_refusals, judge_origin, ops};
use crate::analyses::queue::{EXHAUSTED, QUEUE};
use crate::analyses::tally::Tally;
use crate::results::Check;
use crate::words::amount;

pub(in crate::analyses) static TOTAL_QUEUE: Descriptor = Descriptor {
    name: "total-queue",
    check: |operations, _| check_total(&mut ops(operations)),
    ..QUEUE
};

pub(in crate::analyses) static AT_MOST_ONCE: Descriptor = Descriptor {
    name: "at-most-once",
    check: |operations, _| check_at_most_once(&ops(operations)),
    ..QUEUE
};

const COUNTS: [&str; 7] = [
    "attempts",
    "acknowledged",
    "delivered",
    "duplicated",
    "unexpected",
    "not judged",
    "strange",
];

fn check_total(ops: &mut [Op]) -> Check {
    let own = ["lost", "perhaps drained", "failed but delivered"];
    let mut tally = Tally::of(&TOTAL_QUEUE, &[&COUNTS[..], &own].concat());
    tally.add("strange", doubt_refusals(ops, &["enqueue"]));
    for (key, ops) in by_key(ops) {
        let queue = Queue::of(&ops, &mut tally);
        for (value, item) in &queue.items {
            item.judge_deliveries(key, value, &mut tally);
            let acknowledged = item.enqueues.iter().filter(|one| one.is_ok());
            for &enqueue in acknowledged.skip(item.deliveries.len()) {
                queue.judge_loss(key, enqueue, &mut tally);
            }
        }
    }
    if let count @ 1.. = tally.count("perhaps drained") {
        tally.unknown(format!(
            "not delivered: {}; but a drain did not say what it took",
            amount(count, "acknowledged value")
        ));
    }
    tally.require("acknowledged", "no enqueue was acknowledged");
    tally.finish_about("queues")
}

/// Checks that the nth delivery of a value does not precede its nth enqueue.
fn check_at_most_once(ops: &[Op]) -> Check {
    let mut tally = Tally::of(&AT_MOST_ONCE, &COUNTS);
    for (key, ops) in by_key(ops) {
        for (value, mut item) in Queue::of(&ops, &mut tally).items {
            item.deliveries.sort_by_key(|one| one.done());
            for (at, &delivery) in item.deliveries.iter().enumerate() {
                let enqueue = item.enqueues.get(at).copied();
                if at == 0 {
                    let seen = (delivery, format_args!("got {value}"));
                    judge_origin(key, seen, (enqueue, "enqueued"), &mut tally);
                } else if enqueue.is_none_or(|enqueue| delivery.precedes(enqueue)) {
                    let text = || format!("{delivery} got {value} more often than it was enqueued");
                    tally.violation("duplicated", key, text, &item.deliveries[at - 1..=at]);
                }
            }
        }
    }
    tally.require("delivered", "no value was delivered");
    tally.finish_about("queues")
}

#[derive(Default)]
struct Queue<'a> {
    items: IndexMap<&'a Value, Item<'a>, FxBuildHasher>,
    /// Whether a drain may have taken values that it did not return.
    has_silent_drain: bool,
    /// The number of dequeues with an unknown outcome.
    open: u64,
}

#[derive(Default)]
struct Item<'a> {
    enqueues: Vec<&'a Op>,
    deliveries: Vec<&'a Op>,
}

impl<'a> Queue<'a> {
    fn of(ops: &[&'a Op], tally: &mut Tally) -> Self {
        let mut queue = Queue::default();
        for &op in ops {
            let mut delivered: &[Value] = &[];
            match (&*op.f, &op.output) {
                ("enqueue", _) => {
                    tally.add("attempts", 1);
                    tally.add("acknowledged", usize::from(op.is_ok()));
                    queue.items.entry(&op.input).or_default().enqueues.push(op);
                }
                ("dequeue" | "drain", _) if !op.may_have_happened() => {}
                ("dequeue", _) if !op.is_ok() => queue.open += 1,
                ("drain", _) if !op.is_ok() => queue.has_silent_drain = true,
                ("dequeue" | "drain", Value::Nil) => {}
                ("dequeue", value) => delivered = std::slice::from_ref(value),
                ("drain", Value::List(values)) => delivered = values,
                ("drain", Value::Text(text)) if **text == *EXHAUSTED => {}
                ("drain", _) => {
                    queue.has_silent_drain = true;
                    tally.add("strange", 1);
                }
                _ => tally.add("not judged", 1),
            }
            tally.add("delivered", delivered.len());
            for value in delivered {
                queue.items.entry(value).or_default().deliveries.push(op);
            }
        }
        queue
    }

    /// Reports an acknowledged enqueue that no delivery accounts for.
    fn judge_loss(&self, key: &Value, enqueue: &Op, tally: &mut Tally) {
        if self.has_silent_drain {
            return tally.add("perhaps drained", 1);
        }
        let text = || {
            let lost = format!(
                "{}, acknowledged by {enqueue}, was never delivered",
                enqueue.input
            );
            match self.open {
                0 => lost,
                open => format!(
                    "{lost}; as in Jepsen, {} of unknown outcome cannot account for that",
                    amount(open, "dequeue")
                ),
            }
        };
        tally.violation("lost", key, text, &[enqueue]);
    }
}

impl Item<'_> {
    /// Checks that a client tried to enqueue a delivered value, and notes what Jepsen allows.
    fn judge_deliveries(&self, key: &Value, value: &Value, tally: &mut Tally) {
        let Some(&first) = self.deliveries.first() else {
            return;
        };
        let (times, most) = (self.deliveries.len(), self.enqueues.len());
        if most == 0 {
            let text = || format!("{first} got {value}, which no client enqueued");
            tally.violation("unexpected", key, text, &[first]);
        } else if !self.enqueues.iter().any(|one| one.may_have_happened()) {
            let text = || format!("{first} got {value}, but every enqueue of it failed");
            tally.harmless(
                "failed but delivered",
                key,
                text,
                &[first, self.enqueues[0]],
            );
        } else if times > most {
            let text =
                || format!("{value} was delivered {times} times, and enqueued at most {most}");
            tally.harmless("duplicated", key, text, &self.deliveries);
        }
    }
}
