//! The error of everything that a user can get wrong or a machine can refuse.

use std::fmt::{self, Display};
use std::sync::Arc;

/// A result with an [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Who has to act on an error. The place that finds the error decides, not the one that catches it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An option or an input file cannot be used. The command exits with 2.
    Usage,
    /// The machine or the system under test did not do what was needed. The command exits with 4.
    Failed,
}

/// What failed, why, and what to do. It displays as `MESSAGE: SOURCE (hint: HINT)`.
#[derive(Debug, Clone)]
pub struct Error {
    kind: ErrorKind,
    message: String,
    hint: Option<String>,
    source: Option<Arc<dyn std::error::Error + Send + Sync>>,
}

impl Error {
    /// Creates an error without a hint or a source.
    pub fn new(kind: ErrorKind, message: impl Display) -> Self {
        Error {
            kind,
            message: message.to_string(),
            hint: None,
            source: None,
        }
    }

    /// Creates an error of the kind [`ErrorKind::Usage`].
    pub fn usage(message: impl Display) -> Self {
        Error::new(ErrorKind::Usage, message)
    }

    /// Creates an error of the kind [`ErrorKind::Failed`].
    pub fn failed(message: impl Display) -> Self {
        Error::new(ErrorKind::Failed, message)
    }

    /// Says what the user can do.
    #[must_use]
    pub fn with_hint(mut self, hint: impl Display) -> Self {
        self.hint = Some(hint.to_string());
        self
    }

    /// Says which error caused this one.
    #[must_use]
    pub fn with_source(mut self, source: impl std::error::Error + Send + Sync + 'static) -> Self {
        self.source = Some(Arc::new(source));
        self
    }

    /// Puts what was being done, or where, before the message.
    #[must_use]
    pub fn within(mut self, context: impl Display) -> Self {
        self.message = format!("{context}: {}", self.message);
        self
    }

    /// Returns who has to act.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Returns what failed, without the source and the hint.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns what the user can do, if that is known.
    pub fn hint(&self) -> Option<&str> {
        self.hint.as_deref()
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        if let Some(source) = &self.source {
            write!(f, ": {source}")?;
        }
        match &self.hint {
            Some(hint) => write!(f, " (hint: {hint})"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(self.source.as_deref()?)
    }
}

/// For parsers that return their error as text.
impl From<Error> for String {
    fn from(error: Error) -> Self {
        error.to_string()
    }
}

/// Turns the error of a library into an [`Error`] that has it as its source.
pub trait Context<T> {
    /// Blames an option or an input file.
    fn or_usage(self, what: impl Display) -> Result<T>;

    /// Blames the machine or the system under test.
    fn or_failed(self, what: impl Display) -> Result<T>;
}

impl<T, E: std::error::Error + Send + Sync + 'static> Context<T> for Result<T, E> {
    fn or_usage(self, what: impl Display) -> Result<T> {
        self.map_err(|source| Error::usage(what).with_source(source))
    }

    fn or_failed(self, what: impl Display) -> Result<T> {
        self.map_err(|source| Error::failed(what).with_source(source))
    }
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;
    use std::io;

    use super::*;

    #[test]
    fn context_keeps_the_kind_the_source_and_the_hint() {
        let read: io::Result<()> = Err(io::Error::new(io::ErrorKind::NotFound, "no such file"));
        let error = read.or_usage("failed to read a.toml").expect_err("fails");
        let error = error.with_hint("create it").within("cell 2");
        assert_eq!(
            error.to_string(),
            "cell 2: failed to read a.toml: no such file (hint: create it)"
        );
        assert_eq!(error.kind(), ErrorKind::Usage);
        assert!(error.source().is_some_and(|it| it.is::<io::Error>()));
    }
}
