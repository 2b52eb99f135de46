//! Measures how long the machine stalls its processes while the cluster has a deadline.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::units::ms;

/// The probe works as well as sleeps, because the scheduler favours a thread that only sleeps.
const WORK: Duration = Duration::from_millis(1);
const SLEEP: Duration = Duration::from_millis(19);
/// Shorter stalls are common on shared machines, and default deadlines are far longer.
const SEVERE_MIN_MS: u64 = 1_000;

/// The time by which a thread that needs 5 % of a processor fell behind during a wait.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Stall {
    pub stalled_ms: u64,
    pub waited_ms: u64,
}

impl Stall {
    /// Runs `wait` beside such a thread.
    pub fn during<T>(wait: impl FnOnce() -> T) -> (T, Self) {
        let (begun, mut rounds) = (Instant::now(), 0);
        let result = thread::scope(|scope| {
            let ((_waiting, over), rounds) = (mpsc::channel::<()>(), &mut rounds);
            scope.spawn(move || {
                loop {
                    *rounds += 1;
                    let start = Instant::now();
                    while start.elapsed() < WORK {}
                    if over.recv_timeout(SLEEP) != Err(RecvTimeoutError::Timeout) {
                        return;
                    }
                }
            });
            wait()
        });
        let waited_ms = ms(begun.elapsed());
        let stalled_ms = waited_ms.saturating_sub(ms((WORK + SLEEP) * rounds));
        (
            result,
            Stall {
                stalled_ms,
                waited_ms,
            },
        )
    }

    /// Whether a correct node could have missed its deadline.
    pub fn is_severe(self) -> bool {
        self.stalled_ms >= SEVERE_MIN_MS.max(self.waited_ms / 2)
    }
}
