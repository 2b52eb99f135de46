//! Opens a connection to an agent through a program that relays the agent's standard streams.

use std::io::{self, BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use basics::Error;

use super::session::{LEAVE_LIMIT, OnLife, POLL, Place, Session, Shared, end};
use super::wire::{AgentMessage, Ask, Hello};
use crate::trace::{self, OrWarn};

/// A connection being opened. Dropping it kills the program, which closes the remote input.
pub(super) struct Opening {
    child: Option<Child>,
    /// The remote side's input. Callers take it to send data other than requests.
    pub stdin: Option<ChildStdin>,
    lines: Receiver<String>,
    shared: Arc<Shared>,
}

impl Opening {
    /// Starts the program, and threads that read its output.
    pub(crate) fn start(command: &mut Command, on_life: OnLife) -> io::Result<Self> {
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            // Keep Ctrl-C from reaching the program. The controller handles it.
            .process_group(0)
            .spawn()?;
        let (stdin, stdout, stderr) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take());
        let (sender, lines) = channel();
        let opening = Opening {
            child: Some(child),
            stdin,
            lines,
            shared: Arc::default(),
        };
        let shared = Arc::clone(&opening.shared);
        spawn("agent stderr", move || {
            stderr
                .into_iter()
                .for_each(|stderr| shared.keep_stderr(stderr));
        })?;
        let shared = Arc::clone(&opening.shared);
        spawn("agent stdout", move || {
            let read = |stdout| read(&shared, stdout, sender, on_life);
            stdout.map(read).unwrap_or_default();
            shared.mark_closed();
        })?;
        Ok(opening)
    }

    /// Returns the next line of startup output. The agent's hello is the last such line.
    pub(crate) fn line(&self, until: Instant) -> Result<String, RecvTimeoutError> {
        let left = until.saturating_duration_since(Instant::now());
        self.lines.recv_timeout(left)
    }

    /// Waits for the agent's hello and skips any earlier lines.
    pub(crate) fn hello(&self, until: Instant) -> Result<Hello, RecvTimeoutError> {
        loop {
            if let Ok(AgentMessage::Hello(hello)) = serde_json::from_str(&self.line(until)?) {
                return Ok(hello);
            }
        }
    }

    /// Waits for the program to exit. Returns its status and its last line of standard error.
    pub(crate) fn ended(&mut self) -> (Option<ExitStatus>, String) {
        let deadline = Instant::now() + LEAVE_LIMIT;
        let mut status = None;
        if let Some(child) = &mut self.child {
            while status.is_none() && Instant::now() < deadline {
                status = child.try_wait().unwrap_or_default();
                thread::sleep(POLL);
            }
        }
        (status, self.shared.last_stderr_line())
    }

    /// Turns the connection into a session once the agent serves.
    pub(crate) fn serve(
        mut self,
        place: Place,
        folder: String,
        hello: Hello,
    ) -> io::Result<Session> {
        let gone = || io::Error::from(io::ErrorKind::BrokenPipe);
        let child = self.child.take().ok_or_else(gone)?;
        let stdin = self.stdin.take();
        let shared = Arc::clone(&self.shared);
        let session = Session::new(place, folder, hello, child, stdin, shared);
        tracing::debug!(place = session.place.name, "an agent serves");
        if let Some(filter) = trace::filter() {
            let (role, filter) = (format!("agent({})", session.place.name), filter.to_string());
            let asked = session.ask::<()>(Ask::Trace { role, filter }, Duration::ZERO);
            asked.or_warn("trace an agent");
        }
        Ok(session)
    }
}

impl Drop for Opening {
    fn drop(&mut self) {
        if let Some(mut child) = self.child.take() {
            end(&mut child, Duration::ZERO);
        }
    }
}

/// Dispatches the program's output. Lines up to the agent's hello go to `sender`, and answers go to
/// the waiting callers.
fn read(
    shared: &Shared,
    stdout: ChildStdout,
    sender: std::sync::mpsc::Sender<String>,
    on_life: OnLife,
) {
    let mut early = Some(sender);
    for line in BufReader::new(stdout).lines().map_while(Result::ok) {
        match serde_json::from_str(&line).ok() {
            Some(AgentMessage::Answer { id, value }) => shared.answered(id, Ok(value)),
            Some(AgentMessage::Refusal { id, why }) => shared.answered(id, Err(Error::failed(why))),
            Some(AgentMessage::Life(life)) => on_life(life),
            Some(AgentMessage::Disturbance(text)) => shared.note(Instant::now(), text),
            Some(AgentMessage::Trace(line)) => trace::write_line((line + "\n").as_bytes()),
            Some(AgentMessage::Hello(_)) => {
                let _ = early.take().map(|sender| sender.send(line));
            }
            None => {
                let _ = early.as_ref().map(|sender| sender.send(line));
            }
        }
    }
}

/// Starts a detached thread.
pub(super) fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    let spawned = thread::Builder::new().name(name.into()).spawn(work);
    spawned.map(drop)
}
