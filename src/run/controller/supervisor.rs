//! Runs the controller under the supervisor of a deterministic run.
//!
//! ```text
//! command ──► sandbox ──► supervisor ──► controller ──► node inits ──► nodes
//!                                        └─────────────── traced ──────────┘
//! ```

use std::os::fd::OwnedFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram, UnixStream};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitCode};

use basics::{Context, Result};
use cluster::{Mode, Sandbox};
use exact::{Record, Settings};
use nix::sched::{CpuSet, sched_getaffinity};
use nix::unistd::Pid;

use super::watchdog::Watchdog;
use super::{old_paths, sandbox};
use crate::notice::{Failure, Notice};
use crate::plan::format::Plan;
use crate::run::leftovers;
use crate::store::RunFolder;
use crate::units::ms;

/// The first argument that makes this program run as the supervisor.
pub(crate) const SUBCOMMAND: &str = "__supervisor";

/// Carries its settings, which may have secrets that arguments would show.
const SETTINGS: &str = "WHITEWATER_SUPERVISOR";

/// So many runs share a processor before the kernel is left to place one.
const RUNS_PER_PROCESSOR_MAX: usize = 64;

/// The refused calls that some programs cannot do without.
const NEEDED_BY_SOME: [&str; 3] = ["io_uring_setup", "IPv6", "sendfile"];

/// Like [`sandbox::execute`], under the supervisor. That takes orders from a debugger at this socket.
pub(crate) fn execute(
    plan: &Plan,
    folder: &RunFolder,
    debugger: Option<&Path>,
    watch: &mut dyn FnMut(&Notice),
) -> Option<(String, String)> {
    if let (_, Some(why)) = Mode::detect() {
        let text = format!("a deterministic run needs the sandbox: {why}");
        watch(&Notice::Failed(Failure::unavailable(text)));
        return None;
    }
    let (claim, wanted) = (claim_processor(), plan.deterministic.clone()?);
    let mut watchdog = Watchdog::new(plan);
    let settings = Settings {
        seed: plan.seed,
        folder: folder.path().to_owned(),
        variables: wanted
            .env
            .into_iter()
            .chain(plan.secret_variables())
            .collect(),
        processor: claim.as_ref().map(|(processor, _)| *processor),
        limit_ms: ms(watchdog.hand_over()),
        replay: wanted.replay,
    };
    let text = match serde_json::to_string(&(settings, wanted.stall_max_ms)) {
        Ok(text) => text,
        Err(error) => return Some((format!(": {error}"), String::new())),
    };
    let args = [SUBCOMMAND.into()]
        .into_iter()
        .chain(debugger.map(Into::into));
    let sandbox = Sandbox::new(args).env([(SETTINGS.to_owned(), text)]);
    // A debugger may halt the run for any time.
    let ended = sandbox::follow(sandbox, debugger.is_none().then_some(watchdog), watch);
    leftovers::free(plan, folder);
    ended
}

/// Returns the processor that the fewest deterministic runs use. The socket's name holds the claim.
fn claim_processor() -> Option<(usize, UnixDatagram)> {
    let allowed = sched_getaffinity(Pid::from_raw(0)).ok()?;
    let processors = (0..CpuSet::count()).filter(|it| allowed.is_set(*it) == Ok(true));
    let turns =
        (0..RUNS_PER_PROCESSOR_MAX).map(|turn| processors.clone().map(move |it| (it, turn)));
    turns.flatten().find_map(|(processor, turn)| {
        let name = format!("whitewater-processor-{processor}-{turn}");
        let name = SocketAddr::from_abstract_name(name).ok()?;
        Some((processor, UnixDatagram::bind_addr(&name).ok()?))
    })
}

/// Returns what may explain why a run could not be made, to be added to that text.
pub(super) fn shortfalls(Record { shortfalls, .. }: &Record) -> String {
    let refused = shortfalls
        .refused
        .iter()
        .filter(|it| NEEDED_BY_SOME.contains(&it.as_str()));
    let lacking = Vec::from_iter(shortfalls.gaps.keys().chain(refused).map(String::as_str));
    match lacking.join(", ") {
        none if none.is_empty() => none,
        all => format!("; a program asked for what a deterministic run does not have: {all}"),
    }
}

/// Inside the sandbox: runs the controller, and returns its exit code.
pub(crate) fn serve(debugger: Option<&Path>) -> ExitCode {
    try_serve(debugger).map_or_else(|error| sandbox::exit_code(Err(error)), ExitCode::from)
}

fn try_serve(debugger: Option<&Path>) -> Result<u8> {
    let settings = serde_json::from_str(&std::env::var(SETTINGS).unwrap_or_default());
    let (settings, stall_max_ms): (Settings, Option<u64>) =
        settings.or_usage(format!("{SUBCOMMAND} is for internal use"))?;
    let debugger = debugger
        .map(UnixStream::connect)
        .transpose()
        .or_failed("failed to reach the debugger")?;
    if let Some(original) = &settings.replay.original
        && let Err(why) = old_paths::restore(original, &settings.folder)
    {
        // It can still run with the new paths, and its check says if that makes it differ.
        Notice::Phase {
            text: why.to_string(),
        }
        .print();
    }
    let mut controller = Command::new("/proc/self/exe");
    controller
        .arg0("whitewater")
        .args([sandbox::SUBCOMMAND, exact::FOLDER]);
    exact::supervise(
        &settings,
        stall_max_ms.unwrap_or(0),
        controller,
        Box::<cluster::switch::Simulated>::default(),
        debugger.map(|socket| OwnedFd::from(socket).into()),
    )
}
