//! Message helpers for the linearizability check.

use histories::Value;

use crate::model::brief;
use crate::results::Check;

/// The check's name.
pub(crate) const NAME: &str = "linearizability";
/// Says that work after the verdict used up its steps.
pub(crate) const CUT_SHORT: &str = "cut short to save time (`check --all` takes longer)";

/// Returns the prefix for messages about one part.
pub(crate) fn name_of(key: Option<&Value>) -> String {
    match key {
        None | Some(Value::Nil) => String::new(),
        // The key of joined parts is a list of their keys.
        Some(key) => format!("key {}: ", brief(&key.to_string())),
    }
}

/// Returns the result for a violation.
pub(crate) fn violated(reason: String) -> Check {
    Check::invalid(NAME, reason)
}

/// Returns the result for a disagreement between engines.
pub(crate) fn disagreement(reason: String) -> Check {
    Check::unknown(NAME, reason).with_hint("this is a defect of the checker: please report it")
}
