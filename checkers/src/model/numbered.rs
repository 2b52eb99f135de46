//! The model of a register view: a register whose values are numbers.

use histories::{Operation, Value};

use crate::model::{Access, Model, ModelError};

/// A register that takes the accesses of a view. It parses nothing.
pub(crate) struct Numbered;

impl Model for Numbered {
    type State = u32;
    type Op = Access<u32>;

    fn name(&self) -> &'static str {
        "view"
    }

    fn parse(&self, _operation: &Operation) -> Result<Option<Access<u32>>, ModelError> {
        Ok(None)
    }

    fn part(&self, _operation: &Operation, _op: &Access<u32>) -> Option<Value> {
        None
    }

    fn initial(&self, _part: Option<&Value>) -> u32 {
        0
    }

    fn step(&self, state: &u32, op: &Access<u32>) -> Option<u32> {
        match op {
            Access::Read(value) => (state == value).then_some(*state),
            Access::Write(value) => Some(*value),
            Access::Cas(old, new) => (state == old).then_some(*new),
            Access::Not(value) => (state != value).then_some(*state),
        }
    }

    fn is_observer(&self, op: &Access<u32>) -> bool {
        matches!(op, Access::Read(_) | Access::Not(_))
    }
}
