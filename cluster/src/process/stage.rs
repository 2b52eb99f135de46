//! Starts this program's own executable again, as a hidden stage.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::process::lifeline::{inherit, inherited};
use crate::trace;

/// The first argument of every hidden subcommand.
pub const SUBCOMMAND: &str = "__cluster";

/// The program's own executable, even if its file has been replaced or deleted.
pub(crate) const OWN_EXECUTABLE: &str = "/proc/self/exe";

/// Carries the trace to a stage: the descriptors of its files, then `;` and its filter.
const TRACE: &str = "WHITEWATER_STAGE_TRACE";

/// Whether this program has called `hidden::run`, and so handles the hidden stages.
static IS_SERVING: AtomicBool = AtomicBool::new(false);

/// Takes note that this program handles the hidden stages, and takes up its parent's trace.
pub(crate) fn begin_serving(role: &str) {
    IS_SERVING.store(true, Ordering::Release);
    adopt_trace(role);
}

/// Returns whether this program has called `hidden::run`. A test with the standard harness has not.
pub fn is_serving() -> bool {
    IS_SERVING.load(Ordering::Acquire)
}

/// Why a hidden stage failed before doing its work.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct StageError {
    pub message: String,
    pub code: u8,
}

impl StageError {
    /// Reports a missing argument. This happens only when the hidden subcommand is typed by hand.
    pub(crate) fn usage(missing: &str) -> Self {
        Self {
            message: format!("{SUBCOMMAND} is for internal use: it needs {missing}"),
            code: 2,
        }
    }
}

/// Returns a command that re-executes this program for a hidden stage.
///
/// Fails if the program has not called `hidden::run`. The child would run its normal `main` instead of
/// the stage, and might re-execute itself forever.
pub(crate) fn stage_command(stage: &str) -> io::Result<Command> {
    if !is_serving() {
        return Err(io::Error::other(
            "this program does not call cluster::hidden::run first thing in its main",
        ));
    }
    let mut command = own_command(&own_name());
    command.arg(SUBCOMMAND).arg(stage);
    Ok(command)
}

/// Returns a command that re-executes this program, shown as `name` in process listings.
pub(crate) fn own_command(name: &OsStr) -> Command {
    use std::os::unix::process::CommandExt;
    let mut command = Command::new(OWN_EXECUTABLE);
    command.arg0(name);
    pass_trace(&mut command);
    command
}

/// Lets the child trace as this thread does.
fn pass_trace(command: &mut Command) {
    let Some(filter) = trace::filter() else {
        return;
    };
    let mut numbers = Vec::new();
    for file in trace::sinks() {
        numbers.push(file.as_raw_fd().to_string());
        inherit(command, file);
    }
    command.env(TRACE, format!("{};{filter}", numbers.join(",")));
}

/// Takes up the trace that the parent passed, if any. No program that we start inherits it.
fn adopt_trace(role: &str) {
    let Ok(passed) = std::env::var(TRACE) else {
        return;
    };
    // SAFETY: only `own_command` sets the variable, and its child calls `hidden::run` before any thread exists.
    unsafe { std::env::remove_var(TRACE) };
    if let Some((numbers, filter)) = passed.split_once(';')
        && let Ok(filter) = filter.parse()
    {
        let file = |number: &str| inherited(parse_fd(Some(&number.into())).ok()?).ok();
        let files = numbers.split(',').filter_map(file).map(File::from);
        trace::start(role, filter, files.collect());
    }
}

/// Returns this process's `argv[0]`.
pub(crate) fn own_name() -> OsString {
    std::env::args_os().next().unwrap_or_default()
}

/// Reads the number of an inherited file descriptor.
pub(crate) fn parse_fd(arg: Option<&OsString>) -> Result<RawFd, StageError> {
    arg.and_then(|fd| fd.to_str()?.parse().ok())
        .filter(|fd| *fd > 2)
        .ok_or_else(|| StageError::usage("the number of a pipe"))
}
