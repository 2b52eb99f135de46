//! One socket of a program, and how the kernel is made to show its state.
//!
//! A listener or a UDP socket is readable because it holds a byte for each thing in its queue. A
//! socket that must not be writable has its tiny buffer filled with junk.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, Shutdown, SocketAddrV4};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;

use nix::errno::Errno;
use nix::sys::epoll::{Epoll, EpollEvent, EpollFlags};
use nix::sys::socket::{MsgFlags, recv, send};

use super::options::Options;
use super::tcp::Tcp;
use super::{Ends, QUEUE_MAX};

/// Enough to fill the smallest buffer that Linux allows.
const JUNK: [u8; 2_048] = [0; 2_048];

pub(super) const NO_ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0);

pub(super) const QUIETLY: MsgFlags = MsgFlags::MSG_DONTWAIT.union(MsgFlags::MSG_NOSIGNAL);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SocketId(pub u64);

pub(super) struct Socket {
    pub link: String,
    pub role: Role,
    pub options: Options,
    pub host: usize,
    /// The supervisor's end, until the connection is over.
    pub end: Option<UnixStream>,
    pub local: SocketAddrV4,
    pub peer: Option<SocketAddrV4>,
    pub error: Option<Errno>,
    pub attempt: Attempt,
    is_clogged: bool,
    /// Whether the supervisor waits for room in its end.
    is_backlogged: bool,
    /// Whether the program has been told that nothing more will arrive.
    pub is_read_shut: bool,
}

pub(super) enum Role {
    Unconnected,
    Listening(VecDeque<Ends>),
    Connected,
    Ended,
    Datagrams(VecDeque<Datagram>),
}

#[derive(Clone)]
pub(crate) struct Datagram {
    pub from: SocketAddrV4,
    pub to: Ipv4Addr,
    /// Whether `IP_PKTINFO` was on when it arrived.
    pub has_route: bool,
    pub bytes: Vec<u8>,
}

/// What `connect` has told the program.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Attempt {
    /// There was none, or it has told of its failure.
    None,
    /// A call waits for the outcome.
    Awaited,
    /// The next call tells the outcome.
    Pending,
    Succeeded,
}

impl Socket {
    pub(crate) fn new(link: String, host: usize, end: UnixStream, is_udp: bool) -> Self {
        Socket {
            link,
            role: if is_udp {
                Role::Datagrams(VecDeque::new())
            } else {
                Role::Unconnected
            },
            options: Options::default(),
            host,
            end: Some(end),
            local: NO_ADDRESS,
            peer: None,
            error: None,
            attempt: Attempt::None,
            is_clogged: false,
            is_backlogged: false,
            is_read_shut: false,
        }
    }

    pub(crate) fn is_udp(&self) -> bool {
        matches!(self.role, Role::Datagrams(_))
    }

    /// Makes it readable for one more thing in its queue.
    pub(crate) fn ring(&self) -> bool {
        (self.end.as_ref()).is_some_and(|end| send(end.as_raw_fd(), &[0], QUIETLY).is_ok())
    }

    pub(crate) fn clog(&mut self, copy: &OwnedFd) {
        if !std::mem::replace(&mut self.is_clogged, true) {
            let _ = send(copy.as_raw_fd(), &JUNK, QUIETLY);
        }
    }

    fn unclog(&mut self) {
        self.is_clogged = false;
        if let Some(end) = &self.end {
            let _ = recv(end.as_raw_fd(), &mut [0; JUNK.len()], QUIETLY);
        }
    }

    pub(crate) fn shut_reading(&mut self) {
        self.is_read_shut = true;
        let _ = self.end.as_ref().map(|it| it.shutdown(Shutdown::Write));
    }

    /// Returns whether a listener had room for one more connection.
    pub(crate) fn queue_caller(&mut self, ends: Ends) -> bool {
        let has_room =
            matches!(&self.role, Role::Listening(it) if it.len() < QUEUE_MAX) && self.ring();
        if let (true, Role::Listening(queue)) = (has_room, &mut self.role) {
            queue.push_back(ends);
        }
        has_room
    }

    /// Shows the program what its connection has for it. Returns whether that was anything.
    pub(crate) fn hand_over(&mut self, tcp: &mut Tcp, ends: &Epoll, id: SocketId) -> bool {
        let Some(end) = &self.end else {
            return false;
        };
        (tcp.patience_ns, tcp.keep_alive) = (self.options.patience_ns(), self.options.keep_alive());
        tcp.syn_retries = self.options.of_tcp(libc::TCP_SYNCNT);
        let mut has_news = false;
        tcp.read(|bytes| match self.is_read_shut {
            true => bytes.len(),
            false => {
                has_news = true;
                send(end.as_raw_fd(), bytes, QUIETLY).unwrap_or_default()
            }
        });
        if self.is_backlogged == tcp.is_drained() {
            self.is_backlogged = !self.is_backlogged;
            let events = if self.is_backlogged {
                EpollFlags::EPOLLOUT
            } else {
                EpollFlags::empty()
            };
            let _ = ends.modify(end, &mut EpollEvent::new(events, id.0));
        }
        if self.is_clogged && tcp.is_writable() {
            has_news = true;
            self.unclog();
        }
        if !self.is_read_shut && tcp.is_at_end() {
            has_news = true;
            self.shut_reading();
        }
        has_news
    }

    /// Takes in that its connection is over. The program sees a hang-up.
    pub(crate) fn end(&mut self, error: Option<Errno>) {
        self.error = error;
        // A hang-up cannot be undone, and a call that waits needs none. So the program can try again.
        if self.attempt == Attempt::Awaited && self.is_clogged {
            (self.role, self.peer) = (Role::Unconnected, None);
            return self.unclog();
        }
        (self.role, self.end, self.peer) = (Role::Ended, None, None);
    }
}
