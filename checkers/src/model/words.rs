//! Abbreviates values for messages.

use histories::Value;

/// Messages abbreviate values longer than this many characters.
const BRIEF_MAX: usize = 60;

/// Abbreviates a long value for a message, keeping its start and end.
pub(crate) fn brief(text: &str) -> String {
    let count = text.chars().count();
    if count <= BRIEF_MAX {
        return text.to_owned();
    }
    let half = BRIEF_MAX / 2 - 1;
    let head: String = text.chars().take(half).collect();
    let tail: String = text.chars().skip(count - half).collect();
    format!("{head}…{tail}")
}

/// Formats a value for a message, abbreviated if it is long.
pub(crate) fn show(value: &Value) -> String {
    brief(&value.to_string())
}
