//! The run's current phase, shared by all threads and clients.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Instant;

use parking_lot::{Condvar, Mutex};

/// The phases of a run, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Phase {
    /// Clients use the cluster while faults come and go.
    Main,
    /// Faults are being healed while clients continue.
    Heal,
    /// All faults are healed. Clients continue until the cluster serves again.
    Recover,
    /// Clients complete their operations in flight, so that the state stops changing.
    Rest,
    /// Clients read every key once more.
    FinalReads,
    /// Clients stop.
    Over,
}

const PHASES: [Phase; 6] = [
    Phase::Main,
    Phase::Heal,
    Phase::Recover,
    Phase::Rest,
    Phase::FinalReads,
    Phase::Over,
];

/// The current phase, shared.
#[derive(Debug, Clone)]
pub struct Signal(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    phase: AtomicU8,
    lock: Mutex<()>,
    changed: Condvar,
}

impl Default for Signal {
    fn default() -> Self {
        let phase = AtomicU8::new(Phase::Main as u8);
        Signal(Arc::new(Shared {
            phase,
            lock: Mutex::new(()),
            changed: Condvar::new(),
        }))
    }
}

impl Signal {
    /// The current phase.
    pub fn phase(&self) -> Phase {
        PHASES[usize::from(self.0.phase.load(Ordering::Acquire)).min(PHASES.len() - 1)]
    }

    /// Advances to `phase`. An earlier phase is ignored.
    pub fn advance(&self, phase: Phase) {
        // Hold the lock so that no waiter misses a change between its check and its wait.
        let _guard = self.0.lock.lock();
        if self.0.phase.fetch_max(phase as u8, Ordering::AcqRel) < phase as u8 {
            tracing::info!(?phase, "next phase");
        }
        self.0.changed.notify_all();
    }

    /// Waits until `deadline` or until the run leaves `phase`. Returns whether it is still in it.
    pub fn wait_until(&self, deadline: Instant, phase: Phase) -> bool {
        let mut guard = self.0.lock.lock();
        while self.phase() == phase {
            if Instant::now() >= deadline {
                return true;
            }
            self.0.changed.wait_until(&mut guard, deadline);
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_waiter_wakes_when_the_phase_changes_and_phases_only_go_forward() {
        let signal = Signal::default();
        let waiter = signal.clone();
        let far = Instant::now() + Duration::from_secs(600);
        let thread = std::thread::spawn(move || waiter.wait_until(far, Phase::Main));
        signal.advance(Phase::FinalReads);
        assert!(
            !thread.join().expect("no panic"),
            "woken by the change, not by the deadline"
        );
        signal.advance(Phase::Recover);
        assert_eq!(signal.phase(), Phase::FinalReads);
        assert!(signal.wait_until(Instant::now(), Phase::FinalReads));
    }
}
