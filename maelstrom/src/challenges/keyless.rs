//! The workloads without keys: `echo`, `unique-ids`, `broadcast`, `g-set` and the counters.

use histories::Value;
use seeds::{Purpose, Stream};
use serde_json::{Value as Json, json};
use workloads::{Context, Generator, Invocation, Outcome, Workload};

use super::{Challenge, fresh, operation};
use crate::CallError;
use crate::session::{Session, json_of, value_of};

/// Generates updates and reads with equal probability. A workload with reads ends with one.
pub(super) struct Keyless {
    update: &'static str,
    argument: fn(&mut Stream, i64) -> Value,
    read: Option<&'static str>,
    stream: Stream,
    drawn: i64,
}

impl Keyless {
    pub fn new(
        challenge: &Challenge,
        argument: fn(&mut Stream, i64) -> Value,
        seed: u64,
        context: &Context,
    ) -> Self {
        Keyless {
            update: challenge.operations[0],
            argument,
            read: challenge.read(),
            stream: Stream::new(seed, Purpose::Client, context.client),
            drawn: 0,
        }
    }
}

impl Generator for Keyless {
    fn next(&mut self, context: &Context) -> Invocation {
        match self.read.filter(|_| !self.stream.chance(1, 2)) {
            Some(read) => operation(read, Value::Nil),
            None => operation(
                self.update,
                (self.argument)(&mut self.stream, fresh(context, &mut self.drawn)),
            ),
        }
    }

    fn next_final(&mut self, _: &Context) -> Option<Invocation> {
        self.read.take().map(|read| operation(read, Value::Nil))
    }

    fn observe(&mut self, _: &Invocation, _: &Outcome) {}
}

pub(super) fn echo(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    let answer = session.call("echo", json!({"echo": json_of(&operation.value)}))?;
    session.field(&answer, "echo", "what was sent", |echo| {
        Some(value_of(echo))
    })
}

pub(super) fn generate(session: &mut Session, _: &Invocation) -> Result<Value, CallError> {
    let answer = session.call("generate", json!({}))?;
    session.field(&answer, "id", "not null", |id| {
        (!id.is_null()).then(|| value_of(id))
    })
}

/// Performs a set operation. `one` names the update's element field; `all` the read reply's list.
pub(super) fn set(
    session: &mut Session,
    operation: &Invocation,
    one: &str,
    all: &str,
) -> Result<Value, CallError> {
    if &*operation.f != "read" {
        session.call(&operation.f, json!({one: json_of(&operation.value)}))?;
        return Ok(Value::Nil);
    }
    let answer = session.call("read", json!({}))?;
    session.field(&answer, all, "a list of whole numbers", |list| {
        let elements = crate::session::list(list)?.iter().map(int);
        elements.collect::<Option<_>>().map(Value::List)
    })
}

pub(super) fn counter(session: &mut Session, operation: &Invocation) -> Result<Value, CallError> {
    if &*operation.f != "read" {
        session.call("add", json!({"delta": json_of(&operation.value)}))?;
        return Ok(Value::Nil);
    }
    let answer = session.call("read", json!({}))?;
    session.field(&answer, "value", "a whole number", int)
}

fn int(json: &Json) -> Option<Value> {
    json.as_i64().map(Value::Int)
}
