//! Builds and runs the programs whose clocks are moved.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::thread;
use std::time::Duration;

use cluster::{Mode, NodeCommand};

use super::{now_us, reports, start_one};
use crate::support::{Started, eventually, park};

/// The source of the C test program.
pub(crate) const CLOCK_C: &str = include_str!("clock.c");

/// The Rust test program.
pub(crate) fn program() -> ExitCode {
    use nix::time::{ClockId, clock_gettime};
    let monotonic = || clock_gettime(ClockId::CLOCK_MONOTONIC).unwrap();
    for _ in 0..4 {
        thread::spawn(move || {
            loop {
                monotonic();
            }
        });
    }
    loop {
        let monotonic_us = monotonic().tv_sec() * 1_000_000 + monotonic().tv_nsec() / 1000;
        println!("clock {} {monotonic_us}", now_us());
        thread::sleep(Duration::from_millis(2));
    }
}

/// Compiles a test program. Reports a skip if that fails.
pub(crate) fn compile(source: &str, text: &str, arguments: &[&str]) -> Option<PathBuf> {
    // Kept for as long as nodes may run it; everything temporary is removed in the end.
    let folder = tempfile::tempdir().unwrap().keep();
    fs::set_permissions(&folder, fs::Permissions::from_mode(0o755)).unwrap();
    let (file, program) = (folder.join(format!("{source}.c")), folder.join(source));
    fs::write(&file, text).unwrap();
    let mut cc = Command::new("cc");
    cc.args(["-O2", "-pthread"])
        .args(arguments)
        .arg("-o")
        .args([&program, &file]);
    let outcome = cc.output();
    match outcome {
        Ok(output) if output.status.success() => Some(program),
        Ok(output) => skip(source, &String::from_utf8_lossy(&output.stderr)),
        Err(error) => skip(source, &format!("cc: {error}")),
    }
}

/// Compiles the C test program. Returns `None` if that fails.
pub(crate) fn compile_clock() -> Option<PathBuf> {
    compile("clock", CLOCK_C, &[])
}

/// Starts the C program and waits for its first report. Returns `None` if it cannot be compiled.
pub(crate) fn running() -> Option<Started> {
    let started = start_one(Mode::Sandbox, plain_command(&compile_clock()?, &[]));
    eventually("it runs", || !reports(&started, "n1").is_empty());
    Some(started)
}

/// Builds a Go program with default options. Do this before timing matters, because a cold cache is
/// slow. The cache is in our own folder, since the user may have no home.
pub(crate) fn build_go(source: &Path) -> Option<PathBuf> {
    let folder = tempfile::tempdir().unwrap().keep();
    fs::set_permissions(&folder, fs::Permissions::from_mode(0o755)).unwrap();
    let program = folder.join("clock-go");
    let outcome = Command::new("go")
        .args(["build", "-o"])
        .args([&program, source])
        // The user may have no home. The suite's tests share a cache, which takes long to fill.
        .env("GOCACHE", std::env::temp_dir().join("go-cache"))
        .env("HOME", &folder)
        .current_dir(&folder)
        .output();
    match outcome {
        Ok(output) if output.status.success() => Some(program),
        Ok(output) => skip("Go", &String::from_utf8_lossy(&output.stderr)),
        Err(error) => skip("Go", &format!("go: {error}")),
    }
}

/// Skips the part of a test that needs this program.
fn skip<T>(program: &str, why: &str) -> Option<T> {
    skips::skip(skips::Lacks::Program, format!("{program}: {why}"));
    None
}

/// Returns a command for an interpreter, if it is installed and works.
pub(crate) fn interpreter(
    program: &str,
    version: &str,
    arguments: &[&Path],
) -> Option<NodeCommand> {
    let mut command = Command::new(program);
    let tried = command
        .arg(version)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();
    if !tried.is_ok_and(|status| status.success()) {
        return skip(program, "it is not installed for this user");
    }
    Some(NodeCommand {
        program: program.into(),
        args: arguments
            .iter()
            .map(|argument| argument.as_os_str().to_owned())
            .collect(),
        ..Default::default()
    })
}

pub(crate) fn plain_command(program: &Path, arguments: &[&str]) -> NodeCommand {
    NodeCommand {
        program: program.to_owned(),
        args: arguments.iter().map(Into::into).collect(),
        ..Default::default()
    }
}

/// Attaches to a process as a debugger would.
pub(crate) fn trace(pid: &str) -> ExitCode {
    let nothing = std::ptr::null_mut::<libc::c_void>();
    let pid: libc::pid_t = pid.parse().unwrap();
    // SAFETY: takes no address and no data.
    assert_eq!(0, unsafe {
        libc::ptrace(libc::PTRACE_SEIZE, pid, nothing, nothing)
    });
    park()
}
