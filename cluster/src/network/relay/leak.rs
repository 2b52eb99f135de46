//! The ways in which traffic can pass the relay by.

use std::io;

/// What a host has done, as the end of a sentence that begins with its name.
#[derive(Debug, thiserror::Error)]
pub(super) enum Leak {
    #[error("uses {protocol} on port {port}, and the relay carries only TCP")]
    Protocol { protocol: String, port: u16 },
    #[error("uses the Unix socket {0} of another host, and the relay carries only TCP")]
    UnixSocket(String),
    #[error("connects from an IPv6 address, and the relay has only IPv4")]
    Ipv6,
    #[error("uses io_uring, which can connect without the relay")]
    IoUring,
    #[error("uses TCP Fast Open, which connects without the relay")]
    FastOpen,
    #[error("connects a socket that the relay has no hold on")]
    UnknownSocket,
    #[error("serves port {0} through a process whose calls the relay does not see")]
    UnseenListener(u16),
    #[error("makes calls that the relay cannot read or serve: {0}")]
    Unserved(#[from] io::Error),
}
