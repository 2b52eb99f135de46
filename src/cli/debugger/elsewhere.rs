//! Refuses to debug on other systems than Linux.

use std::path::Path;

use basics::{Error, Result};

use super::DebuggerArgs;
use crate::judge::moment::Moment;
use crate::plan::format::Plan;
use crate::run::NEEDS_LINUX;
use crate::store::Stack;

pub(crate) fn check_gdb() -> Result<()> {
    Err(Error::failed(NEEDS_LINUX))
}

pub(super) fn hold(_: &DebuggerArgs, _: &Plan, _: &Path, _: &Path, _: &[Moment]) -> Result<()> {
    Err(Error::failed(NEEDS_LINUX))
}

pub(crate) fn take_stack(_: &Plan, _: &Path, _: &Path, _: &[Moment]) -> Result<Stack> {
    Err(Error::failed(NEEDS_LINUX))
}
