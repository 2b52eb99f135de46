//! Writes assertions and events as the Antithesis SDK does, for a program that does without it.

use std::collections::HashSet;
use std::fs::File;
use std::io::Write;
use std::panic::Location;
use std::path::Path;

use serde_json::{Value, json};

/// The output of one process.
#[derive(Debug)]
pub(crate) struct Sdk {
    /// `None` outside a test harness.
    file: Option<File>,
    /// The messages and conditions that were written. Once is enough for each.
    written: HashSet<(&'static str, bool)>,
}

impl Sdk {
    pub(crate) fn open() -> Self {
        let file = std::env::var_os("ANTITHESIS_OUTPUT_DIR").and_then(|folder| {
            let path = Path::new(&folder).join("sdk.jsonl");
            File::options().append(true).create(true).open(path).ok()
        });
        let written = HashSet::new();
        Sdk { file, written }
    }

    /// States that a condition holds whenever this is called.
    #[track_caller]
    pub(crate) fn always(
        &mut self,
        condition: bool,
        message: &'static str,
        details: impl Fn() -> Value,
    ) {
        if self.written.insert((message, condition)) {
            self.assert("always", message, Some(condition), details());
        }
    }

    /// States that a good test makes a condition hold at least once.
    #[track_caller]
    pub(crate) fn sometimes(&mut self, condition: bool, message: &'static str) {
        if condition && self.written.insert((message, true)) {
            self.assert("sometimes", message, Some(true), Value::Null);
        }
    }

    #[track_caller]
    pub(crate) fn declare_sometimes(&mut self, messages: &[&str]) {
        for message in messages {
            self.assert("sometimes", message, None, Value::Null);
        }
    }

    pub(crate) fn event(&mut self, name: &str, details: &Value) {
        if let Some(file) = &mut self.file {
            // One write for a line, so that a kill cannot tear it. A full disk must not stop the node.
            let _ = file.write_all(format!("{}\n", json!({ name: details })).as_bytes());
        }
    }

    #[track_caller]
    fn assert(&mut self, kind: &str, message: &str, condition: Option<bool>, details: Value) {
        let at = Location::caller();
        let assertion = json!({
            "id": message, "message": message, "details": details,
            "assert_type": kind, "display_type": kind, "must_hit": true,
            "hit": condition.is_some(), "condition": condition.unwrap_or(false),
            "location": {
                "file": at.file(), "begin_line": at.line(), "begin_column": at.column(),
                "class": "", "function": "",
            },
        });
        self.event("antithesis_assert", &assertion);
    }
}
