//! Cleans up text pasted from web pages, chats, terminals and editors.

use super::error::ReadErrorKind;
use crate::envelope::without_colours;
use crate::patterns::lines;
use crate::scanner::lookalike;

/// What opens and closes a block of code in Markdown.
const FENCE: &str = "```";

/// Prefixes of lines to ignore: code fences, comments and shell prompts.
const IGNORED_PREFIXES: [&str; 3] = [FENCE, "//", "$ "];

/// The note added to a history that needed this cleanup.
pub(super) const NOTE: &str = "read as pasted text: comments, prompts, colours, quote marks and what surrounds a block of code \
     are ignored, and typographic spaces and quotes read as plain ones";

/// Returns true if pasting could have caused `error`.
pub(super) fn may_cause(error: &ReadErrorKind) -> bool {
    matches!(
        error,
        ReadErrorKind::Malformed(_) | ReadErrorKind::CutOff(_) | ReadErrorKind::Unrecognised
    )
}

/// Returns the cleaned text, or `None` if it is unchanged.
pub(super) fn plain(text: &str) -> Option<String> {
    let is_fence = |line: &str| line.trim_start().starts_with(FENCE);
    // With more or fewer fences, it is not certain which side of them has the history.
    let is_fenced = lines(text).filter(|line| is_fence(line)).count() == 2;
    let mut is_outside = is_fenced;
    let mut plain = String::with_capacity(text.len());
    for line in lines(text) {
        is_outside ^= is_fenced && is_fence(line);
        let line = without_colours(line);
        // The marks of a quotation, and of a record in a sequence of JSON texts.
        let line = line.trim_start_matches(['>', '\u{1e}']);
        let is_prose = is_outside && !line.contains(['{', '\t']);
        match is_prose || is_ignored(line) {
            // Lines keep their numbers.
            true => plain.push('\n'),
            false if line.is_ascii() => plain.push_str(line),
            false => plain.extend(line.chars().map(|c| lookalike(c).unwrap_or(c))),
        }
    }
    (plain != text).then_some(plain)
}

fn is_ignored(line: &str) -> bool {
    let line = line.trim_start_matches([' ', '\t']);
    // `#` also starts EDN's tags and sets, and the last line may be a tag that is cut off.
    let is_comment = line.starts_with('#')
        && line.ends_with('\n')
        && !line.starts_with("#_")
        && !line.contains(['{', '}', '[', ']', '"']);
    is_comment || IGNORED_PREFIXES.iter().any(|start| line.starts_with(start))
}
