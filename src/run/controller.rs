//! The controller, which executes a plan.
//!
//! The user's command keeps the terminal and re-executes itself inside a [`sandbox`]. There the
//! controller takes the [`steps`] of the run, and reports back with [`Notice`]s. Without a sandbox
//! it takes them in the command's own process.

pub(crate) mod delegate;
pub(super) mod old_paths;
pub(crate) mod sandbox;
mod steps;
pub(super) mod supervisor;
mod watchdog;

use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

use basics::{Error, Result};
use cluster::Mode;
use faults::Unavailable;

use super::Execution;
use super::leftovers::temporary;
use super::{backends, leftovers};
use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::SandboxMode;
use crate::plan::format::Plan;
use crate::store::RunFolder;

/// Runs the stage of a run that `args` name, if any. Call this before any thread starts.
pub(crate) fn run_stage(args: &[OsString]) -> Option<ExitCode> {
    cluster::hidden::run(args.iter().cloned()).or_else(|| match args {
        [_, first, folder] if first == sandbox::SUBCOMMAND => {
            // Each mount of a disk has two buffers of 16 MiB, and a node's start mounts one.
            hugepages::map_large_blocks();
            Some(sandbox::serve(Path::new(folder)))
        }
        [_, first, debugger @ ..] if first == supervisor::SUBCOMMAND => {
            Some(supervisor::serve(debugger.first().map(Path::new)))
        }
        [_, first, version, folder] if first == delegate::SUBCOMMAND => Some(sandbox::exit_code(
            serve_library(version, Path::new(folder)),
        )),
        _ => None,
    })
}

/// Executes a run, from starting the nodes to stopping them, and records it in `folder`.
pub(crate) fn execute(
    plan: &Plan,
    folder: &RunFolder,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Execution {
    let mut execution = Execution::default();
    let mut finished = false;
    let mut watch = |notice: &Notice| {
        match notice {
            Notice::Sandbox { unavailable, .. } => execution.unavailable.clone_from(unavailable),
            Notice::Failed(failure) => execution.failure = Some(failure.clone()),
            Notice::Finished { stopped, .. } => {
                finished = true;
                execution.stopped = *stopped;
            }
            _ => {}
        }
        watch(notice);
    };
    interrupt.set_run(Some(folder.path()));
    let ended = if cluster::hidden::is_serving() {
        execute_here(plan, folder, &mut watch)
    } else {
        delegate::execute(plan, folder, &mut watch);
        None
    };
    interrupt.set_run(None);
    let (status, stderr_text) = ended.unwrap_or_default();
    let stderr_text = basics::secrets::hide(&stderr_text);
    if !finished && let Err(why) = folder.mask_secrets() {
        // A controller that was killed has not done it.
        execution.failure.get_or_insert(why.into());
    }
    if execution.failure.is_none() && !finished {
        let text = format!("the controller ended before the run did{status}");
        execution.failure = Some(text.into());
    }
    if let (Some(failure), Ok(Some(record))) =
        (&mut execution.failure, exact::Record::read(folder.path()))
    {
        failure.text += &supervisor::shortfalls(&record);
    }
    if let (Some(failure), false) = (&mut execution.failure, stderr_text.is_empty()) {
        let text = &mut failure.text;
        text.push_str(&format!("; the controller said: {stderr_text}"));
    }
    execution
}

/// Executes the run with this executable, in a sandbox if it needs one and can have one.
fn execute_here(
    plan: &Plan,
    folder: &RunFolder,
    watch: &mut dyn FnMut(&Notice),
) -> Option<(String, String)> {
    if plan.deterministic.is_some() {
        return supervisor::execute(plan, folder, None, watch);
    }
    let wants_sandbox = plan.sandbox == SandboxMode::Auto && backends::of(plan).wants_sandbox;
    let (mode, refused) = if wants_sandbox {
        detect_mode()
    } else {
        (Mode::Plain, None)
    };
    if let Some(why) = refused {
        watch(&Notice::Phase {
            text: format!("no sandbox: {why}"),
        });
    }
    let _temporary = temporary::Owner::create(&plan.system, folder);
    let ended = if mode == Mode::Sandbox {
        sandbox::execute(plan, folder, watch)
    } else {
        steps::execute(plan, folder, Mode::Plain, watch);
        None
    };
    leftovers::free(plan, folder);
    ended
}

/// Like [`Mode::detect`], but remembers a success. Its trial builds a whole network, which is much of a short run.
fn detect_mode() -> (Mode, Option<Unavailable>) {
    static HAS_SANDBOX: AtomicBool = AtomicBool::new(false);
    if HAS_SANDBOX.load(Ordering::Relaxed) {
        return (Mode::Sandbox, None);
    }
    let (mode, refused) = Mode::detect();
    HAS_SANDBOX.store(mode == Mode::Sandbox, Ordering::Relaxed);
    (mode, refused)
}

/// In the command: executes the run that a library has [`delegate`]d, and prints notices.
fn serve_library(version: &OsStr, folder: &Path) -> Result<()> {
    cluster::trace::init(false);
    delegate::check_version(version)?;
    let folder = RunFolder::open(folder)?;
    let mut plan = folder.read_plan()?;
    plan.system.find_secrets(&|_| None)?;
    let _trace = cluster::trace::into_file(&folder.path().join(super::TRACE_FILE));
    let interrupt = Interrupt::listen().map_err(Error::failed)?;
    let execution = execute(&plan, &folder, &interrupt, &mut |notice| {
        // The result has the failure too, with more detail.
        if !matches!(notice, Notice::Failed(_)) {
            notice.print();
        }
    });
    if let Some(failure) = execution.failure {
        Notice::Failed(failure).print();
    }
    Ok(())
}
