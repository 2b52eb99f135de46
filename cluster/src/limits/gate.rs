//! Arbitrates stopping and resuming a node's processes. A pause overrides the CPU governor.

use std::io;

use parking_lot::Mutex;

use crate::process::scope::{Process, Scope};
use crate::trace::OrWarn;

/// Tracks whether a pause or the governor has stopped the processes of one life of a node.
#[derive(Debug, Default)]
pub(crate) struct Gate(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// They are paused, so the governor must not resume them.
    is_paused: bool,
    /// The governor has stopped them.
    is_held: bool,
}

impl Gate {
    /// Stops the processes until [`resume`](Self::resume), and returns their new states.
    pub(crate) fn pause(&self, scope: &Scope) -> io::Result<Vec<Process>> {
        let mut state = self.0.lock();
        let stopped = scope.stop_all();
        state.is_paused = stopped.as_ref().is_ok_and(|stopped| !stopped.is_empty());
        if !state.is_paused {
            state.is_held = false;
            // Undo a partial pause.
            scope.resume_all().or_warn("undo a pause");
        }
        stopped
    }

    /// Resumes the processes. The governor may stop them again.
    pub(crate) fn resume(&self, scope: &Scope) -> io::Result<Vec<Process>> {
        let mut state = self.0.lock();
        (state.is_paused, state.is_held) = (false, false);
        scope.resume_all()
    }

    /// Calls `signal` to stop or resume the processes for the governor, unless they are paused or
    /// already in that state. Returns whether it was called.
    pub(crate) fn govern(&self, hold: bool, signal: impl FnOnce()) -> bool {
        let mut state = self.0.lock();
        let is_due = !state.is_paused && state.is_held != hold;
        if is_due {
            state.is_held = hold;
            signal();
        }
        is_due
    }

    /// Runs `act` while no other thread can stop or resume the processes.
    pub(crate) fn while_locked<T>(&self, act: impl FnOnce() -> T) -> T {
        let _state = self.0.lock();
        act()
    }
}
