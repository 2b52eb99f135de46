//! The sockets that the relay has made for programs, and how long it keeps its copies of them.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;
use std::{fs, io};

use socket2::Socket;
use tokio::net::TcpListener;

use super::Shared;
use super::caller::{Call, Site};
use super::tcp::{begin_to_connect, local_address};

/// How soon a copy is closed after the program has closed its socket unused.
const RELEASE_PERIOD: Duration = Duration::from_millis(10);

/// The TCP sockets that the relay has made and still cares about, by inode.
#[derive(Default)]
pub(super) struct Sockets(pub HashMap<u64, Made>);

pub(super) struct Made {
    /// The program's descriptor, under /proc.
    pub descriptor: PathBuf,
    pub stage: Stage,
    /// The call that has bound it.
    pub bound_by: Option<(Site, SocketAddr)>,
}

pub(super) enum Stage {
    /// Our copy, until the socket listens or connects. It would keep the socket open.
    Unused(Arc<Socket>),
    /// The same after a refusal, since the program may try again.
    Refused(Arc<Socket>),
    Relayed {
        /// The address that the program has connected it to.
        peer: Vec<u8>,
        /// Is gone once it has accepted the connection.
        door: Weak<TcpListener>,
    },
    Ended,
}

impl Sockets {
    pub(crate) fn copy(&self, inode: u64) -> Option<Arc<Socket>> {
        match &self.0.get(&inode)?.stage {
            Stage::Unused(copy) | Stage::Refused(copy) => Some(Arc::clone(copy)),
            Stage::Relayed { .. } | Stage::Ended => None,
        }
    }

    pub(crate) fn note_end(&mut self, inode: u64) {
        let made = self.0.get_mut(&inode);
        if let Some(made) = made.filter(|made| matches!(made.stage, Stage::Relayed { .. })) {
            made.stage = Stage::Ended;
        }
    }

    /// Returns whether the program still has this socket.
    pub(crate) fn is_open(&self, inode: u64) -> bool {
        (self.0.get(&inode)).is_some_and(|made| leads_to(&made.descriptor, inode))
    }

    pub(crate) fn release_closed(&mut self) {
        self.0.retain(|inode, made| match &made.stage {
            Stage::Relayed { .. } => true,
            _ if leads_to(&made.descriptor, *inode) => true,
            // The program may have moved it to another number. The clients share our descriptors.
            Stage::Unused(copy) => {
                let ours = copy.as_raw_fd().to_string();
                let all = made.descriptor.parent().and_then(|it| it.read_dir().ok());
                let mut all = all.into_iter().flatten().flatten().map(|it| it.path());
                let moved = all.find(|it| !it.ends_with(&ours) && leads_to(it, *inode));
                moved.map(|moved| made.descriptor = moved).is_some()
            }
            Stage::Refused(_) | Stage::Ended => false,
        });
    }
}

/// Reads only the link, since the file behind it could be on a disk that hangs.
fn leads_to(descriptor: &Path, inode: u64) -> bool {
    fs::read_link(descriptor).is_ok_and(|it| it == Path::new(&format!("socket:[{inode}]")))
}

pub(super) async fn release_closed_sockets(shared: &Shared) {
    loop {
        tokio::time::sleep(RELEASE_PERIOD).await;
        shared.sockets.lock().release_closed();
        shared.datagrams.lock().release_closed();
    }
}

/// A socket whose connect(2) is held.
pub(super) struct Connecting {
    pub inode: u64,
    pub copy: Arc<Socket>,
    /// The address in the call.
    pub spelled: Vec<u8>,
}

impl Connecting {
    /// Fails the call at once, also if it does not block. The program then has no reason to put the
    /// socket into an epoll set, where our copy would keep it after it was closed.
    pub(crate) fn fail(self, shared: &Shared, call: &Call, error: io::Error) {
        if let Some(made) = shared.sockets.lock().0.get_mut(&self.inode) {
            made.stage = Stage::Refused(self.copy);
        }
        call.answer(Some(Err(error)));
    }

    /// Connects the socket to `address` instead, and answers the call. That is the address of `door`,
    /// or of a target that no fault can come before. Returns the socket's own address, unless it failed.
    pub(crate) fn connect(
        self,
        shared: &Shared,
        call: &Call,
        address: SocketAddr,
        door: Option<&Arc<TcpListener>>,
    ) -> Option<SocketAddr> {
        // A signal has interrupted the call, and it may come again.
        if !call.is_waiting() {
            return None;
        }
        let blocks = !self.copy.nonblocking().unwrap_or(true);
        let connected = match begin_to_connect(&self.copy, address, blocks) {
            Err(error) if error.raw_os_error() != Some(libc::EINPROGRESS) => {
                self.fail(shared, call, error);
                return None;
            }
            connected => connected,
        };
        let own = local_address(&self.copy).ok();
        // Our copy must be gone before the caller can close its own.
        drop(self.copy);
        let sockets = &mut shared.sockets.lock().0;
        match (sockets.get_mut(&self.inode), door.map(Arc::downgrade)) {
            (Some(made), Some(door)) => {
                let peer = self.spelled;
                made.stage = Stage::Relayed { peer, door };
            }
            _ => drop(sockets.remove(&self.inode)),
        }
        // A second connect that blocks waits for the first, whatever its address.
        call.answer((!blocks || connected.is_ok()).then_some(connected));
        own
    }
}
