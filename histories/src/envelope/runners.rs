//! Follows the lines in which `go test`, `cargo test` and pytest say which test is running.

use std::collections::HashMap;

/// How many tests' repetitions are counted.
const NAMES_MAX: usize = 100_000;

#[derive(Debug, Default)]
pub(super) struct Tests {
    current: Option<String>,
    /// How often each test has begun.
    starts: HashMap<String, u64>,
}

impl Tests {
    pub fn follow(&mut self, line: &str) {
        let Some((name, is_start)) = named(line) else {
            return;
        };
        if self.starts.len() == NAMES_MAX {
            self.starts.clear();
        }
        let starts = self.starts.entry(name.to_owned()).or_default();
        *starts += u64::from(is_start);
        self.current = Some(match *starts {
            0 | 1 => name.to_owned(),
            starts => format!("{name}#{starts}"),
        });
    }

    pub fn current(&self) -> Option<&str> {
        self.current.as_deref()
    }
}

/// Returns the test whose output follows, and whether it begins anew.
fn named(line: &str) -> Option<(&str, bool)> {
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
