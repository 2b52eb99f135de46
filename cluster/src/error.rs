//! Cluster errors and their user-facing messages.

use std::fmt;
use std::io;
use std::net::SocketAddr;

use basics::Error;
use faults::TargetError;
use nix::errno::Errno;

use crate::exit::NodeExit;

/// Why starting or operating a cluster failed.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// The node names are invalid.
    #[error("cannot name the nodes: {0}")]
    Names(String),
    /// No node of this name.
    #[error("there is no node {0}")]
    NoSuchNode(String),
    /// A folder cannot be used.
    #[error("cannot use {path}: {error}")]
    File {
        /// The folder's path.
        path: String,
        /// The underlying error.
        error: io::Error,
    },
    /// The network could not be built.
    #[error("cannot build the network: {0}")]
    Network(SystemCall),
    /// A netlink request failed while building the network.
    #[error("cannot build the network: {action}: {error}")]
    Netlink {
        /// The failed request.
        action: String,
        /// The underlying error.
        error: rtnetlink::Error,
    },
    /// A requested feature is unavailable on this machine.
    #[error("{0}")]
    Unavailable(faults::Unavailable),
    /// In plain mode, another program has a node's address already.
    #[error("{}", address_in_use(node, address))]
    AddressInUse {
        /// The node's name.
        node: String,
        /// The address it should listen on.
        address: SocketAddr,
    },
    /// A node's processes could not be started, listed or signalled.
    #[error("cannot {action} node {node}: {error}")]
    Node {
        /// The failed action, such as `start` or `pause`.
        action: &'static str,
        /// The node's name.
        node: String,
        /// The underlying error.
        error: io::Error,
    },
    /// A setup command failed before a node's first start.
    #[error("cannot prepare node {node}: {command}: {how}{tail}")]
    NotPrepared {
        /// The node's name.
        node: String,
        /// The failed command.
        command: String,
        /// Its exit status, or a note that it did not exit.
        how: String,
        /// The last lines it wrote, each on a line of its own.
        tail: String,
    },
    /// A node exited before it was ready.
    #[error("before it was ready, {0}")]
    ExitedEarly(NodeExit),
    /// A node did not become ready in time.
    #[error("node {node} was not ready within {limit_ms} ms: {why}{tail}")]
    NotReady {
        /// The node's name.
        node: String,
        /// The limit.
        limit_ms: u64,
        /// The error from the last readiness check.
        why: String,
        /// The last lines of its log, each on a line of its own; empty when it wrote none.
        tail: String,
    },
}

/// A failed system call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{action}: {error}")]
pub struct SystemCall {
    /// The purpose of the call.
    pub(crate) action: String,
    /// The error number.
    pub(crate) error: Errno,
}

impl SystemCall {
    /// Creates the error from an errno.
    pub(crate) fn new(action: impl fmt::Display, error: Errno) -> Self {
        Self {
            action: action.to_string(),
            error,
        }
    }

    /// Creates the error from an I/O error.
    pub(crate) fn from_io(action: impl fmt::Display, error: &io::Error) -> Self {
        let errno = error.raw_os_error().unwrap_or_default();
        Self::new(action, Errno::from_raw(errno))
    }
}

/// Adds the purpose of a system call to its error.
pub(crate) trait CallContext<T> {
    /// Labels an error with `action`.
    fn call(self, action: impl fmt::Display) -> Result<T, SystemCall>;
}

impl<T> CallContext<T> for nix::Result<T> {
    fn call(self, action: impl fmt::Display) -> Result<T, SystemCall> {
        self.map_err(|error| SystemCall::new(action, error))
    }
}

impl<T> CallContext<T> for io::Result<T> {
    fn call(self, action: impl fmt::Display) -> Result<T, SystemCall> {
        self.map_err(|error| SystemCall::from_io(action, &error))
    }
}

impl From<SystemCall> for ClusterError {
    fn from(error: SystemCall) -> Self {
        ClusterError::Network(error)
    }
}

impl From<ClusterError> for TargetError {
    fn from(error: ClusterError) -> Self {
        TargetError(error.to_string())
    }
}

impl From<ClusterError> for Error {
    fn from(error: ClusterError) -> Self {
        match error {
            ClusterError::Names(_) => Error::usage(error),
            ClusterError::Unavailable(why) => why.into(),
            ClusterError::AddressInUse { node, address } => address_in_use(&node, &address),
            _ => Error::failed(error),
        }
    }
}

impl From<SystemCall> for Error {
    fn from(call: SystemCall) -> Self {
        Error::failed(call.action).with_source(call.error)
    }
}

fn address_in_use(node: &str, address: &SocketAddr) -> Error {
    Error::failed(format!(
        "cannot start node {node}: {address} is in use by another program"
    ))
    .with_hint("end it, or let the nodes listen on another port")
}
