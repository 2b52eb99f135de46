//! A tour through the activities that write to disk. It harms nothing: its run is recorded, and the
//! crashes are derived from that.

use super::script::Script;
use crate::aim::Role;
use crate::kinds::{Action, Kind, Restart};
use crate::schedule::Event;

pub(super) fn tour(script: &mut Script<'_>, _: Kind) {
    script.snapshot();
    let nodes = script.aliases();
    if script.has(Kind::Command) {
        script.complete_all(&nodes[1..2]);
    }
    change_bare_majority(script);
    // A leader that is cut off goes on taking writes, and must truncate its log later.
    script.change_leader(match script.has(Kind::Partition) {
        true => Kind::Partition,
        false => Kind::Kill,
    });
    script.settle();
    if script.has(Kind::Restart) {
        let stopped = script.begin(Action::Restart(Restart::default()), &[]);
        script.writes(1..=1);
        script.end(stopped);
        script.settle();
    }
    if script.staging.traits.has_snapshots {
        let laggard = &script.aliases()[1..2];
        let away = script.stop(Kind::Kill, Role::One, laggard);
        script.leave_behind(laggard);
        script.end(away);
        script.logs(Event::SnapshotInstalled, None);
    }
}

/// A minority misses writes, and returns as another leaves. While it catches up, the writes are on a
/// bare majority, and each of their holders matters.
fn change_bare_majority(script: &mut Script<'_>) {
    let (nodes, minority) = (script.aliases(), script.minority());
    let [laggards, leavers] = [&nodes[1..=minority], &nodes[nodes.len() - minority..]];
    let lagging = script.stop(Kind::Kill, Role::Minority, laggards);
    script.writes(10..=30);
    let gone = script.stop(Kind::Kill, Role::Minority, leavers);
    script.end(lagging);
    script.must_serve();
    script.serve();
    script.end(gone);
    script.settle();
}
