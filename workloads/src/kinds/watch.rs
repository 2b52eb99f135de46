//! The workload `watch`: some clients write keys, and the others watch every change.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `put` | a unique value | the revision of the write |
//! | `watch` | the first revision wanted | the `[revision value]` events received, in order |
//!
//! Odd-numbered clients watch, and resume after the last revision that they received. At the end of
//! the run, every key is watched from its first revision.

use std::collections::HashMap;
use std::sync::Arc;

use checkers::analyses::Analysis;
use histories::Value;
use seeds::{Purpose, Stream};

use super::descriptor::{Draws, Reads, WorkloadKind};
use crate::data::Data;
use crate::operation::{Invocation, Outcome};
use crate::workload::{Context, Generator};

/// Puts and watches.
pub(crate) static WATCH: WorkloadKind = WorkloadKind {
    name: "watch",
    draws: Draws::Generator {
        operations: &["put", "watch"],
        new: |seed, context| {
            Box::new(Follower {
                stream: Stream::new(seed, Purpose::Client, context.client),
                counter: 0,
                next: HashMap::new(),
                put: "put".into(),
                watch: "watch".into(),
            })
        },
    },
    optional: &[],
    reads: Reads::From("watch", FIRST_REVISION),
    model: None,
    checks: &[Analysis::Watch],
    initial: || None,
    data: Some(Data::Watch),
    over_kv: None,
    keys: 2,
    ops_per_key: 500,
};

const FIRST_REVISION: i64 = 1;

/// How a client's error starts when the requested revision is gone. The oldest one left follows.
pub(crate) const COMPACTED: &str = "the watch begins before revision ";

fn compacted_at(error: &str) -> Option<i64> {
    error
        .split_once(COMPACTED)?
        .1
        .split(',')
        .next()?
        .parse()
        .ok()
}

/// Generates puts or watches, depending on the client's number.
struct Follower {
    stream: Stream,
    counter: i64,
    /// The next revision to watch for each key.
    next: HashMap<Value, i64>,
    put: Arc<str>,
    watch: Arc<str>,
}

impl Generator for Follower {
    fn next(&mut self, context: &Context) -> Invocation {
        let slot = self.stream.below(context.keys.slots());
        let alone = context.clients == 1 && self.stream.chance(1, 2);
        let key = context.keys.take(slot);
        let (f, value) = if alone || context.client % 2 == 1 {
            let next = self.next.get(&key).copied();
            (&self.watch, next.unwrap_or(FIRST_REVISION).into())
        } else {
            self.counter += 1;
            (
                &self.put,
                format!("{}.{}", context.client, self.counter).into(),
            )
        };
        Invocation {
            f: f.clone(),
            key: Some(key),
            value,
        }
    }

    fn observe_error(&mut self, invocation: &Invocation, error: &str) {
        if let (Some(key), Some(oldest)) = (&invocation.key, compacted_at(error)) {
            self.next.insert(key.clone(), oldest);
        }
    }

    fn observe(&mut self, invocation: &Invocation, outcome: &Outcome) {
        let ("watch", Outcome::Ok(Value::List(events)), Some(key)) =
            (&*invocation.f, outcome, &invocation.key)
        else {
            return;
        };
        let revisions = events
            .iter()
            .filter_map(|event| event.as_list()?.first()?.as_int());
        if let Some(newest) = revisions.max() {
            self.next.insert(key.clone(), newest.saturating_add(1));
        }
    }
}
