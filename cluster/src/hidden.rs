//! Hidden subcommands that run this crate's helper processes.
//!
//! The sandbox, the inits of nodes and the doctor's trials all need a fresh process that runs our
//! code. No file is installed for that: the program's own executable is started again with
//! [`SUBCOMMAND`] as its first argument.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::process::{Command, ExitCode};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::lifeline::{inherit, inherited};
use crate::{doctor, node, remote, sandbox, trace};

/// The first argument of every hidden subcommand.
pub const SUBCOMMAND: &str = "__cluster";

/// The program's own executable, even if its file has been replaced or deleted.
pub(crate) const OWN_EXECUTABLE: &str = "/proc/self/exe";

/// Carries the trace to a stage: the descriptors of its files, then `;` and its filter.
const TRACE: &str = "WHITEWATER_STAGE_TRACE";

/// Whether this program has called [`run`], and so handles the hidden stages.
static IS_SERVING: AtomicBool = AtomicBool::new(false);

/// Runs a hidden subcommand and returns the exit code for `main`. Returns `None` for any other
/// command line. `args` starts with the program name.
///
/// Call this first in `main`, before any thread exists. It prints errors to standard error itself,
/// since no other code runs in that process.
pub fn run(args: impl IntoIterator<Item = OsString>) -> Option<ExitCode> {
    IS_SERVING.store(true, Ordering::Release);
    let mut args = args.into_iter();
    let name = args.next().unwrap_or_default();
    if args.next().is_none_or(|first| first != SUBCOMMAND) {
        // Of the processes that inherit a trace, only a sandbox's controller is no stage.
        adopt_trace("controller");
        return None;
    }
    let stage = args.next().unwrap_or_default();
    adopt_trace(&stage.to_string_lossy());
    let rest: Vec<OsString> = args.collect();
    let outcome = match stage.to_str() {
        Some("sandbox") => sandbox::stages::unshared(&name, &rest),
        Some("init") => sandbox::stages::init(&name, &rest),
        Some("node") => node::stage::run(&rest),
        Some("janitor") => node::limits::janitor::run(&rest),
        Some("agent") => remote::agent::run(&rest),
        Some("guardian") => remote::agent::run_guardian(&rest),
        Some("container-guardian") => remote::docker::run_guardian(&rest),
        Some("trial") => doctor::trials::run(&rest),
        _ => Err(StageError::usage("a stage that exists")),
    };
    tracing::debug!(?outcome, "the stage ends");
    Some(match outcome {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("{}: {error}", name.to_string_lossy());
            ExitCode::from(error.code)
        }
    })
}

/// Returns whether this program has called [`run`]. A test with the standard harness has not.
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
    pub fn usage(missing: &str) -> Self {
        Self {
            message: format!("{SUBCOMMAND} is for internal use: it needs {missing}"),
            code: 2,
        }
    }
}

/// Returns a command that re-executes this program for a hidden stage.
///
/// Fails if the program has not called [`run`]. The child would run its normal `main` instead of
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
    // SAFETY: only `own_command` sets the variable, and its child calls `run` before any thread exists.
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
