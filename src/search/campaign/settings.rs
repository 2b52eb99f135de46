//! Varies the cluster and the load between runs. Options set by the user are never changed.

use systems::definition::Definition;

use workloads::Workload;

use super::decks::Decks;
use crate::plan::format::{Plan, WorkloadPlan};
use crate::plan::node_names;
use crate::plan::options::PlanArgs;

/// Operations per election timeout; 0 is unlimited. Some bugs need a busy cluster. Others need an
/// idle one, where no later write repairs or hides the damage.
const RATES: [u64; 7] = [4, 10, 30, 60, 150, 400, 0];

/// Returns the cluster sizes to choose from.
pub(super) fn sizes(plan: &Plan, definition: &Definition, typed: &PlanArgs) -> Vec<usize> {
    let listed = &definition.vary.nodes;
    match typed.nodes.is_none() && plan.system.hosts.is_empty() && !listed.is_empty() {
        true => listed.iter().map(|nodes| *nodes as usize).collect(),
        false => vec![plan.system.nodes.len()],
    }
}

pub(super) fn vary_system(
    plan: &mut Plan,
    definition: &Definition,
    sizes: &[usize],
    decks: &mut Decks,
) {
    if let Some(nodes) = decks.deal("nodes", sizes) {
        plan.system.nodes = node_names(nodes as u64);
    }
    // A binary that replaces the embedded system may lack its options.
    if definition.program.embedded.is_some() && plan.system.binary.is_some() {
        return;
    }
    let typed = plan.system.options.clone();
    for (name, values) in &definition.vary.options {
        if let Some(value) = decks.deal(&format!("option {name}"), values) {
            plan.system.options.entry(name.clone()).or_insert(value);
        }
    }
    // The listed values are compatible with each other, but may conflict with the user's options.
    if plan.validate().is_err() {
        plan.system.options = typed;
    }
}

pub(super) fn vary_load(
    load: &mut WorkloadPlan,
    election_ms: u64,
    typed: &PlanArgs,
    decks: &mut Decks,
) {
    let Some(workload) = workloads::kinds::find(&load.name) else {
        return;
    };
    let rates = RATES.map(|rate| (rate * 1_000).div_ceil(election_ms.clamp(100, 500)));
    decks.vary("rate", &typed.rate, &mut load.rate_per_s, &rates);
    decks.vary(
        "timeout",
        &typed.timeout,
        &mut load.timeout_ms,
        &[500, 1_000, 1_000, 2_000],
    );
    let usual = workload.defaults();
    let lives = [usual.ops_per_key.div_ceil(4), usual.ops_per_key];
    decks.vary(
        "ops per key",
        &typed.ops_per_key,
        &mut load.ops_per_key,
        &lives,
    );
    if !workload.has_mix() {
        // With more clients on a key, the checks of queues, banks and the like may not decide.
        decks.vary("clients", &typed.clients, &mut load.clients, &[4, 6, 10]);
        decks.vary(
            "keys",
            &typed.keys,
            &mut load.keys,
            &[usual.keys, usual.keys * 2],
        );
        return;
    }
    decks.vary(
        "clients",
        &typed.clients,
        &mut load.clients,
        &[5, 10, 20, 20, 40],
    );
    // Few keys expose stale reads. Many keys expose lost writes before they are overwritten.
    let keys_max = match load.rate_per_s {
        0 => u64::MAX,
        rate => rate.div_ceil(4),
    };
    let keys = [1, 3, 10, 40, 100].map(|keys: u64| keys.min(keys_max).max(load.clients / 10));
    decks.vary("keys", &typed.keys, &mut load.keys, &keys);
    let reads = [None, None, Some(15), Some(75)];
    decks.vary(
        "reads",
        &typed.mix.reads,
        &mut load.mix.read_percent,
        &reads,
    );
    if workload.has_text_values() {
        decks.vary(
            "value bytes",
            &typed.mix.value_bytes,
            &mut load.mix.value_bytes,
            &[0, 0, 100, 1_500],
        );
    } else if load.clients <= 10 {
        let values = ["unique", "unique", "unique", "few:5"].map(str::to_owned);
        decks.vary("values", &typed.values, &mut load.values, &values);
    }
}
