//! A first start under faults. Once they are healed, the cluster must form as it does without any.

use std::thread;
use std::time::{Duration, Instant};

use basics::{Error, Result};
use cluster::Mode;
use cluster::network::Relaying;
use faults::injector::Injector;
use faults::schedule::Schedule;
use systems::definition::Moment;

use super::super::{Group, bug, setup, spawn};
use super::Injection;
use crate::notes::Ordered;
use crate::notes::setup::Unformed;
use crate::plan::format::Plan;
use crate::run::backends::{self, Setup};
use crate::run::leftovers::temporary;
use crate::run::monitors::exits::Exits;
use crate::run::monitors::logs;
use crate::run::phase::Phase;
use crate::store::RunFolder;

/// The polling interval for a stop request, and for the end of the faults.
const POLL: Duration = Duration::from_millis(10);

impl Injection<'_> {
    /// Starts the nodes under the faults of the first start, if there are any. Returns a note if the
    /// cluster does not form afterwards.
    pub(crate) fn disturb_first_start(&self, injector: &mut Injector) -> Result<Option<Unformed>> {
        let (schedule, _) = self.run.plan.schedule.split_at_first_start();
        let Some(Group { system, .. }) = self
            .run
            .cluster
            .main()
            .filter(|_| !schedule.faults.is_empty())
        else {
            return Ok(None);
        };
        self.run.notifier.phase("starting the nodes under faults");
        self.run.clock.start();
        thread::scope(|scope| {
            let follow = || self.follow(&schedule, Instant::now(), injector, &[], None);
            let nemesis = spawn(scope, "nemesis", follow)?;
            while !nemesis.is_finished() {
                if self.run.is_asked_to_stop() {
                    self.run.signal.advance(Phase::Heal);
                }
                thread::sleep(POLL);
            }
            nemesis.join().map_err(|_| bug("the nemesis"))
        })?;
        self.faults.heal(injector)?;
        let limit = self.run.readiness_limit();
        let (why, stall) = self.run.watching(|_| -> Result<Option<String>> {
            let unready = self.health.await_readiness(&[], &|| false)?;
            let mut problems = self.run.cluster.places().zip(unready);
            if let Some(why) = problems.find_map(|((system, at), problem)| {
                Some(format!(
                    "{} does not serve: {}",
                    system.place(at).name,
                    problem?.why
                ))
            }) {
                return Ok(Some(why));
            }
            // A step may count on a fresh cluster, so its failure says nothing about the system.
            let bootstrap = || system.run_steps(Moment::Bootstrap);
            (self.run.cluster.backend.control_entrance().run(bootstrap)?)
                .map_err(|why| why.within("after faults in the first start"))?;
            let led = setup::await_first_leaders(
                self.health.patience_ms(limit),
                self.run.cluster.groups,
                self.run.cluster.backend,
            );
            Ok(led.err().map(|why| why.message().to_owned()))
        });
        let Some(why) = why? else {
            setup::require_methods(system, self.run.cluster.backend, self.run.folder)?;
            self.run.cluster.logs.end_startup();
            self.run.note_first_leaders();
            return Ok(None);
        };
        self.run
            .notifier
            .phase("the cluster has not formed: trying a start without faults");
        let mut logs = Ordered::default();
        for (system, at) in self.run.cluster.places() {
            if let Some(lines) = logs::last_lines(system, self.run.folder, at) {
                logs.push(&system.place(at).name, lines);
            }
        }
        let mut nodes = self.run.plan.system.nodes.iter();
        Ok(Some(Unformed {
            why,
            logs,
            stall,
            has_exited: nodes.any(|node| self.run.cluster.backend.stays_down(node)),
            basis: limit.basis,
        }))
    }
}

/// Starts another cluster without faults, and stops it again.
///
/// # Errors
/// Fails as an ordinary run would. The set-up is then to blame, and not the faults.
pub(crate) fn control(
    plan: &Plan,
    folder: &RunFolder,
    mode: Mode,
    relaying: &Relaying,
) -> Result<()> {
    let plan = &Plan {
        schedule: Schedule::default(),
        images: None,
        ..plan.clone()
    };
    let folder = folder.nested("control")?;
    let temporary = temporary::Owner::create(&plan.system, &folder);
    let started = (backends::of(plan).start)(&Setup {
        plan,
        folder: &folder,
        mode,
        relaying,
        exits: &Exits::default(),
        only_prepares: false,
        preloaded: None,
        origin: Instant::now(),
    })?;
    let groups: Vec<Group<'_>> = started
        .groups
        .iter()
        .map(Group::new)
        .collect::<Result<_>>()?;
    setup::find_leaders(plan, &groups, &*started.backend)?;
    started.backend.stop()?;
    drop(temporary);
    folder.remove().map_err(Error::from)
}
