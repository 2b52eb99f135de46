//! Glob patterns that select the paths a fault applies to, and the kinds that paths fall into.

use faults::target::{FileAccess, FileOperation};

/// Stands for the part of a name that differs between files of one kind.
const VARYING: char = '#';

/// Returns the path by which an operation falls under `access`, if it does.
pub(super) fn selects<'a>(
    access: &FileAccess,
    operation: FileOperation,
    paths: &'a [String],
) -> Option<&'a String> {
    let is_meant = access.operation == operation
        || (access.operation, operation) == (FileOperation::Write, FileOperation::Truncate);
    paths
        .iter()
        .find(|path| is_meant && matches(&access.path, path))
}

/// Returns the kind of a path: numbers, hashes and random suffixes become `#`. So
/// `snap/2-17-1699.tmp/state1` is of the kind `snap/#.tmp/state#`.
pub(super) fn kind_of(path: &str) -> String {
    let mut kind = String::with_capacity(path.len());
    let is_separator = |it: char| !it.is_ascii_alphanumeric();
    for part in path.split_inclusive(is_separator) {
        let word = part.trim_end_matches(is_separator);
        // The parts of a UUID or of `TERM-INDEX` count as one, even if one has only letters.
        let goes_on = kind.ends_with("#-") || kind.ends_with("#_");
        if goes_on && is_hex(word) {
            kind.pop();
        } else {
            let stem = stem(word);
            kind.push_str(stem);
            kind.extend((stem != word).then_some(VARYING));
        }
        kind.push_str(&part[word.len()..]);
    }
    kind
}

/// Returns the beginning of a word of letters and digits that other files of its kind share.
fn stem(word: &str) -> &str {
    let has_digit = |text: &str| text.bytes().any(|it| it.is_ascii_digit());
    let letters = word.trim_end_matches(|it: char| it.is_ascii_digit());
    let capitals = letters.bytes().filter(u8::is_ascii_uppercase).count();
    let is_hash = is_hex(word) && (has_digit(word) || word.len() >= 8);
    let is_random = has_digit(letters) || (2..letters.len()).contains(&capitals);
    if word.starts_with("tmp") && word.len() >= "tmpXXXXXX".len() {
        "tmp"
    } else if is_hash || is_random {
        ""
    } else {
        letters
    }
}

fn is_hex(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|it| it.is_ascii_hexdigit())
}

/// Whether a path below the data folder, or its [kind](kind_of), matches a pattern.
pub(super) fn matches(pattern: &str, path: &str) -> bool {
    glob(pattern, path) || pattern.contains(VARYING) && glob(pattern, &kind_of(path))
}

/// In `pattern`, `*` stands for any characters, `/` included, and `?` for any one.
fn glob(pattern: &str, path: &str) -> bool {
    pattern == "*" || wildmatch::WildMatch::new(pattern).matches(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_matches_its_kind_and_no_other() {
        let rows = [
            (".", "."),
            ("raft.db", "raft.db"),
            ("CURRENT", "CURRENT"),
            ("snapshots/permTest", "snapshots/permTest"),
            ("snapshots/2-517-1699999.tmp", "snapshots/#.tmp"),
            ("snapshots/2-517-16.tmp/state", "snapshots/#.tmp/state"),
            ("wal/000000000000000a-00000000000003e9.wal", "wal/#.wal"),
            ("MANIFEST-000005", "MANIFEST-#"),
            ("metadata2", "metadata#"),
            ("snapshot_7_1200.meta", "snapshot_#.meta"),
            ("deadbeef/0f8fad5b-dcab-469f-a165-70867728950e", "#/#"),
            (".tmpabcXyz", ".tmp#"),
            ("vote.x7Kq2b", "vote.#"),
            ("dump.aBcDeg", "dump.#"),
            ("é 1/ü", "é #/ü"),
        ];
        for (path, _) in rows {
            for (other, kind) in rows {
                assert_eq!(kind_of(other), kind);
                assert_eq!(matches(kind, path), path == other, "{kind} on {path}");
            }
        }
    }

    #[test]
    fn star_matches_any_string_and_question_mark_one_character() {
        let rows = [
            ("*", "", true),
            ("*", "a/b", true),
            ("log", "log", true),
            ("log", "log.new", false),
            ("log*", "log.new", true),
            ("*.wal", "member/wal/0-0.wal", true),
            ("*.wal", "member/wal/0-0.wal.tmp", false),
            ("a?c", "abc", true),
            ("a?c", "ac", false),
            ("*a*b", "xaayb", true),
            ("*a*b", "xaaybc", false),
            ("", "", true),
            ("", "x", false),
            ("?*", "", false),
            ("é?", "éü", true),
        ];
        for (pattern, path, expected) in rows {
            assert_eq!(matches(pattern, path), expected, "{pattern} on {path}");
        }
    }
}
