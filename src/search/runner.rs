//! Makes runs side by side. A search starts plans while there is room, and waits for their ends.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use checkers::Verdict;
use parking_lot::Mutex;

use super::images;
use super::load::{self, Demand, Pace, Slots, Ticks};
use super::preloads::Preloads;
use super::run_summary::RunSummary;
use super::stage::Stage;
use crate::interrupt::{Interrupt, STOP_FILE};
use crate::judge::outcome::Outcome;
use crate::notice::Notice;
use crate::plan::format::{Counters, Plan};
use crate::run::code_coverage;
use crate::search::campaign::Doubt;
use crate::store::StoreError;
use crate::units::ms;

/// The runs under way. Each has a tag `T`, by which its search knows it again.
///
/// Dropping a runner waits for its runs, so that no cluster outlives its search.
pub(crate) struct Runner<T = ()> {
    store: PathBuf,
    pub jobs: u64,
    /// What becomes of its runs' counters for code coverage.
    pub counters: Counters,
    machine: Arc<Mutex<Machine>>,
    /// Its number among the searches that share the machine.
    search: u64,
    /// Whether a run was kept from starting since the last wait.
    is_waiting: bool,
    interrupt: Interrupt,
    active: BTreeMap<u64, Active<T>>,
    sender: Sender<(u64, Message)>,
    messages: Receiver<(u64, Message)>,
}

/// What a runner shares with its siblings.
struct Machine {
    slots: Slots,
    pace: Option<Pace>,
    /// The thread of each run under way, by the run's number.
    threads: BTreeMap<u64, ThreadId>,
    preloads: Arc<Preloads>,
}

struct Active<T> {
    tag: T,
    plan: Arc<Plan>,
    thread: ThreadId,
    start_processor_ms: Option<u64>,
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
    /// Why it could not start on a shared preload.
    pub why_own_preload: Option<String>,
    /// If this is the run of a crash image: the runs of other failed images, and last the recorded one.
    pub others: Vec<Finished>,
}

impl Finished {
    /// Keeps the run's folder if it is evidence, and removes it otherwise.
    pub(crate) fn close(mut self, is_evidence: bool) -> Result<RunSummary, StoreError> {
        for other in self.others {
            let is_evidence = is_evidence && !other.summary.is_valid();
            other.close(is_evidence)?;
        }
        code_coverage::discard(self.outcome.folder.path());
        match is_evidence {
            true => self.summary.folder = Some(self.outcome.folder.path().to_owned()),
            false => self.outcome.folder.remove()?,
        }
        Ok(self.summary)
    }
}

impl<T> Runner<T> {
    /// Prepares to make up to `jobs` runs at a time, with their folders in `store`.
    pub(crate) fn new(store: &Path, jobs: u64, interrupt: &Interrupt) -> Self {
        let machine = Machine {
            slots: Slots::new(jobs, Instant::now()),
            pace: None,
            threads: BTreeMap::new(),
            preloads: Arc::default(),
        };
        Runner::on(Arc::new(machine.into()), store, jobs, interrupt)
    }

    /// Returns a runner for a search on another thread. Together they keep to this one's limits.
    pub(crate) fn sibling<U>(&self) -> Runner<U> {
        let machine = self.machine.clone();
        let mut sibling = Runner::on(machine, &self.store, self.jobs, &self.interrupt);
        sibling.counters = self.counters.clone();
        sibling
    }

    fn on(machine: Arc<Mutex<Machine>>, store: &Path, jobs: u64, interrupt: &Interrupt) -> Self {
        let (sender, messages) = mpsc::channel();
        let search = machine.lock().slots.join(Instant::now());
        Runner {
            store: store.to_owned(),
            jobs,
            counters: Counters::Unread,
            machine,
            search,
            is_waiting: false,
            interrupt: interrupt.clone(),
            active: BTreeMap::new(),
            sender,
            messages,
        }
    }

    /// Prepares to make as many runs at a time as the machine has room for.
    pub(crate) fn paced(store: &Path, interrupt: &Interrupt) -> Self {
        let runner = Runner::new(store, u64::MAX, interrupt);
        runner.machine.lock().pace = Some(Pace::new(store));
        runner
    }

    /// Prepares `jobs` runs of a plan at a time, or else as many as the machine has room for.
    pub(crate) fn of_plan(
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
    pub(crate) fn under_way(&self) -> u64 {
        self.active.len() as u64
    }

    /// Returns the tags of the runs under way.
    pub(crate) fn tags(&self) -> impl Iterator<Item = &T> {
        self.active.values().map(|run| &run.tag)
    }

    /// Returns whether the user has asked to stop.
    pub(crate) fn is_stopped(&self) -> bool {
        self.interrupt.asked()
    }

    /// Returns whether another run may start now.
    pub(crate) fn has_room(&self) -> bool {
        self.under_way() < self.jobs && !self.is_stopped()
    }

    /// Returns whether no run is under way, and none waits for the runs of a sibling.
    pub(crate) fn is_idle(&self) -> bool {
        self.active.is_empty() && !self.is_waiting
    }

    pub(crate) fn has_waiting_sibling(&self) -> bool {
        self.machine
            .lock()
            .slots
            .rivals(self.search)
            .next()
            .is_some()
    }

    /// Returns how much of the time since its creation has gone to its siblings.
    pub(crate) fn lent_ms(&self) -> u64 {
        ms(self.machine.lock().slots.lent(self.search, Instant::now()))
    }

    /// Starts a run if it is this runner's turn, and the machine can bear `plan` beside the others.
    /// Only then does `prepare` give the tag and the exact plan. Returns whether the run has started.
    pub(crate) fn try_start(
        &mut self,
        plan: &Plan,
        prepare: impl FnOnce() -> (T, Arc<Plan>),
    ) -> bool {
        // The boots of one run take all the room that there is.
        let boots = |plan: &Plan| {
            plan.images
                .as_ref()
                .is_some_and(|images| images.windows.is_empty())
        };
        let must_wait = boots(plan) && self.active.values().any(|run| boots(&run.plan));
        let shared = self.machine.clone();
        let machine = &mut *shared.lock();
        if self.is_stopped() || must_wait && machine.pace.is_some() {
            return false;
        }
        self.is_waiting = !machine.slots.is_turn_of(self.search)
            || (machine.pace.as_ref()).is_some_and(|pace| !pace.room.admits(&Demand::of(plan)));
        if !self.is_waiting {
            let (tag, plan) = prepare();
            self.start_on(machine, tag, plan);
        }
        !self.is_waiting
    }

    /// Starts a run on a thread of its own.
    pub(crate) fn start(&mut self, tag: T, plan: Arc<Plan>) {
        self.start_on(&mut self.machine.clone().lock(), tag, plan);
    }

    fn start_on(&mut self, machine: &mut Machine, tag: T, mut plan: Arc<Plan>) {
        Arc::make_mut(&mut plan).system.counters = self.counters.clone();
        if plan.deterministic.is_some() {
            let deterministic = &mut Arc::make_mut(&mut plan).deterministic;
            deterministic
                .iter_mut()
                .for_each(|it| it.is_searched = true);
        }
        let number = machine.slots.take(self.search, Instant::now());
        if let Some(pace) = &mut machine.pace {
            pace.room.begin(number, Demand::of(&plan));
        }
        let (store, interrupt) = (self.store.clone(), self.interrupt.clone());
        let (preloads, sender) = (machine.preloads.clone(), self.sender.clone());
        let thread = spawn(number, plan.clone(), preloads, store, interrupt, sender);
        machine.threads.insert(number, thread);
        let run = Active {
            tag,
            plan,
            thread,
            start_processor_ms: None,
        };
        self.active.insert(number, run);
    }

    fn release(&mut self, number: u64) -> Option<T> {
        let mut machine = self.machine.lock();
        machine.slots.give_back(self.search, Instant::now());
        machine.threads.remove(&number);
        if let Some(pace) = &mut machine.pace {
            pace.room.end(number);
        }
        Some(self.active.remove(&number)?.tag)
    }

    /// Asks the runs with some tags to heal their faults and end, as Ctrl-C does. A run that has no
    /// folder yet is missed.
    pub(crate) fn stop(&self, is_due: impl Fn(&T) -> bool) {
        let due = self.active.values().filter(|run| is_due(&run.tag));
        for folder in due.filter_map(|run| self.interrupt.run_of(run.thread)) {
            if let Err(error) = std::fs::write(folder.join(STOP_FILE), "") {
                tracing::debug!(?folder, %error, "failed to stop a run");
            }
        }
    }

    /// Waits until a run ends, and passes on the notices of all. Returns `None` if none is under
    /// way. A run has an error only if its folder could not be created.
    pub(crate) fn wait(&mut self, watch: &mut dyn FnMut(&Plan, &Notice)) -> Option<Ended<T>> {
        if self.active.is_empty() {
            return None;
        }
        self.wait_for(Duration::MAX, watch)
    }

    /// Like `wait`, but returns `None` after `limit`, and no sooner.
    pub(crate) fn wait_for(
        &mut self,
        limit: Duration,
        watch: &mut dyn FnMut(&Plan, &Notice),
    ) -> Option<Ended<T>> {
        {
            let Machine {
                slots,
                pace,
                threads,
                ..
            } = &mut *self.machine.lock();
            slots.set_waiting(self.search, std::mem::take(&mut self.is_waiting));
            if let Some(pace) = pace {
                pace.update(|id| self.interrupt.run_of(*threads.get(&id)?));
            }
        }
        let begun = Instant::now();
        loop {
            let left = limit.checked_sub(begun.elapsed())?;
            match self.messages.recv_timeout(left).ok()? {
                (id, Message::Notice(notice)) => {
                    if let (Notice::Ready { .. }, Some(pace)) =
                        (&notice, &mut self.machine.lock().pace)
                        && let Some(run) = self.active.get_mut(&id)
                    {
                        let nodes = run.plan.system.nodes.len().max(1) as u64;
                        run.start_processor_ms = pace.room.ready(id).map(|all_ms| all_ms / nodes);
                    }
                    watch(&self.active[&id].plan, &notice);
                }
                (id, Message::Ended(ended)) => {
                    let start_processor_ms = self.active.get(&id)?.start_processor_ms;
                    let tag = self.release(id)?;
                    let mut ended = ended.unwrap_or_else(|panic| resume_unwind(panic));
                    if let Ok(run) = &mut ended {
                        run.summary.start_processor_ms = start_processor_ms;
                    }
                    return Some((tag, ended));
                }
            }
        }
    }
}

impl<T> Drop for Runner<T> {
    fn drop(&mut self) {
        while !self.active.is_empty() {
            if let Ok((id, Message::Ended(_))) = self.messages.recv() {
                self.release(id);
            }
        }
        self.machine.lock().slots.leave(self.search);
    }
}

impl Runner {
    /// Makes these runs, as many at a time as there is room for, and gives each to `take` as it ends.
    /// After an error or a request to stop it starts no more, but still takes those under way.
    pub(crate) fn each<E: From<StoreError>>(
        &mut self,
        plans: impl IntoIterator<Item = Plan>,
        mut take: impl FnMut(Finished) -> Result<(), E>,
    ) -> Result<(), E> {
        let (mut plans, mut taken) = (plans.into_iter(), Ok(()));
        loop {
            while taken.is_ok()
                && self.has_room()
                && let Some(plan) = plans.next()
            {
                self.start((), plan.into());
            }
            let Some(((), ended)) = self.wait(&mut |_, _| {}) else {
                return taken;
            };
            taken = taken.and(ended.map_err(E::from).and_then(&mut take));
        }
    }

    /// Like `each`, but leaves out the runs that were cut short, and removes the folders of valid ones.
    pub(crate) fn each_summary(
        &mut self,
        plans: impl IntoIterator<Item = Plan>,
        mut take: impl FnMut(RunSummary),
    ) -> Result<(), StoreError> {
        self.each(plans, |run| {
            let shown = PathBuf::from(run.outcome.shown_path());
            let is_evidence = !run.summary.is_valid();
            let mut summary = run.close(is_evidence)?;
            summary.folder = is_evidence.then_some(shown);
            if !summary.interrupted {
                take(summary);
            }
            Ok(())
        })
    }
}

fn spawn(
    id: u64,
    plan: Arc<Plan>,
    preloads: Arc<Preloads>,
    store: PathBuf,
    interrupt: Interrupt,
    sender: Sender<(u64, Message)>,
) -> ThreadId {
    let spawned = thread::spawn(move || {
        // The runner outlives its runs, so it gets every message.
        let send = |message| drop(sender.send((id, message)));
        let watch = &|notice: &Notice| send(Message::Notice(notice.clone()));
        let make = || make(&plan, &preloads, &store, &interrupt, watch);
        let ended = catch_unwind(AssertUnwindSafe(make));
        // The search may end with the message, and must then be the one that removes them.
        drop(preloads);
        send(Message::Ended(Box::new(ended)));
    });
    spawned.thread().id()
}

fn make(
    plan: &Plan,
    preloads: &Preloads,
    store: &Path,
    interrupt: &Interrupt,
    watch: &dyn Fn(&Notice),
) -> Result<Finished, StoreError> {
    tracing::debug!(seed = plan.seed, "a run of the search begins");
    let (begun, ticks, mut start_ms) = (Instant::now(), Ticks::now(), 0);
    let mut played = begun;
    let imaged = images::run(plan, preloads, store, interrupt, &mut |notice| {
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
        why_own_preload: imaged.why_own_preload.clone(),
        others: Vec::new(),
    };
    let elapsed_ms = summary.elapsed_ms;
    let mut all = Vec::from_iter(imaged.failures.into_iter().map(|outcome| {
        let summary = RunSummary::new(&outcome, elapsed_ms);
        finished(outcome, summary)
    }));
    all.extend(imaged.unconfirmed.into_iter().map(|outcome| {
        let mut summary = RunSummary::new(&outcome, elapsed_ms);
        summary.doubt = Some(Doubt::Unconfirmed);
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

    #[test]
    fn siblings_share_one_job_and_a_dropped_one_gives_it_back() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let starts = |runner: &mut Runner| runner.try_start(&Plan::default(), Default::default);
        let mut first = Runner::new(file.path(), 1, &Interrupt::default());
        let mut second = first.sibling();
        assert!(starts(&mut first) && !starts(&mut second) && !second.is_idle());
        first.wait(&mut |_, _| {});
        assert!(!starts(&mut first) && starts(&mut second) && !starts(&mut first));
        drop(second);
        assert!(starts(&mut first));
    }
}
