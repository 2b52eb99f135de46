//! Records the times in which no update succeeds, or a Raft group has no leader, for the check of
//! liveness.
//!
//! The operations show them too, but not how stalled the machine was, and a long history is judged
//! in parts that each lack most operations.

use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use super::leader::LeaderMonitor;
use crate::notes::Ordered;
use crate::notes::stall::Stall;
use crate::notes::watch::Outage;
use crate::run::clients::Clients;
use crate::run::clock::Clock;
use crate::run::phase::{Phase, Signal};
use crate::units::ms;

const STEP: Duration = Duration::from_millis(500);
/// For one part in so many of the limit, only a late waking counts as a stall.
const UNMEASURED_PART: u64 = 4;

/// The cluster, or one Raft group, whose outage the updates of the others would hide.
struct Watched<'a> {
    raft_group: Option<&'a LeaderMonitor>,
    /// A count that grows while all is well.
    progress: u64,
    since_ms: u64,
    is_out: bool,
}

/// Watches the clients until the faults are over. The nodes' data is on the disk of `folder`, and an
/// outage may last for `limit_ms`.
pub(crate) fn watch(
    clients: &Clients<'_>,
    raft_groups: &[&LeaderMonitor],
    signal: &Signal,
    clock: &Clock,
    (folder, limit_ms): (&Path, u64),
    record: &dyn Fn(Outage),
) {
    let afresh = |raft_group| Watched {
        raft_group,
        progress: raft_group.map_or_else(
            || clients.tally.ok_writes.load(Ordering::Relaxed),
            LeaderMonitor::led_polls,
        ),
        since_ms: ms(clock.elapsed()),
        is_out: false,
    };
    let subjects = [None]
        .into_iter()
        .chain(raft_groups.iter().copied().map(Some));
    let mut all = Vec::from_iter(subjects.map(afresh));
    while signal.phase() == Phase::Main {
        let begun = Instant::now();
        let wait = || _ = signal.wait_until(begun + STEP, Phase::Main);
        // Measuring stalls takes processor time, so it begins only after an update has failed, and not in the many
        // outages that are far from the limit.
        let is_long = |watched: &Watched<'_>| {
            watched.is_out && ms(clock.elapsed()) - watched.since_ms >= limit_ms / UNMEASURED_PART
        };
        let stall = match all.iter().any(is_long) {
            true => Stall::watching(Some(folder), |_| wait()).1,
            false => {
                wait();
                Stall {
                    stalled_ms: ms(begun.elapsed().saturating_sub(STEP)),
                    waited_ms: ms(begun.elapsed()),
                }
            }
        };
        let failed = clients.tally.take_failed();
        for watched in &mut all {
            let now = afresh(watched.raft_group);
            let has_overslept = !watched.is_out && begun.elapsed() > STEP * 2;
            if now.progress != watched.progress
                || has_overslept
                || clients.is_held()
                || clients.are_rationed()
            {
                *watched = now;
                continue;
            }
            if watched.is_out {
                record(watched.step(&failed, stall));
            }
            watched.is_out |= failed.iter().next().is_some();
        }
    }
}

impl Watched<'_> {
    fn step(&self, all_failed: &Ordered<u64>, stall: Stall) -> Outage {
        let mut failed = Ordered::default();
        for (node, count) in all_failed.iter() {
            // A node that does not tell its role may be the leader.
            if self
                .raft_group
                .is_none_or(|group| group.denies_leading(node))
            {
                failed.push(node, *count);
            }
        }
        Outage {
            raft_group: self.raft_group.and_then(|group| group.raft_group.clone()),
            since_ms: self.since_ms,
            failed,
            lost_ms: stall.stalled_ms,
        }
    }
}
