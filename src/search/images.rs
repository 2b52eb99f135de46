//! Runs a plan, and then boots the crash images that it asks for. Each boot is a run of its own.
//!
//! `source` derives the images from the recording, with the labels of `activity`, and `pool` chooses among them.
//! `trial` decides what one image shows, `shrink` makes a failed one smaller, and `batch` tries many side by side.

#[cfg(target_os = "linux")]
mod activity;
#[cfg(target_os = "linux")]
mod batch;
#[cfg(target_os = "linux")]
mod pool;
#[cfg(target_os = "linux")]
mod shrink;
#[cfg(target_os = "linux")]
mod source;
#[cfg(target_os = "linux")]
mod trial;

use std::path::Path;
use std::time::Instant;

use checkers::Verdict;
use checkers::results::Check;

use super::preloads::Preloads;
use crate::interrupt::Interrupt;
use crate::judge::diagnosis::{Diagnosis, other_violations};
use crate::judge::outcome::Outcome;
use crate::notice::Notice;
use crate::plan::accepted::Accepted;
use crate::plan::format::Plan;
use crate::plan::images::Booted;
use crate::store::{self, StoreError};
use crate::units::ms;

/// The check that a recorded run gets for its images.
pub(super) const CHECK: &str = "crash-images";

/// A run, and what became of its images.
pub(crate) struct Imaged {
    pub run: Outcome,
    /// `None` unless the run asked for images and left its data intact.
    pub booted: Option<Booted>,
    /// A run for each way in which an image was not valid, the violations first.
    pub failures: Vec<Outcome>,
    /// A run for each further violation, whose control or second try a stop has prevented.
    pub unconfirmed: Vec<Outcome>,
    pub booting_ms: u64,
    /// Why it could not start on a shared preload.
    pub why_own_preload: Option<String>,
}

impl Imaged {
    /// Returns the outcome that stands for all.
    pub(crate) fn worst(self) -> Outcome {
        self.failures.into_iter().next().unwrap_or(self.run)
    }
}

/// Like [`Preloads::run`], with the plan's images.
pub(crate) fn run(
    plan: &Plan,
    preloads: &Preloads,
    store: &Path,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Result<Imaged, StoreError> {
    let (run, why_own_preload) = preloads.run(plan, store, interrupt, watch)?;
    let mut imaged = Imaged {
        run,
        why_own_preload,
        booted: None,
        failures: Vec::new(),
        unconfirmed: Vec::new(),
        booting_ms: 0,
    };
    let Some(images) = &plan.images else {
        return Ok(imaged);
    };
    // A fault without effect takes nothing from the images.
    let set_aside = harmless_violation(&imaged.run).filter(|_| images.keeps_going);
    if holds_but_for_exercise(&imaged.run) || set_aside.is_some() {
        let begun = Instant::now();
        #[cfg(target_os = "linux")]
        batch::boot(&mut imaged, images, set_aside, store, interrupt, watch);
        imaged.booting_ms = ms(begun.elapsed());
        report(&mut imaged, images.required, watch);
    }
    for node in &plan.system.nodes {
        // A run that failed early has none.
        let _ = std::fs::remove_file(store::recording_in(imaged.run.folder.path(), node));
    }
    Ok(imaged)
}

/// Returns whether a run is valid, or only had too few operations or effects to be.
pub(super) fn holds_but_for_exercise(run: &Outcome) -> bool {
    let holds = |check: &Check| {
        check.verdict == Verdict::Valid || check.name == crate::judge::checks::assumptions::NAME
    };
    run.failure.is_none()
        && (run.judged.as_ref()).is_some_and(|(_, judged)| judged.report.checks.iter().all(holds))
}

/// Returns why a run is not valid.
pub(super) fn reason(run: &Outcome) -> String {
    let of_checks = || run.judged.as_ref()?.1.report.reason.as_deref();
    run.why_not_made()
        .or_else(of_checks)
        .unwrap_or_default()
        .to_owned()
}

/// Returns what the boots must pass over, if a run's violation says nothing against its files. A system
/// with frequent stale reads would otherwise never have its recovery tested.
fn harmless_violation(run: &Outcome) -> Option<Accepted> {
    let (history, judged) = run.judged.as_ref().filter(|_| run.failure.is_none())?;
    let found = Diagnosis::of(history, &judged.report)?.fingerprint();
    let is_only_one = other_violations(history, &judged.report)
        .iter()
        .all(|other| found.covers(other) || other.covers(&found));
    Accepted::set_aside(&found).filter(|_| is_only_one && found.symptom.kind.leaves_data_intact())
}

/// Adds the images to the reports of the recorded run.
fn report(imaged: &mut Imaged, is_required: bool, watch: &mut dyn FnMut(&Notice)) {
    let mut booted = imaged.booted.clone().unwrap_or_default();
    let is_empty = booted.served.images == 0 && imaged.failures.is_empty();
    let objection = booted.objection();
    let obstacle = (booted.obstacle).take_if(|_| is_required || objection.is_some());
    let why = obstacle
        .or_else(|| (is_empty && is_required).then(|| "none got as far as its clients".to_owned()));
    let mut lines = booted.lines();
    let unconfirmed = imaged.unconfirmed.iter();
    lines.extend(unconfirmed.map(|run| format!("crash images: unconfirmed: {}", run.shown_path())));
    lines.extend(imaged.failures.iter().map(|failure| {
        format!(
            "crash images: {}: {}",
            failure.verdict(),
            failure.shown_path()
        )
    }));
    for text in lines.iter().cloned() {
        watch(&Notice::Phase { text });
    }
    let check = match (objection, why) {
        (Some((why, hint)), _) if !is_required || !booted.is_blocked => {
            Check::unknown(CHECK, why).with_hint(hint)
        }
        (_, Some(why)) => Check::unknown(CHECK, format!("no crash image could be judged: {why}"))
            .with_hint("see `whitewater docs crash-images`"),
        _ => Check::valid(CHECK),
    };
    let run = &mut imaged.run;
    let check = check.with_details(lines);
    run.judged = (run.judged.take()).map(|(history, judged)| (history, judged.with(check)));
    let unwritten = crate::report::write(run);
    run.complaints.extend(unwritten);
}
