//! Measuring the election timeout of a system whose definition does not give it.

use std::collections::{BTreeMap, BTreeSet};

use faults::Timing;
use faults::aim::{Role, Shape};
use faults::kinds::{Action, Kill, Partition, Pause};
use faults::scenario::Scenario;
use faults::schedule::{Condition, Planned, Schedule};
use histories::{FaultSpan, History};

use crate::notes::roles::{self, Roles};
use crate::plan::format::Plan;
use crate::plan::scenarios::{MEASURING_ELECTION_MS, ScenarioPlan};
use crate::plan::{self, PlanError};

/// A measuring run waits this long for an election.
const WAIT_MS: u64 = 20_000;
/// The timeout is short so that roles are polled often. The start-up time stands for the real one.
const MEASURING_TIMING: Timing = Timing {
    election_ms: MEASURING_ELECTION_MS,
    start_ms: WAIT_MS,
    snapshot_writes: None,
};
/// Enough to keep a cluster busy. Under a heavy load, nodes and polls are late.
const RATE_PER_S: u64 = 100;
const FAILOVERS_PER_RUN: u64 = 4;
/// The wait if the system may have no leader at all. Its runs also have only two failovers.
const INFERRING_WAIT_MS: u64 = 15_000;
/// With this many failovers, the measuring runs still under way are not awaited.
const FAILOVERS_ENOUGH: usize = 12;
/// Measuring fails once this many runs have shown no failover.
const ATTEMPTS: u64 = 2;
/// A measurement is rounded to one of these, so that each campaign finds the same.
const ROUND_MS: [u64; 9] = [50, 100, 150, 300, 500, 1_000, 2_000, 5_000, 10_000];
/// The fault ends as soon as the new leader is seen, which may be recorded a little later.
const RECORDING_LAG_NS: u64 = 50_000_000;

/// Returns the faults of a plan that can force a failover, the best first.
pub(super) fn ways(plan: &Plan) -> Vec<Action> {
    let mut ways = vec![
        Action::Partition(Partition {
            shape: Shape::LeaderAlone,
            ..Partition::default()
        }),
        Action::Pause(Pause {
            target: Role::Leader,
        }),
        // Closed connections may start an election before any timeout.
        Action::Kill(Kill {
            target: Role::Leader,
        }),
    ];
    ways.retain(|way| plan.faults.kinds.contains_key(&way.kind()));
    ways
}

/// Turns a plan that has such ways into a few failovers.
pub(super) fn plan(mut plan: Plan, keeps_rate: bool) -> Result<Plan, PlanError> {
    let ways = ways(&plan);
    let (best, surest) = (&ways[0], &ways[ways.len() - 1]);
    let (actions, wait_ms) = match plan.system.definition()?.infers_leader() {
        // Simple servers block on a peer that is silent, and elect only if it refuses connections.
        true => (vec![surest, best], INFERRING_WAIT_MS),
        false => (vec![best; FAILOVERS_PER_RUN as usize], WAIT_MS),
    };
    plan.faults.kinds = actions.iter().map(|action| (action.kind(), 1)).collect();
    let among = BTreeSet::from([Scenario::Failover]);
    plan.faults.scenarios = Some(ScenarioPlan::new(among, MEASURING_TIMING));
    (plan.duration_ms, plan.check.keep_going) = (MEASURING_TIMING.election_ms, true);
    // Without the election timeout, no time without a leader is too long.
    plan.faults.liveness_limit_ms.get_or_insert(0);
    if !keeps_rate {
        plan.workload.rate_per_s = RATE_PER_S;
    }
    // This makes one scene. The scenario's own faults follow each other too closely to be timed.
    plan::draw(&mut plan)?;
    let failovers = (1..)
        .zip(actions)
        .map(|(id, action)| failover(id, action.clone(), wait_ms));
    plan.schedule = Schedule::new(failovers.collect());
    plan.schedule
        .complete(plan.seed, &plan.system.fault_groups());
    Ok(plan)
}

/// Takes the leader from a settled cluster, until there is another.
fn failover(id: u64, action: Action, wait_ms: u64) -> Planned {
    let within = |condition| Condition::Within(Box::new(condition), wait_ms / FAILOVERS_PER_RUN);
    let mut planned = Planned::new(id, 0, wait_ms, action, Vec::new());
    planned.until = vec![Condition::Leaders(1)];
    planned.after = Vec::from_iter((id > 1).then(|| Condition::Ended(id - 1)));
    planned.after.extend([
        within(Condition::AllFollow),
        within(Condition::Writes(1)),
        // The old leader may force another election as it returns.
        Condition::Time(MEASURING_TIMING.election_ms),
        within(Condition::AllFollow),
    ]);
    planned
}

/// What the measuring runs of a cell have shown.
#[derive(Debug, Default)]
pub(super) struct Measurement {
    pub under_way: u64,
    ended: u64,
    timeouts_ms: Vec<u64>,
    start_ms: Option<u64>,
}

impl Measurement {
    /// Returns whether the cell must wait for its measuring runs. `most` is how many may run at once.
    pub(crate) fn is_awaited(&self, most: u64) -> bool {
        self.under_way >= most || self.under_way > 0 && self.ended > 0
    }

    /// Adds a run that has ended. `start_ms` is its cluster's start-up time.
    pub(crate) fn add(&mut self, history: Option<&History>, start_ms: u64) {
        (self.under_way, self.ended) = (self.under_way - 1, self.ended + 1);
        if let Some(history) = history {
            let (roles, faults) = (
                Roles::aimed_at(&Vec::from_iter(history.events.nemesis())),
                history.faults(),
            );
            let timeouts = faults.iter().filter_map(|it| timeout_ms(&roles, it));
            self.timeouts_ms.extend(timeouts);
            self.start_ms = self.start_ms.into_iter().chain([start_ms]).min();
        }
    }

    /// Returns whether no further run is needed, or of use.
    pub(crate) fn is_over(&self) -> bool {
        self.timeouts_ms.len() >= FAILOVERS_ENOUGH
            || self.under_way == 0 && (self.ended >= ATTEMPTS || !self.timeouts_ms.is_empty())
    }

    /// Returns the election timeout and the start-up time, if a failover was seen.
    pub(crate) fn timing(&self) -> Option<(u64, u64)> {
        let election_ms = election_ms(self.timeouts_ms.clone())?;
        Some((election_ms, self.start_ms?.next_multiple_of(500)))
    }
}

/// Returns how long it took until the first follower gave up on a leader that this fault replaced.
fn timeout_ms(roles: &Roles, fault: &FaultSpan) -> Option<u64> {
    let during = fault.inject?.time_ns..fault.heal?.time_ns + RECORDING_LAG_NS;
    let elected_ns = (roles.changes_ns().into_iter()).find(|at_ns| during.contains(at_ns))?;
    let leader = roles.leader_at(during.start)?;
    // A node that only catches up with the leader's term, or finds the leader, has not given up.
    let gives_up = |last: &roles::Role, now: &roles::Role| {
        now.leads && !last.leads
            || now.term > last.term.max(leader.term)
            || last.follows.is_some() && now.follows != last.follows
    };
    let mut before: BTreeMap<&str, &roles::Role> = BTreeMap::new();
    let is_other = |it: &&roles::Role| it.answers && Some(&it.node) != leader.node.as_ref();
    let stirred = roles.said.iter().filter(is_other).find(|now| {
        let last = before.insert(&now.node, now);
        during.contains(&now.at_ns) && last.is_some_and(|last| gives_up(last, now))
    });
    let [stirred_ms, elected_ms] = [stirred.map_or(elected_ns, |it| it.at_ns), elected_ns]
        .map(|at_ns| (at_ns - during.start) / 1_000_000);
    // Some followers report the leader's loss long before they act on it.
    Some(stirred_ms.max(elected_ms / 3))
}

/// Estimates the shortest timeout. Nodes draw theirs from it up to a multiple, and count from the
/// last heartbeat, which came a little before the fault.
fn election_ms(mut timeouts_ms: Vec<u64>) -> Option<u64> {
    timeouts_ms.sort_unstable();
    // Among many, the shortest may be an election that had another cause.
    let low_ms = timeouts_ms.get(timeouts_ms.len() / 8)?;
    let round = ROUND_MS.iter().rfind(|it| 4 * *it <= 5 * low_ms);
    Some(*round.unwrap_or(&ROUND_MS[0]))
}

#[cfg(test)]
mod tests {
    use seeds::{Purpose, Stream};

    use super::*;
    use crate::judge::story::Story;

    /// A history in which n1 is cut off, and these steps follow until the fault is healed.
    fn failover_with(steps: &str) -> History {
        Story::foreign().tell(&format!(
            "leader {{:leader :n1 :term 1}}
role {{:node :n2 :term 1 :follows :n1}}
partition {{:id 1 :phase :inject :targets [:n1]}}
{steps}
partition {{:id 1 :phase :heal :targets [:n1]}}"
        ))
    }

    #[test]
    fn a_timeout_ends_when_the_first_follower_gives_up() {
        let elected = "leader {:leader :n2 :term 2}";
        for (steps, expected) in [
            (format!("wait 800\n{elected}"), vec![1_000]),
            (
                format!("wait 800\nrole {{:node :n2 :term 1}}\nwait 900\n{elected}"),
                vec![1_000],
            ),
            // Neither the old leader nor a commit index tells of a follower's timeout.
            (
                format!(
                    "role {{:node :n1 :leads true}}\nrole {{:node :n1}}
role {{:node :n2 :term 1 :follows :n1 :commit 9}}\nwait 500\n{elected}"
                ),
                vec![1_000],
            ),
            (
                format!("role {{:node :n2 :term 1}}\nwait 2700\n{elected}"),
                vec![1_000],
            ),
            (
                format!(
                    "role {{:node :n3 :term 0}}\nrole {{:node :n3 :term 1 :follows :n1}}\nwait 600\n{elected}"
                ),
                vec![1_000],
            ),
            ("wait 800\nrole {:node :n2 :term 2}".to_owned(), vec![]),
        ] {
            let mut measurement = Measurement {
                under_way: 1,
                ..Measurement::default()
            };
            measurement.add(Some(&failover_with(&steps)), 700);
            assert_eq!(measurement.timeouts_ms, expected, "{steps}");
            assert_eq!(measurement.is_over(), !expected.is_empty());
            assert_eq!(
                measurement.timing(),
                expected.first().map(|_| (1_000, 1_000))
            );
        }
    }

    #[test]
    fn nearly_every_campaign_finds_the_usual_timeouts() {
        let mut stream = Stream::new(1, Purpose::Campaign, 0);
        for timeout_ms in [150, 300, 500, 1_000, 2_000, 5_000] {
            // The first of two followers, less the age of a heartbeat, plus the wait for a poll.
            let mut failover = || {
                let first_ms = stream.below(timeout_ms).min(stream.below(timeout_ms));
                timeout_ms + first_ms - stream.below(timeout_ms / 10) + stream.below(25)
            };
            let mut campaign = || election_ms((0..FAILOVERS_ENOUGH).map(|_| failover()).collect());
            let right = (0..100).filter(|_| campaign() == Some(timeout_ms)).count();
            assert!(right >= 97, "{timeout_ms} ms: {right} of 100");
        }
    }
}
