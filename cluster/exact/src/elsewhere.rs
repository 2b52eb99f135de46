//! Stands in for the engine where it cannot run.

use std::fs::File;
use std::io;
use std::process::Command;

use basics::{Error, Result};

use crate::{Settings, Switch};

/// Fails.
pub fn supervise(
    _: &Settings,
    _: u64,
    _: Command,
    _: Box<dyn Switch>,
    _: Option<File>,
) -> Result<u8> {
    Err(Error::failed("deterministic runs need Linux on x86-64"))
}

pub(crate) fn exchange(_: &[u8]) -> io::Result<Vec<u8>> {
    Err(io::ErrorKind::Unsupported.into())
}
