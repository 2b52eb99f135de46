//! The faults that are in force: records them, heals them, and starts the nodes that they have left dead.

use std::collections::BTreeSet;
use std::fs::File;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use faults::injector::{Injector, Ledger};
use faults::kinds::{Action, Kill, Kind};
use faults::liveness::BACK_OFF_MAX_MS;
use faults::schedule::Planned;
use faults::{Name, Role};
use histories::{Fault, FaultPhase};
use parking_lot::{Condvar, Mutex};

use super::Run;
use crate::notice::Notice;
use crate::run::monitors::replicas::catch_up::Return;
use crate::run::nemesis;
use crate::run::phase::Phase;
use crate::units::ms;

/// What the faults so far have done to the cluster.
pub(super) struct Faults<'a> {
    pub run: &'a Run<'a>,
    pub active: Mutex<Vec<Active>>,
    /// When the nodes will have tried again to reach each other.
    pub reconnected: Mutex<Instant>,
    /// The nodes that may refuse to serve until they are restarted.
    pub unrestarted: Mutex<BTreeSet<Name>>,
    /// The nodes that have just come back, until a monitor follows them or another fault begins.
    pub returned: (Mutex<Option<Return>>, Condvar),
}

/// A fault that has begun and is not healed.
pub(super) struct Active {
    id: u64,
    pub kind: String,
    pub targets: Vec<Name>,
    since: Instant,
}

impl Faults<'_> {
    /// Starts the nodes that have exited, except those whose replacement is not finished.
    pub(crate) fn start_exited_nodes(&self, injector: &Injector) -> Result<()> {
        let replaced = injector.replacements().map(|(_, node)| &**node);
        self.run
            .cluster
            .start_exited_nodes(&Vec::from_iter(replaced))
    }

    /// Heals every fault and restarts the nodes that exited. A member may stay outside, since
    /// its return needs a cluster that serves, and whether it does is judged next.
    pub(crate) fn heal(&self, injector: &mut Injector) -> Result<()> {
        self.run.notifier.phase("healing");
        let is_healed = nemesis::heal(injector, self.run.cluster.backend.target(), &|it| {
            self.record(&it)
        });
        if let Some(why) = self.run.cluster.backend.lost() {
            return Err(why);
        }
        self.start_exited_nodes(injector)?;
        if !is_healed {
            return Err(not_healed());
        }
        self.run.cluster.backend.await_restarts()
    }

    /// Restarts the nodes after their file operations have failed, if a run was stopped before one of these faults could do that.
    /// They would otherwise be blamed for a refusal that the plan allows.
    pub(crate) fn restart_as_planned<'p>(
        &self,
        mut left: impl Iterator<Item = &'p Planned>,
        injector: &mut Injector,
    ) {
        let Some(planned) = left.find(|planned| {
            matches!(planned.action.kind(), Kind::Kill | Kind::PowerLoss)
                && planned
                    .order
                    .iter()
                    .any(|node| self.unrestarted.lock().contains(node))
        }) else {
            return;
        };
        let mut restart = planned.clone();
        restart.action = Action::Kill(Kill { target: Role::All });
        restart
            .order
            .retain(|node| self.run.plan.system.nodes.contains(node));
        let target = self.run.cluster.backend.target();
        nemesis::heal(injector, target, &|it| self.record(&it));
        self.record(&injector.begin(&restart, None));
        if let Some(killed) = injector.inject(restart.id, target) {
            self.record(&killed);
        }
    }

    pub(crate) fn record(&self, fault: &Fault) {
        if fault.kind.parse().is_ok_and(Kind::may_excuse_exits) {
            self.run.cluster.logs.flush_assertions();
        }
        if !self.run.cluster.groups.is_empty() {
            if fault.phase == FaultPhase::Begin && fault.kind.parse().is_ok_and(Kind::ends_nodes) {
                self.run.clients.preserve_a_write();
                fault
                    .targets
                    .iter()
                    .for_each(|node| self.run.cluster.starts.note_stop(node));
            }
            self.run.cluster.excuses.note(fault, |node| {
                let places = self
                    .run
                    .cluster
                    .places()
                    .filter(|(system, at)| system.place(*at).name == node);
                Vec::from_iter(
                    places.flat_map(|(system, at)| system.log_files(self.run.folder, at)),
                )
            });
        }
        match fault.kind.parse::<Kind>() {
            Ok(kind) if kind.may_need_restart() => {
                self.unrestarted.lock().extend(fault.targets.clone())
            }
            Ok(Kind::ResetConnections) if fault.phase == FaultPhase::Inject => {
                self.run.clients.renew_processes()
            }
            Ok(Kind::Kill | Kind::PowerLoss | Kind::Restart)
                if fault.phase == FaultPhase::Inject =>
            {
                self.unrestarted
                    .lock()
                    .retain(|node| !fault.targets.contains(node));
            }
            _ => {}
        }
        let mut active = self.active.lock();
        let now = Instant::now();
        let known = active.iter().position(|it| it.id == fault.id);
        let since = known.map_or(now, |at| active.remove(at).since);
        if fault.phase == FaultPhase::Heal {
            let retried = now + (now - since).min(Duration::from_millis(BACK_OFF_MAX_MS));
            let mut reconnected = self.reconnected.lock();
            *reconnected = retried.max(*reconnected);
        } else {
            let (id, kind) = (fault.id, fault.kind.to_string());
            let targets = fault.targets.clone();
            active.push(Active {
                id,
                kind,
                targets,
                since,
            });
        }
        self.run.clients.answers.note_fault();
        self.run
            .clients
            .disturbed
            .store(!active.is_empty(), Ordering::Relaxed);
        let has_kept_away =
            |kind: Kind| kind.silences_nodes() || matches!(kind, Kind::Partition | Kind::Restart);
        let is_return = active.is_empty() && fault.kind.parse().is_ok_and(has_kept_away);
        drop(active);
        // If the history cannot be written, the clients stop the run.
        if let Err(error) = self.run.recorder.fault(fault) {
            tracing::debug!(fault.id, %error, "fault not recorded");
        }
        *self.returned.0.lock() = is_return.then(|| Return {
            fault: fault.id,
            nodes: fault.targets.clone(),
            at: now,
        });
        self.returned.1.notify_one();
        tracing::debug!(fault.id, kind = %fault.kind, phase = ?fault.phase, "fault");
        let text = match fault.phase {
            FaultPhase::Begin => {
                let scene = self
                    .run
                    .plan
                    .scenes()
                    .iter()
                    .find(|it| it.first_fault == fault.id);
                scene.map(|scene| format!("scenario {}", self.run.plan.name_of(scene)))
            }
            _ => Some(nemesis::describe(fault) + &self.aim_of(fault).unwrap_or_default()),
        };
        if let Some(text) = text {
            self.run.notifier.send(Notice::Fault {
                at_ms: ms(self.run.clock.elapsed()),
                text,
            });
        }
    }

    /// Says whose leader a fault went by, if there is a choice of Raft groups.
    fn aim_of(&self, fault: &Fault) -> Option<String> {
        let leader = fault.parameters.get("leader")?.as_text()?;
        let (system, _) = self
            .run
            .cluster
            .places()
            .find(|(system, at)| system.place(*at).name == leader)?;
        let raft_group = system.aimed_raft_group()?;
        (fault.phase == FaultPhase::Inject)
            .then(|| format!(" ({leader} leads Raft group {raft_group})"))
    }

    /// Returns how long a node may yet wait before it tries a peer again that a fault kept away.
    pub(crate) fn back_off_ms(&self) -> u64 {
        let estimate = (self.reconnected.lock()).saturating_duration_since(Instant::now());
        // TCP's wait also grows across several short faults, and the kernel can tell by how much.
        let timer = (self.run.plan.deterministic.is_none())
            .then(|| self.run.cluster.backend.time_to_retransmit());
        ms(estimate.max(timer.unwrap_or_default())).min(BACK_OFF_MAX_MS)
    }

    /// Starts the nodes that died of a fault after its healing, which would have started them, and
    /// those whose start has failed. Does nothing during a fault, since that may hold a node down.
    /// Returns whether it started any.
    pub(crate) fn start_dead_nodes(&self) -> bool {
        // No fault begins while this lock is held.
        let active = self.active.lock();
        let is_calm = active.is_empty() || self.run.signal.phase() > Phase::Heal;
        if !is_calm {
            return false;
        }
        let dead = self
            .run
            .cluster
            .excuses
            .take_dead()
            .into_iter()
            .map(|node| (node, "died of a healed fault"));
        let failed = self
            .run
            .cluster
            .starts
            .take_retries()
            .into_iter()
            .map(|node| (node, "exited soon after its start"));
        let dead = Vec::from_iter(dead.chain(failed));
        for (node, why) in &dead {
            self.run
                .notifier
                .phase(format!("starting {node} again, which {why}"));
            // A node that stays down fails the check `nodes`.
            if let Err(error) = self.run.cluster.backend.target().start(node) {
                tracing::warn!(%node, %error, "failed to start it again");
            }
        }
        !dead.is_empty()
    }

    pub(crate) fn injector(&self) -> Result<Injector> {
        let ledger = File::create(self.run.folder.ledger_path());
        let ledger = ledger.or_failed("failed to create the ledger of undos")?;
        Ok(Injector::new(Ledger::new(ledger)).among(self.run.plan.system.fault_groups()))
    }
}

pub(super) fn not_healed() -> Error {
    Error::failed("a fault could not be healed").with_hint("the history says which and why")
}
