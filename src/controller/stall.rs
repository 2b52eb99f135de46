//! Measures how long the machine stalls its processes while the cluster has a deadline.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use histories::Value;

use crate::units::ms;

/// The probe works as well as sleeps, because the scheduler favours a thread that only sleeps.
const WORK: Duration = Duration::from_millis(1);
const SLEEP: Duration = Duration::from_millis(19);

/// Runs `wait` beside a thread that needs 5 % of a processor. Also returns the history fields
/// `waited_ms` and `stalled_ms`, the time by which that thread fell behind.
pub(super) fn measured<T>(wait: impl FnOnce() -> T) -> (T, [(Value, Value); 2]) {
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
    let waited = begun.elapsed();
    let stalled = waited.saturating_sub((WORK + SLEEP) * rounds);
    let fields = [("waited_ms", waited), ("stalled_ms", stalled)];
    (
        result,
        fields.map(|(name, time)| (name.into(), ms(time).cast_signed().into())),
    )
}
