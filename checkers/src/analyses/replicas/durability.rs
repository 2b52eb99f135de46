//! Checks that the writes of committed transactions are still present at the end of a run.
//!
//! Isolation levels without real-time order do not require this, because they may order the final
//! reads before a lost transaction.

use histories::{Event, Operation, Operations, Outcome, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::digests::Digests;
use crate::analyses::descriptor::Patterns;
use crate::analyses::name_of;
use crate::analyses::notes::Rest;
use crate::analyses::tally::Tally;
use crate::results::{Check, Pattern};

const NAME: &str = "durability";
const PATTERNS: Patterns = &[("lost", Pattern::LostWrite)];

/// The last read of a key, with the elements or the value that it found.
struct FinalRead {
    operation: Operation,
    found: FxHashSet<Value>,
}

/// Looks for each committed write in the final read of its key.
pub fn durability(operations: &Operations<'_>, nemesis: &[Event]) -> Check {
    let Some((index, rest)) = super::rest(nemesis) else {
        return Check::unknown(NAME, "the run ended before its final reads");
    };
    let committed = |at_rest: bool| {
        let numbers = (0..operations.len()).filter(move |&number| {
            let one = operations.packed(number);
            one.outcome == Outcome::Ok && (one.invoked.index > index) == at_rest
        });
        numbers.map(|number| operations.get(number))
    };
    let reads = final_reads(committed(true));
    let is_settled = is_settled(&rest);
    let mut tally = Tally::new(NAME, PATTERNS, &["writes", "not read again", "lost"]);
    for writer in committed(false) {
        for (f, key, value) in steps(&writer).filter(|(f, ..)| *f != "r") {
            tally.add("writes", 1);
            let Some(read) = reads.get(key) else {
                tally.add("not read again", 1);
                continue;
            };
            // Any other write to a register may have come later.
            if read.found.contains(value) || f == "w" && !read.found.is_empty() {
                continue;
            }
            let text = || {
                let (writer, reader) = (name_of(&writer), name_of(&read.operation));
                format!("{writer} committed {value}, which the final read, {reader}, does not show")
            };
            let shown_by = [&writer, &read.operation];
            tally.anomaly("lost", is_settled, key, text, &shown_by);
        }
    }
    if !is_settled && tally.count("lost") > 0 {
        tally.unknown(
            "final reads miss committed writes, but their nodes may only be behind \
             (hint: equal digests, by [replicas] of the definition, would tell)",
        );
    }
    if reads.is_empty() && tally.count("writes") > 0 {
        tally.unknown("no final read was answered");
    }
    tally.finish()
}

/// Returns whether no node can be lagging: there is only one, or all reported the same digest.
fn is_settled(rest: &Rest) -> bool {
    let digests = Digests::of(rest);
    match rest.nodes.len() {
        0 => false,
        1 => true,
        nodes => digests.reported.len() == nodes && digests.difference().is_none(),
    }
}

fn final_reads(readers: impl Iterator<Item = Operation>) -> FxHashMap<Value, FinalRead> {
    let mut reads = FxHashMap::default();
    for operation in readers {
        for (_, key, value) in steps(&operation).filter(|(f, ..)| *f == "r") {
            let found = match value {
                Value::Nil => FxHashSet::default(),
                Value::List(elements) => elements.iter().cloned().collect(),
                value => FxHashSet::from_iter([value.clone()]),
            };
            let operation = operation.clone();
            reads.insert(key.clone(), FinalRead { operation, found });
        }
    }
    reads
}

/// Yields the name, key and value of each step.
fn steps(transaction: &Operation) -> impl Iterator<Item = (&str, &Value, &Value)> {
    let steps = transaction.output.as_list().unwrap_or_default().iter();
    steps.filter_map(|step| match step.as_list()? {
        [f, key, value] => Some((f.as_text()?, key, value)),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::Verdict::{Invalid, Unknown, Valid};

    #[test]
    fn a_committed_write_must_be_in_the_final_read_unless_nodes_may_lag() {
        let alone = r#"{"nodes":["n1"]}"#;
        let equal = r#"{"nodes":["n1","n2"],"digests":{"n1":"a","n2":"a"}}"#;
        let differing = r#"{"nodes":["n1","n2"],"digests":{"n1":"a","n2":"b"}}"#;
        let one_digest = r#"{"nodes":["n1","n2"],"digests":{"n1":"a"}}"#;
        for (f, outcome, rest, found, verdict) in [
            ("append", "ok", alone, "[1,7]", Valid),
            ("append", "ok", alone, "[1]", Invalid),
            ("append", "ok", equal, "null", Invalid),
            ("append", "ok", differing, "[1]", Unknown),
            ("append", "ok", one_digest, "[1]", Unknown),
            ("append", "ok", one_digest, "[7]", Valid),
            ("append", "info", alone, "[1]", Valid),
            ("w", "ok", alone, "1", Valid),
            ("w", "ok", alone, "null", Invalid),
        ] {
            let lines = format!(
                r#"{{"process":0,"type":"invoke","f":"txn","value":[["{f}","k",7]]}}
{{"process":0,"type":"{outcome}","f":"txn","value":[["{f}","k",7]]}}
{{"process":"nemesis","type":"info","f":"replicas","value":{rest}}}
{{"process":1,"type":"invoke","f":"txn","value":[["r","k",null]]}}
{{"process":1,"type":"ok","f":"txn","value":[["r","k",{found}]]}}
"#
            );
            let history = histories::read("lines", lines.as_bytes(), None).unwrap();
            let nemesis: Vec<Event> = history.events.nemesis().collect();
            let check = durability(&history.operations(), &nemesis);
            assert_eq!(check.verdict, verdict, "{lines}");
        }
    }
}
