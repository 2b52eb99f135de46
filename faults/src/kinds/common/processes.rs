//! Shared code for faults that end processes and start them again.

use histories::{Value, from_value};
use serde::Deserialize;

use super::{Draws, Effect, Site, leaf_values};
use crate::target::{Name, TargetError};

/// The evidence for a node that could not be started yet.
pub(crate) const KEPT_DOWN: &str = "kept down by another fault";

/// The grace period is limited because only the faults that aim at it can begin meanwhile.
const GRACE_MS_MAX: u64 = 60_000;

/// Rejects a grace period that is too long.
pub(crate) fn grace_problem(grace_ms: u64) -> Option<(&'static str, String)> {
    let too_long = grace_ms > GRACE_MS_MAX;
    too_long.then(|| ("grace_ms", format!("at most {GRACE_MS_MAX}")))
}

/// Returns a duration shorter than an election, with probability 1/3.
pub(crate) fn brief_length_ms(draws: &mut Draws<'_>) -> Option<u64> {
    (draws.stream.chance(1, 3)).then(|| draws.between(50, 299))
}

/// Returns whether one node's evidence lists a killed process.
pub(crate) fn lists_killed_process(evidence: &Value) -> bool {
    #[derive(Deserialize)]
    struct Killed {
        gone: Value,
    }
    let has_pid = |gone| leaf_values(&gone).iter().any(|it| it.as_int().is_some());
    from_value(evidence).is_some_and(|Killed { gone }| has_pid(gone))
}

impl Site<'_> {
    /// Kills the nodes, and holds them down for this fault.
    pub(crate) fn kill(&mut self) -> Effect {
        let mut effect = Effect::on_each(self.nodes(), |node| {
            // Held even if the call fails: some of its processes may be gone.
            self.holds.down.hold(node, self.id);
            self.end(node)
        });
        // A node that was down already has no pids to show.
        effect.effective = Some(effect.any(lists_killed_process));
        effect
    }

    /// Kills a node without holding it down.
    pub(crate) fn end(&mut self, node: &Name) -> Result<Value, TargetError> {
        let pids = self.target.kill(node)?;
        // The stopped processes are gone; those of a restart will run.
        self.holds.stopped.release_all(node);
        Ok(pids)
    }

    /// Shuts a node down gracefully. A paused node cannot handle SIGTERM, so it gets no time.
    pub(crate) fn terminate(&mut self, node: &Name, grace_ms: u64) -> Result<Value, TargetError> {
        let is_stopped = self.holds.stopped.is_held(node);
        let grace_ms = if is_stopped { 0 } else { grace_ms };
        let ended = self.wait(|target| target.terminate(node, grace_ms))?;
        self.holds.stopped.release_all(node);
        Ok(ended)
    }

    /// Releases this fault's hold on the nodes, and starts those that no other fault holds down.
    pub(crate) fn start(&mut self) -> Effect {
        Effect::on_each(self.nodes(), |node| {
            if self.holds.down.release(node, self.id) {
                self.target.start(node)
            } else {
                Ok(KEPT_DOWN.into())
            }
        })
    }

    /// Restarts nodes that exited because of the fault just healed. Skips nodes that are running or
    /// that another fault holds down.
    pub(crate) fn start_ended(&self) -> Vec<TargetError> {
        let nodes = self.nodes().iter();
        let to_run = nodes.filter(|node| !self.holds.down.is_held(node));
        to_run
            .filter_map(|node| self.target.start(node).err())
            .collect()
    }
}
