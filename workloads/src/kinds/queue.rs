//! The workload `queue`: values must be delivered once, in FIFO order.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `enqueue` | a unique value | nil |
//! | `dequeue` | nil | the value taken; nil when the queue was empty |
//!
//! At the end every queue is emptied.

use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{Plan, Step, append_word, element};
use crate::data::Data;

/// Enqueues and dequeues.
pub(crate) static QUEUE: WorkloadKind = WorkloadKind {
    name: "queue",
    draws: Draws::ByWeight {
        weights: &[("enqueue", 52), ("dequeue", 48)],
        argument: |f, draw| match f {
            "enqueue" => draw.unique().into(),
            _ => Value::Nil,
        },
        has_keys: true,
    },
    optional: &[],
    reads: Reads::Draining("dequeue"),
    model: Some(ModelKind::FifoQueue),
    checks: &[Analysis::Queue],
    initial: || None,
    data: Some(Data::Queue),
    over_kv: Some(|f, value, _| match f {
        "enqueue" => append_word(value),
        "dequeue" => Some(Plan::change(dequeue)),
        _ => None,
    }),
    keys: 3,
    ops_per_key: 100,
};

fn dequeue(text: Option<&str>) -> Option<Step> {
    let text = text.unwrap_or_default();
    Some(match text.split_once(' ') {
        None if text.is_empty() => Step::Nothing(Value::Nil),
        None => return None,
        Some((first, rest)) => Step::Swap {
            new: rest.to_owned(),
            result: element(first),
        },
    })
}
