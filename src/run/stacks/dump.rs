//! Makes a process print the stacks of its threads, by what its runtime or gdb offers.

use std::fs::{self, File};
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use cluster::debugging::{admit_debugger, is_go};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use procfs::process::Process;

use crate::plan::programs::is_shell;

/// The time for all processes of a node.
const LIMIT: Duration = Duration::from_secs(20);
const POLL: Duration = Duration::from_millis(20);
/// A runtime prints its stacks in one go, so a pause this long is their end.
const PAUSE: Duration = Duration::from_millis(400);
const DUMP_BYTES_MAX: u64 = 4 << 20;
const BACKTRACES: &str = "thread apply all bt 48";
/// The only function that prints all stacks and that every version exports. It needs neither debugging
/// symbols nor the interpreter's lock. gdb takes back the abort with which it ends.
const PYTHON_DUMP: &str =
    r#"call ((void (*)(const char *)) Py_FatalError)("whitewater takes the stacks")"#;

/// The threads of a node's processes.
#[derive(Debug, Default)]
pub(super) struct Dump {
    pub text: String,
    /// What would give stacks, if a process has only the kernel's view of its threads.
    pub remedy: Option<&'static str>,
}

/// `folder` has the node's standard output and error.
pub(super) fn of_node(pids: &[i32], folder: &Path) -> Dump {
    let (deadline, mut dump) = (Instant::now() + LIMIT, Dump::default());
    for process in pids.iter().filter_map(|pid| Process::new(*pid).ok()) {
        let program = process.exe().unwrap_or_default();
        if is_shell(&program) && pids.len() > 1 {
            continue;
        }
        dump.text += &heading(&process);
        let signal = |signal| move || kill(Pid::from_raw(process.pid), signal).is_ok();
        // Without a handler, the signal would only end the process.
        let catches = |signal: Signal| {
            (process.status()).is_ok_and(|status| status.sigcgt >> (signal as i32 - 1) & 1 == 1)
        };
        let maps = fs::read_to_string(format!("/proc/{}/maps", process.pid)).unwrap_or_default();
        let is_python = maps.contains("/libpython") || maps.contains("/bin/python");
        let (stacks, remedy) = if maps.contains("/libjvm.so") && catches(Signal::SIGQUIT) {
            (
                logged(folder, deadline, signal(Signal::SIGQUIT)),
                "let the JVM print to standard output",
            )
        } else if (is_python || is_go(process.pid)) && catches(Signal::SIGABRT) {
            (
                logged(folder, deadline, signal(Signal::SIGABRT)),
                "leave the node's standard error as it is",
            )
        } else if is_python {
            let call = || gdb(process.pid, PYTHON_DUMP, deadline).is_some();
            (
                logged(folder, deadline, call),
                "set PYTHONFAULTHANDLER = \"1\" in [node.env], or let gdb trace the nodes",
            )
        } else {
            (
                gdb(process.pid, BACKTRACES, deadline),
                "install gdb, and let it trace the nodes",
            )
        };
        match stacks.filter(|text| has_threads(text)) {
            Some(stacks) => dump.text += &format!("{stacks}\n"),
            None => dump.remedy = Some(remedy),
        }
    }
    dump
}

/// Like `of_node`, with only what the kernel and gdb see. It asks no runtime to print anything.
pub(super) fn from_outside(pids: &[i32]) -> Dump {
    let (deadline, mut dump) = (Instant::now() + LIMIT / 4, Dump::default());
    for process in pids.iter().filter_map(|pid| Process::new(*pid).ok()) {
        dump.text += &heading(&process);
        dump.text.extend(gdb(process.pid, BACKTRACES, deadline));
    }
    dump
}

fn heading(process: &Process) -> String {
    let (pid, program) = (process.pid, process.exe().unwrap_or_default());
    format!(
        "process {pid}: {}\n{}\n",
        program.display(),
        states(process)
    )
}

fn has_threads(text: &str) -> bool {
    ["goroutine ", "Thread ", "thread "]
        .iter()
        .any(|word| text.contains(word))
}

/// Lists each thread's state, and the system call and kernel function in which it waits.
fn states(process: &Process) -> String {
    let tasks = process.tasks().into_iter().flatten().flatten();
    let lines = tasks.filter_map(|task| {
        let stat = task.stat().ok()?;
        let read =
            |name| fs::read_to_string(format!("/proc/{}/task/{}/{name}", task.pid, task.tid));
        let (call, function) = (
            read("syscall").unwrap_or_default(),
            read("wchan").unwrap_or_default(),
        );
        let call = call.split_whitespace().next().unwrap_or("unknown");
        Some(format!(
            "  {} {}: state {}, system call {call}, in {function}\n",
            task.tid, stat.comm, stat.state
        ))
    });
    lines.collect()
}

/// Returns what a node writes to its standard output and error once `ask` has succeeded.
fn logged(folder: &Path, deadline: Instant, ask: impl FnOnce() -> bool) -> Option<String> {
    let open = |name| {
        let mut file = File::open(folder.join(name)).ok()?;
        file.seek(SeekFrom::End(0))
            .ok()
            .map(|_| file.take(DUMP_BYTES_MAX))
    };
    let mut logs = Vec::from_iter(
        ["stdout.log", "stderr.log"]
            .into_iter()
            .filter_map(open)
            .map(|log| (log, Vec::new())),
    );
    ask().then_some(())?;
    // A node that logs all the time never pauses, and one whose output goes elsewhere never begins.
    let (deadline, mut grown) = (deadline.min(Instant::now() + LIMIT / 4), Instant::now());
    loop {
        thread::sleep(POLL);
        for (log, bytes) in &mut logs {
            if log.read_to_end(bytes).is_ok_and(|count| count > 0) {
                grown = Instant::now();
            }
        }
        let text = String::from_iter(logs.iter().map(|(_, bytes)| String::from_utf8_lossy(bytes)));
        if has_threads(&text) && grown.elapsed() >= PAUSE || Instant::now() >= deadline {
            return Some(text);
        }
    }
}

/// Attaches gdb for one command, and returns its output.
fn gdb(pid: i32, command: &str, deadline: Instant) -> Option<String> {
    let mut output = tempfile::tempfile().ok()?;
    admit_debugger(pid);
    let mut gdb = Command::new("gdb");
    gdb.args([
        "-nx",
        "-batch",
        "-iex",
        "set auto-load off",
        "-iex",
        "set width 0",
        "-iex",
        "set unwindonsignal on",
    ]);
    gdb.args([
        "-iex",
        "set print frame-arguments none",
        "-p",
        &pid.to_string(),
        "-ex",
        command,
    ]);
    // With it, gdb would download symbols.
    gdb.env_remove("DEBUGINFOD_URLS")
        .stdin(Stdio::null())
        .stderr(Stdio::null());
    let mut gdb = gdb.stdout(output.try_clone().ok()?).spawn().ok()?;
    while gdb.try_wait().ok()?.is_none() {
        if Instant::now() >= deadline {
            let _ = gdb.kill();
        }
        thread::sleep(POLL);
    }
    let mut bytes = Vec::new();
    output
        .rewind()
        .and_then(|()| output.take(DUMP_BYTES_MAX).read_to_end(&mut bytes))
        .ok()?;
    Some(String::from_utf8_lossy(&bytes).into_owned())
}
