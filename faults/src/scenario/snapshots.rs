//! The moves that make a follower need a snapshot.

use std::slice;

use super::script::{Begun, Script};
use crate::aim::{Direction, Role};
use crate::kinds::Kind;
use crate::target::Name;

impl Script<'_> {
    /// Makes the other nodes drop the entries that these nodes, which are away, would need next.
    pub(super) fn leave_behind(&mut self, away: &[Name]) {
        self.compaction();
        if self.drops_trailing_writes() {
            let mut others = self.aliases_like(&away[0]);
            others.retain(|node| !away.contains(node));
            let down = Vec::from_iter(others.iter().map(|node| self.take_out(Kind::Kill, node)));
            self.end_each(down);
            self.must_serve();
        }
    }
}

/// Keeps a node away until only a snapshot can bring it up to date. Its link is slow afterwards.
pub(super) fn return_for_snapshot(script: &mut Script<'_>, by: Kind, node: &Name) -> Option<Begun> {
    let away = script.take_out(by, node);
    script.leave_behind(slice::from_ref(node));
    // A fault passes over a node that is down. One that is only cut off gets its snapshot at once.
    if by != Kind::Partition {
        script.end(away);
    }
    // The transfer then lasts long enough to be hit.
    let (late_ms, node) = (script.time_ms(0.15..=0.3), slice::from_ref(node));
    let slow =
        (script.has(Kind::Delay)).then(|| script.delay(Role::One, Direction::Both, late_ms, node));
    script.end(away);
    slow
}
