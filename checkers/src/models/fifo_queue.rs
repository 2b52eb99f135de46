//! A queue, first in, first out.

use std::collections::VecDeque;
use std::slice;
use std::sync::Arc;

use histories::{Operation, Value};

use super::container;
use super::{Descriptor, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{Interval, Model, ModelError, Monitored, Moves, Recorded, key_of, show};
use crate::models::monitors::fifo_queue;
use crate::models::monitors::pairing::{self, Discipline};

pub(super) static FIFO_QUEUE: Descriptor = Descriptor {
    name: "fifo-queue",
    build: |initial, _| Ok(Erased::new(FifoQueue::new(initial)?)),
    object: Object::Queue,
    is_by_key: true,
    are_parts_keys: true,
    reads: &[],
    easier: "values that are enqueued only once",
};

/// The model `fifo-queue`: each key is a queue.
#[derive(Debug, Clone)]
pub struct FifoQueue {
    initial: Arc<Vec<Value>>,
}

/// An operation on a queue.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum FifoQueueOp {
    /// Put this value at the end.
    Enqueue(Value),
    /// Found this value at the front and took it.
    Dequeue(Value),
    /// Found nothing to take.
    DequeueEmpty,
    /// A dequeue with an unknown outcome. Removes the front value, if any.
    DequeueUnknown,
}

impl FifoQueue {
    /// Creates the model. Queues start as the list `initial`, front first, or empty by default.
    ///
    /// # Errors
    ///
    /// Fails if `initial` is not a list or contains nil.
    pub fn new(initial: Option<&Value>) -> Result<Self, InitialError> {
        let expected = "a list of values, the front first, as [1 2]";
        let initial = parse_initial("fifo-queue", initial, expected, container::elements)?.into();
        Ok(FifoQueue { initial })
    }
}

impl Model for FifoQueue {
    /// The values, front first.
    type State = Arc<Vec<Value>>;
    type Op = FifoQueueOp;

    fn name(&self) -> &'static str {
        FIFO_QUEUE.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<FifoQueueOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        match (&*operation.f, &operation.input) {
            ("enqueue", Value::Nil) => {
                let expected = "a value (nil stands for an empty queue)";
                Err(operation.error("an enqueue of nil", expected))
            }
            ("enqueue", _) => Ok(Some(FifoQueueOp::Enqueue(operation.update()?.clone()))),
            ("dequeue", input) if input.is_nil() || *input == operation.output => {
                Ok(Some(match operation.result() {
                    None => FifoQueueOp::DequeueUnknown,
                    Some(Value::Nil) => FifoQueueOp::DequeueEmpty,
                    Some(front) => FifoQueueOp::Dequeue(front.clone()),
                }))
            }
            ("dequeue", _) => Err(operation.bad_call(
                "no argument; the result is the value taken, or nil when the queue was empty",
            )),
            ("drain", _) => Err(operation.unknown(
                "enqueue or dequeue (hint: a drain is many dequeues: record them one by one, or \
                 use the queue check)",
            )),
            _ => Err(operation.unknown("enqueue or dequeue")),
        }
    }

    fn part(&self, operation: &Operation, _op: &FifoQueueOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Self::State {
        Arc::clone(&self.initial)
    }

    fn step(&self, state: &Self::State, op: &FifoQueueOp) -> Option<Self::State> {
        match op {
            FifoQueueOp::Enqueue(value) => Some(Arc::new([state, slice::from_ref(value)].concat())),
            FifoQueueOp::Dequeue(value) => {
                (state.first() == Some(value)).then(|| without_front(state))
            }
            FifoQueueOp::DequeueEmpty => state.is_empty().then(|| Arc::clone(state)),
            FifoQueueOp::DequeueUnknown => Some(without_front(state)),
        }
    }

    fn allows(&self, start: &Self::State, ops: &[&FifoQueueOp]) -> Option<bool> {
        let mut queue: VecDeque<&Value> = start.iter().collect();
        Some(ops.iter().all(|op| {
            match op {
                FifoQueueOp::Enqueue(value) => queue.push_back(value),
                FifoQueueOp::Dequeue(value) => return queue.pop_front() == Some(value),
                FifoQueueOp::DequeueEmpty => return queue.is_empty(),
                FifoQueueOp::DequeueUnknown => _ = queue.pop_front(),
            }
            true
        }))
    }

    fn is_observer(&self, op: &FifoQueueOp) -> bool {
        matches!(op, FifoQueueOp::DequeueEmpty)
    }

    fn unobserved(
        &self,
        starts: &[Self::State],
        completed: &[&FifoQueueOp],
        open: &[&FifoQueueOp],
    ) -> Vec<bool> {
        container::unobserved(self, starts, completed, open)
    }

    fn moves(&self, op: &FifoQueueOp) -> Option<Moves> {
        match op {
            FifoQueueOp::Enqueue(value) => Some(Moves::Puts(value.clone())),
            FifoQueueOp::Dequeue(value) => Some(Moves::Takes(value.clone())),
            FifoQueueOp::DequeueEmpty => None,
            FifoQueueOp::DequeueUnknown => Some(Moves::TakesAny),
        }
    }

    fn contents(&self, state: &Self::State) -> Option<Vec<Value>> {
        Some(state.to_vec())
    }

    fn monitor(
        &self,
        initial: &Self::State,
        history: &[Interval<FifoQueueOp>],
        is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        let moves = |op: &Self::Op| self.moves(op);
        fifo_queue::decide(initial, history, moves)
            .or_else(|| pairing::decide(Discipline::Fifo, initial, history, moves, is_late))
    }

    fn state_bytes(&self, state: &Self::State) -> usize {
        size_of::<Self::State>() + size_of::<Vec<Value>>() + state.len() * size_of::<Value>()
    }

    fn describe(&self, op: &FifoQueueOp) -> String {
        match op {
            FifoQueueOp::Enqueue(value) => format!("enqueue of {}", show(value)),
            FifoQueueOp::Dequeue(value) => format!("dequeue of {}", show(value)),
            FifoQueueOp::DequeueEmpty => "dequeue that found the queue empty".to_owned(),
            FifoQueueOp::DequeueUnknown => "dequeue of whatever was in front".to_owned(),
        }
    }

    fn describe_state(&self, state: &Self::State) -> String {
        match &state[..] {
            [] => "the queue is empty".to_owned(),
            [value] => format!("the queue holds {}", show(value)),
            [front, more @ ..] => format!(
                "the queue holds {} in front and {} more",
                show(front),
                more.len()
            ),
        }
    }
}

/// The queue without its front.
fn without_front(state: &Arc<Vec<Value>>) -> Arc<Vec<Value>> {
    match &state[..] {
        [] => Arc::clone(state),
        [_, rest @ ..] => Arc::new(rest.to_vec()),
    }
}

#[cfg(test)]
mod tests {
    //! Tests of the queue model.

    use histories::{History, Operation, Outcome, Point, Value};

    use super::{FifoQueue, FifoQueueOp};
    use crate::judge::linearizability;
    use crate::limits::{Cancel, Limits};
    use crate::model::Model;
    use crate::models::{ModelKind, ModelOptions};
    use crate::results::Verdict;
    use crate::testing::compare::{every, in_order, without_unobserved};

    fn operation(f: &str, input: Value, output: Value, outcome: Outcome) -> Operation {
        let point = |index| Point {
            index,
            time_ns: index,
        };
        Operation {
            process: 0,
            f: f.into(),
            key: None,
            input,
            output,
            outcome,
            invoked: point(0),
            ended: (outcome == Outcome::Ok).then(|| point(1)),
            node: None,
            error: None,
            path: Vec::new(),
            line: None,
        }
    }

    #[test]
    fn operations_are_parsed() {
        let queue = FifoQueue::new(None).unwrap();
        let (one, nil) = (Value::Int(1), Value::Nil);
        let rows = [
            (
                "enqueue",
                &one,
                &nil,
                Outcome::Ok,
                FifoQueueOp::Enqueue(one.clone()),
            ),
            (
                "enqueue",
                &one,
                &one,
                Outcome::Ok,
                FifoQueueOp::Enqueue(one.clone()),
            ),
            (
                "enqueue",
                &one,
                &nil,
                Outcome::Info,
                FifoQueueOp::Enqueue(one.clone()),
            ),
            (
                "dequeue",
                &nil,
                &one,
                Outcome::Ok,
                FifoQueueOp::Dequeue(one.clone()),
            ),
            (
                "dequeue",
                &nil,
                &nil,
                Outcome::Ok,
                FifoQueueOp::DequeueEmpty,
            ),
            (
                "dequeue",
                &nil,
                &nil,
                Outcome::Info,
                FifoQueueOp::DequeueUnknown,
            ),
        ];
        for (f, input, output, outcome, expected) in rows {
            let operation = operation(f, input.clone(), output.clone(), outcome);
            assert_eq!(queue.parse(&operation), Ok(Some(expected)), "{operation:?}");
        }
    }

    #[test]
    fn malformed_input_is_refused() {
        let queue = FifoQueue::new(None).unwrap();
        let rows = [
            ("enqueue", Value::Nil, Value::Nil, "an enqueue of nil"),
            ("enqueue", Value::Int(1), Value::Int(2), "and the result 2"),
            (
                "dequeue",
                Value::Int(1),
                Value::Int(2),
                "the argument 1 and the result 2",
            ),
            (
                "drain",
                Value::Nil,
                Value::List(vec![]),
                "record them one by one",
            ),
            (
                "read",
                Value::Nil,
                Value::Int(2),
                "expects enqueue or dequeue",
            ),
        ];
        for (f, input, output, expected) in rows {
            let error = queue.parse(&operation(f, input, output, Outcome::Ok));
            let message = error.unwrap_err().to_string();
            assert!(message.contains(expected), "{message}");
        }
        let error = FifoQueue::new(Some(&Value::Int(3))).unwrap_err();
        assert!(error.to_string().contains("a list of values"), "{error}");
    }

    /// Goal: the model can be selected by name and uses its initial values.
    #[test]
    fn a_queue_starts_with_its_initial_values() {
        let took = operation("dequeue", Value::Nil, Value::Int(7), Outcome::Ok);
        let verdict = |initial| {
            let options = ModelOptions {
                initial,
                ..ModelOptions::new("fifo-queue".parse::<ModelKind>().unwrap())
            };
            let history = History::from_operations(std::slice::from_ref(&took));
            let limits = Limits::default();
            let judged = linearizability(&history.operations(), &options, &limits, &Cancel::new());
            judged.unwrap().check.verdict
        };
        assert_eq!(verdict(None), Verdict::Invalid);
        assert_eq!(
            verdict(Some(Value::List(vec![Value::Int(7)]))),
            Verdict::Valid
        );
        assert_eq!(
            verdict(Some(Value::List(vec![Value::Int(8)]))),
            Verdict::Invalid
        );
    }

    /// Goal: dropping unobserved operations keeps the verdict. Method: every small history.
    #[test]
    #[ignore = "slow"]
    fn dropping_unobserved_operations_keeps_the_verdict() {
        let queue = FifoQueue::new(None).unwrap();
        let mut ops = vec![FifoQueueOp::DequeueEmpty, FifoQueueOp::DequeueUnknown];
        for value in [1, 2].map(Value::Int) {
            ops.push(FifoQueueOp::Enqueue(value.clone()));
            ops.push(FifoQueueOp::Dequeue(value));
        }
        let chosen = |ops: &[FifoQueueOp]| {
            in_order(ops.iter().filter_map(|op| match op {
                FifoQueueOp::Enqueue(value) | FifoQueueOp::Dequeue(value) => value.as_int(),
                FifoQueueOp::DequeueEmpty | FifoQueueOp::DequeueUnknown => None,
            }))
        };
        let tally = every(4, &ops, chosen, |history| {
            without_unobserved(&queue, history)
        });
        tally.assert_right();
    }
}
