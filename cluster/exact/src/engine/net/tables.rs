//! A host's sockets as `/proc/net` lists them. Start scripts wait for a port there, with `ss` or
//! `netstat`.

use std::net::SocketAddrV4;

use super::Net;
use super::socket::{NO_ADDRESS, Role, SocketId};

const HEAD: &str = "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   \
                    uid  timeout inode\n";

/// The kernel's numbers differ from run to run. These lie above them.
const INODES_FROM: u64 = 3_000_000_000;

// From include/net/tcp_states.h.
const ESTABLISHED: u8 = 1;
const SYN_SENT: u8 = 2;
const CLOSE: u8 = 7;
const LISTEN: u8 = 10;

impl SocketId {
    /// Returns the number by which programs know it in `/proc`.
    pub(crate) fn inode(self) -> u64 {
        INODES_FROM + self.0
    }
}

fn hex(address: SocketAddrV4) -> String {
    let ip = u32::from_ne_bytes(address.ip().octets());
    format!("{ip:08X}:{:04X}", address.port())
}

impl Net {
    /// Returns the text of `/proc/net/tcp` or `udp`. A connection that is closing counts as
    /// established until its socket is gone, and every queue as empty.
    pub(crate) fn table(&self, host: usize, is_udp: bool) -> String {
        let own = (self.sockets.iter()).filter(|(_, it)| it.host == host && it.is_udp() == is_udp);
        let rows = own.filter_map(|(id, socket)| {
            let state = match (&socket.role, socket.peer) {
                (Role::Listening(_), _) => LISTEN,
                (Role::Connected, _) => match self.connections.get(&self.ends_of(*id)?)? {
                    connection if connection.tcp.is_open() => ESTABLISHED,
                    _ => SYN_SENT,
                },
                (Role::Datagrams(_), Some(_)) => ESTABLISHED,
                (Role::Datagrams(_), None) if socket.local != NO_ADDRESS => CLOSE,
                _ => return None,
            };
            let (local, peer) = (hex(socket.local), hex(socket.peer.unwrap_or(NO_ADDRESS)));
            Some(format!(
                "{local} {peer} {state:02X} 00000000:00000000 00:00000000 00000000     0        0 \
                 {} 1 0000000000000000 100 0 0 10 0\n",
                id.inode()
            ))
        });
        let rows = rows.enumerate().map(|(at, row)| format!("{at:4}: {row}"));
        std::iter::once(HEAD.to_owned()).chain(rows).collect()
    }
}
