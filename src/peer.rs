//! Tells whose process is at the other end of a TCP connection.

use std::net::SocketAddr;

/// Returns whether a process of our user on this machine has connected from `peer` to `own`.
#[cfg(target_os = "linux")]
pub(crate) fn is_own_user(peer: SocketAddr, own: SocketAddr) -> bool {
    let plain = |address: SocketAddr| (address.ip().to_canonical(), address.port());
    let tables = [procfs::net::tcp, procfs::net::tcp6].into_iter();
    tables
        .flat_map(|read| read().unwrap_or_default())
        .any(|it| {
            // A socket that was closed has no inode, and is shown as root's.
            (plain(it.local_address), plain(it.remote_address)) == (plain(peer), plain(own))
                && it.inode != 0
                && it.uid == nix::unistd::geteuid().as_raw()
        })
}

/// Other systems do not tell.
#[cfg(not(target_os = "linux"))]
pub(crate) fn is_own_user(_: SocketAddr, _: SocketAddr) -> bool {
    false
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::{TcpListener, TcpStream};

    use super::*;

    #[test]
    fn a_connection_is_known_by_both_of_its_ends() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let own = listener.local_addr().unwrap();
        let _client = TcpStream::connect(own).unwrap();
        let (_accepted, peer) = listener.accept().unwrap();
        assert!(is_own_user(peer, own));
        assert!(!is_own_user(([127, 0, 0, 9], peer.port()).into(), own));
    }
}
