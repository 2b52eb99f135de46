//! Quiet rounds of reconnections, elections and snapshots, in which a leak adds up. No node restarts,
//! since that would free what it has leaked. Each activity has a time of its own, so that growth can be put down to it.

use super::script::Script;
use crate::aim::Role;
use crate::kinds::{Action, Kind, ResetConnections};
use crate::schedule::Condition;

/// A longer run has longer rounds, since its samples lie further apart.
const ROUNDS: u64 = 12;
const RESETS_PER_ROUND: u64 = 8;
const ELECTIONS_PER_ROUND: u64 = 2;
/// The length of the shortest round, in election timeouts and in milliseconds.
const ROUND_TIMEOUTS: f64 = 13.0;
const ROUND_MS_MIN: u64 = 3_500;

pub(super) fn growth(script: &mut Script<'_>, by: Kind) {
    // A pause leaves the connections alone.
    let by = match script.has(Kind::Pause) {
        true => Kind::Pause,
        false => by,
    };
    let shortest_ms = script.ms(ROUND_TIMEOUTS).max(ROUND_MS_MIN);
    let scale = (script.left_ms() / ROUNDS / shortest_ms).max(1);
    for round in 0.. {
        if script.has(Kind::ResetConnections) {
            (0..scale * RESETS_PER_ROUND).for_each(|_| reconnect(script));
        }
        for _ in 0..scale * ELECTIONS_PER_ROUND {
            script.change_leader(by);
            script.settle();
        }
        let rest_ms = scale * shortest_ms / 3;
        rest(script, rest_ms, round % 2 == 0);
        if script.left_ms() == 0 {
            return;
        }
    }
}

/// Aborts every connection, and lets nodes and clients open new ones.
fn reconnect(script: &mut Script<'_>) {
    let reset = ResetConnections {
        target: Role::All,
        ..ResetConnections::default()
    };
    let reset = script.begin(Action::ResetConnections(reset), &[]);
    script.end(reset);
    script.sleep_ms(script.ms(0.4).max(150));
    script.wait_for_service(Condition::Writes(1), 0);
}

/// Lets the clients work, and the nodes compact. A follower may miss that, and need a snapshot.
fn rest(script: &mut Script<'_>, time_ms: u64, has_laggard: bool) {
    let can_lag = script.has(Kind::Partition) && script.staging.traits.has_snapshots;
    let follower = script.aliases().swap_remove(1);
    let away = (has_laggard && can_lag).then(|| script.isolate(&follower));
    script.sleep_ms(time_ms);
    script.end_each(away);
    script.settle();
    script.snapshot_now();
}
