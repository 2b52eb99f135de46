//! Sets a plan up for the scenario `growth`: a light load on fixed keys, and no fault that ends a node.

use std::collections::BTreeMap;

use faults::kinds::Kind;
use faults::scenario::{Scenario, Timing};
use faults::target::Purpose;
use systems::definition::Setting;
use workloads::kinds::REGISTER;

use super::PlanError;
use super::format::Plan;
use super::options::PlanArgs;

const KINDS: [Kind; 4] = [
    Kind::Pause,
    Kind::Partition,
    Kind::ResetConnections,
    Kind::Command,
];
/// The usual number, and the most. A definition's `quiet_bounds` rest on it.
const CLIENTS: u64 = 10;
const RATE_PER_S: u64 = 200;
const KEYS: u64 = 20;
const READ_PERCENT: u64 = 25;
/// No key is ever retired.
const OPS_PER_KEY: u64 = 1_000_000_000;
/// The usual length of a run, and the election timeouts that it has at least.
const TIME_MS: u64 = 60_000;
const TIME_ELECTIONS: u64 = 160;

/// Returns the usual length of the scenario.
pub(crate) fn duration_ms(timing: Timing) -> u64 {
    TIME_MS.max(timing.election_ms.saturating_mul(TIME_ELECTIONS))
}

impl Plan {
    /// Chooses the faults, the load and the system's options, except those that the user has `typed`.
    ///
    /// # Errors
    /// Fails if the options do not allow the scenario.
    pub(crate) fn seek_growth(&mut self, typed: &PlanArgs) -> Result<(), PlanError> {
        if let Some(why) = self.why_not_quiet(typed) {
            let scenario = Scenario::Growth;
            return Err(PlanError::new(format!("the scenario {scenario} {why}"))
                .with_hint("`whitewater docs growth` says what it does"));
        }
        self.seeks_growth = true;
        self.keep_quiet_faults();
        let definition = self.system.definition()?;
        if typed.workload.is_none() && definition.workloads.iter().any(|it| it == REGISTER.name) {
            *self = self.with_workload(&REGISTER);
        }
        let has_mix = self
            .workload_kind()
            .is_some_and(workloads::Workload::has_mix);
        let load = &mut self.workload;
        load.clients = typed.clients.unwrap_or(CLIENTS);
        load.rate_per_s = typed.rate.unwrap_or(RATE_PER_S);
        if has_mix {
            (load.keys, load.ops_per_key) = (typed.keys.unwrap_or(KEYS), OPS_PER_KEY);
            load.mix.read_percent.get_or_insert(READ_PERCENT);
        }
        // A binary that replaces the embedded system may lack its options.
        if definition.program.embedded.is_none() || self.system.binary.is_none() {
            let mut options = BTreeMap::new();
            if let Some(Setting::Option { option, .. }) = &definition.timing.snapshot_writes {
                let listed = definition.vary.options.get(option).into_iter().flatten();
                let counts = listed.filter_map(|it| it.parse::<std::num::NonZeroU64>().ok());
                options.extend(counts.min().map(|it| (option.clone(), it.to_string())));
            }
            options.extend(definition.growth.options.clone());
            options.append(&mut self.system.options);
            self.system.options = options;
        }
        Ok(())
    }

    /// Leaves only the kinds of faults that the scenario uses.
    pub(crate) fn keep_quiet_faults(&mut self) {
        let offers = self.drawn_commands();
        let maintains = offers.iter().any(|it| it.does != Some(Purpose::Transfer));
        let is_used = |kind: &Kind| {
            self.why_excluded(*kind).is_none() && (*kind != Kind::Command || maintains)
        };
        if !self.faults.required {
            let kinds = KINDS.into_iter().filter(is_used);
            self.faults.kinds = kinds.map(|kind| (kind, 1)).collect();
        }
    }

    pub(crate) fn why_not_quiet(&self, typed: &PlanArgs) -> Option<String> {
        let typed_kinds = self.faults.kinds.keys().filter(|_| self.faults.required);
        let mut asked = typed_kinds.chain(&self.faults.must_have);
        Some(if let Some(kind) = asked.find(|it| !KINDS.contains(it)) {
            format!("has no fault {kind}; leave that out")
        } else if self.deterministic.is_some() {
            "needs real measurements; leave out --deterministic".to_owned()
        } else if self.has_only_tests() {
            "needs clients; add --workload".to_owned()
        } else if typed.ops_per_key.is_some() {
            "keeps its keys; leave out --ops-per-key".to_owned()
        } else if typed.clients > Some(CLIENTS) {
            format!("has a light load; give it at most {CLIENTS} --clients")
        } else {
            return None;
        })
    }
}
