//! Data that the page derives once from a history.

use std::sync::Arc;

use faults::evidence::Parameters;
use histories::{Event, Fault, FaultSpan, History, Operation, Outcome, Value};

use super::roles;
use super::scale::in_ms;
use crate::notes::ending::rest_index;
use crate::notes::groups::Group;
use crate::notes::incidents::NodeExit;
use crate::notes::roles::{InferredLeader, Leader, Roles};
use crate::notes::{Note, Noted};

/// The history data shown on the page.
pub(super) struct Facts {
    pub operations: Vec<Operation>,
    /// How many of them are the workload's. The others are the harness's own final reads.
    pub before_final_reads: usize,
    pub faults: Vec<FaultSpan>,
    /// The active period of each injected fault.
    pub bands: Vec<Band>,
    /// What another tool's nemesis did, and when. Such events do not say when a fault ends.
    pub foreign_faults: Vec<(u64, String)>,
    pub leaders: Vec<Leader>,
    /// What the page calls them, which says so if they are inferred.
    pub leader_title: String,
    pub exits: Vec<Exit>,
    pub end_ns: u64,
    /// The number of clients, if the history records it.
    pub clients: Option<u64>,
}

/// The period in which a fault was active.
pub(super) struct Band {
    pub id: u64,
    pub targets: String,
    /// The one program of its targets that it hit.
    pub program: Option<Arc<str>>,
    pub kind: Arc<str>,
    /// Short: `#3 partition halves n1 n2`.
    pub label: String,
    pub from_ns: u64,
    pub to_ns: Option<u64>,
    /// A full one-line description.
    pub title: String,
}

/// A node exit.
pub(super) struct Exit {
    pub at_ns: u64,
    pub node: String,
    pub details: String,
}

impl Facts {
    pub(super) fn new(history: &History) -> Self {
        let faults = history.faults();
        let nemesis: Vec<Event> = history.events.nemesis().collect();
        let operations = history.operations().to_vec();
        let rest = rest_index(&nemesis);
        // An import appends notes of its own.
        let last = operations
            .iter()
            .map(|it| it.ended.unwrap_or(it.invoked).index)
            .max();
        let foreign = nemesis.iter().filter(|it| {
            history.header.run.is_none() && Some(it.index) < last && Fault::try_from(*it).is_err()
        });
        let told = |it: &Event| match it.value.is_nil() {
            true => it.f.to_string(),
            false => format!("{} {}", it.f, shorten(&readable(&it.value), 80)),
        };
        Facts {
            before_final_reads: operations
                .partition_point(|it| rest.is_none_or(|rest| it.invoked.index < rest)),
            foreign_faults: foreign.map(|it| (it.time_ns, told(it))).collect(),
            bands: faults.iter().filter_map(Band::new).collect(),
            leaders: roles::leaders(&Roles::aimed_at(&nemesis), &faults),
            leader_title: match (
                InferredLeader::last(&nemesis),
                Group::main(&nemesis).raft_group(),
            ) {
                (Some(_), _) => "inferred leader".to_owned(),
                (None, Some(raft_group)) => format!("leader of {raft_group}"),
                (None, None) => "leader".to_owned(),
            },
            operations,
            faults,
            exits: NodeExit::all(&nemesis).map(exit).collect(),
            end_ns: history.events.last().map_or(0, |event| event.time_ns),
            clients: history
                .header
                .run
                .as_ref()
                .map(|run| run.clients)
                .filter(|n| *n > 0),
        }
    }

    /// Returns the operation with this index of its invocation.
    pub(super) fn operation(&self, index: u64) -> Option<&Operation> {
        let place = self
            .operations
            .binary_search_by_key(&index, |it| it.invoked.index);
        self.operations.get(place.ok()?)
    }
}

impl Band {
    fn new(fault: &FaultSpan) -> Option<Self> {
        let inject = fault.inject?;
        let to_ns = fault.heal.map(|heal| heal.time_ns);
        let parameters = Parameters::of(&fault.parameters);
        let words = format!("{}{}", fault.kind, parameters.describe("", &fault.targets));
        let words: Vec<&str> = words.split_whitespace().collect();
        let label = format!("#{} {}", fault.id, words.join(" "));
        let from = in_ms(inject.time_ns, 3);
        let to = to_ns.map_or_else(|| "never healed".to_owned(), |ns| in_ms(ns, 3));
        let title = format!(
            "{label}: {from} to {to} ms, {}",
            readable(&fault.parameters)
        );
        Some(Band {
            id: fault.id,
            targets: fault.targets.join(" "),
            program: parameters.program,
            kind: fault.kind.clone(),
            label,
            from_ns: inject.time_ns,
            to_ns,
            title,
        })
    }
}

/// `process 13 on n2`, as the checkers say it.
pub(super) fn who(operation: &Operation) -> String {
    let node = operation.node.iter().map(|node| format!(" on {node}"));
    format!("process {}{}", operation.process, String::from_iter(node))
}

fn exit(noted: Noted<NodeExit>) -> Exit {
    let (node, details) = match noted.note {
        Ok(exit) => (exit.node, exit.text),
        Err(value) => ("?".to_owned(), readable(&value)),
    };
    Exit {
        at_ns: noted.time_ns,
        node,
        details,
    }
}

/// Formats a value, without quotes if it is a string.
pub(super) fn plain(value: &Value) -> String {
    value
        .as_text()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// Formats a value for display: `shape: one, cut: [[n1 n2] [n2 n1]]`. Strings are quoted unless
/// they are simple names. The output is not meant to be parsed.
pub(super) fn readable(value: &Value) -> String {
    let name = |text: &str| {
        let usual = |c: char| c.is_alphanumeric() || "-_.:/→".contains(c);
        !text.is_empty() && text.chars().all(usual)
    };
    match value {
        Value::Text(text) if name(text) => text.to_string(),
        Value::List(values) => {
            format!(
                "[{}]",
                values.iter().map(readable).collect::<Vec<_>>().join(" ")
            )
        }
        Value::Map(entries) => {
            let entry = |(key, value): &(Value, Value)| {
                let value_text = readable(value);
                let braces = matches!(value, Value::Map(_));
                let (open, close) = if braces { ("{", "}") } else { ("", "") };
                format!("{}: {open}{value_text}{close}", readable(key))
            };
            entries.iter().map(entry).collect::<Vec<_>>().join(", ")
        }
        other => other.to_string(),
    }
}

/// `ok`, `fail` or `info`.
pub(super) fn outcome_name(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Ok => "ok",
        Outcome::Fail => "fail",
        Outcome::Info => "info",
    }
}

/// Describes an operation: `read k1-0 → 7`, `write k1-0 8`, `cas k1-0 7 to 8 → ?`.
pub(super) fn describe(operation: &Operation) -> String {
    let mut text = operation.f.to_string();
    if let Some(key) = &operation.key {
        text = format!("{text} {}", plain(key));
    }
    match (&*operation.f, operation.input.as_list()) {
        _ if operation.input.is_nil() => {}
        ("cas", Some([old, new])) => text = format!("{text} {old} to {new}"),
        _ => text = format!("{text} {}", operation.input),
    }
    match operation.outcome {
        Outcome::Fail => text + " → failed",
        Outcome::Info => text + " → ?",
        Outcome::Ok => {
            let repeats = operation.output.is_nil() || operation.output == operation.input;
            if repeats && !operation.input.is_nil() {
                return text;
            }
            format!("{text} → {}", operation.output)
        }
    }
}

/// Returns an operation's full description for a tooltip.
pub(super) fn details(operation: &Operation) -> String {
    let ms = |ns| in_ms(ns, 6);
    let mut lines = vec![
        describe(operation),
        who(operation),
        format!(
            "{}, invoked at {} ms",
            outcome_name(operation.outcome),
            ms(operation.invoked.time_ns)
        ),
    ];
    match operation.ended {
        Some(ended) => {
            let took = ended.time_ns.saturating_sub(operation.invoked.time_ns);
            lines.push(format!(
                "ended at {} ms, after {} ms",
                ms(ended.time_ns),
                ms(took)
            ));
        }
        None => lines.push("no completion was recorded".to_owned()),
    }
    if !operation.path.is_empty() {
        lines.push(format!("tried {}", operation.path.join(", ")));
    }
    if let Some(error) = &operation.error {
        lines.push(format!("error: {error}"));
    }
    lines.push(format!("operation {}", operation.invoked.index));
    lines.join("\n")
}

/// Truncates text to `characters`, ending with an ellipsis.
pub(super) fn shorten(text: &str, characters: usize) -> String {
    if text.chars().count() <= characters {
        return text.to_owned();
    }
    text.chars()
        .take(characters.saturating_sub(1))
        .chain(['…'])
        .collect()
}
