//! Follows the nodes that faults have restarted until they are ready, to pace a drawn schedule.

use std::time::{Duration, Instant};

use faults::Name;
use parking_lot::Mutex;

use super::Run;
use crate::plan::elections::USUAL_MS;
use crate::run::monitors::boots::{Boots, Seen};
use crate::run::monitors::readiness;
use crate::run::phase::Phase;
use crate::run::system::System;

const POLL: Duration = Duration::from_millis(100);

impl Run<'_> {
    /// Returns `None` if the faults are not paced. The times of a written schedule are its author's.
    pub(super) fn boots(&self) -> Option<Mutex<Boots>> {
        let faults = &self.plan.faults;
        let is_drawn = !faults.explicit || faults.scenarios.is_some();
        (is_drawn && !self.plan.schedule.faults.is_empty() && !self.groups.is_empty()).then(|| {
            let election_ms = self.plan.election_ms().unwrap_or(USUAL_MS);
            let [expected, election, limit] =
                [self.start_took_ms, election_ms, self.recovery_limit().ms]
                    .map(Duration::from_millis);
            // A scenario says itself when the cluster must serve.
            let rest = faults.scenarios.is_none().then_some(election);
            Mutex::new(Boots::new(expected, rest, limit))
        })
    }

    /// Keeps `boots` up to date on the calling thread, for as long as faults can begin.
    pub(super) fn watch_boots(&self, boots: &Mutex<Boots>) {
        if let Err(error) = self.backend.control_entrance().enter() {
            tracing::warn!(%error, "cannot see whether restarted nodes are ready");
        }
        let pause = self.pace.stretch(POLL);
        while self.signal.wait_until(Instant::now() + pause, Phase::Main) {
            for (node, started) in self.starts.running() {
                let mut places = self.places();
                let Some((system, at)) =
                    places.find(|(system, at)| *system.place(*at).name == *node)
                else {
                    continue;
                };
                let is_to_ask = boots.lock().is_to_ask(&node, started, Instant::now());
                let seen = self.look_at(&node, is_to_ask.then_some((system, at)));
                boots.lock().note(&node, started, seen, Instant::now());
            }
        }
    }

    fn look_at(&self, node: &Name, asked: Option<(&System, usize)>) -> Seen {
        let is_hit = (self.active.lock().iter()).any(|fault| fault.targets.contains(node));
        if let Some((system, at)) = asked {
            if self.backend.stays_down(node) {
                return Seen::Exited;
            }
            if readiness::listens(system, at, 0).is_ok() {
                if system.check_ready(at, 0).is_ok() {
                    return Seen::Ready;
                }
                if !self.active.lock().is_empty() {
                    return Seen::Hindered;
                }
            }
        }
        match is_hit {
            true => Seen::Slowed,
            false => Seen::Starting,
        }
    }
}
