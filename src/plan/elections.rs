//! Fits a plan to the system's election timeout. Faults that are shorter force no failover, and a
//! run without one says little about a system with a leader.

use faults::kinds::Kind;
use faults::scenario::Scenario;
use faults::schedule::{Condition, Planned};

use super::format::Plan;
use super::scenarios::{MEASURING_ELECTION_MS, NOMINAL_ELECTION_MS, TIME_MS_MAX};

/// The profiles' times and the polls' intervals suit election timeouts up to this one.
pub(crate) const USUAL_MS: u64 = 1_000;
/// Up to this election timeout, nearly every drawn fault outlasts a failover.
const QUICK_MS: u64 = 500;
/// A shorter run has no room for a fault that outlasts a usual failover, besides its other faults.
const ROOMY_MS: u64 = 10_000;
/// The default length of a run, in election timeouts.
const RUN_ELECTIONS: u64 = 15;
/// The time that a cluster gets to elect a leader, in election timeouts. Timeouts are drawn from up
/// to twice the shortest, and a vote can split.
const ELECTIONS: u64 = 5;

impl Plan {
    /// Returns the election timeout of the scenarios, or else the longer of the definition's and
    /// the one that the faults follow.
    pub(crate) fn election_ms(&self) -> Option<u64> {
        if let Some(scenarios) = &self.faults.scenarios {
            return Some(scenarios.timing.election_ms);
        }
        let election_ms = self.defined_election_ms().max(self.followed_ms())?;
        self.maelstrom
            .is_none()
            .then_some(election_ms.min(TIME_MS_MAX))
    }

    fn defined_election_ms(&self) -> Option<u64> {
        let definition = self.system.definition().ok()?;
        let timing = definition.timing_with(&self.system.options, None).ok()??;
        self.maelstrom.is_none().then_some(timing.election_ms)
    }

    /// Returns whether the election timeout was declared or measured, and is no stand-in.
    pub(super) fn knows_election_timeout(&self) -> bool {
        let is_real = |ms: &u64| ![NOMINAL_ELECTION_MS, MEASURING_ELECTION_MS].contains(ms);
        let stated = self.faults.election_ms.or(self.defined_election_ms());
        stated.or(self.election_ms().filter(is_real)).is_some()
    }

    /// Returns the timeout that `follow_election` was given. The two quiet times keep it.
    fn followed_ms(&self) -> Option<u64> {
        let (faults, usual) = (&self.faults, self.faults.profile.rhythm());
        let election_ms = faults.quiet_end_ms.saturating_mul(USUAL_MS) / usual.quiet_end_ms;
        let start_ms = usual.quiet_start_ms.saturating_mul(election_ms) / USUAL_MS;
        (election_ms > USUAL_MS && faults.quiet_start_ms == start_ms).then_some(election_ms)
    }

    /// Returns the time that a slow system needs to elect a leader, in its slowest group. It is 0
    /// where the usual limits suffice.
    pub(crate) fn elections_ms(&self) -> u64 {
        let main = self
            .system
            .definition()
            .ok()
            .and_then(|it| it.group.clone());
        let others = self
            .system
            .definitions()
            .into_iter()
            .filter(|it| it.group != main);
        let others = others.filter_map(|it| it.timing_with(&self.system.options, None).ok()?);
        let others = others.map(|it| it.election_ms.min(TIME_MS_MAX));
        let slow = others
            .chain(self.election_ms())
            .max()
            .filter(|it| *it > USUAL_MS);
        slow.map_or(0, |it| it.saturating_mul(ELECTIONS))
    }

    /// Stretches the profile's times and the run's length for a slow system.
    pub(crate) fn follow_election(&mut self, election_ms: u64) {
        if election_ms <= USUAL_MS {
            return;
        }
        let rhythm = self.faults.profile.rhythm();
        let stretched = |time_ms: u64| time_ms * election_ms / USUAL_MS;
        self.faults.interval_ms = stretched(rhythm.mean_interval_ms);
        self.faults.duration_ms = stretched(rhythm.mean_duration_ms);
        self.faults.quiet_start_ms = stretched(rhythm.quiet_start_ms);
        self.faults.quiet_end_ms = stretched(rhythm.quiet_end_ms);
        if !self.faults.kinds.is_empty() {
            self.duration_ms = self.duration_ms.max(election_ms * RUN_ELECTIONS);
        }
    }

    /// Returns whether the system has a leader that the other nodes could replace.
    fn can_fail_over(&self) -> bool {
        let elects = self.system.definition().is_ok_and(|it| it.has_elections());
        // Another group may break the tie between two.
        let has_voters = self.system.nodes.len() >= 3 && self.system.main_count() >= 2;
        elects && self.maelstrom.is_none() && has_voters
    }

    /// Returns the kinds of a first fault that outlasts a failover, the best first. Returns none if
    /// the schedule needs no such fault.
    pub(super) fn ways_to_fail_over(&self) -> &'static [Kind] {
        let is_quick = self.election_ms().is_some_and(|it| it <= QUICK_MS);
        if !self.can_fail_over() {
            &[]
        } else if self.elections_ms() > 0 {
            // A slow system has room for few failovers. A leader that is cut off shows the most,
            // since it goes on taking updates.
            &[Kind::Partition, Kind::Pause, Kind::Kill]
        } else if self.duration_ms >= ROOMY_MS && !is_quick {
            // Closed connections may start an election, however long the timeout is.
            &[Kind::Kill, Kind::Pause, Kind::Partition]
        } else {
            &[]
        }
    }

    /// Returns whether a fault on the leader is meant to force a failover: the schedule is drawn,
    /// or waits for an election.
    pub(crate) fn expects_failover(&self) -> bool {
        let faults = &self.schedule.faults;
        let mut awaited = faults.iter().flat_map(Planned::conditions);
        let is_drawn = !self.faults.explicit && !faults.is_empty();
        // A walk may happen to take the leader away only briefly.
        !self.has_scene(Scenario::Walk)
            && self.can_fail_over()
            && (is_drawn || awaited.any(|it| matches!(it, Condition::Leaders(_))))
    }
}

#[cfg(test)]
mod tests {
    use faults::Role;
    use faults::kinds::Action;

    use super::*;

    fn plan(options: &str, seed: u64) -> Plan {
        Plan::from_options(&Vec::from_iter(options.split_whitespace()), seed).unwrap()
    }

    #[test]
    fn drawn_faults_and_the_length_follow_the_election_timeout() {
        let slow = "--system-option election-ms=8000";
        for (options, length_ms, fault_ms, elections_ms) in [
            ("", 30_000, 1_800, 0),
            ("--system etcd", 30_000, 1_800, 0),
            (slow, 120_000, 14_400, 40_000),
            (
                "--system redis --election-timeout 8s",
                120_000,
                14_400,
                40_000,
            ),
            (
                &format!("{slow} --time 9s --fault-duration 2s"),
                9_000,
                2_000,
                40_000,
            ),
            (&format!("{slow} --faults none"), 30_000, 14_400, 40_000),
        ] {
            let plan = plan(options, 1);
            let found = (
                plan.duration_ms,
                plan.faults.duration_ms,
                plan.elections_ms(),
            );
            assert_eq!(found, (length_ms, fault_ms, elections_ms), "{options}");
        }
    }

    #[test]
    fn a_long_quiet_start_is_no_election_timeout() {
        let mut plan = plan("", 1);
        plan.faults.quiet_start_ms = 30_000;
        assert_eq!(plan.elections_ms(), 0);
    }

    #[test]
    fn a_slow_system_first_loses_its_leader_for_longer_than_an_election() {
        for seed in 0..50 {
            let plan = plan(
                "--nodes 3 --system-option election-ms=8000 --faults pause",
                seed,
            );
            let [first, rest @ ..] = &plan.schedule.faults[..] else {
                panic!("no faults");
            };
            assert!(matches!(first.action, Action::Pause(it) if it.target == Role::Leader));
            assert!(first.for_ms >= 4 * 8_000);
            assert!(rest.iter().all(|it| it.at_ms >= first.at_ms + first.for_ms));
            assert!(plan.expects_failover());
        }
        let fixed = "--system examples/python-kv/replicated.toml";
        assert!(!plan(fixed, 1).expects_failover());
        assert!(!plan("--nodes 2", 1).expects_failover());
        assert!(!plan("--system galera", 1).expects_failover());
    }
}
