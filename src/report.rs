//! Renders a verdict as text, JSON or HTML. Each report is a pure function of the run
//! folder's contents.

pub(crate) mod campaign;
pub(crate) mod catalog;
mod clock;
pub(crate) mod code_coverage;
pub(crate) mod colour;
pub(crate) mod context;
pub(crate) mod diagnosis;
pub(crate) mod growth;
pub(crate) mod html;
pub(crate) mod json;
pub(crate) mod lamport;
pub(crate) mod markdown;
pub(crate) mod measured;
pub(crate) mod messages;
pub(crate) mod operations;
pub(crate) mod progress;
pub(crate) mod proof;
pub(crate) mod screen;
#[cfg(test)]
mod tests;
pub(crate) mod text;
mod timings;
pub(crate) mod transactions;

use std::fs::File;
use std::io::BufReader;

use crate::judge::coverage::aims::Aims;
use crate::judge::outcome::Outcome;
use crate::store::code_coverage::CodeCoverage;
use screen::Extent;

/// Writes `verdict.json`, `report.html` and `messages.svg` into the run folder. Returns any error
/// messages.
pub(crate) fn write(outcome: &Outcome) -> Vec<String> {
    let mut complaints = Vec::from_iter(write_verdict(outcome).err().map(String::from));
    complaints.extend(write_page(outcome).err().map(String::from));
    complaints
}

/// Writes `report.html` and `messages.svg`.
pub(crate) fn write_page(outcome: &Outcome) -> basics::Result<()> {
    let report = outcome.judged.as_ref().map(|(_, judged)| &judged.report);
    let log = File::open(outcome.folder.messages_path()).ok();
    let diagram = log.and_then(|log| lamport::Diagram::of_log(BufReader::new(log), report));
    if let Some((history, judged)) = &outcome.judged {
        let page = html::Page {
            title: &outcome.name(),
            history,
            report: &judged.report,
            violations: &outcome.violations,
            command: html::REPLAY_HERE,
            recipe: &html::Recipe::of_plan(&outcome.plan),
            timings: judged.timings.as_ref(),
            checked_in_ms: Some(judged.elapsed_ms),
            plan: Some(&outcome.plan),
            folder: Some(outcome.folder.path()),
            is_in_folder: true,
            failure: outcome.why_not_made(),
            unavailable: &outcome.unavailable,
            messages: diagram.as_ref(),
        };
        outcome
            .folder
            .write("report.html", page.render().as_bytes())?;
    }
    if let Some(diagram) = &diagram {
        outcome
            .folder
            .write("messages.svg", diagram.svg().into_string().as_bytes())?;
    }
    Ok(())
}

/// Writes `verdict.json`.
pub(crate) fn write_verdict(outcome: &Outcome) -> basics::Result<()> {
    let text = json::to_text(&json::Document::of_run(outcome));
    outcome.folder.write("verdict.json", text.as_bytes())?;
    Ok(())
}

/// Returns the command that replays a run folder, quoted for a shell.
pub(crate) fn replay_command(folder: &str) -> String {
    command_on("replay", folder)
}

/// Returns the command that takes a run folder, quoted for a shell.
pub(crate) fn command_on(command: &str, folder: &str) -> String {
    let here = if folder.starts_with('-') { "./" } else { "" };
    format!("whitewater {command} {here}{}", basics::shell_word(folder))
}

impl Outcome {
    /// The run folder's own name.
    pub fn name(&self) -> String {
        let name = self.folder.path().file_name();
        name.map_or_else(String::new, |name| name.to_string_lossy().into_owned())
    }

    /// The command that runs the same plan again, from the folder the run was started in.
    pub fn replay_command(&self) -> String {
        replay_command(&self.shown_path())
    }

    /// Returns the text report, or `None` if nothing was checked.
    pub fn text(&self) -> Option<String> {
        self.text_within(Extent::Whole)
    }

    pub(crate) fn text_within(&self, extent: Extent) -> Option<String> {
        let (history, judged) = self.judged.as_ref()?;
        let run = self.shown_path();
        let context = text::Context {
            report: self
                .folder
                .report_path()
                .exists()
                .then(|| format!("{run}/report.html")),
            run: Some(run),
            again: Some(self.replay_command()),
            stopped: self.stopped,
            at_violation: self.live.stopped,
            failure: self.why_not_made(),
            unavailable: &self.unavailable,
            code_coverage: CodeCoverage::of_run(self.folder.path()),
        };
        // A scenario that a violation cut short has not missed its state.
        let has_aims = !self.plan.scenes().is_empty() && !self.live.stopped;
        let aims = has_aims.then(|| Aims::of(&self.plan, history));
        Some(text::render(
            judged,
            history,
            &context,
            self.violations.summary().as_deref(),
            aims.and_then(|it| it.describe()).as_deref(),
            extent,
        ))
    }

    /// Returns the run folder for display, relative to the working directory if it is inside it.
    pub fn shown_path(&self) -> String {
        let path = self.folder.path();
        let here = std::env::current_dir().ok();
        let relative = here
            .as_deref()
            .and_then(|here| path.strip_prefix(here).ok());
        relative.unwrap_or(path).display().to_string()
    }
}
