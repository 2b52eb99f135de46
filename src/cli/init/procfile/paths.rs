//! Leads the paths of a command to the project's files, or into the node's own folder.
//!
//! State that stays outside that folder outlives a run, and makes the next verdict wrong. So every
//! path that could be state is moved there, or gets a remark.

use std::path::{Path, PathBuf};

use basics::{Context, Result};

use super::{label, split_value, variable};

/// Parts of flags and names that stand for a node's state.
const STATE: [&str; 9] = [
    "data", "dir", "db", "log", "wal", "snap", "stor", "state", "persist",
];
/// The extensions of programs and of what only configures them.
const INPUTS: [&str; 17] = [
    "py",
    "js",
    "ts",
    "rb",
    "sh",
    "jar",
    "so",
    "toml",
    "yaml",
    "yml",
    "xml",
    "ini",
    "conf",
    "properties",
    "pem",
    "crt",
    "key",
];

struct Project<'a> {
    nodes: &'a [Vec<String>],
    folder: PathBuf,
    /// The same as a template.
    template: String,
    remarks: &'a mut Vec<String>,
}

/// Returns the commands as templates. They ran in `folder`, and the definition will be in `here`.
pub(super) fn placed(
    nodes: &[Vec<String>],
    folder: &Path,
    here: &Path,
    remarks: &mut Vec<String>,
) -> Result<Vec<Vec<String>>> {
    let whole = |path: &Path| {
        path.canonicalize()
            .or_usage(format!("failed to find {}", path.display()))
    };
    let folder = whole(folder)?;
    let template = match folder.strip_prefix(whole(here)?) {
        Ok(below) => format!("{{here}}/{}", escaped(&below.to_string_lossy())),
        Err(_) => escaped(&folder.to_string_lossy()),
    };
    let mut project = Project {
        nodes,
        folder,
        template: template.trim_end_matches('/').to_owned(),
        remarks,
    };
    Ok(Vec::from_iter(nodes.iter().map(|words| {
        let has = |part: &str| words.iter().any(|word| word.contains(part));
        // Python looks for a module in its working directory.
        let runs_module =
            has("python") && words.iter().any(|word| word == "-m") && !has("PYTHONPATH=");
        let modules = runs_module.then(|| format!("PYTHONPATH={}", project.template));
        let placed = (0..words.len())
            .map(|at| escaped(split_value(&words[at]).0) + &project.place(words, at));
        modules.into_iter().chain(placed).collect()
    })))
}

impl Project<'_> {
    /// Returns the value of the word at index `at`.
    fn place(&mut self, words: &[String], at: usize) -> String {
        let (value, label) = (
            split_value(&words[at]).1,
            label(words, at).unwrap_or_default(),
        );
        let path = self.folder.join(value);
        let is_program = words.iter().position(|word| variable(word).is_none()) == Some(at);
        // A word such as `server` is a subcommand, even if a file has that name.
        let is_there = path.exists()
            && (value.contains(['/', '.']) || !value.is_empty() && !["", "m"].contains(&&*label));
        let is_input = label.contains("conf")
            || INPUTS
                .iter()
                .any(|end| path.extension().is_some_and(|own| own == *end));
        let name = value
            .trim_end_matches('/')
            .rsplit('/')
            .next()
            .unwrap_or_default();
        let is_state = STATE
            .iter()
            .any(|part| label.contains(part) || name.contains(part));
        let is_shared = self.nodes.iter().all(|other| other.contains(&words[at]));
        let is_outside = ["/", "~", "../"]
            .iter()
            .any(|start| value.starts_with(start))
            && !value.starts_with("/dev/");
        if ["cp", "classpath", "pythonpath"].contains(&&*label) {
            Vec::from_iter(value.split(':').map(|entry| self.input(entry))).join(":")
        } else if is_program && value.contains('/') || is_input && (is_there || is_outside) {
            self.input(value)
        } else if is_outside && (is_state || !is_shared && !path.is_file()) {
            let own = format!(
                "{{data}}/{}",
                escaped(&value.trim_matches(['/', '~', '.']).replace('/', "-"))
            );
            self.remark(format!(
                "{value} is now {own}, so that each run starts empty"
            ));
            own
        } else if is_outside || is_there && !is_state && (is_shared || path.is_file()) {
            self.remark(format!(
                "{value} is taken for an input; if a node writes there, move it into {{data}}"
            ));
            self.input(value)
        } else {
            if is_there || label == "c" && value.contains('/') {
                self.remark(format!("check the paths in `{value}`: a node starts in its empty {{data}}, and must keep its state there"));
            }
            escaped(value)
        }
    }

    fn input(&self, path: &str) -> String {
        match path.starts_with('/') {
            true => escaped(path),
            false => format!(
                "{}/{}",
                self.template,
                escaped(path.trim_start_matches("./"))
            ),
        }
    }

    fn remark(&mut self, text: String) {
        if !self.remarks.contains(&text) {
            self.remarks.push(text);
        }
    }
}

fn escaped(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}")
}
