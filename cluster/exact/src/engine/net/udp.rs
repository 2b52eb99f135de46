//! What programs can do with their UDP sockets.

use std::net::SocketAddrV4;
use std::os::fd::{AsRawFd, OwnedFd};

use nix::errno::Errno;
use nix::sys::socket::recv;

use super::socket::{Datagram, QUIETLY, Role, Socket, SocketId};
use super::{Ends, Net};
use crate::{Body, Segment};

/// The switch carries no ICMP. These flags, which TCP never sends, stand for "port unreachable".
pub(super) const UNREACHABLE: u8 = Segment::RST | Segment::FIN;

impl Net {
    pub(crate) fn set_peer(&mut self, id: SocketId, peer: Option<SocketAddrV4>) -> nix::Result<()> {
        let ends = peer.map(|to| self.route(id, to)).transpose()?;
        let socket = self.socket(id)?;
        (socket.local, socket.peer) = (ends.map_or(socket.local, |it| it.1), ends.map(|it| it.2));
        Ok(())
    }

    pub(crate) fn send_datagram(
        &mut self,
        id: SocketId,
        to: SocketAddrV4,
        datagram: Vec<u8>,
        now_ns: u64,
    ) -> nix::Result<()> {
        let ends = self.route(id, to)?;
        let (from, to) = (self.locate(ends.0, ends.1), self.locate(ends.0, ends.2));
        self.messages.sent_whole(from, to, &datagram, now_ns);
        self.transmit(ends, Body::Udp(datagram), now_ns);
        Ok(())
    }

    /// Returns the socket for datagrams between these ends. Linux prefers a connected one.
    fn receiver(&mut self, (host, to, from): Ends) -> Option<&mut Socket> {
        let takers = self
            .bound(host, to, true)
            .filter(|(_, socket)| socket.peer.is_none_or(|peer| peer == from));
        let id = *takers.max_by_key(|(_, socket)| socket.peer)?.0;
        self.sockets.get_mut(&id)
    }

    pub(super) fn queue_datagram(
        &mut self,
        ends @ (_, to, from): Ends,
        bytes: Vec<u8>,
        now_ns: u64,
    ) {
        let Some(socket) = self.receiver(ends) else {
            // Only a connected socket would learn of it.
            if self
                .sockets
                .values()
                .any(|sender| sender.is_udp() && sender.peer == Some(to))
            {
                let refusal = Segment {
                    flags: UNREACHABLE,
                    ..Segment::default()
                };
                self.transmit(ends, Body::Tcp(refusal), now_ns);
            }
            return;
        };
        if socket.ring()
            && let Role::Datagrams(queue) = &mut socket.role
        {
            let has_route = socket.options.is_on((libc::IPPROTO_IP, libc::IP_PKTINFO));
            queue.push_back(Datagram {
                from,
                to: *to.ip(),
                has_route,
                bytes,
            });
            self.has_news = true;
        }
    }

    pub(super) fn take_refusal(&mut self, ends: Ends) {
        if let Some(socket) = self.receiver(ends)
            && socket.peer.is_some()
            && socket.error.is_none()
            && socket.ring()
        {
            socket.error = Some(Errno::ECONNREFUSED);
            self.has_news = true;
        }
    }

    pub(crate) fn next_datagram_bytes(&self, id: SocketId) -> usize {
        match self.sockets.get(&id).map(|socket| &socket.role) {
            Some(Role::Datagrams(queue)) => queue.front().map_or(0, |next| next.bytes.len()),
            _ => 0,
        }
    }

    pub(crate) fn take_datagram(
        &mut self,
        id: SocketId,
        copy: &OwnedFd,
        peeks: bool,
    ) -> Option<Datagram> {
        let Role::Datagrams(queue) = &mut self.socket(id).ok()?.role else {
            return None;
        };
        if peeks {
            return queue.front().cloned();
        }
        let _ = recv(copy.as_raw_fd(), &mut [0], QUIETLY);
        queue.pop_front()
    }
}
