//! Scenarios about snapshots that are sent to a follower.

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

pub(super) fn cut_snapshot(script: &mut Script<'_>, by: Kind) {
    let nodes = script.aliases();
    let receiver = &nodes[1..2];
    return_for_snapshot(script, by, &receiver[0]);
    // A new leader would repair a sender that is stuck, so a scene keeps to one kind of blow.
    // A short partition only holds up a transfer, so it is the rarest.
    let blow = match script.number(0..=4) {
        0 | 1 if script.has(Kind::ResetConnections) => Kind::ResetConnections,
        0..=3 if script.has(Kind::Kill) => Kind::Kill,
        _ => by,
    };
    let hits_sender = blow != Kind::ResetConnections && script.one_in(4);
    // Without the event, only many blows are likely to hit a transfer.
    let blows = match script.shows(Event::SnapshotBegun) || hits_sender {
        true => 1..=2,
        false => 4..=8,
    };
    for _ in 0..script.number(blows) {
        match script.logs(Event::SnapshotBegun, None) {
            true => script.sleep(0.0..=0.05),
            false => script.sleep(0.1..=0.9),
        }
        if hits_sender {
            script.change_leader(blow);
        } else if blow == Kind::ResetConnections {
            script.reset(Role::One, receiver);
        } else {
            let out = script.take_out(blow, &receiver[0]);
            script.sleep(0.1..=0.6);
            script.end(out);
        }
    }
}

pub(super) fn crash_after_snapshot(script: &mut Script<'_>, by: Kind) {
    let nodes = script.aliases();
    // An old leader has entries that the snapshot must replace.
    let (receiver, away_by) = match script.has(Kind::Partition) && script.one_in(3) {
        true => (&nodes[0], Kind::Partition),
        false => (&nodes[1], by),
    };
    let slow = return_for_snapshot(script, away_by, receiver);
    if !script.logs(Event::SnapshotInstalled, Some(receiver)) {
        script.sleep(0.5..=2.5);
    }
    if script.has(Kind::Partition) && away_by == by && script.one_in(2) {
        script.end_each(slow);
        return script.restart_as_sole_holder(by, receiver, &nodes);
    }
    // A restart repairs what is wrong only in memory, so some scenes have none.
    match script.number(0..=4) {
        0 => {}
        1 => script.bounce(by, Role::All, &[]),
        late => {
            if late == 2 {
                script.writes(1..=5);
            }
            script.bounce(by, Role::One, slice::from_ref(receiver));
        }
    }
    if script.has(Kind::Partition) {
        script.end_all();
        script.settle();
        script.make_leader(receiver);
    }
}
