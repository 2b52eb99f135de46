//! `lin-kv`: linearizable integer registers with integer keys.
//!
//! Missing-key and precondition errors are recorded as observations. The checker can therefore
//! catch a node that forgets a key or rejects every compare-and-set.

use histories::Value;
use serde_json::{Value as Json, json};
use workloads::foreign::of_maelstrom;
use workloads::kinds::REGISTER;
use workloads::{Context, Generator, Invocation, Outcome, Workload};

use super::Challenge;
use crate::client::CallError;
use crate::errors::{KEY_DOES_NOT_EXIST, PRECONDITION_FAILED};
use crate::session::{Session, json_of, value_of};

pub(super) const LIN_KV: Challenge = Challenge {
    row: of_maelstrom("lin-kv"),
    reads: &["read"],
    settles: false,
    based_on: Some(&REGISTER),
    keys: 3,
    ops_per_key: 200,
    generator: |seed, context, options| {
        Box::new(Registers(REGISTER.generator(seed, context, options)))
    },
    set_up: None,
    perform,
};

fn perform(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    let key = operation.key.as_ref().map(json_of);
    let value = &operation.value;
    match &*operation.f {
        "read" => {
            let read = session.call("read", json!({"key": key}));
            let read = read.and_then(|answer| {
                session.field(&answer, "value", "there", |value| Some(value_of(value)))
            });
            observed(read, &[KEY_DOES_NOT_EXIST], &Value::Nil)
        }
        "write" => session
            .call("write", json!({"key": key, "value": json_of(value)}))
            .map(|_| Value::Nil),
        _ => {
            let ends = value.as_list().unwrap_or(&[]);
            let end = |at: usize| ends.get(at).map_or(Json::Null, json_of);
            let fields = json!({"key": key, "from": end(0), "to": end(1)});
            let swapped = session.call("cas", fields).map(|_| true.into());
            observed(
                swapped,
                &[KEY_DOES_NOT_EXIST, PRECONDITION_FAILED],
                &false.into(),
            )
        }
    }
}

/// Converts an error reply with one of `codes` into the observation `result`.
fn observed(
    called: Result<Value, CallError>,
    codes: &[i64],
    result: &Value,
) -> Result<Value, CallError> {
    match called {
        Err(CallError::Error(error)) if codes.contains(&error.code) => Ok(result.clone()),
        other => other,
    }
}

/// Wraps the `register` generator. The protocol cannot express a compare-and-set that expects a
/// missing key, so such an operation expects -1, which is never written.
struct Registers(Box<dyn Generator>);

impl Generator for Registers {
    fn next(&mut self, context: &Context) -> Invocation {
        let mut operation = self.0.next(context);
        if let Value::List(ends) = &mut operation.value
            && let Some(from @ Value::Nil) = ends.first_mut()
        {
            *from = Value::Int(-1);
        }
        operation
    }

    fn observe(&mut self, operation: &Invocation, outcome: &Outcome) {
        self.0.observe(operation, outcome);
    }
}
