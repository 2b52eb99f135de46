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

use std::sync::Arc;

use histories::{Event, FaultSpan, Operation, Operations, Outcome, Process, Symbol, Value};
use rustc_hash::FxHashMap;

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
    let keys = read_at_rest(operations, rest.index);
    let compared: Vec<&Key> = keys.iter().filter(|key| key.reads.len() > 1).collect();
    if compared.is_empty() && digests.as_ref().is_none_or(Digests::has_too_few_nodes) {
        return None;
    }
    let states_differ = digests.as_ref().is_some_and(Digests::differ);
    let is_certain = |key: &&&Key| key.differs() && (states_differ || !key.is_open);
    let differing: Vec<&Key> = compared.iter().filter(is_certain).copied().collect();
    let nodes = nodes_of(&compared);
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
    let check = match (&digests, first) {
        (Some(digests), first) if states_differ => {
            let first = first.map_or_else(String::new, |first| format!(": {first}"));
            Check::invalid(NAME, format!("{}{first}", digests.difference()))
        }
        (_, Some(first)) => Check::invalid(NAME, first),
        (Some(digests), None) if compared.is_empty() && digests.count() < 2 => Check::unknown(
            NAME,
            "fewer than two nodes reported a digest of their state",
        ),
        _ => Check::valid(NAME),
    };
    let through = match nodes.len() {
        0 => "more than one node".to_owned(),
        _ => listed(&nodes),
    };
    let keys = amount(keys_count, "key");
    let mut details = vec![format!(
        "{} of {keys} read through {through}",
        compared.len()
    )];
    details.extend(digests.iter().flat_map(Digests::lines));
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
        let mut states = self.reads.iter().map(|read| &read.state);
        let first = states.next();
        states.any(|state| Some(state) != first)
    }
}

/// Returns the keys read after `index`, in order of first use in the run.
fn read_at_rest(operations: &Operations<'_>, index: u64) -> Vec<Key> {
    // Sets use `add`, while lists use `append`.
    let are_sets = operations.events().symbol("add").is_some();
    let count = operations.len();
    let is_before = |number: &usize| operations.packed(*number).invoked.index < index;
    let first = (0..count).position(|number| !is_before(&number));
    let first = first.unwrap_or(count);
    let mut reads: Vec<Symbol> = Vec::new();
    for number in first..count {
        let f = operations.packed(number).f;
        if !reads.contains(&f) {
            reads.push(f);
        }
    }
    // A transaction reads several keys, so its result is not the state of one key.
    let transaction = operations.events().symbol("txn");
    let mut places = FxHashMap::default();
    let mut keys: Vec<Key> = Vec::new();
    for number in 0..count {
        let packed = operations.packed(number);
        if Some(packed.f) == transaction {
            continue;
        }
        let place = *places.entry(packed.key).or_insert_with(|| {
            keys.push(Key {
                key: operations.value_of(packed.key),
                reads: Vec::new(),
                is_open: false,
            });
            keys.len() - 1
        });
        let key = &mut keys[place];
        if number < first {
            key.is_open |= packed.outcome == Outcome::Info && !reads.contains(&packed.f);
        } else if packed.outcome == Outcome::Ok {
            key.add(operations.get(number), are_sets);
        }
    }
    keys.retain(|key| !key.reads.is_empty());
    keys
}

impl Key {
    fn add(&mut self, operation: Operation, is_set: bool) {
        let Some(node) = operation.node.clone() else {
            return;
        };
        let mut state = operation.output.clone();
        if let (Value::List(elements), true) = (&mut state, is_set) {
            elements.sort_unstable();
        }
        self.reads.retain(|read| read.node != node);
        self.reads.push(Read {
            node,
            operation,
            state,
        });
    }
}

/// Returns the nodes through which these keys were read.
fn nodes_of<'a>(keys: &[&'a Key]) -> Vec<&'a str> {
    let reads = keys.iter().flat_map(|key| &key.reads);
    let mut nodes: Vec<&str> = reads.map(|read| &*read.node).collect();
    nodes.sort_unstable();
    nodes.dedup();
    nodes
}
