//! Reads the initial value of a model.

use histories::Value;
use thiserror::Error;

/// An initial value that a model cannot start from.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("the model {model} cannot start from {initial} (hint: give {expected})")]
pub struct InitialError {
    /// The model.
    pub model: &'static str,
    /// The rejected value.
    pub initial: String,
    /// A description of the accepted values.
    pub expected: &'static str,
}

impl From<InitialError> for basics::Error {
    fn from(error: InitialError) -> Self {
        let (model, initial) = (error.model, error.initial);
        basics::Error::usage(format!("the model {model} cannot start from {initial}"))
            .with_hint(format!("give {}", error.expected))
    }
}

pub(super) fn or_nil(initial: Option<&Value>) -> Value {
    initial.cloned().unwrap_or_default()
}

/// Converts an initial value with `parse`, which returns `None` if it is not as `expected`. No
/// value, or nil, gives the default.
pub(super) fn parse_initial<T: Default>(
    model: &'static str,
    initial: Option<&Value>,
    expected: &'static str,
    parse: impl FnOnce(&Value) -> Option<T>,
) -> Result<T, InitialError> {
    match initial {
        None | Some(Value::Nil) => Ok(T::default()),
        Some(value) => parse(value).ok_or_else(|| InitialError {
            model,
            initial: value.to_string(),
            expected,
        }),
    }
}
