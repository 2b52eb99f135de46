//! The packet switch, which applies fault rules to every packet on every directed link.
//!
//! One thread reads frames from a packet socket on the switch's end of each cable and forwards them
//! by destination hardware address. Each link's rules decide how its packets are treated. The rules
//! are replaced atomically, and the old rules judge no packet afterwards. A held packet waits in a
//! queue with its own release time and blocks no other packet.
//!
//! A bulk transfer crosses a virtual cable in frames of up to 64 KiB, unsegmented and without
//! checksums, as between two virtual machines. Such a frame counts as one packet. For any treatment
//! other than a cut, the hosts switch to software segmentation (`links::segment_on_hosts`).

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Instant;

use faults::{Rule, RuleCounts};
use nix::sys::eventfd::{EfdFlags, EventFd};

use crate::error::{CallContext, SystemCall};
use forwarder::Forwarder;
use parking_lot::Mutex;
use ports::Shared;
use socket::PortSocket;
use state::State;

pub use capture::CaptureSpec;
pub use forwarder::time_behind;
pub use link::LinkCounts;
pub(crate) use loopback::Loopback;
pub use rules::{Decision, LinkRule};
pub(crate) use simulated::Order;
pub use simulated::Simulated;
pub(crate) use socket::switch_interface;
pub(crate) use table::add_counts;

mod capture;
mod chance;
mod forwarder;
mod frame;
mod link;
mod loopback;
mod ports;
mod queue;
mod ring;
mod rules;
mod simulated;
mod socket;
mod state;
mod table;
mod translation;

/// A rule with its links resolved to a back end's port identifiers.
pub(crate) type Placed<T> = (Arc<Rule>, Vec<(T, T)>);

/// A running switch. Dropping it stops it.
#[derive(Debug)]
pub(crate) struct Switch {
    shared: Arc<Shared>,
    missed: AtomicU64,
    stop: Arc<EventFd>,
    thread: Option<JoinHandle<()>>,
}

impl Switch {
    /// Starts a switch between the cables that end in this thread's namespace. `ports` has the name
    /// and number for each. All links forward at first. `seed` determines all random decisions.
    pub(crate) fn start(
        ports: Vec<(String, u8)>,
        seed: u64,
        capture: Option<&CaptureSpec>,
    ) -> Result<Self, SystemCall> {
        let numbers: Vec<u8> = ports.iter().map(|(_, number)| *number).collect();
        // The capture's clock and the switch's start together.
        let state = State::new(ports, seed, capture)?;
        let shared = Arc::new(Shared {
            sockets: socket::open_all(&numbers)?.into(),
            zero: Instant::now(),
            state: Mutex::new(state),
        });
        let flags = EfdFlags::EFD_CLOEXEC | EfdFlags::EFD_NONBLOCK;
        let stop = EventFd::from_flags(flags).call("make an event for the switch")?;
        let stop = Arc::new(stop);
        let forwarder = Forwarder::new(Arc::clone(&shared), Arc::clone(&stop))?;
        let thread = thread::Builder::new()
            .name("switch".into())
            .spawn(move || forwarder.run())
            .call("start the switch's thread")?;
        Ok(Self {
            shared,
            missed: AtomicU64::new(0),
            stop,
            thread: Some(thread),
        })
    }

    /// Replaces all rules. Links are given as pairs of port indexes.
    pub(crate) fn set_rules(&self, rules: &[Placed<usize>]) {
        (self.shared).with_cables(|state, now_ns, cables| state.set_rules(rules, now_ns, cables));
    }

    /// See [`faults::target::CountedCuts::spare`].
    pub(crate) fn spare(&self, fault: u64, packets: u64) {
        self.shared.state.lock().spared.insert(fault, packets);
    }

    /// Leads what outsiders send to the `first` address of a port to its `current` one.
    /// `is_outsider` has an entry for each port.
    pub(crate) fn translate(
        &self,
        port: usize,
        first: Ipv4Addr,
        current: Ipv4Addr,
        is_outsider: Vec<bool>,
    ) {
        let translation = &mut self.shared.state.lock().translation;
        translation.set(port, first, current, is_outsider);
    }

    pub(crate) fn share_loopback(&self, loopback: Loopback) {
        self.shared.state.lock().loopback = loopback;
    }

    pub(crate) fn traffic(&self) -> Vec<Vec<u64>> {
        self.shared.state.lock().traffic.clone()
    }

    /// Returns the packet counters from one port to another.
    pub(crate) fn counts(&self, from: usize, to: usize) -> LinkCounts {
        self.shared.state.lock().table.counts(from, to)
    }

    /// Returns the counters of one fault's rules.
    pub(crate) fn rule_counts(&self, fault: u64) -> RuleCounts {
        self.shared.state.lock().table.rule_counts(fault)
    }

    /// Returns how many bytes of one port's frames can wait for the switch.
    pub(crate) fn buffer_bytes(&self) -> usize {
        self.shared
            .sockets
            .first()
            .map_or(0, PortSocket::buffer_bytes)
    }

    /// Returns how many packets were lost because the switch fell behind. If a socket's query
    /// fails, its losses are counted in a later call.
    pub(crate) fn missed(&self) -> u64 {
        let sockets = self.shared.sockets.iter();
        let missed: u64 = sockets.filter_map(|socket| socket.take_missed().ok()).sum();
        self.missed.fetch_add(missed, Ordering::Relaxed) + missed
    }
}

impl Drop for Switch {
    fn drop(&mut self) {
        // The write should not fail: the event is ours and its counter is far from full. If it
        // does, skip the join, which would hang.
        if self.stop.write(1).is_ok()
            && let Some(thread) = self.thread.take()
        {
            let _ = thread.join();
        }
    }
}
