//! Unexpected node exits.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use cluster::crash::errors_in;
use cluster::{NodeExit, RestartPolicy};
use histories::Recorder;
use parking_lot::Mutex;
use systems::definition::{Definition, Restart, RestartWhen};

use super::logs::{Excuses, is_tolerated};
use super::starts::Starts;
use super::versions::Versions;
use crate::notes::Note;
use crate::notes::incidents::{self, Restarted};
use crate::notice::{Notice, Notifier};
use crate::run::clock::Clock;
use crate::units::ms;

/// Records unexpected node exits once the history exists.
#[derive(Clone, Default)]
pub(crate) struct Exits {
    target: Arc<OnceLock<ExitTarget>>,
    prelude: Arc<OnceLock<Box<dyn Fn() + Send + Sync>>>,
    versions: Versions,
    pub excuses: Arc<Excuses>,
    pub starts: Arc<Starts>,
    /// The definition of each node's group.
    definitions: Arc<Mutex<BTreeMap<String, Arc<Definition>>>>,
    /// The exits that a restart followed before the history began.
    early: Arc<Mutex<Vec<incidents::NodeExit>>>,
    is_over: Arc<AtomicBool>,
}

/// How many exits are kept from the start of a cluster.
const EARLY_MAX: usize = 1_000;

fn policy(restart: Restart) -> RestartPolicy {
    RestartPolicy {
        is_always: restart.when == RestartWhen::Always,
        delay_ms: restart.delay_ms,
    }
}

/// Where exits are recorded and reported.
struct ExitTarget {
    recorder: Arc<Recorder>,
    clock: Clock,
    notifier: Notifier,
}

impl Exits {
    /// Starts recording and reporting exits.
    pub(crate) fn record_from_now(
        &self,
        recorder: Arc<Recorder>,
        clock: Clock,
        notifier: Notifier,
    ) {
        self.versions.record_from_now(recorder.clone());
        let mut early = self.early.lock();
        early.drain(..).for_each(|exit| exit.record(&recorder));
        // The controller calls this only once.
        let _ = self.target.set(ExitTarget {
            recorder,
            clock,
            notifier,
        });
    }

    /// Lets `prelude` record what a node told before its exit, so that the history keeps their order.
    pub(crate) fn precede_by(&self, prelude: impl Fn() + Send + Sync + 'static) {
        self.prelude.get_or_init(|| Box::new(prelude));
    }

    /// The versions that the nodes run.
    pub(crate) fn versions(&self) -> &Versions {
        &self.versions
    }

    /// Takes in a node's definition. Returns its restart policy, for its cluster.
    pub(crate) fn supervise(
        &self,
        node: &str,
        definition: &Arc<Definition>,
    ) -> Option<RestartPolicy> {
        self.definitions
            .lock()
            .insert(node.to_owned(), definition.clone());
        definition.node.restart.map(policy)
    }

    /// Takes in that a node has started. A first start that fails is an error of the set-up.
    pub(crate) fn note_start(&self, node: &str) {
        if self.target.get().is_some() {
            self.starts.note_start(node, Instant::now());
        }
    }

    /// Ignores all later exits, since the run itself may cause them.
    pub(crate) fn end(&self) {
        self.is_over.store(true, Ordering::SeqCst);
    }

    /// Records and reports a node's exit.
    pub(crate) fn report(&self, exit: &NodeExit) {
        if self.is_over.load(Ordering::SeqCst) {
            return;
        }
        if let Some(prelude) = self.prelude.get() {
            prelude();
        }
        let definition = self.definitions.lock().get(&*exit.node).cloned();
        let restart = definition
            .as_ref()
            .and_then(|definition| definition.node.restart);
        let (crash, error) = (exit.crash(), exit.error());
        let last_line = exit.last_lines.last().cloned().unwrap_or_default();
        let mut last_errors = self.excuses.take_last_errors(&exit.node, Instant::now());
        let descriptions = match &crash {
            Some(crash) => {
                // All that an abort without a report says is its last line.
                let named = errors_in(&last_line);
                last_errors.retain(|error| crash.frame.is_none() && named.contains(error));
                vec![crash.to_string()]
            }
            None => {
                let error = error.iter().map(ToString::to_string);
                error.chain([last_line, exit.how()]).collect()
            }
        };
        let restart = restart.filter(|it| policy(*it).covers(exit.status));
        let mut early = self.early.lock();
        let version = self.versions.describe(&exit.node);
        let version = version.map_or_else(String::new, |it| format!("{it}, "));
        let mut note = incidents::NodeExit {
            node: exit.node.to_string(),
            text: format!("{version}{exit}"),
            summary: Some(version + &exit.summary()),
            died_of: None,
            failed_starts: None,
            code: exit.status.code(),
            is_tolerated: definition.is_some_and(|definition| {
                (descriptions.iter()).any(|words| is_tolerated(&definition, words))
            }),
            crash,
            error,
            last_errors,
            restarted: restart.map(|it| Restarted {
                loop_exits: it.loop_exits,
                loop_gap_ms: it.delay_ms + it.stable_ms,
                is_early: self.target.get().is_none(),
            }),
        };
        let Some(ExitTarget {
            recorder,
            clock,
            notifier,
        }) = self.target.get()
        else {
            tracing::debug!(%exit, "before the history began");
            // Without a restart, the exit is reported as a startup failure instead.
            if restart.is_some() && early.len() < EARLY_MAX {
                early.push(note);
            }
            return;
        };
        let ordered = self.excuses.ordered_crash(&exit.node);
        note.died_of = self.excuses.note_exit(&exit.node);
        if restart.is_none() && note.died_of.is_none() && !self.excuses.may_end(&exit.node) {
            note.failed_starts = self.starts.note_exit(&exit.node, Instant::now());
        }
        note.record(recorder);
        // A crash loop or failpoints would fill the screen with last lines. The report has them.
        let ended = format!("node {} ended with {}", exit.node, exit.how());
        let text = match (restart, ordered) {
            (Some(Restart { delay_ms, .. }), _) => {
                self.excuses.note_restart(&exit.node);
                format!("{ended}, and is started again in {delay_ms} ms")
            }
            (None, Some(fault)) => format!("{ended} while fault {fault} was to crash it"),
            (None, None) => note.crash.map_or(note.text, |crash| {
                format!("node {} crashed: {crash}", exit.node)
            }),
        };
        let at_ms = ms(clock.elapsed());
        let notice = Notice::NodeExit {
            at_ms,
            node: exit.node.to_string(),
            text,
        };
        notifier.send(notice);
    }
}
