//! `unique-ids`: nodes hand out values that no node hands out again.

use histories::Value;
use serde_json::json;
use workloads::Invocation;
use workloads::foreign::of_maelstrom;

use super::Challenge;
use super::keyless::{operation, updates};
use crate::client::CallError;
use crate::session::{Session, value_of};

pub(super) const UNIQUE_IDS: Challenge = Challenge {
    row: of_maelstrom("unique-ids"),
    reads: &[],
    settles: false,
    based_on: None,
    keys: 1,
    ops_per_key: 1,
    generator: |seed, context, _| updates(seed, context, |_, _| operation("generate", Value::Nil)),
    set_up: None,
    perform,
};

fn perform(session: &mut Session, _: &Invocation) -> Result<Value, CallError> {
    let answer = session.call("generate", json!({}))?;
    session.field(&answer, "id", "not null", |id| {
        (!id.is_null()).then(|| value_of(id))
    })
}
