//! Unexpected node exits.

use std::sync::{Arc, OnceLock};
use std::time::Instant;

use cluster::NodeExit;
use histories::Recorder;

use super::logs::Excuses;
use super::versions::Versions;
use crate::notes::{Note, incidents};
use crate::notice::{Notice, Notifier};
use crate::run::clock::Clock;
use crate::units::ms;

/// Records unexpected node exits once the history exists.
#[derive(Clone, Default)]
pub struct Exits {
    target: Arc<OnceLock<ExitTarget>>,
    versions: Versions,
    pub excuses: Arc<Excuses>,
}

/// Where exits are recorded and reported.
struct ExitTarget {
    recorder: Arc<Recorder>,
    clock: Clock,
    notifier: Notifier,
}

impl Exits {
    /// Starts recording and reporting exits.
    pub fn record_from_now(&self, recorder: Arc<Recorder>, clock: Clock, notifier: Notifier) {
        self.versions.record_from_now(recorder.clone());
        // The controller calls this only once.
        let _ = self.target.set(ExitTarget {
            recorder,
            clock,
            notifier,
        });
    }

    /// The versions that the nodes run.
    pub fn versions(&self) -> &Versions {
        &self.versions
    }

    /// Records and reports a node's exit.
    pub fn report(&self, exit: &NodeExit) {
        // An exit during startup is reported as a startup failure instead.
        let Some(ExitTarget {
            recorder,
            clock,
            notifier,
        }) = self.target.get()
        else {
            tracing::debug!(%exit, "before the history began");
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
        notifier.send(notice);
    }
}
