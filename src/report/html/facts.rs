//! Data that the page derives once from a history.

use std::sync::Arc;

use checkers::describe_process;
use faults::evidence::Parameters;
use histories::{Event, EventType, Events, Fault, FaultSpan, History, Operation, Value};

use super::roles;
use crate::judge::words::describe_with;
use crate::notes::ending::rest_index;
use crate::notes::groups::Group;
use crate::notes::incidents::NodeExit;
use crate::notes::roles::{InferredLeader, Leader, Roles};
use crate::notes::{Note, Noted};
use crate::report::clock::{Clock, in_ms};
use crate::terminal::shortened;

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
    /// The times of another tool may count from 1970.
    pub start_ns: u64,
    pub end_ns: u64,
    pub clock: Clock,
    /// Has only the names of the clients.
    pub names: Events,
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
            false => format!("{} {}", it.f, shortened(&readable(&it.value), 80)),
        };
        let mut names = Events::new();
        names.client_names = history.events.client_names.clone();
        Facts {
            names,
            clock: Clock::of(history),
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
            start_ns: match (&history.header.run, history.events.times_ns()) {
                (None, [first, ..]) => *first,
                _ => 0,
            },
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

    /// `process 13 on n2`.
    pub(super) fn who(&self, operation: &Operation) -> String {
        describe_process(&self.names, operation)
    }

    /// Returns an operation's description for a tooltip.
    pub(super) fn details(&self, operation: &Operation) -> String {
        let ended = operation.ended.map(|it| self.clock.moment(it.time_ns));
        format!(
            "operation {}: {}\n{}\ninvoked at {}\n{}",
            operation.invoked.index,
            describe(operation, checkers::brief),
            self.who(operation),
            self.clock.moment(operation.invoked.time_ns),
            match ended {
                Some(at) => format!("{} at {at}", EventType::from(operation.outcome).name()),
                None => "no completion was recorded".to_owned(),
            }
        )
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

/// Formats a key, without quotes if it is a string that no other value looks like.
pub(super) fn plain(key: &Value) -> String {
    let quoted = key.to_string();
    let is_plain = |text: &&str| {
        let is_literal = ["nil", "true", "false"].contains(text) || text.parse::<i64>().is_ok();
        let is_edge = |it: char| " [{".contains(it);
        quoted.len() == text.len() + 2
            && !is_literal
            && !text.starts_with(is_edge)
            && !text.ends_with(' ')
            && !text.is_empty()
    };
    key.as_text()
        .filter(is_plain)
        .map_or(quoted.clone(), str::to_owned)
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
            let values = Vec::from_iter(values.iter().map(readable));
            format!("[{}]", values.join(" "))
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

/// Describes an operation with its key: `read → 7 on key k1-0`. `cut` shortens each value.
pub(super) fn describe(operation: &Operation, cut: impl Fn(&str) -> String) -> String {
    let key = operation
        .key
        .iter()
        .map(|key| format!(" on key {}", cut(&plain(key))));
    describe_with(operation, &cut) + &String::from_iter(key)
}
