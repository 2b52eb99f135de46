//! The calls that set up TCP and UDP sockets. Each of those is a Unix socket in truth.

use std::net::{Ipv4Addr, SocketAddrV4};

use nix::errno::Errno;
use nix::poll::PollFlags;
use syscalls::Sysno;

use super::descriptors::Kind;
use super::{Call, DONE, Handled, Outcome};
use crate::engine::World;
use crate::engine::kernel::Tracee;
use crate::engine::net::SocketId;

const TYPE_FLAGS: i32 = libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC;

pub(super) fn read_address(thread: Tracee, at: u64) -> nix::Result<SocketAddrV4> {
    let [a, b, high, low, ip @ ..] = thread.read_words::<1>(at)?[0].to_ne_bytes();
    match i32::from(u16::from_ne_bytes([a, b])) {
        libc::AF_INET => Ok(SocketAddrV4::new(
            Ipv4Addr::from(ip),
            u16::from_be_bytes([high, low]),
        )),
        _ => Err(Errno::EAFNOSUPPORT),
    }
}

pub(super) fn write_address(
    thread: Tracee,
    at: u64,
    length_at: u64,
    address: SocketAddrV4,
) -> nix::Result<()> {
    let (family, port) = (
        (libc::AF_INET as u16).to_ne_bytes(),
        address.port().to_be_bytes(),
    );
    let bytes = [&family[..], &port, &address.ip().octets(), &[0; 8]].concat();
    write_sized(thread, at, length_at, &bytes, bytes.len())
}

/// Writes as much as the length behind a pointer allows, and then `length` there.
pub(super) fn write_sized(
    thread: Tracee,
    at: u64,
    length_at: u64,
    bytes: &[u8],
    length: usize,
) -> nix::Result<()> {
    if at == 0 {
        return Ok(());
    }
    let room = thread.read_int(length_at)?.unsigned_abs() as usize;
    thread.write(at, &bytes[..bytes.len().min(room)])?;
    thread.write(length_at, &(length as u32).to_ne_bytes())
}

/// Lets the kernel make a Unix socket with these flags, and then this function.
fn make_socket(flags: i32, then: super::Then) -> Handled {
    let kind = libc::SOCK_STREAM | flags & TYPE_FLAGS;
    let args = [libc::AF_UNIX as u64, kind as u64, 0, 0, 0, 0];
    Ok(Outcome::Instead(libc::SYS_socket as u64, args, then))
}

impl World {
    /// Returns the TCP or UDP socket in a call's first argument, or `None` for any other.
    pub(super) fn socket_of(&mut self, call: &Call) -> nix::Result<Option<SocketId>> {
        Ok(match self.descriptor(call, 0)? {
            Kind::Socket(socket) => Some(socket),
            _ => None,
        })
    }

    pub(super) fn socket(&mut self, call: &Call) -> Handled {
        match (call.int(0), call.int(1) & !TYPE_FLAGS, call.int(2)) {
            // The kernel knows of no TCP socket. Those who ask then read `/proc/net` instead.
            (libc::AF_NETLINK, _, libc::NETLINK_SOCK_DIAG) => Err(Errno::EPROTONOSUPPORT),
            (libc::AF_UNIX | libc::AF_NETLINK, ..) => Ok(Outcome::Run),
            (libc::AF_INET, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP)
            | (libc::AF_INET, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => {
                make_socket(call.int(1), |world, call, fd| {
                    let is_udp = call.int(1) & !TYPE_FLAGS == libc::SOCK_DGRAM;
                    world.connect_to_net(call, fd, is_udp)?;
                    Ok(Outcome::Return(fd))
                })
            }
            (libc::AF_INET6, ..) => self.refuse("IPv6".into(), Errno::EAFNOSUPPORT),
            (libc::AF_INET, _, libc::IPPROTO_MPTCP) => Err(Errno::EPROTONOSUPPORT),
            (family, kind, protocol) => self.gap(
                call,
                format!("a socket of family {family}, type {kind} and protocol {protocol}"),
            ),
        }
    }

    /// Takes over the socket that the kernel has just made.
    fn connect_to_net(&mut self, call: &Call, result: i64, is_udp: bool) -> nix::Result<SocketId> {
        let fd = u32::try_from(result)
            .map_err(|_| Errno::from_raw(-result as i32))?
            .cast_signed();
        let copy = Tracee::borrow(&self.process(call.process).pidfd, fd)?;
        self.net.open(
            call.host,
            call.thread.link(&format!("fd/{fd}")),
            &copy,
            is_udp,
        )
    }

    pub(super) fn bind(&mut self, call: &Call) -> Handled {
        let Some(socket) = self.socket_of(call)? else {
            return Ok(Outcome::Run);
        };
        // A socket that had the port may just have been closed.
        self.net.attend(self.now_ns);
        self.net
            .bind(socket, read_address(call.thread, call.args[1])?)?;
        DONE
    }

    pub(super) fn listen(&mut self, call: &Call) -> Handled {
        match self.socket_of(call)? {
            Some(socket) => self.net.listen(socket).and(DONE),
            None => Ok(Outcome::Run),
        }
    }

    pub(super) fn accept(&mut self, call: &Call) -> Handled {
        let Some(listener) = self.socket_of(call)? else {
            return match self.descriptor(call, 0)? {
                Kind::Other => self.run_when(call, PollFlags::POLLIN, 0),
                _ => Err(Errno::ENOTSOCK),
            };
        };
        if !self.net.has_caller(listener)? {
            return self.block(call, PollFlags::POLLIN, 0);
        }
        let flags = if call.is(Sysno::accept4) {
            call.int(3)
        } else {
            0
        };
        make_socket(flags, |world, call, fd| {
            let listener = world.socket_of(call)?.ok_or(Errno::EBADF)?;
            let (socket, copy) = (
                world.connect_to_net(call, fd, false)?,
                world.copy(call, call.int(0))?,
            );
            let peer = world.net.accept(listener, &copy, socket, world.now_ns)?;
            let inherited = world.timeouts(call)?;
            world.set_timeouts(call, fd as i32, inherited)?;
            write_address(call.thread, call.args[1], call.args[2], peer)?;
            Ok(Outcome::Return(fd))
        })
    }

    pub(super) fn connect(&mut self, call: &Call) -> Handled {
        let Some(socket) = self.socket_of(call)? else {
            return Ok(Outcome::Run);
        };
        let (to, copy) = (
            read_address(call.thread, call.args[1]),
            self.copy(call, call.int(0))?,
        );
        if self.net.is_udp(socket) {
            // An address of no family takes the peer away.
            return self.net.set_peer(socket, to.ok()).and(DONE);
        }
        let has_waited = std::mem::replace(&mut self.thread(call.thread).progress.is_woken, true);
        let is_awaited = self.may_block(call, 0)?;
        match self
            .net
            .connect(socket, &copy, to?, is_awaited, self.now_ns)
        {
            Ok(()) => DONE,
            Err(Errno::ENOSYS) => {
                self.gap(call, "connecting a socket again that has ended".to_owned())
            }
            Err(state @ (Errno::EINPROGRESS | Errno::EALREADY)) => {
                let blocked = self.block(call, PollFlags::POLLOUT, 0);
                blocked.map_err(|it| match it {
                    Errno::EAGAIN if has_waited => Errno::EINPROGRESS,
                    Errno::EAGAIN => state,
                    other => other,
                })
            }
            Err(error) => Err(error),
        }
    }

    pub(super) fn shutdown(&mut self, call: &Call) -> Handled {
        let Some(socket) = self.socket_of(call)? else {
            return Ok(Outcome::Run);
        };
        let (reads, writes) = (call.int(1) != libc::SHUT_WR, call.int(1) != libc::SHUT_RD);
        self.net
            .shutdown(socket, reads, writes, self.now_ns)
            .and(DONE)
    }

    pub(super) fn socket_address(&mut self, call: &Call) -> Handled {
        let Some(socket) = self.socket_of(call)? else {
            return Ok(Outcome::Run);
        };
        let (local, peer) = self.net.addresses(socket);
        let address = if call.is(Sysno::getsockname) {
            local
        } else {
            peer.ok_or(Errno::ENOTCONN)?
        };
        write_address(call.thread, call.args[1], call.args[2], address).and(DONE)
    }
}
