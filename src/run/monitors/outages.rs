//! Records the times in which no update succeeds, for the check of liveness.
//!
//! The operations show them too, but not how stalled the machine was, and a long history is judged
//! in parts that each lack most operations.

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crate::notes::stall::Stall;
use crate::notes::watch::Outage;
use crate::run::clients::Clients;
use crate::run::clock::Clock;
use crate::run::phase::{Phase, Signal};
use crate::units::ms;

const STEP: Duration = Duration::from_millis(500);

/// Watches the clients until the faults are over. The nodes' data is on the disk of `folder`.
pub fn watch(
    clients: &Clients<'_>,
    signal: &Signal,
    clock: &Clock,
    folder: &Path,
    record: &dyn Fn(Outage),
) {
    let updates = || clients.tally.ok_writes.load(Ordering::Relaxed);
    let (mut served, mut since_ms) = (updates(), ms(clock.elapsed()));
    // Measuring stalls takes processor time, so it begins only after an update has failed.
    let mut is_out = false;
    while signal.phase() == Phase::Main {
        let begun = Instant::now();
        let wait = || _ = signal.wait_until(begun + STEP, Phase::Main);
        let stall = is_out.then(|| Stall::watching(Some(folder), |_| wait()).1);
        if !is_out {
            wait();
        }
        let failed = clients.tally.take_failed();
        let has_served = served != updates();
        let has_overslept = !is_out && begun.elapsed() > STEP * 2;
        if has_served || has_overslept || clients.is_held() {
            (served, since_ms, is_out) = (updates(), ms(clock.elapsed()), false);
            continue;
        }
        is_out |= failed.iter().next().is_some();
        if let Some(stall) = stall {
            record(Outage {
                since_ms,
                failed,
                lost_ms: stall.stalled_ms,
            });
        }
    }
}
