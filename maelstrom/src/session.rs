//! Client sessions, which turn a node's replies into operation outcomes.

use std::pin::Pin;

use faults::Name;
use histories::Value;
use serde_json::Value as Json;
use workloads::{Completion, Invocation, Outcome, Workload};

use crate::exact::as_verbatim;
use crate::{Body, CallError, Challenge, Client, Net};

/// A client bound to one node. It is used until an operation has an unknown outcome.
pub struct Session {
    pub(crate) client: Client,
    node: Name,
    timeout_ms: u64,
}

impl Session {
    /// Opens a session with a new client.
    pub fn new(net: &Net, node: Name, timeout_ms: u64) -> Self {
        Session {
            client: Client::new(net),
            node,
            timeout_ms,
        }
    }

    /// Returns the session's node.
    pub fn node(&self) -> &Name {
        &self.node
    }

    /// Performs one operation, blocking until it completes.
    ///
    /// # Errors
    /// Returns a message if the reply violates the protocol.
    pub(crate) fn invoke(
        &mut self,
        challenge: &Challenge,
        operation: &Invocation,
    ) -> Result<Completion, String> {
        let called = (challenge.perform)(self, operation);
        let error = called
            .as_ref()
            .err()
            .map(|error| self.client.explain(error).into());
        let outcome = outcome(called, !challenge.is_read(operation))?;
        Ok(Completion {
            outcome,
            node: Some(self.node.clone()),
            path: Vec::new(),
            error,
        })
    }

    pub(crate) fn call(&mut self, kind: &str, fields: Json) -> Result<Body, CallError> {
        self.client.call(&self.node, kind, fields, self.timeout_ms)
    }

    pub(crate) fn field<T>(
        &self,
        answer: &Body,
        name: &str,
        expected: &str,
        read: impl FnOnce(&Json) -> Option<T>,
    ) -> Result<T, CallError> {
        Client::field(&self.node, answer, name, expected, read)
    }
}

/// Classifies a call's result. A definite error, or any error reply to a read, is `Fail`. Other
/// error replies and timeouts are `Info`.
fn outcome(called: Result<Value, CallError>, changes: bool) -> Result<Outcome, String> {
    match called {
        Ok(value) => Ok(Outcome::Ok(value)),
        Err(CallError::Error(error)) if error.is_definite() || !changes => Ok(Outcome::Fail),
        Err(CallError::Error(_) | CallError::Timeout(_)) => Ok(Outcome::Info),
        Err(CallError::Wrong(why)) => Err(why),
    }
}

/// An asynchronous client for the run's driver. It needs a `tokio` runtime.
pub struct NodeClient {
    net: Net,
    challenge: &'static Challenge,
    node: Name,
    timeout_ms: u64,
    session: Option<Session>,
}

impl NodeClient {
    /// Creates a client that sends its requests to `node`.
    pub fn new(net: &Net, challenge: &'static Challenge, node: Name, timeout_ms: u64) -> Self {
        NodeClient {
            net: net.clone(),
            challenge,
            node,
            timeout_ms,
            session: None,
        }
    }

    fn fresh_session(&self) -> Session {
        Session::new(&self.net, self.node.clone(), self.timeout_ms)
    }

    async fn operate(&mut self, operation: Invocation) -> Result<Completion, String> {
        let mut session = self.session.take().unwrap_or_else(|| self.fresh_session());
        let challenge = self.challenge;
        let asked =
            tokio::task::spawn_blocking(move || (session.invoke(challenge, &operation), session));
        let (completion, session) = asked
            .await
            .map_err(|error| format!("a client failed: {error}"))?;
        self.session = Some(session);
        completion
    }
}

impl workloads::Client for NodeClient {
    fn open(&mut self, _: u64) {
        self.session = Some(self.fresh_session());
    }

    fn invoke<'a>(
        &'a mut self,
        invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>> {
        Box::pin(async move {
            self.operate(invocation.clone())
                .await
                .unwrap_or_else(|why| {
                    let error = Some(why.as_str().into());
                    self.net.fail(why);
                    Completion {
                        outcome: Outcome::Info,
                        node: Some(self.node.clone()),
                        path: Vec::new(),
                        error,
                    }
                })
        })
    }
}

/// Reads a list from a reply. Accepts `null`, which Go writes for a nil slice.
pub(crate) fn list(json: &Json) -> Option<&[Json]> {
    match json {
        Json::Null => Some(&[]),
        _ => json.as_array().map(Vec::as_slice),
    }
}

/// Converts JSON to a history value. Fractions and huge numbers keep their original text.
pub(crate) fn value_of(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Bool(truth) => (*truth).into(),
        Json::Number(number) => match number.as_i64() {
            Some(number) => number.into(),
            None => number.to_string().into(),
        },
        Json::String(text) => text.as_str().into(),
        Json::Array(elements) => Value::List(elements.iter().map(value_of).collect()),
        Json::Object(fields) => {
            if let Some(text) = as_verbatim(fields) {
                return text.into();
            }
            let field = |(name, json): (&String, &Json)| (name.as_str().into(), value_of(json));
            Value::Map(fields.iter().map(field).collect())
        }
    }
}

/// Converts a history value to JSON.
pub(crate) fn json_of(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(truth) => (*truth).into(),
        Value::Int(number) => (*number).into(),
        Value::Text(text) => (&**text).into(),
        Value::List(values) => values.iter().map(json_of).collect(),
        Value::Map(entries) => {
            let entry = |(key, value): &(Value, Value)| {
                let name = key.as_text().map_or_else(|| key.to_string(), str::to_owned);
                (name, json_of(value))
            };
            Json::Object(entries.iter().map(entry).collect())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ErrorReply;

    #[test]
    fn an_outcome_is_never_guessed() {
        let error = |code| Err(CallError::Error(ErrorReply { code, text: None }));
        let rows = [
            (Ok(Value::Nil), true, Ok(Outcome::Ok(Value::Nil))),
            (Err(CallError::Timeout(5)), true, Ok(Outcome::Info)),
            (Err(CallError::Timeout(5)), false, Ok(Outcome::Info)),
            (error(11), true, Ok(Outcome::Fail)),
            (error(22), true, Ok(Outcome::Fail)),
            (error(0), true, Ok(Outcome::Info)),
            (error(13), true, Ok(Outcome::Info)),
            (error(13), false, Ok(Outcome::Fail)),
            (error(1_000), true, Ok(Outcome::Info)),
            (error(99), true, Ok(Outcome::Info)),
            (Err(CallError::Wrong("no".to_owned())), true, Err(())),
        ];
        for (called, changes, expected) in rows {
            let found = outcome(called.clone(), changes).map_err(drop);
            assert_eq!(found, expected, "{called:?}");
        }
    }

    #[test]
    fn values_pass_through_json() {
        let json = serde_json::json!({"a": [1, null, true, "x"], "b": {"c": -7}});
        assert_eq!(json_of(&value_of(&json)), json);
        assert_eq!(value_of(&serde_json::json!(1.5)), Value::from("1.5"));
    }
}
