//! The run's clock: it starts when every client is ready, so that no time of the run is spent on waiting for
//! slow ones.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// A clock that is started once.
#[derive(Debug, Clone, Default)]
pub(super) struct Clock(Arc<OnceLock<Instant>>);

impl Clock {
    /// Starts it, unless it has started.
    pub fn start(&self) {
        self.0.get_or_init(Instant::now);
    }

    /// When it started; now if it has not.
    pub fn beginning(&self) -> Instant {
        self.0.get().copied().unwrap_or_else(Instant::now)
    }

    /// How long ago that was.
    pub fn elapsed(&self) -> Duration {
        self.beginning().elapsed()
    }
}
