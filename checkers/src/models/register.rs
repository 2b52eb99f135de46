//! A register: one value with read, write and (as cas-register) compare-and-set.

use histories::{Operation, Value};

use super::or_nil;
use super::reads_from;
use super::{Descriptor, Object};
use crate::model::erased::Erased;
use crate::model::{
    Access, Interval, Model, ModelError, NilReads, Recorded, RegisterView, key_of, show,
};

pub(super) static REGISTER: Descriptor = Descriptor {
    name: "register",
    build: |initial, nil_reads| Ok(Erased::new(Register::new(or_nil(initial), nil_reads))),
    object: Object::Register,
    is_by_key: true,
    are_parts_keys: true,
    reads: &["read", "get"],
    easier: "values that are written only once",
};

pub(super) static CAS_REGISTER: Descriptor = Descriptor {
    name: "cas-register",
    build: |initial, nil_reads| Ok(Erased::new(Register::with_cas(or_nil(initial), nil_reads))),
    object: Object::Register,
    is_by_key: true,
    are_parts_keys: true,
    reads: &["read", "get"],
    easier: "values that are written only once",
};

/// The models `register` and `cas-register`: each key holds one value.
#[derive(Debug, Clone)]
pub struct Register {
    pub(crate) initial: Value,
    pub(crate) nil_reads: NilReads,
    pub(crate) with_cas: bool,
}

/// An operation on a register.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum RegisterOp {
    /// Found this value.
    Read(Value),
    /// Wrote this value unconditionally.
    Write(Value),
    /// Found the first value and wrote the second.
    Cas(Value, Value),
    /// Found a value other than this one, and changed nothing.
    Mismatch(Value),
}

impl Register {
    /// Creates a register with read and write.
    pub fn new(initial: Value, nil_reads: NilReads) -> Self {
        Register {
            initial,
            nil_reads,
            with_cas: false,
        }
    }

    /// Creates a register with read, write and compare-and-set.
    pub(crate) fn with_cas(initial: Value, nil_reads: NilReads) -> Self {
        Register {
            initial,
            nil_reads,
            with_cas: true,
        }
    }
}

impl Model for Register {
    type State = Value;
    type Op = RegisterOp;

    fn name(&self) -> &'static str {
        match self.with_cas {
            true => CAS_REGISTER.name,
            false => REGISTER.name,
        }
    }

    fn parse(&self, operation: &Operation) -> Result<Option<RegisterOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        match (&*operation.f, self.with_cas) {
            ("read" | "get", _) => Ok(operation
                .read(self.nil_reads)?
                .cloned()
                .map(RegisterOp::Read)),
            ("write" | "put", _) => Ok(Some(RegisterOp::Write(operation.update()?.clone()))),
            ("cas", true) => {
                let (old, new) = operation.cas()?;
                Ok(Some(match operation.swapped()? {
                    true => RegisterOp::Cas(old.clone(), new.clone()),
                    false => RegisterOp::Mismatch(old.clone()),
                }))
            }
            ("cas", false) => Err(operation
                .unknown("read (get) or write (put) (hint: the model cas-register knows cas)")),
            (_, true) => Err(operation.unknown("read (get), write (put) or cas")),
            (_, false) => Err(operation.unknown("read (get) or write (put)")),
        }
    }

    fn part(&self, operation: &Operation, _op: &RegisterOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Value {
        self.initial.clone()
    }

    fn step(&self, state: &Value, op: &RegisterOp) -> Option<Value> {
        match op {
            RegisterOp::Read(value) => (state == value).then(|| state.clone()),
            RegisterOp::Write(value) => Some(value.clone()),
            RegisterOp::Cas(old, new) => (state == old).then(|| new.clone()),
            RegisterOp::Mismatch(old) => (state != old).then(|| state.clone()),
        }
    }

    fn is_observer(&self, op: &RegisterOp) -> bool {
        match op {
            RegisterOp::Read(_) | RegisterOp::Mismatch(_) => true,
            RegisterOp::Cas(old, new) => old == new,
            RegisterOp::Write(_) => false,
        }
    }

    fn unobserved(
        &self,
        _starts: &[Value],
        completed: &[&RegisterOp],
        open: &[&RegisterOp],
    ) -> Vec<bool> {
        // A mismatch may have observed any other value, so no update can be dropped.
        let is_mismatch = |op: &&RegisterOp| matches!(op, RegisterOp::Mismatch(_));
        match completed.iter().any(is_mismatch) {
            true => vec![false; open.len()],
            false => reads_from::unobserved(completed, open, needs, leaves),
        }
    }

    fn states_after(&self, updates: &[&RegisterOp], rest: &[&RegisterOp]) -> Option<Vec<Value>> {
        let named = rest.iter().filter_map(|op| match op {
            RegisterOp::Mismatch(value) => Some(value),
            _ => needs(op),
        });
        let states = reads_from::representatives(updates.iter().filter_map(|op| leaves(op)), named);
        Some(states.into_iter().cloned().collect())
    }

    fn register_view(
        &self,
        initial: &Value,
        history: &[Interval<RegisterOp>],
    ) -> Option<RegisterView> {
        RegisterView::of(initial, history, |interval| {
            Some(match &interval.op {
                RegisterOp::Read(value) => Access::Read(value),
                RegisterOp::Write(value) => Access::Write(value),
                RegisterOp::Cas(old, new) => Access::Cas(old, new),
                RegisterOp::Mismatch(value) => Access::Not(value),
            })
        })
    }

    fn describe(&self, op: &RegisterOp) -> String {
        match op {
            RegisterOp::Read(value) => format!("read of {}", show(value)),
            RegisterOp::Write(value) => format!("write of {}", show(value)),
            RegisterOp::Cas(old, new) => format!("cas from {} to {}", show(old), show(new)),
            RegisterOp::Mismatch(old) => {
                format!("cas that found another value than {}", show(old))
            }
        }
    }

    fn describe_state(&self, state: &Value) -> String {
        format!("the value is {}", show(state))
    }

    fn observed(&self, op: &RegisterOp) -> Option<Value> {
        needs(op).cloned()
    }

    fn written(&self, op: &RegisterOp) -> Option<Value> {
        leaves(op).cloned()
    }
}

/// Returns the value that the operation requires.
fn needs(op: &RegisterOp) -> Option<&Value> {
    match op {
        RegisterOp::Read(value) | RegisterOp::Cas(value, _) => Some(value),
        RegisterOp::Write(_) | RegisterOp::Mismatch(_) => None,
    }
}

/// Returns the value that the operation writes.
fn leaves(op: &RegisterOp) -> Option<&Value> {
    match op {
        RegisterOp::Write(value) | RegisterOp::Cas(_, value) => Some(value),
        RegisterOp::Read(_) | RegisterOp::Mismatch(_) => None,
    }
}
