//! Errors of remote hosts and containers.

use basics::Error;

/// An error from a remote host or container.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{}", Error::from(self.clone()))]
pub enum RemoteError {
    /// A host argument is invalid.
    NoHost {
        /// The argument.
        given: String,
        /// What is wrong with it.
        why: String,
    },
    /// A host's address could not be resolved.
    NoAddress {
        /// The host's name.
        host: String,
        /// The cause.
        why: String,
    },
    /// ssh failed to start or to connect.
    NoConnection {
        /// The host's name.
        host: String,
        /// The error from ssh.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// The agent could not be copied or started.
    NoAgent {
        /// The host or container, such as `host a` or `container n1`.
        place: String,
        /// The cause.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// The agent reported that a request failed.
    Refused {
        /// The host or container.
        place: String,
        /// The cause.
        why: String,
    },
    /// The agent does not answer any more.
    Lost {
        /// The host or container.
        place: String,
        /// How the loss was detected.
        why: String,
    },
    /// A node serves on its host, and cannot be reached from here.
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
    NotMet(faults::Unavailable),
    /// No Docker engine is available.
    NoEngine {
        /// The cause.
        why: String,
        /// What to do about it.
        hint: &'static str,
    },
    /// An image cannot be used.
    NoImage {
        /// The image's name.
        image: String,
        /// The cause.
        why: String,
        /// What to do about it.
        hint: String,
    },
    /// A `docker` command failed.
    Docker {
        /// The attempted action.
        action: String,
        /// The error message.
        said: String,
    },
    /// Something on this machine failed.
    Here(String),
}

impl From<RemoteError> for Error {
    fn from(error: RemoteError) -> Self {
        use RemoteError as E;
        let hinted = |message: String, hint: &str| Error::failed(message).with_hint(hint);
        match error {
            E::NoHost { given, why } => Error::usage(format!("{given:?} is not a host: {why}")),
            E::NoAddress { host, why } => hinted(
                format!("failed to find the address of host {host}: {why}"),
                &format!(
                    "give it as {host}=ADDRESS, the IPv4 address by which nodes and clients reach it"
                ),
            ),
            E::NoConnection { host, why, hint } => hinted(
                format!("failed to connect to host {host} by ssh: {why}"),
                hint,
            ),
            E::NoAgent { place, why, hint } => {
                hinted(format!("failed to start an agent on {place}: {why}"), hint)
            }
            E::Refused { place, why } => Error::failed(format!("on {place}: {why}")),
            E::Lost { place, why } => Error::failed(format!("{place} was lost: {why}")),
            E::Unreachable {
                node,
                place,
                address,
                why,
                hint,
            } => hinted(
                format!(
                    "node {node} serves on {place}, but {address} cannot be reached from here: {why}"
                ),
                hint,
            ),
            E::NotMet(why) => why.into(),
            E::NoEngine { why, hint } => {
                hinted(format!("there is no Docker engine to use: {why}"), hint)
            }
            E::NoImage { image, why, hint } => {
                hinted(format!("cannot use the image {image}: {why}"), &hint)
            }
            E::Docker { action, said } => {
                Error::failed(format!("failed to {action}: docker said: {said}"))
            }
            E::Here(why) => Error::failed(why),
        }
    }
}
