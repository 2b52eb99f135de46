//! The switch's sockets and its table, which the forwarding thread shares with those who set rules.

use std::time::Instant;

use parking_lot::Mutex;

use super::capture::{Capture, Interface};
use super::link::Dropped;
use super::socket::PortSocket;
use super::table::{Output, Table};
use super::translation::Translation;

/// State shared between the forwarding thread and the callers that set rules and read counters.
#[derive(Debug)]
pub(super) struct Shared {
    pub sockets: Box<[PortSocket]>,
    pub names: Box<[String]>,
    pub zero: Instant,
    pub state: Mutex<State>,
}

#[derive(Debug)]
pub(super) struct State {
    pub table: Table,
    pub capture: Option<Capture>,
    pub translation: Translation,
}

impl Shared {
    /// Runs `work` with the table locked, so that no other thread forwards packets.
    pub fn with_output<T>(&self, work: impl FnOnce(&mut Table, u64, &mut Sending) -> T) -> T {
        let mut state = self.state.lock();
        let State {
            table,
            capture,
            translation,
        } = &mut *state;
        // Read under the lock, so that it never goes back.
        let now_ns = self.zero.elapsed().as_nanos() as u64;
        let mut sending = Sending {
            shared: self,
            capture: capture.as_mut(),
            translation,
            now_ns,
        };
        work(table, now_ns, &mut sending)
    }

    /// Handles a frame that arrived on a link.
    pub fn offer(&self, link: (usize, usize), frame: &[u8]) {
        self.with_output(|table, now_ns, out| table.offer(link, frame, now_ns, out));
    }

    pub fn release_due(&self) {
        self.with_output(|table, now_ns, out| table.release_due(now_ns, out));
    }

    /// Flushes the capture. Returns the next release time and the current time.
    pub fn finish_turn(&self) -> (Option<u64>, u64) {
        self.with_output(|table, now_ns, out| {
            if let Some(capture) = &mut out.capture {
                capture.flush();
            }
            (table.next_release_ns(), now_ns)
        })
    }
}

/// Sends frames to the cables, and to the capture if there is one.
pub(super) struct Sending<'a> {
    shared: &'a Shared,
    capture: Option<&'a mut Capture>,
    translation: &'a mut Translation,
    now_ns: u64,
}

impl Output for Sending<'_> {
    fn send(&mut self, from: usize, to: usize, frame: &[u8]) -> bool {
        let translated = self.translation.apply(from, to, frame);
        let frame = translated.as_deref().unwrap_or(frame);
        let found_room = self.shared.sockets[to].send(frame);
        if found_room && let Some(capture) = &mut self.capture {
            capture.add(Interface::Forwarded, self.now_ns, frame, "");
        }
        found_room
    }

    fn dropped(&mut self, from: usize, to: usize, frame: &[u8], why: Dropped) {
        if let Some(capture) = &mut self.capture {
            let names = &self.shared.names;
            let comment = format!("{why} {} to {}", names[from], names[to]);
            capture.add(Interface::Dropped, self.now_ns, frame, &comment);
        }
    }
}
