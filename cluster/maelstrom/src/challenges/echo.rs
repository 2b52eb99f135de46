//! `echo`: a node returns what it was sent.

use histories::Value;
use serde_json::json;
use workloads::Invocation;
use workloads::foreign::of_maelstrom;

use super::Challenge;
use super::keyless::{operation, updates};
use crate::client::CallError;
use crate::session::{Session, json_of, value_of};

pub(super) const ECHO: Challenge = Challenge {
    row: of_maelstrom("echo"),
    reads: &[],
    settles: false,
    based_on: None,
    keys: 1,
    ops_per_key: 1,
    generator: |seed, context, _| {
        updates(seed, context, |_, fresh| {
            operation("echo", format!("echo number {fresh}").into())
        })
    },
    set_up: None,
    perform,
};

fn perform(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    let answer = session.call("echo", json!({"echo": json_of(&operation.value)}))?;
    session.field(&answer, "echo", "what was sent", |echo| {
        Some(value_of(echo))
    })
}
