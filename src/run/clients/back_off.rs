//! Lightens the load on a cluster in which everything times out.
//!
//! A server may queue requests whose clients have gone. If they come faster than it works, none is
//! ever answered in time again, and a correct system would seem not to serve.

use std::time::Duration;

use tokio::time::Instant;

/// So many clients never pause, so that a cluster that serves again is soon seen to.
const STEADY_CLIENTS: u32 = 4;
/// The others pause once no update has succeeded for this long.
const OUTAGE_MIN: Duration = Duration::from_secs(3);
/// A pause is this many times as long as the operation that timed out.
const PAUSE_PER_OPERATION: u32 = 4;
const PAUSE_MAX: Duration = Duration::from_secs(4);

/// What one client knows of the cluster's service.
pub(super) struct BackOff {
    client: u32,
    /// How many updates of all clients had succeeded, and when it first saw that count.
    served: (u64, Instant),
}

impl BackOff {
    pub(crate) fn new(client: u32) -> Self {
        let served = (0, Instant::now());
        BackOff { client, served }
    }

    /// Takes in the count of successful updates at the end of an operation. In an outage, returns
    /// until when to pause if its outcome is unknown.
    pub(crate) fn observe(&mut self, served: u64, begun: Instant, now: Instant) -> Option<Instant> {
        if served != self.served.0 {
            self.served = (served, now);
        }
        let pause = match self.client {
            ..STEADY_CLIENTS => Duration::ZERO,
            _ => PAUSE_MAX.min((now - begun) * PAUSE_PER_OPERATION),
        };
        (now - self.served.1 >= OUTAGE_MIN).then(|| now + pause)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_clients_pause_while_nothing_succeeds() {
        let zero = Instant::now();
        let pauses = |client| {
            let mut back_off = BackOff::new(client);
            let steps = [(7, 500), (7, 3_400), (7, 3_500), (8, 9_000)];
            steps.map(|(served, at_ms)| {
                let now = zero + Duration::from_millis(at_ms);
                let until = back_off.observe(served, now - Duration::from_millis(500), now);
                until.map_or(0, |it| (it - now).as_millis())
            })
        };
        assert_eq!(pauses(STEADY_CLIENTS), [0, 0, 2_000, 0]);
        assert_eq!(pauses(STEADY_CLIENTS - 1), [0; 4]);
    }
}
