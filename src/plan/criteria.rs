//! The criteria for checking a history: a consistency model, specialised checks, or both.

use checkers::{Analysis, Consistency, ModelKind, ModelOptions};
use histories::Value;
use workloads::Workload;

use crate::plan::Plan;
use crate::plan::of_maelstrom::SYSTEM;

/// The model and checks that a history must satisfy.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Criteria {
    /// The model against which the history must be linearizable, if any.
    pub model: Option<ModelOptions>,
    /// The specialised checks.
    pub analyses: Vec<Analysis>,
    /// The initial value, for checks that need one.
    pub initial: Option<Value>,
    /// The consistency models for transactions. If empty, those recorded in the history apply.
    pub consistency: Vec<Consistency>,
}

impl Criteria {
    /// Creates criteria with only this model.
    pub fn of_model(model: ModelOptions) -> Self {
        Criteria {
            initial: model.initial.clone(),
            model: Some(model),
            ..Criteria::default()
        }
    }

    /// Whether any of its checks is about transactions.
    pub fn has_transactions(&self) -> bool {
        self.analyses.iter().any(|one| one.is_of_transactions())
    }

    /// Returns whether keys can be checked independently.
    pub(crate) fn is_by_key(&self) -> bool {
        use Analysis::{
            Bank, Counter, FinalCounter, LeaderElection, Lock, Log, Queue, Set, UnorderedQueue,
            Watch,
        };
        let is_local = |it: &Analysis| {
            matches!(
                it,
                Bank | Counter
                    | FinalCounter
                    | LeaderElection
                    | Lock
                    | Log
                    | Queue
                    | Set
                    | UnorderedQueue
                    | Watch
            )
        };
        self.analyses.iter().all(is_local)
            && self
                .model
                .as_ref()
                .is_none_or(|it| it.kind != ModelKind::MultiRegister)
    }

    /// Returns whether this model is used.
    pub(crate) fn has_model(&self, kind: ModelKind) -> bool {
        self.model.as_ref().is_some_and(|model| model.kind == kind)
    }

    /// Returns whether the bank model or the bank check is used.
    pub fn is_of_bank(&self) -> bool {
        self.has_model(ModelKind::Bank) || self.analyses.contains(&Analysis::Bank)
    }

    /// Returns whether the model or a check sums values.
    pub fn needs_numbers(&self) -> bool {
        let sums = [Analysis::Counter, Analysis::FinalCounter];
        let is_counter = self.has_model(ModelKind::Counter);
        self.is_of_bank() || is_counter || self.analyses.iter().any(|one| sums.contains(one))
    }

    /// Returns the criteria for a workload and a model. An empty `model` means no model. An unknown
    /// workload has no specialised checks.
    ///
    /// # Errors
    /// Fails if the model is unknown.
    pub fn of_workload(workload: &str, model: &str) -> Result<Self, String> {
        let workload = workloads::by_name(workload).ok();
        let initial = workload.and_then(|workload| workload.initial());
        let model = match model {
            "" => None,
            name => {
                let kind: ModelKind = name.parse().map_err(|error| format!("{error}"))?;
                // A workload's initial value only fits the workload's own model.
                let is_own = workload.is_some_and(|workload| workload.model() == Some(name));
                Some(ModelOptions {
                    initial: initial.clone().filter(|_| is_own),
                    ..ModelOptions::new(kind)
                })
            }
        };
        let names = workload.map_or(&[][..], |workload| workload.checks());
        let analyses = names.iter().map(|name| name.parse());
        let analyses: Result<Vec<Analysis>, _> = analyses.collect();
        Ok(Criteria {
            model,
            analyses: analyses.map_err(|error| error.to_string())?,
            initial,
            ..Criteria::default()
        })
    }

    /// Returns the criteria for a run of this system. Maelstrom workloads have their own checks,
    /// even if they share a name with a built-in workload.
    ///
    /// # Errors
    /// As [`Criteria::of_workload`].
    pub fn of_run(system: &str, workload: &str, model: &str) -> Result<Self, String> {
        if system != SYSTEM {
            return Criteria::of_workload(workload, model);
        }
        let workload = maelstrom::Challenge::by_name(workload);
        let names = workload.map_or(&[][..], |workload| workload.checks());
        let analyses: Result<Vec<Analysis>, _> = names.iter().map(|name| name.parse()).collect();
        let kind: Option<ModelKind> = match model {
            "" => None,
            name => Some(name.parse().map_err(|error| format!("{error}"))?),
        };
        Ok(Criteria {
            model: kind.map(ModelOptions::new),
            analyses: analyses.map_err(|error| error.to_string())?,
            ..Criteria::default()
        })
    }

    /// Returns the criteria for a plan.
    ///
    /// # Errors
    /// Fails if the plan's model is unknown.
    pub fn of_plan(plan: &Plan) -> Result<Self, String> {
        Criteria::of_run(&plan.system.name, &plan.workload.name, &plan.check.model)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_workload_has_a_model_or_a_check() {
        for workload in workloads::ALL {
            let model = workload.model().unwrap_or_default();
            let criteria = Criteria::of_workload(workload.name(), model).expect("names are known");
            assert_eq!(criteria.model.is_some(), workload.model().is_some());
            assert_eq!(criteria.analyses.len(), workload.checks().len());
            let any = criteria.model.is_some() || !criteria.analyses.is_empty();
            assert!(any, "{}", workload.name());
        }
        let unknown = Criteria::of_workload("register", "regster").expect_err("no model");
        assert!(unknown.contains("no model is named"), "{unknown}");
        for workload in &maelstrom::CHALLENGES {
            let model = workload.model().unwrap_or_default();
            let criteria = Criteria::of_run(SYSTEM, workload.name(), model).expect("known");
            assert!(criteria.model.is_some() || !criteria.analyses.is_empty());
        }
        let foreign = Criteria::of_workload("somebody's", "").expect("nothing is wrong");
        assert_eq!(foreign, Criteria::default());
    }
}
