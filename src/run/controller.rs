//! The controller, which executes a plan.
//!
//! The user's command keeps the terminal and re-executes itself inside a sandbox
//! ([`cluster::Sandbox`]). There the conductor starts the nodes, the clients and the fault walker,
//! and reports back with [`notice`]s. Plain mode has no sandbox, so the conductor runs in the
//! command's own process. The same holds for Maelstrom nodes, whose only network is our router.

mod clock;
mod commands;
mod conducted;
mod conductor;
mod delegate;
mod driven;
mod driver;
mod exits;
mod final_reads;
mod logs;
mod maelstrom;
mod member_requests;
mod membership;
mod probe;
mod replicas;
mod serving;
mod setup;
mod signal;
mod system;
mod versions;
mod view;
mod walker;
mod watchdog;

use std::ffi::OsString;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Instant;

use cluster::{Mode, Sandbox};

use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::{Plan, SandboxMode};
use crate::store::RunFolder;
pub use conducted::Conducted;
pub use delegate::set_program;
use watchdog::{HEARTBEAT_INTERVAL, Watchdog};

/// The first argument that makes this program run as the conductor inside a sandbox.
pub const CONDUCTOR: &str = "__conductor";

/// How much of the conductor's standard error is kept.
const STDERR_BYTES_MAX: u64 = 64 * 1024;

/// Runs the stage of a run that `args` name, if any. Call this before any thread starts.
pub(crate) fn run_stage(args: &[OsString]) -> Option<ExitCode> {
    cluster::hidden::run(args.iter().cloned()).or_else(|| match args {
        [_, first, folder] if first == CONDUCTOR => Some(conduct_inside(Path::new(folder))),
        [_, first, version, folder] if first == delegate::SUBCOMMAND => {
            Some(delegate::serve(version, Path::new(folder)))
        }
        _ => None,
    })
}

/// Executes a run, from starting the nodes to stopping them, and records it in `folder`.
pub fn conduct(
    plan: &Plan,
    folder: &RunFolder,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Conducted {
    let mut conducted = Conducted::default();
    let mut finished = false;
    let mut watch = |notice: &Notice| {
        match notice {
            Notice::Sandbox { unavailable, .. } => conducted.unavailable.clone_from(unavailable),
            Notice::Failed(failure) => conducted.failure = Some(failure.clone()),
            Notice::Finished { stopped, .. } => {
                finished = true;
                conducted.stopped = *stopped;
            }
            _ => {}
        }
        watch(notice);
    };
    interrupt.set_run(Some(folder.path()));
    let ended = if cluster::hidden::is_serving() {
        conduct_here(plan, folder, &mut watch)
    } else {
        delegate::conduct(folder, &mut watch);
        None
    };
    interrupt.set_run(None);
    let (status, stderr_text) = ended.unwrap_or_default();
    if conducted.failure.is_none() && !finished {
        let text = format!("the controller ended before the run did{status}");
        conducted.failure = Some(text.into());
    }
    if let (Some(failure), false) = (&mut conducted.failure, stderr_text.is_empty()) {
        let text = &mut failure.text;
        text.push_str(&format!("; the controller said: {stderr_text}"));
    }
    conducted
}

/// Conducts the run with this executable, in a sandbox if it needs one and can have one.
fn conduct_here(
    plan: &Plan,
    folder: &RunFolder,
    watch: &mut dyn FnMut(&Notice),
) -> Option<(String, String)> {
    // Nodes on hosts, in containers or on pipes need no sandbox: their faults do not touch this
    // machine's network.
    let wants_sandbox =
        plan.sandbox == SandboxMode::Auto && plan.system.is_here() && plan.maelstrom.is_none();
    let (mode, refused) = if wants_sandbox {
        Mode::detect()
    } else {
        (Mode::Plain, None)
    };
    if let Some(why) = refused {
        watch(&Notice::Phase {
            text: format!("no sandbox: {why}"),
        });
    }
    if mode == Mode::Sandbox {
        conduct_in_sandbox(plan, folder, watch)
    } else {
        conductor::conduct(plan, folder, Mode::Plain, watch);
        None
    }
}

/// Re-executes this program in a sandbox and forwards its notices until it exits. Returns its exit
/// status, which is reported if it sent no final notice, and its standard error.
fn conduct_in_sandbox(
    plan: &Plan,
    folder: &RunFolder,
    watch: &mut dyn FnMut(&Notice),
) -> Option<(String, String)> {
    let args = [OsString::from(CONDUCTOR), folder.path().into()];
    let sandbox = Sandbox::new(args)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = match sandbox.enter() {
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
        .and_then(|stdout| forward_notices(stdout, Watchdog::new(plan), watch))
    {
        // Do not wait: a process that hangs in the kernel may survive the kill.
        let _ = child.kill();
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

/// Forwards the controller's notices until it exits. Returns the reason if the watchdog fires.
fn forward_notices(
    stdout: impl Read + Send + 'static,
    mut watchdog: Watchdog,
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
        if let Some(why) = watchdog.waited(since.elapsed(), line.is_ok()) {
            return Some(why);
        }
        match line {
            Err(RecvTimeoutError::Disconnected) => return None,
            // A line that is not a notice came from something else in the sandbox.
            Ok(text) if !text.is_empty() => {
                watch(&serde_json::from_str(&text).unwrap_or(Notice::Phase { text }))
            }
            _ => {}
        }
    }
}

/// Inside the sandbox: conducts the run of this folder and prints notices. The exit code only says
/// whether the conductor itself worked.
pub fn conduct_inside(folder: &Path) -> ExitCode {
    // Ctrl-C reaches this process too, which must survive to heal the faults. The outer command
    // handles the signal by creating the stop file.
    if let Err(error) = Interrupt::listen() {
        let text = format!("failed to listen for signals: {error}");
        print(&Notice::Failed(text.into()));
        return ExitCode::FAILURE;
    }
    // An empty line is a heartbeat for the watchdog.
    thread::spawn(|| {
        while std::io::stdout().write_all(b"\n").is_ok() {
            thread::sleep(HEARTBEAT_INTERVAL);
        }
    });
    let opened = RunFolder::open(folder).and_then(|folder| Ok((folder.plan()?, folder)));
    match opened {
        Ok((plan, folder)) => {
            conductor::conduct(&plan, &folder, Mode::Sandbox, &mut print);
            ExitCode::SUCCESS
        }
        Err(error) => {
            print(&Notice::Failed(error.to_string().into()));
            ExitCode::FAILURE
        }
    }
}

/// Sends a notice to the process that started this one.
fn print(notice: &Notice) {
    let mut line = serde_json::to_vec(notice).unwrap_or_default();
    line.push(b'\n');
    // If the reader is gone, this process is about to be killed anyway.
    let _ = std::io::stdout().lock().write_all(&line);
}
