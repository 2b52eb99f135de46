//! Tests that a wrong projection onto a set element is caught.

use histories::{Operation, Value};

use super::{try_laws, vocabulary};
use crate::laws::Law;
use crate::model::{Model, ModelError, NilReads};
use crate::models::{ModelKind, Set, SetOp};

type Projection = fn(&SetOp, &Value) -> Option<SetOp>;

/// A set with a replaceable `aspect` hint.
struct Askew {
    right: Set,
    projection: Projection,
}

impl Model for Askew {
    type State = <Set as Model>::State;
    type Op = SetOp;

    fn name(&self) -> &'static str {
        "askew"
    }

    fn parse(&self, operation: &Operation) -> Result<Option<SetOp>, ModelError> {
        self.right.parse(operation)
    }

    fn part(&self, operation: &Operation, op: &SetOp) -> Option<Value> {
        self.right.part(operation, op)
    }

    fn initial(&self, part: Option<&Value>) -> Self::State {
        self.right.initial(part)
    }

    fn step(&self, state: &Self::State, op: &SetOp) -> Option<Self::State> {
        self.right.step(state, op)
    }

    fn things(&self, ops: &[&SetOp], among: &[&SetOp]) -> Vec<Value> {
        self.right.things(ops, among)
    }

    fn aspect(&self, op: &SetOp, thing: &Value) -> Option<SetOp> {
        (self.projection)(op, thing)
    }
}

fn right(op: &SetOp, thing: &Value) -> Option<SetOp> {
    Set::new(None, NilReads::Observe).unwrap().aspect(op, thing)
}

#[test]
fn a_wrong_projection_is_caught() {
    let (rows, initial) = vocabulary(ModelKind::Set);
    let row = rows.split('|').nth(1).unwrap();
    let initial = histories::edn::parse_value(initial).unwrap();
    let set = Set::new(Some(&initial), NilReads::Observe).unwrap();
    let projections: [Projection; 4] = [
        right,
        // These projections drop adds and removes, respectively.
        |op, thing| {
            right(op, thing)
                .filter(|projection| !matches!(projection, SetOp::Add(_) | SetOp::AddNew(_)))
        },
        |op, thing| right(op, thing).filter(|projection| !matches!(projection, SetOp::Remove(_))),
        // This projection inverts the result of a full read.
        |op, thing| match (op, right(op, thing)?) {
            (SetOp::ReadAll(..), SetOp::Contains(element, found)) => {
                Some(SetOp::Contains(element, !found))
            }
            (_, projection) => Some(projection),
        },
    ];
    for (number, projection) in projections.into_iter().enumerate() {
        let model = Askew {
            right: set.clone(),
            projection,
        };
        match (number, try_laws(&model, row)) {
            (0, found) => assert!(found.unwrap().cases(Law::Aspect) > 0),
            (_, found) => assert_eq!(found.unwrap_err().law, Law::Aspect, "{number}"),
        }
    }
}
