//! Boots the images of a recorded run, as many at a time as the machine has room for.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::thread::{self, ScopedJoinHandle};
use std::time::{Duration, Instant};

use basics::Result;

use super::Imaged;
use super::pool::Pool;
use super::reason;
use super::source::Image;
use super::trial::{Company, Shown, Trials, discard, fingerprint, is_invalid, preserve};
use crate::interrupt::{Interrupt, STOP_FILE};
use crate::judge::outcome::Outcome;
use crate::notice::Notice;
use crate::plan::accepted::Accepted;
use crate::plan::images::{Activity, Booted, ImageCrash, ImagePlan, Unconfirmed};
use crate::search::load::{Demand, Pace, processors};
use crate::units::{amount, ms};

const TICK: Duration = Duration::from_millis(20);
/// One in so many boots with clients is recorded, so that its recovery can be crashed, up to a limit.
const RECORDED_ONE_IN: u64 = 4;
const RECORDED_MAX: usize = 8;
/// Once every kind of operation was booted alone, so many such boots go with each one with clients.
const ALONE_PER_SERVED: u64 = 2;

struct Batch<'a> {
    images: &'a ImagePlan,
    pool: Pool,
    booted: Booted,
    /// That and what the campaign knew before.
    known: Booted,
    /// How many boots with clients were begun, and how many alone.
    begun: u64,
    begun_alone: u64,
    /// The boots that were recorded. Their folders stay while their images may be booted.
    recorded: Vec<Outcome>,
    failures: Vec<Outcome>,
    unconfirmed: Vec<Outcome>,
    /// The errors that nodes have logged alone, and the images on which each was first logged. Such a
    /// node may have stayed up without its data, so these go ahead of all others that wait for clients.
    complaints: BTreeSet<String>,
    suspects: VecDeque<Image>,
    /// The exits that are being booted with clients. That takes long, and one verdict does for all like it.
    exits_under_way: BTreeSet<u32>,
}

/// Fills in what became of the images of a run.
pub(super) fn boot(
    imaged: &mut Imaged,
    images: &ImagePlan,
    set_aside: Option<Accepted>,
    store: &Path,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) {
    let mut batch = Batch {
        images,
        pool: Pool::new(imaged.run.plan.seed, &images.earlier),
        booted: Booted::default(),
        known: images.earlier.clone(),
        begun: 0,
        begun_alone: 0,
        complaints: BTreeSet::new(),
        suspects: VecDeque::new(),
        exits_under_way: BTreeSet::new(),
        recorded: Vec::new(),
        failures: Vec::new(),
        unconfirmed: Vec::new(),
    };
    // A request to stop this run now means its images.
    interrupt.set_run(Some(imaged.run.folder.path()));
    match batch.pool.add(&imaged.run, None, &mut batch.booted) {
        Ok(_) if batch.booted.recorded.images == 0 => {
            batch.booted.obstacle = Some("no node changed a file in its data directory".to_owned());
        }
        Ok(controls) => {
            let count = amount(batch.booted.recorded.images, "crash image");
            watch(&Notice::Phase {
                text: format!("recorded {count}: booting some"),
            });
            let trials = Trials {
                recorded: &imaged.run,
                store,
                interrupt,
                controls,
                set_aside,
                objections: Default::default(),
                shrunk: Default::default(),
            };
            batch.run(&trials);
            batch.note_companies(&trials);
            for image in std::mem::take(&mut batch.suspects) {
                if image.window.alone
                    && image.window.activity != Activity::FirstStart
                    && trials.allows(Company::Alone)
                    && !batch.has_failed_like(&image)
                {
                    batch.note_unconfirmed(&image, "the node exited without its peers".to_owned());
                }
            }
            imaged.run.stopped |= trials.is_stopped();
        }
        Err(error) => batch.booted.obstacle = Some(error.to_string()),
    }
    interrupt.set_run(None);
    batch.recorded.into_iter().for_each(discard);
    batch.failures.sort_by_key(|run| Reverse(run.verdict()));
    (imaged.booted, imaged.failures) = (Some(batch.booted), batch.failures);
    imaged.unconfirmed = batch.unconfirmed;
}

/// A trial under way, with its number. Those alone are too brief to be measured, so they book no room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    WithClients(u64),
    Alone(u64),
}

type UnderWay<'scope> = BTreeMap<Turn, (Image, ScopedJoinHandle<'scope, Result<Shown>>)>;

/// Returns how many heavy clusters are booted at once. More would stall the machine, and each boot that
/// misses a deadline is repeated.
fn heavy_max(processors: u64) -> u64 {
    processors.div_ceil(2)
}

impl Batch<'_> {
    fn run(&mut self, trials: &Trials<'_>) {
        let (begun, mut pace) = (Instant::now(), Pace::new(trials.store));
        let is_search = self.images.windows.is_empty();
        if is_search {
            pace.room.reserve_for_boots();
        }
        let (demand, processors) = (Demand::of_boot(&trials.recorded.plan), processors());
        thread::scope(|scope| {
            let mut under_way = UnderWay::new();
            if let Some(control) = trials.controls.first().filter(|_| is_search) {
                let thread = scope.spawn(|| Ok(trials.control(control)));
                under_way.insert(Turn::WithClients(0), (control.clone(), thread));
            }
            loop {
                let folder_of = |turn| {
                    trials
                        .interrupt
                        .run_of(under_way.get(&turn)?.1.thread().id())
                };
                pace.update(|number| folder_of(Turn::WithClients(number)));
                if trials.is_stopped() {
                    for folder in under_way.keys().copied().filter_map(folder_of) {
                        // The run may have ended meanwhile.
                        let _ = std::fs::write(folder.join(STOP_FILE), "");
                    }
                } else if self.goes_on(trials, ms(begun.elapsed())) {
                    // A new boot has booked too little of the room, until it has been measured.
                    let clusters = under_way.range(..Turn::Alone(0)).count() as u64;
                    let has_room = pace.room.admits(&demand)
                        && !(self.images.is_heavy && clusters >= heavy_max(processors));
                    if let Some((image, is_recorded)) = has_room.then(|| self.next()).flatten() {
                        pace.room.begin(self.begun, demand.clone());
                        // Its start may be slowed, since a missed deadline gets a second try.
                        pace.room.ready(self.begun);
                        let own = image.clone();
                        let thread = scope.spawn(move || trials.with_clients(own, is_recorded));
                        under_way.insert(Turn::WithClients(self.begun), (image, thread));
                    }
                    if is_search
                        && ms(begun.elapsed()) < self.images.time_ms
                        && (under_way.range(Turn::Alone(0)..).count() as u64)
                            < self.alone_max(processors)
                        && trials.allows(Company::Alone)
                        && let Some(image) = self.pool.take(true, &self.known)
                    {
                        self.begun_alone += 1;
                        let own = image.clone();
                        let thread = scope.spawn(move || trials.alone(&own));
                        under_way.insert(Turn::Alone(self.begun_alone), (image, thread));
                    }
                }
                if under_way.is_empty() {
                    return;
                }
                thread::sleep(TICK);
                for (turn, (image, thread)) in
                    under_way.extract_if(.., |_, (_, thread)| thread.is_finished())
                {
                    if let Turn::WithClients(number) = turn {
                        pace.room.end(number);
                    }
                    match thread
                        .join()
                        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
                    {
                        Ok(shown) => self.count(&image, shown),
                        Err(error) => {
                            self.booted.obstacle = Some(error.to_string());
                            self.booted.is_blocked = true;
                        }
                    }
                }
            }
        });
    }

    /// Returns how many nodes may be under way alone. They show less than majorities, and must leave room for those.
    fn alone_max(&self, processors: u64) -> u64 {
        let mut unbooted = self
            .booted
            .recorded
            .kinds
            .difference(&self.booted.alone.kinds);
        match self.begun_alone < ALONE_PER_SERVED * self.begun {
            true if self.images.is_heavy => heavy_max(processors),
            true => processors,
            false => u64::from(unbooted.any(|kind| !self.known.alone.kinds.contains(kind))),
        }
    }

    fn has_failed_like(&self, image: &Image) -> bool {
        image.would_fail_alike(image.failure_class(), &self.known)
    }

    fn goes_on(&self, trials: &Trials<'_>, elapsed_ms: u64) -> bool {
        let images = self.images;
        let has_time = self.begun == 0
            || elapsed_ms < images.time_ms
            || !self.suspects.is_empty() && elapsed_ms < 2 * images.time_ms
            || !images.windows.is_empty();
        let has_violation =
            self.failures.iter().any(is_invalid) || !trials.shrunk.lock().is_empty();
        self.booted.obstacle.is_none() && has_time && (images.keeps_going || !has_violation)
    }

    /// Returns the next image to boot with clients, and whether to record that.
    fn next(&mut self) -> Option<(Image, bool)> {
        let known = &self.known;
        (self.suspects).retain(|image| !image.would_fail_alike(image.failure_class(), known));
        let is_free = |image: &Image| {
            image
                .exit
                .is_none_or(|exit| !self.exits_under_way.contains(&exit))
        };
        let suspect = self.suspects.iter().position(is_free);
        let (image, is_due) = match &self.images.windows[..] {
            [] => (
                suspect
                    .and_then(|place| self.suspects.remove(place))
                    .or_else(|| self.pool.take(false, &self.known))?,
                self.begun.is_multiple_of(RECORDED_ONE_IN) && self.recorded.len() < RECORDED_MAX,
            ),
            windows => (self.pool.take_like(windows)?, windows.len() > 1),
        };
        self.begun += 1;
        self.exits_under_way.extend(image.exit);
        let is_recorded = is_due && image.source.windows.is_empty();
        Some((image, is_recorded))
    }

    fn count(&mut self, image: &Image, shown: Shown) {
        self.exits_under_way
            .retain(|exit| Some(*exit) != image.exit);
        match shown {
            Shown::StayedUp(complaints) => {
                // The first boot shows what any node says without its peers.
                if self.booted.alone.images > 0
                    && !complaints.is_subset(&self.complaints)
                    && self.pool.claim(image)
                {
                    self.suspects.push_back(image.clone());
                }
                self.complaints.extend(complaints);
                image.count_in(&mut self.booted.alone);
            }
            Shown::Exited(exit) => {
                image.count_in(&mut self.booted.alone);
                self.pool.claim(image);
                let mut suspect = image.clone();
                (suspect.window.alone, suspect.exit) = (true, Some(exit));
                self.suspects.push_front(suspect);
            }
            Shown::Served(recorded) => {
                image.count_in(&mut self.booted.served);
                self.booted.has_lost_power |= image.window.crash != ImageCrash::Kill;
                if let Some(run) = recorded {
                    if let Err(error) = self.pool.add(&run, Some(image), &mut self.booted) {
                        (self.booted.remarks)
                            .insert(format!("a recovery was not crashed again: {error}"));
                    }
                    self.recorded.push(*run);
                }
            }
            Shown::ServedAtSecondTry => {
                let remark = "some were too slow at first, and passed a second try";
                self.booted.remarks.insert(remark.to_owned());
                self.count(image, Shown::Served(None));
            }
            Shown::Unconfirmed(mut run) => {
                self.note_unconfirmed(image, reason(&run));
                let found = fingerprint(&run);
                let mut kept = self.failures.iter().chain(&self.unconfirmed);
                if kept.any(|other| fingerprint(other) == found) {
                    return discard(*run);
                }
                preserve(image, &mut run);
                self.unconfirmed.push(*run);
            }
            Shown::Control => {}
            Shown::Failed(failed) => {
                image.count_in(&mut self.booted.served);
                let exit = image.exit.filter(|_| is_invalid(&failed.1));
                self.booted.failed_classes.extend(exit);
                self.known.failed_classes.extend(exit);
                self.count_failure(&failed.0, failed.1);
            }
            Shown::FailedAgain => {
                image.count_in(&mut self.booted.served);
                self.booted.failed += 1;
                (self.known.failed_classes)
                    .extend(image.exit.into_iter().chain([image.failure_class()]));
            }
            Shown::Nothing(why) => drop(self.booted.remarks.insert(why.to_owned())),
        }
    }

    fn note_unconfirmed(&mut self, image: &Image, why: String) {
        let window = image.window.clone();
        self.booted.unconfirmed.push(Unconfirmed { window, why });
    }

    /// Keeps the first run of each failure.
    fn count_failure(&mut self, image: &Image, mut run: Outcome) {
        for booted in [&mut self.booted, &mut self.known] {
            booted.failed += 1;
            booted.failed_classes.insert(image.failure_class());
            // One missing fsync spoils most later power losses, each perhaps in another way.
            let crash = (image.window.crash, image.window.reorder);
            if crash == (ImageCrash::PowerLoss, None) && is_invalid(&run) {
                booted.missing_syncs.insert(image.unsynced().clone());
            }
        }
        let found = fingerprint(&run);
        if self
            .failures
            .iter()
            .any(|other| fingerprint(other) == found)
        {
            return discard(run);
        }
        preserve(image, &mut run);
        self.failures.push(run);
    }

    /// Says which ways of booting the controls have ruled out.
    fn note_companies(&mut self, trials: &Trials<'_>) {
        for (company, remark) in [
            (
                Company::Alone,
                "a node need not stay up alone, since it exits on a control image too",
            ),
            (
                Company::Majority,
                "all nodes were started together, since a bare majority fails on a control image too",
            ),
        ] {
            let has_objection = trials.objections[company as usize]
                .get()
                .is_some_and(Option::is_some);
            if has_objection && !trials.is_stopped() && self.booted.obstacle.is_none() {
                self.booted.remarks.insert(remark.to_owned());
            }
        }
    }
}
