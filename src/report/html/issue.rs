//! A violation as Markdown, to paste into an issue tracker.

use super::Page;
use crate::judge::diagnosis::Diagnosis;
use crate::report::markdown::fenced;
use crate::report::{diagnosis, proof, text};

/// Trackers limit the length of an issue.
const PLAN_BYTES_MAX: usize = 40_000;

/// Returns the diagnosis, the operations, the replay command and the plan.
pub(super) fn markdown(page: &Page<'_>, heading: Option<&Diagnosis>) -> String {
    let mut parts =
        Vec::from_iter(heading.map(|heading| fenced("text", &diagnosis::text(heading))));
    parts.push(fenced(
        "text",
        &(text::headline(page.report, None) + &proof::render(page.report, page.history)),
    ));
    parts.push(format!(
        "To repeat it, with Whitewater {}:",
        env!("CARGO_PKG_VERSION")
    ));
    parts.push(fenced("sh", page.command));
    parts.extend(page.plan.map(|plan| match plan.to_toml() {
        plan if plan.len() > PLAN_BYTES_MAX => {
            "The plan is too long to paste: attach `plan.toml` from the run directory.".to_owned()
        }
        plan => format!(
            "<details><summary>plan.toml, for whitewater run --plan</summary>\n\n{}\n\n</details>",
            fenced("toml", &plan)
        ),
    }));
    parts.join("\n\n") + "\n"
}
