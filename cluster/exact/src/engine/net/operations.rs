//! What programs can do with their sockets.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::Range;
use std::os::fd::{AsRawFd, OwnedFd};

use nix::errno::Errno;
use nix::sys::epoll::{EpollEvent, EpollFlags};
use nix::sys::socket::{UnixAddr, connect, getsockopt, recv, setsockopt, sockopt};

use super::options::Options;
use super::socket::{Attempt, NO_ADDRESS, QUIETLY, Role, Socket, SocketId};
use super::tcp::Tcp;
use super::{Connection, Ends, Net, Owner};
use crate::engine::HOME;

/// The ports that a host chooses from, as in Linux.
const FREE_PORTS: Range<u16> = 32_768..61_000;

/// What the kernel holds for a program to read. It doubles this, and every machine allows the result.
const KERNEL_BUFFER_BYTES: usize = 106_496;

pub(super) fn hub_path() -> String {
    format!("{HOME}/hub")
}

impl Net {
    pub(crate) fn find(&self, link: &str) -> Option<SocketId> {
        self.links.get(link).copied()
    }

    /// Returns a socket, unless a program has closed one of its copies after it had ended.
    pub(super) fn socket(&mut self, id: SocketId) -> nix::Result<&mut Socket> {
        self.sockets.get_mut(&id).ok_or(Errno::ENOTCONN)
    }

    pub(super) fn ends_of(&self, id: SocketId) -> Option<Ends> {
        let socket = self
            .sockets
            .get(&id)
            .filter(|it| matches!(it.role, Role::Connected))?;
        Some((socket.host, socket.local, socket.peer?))
    }

    fn tcp(&mut self, id: SocketId) -> Option<(Ends, &mut Tcp)> {
        let ends = self.ends_of(id)?;
        Some((ends, &mut self.connections.get_mut(&ends)?.tcp))
    }

    /// Takes over a program's new Unix socket.
    pub(crate) fn open(
        &mut self,
        host: usize,
        link: String,
        copy: &OwnedFd,
        is_udp: bool,
    ) -> nix::Result<SocketId> {
        connect(copy.as_raw_fd(), &UnixAddr::new(&*hub_path())?)?;
        let (end, _) = self.hub.accept().map_err(|_| Errno::EMFILE)?;
        setsockopt(copy, sockopt::SndBuf, &0)?;
        setsockopt(&end, sockopt::SndBuf, &KERNEL_BUFFER_BYTES)?;
        self.made += 1;
        let id = SocketId(self.made);
        self.ends
            .add(&end, EpollEvent::new(EpollFlags::empty(), id.0))?;
        self.links.insert(link.clone(), id);
        self.sockets
            .insert(id, Socket::new(link, host, end, is_udp));
        Ok(id)
    }

    /// Takes in that this socket is about to be closed, or those of a process that has died.
    pub(crate) fn expect_close(&mut self, id: Option<SocketId>) {
        self.may_have_closed = true;
        // The supervisor has no end through which it would see that of one that has ended.
        if let Some(id) = id.filter(|id| self.sockets.get(id).is_some_and(|it| it.end.is_none())) {
            self.close(id, false, 0);
        }
    }

    pub(crate) fn is_udp(&self, id: SocketId) -> bool {
        self.sockets.get(&id).is_some_and(Socket::is_udp)
    }

    pub(crate) fn options(&mut self, id: SocketId) -> nix::Result<&mut Options> {
        Ok(&mut self.socket(id)?.options)
    }

    /// Lets a connection follow options that have changed.
    pub(crate) fn apply_options(&mut self, id: SocketId, now_ns: u64) {
        if let Some(ends) = self.ends_of(id) {
            self.pump(ends, now_ns);
        }
    }

    /// Returns a socket's error, after which `poll` must no longer show it.
    pub(crate) fn take_error(&mut self, id: SocketId, copy: &OwnedFd) -> Option<Errno> {
        let error = self.socket(id).ok()?.error.take()?;
        let _ = match self.is_udp(id) {
            true => recv(copy.as_raw_fd(), &mut [0], QUIETLY).map(drop),
            false => getsockopt(copy, sockopt::SocketError).map(drop),
        };
        Some(error)
    }

    pub(crate) fn is_read_shut(&self, id: SocketId) -> bool {
        self.sockets
            .get(&id)
            .is_some_and(|socket| socket.is_read_shut)
    }

    pub(crate) fn unacknowledged_bytes(&mut self, id: SocketId) -> usize {
        self.tcp(id)
            .map_or(0, |(_, tcp)| tcp.unacknowledged_bytes())
    }

    /// Returns a socket's own address, and its peer's once it is connected.
    pub(crate) fn addresses(&mut self, id: SocketId) -> (SocketAddrV4, Option<SocketAddrV4>) {
        let is_calling = self.tcp(id).is_some_and(|(_, tcp)| !tcp.is_open());
        (self.socket(id)).map_or((NO_ADDRESS, None), |it| {
            (it.local, it.peer.filter(|_| !is_calling))
        })
    }

    /// Returns the sockets of a host that are bound to this address, and not to a TCP peer.
    pub(super) fn bound(
        &self,
        host: usize,
        address: SocketAddrV4,
        is_udp: bool,
    ) -> impl Iterator<Item = (&SocketId, &Socket)> {
        self.sockets.iter().filter(move |(_, it)| {
            let ips = [it.local.ip(), address.ip()];
            (it.host, it.local.port(), it.is_udp()) == (host, address.port(), is_udp)
                && !matches!(it.role, Role::Connected | Role::Ended)
                && (ips[0] == ips[1] || ips.iter().any(|it| it.is_unspecified()))
        })
    }

    pub(super) fn listener(&self, (host, local, _): Ends) -> Option<SocketId> {
        let mut bound = self.bound(host, local, false);
        bound
            .find(|(_, it)| matches!(it.role, Role::Listening(_)))
            .map(|(id, _)| *id)
    }

    pub(crate) fn bind(&mut self, id: SocketId, mut address: SocketAddrV4) -> nix::Result<()> {
        let it = self.socket(id)?;
        let (host, binds_anywhere) = (it.host, it.options.binds_anywhere());
        if it.local.port() != 0 {
            return Err(Errno::EINVAL);
        }
        if !address.ip().is_unspecified() && !binds_anywhere && !self.is_own(host, *address.ip()) {
            return Err(Errno::EADDRNOTAVAIL);
        }
        if address.port() == 0 {
            address.set_port(self.free_port(host)?);
        }
        self.require_port(id, address)?;
        self.socket(id)?.local = address;
        Ok(())
    }

    /// Fails if another socket keeps this one from an address.
    fn require_port(&self, id: SocketId, address: SocketAddrV4) -> nix::Result<()> {
        let socket = self.sockets.get(&id).ok_or(Errno::EINVAL)?;
        let is_free = self
            .bound(socket.host, address, socket.is_udp())
            .all(|(other_id, other)| {
                let is_listening = matches!(other.role, Role::Listening(_));
                *other_id == id || socket.options.shares_port(&other.options, is_listening)
            });
        is_free.then_some(()).ok_or(Errno::EADDRINUSE)
    }

    fn free_port(&mut self, host: usize) -> nix::Result<u16> {
        let free = self
            .plug(host)
            .and_then(|plug| self.switch.free_ports(plug.port))
            .unwrap_or(FREE_PORTS);
        for _ in free.clone() {
            let chosen = &mut self.hosts[host].ports_chosen;
            *chosen += 1;
            let port = free.start + (*chosen % free.len() as u32) as u16;
            let of_sockets = self
                .sockets
                .values()
                .filter(|it| it.end.is_some())
                .map(|it| (it.host, it.local));
            let mut taken = of_sockets.chain(self.connections.keys().map(|it| (it.0, it.1)));
            if taken.all(|(of, address)| (of, address.port()) != (host, port)) {
                return Ok(port);
            }
        }
        Err(Errno::EADDRNOTAVAIL)
    }

    /// Gives a socket a port if it has none. Returns the ends of its way to `to`.
    pub(super) fn route(&mut self, id: SocketId, mut to: SocketAddrV4) -> nix::Result<Ends> {
        if to.ip().is_unspecified() {
            to.set_ip(Ipv4Addr::LOCALHOST);
        }
        let host = self.socket(id)?.host;
        let source = self.source(host, *to.ip())?;
        if self.socket(id)?.local.port() == 0 {
            self.bind(id, NO_ADDRESS)?;
        }
        let mut from = self.socket(id)?.local;
        if from.ip().is_unspecified() {
            from.set_ip(source);
        }
        Ok((host, from, to))
    }

    pub(crate) fn listen(&mut self, id: SocketId) -> nix::Result<()> {
        if self.socket(id)?.local.port() == 0 {
            self.bind(id, NO_ADDRESS)?;
        }
        let socket = self.socket(id)?;
        match socket.role {
            Role::Unconnected => {
                let address = socket.local;
                self.require_port(id, address)?;
                self.socket(id)?.role = Role::Listening(Default::default());
            }
            Role::Datagrams(_) => return Err(Errno::EOPNOTSUPP),
            Role::Listening(_) => {}
            _ => return Err(Errno::EINVAL),
        }
        Ok(())
    }

    pub(crate) fn has_caller(&mut self, id: SocketId) -> nix::Result<bool> {
        match &self.socket(id)?.role {
            Role::Listening(queue) => Ok(!queue.is_empty()),
            Role::Datagrams(_) => Err(Errno::EOPNOTSUPP),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Gives a listener's first connection to a new socket. Returns the caller's address.
    pub(crate) fn accept(
        &mut self,
        listener: SocketId,
        copy: &OwnedFd,
        id: SocketId,
        now_ns: u64,
    ) -> nix::Result<SocketAddrV4> {
        let Role::Listening(queue) = &mut self.socket(listener)?.role else {
            return Err(Errno::EINVAL);
        };
        let ends = queue.pop_front().ok_or(Errno::EAGAIN)?;
        recv(copy.as_raw_fd(), &mut [0], QUIETLY)?;
        self.socket(id)?.options = self.socket(listener)?.options.clone();
        self.socket(id)?.attempt = Attempt::Succeeded;
        self.attach(id, ends, now_ns)?;
        Ok(ends.2)
    }

    fn attach(&mut self, id: SocketId, ends: Ends, now_ns: u64) -> nix::Result<()> {
        let socket = self.socket(id)?;
        (socket.role, socket.local, socket.peer) = (Role::Connected, ends.1, Some(ends.2));
        self.connections
            .entry(ends)
            .and_modify(|it| it.owner = Owner::Socket(id));
        self.pump(ends, now_ns);
        Ok(())
    }

    /// Begins a connection, or tells how far it has come. Returns what a call would without blocking,
    /// or `ENOSYS` if the socket cannot begin another.
    pub(crate) fn connect(
        &mut self,
        id: SocketId,
        copy: &OwnedFd,
        to: SocketAddrV4,
        is_awaited: bool,
        now_ns: u64,
    ) -> nix::Result<()> {
        if self.tcp(id).is_some_and(|(_, tcp)| !tcp.is_open()) {
            return Err(Errno::EALREADY);
        }
        let socket = self.socket(id)?;
        match (socket.attempt, &socket.role) {
            (Attempt::Succeeded, _) | (_, Role::Listening(_)) => return Err(Errno::EISCONN),
            (Attempt::None, Role::Unconnected) => {}
            (Attempt::None, _) => return Err(Errno::ENOSYS),
            (_, Role::Connected) => {
                socket.attempt = Attempt::Succeeded;
                return Ok(());
            }
            _ => {
                socket.attempt = Attempt::None;
                return Err(self.take_error(id, copy).unwrap_or(Errno::ECONNABORTED));
            }
        }
        let (ends, owner) = (self.route(id, to)?, Owner::Socket(id));
        if self.connections.contains_key(&ends) {
            return Err(Errno::EADDRNOTAVAIL);
        }
        let socket = self.socket(id)?;
        socket.attempt = if is_awaited {
            Attempt::Awaited
        } else {
            Attempt::Pending
        };
        socket.clog(copy);
        let tcp = Tcp::calling();
        self.connections.insert(ends, Connection { tcp, owner });
        self.attach(id, ends, now_ns)?;
        Err(Errno::EINPROGRESS)
    }

    pub(crate) fn shutdown(
        &mut self,
        id: SocketId,
        reads: bool,
        writes: bool,
        now_ns: u64,
    ) -> nix::Result<()> {
        let socket = self.socket(id)?;
        if socket.is_udp() {
            // This wakes a reader, even where it fails.
            if reads {
                socket.shut_reading();
            }
            return socket.peer.map(drop).ok_or(Errno::ENOTCONN);
        }
        if let Role::Listening(queue) = &mut socket.role {
            if !reads {
                return Ok(());
            }
            // This is how a thread ends the `accept` of another.
            let queue = std::mem::take(queue);
            socket.end(None);
            queue
                .into_iter()
                .for_each(|it| self.disown(it, true, now_ns));
            return Ok(());
        }
        let (ends, tcp) = self.tcp(id).ok_or(Errno::ENOTCONN)?;
        if writes {
            tcp.finish();
        }
        if reads {
            self.socket(id)?.shut_reading();
        }
        self.pump(ends, now_ns);
        Ok(())
    }

    /// Returns whether more can arrive. If the program has read all, it gets any error now.
    pub(crate) fn may_receive(
        &mut self,
        id: SocketId,
        copy: &OwnedFd,
        has_read_all: bool,
    ) -> nix::Result<bool> {
        let socket = self.socket(id)?;
        match socket.role {
            Role::Connected => Ok(!socket.is_read_shut),
            // After a FIN, reads return 0, and only a write reports a later reset.
            Role::Ended
                if !has_read_all || socket.is_read_shut || socket.error == Some(Errno::EPIPE) =>
            {
                Ok(false)
            }
            Role::Ended => self.take_error(id, copy).map_or(Ok(false), Err),
            _ => Err(Errno::ENOTCONN),
        }
    }

    /// Returns how many bytes a connection takes now.
    pub(crate) fn room(&mut self, id: SocketId, copy: &OwnedFd) -> nix::Result<usize> {
        let room = self.tcp(id).and_then(|(_, tcp)| tcp.room());
        room.ok_or_else(|| self.take_error(id, copy).unwrap_or(Errno::EPIPE))
    }

    /// Sends bytes for which there is room.
    pub(crate) fn write(&mut self, id: SocketId, copy: &OwnedFd, bytes: &[u8], now_ns: u64) {
        let Some((ends, tcp)) = self.tcp(id) else {
            return;
        };
        let (written, is_full) = (tcp.write(bytes), tcp.room() == Some(0));
        let (from, to) = (self.locate(ends.0, ends.1), self.locate(ends.0, ends.2));
        self.messages
            .sent_up_to(from, to, written, bytes.len(), now_ns);
        if is_full {
            self.sockets.entry(id).and_modify(|it| it.clog(copy));
        }
        self.pump(ends, now_ns);
    }
}
