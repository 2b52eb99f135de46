//! The result of a test: its coverage, or a broken law.

use std::fmt;

use super::law::Law;
use crate::model::Model;

/// The coverage of a test that found no broken law.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    cases: [u64; Law::ALL.len()],
    /// The number of generated histories that were linearizable.
    pub linearizable: u64,
    /// The number that were not.
    pub contradictory: u64,
}

impl Report {
    pub(super) fn new() -> Self {
        Report {
            cases: [0; Law::ALL.len()],
            linearizable: 0,
            contradictory: 0,
        }
    }

    /// Returns how many cases of a law were tested.
    pub fn cases(&self, law: Law) -> u64 {
        self.cases[law as usize]
    }

    /// Returns the laws with no tested case. The model lacks the hint, or no sample exercises it.
    pub fn untried(&self) -> Vec<Law> {
        let none = |law: &Law| self.cases(*law) == 0;
        Law::ALL.into_iter().filter(none).collect()
    }

    pub(super) fn count(&mut self, law: Law, cases: usize) {
        self.cases[law as usize] += cases as u64;
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for law in Law::ALL {
            writeln!(f, "{law}: {} cases", self.cases(law))?;
        }
        let (good, bad) = (self.linearizable, self.contradictory);
        write!(f, "histories: {good} linearizable, {bad} not")
    }
}

/// A law that a model breaks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LawViolation {
    /// The model.
    pub model: &'static str,
    /// The law.
    pub law: Law,
    /// The model's claim and the actual behaviour.
    pub what: String,
    /// The state involved, or the initial state of the history.
    pub state: Option<String>,
    /// The operations involved, as few as possible. Those of a history include their times.
    pub operations: Vec<String>,
}

impl LawViolation {
    pub(super) fn new<M: Model>(
        model: &M,
        law: Law,
        what: impl Into<String>,
        state: Option<&M::State>,
        operations: Vec<String>,
    ) -> Self {
        LawViolation {
            model: model.name(),
            law,
            what: what.into(),
            state: state.map(|state| model.describe_state(state)),
            operations,
        }
    }
}

impl fmt::Display for LawViolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (model, law, what) = (self.model, self.law, &self.what);
        write!(f, "the model {model} breaks the law \"{law}\": {what}")?;
        if let Some(state) = &self.state {
            write!(f, "\n  state: {state}")?;
        }
        for operation in &self.operations {
            write!(f, "\n  operation: {operation}")?;
        }
        Ok(())
    }
}

impl std::error::Error for LawViolation {}
