//! Finds the value of `[vary.options]` with which nodes pass the relay of plain mode by, such as a
//! transport over UDP. The campaign then does without that value, and keeps its partitions.

use std::collections::BTreeSet;
use std::sync::Arc;

use systems::definition::Definition;

use super::Planner;
use crate::plan::format::Plan;
use crate::search::run_summary::RunSummary;

/// An option and its value.
type Choice = (String, String);

#[derive(Debug, Default)]
pub(super) struct Leaks {
    /// The choices of the runs whose relay has carried everything.
    sound: BTreeSet<Choice>,
    /// The choices that all leaking runs had, and no other. `None` before the first leak.
    suspects: Option<BTreeSet<Choice>>,
    avoided: BTreeSet<Choice>,
}

impl Leaks {
    /// Takes in a run with these choices.
    fn learn(&mut self, choices: BTreeSet<Choice>, has_leaked: bool) {
        match (&mut self.suspects, has_leaked) {
            (_, false) => self.sound.extend(choices),
            (Some(suspects), true) => suspects.retain(|suspect| choices.contains(suspect)),
            (None, true) => self.suspects = Some(choices),
        }
        let is_settled = |suspects: &mut BTreeSet<Choice>| {
            suspects.retain(|suspect| !self.sound.contains(suspect));
            // Without a sound run, the nodes may leak whatever is chosen.
            suspects.len() == 1 && !self.sound.is_empty()
        };
        self.avoided
            .extend(self.suspects.take_if(is_settled).into_iter().flatten());
    }

    pub(super) fn remarks(&self) -> impl Iterator<Item = String> {
        self.avoided.iter().map(|(option, value)| {
            format!("later runs go without {option}={value}, since its traffic passes the relay of plain mode by")
        })
    }

    /// Returns whether the leaks so far may be due to a choice.
    pub(crate) fn are_avoidable(&self) -> bool {
        match &self.suspects {
            Some(suspects) => !suspects.is_empty(),
            None => !self.avoided.is_empty(),
        }
    }

    /// Takes the avoided values out of those that vary.
    pub(crate) fn narrow(&self, mut definition: Arc<Definition>) -> Arc<Definition> {
        for (option, avoided) in &self.avoided {
            if let Some(values) = Arc::make_mut(&mut definition).vary.options.get_mut(option) {
                values.retain(|value| value != avoided);
            }
        }
        definition
    }
}

impl Planner {
    /// Takes in whether a run's nodes passed the relay by. Returns whether they did, and later runs may not.
    pub(in crate::search::campaign) fn learn_leak(
        &mut self,
        run: &RunSummary,
        plan: &Plan,
        has_leaked: bool,
    ) -> bool {
        let is_sound = run
            .exercised_kinds()
            .any(faults::kinds::Kind::needs_only_connections);
        let (Ok(definition), true) = (plan.system.definition(), has_leaked || is_sound) else {
            return false;
        };
        let mut choices = BTreeSet::from_iter(plan.system.options.clone());
        choices.retain(|(option, value)| {
            let mut listed = definition.vary.options.get(option).into_iter().flatten();
            !self.space.base.system.options.contains_key(option)
                && listed.any(|other| other != value)
        });
        self.lessons.leaks.learn(choices, has_leaked);
        has_leaked && self.lessons.leaks.are_avoidable()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each run is its values, and `!` if it leaks. Returns the culprits, and whether leaks seem avoidable.
    fn after(runs: &str) -> (String, bool) {
        let mut leaks = Leaks::default();
        for run in runs.split(' ') {
            let values = run.trim_end_matches('!').chars().enumerate();
            let choices = values.map(|(option, value)| (option.to_string(), value.to_string()));
            leaks.learn(choices.collect(), run.ends_with('!'));
        }
        let culprits = leaks.avoided.iter().map(|(_, value)| &**value);
        (culprits.collect(), leaks.are_avoidable())
    }

    #[test]
    fn only_a_value_that_alone_explains_the_leaks_is_avoided() {
        for (runs, culprits, are_avoidable) in [
            ("ta tb", "", false),
            ("ua!", "", true),
            ("ua! ub!", "", true),
            ("ua! tb", "", true),
            ("ua! ub! tb", "u", true),
            ("ta ua!", "u", true),
            ("ta ua! tb!", "ub", true),
            ("ua! tb!", "", false),
            ("ta ta!", "", false),
            ("!", "", false),
        ] {
            assert_eq!(after(runs), (culprits.into(), are_avoidable), "{runs}");
        }
    }
}
