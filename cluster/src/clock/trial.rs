//! An end-to-end trial of clock faults on one process.

use basics::{Error, Result};
use faults::{Clock, Distortion};
use nix::unistd::Pid;

use super::Mappings;
use super::process::{change, is_current};
use super::settings::ClockSettings;

/// One hour, far more than the error of any unpatched clock.
const OFFSET_MS: i64 = 3_600_000;

/// Moves a process's clock an hour ahead, reads it, and restores it. The error describes the failed
/// step.
pub(crate) fn attempt(pid: Pid) -> Result<()> {
    let (mut settings, mut mappings) = (ClockSettings::default(), Mappings::new());
    let mut set = |distortions: &[(u64, Distortion)]| {
        settings.set(Clock::Realtime, distortions);
        let reading = change(&[pid], &mut settings, Clock::Realtime, &mut mappings)?
            .ok_or_else(|| Error::failed("nothing was changed"))?;
        match is_current(pid, &settings)? {
            true => Ok(reading.after),
            false => Err(Error::failed("its vDSO was not restored")),
        }
    };
    let ahead = set(&[(1, Distortion::Offset { ms: OFFSET_MS })])?;
    let back = set(&[])?;
    let expected_ns = OFFSET_MS * 1_000_000;
    if (ahead.offset_ns - expected_ns).abs() > ahead.within_ns
        || back.offset_ns.abs() > back.within_ns
    {
        return Err(Error::failed(format!(
            "a clock that was moved by {OFFSET_MS} ms and back was off by {} and then by {} ns",
            ahead.offset_ns, back.offset_ns
        )));
    }
    Ok(())
}
