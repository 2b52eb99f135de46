//! Measuring the election timeout of a system whose definition does not give it.

use std::collections::{BTreeMap, BTreeSet};

use faults::Timing;
use faults::kinds::Kind;
use faults::scenario::Scenario;
use histories::History;

use crate::notes::roles::Roles;
use crate::plan::format::Plan;
use crate::plan::scenarios::ScenarioPlan;

/// Sets the limits of the measuring run, which waits up to 20 s for each election.
const MEASURING_TIMING: Timing = Timing {
    election_ms: 500,
    start_ms: 17_000,
    snapshot_writes: None,
};

/// Turns the plan into a few failovers. Returns `false` if none of its faults can force one.
pub(super) fn prepare(plan: &mut Plan) -> bool {
    // A kill comes last: closed connections may start an election before any timeout.
    let mut ways = [Kind::Partition, Kind::Pause, Kind::Kill].into_iter();
    let Some(kind) = ways.find(|kind| plan.faults.kinds.contains_key(kind)) else {
        return false;
    };
    plan.faults.kinds = BTreeMap::from([(kind, 1)]);
    plan.faults.scenarios = Some(ScenarioPlan::new(
        BTreeSet::from([Scenario::Failover]),
        MEASURING_TIMING,
    ));
    plan.duration_ms = 2 * MEASURING_TIMING.election_ms;
    plan.check.keep_going = true;
    true
}

/// Estimates the election timeout. Returns `None` if no leader was elected during a fault.
pub(super) fn election_ms(history: &History) -> Option<u64> {
    let changes_ns = Roles::of(history).changes_ns();
    let failovers = history.faults().into_iter().filter_map(|fault| {
        let during = fault.inject?.time_ns..fault.heal?.time_ns + RECORDING_LAG_NS;
        let elected_ns = changes_ns.iter().find(|at_ns| during.contains(at_ns))?;
        Some((elected_ns - during.start) / 1_000_000)
    });
    // A failover takes the minimum timeout, a random fraction of it, and the election itself.
    Some((failovers.min()? * 3 / 4).max(1).next_multiple_of(50))
}

/// The fault ends as soon as the new leader is seen, which may be recorded a little later.
const RECORDING_LAG_NS: u64 = 50_000_000;
