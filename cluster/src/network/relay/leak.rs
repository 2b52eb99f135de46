//! The ways in which traffic can pass the relay by.

use std::io;

use super::Shared;
use super::caller::{Address, Call};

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

/// Checks that a host which has accepted a connection is one whose calls are held.
pub(super) fn check_listener(shared: &Shared, host: usize, port: u16) {
    if !shared.services.lock().has_bound(host, port) {
        (shared.links).note_leak(host, None, &Leak::UnseenListener(port));
    }
}

/// Notes a leak if a socket that does not go through the relay reaches another host at this address.
pub(super) fn check_destination(shared: &Shared, call: &Call, address: Address) -> io::Result<()> {
    let services = shared.services.lock();
    let reached = match address {
        Address::Unix(path) => {
            let path = call.canonical(path);
            let leak = Leak::UnixSocket(path.display().to_string());
            services.unix.get(&path).map(|to| (*to, leak))
        }
        Address::Ip(asked) => match (call.protocol()?, asked.port()) {
            (protocol, _) if is_tcp(&protocol) => {
                (services.find(call.host, asked)).map(|(to, _)| (to, Leak::UnknownSocket))
            }
            // Programs also connect a UDP socket to any port, only to learn their own address.
            (protocol, port) => (services.node_at(asked.ip()))
                .filter(|_| protocol != "UDP" || is_udp_port(port))
                .map(|to| (to, Leak::Protocol { protocol, port })),
        },
        Address::Other => None,
    };
    drop(services);
    if let Some((to, leak)) = reached.filter(|(to, _)| shared.links.is_link(call.host, *to)) {
        shared.links.note_leak(call.host, Some(to), &leak);
    }
    Ok(())
}

pub(super) fn is_tcp(protocol: &str) -> bool {
    protocol.ends_with("TCP")
}

fn is_udp_port(port: u16) -> bool {
    let sockets = [procfs::net::udp(), procfs::net::udp6()].into_iter();
    (sockets.flatten().flatten()).any(|socket| socket.local_address.port() == port)
}
