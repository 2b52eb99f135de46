//! What the runs of a cell have tested, of all that is in its [`Scope`].

use std::collections::{BTreeMap, BTreeSet};

use faults::kinds::Kind;
use faults::scenario::{Scenario, State};
use serde::{Deserialize, Serialize};

use super::Summary;
use super::scope::{self, Prospect, Scope};
use crate::notice::UnavailableFault;
use crate::search::run_summary::RunSummary;

/// No scenario needs more nodes.
const NODES_MAX: usize = 9;

/// What no run of a cell reached, although it could have.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Untried {
    /// The scenarios that were not played.
    pub scenarios: BTreeSet<String>,
    /// The kinds of faults that never took effect, apart from those that only walks draw.
    pub faults: BTreeSet<String>,
    /// The share of the cell's kinds that may be among these. `None` allows any.
    #[serde(default)]
    pub allowed_percent: Option<u64>,
}

/// How a cell fared with one state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Reach {
    /// How many scenes reached it, whatever they were after. A run without scenes counts as one.
    pub reached: u64,
    /// How many scenes were after it.
    pub aimed: u64,
    /// A field that the definition lacks to show it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs: Option<String>,
}

/// Whether a cell has tested something, the best first.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Tested {
    Times(u64),
    /// It could have. The attempts are counted for states and failpoints.
    Never {
        attempts: u64,
    },
    /// The machine refuses a fault that it needs, for this cause.
    Unavailable(String),
    LeftOut,
    /// The definition lacks this field.
    Needs(String),
    Unsupported,
}

/// Things of one sort, such as scenarios, by name.
#[derive(Debug, Default)]
pub(crate) struct Topic(pub BTreeMap<String, Tested>);

pub(crate) struct Coverage {
    pub faults: Topic,
    pub faults_of_walks: Topic,
    pub scenarios: Topic,
    /// The faults that the machine has refused, and that took effect in no other run, by cause.
    pub refused: Vec<UnavailableFault>,
}

impl Tested {
    pub(crate) fn of_count(times: u64, attempts: u64) -> Self {
        match times {
            0 => Tested::Never { attempts },
            _ => Tested::Times(times),
        }
    }
}

impl Topic {
    fn planned(prospects: &BTreeMap<String, Prospect>) -> Self {
        let tested = |prospect: &Prospect| match prospect {
            Prospect::Planned | Prospect::InWalks => Tested::Never { attempts: 0 },
            Prospect::LeftOut => Tested::LeftOut,
            Prospect::Unsupported => Tested::Unsupported,
        };
        Topic(BTreeMap::from_iter(
            prospects
                .iter()
                .map(|(name, it)| (name.clone(), tested(it))),
        ))
    }

    fn count<'a>(&mut self, names: impl Iterator<Item = &'a str>) {
        for name in names {
            match self.0.get_mut(name) {
                Some(Tested::Times(times)) => *times += 1,
                _ => drop(self.0.insert(name.to_owned(), Tested::Times(1))),
            }
        }
    }

    pub(crate) fn those(&self, is_wanted: fn(&Tested) -> bool) -> Vec<String> {
        let wanted = self.0.iter().filter(|(_, tested)| is_wanted(tested));
        wanted.map(|(name, _)| name.clone()).collect()
    }

    pub(crate) fn missed(&self) -> Vec<String> {
        self.those(|it| matches!(it, Tested::Never { .. }))
    }

    /// Returns how many were tested, and how many could have been.
    pub(crate) fn share(&self) -> (usize, usize) {
        let covered = self
            .0
            .values()
            .filter(|it| matches!(it, Tested::Times(_)))
            .count();
        (covered, covered + self.missed().len())
    }
}

impl Coverage {
    pub(crate) fn of(summary: &Summary, cell: &str, runs: &[&RunSummary]) -> Self {
        let stored = summary.scope.get(cell);
        // Earlier releases stored only what was missing at a campaign's end.
        let untried = summary.untried.get(cell).into_iter();
        let missing = Scope {
            faults: scope::all(untried.clone().flat_map(|it| &it.faults), Prospect::Planned),
            scenarios: scope::all(untried.flat_map(|it| &it.scenarios), Prospect::Planned),
            ..Scope::default()
        };
        let scope = stored.unwrap_or(&missing);

        let mut faults = Topic::planned(&scope.faults);
        faults.count(
            runs.iter()
                .flat_map(|run| &run.exercised)
                .map(String::as_str),
        );
        let unavailable = runs.iter().flat_map(|run| &run.unavailable);
        let unavailable = scope.unavailable.iter().chain(unavailable);
        let mut refused = BTreeMap::from_iter(unavailable.map(|fault| (&*fault.kind, fault)));
        refused.retain(|kind, _| !matches!(faults.0.get(*kind), Some(Tested::Times(_))));
        for fault in refused.values() {
            (faults.0).insert(fault.kind.clone(), Tested::Unavailable(fault.cause.clone()));
        }
        let is_of_walks = |name: &String| scope.faults.get(name) == Some(&Prospect::InWalks);
        let (of_walks, others) = faults
            .0
            .into_iter()
            .partition(|(name, _)| is_of_walks(name));
        let mut coverage = Coverage {
            faults: Topic(others),
            faults_of_walks: Topic(of_walks),
            scenarios: Topic::planned(&scope.scenarios),
            refused: refused.into_values().cloned().collect(),
        };
        coverage.refused.sort_by_key(|fault| fault.cause.clone());
        coverage.count_scenarios(runs, |name| {
            stored.is_none_or(|it| it.scenarios.contains_key(name))
        });
        coverage
    }

    /// Other scenarios than those in scope come from runs that measure, or that repeat an earlier plan.
    fn count_scenarios(&mut self, runs: &[&RunSummary], is_in_scope: impl Fn(&str) -> bool) {
        for name in self.scenarios.missed() {
            if let Some(cause) = name.parse().ok().and_then(|it| self.refusal(it)) {
                self.scenarios.0.insert(name, cause);
            }
        }
        // Any run may be recorded for crash images, and their own scenario may record none.
        let images = Scenario::CrashImages.name();
        let booted = runs.iter().flat_map(|run| &run.images);
        let recorded = booted.filter(|it| it.recorded.images > 0).map(|_| images);
        let played = runs.iter().flat_map(|run| run.scenario_names());
        let names = played.filter(|name| *name != images).chain(recorded);
        self.scenarios.count(names.filter(|name| is_in_scope(name)));
    }

    /// Returns whether the faults that can take effect suffice for a scenario.
    fn allows(&self, scenario: Scenario) -> bool {
        let all = self.faults.0.iter().chain(&self.faults_of_walks.0);
        let possible = all.filter(|(_, it)| matches!(it, Tested::Times(_) | Tested::Never { .. }));
        let kinds = BTreeMap::from_iter(
            possible.filter_map(|(name, _)| Some((name.parse::<Kind>().ok()?, 1))),
        );
        (1..=NODES_MAX).any(|nodes| scenario.fits(&kinds, nodes))
    }

    fn refusal(&self, scenario: Scenario) -> Option<Tested> {
        let mut refused = self.refused.iter();
        let fault = refused.find(|it| it.kind.parse().is_ok_and(|kind| scenario.uses(kind)))?;
        (!self.allows(scenario)).then(|| Tested::Unavailable(fault.cause.clone()))
    }

    /// Returns the target states of all scenarios, with those that the runs have reached besides.
    pub(crate) fn states(&self, reaches: Option<&BTreeMap<State, Reach>>) -> Topic {
        let mut states = BTreeMap::new();
        for scenario in Scenario::ALL {
            let is_walked = scenario.is_part_of_walk() && self.allows(*scenario);
            let walk = self
                .scenarios
                .0
                .get(Scenario::Walk.name())
                .filter(|_| is_walked);
            let tested = match self.scenarios.0.get(scenario.name()).or(walk) {
                Some(Tested::Times(_)) => Tested::Never { attempts: 0 },
                Some(other) => other.clone(),
                None => continue,
            };
            let best = states
                .entry(scenario.aim().to_string())
                .or_insert(tested.clone());
            *best = tested.min(best.clone());
        }
        for (state, reach) in reaches.into_iter().flatten() {
            let needs = reach.needs.clone().filter(|_| reach.reached == 0);
            let tested = needs.map_or(Tested::of_count(reach.reached, reach.aimed), Tested::Needs);
            states.insert(state.to_string(), tested);
        }
        Topic(states)
    }
}

impl Reach {
    /// Sums up the states that these runs reached or were after.
    pub(super) fn of(runs: &[&RunSummary]) -> BTreeMap<State, Reach> {
        let mut states: BTreeMap<State, Reach> = BTreeMap::new();
        for run in runs {
            for (state, count) in &run.states {
                let reached = &mut states.entry(*state).or_default().reached;
                *reached = reached.saturating_add(*count);
            }
            for (scenario, _) in run.scenes() {
                let reach = states.entry(scenario.aim()).or_default();
                reach.aimed += 1;
                if let Some(field) = run.unshown.get(&scenario.aim()) {
                    reach.needs = Some(field.clone());
                }
            }
        }
        states
    }
}
