//! Checks that all replicas hold the same state after updates have stopped.
//!
//! At the end of a run, every key is read through several nodes. If the system supports it, each
//! node also reports a digest of its whole state. The nemesis event `replicas` marks the point
//! after which nothing changed. Its value has `{keys, nodes}`, plus `{digests, unasked, quiet_ms}`
//! if digests were requested.
//!
//! An update with an unknown outcome may take effect between two of these reads. So differing reads
//! of its key are a violation only if the digests differ too.

mod digests;
mod durability;
mod explain;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use histories::{Event, FaultSpan, Operation, Operations, Outcome, Process, Value};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};

use crate::words::{amount, listed};
use crate::{Check, Findings};
use digests::Digests;
pub use durability::durability;

const NAME: &str = "replicas";
/// Maximum number of differing keys described individually.
const ANOMALIES_MAX: usize = 10;

/// Compares the final states of the nodes. Returns `None` if there is nothing to compare, as in
/// histories from other tools.
pub fn replicas(
    operations: &Operations<'_>,
    nemesis: &[Event],
    faults: &[FaultSpan],
) -> Option<Check> {
    let rest = rest(nemesis)?;
    let digests = Digests::of(&rest.value);
    let compared = compared_at_rest(operations, rest.index);
    if compared.is_empty() && digests.reported.len() + digests.unasked.len() < 2 {
        return None;
    }
    let is_certain = |key: &&Key| key.differs() && (digests.differ() || !key.is_open);
    let differing: Vec<&Key> = compared.iter().filter(is_certain).collect();
    let reads = compared.iter().flat_map(|key| &key.reads);
    let nodes = Vec::from_iter(reads.map(|read| &*read.node).collect::<BTreeSet<_>>());
    let keys_count = rest.value.get("keys").and_then(Value::as_u64).unwrap_or(0);
    let findings = Findings {
        counts: vec![
            ("keys", keys_count),
            ("compared", compared.len() as u64),
            ("nodes", nodes.len() as u64),
            ("differing", differing.len() as u64),
        ],
        latencies: Vec::new(),
        anomalies: (differing.iter().take(ANOMALIES_MAX))
            .map(|key| explain::difference(key, operations, faults))
            .collect(),
    };
    let first = findings.anomalies.first().map(|first| first.text.clone());
    let check = match first {
        Some(first) if digests.differ() => {
            Check::invalid(NAME, format!("{}: {first}", digests.difference()))
        }
        None if digests.differ() => Check::invalid(NAME, digests.difference()),
        Some(first) => Check::invalid(NAME, first),
        None if compared.is_empty() && digests.reported.len() < 2 => Check::unknown(
            NAME,
            "fewer than two nodes reported a digest of their state",
        ),
        None => Check::valid(NAME),
    };
    let through = match nodes.len() {
        0 => "more than one node".to_owned(),
        _ => listed(&nodes),
    };
    let (count, keys) = (compared.len(), amount(keys_count, "key"));
    let mut details = vec![format!("{count} of {keys} read through {through}")];
    details.extend(digests.lines());
    Some(Check {
        findings: Some(findings),
        ..check.with_details(details)
    })
}

/// Returns the event that marks the end of all updates.
fn rest(nemesis: &[Event]) -> Option<&Event> {
    let is_rest = |event: &&Event| event.process == Process::Nemesis && &*event.f == NAME;
    nemesis.iter().rfind(is_rest)
}

/// A key and its final reads.
struct Key {
    key: Value,
    /// The last answer of each node.
    reads: Vec<Read>,
    /// Whether an update of the key has an unknown outcome.
    is_open: bool,
}

struct Read {
    node: Arc<str>,
    operation: Operation,
    /// The value read. Sets are sorted, because nodes may list their elements in any order.
    state: Value,
}

impl Key {
    fn differs(&self) -> bool {
        self.reads
            .windows(2)
            .any(|two| two[0].state != two[1].state)
    }
}

/// Returns the keys read through several nodes after `index`, in order of first use in the run.
fn compared_at_rest(operations: &Operations<'_>, index: u64) -> Vec<Key> {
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
