//! Serves the held socket calls of one host.
//!
//! The relay creates each TCP socket itself, hands it to the caller and keeps a copy, because Docker
//! refuses pidfd_getfd(2). It binds and connects the copy in the caller's place. The program's own
//! descriptor is never replaced, so its options and epoll registrations stay.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;

use libc::c_long;
use nix::errno::Errno;
use nix::poll::PollFlags;
use socket2::{Domain, Protocol, SockAddr, Socket, Type};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::net::TcpListener;

use super::Shared;
use super::caller::{Address, Call};
use super::confine;
use super::connection::{self, Route};
use super::leak::{Leak, check_destination, is_tcp};
use super::links::Way;
use super::services::is_localhost;
use super::sockets::{Connecting, Made, Stage};
use super::tcp::{can_reach_ipv4, events, in_family_of, leave_port_to_connect, local_address};
use crate::process::listener::{Listener, Selector};
use crate::process::owned;

/// The size of `io_uring_params`.
const RING_PARAMETERS_BYTES: usize = 120;

pub(super) const HELD: &[Selector] = &[
    // Each of these types is one bit.
    (
        libc::SYS_socket,
        Some((1, libc::SOCK_STREAM | libc::SOCK_DGRAM)),
    ),
    (libc::SYS_bind, None),
    (libc::SYS_listen, None),
    (libc::SYS_connect, None),
    (libc::SYS_getpeername, None),
];

/// The calls that are held only to find leaks.
pub(super) const WATCHED: &[Selector] = &[
    // send(2) is sendto(2) without an address.
    (libc::SYS_sendto, Some((5, !0))),
    (libc::SYS_sendmsg, Some((2, libc::MSG_FASTOPEN))),
    (libc::SYS_io_uring_setup, None),
];

/// Serves a listener until the last thread under its filter has ended.
pub(super) async fn serve(shared: Arc<Shared>, host: usize, listener: Listener) {
    let listener = Arc::new(listener);
    let serve_all = async {
        let (shared_listener, interest) = (Arc::clone(&listener), Interest::READABLE);
        // SAFETY: a listener owns its descriptor and never changes it, and the `Arc` keeps it open.
        let watched = unsafe { AsyncFd::register_with_interest(shared_listener, interest) }?;
        loop {
            let mut readiness = watched.readable().await?;
            // Receiving would block if no call waits.
            match events(&*listener) {
                events if events.contains(PollFlags::POLLIN) => {
                    // An error means that the caller was killed or interrupted.
                    if let Ok(held) = listener.receive() {
                        let listener = Arc::clone(&listener);
                        answer(
                            &shared,
                            &Call {
                                listener,
                                held,
                                host,
                            },
                        );
                    }
                    tokio::task::coop::consume_budget().await;
                }
                events if events.contains(PollFlags::POLLHUP) => return io::Result::Ok(()),
                _ => readiness.clear_ready(),
            }
        }
    };
    if let Err(error) = serve_all.await {
        shared.links.note_leak(host, None, &error.into());
    }
}

/// What becomes of a call.
enum Reply {
    /// The kernel makes it.
    Proceed,
    Return(io::Result<()>),
    /// It has its answer, or a task will give that.
    Given,
}

fn answer(shared: &Arc<Shared>, call: &Call) {
    let reply = match c_long::from(call.held.data.nr) {
        libc::SYS_socket => socket(shared, call),
        libc::SYS_bind => bind(shared, call),
        libc::SYS_listen => listen(shared, call),
        libc::SYS_connect => connect(shared, call),
        libc::SYS_getpeername => peer_name(shared, call),
        libc::SYS_sendto if call.int(3) & libc::MSG_FASTOPEN == 0 => send_to(shared, call),
        libc::SYS_sendto | libc::SYS_sendmsg => Err(Leak::FastOpen),
        _ => set_up_ring(call),
    };
    let reply = reply.unwrap_or_else(|leak| {
        // The kernel itself rejects a bad descriptor or pointer.
        let is_mistake = matches!(&leak, Leak::Unserved(error)
            if error.kind() == ErrorKind::NotFound || error.raw_os_error() == Some(libc::EIO));
        if !is_mistake && call.is_waiting() {
            shared.links.note_leak(call.host, None, &leak);
        }
        Reply::Proceed
    });
    match reply {
        Reply::Proceed => call.answer(None),
        Reply::Return(result) => call.answer(Some(result)),
        Reply::Given => {}
    }
}

fn socket(shared: &Shared, call: &Call) -> Result<Reply, Leak> {
    let [family, kind, protocol] = [0, 1, 2].map(|at| call.int(at));
    let is_ip = [libc::AF_INET, libc::AF_INET6].contains(&family);
    let sockets = match (kind & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC), protocol) {
        _ if !is_ip => return Ok(Reply::Proceed),
        (libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP | libc::IPPROTO_MPTCP) => &shared.sockets,
        (libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) if shared.links.is_node(call.host) => {
            &shared.datagrams
        }
        _ => return Ok(Reply::Proceed),
    };
    let descriptors = call.descriptors()?;
    let protocol = Some(Protocol::from(protocol));
    let copy = match Socket::new(Domain::from(family), Type::from(kind), protocol) {
        Err(error) if error.raw_os_error() == Some(libc::EMFILE) => return Err(error.into()),
        // The kernel will tell the caller the same.
        Err(_) => return Ok(Reply::Proceed),
        Ok(copy) => copy,
    };
    let inode = fs::metadata(format!("/proc/self/fd/{}", copy.as_raw_fd()))?.ino();
    let closes_at_exec = kind & libc::SOCK_CLOEXEC != 0;
    match (call.listener).answer_with(call.held.id, copy.as_fd(), closes_at_exec) {
        Ok(number) => {
            let descriptor = descriptors.join(number.to_string());
            let stage = Stage::Unused(copy.into());
            let made = Made {
                descriptor,
                stage,
                bound_by: None,
            };
            sockets.lock().0.insert(inode, made);
            Ok(Reply::Given)
        }
        // The caller is at its own limit of descriptors.
        Err(error @ Errno::EMFILE) => Ok(Reply::Return(Err(error.into()))),
        Err(error) => Err(io::Error::from(error).into()),
    }
}

fn bind(shared: &Shared, call: &Call) -> Result<Reply, Leak> {
    let asked = match Address::parse(&call.address_bytes(1)?) {
        Address::Ip(asked) => asked,
        Address::Unix(path) => {
            (shared.services.lock().unix).insert(call.canonical(path), call.host);
            return Ok(Reply::Proceed);
        }
        Address::Other => return Ok(Reply::Proceed),
    };
    if let Some(bound) = confine::bind_datagrams(shared, call, asked)? {
        return Ok(Reply::Return(bound));
    }
    // A program may have tried this port with a socket that only our copy keeps open.
    shared.sockets.lock().release_closed();
    let (inode, this) = (call.inode()?, Some((call.site(), asked)));
    // A signal can restart a call whose answer is under way. The kernel may not tell us that it was lost.
    if (shared.sockets.lock().0.get(&inode)).is_some_and(|made| made.bound_by == this) {
        return Ok(Reply::Return(Ok(())));
    }
    let Some(copy) = shared.sockets.lock().copy(inode) else {
        let (protocol, port) = (call.protocol()?, asked.port());
        // Programs that only ask, as for a name, take any address and any port.
        let can_be_found = port != 0 || !asked.ip().to_canonical().is_unspecified();
        return match can_be_found && !is_tcp(&protocol) {
            true => Err(Leak::Protocol { protocol, port }),
            false => Ok(Reply::Proceed),
        };
    };
    let mut services = shared.services.lock();
    let bound = match services.moved(call.host, asked, copy.only_v6().unwrap_or(false)) {
        Some(own) => in_family_of(&copy, (own, asked.port()).into()).and_then(|it| copy.bind(&it)),
        None => copy.bind(&asked.into()),
    };
    if bound.is_ok() && asked.port() != 0 {
        services.note(call.host, asked.ip(), local_address(&copy)?);
    }
    drop(services);
    if let (Ok(()), Some(made)) = (&bound, shared.sockets.lock().0.get_mut(&inode)) {
        made.bound_by = this;
    }
    Ok(Reply::Return(bound))
}

fn listen(shared: &Shared, call: &Call) -> Result<Reply, Leak> {
    let (inode, mut sockets) = (call.inode()?, shared.sockets.lock());
    let Some(copy) = sockets.copy(inode) else {
        return Ok(Reply::Proceed);
    };
    let confined = confine::before_listening(shared, call, &copy);
    let listens = confined.and_then(|()| copy.listen(call.int(1)));
    if listens.is_ok() {
        sockets.0.remove(&inode);
        let (real, mut services) = (local_address(&copy)?, shared.services.lock());
        if !services.has_bound(call.host, real.port()) {
            services.note(call.host, real.ip(), real);
        }
    }
    Ok(Reply::Return(listens))
}

fn connect(shared: &Arc<Shared>, call: &Call) -> Result<Reply, Leak> {
    let mut spelled = call.address_bytes(1)?;
    let (address, inode) = (Address::parse(&spelled), call.inode()?);
    let copy = shared.sockets.lock().copy(inode);
    let (Address::Ip(asked), Some(copy)) = (&address, copy) else {
        return connect_without_copy(shared, call, inode, address);
    };
    let (found, source) = {
        let services = shared.services.lock();
        (
            services.find(call.host, *asked),
            services.source(call.host, *asked),
        )
    };
    let own = local_address(&copy)?;
    if asked.is_ipv4() != own.is_ipv4() {
        // The kernel rejects it.
        return Ok(Reply::Proceed);
    }
    spelled.resize(SockAddr::from(own).len() as usize, 0);
    let socket = Connecting {
        inode,
        copy,
        spelled,
    };
    let Some((to, target)) = found else {
        if !is_localhost(asked.ip()) {
            shared.sockets.lock().0.remove(&inode);
            return Ok(Reply::Proceed);
        }
        // If the kernel made the call, a node could begin to listen there before it does.
        socket.connect(shared, call, *asked, None);
        return Ok(Reply::Given);
    };
    let is_link = shared.links.is_link(call.host, to);
    if (is_link || target.is_ipv4()) && !can_reach_ipv4(&socket.copy, own) {
        return if is_link {
            Err(Leak::Ipv6)
        } else {
            Ok(Reply::Proceed)
        };
    }
    if !is_link {
        socket.connect(shared, call, target, None);
        return Ok(Reply::Given);
    }
    // Some programs learn their own address from a connection to a peer.
    if let Some(source) = source.filter(|_| own.ip().is_unspecified() && own.port() == 0) {
        leave_port_to_connect(&*socket.copy)?;
        (socket.copy).bind(&in_family_of(&socket.copy, (source, 0).into())?)?;
    }
    let (from, ports) = (call.host, [own.port(), asked.port()]);
    let route = Route {
        way: Way { from, to, ports },
        source,
        target,
    };
    tokio::spawn(connection::serve(
        Arc::clone(shared),
        call.clone(),
        socket,
        route,
    ));
    Ok(Reply::Given)
}

fn connect_without_copy(
    shared: &Shared,
    call: &Call,
    inode: u64,
    address: Address,
) -> Result<Reply, Leak> {
    shared.datagrams.lock().0.remove(&inode);
    // Programs connect a second time to learn how the first has ended.
    let mut sockets = shared.sockets.lock();
    match sockets.0.get(&inode).map(|made| &made.stage) {
        Some(Stage::Ended) if address != Address::Other => {
            sockets.0.remove(&inode);
            Ok(Reply::Return(Err(io::Error::from_raw_os_error(
                libc::ECONNREFUSED,
            ))))
        }
        Some(Stage::Relayed { .. }) if address == Address::Other => {
            // It disconnects, and could then connect anew.
            sockets.0.remove(&inode);
            Ok(Reply::Proceed)
        }
        Some(_) => Ok(Reply::Proceed),
        None => {
            drop(sockets);
            check_destination(shared, call, address)?;
            Ok(Reply::Proceed)
        }
    }
}

fn send_to(shared: &Shared, call: &Call) -> Result<Reply, Leak> {
    // Each datagram comes here, so a cluster that speaks UDP should not pay more than it must.
    if shared.links.leak().is_some() {
        return Ok(Reply::Proceed);
    }
    match Address::parse(&call.address_bytes(4)?) {
        // A connected TCP socket ignores the address.
        Address::Ip(_) if is_tcp(&call.protocol()?) => {}
        address => check_destination(shared, call, address)?,
    }
    Ok(Reply::Proceed)
}

/// A program that gets no ring falls back to the calls that we hold.
fn set_up_ring(call: &Call) -> Result<Reply, Leak> {
    // libuv sets up a ring for every loop, and does as well without. Node.js would never be cut.
    if call.has_libuv() {
        return Ok(Reply::Return(Err(Errno::ENOSYS.into())));
    }
    call.bytes(1, RING_PARAMETERS_BYTES)?;
    // The kernel decides only after us, as by `kernel.io_uring_disabled`. So we ask it for the smallest ring.
    let entries = call.int(0).cast_unsigned().min(1);
    let mut parameters = [0_u64; RING_PARAMETERS_BYTES / 8];
    // SAFETY: the parameters have the size that the call reads and writes, and outlive it.
    let ring = unsafe { libc::syscall(libc::SYS_io_uring_setup, entries, parameters.as_mut_ptr()) };
    match owned(ring) {
        Ok(_) => Err(Leak::IoUring),
        Err(error) => Ok(Reply::Return(Err(error.into()))),
    }
}

fn peer_name(shared: &Shared, call: &Call) -> Result<Reply, Leak> {
    let (inode, sockets) = (call.inode()?, shared.sockets.lock());
    let has_arrived = |door: Arc<TcpListener>| events(&*door).contains(PollFlags::POLLIN);
    match sockets.0.get(&inode).map(|made| &made.stage) {
        // While it is not connected, the kernel must say so. Some programs test for that.
        Some(Stage::Relayed { peer, door }) if door.upgrade().is_none_or(has_arrived) => {
            call.return_address(peer)?;
            Ok(Reply::Return(Ok(())))
        }
        _ => Ok(Reply::Proceed),
    }
}
