//! Faults in the first start of the nodes, before they have formed a cluster.

use std::slice;

use crate::aim::Role;
use crate::kinds::{Action, Kind};
use crate::scenario::script::Script;

/// Hits some of the nodes at once, mostly all in the same way. A cluster survives what happens to only one.
pub(super) fn disturb(script: &mut Script<'_>) {
    let is_fair = |kind: Kind| kind.suits_first_start() && !kind.may_need_restart();
    let is_crash = |kind: Kind| {
        matches!(
            kind,
            Kind::CrashPoint | Kind::Kill | Kind::PowerLoss | Kind::Restart
        )
    };
    let crash = match script.has(Kind::CrashPoint) && !script.one_in(3) {
        true => Some(Kind::CrashPoint),
        false => script.kind(is_crash),
    };
    let (point, mut nodes) = (script.crash_in_start(), script.draws.nodes.to_vec());
    script.draws.stream.shuffle(&mut nodes);
    nodes.truncate(script.number(1..=nodes.len() as u64) as usize);
    let mut faults = Vec::from_iter(nodes.iter().filter_map(|node| Some((crash?, node))));
    faults.extend(
        script
            .kind(is_fair)
            .zip(nodes.last())
            .filter(|_| script.one_in(2)),
    );
    // The nodes are started as soon as a fault needs them to run.
    faults.sort_by_key(|(kind, _)| !kind.can_precede_start());
    if faults.is_empty() {
        return;
    }
    script.begin_first_start();
    script.at_once(script.next_id(), &faults, |script, (kind, node)| {
        if !kind.can_precede_start() {
            script.sleep_into_start();
        }
        let fault = match kind {
            Kind::CrashPoint => {
                Some(script.begin(Action::CrashPoint(point.clone()), slice::from_ref(node)))
            }
            _ => script.aimed(*kind, Role::One, slice::from_ref(node)),
        };
        if let Some(armed) = fault.filter(|_| kind.fires()) {
            script.fired(armed);
        }
        let time_ms = script.spread_ms(0.02..=2.0);
        script.sleep_ms(time_ms);
        script.end_each(fault);
    });
    script.end_first_start();
}
