//! The controller on other systems than Linux, where it refuses every run.

mod conducted;

use std::ffi::OsString;
use std::process::ExitCode;

use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::Plan;
use crate::store::RunFolder;
pub use conducted::Conducted;

pub(crate) fn run_stage(_: &[OsString]) -> Option<ExitCode> {
    None
}

/// Reports that a run needs Linux.
pub fn conduct(_: &Plan, _: &RunFolder, _: &Interrupt, _: &mut dyn FnMut(&Notice)) -> Conducted {
    Conducted {
        failure: Some(crate::run::NEEDS_LINUX.to_owned().into()),
        ..Conducted::default()
    }
}
