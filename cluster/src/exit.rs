//! The unexpected exit of a node.

use std::fmt;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::Arc;

use faults::Name;
use serde::{Deserialize, Serialize};

use crate::crash::{self, Crash};

/// An unexpected exit of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeExit {
    /// The node's name.
    pub node: Name,
    /// The program's exit status. Death by a signal is reported as 128 + the signal's number.
    pub status: ExitStatus,
    /// The last lines it wrote since it was started: on standard error, or if it wrote nothing
    /// there, on standard output. If they end with the report of a crash, they begin with it too.
    pub last_lines: Vec<String>,
}

/// Called immediately on every unexpected exit of a node, on that node's watcher thread.
pub type ExitCallback = Arc<dyn Fn(NodeExit) + Send + Sync>;

/// When a node is started again after an unexpected exit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestartPolicy {
    /// Whether an exit with status 0 counts too.
    pub is_always: bool,
    /// The time between the exit and the start.
    pub delay_ms: u64,
}

impl RestartPolicy {
    /// Returns whether a start follows an exit with this status.
    pub fn covers(self, status: ExitStatus) -> bool {
        self.is_always || !status.success()
    }
}

impl NodeExit {
    /// Describes its status, such as `exit status 137 (signal 9)`.
    pub fn how(&self) -> String {
        match (self.status.code(), self.status.signal()) {
            (Some(code), _) if code > 128 => format!("exit status {code} (signal {})", code - 128),
            (Some(code), _) => format!("exit status {code}"),
            (None, Some(signal)) => format!("signal {signal} to its init"),
            (None, None) => self.status.to_string(),
        }
    }

    /// Returns its crash, if its signal or its last lines show one.
    pub fn crash(&self) -> Option<Crash> {
        let by_signal = self.status.signal().map(|signal| 128 + signal);
        Crash::of_exit(self.status.code().or(by_signal)?, &self.last_lines)
    }

    /// Returns the error that it logged before it exited on purpose with an error status.
    pub fn error(&self) -> Option<Crash> {
        let gave_up = matches!(self.status.code(), Some(1..128 | 255)) && self.crash().is_none();
        Crash::last_error(&self.last_lines).filter(|_| gave_up)
    }

    /// Describes the exit without the last lines.
    pub fn summary(&self) -> String {
        format!("node {} ended unexpectedly with {}", self.node, self.how())
    }
}

impl fmt::Display for NodeExit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.summary(), tail_text(&self.last_lines))
    }
}

/// Formats log lines for appending to an error message.
pub(crate) fn tail_text(lines: &[String]) -> String {
    if lines.is_empty() {
        return "; it wrote nothing".into();
    }
    format!("; its last lines:{}", crash::quoted(lines))
}
