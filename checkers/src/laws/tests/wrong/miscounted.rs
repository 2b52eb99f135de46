//! Tests that a wrong term of a sum is caught.

use histories::{Operation, Value};

use super::{try_laws, vocabulary};
use crate::laws::Law;
use crate::model::{Model, ModelError, NilReads};
use crate::models::{Counter, CounterOp, ModelKind};

type Term = (i128, Option<i128>);

/// A counter that changes the results of its `term` hint.
struct Miscounted(Counter, fn(Term) -> Term);

impl Model for Miscounted {
    type State = i128;
    type Op = CounterOp;

    fn name(&self) -> &'static str {
        "miscounted"
    }

    fn parse(&self, operation: &Operation) -> Result<Option<CounterOp>, ModelError> {
        self.0.parse(operation)
    }

    fn part(&self, operation: &Operation, op: &CounterOp) -> Option<Value> {
        self.0.part(operation, op)
    }

    fn initial(&self, part: Option<&Value>) -> i128 {
        self.0.initial(part)
    }

    fn step(&self, state: &i128, op: &CounterOp) -> Option<i128> {
        self.0.step(state, op)
    }

    fn term(&self, op: &CounterOp) -> Option<Term> {
        self.0.term(op).map(self.1)
    }
}

#[test]
fn a_wrong_term_is_caught() {
    let counter = Counter::new(Some(&Value::Int(1)), NilReads::Observe).unwrap();
    let (row, _) = vocabulary(ModelKind::Counter);
    let tried = |change| try_laws(&Miscounted(counter.clone(), change), row);
    assert!(tried(|term| term).unwrap().cases(Law::Observed) > 0);
    let wrong: [fn(Term) -> Term; 3] = [
        |(adds, found)| (adds.abs(), found),
        // The sum after adding, and the sum with the initial count.
        |(adds, found)| (adds, found.map(|found| found + adds)),
        |(adds, found)| (adds, found.map(|found| found + 1)),
    ];
    for change in wrong {
        assert_eq!(tried(change).unwrap_err().law, Law::Observed);
    }
}
