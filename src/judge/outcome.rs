//! The result of a run.

use checkers::Verdict;
use histories::History;

use super::judgement::Judged;
use super::live;
use super::violations::Violations;
use crate::exit::Exit;
use crate::notice::{Failure, UnavailableFault};
use crate::plan::format::Plan;
use crate::store::RunFolder;

/// The result of a run.
#[derive(Debug)]
#[non_exhaustive]
pub struct Outcome {
    /// The run folder.
    pub folder: RunFolder,
    /// The plan of the run.
    pub plan: Plan,
    /// The history and its check results, or `None` if nothing could be checked. For a history
    /// larger than memory, this holds one part.
    pub judged: Option<(History, Judged)>,
    /// Why the run failed to start or finish.
    pub failure: Option<Failure>,
    /// The fault kinds that could not be injected on this machine.
    pub unavailable: Vec<UnavailableFault>,
    /// Whether the run stopped early, on request or at the first violation.
    pub stopped: bool,
    /// The results of the live check.
    pub live: live::Findings,
    /// Errors from writing the reports, e.g. on a full disk, or from checking the history.
    pub complaints: Vec<String>,
    /// Every key in violation.
    pub violations: Violations,
}

impl Outcome {
    /// Returns the verdict on the recorded history. A run that failed is never `Valid`.
    pub fn verdict(&self) -> Verdict {
        let judged = self
            .judged
            .as_ref()
            .map(|(_, judged)| judged.report.verdict);
        match (judged, &self.failure) {
            (Some(verdict), None) => verdict,
            (Some(verdict), Some(_)) => verdict.max(Verdict::Unknown),
            (None, _) if self.live.violation.is_some() => Verdict::Invalid,
            (None, _) => Verdict::Unknown,
        }
    }

    /// Returns why the run failed to start or finish.
    pub fn why_not_made(&self) -> Option<&str> {
        self.failure.as_ref().map(|failure| &*failure.text)
    }

    /// Returns the exit code for this run.
    pub fn exit(&self) -> Exit {
        match (self.verdict(), &self.failure) {
            (Verdict::Invalid, _) => Exit::Violation,
            (_, Some(_)) if self.folder.path().join(crate::store::MISTAKE).exists() => Exit::Usage,
            (_, Some(_)) => Exit::NotRun,
            (verdict, None) => verdict.into(),
        }
    }
}
