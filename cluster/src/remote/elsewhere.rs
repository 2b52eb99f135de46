//! Hosts as a plan names them. Running nodes on them needs Linux.

pub use error::RemoteError;
pub use host::Host;

mod error;
mod host;
