//! The hosts' TCP and UDP, with no real time in it.
//!
//! A program's socket is a Unix socket whose other end the supervisor holds, so the kernel's `epoll`
//! works on it. What arrives is written to that end. What a program sends is taken from its memory.

mod messages;
mod operations;
pub(super) mod options;
mod socket;
mod tables;
mod tcp;
mod udp;

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixListener;

use nix::errno::Errno;
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags, EpollTimeout};
use seeds::Stream;

use crate::{Body, Packet, Plug, Segment, Switch};
use messages::Messages;
use socket::{Role, Socket};
use tcp::Tcp;

pub(super) use socket::{Datagram, SocketId};

/// The range of the time that a packet takes between hosts, if no fault delays it.
const LATENCY_NS: std::ops::Range<u64> = 50_000..250_000;
const LOOPBACK_NS: u64 = 10_000;

/// So many connections or datagrams wait in one socket. Further ones are dropped.
const QUEUE_MAX: usize = 1_024;

/// One end of a connection: its host, its address and its peer's.
type Ends = (usize, SocketAddrV4, SocketAddrV4);

#[derive(Default)]
struct Host {
    plug: Option<Plug>,
    /// How many ports it has chosen by itself.
    ports_chosen: u32,
    /// When its latest packet reaches the switch.
    departure_ns: u64,
}

struct Connection {
    tcp: Tcp,
    owner: Owner,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Owner {
    /// This listener, which gets it once it is established.
    Listener(SocketId),
    /// None yet. It waits in a listener's queue.
    Queue,
    Socket(SocketId),
    /// Its socket was closed, and it only sends the rest.
    Orphan,
}

pub(super) struct Net {
    pub switch: Box<dyn Switch>,
    pub latencies: Stream,
    pub messages: Messages,
    hosts: Vec<Host>,
    sockets: BTreeMap<SocketId, Socket>,
    /// The sockets by what `/proc` calls them.
    links: BTreeMap<String, SocketId>,
    made: u64,
    connections: BTreeMap<Ends, Connection>,
    /// No connection has anything to repeat before this.
    retry_ns: Option<u64>,
    /// The packets on their way, by time and number, each with its sending host.
    flying: BTreeMap<(u64, u64), (usize, Packet)>,
    /// Programs' sockets are connected to this.
    hub: UnixListener,
    /// Watches the supervisor's ends.
    ends: Epoll,
    /// Whether anything has happened that a program may see.
    has_news: bool,
    may_have_closed: bool,
}

impl AsFd for Net {
    /// It is readable if [`Net::attend`] has work.
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.ends.0.as_fd()
    }
}

impl Net {
    pub(crate) fn new(switch: Box<dyn Switch>, latencies: Stream) -> io::Result<Self> {
        Ok(Net {
            switch,
            latencies,
            messages: Messages::default(),
            hosts: Vec::new(),
            sockets: BTreeMap::new(),
            links: BTreeMap::new(),
            made: 0,
            connections: BTreeMap::new(),
            retry_ns: None,
            flying: BTreeMap::new(),
            hub: UnixListener::bind(operations::hub_path())?,
            ends: Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?,
            has_news: false,
            may_have_closed: false,
        })
    }

    pub(crate) fn add_host(&mut self) {
        self.hosts.push(Host::default());
    }

    pub(crate) fn plug(&self, host: usize) -> Option<&Plug> {
        self.hosts.get(host)?.plug.as_ref()
    }

    pub(crate) fn set_plug(&mut self, host: usize, plug: Plug) {
        self.messages.add_host(&plug);
        self.hosts[host].plug = Some(plug);
    }

    pub(crate) fn names(&self) -> BTreeMap<u8, String> {
        let plugs = self.hosts.iter().filter_map(|it| it.plug.as_ref());
        plugs.map(|it| (it.port as u8, it.name.clone())).collect()
    }

    fn is_own(&self, host: usize, address: Ipv4Addr) -> bool {
        address.is_loopback() || self.plug(host).is_some_and(|it| it.address == address)
    }

    /// Replaces a loopback address by that of the host to which it leads from this one.
    fn locate(&self, host: usize, socket: SocketAddrV4) -> SocketAddrV4 {
        let plug = self.plug(host).filter(|_| socket.ip().is_loopback());
        plug.map_or(socket, |plug| {
            let other = self.switch.behind_loopback(plug.port, socket.port());
            SocketAddrV4::new(other.unwrap_or(plug.address), socket.port())
        })
    }

    pub(crate) fn next_ns(&self) -> Option<u64> {
        let flying = self.flying.keys().next().map(|(at_ns, _)| *at_ns);
        [flying, self.retry_ns, self.switch.next_ns()]
            .into_iter()
            .flatten()
            .min()
    }

    /// Moves the packets that are due. Returns whether a program may see a change since the last call.
    pub(crate) fn advance(&mut self, now_ns: u64) -> bool {
        if std::mem::take(&mut self.may_have_closed) {
            self.attend(now_ns);
        }
        if self.retry_ns.take_if(|it| *it <= now_ns).is_some() {
            for ends in Vec::from_iter(self.connections.keys().copied()) {
                self.pump(ends, now_ns);
            }
        }
        while let Some(due) = self.flying.first_entry().filter(|it| it.key().0 <= now_ns) {
            let (host, packet) = due.remove();
            match self.plug(host).map(|it| it.port) {
                Some(port) if !self.is_own(host, *self.locate(host, packet.to).ip()) => {
                    self.switch.offer(port, &packet, now_ns);
                }
                _ => self.arrive(host, packet, now_ns),
            }
        }
        for (port, packet) in self.switch.take(now_ns) {
            let to = *packet.to.ip();
            let is_it = |plug: &Plug| plug.port == port && (plug.address == to || to.is_loopback());
            if let Some(host) = (0..self.hosts.len()).find(|it| self.plug(*it).is_some_and(is_it)) {
                self.arrive(host, packet, now_ns);
            }
        }
        std::mem::take(&mut self.has_news)
    }

    /// Sees to the sockets that programs have closed or made room in. Returns whether there were any.
    pub(crate) fn attend(&mut self, now_ns: u64) -> bool {
        let mut events = vec![EpollEvent::empty(); self.sockets.len() + 1];
        let count = self
            .ends
            .wait(&mut events, EpollTimeout::ZERO)
            .unwrap_or_default();
        events.truncate(count);
        // Processes that die together close their sockets in any order.
        events.sort_by_key(EpollEvent::data);
        for event in &events {
            let id = SocketId(event.data());
            if event
                .events()
                .intersects(EpollFlags::EPOLLHUP | EpollFlags::EPOLLERR)
            {
                // The kernel says so if the program has left something unread.
                self.close(id, event.events().contains(EpollFlags::EPOLLERR), now_ns);
            } else if let Some(ends) = self.ends_of(id) {
                self.pump(ends, now_ns);
            }
        }
        count > 0
    }

    /// Aborts the connections of a host to these addresses, at both ends. Returns their count.
    pub(crate) fn reset(
        &mut self,
        host: usize,
        peers: &[Ipv4Addr],
        ports: &[u16],
        now_ns: u64,
    ) -> usize {
        let is_hit = |((of, local, remote), it): &(&Ends, &Connection)| {
            let has_port = [local, remote].iter().any(|it| ports.contains(&it.port()));
            let is_chosen =
                peers.contains(self.locate(host, *remote).ip()) && (ports.is_empty() || has_port);
            *of == host && is_chosen && it.tcp.is_open()
        };
        let hit = Vec::from_iter(
            self.connections
                .iter()
                .filter(is_hit)
                .map(|(ends, _)| *ends),
        );
        for ends in &hit {
            self.abort(*ends, now_ns);
        }
        hit.len()
    }

    fn abort(&mut self, ends: Ends, now_ns: u64) {
        self.connections.entry(ends).and_modify(|it| it.tcp.abort());
        self.pump(ends, now_ns);
    }

    fn transmit(&mut self, (host, from, to): Ends, body: Body, now_ns: u64) {
        let at_ns = if self.is_own(host, *self.locate(host, to).ip()) {
            now_ns + LOOPBACK_NS
        } else {
            let latency_ns =
                LATENCY_NS.start + self.latencies.below(LATENCY_NS.end - LATENCY_NS.start);
            let departure_ns = &mut self.hosts[host].departure_ns;
            *departure_ns = (now_ns + latency_ns).max(*departure_ns);
            *departure_ns
        };
        self.made += 1;
        self.flying
            .insert((at_ns, self.made), (host, Packet { from, to, body }));
    }

    fn arrive(&mut self, host: usize, Packet { from, to, body }: Packet, now_ns: u64) {
        let ends = (host, to, from);
        let (from, to) = (self.locate(host, from), self.locate(host, to));
        let segment = match body {
            Body::Udp(datagram) => {
                self.messages.arrived_whole(from, to, &datagram, now_ns);
                return self.queue_datagram(ends, datagram, now_ns);
            }
            Body::Tcp(segment) if segment.flags == udp::UNREACHABLE => {
                return self.take_refusal(ends);
            }
            Body::Tcp(segment) => segment,
        };
        if let Some(Connection { tcp, owner }) = self.connections.get_mut(&ends) {
            if *owner == Owner::Orphan && tcp.is_news(&segment) {
                return self.abort(ends, now_ns);
            }
            tcp.receive(segment, now_ns);
            self.messages
                .arrived_up_to(from, to, tcp.received_bytes(), now_ns);
        } else if segment.flags == Segment::SYN
            && let Some(listener) = self.listener(ends)
        {
            let (tcp, owner) = (Tcp::answering(), Owner::Listener(listener));
            self.connections.insert(ends, Connection { tcp, owner });
        } else if !segment.has(Segment::RST) {
            self.transmit(ends, Body::Tcp(tcp::refusal(&segment)), now_ns);
        }
        self.pump(ends, now_ns);
    }

    /// Does all that a connection can do now, toward its program and toward its peer.
    fn pump(&mut self, ends: Ends, now_ns: u64) {
        let Some(Connection { tcp, owner }) = self.connections.get_mut(&ends) else {
            return;
        };
        match *owner {
            Owner::Listener(id) if tcp.is_open() => {
                *owner = Owner::Queue;
                self.has_news = true;
                if !self
                    .sockets
                    .get_mut(&id)
                    .is_some_and(|it| it.queue_caller(ends))
                {
                    tcp.abort();
                }
            }
            Owner::Socket(id) => {
                if let Some(socket) = self.sockets.get_mut(&id) {
                    self.has_news |= socket.hand_over(tcp, &self.ends, id);
                }
            }
            _ => {}
        }
        let segments = tcp.emit(now_ns);
        self.retry_ns = [self.retry_ns, tcp.retry_ns()].into_iter().flatten().min();
        let is_done = tcp
            .outcome()
            .filter(|it| it.is_err() || tcp.is_drained() || *owner == Owner::Orphan);
        // One that waits to be accepted keeps its outcome for its program.
        if let Some(outcome) = is_done.filter(|_| *owner != Owner::Queue) {
            if let Owner::Socket(id) = *owner {
                self.sockets
                    .entry(id)
                    .and_modify(|it| it.end(outcome.err()));
                self.has_news = true;
            }
            self.connections.remove(&ends);
        }
        for segment in segments {
            self.transmit(ends, Body::Tcp(segment), now_ns);
        }
    }

    /// Forgets a socket that every program has closed.
    fn close(&mut self, id: SocketId, has_unread: bool, now_ns: u64) {
        let ends = self.ends_of(id);
        let Some(socket) = self.sockets.remove(&id) else {
            return;
        };
        self.links.remove(&socket.link);
        if let Role::Listening(queue) = socket.role {
            queue
                .into_iter()
                .for_each(|it| self.disown(it, true, now_ns));
        } else if let Some(ends) = ends {
            self.disown(ends, has_unread || socket.options.resets_on_close(), now_ns);
        }
    }

    fn disown(&mut self, ends: Ends, resets: bool, now_ns: u64) {
        if let Some(Connection { tcp, owner }) = self.connections.get_mut(&ends) {
            *owner = Owner::Orphan;
            match resets || !tcp.is_open() || !tcp.is_drained() {
                true => tcp.abort(),
                false => tcp.finish(),
            }
        }
        self.pump(ends, now_ns);
    }

    /// Returns the address from which a host reaches another.
    fn source(&self, host: usize, to: Ipv4Addr) -> nix::Result<Ipv4Addr> {
        let own = self.plug(host).map(|it| it.address);
        match own.filter(|it| it.octets()[..3] == to.octets()[..3]) {
            _ if to.is_loopback() => Ok(Ipv4Addr::LOCALHOST),
            own => own.ok_or(Errno::ENETUNREACH),
        }
    }
}
