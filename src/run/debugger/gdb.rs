//! Starts gdb, and waits for its connection.

use std::fs::{File, Permissions};
use std::io::{self, Read, Seek};
use std::os::fd::OwnedFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::time::Duration;

use basics::{Context, Error, Result};
use cluster::crash::threads::without_crate_hashes;
use exact::debugger::Farewell;
use tempfile::TempDir;

use super::Session;
use crate::store::Stack;

const ACCEPT_POLL: Duration = Duration::from_millis(10);

/// The sandbox has this machine's libraries. Threads come and go with every restart of a node.
const SETTINGS: [&str; 3] = [
    "set sysroot /",
    "set remotetimeout 60",
    "set print thread-events off",
];
const STACK_COMMANDS: [&str; 3] = [
    "set print frame-arguments presence",
    "set print address off",
    "backtrace 60",
];

/// Go prints a panic on another stack than the goroutine's. At any other moment, the first command fails and ends the script.
const BACK_TO_GO_PANIC: &str =
    "select-frame function runtime.printpanics\ntbreak runtime.gopanic\nreverse-continue\n";

/// A listening socket that only this user can reach.
pub(super) struct PrivateSocket(UnixListener, TempDir);

impl PrivateSocket {
    pub(crate) fn bind() -> Result<Self> {
        let bind = || {
            let folder = tempfile::Builder::new()
                .permissions(Permissions::from_mode(0o700))
                .tempdir()?;
            let listener = UnixListener::bind(folder.path().join("socket"))?;
            listener
                .set_nonblocking(true)
                .map(|()| PrivateSocket(listener, folder))
        };
        bind().or_failed("failed to make a socket in the temporary directory")
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.1.path().join("socket")
    }

    pub(crate) fn accept(&self, is_hopeless: impl FnMut() -> bool) -> Option<File> {
        await_caller(|| Ok(self.0.accept()?.0), is_hopeless)
    }
}

/// Polls a listener that does not block.
pub(crate) fn await_caller<S: Into<OwnedFd>>(
    accept: impl Fn() -> io::Result<S>,
    mut is_hopeless: impl FnMut() -> bool,
) -> Option<File> {
    while !is_hopeless() {
        match accept() {
            Ok(socket) => return Some(socket.into().into()),
            Err(_) => std::thread::sleep(ACCEPT_POLL),
        }
    }
    None
}

fn command() -> Command {
    let mut gdb = Command::new("gdb");
    gdb.arg("-q")
        .args(SETTINGS.iter().flat_map(|setting| ["-iex", setting]));
    gdb
}

fn succeeded(status: io::Result<ExitStatus>) -> Result<()> {
    match status
        .or_failed("failed to start gdb")
        .map_err(|error| error.with_hint("install it"))?
    {
        status if status.success() => Ok(()),
        status => Err(Error::failed(format!("gdb ended with {status}"))),
    }
}

/// Fails if there is no gdb, before a replay is made in vain.
pub(crate) fn check() -> Result<()> {
    succeeded(command().arg("--version").stdout(Stdio::null()).status())
}

/// Starts gdb on the session's chosen program, and serves it until it exits.
pub(crate) fn attach(
    session: &mut Session<'_>,
    program: &Path,
    prepare: impl FnOnce(&mut Command),
) -> Result<Farewell> {
    let (socket, mut gdb) = (PrivateSocket::bind()?, command());
    gdb.arg(program)
        .args(["-ex", &format!("target remote {}", socket.path().display())]);
    prepare(&mut gdb);
    let mut gdb = gdb.spawn().or_failed("failed to start gdb")?;
    let caller = socket.accept(|| !matches!(gdb.try_wait(), Ok(None)));
    let served = caller.map_or(Ok(Farewell::Kill), |caller| session.serve(program, caller));
    if served.is_err() || exact::debugger::Replays::is_cancelled(session.replayer) {
        // It would wait at its prompt, and hide the reason. On SIGTERM it restores the terminal.
        let _ = nix::sys::signal::kill(
            nix::unistd::Pid::from_raw(gdb.id().cast_signed()),
            nix::sys::signal::SIGTERM,
        );
    }
    let ended = succeeded(gdb.wait());
    served.and_then(|farewell| ended.map(|()| farewell))
}

/// Returns the stack of the moment's thread.
pub(crate) fn stack(mut session: Session<'_>) -> Result<Stack> {
    const PROBLEM: &str = "failed to read gdb's output";
    let (program, mut output) = (
        session.choose(None)?,
        tempfile::tempfile().or_failed(PROBLEM)?,
    );
    let copy = output.try_clone().or_failed(PROBLEM)?;
    let script = tempfile::NamedTempFile::new()
        .and_then(|script| std::fs::write(&script, BACK_TO_GO_PANIC).map(|()| script))
        .or_failed("failed to write a script for gdb")?;
    attach(&mut session, &program, |gdb| {
        gdb.args(["-batch", "-nx", "-x"])
            .arg(script.path())
            .args(STACK_COMMANDS.iter().flat_map(|command| ["-ex", command]));
        gdb.stdin(Stdio::null()).stdout(copy).stderr(Stdio::null());
    })?;
    let mut printed = Vec::new();
    output
        .rewind()
        .and_then(|()| output.read_to_end(&mut printed))
        .or_failed(PROBLEM)?;
    let printed = without_crate_hashes(&String::from_utf8_lossy(&printed));
    let frames = printed.lines().filter(|line| line.starts_with('#'));
    Ok(Stack {
        moment: session.describe(),
        frames: frames.map(str::to_owned).collect(),
    })
}

/// Writes the core of a process that was left stopped.
pub(crate) fn write_core(pid: i32, core: &Path) -> Result<()> {
    let mut gdb = command();
    gdb.args(["-batch-silent", "-ex", &format!("gcore {}", core.display())]);
    succeeded(
        gdb.args([format!("/proc/{pid}/exe"), pid.to_string()])
            .status(),
    )
}
