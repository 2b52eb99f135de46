//! The seam to a system under test.

use std::pin::Pin;
use std::sync::Arc;

use histories::{Position, Value};

use crate::Invocation;

/// One client: one connection, one operation in flight, nothing repeated in secret.
///
/// # What an implementation promises
/// - [`Outcome::Fail`] only when the operation certainly did not and never will take effect.
///   Whatever is not certain, a timeout, a reset connection, an answer it does not understand, is
///   [`Outcome::Info`].
/// - A negative answer (another value found, key missing) is an observation: [`Outcome::Ok`].
/// - Every node tried stands in the completion's path.
/// - An operation ends within a limit of its own.
pub trait Client: Send {
    /// Goes on as this process: a fresh session, nothing left of the one before. Called before
    /// the first operation, and again after every operation of unknown outcome. Connects when an
    /// operation needs it, not before.
    fn open(&mut self, process: u64);

    /// Does what takes long before the first operation, such as to start a program. A run begins when every
    /// client is ready.
    fn get_ready<'a>(&'a mut self) -> Pin<Box<dyn Future<Output = ()> + Send + 'a>> {
        Box::pin(async {})
    }

    /// Called often while the client waits for its next operation, so that it can keep a session alive.
    fn idle<'a>(&'a mut self) -> Pin<Box<dyn Future<Output = ()> + Send + 'a>> {
        Box::pin(async {})
    }

    /// Whether it can do this operation, once it is ready: what it cannot do is left out of the workload,
    /// where that can do without.
    fn has(&self, _f: &str) -> bool {
        true
    }

    /// Does one operation. The caller stamps the invocation before the call and the completion
    /// after the future is ready.
    fn invoke<'a>(
        &'a mut self,
        invocation: &'a Invocation,
    ) -> Pin<Box<dyn Future<Output = Completion> + Send + 'a>>;

    /// Where the answer to the operation that ended last stands in the system's log, as far as the
    /// system said.
    fn position(&self) -> Position {
        Position::default()
    }

    /// From now on sends every operation to this node alone, with `stale` reads that it answers
    /// from its own state; none lifts that. False, and nothing changes, when the client cannot.
    fn keep_to(&mut self, _node: Option<&str>, _stale: bool) -> bool {
        false
    }
}

/// How an operation ended, and what it went through.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Completion {
    /// How it ended.
    pub outcome: Outcome,
    /// The node spoken to last.
    pub node: Option<Arc<str>>,
    /// Every node tried in order, redirects and repeated attempts included; empty when there was
    /// only one.
    pub path: Vec<Arc<str>>,
    /// Why it failed or is unknown.
    pub error: Option<Arc<str>>,
}

/// How an operation ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// It took effect, with this result.
    Ok(Value),
    /// It did not and never will take effect.
    Fail,
    /// Unknown.
    Info,
}
