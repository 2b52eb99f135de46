//! Which states a run reached, and whether each of its scenes reached the one that it was after.

use std::collections::{BTreeMap, BTreeSet};

use faults::evidence::Parameters;
use faults::kinds::Action;
use faults::scenario::{Scene, State};
use faults::target::Purpose;
use histories::History;

use super::states::Facts;
use crate::plan::format::Plan;
use crate::plan::lacks::Lack;

/// The election timeout of a system that does not tell its own.
const USUAL_ELECTION_MS: u64 = 1_000;

/// What a run reached.
#[derive(Debug, Default)]
pub(crate) struct Aims {
    /// The scenes that began.
    pub scenes: Vec<Played>,
    /// How often the leader changed.
    pub elections: u64,
    /// In how many scenes each state was reached. A run without scenes counts as one.
    pub states: BTreeMap<State, u64>,
    /// The aims that the definition cannot show, each with a field that it lacks for that.
    pub unshown: BTreeMap<State, String>,
    /// The checksums of the abstract states that the cluster was in.
    pub cluster_states: BTreeSet<u32>,
}

/// A scene, and how it went.
#[derive(Debug, Clone)]
pub(crate) struct Played {
    pub scene: Scene,
    pub name: String,
    /// Whether the history shows its aim.
    pub has_reached: bool,
    /// Whether each fault that its file names took effect, on the node that was meant.
    pub has_hit: bool,
}

impl Aims {
    pub(crate) fn of(plan: &Plan, history: &History) -> Self {
        let definition = plan.system.definition().ok();
        let is_transfer = |action: &Action| match (action, &definition) {
            (Action::Command(command), Some(definition)) => {
                let declared = definition.commands.get(&command.name);
                declared.is_some_and(|it| it.does == Some(Purpose::Transfer))
            }
            _ => false,
        };
        let transfers = (plan.schedule.faults.iter()).filter(|it| is_transfer(&it.action));
        let election_ms = plan.election_ms().unwrap_or(USUAL_ELECTION_MS);
        let facts = Facts::of(history, election_ms, transfers.map(|it| it.id).collect());
        let begun = plan.scenes().iter().filter_map(|scene| {
            let faults = facts.faults.iter().filter(|it| it.id >= scene.first_fault);
            let from_ns = faults.filter_map(|it| Some(it.begin?.time_ns)).min()?;
            Some((Some(*scene), from_ns))
        });
        let whole = plan.scenes().is_empty().then_some((None, 0));
        let parts = Vec::from_iter(begun.chain(whole));

        let has_hit = |id| {
            facts.faults.iter().any(|fault| {
                fault.id == id
                    && fault.effective == Some(true)
                    && Parameters::of(&fault.parameters).instead_of.is_empty()
            })
        };
        let mut aims = Aims {
            cluster_states: facts.cluster_states(),
            elections: facts.roles.changes_ns().len() as u64,
            ..Aims::default()
        };
        for (at, &(scene, from_ns)) in parts.iter().enumerate() {
            let to_ns = parts.get(at + 1).map_or(u64::MAX, |next| next.1);
            let reached = facts.states(from_ns..to_ns);
            aims.scenes.extend(scene.map(|scene| Played {
                scene,
                name: plan.name_of(&scene).to_owned(),
                has_reached: reached.contains(&scene.scenario.aim()),
                has_hit:
                    (scene.named_faults).is_none_or(|(first, last)| (first..=last).all(has_hit)),
            }));
            for state in reached {
                *aims.states.entry(state).or_default() += 1;
            }
        }
        for lack in definition.iter().flat_map(|it| Lack::all_of(it)) {
            for aim in aims.scenes.iter().flat_map(|played| {
                [
                    played.scene.scenario.aim(),
                    played.scene.scenario.first_state(),
                ]
            }) {
                if lack.states.contains(&aim) && !aims.states.contains_key(&aim) {
                    aims.unshown.insert(aim, lack.field.to_owned());
                }
            }
        }
        aims
    }

    /// Says how the scenes fared, if there were any.
    pub(crate) fn describe(&self) -> Option<String> {
        let missed = self
            .scenes
            .iter()
            .filter(|played| !played.has_reached || !played.has_hit);
        let mut parts = Vec::from_iter(missed.map(|played| {
            let (scenario, aim) = (&played.name, played.scene.scenario.aim());
            match self.unshown.get(&aim) {
                _ if played.has_reached => {
                    format!("a fault of {scenario} had no effect on its target")
                }
                Some(field) => format!("{scenario} cannot show {aim} without {field}"),
                None => format!("{scenario} did not reach the state {aim}"),
            }
        }));
        let all = Some(self.scenes.len()).filter(|it| *it > 0)?;
        let count = format!(
            "{} of {all} scenarios reached their state",
            all - parts.len()
        );
        parts.sort();
        parts.dedup();
        parts.insert(0, count);
        Some(parts.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use faults::scenario::Scenario;

    use super::*;
    use crate::judge::story::Story;

    #[test]
    fn a_state_counts_only_for_the_scene_in_which_it_was_reached() {
        let options = "--system zookeeper --election-timeout 1s --scenarios failover --time 60s";
        let mut plan = Plan::from_options(&Vec::from_iter(options.split(' ')), 1).unwrap();
        let scenes = &mut plan.faults.scenarios.as_mut().unwrap().scenes;
        scenes[2].scenario = Scenario::CrashAfterSnapshot;
        let begin = |at: usize| {
            let id = scenes[at].first_fault;
            format!("kill {{:id {id} :phase :begin :targets []}}")
        };
        let [first, second, third] = [0, 1, 2].map(begin);
        let steps = format!(
            "leader {{:leader :n1}}\n{first}\n{second}\nleader {{:leader :n2}}\n{third}\nleader {{:leader :n3}}"
        );
        let aims = Aims::of(&plan, &Story::foreign().tell(&steps));
        assert_eq!(aims.states, [(State::LeaderChanged, 2)].into());
        assert_eq!(
            aims.describe().unwrap(),
            "1 of 3 scenarios reached their state; crash-after-snapshot cannot show \
             snapshot-installed without events.snapshot_installed; \
             failover did not reach the state leader-changed"
        );
    }
}
