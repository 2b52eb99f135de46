//! The switch's sockets and its state, which the forwarding thread shares with those who set rules.

use std::time::Instant;

use parking_lot::Mutex;

use super::socket::PortSocket;
use super::state::{Cables, State};

/// State shared between the forwarding thread and the callers that set rules and read counters.
#[derive(Debug)]
pub(super) struct Shared {
    pub sockets: Box<[PortSocket]>,
    pub zero: Instant,
    pub state: Mutex<State>,
}

impl Shared {
    /// Runs `work` with the state locked, so that no other thread forwards packets.
    pub(crate) fn with_cables<T>(&self, work: impl FnOnce(&mut State, u64, Cables<'_>) -> T) -> T {
        let mut state = self.state.lock();
        // Read under the lock, so that it never goes back.
        let now_ns = self.zero.elapsed().as_nanos() as u64;
        work(&mut state, now_ns, &mut |to, frame| {
            self.sockets[to].send(frame)
        })
    }

    /// Handles a frame that arrived on a link.
    pub(crate) fn offer(&self, link: (usize, usize), frame: &[u8]) {
        self.with_cables(|state, now_ns, cables| state.offer(link, frame, now_ns, cables));
    }

    pub(crate) fn release_due(&self) {
        self.with_cables(State::release_due);
    }

    /// Flushes the capture. Returns the next release time and the current time.
    pub(crate) fn finish_turn(&self) -> (Option<u64>, u64) {
        self.with_cables(|state, now_ns, _| {
            state.flush_capture();
            (state.table.next_release_ns(), now_ns)
        })
    }
}
