//! A priority queue: a pop removes the smallest element.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use histories::{Operation, Value};

use super::container;
use super::{Descriptor, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{Interval, Model, ModelError, Monitored, Moves, NilReads, Recorded, key_of};
use crate::models::monitors::priority_queue;
use crate::sort::sort_few;

pub(super) static PRIORITY_QUEUE: Descriptor = Descriptor {
    name: "priority-queue",
    build: |initial, _| Ok(Erased::new(PriorityQueue::new(initial)?)),
    object: Object::Other,
    is_by_key: true,
    are_parts_keys: true,
    reads: &[],
    easier: "values that are pushed only once, and known outcomes",
};

/// The model `priority-queue`: each key holds a multiset of integers. A pop removes the smallest,
/// or returns nil if the queue is empty.
#[derive(Debug, Clone)]
pub struct PriorityQueue {
    initial: Arc<[i64]>,
}

/// An operation on a priority queue.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum PriorityQueueOp {
    /// Inserted this number.
    Push(i64),
    /// Removed this number, which was the smallest.
    Pop(i64),
    /// Found the queue empty.
    PopEmpty,
    /// A pop with an unknown result. Removes the smallest number, if any.
    PopAny,
}

impl PriorityQueue {
    /// Creates the model. Queues start with the integers in the list `initial`, or empty if it is
    /// `None` or nil.
    pub fn new(initial: Option<&Value>) -> Result<Self, InitialError> {
        let expected = "a list of whole numbers";
        let parse = |list: &Value| list.as_list()?.iter().map(Value::as_int).collect();
        let mut numbers: Vec<i64> = parse_initial("priority-queue", initial, expected, parse)?;
        sort_few(&mut numbers, |number| Reverse(*number));
        let initial = numbers.into();
        Ok(PriorityQueue { initial })
    }
}

impl Model for PriorityQueue {
    /// Sorted in descending order, so a pop removes the last element.
    type State = Arc<[i64]>;
    type Op = PriorityQueueOp;

    fn name(&self) -> &'static str {
        PRIORITY_QUEUE.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<PriorityQueueOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        let number = |value: &Value| {
            let refused = || operation.bad("value", value, "a whole number");
            value.as_int().ok_or_else(refused)
        };
        Ok(Some(match &*operation.f {
            "push" | "insert" => PriorityQueueOp::Push(number(operation.update()?)?),
            "pop" | "remove-min" => match operation.read(NilReads::Observe)? {
                None => PriorityQueueOp::PopAny,
                Some(Value::Nil) => PriorityQueueOp::PopEmpty,
                Some(least) => PriorityQueueOp::Pop(number(least)?),
            },
            _ => return Err(operation.unknown("push (insert) or pop (remove-min)")),
        }))
    }

    fn part(&self, operation: &Operation, _op: &PriorityQueueOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Arc<[i64]> {
        Arc::clone(&self.initial)
    }

    fn step(&self, state: &Arc<[i64]>, op: &PriorityQueueOp) -> Option<Arc<[i64]>> {
        match (op, &**state) {
            (PriorityQueueOp::Push(number), held) => {
                let at = held.partition_point(|other| other > number);
                Some([&held[..at], &[*number], &held[at..]].concat().into())
            }
            (PriorityQueueOp::Pop(number), [rest @ .., least]) => {
                (least == number).then(|| rest.into())
            }
            (PriorityQueueOp::PopAny, [rest @ .., _]) => Some(rest.into()),
            (PriorityQueueOp::PopEmpty | PriorityQueueOp::PopAny, []) => Some(Arc::clone(state)),
            (PriorityQueueOp::Pop(_), []) | (PriorityQueueOp::PopEmpty, [..]) => None,
        }
    }

    fn allows(&self, start: &Arc<[i64]>, ops: &[&PriorityQueueOp]) -> Option<bool> {
        let mut queue: BinaryHeap<Reverse<i64>> = start.iter().copied().map(Reverse).collect();
        Some(ops.iter().all(|op| {
            match **op {
                PriorityQueueOp::Push(number) => queue.push(Reverse(number)),
                PriorityQueueOp::Pop(number) => return queue.pop() == Some(Reverse(number)),
                PriorityQueueOp::PopEmpty => return queue.is_empty(),
                PriorityQueueOp::PopAny => _ = queue.pop(),
            }
            true
        }))
    }

    fn is_observer(&self, op: &PriorityQueueOp) -> bool {
        matches!(op, PriorityQueueOp::PopEmpty)
    }

    fn unobserved(
        &self,
        starts: &[Self::State],
        completed: &[&PriorityQueueOp],
        open: &[&PriorityQueueOp],
    ) -> Vec<bool> {
        container::unobserved(self, starts, completed, open)
    }

    fn moves(&self, op: &PriorityQueueOp) -> Option<Moves> {
        match op {
            PriorityQueueOp::Push(number) => Some(Moves::Puts(Value::Int(*number))),
            PriorityQueueOp::Pop(number) => Some(Moves::Takes(Value::Int(*number))),
            PriorityQueueOp::PopEmpty => None,
            PriorityQueueOp::PopAny => Some(Moves::TakesAny),
        }
    }

    fn contents(&self, state: &Arc<[i64]>) -> Option<Vec<Value>> {
        Some(state.iter().copied().map(Value::Int).collect())
    }

    fn monitor(
        &self,
        initial: &Arc<[i64]>,
        history: &[Interval<PriorityQueueOp>],
        _is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        priority_queue::decide(initial, history, |op| self.moves(op))
    }

    fn state_bytes(&self, state: &Arc<[i64]>) -> usize {
        size_of::<Self::State>() + 2 * size_of::<usize>() + size_of_val(&**state)
    }

    fn describe(&self, op: &PriorityQueueOp) -> String {
        match op {
            PriorityQueueOp::Push(number) => format!("push of {number}"),
            PriorityQueueOp::Pop(number) => format!("pop of {number}"),
            PriorityQueueOp::PopEmpty => "pop that found the queue empty".to_owned(),
            PriorityQueueOp::PopAny => "pop of unknown answer".to_owned(),
        }
    }

    fn describe_state(&self, state: &Arc<[i64]>) -> String {
        if state.is_empty() {
            return "the queue is empty".to_owned();
        }
        let numbers = container::show_first(state.iter().rev());
        format!("the queue holds {numbers}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::models::{ModelKind, ModelOptions};
    use crate::results::Verdict;
    use crate::testing::{judge_rows, samples};
    use Verdict::{Invalid, Valid};

    fn options() -> ModelOptions {
        ModelOptions::new(ModelKind::PriorityQueue)
    }

    #[test]
    fn priority_queue_histories() {
        judge_rows(
            &options(),
            &[
                (
                    "0 push 2 -> nil @0 1; 0 insert 1 -> true @2 3; 0 pop nil -> 1 @4 5; \
                     0 remove-min nil -> 2 @6 7",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> nil @2 3; 0 pop nil -> 2 @4 5",
                    Invalid,
                ),
                (
                    "0 push -5 -> nil @0 1; 0 push 2 -> nil @2 3; 0 pop nil -> -5 @4 5",
                    Valid,
                ),
                ("0 pop nil -> nil @0 1", Valid),
                ("0 push 1 -> nil @0 1; 1 pop nil -> nil @2 3", Invalid),
                (
                    "0 push 1 -> nil @0 3; 1 pop nil -> nil @1 2; 1 pop nil -> 1 @4 5",
                    Valid,
                ),
                // A number can be popped as often as it was pushed, and no more.
                (
                    "0 push 1 -> nil @0 1; 0 push 1 -> nil @2 3; 0 pop nil -> 1 @4 5; \
                     0 pop nil -> 1 @6 7",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 pop nil -> 1 @4 5; 0 pop nil -> 1 @6 7",
                    Invalid,
                ),
                // An unknown pop takes the smallest, and nothing else.
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> nil @2 3; 1 pop nil -> ? @4 ?; \
                     0 pop nil -> 2 @5 6",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> nil @2 3; 1 pop nil -> ? @4 ?; \
                     0 pop nil -> 1 @5 6; 0 pop nil -> nil @7 8",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> nil @2 3; 1 pop nil -> ? @4 ?; \
                     0 pop nil -> 2 @5 6; 0 pop nil -> 1 @7 8",
                    Invalid,
                ),
                (
                    "0 push 1 -> ? @0 ?; 1 push 2 -> nil @1 2; 1 pop nil -> 2 @3 4; \
                     1 pop nil -> 1 @5 6",
                    Valid,
                ),
                (
                    "0 push 1 -> ? @0 ?; 1 push 2 -> nil @1 2; 1 pop nil -> 2 @3 4; \
                     1 pop nil -> 2 @5 6",
                    Invalid,
                ),
            ],
        );
    }

    #[test]
    fn a_queue_may_start_with_numbers() {
        let options = ModelOptions {
            initial: Some(Value::List([3, 1, 2].map(Value::Int).to_vec())),
            ..options()
        };
        judge_rows(
            &options,
            &[
                (
                    "0 pop nil -> 1 @0 1; 0 pop nil -> 2 @2 3; 0 pop nil -> 3 @4 5",
                    Valid,
                ),
                ("0 pop nil -> 3 @0 1", Invalid),
            ],
        );
        let refused = PriorityQueue::new(Some(&"a".into())).unwrap_err();
        assert_eq!(
            refused.to_string(),
            "the model priority-queue cannot start from \"a\" (hint: give a list of whole numbers)"
        );
    }

    #[test]
    fn malformed_operations_are_refused() {
        let rows = [
            (
                "push a -> nil",
                "operation 0 has push with the value \"a\", but the model priority-queue expects \
                 a whole number",
            ),
            (
                "pop nil -> [1]",
                "operation 0 has pop with the value [1], but the model priority-queue expects a \
                 whole number",
            ),
            (
                "dequeue nil -> 1",
                "operation 0 has an operation \"dequeue\", but the model priority-queue expects \
                 push (insert) or pop (remove-min)",
            ),
        ];
        for (row, expected) in rows {
            let queue = PriorityQueue::new(None).unwrap();
            let refused = queue.parse(&samples(row)[0]).unwrap_err().to_string();
            assert_eq!(refused, expected);
        }
    }
}
