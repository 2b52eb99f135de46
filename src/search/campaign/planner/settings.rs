//! Varies the cluster and the load between runs. Options set by the user are never changed.

use std::collections::BTreeMap;

use faults::Timing;
use faults::scenario::{COSTLY_LAG_WRITES, Load};
use systems::definition::{Definition, Setting};
use workloads::Workload;
use workloads::kinds::Data;

use super::bags::ShuffleBags;
use crate::plan::deterministic::frugal_rate;
use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;
use crate::plan::scenarios::NOMINAL_ELECTION_MS;

/// Operations per election timeout; 0 is unlimited. Some bugs need a busy cluster. Others need an
/// idle one, where no later write repairs or hides the damage.
/// A busy run takes the processor time of many others, so few are.
const RATES: [u64; 12] = [4, 4, 6, 6, 10, 10, 10, 20, 20, 30, 60, 0];
/// A run that is after snapshots or the log has at least this many operations in an election timeout.
/// Scenarios mostly wait for timeouts, so more writes would mostly take the processor from other runs.
const WRITES_PER_ELECTION: u64 = 15;
/// The bounds of that least rate, and the highest rate of such a run, in operations a second.
const LEAST_WRITING_RATES: (u64, u64) = (40, 150);
const WRITING_RATE_MAX: u64 = 1_000;
const WALK_WRITING_RATES: (u64, u64) = (15, 120);
/// The largest value is a little above 1 MiB, the most common limit of a batch or a message.
const LARGE_VALUE_BYTES: u64 = 1_280 << 10;
/// So many updates leave some hundred keys, and with large values several megabytes. That doubles the cost of a run.
const PRELOADS: [u64; 6] = [0, 0, 0, 0, 0, 600];
/// Each client program is a process, often of an interpreter. More would starve the nodes.
const CLIENT_PROGRAMS_MAX: u64 = 10;

/// What the load of a run is chosen for.
#[derive(Debug, Clone, Copy)]
pub(super) struct Needs {
    load: Load,
    is_walk: bool,
    election_ms: u64,
    snapshot_writes: Option<u64>,
    /// How many writes a node must miss to need a snapshot.
    lag_writes: Option<u64>,
    has_client_programs: bool,
    pub may_preload: bool,
    takes_large_values: bool,
    is_deterministic: bool,
}

/// The values among which the settings of a load vary.
struct Cards {
    rates: Vec<u64>,
    timeouts_ms: &'static [u64],
    clients: &'static [u64],
    /// Few keys expose stale reads. Many keys expose lost writes before they are overwritten.
    keys: &'static [u64],
    read_percent: &'static [Option<u64>],
    value_bytes: &'static [u64],
}

impl Needs {
    pub(super) fn of(
        plan: &Plan,
        (load, is_walk): (Load, bool),
        timing: Option<Timing>,
        stores_text: bool,
    ) -> Self {
        let trailing = plan
            .trailing_writes()
            .filter(|_| !plan.can_drop_trailing_writes());
        Needs {
            load,
            is_walk,
            election_ms: timing.map_or(NOMINAL_ELECTION_MS, |it| it.election_ms),
            snapshot_writes: timing.and_then(|it| it.snapshot_writes),
            lag_writes: timing.and_then(|it| it.lag_writes(trailing)),
            has_client_programs: (plan.system.client()).is_ok_and(|it| it.command().is_some()),
            may_preload: is_walk && load == Load::Writes && !plan.has_only_tests(),
            takes_large_values: stores_text && plan.takes_large_values(),
            is_deterministic: plan.deterministic.is_some(),
        }
    }

    fn has_costly_lag(self) -> bool {
        self.load == Load::Snapshots && self.lag_writes >= Some(COSTLY_LAG_WRITES)
    }

    /// Tracks mostly wait, so a walk gets just the operations that they need, and the processor carries many walks.
    fn cards_of_walk(self, any: Cards) -> Cards {
        let per_s = |operations: u64| operations * 1_000 / self.election_ms.clamp(100, 500);
        // A snapshot every few election timeouts.
        let writing = |elections: u64| {
            let needed = self
                .snapshot_writes
                .unwrap_or(u64::MAX)
                .saturating_mul(1_400)
                / elections
                / self.election_ms;
            needed.clamp(WALK_WRITING_RATES.0, WALK_WRITING_RATES.1)
        };
        let timeouts_ms = match self.election_ms {
            ..=300 => &[250, 400, 700][..],
            _ => any.timeouts_ms,
        };
        let (rates, keys, read_percent): (_, &[u64], &[Option<u64>]) = match self.load {
            Load::Writes => ([2, 4, 8].map(writing), &[5, 20], &[Some(15), Some(30)]),
            Load::Reads => ([6, 8, 12].map(per_s), &[1, 3], &[None, Some(75)]),
            _ => ([3, 5, 8].map(per_s), &[3, 10], &[None, Some(30)]),
        };
        Cards {
            rates: rates.into(),
            timeouts_ms,
            // The start of a program can cost as much as the rest of a walk.
            clients: if self.has_client_programs {
                &[3, 5]
            } else {
                &[4, 10]
            },
            keys,
            read_percent,
            ..any
        }
    }

    fn cards(self) -> Cards {
        let per_s = |rate: &u64| (rate * 1_000).div_ceil(self.election_ms.clamp(100, 2_000));
        let any = Cards {
            rates: RATES.iter().map(per_s).collect(),
            timeouts_ms: &[500, 1_000, 1_000, 2_000],
            clients: &[5, 10, 20, 20, 40],
            keys: &[1, 3, 10, 40, 100],
            read_percent: &[None, None, Some(15), Some(75)],
            value_bytes: &[0, 0, 100, 1_500],
        };
        let least = per_s(&WRITES_PER_ELECTION).clamp(LEAST_WRITING_RATES.0, LEAST_WRITING_RATES.1);
        // Two snapshots' worth of writes in two election timeouts.
        let writing = self
            .snapshot_writes
            .map(|it| it.saturating_mul(1_200) / self.election_ms);
        let needed_or_any = |needed: Option<u64>| match needed {
            Some(rate) => vec![rate.clamp(least, WRITING_RATE_MAX)],
            // Snapshots may take few writes or never come, and the highest rate costs as much as five runs.
            None => vec![least, 2 * least, WRITING_RATE_MAX],
        };
        // Clients soon give up on a node that is away, or all of them would wait for it.
        let writes = |rates| Cards {
            rates,
            timeouts_ms: &[500],
            clients: &[20, 40],
            keys: &[20, 100],
            read_percent: &[Some(15)],
            value_bytes: any.value_bytes,
        };
        match self.load {
            _ if self.is_walk => self.cards_of_walk(any),
            Load::Reads => Cards {
                rates: [20, 20, 30, 60].iter().map(per_s).collect(),
                clients: &[20, 40],
                keys: &[1, 3],
                read_percent: &[None, Some(75)],
                ..any
            },
            Load::Writes => writes(needed_or_any(writing)),
            Load::Snapshots if self.has_costly_lag() => Cards {
                // Systems batch what many clients write.
                clients: &[50],
                keys: &[100],
                read_percent: &[Some(5)],
                value_bytes: &[0],
                ..writes(vec![0])
            },
            Load::Snapshots => {
                let rate = self.lag_writes.map(|count| count * 600 / self.election_ms);
                writes(needed_or_any(rate))
            }
            Load::Log => Cards {
                // No long entry would pass the narrow links of `figure-8` in time.
                value_bytes: &[0, 100],
                ..writes(vec![least, 2 * least])
            },
            Load::Idle => Cards {
                value_bytes: &[0, 100],
                ..writes(vec![per_s(&10)])
            },
            Load::Dense => Cards {
                rates: vec![0],
                clients: &[50],
                keys: &[100],
                read_percent: &[Some(5)],
                ..any
            },
            _ => any,
        }
    }
}

/// Deals the system's options.
pub(super) fn vary_options(plan: &mut Plan, definition: &Definition, bags: &mut ShuffleBags) {
    // A binary that replaces the embedded system may lack its options.
    if definition.program.embedded.is_some() && plan.system.binary.is_some() {
        return;
    }
    let typed = plan.system.options.clone();
    // A typed heartbeat above all that are listed may not fit the listed election timeouts.
    let number = |text: &String| text.parse::<u64>().ok();
    let may_be_slowed = typed.iter().any(|(name, value)| {
        let listed = definition.vary.options.get(name);
        listed.is_some_and(|listed| listed.iter().all(|own| number(own) < number(value)))
    });
    for (name, values) in &definition.vary.options {
        // An option that is not declared is for the usual main group.
        let is_foreign = !definition.options.contains_key(name)
            && definition.group.as_deref() != definition.main_group();
        let is_timeout = matches!(&definition.timing.election_ms, Some(Setting::Option { option, .. }) if option == name);
        if !(is_foreign || is_timeout && may_be_slowed)
            && let Some(value) = bags.deal(&format!("option {name}"), values)
        {
            plan.system.options.entry(name.clone()).or_insert(value);
        }
    }
    // The listed values are compatible with each other, but may conflict with the user's options.
    if plan.validate().is_err() {
        plan.system.options = typed;
    }
}

/// Chooses the intervals that a run needs among those of `[vary]`, unless the user typed them.
pub(super) fn fit_intervals(
    plan: &mut Plan,
    (load, is_walk): (Load, bool),
    definition: &Definition,
    typed: &BTreeMap<String, String>,
) {
    type Choice = Option<fn(u64, u64) -> u64>;
    let snapshots: Choice = match load {
        Load::Log => Some(u64::max),
        Load::Writes | Load::Snapshots => Some(u64::min),
        _ => is_walk.then_some(u64::min),
    };
    let (timing, trailing) = (&definition.timing, &definition.snapshots.trailing_writes);
    let needs: [(_, Choice, u64); 3] = [
        (&timing.election_ms, is_walk.then_some(u64::min), 1),
        (&timing.snapshot_writes, snapshots, 1),
        (
            trailing,
            snapshots.filter(|_| is_walk && load == Load::Writes),
            0,
        ),
    ];
    for (setting, choice, least) in needs {
        if let (Some(Setting::Option { option, .. }), Some(choice)) = (setting, choice)
            && !typed.contains_key(option)
            && let Some(drawn) = plan.system.options.get_mut(option)
        {
            let listed = definition.vary.options.get(option).into_iter().flatten();
            let values = listed.filter_map(|it| it.parse().ok().filter(|it| *it >= least));
            if let Some(needed) = values.reduce(choice) {
                *drawn = needed.to_string();
            }
        }
    }
}

pub(super) fn vary_load(plan: &mut Plan, needs: Needs, typed: &PlanArgs, bags: &mut ShuffleBags) {
    let (Some(workload), load) = (plan.workload_kind(), &mut plan.workload) else {
        return;
    };
    let mut cards = needs.cards();
    if needs.is_deterministic && !needs.has_costly_lag() {
        cards.rates = cards.rates.into_iter().map(frugal_rate).collect();
    }
    // Each load has its own bags.
    let bag = |setting: &str| format!("{setting} of {} {}", needs.load, needs.is_walk);
    bags.vary(
        &bag("rate"),
        &typed.rate,
        &mut load.rate_per_s,
        &cards.rates,
    );
    bags.vary(
        &bag("timeout"),
        &typed.timeout,
        &mut load.timeout_ms,
        cards.timeouts_ms,
    );
    if needs.may_preload {
        bags.vary(
            "preload",
            &typed.preload,
            &mut load.preload_updates,
            &PRELOADS,
        );
    }
    let usual = workload.defaults();
    let lives = match workload.data == Some(Data::Watch) {
        // A watch ends with its key, and should last through a whole scenario.
        true => [4 * usual.ops_per_key, 16 * usual.ops_per_key],
        false => [usual.ops_per_key.div_ceil(4), usual.ops_per_key],
    };
    bags.vary(
        "ops per key",
        &typed.ops_per_key,
        &mut load.ops_per_key,
        &lives,
    );
    if !workload.has_mix() {
        // With more clients on a key, the checks of queues, banks and the like may not decide.
        bags.vary("clients", &typed.clients, &mut load.clients, &[4, 6, 10]);
        bags.vary(
            "keys",
            &typed.keys,
            &mut load.keys,
            &[usual.keys, usual.keys * 2],
        );
        return;
    }
    // The other loads have narrow links, few writes, or a flood of them.
    let has_room =
        matches!(needs.load, Load::Any | Load::Writes | Load::Snapshots) && !needs.has_costly_lag();
    if needs.takes_large_values && has_room {
        // They make most of the bytes of a preload.
        let sizes = [0, 0, 0, 0, 0, LARGE_VALUE_BYTES];
        let sizes = &sizes[if load.preload_updates > 0 { 5 } else { 0 }..];
        bags.vary(
            "large values",
            &typed.large_values,
            &mut load.large_value_bytes,
            sizes,
        );
    }
    let clients_max = if needs.has_client_programs {
        CLIENT_PROGRAMS_MAX
    } else {
        u64::MAX
    };
    let clients = Vec::from_iter(
        cards
            .clients
            .iter()
            .map(|clients| clients_max.min(*clients)),
    );
    bags.vary(&bag("clients"), &typed.clients, &mut load.clients, &clients);
    let keys_max = match load.rate_per_s {
        0 => u64::MAX,
        rate => rate.div_ceil(4),
    };
    let keys = cards
        .keys
        .iter()
        .map(|keys| keys_max.min(*keys).max(load.clients / 10));
    let keys = Vec::from_iter(keys);
    bags.vary(&bag("keys"), &typed.keys, &mut load.keys, &keys);
    bags.vary(
        &bag("reads"),
        &typed.mix.reads,
        &mut load.mix.read_percent,
        cards.read_percent,
    );
    if workload.has_text_values() {
        bags.vary(
            &bag("value bytes"),
            &typed.mix.value_bytes,
            &mut load.mix.value_bytes,
            cards.value_bytes,
        );
    } else if load.clients <= 10 && load.large_value_bytes == 0 {
        let values = ["unique", "unique", "unique", "few:5"].map(str::to_owned);
        bags.vary("values", &typed.values, &mut load.values, &values);
    }
}
