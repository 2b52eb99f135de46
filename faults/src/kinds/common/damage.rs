//! Shared code for faults that damage files for good.

use histories::Value;
use seeds::{Purpose, Stream};

use super::{Draws, Effect, Site};
use crate::aim::Role;
use crate::target::Harm;

/// Plan integers are signed, and other programs may read them as floats.
pub(crate) const POSITIONS_MAX: u64 = 1 << 52;
pub(crate) const MILLION: u64 = 1_000_000;

/// Returns the stream that chooses files and offsets.
pub(crate) fn places(positions: u64) -> Stream {
    Stream::new(positions, Purpose::Schedule, 0)
}

/// Deals a target from the named deck. It is never a majority.
pub(crate) fn victims(draws: &mut Draws<'_>, deck: &'static str) -> Option<Role> {
    let roles = [Role::Leader, Role::Follower, Role::One, Role::Minority];
    draws.target_among(deck, &roles)
}

impl Effect {
    /// Marks the fault as effective if the evidence of any node lists damage.
    pub(crate) fn by_damage(mut self) -> Self {
        let is_done = |done: &Value| done.as_list().is_some_and(|done| !done.is_empty());
        self.effective = Some(self.any(is_done));
        self
    }
}

impl Site<'_> {
    /// Kills the nodes, holds them down for this fault, and harms their files.
    pub(crate) fn kill_and_harm(&mut self, harm: &Harm) -> Effect {
        let killed = self.kill();
        if !killed.errors.is_empty() {
            let effective = Some(false);
            return Effect {
                effective,
                ..killed
            };
        }
        Effect::on_each(self.nodes(), |node| self.target.disks()?.harm(node, harm)).by_damage()
    }
}
