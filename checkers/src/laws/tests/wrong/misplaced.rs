//! Tests that wrong `moves` and `contents` hints are caught.

use histories::{Operation, Value};

use super::{try_laws, vocabulary};
use crate::laws::Law;
use crate::model::{Model, ModelError, Moves};
use crate::models::{FifoQueue, FifoQueueOp, ModelKind};

type MovesHint = fn(&FifoQueueOp) -> Option<Moves>;

/// A queue that can misreport its moves or its contents.
struct Misplaced {
    right: FifoQueue,
    hint: MovesHint,
    has_all: bool,
}

impl Model for Misplaced {
    type State = <FifoQueue as Model>::State;
    type Op = FifoQueueOp;

    fn name(&self) -> &'static str {
        "misplaced"
    }

    fn parse(&self, operation: &Operation) -> Result<Option<FifoQueueOp>, ModelError> {
        self.right.parse(operation)
    }

    fn part(&self, operation: &Operation, op: &FifoQueueOp) -> Option<Value> {
        self.right.part(operation, op)
    }

    fn initial(&self, part: Option<&Value>) -> Self::State {
        self.right.initial(part)
    }

    fn step(&self, state: &Self::State, op: &FifoQueueOp) -> Option<Self::State> {
        self.right.step(state, op)
    }

    fn moves(&self, op: &FifoQueueOp) -> Option<Moves> {
        (self.hint)(op)
    }

    fn contents(&self, state: &Self::State) -> Option<Vec<Value>> {
        let all = self.right.contents(state)?;
        let skipped = usize::from(!self.has_all);
        Some(all.into_iter().skip(skipped).collect())
    }
}

#[test]
fn wrong_moves_and_contents_are_caught() {
    let (row, initial) = vocabulary(ModelKind::FifoQueue);
    let initial = histories::edn::parse_value(initial).unwrap();
    let right = FifoQueue::new(Some(&initial)).unwrap();
    let hints: [(MovesHint, bool); 6] = [
        (|op| right_moves(op), true),
        (|op| right_moves(op), false),
        (
            |op| right_moves(op).filter(|moves| !matches!(moves, Moves::Puts(_))),
            true,
        ),
        (
            |op| right_moves(op).filter(|moves| !matches!(moves, Moves::Takes(_))),
            true,
        ),
        (
            |op| right_moves(op).filter(|moves| *moves != Moves::TakesAny),
            true,
        ),
        (|op| right_moves(op).map(|_| Moves::TakesAny), true),
    ];
    for (number, (hint, has_all)) in hints.into_iter().enumerate() {
        let model = Misplaced {
            right: right.clone(),
            hint,
            has_all,
        };
        match (number, try_laws(&model, row)) {
            (0, found) => assert!(found.unwrap().cases(Law::Moves) > 0),
            (_, found) => assert_eq!(found.unwrap_err().law, Law::Moves, "{number}"),
        }
    }
}

fn right_moves(op: &FifoQueueOp) -> Option<Moves> {
    FifoQueue::new(None).unwrap().moves(op)
}
