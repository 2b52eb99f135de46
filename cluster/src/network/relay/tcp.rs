//! The operations on TCP sockets that the standard library lacks.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::fd::{AsFd, AsRawFd, RawFd};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use socket2::{Domain, SockAddr, Socket};

/// Returns what poll(2) says of a file right now.
pub(super) fn events(file: &impl AsFd) -> PollFlags {
    let mut polled = [PollFd::new(file.as_fd(), PollFlags::POLLIN)];
    while poll(&mut polled, PollTimeout::ZERO) == Err(Errno::EINTR) {}
    polled[0].revents().unwrap_or(PollFlags::empty())
}

/// Connects without waiting. A refusal, which on loopback comes at once, is returned at once.
pub(super) fn begin_to_connect(
    socket: &Socket,
    address: SocketAddr,
    blocks: bool,
) -> io::Result<()> {
    let address = in_family_of(socket, address)?;
    socket.set_nonblocking(true)?;
    let mut connected = socket.connect(&address);
    let is_pending = |error: &io::Error| error.raw_os_error() == Some(libc::EINPROGRESS);
    if connected.as_ref().is_err_and(is_pending) && events(socket).contains(PollFlags::POLLHUP) {
        connected = socket.connect(&address);
    }
    socket.set_nonblocking(!blocks).and(connected)
}

pub(super) fn local_address(socket: &Socket) -> io::Result<SocketAddr> {
    (socket.local_addr()?.as_socket()).ok_or_else(|| ErrorKind::InvalidInput.into())
}

/// Spells an address as this socket takes it. An IPv6 socket must then accept IPv4 too.
pub(super) fn in_family_of(socket: &Socket, address: SocketAddr) -> io::Result<SockAddr> {
    let mapped = |ip: Ipv4Addr| (IpAddr::from(ip.to_ipv6_mapped()), address.port());
    match address.ip() {
        IpAddr::V4(ip) if socket.domain()? == Domain::IPV6 => {
            if socket.only_v6()? {
                socket.set_only_v6(false)?;
            }
            Ok(SocketAddr::from(mapped(ip)).into())
        }
        _ => Ok(address.into()),
    }
}

pub(super) fn can_reach_ipv4(socket: &Socket, own: SocketAddr) -> bool {
    let is_v6_only = || socket.only_v6().unwrap_or(false) && socket.set_only_v6(false).is_err();
    own.ip().to_canonical().is_ipv4() || own.ip().is_unspecified() && !is_v6_only()
}

/// Makes a bind choose no port. Connecting does it then, and can reuse those of closed connections.
pub(super) fn leave_port_to_connect(socket: &impl AsRawFd) -> io::Result<()> {
    let (level, name) = (libc::IPPROTO_IP, libc::IP_BIND_ADDRESS_NO_PORT);
    Ok(set_option(socket.as_raw_fd(), level, name, 1)?)
}

/// Makes the kernel drop every packet for this socket, by demanding a TTL that none has. If this
/// fails, the cut still holds the data back, and only lacks its evidence.
pub(super) fn set_deaf(socket: RawFd, is_deaf: bool) {
    let least_ttl = if is_deaf { 255 } else { 0 };
    let _ = set_option(socket, libc::IPPROTO_IP, libc::IP_MINTTL, least_ttl);
    let _ = set_option(
        socket,
        libc::IPPROTO_IPV6,
        libc::IPV6_MINHOPCOUNT,
        least_ttl,
    );
}

fn set_option(socket: RawFd, level: i32, name: i32, value: i32) -> nix::Result<()> {
    let (value, length) = ((&raw const value).cast(), size_of::<i32>() as u32);
    // SAFETY: the value outlives the call, which reads only `length` bytes of it.
    Errno::result(unsafe { libc::setsockopt(socket, level, name, value, length) }).map(drop)
}

pub(super) fn dropped_packets(socket: RawFd) -> nix::Result<u32> {
    let mut counters = [0_u32; libc::SK_MEMINFO_DROPS as usize + 1];
    let (into, mut length) = (counters.as_mut_ptr().cast(), size_of_val(&counters) as u32);
    let (level, name) = (libc::SOL_SOCKET, libc::SO_MEMINFO);
    // SAFETY: the call writes at most `length` bytes, which is the size of the array.
    Errno::result(unsafe { libc::getsockopt(socket, level, name, into, &raw mut length) })?;
    Ok(counters[libc::SK_MEMINFO_DROPS as usize])
}

/// Sends a reset, and makes further use of the socket fail. Connecting to no address does that.
pub(super) fn abort(socket: RawFd) -> nix::Result<()> {
    let nowhere = libc::sockaddr {
        sa_family: libc::AF_UNSPEC as u16,
        sa_data: [0; 14],
    };
    let length = size_of_val(&nowhere) as u32;
    // SAFETY: the address outlives the call, which reads only `length` bytes of it.
    Errno::result(unsafe { libc::connect(socket, &raw const nowhere, length) }).map(drop)
}

/// Makes an idle socket probe its peer after a second.
pub(super) fn set_probing(socket: RawFd, probes: bool) {
    let _ = set_option(socket, libc::IPPROTO_TCP, libc::TCP_KEEPIDLE, 1);
    let _ = set_option(socket, libc::SOL_SOCKET, libc::SO_KEEPALIVE, probes.into());
}
