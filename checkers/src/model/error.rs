//! The error for an operation that a model cannot parse.

use std::fmt;

use histories::Operation;

/// An operation that the model cannot parse. The model is the wrong one, or the history is broken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModelError {
    /// The index of the invocation.
    pub index: u64,
    /// Its line in the file, where known.
    pub line: Option<u32>,
    /// The model.
    pub model: &'static str,
    /// A description of the offending input.
    pub found: String,
    /// A description of the expected input.
    pub expected: String,
}

impl ModelError {
    /// Creates an error that reads "operation 5 has *found*, but the model m expects *expected*".
    pub fn new(
        model: &'static str,
        operation: &Operation,
        found: impl Into<String>,
        expected: impl Into<String>,
    ) -> Self {
        ModelError {
            index: operation.invoked.index,
            line: operation.line,
            model,
            found: found.into(),
            expected: expected.into(),
        }
    }

    /// Creates the error for an unknown operation name.
    pub(crate) fn unknown_f(model: &'static str, operation: &Operation, expected: &str) -> Self {
        let found = format!("an operation {:?}", operation.f);
        ModelError::new(model, operation, found, expected)
    }
}

impl fmt::Display for ModelError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(f, "line {line}: ")?;
        }
        write!(
            f,
            "operation {} has {}, but the model {} expects {}",
            self.index, self.found, self.model, self.expected
        )
    }
}

impl std::error::Error for ModelError {}

impl From<ModelError> for basics::Error {
    fn from(error: ModelError) -> Self {
        basics::Error::usage(error)
    }
}
