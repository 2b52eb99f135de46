//! How long the nodes get for each thing that a run waits for, and what that time rests on.

use serde::{Deserialize, Serialize};
use systems::definition::{Definition, Replicas};

use super::format::Plan;

/// The least recovery limit, unless a lower one is declared.
pub(crate) const RECOVERY_MIN_MS: u64 = 10_000;
/// The recovery limit, as a multiple of the cluster's start-up time.
const RECOVERY_PER_START: u64 = 3;
/// The least wait under a limit that is only assumed.
pub(crate) const ASSUMED_WAIT_MIN_MS: u64 = 60_000;
/// How long a replica may stand still if it may have to receive a snapshot of large values.
const LARGE_SETTLE_MS: u64 = 20_000;

/// What a limit rests on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Basis {
    /// Nothing that is known of the system. Missing it is no violation.
    Assumed,
    /// An election timeout that was declared or measured.
    Elections,
    /// An option or a field of the definition.
    #[default]
    Declared,
}

impl Basis {
    pub(crate) fn is_declared(&self) -> bool {
        *self == Basis::Declared
    }
}

/// A time within which the nodes should do something.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Limit {
    pub ms: u64,
    pub basis: Basis,
}

impl Limit {
    fn declared(ms: u64) -> Self {
        let basis = Basis::Declared;
        Limit { ms, basis }
    }

    /// Returns how long to wait. A correct system may need much longer than is assumed.
    pub(crate) fn wait_ms(self) -> u64 {
        match self.basis {
            Basis::Assumed => self.ms.saturating_mul(2).max(ASSUMED_WAIT_MIN_MS),
            _ => self.ms,
        }
    }

    pub(crate) fn at_least(self, least_ms: u64) -> Self {
        let ms = self.ms.max(least_ms);
        Limit { ms, ..self }
    }
}

impl Plan {
    /// Returns the limit for serving again after a fault, for a cluster that started in `start_ms`.
    pub(crate) fn recovery_limit(&self, start_ms: u64) -> Limit {
        if self.faults.recovery_limit_ms > 0 {
            return Limit::declared(self.faults.recovery_limit_ms);
        }
        let usual = self.derived_limit(RECOVERY_MIN_MS.max(start_ms * RECOVERY_PER_START));
        let (usual, groups) = (usual.at_least(self.elections_ms()), self.own_groups());
        let declared = groups.iter().map(|group| group.ready.recovery_limit_ms);
        match declared.clone().any(|limit_ms| limit_ms.is_some()) {
            true => Limit::declared(declared.map(|it| it.unwrap_or(usual.ms)).fold(0, u64::max)),
            false => usual,
        }
    }

    /// Returns the limit for every node to pass `[ready]` again.
    pub(crate) fn readiness_limit(&self, start_ms: u64) -> Limit {
        let groups = self.own_groups();
        let limits_ms = groups.iter().map(|group| group.ready.limit_ms());
        let limit = limits_ms.fold(self.recovery_limit(start_ms), Limit::at_least);
        match !groups.is_empty() && groups.iter().all(|group| group.ready.limit_ms.is_some()) {
            true => Limit::declared(limit.ms),
            false => limit,
        }
    }

    /// Returns how long a replica of this group may stand still. It may have to wait for an election, or
    /// for a snapshot, whose transfer shows in no position.
    pub(crate) fn settle_limit(&self, group: &Definition, start_ms: u64) -> Limit {
        let declared_ms = group.replicas.as_ref().and_then(|it| it.settle_ms);
        let usual = || self.recovery_limit(start_ms).at_least(Replicas::SETTLE_MS);
        let transfer_ms = LARGE_SETTLE_MS * u64::from(self.workload.large_value_bytes > 0);
        (declared_ms.map_or_else(usual, Limit::declared))
            .at_least(self.elections_ms().max(transfer_ms))
    }

    /// Returns the limit for serving under faults, unless the run has none.
    pub(crate) fn liveness_limit(&self, main: &Definition, start_ms: u64) -> Option<Limit> {
        let usual = || {
            let limit = self.derived_limit(self.default_liveness_limit_ms(main)?);
            Some(limit.at_least(self.recovery_limit(start_ms).ms))
        };
        let typed = self.faults.liveness_limit_ms.map(Limit::declared);
        typed.or_else(usual).filter(|limit| limit.ms > 0)
    }

    /// Returns a limit that was not declared, and that leaves time for several elections.
    fn derived_limit(&self, ms: u64) -> Limit {
        let basis = match self.knows_election_timeout() {
            true => Basis::Elections,
            false => Basis::Assumed,
        };
        Limit { ms, basis }
    }

    /// Maelstrom's nodes have no definition.
    fn own_groups(&self) -> Vec<Definition> {
        match self.maelstrom {
            Some(_) => Vec::new(),
            None => self.system.definitions(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Basis::{Assumed, Declared, Elections};
    use super::*;

    #[test]
    fn a_limit_counts_if_it_is_declared_or_follows_from_an_election_timeout() {
        let single = "--system examples/python-kv/single.toml";
        let fixed = "--system examples/python-kv/replicated.toml";
        for (options, recovery, readiness, settling) in [
            (single, (60, Assumed), (60, Assumed), (60, Assumed)),
            // Its walks are timed by a guess.
            (
                &format!("{fixed} --scenarios walk"),
                (60, Assumed),
                (60, Assumed),
                (60, Assumed),
            ),
            (
                &format!("{single} --recovery-limit 3s"),
                (3, Declared),
                (15, Declared),
                (5, Declared),
            ),
            (
                &format!("{single} --election-timeout 400ms"),
                (10, Elections),
                (15, Elections),
                (10, Elections),
            ),
            ("", (10, Elections), (15, Declared), (5, Declared)),
            (
                "--large-values 1MiB",
                (10, Elections),
                (15, Declared),
                (20, Declared),
            ),
            (
                "--system redis",
                (60, Assumed),
                (60, Declared),
                (15, Declared),
            ),
        ] {
            let plan = Plan::from_options(&Vec::from_iter(options.split_whitespace()), 1).unwrap();
            let found = [
                plan.recovery_limit(100),
                plan.readiness_limit(100),
                plan.settle_limit(&plan.system.definition().unwrap(), 100),
            ];
            assert_eq!(
                found.map(|limit| (limit.wait_ms() / 1_000, limit.basis)),
                [recovery, readiness, settling],
                "{options}"
            );
        }
    }
}
