//! The controller on other systems than Linux, where it refuses every run.

use std::ffi::OsString;
use std::process::ExitCode;

use super::Execution;
use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::store::RunFolder;

pub(crate) fn run_stage(_: &[OsString]) -> Option<ExitCode> {
    None
}

/// Reports that a run needs Linux.
pub fn execute(_: &Plan, _: &RunFolder, _: &Interrupt, _: &mut dyn FnMut(&Notice)) -> Execution {
    Execution {
        failure: Some(crate::run::NEEDS_LINUX.to_owned().into()),
        ..Execution::default()
    }
}
