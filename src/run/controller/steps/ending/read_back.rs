//! Reads every key after the last fault, and records what could not be read.

use std::time::Instant;

use workloads::Invocation;

use super::Ending;
use crate::notes::ending::ReadBack;
use crate::run::clients::final_reads::FinalRead;
use crate::run::phase::Phase;
use crate::units::ms;

/// How long reads go on that are still being answered, beyond twice the length of the run. Each key
/// took at least one operation of the run.
const TOTAL_LIMIT_MS: u64 = 120_000;
/// The time limit for the clients' own final reads, and for the last attempts of the others.
const REST_LIMIT_MS: u64 = 20_000;

/// Waits up to so many milliseconds for a condition, and returns whether it holds.
pub(super) type Wait<'a> = &'a dyn Fn(u64, &dyn Fn() -> bool) -> bool;

impl Ending<'_> {
    /// Tries these reads until each is answered, or none has been for the recovery limit.
    pub(crate) fn read_back(&self, reads: &[Invocation], has_recovered: bool, wait: Wait<'_>) {
        let (load, queue) = (&self.run.clients.load, &self.run.clients.final_reads);
        let absent = FinalRead::of_absent_key(load.workload, &load.keys)
            .filter(|_| self.run.must_serve() && !reads.is_empty());
        queue.add(
            absent
                .iter()
                .cloned()
                .chain(reads.iter().cloned().map(FinalRead::anywhere)),
        );
        self.run.signal.advance(Phase::FinalReads);
        let two_attempts_ms = self.run.plan.workload.timeout_ms.saturating_mul(2);
        let limit = self.run.recovery_limit().at_least(two_attempts_ms);
        let keys = reads.len() as u64;
        // A cluster that has not recovered has had its time, and no wait teaches a client "not found".
        let is_unread = || queue.progress.lock().keys < keys;
        let patience_ms = || match (has_recovered, is_unread()) {
            (false, _) => two_attempts_ms,
            (true, false) => limit.ms,
            (true, true) => self.health.patience_ms(limit),
        };
        let total_ms = TOTAL_LIMIT_MS + 2 * ms(self.run.clock.elapsed());
        let (begun, answers) = (Instant::now(), || queue.progress.lock().answers);
        let mut limit_ms = patience_ms();
        let ((), stall) = self.run.watching(|watch| {
            while !queue.are_over() && ms(begun.elapsed()) < total_ms.max(limit_ms) {
                limit_ms = patience_ms();
                let before = answers();
                let has_advanced = || answers() > before || queue.are_over();
                if !wait(limit_ms, &has_advanced) && !wait(watch.granted_ms(), &has_advanced) {
                    break;
                }
            }
        });
        queue.give_up();
        let has_ended = wait(REST_LIMIT_MS, &|| self.run.clients.has_read());
        let progress = queue.progress.lock();
        if !has_ended {
            self.run
                .note_skip("the final reads ran out of time, so some keys were not read");
        } else if let Some(error) = self
            .run
            .clients
            .own_read_error
            .get()
            .filter(|_| has_recovered)
        {
            self.run.note_skip(&format!(
                "a node failed its final read, so its data may be lost: {error}"
            ));
        }
        // In most of Maelstrom's workloads, each client makes its own final reads instead.
        if (self.run.must_serve() || keys > 0) && !self.run.is_broken() {
            let absent_key_error =
                absent
                    .filter(|_| progress.absent_key_value.is_none())
                    .map(|_| {
                        progress
                            .absent_key_errors
                            .commonest()
                            .unwrap_or_else(|| "no answer".to_owned())
                    });
            self.run.note(ReadBack {
                keys,
                unread: keys - progress.keys,
                answers: progress.answers,
                is_partial: false,
                limit_ms,
                error: progress.errors.commonest().filter(|_| progress.keys < keys),
                absent_key_error,
                absent_key_value: progress
                    .absent_key_value
                    .clone()
                    .filter(|value| !value.is_nil()),
                stall: Some(stall),
                basis: limit.basis,
            });
        }
    }
}
