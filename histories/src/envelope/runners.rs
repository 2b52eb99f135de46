//! Follows the lines in which `go test`, `cargo test` and pytest say which test is running.

use std::collections::HashMap;

use super::moment::Moment;

/// How many tests' repetitions are counted.
const NAMES_MAX: usize = 100_000;
/// A prefix ends within this many bytes.
const PREFIX_BYTES_MAX: usize = 200;

#[derive(Debug, Default)]
pub(super) struct Tests {
    current: Option<String>,
    /// How often each test has begun.
    starts: HashMap<String, u64>,
    first_package: Option<String>,
    /// The last test of each package.
    latest: HashMap<String, Option<String>>,
}

impl Tests {
    pub(crate) fn follow(&mut self, line: &str) {
        if let Some((name, is_start)) = named(line) {
            self.enter(name.to_owned(), is_start);
        }
    }

    /// Follows `go test -json`, which interleaves packages and names the test of most lines.
    pub(crate) fn follow_package(&mut self, package: &str, test: &str, line: &str) {
        let is_first = self.first_package.get_or_insert_with(|| package.to_owned()) == package;
        let in_line = named(line);
        let name = test.split('/').next().filter(|name| !name.is_empty());
        let is_start = in_line.is_some_and(|(_, is_start)| is_start);
        match name.or(in_line.map(|(name, _)| name)) {
            Some(name) if is_first => self.enter(name.to_owned(), is_start),
            Some(name) => self.enter(format!("{package}.{name}"), is_start),
            None => {
                let latest = self.latest.get(package).cloned().flatten();
                self.current = latest.or((!is_first).then(|| package.to_owned()));
            }
        }
        self.latest.insert(package.to_owned(), self.current.clone());
    }

    fn enter(&mut self, name: String, is_start: bool) {
        if self.starts.len() == NAMES_MAX {
            self.starts.clear();
        }
        let starts = self.starts.entry(name.clone()).or_default();
        *starts += u64::from(is_start);
        self.current = Some(match *starts {
            0 | 1 => name,
            starts => format!("{name}#{starts}"),
        });
    }

    pub(crate) fn current(&self) -> Option<&str> {
        self.current.as_deref()
    }
}

/// Returns a line without what a CI job or `docker compose` puts before each: a time, or a name and a bar.
fn without_prefix(line: &str) -> Option<&str> {
    let head = &line[..line.floor_char_boundary(PREFIX_BYTES_MAX)];
    let after_bar = head.find(" | ").map(|bar| bar + 2);
    let after_time = Moment::find(head).map(|(place, _)| place.end);
    Some(
        line[after_time.max(after_bar)?..]
            .trim_start_matches(']')
            .trim_start(),
    )
}

/// Returns the test whose output follows, and whether it begins anew.
fn named(line: &str) -> Option<(&str, bool)> {
    // Spares almost all lines the search for a time.
    ["===", "...", "----", "___", ".py::"]
        .iter()
        .find(|mark| line.contains(**mark))?;
    // After a logger's time, `test` may begin a sentence.
    let is_plain = |rest: &&str| !rest.starts_with("test ") || rest.contains(['_', ':']);
    named_first(line).or_else(|| named_first(without_prefix(line).filter(is_plain)?))
}

fn named_first(line: &str) -> Option<(&str, bool)> {
    let mut words = line.split_whitespace();
    match (words.next()?, words.next(), words.next(), words.next()) {
        // Subtests may share their parent's cluster.
        ("===", Some(verb @ ("RUN" | "CONT" | "NAME")), Some(name), None) => Some((
            name.split('/').next()?,
            verb == "RUN" && !name.contains('/'),
        )),
        // With a result, the test has ended, and others may be running.
        ("test", _, Some("..."), Some("ok" | "FAILED" | "ignored" | "ignored,")) => None,
        ("test", Some(name), Some("..."), _)
        | ("----", Some(name), Some("stdout"), Some("----")) => Some((name, false)),
        (rule, Some(name), Some(_), None) if rule.starts_with("___") => Some((name, false)),
        (path, ..) => Some((path.split_once(".py::")?.1, false)),
    }
}

/// Returns true for a line with which a test runner begins or ends its output.
pub(crate) fn is_of_runner(line: &str) -> bool {
    let starts = [
        "=== ",
        "=====",
        "--- PASS",
        "--- FAIL",
        "ok  \t",
        "FAIL\t",
        "test result: ",
    ];
    starts.iter().any(|start| line.starts_with(start))
        || matches!(line.trim_end(), "PASS" | "FAIL")
        || line.starts_with("running ") && line.contains(" test")
}
