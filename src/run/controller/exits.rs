//! Unexpected node exits.

use std::sync::{Arc, Mutex, OnceLock, PoisonError, mpsc};
use std::time::Instant;

use cluster::NodeExit;
use histories::Recorder;

use super::clock::Clock;
use super::logs::Excuses;
use super::versions::Versions;
use crate::notes::{Note, incidents};
use crate::notice::Notice;
use crate::units::ms;

/// Records unexpected node exits once the history exists.
#[derive(Clone, Default)]
pub(super) struct Exits {
    target: Arc<OnceLock<ExitTarget>>,
    versions: Versions,
    pub excuses: Arc<Excuses>,
}

/// Where exits are recorded and reported.
struct ExitTarget {
    recorder: Arc<Recorder>,
    clock: Clock,
    sender: Mutex<mpsc::Sender<Notice>>,
}

impl Exits {
    /// Starts recording and reporting exits.
    pub(super) fn record_from_now(
        &self,
        recorder: Arc<Recorder>,
        clock: Clock,
        sender: mpsc::Sender<Notice>,
    ) {
        self.versions.record_from_now(recorder.clone());
        // The conductor calls this only once.
        let _ = self.target.set(ExitTarget {
            recorder,
            clock,
            sender: Mutex::new(sender),
        });
    }

    /// The versions that the nodes run.
    pub(super) fn versions(&self) -> &Versions {
        &self.versions
    }

    /// Records and reports a node's exit.
    pub(super) fn report(&self, exit: &NodeExit) {
        // An exit during startup is reported as a startup failure instead.
        let Some(ExitTarget {
            recorder,
            clock,
            sender,
        }) = self.target.get()
        else {
            return;
        };
        let text = match self.versions.describe(&exit.node) {
            Some(version) => format!("{version}, {exit}"),
            None => exit.to_string(),
        };
        let note = incidents::NodeExit {
            node: exit.node.to_string(),
            text: text.clone(),
            died_of: self.excuses.note_exit(&exit.node, Instant::now()),
        };
        note.record(recorder);
        let at_ms = ms(clock.elapsed());
        let notice = Notice::NodeExit {
            at_ms,
            node: exit.node.to_string(),
            text,
        };
        let _ = sender
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .send(notice);
    }
}
