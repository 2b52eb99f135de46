//! Several registers, read and written together in transactions.

use std::collections::{BTreeMap, BTreeSet};

use histories::{Operation, Value};

use super::reads_from;
use super::table::Table;
use super::{Descriptor, FEWER_CLIENTS, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{
    Model, ModelError, NilReads, Recorded, Touches, is_blank, is_known, key_of, show,
};

pub(super) static MULTI_REGISTER: Descriptor = Descriptor {
    name: "multi-register",
    build: |initial, nil_reads| Ok(Erased::new(MultiRegister::new(initial, nil_reads)?)),
    object: Object::Register,
    is_by_key: false,
    are_parts_keys: true,
    reads: &["read"],
    easier: FEWER_CLIENTS,
};

const EXPECTED: &str = "txn with a list of [read register value] and [write register value], \
                        or read or write with a map from register to value";

/// `states_after` gives up above this many states.
const STATES_MAX: usize = 1_024;

/// The model `multi-register`: a transaction reads and writes some registers at one instant.
#[derive(Debug, Clone)]
pub struct MultiRegister {
    initial: Table<Value, Value>,
    nil_reads: NilReads,
}

/// The reads and writes of a transaction, in order.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Transaction {
    steps: Vec<Step>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Step {
    /// A register and the value read from it.
    Read(Value, Value),
    /// A register and the value written to it.
    Write(Value, Value),
}

impl MultiRegister {
    /// Registers start with the values of the map `initial`, all others with nil.
    pub fn new(initial: Option<&Value>, nil_reads: NilReads) -> Result<Self, InitialError> {
        let expected = "a map from register to value, as {x 0, y 0}";
        let initial = parse_initial("multi-register", initial, expected, |map| match map {
            Value::Map(entries) => Some(entries.iter().cloned().collect()),
            _ => None,
        })?;
        Ok(MultiRegister { initial, nil_reads })
    }

    fn read(&self, operation: &Operation, register: &Value, value: &Value) -> Option<Step> {
        let is_uninformative =
            !is_known(operation) || (value.is_nil() && self.nil_reads == NilReads::Any);
        (!is_uninformative).then(|| Step::Read(register.clone(), value.clone()))
    }

    fn parse_step(
        &self,
        operation: Recorded<'_>,
        step: &Value,
    ) -> Result<Option<Step>, ModelError> {
        match step.as_list() {
            Some([f, _]) if is_read(f) && !is_known(&operation) => Ok(None),
            Some([f, register, value]) if is_read(f) => Ok(self.read(&operation, register, value)),
            Some([f, register, value]) if matches!(f.as_text(), Some("write" | "w")) => {
                Ok(Some(Step::Write(register.clone(), value.clone())))
            }
            _ => Err(malformed(operation, step)),
        }
    }

    /// Returns the steps of a transaction with the values read. The result must repeat the argument
    /// with those values filled in. A transaction without reads may omit the result.
    fn answered<'a>(
        &self,
        operation: Recorded<'a>,
        requested: &'a [Value],
    ) -> Result<&'a [Value], ModelError> {
        let reads = |step: &Value| matches!(step.as_list(), Some([f, ..]) if is_read(f));
        let may_omit = self.nil_reads == NilReads::Any || !requested.iter().any(reads);
        match operation.result() {
            None => Ok(requested),
            Some(Value::Nil | Value::Bool(true)) if may_omit => Ok(requested),
            Some(Value::List(returned))
                if returned.len() == requested.len()
                    && requested.iter().zip(returned).all(repeats) =>
            {
                Ok(returned)
            }
            Some(_) => Err(operation.bad_call("the argument again, with what its reads found")),
        }
    }
}

impl Model for MultiRegister {
    type State = Table<Value, Value>;
    type Op = Transaction;

    fn name(&self) -> &'static str {
        MULTI_REGISTER.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<Transaction>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        let mut steps = Vec::new();
        match (&*operation.f, &operation.input, &operation.output) {
            ("txn" | "write", Value::List(requested), _)
            | ("read", Value::List(requested), Value::List(_)) => {
                for step in self.answered(operation, requested)? {
                    steps.extend(self.parse_step(operation, step)?);
                }
            }
            ("read", _, Value::Map(entries)) => {
                let found = entries.iter();
                steps.extend(found.filter_map(|(r, v)| self.read(&operation, r, v)));
            }
            ("write", Value::Map(entries), _) => {
                operation.update()?;
                steps.extend(entries.iter().cloned().map(|(r, v)| Step::Write(r, v)));
            }
            ("read", _, Value::Nil) => {}
            ("read", _, found) | ("txn" | "write", found, _) => {
                return Err(malformed(operation, found));
            }
            _ => return Err(operation.unknown(EXPECTED)),
        }
        Ok((!steps.is_empty()).then_some(Transaction { steps }))
    }

    fn part(&self, operation: &Operation, op: &Transaction) -> Option<Value> {
        let first = op.steps.first().map(Step::register)?;
        Some(place(operation, first))
    }

    fn joins(&self, operation: &Operation, op: &Transaction) -> Vec<Value> {
        let first = op.steps.first().map(Step::register);
        let others = op.steps.iter().map(Step::register);
        others
            .filter(|&register| Some(register) != first)
            .map(|register| place(operation, register))
            .collect()
    }

    fn realm(&self, operation: &Operation, _op: &Transaction) -> Option<Value> {
        // A transaction may join any registers under the same key.
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Self::State {
        self.initial.fork()
    }

    fn step(&self, state: &Self::State, op: &Transaction) -> Option<Self::State> {
        let mut state = state.fork();
        for step in &op.steps {
            match step {
                // A register without an entry holds nil.
                Step::Read(register, value) => {
                    (state.get(register).unwrap_or(&Value::Nil) == value).then_some(())?;
                }
                Step::Write(register, value) => state.set(register, Some(value.clone())),
            }
        }
        Some(state)
    }

    fn is_observer(&self, op: &Transaction) -> bool {
        op.steps.iter().all(|step| matches!(step, Step::Read(..)))
    }

    fn unobserved(
        &self,
        _starts: &[Self::State],
        completed: &[&Transaction],
        open: &[&Transaction],
    ) -> Vec<bool> {
        reads_from::unobserved(completed, open, Transaction::found, Transaction::left)
    }

    /// Each register holds a value that `rest` reads from it, or a placeholder for any other value.
    fn states_after(
        &self,
        updates: &[&Transaction],
        rest: &[&Transaction],
    ) -> Option<Vec<Self::State>> {
        if updates.is_empty() {
            return Some(Vec::new());
        }
        let mut found: BTreeMap<&Value, BTreeSet<&Value>> = BTreeMap::new();
        for (register, value) in rest.iter().flat_map(|op| op.found()) {
            found.entry(register).or_default().insert(value);
        }
        let mut other = "something else".to_owned();
        let is_found = |text: &str| {
            found
                .values()
                .any(|values| values.contains(&Value::from(text)))
        };
        while is_found(&other) {
            other.push('…');
        }
        let other = Value::from(other);
        let mut states: Vec<Vec<(Value, Value)>> = vec![Vec::new()];
        for (register, values) in found {
            if states.len() * (1 + values.len()) > STATES_MAX {
                return None;
            }
            let mut longer = Vec::new();
            for state in &states {
                for value in values.iter().copied().chain([&other]) {
                    longer.push([&state[..], &[(register.clone(), value.clone())]].concat());
                }
            }
            states = longer;
        }
        Some(states.into_iter().map(Table::from_iter).collect())
    }

    /// A transaction that reads or writes every register determines the state.
    fn leaves(&self, op: &Transaction, among: &[&Transaction]) -> Option<Self::State> {
        let mut left: BTreeMap<&Value, &Value> = BTreeMap::new();
        for step in &op.steps {
            let (Step::Read(register, value) | Step::Write(register, value)) = step;
            left.insert(register, value);
        }
        let all = among.iter().flat_map(|op| &op.steps);
        let is_determined = |register: &Value| left.contains_key(register);
        if !all.map(Step::register).all(is_determined) {
            return None;
        }
        let mut state = self.initial.fork();
        for (register, value) in left {
            // Nil is ambiguous: it may have been written, or the register may have no entry.
            if value.is_nil() && state.get(register).is_none() {
                return None;
            }
            state.set(register, Some(value.clone()));
        }
        Some(state)
    }

    fn touches(&self, op: &Transaction) -> Option<Touches> {
        let mut left: BTreeMap<&Value, &Value> = BTreeMap::new();
        let mut finds = Vec::new();
        for step in &op.steps {
            match step {
                // Reading its own write requires nothing of the earlier state.
                Step::Read(register, _) if left.contains_key(register) => {}
                Step::Read(register, value) => finds.push((register.clone(), value.clone())),
                Step::Write(register, value) => _ = left.insert(register, value),
            }
        }
        let left = left.into_iter();
        Some(Touches {
            finds,
            leaves: left.map(|(r, value)| (r.clone(), value.clone())).collect(),
        })
    }

    fn state_bytes(&self, state: &Self::State) -> usize {
        state.own_bytes()
    }

    fn describe(&self, op: &Transaction) -> String {
        let step = |step: &Step| match step {
            Step::Read(register, value) => format!("read {register} = {}", show(value)),
            Step::Write(register, value) => format!("write {register} = {}", show(value)),
        };
        let steps: Vec<String> = op.steps.iter().map(step).collect();
        format!("transaction ({})", steps.join(", "))
    }

    fn describe_state(&self, state: &Self::State) -> String {
        let mut entries = Vec::from_iter(state.shown().iter().map(|(r, v)| format!("{r} = {v}")));
        entries.extend((entries.len() < state.len()).then(|| "…".to_owned()));
        format!("the registers are ({})", entries.join(", "))
    }
}

impl Transaction {
    /// Returns the register and value of each read.
    fn found(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.steps.iter().filter_map(|step| match step {
            Step::Read(register, value) => Some((register, value)),
            Step::Write(..) => None,
        })
    }

    /// Returns the register and value of each write.
    fn left(&self) -> impl Iterator<Item = (&Value, &Value)> {
        self.steps.iter().filter_map(|step| match step {
            Step::Read(..) => None,
            Step::Write(register, value) => Some((register, value)),
        })
    }
}

impl Step {
    fn register(&self) -> &Value {
        match self {
            Step::Read(register, _) | Step::Write(register, _) => register,
        }
    }
}

fn malformed(operation: Recorded<'_>, found: &Value) -> ModelError {
    operation.error(format!("{} with {found}", operation.f), EXPECTED)
}

fn is_read(f: &Value) -> bool {
    matches!(f.as_text(), Some("read" | "r"))
}

/// Returns whether a returned step repeats the requested one, with the value of a read filled in.
fn repeats((requested, returned): (&Value, &Value)) -> bool {
    let (Some([f, register, rest @ ..]), Some([same_f, same_register, found])) =
        (requested.as_list(), returned.as_list())
    else {
        return false;
    };
    let fits = match rest {
        [] => is_read(f),
        [value] => value == found || is_read(f) && is_blank(value),
        _ => false,
    };
    f == same_f && register == same_register && fits
}

/// Returns the part for a register. Each key has its own set of registers.
fn place(operation: &Operation, register: &Value) -> Value {
    match &operation.key {
        None => register.clone(),
        Some(key) => Value::List(vec![key.clone(), register.clone()]),
    }
}
