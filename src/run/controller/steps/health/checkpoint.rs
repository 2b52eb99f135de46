//! The checkpoint between two scenarios. The next one may repair a node by a restart, an election or
//! a snapshot, so what the last one broke must be seen now.
//!
//! It asks what the ending asks. On a problem it only ends the run, and the ending judges it.

use std::collections::HashSet;
use std::time::Instant;

use basics::{Error, Result};
use faults::injector::Injector;

use super::Health;
use crate::notes::ending::Recovery;
use crate::notes::watch::{Checkpoint, Idle, Problem};
use crate::run::clients::answers::Standing;
use crate::run::monitors::replicas::Probes;
use crate::run::phase::Phase;
use crate::units::ms;

/// How long the next scenario waits for the clients to be at work again.
const RESUME_LIMIT_MS: u64 = 1_000;
/// How many retired keys a checkpoint reads, the newest first.
const REREADS_MAX: usize = 200;

impl Health<'_> {
    /// Examines the cluster, and ends the faults if it is not whole.
    pub(crate) fn pass_checkpoint(
        &self,
        is_healed: bool,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
    ) {
        // A fault that could not be healed explains any problem.
        if !is_healed {
            return self.run.note_skip(
                "a health check between scenarios was skipped: a fault could not be healed",
            );
        }
        let begun = Instant::now();
        let problem = match self.find_problem(injector, probes) {
            Ok(problem) if !self.run.is_over() => problem,
            stopped => {
                if let Err(error) = stopped {
                    self.run.note_skip(&format!(
                        "a health check between scenarios was skipped: {error}"
                    ));
                }
                self.run.clients.hold(false);
                return;
            }
        };
        let took_ms = ms(begun.elapsed());
        self.run.note(Checkpoint { took_ms, problem });
        self.suspect(problem.is_some_and(|problem| problem != Problem::Replicas));
        if let Some(problem) = problem {
            (self.run.notifier).phase(format!("{problem} between scenarios, so the run ends here"));
            self.run.signal.advance(Phase::Heal);
        } else if self.run.clients.hold(false) {
            self.run
                .watching(|watch| self.await_update(RESUME_LIMIT_MS, watch));
        }
    }

    /// Ends the faults if a majority that is stuck had to serve. The check of liveness can decide by
    /// now, and each further round might wait as long.
    pub(crate) fn give_up_on_majority(&self, took_ms: u64) -> bool {
        let problem = self.run.liveness().map(|_| Problem::Majority);
        self.suspect(problem.is_some());
        if problem.is_some() {
            self.run.note(Checkpoint { took_ms, problem });
            self.run.signal.advance(Phase::Heal);
        }
        problem.is_some()
    }

    /// Waits until the followers of an idle cluster have caught up. Ends the faults if one does not.
    pub(crate) fn await_idle_followers(&self, after_fault: u64, probes: &[&Probes<'_>]) {
        // A node may refuse to go on without what it had synced.
        let mut earlier =
            (self.run.plan.schedule.faults.iter()).filter(|fault| fault.id <= after_fault);
        if earlier.any(|fault| fault.action.kind().loses_synced_data()) {
            return;
        }
        for probes in probes {
            let limit = self.run.settle_limit(probes.system);
            let limit_ms = self.patience_ms(limit) + self.faults.back_off_ms();
            let (lag, stall) = self.run.watching(|watch| {
                probes.idle_lag(&|| limit_ms + watch.granted_ms(), &|| self.run.is_over())
            });
            match lag {
                Ok(Some(lag)) => {
                    let problem = lag.behind.iter().next().map(|_| Problem::Idle);
                    self.suspect(problem.is_some());
                    let (group, raft_group) = (
                        probes.system.group().map(String::from),
                        probes.raft_group.map(String::from),
                    );
                    self.run.note(Idle {
                        group,
                        raft_group,
                        lag,
                        stall,
                        basis: limit.basis,
                    });
                    if problem.is_some() {
                        self.run.note(Checkpoint {
                            took_ms: stall.waited_ms,
                            problem,
                        });
                        return self.run.signal.advance(Phase::Heal);
                    }
                }
                Ok(None) if self.run.is_over() => {
                    return self
                        .run
                        .note_skip("the run ended while idle followers were catching up");
                }
                Ok(None) => {}
                Err(error) => self
                    .run
                    .note_skip(&format!("the idle followers were not compared: {error}")),
            }
        }
    }

    /// Leaves the clients held if it has compared the replicas.
    fn find_problem(
        &self,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
    ) -> Result<Option<Problem>> {
        self.faults.start_exited_nodes(injector)?;
        self.run.clients.answers.begin_round();
        let limit = self.run.recovery_limit();
        let limit_ms = self.patience_ms(limit) + self.faults.back_off_ms();
        let [.., fail, info] = self.run.clients.tally.counts();
        let (served, stall) = self
            .run
            .watching(|watch| self.await_update(limit_ms, watch));
        if served.is_none() {
            // At a low rate, no update may have been tried.
            return match self.run.must_serve()
                && self.run.clients.tally.counts().ends_with(&[fail, info])
            {
                true => Err(Error::failed("the clients made no update")),
                false => Ok(Some(Problem::Service)),
            };
        }
        let (leaderless, _) = self
            .run
            .watching(|watch| self.await_leaders(limit_ms, watch, &|| self.run.is_over()));
        if !leaderless.is_empty() {
            return Ok(Some(Problem::Leader));
        }
        // A node whose return the cluster could not confirm earlier would look stuck.
        if self
            .await_outsiders(injector, &|| self.run.is_over())?
            .is_some()
        {
            return Ok(Some(Problem::Members));
        }
        let (unready, _) = self
            .run
            .watching(|_| self.await_readiness(&[], &|| self.run.is_over()));
        if unready?.iter().any(Option::is_some) {
            return Ok(Some(Problem::Nodes));
        }
        let is_damaged = |node: &str| self.run.cluster.excuses.is_damaged(node);
        let (standings, _) = self
            .run
            .watching(|watch| self.await_answers(&is_damaged, watch, &|| self.run.is_over()));
        if (standings.iter()).any(|(_, standing)| matches!(standing, Standing::Silent(_))) {
            return Ok(Some(Problem::Nodes));
        }
        self.read_retired_keys();
        // Tests cannot be held, so the replicas would never stand still.
        if probes.is_empty() || self.run.plan.tests.is_some() {
            return Ok(None);
        }
        self.run.clients.hold(true);
        let mut are_level = true;
        for probes in probes {
            let (digests, _) = self
                .run
                .watching(|watch| self.settle(probes, watch, &|| self.run.is_over()));
            let digests = digests?;
            self.suspect(digests.has_laggard() && !self.run.is_over());
            are_level &= digests.are_level();
        }
        if are_level || self.run.is_over() {
            return Ok(None);
        }
        // Another update could overwrite the difference, so the ending takes this recovery.
        self.run.note(Recovery {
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
        let (load, rereads) = (&self.run.clients.load, &self.run.clients.rereads);
        if !self.run.plan.has_independent_operations() || !load.workload.has_pure_reads() {
            return;
        }
        let current: HashSet<_> = (0..load.keys.slots())
            .map(|slot| load.keys.look(slot))
            .collect();
        let mut reads = load.workload.final_reads(&load.keys);
        reads.retain(|read| read.key.as_ref().is_some_and(|key| !current.contains(key)));
        *rereads.lock() = reads.into_iter().take(REREADS_MAX).rev().collect();
        self.run
            .wait_briefly_until(RESUME_LIMIT_MS, || rereads.lock().is_empty());
        // The final reads take those that are left.
        rereads.lock().clear();
    }
}
