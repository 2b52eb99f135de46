//! The run's current phase, shared by all threads and clients, and the news that wake the nemesis.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::time::Instant;

use parking_lot::{Condvar, Mutex};

/// The phases of a run, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub(crate) enum Phase {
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
#[derive(Debug, Clone, Default)]
pub(crate) struct Signal(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    phase: AtomicU8,
    is_idle: AtomicBool,
    awaits_operation: AtomicBool,
    awaits_roles: AtomicBool,
    has_news: Mutex<bool>,
    changed: Condvar,
    announced: Condvar,
}

impl Signal {
    /// The current phase.
    pub(crate) fn phase(&self) -> Phase {
        PHASES[usize::from(self.0.phase.load(Ordering::Acquire)).min(PHASES.len() - 1)]
    }

    /// Advances to `phase`. An earlier phase is ignored.
    pub(crate) fn advance(&self, phase: Phase) {
        // Hold the lock so that no waiter misses a change between its check and its wait.
        let _guard = self.0.has_news.lock();
        if self.0.phase.fetch_max(phase as u8, Ordering::AcqRel) < phase as u8 {
            tracing::info!(?phase, "next phase");
        }
        self.0.changed.notify_all();
        self.0.announced.notify_all();
    }

    pub(crate) fn set_idle(&self, is_idle: bool) {
        self.0.is_idle.store(is_idle, Ordering::Relaxed);
    }

    /// Whether faults keep the cluster nearly idle.
    pub(crate) fn is_idle(&self) -> bool {
        self.phase() == Phase::Main && self.0.is_idle.load(Ordering::Relaxed)
    }

    /// Says whether a fault waits for the next operation that succeeds, and whether one waits for the nodes' roles.
    pub(crate) fn set_awaited(&self, operation: bool, roles: bool) {
        self.0.awaits_operation.store(operation, Ordering::SeqCst);
        self.0.awaits_roles.store(roles, Ordering::Relaxed);
    }

    pub(crate) fn awaits_roles(&self) -> bool {
        self.phase() != Phase::Main || self.0.awaits_roles.load(Ordering::Relaxed)
    }

    /// Says that an operation has succeeded.
    pub(crate) fn announce_operation(&self) {
        if self.0.awaits_operation.load(Ordering::SeqCst)
            && self.0.awaits_operation.swap(false, Ordering::SeqCst)
        {
            self.announce();
        }
    }

    /// Says that something has happened that a fault may wait for.
    pub(crate) fn announce(&self) {
        *self.0.has_news.lock() = true;
        self.0.announced.notify_all();
    }

    /// Waits until `deadline`, unless something was announced since the last call. Returns whether the
    /// run is still in its first phase.
    pub(crate) fn wait_for_news(&self, deadline: Instant) -> bool {
        let mut has_news = self.0.has_news.lock();
        let is_main = || self.phase() == Phase::Main;
        (self.0.announced).wait_while_until(
            &mut has_news,
            |has_news| !*has_news && is_main(),
            deadline,
        );
        *has_news = false;
        is_main()
    }

    /// Waits until `deadline` or until the run leaves `phase`. Returns whether it is still in it.
    pub(crate) fn wait_until(&self, deadline: Instant, phase: Phase) -> bool {
        let mut guard = self.0.has_news.lock();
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
