//! The child process of a client program.

use std::fmt;
use std::fs::{File, OpenOptions};
use std::io::{Read, Seek, SeekFrom, Write};
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::timeout;

use super::ProgramOptions;
use super::answer::Answer;
use crate::clients::process_group::ProcessGroup;

/// The size limit for a line.
pub(super) const LINE_BYTES_MAX: u64 = crate::clients::tcp::ANSWER_BYTES_MAX as u64;
/// How much of the end of standard error is searched for the last line.
const STDERR_TAIL_BYTES_MAX: u64 = 400;
/// How long to wait for the exit status after a program closes its output.
const END_TIMEOUT_MS: u64 = 1_000;
/// The most by which the time to open grows for a program that waits for a processor.
const STARVED_FACTOR_MAX: u64 = 6;
/// How long a program may take to exit after `close`.
const CLOSE_TIMEOUT_MS: u64 = 500;
/// The polling interval for that exit.
const CLOSE_POLL_MS: u64 = 5;

/// Why there is no answer.
#[derive(Debug)]
pub(super) enum RequestError {
    /// It could not be started.
    NotStarted(String),
    /// It exited before the request was sent.
    Gone(String),
    /// It exited or closed its output during the request.
    Ended(String),
    /// It did not answer within this many milliseconds.
    Timeout(u64),
    /// Its answer was invalid, or belonged to another request.
    Invalid(String),
}

impl RequestError {
    /// Returns whether the request was definitely not sent.
    pub(crate) fn is_unsent(&self) -> bool {
        matches!(self, RequestError::NotStarted(_) | RequestError::Gone(_))
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RequestError::NotStarted(why) => write!(f, "cannot be started: {why}"),
            RequestError::Gone(how) => write!(f, "exited unexpectedly: {how}"),
            RequestError::Ended(how) => write!(f, "ended instead of answering: {how}"),
            RequestError::Timeout(limit_ms) => write!(f, "no answer within {limit_ms} ms"),
            RequestError::Invalid(what) => write!(f, "unexpected answer: {what}"),
        }
    }
}

/// A running program. Dropping it kills its process group.
#[derive(Debug)]
pub(super) struct Running {
    _group: ProcessGroup,
    child: Child,
    /// `None` after `close`.
    stdin: Option<ChildStdin>,
    stdout: BufReader<ChildStdout>,
    /// The id of the last request.
    asked: u64,
    log: Option<PathBuf>,
}

impl Running {
    /// Starts the program in the network namespace of the calling thread.
    pub(crate) fn start(options: &ProgramOptions) -> Result<Self, RequestError> {
        let [program, arguments @ ..] = options.command.as_slice() else {
            return Err(RequestError::NotStarted("no command is given".to_owned()));
        };
        let refused = |error: std::io::Error| RequestError::NotStarted(error.to_string());
        let stderr = match &options.log {
            None => Stdio::null(),
            Some(log) => {
                let log = OpenOptions::new().create(true).append(true).open(log);
                log.map_err(refused)?.into()
            }
        };
        let mut command = Command::new(program);
        if let Some(folder) = &options.folder {
            command.current_dir(folder);
        }
        command
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(stderr);
        let (mut child, group) = ProcessGroup::spawn(&mut command).map_err(refused)?;
        let (Some(stdin), Some(stdout)) = (child.stdin.take(), child.stdout.take()) else {
            return Err(RequestError::NotStarted("it has no pipes".to_owned()));
        };
        Ok(Running {
            _group: group,
            child,
            stdin: Some(stdin),
            stdout: BufReader::new(stdout),
            asked: 0,
            log: options.log.clone(),
        })
    }

    /// Like `ask`, for `open`. A program that has to wait for a processor gets more time.
    pub(crate) async fn open(
        &mut self,
        line: serde_json::Value,
        limit_ms: u64,
    ) -> Result<Answer, RequestError> {
        let pid = self.child.id();
        let asking = self.ask(line, limit_ms.saturating_mul(STARVED_FACTOR_MAX));
        let answer = super::timeout(
            limit_ms,
            || pid.and_then(super::queued_ms).unwrap_or(0),
            asking,
        )
        .await;
        answer.unwrap_or(Err(RequestError::Timeout(limit_ms)))
    }

    /// Sends a request with the next id, and waits up to `limit_ms` for the answer.
    pub(crate) async fn ask<V: DeserializeOwned>(
        &mut self,
        mut line: serde_json::Value,
        limit_ms: u64,
    ) -> Result<Answer<V>, RequestError> {
        // Unsolicited output would be mistaken for the answer to this request.
        if let Ok(Some(status)) = self.child.try_wait() {
            return Err(RequestError::Gone(describe(status)));
        }
        if !self.stdout.buffer().is_empty() {
            let text = quoted(self.stdout.buffer());
            return Err(RequestError::Invalid(format!(
                "{text}, which was not requested"
            )));
        }
        self.asked += 1;
        line["id"] = self.asked.into();
        let exchange = async {
            let line = format!("{line}\n");
            let written = match &mut self.stdin {
                Some(stdin) => stdin.write_all(line.as_bytes()).await.is_ok(),
                None => false,
            };
            if !written {
                return Err(RequestError::Ended(self.end().await));
            }
            self.answer().await
        };
        let answer = timeout(Duration::from_millis(limit_ms), exchange).await;
        answer.unwrap_or(Err(RequestError::Timeout(limit_ms)))
    }

    async fn answer<V: DeserializeOwned>(&mut self) -> Result<Answer<V>, RequestError> {
        let mut line = Vec::new();
        let mut limited = (&mut self.stdout).take(LINE_BYTES_MAX);
        let read = limited.read_until(b'\n', &mut line).await;
        if read.is_err() || (line.last() != Some(&b'\n') && (line.len() as u64) < LINE_BYTES_MAX) {
            let how = self.end().await;
            let torn = match line.is_empty() {
                true => String::new(),
                false => format!(", amid the line {}", quoted(&line)),
            };
            return Err(RequestError::Ended(how + &torn));
        }
        if line.last() != Some(&b'\n') {
            let why = format!(
                "a line of more than {LINE_BYTES_MAX} bytes: {}",
                quoted(&line)
            );
            return Err(RequestError::Invalid(why));
        }
        let answer: Answer<V> = serde_json::from_slice(&line)
            .map_err(|error| RequestError::Invalid(format!("{} ({error})", quoted(&line))))?;
        if answer.id != self.asked {
            let asked = self.asked;
            let why = format!("{} (line {asked} was to be answered)", quoted(&line));
            return Err(RequestError::Invalid(why));
        }
        Ok(answer)
    }

    /// Describes how the program exited. Called after its output has closed.
    async fn end(&mut self) -> String {
        let limit = Duration::from_millis(END_TIMEOUT_MS);
        match timeout(limit, self.child.wait()).await {
            Ok(Ok(status)) => describe(status),
            Ok(Err(error)) => error.to_string(),
            Err(_) => "it closed its output but is still running".to_owned(),
        }
    }

    /// Sends `close` and waits briefly for the program to exit.
    pub(crate) fn close(mut self) {
        #[cfg(unix)]
        let stdin = self.stdin.take().map(ChildStdin::into_owned_fd);
        #[cfg(windows)]
        let stdin = self.stdin.take().map(ChildStdin::into_owned_handle);
        if let Some(Ok(stdin)) = stdin {
            // A program that does not read it finds its input closed, or is killed.
            let _ = File::from(stdin).write_all(b"{\"type\":\"close\"}\n");
        }
        let end = std::time::Instant::now() + Duration::from_millis(CLOSE_TIMEOUT_MS);
        while let Ok(None) = self.child.try_wait()
            && std::time::Instant::now() < end
        {
            std::thread::sleep(Duration::from_millis(CLOSE_POLL_MS));
        }
    }

    /// Returns the last non-empty line of its standard error.
    pub(crate) fn last_stderr_line(&self) -> Option<String> {
        let mut log = File::open(self.log.as_ref()?).ok()?;
        let length = log.metadata().ok()?.len();
        let from = length.saturating_sub(STDERR_TAIL_BYTES_MAX);
        log.seek(SeekFrom::Start(from)).ok()?;
        let mut words = Vec::new();
        log.read_to_end(&mut words).ok()?;
        let words = String::from_utf8_lossy(&words);
        let last = words.lines().rev().find(|line| !line.trim().is_empty())?;
        Some(last.trim().to_owned())
    }
}

fn describe(status: ExitStatus) -> String {
    status.to_string()
}

/// Truncates and quotes the program's output.
fn quoted(bytes: &[u8]) -> String {
    basics::quoted(&String::from_utf8_lossy(bytes))
}
