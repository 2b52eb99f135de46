//! Follows the nodes that come back after a fault, until they have what they missed.

use std::time::{Duration, Instant};

use basics::{Error, Result};
use faults::Name;
use futures_util::future::join_all;

use super::Probes;
use crate::notes::timings::CatchUp;
use crate::run::pace::backed_off;
use crate::run::system::probe::runtime;
use crate::units::ms;

const PAUSE: Duration = Duration::from_millis(20);
/// A node that starts may take a connection long before it answers, and the run's end waits for the probe.
const ANSWER_LIMIT_MS: u64 = 1_000;

/// The end of a fault that has kept nodes away, while no other is in force.
pub(crate) struct Return {
    pub fault: u64,
    pub nodes: Vec<Name>,
    pub at: Instant,
}

impl Probes<'_> {
    pub(crate) fn has_positions(&self) -> bool {
        self.can_sample() || self.has_commit_index()
    }

    fn has_commit_index(&self) -> bool {
        let mut roles = self.leaders.iter().flat_map(|leaders| &leaders.probes);
        roles.any(|probe| probe.roles.commit.is_some())
    }

    /// Prefers the commit index, since a digest may be costly.
    async fn position(&self, at: usize) -> Option<u64> {
        if self.has_commit_index() {
            return self.leaders?.probes.get(at)?.ask().await.ok()?.commit;
        }
        let probe = self.digests.get(at)?.clone().within(ANSWER_LIMIT_MS);
        self.replicas
            .as_ref()?
            .position_in(&probe.ask().await.ok()?)
    }

    /// Waits until the nodes have reached the position that the others have now, or `is_over`.
    /// Returns `None` if none of the others tells one.
    pub(crate) fn catch_up(
        &self,
        back: &Return,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Option<CatchUp>> {
        self.entrance.enter().map_err(Error::failed)?;
        let runtime = runtime()?;
        let ask = |places: &[usize]| {
            runtime.block_on(join_all(places.iter().map(|at| self.position(*at))))
        };
        let is_back = |at: &usize| back.nodes.iter().any(|it| **it == *self.names[*at]);
        let (returned, others): (Vec<_>, Vec<_>) = (0..self.names.len()).partition(is_back);
        let goal = ask(&others).into_iter().flatten().max();
        if goal.is_none() || returned.is_empty() {
            return Ok(None);
        }
        let mut behind_ms = 0;
        let is_unfinished = loop {
            let asked = back.at.elapsed();
            if ask(&returned).iter().all(|position| *position >= goal) {
                break false;
            }
            behind_ms = ms(asked);
            std::thread::sleep(backed_off(PAUSE, asked));
            if is_over() {
                break true;
            }
        };
        Ok(Some(CatchUp {
            fault: back.fault,
            behind_ms,
            is_unfinished,
        }))
    }
}
