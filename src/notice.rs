//! Messages from the controller in the sandbox to the command outside. They are JSON lines on the
//! controller's standard output.

use std::io::Write;
use std::sync::mpsc;

use std::collections::BTreeMap;

use faults::kinds::Kind;
use serde::{Deserialize, Serialize};

/// An event to show to the user. Times are milliseconds since the run's start.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "notice", rename_all = "kebab-case")]
pub(crate) enum Notice {
    /// Where the nodes run, and which faults are unavailable there.
    Sandbox {
        /// Whether the nodes run in namespaces.
        namespaces: bool,
        /// The number of remote hosts, or 0 for a local run.
        #[serde(default)]
        hosts: u64,
        /// The container image, if the nodes run in containers.
        #[serde(default)]
        image: Option<String>,
        /// The fault kinds that cannot be injected here.
        unavailable: Vec<UnavailableFault>,
    },
    /// The cluster serves.
    Ready {
        /// The startup time of the cluster.
        after_ms: u64,
    },
    /// A progress update.
    Progress(Progress),
    /// The online check found a violation. Emitted outside the sandbox.
    Violation {
        /// A one-line description.
        text: String,
    },
    /// The final progress of the online check. Emitted outside the sandbox.
    Online(OnlineProgress),
    /// A fault was injected or healed, or could not be.
    Fault {
        /// The time of the event.
        at_ms: u64,
        /// A description of the event.
        text: String,
    },
    /// A node exited unexpectedly.
    NodeExit {
        /// The time of the exit.
        at_ms: u64,
        /// The node's name.
        node: String,
        /// Its exit status and the last lines of its log.
        text: String,
    },
    /// The next part of the run begins.
    Phase {
        /// A description of the phase.
        text: String,
    },
    /// The run is over, and the history complete.
    Finished {
        /// Whether a signal or a violation stopped the run early.
        stopped: bool,
        /// How many events were recorded.
        events: u64,
    },
    /// The run failed to start or to finish.
    Failed(Failure),
}

impl Notice {
    /// Sends the notice to the process that started this one.
    pub(crate) fn print(&self) {
        let mut line = serde_json::to_vec(self).unwrap_or_default();
        line.push(b'\n');
        // If the reader is gone, this process is about to be killed anyway.
        let _ = std::io::stdout().lock().write_all(&line);
    }

    /// Reads a printed line. One that is no notice came from something else, and is shown as it is.
    pub(crate) fn of_line(text: String) -> Self {
        serde_json::from_str(&text).unwrap_or(Notice::Phase { text })
    }
}

/// Sends notices from any thread of the controller, and traces them.
#[derive(Clone)]
pub(crate) struct Notifier(pub mpsc::Sender<Notice>);

impl Notifier {
    pub(crate) fn send(&self, mut notice: Notice) {
        if let Notice::Fault { text, .. }
        | Notice::NodeExit { text, .. }
        | Notice::Phase { text }
        | Notice::Failed(Failure { text, .. }) = &mut notice
        {
            *text = basics::secrets::hide(text).into_owned();
        }
        if !matches!(notice, Notice::Progress(_)) {
            tracing::info!("{notice:?}");
        }
        // The receiver is dropped after the last notice, so a failed send is harmless.
        let _ = self.0.send(notice);
    }

    pub(crate) fn phase(&self, text: impl Into<String>) {
        self.send(Notice::Phase { text: text.into() });
    }
}

/// Why a run failed to start or to finish.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The cause and the remedy.
    pub text: String,
    /// Whether the cause is that a requested feature, such as a named fault, is unavailable.
    pub is_unavailable: bool,
}

impl Failure {
    /// Creates a failure for an unavailable feature. `text` gives its name, cause and remedy.
    pub(crate) fn unavailable(text: String) -> Self {
        Failure {
            text,
            is_unavailable: true,
        }
    }
}

impl From<String> for Failure {
    fn from(text: String) -> Self {
        Failure {
            text,
            is_unavailable: false,
        }
    }
}

impl From<basics::Error> for Failure {
    fn from(error: basics::Error) -> Self {
        error.to_string().into()
    }
}

/// A pass without these needs the user's consent. Most bugs of replication need a partition, and most
/// bugs of durability a power loss.
pub(crate) const ESSENTIAL_KINDS: [Kind; 2] = [Kind::Partition, Kind::PowerLoss];

/// A fault kind that the machine or the system's program rules out.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct UnavailableFault {
    /// The kind.
    pub kind: String,
    /// What is missing.
    pub cause: String,
    /// What to do about it.
    pub remedy: String,
}

impl UnavailableFault {
    pub(crate) fn is_essential(&self) -> bool {
        ESSENTIAL_KINDS.iter().any(|kind| kind.name() == self.kind)
    }

    /// Says which essential ones are among these, and then how to enable or exclude them.
    pub(crate) fn objection<'a>(all: impl Iterator<Item = &'a Self>) -> Option<(String, String)> {
        let essential = all.filter(|fault| fault.is_essential());
        let by_kind = BTreeMap::from_iter(essential.map(|fault| (&*fault.kind, fault)));
        let list = |field: fn(&Self) -> &str, separator| {
            let mut texts = Vec::from_iter(by_kind.values().map(|fault| field(fault)));
            texts.dedup();
            texts.join(separator)
        };
        (!by_kind.is_empty()).then(|| {
            let reason = format!(
                "no {} could be injected: {}",
                list(|fault| &fault.kind, " or "),
                list(|fault| &fault.cause, "; ")
            );
            let hint = format!(
                "to do without, pass --exclude {}; otherwise {}",
                list(|fault| &fault.kind, ","),
                list(|fault| &fault.remedy, "; ")
            );
            (reason, hint)
        })
    }
}

/// A snapshot of a run's progress.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// The time since the run's start.
    pub at_ms: u64,
    /// Operations that took effect.
    pub ok: u64,
    /// Operations that definitely did not take effect.
    pub fail: u64,
    /// Operations of unknown outcome.
    pub info: u64,
    /// Operations completed per second since the last snapshot.
    pub rate_per_s: u64,
    /// The leader and its term, where one is known.
    pub leader: Option<String>,
    /// The active faults.
    pub faults: Vec<String>,
    /// The progress of the online check. Added outside the sandbox.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub online: Option<OnlineProgress>,
}

/// The progress of the online check.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct OnlineProgress {
    /// The history is decided up to this time, with the exceptions in the fields below.
    pub through_ms: Option<u64>,
    /// Whether that time lags the run by more than a fixed threshold.
    pub is_behind: bool,
    /// The number of keys with a violation.
    pub violations: u64,
    /// The number of keys deferred to the check after the run.
    pub undecided_keys: u64,
    /// Why the first such key was deferred.
    pub undecided_why: Option<String>,
    /// Why the online check stopped, if it did.
    pub ended: Option<String>,
}
