//! What hosts send each other, and the switch between them.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::Range;

use basics::Result;
use serde_json::Value;

/// An IPv4 packet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Packet {
    /// The sending socket.
    pub from: SocketAddrV4,
    /// The receiving socket.
    pub to: SocketAddrV4,
    /// What it carries.
    pub body: Body,
}

/// What a packet carries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Body {
    /// A part of a connection.
    Tcp(Segment),
    /// A datagram.
    Udp(Vec<u8>),
}

/// A TCP segment (RFC 9293, 3.1).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[allow(missing_docs, reason = "the fields of the header")]
pub struct Segment {
    pub sequence: u32,
    pub acknowledged: u32,
    pub flags: u8,
    pub window: u16,
    pub data: Vec<u8>,
}

#[allow(missing_docs, reason = "the flags of the header")]
impl Segment {
    pub const FIN: u8 = 0x01;
    pub const SYN: u8 = 0x02;
    pub const RST: u8 = 0x04;
    pub const ACK: u8 = 0x10;

    pub fn has(&self, flag: u8) -> bool {
        self.flags & flag != 0
    }
}

/// Carries packets between hosts, which it knows by their ports. It runs inside the supervisor, and
/// must depend on nothing but its arguments.
pub trait Switch {
    /// Takes a packet from the host at this port.
    fn offer(&mut self, port: usize, packet: &Packet, now_ns: u64);

    /// Returns the packets that have arrived, each with its port.
    fn take(&mut self, now_ns: u64) -> Vec<(usize, Packet)>;

    /// Returns when the next packet that it holds is due.
    fn next_ns(&self) -> Option<u64>;

    /// Returns the address of the other host to which a port on this host's loopback leads, if any.
    fn behind_loopback(&self, _host: usize, _port: u16) -> Option<Ipv4Addr> {
        None
    }

    /// Returns the TCP and UDP ports that this host chooses from. By default, those of Linux.
    fn free_ports(&self, _host: usize) -> Option<Range<u16>> {
        None
    }

    /// Answers a [`Request::Switch`](crate::Request::Switch).
    fn answer(&mut self, request: Value, now_ns: u64) -> Result<Value>;
}
