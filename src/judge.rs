//! Runs all checks on a history and builds the report. The worst verdict wins.
//!
//! A history is read once into a `Record`. Each of the `checks` judges that record, and the `rules`
//! then amend results that would blame the system unfairly. Any of the run's `obligations` that no
//! check has discharged makes the verdict `unknown`.

pub(crate) mod accepted;
pub(crate) mod certificates;
pub(crate) mod checks;
pub(crate) mod coverage;
pub(crate) mod crashes;
pub(crate) mod diagnosis;
mod failed_writes;
pub(crate) mod growth;
pub(crate) mod judgement;
pub(crate) mod live;
mod losses;
pub(crate) mod moment;
pub(crate) mod obligations;
pub(crate) mod outcome;
pub(crate) mod parts;
mod program;
pub(crate) mod promise;
pub(crate) mod record;
pub(crate) mod repetition;
pub(crate) mod roles;
mod rules;
mod spans;
#[cfg(test)]
pub(crate) mod story;
#[cfg(test)]
mod tests;
pub(crate) mod timings;
pub(crate) mod values;
pub(crate) mod violations;
pub(crate) mod words;

/// Checks a short history by the model or the model program alone. Returns `None` if there is neither.
///
/// # Errors
/// Fails if the model cannot read an operation, or its program fails.
pub(crate) fn by_model(
    criteria: &crate::plan::criteria::Criteria,
    history: &histories::History,
) -> basics::Result<Option<checkers::Judgement>> {
    let (limits, cancel) = (checkers::Limits::default(), checkers::Cancel::new());
    Ok(match (&criteria.program, &criteria.model) {
        (Some(model), _) => Some(program::linearizability(model, history, &limits, &cancel)?),
        (_, Some(model)) => Some(checkers::judge::linearizability(
            &history.operations(),
            model,
            &limits,
            &cancel,
        )?),
        (None, None) => None,
    })
}
