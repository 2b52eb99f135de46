//! Whitewater: start a real cluster, break it on purpose, judge what its clients saw.
//!
//! This crate ties the nouns together: [`plan`] says what will happen, [`controller`] makes it
//! happen to what [`programs`] finds, [`store`] keeps what happened, [`online`] watches it while it
//! happens, [`judge`] says what it means by its [`criteria`], [`reports`] tell it.
//! [`run`] is the whole flow.

pub mod campaign;
pub mod certificates;
pub mod cli;
pub mod controller;
pub mod coverage;
pub mod criteria;
pub mod diagnosis;
pub mod interrupt;
pub mod judge;
pub mod known;
pub mod online;
pub mod plan;
pub mod programs;
pub mod reports;
pub mod roles;
pub mod store;
pub mod versions;
pub mod violations;
pub mod zoo;

mod catalog;
mod log_times;
mod serve;
mod units;

use std::path::Path;

use checkers::Verdict;
use histories::{Encoding, History};

use controller::notice::{Failure, Notice, UnavailableFault};
use interrupt::Interrupt;
use judge::Judged;
use plan::Plan;
use store::{RunFolder, StoreError};
use violations::Violations;

/// What became of a run.
#[derive(Debug)]
pub struct Outcome {
    /// Where everything is.
    pub folder: RunFolder,
    /// The plan it was made by.
    pub plan: Plan,
    /// What was recorded, and what the checks say of it; `None` when nothing could be. Of a
    /// history that is larger than memory, this is one part.
    pub judged: Option<(History, Judged)>,
    /// Why the run could not be made, or not to its end.
    pub failure: Option<Failure>,
    /// The fault kinds that could not be injected on this machine.
    pub unavailable: Vec<UnavailableFault>,
    /// Whether it was ended early: by request, or at the first violation.
    pub stopped: bool,
    /// What was found while it went on.
    pub online: online::Findings,
    /// What could not be written, such as the report on a full disk, or not be judged.
    pub complaints: Vec<String>,
    /// Every key in violation.
    pub violations: Violations,
}

/// Makes the run that a plan describes and judges what its clients saw.
///
/// # Errors
/// When the run folder cannot be made: then nothing was started. Whatever fails later is told in
/// the outcome, beside the verdict on what was recorded until then.
pub fn run(
    plan: &Plan,
    store: &Path,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Result<Outcome, StoreError> {
    let folder = RunFolder::create(store, plan)?;
    let mut beside = online::Beside::start(plan, &folder);
    let conducted = controller::conduct(plan, &folder, interrupt, &mut |notice| {
        beside.pass_on(notice, &mut |notice| {
            if let Notice::Progress(progress) = notice {
                // Only for `runs` and `serve`.
                let _ = folder.write(
                    catalog::PROGRESS_FILE,
                    reports::progress::describe(progress, plan.duration_ms).as_bytes(),
                );
            }
            watch(notice);
        });
    });
    let mut outcome = Outcome {
        folder,
        plan: plan.clone(),
        judged: None,
        failure: Some(UNJUDGED.to_owned().into()),
        unavailable: conducted.unavailable,
        stopped: conducted.stopped,
        online: beside.finish(),
        complaints: Vec::new(),
        violations: Violations::default(),
    };
    // The live check's result must survive a kill during the final check. A failure to write it is
    // reported by the second write.
    let _ = reports::write_verdict(&outcome);
    outcome.failure = conducted.failure;
    match judge_run(&outcome) {
        Ok((history, judged)) => {
            let model = criteria::Criteria::of_plan(plan)
                .ok()
                .and_then(|it| it.model);
            outcome.violations = Violations::find(&history, &judged.report, model.as_ref());
            outcome.judged = Some((history, judged));
        }
        Err(why) => {
            outcome.failure.get_or_insert(why.into());
            outcome
                .complaints
                .extend(outcome.online.violation.iter().map(|violation| {
                    format!(
                        "the live check found a violation ({}), but the history cannot be judged",
                        violation.text
                    )
                }));
        }
    }
    let unwritten = reports::write(&outcome);
    outcome.complaints.extend(unwritten);
    let _ = std::fs::remove_file(outcome.folder.path().join(catalog::PROGRESS_FILE));
    Ok(outcome)
}

/// The failure that `verdict.json` states until the final check has ended.
const UNJUDGED: &str = "the final check did not end (hint: whitewater check RUN-FOLDER)";

/// Reads and judges the history of a run.
fn judge_run(run: &Outcome) -> Result<(History, Judged), String> {
    let path = run
        .folder
        .history_path(Encoding::from(run.plan.history_format));
    if !path.exists() {
        return Err("nothing was recorded".to_owned());
    }
    let (history, judged) = judge::judge_file(&path, &run.plan)?;
    Ok((history, online::confirm(judged, &run.online)))
}

impl Outcome {
    /// The verdict: of what was recorded; a run that was not made to its end is never `Valid`.
    pub fn verdict(&self) -> Verdict {
        let judged = self
            .judged
            .as_ref()
            .map(|(_, judged)| judged.report.verdict);
        match (judged, &self.failure) {
            (Some(verdict), None) => verdict,
            (Some(verdict), Some(_)) => verdict.max(Verdict::Unknown),
            (None, _) if self.online.violation.is_some() => Verdict::Invalid,
            (None, _) => Verdict::Unknown,
        }
    }

    /// Why the run could not be made, or not to its end, in words.
    pub fn why_not_made(&self) -> Option<&str> {
        self.failure.as_ref().map(|failure| &*failure.text)
    }

    /// How a command that made this run ends.
    pub fn exit(&self) -> cli::exit::Exit {
        match (self.verdict(), &self.failure) {
            (Verdict::Invalid, _) => cli::exit::Exit::Violation,
            (_, Some(_)) => cli::exit::Exit::NotRun,
            (verdict, None) => verdict.into(),
        }
    }
}
