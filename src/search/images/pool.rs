//! The crash images of recorded runs, their classes, and the order in which they are booted.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt::Debug;
use std::path::PathBuf;
use std::sync::Arc;

use basics::{Context, Error, Result};
use cluster::images::{self, Step, Survey};
use faults::{Crash, Name};
use histories::{History, Outcome as Ended};
use seeds::{Purpose, Stream};
use workloads::Workload;

use super::activity::Timeline;
use crate::judge::outcome::Outcome;
use crate::notes::Note;
use crate::notes::images::Recording;
use crate::plan::elections::USUAL_MS;
use crate::plan::format::Plan;
use crate::plan::images::{Activity, Booted, Classes, ImageCrash, Window};
use crate::store::recording_in;
use crate::units::seconds;

/// How many images of one window are kept to choose from.
const SAMPLES_MAX: usize = 16;
/// Each boot copies and checks the history before its crash, so no later one is tried.
const EVENTS_MAX: usize = 100_000;
/// A peer is as stale as this many of its last operations are old. One that is cut off may still vote.
const RECENT_STEPS: usize = 10;
/// A control must find so many acknowledged updates, if the run has them.
const CONTROL_UPDATES: usize = 10;
const CONTROLS: usize = 2;
/// How many images like each window of a plan are booted, and like one that only leads to the next.
const SIMILAR_MAX: usize = 6;
const LEADING_MAX: usize = 2;

/// A recorded run.
pub(super) struct Source {
    pub folder: PathBuf,
    pub recording: Recording,
    /// The crashes that it began with.
    pub windows: Vec<Window>,
    pub surveys: Vec<(Name, Survey)>,
}

#[derive(Clone)]
pub(super) struct Image {
    pub source: Arc<Source>,
    /// Its place among the source's nodes, and that of its last operation among that node's.
    node: usize,
    pub step: usize,
    pub instant_ns: u64,
    pub window: Window,
}

impl Image {
    pub fn node(&self) -> &Name {
        &self.source.surveys[self.node].0
    }

    pub fn steps(&self) -> &[Step] {
        &self.source.surveys[self.node].1.steps
    }

    pub fn unsynced(&self) -> &BTreeSet<String> {
        &self.steps()[self.step].unsynced
    }

    pub fn crash(&self) -> Crash {
        match self.window.crash {
            ImageCrash::Kill => Crash::Kill,
            ImageCrash::PowerLoss => Crash::PowerLoss,
            ImageCrash::TornWrite => self.steps()[self.step].tear.unwrap_or(Crash::PowerLoss),
        }
    }

    /// Returns the other nodes, the stalest first. It can repair the least.
    pub fn peers(&self) -> Vec<&Name> {
        let others = self
            .source
            .surveys
            .iter()
            .filter(|(name, _)| name != self.node());
        let mut others = Vec::from_iter(others);
        others.sort_by_key(|(_, Survey { steps, .. })| {
            let done = steps.partition_point(|step| step.time_ns < self.instant_ns);
            done.checked_sub(RECENT_STEPS)
                .map(|recent| steps[recent].time_ns)
        });
        others.into_iter().map(|(name, _)| name).collect()
    }

    fn depth(&self) -> usize {
        self.source.windows.len()
    }

    fn kind(&self) -> u32 {
        checksum(&self.window.after)
    }

    /// Returns its classes by kind, by shape, and by kind and activity.
    pub fn classes(&self) -> [u32; 3] {
        let Window {
            after,
            shape,
            activity,
            degraded,
            ..
        } = &self.window;
        let crash = (self.window.crash, self.depth());
        [
            checksum(&(crash, after)),
            checksum(&(crash, shape)),
            checksum(&(crash, after, activity, degraded)),
        ]
    }

    pub fn count_in(&self, classes: &mut Classes) {
        classes.images += 1;
        classes.kinds.insert(self.kind());
        classes.classes.extend(self.classes());
    }
}

fn checksum(facts: &impl Debug) -> u32 {
    crc32fast::hash(format!("{facts:?}").as_bytes())
}

/// An image that may be booted.
struct Candidate {
    image: Image,
    kind: u32,
    classes: [u32; 3],
    /// Breaks ties. Rare kinds of operations come first, since a short batch would never draw them.
    lot: (u32, u64),
    /// Whether it was taken to be booted with clients, and to be booted alone.
    is_taken: [bool; 2],
}

pub(super) struct Pool {
    candidates: Vec<Candidate>,
    /// How often each kind and class was taken, likewise.
    turns: [HashMap<u32, u32>; 2],
    stream: Stream,
}

impl Pool {
    pub fn new(seed: u64, earlier: &Booted) -> Self {
        let turns = [&earlier.served, &earlier.alone].map(|booted| {
            booted
                .kinds
                .iter()
                .chain(&booted.classes)
                .map(|id| (*id, 1))
                .collect()
        });
        Pool {
            candidates: Vec::new(),
            turns,
            stream: Stream::new(seed, Purpose::Campaign, 4),
        }
    }

    /// Adds the images of a run. If that was booted on `parent`, only those of the same node are added.
    /// Returns the controls: images of kills at quiet moments, which any system should survive.
    pub fn add(
        &mut self,
        run: &Outcome,
        parent: Option<&Image>,
        booted: &mut Booted,
    ) -> Result<Vec<Image>> {
        let no_recording = || Error::failed("the nodes' disks were not recorded");
        let (history, _) = run.judged.as_ref().ok_or_else(no_recording)?;
        let noted = Recording::last(history.events.nemesis()).ok_or_else(no_recording)?;
        let (noted_ns, recording) = (noted.time_ns, noted.ok().ok_or_else(no_recording)?);
        let election_ms = run.plan.election_ms().unwrap_or(USUAL_MS);
        let timeline = Timeline::new(history, election_ms, recording.start_ms);
        let source = Arc::new(Source {
            folder: run.folder.path().to_owned(),
            recording,
            windows: Vec::from_iter(parent.map(|image| image.window.clone())),
            surveys: surveys(run)?,
        });
        let crashes = run.plan.image_crashes();
        if crashes == [ImageCrash::Kill]
            && source.surveys.iter().any(|(_, it)| it.has_mapped_writes)
        {
            return Err(Error::failed(
                "the nodes write through mappings, which an image may lack, and the system takes no power loss",
            ));
        }
        let end_ns = source.end_ns(
            history,
            noted_ns.min(timeline.end_ns()),
            &mut booted.remarks,
        );
        let mut samples: BTreeMap<Window, (u64, Vec<Image>)> = BTreeMap::new();
        for image in source.images(&timeline, &crashes, end_ns) {
            let is_wanted = parent.is_none_or(|parent| image.node() == parent.node());
            let is_spared = image.window.activity == Activity::FirstStart
                && run.plan.why_first_start_is_spared().is_some();
            if is_wanted && !is_spared {
                let (count, kept) = samples.entry(image.window.clone()).or_default();
                *count += 1;
                // Reservoir sampling.
                match kept.len() < SAMPLES_MAX {
                    true => kept.push(image),
                    false => (kept.get_mut(self.stream.below(*count) as usize).into_iter())
                        .for_each(|slot| *slot = image.clone()),
                }
            }
        }
        let controls = controls(
            samples.values().flat_map(|(_, kept)| kept),
            &run.plan,
            history,
            end_ns,
        );
        self.take_in(samples, &mut booted.recorded);
        Ok(controls)
    }

    fn take_in(&mut self, samples: BTreeMap<Window, (u64, Vec<Image>)>, recorded: &mut Classes) {
        let mut by_kind = BTreeMap::new();
        for (window, (count, _)) in &samples {
            *by_kind.entry(window.after.clone()).or_insert(0) += count;
        }
        for (window, (count, kept)) in samples {
            let (kind, classes) = (kept[0].kind(), kept[0].classes());
            kept[0].count_in(recorded);
            recorded.images += count - 1;
            self.candidates
                .extend(kept.into_iter().map(|image| Candidate {
                    image,
                    kind,
                    classes,
                    lot: (by_kind[&window.after].ilog10(), self.stream.next_u64()),
                    is_taken: [false; 2],
                }));
        }
    }

    /// Takes an image of the classes that have had the fewest turns: kinds of operations first, then
    /// shapes and activities. Passes over those that would only fail like an earlier one.
    pub fn take(&mut self, is_alone: bool, known: &Booted) -> Option<Image> {
        let way = usize::from(is_alone);
        let turns = &mut self.turns[way];
        let is_open = |candidate: &&mut Candidate| {
            let Candidate { image, classes, .. } = &**candidate;
            let lacks_the_same = |files: &BTreeSet<String>| {
                image.window.crash != ImageCrash::Kill && files.is_subset(image.unsynced())
            };
            !candidate.is_taken[way]
                && !known.failed_classes.contains(&classes[0])
                && !known.missing_syncs.iter().any(lacks_the_same)
        };
        let next = self
            .candidates
            .iter_mut()
            .filter(is_open)
            .min_by_key(|candidate| {
                let count = |id: u32| turns.get(&id).copied().unwrap_or(0);
                let [by_kind, by_shape, by_activity] = candidate.classes.map(count);
                let is_known =
                    [count(candidate.kind), by_kind, by_activity, by_shape].map(|turns| turns > 0);
                // A failure that one crash can show should not be found with two.
                (
                    is_known,
                    candidate.image.depth(),
                    by_shape.min(by_activity),
                    candidate.lot,
                )
            })?;
        next.is_taken[way] = true;
        for id in next.classes.into_iter().chain([next.kind]) {
            *turns.entry(id).or_default() += 1;
        }
        Some(next.image.clone())
    }

    /// Takes the image that is most like one of a plan's windows, the later window first. After a fix
    /// the very same may not exist.
    pub fn take_like(&mut self, windows: &[Window]) -> Option<Image> {
        let (depth, wanted) = windows.iter().enumerate().rfind(|(depth, _)| {
            let all = self
                .candidates
                .iter()
                .filter(|candidate| candidate.image.depth() == *depth);
            let taken = all
                .clone()
                .filter(|candidate| candidate.is_taken[0])
                .count();
            let most = if depth + 1 == windows.len() {
                SIMILAR_MAX
            } else {
                LEADING_MAX
            };
            taken < most.min(all.count())
        })?;
        let open = (self.candidates.iter_mut())
            .filter(|candidate| candidate.image.depth() == depth && !candidate.is_taken[0]);
        let next = open
            .min_by_key(|candidate| (distance(&candidate.image.window, wanted), candidate.lot))?;
        next.is_taken[0] = true;
        let mut image = next.image.clone();
        image.window.alone = wanted.alone;
        Some(image)
    }
}

fn distance(own: &Window, wanted: &Window) -> impl Ord + use<> {
    let paths = own.after.path.chars().zip(wanted.after.path.chars());
    (
        own.crash > wanted.crash,
        own.after != wanted.after,
        Reverse(paths.take_while(|(one, other)| one == other).count()),
        own.crash != wanted.crash,
        own.activity != wanted.activity,
        own.degraded != wanted.degraded,
        own.before != wanted.before,
        own.shape != wanted.shape,
    )
}

fn surveys(run: &Outcome) -> Result<Vec<(Name, Survey)>> {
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
    fn end_ns(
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
    fn images(
        self: &Arc<Self>,
        timeline: &Timeline,
        crashes: &[ImageCrash],
        end_ns: u64,
    ) -> Vec<Image> {
        let (mut images, mut shapes) = (Vec::new(), HashMap::new());
        for (node, (name, Survey { steps, .. })) in self.surveys.iter().enumerate() {
            for (place, step) in steps
                .iter()
                .enumerate()
                .take_while(|(_, step)| step.time_ns < end_ns)
            {
                let at_ns = self.recording.history_ns(step.time_ns);
                let window = Window {
                    crash: ImageCrash::Kill,
                    after: step.kind.clone(),
                    before: steps.get(place + 1).map(|next| next.kind.clone()),
                    activity: timeline.activity(name, at_ns),
                    degraded: timeline.is_degraded(name, at_ns),
                    shape: *shapes
                        .entry(Arc::as_ptr(&step.shape))
                        .or_insert_with(|| checksum(&step.shape)),
                    alone: false,
                };
                let telling = crashes.iter().filter(|crash| match crash {
                    ImageCrash::Kill => true,
                    ImageCrash::PowerLoss => !step.unsynced.is_empty(),
                    ImageCrash::TornWrite => step.tear.is_some(),
                });
                images.extend(telling.map(|&crash| Image {
                    source: self.clone(),
                    node,
                    step: place,
                    instant_ns: step.until_ns.min(end_ns),
                    window: Window {
                        crash,
                        ..window.clone()
                    },
                }));
            }
        }
        images
    }
}

/// A control comes after some updates and long before the end. A system with state outside its data
/// folder then shows too little, or too much.
fn controls<'a>(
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
