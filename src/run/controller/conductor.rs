//! The conductor executes one run, from starting the nodes to stopping them.

mod beginning;
mod ending;
mod notes;
mod progress;

use std::fs::File;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread::{self, Scope, ScopedJoinHandle};
use std::time::{Duration, Instant};

use cluster::Mode;
use faults::{Injector, Kind, Ledger, Observed};
use histories::{Fault, FaultPhase, Recorder};
use workloads::clients::{Complaints, Factory, Node};
use workloads::{KeyRing, Workload};

use super::clock::Clock;
use super::driven::Driven;
use super::driver::{Drive, Tally, drive};
use super::exits::Exits;
use super::final_reads::{Doubts, FinalReads};
use super::logs::{self, Excuses, Keeper};
use super::replicas::Probes;
use super::setup::{Started, split_by_availability, start_recorder};
use super::signal::{Phase, Signal};
use super::system::System;
use super::view::{Change, RoleProbe, View, Watch};
use super::walker::{self, Walk};
use crate::interrupt::STOP_FILE;
use crate::notes::Note;
use crate::notes::incidents::Disturbance;
use crate::notice::{Failure, Notice};
use crate::plan::Plan;
use crate::store::RunFolder;
use crate::units::ms;
use progress::Rate;

/// The polling interval for a stop request.
const POLL_MS: u64 = 100;
/// A client startup that takes this long is reported.
const CLIENTS_SLOW_MS: u64 = 1_000;
/// The interval between progress notices.
const PROGRESS_MS: u64 = 500;

/// Executes the run on its own thread and passes notices to `watch`. The last notice is `Finished`
/// or `Failed`.
pub fn conduct(plan: &Plan, folder: &RunFolder, mode: Mode, watch: &mut dyn FnMut(&Notice)) {
    let (sender, notices) = mpsc::channel();
    let failed = thread::scope(|scope| {
        let work = scope.spawn(move || {
            let last = conduct_run(plan, folder, mode, &sender);
            let _ = sender.send(last.unwrap_or_else(Notice::Failed));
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
        watch(&Notice::Failed(bug("the conductor").into()));
    }
}

/// Executes the steps of a run. Errors are messages for the user.
fn conduct_run(
    plan: &Plan,
    folder: &RunFolder,
    mode: Mode,
    sender: &mpsc::Sender<Notice>,
) -> Result<Notice, Failure> {
    let begun = Instant::now();
    let exits = Exits::default();
    let excuses = exits.excuses.clone();
    let logs = Keeper::start(plan, folder, excuses.clone())?;
    let started = Started::new(plan, folder, mode, &exits)?;
    let (available, unavailable) = split_by_availability(plan, started.cluster.target())?;
    if let Some(system) = &started.system {
        logs.add_files(system, folder);
        let _ = sender.send(Notice::Phase {
            text: system.describe(),
        });
        let _ = sender.send(Notice::Sandbox {
            namespaces: mode == Mode::Sandbox,
            hosts: plan.system.hosts.len() as u64,
            image: plan.system.docker.clone(),
            unavailable,
        });
    }
    let leader = started.first_leader(plan)?;
    let (cluster, system) = (started.cluster, started.system);
    let clock = Clock::default();
    let recorder = Arc::new(start_recorder(plan, folder, &available, clock.clone())?);
    exits.record_from_now(recorder.clone(), clock.clone(), sender.clone());
    let after_ms = ms(begun.elapsed());
    let _ = sender.send(Notice::Ready { after_ms });
    let run = Run {
        plan,
        folder,
        cluster: &cluster,
        system: system.as_ref(),
        clients: started.clients,
        complaints: started.complaints,
        role_probes: started.role_probes,
        nodes: started.nodes,
        available,
        signal: Signal::default(),
        view: View::of(leader.clone()),
        active: Mutex::default(),
        disturbed: Arc::default(),
        tally: Arc::default(),
        excuses,
        recorder,
        start_took_ms: after_ms,
        clock,
        sender,
    };
    run.note_beginning(leader.as_ref())?;
    let conducted = run.conduct(started.workload);
    run.note_end();
    // A lost cluster is the cause of any later error, so report the loss.
    if let Some(why) = cluster.lost() {
        // The partial history is still checked.
        let _ = run.recorder.finish();
        return Err(why.into());
    }
    let (recorder, zero) = (run.recorder.clone(), run.clock.beginning());
    run.excuses.note_end(Instant::now());
    drop(run);
    let ended = cluster.stop();
    // Only now are the logs complete.
    let logs = logs.finish(zero);
    for text in logs.cuts {
        Disturbance(text).record(&recorder);
    }
    if let Some(failures) = logs.failures {
        failures.record(&recorder);
    }
    let recorded = recorder.finish();
    let stopped = conducted?;
    let recorded = recorded.map_err(|error| error.to_string())?;
    ended.map_err(|error| format!("failed to end the nodes: {error}"))?;
    Ok(Notice::Finished {
        stopped,
        events: recorded.events,
    })
}

/// A run with its nodes serving.
struct Run<'a> {
    plan: &'a Plan,
    folder: &'a RunFolder,
    system: Option<&'a System>,
    cluster: &'a Driven,
    clients: Box<dyn Factory>,
    /// Errors in the clients themselves.
    complaints: Complaints,
    /// The role probe of each node.
    role_probes: Vec<RoleProbe>,
    nodes: Arc<[Node]>,
    available: Vec<Kind>,
    signal: Signal,
    view: View,
    /// The ID and kind of each active fault.
    active: Mutex<Vec<(u64, String)>>,
    /// Whether any fault is active.
    disturbed: Arc<AtomicBool>,
    tally: Arc<Tally>,
    /// The log ranges in which a fault explains failures.
    excuses: Arc<Excuses>,
    recorder: Arc<Recorder>,
    /// How long the cluster took to start.
    start_took_ms: u64,
    clock: Clock,
    sender: &'a mpsc::Sender<Notice>,
}

impl Run<'_> {
    /// Runs clients and faults concurrently, then heals, awaits recovery and makes the final reads.
    /// Returns whether the run stopped early.
    fn conduct(&self, workload: &'static dyn Workload) -> Result<bool, String> {
        let options = self.options(workload)?;
        let lacking = self.lacking(workload)?;
        let ledger = File::create(self.folder.ledger_path())
            .map_err(|error| format!("failed to create the ledger of undos: {error}"))?;
        let mut injector = Injector::new(Ledger::new(ledger));
        let (keys, transactions) = match &self.plan.maelstrom {
            Some(own) => (
                KeyRing::numbered(options.keys, options.ops_per_key),
                own.transactions(),
            ),
            None => (
                KeyRing::new(options.keys, options.ops_per_key),
                self.plan.workload.transactions.clone(),
            ),
        };
        let (recovered, recoveries) = mpsc::channel();
        let (ready, clients_ready) = mpsc::channel();
        let driving = Drive {
            workload,
            options,
            mix: self.plan.workload.mix,
            transactions,
            lacking,
            seed: self.plan.seed,
            clients: u32::try_from(self.plan.workload.clients).unwrap_or(u32::MAX),
            rate_per_1000_s: self.plan.workload.rate_per_s * 1_000
                + self.plan.workload.rate_thousandths,
            keys: Arc::new(keys),
            signal: self.signal.clone(),
            recorder: self.recorder.clone(),
            tally: self.tally.clone(),
            done_driving: AtomicU64::new(0),
            done_reading: AtomicU64::new(0),
            disturbed: self.disturbed.clone(),
            doubts: Doubts::default(),
            final_reads: FinalReads::default(),
            recovered,
            clock: self.clock.clone(),
            ready,
        };
        let entrance = self.cluster.control_entrance();
        let probes = match self.system {
            Some(system) => Probes::of(system, &self.role_probes, entrance)?,
            None => None,
        };
        let replicated = probes.as_ref().filter(|_| self.nodes.len() > 1);
        let before = replicated.map(Probes::ask).transpose()?;
        thread::scope(|scope| {
            // Stop the other threads on every path out of this scope.
            let _over = OverOnDrop(&self.signal);
            let clients = self.spawn_clients(scope, &driving)?;
            let lacking = self.await_clients(&clients_ready, &clients);
            self.leave_out(workload, &lacking)?;
            self.spawn_watcher(scope)?;
            self.await_service(replicated.zip(before))?;
            let zero = self.schedule_zero();
            let walker = scope.spawn(move || {
                if !self.is_over() {
                    self.walk(zero, &mut injector);
                }
                injector
            });
            let is_playing = || self.election_ms().is_some() && !walker.is_finished();
            let stopped = self.await_end(zero, &is_playing);
            self.signal.advance(Phase::Heal);
            let mut injector = walker.join().map_err(|_| bug("the walker"))?;
            self.heal(&mut injector)?;
            let never_served = stopped && self.system.is_some() && !self.tally.has_served();
            self.signal.advance(match self.is_broken() || never_served {
                true => Phase::Over,
                false => Phase::Recover,
            });
            if self.signal.phase() < Phase::Over
                && let Some(has_recovered) = self.await_recovery(&recoveries)
            {
                self.await_nodes(has_recovered)?;
                self.run_final_reads(&driving, &clients, probes.as_ref(), has_recovered)?;
            }
            self.signal.advance(Phase::Over);
            clients.join().map_err(|_| bug("a client"))??;
            // A broken client's results are no evidence about the system.
            self.complaints.first().map_or(Ok(stopped), Err)
        })
    }

    /// Returns whether a broken client or a lost cluster keeps the run from continuing.
    fn is_broken(&self) -> bool {
        self.complaints.first().is_some() || self.cluster.lost().is_some()
    }

    fn is_asked_to_stop(&self) -> bool {
        self.folder.path().join(STOP_FILE).exists()
    }

    /// Returns whether the run should end without further faults.
    fn is_over(&self) -> bool {
        self.signal.phase() > Phase::Drive || self.is_broken() || self.is_asked_to_stop()
    }

    fn roles(&self) -> Option<&systems::Roles> {
        self.system?.definition.roles.as_ref()
    }

    /// Waits until every client is ready and starts the clock. Returns the operations that the
    /// clients do not support.
    fn await_clients(
        &self,
        ready: &mpsc::Receiver<Vec<&'static str>>,
        clients: &ScopedJoinHandle<'_, Result<(), String>>,
    ) -> Vec<&'static str> {
        let begun = Instant::now();
        let poll_interval = Duration::from_millis(POLL_MS);
        // If the clients fail to start, joining their thread returns the error.
        let lacking = loop {
            match ready.recv_timeout(poll_interval) {
                Ok(lacking) => break lacking,
                Err(_) if clients.is_finished() => break Vec::new(),
                Err(_) => {}
            }
        };
        self.clock.start();
        if let Some(cluster) = self.cluster.piped() {
            cluster.net().begin(self.clock.beginning());
        }
        let took_ms = ms(begun.elapsed());
        if took_ms >= CLIENTS_SLOW_MS {
            self.phase(&format!("clients ready after {took_ms} ms"));
        }
        lacking
    }

    /// Reports the operations that are left out of the workload.
    ///
    /// # Errors
    /// Fails if the workload requires one of them.
    fn leave_out(&self, workload: &dyn Workload, lacking: &[&str]) -> Result<(), String> {
        let optional = workload.optional();
        if let Some(needed) = lacking.iter().find(|f| !optional.contains(f)) {
            let name = workload.name();
            return Err(format!(
                "the client has no {needed}, and the workload {name} needs it"
            ));
        }
        if !lacking.is_empty() {
            let lacking = lacking.join(", ");
            self.phase(&format!(
                "the client has no {lacking}: left out of the workload"
            ));
        }
        Ok(())
    }

    /// Returns the workload's optional operations that the client does not support.
    fn lacking(&self, workload: &dyn Workload) -> Result<Vec<&'static str>, String> {
        if self.system.is_none() {
            return Ok(Vec::new());
        }
        let client = self.plan.system.client();
        let client = client.map_err(|error| error.to_string())?;
        let mut lacking = workload.optional().to_vec();
        lacking.retain(|f| !client.has(workload.name(), f));
        self.leave_out(workload, &lacking)?;
        Ok(lacking)
    }

    fn options(&self, workload: &dyn Workload) -> Result<workloads::Options, String> {
        let plan = &self.plan.workload;
        let mut defaults = workload.defaults();
        if let (Some(own), None) = (&self.plan.maelstrom, workload.model()) {
            defaults.ops_per_key = own.max_writes_per_key;
        }
        let or = |typed, default| if typed == 0 { default } else { typed };
        Ok(workloads::Options {
            keys: or(plan.keys, defaults.keys),
            ops_per_key: or(plan.ops_per_key, defaults.ops_per_key),
            values: plan.values.parse().map_err(|error| format!("{error}"))?,
        })
    }

    fn spawn_clients<'scope>(
        &'scope self,
        scope: &'scope Scope<'scope, '_>,
        driving: &'scope Drive,
    ) -> Result<ScopedJoinHandle<'scope, Result<(), String>>, String> {
        let entrance = self.cluster.clients_entrance();
        let run = move || {
            entrance.enter().map_err(|error| error.to_string())?;
            drive(driving, |number| self.clients.client(number))
                .map_err(|error| format!("failed to run the clients: {error}"))?
                .map_err(|error| error.to_string())
        };
        let named = thread::Builder::new().name("clients".to_owned());
        named
            .spawn_scoped(scope, run)
            .map_err(|error| format!("failed to start a thread: {error}"))
    }

    fn spawn_watcher<'scope>(&'scope self, scope: &'scope Scope<'scope, '_>) -> Result<(), String> {
        if self.roles().is_none() {
            return Ok(());
        }
        let entrance = self.cluster.control_entrance();
        let run = move || {
            let watch = Watch {
                nodes: &self.nodes,
                role_probes: &self.role_probes,
            };
            // If the leader is unknown, the schedule's node order picks the fault targets.
            if entrance.enter().is_ok() {
                watch.watch(
                    &self.view,
                    &self.signal,
                    self.election_ms(),
                    &|change| match change {
                        Change::Leader(leader) => self.note_leader(leader),
                        Change::Role(node, answer) => self.note_role(node, answer),
                    },
                );
            }
        };
        let named = thread::Builder::new().name("watcher".to_owned());
        named
            .spawn_scoped(scope, run)
            .map(drop)
            .map_err(|error| format!("failed to start a thread: {error}"))
    }

    fn walk(&self, start: Instant, injector: &mut Injector) {
        let walk = Walk {
            schedule: &self.plan.schedule,
            available: &self.available,
            target: self.cluster.target(),
            start,
            signal: &self.signal,
            leader: &|| self.view.leader().map(|leader| leader.node.to_string()),
            observed: &|| Observed {
                leaders: self.view.changes(),
                leader: self.view.leader().map(|leader| leader.node),
                leading: self.view.leading(),
                ok_writes: self.tally.ok_writes.load(Ordering::Relaxed),
                ok_reads: self.tally.ok_reads.load(Ordering::Relaxed),
                ..Observed::default()
            },
            all_follow: &|| self.view.all_follow(),
            record: &|fault| self.record(&fault),
        };
        let never_begun = walker::walk(&walk, injector);
        // Scenarios always advance. Like timed faults, theirs are skipped only if the run stops
        // early.
        if let Some(time_ms) = self.election_ms() {
            // Give the clients time to observe the effects of the last scenario.
            self.signal.wait_until(
                Instant::now() + Duration::from_millis(time_ms),
                Phase::Drive,
            );
        } else {
            never_begun.iter().for_each(|fault| self.record(fault));
        }
    }

    /// The election timeout, in a run of scenarios.
    fn election_ms(&self) -> Option<u64> {
        Some(self.plan.faults.scenarios.as_ref()?.timing.election_ms)
    }

    fn record(&self, fault: &Fault) {
        if let Some(system) = self.system {
            self.excuses.note(fault, Instant::now(), |node| {
                let place = self.nodes.iter().position(|it| *it.name == *node);
                Vec::from_iter(
                    place
                        .into_iter()
                        .flat_map(|at| logs::files(system, self.folder, at)),
                )
            });
        }
        let mut active = self.active.lock().unwrap_or_else(PoisonError::into_inner);
        match fault.phase {
            FaultPhase::Begin | FaultPhase::Inject | FaultPhase::Error => {
                active.retain(|(id, _)| *id != fault.id);
                active.push((fault.id, fault.kind.to_string()));
            }
            FaultPhase::Heal => active.retain(|(id, _)| *id != fault.id),
        }
        self.disturbed.store(!active.is_empty(), Ordering::Relaxed);
        drop(active);
        // If the history cannot be written, the clients stop the run.
        let _ = self.recorder.fault(fault);
        let text = match fault.phase {
            FaultPhase::Begin => {
                let scene = self
                    .plan
                    .scenes()
                    .iter()
                    .find(|it| it.first_fault == fault.id);
                scene.map(|scene| format!("scenario {}", scene.scenario))
            }
            _ => Some(walker::describe(fault)),
        };
        if let Some(text) = text {
            let _ = self.sender.send(Notice::Fault {
                at_ms: ms(self.clock.elapsed()),
                text,
            });
        }
    }

    /// Waits until the first phase's duration and scenarios are over, a stop is requested, the run
    /// is broken, or the history cannot be written. Returns whether a stop was requested.
    fn await_end(&self, start: Instant, is_playing: &dyn Fn() -> bool) -> bool {
        let end = start + Duration::from_millis(self.plan.duration_ms);
        let mut rate = Rate::since(start);
        let mut last_progress = Instant::now();
        while Instant::now() < end || is_playing() {
            let next_poll = Instant::now() + Duration::from_millis(POLL_MS);
            let next_poll = if is_playing() {
                next_poll
            } else {
                next_poll.min(end)
            };
            if !self.signal.wait_until(next_poll, Phase::Drive) {
                return false;
            }
            if self.is_asked_to_stop() {
                return true;
            }
            if self.is_broken() {
                return false;
            }
            self.start_dead_nodes();
            if last_progress.elapsed() >= Duration::from_millis(PROGRESS_MS) {
                last_progress = Instant::now();
                let _ = self.sender.send(Notice::Progress(self.progress(&mut rate)));
            }
        }
        false
    }

    /// Starts the nodes that died of a fault after its healing, which would have started them. Does
    /// nothing during a fault, since that may hold a node down. Returns whether it started any.
    fn start_dead_nodes(&self) -> bool {
        // No fault begins while this lock is held.
        let active = self.active.lock().unwrap_or_else(PoisonError::into_inner);
        let is_calm = active.is_empty() || self.signal.phase() > Phase::Heal;
        if !is_calm {
            return false;
        }
        let dead = self.excuses.take_dead();
        for node in &dead {
            self.phase(&format!(
                "starting {node} again, which died of a healed fault"
            ));
            // A node that stays down fails the check `nodes`.
            let _ = self.cluster.target().start(node);
        }
        !dead.is_empty()
    }

    fn note(&self, note: impl Note) {
        note.record(&self.recorder);
    }

    fn phase(&self, text: &str) {
        let _ = self.sender.send(Notice::Phase {
            text: text.to_owned(),
        });
    }
}

/// Stops every thread of a run if the conductor returns early.
struct OverOnDrop<'a>(&'a Signal);

impl Drop for OverOnDrop<'_> {
    fn drop(&mut self) {
        self.0.advance(Phase::Over);
    }
}

fn bug(who: &str) -> String {
    format!("{who} failed; this is a bug in Whitewater")
}
