//! Leader leases (dissertation, section 6.4.1). After a majority has heard from the leader, no
//! other leader can be elected for a while. During that time the leader may serve reads locally.
//!
//! This relies on two assumptions. The nodes' monotonic clocks run at the same rate, to within
//! [`MARGIN_PERMILLE`]. A node does not vote within the minimum election timeout after it starts or
//! hears from a leader.

use super::{Raft, Role};
use crate::bugs::Bug;

/// The tolerated difference in clock rates.
const MARGIN_PERMILLE: u64 = 100;
/// The maximum number of unconfirmed rounds. Beyond it, the oldest is dropped.
const ROUNDS_MAX: usize = 64;

/// The lease of a leader.
#[derive(Debug, Default)]
pub(super) struct Lease {
    /// Unconfirmed rounds with their start times on the monotonic and wall clocks.
    rounds: std::collections::VecDeque<(u64, Moment)>,
    /// When the latest confirmed round began.
    from: Option<Moment>,
}

#[derive(Debug, Clone, Copy)]
struct Moment {
    ms: u64,
    wall_ms: u64,
}

impl Lease {
    pub(super) fn confirmed(&mut self, round: u64) {
        while let Some(&(number, began)) = self.rounds.front()
            && number <= round
        {
            self.rounds.pop_front();
            self.from = Some(began);
        }
    }
}

impl Raft {
    /// Records the start time of a round that is about to be sent.
    pub(super) fn note_round(&mut self) {
        let moment = self.moment();
        let rounds = &mut self.lease.rounds;
        rounds.push_back((self.round, moment));
        if rounds.len() > ROUNDS_MAX {
            rounds.pop_front();
        }
    }

    pub(super) fn has_lease(&self) -> bool {
        let Some(from) = self.lease.from.filter(|_| self.role == Role::Leader) else {
            return false;
        };
        let now = self.moment();
        // Bug: stopping the wall clock or setting it back extends the lease.
        let passed_ms = match self.config.bugs.has(Bug::LeaseByWallClock) {
            true => now.wall_ms.saturating_sub(from.wall_ms),
            false => now.ms.saturating_sub(from.ms),
        };
        // Bug: others may be elected before this leader stops answering.
        let lease_ms = match self.config.bugs.has(Bug::LeaseTooLong) {
            true => 8 * self.config.election_ms,
            false => self.config.election_ms * (1000 - MARGIN_PERMILLE) / 1000,
        };
        passed_ms < lease_ms
    }

    fn moment(&self) -> Moment {
        Moment {
            ms: self.now_ms,
            wall_ms: self.time.wall_ms,
        }
    }
}
