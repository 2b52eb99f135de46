//! Scenarios about logs that differ: uncommitted tails, lagging followers, snapshots.

use std::slice;

use super::script::Script;
use crate::aim::{Direction, Peers, Role, Shape};
use crate::kinds::{Action, Kind, RateLimit};
use crate::schedule::Operations;

pub(super) fn deposed_leader(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let shape = script.leaders_side();
    let direction = script.pick([Direction::Both, Direction::Both, Direction::Out]);
    let isolation = script.cut_only(shape, direction, Peers::Nodes, &nodes[..1]);
    // No read keeps a client waiting there, so more entries are stranded.
    let only = script.one_in(4).then_some(Operations::Updates);
    script.ask_only(isolation, only);
    script.elected();
    script.serve();
    if shape == Shape::One && script.has(Kind::Kill) && script.one_in(2) {
        // The next leader does not know where the old one's log parts from its own.
        script.bounce(Kind::Kill, Role::Leader, &[]);
        script.elected();
    }
    script.end(isolation);
    if script.one_in(2) {
        script.settle();
        script.make_leader(&nodes[0]);
    }
}

pub(super) fn longer_log(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let old = &nodes[0];
    let isolation = script.isolate(old);
    // No other node leads yet, so all writes go to the old leader.
    let no_election = script.favour(old);
    script.sleep(0.5..=2.0);
    // Busy clients would soon make the new leader's log the longer one.
    let quiet = script.one_in(2).then(|| script.hush(&nodes[1..]));
    script.end(no_election);
    script.elected();
    match quiet {
        Some(_) => script.sleep(0.2..=0.4),
        None => script.writes(1..=1),
    }
    let by = script.kill_or_cut();
    script.depose(by);
    script.favour(old);
    script.end(isolation);
    script.end_each(quiet.into_iter().flatten());
    script.elected();
}

pub(super) fn late_messages(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let old = &nodes[..1];
    // Its entries, and perhaps a snapshot, arrive in a later term.
    let away = script.one_in(3).then(|| script.isolate(&nodes[1]));
    if away.is_some() {
        script.compaction();
    }
    let late_ms = script.time_ms(3.0..=5.0);
    script.delay(Role::One, Direction::Out, late_ms, old);
    script.end_each(away);
    // It goes on as the leader for as long as it hears of no other.
    if script.one_in(2) {
        script.sleep(0.5..=1.0);
        script.cut_only(Shape::One, Direction::In, Peers::Nodes, old);
    }
    script.sleep_ms(late_ms);
    script.serve();
}

pub(super) fn lagging_follower(script: &mut Script<'_>, by: Kind) {
    let nodes = script.aliases();
    let lagging = &nodes[1];
    let away = script.take_out(by, lagging);
    match script.one_in(3) {
        true => script.snapshot(),
        false => script.serve(),
    }
    if script.has(Kind::Kill) && script.one_in(2) {
        script.pass_terms();
    }
    if script.one_in(4) {
        // It may have caught up only partly when its leader fails.
        script.end(away);
        script.sleep(0.05..=1.0);
    }
    script.depose(by);
    if script.has(Kind::Partition) {
        script.favour(lagging);
    }
    script.end(away);
    script.leads(lagging);
}

pub(super) fn figure_8(script: &mut Script<'_>, _: Kind) {
    // The first leader has entries that no other node has.
    let first = &script.aliases()[0];
    let first_isolation = script.isolate(first);
    // So has its rival, of a later term. Slow packets leave time to cut it off before they arrive.
    let slow = script.slow_links(0.2..=0.3);
    script.elected();
    let rival = &script.aliases()[0];
    let rival_isolation = script.isolate(rival);
    script.end_each(slow);
    // The first leads again. Its slow packets leave time to narrow its links before it replicates.
    let star = script.favour(first);
    let late_ms = script.time_ms(0.15..=0.25);
    script.delay(Role::One, Direction::Out, late_ms, slice::from_ref(first));
    script.end(first_isolation);
    script.elected();
    // Without pre-votes, the others spoil several of its elections.
    script.leads(first);
    // Its old entries trickle out, some ten small messages in an election timeout, and its new one comes last.
    let trickle = RateLimit {
        direction: Direction::Out,
        kbit_per_s: (12_000 / script.time_ms(0.6..=1.4)).max(1),
        ..RateLimit::default()
    };
    script.begin(Action::RateLimit(trickle), slice::from_ref(first));
    // One round trip finds where the logs part, and the next brings the first entries.
    script.sleep_ms(2 * late_ms);
    script.sleep(0.3..=1.2);
    script.isolate(first);
    script.end(star);
    // The rival replaces them.
    script.favour(rival);
    script.end(rival_isolation);
    script.leads(rival);
    script.writes(1..=3);
}
