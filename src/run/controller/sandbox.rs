//! Runs the controller inside a sandbox, and follows it from outside.

use std::ffi::OsString;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Instant;

use basics::{Context, Result};
use cluster::{Mode, Sandbox};

use super::steps;
use super::watchdog::{HEARTBEAT_INTERVAL, Watchdog};
use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::store::RunFolder;

/// The first argument that makes this program run as the controller inside a sandbox.
pub(crate) const SUBCOMMAND: &str = "__conductor";

/// How much of the controller's standard error is kept.
const STDERR_BYTES_MAX: u64 = 64 * 1024;

/// Re-executes this program in a sandbox and forwards its notices until it exits. Returns its exit
/// status, which is reported if it sent no final notice, and its standard error.
pub(super) fn execute(
    plan: &Plan,
    folder: &RunFolder,
    watch: &mut dyn FnMut(&Notice),
) -> Option<(String, String)> {
    let args = [OsString::from(SUBCOMMAND), folder.path().into()];
    let sandbox = Sandbox::new(args).env(plan.secret_variables());
    follow(sandbox, Some(Watchdog::new(plan)), watch)
}

/// Does the rest of [`execute`], for any sandbox that prints notices.
pub(super) fn follow(
    sandbox: Sandbox,
    watchdog: Option<Watchdog>,
    watch: &mut dyn FnMut(&Notice),
) -> Option<(String, String)> {
    let mut child = match sandbox
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .enter()
    {
        Ok(child) => child,
        Err(error) => return Some((format!(": {error}"), String::new())),
    };
    let stderr = child.stderr.take().map(|stderr| {
        thread::spawn(move || {
            let mut text = Vec::new();
            let mut stderr = stderr.take(STDERR_BYTES_MAX);
            let _ = stderr.read_to_end(&mut text);
            // Drain the rest so that the writer never blocks.
            let _ = std::io::copy(&mut stderr.into_inner(), &mut std::io::sink());
            String::from_utf8_lossy(&text).trim().to_owned()
        })
    });
    if let Some(why) = child
        .stdout
        .take()
        .and_then(|stdout| forward_notices(stdout, watchdog, watch))
    {
        // Do not wait: a process that hangs in the kernel may survive the kill.
        if let Err(error) = child.kill() {
            tracing::warn!(%error, "failed to kill the controller");
        }
        watch(&Notice::Failed(
            format!("{why}, so everything was killed").into(),
        ));
        return None;
    }
    let status = child.wait();
    let stderr_text = stderr
        .and_then(|thread| thread.join().ok())
        .unwrap_or_default();
    Some((format!(" ({status})"), stderr_text))
}

/// Forwards the controller's notices until it exits. Returns the reason if the watchdog has one.
fn forward_notices(
    stdout: impl Read + Send + 'static,
    mut watchdog: Option<Watchdog>,
    watch: &mut dyn FnMut(&Notice),
) -> Option<String> {
    let (read, lines) = mpsc::channel();
    thread::spawn(move || {
        BufReader::new(stdout)
            .lines()
            .map_while(Result::ok)
            .try_for_each(|line| read.send(line))
    });
    loop {
        let since = Instant::now();
        let line = lines.recv_timeout(HEARTBEAT_INTERVAL);
        if let Some(why) = watchdog
            .as_mut()
            .and_then(|watchdog| watchdog.waited(since.elapsed(), line.is_ok()))
        {
            return Some(why);
        }
        match line {
            Err(RecvTimeoutError::Disconnected) => return None,
            Ok(text) if !text.is_empty() => watch(&Notice::of_line(text)),
            _ => {}
        }
    }
}

/// Inside the sandbox: executes the run of this folder and prints notices. The exit code only says
/// whether the controller itself worked.
pub(crate) fn serve(folder: &Path) -> ExitCode {
    exit_code(try_serve(folder))
}

fn try_serve(folder: &Path) -> Result<()> {
    // Ctrl-C reaches this process too, which must survive to heal the faults. The outer command
    // handles the signal by creating the stop file.
    Interrupt::listen().or_failed("failed to listen for signals")?;
    // An empty line is a heartbeat for the watchdog.
    thread::spawn(|| {
        while std::io::stdout().write_all(b"\n").is_ok() {
            thread::sleep(HEARTBEAT_INTERVAL);
        }
    });
    let folder = RunFolder::open(folder)?;
    steps::execute(
        &folder.read_plan()?,
        &folder,
        Mode::Sandbox,
        &mut Notice::print,
    );
    Ok(())
}

/// Ends a process whose parent reads its notices.
pub(super) fn exit_code(served: Result<()>) -> ExitCode {
    match served {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            Notice::Failed(error.into()).print();
            ExitCode::FAILURE
        }
    }
}
