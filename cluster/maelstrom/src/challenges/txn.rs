//! `txn-list-append` and `txn-rw-register`: transactions of reads and writes of several keys.
//!
//! A transaction is a list of `[f key value]`: `r` reads (the value is `nil` until it is known),
//! `append` adds to the list under the key, `w` writes the register under it.

use histories::Value;
use serde_json::{Value as Json, json};
use workloads::foreign::of_maelstrom;
use workloads::{Invocation, Workload, kinds};

use super::Challenge;
use crate::client::CallError;
use crate::session::{Session, json_of, value_of};
use crate::stats::Remark;

pub(super) const LIST_APPEND: Challenge = Challenge {
    row: of_maelstrom("txn-list-append"),
    reads: &[],
    settles: false,
    based_on: Some(&kinds::LIST_APPEND),
    keys: 10,
    ops_per_key: 16,
    generator: |seed, context, options| kinds::LIST_APPEND.generator(seed, context, options),
    set_up: None,
    perform,
};

pub(super) const RW_REGISTER: Challenge = Challenge {
    row: of_maelstrom("txn-rw-register"),
    reads: &[],
    settles: false,
    based_on: Some(&kinds::RW_REGISTER),
    keys: 10,
    ops_per_key: 16,
    generator: |seed, context, options| kinds::RW_REGISTER.generator(seed, context, options),
    set_up: None,
    perform: perform_registers,
};

fn perform(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    let asked = operation.value.as_list().unwrap_or(&[]);
    let answer = session.call("txn", json!({"txn": json_of(&operation.value)}))?;
    let expected = "the transaction that was asked for, with what its reads found";
    session.field(&answer, "txn", expected, |txn| completed(asked, txn))
}

/// Runs a register transaction and treats a read of 0 as a missing key. Go maps return 0 for
/// missing keys, and no client writes 0.
fn perform_registers(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    let mut done = perform(session, operation)?;
    if let Value::List(steps) = &mut done {
        for step in steps {
            if let Value::List(step) = step
                && let [_, key, value @ Value::Int(0)] = &mut step[..]
            {
                *value = Value::Nil;
                let node = session.node();
                session.client.remark(Remark::ZeroForNull, format!(
                    "node {node} read 0 from key {key}, which is taken as a missing key: the protocol has `null` for that"
                ));
            }
        }
    }
    Ok(done)
}

/// Returns the transaction with its read results, or `None` if it does not match the request.
fn completed(asked: &[Value], answer: &Json) -> Option<Value> {
    let steps = answer.as_array()?;
    if steps.len() != asked.len() {
        return None;
    }
    let same = |(asked, answer): (&Value, &Json)| {
        let answer = value_of(answer);
        let ([f, key, value], [of_f, of_key, of_value]) = (asked.as_list()?, answer.as_list()?)
        else {
            return None;
        };
        let is_read = *f == "r".into();
        (f == of_f && key == of_key && (is_read || value == of_value)).then_some(answer)
    };
    let steps: Option<Vec<Value>> = asked.iter().zip(steps).map(same).collect();
    steps.map(Value::List)
}
