//! Stubs for architectures without a clock payload, where clocks cannot be changed.

use faults::Clock;
use nix::unistd::Pid;

use super::error::ClockError;
use super::settings::ClockSettings;
use super::{Mappings, Reading};

const PROBLEM: &str = "that is only done on x86-64";

/// Returns `true` if no distortion is active, and an error otherwise.
pub(super) fn is_current(pid: Pid, settings: &ClockSettings) -> Result<bool, ClockError> {
    match settings.is_undistorted() {
        true => Ok(true),
        false => Err(ClockError::vdso(pid, PROBLEM)),
    }
}

/// Always fails.
pub(super) fn change(
    members: &[Pid],
    _settings: &mut ClockSettings,
    _read: Clock,
    _mappings: &mut Mappings,
) -> Result<Option<Reading>, ClockError> {
    Err(ClockError::vdso(members[0], PROBLEM))
}

/// Always fails.
pub(crate) fn name_us_as_tracer(pid: Pid) -> Result<(), ClockError> {
    Err(ClockError::vdso(pid, PROBLEM))
}
