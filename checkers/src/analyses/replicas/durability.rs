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

/// When the value that a register has in the end was written.
#[derive(Default)]
struct Origin {
    writers: u64,
    /// The event index by which all had committed. It is the highest if one has an unknown outcome.
    committed: u64,
    /// The index by which a committed transaction had read the value.
    seen: Option<u64>,
}

impl Origin {
    /// Returns whether `writer` certainly replaced that value.
    fn precedes(&self, writer: &Operation, key: &Value, last: &FinalRead) -> bool {
        let first = steps(writer).find(|(_, own, _)| *own == key);
        let has_read_it = first.is_some_and(|(f, _, value)| f == "r" && last.found.contains(value));
        // A dirty read may come before the commit, so it is used only where that has no known time.
        let was_seen =
            self.committed == u64::MAX && self.seen.is_some_and(|at| at < writer.invoked.index);
        self.writers > 0 && self.committed < writer.invoked.index
            || self.writers == 1 && (has_read_it || was_seen)
    }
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
    let is_settled = is_settled(&rest) || has_one_server(operations);
    let (origins, disturbed) = (origins(operations, &reads), last_disturbance(nemesis));
    let mut tally = Tally::new(NAME, PATTERNS, &["writes", "not read again", "lost"]);
    for writer in committed(false) {
        for (f, key, value) in steps(&writer).filter(|(f, ..)| *f != "r") {
            tally.add("writes", 1);
            let Some(read) = reads.get(key) else {
                tally.add("not read again", 1);
                continue;
            };
            // Without a fault, a model without real time may put a later write first.
            let was_undone = || {
                let origin = origins.get(key);
                Some(writer.invoked.index) < disturbed
                    && origin.is_some_and(|origin| origin.precedes(&writer, key, read))
            };
            if read.found.contains(value) || f == "w" && !read.found.is_empty() && !was_undone() {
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

/// Returns whether one node has answered every transaction, so that no replica has served a read.
fn has_one_server(operations: &Operations<'_>) -> bool {
    let committed = (0..operations.len()).filter(|at| operations.outcome(*at).0 == Outcome::Ok);
    let mut nodes = committed.map(|at| operations.events().node(operations.positions(at).1?));
    let first = nodes.next().flatten();
    first.is_some() && nodes.all(|node| node == first)
}

/// Returns the index of the last event of a fault, or of a node's exit.
fn last_disturbance(nemesis: &[Event]) -> Option<u64> {
    let disturbs = |event: &&Event| event.value.get("phase").is_some() || &*event.f == "node-exit";
    nemesis.iter().rfind(disturbs).map(|event| event.index)
}

fn origins(
    operations: &Operations<'_>,
    reads: &FxHashMap<Value, FinalRead>,
) -> FxHashMap<Value, Origin> {
    let mut origins: FxHashMap<Value, Origin> = FxHashMap::default();
    for operation in operations.iter().filter(|it| it.outcome != Outcome::Fail) {
        let (steps, ended) = match operation.ended.filter(|_| operation.outcome == Outcome::Ok) {
            Some(ended) => (&operation.output, ended.index),
            None => (&operation.input, u64::MAX),
        };
        for (f, key, value) in steps_in(steps).filter(|(f, ..)| ["r", "w"].contains(f)) {
            if reads.get(key).is_some_and(|it| it.found.contains(value)) {
                let origin = origins.entry(key.clone()).or_default();
                if f == "w" {
                    origin.writers += 1;
                    origin.committed = origin.committed.max(ended);
                } else {
                    origin.seen = Some(origin.seen.map_or(ended, |at| at.min(ended)));
                }
            }
        }
    }
    origins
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
    steps_in(&transaction.output)
}

fn steps_in(list: &Value) -> impl Iterator<Item = (&str, &Value, &Value)> {
    let steps = list.as_list().unwrap_or_default().iter();
    steps.filter_map(|step| match step.as_list()? {
        [f, key, value] => Some((f.as_text()?, key, value)),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::Verdict::{Invalid, Unknown, Valid};

    fn note(f: &str, value: &str) -> String {
        format!(r#""process":"nemesis","type":"info","f":"{f}","value":{value}"#)
    }

    /// Each step is an event of a process on the key `k`, a fault, or the rest before the final read.
    fn verdict_on(steps: &str) -> crate::Verdict {
        let fields = |step: &str| match Vec::from_iter(step.split(' '))[..] {
            ["kill"] => note("kill", r#"{"id":1,"phase":"inject","targets":["n1"]}"#),
            ["rest", nodes] => note("replicas", &format!(r#"{{"nodes":[{nodes}]}}"#)),
            [process, kind, ref steps @ ..] => {
                let step = |it: &&str| format!(r#"["{}","k",{}]"#, &it[..1], &it[1..]);
                let steps = Vec::from_iter(steps.iter().map(step)).join(",");
                let node = if process == "9" { "n2" } else { "n1" };
                let client = format!(r#""process":{process},"node":"{node}""#);
                format!(r#"{client},"type":"{kind}","f":"txn","value":[{steps}]"#)
            }
            _ => panic!("{step}"),
        };
        let mut lines = r#"{"format":"whitewater-history","version":1}"#.to_owned() + "\n";
        for (at, step) in steps.split("; ").enumerate() {
            lines += &format!("{{\"index\":{at},\"time\":{at},{}}}\n", fields(step));
        }
        let history = histories::read("lines", lines.as_bytes(), None).unwrap();
        let nemesis: Vec<Event> = history.events.nemesis().collect();
        durability(&history.operations(), &nemesis).verdict
    }

    #[test]
    fn a_register_must_not_return_to_a_value_that_was_certainly_replaced() {
        let (one, two) = ("0 invoke w1; 0 ok w1", "1 invoke w2; 1 ok w2");
        let doubtful = "0 invoke w1; 0 info w1";
        for (before, expected) in [
            (format!("{one}; {two}; kill"), Invalid),
            (format!("{two}; {one}; kill"), Valid),
            (format!("kill; {one}; {two}"), Valid),
            (format!("0 invoke w1; {two}; 0 ok w1; kill"), Valid),
            (format!("{one}; 1 invoke w2; 1 info w2; kill"), Valid),
            (format!("{one}; {two}; 2 invoke w1; 2 info w1; kill"), Valid),
            (format!("{doubtful}; {two}; kill"), Valid),
            (
                format!("{doubtful}; 2 invoke rnull; 2 ok r1; {two}; kill"),
                Invalid,
            ),
            (
                "0 invoke w1; 1 invoke rnull w2; 1 ok r1 w2; 0 ok w1; kill".to_owned(),
                Invalid,
            ),
        ] {
            let steps = format!(r#"{before}; rest "n1"; 8 invoke rnull; 8 ok r1"#);
            assert_eq!(verdict_on(&steps), expected, "{steps}");
        }
        // Process 9 reads through another node, which may lag.
        for (reader, expected) in [(8, Invalid), (9, Unknown)] {
            let read = format!("{reader} invoke rnull; {reader} ok r1");
            let steps = format!(r#"{one}; {two}; kill; rest "n1","n2"; {read}"#);
            assert_eq!(verdict_on(&steps), expected, "{steps}");
        }
    }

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
