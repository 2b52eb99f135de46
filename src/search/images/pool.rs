//! The order in which crash images are booted.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use basics::{Error, Result};
use faults::target::FileOperation;
use seeds::{Purpose, Stream};

use super::activity::Timeline;
use super::source::{Image, Source, controls, surveys};
use crate::judge::outcome::Outcome;
use crate::notes::Note;
use crate::notes::images::Recording;
use crate::plan::elections::USUAL_MS;
use crate::plan::images::{Activity, Booted, Classes, ImageCrash, Window};

/// How many images of one window are kept to choose from.
const SAMPLES_MAX: usize = 16;
/// How many images like each window of a plan are booted, and like one that only leads to the next.
const SIMILAR_MAX: usize = 6;
const LEADING_MAX: usize = 2;
/// One in so many boots with clients goes to a node that [relieves another](Image::is_relieving).
const RELIEVING_ONE_IN: u64 = 3;
/// One in so many of the other boots goes to a reordering. Those have most of the classes, and would
/// otherwise delay all the rest.
const REORDERED_ONE_IN: u64 = 3;

/// For each window, and whether its node relieves another: how many images it has, and some of them.
type Samples = BTreeMap<(Window, bool), (u64, Vec<Image>)>;

/// An image that may be booted.
struct Candidate {
    image: Image,
    kind: u32,
    classes: [u32; 3],
    failure_class: u32,
    /// Breaks ties. Risky windows come first, and then rare kinds of operations, since a short batch would never draw them.
    lot: (u8, u32, u64),
    /// Whether it was taken to be booted with clients, and to be booted alone.
    is_taken: [bool; 2],
}

impl Candidate {
    fn take(&mut self, way: usize, turns: &mut HashMap<u32, u32>) {
        self.is_taken[way] = true;
        for id in self.classes.into_iter().chain([self.kind]) {
            *turns.entry(id).or_default() += 1;
        }
    }
}

pub(super) struct Pool {
    candidates: Vec<Candidate>,
    /// How often each kind and class was taken, likewise.
    turns: [HashMap<u32, u32>; 2],
    /// The classes, by kind, that a relieving node has had. Each recording begins anew, since how far that node was behind matters.
    relieving: BTreeSet<u32>,
    stream: Stream,
}

impl Pool {
    pub(crate) fn new(seed: u64, earlier: &Booted) -> Self {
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
            relieving: BTreeSet::new(),
            stream: Stream::new(seed, Purpose::Campaign, 4),
        }
    }

    /// Adds the images of a run. If that was booted on `parent`, only those of the same node are added.
    /// Returns the controls: images of kills at quiet moments, which any system should survive.
    pub(crate) fn add(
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
        let source = Arc::new(Source {
            folder: run.folder.path().to_owned(),
            parent: parent.map(|image| image.source.folder.clone()),
            seed: run.plan.seed,
            timeline: Timeline::new(history, election_ms, recording.start_ms),
            recording,
            windows: Vec::from_iter(parent.map(|image| image.window.clone())),
            surveys: surveys(run)?,
        });
        if run.plan.image_crashes() == [ImageCrash::Kill]
            && source.surveys.iter().any(|(_, it)| it.has_mapped_writes)
        {
            return Err(Error::failed(
                "the nodes write through mappings, which an image may lack, and the system takes no power loss",
            ));
        }
        let end_ns = source.end_ns(
            history,
            noted_ns.min(source.timeline.end_ns()),
            &mut booted.remarks,
        );
        let mut samples = Samples::new();
        for image in source.images(&run.plan, end_ns) {
            let is_wanted = parent.is_none_or(|parent| image.node() == parent.node());
            let is_spared = image.window.activity == Activity::FirstStart
                && run.plan.why_first_start_is_spared().is_some();
            if is_wanted && !is_spared {
                let (count, kept) = samples
                    .entry((image.window.clone(), image.is_relieving))
                    .or_default();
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

    fn take_in(&mut self, samples: Samples, recorded: &mut Classes) {
        let mut by_kind = BTreeMap::new();
        for ((window, _), (count, _)) in &samples {
            *by_kind.entry(window.after.clone()).or_insert(0) += count;
        }
        for ((window, _), (count, kept)) in samples {
            let (kind, classes) = (kept[0].kind(), kept[0].classes());
            let failure_class = kept[0].failure_class();
            kept[0].count_in(recorded);
            recorded.images += count - 1;
            self.candidates
                .extend(kept.into_iter().map(|image| Candidate {
                    image,
                    kind,
                    classes,
                    failure_class,
                    lot: (
                        safety(&window),
                        by_kind[&window.after].ilog10(),
                        self.stream.next_u64(),
                    ),
                    is_taken: [false; 2],
                }));
        }
    }

    /// Takes an image of the classes that have had the fewest turns: kinds of operations first, then
    /// shapes and activities. Passes over those that would only fail like an earlier one.
    pub(crate) fn take(&mut self, is_alone: bool, known: &Booted) -> Option<Image> {
        let way = usize::from(is_alone);
        let wants_relieving = !is_alone && self.stream.chance(1, RELIEVING_ONE_IN);
        let wants_reordered = self.stream.chance(1, REORDERED_ONE_IN);
        let turns = &mut self.turns[way];
        let is_open = |candidate: &&mut Candidate| {
            !candidate.is_taken[way]
                && !candidate
                    .image
                    .would_fail_alike(candidate.failure_class, known)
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
                let is_reordered = candidate.image.window.reorder.is_some();
                let is_wanted = wants_relieving
                    && !is_reordered
                    && candidate.image.is_relieving
                    && !self.relieving.contains(&candidate.classes[0]);
                // A failure that one crash can show should not be found with two.
                let usual_rank = (
                    is_known == [true; 4],
                    is_reordered != wants_reordered,
                    is_known,
                    candidate.image.depth(),
                    by_shape.min(by_activity),
                );
                let promise = is_wanted.then(|| promise_rank(&candidate.image.window));
                ((!is_wanted).then_some(usual_rank), promise, candidate.lot)
            })?;
        next.take(way, turns);
        if !is_alone && next.image.is_relieving {
            self.relieving.insert(next.classes[0]);
        }
        Some(next.image.clone())
    }

    /// Takes this image to be booted with clients. Returns `false` if it has been already.
    pub(crate) fn claim(&mut self, image: &Image) -> bool {
        let mut open = self
            .candidates
            .iter_mut()
            .filter(|candidate| !candidate.is_taken[0]);
        let own = open.find(|candidate| {
            candidate.image.instant_ns == image.instant_ns && candidate.image.window == image.window
        });
        own.map(|candidate| candidate.take(0, &mut self.turns[0]))
            .is_some()
    }

    /// Takes the image that is most like one of a plan's windows, the later window first. After a fix
    /// the very same may not exist.
    pub(crate) fn take_like(&mut self, windows: &[Window]) -> Option<Image> {
        // A window without a reordering never gets one.
        let fits = |candidate: &Candidate, depth: usize| {
            candidate.image.depth() == depth
                && (windows[depth].reorder.is_some() || candidate.image.window.reorder.is_none())
        };
        let (depth, wanted) = windows.iter().enumerate().rfind(|(depth, _)| {
            let all = (self.candidates.iter()).filter(|candidate| fits(candidate, *depth));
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
            .filter(|candidate| fits(candidate, depth) && !candidate.is_taken[0]);
        let next = open.min_by_key(|candidate| {
            (
                distance(&candidate.image.window, wanted),
                !candidate.image.is_relieving,
                candidate.lot,
            )
        })?;
        next.is_taken[0] = true;
        let mut image = next.image.clone();
        image.window.alone = wanted.alone;
        image.window.lost = wanted
            .lost
            .filter(|_| image.window.reorder == wanted.reorder);
        Some(image)
    }
}

/// Returns 0 for the windows that leave a file half made, which recovery most often does not expect.
/// The first start comes later: it has no data to lose, and needs all nodes for a boot.
fn safety(window: &Window) -> u8 {
    use FileOperation::{Create, Fsync, Rename, Truncate, Unlink};
    // Most changes are unsynced just before a sync.
    let is_before_sync = (window.before.as_ref()).is_some_and(|next| next.operation == Fsync);
    let of_files = match (window.crash, window.after.operation) {
        _ if window.reorder.is_some() => u8::from(!is_before_sync),
        (ImageCrash::Kill, Create | Truncate) | (ImageCrash::TornWrite, _) => 0,
        (_, Rename | Unlink) => 1,
        (ImageCrash::PowerLoss, _) => 2,
        (ImageCrash::Kill, _) => 3,
    };
    of_files + 2 * u8::from(window.activity == Activity::FirstStart)
}

/// Returns the least for the windows in which a node has just published a file or synced it. That may be
/// a promise, such as a new term, whose data is still to come. Boots alone find the half-made files.
fn promise_rank(window: &Window) -> impl Ord + use<> {
    let operation = window.after.operation;
    (
        window.crash != ImageCrash::Kill,
        operation != FileOperation::Rename,
        operation != FileOperation::Fsync,
    )
}

fn distance(own: &Window, wanted: &Window) -> impl Ord + use<> {
    let paths = own.after.path.chars().zip(wanted.after.path.chars());
    (
        own.crash > wanted.crash,
        own.after != wanted.after,
        Reverse(paths.take_while(|(one, other)| one == other).count()),
        own.crash != wanted.crash,
        own.reorder.is_some() != wanted.reorder.is_some(),
        own.reorder != wanted.reorder,
        own.activity != wanted.activity,
        own.degraded != wanted.degraded,
        own.before != wanted.before,
        own.shape != wanted.shape,
    )
}
