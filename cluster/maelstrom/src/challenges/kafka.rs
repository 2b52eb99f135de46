//! `kafka`: clients append messages to keyed logs and poll them from an offset.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `send` | the message; the key is the log's | `[offset message]` |
//! | `poll` | map from log to starting offset | map from log to a list of `[offset message]` |
//! | `commit` | map from log to offset | nil |
//! | `list` | list of logs | map from log to offset |

use std::collections::{BTreeMap, BTreeSet};

use histories::Value;
use seeds::{Purpose, Stream};
use serde_json::{Value as Json, json};
use workloads::foreign::of_maelstrom;
use workloads::{Context, Generator, Invocation, Outcome};

use super::Challenge;
use super::keyless::{fresh, operation};
use crate::client::CallError;
use crate::session::{Session, json_of, list};

/// The maximum number of logs in one poll or commit.
const POLLED_MAX: usize = 5;
/// The maximum number of final polls per client. Their time limit usually comes first.
const FINAL_POLLS_MAX: usize = 100_000;

pub(super) const KAFKA: Challenge = Challenge {
    row: of_maelstrom("kafka"),
    reads: &["poll", "list"],
    settles: true,
    based_on: None,
    keys: 4,
    ops_per_key: 16,
    generator: |seed, context, _| Box::new(Consumer::new(seed, context)),
    set_up: None,
    perform,
};

fn perform(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    let value = json_of(&operation.value);
    match &*operation.f {
        "send" => {
            let log = operation.key.as_ref().map(json_of);
            let answer = session.call("send", json!({"key": log, "msg": value}))?;
            let offset = session.field(&answer, "offset", "a whole number", Json::as_i64)?;
            Ok(Value::List(vec![offset.into(), operation.value.clone()]))
        }
        "poll" => {
            let answer = session.call("poll", json!({"offsets": value}))?;
            session.field(
                &answer,
                "msgs",
                "a map from keys to lists of [offset, whole number]",
                messages,
            )
        }
        "commit" => session
            .call("commit_offsets", json!({"offsets": value}))
            .map(|_| Value::Nil),
        _ => {
            let answer = session.call("list_committed_offsets", json!({"keys": value}))?;
            session.field(
                &answer,
                "offsets",
                "a map from keys to whole numbers",
                offsets,
            )
        }
    }
}

/// Converts a log's key to a string, as JSON object keys require.
fn name(log: &Value) -> Value {
    log.to_string().into()
}

fn messages(json: &Json) -> Option<Value> {
    let pair = |pair: &Json| {
        let [offset, message] = &pair.as_array()?[..] else {
            return None;
        };
        let pair = vec![offset.as_i64()?.into(), message.as_i64()?.into()];
        Some(Value::List(pair))
    };
    let log = |(name, pairs): (&String, &Json)| {
        let pairs: Option<Vec<Value>> = list(pairs)?.iter().map(pair).collect();
        Some((name.as_str().into(), Value::List(pairs?)))
    };
    entries(json, log)
}

fn offsets(json: &Json) -> Option<Value> {
    entries(json, |(name, offset)| {
        Some((name.as_str().into(), offset.as_i64()?.into()))
    })
}

fn entries(
    json: &Json,
    read: impl FnMut((&String, &Json)) -> Option<(Value, Value)>,
) -> Option<Value> {
    let fields = json.as_object()?;
    let entries: Option<Vec<(Value, Value)>> = fields.iter().map(read).collect();
    entries.map(Value::Map)
}

/// A generator that sends to the active logs and polls each from its last read offset.
struct Consumer {
    stream: Stream,
    sent: i64,
    /// The next offset to read in each log.
    positions: BTreeMap<String, i64>,
    /// Logs that may have more to poll.
    open: BTreeSet<String>,
    final_polls: usize,
}

impl Consumer {
    fn new(seed: u64, context: &Context) -> Self {
        Consumer {
            stream: Stream::new(seed, Purpose::Client, context.client),
            sent: 0,
            positions: BTreeMap::new(),
            open: BTreeSet::new(),
            final_polls: 0,
        }
    }

    fn slot(&mut self, context: &Context) -> u64 {
        self.stream.below(context.keys.slots())
    }

    fn poll(&mut self, context: &Context) -> Invocation {
        let mut wanted: BTreeMap<String, i64> = BTreeMap::new();
        for _ in 0..=self.stream.below(2) {
            let slot = self.slot(context);
            let log = context.keys.look(slot).to_string();
            let next = self.positions.get(&log).copied().unwrap_or(0);
            wanted.insert(log, next);
        }
        operation("poll", map(&wanted))
    }
}

fn map(offsets: &BTreeMap<String, i64>) -> Value {
    let entries = offsets
        .iter()
        .map(|(log, offset)| (log.as_str().into(), (*offset).into()));
    Value::Map(entries.collect())
}

impl Generator for Consumer {
    fn next(&mut self, context: &Context) -> Invocation {
        match self.stream.below(20) {
            0..9 => {
                let slot = self.slot(context);
                let log = context.keys.take(slot);
                Invocation {
                    key: Some(name(&log)),
                    ..operation("send", fresh(context, &mut self.sent).into())
                }
            }
            9..18 => self.poll(context),
            18 if !self.positions.is_empty() => {
                let read = self.positions.iter().take(POLLED_MAX);
                let read = read
                    .map(|(log, next)| (log.clone(), (*next - 1).max(0)))
                    .collect();
                operation("commit", map(&read))
            }
            _ => {
                let slot = self.slot(context);
                let log = name(&context.keys.look(slot));
                operation("list", Value::List(vec![log]))
            }
        }
    }

    /// Polls each used log from the start until a poll returns nothing.
    fn next_final(&mut self, context: &Context) -> Option<Invocation> {
        if self.final_polls == 0 {
            self.positions.clear();
            self.open = context
                .keys
                .used(FINAL_POLLS_MAX)
                .iter()
                .map(Value::to_string)
                .collect();
        }
        self.final_polls += 1;
        let is_over = self.open.is_empty() || self.final_polls > FINAL_POLLS_MAX;
        let open = std::iter::from_fn(|| self.open.pop_first())
            .take(POLLED_MAX)
            .map(|log| {
                let next = self.positions.get(&log).copied().unwrap_or(0);
                (log, next)
            });
        let wanted: BTreeMap<String, i64> = open.collect();
        (!is_over).then(|| operation("poll", map(&wanted)))
    }

    fn observe(&mut self, operation: &Invocation, outcome: &Outcome) {
        let Outcome::Ok(Value::Map(logs)) = outcome else {
            // A final poll that failed is repeated.
            if let ("poll", Value::Map(wanted)) = (&*operation.f, &operation.value) {
                self.open.extend(
                    wanted
                        .iter()
                        .filter_map(|(log, _)| Some(log.as_text()?.to_owned())),
                );
            }
            return;
        };
        if &*operation.f != "poll" {
            return;
        }
        if let Value::Map(wanted) = &operation.value {
            // A log stays open for as long as polls return messages.
            let has_more = |log: &Value| {
                let found = logs.iter().find(|(name, _)| name == log);
                found.is_some_and(|(_, pairs)| pairs.as_list().is_some_and(|it| !it.is_empty()))
            };
            for (log, _) in wanted {
                let Some(name) = log.as_text() else { continue };
                match has_more(log) {
                    true => self.open.insert(name.to_owned()),
                    false => self.open.remove(name),
                };
            }
        }
        for (log, pairs) in logs {
            let last = pairs
                .as_list()
                .and_then(|pairs| pairs.last()?.as_list()?.first()?.as_int());
            if let (Some(log), Some(last)) = (log.as_text(), last) {
                self.positions
                    .insert(log.to_owned(), last.saturating_add(1));
            }
        }
    }
}
