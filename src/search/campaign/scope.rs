//! What a cell's definition and options let its campaign test. It is stored before the first run.

use std::collections::{BTreeMap, BTreeSet};

use faults::kinds::Kind;
use faults::scenario::Scenario;
use serde::{Deserialize, Serialize};

use super::Planner;
use super::options::CampaignArgs;
use super::timings::{Offered, offered};
use crate::interrupt::Interrupt;
use crate::notice::UnavailableFault;
use crate::plan::format::Plan;

/// Takes an option away, and returns whether it was given.
type Lift = fn(&mut CampaignArgs) -> bool;

/// The options that can keep faults or scenarios out of a campaign.
const LIMITS: [(&str, Lift); 12] = [
    ("--scenarios", |it| {
        it.plan.scenarios.scenarios.take().is_some()
    }),
    ("--faults", |it| it.plan.faults.take().is_some()),
    ("--profile", |it| it.plan.profile.take().is_some()),
    ("--exclude", |it| it.plan.exclude.take().is_some()),
    ("--schedule", |it| it.plan.schedule.take().is_some()),
    ("--nodes", |it| it.plan.nodes.take().is_some()),
    ("--fault-interval", |it| {
        it.plan.fault_interval.take().is_some()
    }),
    ("--fault-duration", |it| {
        it.plan.fault_duration.take().is_some()
    }),
    ("--fault-overlap", |it| {
        it.plan.fault_overlap.take().is_some()
    }),
    ("--fixed", |it| std::mem::take(&mut it.fixed)),
    ("--plain", |it| std::mem::take(&mut it.plan.plain)),
    ("--deterministic", |it| {
        std::mem::take(&mut it.plan.deterministic)
    }),
];

/// The faults and scenarios of a cell.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Scope {
    /// Whether its runs can draw each kind of fault.
    pub faults: BTreeMap<String, Prospect>,
    /// The same for each scenario.
    pub scenarios: BTreeMap<String, Prospect>,
    /// The faults that the machine has refused before the first run. Each run has what it found out besides.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unavailable: Vec<UnavailableFault>,
    /// The options without which none would be `left-out`.
    pub options: BTreeSet<String>,
    /// The values that its runs can give each option of the system.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub system_options: Offered,
    /// Whether its definition is part of Whitewater, and no file of the user's.
    pub is_built_in: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Prospect {
    Planned,
    /// Only walks draw it. Such kinds are too many for a short campaign, so they are counted apart.
    InWalks,
    LeftOut,
    /// It does not suit the definition, or must be asked for by name.
    Unsupported,
}

impl Scope {
    pub(super) fn of(plan: &Plan, planner: Option<&Planner>) -> Self {
        let mut scope = planner.map_or_else(|| Scope::of_fixed(plan), Planner::scope);
        let usual =
            (Scenario::ALL.iter()).filter(|it| !it.is_part_of_walk() && **it != Scenario::Custom);
        scope.join(Scope {
            faults: all(Kind::ALL, Prospect::Unsupported),
            scenarios: all(usual, Prospect::Unsupported),
            system_options: offered(plan, planner.is_some()),
            is_built_in: plan.system.here.is_none(),
            ..Scope::default()
        });
        scope
    }

    fn of_fixed(plan: &Plan) -> Self {
        let drawn = plan.faults.scenarios.iter();
        let among = drawn.clone().flat_map(|it| &it.among);
        let built_in = among
            .filter(|it| **it != Scenario::Custom)
            .map(|it| it.name());
        let files = drawn.flat_map(|it| &it.files).map(|file| &*file.name);
        Scope {
            faults: all(plan.faults.kinds.keys(), Prospect::Planned),
            scenarios: all(built_in.chain(files), Prospect::Planned),
            ..Scope::default()
        }
    }

    /// Finds what the options leave out, by planning the cell without them.
    pub(super) fn blame_options(&mut self, args: &CampaignArgs, seed: u64) {
        let only_with = |kept: &str| {
            let mut args = args.clone();
            let others = LIMITS.iter().filter(|(name, _)| *name != kept);
            others.for_each(|(_, lift)| _ = lift(&mut args));
            let (plan, planner) =
                Planner::or_fixed(&args.plan, args.run_time, seed, args.fixed).ok()?;
            Some(Scope::of(&plan, planner.as_ref()))
        };
        let given = Vec::from_iter(LIMITS.iter().filter(|(_, lift)| lift(&mut args.clone())));
        let Some(mut free) = given.first().and_then(|_| only_with("")) else {
            return;
        };
        let limits =
            |name: &&str| only_with(name).is_none_or(|it| !free.drawn().is_subset(&it.drawn()));
        self.options = given
            .iter()
            .map(|it| it.0)
            .filter(limits)
            .map(String::from)
            .collect();
        for prospect in free.faults.values_mut().chain(free.scenarios.values_mut()) {
            *prospect = Prospect::LeftOut.max(*prospect);
        }
        free.system_options.clear();
        self.join(free);
    }

    /// Asks the machine for every fault that runs can draw. Hosts, containers and Maelstrom's nodes cannot be
    /// asked without a start.
    pub(super) fn survey(&mut self, plan: &Plan, interrupt: &Interrupt) {
        let faults = self.faults.iter().filter(|it| *it.1 < Prospect::LeftOut);
        let kinds = faults.filter_map(|(name, _)| Some((name.parse::<Kind>().ok()?, 1)));
        let mut plan = plan.clone();
        plan.faults.kinds = kinds.collect();
        plan.disk_faults |= plan.faults.kinds.keys().any(|kind| kind.needs_disk());
        if plan.system.is_here() && plan.maelstrom.is_none() && !plan.faults.kinds.is_empty() {
            self.unavailable = crate::run::survey(&plan, interrupt).unwrap_or_default();
        }
    }

    /// Returns the names of what runs can draw, each with whether it is a fault.
    fn drawn(&self) -> BTreeSet<(bool, &String)> {
        let faults = self.faults.iter().map(|it| (true, it));
        let all = faults.chain(self.scenarios.iter().map(|it| (false, it)));
        let drawn = all.filter(|(_, (_, prospect))| **prospect < Prospect::LeftOut);
        drawn
            .map(|(is_fault, (name, _))| (is_fault, name))
            .collect()
    }

    /// Adds what another shard can draw.
    pub(crate) fn join(&mut self, other: Scope) {
        for (own, theirs) in [
            (&mut self.faults, other.faults),
            (&mut self.scenarios, other.scenarios),
        ] {
            for (name, prospect) in theirs {
                let best = own.entry(name).or_insert(prospect);
                *best = prospect.min(*best);
            }
        }
        self.unavailable.extend(other.unavailable);
        self.unavailable.sort();
        self.unavailable.dedup_by(|a, b| a.kind == b.kind);
        self.options.extend(other.options);
        for (name, values) in other.system_options {
            self.system_options.entry(name).or_default().extend(values);
        }
        self.is_built_in |= other.is_built_in;
    }
}

/// Gives each of these the same prospect.
pub(super) fn all(
    names: impl IntoIterator<Item = impl ToString>,
    prospect: Prospect,
) -> BTreeMap<String, Prospect> {
    names
        .into_iter()
        .map(|name| (name.to_string(), prospect))
        .collect()
}
