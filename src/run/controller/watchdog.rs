//! Detects a sandboxed controller that hangs or never finishes.

use std::time::Duration;

use crate::plan::format::Plan;

/// The interval of the controller's heartbeats and the watchdog's checks.
pub(super) const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
const SILENCE_MAX: Duration = Duration::from_secs(20);
/// The real time that may pass between two heartbeats under virtual time.
const VIRTUAL_SILENCE_MAX: Duration = Duration::from_secs(600);
/// The allowance for steps with no limit in the plan: preparing nodes, healing and final reads.
const GRACE_MS: u64 = 300_000;
/// Multiplies the duration of scenarios, because on a dead cluster each of their waits times out.
const SCENARIO_STRETCH: u64 = 20;
/// How many of the user's tests may use up their limit, one after the other.
const TEST_LIMITS: u64 = 20;

#[derive(Debug)]
pub(super) struct Watchdog {
    limit: Duration,
    age: Duration,
    silence: Duration,
    silence_max: Duration,
}

impl Watchdog {
    /// Creates a watchdog that lets the run use up every limit in its plan.
    pub(crate) fn new(plan: &Plan) -> Self {
        let stretch = if plan.scenes().is_empty() {
            1
        } else {
            SCENARIO_STRETCH
        };
        let (load, faults) = (&plan.workload, &plan.faults);
        let mut limits_ms = vec![
            GRACE_MS,
            // The final reads may take twice as long as the run.
            3 * plan.duration_ms * stretch,
            load.settle_ms,
            (2 + load.preload_updates) * load.timeout_ms,
            // For an update, joins, probes, answers and reads.
            6 * plan.recovery_limit(0).wait_ms(),
            // Scenarios may wait that long in several outages.
            (faults.liveness_limit_ms.unwrap_or(0)).saturating_mul(stretch),
            // For the first leader, update and copy, then for recovery, the nodes and their digests.
            6 * plan.elections_ms(),
        ];
        let first_start = plan
            .schedule
            .faults
            .iter()
            .filter(|fault| fault.first_start);
        limits_ms.extend(first_start.flat_map(|fault| [fault.at_ms, fault.delay_ms, fault.for_ms]));
        limits_ms.extend(
            plan.tests
                .iter()
                .map(|it| it.limit_ms.saturating_mul(TEST_LIMITS)),
        );
        for definition in plan.system.definitions() {
            // Nodes may start one by one, and recovery may take a multiple of the start.
            limits_ms.push(
                definition
                    .ready
                    .limit_ms()
                    .saturating_mul(4 * plan.system.nodes.len() as u64),
            );
            let steps = definition.prepare.iter().chain(&definition.teardown);
            let nodes = plan.system.nodes.len() as u64;
            limits_ms.extend(steps.filter_map(|step| Some(step.limit_ms?.saturating_mul(nodes))));
            // Each Raft group settles in its turn, and then the whole nodes.
            let raft_groups = definition.raft_group_names(&plan.system.options);
            let turns = 1 + raft_groups.iter().flatten().count() as u64;
            limits_ms.push(turns * plan.settle_limit(&definition, 0).wait_ms());
            limits_ms.extend(definition.commands.values().map(|command| command.limit_ms));
        }
        let limit = Duration::from_millis(limits_ms.into_iter().fold(0, u64::saturating_add));
        Watchdog {
            limit,
            age: Duration::ZERO,
            silence: Duration::ZERO,
            silence_max: SILENCE_MAX,
        }
    }

    /// Leaves the limit of a deterministic run to its supervisor, and returns it.
    pub(crate) fn hand_over(&mut self) -> Duration {
        self.silence_max = VIRTUAL_SILENCE_MAX;
        std::mem::replace(&mut self.limit, Duration::MAX)
    }

    /// Accounts for one wait for the controller. Returns the reason if the run must be killed.
    pub(crate) fn waited(&mut self, time: Duration, has_heard: bool) -> Option<String> {
        // A longer wait means that this process was suspended too, as after Ctrl-Z.
        let time = time.min(HEARTBEAT_INTERVAL);
        self.age += time;
        self.silence = if has_heard {
            Duration::ZERO
        } else {
            self.silence + time
        };
        if self.silence >= self.silence_max {
            return Some(format!(
                "the controller gave no sign of life for {} s",
                self.silence_max.as_secs()
            ));
        }
        (self.age > self.limit)
            .then(|| format!("the run did not end within {} s", self.limit.as_secs()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn silence_and_overtime_end_a_run_and_a_suspended_machine_does_not() {
        let first = |time, has_heard| {
            let mut watchdog = Watchdog::new(&Plan::default());
            (1..1_000)
                .find_map(|waits| Some((waits, watchdog.waited(time, has_heard)?)))
                .expect("an end")
        };
        assert_eq!(
            first(HEARTBEAT_INTERVAL, false),
            (
                20,
                "the controller gave no sign of life for 20 s".to_owned()
            )
        );
        assert_eq!(first(HEARTBEAT_INTERVAL * 3_600, false).0, 20);
        assert_eq!(
            first(HEARTBEAT_INTERVAL, true),
            (758, "the run did not end within 757 s".to_owned())
        );
    }
}
