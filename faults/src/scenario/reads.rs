//! Scenarios about what clients are told: reads, leases and retries.

use std::slice;

use super::script::{CLIENTS_LIMIT_MS, Script};
use crate::aim::{Direction, Peers, Role, Shape};
use crate::kinds::{Action, ClockDrift, ClockFreeze, ClockJump, Kind};
use crate::schedule::Operations;
use crate::target::{Clock, Name};

const HOUR_MS: i64 = 3_600_000;

/// Cuts the leader off, and in half of the scenes asks it only to read.
fn cut_off(script: &mut Script<'_>, leader: &Name) {
    let side = script.leaders_side();
    let cut = script.cut(side, slice::from_ref(leader));
    let only = script.pick([None, Some(Operations::Reads)]);
    script.ask_only(cut, only);
}

/// A server may queue reads behind a write. One that cannot commit then hides all stale reads.
pub(super) fn read_only_leader(script: &mut Script<'_>, _: Kind) {
    let (side, nodes) = (script.leaders_side(), script.aliases());
    let cut = script.cut(side, &nodes[..1]);
    script.ask_only(cut, Some(Operations::Reads));
    script.elected();
    script.serve();
}

pub(super) fn paused_leader(script: &mut Script<'_>, _: Kind) {
    // It may notice at once that it is alone, so each try is a race. A write can hold up its reads.
    for only in [
        Some(Operations::Reads),
        script.pick([None, Some(Operations::Reads)]),
    ] {
        script.end_all();
        script.settle();
        let (side, old) = (script.leaders_side(), &script.aliases()[0]);
        // Before the pause, since a paused node is not known as the leader.
        let cut = script.cut(side, slice::from_ref(old));
        script.ask_only(cut, only);
        let paused = script.take_out(Kind::Pause, old);
        script.elected();
        // Only the reads of keys that have changed can be stale.
        script.writes(6..=12);
        script.serve();
        script.end(paused);
        script.sleep(1.0..=1.5);
    }
}

pub(super) fn unheard_leader(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let leader = &nodes[..1];
    // Without writes all logs stay equal, so any follower can win.
    let idle = script.cut_only(Shape::One, Direction::Both, Peers::Clients, leader);
    script.sleep(0.2..=0.4);
    let shape = script.pick([Shape::Bridge, Shape::MajoritiesRing]);
    script.cut(shape, leader);
    script.sleep(0.8..=1.1);
    script.isolate(&nodes[0]);
    script.end(idle);
    script.elected();
    script.serve();
}

pub(super) fn late_answers(script: &mut Script<'_>, _: Kind) {
    let leader = &script.aliases()[..1];
    // Delays add up. Each step is a silence too short for the leader to step down.
    let late_ms = script.time_ms(2.5..=3.5);
    let steps = script.pick([8, 16, 24]);
    let step_ms = (late_ms / steps).max(1);
    for _ in 0..steps {
        script.delay(Role::One, Direction::In, step_ms, leader);
        script.sleep_ms(step_ms + step_ms / 2);
    }
    script.cut_only(Shape::One, Direction::Out, Peers::Nodes, leader);
    script.sleep_ms(late_ms);
}

pub(super) fn slow_clock(script: &mut Script<'_>, how: Kind) {
    let nodes = script.aliases();
    // Leases may rightly trust the monotonic clock.
    let (target, clock) = (Role::One, Clock::Realtime);
    let offset_ms = script.pick([-60_000, -HOUR_MS]);
    let action = match how {
        Kind::ClockJump => Action::ClockJump(ClockJump {
            target,
            offset_ms,
            clock,
        }),
        Kind::ClockDrift => Action::ClockDrift(ClockDrift {
            target,
            rate_ppm: -900_000,
            clock,
        }),
        _ => Action::ClockFreeze(ClockFreeze { target, clock }),
    };
    if script.one_in(2) {
        script.begin(action, &nodes[..1]);
        script.serve();
        cut_off(script, &nodes[0]);
    } else {
        cut_off(script, &nodes[0]);
        script.begin(action, &nodes[..1]);
    }
    script.elected();
    script.serve();
}

pub(super) fn lost_replies(script: &mut Script<'_>, _: Kind) {
    for is_last in [false, true] {
        let lost = script.cut_only(Shape::LeaderAlone, Direction::Out, Peers::Clients, &[]);
        // Clients retry by their own timeouts, not by the cluster's.
        let quiet_ms = script.number(100..=250);
        script.sleep_ms(quiet_ms);
        let meanwhile = script.kind(|kind| matches!(kind, Kind::Kill | Kind::ClockJump));
        match meanwhile.filter(|_| !script.one_in(3)) {
            Some(Kind::Kill) => {
                let target = script.pick([Role::Leader, Role::All]);
                script.bounce(Kind::Kill, target, &[]);
            }
            Some(_) => {
                let jump = ClockJump {
                    target: Role::All,
                    offset_ms: script.pick([2, 48]) * HOUR_MS,
                    clock: Clock::Realtime,
                };
                script.begin(Action::ClockJump(jump), &[]);
            }
            None => {}
        }
        // After a short cut, TCP still delivers the replies.
        script.sleep_ms(quiet_ms + u64::from(is_last) * CLIENTS_LIMIT_MS);
        script.end(lost);
        script.serve();
    }
}

pub(super) fn slow_voter(script: &mut Script<'_>, _: Kind) {
    let by = script.kill_or_cut();
    let nodes = script.aliases();
    let (current, lagging) = nodes.split_at(nodes.len() - script.minority());
    let away: Vec<_> = lagging.iter().map(|it| script.take_out(by, it)).collect();
    script.writes(5..=30);
    // The followers learn late what is committed, and of the last commit never.
    let late_ms = script.time_ms(0.1..=0.2);
    script.delay(Role::One, Direction::Out, late_ms, current);
    script.sleep_ms(2 * late_ms);
    script.writes(1..=2);
    script.isolate(&current[0]);
    if script.has(Kind::Kill) && script.one_in(3) {
        // A restarted node may have forgotten even more of it.
        script.bounce(Kind::Kill, Role::One, &current[1..]);
    }
    script.end_each(away);
    // One round trip confirms the next leader, but its first commit takes several.
    for voter in lagging.chunks(1) {
        script.delay(Role::One, Direction::Both, late_ms, voter);
    }
    script.elected();
    script.serve();
}
