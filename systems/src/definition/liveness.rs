//! What a system promises about progress, beyond plain Raft.

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use serde::{Deserialize, Serialize};

use super::Definition;
use crate::parse::{Invalid, Problem};

/// The `[liveness]` table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Liveness {
    /// Whether the nodes use both PreVote and CheckQuorum. If so, a connected majority must also
    /// serve requests during a partial partition.
    pub(crate) pre_vote_and_check_quorum: bool,
    /// The option values under which `pre_vote_and_check_quorum` applies, such as
    /// `{ pre-vote = "on" }`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) when: BTreeMap<String, String>,
    /// Whether a leader whose disk hangs is replaced. If so, a healthy majority must also serve
    /// requests while the syncs of the other nodes never return.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub survives_hung_disk: bool,
    /// How long outages and catching up may take. A longer one is a violation.
    #[serde(skip_serializing_if = "WaitLimits::is_empty")]
    pub limits: WaitLimits,
}

/// The `[liveness.limits]` table.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct WaitLimits {
    /// The longest time without an acknowledged update after the leader is killed, stopped, paused or cut off.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failover_ms: Option<NonZeroU64>,
    /// The same during a transfer of the leadership.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transfer_ms: Option<NonZeroU64>,
    /// The same after all nodes are started again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_ms: Option<NonZeroU64>,
    /// The longest time that a node which returns may need to reach the position that the others had then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub catch_up_ms: Option<NonZeroU64>,
}

impl WaitLimits {
    /// Returns whether no limit is set.
    pub fn is_empty(&self) -> bool {
        *self == WaitLimits::default()
    }
}

impl Definition {
    /// Returns whether the system must serve under partial partitions, with these options.
    pub fn survives_partial_partitions(&self, options: &BTreeMap<String, String>) -> bool {
        let holds = |(name, wanted): (&String, _)| {
            self.option_value(name, options).or(options.get(name)) == Some(wanted)
        };
        self.liveness.pre_vote_and_check_quorum && self.liveness.when.iter().all(holds)
    }

    /// A typo in `when` would switch the promise off without a word.
    pub(crate) fn validate_liveness(&self) -> Result<(), Invalid> {
        for (name, value) in &self.liveness.when {
            let declared = self
                .options
                .get(name)
                .into_iter()
                .flat_map(|option| option.values.keys().chain([&option.default]));
            let known =
                Vec::from_iter(declared.chain(self.vary.options.get(name).into_iter().flatten()));
            let problem = match known[..] {
                [] => self.unknown_option(name),
                _ if known.contains(&value) => continue,
                _ => Problem::new(format!(
                    "{value:?} is not the default of {name}, nor one of its `values`, nor listed in [vary.options]"
                )),
            };
            let field = format!("liveness.when.{name}");
            return Err(Invalid { field, problem });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ETCD: &str = include_str!("../../etcd.toml");

    #[test]
    fn the_promise_follows_its_options_and_a_typo_is_refused() {
        let etcd = Definition::parse(ETCD).expect("a definition");
        for value in [None, Some("false"), Some("true")] {
            let options = BTreeMap::from_iter(value.map(|value| ("pre-vote".into(), value.into())));
            assert_eq!(
                etcd.survives_partial_partitions(&options),
                value == Some("true")
            );
        }
        for wrong in ["{ prevote = \"true\" }", "{ pre-vote = \"on\" }"] {
            let error = Definition::parse(&ETCD.replace("{ pre-vote = \"true\" }", wrong))
                .expect_err(wrong);
            assert!(error.to_string().contains("`liveness.when.pre"), "{error}");
        }
    }
}
