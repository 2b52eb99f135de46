//! Keeps the scenes that reached rare cluster states, and mutates and splices them.

use std::collections::BTreeMap;
use std::sync::Arc;

use faults::scenario::Gene;
use seeds::{Purpose, Stream};

use crate::plan::format::Plan;
use crate::search::run_summary::RunSummary;

const SCENES_PER_RUN: usize = 3;
const GENES_MAX: usize = 3;
const ENTRIES_MIN: usize = 10;

#[derive(Debug, Default)]
pub(super) struct Corpus {
    turns: u64,
    runs_by_state: BTreeMap<u32, u64>,
    entries: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    plan: Arc<Plan>,
    genes: Vec<Gene>,
    /// Each state that it was the first to reach, and after how many of its faults.
    states: Vec<(u32, usize)>,
    children: u64,
}

impl Corpus {
    /// Returns whether the run was a child.
    pub fn learn(&mut self, run: &RunSummary, plan: &Arc<Plan>) -> bool {
        let own = plan
            .faults
            .scenarios
            .as_ref()
            .and_then(|drawn| drawn.genes.as_deref())
            .unwrap_or_default();
        for (place, scene) in plan.scenes().iter().enumerate() {
            let end = plan
                .scenes()
                .get(place + 1)
                .map_or(u64::MAX, |next| next.first_fault);
            let new = run.faults_by_state.iter().filter(|(state, fault)| {
                !self.runs_by_state.contains_key(state) && (scene.first_fault..end).contains(fault)
            });
            let states = Vec::from_iter(
                new.map(|(state, fault)| (*state, (fault + 1 - scene.first_fault) as usize)),
            );
            if !states.is_empty() && !scene.scenario.is_last() && run.is_valid() {
                let genes = own
                    .get(place)
                    .cloned()
                    .unwrap_or_else(|| vec![Gene::fresh(scene.scenario, plan.seed, place)]);
                self.entries.push(Entry {
                    plan: plan.clone(),
                    genes,
                    states,
                    children: 0,
                });
            }
        }
        for state in run.faults_by_state.keys() {
            *self.runs_by_state.entry(*state).or_default() += 1;
        }
        !own.is_empty()
    }

    /// Returns a plan for every other run.
    pub fn child(&mut self, seed: u64, base: &Plan, left_ms: u64) -> Option<Plan> {
        self.turns += 1;
        if self.turns % 2 == 1 || self.entries.len() < ENTRIES_MIN {
            return None;
        }
        let mut stream = Stream::new(seed, Purpose::Campaign, 9);
        let energy = |entry: &Entry| {
            let rare = entry
                .states
                .iter()
                .filter(|(state, _)| self.runs_by_state[state] == 1);
            100 * (rare.count() as u64).isqrt() / (1 + entry.children)
        };
        let place = (0..self.entries.len())
            .max_by_key(|place| stream.below(1 + energy(&self.entries[*place])))?;
        self.entries[place].children += 1;
        let parent = &self.entries[place];
        let mut plan = Plan {
            seed,
            schedule: Default::default(),
            disk_faults: base.disk_faults,
            disk: base.disk,
            ..Plan::clone(&parent.plan)
        };
        plan.faults.kinds = base.faults.kinds.clone();
        let fitting = plan.fitting_scenarios();
        let donors = self.entries.iter().filter_map(|entry| entry.genes.last());
        let donors = Vec::from_iter(donors.filter(|gene| fitting.contains(&gene.scenario)));
        let mut scenes = Vec::new();
        for _ in 0..SCENES_PER_RUN {
            let mut genes = parent.genes.clone();
            let changes_members = genes.iter().any(|gene| {
                base.faults
                    .kinds
                    .keys()
                    .any(|kind| kind.needs_membership() && gene.scenario.uses(*kind))
            });
            if genes.len() < GENES_MAX && !changes_members && stream.chance(2, 3) {
                genes.last_mut()?.cut = Some(stream.pick(&parent.states)?.1);
                genes.push(**stream.pick(&donors)?);
            } else {
                genes.last_mut()?.jitter = 1 + stream.below(1_000_000);
            }
            scenes.push(genes);
        }
        plan.faults.scenarios.as_mut()?.genes = Some(scenes);
        (plan.duration_ms <= left_ms).then_some(plan)
    }
}
