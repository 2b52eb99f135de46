//! Boots one image, and decides whether the system is to blame for what it shows.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::OnceLock;

use basics::{Context, Error, Result};
use checkers::Verdict;
use parking_lot::Mutex;

use super::shrink::shrink;
use super::source::{Image, checksum};
use super::{holds_but_for_exercise, reason};
use crate::interrupt::{Interrupt, STOP_FILE};
use crate::judge::checks::replicas;
use crate::judge::crashes::CrashCount;
use crate::judge::diagnosis::Diagnosis;
use crate::judge::outcome::Outcome;
use crate::notes::images::{CrashImage, IMAGES};
use crate::notes::incidents::LogErrors;
use crate::notes::{Note, Noted};
use crate::plan::accepted::Accepted;
use crate::plan::format::Plan;
use crate::plan::images::{Activity, ImageCrash, ImagePlan};
use crate::store::{self, boot::Boot};
use crate::symptom::{Fingerprint, SymptomKind, constant_words};

/// How many file operations before and after the crash a report shows.
const SHOWN_STEPS: (usize, usize) = (6, 3);

/// The nodes that start with the one that has crashed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Company {
    Alone,
    Majority,
    All,
}

/// What an image has shown.
pub(super) enum Shown {
    /// Has the wordings of the errors that the node has logged.
    StayedUp(BTreeSet<String>),
    /// It did not stay up alone. A run with clients must give the verdict. Has the checksum of what it said.
    Exited(u32),
    /// Has the run if that was recorded.
    Served(Option<Box<Outcome>>),
    /// Its first boot was too slow, or too hasty.
    ServedAtSecondTry,
    /// It is not valid, although a control is. The image may be a milder one than was tried.
    Failed(Box<(Image, Outcome)>),
    /// It fails like a reordering that is being shrunk, or has been.
    FailedAgain,
    /// It is invalid, but a stop came before its control or its second try.
    Unconfirmed(Box<Outcome>),
    /// Says why this image tells nothing.
    Nothing(&'static str),
    /// It was a control, whose result the other trials ask for.
    Control,
}

/// The run of an image. Its folder is removed unless it is [kept](Attempt::keep).
struct Attempt(Option<Outcome>);

impl Attempt {
    fn is(&self, test: impl Fn(&Outcome) -> bool) -> bool {
        self.0.as_ref().is_some_and(test)
    }

    /// Returns what it has shown if nothing more can be booted.
    fn unconfirmed(mut self) -> Shown {
        let invalid = self.0.take_if(|run| is_invalid(run) && !may_be_haste(run));
        invalid.map_or(STOPPED, |run| Shown::Unconfirmed(Box::new(run)))
    }

    fn keep(mut self) -> Result<Outcome> {
        self.0.take().ok_or_else(|| Error::failed("a run is gone"))
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(discard);
    }
}

pub(super) fn discard(run: Outcome) {
    if let Err(error) = run.folder.remove() {
        tracing::warn!(%error, "failed to remove the run of a crash image");
    }
}

pub(super) fn fingerprint(run: &Outcome) -> Option<Fingerprint> {
    let (history, judged) = run.judged.as_ref()?;
    Some(Diagnosis::of(history, &judged.report)?.fingerprint())
}

/// What the trials of a recorded run share.
pub(super) struct Trials<'a> {
    pub recorded: &'a Outcome,
    pub store: &'a Path,
    pub interrupt: &'a Interrupt,
    pub controls: Vec<Image>,
    /// The violation of the recorded run, which each boot copies with its history.
    pub set_aside: Option<Accepted>,
    /// For each company, why no control works in it.
    pub objections: [OnceLock<Option<String>>; 3],
    /// The failures of the reorderings whose shrinking has begun.
    pub shrunk: Mutex<Vec<Option<Fingerprint>>>,
}

impl Trials<'_> {
    pub(crate) fn is_stopped(&self) -> bool {
        self.interrupt.asked() || self.recorded.folder.path().join(STOP_FILE).exists()
    }

    /// Returns whether images are booted in this company, as far as is known.
    pub(crate) fn allows(&self, company: Company) -> bool {
        let plan = &self.recorded.plan;
        let elects = || {
            let definition = plan.system.definition();
            definition
                .is_ok_and(|definition| definition.has_elections() || definition.infers_leader())
        };
        let fits = match company {
            Company::Alone => plan.system.nodes.len() > 1,
            Company::Majority => {
                plan.system.nodes.len() > 2 && elects() && plan.faults.liveness_limit_ms != Some(0)
            }
            Company::All => true,
        };
        fits && self.objections[company as usize]
            .get()
            .is_none_or(Option::is_none)
    }

    fn company_of(&self, image: &Image) -> Company {
        // A cluster may need all its nodes to form.
        match self.allows(Company::Majority) && image.window.activity != Activity::FirstStart {
            true => Company::Majority,
            false => Company::All,
        }
    }

    /// Boots a control before a failure needs it. There may be no time left then.
    pub(crate) fn control(&self, image: &Image) -> Shown {
        self.objection(self.company_of(image));
        Shown::Control
    }

    pub(crate) fn alone(&self, image: &Image) -> Result<Shown> {
        let attempt = self.boot(image, Company::Alone)?;
        Ok(match attempt.is(has_stayed_up) {
            _ if self.is_stopped() => STOPPED,
            true => Shown::StayedUp(attempt.0.iter().flat_map(complaints).collect()),
            false => Shown::Exited(checksum(&attempt.0.as_ref().map(last_words))),
        })
    }

    /// # Errors
    /// Fails if no image of this system can be judged.
    pub(crate) fn with_clients(&self, mut image: Image, is_recorded: bool) -> Result<Shown> {
        // A node that is no member yet may give up alone.
        let is_forming = image.window.activity == Activity::FirstStart;
        image.window.alone =
            image.window.alone && !is_forming && self.objection(Company::Alone).is_none();
        let company = self.company_of(&image);
        let first = Boot {
            is_recorded,
            is_hasty: true,
            ..order(&image, company)
        };
        let mut attempt = self.carry_out(&image, &first)?;
        // A boot that is stopped cuts its waits short, so its pass says nothing.
        if attempt.is(holds_but_for_exercise) && !self.is_stopped() {
            let recorded = is_recorded.then(|| attempt.keep()).transpose()?;
            return Ok(Shown::Served(recorded.map(Box::new)));
        }
        if self.is_stopped() && !attempt.is(is_invalid) {
            return Ok(STOPPED);
        }
        if is_forming && attempt.is(|run| run.failure.is_some() && !is_invalid(run)) {
            return Ok(Shown::Nothing(
                "on some from the first start, the steps of [start] could not be repeated",
            ));
        }
        match (self.objection(company), company) {
            (Some(_), _) if self.is_stopped() => return Ok(attempt.unconfirmed()),
            (Some(_), Company::Majority) => return self.with_clients(image, false),
            (Some(why), _) => return Err(Error::failed(why)),
            (None, _) => {}
        }
        // Many clusters start at once here, and the first boot is hasty, so a slow one gets a second try.
        if attempt.is(may_be_slowness) || attempt.is(may_be_haste) {
            if self.is_stopped() {
                return Ok(attempt.unconfirmed());
            }
            let second = self.boot(&image, company)?;
            if self.is_stopped() && (!second.is(is_invalid) || second.is(may_be_slowness)) {
                return Ok(attempt.unconfirmed());
            }
            attempt = second;
            if attempt.is(holds_but_for_exercise) {
                return Ok(Shown::ServedAtSecondTry);
            }
        }
        self.simplest(image, attempt)
    }

    /// Returns the mildest crash that still fails: a kill, a plain power loss, or the fewest lost changes.
    fn simplest(&self, image: Image, attempt: Attempt) -> Result<Shown> {
        let failed = |(image, attempt): (Image, Attempt)| {
            Ok(Shown::Failed(Box::new((image, attempt.keep()?))))
        };
        let found = attempt.0.as_ref().and_then(fingerprint);
        let is_alike = |run: &Outcome| !holds_but_for_exercise(run) && fingerprint(run) == found;
        let fails = |image: &Image, counts: &dyn Fn(&Outcome) -> bool| {
            let booted = (!self.is_stopped()).then(|| self.boot(image, self.company_of(image)));
            (booted?.ok()).filter(|attempt| attempt.is(counts) && !self.is_stopped())
        };
        let killed = image.with(ImageCrash::Kill, None);
        if image.window.crash != ImageCrash::Kill
            && let Some(milder) = fails(&killed, &is_alike)
        {
            return failed((killed, milder));
        }
        if image.window.reorder.is_none() || !attempt.is(is_invalid) {
            return failed((image, attempt));
        }
        // A missing fsync fails in many ways under a reordering, and is still one problem.
        let plain = image.with(ImageCrash::PowerLoss, None);
        let is_enough = |run: &Outcome| is_alike(run) || is_invalid(run) && !may_be_slowness(run);
        if !image.unsynced().is_empty()
            && let Some(milder) = fails(&plain, &is_enough)
        {
            return failed((plain, milder));
        }
        let mut shrunk = self.shrunk.lock();
        if shrunk.contains(&found) {
            return Ok(Shown::FailedAgain);
        }
        shrunk.push(found.clone());
        drop(shrunk);
        // An exit shows at once if the node is booted alone. With clients it costs the recovery limit.
        let exits = |image: &Image| matches!(self.alone(image), Ok(Shown::Exited(_)));
        let is_exit = exits(&image) && !exits(&killed);
        let smallest = image.lost_changes().and_then(|lost| {
            shrink(&image, &lost, |smaller| match is_exit {
                true => !self.is_stopped() && exits(smaller),
                false => fails(smaller, &is_alike).is_some(),
            })
        });
        let confirmed = smallest.and_then(|smallest| {
            let attempt = fails(&smallest, &is_alike)?;
            Some((smallest, attempt))
        });
        failed(confirmed.unwrap_or((image, attempt)))
    }

    /// Returns why a system is not to blame for failing in this company: it fails on the controls too.
    fn objection(&self, company: Company) -> Option<&String> {
        // A boot in a majority ends with all nodes.
        if company == Company::All
            && self.objections[Company::Majority as usize].get() == Some(&None)
        {
            return None;
        }
        let passes = match company {
            Company::Alone => has_stayed_up,
            _ => holds_but_for_exercise,
        };
        let failure = |control: &Image| {
            let booted = (!self.is_stopped()).then(|| self.boot(control, company));
            match booted.filter(|_| !self.is_stopped()) {
                None => Some("it was stopped".to_owned()),
                Some(Ok(attempt)) => attempt.0.as_ref().filter(|run| !passes(run)).map(reason),
                Some(Err(error)) => Some(error.to_string()),
            }
        };
        let objection = || {
            let reasons: Vec<String> = self.controls.iter().map(failure).collect::<Option<_>>()?;
            Some(format!(
                "the nodes also fail after a kill at a quiet moment, as they would with state outside their data directories: {}",
                reasons.first().map_or(
                    "no node wrote a file after the first updates",
                    String::as_str
                )
            ))
        };
        self.objections[company as usize]
            .get_or_init(objection)
            .as_ref()
    }

    fn boot(&self, image: &Image, company: Company) -> Result<Attempt> {
        self.carry_out(image, &order(image, company))
    }

    fn carry_out(&self, image: &Image, boot: &Boot) -> Result<Attempt> {
        let run =
            crate::run::run_on_images(&self.plan_of(image), boot, self.store, self.interrupt)?;
        Ok(Attempt(Some(run)))
    }

    /// Returns the plan that records anew, and boots images like this one.
    fn plan_of(&self, image: &Image) -> Plan {
        let windows = image.source.windows.iter().chain([&image.window]);
        let mut plan = self.recorded.plan.clone();
        plan.check.set_aside.extend(self.set_aside.clone());
        Plan {
            images: Some(ImagePlan {
                required: true,
                windows: windows.cloned().collect(),
                ..ImagePlan::default()
            }),
            ..plan
        }
    }
}

const STOPPED: Shown = Shown::Nothing("the time ended before some had a verdict");

fn order(image: &Image, company: Company) -> Boot {
    let (steps, mut peers) = (image.steps(), image.peers());
    peers.truncate(match company {
        Company::Alone => 0,
        Company::Majority => peers.len().div_ceil(2),
        Company::All => peers.len(),
    });
    let (done, undone) = steps.split_at(image.step + 1);
    let done = &done[done.len().saturating_sub(SHOWN_STEPS.0)..];
    Boot {
        source: image.source.folder.clone(),
        parent: image.source.parent.clone(),
        recording: image.source.recording.clone(),
        instant_ns: image.instant_ns,
        crash: image.crash(),
        selection: image.selection(),
        image: CrashImage {
            node: image.node().to_string(),
            window: image.window.clone(),
            done: done.iter().map(|step| step.access.to_string()).collect(),
            undone: (undone.iter().take(SHOWN_STEPS.1))
                .map(|step| step.access.to_string())
                .collect(),
            peers: peers.into_iter().map(ToString::to_string).collect(),
        },
        is_brief: company == Company::Alone,
        is_recorded: false,
        is_hasty: false,
    }
}

/// Writes the reports of a failed run, and the images as they were before the nodes changed them.
pub(super) fn preserve(image: &Image, run: &mut Outcome) {
    let boot = order(image, Company::All);
    let written = run.plan.system.nodes.iter().try_for_each(|node| {
        let (log, crash, selection) = boot.origin_of(node);
        let _ = fs::remove_file(store::recording_in(run.folder.path(), node));
        let data = run.folder.path().join(IMAGES).join(&**node);
        let derived = cluster::crash_images::derive(&log, boot.instant_ns, crash, selection, &data);
        crate::run::leftovers::blocks::free_below(&data);
        derived
            .map(drop)
            .or_failed(format!("failed to write {}", data.display()))
    });
    let complaints = [written, run.folder.mask_secrets()]
        .into_iter()
        .filter_map(Result::err);
    run.complaints.extend(complaints.map(String::from));
    crate::run::publish(run);
}

pub(super) fn is_invalid(run: &Outcome) -> bool {
    run.verdict() == Verdict::Invalid
}

fn has_stayed_up(run: &Outcome) -> bool {
    run.failure.is_none()
        && (run.judged.as_ref()).is_some_and(|(history, _)| CrashCount::of(history).is_empty())
}

fn may_be_slowness(run: &Outcome) -> bool {
    fingerprint(run).is_none_or(|found| found.symptom.kind == SymptomKind::NoProgress)
}

/// Returns whether a replica may only have been read before it had caught up.
fn may_be_haste(run: &Outcome) -> bool {
    let mut checks = run
        .judged
        .iter()
        .flat_map(|(_, judged)| &judged.report.checks);
    run.plan.accepts_stale_reads()
        && fingerprint(run).is_some_and(|found| found.symptom.kind <= SymptomKind::Inconsistent)
        // Even a hasty boot lets the digests settle before it compares them.
        && !checks.any(|check| check.name == replicas::NAME && check.verdict == Verdict::Invalid)
}

fn complaints(run: &Outcome) -> impl Iterator<Item = String> {
    let notes = run
        .judged
        .iter()
        .filter_map(|(history, _)| LogErrors::last(history.events.nemesis()).and_then(Noted::ok));
    notes
        .flat_map(|LogErrors(errors)| errors)
        .map(|error| constant_words(&error.text))
}

/// Returns the crashes and the errors of a node that has exited.
fn last_words(run: &Outcome) -> BTreeSet<String> {
    let crashes = (run.judged.iter()).flat_map(|(history, _)| CrashCount::of(history));
    crashes
        .map(|crash| crash.identity)
        .chain(complaints(run))
        .collect()
}
