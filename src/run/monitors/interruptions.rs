//! Records the times in which the machine stalled or the clients were held back. An outage that
//! overlaps one says little about the system.

use std::path::Path;
use std::time::{Duration, Instant};

use cluster::switch;

use crate::notes::stall::Stall;
use crate::notes::timings::Interruption;
use crate::run::clients::Clients;
use crate::run::phase::{Phase, Signal};
use crate::units::ms;

const STEP: Duration = Duration::from_millis(50);
const PROBED_STEP: Duration = Duration::from_millis(250);
/// A thread often wakes later than asked, but not by this much.
const STALL_MIN_MS: u64 = 40;

/// Watches until the clients rest. A late waking costs nothing to notice. With the `folder` of the
/// nodes' data, a probe also works and syncs there, which takes 5 % of a processor.
pub(crate) fn watch(
    clients: &Clients<'_>,
    signal: &Signal,
    folder: Option<&Path>,
    record: &dyn Fn(Interruption),
) {
    let are_held = || clients.is_held() || clients.are_rationed();
    let mut held_since = None;
    while let phase = signal.phase()
        && phase < Phase::Rest
    {
        let (begun, behind) = (Instant::now(), switch::time_behind());
        let stall = if folder.is_some() {
            Stall::watching(folder, |_| signal.wait_until(begun + PROBED_STEP, phase)).1
        } else {
            signal.wait_until(begun + STEP, phase);
            let waited = begun.elapsed();
            let lost = (waited.saturating_sub(STEP)).max(switch::time_behind() - behind);
            Stall {
                stalled_ms: ms(lost.min(waited)),
                waited_ms: ms(waited),
            }
        };
        if stall.stalled_ms >= STALL_MIN_MS {
            let is_held = false;
            record(Interruption { stall, is_held });
        }
        if are_held() && signal.phase() < Phase::Rest {
            held_since.get_or_insert(begun);
        } else if let Some(since) = held_since.take() {
            let waited_ms = ms(since.elapsed());
            let stall = Stall {
                stalled_ms: waited_ms,
                waited_ms,
            };
            let is_held = true;
            record(Interruption { stall, is_held });
        }
    }
}
