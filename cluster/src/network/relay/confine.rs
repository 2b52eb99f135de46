//! Keeps those ports of nodes from other machines that a TCP `bind` does not show.

use std::io;
use std::net::SocketAddr;

use socket2::Socket;

use super::Shared;
use super::caller::Call;
use super::leak::Leak;
use super::tcp::{in_family_of, local_address};

/// Binds a UDP socket to its node's address in place of a wildcard. Returns `None` for any other call.
pub(super) fn bind_datagrams(
    shared: &Shared,
    call: &Call,
    asked: SocketAddr,
) -> io::Result<Option<io::Result<()>>> {
    let (inode, mut sockets, port) = (call.inode()?, shared.datagrams.lock(), asked.port());
    let Some(copy) = sockets.copy(inode) else {
        return Ok(None);
    };
    let is_v6_only = copy.only_v6().unwrap_or(false);
    let own = shared.services.lock().moved(call.host, asked, is_v6_only);
    let own = own.filter(|_| asked.ip().to_canonical().is_unspecified());
    let bound = own.map(|own| copy.bind(&in_family_of(&copy, (own, port).into())?));
    // After a failure, the program may try another port.
    if !matches!(bound, Some(Err(_))) {
        sockets.0.remove(&inode);
    }
    if bound.is_some() {
        let protocol = "UDP".to_owned();
        (shared.links).note_leak(call.host, None, &Leak::Protocol { protocol, port });
    }
    Ok(bound)
}

/// Ties a node's socket to the loopback interface if it has any address. That is left of a `bind` to any
/// port, which could have been meant for a connection to the outside.
pub(super) fn before_listening(shared: &Shared, call: &Call, copy: &Socket) -> io::Result<()> {
    let is_for_all = local_address(copy)?.ip().to_canonical().is_unspecified();
    match is_for_all && shared.links.is_node(call.host) {
        true => copy.bind_device(Some(b"lo")),
        false => Ok(()),
    }
}
