//! Cleans up text pasted from web pages, chats and editors.

use super::error::ReadErrorKind;

/// Typographic characters and their ASCII replacements.
const LOOKALIKES: [(char, char); 7] = [
    ('\u{a0}', ' '),
    ('\u{2007}', ' '),
    ('\u{202f}', ' '),
    ('\u{200b}', ' '),
    ('“', '"'),
    ('”', '"'),
    ('„', '"'),
];

/// Prefixes of lines to ignore: Markdown code fences and comments.
const IGNORED_PREFIXES: [&str; 2] = ["```", "//"];

/// The note added to a history that needed this cleanup.
pub(super) const NOTE: &str = "lines that begin with ``` or // are ignored, and typographic spaces and quotes read as plain ones";

/// Returns true if pasting could have caused `error`.
pub(super) fn may_cause(error: &ReadErrorKind) -> bool {
    matches!(
        error,
        ReadErrorKind::Malformed(_) | ReadErrorKind::CutOff(_) | ReadErrorKind::Unrecognised
    )
}

/// Returns the cleaned text, or `None` if it is unchanged or not UTF-8.
pub(super) fn plain(bytes: &[u8]) -> Option<String> {
    let text = str::from_utf8(bytes).ok()?;
    let mut plain = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let is_data = !IGNORED_PREFIXES
            .iter()
            .any(|start| line.trim_start().starts_with(start));
        match is_data {
            true => plain.extend(line.chars().map(to_ascii)),
            // Lines keep their numbers.
            false => plain.push('\n'),
        }
    }
    (plain != text).then_some(plain)
}

fn to_ascii(character: char) -> char {
    let known = LOOKALIKES
        .iter()
        .find(|(lookalike, _)| *lookalike == character);
    known.map_or(character, |(_, ascii)| *ascii)
}
