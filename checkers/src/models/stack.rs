//! A stack: push on top, pop from the top.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use histories::{Operation, Value};
use rustc_hash::FxHasher;

use super::container;
use super::{Descriptor, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{
    Interval, Model, ModelError, Monitored, Moves, NilReads, Recorded, key_of, show,
};
use crate::models::monitors::pairing::{self, Discipline};
use crate::models::monitors::stack;

pub(super) static STACK: Descriptor = Descriptor {
    name: "stack",
    build: |initial, _| Ok(Erased::new(Stack::new(initial)?)),
    object: Object::Other,
    is_by_key: true,
    are_parts_keys: true,
    reads: &[],
    easier: "values that are pushed only once, and known outcomes",
};

/// The model `stack`: each key holds a stack. A pop of an empty stack returns nil.
#[derive(Debug, Clone)]
pub struct Stack {
    initial: Pile,
}

/// An operation on a stack.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum StackOp {
    /// Pushed this value.
    Push(Value),
    /// Popped this value.
    Pop(Value),
    /// Found the stack empty.
    PopEmpty,
    /// A pop with an unknown result. Removes the top value, if any.
    PopAny,
}

/// The contents of a stack, as a persistent list. Stacks share their tails, so cloning is cheap.
/// A digest distinguishes unequal stacks quickly.
#[derive(Clone, Default)]
pub struct Pile(Option<Arc<Layer>>);

struct Layer {
    value: Value,
    below: Pile,
    height: usize,
    digest: u64,
}

impl Stack {
    /// Creates the model. Stacks start as the list `initial`, bottom first, or empty if it is
    /// `None` or nil.
    pub fn new(initial: Option<&Value>) -> Result<Self, InitialError> {
        let expected = "a list of elements other than nil, the bottom first";
        let elements = parse_initial("stack", initial, expected, container::elements)?.into_iter();
        let initial = elements.fold(Pile::default(), |pile, element| pile.push(element));
        Ok(Stack { initial })
    }
}

impl Model for Stack {
    type State = Pile;
    type Op = StackOp;

    fn name(&self) -> &'static str {
        STACK.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<StackOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        Ok(Some(match &*operation.f {
            "push" if operation.input.is_nil() => {
                let expected = "a value (nil is what a pop of an empty stack answers)";
                return Err(operation.error("a push of nil", expected));
            }
            "push" => StackOp::Push(operation.update()?.clone()),
            "pop" => match operation.read(NilReads::Observe)? {
                None => StackOp::PopAny,
                Some(Value::Nil) => StackOp::PopEmpty,
                Some(top) => StackOp::Pop(top.clone()),
            },
            _ => return Err(operation.unknown("push or pop")),
        }))
    }

    fn part(&self, operation: &Operation, _op: &StackOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Pile {
        self.initial.clone()
    }

    fn step(&self, state: &Pile, op: &StackOp) -> Option<Pile> {
        match (op, &state.0) {
            (StackOp::Push(value), _) => Some(state.push(value.clone())),
            (StackOp::Pop(value), Some(top)) => (top.value == *value).then(|| top.below.clone()),
            (StackOp::Pop(_), None) => None,
            (StackOp::PopEmpty, top) => top.is_none().then(Pile::default),
            (StackOp::PopAny, Some(top)) => Some(top.below.clone()),
            (StackOp::PopAny, None) => Some(Pile::default()),
        }
    }

    fn is_observer(&self, op: &StackOp) -> bool {
        matches!(op, StackOp::PopEmpty)
    }

    fn unobserved(&self, starts: &[Pile], completed: &[&StackOp], open: &[&StackOp]) -> Vec<bool> {
        container::unobserved(self, starts, completed, open)
    }

    fn moves(&self, op: &StackOp) -> Option<Moves> {
        match op {
            StackOp::Push(value) => Some(Moves::Puts(value.clone())),
            StackOp::Pop(value) => Some(Moves::Takes(value.clone())),
            StackOp::PopEmpty => None,
            StackOp::PopAny => Some(Moves::TakesAny),
        }
    }

    fn contents(&self, state: &Pile) -> Option<Vec<Value>> {
        Some(state.elements().cloned().collect())
    }

    fn monitor(
        &self,
        initial: &Pile,
        history: &[Interval<StackOp>],
        is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        let mut held: Vec<Value> = initial.elements().cloned().collect();
        held.reverse();
        let moves = |op: &Self::Op| self.moves(op);
        stack::decide(&held, history, moves)
            .or_else(|| pairing::decide(Discipline::Lifo, &held, history, moves, is_late))
    }

    fn state_bytes(&self, _state: &Pile) -> usize {
        // The lower layers are shared with the previous state.
        size_of::<Pile>() + size_of::<Layer>() + 2 * size_of::<usize>()
    }

    fn describe(&self, op: &StackOp) -> String {
        match op {
            StackOp::Push(value) => format!("push of {}", show(value)),
            StackOp::Pop(value) => format!("pop of {}", show(value)),
            StackOp::PopEmpty => "pop that found the stack empty".to_owned(),
            StackOp::PopAny => "pop of unknown answer".to_owned(),
        }
    }

    fn describe_state(&self, state: &Pile) -> String {
        if state.0.is_none() {
            return "the stack is empty".to_owned();
        }
        let elements = container::show_first(state.elements());
        format!("the stack is {elements}, the top first")
    }
}

impl Pile {
    fn push(&self, value: Value) -> Self {
        let mut hasher = FxHasher::default();
        self.hash(&mut hasher);
        value.hash(&mut hasher);
        Pile(Some(Arc::new(Layer {
            value,
            below: self.clone(),
            height: self.height() + 1,
            digest: hasher.finish(),
        })))
    }

    /// Returns the number of elements.
    fn height(&self) -> usize {
        self.0.as_ref().map_or(0, |top| top.height)
    }

    /// Returns the elements, top first.
    pub(crate) fn elements(&self) -> impl Iterator<Item = &Value> {
        std::iter::successors(self.0.as_deref(), |layer| layer.below.0.as_deref())
            .map(|layer| &layer.value)
    }
}

impl PartialEq for Pile {
    fn eq(&self, other: &Self) -> bool {
        let (mut left, mut right) = (&self.0, &other.0);
        loop {
            match (left, right) {
                (None, None) => return true,
                (Some(a), Some(b)) if Arc::ptr_eq(a, b) => return true,
                (Some(a), Some(b)) => {
                    if (a.height, a.digest) != (b.height, b.digest) || a.value != b.value {
                        return false;
                    }
                    (left, right) = (&a.below.0, &b.below.0);
                }
                (Some(_), None) | (None, Some(_)) => return false,
            }
        }
    }
}

impl Eq for Pile {}

impl Hash for Pile {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.0.as_ref().map_or(0, |top| top.digest));
    }
}

impl fmt::Debug for Pile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.elements()).finish()
    }
}

impl Drop for Pile {
    /// Drops the layers in a loop. The default would recurse once for each element.
    fn drop(&mut self) {
        let mut next = self.0.take();
        while let Some(mut layer) = next.and_then(Arc::into_inner) {
            next = layer.below.0.take();
        }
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
        ModelOptions::new(ModelKind::Stack)
    }

    #[test]
    fn stack_histories() {
        judge_rows(
            &options(),
            &[
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> 2 @2 3; 0 pop nil -> 2 @4 5; \
                     0 pop nil -> 1 @6 7",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> nil @2 3; 0 pop nil -> 1 @4 5",
                    Invalid,
                ),
                ("0 pop nil -> nil @0 1", Valid),
                ("0 push 1 -> nil @0 1; 1 pop nil -> nil @2 3", Invalid),
                (
                    "0 push 1 -> nil @0 3; 1 pop nil -> nil @1 2; 1 pop nil -> 1 @4 5",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 pop nil -> 1 @2 3; 1 pop nil -> 1 @4 5",
                    Invalid,
                ),
                ("1 pop nil -> 1 @0 1; 0 push 1 -> nil @2 3", Invalid),
                // After concurrent pushes, either value may be on top.
                (
                    "0 push 1 -> nil @0 9; 1 push 2 -> nil @1 8; 0 pop nil -> 1 @10 11; \
                     0 pop nil -> 2 @12 13",
                    Valid,
                ),
                // An unknown pop took something, nothing, or has yet to happen.
                (
                    "0 push 1 -> nil @0 1; 1 pop nil -> ? @2 ?; 0 pop nil -> nil @3 4",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 1 pop nil -> ? @2 ?; 0 pop nil -> 1 @3 4",
                    Valid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> nil @2 3; 1 pop nil -> ? @4 ?; \
                     0 pop nil -> nil @5 6",
                    Invalid,
                ),
                (
                    "0 push 1 -> nil @0 1; 0 push 2 -> nil @2 3; 1 pop nil -> ? @4 ?; \
                     0 pop nil -> 1 @5 6",
                    Valid,
                ),
                // An unknown push took effect if a pop returns its value. Otherwise it need not.
                (
                    "0 push 1 -> ? @0 ?; 1 pop nil -> 1 @1 2; 1 pop nil -> nil @3 4",
                    Valid,
                ),
                (
                    "0 push 1 -> ? @0 ?; 1 pop nil -> nil @1 2; 1 pop nil -> 1 @3 4; \
                     1 pop nil -> 1 @5 6",
                    Invalid,
                ),
                ("0 push 1 -> x @0 x; 1 pop nil -> 1 @1 2", Invalid),
                ("0 push a -> nil @0 1; 1 pop nil -> \"a\" @2 3", Valid),
            ],
        );
    }

    #[test]
    fn a_stack_may_start_with_elements() {
        let initial = histories::edn::parse_value("[1 2]").unwrap();
        let options = ModelOptions {
            initial: Some(initial),
            ..options()
        };
        judge_rows(
            &options,
            &[
                (
                    "0 pop nil -> 2 @0 1; 0 pop nil -> 1 @2 3; 0 pop nil -> nil @4 5",
                    Valid,
                ),
                ("0 pop nil -> 1 @0 1", Invalid),
            ],
        );
        let refused = Stack::new(Some(&Value::Int(1))).unwrap_err().to_string();
        assert_eq!(
            refused,
            "the model stack cannot start from 1 (hint: give a list of elements other than nil, \
             the bottom first)"
        );
    }

    #[test]
    fn malformed_operations_are_refused() {
        let rows = [
            (
                "read nil -> 1",
                "operation 0 has an operation \"read\", but the model stack expects push or pop",
            ),
            (
                "push nil -> nil",
                "operation 0 has a push of nil, but the model stack expects a value (nil is what \
                 a pop of an empty stack answers)",
            ),
            (
                "push 1 -> false",
                "operation 0 has push with the argument 1 and the result false, but the model \
                 stack expects nil, true or the argument (fail is for what did not take effect)",
            ),
        ];
        for (row, expected) in rows {
            let stack = Stack::new(None).unwrap();
            let refused = stack.parse(&samples(row)[0]).unwrap_err().to_string();
            assert_eq!(refused, expected);
        }
    }

    /// Goal: nothing recurses over the elements. Method: build, compare, print and drop a stack
    /// high enough to overflow the call stack.
    #[test]
    fn a_high_stack_is_compared_and_dropped() {
        let high = || (0..400_000).fold(Pile::default(), |pile, n| pile.push(Value::Int(n)));
        let (left, right) = (high(), high());
        assert_eq!(left, right);
        assert_ne!(left, right.push(Value::Int(0)));
        assert_eq!(left.elements().next(), Some(&Value::Int(399_999)));
        let shown = Stack::new(None).unwrap().describe_state(&left);
        assert!(shown.len() < 200, "{shown}");
        assert!(format!("{left:?}").len() > 400_000);
    }
}
