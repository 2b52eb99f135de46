//! Errors of remote hosts and containers.

/// An error from a remote host or container.
#[derive(Debug, Clone, thiserror::Error)]
pub enum RemoteError {
    /// A host argument is invalid.
    #[error("{given:?} is no host: {why}")]
    NoHost {
        /// The argument.
        given: String,
        /// What is wrong with it.
        why: String,
    },
    /// A host's address could not be resolved.
    #[error(
        "failed to find the address of host {host}: {why} (hint: give it as {host}=ADDRESS, the \
         IPv4 address by which nodes and clients reach it)"
    )]
    NoAddress {
        /// The host's name.
        host: String,
        /// The cause.
        why: String,
    },
    /// ssh failed to start or to connect.
    #[error("failed to connect to host {host} by ssh: {why} (hint: {hint})")]
    NoConnection {
        /// The host's name.
        host: String,
        /// The error from ssh.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// The agent could not be copied or started.
    #[error("failed to start an agent on {place}: {why} (hint: {hint})")]
    NoAgent {
        /// The host or container, such as `host a` or `container n1`.
        place: String,
        /// The cause.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// The agent reported that a request failed.
    #[error("on {place}: {why}")]
    Refused {
        /// The host or container.
        place: String,
        /// The cause.
        why: String,
    },
    /// The agent does not answer any more.
    #[error("{place} was lost: {why}")]
    Lost {
        /// The host or container.
        place: String,
        /// How the loss was detected.
        why: String,
    },
    /// A node serves on its host, and cannot be reached from here.
    #[error(
        "node {node} serves on {place}, but {address} cannot be reached from here: {why} (hint: {hint})"
    )]
    Unreachable {
        /// The node's name.
        node: String,
        /// Where it runs.
        place: String,
        /// Where it serves.
        address: std::net::SocketAddr,
        /// The error of the last attempt.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// A container's agent does not answer at the container's address.
    #[error("{0}")]
    NotMet(faults::Unavailable),
    /// No Docker engine is available.
    #[error("there is no Docker engine to use: {why} (hint: {hint})")]
    NoEngine {
        /// The cause.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// An image cannot be used.
    #[error("cannot use the image {image}: {why} (hint: {hint})")]
    NoImage {
        /// The image's name.
        image: String,
        /// The cause.
        why: String,
        /// What to do about it.
        hint: String,
    },
    /// A `docker` command failed.
    #[error("failed to {action}: docker said: {said}")]
    Docker {
        /// The attempted action.
        action: String,
        /// The error message.
        said: String,
    },
    /// Something on this machine failed.
    #[error("{0}")]
    Here(String),
}
