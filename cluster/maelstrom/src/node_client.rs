//! The client of a run, which turns a node's replies into outcomes.

use std::pin::Pin;

use basics::{Context, Error, Result};
use faults::Name;
use histories::Value;
use workloads::{Completion, Invocation, Outcome, Workload};

use crate::challenges::Challenge;
use crate::client::CallError;
use crate::net::Net;
use crate::session::Session;

impl Session {
    /// Performs one operation, blocking until it completes.
    ///
    /// # Errors
    /// Fails if the reply violates the protocol.
    pub(crate) fn invoke(
        &mut self,
        challenge: &Challenge,
        operation: &Invocation,
    ) -> Result<Completion> {
        let called = (challenge.perform)(self, operation);
        let error = called
            .as_ref()
            .err()
            .map(|error| self.client.explain(error).into());
        let outcome = outcome(called, !challenge.is_read(operation))?;
        Ok(Completion {
            outcome,
            node: Some(self.node().clone()),
            path: Vec::new(),
            error,
        })
    }
}

/// Classifies a call's result. A definite error, or any error reply to a read, is `Fail`. Other
/// error replies and timeouts are `Info`.
fn outcome(called: Result<Value, CallError>, changes: bool) -> Result<Outcome> {
    match called {
        Ok(value) => Ok(Outcome::Ok(value)),
        Err(CallError::Error(error)) if error.is_definite() || !changes => Ok(Outcome::Fail),
        Err(CallError::Error(_) | CallError::Timeout(_)) => Ok(Outcome::Info),
        Err(CallError::Wrong(why)) => Err(Error::failed(why)),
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

    async fn operate(&mut self, operation: Invocation) -> Result<Completion> {
        let mut session = self.session.take().unwrap_or_else(|| self.fresh_session());
        let challenge = self.challenge;
        let asked =
            tokio::task::spawn_blocking(move || (session.invoke(challenge, &operation), session));
        let (completion, session) = asked.await.or_failed("a client failed")?;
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
                    let error = Some(why.to_string().into());
                    self.net.fail(why.into());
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::errors::ErrorReply;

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
}
