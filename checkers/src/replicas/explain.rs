//! Describes how two nodes differ on a key, and since when.

use histories::{FaultSpan, Operation, Operations, Outcome, Point, Value};

use super::{Key, Read};
use crate::model::brief;
use crate::words::listed;
use crate::{Anomaly, Witness};

/// Maximum number of missing or extra elements named.
const ELEMENTS_MAX: usize = 3;

/// Describes a difference, with the reads that show it and the update that a node lacks.
pub(super) fn difference(key: &Key, operations: &Operations<'_>, faults: &[FaultSpan]) -> Anomaly {
    let groups = groups(&key.reads);
    let (most, other) = (&groups[0], &groups[1]);
    let names = |group: &[&Read]| {
        let names: Vec<&str> = group.iter().map(|read| &*read.node).collect();
        listed(&names)
    };
    let (on, not_on) = (names(other), names(most));
    let (known, found) = (&most[0].state, &other[0].state);
    let (what, lacking) = match (known, found) {
        (Value::List(known), Value::List(found)) => {
            let (what, lacking) = compare_lists(known, found);
            (format!("{what} on {on}, not on {not_on}"), lacking)
        }
        _ => (
            format!(
                "is {} on {on}, but {} on {not_on}",
                short(found),
                short(known)
            ),
            Some(known),
        ),
    };
    let mut text = match key.key.is_nil() {
        true => format!("the state {what}"),
        false => format!("key {} {what}", key.key),
    };
    let change = lacking.and_then(|lacking| change_of(key, lacking, operations));
    if let Some(change) = &change {
        text.push_str(&since(change, faults));
    }
    let reads = [most[0], other[0]].map(|read| Witness::from(&read.operation));
    Anomaly {
        kind: "differing",
        is_violation: true,
        key: Some(key.key.clone()).filter(|key| !key.is_nil()),
        text,
        operations: change.iter().map(Witness::from).chain(reads).collect(),
    }
}

fn short(value: &Value) -> String {
    brief(&value.to_string())
}

/// Groups the reads by value, largest group first.
fn groups(reads: &[Read]) -> Vec<Vec<&Read>> {
    let mut groups: Vec<Vec<&Read>> = Vec::new();
    for read in reads {
        match groups.iter_mut().find(|group| group[0].state == read.state) {
            Some(group) => group.push(read),
            None => groups.push(vec![read]),
        }
    }
    groups.sort_by_key(|group| std::cmp::Reverse(group.len()));
    groups
}

/// Describes the missing or extra elements of `found`, and returns one of them if there are any.
fn compare_lists<'a>(known: &'a [Value], found: &'a [Value]) -> (String, Option<&'a Value>) {
    let missing = |from: &'a [Value], all: &[Value]| -> Vec<&'a Value> {
        let all: rustc_hash::FxHashSet<&Value> = all.iter().collect();
        from.iter().filter(|value| !all.contains(value)).collect()
    };
    let name = |values: &[&Value]| {
        let named = values
            .iter()
            .take(ELEMENTS_MAX)
            .map(|value| value.to_string());
        let named: Vec<String> = named.collect();
        match values.len().saturating_sub(ELEMENTS_MAX) {
            0 => listed(&named),
            more => format!("{} and {more} more", named.join(", ")),
        }
    };
    let (lacks, has) = (missing(known, found), missing(found, known));
    match (lacks.first(), has.first()) {
        (Some(first), _) => (format!("lacks {}", name(&lacks)), Some(first)),
        (None, Some(first)) => (format!("has {}", name(&has)), Some(first)),
        (None, None) => ("has its elements in another order".to_owned(), None),
    }
}

/// Finds the last update that could have written this value or added it to a list.
fn change_of(key: &Key, value: &Value, operations: &Operations<'_>) -> Option<Operation> {
    let read = key.reads.first()?;
    let of_key = operations.events().find(&key.key)?;
    let makes = |input: &Value| match input {
        Value::List(pair) => pair.last() == Some(value),
        input => input == value,
    };
    let numbers = (0..operations.len()).rev();
    let mut changes = numbers
        .filter(|number| {
            let packed = operations.packed(*number);
            packed.key == of_key && packed.outcome != Outcome::Fail
        })
        .map(|number| operations.get(number))
        .filter(|operation| operation.f != read.operation.f);
    changes.find(|operation| makes(&operation.input))
}

/// Formats `, since the add of 5 at 12.30 s, 0.20 s after the kill of n2 had ended`.
fn since(change: &Operation, faults: &[FaultSpan]) -> String {
    let seconds = |time_ns: u64| time_ns as f64 / 1e9;
    let at = change.ended.unwrap_or(change.invoked);
    let value = match &change.input {
        Value::List(pair) => pair.last().unwrap_or(&Value::Nil),
        input => input,
    };
    let mut text = format!(
        ", since the {} of {} at {:.2} s",
        change.f,
        short(value),
        seconds(change.invoked.time_ns)
    );
    let begun = |fault: &&FaultSpan| fault.inject.is_some_and(|inject| inject.index < at.index);
    // A fault may outlast one that began later.
    let until = |fault: &&FaultSpan| fault.heal.map_or(u64::MAX, |heal: Point| heal.index);
    if let Some(fault) = faults.iter().filter(begun).max_by_key(until) {
        let targets: Vec<&str> = fault.targets.iter().map(|target| &**target).collect();
        let name = format!("the {} of {}", fault.kind, listed(&targets));
        let when = match fault.heal.filter(|heal| heal.index < change.invoked.index) {
            Some(heal) => {
                let after = seconds(change.invoked.time_ns.saturating_sub(heal.time_ns));
                format!(", {after:.2} s after {name} had ended")
            }
            None => format!(", during {name}"),
        };
        text.push_str(&when);
    }
    text
}
