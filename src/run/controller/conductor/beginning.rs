//! The beginning of a run: no fault comes before the cluster has served and replicated. A cluster
//! that does neither is set up wrongly, and a fault would shift the blame to the system.

use std::thread;
use std::time::{Duration, Instant};

use super::super::replicas::{Probes, State};
use super::super::setup::RECOVERY_LIMIT_MIN_MS;
use super::Run;
use crate::units::ms;

/// The polling interval while waiting for the first update.
const POLL_MS: u64 = 2;
/// The clients' error is shown after this long, while the wait goes on.
const NOTICE_MS: u64 = 2_000;

impl Run<'_> {
    /// Waits until an update has succeeded and reached every node. `before` has the nodes' states
    /// before the first operation.
    ///
    /// # Errors
    /// Fails if all updates fail, or a node does not replicate.
    pub(super) fn await_service(
        &self,
        replicas: Option<(&Probes<'_>, Vec<State>)>,
    ) -> Result<(), String> {
        // Maelstrom requires no answers.
        if self.system.is_none() {
            return Ok(());
        }
        self.await_first_update()?;
        let Some((probes, before)) = replicas.filter(|_| self.tally.has_served()) else {
            return Ok(());
        };
        let limit_ms = self.settle_ms(probes).max(RECOVERY_LIMIT_MIN_MS);
        let idle = probes.await_replication(before, limit_ms, &|| self.is_over())?;
        match idle.is_empty() {
            true => Ok(()),
            false => Err(format!(
                "{} never replicated: without any fault, {limit_ms} ms of updates changed the digests \
                 of the other nodes only (hint: the nodes' logs in the run folder may say why)",
                idle.join(", ")
            )),
        }
    }

    fn await_first_update(&self) -> Result<(), String> {
        let (begun, limit_ms) = (Instant::now(), self.service_limit_ms());
        let mut is_told = false;
        while !self.tally.has_served() && !self.is_over() {
            let waited_ms = ms(begun.elapsed());
            if waited_ms >= limit_ms {
                // At a low rate no update may have been tried yet.
                return self.tally.refusal().map_or(Ok(()), |error| {
                    Err(format!(
                        "the cluster never served: {error} (hint: no update succeeded in {limit_ms} ms \
                         without a fault; check the client's options, or wait longer with --recovery-limit)"
                    ))
                });
            }
            if waited_ms >= NOTICE_MS
                && !is_told
                && let Some(error) = self.tally.refusal()
            {
                is_told = true;
                self.phase(&format!("no update has succeeded yet: {error}"));
            }
            thread::sleep(Duration::from_millis(POLL_MS));
        }
        Ok(())
    }

    /// A cluster with a leader should serve at once. Any other may still be electing one, as after
    /// a fault.
    fn service_limit_ms(&self) -> u64 {
        let patience_ms = match self.view.leader() {
            Some(_) => self.plan.faults.recovery_limit_ms.max(self.start_took_ms),
            None => self.recovery_limit_ms(),
        };
        let two_attempts_ms = self.plan.workload.timeout_ms.saturating_mul(2);
        patience_ms.max(two_attempts_ms).max(RECOVERY_LIMIT_MIN_MS)
    }

    /// Returns when the schedule's time begins: when the clients did, or so much later that the
    /// wait for service has cut no fault short.
    pub(super) fn schedule_zero(&self) -> Instant {
        let faults = self.plan.schedule.faults.iter();
        let first = Duration::from_millis(faults.map(|it| it.at_ms).min().unwrap_or(0));
        self.clock.beginning() + self.clock.elapsed().saturating_sub(first)
    }
}
