//! The janitor: a process that removes a run's cgroups after the run has died.
//!
//! All other resources vanish with the run's processes and namespaces. A cgroup is a folder and
//! persists, so its cleanup must survive even `kill -9`. The janitor reads a pipe whose write end
//! only its parent holds. When the pipe closes, it removes the remaining groups and exits.

use std::ffi::OsString;
use std::io;
use std::process::{ChildStdin, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use nix::sys::signal::{SigSet, Signal};
use nix::unistd::setsid;

use super::cgroup::{self, TOKEN};
use crate::error::CallContext;
use crate::process::stage::{StageError, stage_command};

/// The interval between scans for remaining groups.
const POLL: Duration = Duration::from_millis(20);

/// The janitor exits after this long without a group. Any process that could create one is dead by
/// then.
const IDLE_LIMIT: Duration = Duration::from_millis(500);

/// How long groups may take to become empty.
const LIMIT: Duration = Duration::from_secs(20);

/// A handle to a janitor. The kernel closes its pipe when this process dies.
#[derive(Debug)]
pub(crate) struct Janitor {
    token: String,
    _pipe: ChildStdin,
}

impl Janitor {
    /// Starts a janitor if cgroups seem available. Without a janitor, no cgroups are created.
    pub(crate) fn start() -> Option<Self> {
        if !cgroup::is_probably_available() {
            return None;
        }
        cgroup::sweep_orphans();
        let now = SystemTime::now().duration_since(UNIX_EPOCH).ok()?;
        let token = format!("{}-{}", std::process::id(), now.as_nanos());
        let mut command = stage_command("janitor").ok()?;
        let mut child = command
            .arg(&token)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .ok()?;
        let pipe = child.stdin.take()?;
        // Reap the janitor when it exits. If we exit first, its new parent does.
        let waiting = move || drop(child.wait());
        thread::Builder::new()
            .name("janitor".into())
            .spawn(waiting)
            .ok()?;
        Some(Janitor { token, _pipe: pipe })
    }

    /// Passes the token for group names to the command.
    pub(crate) fn pass_token(&self, command: &mut Command) {
        command.env(TOKEN, &self.token);
    }

    /// Returns the token for group names.
    pub(crate) fn token(&self) -> &str {
        &self.token
    }
}

/// Runs the janitor stage.
pub(crate) fn run(args: &[OsString]) -> Result<u8, StageError> {
    let [token] = args else {
        return Err(StageError::usage("a token"));
    };
    let token = token.to_string_lossy();
    // Detach from the terminal, because the janitor must outlive the run.
    setsid().call("begin a session")?;
    // A CI runner that cancels a job signals every process of it.
    SigSet::from_iter([Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP])
        .thread_block()
        .call("block signals")?;
    // Both end of file and a read error mean that the run is over.
    let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
    let begin = Instant::now();
    let mut last_seen = begin;
    while last_seen.elapsed() < IDLE_LIMIT && begin.elapsed() < LIMIT {
        if cgroup::sweep(&token) {
            last_seen = Instant::now();
        }
        thread::sleep(POLL);
    }
    Ok(0)
}
