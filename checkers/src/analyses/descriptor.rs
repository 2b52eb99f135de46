//! What the rest of Whitewater needs to know about an analysis.

use histories::{Operations, Value};

use super::context::AnalysisContext;
use crate::models::{ModelKind, Object};
use crate::results::{Check, Pattern};

/// Kinds of anomalies, each with the pattern that it is an instance of.
pub(crate) type Patterns = &'static [(&'static str, Pattern)];

/// The properties of an analysis. None has a default.
pub(crate) struct Descriptor {
    /// The name on the command line and in reports.
    pub name: &'static str,
    pub check: fn(&Operations<'_>, &AnalysisContext<'_>) -> Check,
    pub object: Object,
    /// Whether it checks transactions against consistency models.
    pub is_of_transactions: bool,
    /// Whether the operations of different keys can be checked apart.
    pub is_by_key: bool,
    /// A model whose linearizable histories pass the analysis.
    pub implied_by: Option<ModelKind>,
    pub start: Start,
    /// The operations that never change the state. All others count as updates.
    pub reads: &'static [&'static str],
    pub patterns: Patterns,
}

/// The initial values that an analysis can start from. Nil is always one.
#[derive(Clone, Copy)]
pub(crate) enum Start {
    /// It takes any value into account, or does not depend on one.
    Any,
    Number,
    Empty,
}

impl Start {
    /// Says what to pass instead, if the analysis would have to ignore the initial value.
    pub(crate) fn hint_against(self, initial: &Value) -> Option<&'static str> {
        match (self, initial) {
            (Start::Any, _) | (_, Value::Nil) | (Start::Number, Value::Int(_)) => None,
            (Start::Number, _) => Some("give --initial a whole number, or omit it"),
            (Start::Empty, Value::List(elements)) if elements.is_empty() => None,
            (Start::Empty, Value::Map(entries)) if entries.is_empty() => None,
            (Start::Empty, _) => {
                Some("it assumes an empty start: omit --initial, or check with --model alone")
            }
        }
    }
}
