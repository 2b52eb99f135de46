//! An output callback. The library leaves all printing to the command.

use std::fmt;
use std::sync::Arc;

/// A callback that displays lines of text.
#[derive(Clone)]
pub struct Print(Arc<dyn Fn(&str) + Send + Sync>);

impl Print {
    /// Wraps a function that displays one line.
    pub fn new(print: impl Fn(&str) + Send + Sync + 'static) -> Self {
        Print(Arc::new(print))
    }

    /// Shows a line.
    pub(crate) fn line(&self, line: &str) {
        (self.0)(line);
    }
}

impl fmt::Debug for Print {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Print")
    }
}
