//! The states that the runs of a cell reached, and those that they did not.

use std::collections::BTreeMap;

use faults::scenario::State;
use serde::{Deserialize, Serialize};

use crate::search::run_summary::RunSummary;
use crate::units::amount;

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

    /// Returns a line for the states that were reached, those that were not, and those that cannot
    /// be told. Returns none for a cell without scenarios.
    pub(super) fn lines(states: &BTreeMap<State, Reach>) -> Vec<String> {
        let mut lists = ["reached", "not reached", "that the definition cannot show"]
            .map(|it| (it, Vec::new()));
        for (state, reach) in states {
            let (list, text) = match (reach.reached, &reach.needs) {
                (count @ 1.., _) => (0, format!("{state} {count}")),
                (0, None) => (1, format!("{state} ({})", amount(reach.aimed, "attempt"))),
                (0, Some(field)) => (2, format!("{state} (needs {field})")),
            };
            lists[list].1.push(text);
        }
        let has_scenes = states.values().any(|it| it.aimed > 0);
        let lists = lists
            .iter()
            .filter(|(_, list)| has_scenes && !list.is_empty());
        (lists.map(|(what, list)| format!("states {what}: {}", list.join(", ")))).collect()
    }
}

#[cfg(test)]
mod tests {
    use faults::scenario::Scenario;

    use super::*;
    use crate::search::campaign::Summary;
    use crate::search::campaign::report::render;

    #[test]
    fn states_are_counted_over_stored_runs() {
        let run = RunSummary {
            scenarios: vec![Scenario::Failover, Scenario::SecondVote, Scenario::TornLog],
            reached: vec![true, false, false],
            states: [(State::LeaderChanged, 3)].into(),
            unshown: [(State::VoterRestarted, "events.vote".to_owned())].into(),
            ..RunSummary::default()
        };
        // An earlier release did not look for states, so its run missed none.
        let earlier = RunSummary {
            scenarios: vec![Scenario::RestartAll],
            ..RunSummary::default()
        };
        let mut summary = Summary::new(1, 3, Vec::new());
        for run in [&run, &earlier, &run] {
            summary.add(serde_json::from_value(serde_json::json!(run)).unwrap());
        }
        let expected = "states reached: leader-changed 6
states not reached: write-torn (2 attempts)
states that the definition cannot show: voter-restarted (needs events.vote)";
        let text = render(&summary);
        assert!(expected.lines().all(|it| text.contains(it)), "{text}");
        let json = serde_json::json!(summary);
        assert_eq!(json["states"][""]["leader-changed"]["aimed"], 2);
        let stored: Summary = serde_json::from_value(json).unwrap();
        assert_eq!(stored.runs[0].scenarios.len(), 3);
    }
}
