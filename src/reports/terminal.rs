//! Escapes, shortens and wraps untrusted text for a 100-column terminal.

use std::borrow::Cow;

/// The assumed terminal width.
pub const COLUMNS: usize = 100;

/// Escapes control characters other than newline, and bidirectional controls, e.g. as `\u{1b}`.
///
/// Values, node names and log lines may contain any of them.
pub fn harmless(text: &str) -> Cow<'_, str> {
    shown(text, |character| {
        format!("\\u{{{:x}}}", u32::from(character))
    })
}

/// Like `harmless`, but also escapes newlines, so that a name or value cannot forge an output line.
pub fn one_line(text: &str) -> String {
    harmless(text).replace('\n', "\\n")
}

/// Like `one_line`, but keeps the newlines before indented lines, which messages use for quotes.
pub fn one_message(text: &str) -> String {
    text.split("\n ")
        .map(one_line)
        .collect::<Vec<_>>()
        .join("\n ")
}

/// Like `harmless`, but uses JSON escapes, which preserve the document's meaning.
pub fn harmless_json(text: &str) -> Cow<'_, str> {
    shown(text, |character| format!("\\u{:04x}", u32::from(character)))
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

/// Returns whether a terminal interprets this character. All such characters are below U+10000.
fn is_terminal_control(character: char) -> bool {
    let is_bidi_control = matches!(
        character,
        '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
    );
    is_bidi_control || character.is_control() && character != '\n'
}

/// Returns the display width in columns.
pub fn width(text: &str) -> usize {
    textwrap::core::display_width(text)
}

/// Shortens text to `columns` by removing its middle. The end is kept because it holds a read's
/// result.
pub fn shortened(text: &str, columns: usize) -> Cow<'_, str> {
    if width(text) <= columns {
        return Cow::Borrowed(text);
    }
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

/// Wraps text to the terminal width, with a hanging indent after the prefix `before`.
pub fn hanging(before: &str, text: &str) -> String {
    let below = " ".repeat(width(before));
    let options = textwrap::Options::new(COLUMNS)
        .initial_indent(before)
        .subsequent_indent(&below)
        .word_splitter(textwrap::WordSplitter::NoHyphenation);
    let mut lines = textwrap::wrap(text, options).join("\n");
    lines.push('\n');
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        let rows = [
            ("plain, äöü 日本\nnext", "plain, äöü 日本\nnext"),
            ("\u{1b}[2J", "\\u{1b}[2J"),
            ("a\tb\rc\u{7f}", "a\\u{9}b\\u{d}c\\u{7f}"),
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
    }
}
