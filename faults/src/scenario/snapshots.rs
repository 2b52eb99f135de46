//! Scenarios and moves in which a follower needs a snapshot.

use std::slice;

use super::script::{Begun, Script};
use crate::aim::{Direction, Role};
use crate::kinds::Kind;
use crate::schedule::Event;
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

/// A new leader would repair a sender that is stuck, so nothing follows. A short partition only holds
/// up a transfer, so it is the rarest fault.
pub(super) fn cut_snapshot(script: &mut Script<'_>, by: Kind) {
    let (nodes, outage) = (script.aliases(), script.outage());
    let slow = return_for_snapshot(script, outage, &nodes[1]);
    let is_seen = script.logs(Event::SnapshotBegun, None);
    let latest = script.pick([0.05, 0.05, 0.4]);
    script.sleep(if is_seen { 0.0..=latest } else { 0.2..=1.5 });
    let victim = &nodes[script.pick([1, 1, 1, 0])];
    match script.pick([
        Kind::ResetConnections,
        Kind::ResetConnections,
        Kind::Kill,
        Kind::Kill,
        by,
    ]) {
        Kind::ResetConnections if script.has(Kind::ResetConnections) => {
            script.reset(Role::One, slice::from_ref(victim))
        }
        kind => {
            let out = script.take_out(if script.has(kind) { kind } else { by }, victim);
            let longest = script.pick([0.5, 2.5]);
            script.sleep(0.05..=longest);
            script.end(out);
        }
    }
    script.end_each(slow);
}

pub(super) fn crash_after_snapshot(script: &mut Script<'_>, by: Kind) {
    let nodes = script.aliases();
    // An old leader has entries that must be replaced.
    let victim = &nodes[script.pick([0, 1, 1])];
    let away = match script.has(Kind::Partition) && (*victim == nodes[0] || script.one_in(2)) {
        true => script.isolate(victim),
        false => script.take_out(by, victim),
    };
    script.leave_behind(slice::from_ref(victim));
    script.end(away);
    if !script.logs(Event::SnapshotInstalled, None) {
        script.sleep(0.5..=2.5);
    }
    let target = script.pick([Role::One, Role::One, Role::All]);
    script.bounce(by, target, slice::from_ref(victim));
    script.test_recovery(victim, &nodes);
}
