//! The run's clock. It starts when every client is ready, so slow clients use up no run time.

use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

/// A clock that is started once.
#[derive(Debug, Clone, Default)]
pub(crate) struct Clock(Arc<OnceLock<Instant>>);

impl Clock {
    /// Starts the clock. Later calls have no effect.
    pub(crate) fn start(&self) {
        self.0.get_or_init(|| {
            if exact::is_inside()
                && let Err(error) = exact::Request::Begin.ask::<()>()
            {
                tracing::warn!(%error, "the supervisor does not know when the run began");
            }
            Instant::now()
        });
    }

    /// Starts the clock as if it had been running for this long.
    pub(crate) fn start_at(&self, elapsed: Duration) {
        self.0.get_or_init(|| Instant::now() - elapsed);
    }

    /// Returns the start time, or the current time if the clock has not started.
    pub(crate) fn beginning(&self) -> Instant {
        self.0.get().copied().unwrap_or_else(Instant::now)
    }

    /// Returns the time since the start.
    pub(crate) fn elapsed(&self) -> Duration {
        self.beginning().elapsed()
    }
}
