//! Makes runs side by side. A search starts plans while there is room, and waits for their ends.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use checkers::Verdict;

use super::images;
use super::load::{self, Demand, Pace, Ticks};
use super::run_summary::RunSummary;
use super::stage::Stage;
use crate::interrupt::{Interrupt, STOP_FILE};
use crate::judge::outcome::Outcome;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::store::StoreError;
use crate::units::ms;

/// The runs under way. Each has a tag `T`, by which its search knows it again.
///
/// Dropping a runner waits for its runs, so that no cluster outlives its search.
pub(crate) struct Runner<T = ()> {
    store: PathBuf,
    jobs: u64,
    pace: Option<Pace>,
    interrupt: Interrupt,
    started: u64,
    active: BTreeMap<u64, Active<T>>,
    sender: Sender<(u64, Message)>,
    messages: Receiver<(u64, Message)>,
}

struct Active<T> {
    tag: T,
    plan: Arc<Plan>,
    thread: ThreadId,
}

enum Message {
    Notice(Notice),
    Ended(Box<thread::Result<Result<Finished, StoreError>>>),
}

/// The tag of a run, and its result.
type Ended<T> = (T, Result<Finished, StoreError>);

/// A run that has ended, and still has its folder.
pub(crate) struct Finished {
    pub outcome: Outcome,
    pub summary: RunSummary,
    /// How long the cluster took to start.
    pub start_ms: u64,
    /// How long the run took after its workload.
    pub end_ms: u64,
    /// How busy the machine's processors were.
    pub load_percent: Option<u64>,
    /// If this is the run of a crash image: the runs of other failed images, and last the recorded one.
    pub others: Vec<Finished>,
}

impl Finished {
    /// Keeps the run's folder if it is evidence, and removes it otherwise.
    pub fn close(mut self, is_evidence: bool) -> Result<RunSummary, StoreError> {
        for other in self.others {
            let is_evidence = is_evidence && !other.summary.is_valid();
            other.close(is_evidence)?;
        }
        match is_evidence {
            true => self.summary.folder = Some(self.outcome.folder.path().to_owned()),
            false => self.outcome.folder.remove()?,
        }
        Ok(self.summary)
    }
}

impl<T> Runner<T> {
    /// Prepares to make up to `jobs` runs at a time, with their folders in `store`.
    pub fn new(store: &Path, jobs: u64, interrupt: &Interrupt) -> Self {
        let (sender, messages) = mpsc::channel();
        Runner {
            store: store.to_owned(),
            jobs,
            pace: None,
            interrupt: interrupt.clone(),
            started: 0,
            active: BTreeMap::new(),
            sender,
            messages,
        }
    }

    /// Prepares to make as many runs at a time as the machine has room for.
    pub fn paced(store: &Path, interrupt: &Interrupt) -> Self {
        let mut runner = Runner::new(store, u64::MAX, interrupt);
        runner.pace = Some(Pace::new(store));
        runner
    }

    /// Prepares `jobs` runs of a plan at a time, or else as many as the machine has room for.
    pub fn of_plan(
        plan: &Plan,
        store: &Path,
        jobs: Option<u64>,
        interrupt: &Interrupt,
    ) -> basics::Result<Self> {
        Ok(match jobs.is_none() && load::can_pace([plan]) {
            true => Runner::paced(store, interrupt),
            false => Runner::new(store, load::jobs(jobs, [plan])?, interrupt),
        })
    }

    /// Returns how many runs are under way.
    pub fn under_way(&self) -> u64 {
        self.active.len() as u64
    }

    /// Returns the tags of the runs under way.
    pub fn tags(&self) -> impl Iterator<Item = &T> {
        self.active.values().map(|run| &run.tag)
    }

    /// Returns whether the user has asked to stop.
    pub fn is_stopped(&self) -> bool {
        self.interrupt.asked()
    }

    /// Returns whether another run may start now.
    pub fn has_room(&self) -> bool {
        self.under_way() < self.jobs && !self.is_stopped()
    }

    /// Returns whether the machine can bear a run of this plan beside the others.
    pub fn can_bear(&self, plan: &Plan) -> bool {
        // The boots of one run take all the room that there is.
        let boots = |plan: &Plan| {
            plan.images
                .as_ref()
                .is_some_and(|images| images.windows.is_empty())
        };
        let must_wait = boots(plan) && self.active.values().any(|run| boots(&run.plan));
        (self.pace.as_ref()).is_none_or(|pace| !must_wait && pace.room.admits(&Demand::of(plan)))
    }

    /// Starts a run on a thread of its own.
    pub fn start(&mut self, tag: T, mut plan: Arc<Plan>) {
        if plan.deterministic.is_some() {
            let deterministic = &mut Arc::make_mut(&mut plan).deterministic;
            deterministic
                .iter_mut()
                .for_each(|it| it.is_searched = true);
        }
        self.started += 1;
        if let Some(pace) = &mut self.pace {
            pace.room.begin(self.started, Demand::of(&plan));
        }
        let (store, interrupt) = (self.store.clone(), self.interrupt.clone());
        let sender = self.sender.clone();
        let thread = spawn(self.started, plan.clone(), store, interrupt, sender);
        self.active
            .insert(self.started, Active { tag, plan, thread });
    }

    /// Asks the runs with some tags to heal their faults and end, as Ctrl-C does. A run that has no
    /// folder yet is missed.
    pub fn stop(&self, is_due: impl Fn(&T) -> bool) {
        let due = self.active.values().filter(|run| is_due(&run.tag));
        for folder in due.filter_map(|run| self.interrupt.run_of(run.thread)) {
            if let Err(error) = std::fs::write(folder.join(STOP_FILE), "") {
                tracing::debug!(?folder, %error, "failed to stop a run");
            }
        }
    }

    /// Waits until a run ends, and passes on the notices of all. Returns `None` if none is under
    /// way. A run has an error only if its folder could not be created.
    pub fn wait(&mut self, watch: &mut dyn FnMut(&Plan, &Notice)) -> Option<Ended<T>> {
        self.wait_for(Duration::MAX, watch)
    }

    /// Like `wait`, but also returns `None` after `limit`.
    pub fn wait_for(
        &mut self,
        limit: Duration,
        watch: &mut dyn FnMut(&Plan, &Notice),
    ) -> Option<Ended<T>> {
        if let Some(pace) = &mut self.pace {
            pace.update(|id| self.interrupt.run_of(self.active.get(&id)?.thread));
        }
        let (begun, mut room) = (Instant::now(), self.pace.as_mut().map(|it| &mut it.room));
        while !self.active.is_empty() {
            let left = limit.checked_sub(begun.elapsed())?;
            match self.messages.recv_timeout(left).ok()? {
                (id, Message::Notice(notice)) => {
                    if let (Notice::Ready { .. }, Some(room)) = (&notice, &mut room) {
                        room.ready(id);
                    }
                    watch(&self.active[&id].plan, &notice);
                }
                (id, Message::Ended(ended)) => {
                    if let Some(room) = room {
                        room.end(id);
                    }
                    let tag = self.active.remove(&id)?.tag;
                    return Some((tag, ended.unwrap_or_else(|panic| resume_unwind(panic))));
                }
            }
        }
        None
    }
}

impl<T> Drop for Runner<T> {
    fn drop(&mut self) {
        let messages = self.messages.iter();
        let ends = messages.filter(|(_, it)| matches!(it, Message::Ended(_)));
        ends.take(self.active.len()).for_each(drop);
    }
}

impl Runner {
    /// Makes up to `wanted` runs of one plan, all at once. Runs that were cut short are left out, and
    /// valid runs lose their folders.
    pub fn repeat(&mut self, plan: &Plan, wanted: u64) -> Result<Vec<RunSummary>, StoreError> {
        self.make(&mut (0..wanted).map(|_| plan.clone()))
    }

    /// Like `repeat`, for as many of the next plans as there is room for.
    pub fn make(
        &mut self,
        plans: &mut dyn Iterator<Item = Plan>,
    ) -> Result<Vec<RunSummary>, StoreError> {
        while self.has_room()
            && let Some(plan) = plans.next()
        {
            self.start((), plan.into());
        }
        let close = |run: Finished| {
            let shown = PathBuf::from(run.outcome.shown_path());
            let is_evidence = !run.summary.is_valid();
            let mut summary = run.close(is_evidence)?;
            summary.folder = is_evidence.then_some(shown);
            Ok(summary)
        };
        // All runs are closed, even after an error.
        let mut runs = Vec::new();
        while let Some(((), ended)) = self.wait(&mut |_, _| {}) {
            runs.push(ended.and_then(close));
        }
        runs.retain(|it| !it.as_ref().is_ok_and(|run| run.interrupted));
        runs.into_iter().collect()
    }
}

fn spawn(
    id: u64,
    plan: Arc<Plan>,
    store: PathBuf,
    interrupt: Interrupt,
    sender: Sender<(u64, Message)>,
) -> ThreadId {
    let spawned = thread::spawn(move || {
        // The runner outlives its runs, so it gets every message.
        let send = |message| drop(sender.send((id, message)));
        let watch = &|notice: &Notice| send(Message::Notice(notice.clone()));
        let ended = catch_unwind(AssertUnwindSafe(|| make(&plan, &store, &interrupt, watch)));
        send(Message::Ended(Box::new(ended)));
    });
    spawned.thread().id()
}

fn make(
    plan: &Plan,
    store: &Path,
    interrupt: &Interrupt,
    watch: &dyn Fn(&Notice),
) -> Result<Finished, StoreError> {
    tracing::debug!(seed = plan.seed, "a run of the search begins");
    let (begun, ticks, mut start_ms) = (Instant::now(), Ticks::now(), 0);
    let mut played = begun;
    let imaged = images::run(plan, store, interrupt, &mut |notice| {
        match notice {
            Notice::Ready { after_ms } => (start_ms, played) = (*after_ms, Instant::now()),
            // Progress is reported only during the workload.
            Notice::Progress(_) => played = Instant::now(),
            _ => {}
        }
        watch(notice);
    })?;
    let mut summary = RunSummary::new(&imaged.run, ms(begun.elapsed()));
    let has_lost_power = imaged.booted.iter().any(|booted| booted.has_lost_power);
    (summary.stages).extend(
        (has_lost_power && summary.verdict != Verdict::Invalid).then_some(Stage::PowerLoss),
    );
    summary.images = imaged.booted;
    tracing::debug!(seed = plan.seed, verdict = %summary.verdict, "a run of the search ended");
    let end_ms = ms(played.elapsed()).saturating_sub(imaged.booting_ms);
    let load_percent = ticks.and_then(Ticks::busy_percent);
    let finished = |outcome, summary| Finished {
        outcome,
        summary,
        start_ms,
        end_ms,
        load_percent,
        others: Vec::new(),
    };
    let elapsed_ms = summary.elapsed_ms;
    let mut all = Vec::from_iter(imaged.failures.into_iter().map(|outcome| {
        let summary = RunSummary::new(&outcome, elapsed_ms);
        finished(outcome, summary)
    }));
    all.push(finished(imaged.run, summary));
    // A search that looks at one run must see the worst.
    let worst = all.remove(0);
    Ok(Finished {
        others: all,
        ..worst
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_run_takes_room_until_its_tag_comes_back() {
        // No run folder can be created in a file, so no cluster starts.
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut runner = Runner::new(file.path(), 2, &Interrupt::default());
        let (mut waiting, mut ended) = (0..5, Vec::new());
        loop {
            while runner.has_room()
                && let Some(tag) = waiting.next()
            {
                runner.start(tag, Arc::default());
            }
            assert_eq!(runner.active.len(), 2.min(5 - ended.len()));
            match runner.wait(&mut |_, _| {}) {
                Some((tag, run)) => ended.push((tag, run.is_err())),
                None => break,
            }
        }
        ended.sort_unstable();
        assert_eq!(ended, [0, 1, 2, 3, 4].map(|tag| (tag, true)));
    }
}
