//! Unexpected node exits.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use cluster::{NodeExit, RestartPolicy};
use histories::Recorder;
use parking_lot::Mutex;
use systems::definition::{Restart, RestartWhen};

use super::logs::Excuses;
use super::versions::Versions;
use crate::notes::Note;
use crate::notes::incidents::{self, Restarted};
use crate::notice::{Notice, Notifier};
use crate::run::clock::Clock;
use crate::units::ms;

/// Records unexpected node exits once the history exists.
#[derive(Clone, Default)]
pub struct Exits {
    target: Arc<OnceLock<ExitTarget>>,
    prelude: Arc<OnceLock<Box<dyn Fn() + Send + Sync>>>,
    versions: Versions,
    pub excuses: Arc<Excuses>,
    /// The restart policies, by node.
    policies: Arc<Mutex<BTreeMap<String, Restart>>>,
    /// The exits that a restart followed before the history began.
    early: Arc<Mutex<Vec<incidents::NodeExit>>>,
}

/// How many exits are kept from the start of a cluster.
const EARLY_MAX: usize = 1_000;

fn policy(restart: Restart) -> RestartPolicy {
    let mut policy = RestartPolicy::default();
    policy.is_always = restart.when == RestartWhen::Always;
    policy.delay_ms = restart.delay_ms;
    policy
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
    pub fn precede_by(&self, prelude: impl Fn() + Send + Sync + 'static) {
        self.prelude.get_or_init(|| Box::new(prelude));
    }

    /// The versions that the nodes run.
    pub fn versions(&self) -> &Versions {
        &self.versions
    }

    /// Takes in that a node is started again after its exits. Returns the policy for its cluster.
    pub fn supervise(&self, node: &str, restart: Restart) -> RestartPolicy {
        self.policies.lock().insert(node.to_owned(), restart);
        policy(restart)
    }

    /// Records and reports a node's exit.
    pub fn report(&self, exit: &NodeExit) {
        if let Some(prelude) = self.prelude.get() {
            prelude();
        }
        let restart = self.policies.lock().get(&*exit.node).copied();
        let restart = restart.filter(|it| policy(*it).covers(exit.status));
        let mut early = self.early.lock();
        let version = self.versions.describe(&exit.node);
        let version = version.map_or_else(String::new, |it| format!("{it}, "));
        let mut note = incidents::NodeExit {
            node: exit.node.to_string(),
            text: format!("{version}{exit}"),
            summary: Some(version + &exit.summary()),
            died_of: None,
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
        note.died_of = self.excuses.note_exit(&exit.node, Instant::now());
        note.record(recorder);
        // A crash loop or failpoints would fill the screen with last lines. The report has them.
        let ended = format!("node {} ended with {}", exit.node, exit.how());
        let text = match (restart, ordered) {
            (Some(Restart { delay_ms, .. }), _) => {
                self.excuses.note_restart(&exit.node);
                format!("{ended}, and is started again in {delay_ms} ms")
            }
            (None, Some(fault)) => format!("{ended} while fault {fault} was to crash it"),
            (None, None) => note.text,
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
