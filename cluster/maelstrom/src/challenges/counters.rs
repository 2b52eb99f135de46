//! `g-counter` and `pn-counter`: a counter that only grows, and one that also shrinks.

use histories::Value;
use serde_json::json;
use workloads::Invocation;
use workloads::foreign::of_maelstrom;

use super::Challenge;
use super::keyless::{operation, with_reads};
use crate::client::CallError;
use crate::session::{Session, int, json_of};

pub(super) const G_COUNTER: Challenge = Challenge {
    row: of_maelstrom("g-counter"),
    reads: &["read"],
    settles: true,
    based_on: None,
    keys: 1,
    ops_per_key: 1,
    generator: |seed, context, _| {
        with_reads(seed, context, |stream, _| {
            operation("add", stream.below(5).cast_signed().into())
        })
    },
    set_up: None,
    perform,
};

pub(super) const PN_COUNTER: Challenge = Challenge {
    row: of_maelstrom("pn-counter"),
    reads: &["read"],
    settles: true,
    based_on: None,
    keys: 1,
    ops_per_key: 1,
    generator: |seed, context, _| {
        with_reads(seed, context, |stream, _| {
            operation("add", (stream.below(10).cast_signed() - 5).into())
        })
    },
    set_up: None,
    perform,
};

fn perform(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    if &*operation.f != "read" {
        session.call("add", json!({"delta": json_of(&operation.value)}))?;
        return Ok(Value::Nil);
    }
    let answer = session.call("read", json!({}))?;
    session.field(&answer, "value", "a whole number", int)
}
