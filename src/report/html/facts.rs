//! Data that the page derives once from a history.

use std::collections::BTreeMap;
use std::sync::Arc;

use faults::evidence::Parameters;
use histories::{Event, FaultSpan, History, Operation, Outcome, Value};

use super::scale::in_ms;
use crate::notes::incidents::NodeExit;
use crate::notes::roles::{Leader, Roles};
use crate::notes::{Note, Noted};

/// The number of fault styles. Further fault kinds reuse them.
const FAULT_STYLES: usize = 6;

/// The history data shown on the page.
pub(super) struct Facts {
    pub operations: Vec<Operation>,
    pub faults: Vec<FaultSpan>,
    /// The active period of each injected fault.
    pub bands: Vec<Band>,
    /// The style number of each injected fault kind.
    pub kinds: BTreeMap<Arc<str>, usize>,
    pub leaders: Vec<Leader>,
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
    pub style: usize,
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
        let kinds = styles(&faults);
        let bands = faults
            .iter()
            .filter_map(|fault| Band::new(fault, &kinds))
            .collect();
        let nemesis: Vec<Event> = history.events.nemesis().collect();
        Facts {
            operations: history.operations().to_vec(),
            faults,
            bands,
            kinds,
            leaders: Roles::among(&nemesis).leaders,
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

    /// Counts the operations with this outcome.
    pub(super) fn count(&self, outcome: Outcome) -> usize {
        self.operations
            .iter()
            .filter(|operation| operation.outcome == outcome)
            .count()
    }

    /// `client 3, process 13`, or only the process where clients are not known.
    pub(super) fn who(&self, operation: &Operation) -> String {
        let process = operation.process;
        match self.clients {
            Some(clients) => format!("client {}, process {process}", process % clients),
            None => format!("process {process}"),
        }
    }
}

impl Band {
    fn new(fault: &FaultSpan, kinds: &BTreeMap<Arc<str>, usize>) -> Option<Self> {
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
            style: kinds.get(&fault.kind).copied().unwrap_or(0),
            label,
            from_ns: inject.time_ns,
            to_ns,
            title,
        })
    }
}

/// A style for each kind: the usual kinds always have the same one.
fn styles(faults: &[FaultSpan]) -> BTreeMap<Arc<str>, usize> {
    const USUAL: [&str; 3] = ["kill", "pause", "partition"];
    let mut kinds = BTreeMap::new();
    let mut others = 0;
    for fault in faults.iter().filter(|fault| fault.inject.is_some()) {
        kinds.entry(fault.kind.clone()).or_insert_with(|| {
            USUAL
                .iter()
                .position(|kind| *kind == &*fault.kind)
                .unwrap_or_else(|| {
                    others += 1;
                    USUAL.len() + (others - 1) % (FAULT_STYLES - USUAL.len())
                })
        });
    }
    kinds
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
pub(super) fn details(facts: &Facts, operation: &Operation) -> String {
    let ms = |ns| in_ms(ns, 6);
    let mut lines = vec![
        describe(operation),
        facts.who(operation),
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
    if let Some(node) = &operation.node {
        lines.push(format!("node {node}"));
    }
    if !operation.path.is_empty() {
        lines.push(format!("tried {}", operation.path.join(", ")));
    }
    if let Some(error) = &operation.error {
        lines.push(format!("error: {error}"));
    }
    lines.push(format!("index {}", operation.invoked.index));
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
