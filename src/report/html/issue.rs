//! "Copy as issue": Markdown for a reader who has none of the reporter's files.

use std::fs;
use std::path::Path;

use checkers::Check;
use maud::{Markup, html};

use crate::plan::format::Plan;
use crate::plan::secrets::spotting::spot;
use crate::report::markdown::{escaped, fenced};
use crate::terminal::harmless;

/// Trackers limit the length of an issue.
const FILES_BYTES_MAX: usize = 40_000;

/// How someone else repeats a run or a check.
#[derive(Debug, Default)]
pub(crate) struct Recipe {
    pub command: String,
    /// The files that the command reads, each with its text if that can be pasted.
    files: Vec<(String, Option<String>)>,
}

impl Recipe {
    pub(crate) fn of_plan(plan: &Plan) -> Self {
        let mut recipe = Recipe::default();
        recipe.command += "whitewater replay plan.toml";
        recipe.add("plan.toml".to_owned(), Some(plan.to_toml()));
        recipe
    }

    /// Adds a file, which the command calls `name`.
    pub(crate) fn read(&mut self, file: &Path, name: &Path) {
        let is_small = |it: fs::Metadata| it.is_file() && it.len() <= FILES_BYTES_MAX as u64;
        let text = (file.metadata().is_ok_and(is_small)).then(|| fs::read_to_string(file).ok());
        // A log has more than the report shows, and a store has the settings of its test.
        let text = text.flatten().filter(|it| spot("", it).is_empty());
        self.add(name.display().to_string(), text);
    }

    fn add(&mut self, name: String, text: Option<String>) {
        let used: usize = self
            .files
            .iter()
            .flat_map(|it| &it.1)
            .map(String::len)
            .sum();
        // The page would change a text with control characters.
        let fits = |text: &String| used + text.len() <= FILES_BYTES_MAX && harmless(text) == **text;
        let text = text.map(|it| it.replace("\r\n", "\n")).filter(fits);
        self.files.push((name, text));
    }
}

/// Returns a check's result as text. Its details are not wrapped, since they may be a stack trace.
pub(super) fn of_check(check: &Check) -> String {
    let reason = check.reason.as_deref().unwrap_or(check.verdict.as_str());
    format!("{}: {reason}\n{}", check.name, check.details.join("\n"))
}

/// Returns the button and its text. `evidence` has the blocks of text that show the violation.
pub(super) fn markup(evidence: &[String], recipe: &Recipe) -> Markup {
    let blocks = evidence.iter().filter(|it| !it.trim().is_empty());
    let mut parts = Vec::from_iter(blocks.map(|it| fenced("text", it.trim_start_matches('\n'))));
    parts.push(format!(
        "To repeat it with Whitewater {}, save the files below and run:",
        env!("CARGO_PKG_VERSION")
    ));
    parts.push(fenced("sh", &recipe.command));
    parts.extend(recipe.files.iter().map(|(name, text)| match text {
        Some(text) => format!(
            "<details><summary>{}</summary>\n\n{}\n\n</details>",
            html! { (name) }.into_string(),
            fenced("", text)
        ),
        None => format!(
            "**Attach {}**, without any credentials in it.",
            escaped(name)
        ),
    }));
    html! {
        div.controls {
            button #copy hidden { "Copy as issue" } output #copied {}
            details #issue {
                summary { "The issue as Markdown" }
                textarea readonly rows="14" aria-label="the issue" { (parts.join("\n\n")) "\n" }
            }
        }
    }
}
