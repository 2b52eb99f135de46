//! Quotes what another program said for a message, and words for a shell.

use crate::secrets;

/// Enough for a server's error, and too little for a whole web page.
const QUOTED_CHARS_MAX: usize = 200;

/// Quotes the beginning of a response or of a program's output, on one line and without secrets.
///
/// Quotation marks stay as they are, so that JSON remains readable. Characters that a terminal
/// would interpret are escaped.
pub fn quoted(text: &str) -> String {
    // A secret that is cut in two would no longer be found.
    let text = secrets::hide(text);
    let pieces = text.split(['\n', '\r', '\t']).map(str::trim);
    let line = Vec::from_iter(pieces.filter(|piece| !piece.is_empty())).join(" ");
    let mut characters = line.chars();
    let mut shown = String::new();
    for character in characters.by_ref().take(QUOTED_CHARS_MAX) {
        match character {
            '"' | '\'' | '\\' => shown.push(character),
            _ => shown.extend(character.escape_debug()),
        }
    }
    if characters.next().is_some() {
        shown.push('…');
    }
    if shown.starts_with(['{', '[']) {
        shown
    } else if shown.contains('"') {
        format!("`{shown}`")
    } else {
        format!("\"{shown}\"")
    }
}

/// Quotes a path, a name or a value for a command that the user may paste into a shell.
pub fn shell_word(word: impl std::fmt::Display) -> String {
    // No shell can pass this character on.
    let word = word.to_string().replace('\0', "\\0");
    shlex::try_quote(&word).unwrap_or_default().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_a_word_as_it_was() {
        for word in ["runs/a-1", "", "my runs; echo $(oops)", "it's \"*\""] {
            assert_eq!(shlex::split(&shell_word(word)), Some(vec![word.to_owned()]));
        }
    }

    #[test]
    fn a_quote_is_one_readable_and_harmless_line() {
        for (text, shown) in [
            ("", r#""""#),
            ("{\"error\":\"busy\"}\n", r#"{"error":"busy"}"#),
            ("can't\r\n  go\ton", r#""can't go on""#),
            ("no key \"k\"", r#"`no key "k"`"#),
            ("\u{1b}[2J\u{202e}", r#""\u{1b}[2J\u{202e}""#),
        ] {
            assert_eq!(quoted(text), shown);
        }
    }

    #[test]
    fn a_cut_is_marked_and_leaves_no_part_of_a_secret() {
        secrets::add("swordfish");
        let start = "ü".repeat(QUOTED_CHARS_MAX - 3);
        let text = format!("{start}swordfish and more");
        assert_eq!(quoted(&text), format!("\"{start}***…\""));
    }
}
