//! Escapes, shortens and wraps untrusted text for a 100-column terminal.

use std::borrow::Cow;

use textwrap::core::Word;
use textwrap::{WordSeparator, WordSplitter};

/// The assumed terminal width.
pub(crate) const COLUMNS: usize = 100;

/// The most that one line repeats of a name, a value or a reason.
const LINE_BYTES_MAX: usize = 2_000;
/// The same for a message with quoted lines.
const MESSAGE_BYTES_MAX: usize = 16_000;

/// What GitHub Actions, Azure Pipelines and TeamCity take for a command anywhere in a line.
const COMMAND_MARKS: [&str; 3] = ["##[", "##vso[", "##teamcity["];

/// Escapes control characters other than newline, bidirectional controls and all else that XML
/// forbids, e.g. as `\u{1b}`. A tab becomes spaces.
///
/// Values, node names and log lines may contain any of them.
pub(crate) fn harmless(text: &str) -> Cow<'_, str> {
    shown(text, |character| match character {
        // Logs and stack traces are indented with tabs.
        '\t' => "    ".to_owned(),
        _ => character.escape_unicode().to_string(),
    })
}

/// Like `harmless`, but for whole lines on their way to a job's log: none remains a command to the
/// CI system. Only here is it known what starts a line, since wrapping can put any word there.
pub(crate) fn inert(lines: &str) -> String {
    without_commands(lines, "\\u{23}", "\\u{3a}")
}

/// Like `inert`, but uses character references, which preserve the document's meaning.
pub(crate) fn inert_xml(xml: &str) -> String {
    without_commands(xml, "&#35;", "&#58;")
}

fn without_commands(lines: &str, hash: &str, colon: &str) -> String {
    let lines = without_marks(harmless(lines), hash);
    let line = |line: &str| {
        // GitHub's runner skips blanks, and may skip invisible characters.
        let start = line.trim_start_matches(|it: char| it == ' ' || !it.is_ascii());
        match start.starts_with("::") {
            true => line.replacen(':', colon, 1),
            false => line.to_owned(),
        }
    };
    lines.split_inclusive('\n').map(line).collect()
}

/// Escapes the second `#` of each command mark.
fn without_marks<'a>(mut text: Cow<'a, str>, escape: &str) -> Cow<'a, str> {
    for mark in COMMAND_MARKS {
        if text.contains(mark) {
            text = text
                .replace(mark, &format!("#{escape}{}", &mark[2..]))
                .into();
        }
    }
    text
}

/// Removes the middle of text beyond a length. The end is kept because it holds the hint.
fn abridged(text: &str, bytes: usize) -> Cow<'_, str> {
    if text.len() <= bytes {
        return Cow::Borrowed(text);
    }
    // The rest is room for the note, so that abridged text is not abridged again.
    let kept = bytes * 2 / 5;
    let (from, to) = (
        text.floor_char_boundary(kept),
        text.ceil_char_boundary(text.len() - kept),
    );
    format!(
        "{}…({} bytes more)…{}",
        &text[..from],
        to - from,
        &text[to..]
    )
    .into()
}

/// Like `harmless`, but also escapes newlines, so that a name or value cannot forge an output line.
/// Text of more than 2,000 bytes loses its middle.
pub(crate) fn one_line(text: &str) -> String {
    harmless(&abridged(text, LINE_BYTES_MAX)).replace('\n', "\\n")
}

/// Like `one_line`, but keeps the newlines before indented lines, which messages use for quotes.
pub(crate) fn one_message(text: &str) -> String {
    let lines: Vec<String> = text.split("\n ").map(one_line).collect();
    abridged(&lines.join("\n "), MESSAGE_BYTES_MAX).into_owned()
}

/// Like `harmless`, but uses JSON escapes, which preserve the document's meaning.
pub(crate) fn harmless_json(text: &str) -> Cow<'_, str> {
    let text = shown(text, |character| format!("\\u{:04x}", u32::from(character)));
    without_marks(text, "\\u0023")
}

fn shown(text: &str, escape: impl Fn(char) -> String) -> Cow<'_, str> {
    if !text.contains(is_terminal_control) {
        return Cow::Borrowed(text);
    }
    let mut shown = String::with_capacity(text.len() + 16);
    for character in text.chars() {
        match is_terminal_control(character) {
            true => shown.push_str(&escape(character)),
            false => shown.push(character),
        }
    }
    Cow::Owned(shown)
}

/// Returns whether a terminal interprets this character or XML forbids it. All such characters are
/// below U+10000.
fn is_terminal_control(character: char) -> bool {
    let is_bidi_control = matches!(
        character,
        '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
    );
    let is_no_character = matches!(character, '\u{fffe}' | '\u{ffff}');
    is_bidi_control || is_no_character || character.is_control() && character != '\n'
}

/// Returns the display width in columns.
pub(crate) fn width(text: &str) -> usize {
    textwrap::core::display_width(text)
}

/// Shortens text to `columns` by removing its middle. The end is kept because it holds a read's
/// result.
pub(crate) fn shortened(text: &str, columns: usize) -> Cow<'_, str> {
    if width(text) <= columns {
        return Cow::Borrowed(text);
    }
    // Characters without width would make the loops below quadratic.
    let text = &*abridged(text, LINE_BYTES_MAX.max(columns * 16));
    let (half, mut shown) = (columns / 2, String::new());
    for character in text.chars() {
        shown.push(character);
        if width(&shown) > half {
            shown.pop();
            break;
        }
    }
    let room = columns.saturating_sub(width(&shown) + 1);
    let mut end = text.len();
    for (at, _) in text.char_indices().rev() {
        if width(&text[at..]) > room {
            break;
        }
        end = at;
    }
    shown.push('…');
    shown.push_str(&text[end..]);
    Cow::Owned(shown)
}

/// Wraps `one_line` of the text to the terminal width, with a hanging indent after `before`.
pub(crate) fn hanging(before: &str, text: &str) -> String {
    let (before, text) = (&one_line(before), &one_line(text));
    let below = " ".repeat(width(before));
    let options = wrapping(COLUMNS)
        .initial_indent(before)
        .subsequent_indent(&below);
    let mut lines = textwrap::wrap(text, options).join("\n");
    lines.push('\n');
    lines
}

/// Breaks lines only at single spaces. A break would hide how many spaces a value has in a row.
pub(crate) fn wrapping<'a>(columns: usize) -> textwrap::Options<'a> {
    let words = WordSeparator::Custom(|line| {
        let is_single =
            |at: &usize| !line[..*at].ends_with(' ') && !line[at + 1..].starts_with(' ');
        let spaces = line.match_indices(' ').map(|it| it.0).filter(is_single);
        let ends = Vec::from_iter(
            [0].into_iter()
                .chain(spaces.map(|at| at + 1))
                .chain([line.len()]),
        );
        Box::new((1..ends.len()).map(move |at| Word::from(&line[ends[at - 1]..ends[at]])))
    });
    textwrap::Options::new(columns)
        .word_separator(words)
        .word_splitter(WordSplitter::NoHyphenation)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        let rows = [
            ("plain, äöü 日本\nnext", "plain, äöü 日本\nnext"),
            ("\u{1b}[2J", "\\u{1b}[2J"),
            ("a\tb\rc\u{7f}", "a    b\\u{d}c\\u{7f}"),
            ("\u{9b}31m", "\\u{9b}31m"),
            ("\u{202e}abc\u{2066}", "\\u{202e}abc\\u{2066}"),
        ];
        for (text, shown) in rows {
            assert_eq!(harmless(text), shown);
        }
        let value = "\u{1b}\u{9b}\u{202e} \u{7f} ü";
        let json = serde_json::to_string_pretty(&[value]).expect("a text");
        let shown = harmless_json(&json);
        assert!(!shown.contains(is_terminal_control), "{shown}");
        let again: Vec<String> = serde_json::from_str(&shown).expect("JSON");
        assert_eq!(again, [value]);
    }

    #[test]
    fn no_line_remains_a_command() {
        for (text, shown) in [
            ("a\n::error::b", "a\n\\u{3a}:error::b"),
            (
                " \u{a0}\u{200b}::error::b",
                " \u{a0}\u{200b}\\u{3a}:error::b",
            ),
            ("a\r::error::b", "a\\u{d}::error::b"),
            ("a ###[error]b", "a ##\\u{23}[error]b"),
            ("at ::1, in a::b ## c\n", "at ::1, in a::b ## c\n"),
        ] {
            assert_eq!(inert(text), shown);
        }
        assert_eq!(inert_xml("<a>##[b]\n::c</a>"), "<a>#&#35;[b]\n&#58;:c</a>");
        let json = harmless_json("\"##vso[a] ##[b]\"");
        assert_eq!(inert(&json), json);
        assert_eq!(
            serde_json::from_str::<String>(&json).expect("JSON"),
            "##vso[a] ##[b]"
        );
    }

    #[test]
    fn long_text_keeps_its_ends() {
        for middle in ["ü", "\u{301}", "\n "] {
            let text = format!("start{}end", middle.repeat(1 << 16));
            for shown in [
                one_line(&text),
                one_message(&text),
                shortened(&format!("{text} the end"), 12).into(),
            ] {
                assert!(
                    shown.starts_with("start") && shown.ends_with("end"),
                    "{shown}"
                );
                assert!(shown.len() <= MESSAGE_BYTES_MAX);
            }
        }
    }

    #[test]
    fn wide_text_loses_its_middle() {
        let rows = [
            ("short", 5, "short"),
            ("longer", 5, "lo…er"),
            ("日本語日本語", 12, "日本語日本語"),
            ("日本語日本語", 11, "日本…日本語"),
            ("日本語", 2, "…"),
        ];
        for (text, columns, shown) in rows {
            assert_eq!(shortened(text, columns), shown);
        }
        for columns in 0..20 {
            for text in [
                "",
                "a",
                "e\u{301}e\u{301}e\u{301}",
                "日本語日本語",
                "a日b本c語d",
            ] {
                let shown = shortened(text, columns.max(1));
                assert!(width(&shown) <= columns.max(1), "{text} in {columns}");
            }
        }
    }

    #[test]
    fn wrapped_lines_have_a_hanging_indent() {
        let text = "a few words ".repeat(20) + &"x".repeat(120);
        let lines = hanging("  - ", &text);
        assert!(lines.starts_with("  - a few"), "{lines}");
        assert!(lines.lines().skip(1).all(|line| line.starts_with("    ")));
        assert!(lines.lines().all(|line| width(line) <= COLUMNS), "{lines}");
        assert_eq!(hanging("  - ", "short"), "  - short\n");
        for before in 85..100 {
            let lines = hanging("", &format!("{} John  Smith", "x".repeat(before)));
            assert!(lines.contains("John  Smith"), "{lines}");
        }
    }
}
