//! One relayed connection, from the held call that opens it to its end.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::fd::AsRawFd;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::maybe_done;
use socket2::{Domain, Socket, Type};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::time::{Instant, timeout};

use super::Shared;
use super::caller::Call;
use super::leak::check_listener;
use super::links::{Links, Way};
use super::sockets::Connecting;
use super::tcp::{abort, leave_port_to_connect, local_address};

/// How long a call is held for the target's answer. On loopback, only a full backlog takes longer.
const DIAL_PATIENCE: Duration = Duration::from_millis(20);
/// How often a door looks whether the program has given up.
const DOOR_POLL: Duration = Duration::from_millis(250);
const READ_BYTES_MAX: usize = 64 << 10;
/// How much data of one direction can wait for its delay. The sender must then wait too.
const HELD_BYTES_MAX: usize = 4 << 20;

/// Where a connection goes.
pub(super) struct Route {
    pub way: Way,
    /// The address from which it seems to come, unless that is localhost.
    pub source: Option<Ipv4Addr>,
    pub target: SocketAddr,
}

/// Answers a held connect(2), and carries the connection until it ends.
pub(super) async fn serve(shared: Arc<Shared>, call: Call, socket: Connecting, route: Route) {
    let (host, inode) = (call.host, socket.inode);
    let served = try_serve(&shared, &call, socket, &route).await;
    shared.sockets.lock().note_end(inode);
    if let Err(error) = served {
        (shared.links).note_leak(host, Some(route.way.to), &error.into());
        call.answer(None);
    }
}

/// Fails only if the relay itself lacks something, such as descriptors.
async fn try_serve(
    shared: &Shared,
    call: &Call,
    socket: Connecting,
    route: &Route,
) -> io::Result<()> {
    let (links, way, inode) = (&shared.links, route.way, socket.inode);
    // The target is dialled first, so that a dead one refuses. Across a cut it is dialled only once
    // the program's attempt arrives, or it would get connections that were given up long ago.
    let mut far = pin!(maybe_done(dial(shared, route)));
    if !links.blocks_handshake(way) {
        let _ = timeout(DIAL_PATIENCE, &mut far).await;
    }
    match far.as_mut().output_mut() {
        Some(Err(error)) => return Err(io::Error::new(error.kind(), error.to_string())),
        Some(Ok(None)) => {
            socket.fail(
                shared,
                call,
                io::Error::from_raw_os_error(libc::ECONNREFUSED),
            );
            return Ok(());
        }
        Some(Ok(Some(_))) | None => {}
    }
    // The program's socket connects to a door: a port that serves only this connection.
    let door = Socket::new(Domain::IPV4, Type::STREAM.nonblocking(), None)?;
    let address = shared.services.lock().next_door();
    door.bind(&SocketAddr::from((address, 0)).into())?;
    let address = local_address(&door)?;
    door.listen(4)?;
    let door = Arc::new(TcpListener::from_std(door.into())?);
    let near = {
        let _exposure = links.expose(&door, way, true);
        let Some(caller) = socket.connect(shared, call, address, Some(&door)) else {
            return Ok(());
        };
        loop {
            match timeout(DOOR_POLL, door.accept()).await {
                Ok(Ok((near, peer))) if peer.port() == caller.port() => break near,
                Ok(Err(error)) if error.kind() != ErrorKind::ConnectionAborted => {
                    return Err(error);
                }
                Err(_) if !shared.sockets.lock().is_open(inode) => return Ok(()),
                _ => {}
            }
        }
    };
    drop(door);
    let dialled = async {
        far.as_mut().await;
        far.take_output().unwrap_or(Ok(None))
    };
    carry(links, way, near, dialled).await
}

/// Connects to the target. Returns `None` if that or a fault refuses.
async fn dial(shared: &Shared, route: &Route) -> io::Result<Option<TcpStream>> {
    let far = match route.target {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    if let Some(source) = route.source {
        leave_port_to_connect(&far)?;
        far.bind((IpAddr::from(source), 0).into())?;
    }
    let connect = async {
        shared.links.open(route.way).await?;
        far.connect(route.target).await
    };
    use ErrorKind::{ConnectionRefused, ConnectionReset, TimedOut};
    match connect.await {
        Ok(far) => {
            check_listener(shared, route.way.to, route.target.port());
            Ok(Some(far))
        }
        Err(error) if [ConnectionRefused, ConnectionReset, TimedOut].contains(&error.kind()) => {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// Forwards both directions until both have ended, or one breaks.
async fn carry(
    links: &Links,
    way: Way,
    mut near: TcpStream,
    far: impl Future<Output = io::Result<Option<TcpStream>>>,
) -> io::Result<()> {
    let near_exposure = links.expose(&near, way, false);
    let mut far = match far.await {
        Ok(Some(far)) => far,
        refused => {
            let _ = abort(near.as_raw_fd());
            return refused.map(drop);
        }
    };
    let far_exposure = links.expose(&far, way.back(), false);
    // The programs decide for themselves whether to gather small writes.
    let _ = near.set_nodelay(true).and(far.set_nodelay(true));
    let ((from_near, to_near), (from_far, to_far)) = (near.split(), far.split());
    let is_half_closed = &AtomicBool::new(false);
    let forwarded = tokio::try_join!(
        forward(links, way, from_near, to_far, is_half_closed),
        forward(links, way.back(), from_far, to_near, is_half_closed),
    );
    drop((near_exposure, far_exposure));
    if forwarded.is_err() {
        let _ = [&near, &far].map(|socket| abort(socket.as_raw_fd()));
    }
    Ok(())
}

/// Forwards one direction. Fails if a program has reset the connection.
async fn forward(
    links: &Links,
    way: Way,
    mut source: ReadHalf<'_>,
    mut sink: WriteHalf<'_>,
    is_half_closed: &AtomicBool,
) -> io::Result<()> {
    let mut buffer = Vec::with_capacity(READ_BYTES_MAX);
    // No bytes stand for the end. That and an error are delayed and cut like data.
    let mut held: VecDeque<(Option<Instant>, io::Result<Vec<u8>>)> = VecDeque::new();
    let (mut held_bytes, mut has_ended) = (0, false);
    loop {
        let due = held.front().and_then(|(due, _)| *due);
        tokio::select! {
            biased;
            () = links.pass(way, due), if !held.is_empty() => {
                let data = held.pop_front().map_or(Ok(Vec::new()), |(_, data)| data)?;
                held_bytes -= data.len();
                let written = sink.write_all(&data).await;
                // The other direction reads a reset, after the data before it. Once that has ended,
                // only a write brings one to light.
                if is_half_closed.load(Ordering::Relaxed) {
                    written?;
                    sink.as_ref().take_error()?.map_or(Ok(()), Err)?;
                }
                if data.is_empty() {
                    is_half_closed.store(true, Ordering::Relaxed);
                    return sink.shutdown().await.or(Ok(()));
                }
            }
            read = source.read_buf(&mut buffer), if !has_ended && held_bytes < HELD_BYTES_MAX => {
                has_ended = buffer.is_empty();
                held_bytes += buffer.len();
                held.push_back((links.receive(way, buffer.len()), read.map(|_| buffer.clone())));
                buffer.clear();
            }
        }
    }
}
