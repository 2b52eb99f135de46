//! Paces a client when the run has a rate.

use std::time::Duration;

use seeds::{Purpose, Stream};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout, timeout_at};
use workloads::Client;

use super::Clients;
use crate::plan::format::Plan;
use crate::run::pace::{IDLE_FACTOR, Pace};
use crate::run::phase::Phase;

/// How often a waiting client checks the phase.
const POLL_MS: u64 = 50;
/// The longest gap between operations during recovery. Without it, a low rate could leave a
/// recovered cluster without a request until the limit.
const RECOVERY_GAP_MAX: Duration = Duration::from_millis(500);

/// Wakes all waiting clients at once. With a timer each, they would be most of what an idle
/// deterministic run costs.
#[derive(Default)]
pub(super) struct Polls(Notify);

impl Polls {
    /// Never returns.
    pub(crate) async fn run<T>(&self, all: &Clients<'_>) -> T {
        let pause = Pace::of(all.plan).stretch(Duration::from_millis(POLL_MS));
        loop {
            let factor = if all.are_rationed() { IDLE_FACTOR } else { 1 };
            let _ = timeout(pause * factor, all.rations.changed.notified()).await;
            self.0.notify_waiters();
        }
    }

    /// Lets a client idle until it should look at the run again.
    pub(crate) async fn next(&self, client: &mut dyn Client) {
        let woken = self.0.notified();
        client.idle().await;
        woken.await;
    }
}

/// One client's open-loop arrival times, an independent Poisson process.
pub(super) struct Arrivals {
    stream: Stream,
    next: Instant,
    mean_ns: u64,
}

impl Arrivals {
    /// Returns `None` if the rate is unlimited.
    pub(crate) fn new(plan: &Plan, clients: u32, number: u32) -> Option<Self> {
        let rate_per_1000_s = plan.workload.rate_per_s * 1_000 + plan.workload.rate_thousandths;
        (rate_per_1000_s > 0).then(|| {
            let mean_ns = 1_000_000_000_000 * u64::from(clients) / rate_per_1000_s;
            let mut stream = Stream::new(plan.seed, Purpose::Arrivals, number);
            let first = Duration::from_nanos(stream.exponential(mean_ns));
            Arrivals {
                stream,
                next: Instant::now() + first,
                mean_ns,
            }
        })
    }

    /// Drops the arrivals that have passed. They would otherwise come all at once.
    pub(crate) fn skip_overdue(&mut self) {
        let now = Instant::now();
        if self.next < now {
            self.next = now + Duration::from_nanos(self.stream.exponential(self.mean_ns));
        }
    }

    /// Waits for the next arrival, unless it is overdue. Returns `false` if the run reaches a phase
    /// without generated operations first, or a fault rations them.
    pub(crate) async fn wait(&mut self, all: &Clients<'_>, client: &mut dyn Client) -> bool {
        while Instant::now() < self.next {
            match all.signal.phase() {
                _ if all.are_rationed() => return false,
                Phase::Main | Phase::Heal => {}
                Phase::Recover => self.next = self.next.min(Instant::now() + RECOVERY_GAP_MAX),
                _ => return false,
            }
            client.idle().await;
            let _ = timeout_at(self.next, all.polls.0.notified()).await;
        }
        self.next += Duration::from_nanos(self.stream.exponential(self.mean_ns));
        true
    }
}
