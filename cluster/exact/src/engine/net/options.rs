//! The options of TCP and UDP sockets. One that is not listed here is a gap.

use std::collections::BTreeMap;

use libc::{IPPROTO_IP, IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET};

use super::tcp::{KeepAlive, SEGMENT_BYTES};
use crate::engine::{NS_PER_MS, NS_PER_S};

/// The level and the name of an option.
pub(crate) type Name = (i32, i32);

pub(crate) const UDP_SEGMENT: Name = (IPPROTO_UDP, 103);
const UDP_GRO: i32 = 104;
const SO_ZEROCOPY: i32 = 60;
const SO_TXTIME: i32 = 61;

/// The size of both buffers, as programs see it.
const BUFFER_BYTES: i32 = 212_992;
pub(crate) const TIME_TO_LIVE: i32 = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Support {
    /// It is on or off.
    Flag,
    /// It is a number with this default.
    Number(i32),
    /// Any other value than this is a gap.
    Only(i32),
    /// It fails as on an older kernel.
    Refused,
    Gap,
}

#[rustfmt::skip]
pub(crate) fn support(name: Name) -> Support {
    use Support::{Flag, Gap, Number, Only, Refused};
    use libc::*;
    match name {
        // These are emulated.
        (SOL_SOCKET, SO_KEEPALIVE | SO_LINGER | SO_REUSEADDR | SO_REUSEPORT)
        | (IPPROTO_IP, IP_PKTINFO | IP_RECVTOS | IP_RECVTTL | IP_FREEBIND) => Flag,
        (IPPROTO_TCP, TCP_KEEPIDLE) => Number(7_200),
        (IPPROTO_TCP, TCP_KEEPINTVL) => Number(75),
        (IPPROTO_TCP, TCP_KEEPCNT) => Number(9),
        (IPPROTO_TCP, TCP_SYNCNT) => Number(6),
        (IPPROTO_TCP, TCP_USER_TIMEOUT) | self::UDP_SEGMENT => Number(0),

        // These are harmless: they only tune speed, or mark packets for routers.
        (SOL_SOCKET, SO_DEBUG | SO_DONTROUTE)
        | (IPPROTO_TCP, TCP_NODELAY | TCP_CORK | TCP_THIN_LINEAR_TIMEOUTS)
        | (IPPROTO_UDP, self::UDP_GRO)
        | (IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT) => Flag,
        (SOL_SOCKET, SO_RCVBUF | SO_SNDBUF | SO_RCVBUFFORCE | SO_SNDBUFFORCE) => Number(BUFFER_BYTES),
        (SOL_SOCKET, SO_PRIORITY | SO_MARK | SO_BUSY_POLL | SO_BINDTODEVICE)
        | (IPPROTO_TCP, TCP_DEFER_ACCEPT | TCP_FASTOPEN | TCP_FASTOPEN_CONNECT | TCP_NOTSENT_LOWAT
            | TCP_WINDOW_CLAMP | TCP_LINGER2 | TCP_CONGESTION)
        | (IPPROTO_IP, IP_TOS) => Number(0),
        (IPPROTO_TCP, TCP_QUICKACK) | (IPPROTO_IP, IP_MTU_DISCOVER) => Number(1),
        (IPPROTO_TCP, TCP_MAXSEG) => Number(SEGMENT_BYTES as i32),
        (IPPROTO_IP, IP_TTL) => Number(TIME_TO_LIVE),
        // It asks for ICMP's errors, which any network may lose.
        (IPPROTO_IP, IP_RECVERR) => Flag,
        // Runtimes set these on every socket. They matter only to calls that are gaps.
        (SOL_SOCKET, SO_BROADCAST | SO_OOBINLINE) => Flag,
        (IPPROTO_IP, IP_MULTICAST_ALL | IP_MULTICAST_LOOP | IP_MULTICAST_TTL | IP_MULTICAST_IF) => Number(1),

        (SOL_SOCKET, SO_RCVLOWAT | SO_SNDLOWAT) => Only(1),
        (SOL_SOCKET, SO_TIMESTAMP | SO_TIMESTAMPNS) | (IPPROTO_IP, IP_OPTIONS | IP_TRANSPARENT) => Only(0),
        (IPPROTO_IP, IP_MTU) => Only(1_500),

        (SOL_SOCKET, self::SO_ZEROCOPY | self::SO_TXTIME | SO_TIMESTAMPING | SO_PEERCRED | SO_PEERSEC
            | SO_INCOMING_CPU | SO_INCOMING_NAPI_ID | SO_COOKIE | SO_MEMINFO | SO_MAX_PACING_RATE)
        | (IPPROTO_TCP, TCP_INFO | TCP_INQ | TCP_ULP) => Refused,
        (SOL_SOCKET | IPPROTO_IP | IPPROTO_TCP | IPPROTO_UDP, _) => Gap,
        // Linux refuses the levels of other protocols, such as IPv6.
        _ => Refused,
    }
}

/// The options that were set. A connection inherits those of its listener.
#[derive(Default, Clone)]
pub(crate) struct Options {
    pub values: BTreeMap<Name, i32>,
    /// The second number of `SO_LINGER`.
    pub linger_s: i32,
}

impl Options {
    pub(crate) fn get(&self, name: Name) -> i32 {
        self.values
            .get(&name)
            .copied()
            .unwrap_or(match support(name) {
                Support::Number(default) | Support::Only(default) => default,
                _ => 0,
            })
    }

    pub(crate) fn is_on(&self, name: Name) -> bool {
        self.get(name) != 0
    }

    pub(super) fn resets_on_close(&self) -> bool {
        self.is_on((SOL_SOCKET, libc::SO_LINGER)) && self.linger_s == 0
    }

    pub(super) fn binds_anywhere(&self) -> bool {
        self.is_on((IPPROTO_IP, libc::IP_FREEBIND))
    }

    /// Returns whether its socket may take the port of another.
    pub(super) fn shares_port(&self, other: &Options, is_listening: bool) -> bool {
        let have_both = |name| self.is_on((SOL_SOCKET, name)) && other.is_on((SOL_SOCKET, name));
        have_both(libc::SO_REUSEPORT) || have_both(libc::SO_REUSEADDR) && !is_listening
    }

    pub(super) fn of_tcp(&self, name: i32) -> u32 {
        self.get((IPPROTO_TCP, name)).unsigned_abs()
    }

    pub(super) fn patience_ns(&self) -> Option<u64> {
        Some(u64::from(self.of_tcp(libc::TCP_USER_TIMEOUT)) * NS_PER_MS).filter(|ns| *ns > 0)
    }

    pub(super) fn keep_alive(&self) -> Option<KeepAlive> {
        self.is_on((SOL_SOCKET, libc::SO_KEEPALIVE))
            .then(|| KeepAlive {
                idle_ns: u64::from(self.of_tcp(libc::TCP_KEEPIDLE)) * NS_PER_S,
                interval_ns: u64::from(self.of_tcp(libc::TCP_KEEPINTVL)) * NS_PER_S,
                probes: self.of_tcp(libc::TCP_KEEPCNT),
            })
    }
}
