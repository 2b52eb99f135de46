//! Hidden subcommands that run this crate's helper processes.
//!
//! The sandbox, the inits of nodes and the doctor's trials all need a fresh process that runs our
//! code. No file is installed for that: the program's own executable is started again with
//! [`SUBCOMMAND`] as its first argument.

use std::ffi::OsString;
use std::process::ExitCode;

use tracing::debug;

pub use crate::process::stage::{SUBCOMMAND, is_serving};
use crate::process::stage::{StageError, begin_serving};
use crate::{doctor, limits, node, remote, sandbox};

/// Runs a hidden subcommand and returns the exit code for `main`. Returns `None` for any other
/// command line. `args` starts with the program name.
///
/// Call this first in `main`, before any thread exists. It prints errors to standard error itself,
/// since no other code runs in that process.
pub fn run(args: impl IntoIterator<Item = OsString>) -> Option<ExitCode> {
    let mut args = args.into_iter();
    let name = args.next().unwrap_or_default();
    if args.next().is_none_or(|first| first != SUBCOMMAND) {
        // Of the processes that inherit a trace, only a sandbox's controller is no stage.
        begin_serving("controller");
        return None;
    }
    let stage = args.next().unwrap_or_default();
    begin_serving(&stage.to_string_lossy());
    let rest: Vec<OsString> = args.collect();
    debug!("the stage begins");
    let outcome = match stage.to_str() {
        Some("sandbox") => sandbox::stages::unshared(&name, &rest),
        Some("init") => sandbox::stages::init(&name, &rest),
        Some("node") => node::stage::run(&rest),
        Some("janitor") => limits::janitor::run(&rest),
        Some("agent") => remote::agent::run(&rest),
        Some("guardian") => remote::agent::run_guardian(&rest),
        Some("container-guardian") => remote::docker::run_guardian(&rest),
        Some("trial") => doctor::trials::run(&rest),
        _ => Err(StageError::usage("a stage that exists")),
    };
    debug!(?outcome, "the stage ends");
    Some(match outcome {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("{}: {error}", name.to_string_lossy());
            ExitCode::from(error.code)
        }
    })
}
