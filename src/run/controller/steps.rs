//! The steps of one run, from starting the nodes to stopping them.

mod beginning;
mod booting;
mod catch_up;
mod checkpoint;
mod doctor;
mod ending;
mod first_start;
mod group;
mod image;
mod injection;
mod notes;
mod progress;
mod read_back;
mod relaying;
mod serving;
mod setup;
mod testing;

use std::fs::File;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::{self, Scope, ScopedJoinHandle};
use std::time::Instant;

use basics::{Context, Error, Result};
use cluster::Mode;
use cluster::network::Relaying;
use faults::injector::{Injector, Ledger};
use faults::kinds::Kind;
use histories::{Fault, Recorder};
use parking_lot::Mutex;
use workloads::clients::Node;

use crate::interrupt::STOP_FILE;
use crate::notes::Note;
use crate::notes::ending::Stacks;
use crate::notes::incidents::Disturbance;
use crate::notes::unavailable::Unavailable;
use crate::notes::watch::Outage;
use crate::notice::{Failure, Notice, Notifier};
use crate::plan::format::Plan;
use crate::plan::limits::Limit;
use crate::run::backends::{self, Backend, Setup, Started};
use crate::run::clients::{Clients, Milestones};
use crate::run::clock::Clock;
use crate::run::drivers::quiet::Quiet;
use crate::run::monitors::disks;
use crate::run::monitors::exits::Exits;
use crate::run::monitors::leader::{Change, LeaderMonitor};
use crate::run::monitors::logs::{Excuses, Keeper};
use crate::run::monitors::outages;
use crate::run::monitors::replicas::Probes;
use crate::run::monitors::starts::Starts;
use crate::run::pace::Pace;
use crate::run::phase::{Phase, Signal};
use crate::run::stacks;
use crate::run::system::System;
use crate::store::boot::Boot;
use crate::store::{RunFolder, TESTS, examination};
use crate::units::ms;
use group::Group;

/// The polling interval for a stop request.
const POLL_MS: u64 = 100;

/// Executes the run on its own thread and passes notices to `watch`. The last notice is `Finished`
/// or `Failed`.
pub fn execute(plan: &Plan, folder: &RunFolder, mode: Mode, watch: &mut dyn FnMut(&Notice)) {
    let (sender, notices) = mpsc::channel();
    let notifier = Notifier(sender);
    let failed = thread::scope(|scope| {
        let work = scope.spawn(move || {
            let name_gaps = |failure| disks::name_gaps(failure, plan, folder);
            let plan = plan.revealed().map_err(Failure::from);
            let last = plan.and_then(|mut plan| {
                folder.expect_secrets()?;
                if mode == Mode::Plain {
                    plan.system.draw_passwords();
                }
                relaying::attempt(&plan, folder, mode, &notifier, |relaying| {
                    start_run_and_stop(&plan, folder, mode, relaying, &notifier)
                })
            });
            // Only this process knows what the steps have captured.
            let last = folder.mask_secrets().map_err(Failure::from).and(last);
            notifier.send(last.map_err(name_gaps).unwrap_or_else(Notice::Failed));
        });
        for notice in notices {
            watch(&notice);
            if matches!(notice, Notice::Finished { .. } | Notice::Failed(_)) {
                break;
            }
        }
        work.join().is_err()
    });
    if failed {
        watch(&Notice::Failed(bug("the controller").into()));
    }
}

fn start_run_and_stop(
    plan: &Plan,
    folder: &RunFolder,
    mode: Mode,
    relaying: &Relaying,
    notifier: &Notifier,
) -> Result<Notice, Failure> {
    let (begun, boot) = (Instant::now(), Boot::take(folder)?);
    let rest = boot.as_ref().map(|boot| boot.rest_of(plan.clone()));
    let plan = rest.as_ref().unwrap_or(plan);
    let only_prepares = boot.is_some() || plan.schedule.disturbs_first_start();
    let (starter, exits) = (backends::of(plan), &Exits::default());
    let logs = Keeper::start(plan, folder, starter.has_definition, exits.excuses.clone())?;
    tracing::info!(backend = starter.name, ?mode, "starting the nodes");
    let Started {
        backend,
        groups,
        load,
    } = (starter.start)(&Setup {
        plan,
        folder,
        mode,
        relaying,
        exits,
        only_prepares,
        origin: begun,
    })?;
    let served = groups.iter().find(|it| it.definition.has_clients());
    let nodes = served.map(System::client_nodes).unwrap_or_default();
    let groups: Vec<Group<'_>> = groups.iter().map(Group::new).collect::<Result<_>>()?;
    relaying::require_no_leak(plan, folder, &*backend)?;
    relaying::require_confined(plan, mode, relaying, &*backend)?;
    let (available, unavailable) = setup::split_by_availability(plan, backend.target())?;
    for Group { system, .. } in &groups {
        setup::require_tools(plan, system)?;
        if !only_prepares {
            setup::require_methods(system, &*backend, folder)?;
        }
        logs.add_files(system, folder);
        logs.share_roles(system);
        notifier.phase(system.describe());
    }
    let announce = |unavailable| {
        notifier.send(Notice::Sandbox {
            namespaces: mode == Mode::Sandbox,
            hosts: plan.system.hosts.len() as u64,
            image: plan.system.docker.clone(),
            unavailable,
        });
    };
    if !groups.is_empty() {
        announce(unavailable.clone());
    }
    if examination::is_asked_for(folder) {
        let findings = doctor::examine(plan, folder, &*backend, &groups, &load, &logs)?;
        examination::write(folder, &findings)?;
        backend.stop()?;
        return Ok(Notice::Finished {
            stopped: false,
            events: 0,
        });
    }
    if !only_prepares {
        setup::find_leaders(plan, &groups, &*backend)?;
    }
    relaying::require_no_leak(plan, folder, &*backend)?;
    let (clock, signal) = (Clock::default(), Signal::default());
    let recorder = Arc::new(setup::start_recorder(
        plan,
        folder,
        &available,
        clock.clone(),
    )?);
    exits.record_from_now(recorder.clone(), clock.clone(), notifier.clone());
    let after_ms = ms(begun.elapsed());
    let quiet = plan
        .tests
        .as_ref()
        .map(|_| Quiet::new(&folder.path().join(TESTS)));
    let mut run = Run {
        plan,
        folder,
        backend: &*backend,
        groups: &groups,
        nodes,
        clients: Clients::new(plan, load, signal.clone(), &recorder, clock.clone()),
        logs: &logs,
        available,
        active: Mutex::default(),
        quiet: quiet.transpose()?,
        led: Mutex::default(),
        reconnected: Mutex::new(begun),
        has_stuck_node: AtomicBool::new(false),
        had_long_outage: AtomicBool::new(false),
        excuses: &exits.excuses,
        starts: &exits.starts,
        signal,
        pace: Pace::of(plan),
        recorder: &recorder,
        start_took_ms: (boot.as_ref()).map_or(after_ms, |boot| boot.recording.start_ms),
        awaits_stale_replicas: plan.accepts_stale_reads() && !boot.iter().any(|boot| boot.is_hasty),
        clock: &clock,
        notifier,
    };
    if !only_prepares {
        notifier.send(Notice::Ready { after_ms });
        logs.end_startup();
    }
    run.note_beginning()?;
    run.note_events(recorder.clone());
    logs.record_failures(recorder.clone(), &clock);
    exits.precede_by(logs.flusher());
    let mut injector = run.injector()?;
    let (stopped, unformed) = match run.disturb_first_start(&mut injector) {
        Ok(None) if let Some(boot) = &boot => (run.go_on_from_images(boot, injector), None),
        Ok(None) => {
            if only_prepares {
                // This overstates a start without faults, so the limits that follow from it are safe.
                let after_ms = ms(begun.elapsed());
                run.start_took_ms = after_ms;
                notifier.send(Notice::Ready { after_ms });
            }
            (run.go_through_phases(injector, None), None)
        }
        started => (
            started.as_ref().map(|_| false).map_err(Error::clone),
            started.unwrap_or_default(),
        ),
    };
    run.note_end();
    plan.images.iter().for_each(|_| run.note_recording(begun));
    run.note_emulation()?;
    // A lost cluster is the cause of any later error, so report the loss.
    if let Some(why) = backend.lost() {
        // The partial history is still checked.
        if let Err(error) = recorder.finish() {
            tracing::warn!(%error, "the history is incomplete");
        }
        return Err(why.into());
    }
    let zero = clock.beginning();
    // The live check stops a run whose outage has no excuse.
    let is_stuck = run.has_stuck_node.load(Ordering::Relaxed)
        || run.had_long_outage.load(Ordering::Relaxed) && matches!(stopped, Ok(true));
    // A debugger could not attach under the supervisor, and images come by the hundred.
    let can_dump = !exact::is_inside() && boot.is_none() && plan.images.is_none();
    drop(run);
    let searched = (can_dump && unformed.is_none() && (is_stuck || plan.stacks)).then(|| {
        // Neither what the nodes print now, nor that some end with it, is evidence.
        exits.end();
        let searched = logs.finish(zero);
        if let Some(stacks) = stacks::take(&*backend, folder) {
            let file = folder.path().join(Stacks::FILE);
            notifier.phase(format!("the stacks of the nodes are in {}", file.display()));
            stacks.record(&recorder);
        }
        searched
    });
    let leaked = relaying::unavailable_by_leak(plan, folder, &*backend);
    tracing::info!("stopping the nodes");
    let ended = backend.stop();
    let stopped = match unformed {
        Some(unformed) => first_start::control(plan, folder, mode, relaying)
            .map(|()| unformed.record(&recorder))
            .and(stopped),
        None => stopped,
    };
    // Only now are the logs complete.
    let logs = searched.unwrap_or_else(|| logs.finish(zero));
    for text in logs.cuts {
        Disturbance(text).record(&recorder);
    }
    if let Some(failures) = logs.failures {
        failures.record(&recorder);
    }
    if let Some(errors) = logs.errors {
        errors.record(&recorder);
    }
    for crash in logs.crashes {
        crash.record(&recorder);
    }
    for log in logs.unsearched {
        log.record(&recorder);
    }
    for events in logs.events {
        events.record(&recorder);
    }
    for trace in logs.traces {
        trace.record(&recorder);
    }
    if let Some(assertions) = logs.assertions {
        assertions.record(&recorder);
    }
    if let Some(gaps) = disks::gaps(plan, folder) {
        gaps.record(&recorder);
    }
    let unavailable = leaked.iter().flatten().next().unwrap_or(&unavailable);
    if !unavailable.is_empty() {
        Unavailable(unavailable.clone()).record(&recorder);
    }
    let recorded = recorder.finish();
    let stopped = stopped?;
    let events = recorded.map_err(Error::failed)?.events;
    ended.map_err(|error| error.within("failed to end the nodes"))?;
    leaked?.into_iter().for_each(announce);
    Ok(Notice::Finished { stopped, events })
}

/// A run with its nodes serving.
struct Run<'a> {
    plan: &'a Plan,
    folder: &'a RunFolder,
    backend: &'a dyn Backend,
    /// Empty without a definition.
    groups: &'a [Group<'a>],
    /// The nodes that the clients talk to. Empty without a definition.
    nodes: Arc<[Node]>,
    clients: Clients<'a>,
    logs: &'a Keeper,
    /// The kinds of faults that can be injected.
    available: Vec<Kind>,
    active: Mutex<Vec<injection::Active>>,
    /// `None` without tests.
    quiet: Option<Quiet>,
    led: Mutex<testing::Led>,
    /// When the nodes will have tried again to reach each other, after the faults so far.
    reconnected: Mutex<Instant>,
    /// Whether a node did not serve, join or catch up in time. Only the judge can tell if it had to.
    has_stuck_node: AtomicBool,
    /// Whether no update succeeded for as long as the limit of liveness.
    had_long_outage: AtomicBool,
    /// The log ranges in which a fault explains failures.
    excuses: &'a Excuses,
    starts: &'a Starts,
    signal: Signal,
    pace: Pace,
    recorder: &'a Recorder,
    /// How long the cluster took to start.
    start_took_ms: u64,
    awaits_stale_replicas: bool,
    clock: &'a Clock,
    notifier: &'a Notifier,
}

/// The thread of the clients. If they fail to start, joining it returns the error.
type ClientsThread<'scope> = ScopedJoinHandle<'scope, Result<()>>;

impl Run<'_> {
    fn injector(&self) -> Result<Injector> {
        let ledger = File::create(self.folder.ledger_path());
        let ledger = ledger.or_failed("failed to create the ledger of undos")?;
        Ok(Injector::new(Ledger::new(ledger)).among(self.plan.system.fault_groups()))
    }

    /// Runs clients and faults concurrently, then heals, awaits recovery and makes the final reads.
    /// Returns whether the run stopped early. A run on crash images has its order, and the fault that
    /// keeps the other nodes down.
    fn go_through_phases(
        &self,
        mut injector: Injector,
        images: Option<(&Boot, Option<Fault>)>,
    ) -> Result<bool> {
        self.leave_out(&self.clients.load.lacking)?;
        let (recovered, recoveries) = mpsc::channel();
        let (ready, clients_ready) = mpsc::channel();
        let milestones = Milestones { ready, recovered };
        let mut probes = Vec::new();
        for group in self.groups {
            let entrance = self.backend.control_entrance();
            probes.extend(Probes::all(group.system, &group.raft_groups, &entrance)?);
        }
        let replicated = &Vec::from_iter(probes.iter().filter(|it| it.system.nodes_count() > 1));
        let before = replicated.iter().map(|it| Ok((*it, it.ask()?)));
        let before = before.collect::<Result<_>>()?;
        let boots = &self.boots();
        thread::scope(|scope| {
            // Stop the other threads on every path out of this scope.
            let _over = OverOnDrop(&self.signal);
            let clients = spawn(scope, "clients", || {
                (self.backend.clients_entrance().enter()).map_err(Error::failed)?;
                self.clients.run(&milestones)
            })?;
            self.await_clients(&clients_ready, &clients)?;
            for (group, leaders) in self.groups.iter().flat_map(Group::monitors) {
                spawn(scope, "leaders", || self.watch_leaders(group, leaders))?;
            }
            let has_schedule = images.is_none();
            match images {
                Some((boot, away)) => self.await_service_on_images(boot, away)?,
                None => self.await_service(before)?,
            }
            self.await_inference();
            let drivers = self.begin_tests()?;
            // Two versions of a program need not compute the same digest.
            let has_versions = self.available.iter().any(|kind| kind.needs_versions());
            let is_alike = |it: &Probes<'_>| !(has_versions && it.system.is_main);
            for probes in replicated
                .iter()
                .filter(|it| it.can_sample() && is_alike(it))
            {
                spawn(scope, "digests", || self.watch_digests(probes))?;
            }
            if let Some(liveness) = self.liveness() {
                self.note(liveness);
                spawn(scope, "outages", || self.watch_outages())?;
            }
            if let Some(boots) = boots {
                spawn(scope, "boots", || self.watch_boots(boots))?;
            }
            let zero = self.schedule_zero();
            let drive = |mut drivers| {
                spawn(scope, "tests", move || {
                    self.drive_tests(&mut drivers).map(|()| drivers)
                })
            };
            let tests = drivers.map(drive).transpose()?;
            let nemesis = spawn(scope, "nemesis", move || {
                if has_schedule && !self.is_over() {
                    self.inject_faults(zero, &mut injector, replicated, boots.as_ref());
                }
                injector
            })?;
            let is_playing = || self.election_ms().is_some() && !nemesis.is_finished();
            let stopped = self.await_end(zero, &is_playing);
            self.signal.advance(Phase::Heal);
            let mut injector = nemesis.join().map_err(|_| bug("the nemesis"))?;
            self.heal(&mut injector)?;
            let drivers = tests
                .map(|it| it.join().map_err(|_| bug("the tests"))?)
                .transpose()?;
            let never_served = stopped && self.must_serve() && !self.clients.tally.has_served();
            self.clients.answers.begin_round();
            self.signal.advance(match self.is_broken() || never_served {
                true => Phase::Over,
                false => Phase::Recover,
            });
            let mut ended_drivers = None;
            if self.signal.phase() < Phase::Over
                && let Some(has_recovered) = self.await_recovery(&recoveries)
            {
                if has_recovered {
                    self.await_outsiders(&mut injector, &|| self.is_broken())?
                        .into_iter()
                        .for_each(|note| self.note(note));
                }
                self.await_nodes(has_recovered, &injector)?;
                let end = |drivers| self.end_drivers(drivers, has_recovered);
                ended_drivers = drivers.map(end).transpose()?;
                match self.plan.has_only_tests() {
                    true => drop(self.compare_replicas(&probes, 0)?),
                    false => self.run_final_reads(&clients, &probes, has_recovered)?,
                }
            }
            self.signal.advance(Phase::Over);
            clients.join().map_err(|_| bug("a client"))??;
            self.note_large_values();
            ended_drivers.map_or(Ok(()), |drivers| self.finish_tests(drivers))?;
            // A broken client's results are no evidence about the system.
            match self.clients.load.complaints.first() {
                Some(complaint) => Err(Error::failed(complaint)),
                None => Ok(stopped),
            }
        })
    }

    /// Records the changes of leader and roles until the run is over.
    fn watch_leaders(&self, group: &Group<'_>, leaders: &LeaderMonitor) {
        let watched = group.watch(
            leaders,
            self.plan,
            self.backend,
            &self.signal,
            &self.clients.tally,
            &|change| match change {
                Change::Leader(leader) => self.note_leader(group, leaders, leader),
                Change::Role(node, answer, text) => {
                    self.note_role(group, leaders, node, answer, text)
                }
                Change::Inferred(inferred) => self.note(inferred),
            },
        );
        // If the leader is unknown, the schedule's node order picks the fault targets.
        if let Err(error) = watched {
            tracing::warn!(%error, "cannot watch the leader");
        }
    }

    fn watch_digests(&self, probes: &Probes<'_>) {
        match probes.sample(&self.signal, self.clock, self.pace) {
            Ok(sampled) => self.note(sampled),
            Err(error) => self.note_skip(&format!("no digests were sampled: {error}")),
        }
    }

    fn watch_outages(&self) {
        let folder = self.folder.path();
        let limit_ms = self
            .liveness()
            .map_or(u64::MAX, |liveness| liveness.limit_ms);
        let note = |outage: Outage| {
            let is_long = ms(self.clock.elapsed()).saturating_sub(outage.since_ms) >= limit_ms;
            self.had_long_outage.fetch_or(is_long, Ordering::Relaxed);
            self.note(outage);
        };
        let raft_groups = Vec::from_iter(self.main().into_iter().flat_map(Group::must_be_led));
        outages::watch(
            &self.clients,
            &raft_groups,
            &self.signal,
            self.clock,
            folder,
            &note,
        );
    }

    /// Asks for the nodes' stacks at the end of the run, if a wait for them was in vain.
    fn suspect(&self, is_stuck: bool) {
        self.has_stuck_node.fetch_or(is_stuck, Ordering::Relaxed);
    }

    fn recovery_limit(&self) -> Limit {
        self.plan.recovery_limit(self.start_took_ms)
    }

    fn readiness_limit(&self) -> Limit {
        self.plan.readiness_limit(self.start_took_ms)
    }

    /// Returns how long to wait under a limit. The long wait of an assumed one is for a run that can
    /// still be valid.
    fn patience_ms(&self, limit: Limit) -> u64 {
        let is_in_vain = || {
            let has_served = self.clients.tally.has_served() || self.plan.has_only_tests();
            self.has_stuck_node.load(Ordering::Relaxed)
                || !self.starts.given_up().is_empty()
                || !has_served && self.signal.phase() >= Phase::Recover
                || self.is_asked_to_stop()
        };
        match limit.wait_ms() {
            wait_ms if wait_ms > limit.ms && !is_in_vain() => wait_ms,
            _ => limit.ms,
        }
    }

    /// Returns whether a broken client or a lost cluster keeps the run from continuing.
    fn is_broken(&self) -> bool {
        self.clients.load.complaints.first().is_some() || self.backend.lost().is_some()
    }

    /// Returns whether clients must get answers. Only a system with a definition promises that.
    fn must_serve(&self) -> bool {
        !self.groups.is_empty() && !self.plan.has_only_tests()
    }

    fn is_asked_to_stop(&self) -> bool {
        let file = self.folder.path().join(STOP_FILE);
        match exact::is_inside() {
            true => exact::Request::IsAskedToStop(file).ask().unwrap_or(true),
            false => file.exists(),
        }
    }

    /// Returns whether the run should end without further faults.
    fn is_over(&self) -> bool {
        self.signal.phase() > Phase::Main || self.is_broken() || self.is_asked_to_stop()
    }

    fn main(&self) -> Option<&Group<'_>> {
        self.groups.iter().find(|it| it.system.is_main)
    }

    /// Returns each node as its group and its index there.
    fn places(&self) -> impl Iterator<Item = (&System, usize)> {
        let systems = self.groups.iter().map(|it| it.system);
        systems.flat_map(|system| (0..system.nodes_count()).map(move |at| (system, at)))
    }

    /// The election timeout, in a run of scenarios.
    fn election_ms(&self) -> Option<u64> {
        Some(self.plan.faults.scenarios.as_ref()?.timing.election_ms)
    }
}

/// Stops every thread of a run if the controller returns early.
struct OverOnDrop<'a>(&'a Signal);

impl Drop for OverOnDrop<'_> {
    fn drop(&mut self) {
        self.0.advance(Phase::Over);
    }
}

fn spawn<'scope, T: Send + 'scope>(
    scope: &'scope Scope<'scope, '_>,
    name: &str,
    work: impl FnOnce() -> T + Send + 'scope,
) -> Result<ScopedJoinHandle<'scope, T>> {
    let named = thread::Builder::new().name(name.to_owned());
    named
        .spawn_scoped(scope, work)
        .or_failed("failed to start a thread")
}

fn bug(who: &str) -> Error {
    Error::failed(format!("{who} failed; this is a bug in Whitewater"))
}
