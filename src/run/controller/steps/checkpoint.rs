//! The checkpoint between two scenarios. The next one may repair a node by a restart, an election or
//! a snapshot, so what the last one broke must be seen now.
//!
//! It asks what the ending asks. On a problem it only ends the run, and the ending judges it.

use std::collections::HashSet;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use faults::injector::Injector;

use super::Run;
use super::ending::being_replaced;
use crate::notes::ending::Recovery;
use crate::notes::stall::Watch;
use crate::notes::watch::{Checkpoint, Idle, Problem};
use crate::run::clients::answers::Standing;
use crate::run::monitors::replicas::Probes;
use crate::run::phase::Phase;
use crate::units::ms;

/// The polling interval while waiting for an update.
const POLL: Duration = Duration::from_millis(2);
/// How long the next scenario waits for the clients to be at work again.
const RESUME_LIMIT_MS: u64 = 1_000;
/// How many retired keys a checkpoint reads, the newest first.
const REREADS_MAX: usize = 200;

impl Run<'_> {
    /// Examines the cluster, and ends the faults if it is not whole.
    pub(super) fn pass_checkpoint(
        &self,
        is_healed: bool,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
    ) {
        // A fault that could not be healed explains any problem.
        if !is_healed {
            return self.note_skip(
                "a health check between scenarios was skipped: a fault could not be healed",
            );
        }
        let begun = Instant::now();
        let problem = match self.find_problem(injector, probes) {
            Ok(problem) if !self.is_over() => problem,
            stopped => {
                if let Err(error) = stopped {
                    self.note_skip(&format!(
                        "a health check between scenarios was skipped: {error}"
                    ));
                }
                self.clients.hold(false);
                return;
            }
        };
        let took_ms = ms(begun.elapsed());
        self.note(Checkpoint { took_ms, problem });
        self.suspect(problem.is_some_and(|problem| problem != Problem::Replicas));
        if let Some(problem) = problem {
            (self.notifier).phase(format!("{problem} between scenarios, so the run ends here"));
            self.signal.advance(Phase::Heal);
        } else if self.clients.hold(false) {
            self.watching(|watch| self.await_update(RESUME_LIMIT_MS, watch));
        }
    }

    /// Ends the faults if a majority that is stuck had to serve. The check of liveness can decide by
    /// now, and each further round might wait as long.
    pub(super) fn give_up_on_majority(&self, took_ms: u64) -> bool {
        let problem = self.liveness().map(|_| Problem::Majority);
        self.suspect(problem.is_some());
        if problem.is_some() {
            self.note(Checkpoint { took_ms, problem });
            self.signal.advance(Phase::Heal);
        }
        problem.is_some()
    }

    /// Waits until the followers of an idle cluster have caught up. Ends the faults if one does not.
    pub(super) fn await_idle_followers(&self, after_fault: u64, probes: &[&Probes<'_>]) {
        // A node may refuse to go on without what it had synced.
        let mut earlier =
            (self.plan.schedule.faults.iter()).filter(|fault| fault.id <= after_fault);
        if earlier.any(|fault| fault.action.kind().loses_synced_data()) {
            return;
        }
        for probes in probes {
            let limit = self.settle_limit(probes.system);
            let limit_ms = self.patience_ms(limit) + self.back_off_ms();
            let (lag, stall) = self.watching(|watch| {
                probes.idle_lag(&|| limit_ms + watch.granted_ms(), &|| self.is_over())
            });
            match lag {
                Ok(Some(lag)) => {
                    let problem = lag.behind.iter().next().map(|_| Problem::Idle);
                    self.suspect(problem.is_some());
                    let (group, raft_group) = (
                        probes.system.group().map(String::from),
                        probes.raft_group.map(String::from),
                    );
                    self.note(Idle {
                        group,
                        raft_group,
                        lag,
                        stall,
                        basis: limit.basis,
                    });
                    if problem.is_some() {
                        self.note(Checkpoint {
                            took_ms: stall.waited_ms,
                            problem,
                        });
                        return self.signal.advance(Phase::Heal);
                    }
                }
                Ok(None) if self.is_over() => {
                    return self.note_skip("the run ended while idle followers were catching up");
                }
                Ok(None) => {}
                Err(error) => {
                    self.note_skip(&format!("the idle followers were not compared: {error}"))
                }
            }
        }
    }

    /// Leaves the clients held if it has compared the replicas.
    fn find_problem(
        &self,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
    ) -> Result<Option<Problem>> {
        self.start_exited_nodes(&being_replaced(injector))?;
        self.clients.answers.begin_round();
        let limit = self.recovery_limit();
        let limit_ms = self.patience_ms(limit) + self.back_off_ms();
        let [.., fail, info] = self.clients.tally.counts();
        let (served, stall) = self.watching(|watch| self.await_update(limit_ms, watch));
        if served.is_none() {
            // At a low rate, no update may have been tried.
            return match self.must_serve() && self.clients.tally.counts().ends_with(&[fail, info]) {
                true => Err(Error::failed("the clients made no update")),
                false => Ok(Some(Problem::Service)),
            };
        }
        let (leaderless, _) =
            self.watching(|watch| self.await_leaders(limit_ms, watch, &|| self.is_over()));
        if !leaderless.is_empty() {
            return Ok(Some(Problem::Leader));
        }
        // A node whose return the cluster could not confirm earlier would look stuck.
        if self
            .await_outsiders(injector, &|| self.is_over())?
            .is_some()
        {
            return Ok(Some(Problem::Members));
        }
        let (unready, _) = self.watching(|_| self.await_readiness(&[], &|| self.is_over()));
        if unready?.iter().any(Option::is_some) {
            return Ok(Some(Problem::Nodes));
        }
        let is_damaged = |node: &str| self.excuses.is_damaged(node);
        let (standings, _) =
            self.watching(|watch| self.await_answers(&is_damaged, watch, &|| self.is_over()));
        if (standings.iter()).any(|(_, standing)| matches!(standing, Standing::Silent(_))) {
            return Ok(Some(Problem::Nodes));
        }
        self.read_retired_keys();
        // Tests cannot be held, so the replicas would never stand still.
        if probes.is_empty() || self.plan.tests.is_some() {
            return Ok(None);
        }
        self.clients.hold(true);
        let mut are_level = true;
        for probes in probes {
            let (digests, _) =
                self.watching(|watch| self.settle(probes, watch, &|| self.is_over()));
            let digests = digests?;
            self.suspect(digests.has_laggard() && !self.is_over());
            are_level &= digests.are_level();
        }
        if are_level || self.is_over() {
            return Ok(None);
        }
        // Another update could overwrite the difference, so the ending takes this recovery.
        self.note(Recovery {
            limit_ms: limit_ms.max(stall.waited_ms),
            took_ms: served,
            stall: Some(stall),
            decides: true,
            leaderless,
            basis: limit.basis,
        });
        Ok(Some(Problem::Replicas))
    }

    /// Nothing else reads them before the end of the run, so a loss would show long after its cause.
    fn read_retired_keys(&self) {
        let (load, rereads) = (&self.clients.load, &self.clients.rereads);
        if !self.plan.has_independent_operations() || !load.workload.has_pure_reads() {
            return;
        }
        let current: HashSet<_> = (0..load.keys.slots())
            .map(|slot| load.keys.look(slot))
            .collect();
        let mut reads = load.workload.final_reads(&load.keys);
        reads.retain(|read| read.key.as_ref().is_some_and(|key| !current.contains(key)));
        *rereads.lock() = reads.into_iter().take(REREADS_MAX).rev().collect();
        self.wait_briefly_until(RESUME_LIMIT_MS, || rereads.lock().is_empty());
        // The final reads take those that are left.
        rereads.lock().clear();
    }

    /// Waits for something that takes the clients about one operation.
    pub(super) fn wait_briefly_until(&self, limit_ms: u64, is_done: impl Fn() -> bool) {
        let limit_ms = limit_ms.min(self.plan.workload.timeout_ms);
        let begun = Instant::now();
        while !is_done() && ms(begun.elapsed()) < limit_ms && !self.is_over() {
            std::thread::sleep(POLL);
        }
    }

    /// Waits until one more update has succeeded, and returns how long that took.
    fn await_update(&self, limit_ms: u64, watch: &Watch) -> Option<u64> {
        let (begun, before) = (Instant::now(), self.updates());
        while self.updates() == before {
            if ms(begun.elapsed()) >= limit_ms + watch.granted_ms() || self.is_over() {
                return None;
            }
            std::thread::sleep(POLL);
        }
        Some(ms(begun.elapsed()))
    }
}
