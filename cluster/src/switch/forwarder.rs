//! The switch's forwarding thread.

use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags, EpollTimeout};
use nix::sys::eventfd::EventFd;
use nix::sys::time::TimeSpec;
use nix::sys::timerfd::{ClockId, Expiration, TimerFd, TimerFlags, TimerSetTimeFlags};

use super::frame::OFFLOAD_HEADER_BYTES;
use super::ports::Shared;
use crate::error::{CallContext, SystemCall};

/// Special epoll tokens. All other tokens are port indexes.
const STOP: u64 = u64::MAX;
const TIMER: u64 = u64::MAX - 1;

/// How many frames of one port are forwarded before the others get their turn.
const FRAMES_PER_TURN_MAX: usize = 64;

/// Larger than any frame: 64 KiB of payload and its headers.
const FRAME_BYTES_MAX: usize = 72 << 10;

/// No port has this index.
const NO_PORT: u8 = u8::MAX;

/// A process has at most one switch at a time.
static BEHIND_US: AtomicU64 = AtomicU64::new(0);

/// Returns for how long this process's switch has had more frames than it could forward. The nodes
/// then have a slow network that no fault accounts for.
pub fn time_behind() -> Duration {
    Duration::from_micros(BEHIND_US.load(Ordering::Relaxed))
}

pub(super) struct Forwarder {
    shared: Arc<Shared>,
    /// The index of the port for each last byte of a hardware address.
    by_number: [u8; 256],
    epoll: Epoll,
    timer: TimerFd,
    /// The timer's current deadline.
    timer_ns: Option<u64>,
    /// Kept open for as long as the thread may be woken by it.
    _stop: Arc<EventFd>,
}

impl Forwarder {
    pub(crate) fn new(shared: Arc<Shared>, stop: Arc<EventFd>) -> Result<Self, SystemCall> {
        let epoll = Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC).call("make an epoll")?;
        let watch = |fd: &dyn AsFd, data| {
            epoll
                .add(fd.as_fd(), EpollEvent::new(EpollFlags::EPOLLIN, data))
                .call("watch a packet socket")
        };
        let mut by_number = [NO_PORT; 256];
        for (index, socket) in (0_u8..).zip(&*shared.sockets) {
            watch(socket, u64::from(index))?;
            by_number[usize::from(socket.number)] = index;
        }
        let flags = TimerFlags::TFD_CLOEXEC | TimerFlags::TFD_NONBLOCK;
        let timer = TimerFd::new(ClockId::CLOCK_MONOTONIC, flags).call("make a timer")?;
        watch(&timer, TIMER)?;
        watch(&*stop, STOP)?;
        Ok(Self {
            shared,
            by_number,
            epoll,
            timer,
            timer_ns: None,
            _stop: stop,
        })
    }

    /// Forwards frames until the stop event fires.
    pub(crate) fn run(mut self) {
        let mut events = [EpollEvent::empty(); 32];
        let mut buffer = vec![0; FRAME_BYTES_MAX];
        let mut behind_since = None;
        loop {
            let ready = match self.epoll.wait(&mut events, EpollTimeout::NONE) {
                Ok(count) => &events[..count],
                Err(Errno::EINTR) => continue,
                // The descriptors are ours and stay open, so nothing else can be wrong.
                Err(error) => return tracing::error!(%error, "the switch stops"),
            };
            let mut is_behind = false;
            for event in ready {
                match (event.data(), usize::try_from(event.data())) {
                    (TIMER, _) => self.on_timer(),
                    (_, Ok(port)) if port < self.shared.sockets.len() => {
                        is_behind |= self.serve(port, &mut buffer);
                    }
                    _ => return,
                }
            }
            self.set_timer();
            if let Some(since) = std::mem::replace(&mut behind_since, is_behind.then(Instant::now))
            {
                BEHIND_US.fetch_add(since.elapsed().as_micros() as u64, Ordering::Relaxed);
            }
        }
    }

    /// Gives a port its turn. Returns whether more of its frames wait.
    fn serve(&self, from: usize, buffer: &mut [u8]) -> bool {
        for _ in 0..FRAMES_PER_TURN_MAX {
            let Some(frame) = self.shared.sockets[from].receive(buffer) else {
                return false;
            };
            match destination(frame) {
                Some(Destination::Broadcast) => {
                    for to in (0..self.shared.sockets.len()).filter(|to| *to != from) {
                        self.shared.offer((from, to), frame);
                    }
                }
                Some(Destination::Port(number)) => {
                    let to = usize::from(self.by_number[usize::from(number)]);
                    if to < self.shared.sockets.len() && to != from {
                        self.shared.offer((from, to), frame);
                    }
                }
                None => {}
            }
        }
        let mut socket = [PollFd::new(
            self.shared.sockets[from].as_fd(),
            PollFlags::POLLIN,
        )];
        poll(&mut socket, PollTimeout::ZERO).is_ok_and(|ready| ready > 0)
    }

    fn on_timer(&mut self) {
        self.timer_ns = None;
        // This only clears the timer's readiness. It is non-blocking.
        let _ = self.timer.wait();
        self.shared.release_due();
    }

    /// Sets the timer for the next packet that is held, and writes out the capture.
    fn set_timer(&mut self) {
        let (next_ns, now_ns) = self.shared.finish_turn();
        if next_ns.is_none() || next_ns == self.timer_ns {
            return;
        }
        self.timer_ns = next_ns;
        let wait_ns = next_ns.unwrap_or(now_ns).saturating_sub(now_ns).max(1);
        let wait = TimeSpec::from_duration(std::time::Duration::from_nanos(wait_ns));
        // This should not fail: the timer is ours and the time is valid. If it does, the next frame
        // on any port releases the due packets.
        let _ = self
            .timer
            .set(Expiration::OneShot(wait), TimerSetTimeFlags::empty());
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Destination {
    Broadcast,
    Port(u8),
}

/// Returns an Ethernet frame's destination, or `None` if the frame is too short.
fn destination(frame: &[u8]) -> Option<Destination> {
    let address = frame.get(OFFLOAD_HEADER_BYTES..OFFLOAD_HEADER_BYTES + 6)?;
    // The lowest bit of the first byte marks a multicast address (IEEE 802.3, 3.2.3).
    Some(if address[0] & 1 == 1 {
        Destination::Broadcast
    } else {
        Destination::Port(address[5])
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_destination_is_read_behind_the_offload_header() {
        let frame = |address: [u8; 6]| [&[0xff; OFFLOAD_HEADER_BYTES][..], &address].concat();
        let rows = [
            (frame([2, 0, 0, 0, 0, 7]), Some(Destination::Port(7))),
            (frame([0xff; 6]), Some(Destination::Broadcast)),
            (
                frame([0x33, 0x33, 0, 0, 0, 1]),
                Some(Destination::Broadcast),
            ),
            (frame([2, 0, 0, 0, 0, 7])[..15].to_vec(), None),
            (Vec::new(), None),
        ];
        for (frame, expected) in rows {
            assert_eq!(destination(&frame), expected, "{frame:?}");
        }
    }
}
