//! The crash images of a recorded run, and their classes.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::fmt::Debug;
use std::path::PathBuf;
use std::sync::Arc;

use basics::{Context, Result};
use cluster::crash_images::{self as images, Step, Survey};
use cluster::selection::Selection;
use faults::target::Reordering;
use faults::{Crash, Name};
use histories::{History, Outcome as Ended};
use workloads::Workload;

use super::activity::Timeline;
use crate::judge::outcome::Outcome;
use crate::notes::images::Recording;
use crate::plan::format::Plan;
use crate::plan::images::{Activity, Booted, Classes, ImageCrash, Window};
use crate::store::recording_in;
use crate::units::seconds;

/// Each boot copies and checks the history before its crash, so no later one is tried.
const EVENTS_MAX: usize = 100_000;
/// A peer is as stale as this many of its last operations are old. One that is cut off may still vote.
const RECENT_STEPS: usize = 10;
/// A control must find so many acknowledged updates, if the run has them.
const CONTROL_UPDATES: usize = 10;
const CONTROLS: usize = 2;
/// Stands for any pattern in the checksum of a class.
const REORDERED: &str = "reordered";

/// A recorded run.
pub(super) struct Source {
    pub folder: PathBuf,
    /// The folder of the run on whose image it began.
    pub parent: Option<PathBuf>,
    pub seed: u64,
    pub recording: Recording,
    /// The crashes that it began with.
    pub windows: Vec<Window>,
    pub surveys: Vec<(Name, Survey)>,
    pub timeline: Timeline,
}

#[derive(Clone)]
pub(super) struct Image {
    pub source: Arc<Source>,
    /// Its place among the source's nodes, and that of its last operation among that node's.
    node: usize,
    pub step: usize,
    pub instant_ns: u64,
    pub window: Window,
    /// Whether the node was catching up while another was away. Their states then differ most, so an election
    /// between them shows what it has promised without having it on disk.
    pub is_relieving: bool,
    /// The changes that it loses, once they are no longer left to the window's pattern.
    pub lost: Option<Selection>,
    /// The checksum of what its node said as it exited alone, if it did.
    pub exit: Option<u32>,
}

impl Image {
    pub(crate) fn node(&self) -> &Name {
        &self.source.surveys[self.node].0
    }

    pub(crate) fn steps(&self) -> &[Step] {
        &self.source.surveys[self.node].1.steps
    }

    pub(crate) fn unsynced(&self) -> &BTreeSet<String> {
        &self.steps()[self.step].unsynced
    }

    pub(crate) fn crash(&self) -> Crash {
        match self.window.crash {
            ImageCrash::Kill => Crash::Kill,
            ImageCrash::PowerLoss => Crash::PowerLoss,
            ImageCrash::TornWrite => self.steps()[self.step].tear.unwrap_or(Crash::PowerLoss),
        }
    }

    /// Returns what a reordering loses.
    pub(crate) fn selection(&self) -> Option<Selection> {
        let seed = self.source.seed ^ self.instant_ns;
        let drawn = |pattern| Selection::drawn(pattern, seed, self.window.lost);
        self.lost.clone().or(self.window.reorder.map(drawn))
    }

    /// Returns the changes that its reordering takes from the disk.
    pub(crate) fn lost_changes(&self) -> Option<Selection> {
        let log = recording_in(&self.source.folder, self.node());
        let scratch = log.with_extension(format!("drawn-{:?}", std::thread::current().id()));
        images::draw(&log, self.instant_ns, &self.selection()?, &scratch).ok()
    }

    /// Returns the image of another crash at the same instant.
    pub(crate) fn with(&self, crash: ImageCrash, reorder: Option<Reordering>) -> Image {
        let mut image = self.clone();
        (image.window.crash, image.window.reorder) = (crash, reorder);
        (image.window.lost, image.lost) = (None, None);
        image
    }

    /// Returns the image of the same crash after an earlier step.
    pub(crate) fn at(&self, step: usize) -> Image {
        let shape = checksum(&self.steps()[step].shape);
        let mut killed = (self.source).kill_image(self.node, step, shape, self.instant_ns);
        killed.window.alone = self.window.alone;
        killed.with(self.window.crash, self.window.reorder)
    }

    /// Returns the other nodes, the stalest first. It can repair the least.
    pub(crate) fn peers(&self) -> Vec<&Name> {
        let others = self
            .source
            .surveys
            .iter()
            .filter(|(name, _)| name != self.node());
        let mut others = Vec::from_iter(others);
        let at_ns = self
            .source
            .recording
            .history_ns(self.steps()[self.step].time_ns);
        others.sort_by_key(|(name, Survey { steps, .. })| {
            let done = steps.partition_point(|step| step.time_ns < self.instant_ns);
            // A leader without its majority is as idle as the node that it has lost.
            let is_healthy = self
                .source
                .timeline
                .disturbed(at_ns)
                .all(|other| other != name);
            (
                is_healthy,
                done.checked_sub(RECENT_STEPS)
                    .map(|recent| steps[recent].time_ns),
            )
        });
        others.into_iter().map(|(name, _)| name).collect()
    }

    pub(crate) fn depth(&self) -> usize {
        self.source.windows.len()
    }

    pub(crate) fn kind(&self) -> u32 {
        checksum(&self.window.after)
    }

    /// Returns its classes by kind, by shape, and by kind and activity. Only the first tells the
    /// patterns of reordering apart.
    pub(crate) fn classes(&self) -> [u32; 3] {
        let Window {
            after,
            shape,
            activity,
            degraded,
            ..
        } = &self.window;
        let crash = (self.window.crash, self.depth());
        match self.window.reorder {
            None => [
                checksum(&(crash, after)),
                checksum(&(crash, shape)),
                checksum(&(crash, after, activity, degraded)),
            ],
            Some(pattern) => [
                checksum(&(crash, pattern, after)),
                checksum(&(crash, REORDERED, shape)),
                checksum(&(crash, REORDERED, after, activity, degraded)),
            ],
        }
    }

    /// Returns the class of the images that tend to fail together.
    pub(crate) fn failure_class(&self) -> u32 {
        match self.window.reorder {
            None => self.classes()[0],
            Some(_) => checksum(&(self.depth(), REORDERED, &self.window.after)),
        }
    }

    /// Returns whether it would only fail like an earlier one. `class` is its [`Image::failure_class`], which is slow to compute.
    pub(crate) fn would_fail_alike(&self, class: u32, known: &Booted) -> bool {
        let lacks_the_same = |files: &BTreeSet<String>| {
            self.window.crash != ImageCrash::Kill && files.is_subset(self.unsynced())
        };
        let mut classes = self.exit.iter().chain([&class]);
        classes.any(|class| known.failed_classes.contains(class))
            || known.missing_syncs.iter().any(lacks_the_same)
    }

    pub(crate) fn count_in(&self, classes: &mut Classes) {
        classes.images += 1;
        classes.kinds.insert(self.kind());
        classes.classes.extend(self.classes());
    }
}

pub(super) fn checksum(facts: &impl Debug) -> u32 {
    crc32fast::hash(format!("{facts:?}").as_bytes())
}

pub(super) fn surveys(run: &Outcome) -> Result<Vec<(Name, Survey)>> {
    let survey = |node: &Name| {
        let log = recording_in(run.folder.path(), node);
        let survey = images::survey(&log, &log.with_extension("survey"));
        Ok((
            node.clone(),
            survey.or_failed(format!("the recording of {node} cannot be replayed"))?,
        ))
    };
    run.plan.system.nodes.iter().map(survey).collect()
}

impl Source {
    /// Returns the time of the recordings up to which all nodes and the history are known. `history_ns`
    /// is the latest that the history allows.
    pub(crate) fn end_ns(
        &self,
        history: &History,
        mut history_ns: u64,
        remarks: &mut BTreeSet<String>,
    ) -> u64 {
        if let Some(late_ns) = history
            .events
            .times_ns()
            .get(EVENTS_MAX)
            .filter(|late_ns| **late_ns < history_ns)
        {
            history_ns = *late_ns;
            remarks.insert(format!(
                "none from after the first {EVENTS_MAX} events of a run"
            ));
        }
        let mut end_ns = history_ns.saturating_add_signed(self.recording.lead_ns);
        for (_, survey) in &self.surveys {
            if survey.is_full && survey.end_ns < end_ns {
                remarks.insert(format!(
                    "a recording stopped at its limit of {} MiB, after {}",
                    images::RECORDING_BYTES_MAX >> 20,
                    seconds(survey.end_ns)
                ));
            }
            end_ns = end_ns.min(survey.end_ns);
        }
        end_ns
    }

    /// Returns an image for each operation and each crash that makes a difference there.
    ///
    /// The crash comes as late as the files allow, so that all that was acknowledged meanwhile counts.
    pub(crate) fn images(self: &Arc<Self>, plan: &Plan, end_ns: u64) -> Vec<Image> {
        let (mut images, mut shapes) = (Vec::new(), HashMap::new());
        let (crashes, may_reorder) = (plan.image_crashes(), plan.why_no_reordering().is_none());
        for (node, (_, Survey { steps, .. })) in self.surveys.iter().enumerate() {
            for (place, step) in steps
                .iter()
                .enumerate()
                .take_while(|(_, step)| step.time_ns < end_ns)
            {
                let shape = *shapes
                    .entry(Arc::as_ptr(&step.shape))
                    .or_insert_with(|| checksum(&step.shape));
                let killed = self.kill_image(node, place, shape, end_ns);
                let telling = crashes.iter().filter(|crash| match crash {
                    ImageCrash::Kill => true,
                    ImageCrash::PowerLoss => !step.unsynced.is_empty(),
                    ImageCrash::TornWrite => step.tear.is_some(),
                });
                images.extend(telling.map(|&crash| killed.with(crash, None)));
                let patterns = step.reorderings.iter().filter(|_| may_reorder);
                images.extend(
                    patterns.map(|&pattern| killed.with(ImageCrash::PowerLoss, Some(pattern))),
                );
            }
        }
        images
    }

    /// Returns the image of a kill after a step of a node, but not later than `end_ns`.
    fn kill_image(self: &Arc<Self>, node: usize, place: usize, shape: u32, end_ns: u64) -> Image {
        let (name, Survey { steps, .. }) = &self.surveys[node];
        let step = &steps[place];
        let at_ns = self.recording.history_ns(step.time_ns);
        Image {
            source: self.clone(),
            node,
            step: place,
            exit: None,
            is_relieving: self.windows.is_empty() && self.timeline.is_relieving(name, at_ns),
            instant_ns: step.until_ns.min(end_ns),
            window: Window {
                crash: ImageCrash::Kill,
                reorder: None,
                lost: None,
                after: step.kind.clone(),
                before: steps.get(place + 1).map(|next| next.kind.clone()),
                activity: self.timeline.activity(name, at_ns),
                degraded: self.timeline.disturbed(at_ns).any(|other| other != name),
                shape,
                alone: false,
            },
            lost: None,
        }
    }
}

/// A control comes after some updates and long before the end. A system with state outside its data
/// folder then shows too little, or too much.
pub(super) fn controls<'a>(
    images: impl Iterator<Item = &'a Image>,
    plan: &Plan,
    history: &History,
    end_ns: u64,
) -> Vec<Image> {
    let read = workloads::kinds::find(&plan.workload.name).and_then(|workload| workload.read());
    let operations = history.operations();
    let updates = operations
        .iter()
        .filter(|operation| operation.outcome == Ended::Ok && Some(&*operation.f) != read);
    let updated_ns = updates
        .take(CONTROL_UPDATES)
        .filter_map(|update| Some(update.ended?.time_ns))
        .max();
    let mut controls = Vec::from_iter(images.filter(|image| {
        image.window.crash == ImageCrash::Kill
            && image.window.activity != Activity::FirstStart
            && updated_ns.is_some_and(|updated_ns| {
                image.source.recording.history_ns(image.instant_ns) > updated_ns
            })
    }));
    controls.sort_by_key(|image| {
        let is_calm = !image.window.degraded
            && matches!(image.window.activity, Activity::Leading | Activity::Serving);
        let quiet_ns = image.instant_ns - image.steps()[image.step].time_ns;
        (
            !is_calm,
            image.instant_ns == end_ns,
            image.instant_ns > end_ns / 4 * 3,
            Reverse(quiet_ns),
        )
    });
    controls.into_iter().take(CONTROLS).cloned().collect()
}
