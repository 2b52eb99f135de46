//! Reads transactions from a history into columns.

use histories::{Events, List, Operation, Operations, Outcome, Packed, Value};
use rustc_hash::FxHashMap;

use crate::analyses::tally::Tally;
use crate::words::amount;

/// Marks a missing event or transaction.
pub(super) const NEVER: u32 = u32::MAX;

/// The transactions of a history, in invocation order.
pub(super) struct Txns<'a> {
    operations: &'a Operations<'a>,
    all: Vec<Txn>,
    steps: Vec<Step>,
    keys: Vec<Packed>,
}

/// A transaction.
#[derive(Debug, Clone, Copy)]
pub(super) struct Txn {
    /// Its number among the operations.
    operation: u32,
    /// The end of its range in `steps`. The range starts at the previous transaction's end.
    steps_end: u32,
    /// The position of its invocation among the events.
    pub began: u32,
    /// The event position by which it had certainly taken effect, or [`NEVER`].
    pub ended: u32,
    pub outcome: Outcome,
}

/// A read or write within a transaction.
#[derive(Debug, Clone, Copy)]
pub(super) struct Step {
    pub key: u32,
    pub kind: StepKind,
    /// The value written or read.
    pub value: Packed,
}

/// The kind of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StepKind {
    /// A read that returned the value.
    Read,
    /// A read with an unknown result.
    UnknownRead,
    /// A write or append of the value.
    Write,
}

impl<'a> Txns<'a> {
    /// Returns the number of transactions.
    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    pub(crate) fn all(&self) -> &[Txn] {
        &self.all
    }

    pub(crate) fn get(&self, number: u32) -> Txn {
        self.all[number as usize]
    }

    /// Returns the steps of a transaction, in order.
    pub(crate) fn steps(&self, number: u32) -> &[Step] {
        let at = number as usize;
        let begin = at.checked_sub(1).map_or(0, |at| self.all[at].steps_end);
        &self.steps[begin as usize..self.all[at].steps_end as usize]
    }

    /// Returns the steps of one kind.
    pub(crate) fn steps_of(
        &self,
        number: u32,
        kind: StepKind,
    ) -> impl DoubleEndedIterator<Item = &Step> {
        let steps = self.steps(number).iter();
        steps.filter(move |step| step.kind == kind)
    }

    /// Returns the values that a transaction read from a key, or wrote to it.
    pub(crate) fn values(&self, number: u32, kind: StepKind, key: u32) -> Vec<Packed> {
        let steps = self.steps_of(number, kind).filter(|step| step.key == key);
        steps.map(|step| step.value).collect()
    }

    /// Returns the numbers of the acknowledged transactions.
    pub(crate) fn acknowledged(&self) -> impl Iterator<Item = u32> {
        (0..self.len() as u32).filter(|txn| self.get(*txn).is_ok())
    }

    /// Returns the keys, indexed by key number.
    pub(crate) fn keys(&self) -> &[Packed] {
        &self.keys
    }

    /// Unpacks a key for a message.
    pub(crate) fn key(&self, number: u32) -> Value {
        self.value(self.keys[number as usize])
    }

    /// Unpacks a value for a message.
    pub(crate) fn value(&self, packed: Packed) -> Value {
        self.operations.value_of(packed)
    }

    /// Returns the elements of a list, or an empty list for any other value.
    pub(crate) fn list(&self, packed: Packed) -> List<'a> {
        self.operations.events().list(packed).unwrap_or_default()
    }

    /// Unpacks a list for a message.
    pub(crate) fn list_of(&self, elements: List<'_>) -> Value {
        Value::List(elements.iter().map(|element| self.value(element)).collect())
    }

    pub(crate) fn process(&self, number: u32) -> u64 {
        let operation = self.get(number).operation;
        self.operations.packed(operation as usize).process
    }

    /// Returns a transaction's operation, for messages and witnesses.
    pub(crate) fn operation(&self, number: u32) -> Operation {
        self.operations.get(self.get(number).operation as usize)
    }
}

impl Txn {
    pub(crate) fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok
    }

    pub(crate) fn is_aborted(&self) -> bool {
        self.outcome == Outcome::Fail
    }
}

/// Parses the transactions of a history. Other operations are counted as `strange`.
pub(super) fn txns<'a>(
    operations: &'a Operations<'a>,
    objects: Objects,
    tally: &mut Tally,
) -> Txns<'a> {
    let mut txns = Txns {
        operations,
        all: Vec::with_capacity(operations.len()),
        steps: Vec::with_capacity(count_steps(operations)),
        keys: Vec::new(),
    };
    let mut numbers: FxHashMap<Packed, u32> = FxHashMap::default();
    let events = operations.events();
    let names = Names::new(events, objects);
    let (mut strange, mut reads, mut outcomes) = (0, 0, [0; 3]);
    for number in 0..operations.len() {
        let operation = operations.packed(number);
        let outcome = operation.outcome;
        let answered = events.list(operation.output);
        let steps = answered.or(events.list(operation.input));
        let begin = txns.steps.len();
        let is_read = steps.is_some_and(|steps| {
            steps.iter().all(|value| {
                let step = step(events, value, answered.is_some(), &names);
                step.is_some_and(|(key, kind, value)| {
                    let next = numbers.len() as u32;
                    let key = *numbers.entry(key).or_insert_with(|| {
                        txns.keys.push(key);
                        next
                    });
                    txns.steps.push(Step { key, kind, value });
                    true
                })
            })
        });
        if !is_read {
            txns.steps.truncate(begin);
            strange += 1;
            continue;
        }
        let steps = txns.steps[begin..].iter();
        // An acknowledged transaction must say what it read. Its writes count even if it does not.
        let is_unread = steps.clone().any(|step| step.kind == StepKind::UnknownRead);
        strange += usize::from(is_unread && outcome == Outcome::Ok);
        reads += steps.filter(|step| step.kind == StepKind::Read).count();
        outcomes[outcome as usize] += 1;
        let ended = operation.ended.filter(|_| outcome == Outcome::Ok);
        let ended = ended.map(|ended| ended.position);
        txns.all.push(Txn {
            operation: number as u32,
            steps_end: txns.steps.len() as u32,
            began: operation.invoked.position,
            // A completion before the invocation gives no real-time order.
            ended: ended
                .filter(|ended| *ended >= operation.invoked.position)
                .unwrap_or(NEVER),
            outcome,
        });
    }
    tally.add("transactions", txns.all.len());
    tally.add("acknowledged", outcomes[Outcome::Ok as usize]);
    tally.add("aborted", outcomes[Outcome::Fail as usize]);
    tally.add("of unknown outcome", outcomes[Outcome::Info as usize]);
    tally.add("reads", reads);
    tally.add("strange", strange);
    if strange > 0 {
        let update = match objects {
            Objects::Lists => "append",
            Objects::Registers => "w",
        };
        tally.unknown(format!(
            "no transactions of [f key value] with the f r and {update}: {}",
            amount(strange as u64, "operation")
        ));
    }
    txns
}

fn count_steps(operations: &Operations<'_>) -> usize {
    let inputs = (0..operations.len()).map(|number| operations.packed(number).input);
    let lists = inputs.filter_map(|input| operations.events().list(input));
    lists.map(|steps| steps.len()).sum()
}

/// The names of steps as the history has packed them, which are faster to compare than texts.
struct Names {
    objects: Objects,
    reads: [Option<Packed>; 2],
    writes: [Option<Packed>; 2],
}

impl Names {
    fn new(events: &Events, objects: Objects) -> Self {
        let packed = |name: &str| events.find(&name.into());
        Names {
            objects,
            reads: ["r", "read"].map(packed),
            writes: match objects {
                Objects::Lists => [packed("append"), None],
                Objects::Registers => ["w", "write"].map(packed),
            },
        }
    }
}

fn step(
    events: &Events,
    step: Packed,
    is_known: bool,
    names: &Names,
) -> Option<(Packed, StepKind, Packed)> {
    let step = events.list(step)?;
    let (f, key) = (Some(step.get(0)?), step.get(1)?);
    let kind = match (names.reads.contains(&f), is_known) {
        (true, true) => StepKind::Read,
        (true, false) => StepKind::UnknownRead,
        _ => names.writes.contains(&f).then_some(StepKind::Write)?,
    };
    let value = match step.len() {
        3 => step.get(2)?,
        // A read without a result may omit its value.
        2 if kind == StepKind::UnknownRead => Packed::NIL,
        _ => return None,
    };
    // An unwritten list reads as nil or as an empty list.
    let is_list = || value.is_nil() || events.list(value).is_some();
    (names.objects == Objects::Registers || kind != StepKind::Read || is_list())
        .then_some((key, kind, value))
}

/// The data type that transactions operate on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Objects {
    /// Lists that are appended to.
    Lists,
    /// Registers that are overwritten.
    Registers,
}
