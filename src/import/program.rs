//! Chooses a model program, which gets the operations as they were recorded.

use basics::Result;
use histories::History;

use super::choice::Choice;
use super::input::Form;
use crate::plan::criteria::Criteria;
use crate::plan::model_program::{MODEL_NAME, ModelProgram};

/// Returns the choice of the program that `command` starts.
pub(super) fn choose(command: &str, history: &History, form: Form) -> Result<Choice> {
    let program = Some(ModelProgram::parse(command)?);
    // A run that a program has judged gets the same checks again.
    let of_run = match &history.header.run {
        Some(run) if run.model == MODEL_NAME => Criteria::of_run(&run.system, &run.workload, "")?,
        _ => Criteria::default(),
    };
    Ok(Choice {
        criteria: Criteria { program, ..of_run },
        form,
        ..Choice::default()
    })
}
