//! Puts untrusted text into Markdown.

use crate::terminal::one_line;

/// The fence is longer than any run of backticks in the text.
pub(crate) fn fenced(language: &str, text: &str) -> String {
    let longest = text.split(|it| it != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}{language}\n{}\n{fence}", text.trim_end())
}

pub(crate) fn escaped(text: &str) -> String {
    let escape = |it: char| {
        "\\`*_[<@&|"
            .contains(it)
            .then_some('\\')
            .into_iter()
            .chain([it])
    };
    one_line(text).chars().flat_map(escape).collect()
}
