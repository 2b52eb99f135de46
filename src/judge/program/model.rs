//! The model whose steps a program takes.
//!
//! Its state is the set of states that the program's model can be in, which makes a
//! nondeterministic model deterministic.

use std::sync::Arc;

use checkers::{Interval, Model, ModelError, Proposal};
use histories::{Operation, Value};

use super::answers::{Answers, CallId, Question, States, sorted};
use super::protocol::brief;
use super::session::Session;
use crate::plan::model_program::MODEL_NAME;

/// The model of a session. It knows only the operations that the session has described.
pub(super) struct Asked(pub Arc<Session>);

/// Returns the states after a call, or `None` if an answer is missing.
fn after(answers: &Answers, states: &[usize], call: CallId) -> Option<States> {
    let known = &answers.call(call).steps;
    if let [only] = states {
        return known.get(only).cloned();
    }
    let next: Option<Vec<&[usize]>> = states.iter().map(|it| Some(&**known.get(it)?)).collect();
    Some(sorted(next?.concat()))
}

impl Model for Asked {
    type State = States;
    type Op = CallId;

    fn name(&self) -> &'static str {
        MODEL_NAME
    }

    fn parse(&self, operation: &Operation) -> Result<Option<CallId>, ModelError> {
        if self.0.stopped().is_some() {
            return Ok(None);
        }
        let mut answers = self.0.answers();
        let id = answers.call_of(operation).ok_or_else(|| {
            ModelError::new(MODEL_NAME, operation, "no description", "one for each")
        })?;
        let call = answers.call(id);
        Ok((!(call.is_unknown && call.about.read_only)).then_some(id))
    }

    fn part(&self, _operation: &Operation, call: &CallId) -> Option<Value> {
        self.0.answers().call(*call).about.key.clone()
    }

    fn initial(&self, _part: Option<&Value>) -> States {
        self.0.answers().initial.clone()
    }

    fn step(&self, states: &States, call: &CallId) -> Option<States> {
        if self.0.stopped().is_some() {
            return None;
        }
        let known = after(&self.0.answers(), states, *call);
        let next = known.or_else(|| {
            self.foresee_steps(&[(states, call)]);
            after(&self.0.answers(), states, *call)
        });
        next.filter(|next| !next.is_empty())
    }

    /// A read of a nondeterministic model rules out states, and so changes the set.
    fn is_observer(&self, call: &CallId) -> bool {
        let answers = self.0.answers();
        answers.call(*call).about.read_only && !answers.abilities.is_nondeterministic
    }

    fn describe(&self, call: &CallId) -> String {
        let answers = self.0.answers();
        let call = answers.call(*call);
        brief(call.about.text.as_ref().unwrap_or(&call.text))
    }

    fn describe_state(&self, states: &States) -> String {
        if self.0.answers().abilities.shows {
            self.0
                .ask(states.iter().copied().map(Question::Show).collect());
        }
        format!("the state is {}", self.0.answers().show(states))
    }

    fn state_bytes(&self, states: &States) -> usize {
        size_of::<States>() + size_of_val(&**states)
    }

    /// The search of a refuted part has tried each call wherever it can take effect. If that always
    /// led to one state, an explanation can begin there. No verdict rests on this.
    fn leaves(&self, call: &CallId, _among: &[&CallId]) -> Option<States> {
        let answers = self.0.answers();
        let call = answers.call(*call);
        let mut refuted = answers.refuted.iter();
        refuted.find(|part| part.is_none() || **part == call.about.key)?;
        let mut left = call.steps.values().filter(|next| !next.is_empty());
        let first = left.next()?;
        left.all(|next| next == first).then(|| first.clone())
    }

    fn is_external(&self) -> bool {
        true
    }

    fn foresee_steps(&self, steps: &[(&States, &CallId)]) {
        let answers = self.0.answers();
        let steps = steps
            .iter()
            .flat_map(|&(states, &call)| states.iter().map(move |&state| (state, call)));
        let mut unasked = Vec::from_iter(
            steps.filter(|(state, call)| !answers.call(*call).steps.contains_key(state)),
        );
        drop(answers);
        unasked.sort_unstable();
        unasked.dedup();
        if self.0.goes_on() && !unasked.is_empty() {
            self.0.ask(
                unasked
                    .into_iter()
                    .map(|(state, call)| Question::Step(state, call))
                    .collect(),
            );
        }
    }

    fn propose(&self, parts: &[Vec<Interval<CallId>>]) -> Vec<Proposal> {
        self.0.search(parts)
    }

    fn refuted(&self, part: Option<&Value>) {
        self.0.confirm(part);
    }
}
