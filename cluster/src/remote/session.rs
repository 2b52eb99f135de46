//! One connection, with an agent at its other end.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::process::{Child, ChildStderr, ChildStdin};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::error::RemoteError;
use super::wire::{Ask, Hello, Life, Request};

/// The time limit for an answer, on top of the time allowed for the requested work.
pub(super) const ANSWER_LIMIT: Duration = Duration::from_secs(30);

/// How long an agent may take to undo everything when its connection ends.
pub(super) const LEAVE_LIMIT: Duration = Duration::from_secs(30);

/// The polling interval while waiting for `ssh` or `docker` to exit.
pub(super) const POLL: Duration = Duration::from_millis(5);

/// How much of that program's standard error is kept.
const STDERR_BYTES_MAX: usize = 4 << 10;

/// The shortest silence of a host that is reported.
const SILENCE_MIN: Duration = Duration::from_secs(2);

/// Where an agent is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Place {
    /// The display name, such as `host a` or `container n1`.
    pub name: String,
    /// The command to suggest if cleanup fails.
    pub heal: String,
}

impl Place {
    pub(crate) fn host(host: &str) -> Self {
        Place {
            name: format!("host {host}"),
            heal: format!("whitewater heal --hosts {}", basics::shell_word(host)),
        }
    }

    pub(crate) fn container(node: &str) -> Self {
        Place {
            name: format!("container {node}"),
            heal: "whitewater heal --docker".to_owned(),
        }
    }
}

/// A connection to an agent. On drop, the agent undoes its changes and exits.
#[derive(Debug)]
pub(super) struct Session {
    pub place: Place,
    /// The agent's folder there.
    pub folder: String,
    pub hello: Hello,
    child: Mutex<Child>,
    stdin: Mutex<Option<ChildStdin>>,
    shared: Arc<Shared>,
    next_id: AtomicU64,
}

/// The state shared by reader threads and callers.
#[derive(Debug)]
pub(super) struct Shared {
    /// The waiting callers by request ID. `None` once the connection has closed.
    waiting: Mutex<Option<BTreeMap<u64, Waiter>>>,
    /// Why the host is considered lost.
    lost: Mutex<Option<String>>,
    stderr: Mutex<Vec<u8>>,
    disturbances: Mutex<Vec<(Instant, String)>>,
}

/// Where an answer goes.
type Waiter = SyncSender<Result<Json>>;

/// Called when a node is started or exits unexpectedly.
pub(super) type OnLife = Box<dyn Fn(Life) + Send>;

impl Session {
    pub(crate) fn new(
        place: Place,
        folder: String,
        hello: Hello,
        child: Child,
        stdin: Option<ChildStdin>,
        shared: Arc<Shared>,
    ) -> Self {
        Session {
            place,
            folder,
            hello,
            child: Mutex::new(child),
            stdin: Mutex::new(stdin),
            shared,
            next_id: AtomicU64::new(1),
        }
    }

    /// Sends a request and waits up to `ANSWER_LIMIT` plus `extra` for the answer. A timeout marks
    /// the agent as lost, because the request could still take effect at any time.
    pub(crate) fn ask<T: DeserializeOwned>(
        &self,
        ask: Ask,
        extra: Duration,
    ) -> Result<T, RemoteError> {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let (sender, receiver) = sync_channel(1);
        match &mut *self.shared.waiting.lock() {
            Some(waiting) => drop(waiting.insert(id, sender)),
            None => return Err(self.lost_error()),
        }
        let line = serde_json::to_vec(&Request { id, ask });
        let sent = line.map_err(io::Error::from).and_then(|mut line| {
            line.push(b'\n');
            match &mut *self.stdin.lock() {
                Some(stdin) => stdin.write_all(&line),
                None => Err(io::ErrorKind::BrokenPipe.into()),
            }
        });
        if let Err(error) = sent {
            self.shared
                .lose(format!("failed to send it a request: {error}"));
            return Err(self.lost_error());
        }
        let limit = ANSWER_LIMIT + extra;
        match receiver.recv_timeout(limit) {
            Ok(answer) => {
                let read = |json| {
                    serde_json::from_value(json).or_failed("its agent sent an invalid answer")
                };
                answer.and_then(read).map_err(|error| self.refused(error))
            }
            Err(RecvTimeoutError::Disconnected) => Err(self.lost_error()),
            Err(RecvTimeoutError::Timeout) => {
                self.shared
                    .lose(format!("it did not answer within {limit:?}"));
                self.close();
                Err(self.lost_error())
            }
        }
    }

    /// Asks for something that takes the agent no time. A long wait is recorded as a disturbance.
    pub(crate) fn ask_timed<T: DeserializeOwned>(&self, ask: Ask) -> Result<T, RemoteError> {
        let asked = Instant::now();
        let answer = self.ask(ask, Duration::ZERO)?;
        if asked.elapsed() >= SILENCE_MIN {
            let seconds = asked.elapsed().as_secs_f64();
            self.shared.note(asked, format!("no answer for {seconds:.1} s, which no fault caused: its link was down, or it was overloaded"));
        }
        Ok(answer)
    }

    /// Returns the disturbances so far.
    pub(crate) fn disturbances(&self) -> Vec<(Instant, String)> {
        let named = |(at, text): &(Instant, String)| (*at, format!("{}: {text}", self.place.name));
        self.shared.disturbances.lock().iter().map(named).collect()
    }

    /// Why the host is lost, if it is.
    pub(crate) fn lost(&self) -> Option<RemoteError> {
        let lost = self.shared.lost.lock().clone();
        lost.map(|why| RemoteError::Lost {
            place: self.place.name.clone(),
            why,
        })
    }

    fn lost_error(&self) -> RemoteError {
        self.lost().unwrap_or_else(|| RemoteError::Lost {
            place: self.place.name.clone(),
            why: "its connection is closed".into(),
        })
    }

    /// Asks the agent to clean up and exit. Fails if any change could not be undone.
    pub(crate) fn leave(&self) -> Result<(), RemoteError> {
        let problems: Vec<String> = self.ask(Ask::Leave, LEAVE_LIMIT)?;
        self.close();
        self.await_end();
        if problems.is_empty() {
            return Ok(());
        }
        let left = Error::failed(problems.join("; ")).within("not everything could be undone");
        Err(self.refused(left.with_hint(format!("`{}`", self.place.heal))))
    }

    /// Returns an error that occurred at the agent's place.
    pub(crate) fn refused(&self, why: Error) -> RemoteError {
        RemoteError::Refused {
            place: self.place.name.clone(),
            why: why.into(),
        }
    }

    /// Closes the connection, which makes the agent exit.
    fn close(&self) {
        drop(self.stdin.lock().take());
    }

    fn await_end(&self) {
        end(&mut self.child.lock(), LEAVE_LIMIT);
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.close();
        // Wait only briefly for a lost agent.
        let limit = match self.lost() {
            Some(_) => Duration::from_secs(1),
            None => LEAVE_LIMIT,
        };
        end(&mut self.child.lock(), limit);
    }
}

/// Waits for `child` to exit, and kills it after `limit`.
pub(super) fn end(child: &mut Child, limit: Duration) {
    let deadline = Instant::now() + limit;
    while matches!(child.try_wait(), Ok(None)) {
        if Instant::now() >= deadline {
            // It may have just exited, which is fine.
            let _ = child.kill();
            let _ = child.wait();
            return;
        }
        thread::sleep(POLL);
    }
}

impl Default for Shared {
    fn default() -> Self {
        Shared {
            waiting: Mutex::new(Some(BTreeMap::new())),
            lost: Mutex::default(),
            stderr: Mutex::default(),
            disturbances: Mutex::default(),
        }
    }
}

impl Shared {
    /// Records a disturbance that began at this time.
    pub(crate) fn note(&self, at: Instant, text: String) {
        self.disturbances.lock().push((at, text));
    }

    pub(crate) fn answered(&self, id: u64, result: Result<Json>) {
        let waiting = match &mut *self.waiting.lock() {
            Some(waiting) => waiting.remove(&id),
            None => None,
        };
        // The caller may have timed out.
        let _ = waiting.map(|waiting| waiting.send(result));
    }

    /// Marks the connection as closed and fails all pending requests.
    pub(crate) fn mark_closed(&self) {
        let stderr = self.last_stderr_line();
        let why = match &*stderr {
            "" => "its agent or the connection to it ended".to_owned(),
            stderr => {
                format!("its agent or the connection to it ended: {stderr}")
            }
        };
        self.lose(why);
        drop(self.waiting.lock().take());
    }

    /// Marks the host as lost. Only the first reason is kept.
    fn lose(&self, why: String) {
        tracing::debug!(why, "a connection is over");
        self.lost.lock().get_or_insert(why);
    }

    pub(crate) fn keep_stderr(&self, mut stderr: ChildStderr) {
        let mut buffer = [0; 1024];
        while let Ok(count @ 1..) = stderr.read(&mut buffer) {
            let mut kept = self.stderr.lock();
            kept.extend_from_slice(&buffer[..count]);
            let excess = kept.len().saturating_sub(STDERR_BYTES_MAX);
            kept.drain(..excess);
        }
    }

    /// Returns the last non-empty line of standard error.
    pub(crate) fn last_stderr_line(&self) -> String {
        // Output written just before the exit may not have been read yet.
        let deadline = Instant::now() + POLL * 20;
        while self.stderr.lock().is_empty() && Instant::now() < deadline {
            thread::sleep(POLL);
        }
        let kept = self.stderr.lock();
        let text = String::from_utf8_lossy(&kept);
        let last = text.lines().map(str::trim).rfind(|line| !line.is_empty());
        last.unwrap_or_default().to_owned()
    }
}
