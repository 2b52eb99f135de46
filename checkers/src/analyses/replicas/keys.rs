//! Collects the final reads of each key.

use std::sync::Arc;

use histories::{Operation, Operations, Outcome, Value};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};

/// A key and its final reads.
pub(super) struct Key {
    pub key: Value,
    /// The last answer of each node.
    pub reads: Vec<Read>,
    /// Whether an update of the key has an unknown outcome.
    pub is_open: bool,
}

pub(super) struct Read {
    pub node: Arc<str>,
    pub operation: Operation,
    /// The value read. Sets are sorted, because nodes may list their elements in any order.
    pub state: Value,
}

impl Key {
    pub(super) fn differs(&self) -> bool {
        self.reads
            .windows(2)
            .any(|two| two[0].state != two[1].state)
    }
}

/// Returns the keys read through several nodes after `index`, in order of first use in the run.
pub(super) fn compared_at_rest(operations: &Operations<'_>, index: u64) -> Vec<Key> {
    // Sets use `add`, while lists use `append`.
    let are_sets = operations.events().symbol("add").is_some();
    // A transaction reads several keys, so its result is not the state of one key.
    let transaction = operations.events().symbol("txn");
    let all = (0..operations.len()).map(|number| (number, operations.packed(number)));
    let at_rest = all
        .clone()
        .rev()
        .take_while(|(_, one)| one.invoked.index >= index);
    let reads: FxHashSet<_> = at_rest.map(|(_, one)| one.f).collect();
    let mut keys: IndexMap<_, Key, FxBuildHasher> = IndexMap::default();
    for (number, packed) in all.filter(|(_, one)| Some(one.f) != transaction) {
        let key = keys.entry(packed.key).or_insert_with(|| Key {
            key: operations.value_of(packed.key),
            reads: Vec::new(),
            is_open: false,
        });
        if packed.invoked.index < index {
            key.is_open |= packed.outcome == Outcome::Info && !reads.contains(&packed.f);
            continue;
        }
        let operation = operations.get(number);
        if let (Outcome::Ok, Some(node)) = (operation.outcome, operation.node.clone()) {
            let mut state = operation.output.clone();
            if let (Value::List(elements), true) = (&mut state, are_sets) {
                elements.sort_unstable();
            }
            key.reads.retain(|read| read.node != node);
            key.reads.push(Read {
                node,
                operation,
                state,
            });
        }
    }
    keys.into_values()
        .filter(|key| key.reads.len() > 1)
        .collect()
}
