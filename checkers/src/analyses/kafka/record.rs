//! What the operations did to each log, in whichever form they were written.

use std::collections::BTreeMap;

use histories::Value;

use crate::analyses::op::Op;

/// How the operations are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// Each poll names its offsets.
    Own,
    /// An operation is a list of steps, and a poll continues where its process left off.
    Jepsen,
}

impl Form {
    /// Chooses between the two names of a finding.
    pub(crate) fn name(self, own: &'static str, jepsen: &'static str) -> &'static str {
        match self {
            Form::Own => own,
            Form::Jepsen => jepsen,
        }
    }

    /// Returns what identifies a log. In Jepsen's form 4 and "4" are one log: JSON has only texts
    /// as the keys of a poll, and Maelstrom writes both.
    pub(crate) fn identity(self, key: &Value) -> Value {
        let text = key.as_text().filter(|_| self == Form::Jepsen);
        let is_plain = |text: &&str| *text == "0" || !text.starts_with(['0', '+', '-']);
        let number = text.filter(is_plain).and_then(|text| text.parse().ok());
        number.map_or_else(|| key.clone(), Value::Int)
    }
}

/// All logs, and the processes that consume them.
pub(super) struct Record<'a> {
    pub form: Form,
    pub logs: BTreeMap<Value, Log<'a>>,
    pub consumers: Consumers<'a>,
}

impl<'a> Record<'a> {
    pub(crate) fn new(form: Form) -> Self {
        Record {
            form,
            logs: BTreeMap::new(),
            consumers: Consumers::default(),
        }
    }

    pub(crate) fn log(&mut self, key: &'a Value) -> &mut Log<'a> {
        let new = || Log {
            key,
            sends: Vec::new(),
            polls: Vec::new(),
            commits: Vec::new(),
            lists: Vec::new(),
        };
        self.logs.entry(self.form.identity(key)).or_insert_with(new)
    }
}

/// What a history in Jepsen's form shows of its consumers.
#[derive(Default)]
pub(super) struct Consumers<'a> {
    /// Whether any process assigns itself logs, or subscribes.
    pub have_assignments: bool,
    pub have_subscriptions: bool,
    /// Whether the file records a seek or a rebalance. `history.txt` never does.
    pub have_seeks: bool,
    pub have_rebalances: bool,
    /// The successful polls, each with the assignment of its process.
    pub polls: Vec<(&'a Op, Option<Assignment<'a>>)>,
    /// The successful polls whose results are not in the file.
    pub blank_polls: Vec<&'a Op>,
    /// Whether a poll has an unknown outcome. It may have consumed messages.
    pub have_unknown_polls: bool,
}

/// An `assign` or a `subscribe`, with its logs.
#[derive(Clone, Copy)]
pub(super) struct Assignment<'a> {
    pub op: &'a Op,
    pub keys: &'a [Value],
}

/// The operations on one log, in order of invocation.
pub(super) struct Log<'a> {
    pub key: &'a Value,
    pub sends: Vec<Send<'a>>,
    pub polls: Vec<Poll<'a>>,
    /// The commits that did not fail.
    pub commits: Vec<(&'a Op, i64)>,
    pub lists: Vec<(&'a Op, Option<i64>)>,
}

/// A message, and its offset if the operation tells it.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub offset: Option<i64>,
    pub message: &'a Value,
}

impl<'a> Entry<'a> {
    /// Reads `[offset message]`, where the offset may be nil.
    pub(crate) fn read(value: &'a Value) -> Option<Self> {
        match value.as_list()? {
            [offset @ (Value::Int(_) | Value::Nil), message] => Some(Entry {
                offset: offset.as_int(),
                message,
            }),
            _ => None,
        }
    }

    pub(crate) fn without_offset(message: &'a Value) -> Self {
        let offset = None;
        Entry { offset, message }
    }
}

pub(super) struct Send<'a> {
    pub op: &'a Op,
    pub message: &'a Value,
    /// What the system answered, or else the message alone.
    pub entry: Entry<'a>,
    /// The send of the log that must have a lower offset.
    pub previous: Option<usize>,
}

/// All that one operation polled from one log.
pub(super) struct Poll<'a> {
    pub op: &'a Op,
    pub start: Origin<'a>,
    /// Each message, with the number of the step that returned it.
    pub entries: Vec<(usize, Entry<'a>)>,
    pub is_subscribed: bool,
    /// Whether the log was taken from the process, or given to it, during the operation.
    pub is_rebalanced: bool,
}

/// Where a poll has to begin.
#[derive(Clone, Copy)]
pub(super) enum Origin<'a> {
    Anywhere,
    Offset(i64),
    After(Position<'a>),
}

/// The last message that a process polled from a log, and what the process has done since.
#[derive(Clone, Copy)]
pub(super) struct Position<'a> {
    pub op: &'a Op,
    pub entry: Entry<'a>,
    pub has_polled_nothing: bool,
    pub has_assigned: bool,
    /// The last poll that failed.
    pub failure: Option<&'a Op>,
}

/// Returns the entries of a map.
pub(super) fn map(value: &Value) -> Option<&[(Value, Value)]> {
    match value {
        Value::Map(entries) => Some(entries),
        _ => None,
    }
}
