//! Colours the verdicts in text for a terminal.

use std::io::IsTerminal;

/// Whether standard output is a terminal that wants colour.
pub(crate) fn is_wanted() -> bool {
    let variable = |name| std::env::var_os(name).unwrap_or_default();
    std::io::stdout().is_terminal() && variable("NO_COLOR").is_empty() && variable("TERM") != "dumb"
}

/// Colours a verdict that is the first or second column of its line, as in headlines and tables.
pub(crate) fn verdicts(text: &str) -> String {
    let line = |line: &str| {
        let coloured = line
            .split("  ")
            .map(str::trim)
            .filter(|cell| !cell.is_empty())
            .take(2)
            .find_map(|cell| {
                let word = cell.split(':').next()?;
                let code = match word {
                    "VALID" | "valid" => 32,
                    "INVALID" | "invalid" => 31,
                    "UNKNOWN" | "unknown" | "ACCEPTED" => 33,
                    _ => return None,
                };
                Some(line.replacen(word, &format!("\x1b[1;{code}m{word}\x1b[0m"), 1))
            });
        coloured.unwrap_or_else(|| line.to_owned())
    };
    text.split_inclusive('\n').map(line).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_verdicts_are_coloured() {
        assert_eq!(
            super::verdicts(
                "INVALID: why\n  terms   valid\nan unknown outcome\n  \"verdict\": \"valid\"\n"
            ),
            "\x1b[1;31mINVALID\x1b[0m: why\n  terms   \x1b[1;32mvalid\x1b[0m\nan unknown outcome\n  \"verdict\": \"valid\"\n"
        );
    }
}
