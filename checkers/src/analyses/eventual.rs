//! Checks eventually consistent sets: every known element must reach every node.
//!
//! Only final reads must be complete: the marked ones, if the history has marks. Otherwise a read is
//! final if it began after the nodes had time to settle or, if the history does not record that,
//! after the last acknowledged add completed.

use std::collections::{BTreeMap, BTreeSet};

use histories::{Events, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::descriptor::{Descriptor, Start};
use super::finals::Finals;
use super::op::{Op, by_key, judge_origin, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};

pub(super) static EVENTUAL_SET: Descriptor = Descriptor {
    name: "eventual-set",
    check: |operations, context| {
        check(
            &ops(operations),
            &Finals::of(operations, context),
            operations.events(),
        )
    },
    object: Object::Set,
    is_of_transactions: false,
    is_by_key: false,
    implied_by: None,
    start: Start::Empty,
    reads: &["read"],
    patterns: &[
        ("lost", Pattern::LostWrite),
        ("duplicated", Pattern::AppliedTwice),
        ("unexpected", Pattern::OutOfNowhere),
    ],
};

const COUNTS: [&str; 9] = [
    "attempts",
    "acknowledged",
    "last reads",
    "known",
    "lost",
    "missing",
    "duplicated",
    "unexpected",
    "strange",
];

/// Checks the final reads in a history of `add` (or `broadcast`) and `read`.
fn check(ops: &[Op], finals: &Finals, history: &Events) -> Check {
    let mut tally = Tally::of(&EVENTUAL_SET, &COUNTS);
    for (key, ops) in by_key(ops) {
        let set = Set::of(key, &ops, &mut tally);
        set.judge_end(key, &ops, finals, history, &mut tally);
    }
    tally.require("acknowledged", "no add was acknowledged");
    tally.finish_about("sets")
}

#[derive(Default)]
struct Set<'a> {
    /// The first add of each element that did not fail.
    adds: FxHashMap<&'a Value, &'a Op>,
    /// The index at which the last acknowledged add completed.
    added_by: Option<u64>,
    reads: Vec<(&'a Op, &'a [Value])>,
    /// The elements that final reads must contain. Each has a witness: its acknowledged add, or a
    /// read that returned it.
    known: FxHashMap<&'a Value, &'a Op>,
}

impl<'a> Set<'a> {
    /// Classifies the operations, and checks that reads have only added elements, once each.
    fn of(key: &Value, ops: &[&'a Op], tally: &mut Tally) -> Self {
        let mut set = Set::default();
        for &op in ops {
            match (&*op.f, op.output.as_list()) {
                ("add" | "broadcast", _) => {
                    tally.add("attempts", 1);
                    if op.may_have_happened() {
                        set.adds.entry(&op.input).or_insert(op);
                    }
                    if op.is_ok() {
                        tally.add("acknowledged", 1);
                        set.known.entry(&op.input).or_insert(op);
                        set.added_by = set.added_by.max(op.done());
                    }
                }
                ("read", _) if !op.is_ok() => {}
                ("read", _) if op.output.is_nil() => set.reads.push((op, &[])),
                ("read", Some(elements)) => set.reads.push((op, elements)),
                _ => tally.add("strange", 1),
            }
        }
        for &(read, elements) in &set.reads {
            let mut seen = FxHashSet::default();
            for element in elements {
                if !seen.insert(element) {
                    let text = || format!("{read} found {element} twice");
                    tally.violation("duplicated", key, text, &[read]);
                }
                let add = set.adds.get(element);
                if add.is_some() {
                    set.known.entry(element).or_insert(read);
                }
                let found = (read, format_args!("found {element}"));
                judge_origin(key, found, (add.copied(), "added"), tally);
            }
        }
        tally.add("known", set.known.len());
        set
    }

    /// Checks that each node has a final read, and that it contains every known element.
    fn judge_end(
        &self,
        key: &Value,
        ops: &[&Op],
        finals: &Finals,
        history: &Events,
        tally: &mut Tally,
    ) {
        let mut last: BTreeMap<Place<'_>, (&Op, FxHashSet<&Value>)> = BTreeMap::new();
        for &(read, elements) in &self.reads {
            if finals.contains(read, self.added_by) {
                last.insert(Place::of(read), (read, elements.iter().collect()));
            }
        }
        tally.add("last reads", last.len());
        let mut is_too_early = false;
        let is_lacking = |element: &Value| last.values().any(|(_, found)| !found.contains(element));
        let lacking = self.known.iter().filter(|(element, _)| is_lacking(element));
        for (element, &witness) in BTreeMap::from_iter(lacking) {
            // An add with an unknown outcome may have begun only after a final read.
            let (early, lacking): (Vec<_>, Vec<_>) = (last.iter())
                .filter(|(_, (_, found))| !found.contains(element))
                .map(|(place, (read, _))| (place, *read))
                .partition(|(_, read)| read.precedes(self.adds[element]));
            is_too_early |= !early.is_empty();
            let (places, reads): (Vec<&Place<'_>>, Vec<&Op>) = lacking.into_iter().unzip();
            if !reads.is_empty() {
                let is_lost = reads.len() == last.len();
                let kind = if is_lost { "lost" } else { "missing" };
                let text = || {
                    let places =
                        Vec::from_iter(places.iter().map(|it| it.name(history))).join(", ");
                    format!(
                        "element {element} was added or read by {witness}, but is missing from the last read of {places}"
                    )
                };
                tally.violation(kind, key, text, &[vec![witness], reads].concat());
            }
        }
        if is_too_early {
            tally.unknown("a last read ended before the add of a known element began");
        }
        // A node without a final read may lack any element.
        let nodes = ops.iter().filter_map(|op| op.node.as_deref());
        let mut silent = Vec::from_iter(nodes.collect::<BTreeSet<&str>>());
        silent.retain(|node| !last.contains_key(&Place::Node(node)));
        if last.is_empty() {
            tally.unknown(finals.why_none());
        } else if !silent.is_empty() {
            let silent = silent.join(", ");
            tally.unknown(format!("no last read of {silent} was answered"));
        }
    }
}

/// Where a read was made: on its node, or else by its process.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Place<'a> {
    Node(&'a str),
    Process(u64),
}

impl<'a> Place<'a> {
    fn of(op: &'a Op) -> Self {
        op.node
            .as_deref()
            .map_or(Place::Process(op.process), Place::Node)
    }

    fn name(&self, history: &Events) -> String {
        match self {
            Place::Node(node) => (*node).to_owned(),
            Place::Process(process) => format!("process {}", history.client(*process)),
        }
    }
}

#[cfg(test)]
mod tests {
    use histories::{Operation, Outcome, Point};

    use super::*;
    use crate::results::Verdict;

    /// Parses operations separated by `;`, such as `n1 0-1 add 5` or `n1 2-3 read 5 6`. An `add?`
    /// has an unknown outcome, and an `add!` failed.
    fn operations(row: &str) -> Vec<Op> {
        let operation = |text: &str| {
            let words: Vec<&str> = text.split_whitespace().collect();
            let (from, to) = words[1].split_once('-').expect("two events");
            let point = |index: &str| {
                let index = index.parse().expect("an event");
                let time_ns = index;
                Point { index, time_ns }
            };
            let numbers: Vec<Value> = words[3..]
                .iter()
                .map(|word| Value::Int(word.parse().expect("a number")))
                .collect();
            let f = words[2].trim_end_matches(['?', '!']);
            let is_read = f == "read";
            Operation {
                process: 0,
                f: f.into(),
                key: None,
                input: if is_read {
                    Value::Nil
                } else {
                    numbers[0].clone()
                },
                output: if is_read {
                    Value::List(numbers)
                } else {
                    Value::Nil
                },
                outcome: match words[2] {
                    "add?" => Outcome::Info,
                    "add!" => Outcome::Fail,
                    _ => Outcome::Ok,
                },
                invoked: point(from),
                ended: Some(point(to)),
                node: Some(words[0].into()),
                error: None,
                path: Vec::new(),
                line: None,
            }
        };
        row.split(';').map(operation).map(Op).collect()
    }

    #[test]
    fn final_reads_must_contain_every_known_element() {
        use Verdict::{Invalid, Unknown, Valid};
        let rows = [
            ("a 0-1 add 1; a 2-3 read 1", None, Valid, ""),
            (
                "a 0-1 add 1; b 2-3 read; b 4-5 read 1; a 6-7 read 1",
                None,
                Valid,
                "",
            ),
            // An acknowledged retry counts.
            (
                "a 0-1 add? 1; a 2-3 add 1; a 4-5 add 2; a 6-7 read 2",
                None,
                Invalid,
                "missing from the last read",
            ),
            // Only final reads must be up to date.
            (
                "a 0-1 add 1; b 2-3 read; b 8-9 read 1; a 8-10 read 1",
                Some(8),
                Valid,
                "",
            ),
            (
                "a 0-1 add 1; b 2-3 read 1; b 8-9 read 1",
                Some(8),
                Unknown,
                "read of a was",
            ),
            (
                "a 0-1 add 1; a 2-3 read 1",
                Some(8),
                Unknown,
                "no read began",
            ),
            (
                "a 0-1 add 1; a 8-9 read 1; b 8-10 read",
                Some(8),
                Invalid,
                "missing (1)",
            ),
            (
                "a 0-1 add 1; a 8-9 read; b 8-10 read",
                Some(8),
                Invalid,
                "lost (1)",
            ),
            // An add with an unknown outcome must reach all nodes once any node has shown it.
            (
                "a 0-1 add 9; a 0-2 add? 1; a 8-9 read 9; b 8-10 read 9",
                Some(8),
                Valid,
                "",
            ),
            (
                "a 0-1 add 9; a 0-2 add? 1; a 8-9 read 9 1; b 8-10 read 9",
                Some(8),
                Invalid,
                "missing (",
            ),
            (
                "a 0-1 add 9; a 0-2 add? 1; a 4-5 read 9 1; a 8-9 read 9",
                Some(8),
                Invalid,
                "lost",
            ),
            (
                "a 0-1 add 9; a 0-2 add! 1; a 8-9 read 9 1",
                Some(8),
                Invalid,
                "unexpected",
            ),
            ("a 0-1 add 9; a 2-3 read 9 7", None, Invalid, "unexpected"),
            ("a 0-1 add 9; a 2-3 read 9 9", None, Invalid, "duplicated"),
            (
                "a 0-2 add? 1; a 8-9 read",
                Some(8),
                Unknown,
                "no add was acknowledged",
            ),
        ];
        for (row, settled, verdict, expected_reason) in rows {
            let check = check(
                &operations(row),
                &settled.map_or(Finals::AfterUpdates, Finals::Settled),
                &Events::default(),
            );
            assert_eq!(check.verdict, verdict, "{row}: {check:?}");
            let reason = check.reason.clone().unwrap_or_default();
            assert!(reason.contains(expected_reason), "{row}: {check:?}");
        }
    }

    #[test]
    fn a_read_cannot_miss_an_element_that_was_added_after_it() {
        let start = "a 0-1 add 9; b 2-3 read 9; a 4-5 add? 1; a 6-7 read 9 1";
        for (end, verdict) in [
            ("", Verdict::Unknown),
            ("; b 8-9 read 9 1", Verdict::Valid),
            ("; b 8-9 read 9", Verdict::Invalid),
        ] {
            let check = check(
                &operations(&format!("{start}{end}")),
                &Finals::AfterUpdates,
                &Events::default(),
            );
            assert_eq!(check.verdict, verdict, "{check:?}");
        }
    }
}
