//! The workload `kafka`: clients append messages to logs, and poll them from an offset.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `send` | a unique number | `[offset message]` |
//! | `poll` | map from the log to the first offset wanted | map from the log to a list of `[offset message]` |
//!
//! The key of an operation names its log. A client resumes each log after the last offset that it
//! has polled. At the end of the run, every log is polled from its beginning to its end.

use std::collections::HashMap;

use checkers::analyses::Analysis;
use histories::Value;
use seeds::{Purpose, Stream};

use super::descriptor::{Draws, Reads, WorkloadKind};
use crate::operation::{Invocation, Outcome};
use crate::workload::{Context, Generator};

/// Sends and polls.
pub(crate) static KAFKA: WorkloadKind = WorkloadKind {
    name: "kafka",
    draws: Draws::Generator {
        operations: &[SEND, POLL],
        new: |seed, context| {
            Box::new(Consumer {
                stream: Stream::new(seed, Purpose::Client, context.client),
                sent: 0,
                positions: HashMap::new(),
            })
        },
    },
    optional: &[],
    reads: Reads::Polls,
    model: None,
    checks: &[Analysis::Kafka],
    initial: || None,
    data: None,
    over_kv: None,
    keys: 2,
    ops_per_key: 400,
};

const SEND: &str = "send";
pub(super) const POLL: &str = "poll";

pub(super) fn poll(log: Value, offset: i64) -> Invocation {
    Invocation {
        f: POLL.into(),
        key: Some(log.clone()),
        value: Value::Map(vec![(log, offset.into())]),
    }
}

/// Returns the poll that continues after this one, unless it has found nothing new.
pub(super) fn next_poll(done: &Invocation, outcome: &Outcome) -> Option<Invocation> {
    Some(poll(done.key.clone()?, next_offset(done, outcome)?))
}

/// A poll that only repeats old messages makes no progress, so the final polls always end.
fn next_offset(done: &Invocation, outcome: &Outcome) -> Option<i64> {
    let (Outcome::Ok(found), log) = (outcome, done.key.as_ref()?.as_text()?) else {
        return None;
    };
    let (from, messages) = (done.value.get(log)?.as_int()?, found.get(log)?.as_list()?);
    let offsets = messages
        .iter()
        .filter_map(|it| it.as_list()?.first()?.as_int());
    offsets.max().filter(|last| *last >= from)?.checked_add(1)
}

struct Consumer {
    stream: Stream,
    sent: i64,
    /// The next offset to poll in each log.
    positions: HashMap<Value, i64>,
}

impl Generator for Consumer {
    fn next(&mut self, context: &Context) -> Invocation {
        let log = context.keys.take(self.stream.below(context.keys.slots()));
        if self.stream.chance(2, 5) {
            let offset = self.positions.get(&log).copied().unwrap_or(0);
            return poll(log, offset);
        }
        let message = self.sent * i64::from(context.clients) + i64::from(context.client);
        self.sent += 1;
        Invocation {
            f: SEND.into(),
            key: Some(log),
            value: message.into(),
        }
    }

    fn observe(&mut self, invocation: &Invocation, outcome: &Outcome) {
        let position = invocation.key.clone().zip(next_offset(invocation, outcome));
        self.positions.extend(position);
    }
}

#[cfg(test)]
mod tests {
    use histories::edn::parse_value;

    use super::*;
    use crate::{KeyRing, Workload};

    #[test]
    fn the_final_polls_go_from_the_beginning_until_nothing_new_comes() {
        let keys = KeyRing::new(1, 9);
        let log = keys.take(0);
        assert_eq!(KAFKA.final_reads(&keys), [poll(log.clone(), 0)]);
        for (messages, next) in [("[4 7] [6 8]", Some(7)), ("", None), ("[3 7]", None)] {
            let found = Outcome::Ok(parse_value(&format!("{{{log} [{messages}]}}")).unwrap());
            assert_eq!(
                KAFKA.next_final_read(&poll(log.clone(), 4), &found),
                next.map(|offset| poll(log.clone(), offset)),
                "{messages}"
            );
        }
    }
}
