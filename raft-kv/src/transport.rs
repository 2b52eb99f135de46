//! Message delivery between nodes. [`Transport`] has a TCP and a UDP implementation.
//!
//! A transport never blocks the node. It may lose, duplicate and reorder messages, which Raft
//! tolerates. TCP does so only when a connection breaks. UDP passes on every network fault.

mod tcp;
mod udp;

use std::net::SocketAddr;
use std::str::FromStr;

use crate::raft::Message;

pub(crate) use tcp::Tcp;
pub(crate) use udp::Udp;

/// The capacity of the queue of incoming messages.
const ARRIVED_MESSAGES_MAX: usize = 4096;

/// Best-effort message delivery to other nodes.
pub(crate) trait Transport {
    /// Sends a message towards a node, or drops it. Returns at once.
    fn send(&mut self, to: SocketAddr, message: Message);
}

/// The transport between nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Kind {
    /// One connection per peer.
    #[default]
    Tcp,
    /// One datagram per message; those too large for one go by TCP.
    Udp,
}

impl Kind {
    /// Returns the bytes of entries or snapshot data per message.
    pub(crate) fn message_bytes(self) -> usize {
        match self {
            Kind::Tcp => 256 * 1024,
            // Including headers, this fits into one packet on a typical network.
            Kind::Udp => 1_000,
        }
    }
}

impl FromStr for Kind {
    type Err = String;

    fn from_str(text: &str) -> Result<Kind, String> {
        match text {
            "tcp" => Ok(Kind::Tcp),
            "udp" => Ok(Kind::Udp),
            _ => Err("expected tcp or udp".to_owned()),
        }
    }
}
