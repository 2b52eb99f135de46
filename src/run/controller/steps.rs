//! The steps of one run, from starting the nodes to stopping them.

mod beginning;
mod cluster;
mod doctor;
mod ending;
mod faults;
mod health;
mod image;
mod inheritance;
mod injection;
mod monitors;
mod notes;
mod relaying;
mod run;
mod setup;
mod testing;

use std::sync::atomic::Ordering;
use std::sync::{Arc, mpsc};
use std::thread::{self, Scope, ScopedJoinHandle};
use std::time::Instant;

use ::cluster::Mode;
use ::cluster::network::Relaying;
use ::faults::injector::Injector;
use basics::{Context, Error, Result};
use histories::Fault;
use parking_lot::Mutex;

use self::cluster::{Cluster, Group};
use self::faults::Faults;
use crate::notes::Note;
use crate::notes::ending::Stacks;
use crate::notes::incidents::Disturbance;
use crate::notes::setup::Unavailable;
use crate::notice::{Failure, Notice, Notifier};
use crate::plan::format::Plan;
use crate::run::backends::{self, Backend, Setup, Started};
use crate::run::clients::{Clients, Milestones};
use crate::run::clock::Clock;
use crate::run::drivers::Quiet;
use crate::run::monitors::disks;
use crate::run::monitors::exits::Exits;
use crate::run::monitors::logs::LogWatcher;
use crate::run::monitors::replicas::Probes;
use crate::run::pace::Pace;
use crate::run::phase::{Phase, Signal};
use crate::run::stacks;
use crate::run::system::System;
use crate::store::boot::{Boot, Order, Preloaded};
use crate::store::{RunFolder, SURVEY, TESTS, examination};
use crate::units::ms;
use beginning::Beginning;
use ending::Ending;
use health::Health;
use image::Images;
use injection::{Injection, first_start};
use monitors::Monitors;
use run::Run;
use testing::Tests;

/// The polling interval for a stop request.
const POLL_MS: u64 = 100;

/// Executes the run on its own thread and passes notices to `watch`. The last notice is `Finished`
/// or `Failed`.
pub(crate) fn execute(plan: &Plan, folder: &RunFolder, mode: Mode, watch: &mut dyn FnMut(&Notice)) {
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
    let preloaded = Preloaded::take(folder)?;
    let rest = (boot.as_ref().map(|boot| boot.rest_of(plan.clone())))
        .or_else(|| preloaded.as_ref().map(|_| Preloaded::rest_of(plan.clone())));
    let plan = rest.as_ref().unwrap_or(plan);
    let is_survey = folder.path().join(SURVEY).exists();
    let only_prepares = is_survey || boot.is_some() || plan.schedule.disturbs_first_start();
    let (starter, exits) = (backends::of(plan), &Exits::default());
    let logs = LogWatcher::start(plan, folder, starter.has_definition, exits.excuses.clone())?;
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
        preloaded: preloaded.as_ref(),
        origin: begun,
    })?;
    let served = groups.iter().find(|it| it.definition.has_clients());
    let nodes = served.map(System::client_nodes).unwrap_or_default();
    let groups: Vec<Group<'_>> = groups.iter().map(Group::new).collect::<Result<_>>()?;
    let announce = |unavailable| {
        notifier.send(Notice::Sandbox {
            namespaces: mode == Mode::Sandbox,
            hosts: plan.system.hosts.len() as u64,
            image: plan.system.docker.clone(),
            unavailable,
        });
    };
    let end_early = |backend: Box<dyn Backend>| {
        backend.stop()?;
        Ok(Notice::Finished {
            stopped: false,
            events: 0,
        })
    };
    if is_survey {
        announce(setup::refused(plan, backend.target()));
        return end_early(backend);
    }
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
    if !groups.is_empty() {
        announce(unavailable.clone());
    }
    if examination::is_asked_for(folder) {
        let findings = doctor::examine(plan, folder, &*backend, &groups, &load, &logs)?;
        examination::write(folder, &findings)?;
        return end_early(backend);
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
    let run = &Run {
        plan,
        folder,
        cluster: Cluster {
            backend: &*backend,
            groups: &groups,
            nodes,
            logs: &logs,
            excuses: &exits.excuses,
            starts: &exits.starts,
            start_took_ms: (boot.as_ref())
                .map_or(after_ms, |boot| boot.recording.start_ms)
                .into(),
        },
        clients: Clients::new(plan, load, signal.clone(), &recorder, clock.clone()),
        recorder: &recorder,
        signal,
        pace: Pace::of(plan),
        clock: &clock,
        notifier,
    };
    let faults = &Faults {
        run,
        active: Mutex::default(),
        reconnected: Mutex::new(begun),
        unrestarted: Mutex::default(),
        returned: Default::default(),
    };
    let health = &Health {
        run,
        faults,
        has_stuck_node: false.into(),
        led: Mutex::default(),
    };
    let tests = &Tests {
        run,
        quiet: quiet.transpose()?,
    };
    let awaits_stale_replicas =
        plan.accepts_stale_reads() && !boot.iter().any(|boot| boot.is_hasty);
    let steps = Steps {
        run,
        faults,
        health,
        beginning: Beginning { run },
        monitors: Monitors {
            run,
            faults,
            had_long_outage: false.into(),
        },
        tests,
        injection: Injection {
            run,
            faults,
            health,
            tests,
            available,
        },
        ending: Ending {
            run,
            faults,
            health,
            awaits_stale_replicas,
        },
    };
    if !only_prepares {
        notifier.send(Notice::Ready { after_ms });
        logs.end_startup();
    }
    run.note_beginning()?;
    (preloaded.iter()).try_for_each(|preloaded| run.inherit_preload(preloaded))?;
    run.note_first_leaders();
    run.note_events(recorder.clone());
    logs.record_failures(recorder.clone(), &clock);
    exits.precede_by(logs.flusher());
    let mut injector = faults.injector()?;
    let (stopped, unformed) = match steps.injection.disturb_first_start(&mut injector) {
        Ok(None) if let Some(boot) = &boot => {
            let images = Images {
                run,
                faults,
                health,
                boot,
            };
            let go_on = |away| steps.go_through_phases(injector, Some((&images, away)));
            match boot.is_brief {
                true => (images.boot_briefly().map(|()| false), None),
                false => (images.boot().and_then(go_on), None),
            }
        }
        Ok(None) => {
            if only_prepares {
                // This overstates a start without faults, so the limits that follow from it are safe.
                let after_ms = ms(begun.elapsed());
                run.cluster.start_took_ms.store(after_ms, Ordering::Relaxed);
                notifier.send(Notice::Ready { after_ms });
            }
            (steps.go_through_phases(injector, None), None)
        }
        started => (
            started.as_ref().map(|_| false).map_err(Error::clone),
            started.unwrap_or_default(),
        ),
    };
    run.note_end();
    if plan.images.is_some() || plan.workload.preload_updates > 0 {
        run.note_recording(begun);
    }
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
    let is_stuck = health.has_stuck_node.load(Ordering::Relaxed)
        || steps.monitors.had_long_outage.load(Ordering::Relaxed) && matches!(stopped, Ok(true));
    // A debugger could not attach under the supervisor, and images come by the hundred.
    let can_dump = !exact::is_inside() && boot.is_none() && plan.images.is_none();
    drop(steps);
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

/// The steps between the start of the nodes and their end. Each uses only those before it.
struct Steps<'a> {
    run: &'a Run<'a>,
    faults: &'a Faults<'a>,
    health: &'a Health<'a>,
    beginning: Beginning<'a>,
    monitors: Monitors<'a>,
    tests: &'a Tests<'a>,
    injection: Injection<'a>,
    ending: Ending<'a>,
}

/// The thread of the clients. If they fail to start, joining it returns the error.
type ClientsThread<'scope> = ScopedJoinHandle<'scope, Result<()>>;

impl Steps<'_> {
    /// Runs clients and faults concurrently, then heals, awaits recovery and makes the final reads.
    /// Returns whether the run stopped early. A run on crash images has its order, and the fault that
    /// keeps the other nodes down.
    fn go_through_phases(
        &self,
        mut injector: Injector,
        images: Option<(&Images<'_>, Option<Fault>)>,
    ) -> Result<bool> {
        self.beginning.leave_out(&self.run.clients.load.lacking)?;
        self.beginning.name_unsent();
        let (recovered, recoveries) = mpsc::channel();
        let (ready, clients_ready) = mpsc::channel();
        let milestones = Milestones { ready, recovered };
        let mut probes = Vec::new();
        for group in self.run.cluster.groups {
            let entrance = self.run.cluster.backend.control_entrance();
            probes.extend(Probes::all(group.system, &group.raft_groups, &entrance)?);
        }
        let replicated = &Vec::from_iter(probes.iter().filter(|it| it.system.nodes_count() > 1));
        let before = replicated.iter().map(|it| Ok((*it, it.ask()?)));
        let before = before.collect::<Result<_>>()?;
        let boots = &self.monitors.boots();
        thread::scope(|scope| {
            // Stop the other threads on every path out of this scope.
            let _over = OverOnDrop(&self.run.signal);
            let clients = spawn(scope, "clients", || {
                (self.run.cluster.backend.clients_entrance().enter()).map_err(Error::failed)?;
                self.run.clients.run(&milestones)
            })?;
            self.beginning.await_clients(&clients_ready, &clients)?;
            for (group, leaders) in self.run.cluster.groups.iter().flat_map(Group::monitors) {
                spawn(scope, "leaders", || {
                    self.monitors.watch_leaders(group, leaders)
                })?;
            }
            let has_schedule = images.is_none();
            match images {
                Some((images, away)) => images.await_service(away)?,
                None => self.beginning.await_service(before)?,
            }
            self.beginning.await_inference();
            let drivers = self.tests.begin_tests()?;
            // Two versions of a program need not compute the same digest.
            let has_versions = self
                .injection
                .available
                .iter()
                .any(|kind| kind.needs_versions());
            let is_alike = |it: &Probes<'_>| !(has_versions && it.system.is_main);
            for probes in replicated
                .iter()
                .filter(|it| it.can_sample() && is_alike(it))
            {
                spawn(scope, "digests", || self.monitors.watch_digests(probes))?;
            }
            if let Some(liveness) = self.run.liveness() {
                self.run.note(liveness);
                spawn(scope, "outages", || self.monitors.watch_outages())?;
            }
            if let Some(timed) = self.run.timed().filter(|_| has_schedule) {
                timed.record(self.run.recorder);
                if !timed.is_virtual {
                    spawn(scope, "interruptions", move || {
                        self.monitors.watch_interruptions(&timed)
                    })?;
                    spawn(scope, "returns", || self.monitors.watch_returns(replicated))?;
                }
            }
            // The boots of crash images are brief, and come by the hundred.
            if has_schedule {
                spawn(scope, "usage", || self.monitors.watch_usage())?;
            }
            if let Some(boots) = boots {
                spawn(scope, "boots", || self.monitors.watch_boots(boots))?;
            }
            let zero = self.beginning.schedule_zero();
            let drive = |mut drivers| {
                spawn(scope, "tests", move || {
                    self.tests.drive_tests(&mut drivers).map(|()| drivers)
                })
            };
            let tests = drivers.map(drive).transpose()?;
            let nemesis = spawn(scope, "nemesis", move || {
                if has_schedule && !self.run.is_over() {
                    self.injection
                        .inject_faults(zero, &mut injector, replicated, boots.as_ref());
                }
                injector
            })?;
            let is_playing = || self.run.election_ms().is_some() && !nemesis.is_finished();
            let stopped = self.monitors.await_end(zero, &is_playing);
            self.run.signal.advance(Phase::Heal);
            let mut injector = nemesis.join().map_err(|_| bug("the nemesis"))?;
            self.faults.heal(&mut injector)?;
            let drivers = tests
                .map(|it| it.join().map_err(|_| bug("the tests"))?)
                .transpose()?;
            let never_served =
                stopped && self.run.must_serve() && !self.run.clients.tally.has_served();
            self.run.clients.answers.begin_round();
            self.run
                .signal
                .advance(match self.run.is_broken() || never_served {
                    true => Phase::Over,
                    false => Phase::Recover,
                });
            let mut ended_drivers = None;
            if self.run.signal.phase() < Phase::Over
                && let Some(has_recovered) = self.ending.await_recovery(&recoveries)
            {
                if has_recovered {
                    self.health
                        .await_outsiders(&mut injector, &|| self.run.is_broken())?
                        .into_iter()
                        .for_each(|note| self.run.note(note));
                }
                self.health.await_nodes(has_recovered, &injector)?;
                let end = |drivers| self.tests.end_drivers(drivers, has_recovered);
                ended_drivers = drivers.map(end).transpose()?;
                match self.run.plan.has_only_tests() {
                    true => drop(self.ending.compare_replicas(&probes, 0)?),
                    false => self
                        .ending
                        .run_final_reads(&clients, &probes, has_recovered)?,
                }
            }
            self.run.signal.advance(Phase::Over);
            clients.join().map_err(|_| bug("a client"))??;
            self.run.note_large_values();
            ended_drivers.map_or(Ok(()), |drivers| self.tests.finish_tests(drivers))?;
            // A broken client's results are no evidence about the system.
            match self.run.clients.load.complaints.first() {
                Some(complaint) => Err(Error::failed(complaint)),
                None => Ok(stopped),
            }
        })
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
