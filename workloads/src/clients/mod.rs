//! Clients, one for each system under test.
//!
//! # Rules for every client
//! 1. **One operation is one request**, unless the protocol makes a retry harmless (a read, or a
//!    session and sequence number that the server remembers). Resending a request after a timeout
//!    is a second operation, and only the generator may decide to do that.
//! 2. **Never guess an outcome.** A timeout, a connection that broke after the first byte was
//!    written, or an unrecognized response is `Info`. A failure to connect, or an error documented
//!    to have no effect, is `Fail`. An unanswered read has no effect, so it may be either.
//! 3. **Follow a redirect** if it is documented to have no effect, up to a limit. List every node
//!    tried in the path.
//! 4. **Never reuse a connection** while a response may still arrive on it: a late response belongs
//!    to an earlier operation. A paused node (SIGSTOP) runs the requests in its socket buffer when
//!    it resumes, so the outcome stays unknown forever.
//! 5. **Everything has a limit**: connecting, writing, reading and the size of a response.
//! 6. **A read leaves no state behind.** After a read with an unknown outcome, the client is ready
//!    for the next operation, with or without [`open`](crate::Client::open).
//! 7. **Report a position only if it is certain.** The operation must have taken effect, and the
//!    system must give the position of exactly this write, or of the write whose value was read.
//! 8. **A pinned client contacts only its node.** A redirect is then a `Fail`.

use std::net::SocketAddr;
use std::sync::Arc;

mod class;
mod complaints;
mod data;
pub mod etcd;
pub mod http;
pub mod mysql;
mod options;
pub mod over_kv;
pub mod postgres;
pub mod program;
pub mod raft_kv;
pub mod redis;
mod route;
#[cfg(test)]
mod scripted;
pub mod sql;
mod standing;
mod tcp;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod transaction;
pub mod zookeeper;

pub(crate) use class::Class;
pub use complaints::Complaints;
pub use data::{Data, UnservedWorkload};
pub use options::{ClientError, ClientOptions, Factory, Setting};
pub(crate) use standing::log_position;

/// A node and where clients reach it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// Its name.
    pub name: Arc<str>,
    /// Where clients reach it.
    pub address: SocketAddr,
}
