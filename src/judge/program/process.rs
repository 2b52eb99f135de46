//! The process of a model program. Its three pipes are served together, so that none can block it.

use std::io;
use std::pin::pin;
use std::process::Stdio;
use std::time::Duration;

use basics::{Error, Result};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command};
use tokio::runtime::Runtime;
use tokio::time::{sleep, timeout};

use crate::plan::model_program::ModelProgram;

const LINE_BYTES_MAX: usize = 16 << 20;
/// How much of the end of standard error is kept, and shown.
const STDERR_BYTES_MAX: usize = 4_096;
const STDERR_LINES_MAX: usize = 8;
/// How long to wait for the exit status of a program that has closed its output.
const EXIT_WAIT: Duration = Duration::from_secs(1);
/// How long to wait for the rest of standard error.
const STDERR_WAIT: Duration = Duration::from_millis(100);

/// A running program. Dropping it kills the program and what it has started.
#[derive(Debug)]
pub(super) struct Process {
    pub bytes_sent: usize,
    child: Child,
    guard: Option<std::process::Child>,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    stderr: Stderr,
    /// The questions that are being written, and how many bytes of them are.
    questions: String,
    written: usize,
    /// The answer that is being read.
    line: Vec<u8>,
    runtime: Runtime,
}

#[derive(Debug)]
struct Stderr {
    pipe: ChildStderr,
    tail: Vec<u8>,
    is_open: bool,
}

impl Process {
    pub(crate) fn start(program: &ModelProgram) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?;
        let mut command = Command::new(program.executable());
        command
            .args(program.command.iter().skip(1))
            .current_dir(&program.folder)
            // Without it, a Python program that does not flush would seem to hang.
            .env("PYTHONUNBUFFERED", "1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut guard = guard(&mut command);
        let inside = runtime.enter();
        let mut child = command.spawn().inspect_err(|_| release(&mut guard))?;
        drop(inside);
        let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (Some(stdin), Some(stdout), Some(pipe)) = pipes else {
            return Err(io::Error::other("it has no pipes"));
        };
        Ok(Process {
            bytes_sent: 0,
            child,
            guard,
            stdin,
            stdout: BufReader::new(stdout),
            stderr: Stderr {
                pipe,
                tail: Vec::new(),
                is_open: true,
            },
            questions: String::new(),
            written: 0,
            line: Vec::new(),
            runtime,
        })
    }

    /// Queues lines, which are written while answers are awaited.
    pub(crate) fn send(&mut self, questions: String) {
        self.bytes_sent += questions.len();
        (self.questions, self.written) = (questions, 0);
    }

    /// Returns whether the program has written more than was read, or answered what it never got.
    pub(crate) fn is_ahead(&self) -> bool {
        !self.stdout.buffer().is_empty() || self.written < self.questions.len()
    }

    /// Returns the next line if it has arrived with an earlier one, as most lines of a batch have.
    pub(crate) fn buffered_line(&mut self) -> Option<Vec<u8>> {
        let buffered = self.stdout.buffer();
        let end = memchr::memchr(b'\n', buffered)?;
        self.line.extend_from_slice(&buffered[..=end]);
        self.stdout.consume(end + 1);
        Some(std::mem::take(&mut self.line))
    }

    /// Returns the next line, or `None` if it has not come within `wait`.
    ///
    /// # Errors
    /// Fails if the program has ended, or the line is too long.
    pub(crate) fn next_line(&mut self, wait: Duration) -> Result<Option<Vec<u8>>> {
        // The answer to a search grows with its question.
        let bytes_max = LINE_BYTES_MAX.max(2 * self.questions.len());
        self.runtime.block_on(async {
            let mut is_late = pin!(sleep(wait));
            loop {
                let unwritten = &self.questions.as_bytes()[self.written..];
                let room = bytes_max.saturating_sub(self.line.len());
                let mut stdout = (&mut self.stdout).take(room as u64);
                tokio::select! {
                    biased;
                    written = self.stdin.write(unwritten), if !unwritten.is_empty() => {
                        // If it has closed its input, its output will tell why.
                        self.written += written.unwrap_or(unwritten.len());
                    }
                    _ = stdout.read_until(b'\n', &mut self.line) => break,
                    () = &mut is_late => return Ok(None),
                    () = self.stderr.read(), if self.stderr.is_open => {}
                }
            }
            if self.line.ends_with(b"\n") {
                return Ok(Some(std::mem::take(&mut self.line)));
            }
            if self.line.len() >= bytes_max {
                let mib = bytes_max >> 20;
                return Err(Error::failed(format!("it wrote a line of over {mib} MiB")));
            }
            let ended = timeout(EXIT_WAIT, self.child.wait()).await;
            Err(Error::failed(match ended {
                Ok(Ok(status)) => format!("it ended instead of answering ({status})"),
                _ => "it closed its output instead of answering".to_owned(),
            }))
        })
    }

    /// Returns the last lines of standard error.
    pub(crate) fn last_words(&mut self) -> Vec<String> {
        let rest = async {
            while self.stderr.is_open {
                self.stderr.read().await;
            }
        };
        let _ = (self.runtime).block_on(async { timeout(STDERR_WAIT, rest).await });
        let text = String::from_utf8_lossy(&self.stderr.tail);
        let lines = Vec::from_iter(text.lines().filter(|line| !line.trim().is_empty()));
        let last = &lines[lines.len().saturating_sub(STDERR_LINES_MAX)..];
        last.iter().map(|line| (*line).to_owned()).collect()
    }
}

impl Stderr {
    async fn read(&mut self) {
        self.tail.reserve(STDERR_BYTES_MAX);
        self.is_open = matches!(self.pipe.read_buf(&mut self.tail).await, Ok(1..));
        let surplus = self.tail.len().saturating_sub(STDERR_BYTES_MAX);
        self.tail.drain(..surplus);
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        release(&mut self.guard);
        let killed = async { timeout(EXIT_WAIT, self.child.kill()).await };
        let _ = self.runtime.block_on(killed);
    }
}

/// Puts the command into the process group of a shell that kills the group when its input closes.
/// That happens however this process ends. The group also keeps Ctrl-C from the program, which a
/// run needs for its final check.
#[cfg(unix)]
fn guard(command: &mut Command) -> Option<std::process::Child> {
    use std::os::unix::process::CommandExt;
    let guard = std::process::Command::new("/bin/sh")
        .args(["-c", "read -r line; kill -s KILL 0"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .ok();
    command.process_group(guard.as_ref().map_or(0, |it| it.id().cast_signed()));
    guard
}

#[cfg(not(unix))]
fn guard(_: &mut Command) -> Option<std::process::Child> {
    None
}

/// Lets the guard kill its group. Waiting closes its input.
fn release(guard: &mut Option<std::process::Child>) {
    if let Some(mut guard) = guard.take() {
        let _ = guard.wait();
    }
}
