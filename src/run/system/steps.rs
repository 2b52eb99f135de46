//! Runs the steps of `[start]`, and tells the cluster what follows a node's starts and exits.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result, quoted};
use cluster::{Entrance, OnStart};
use parking_lot::Mutex;
use systems::definition::{Moment, On, Probe, StartStep};
use tokio::sync::oneshot;
use tokio::time::sleep;

use super::System;
use super::probe::{NodeProbe, runtime};
use crate::units::ms;

/// A captured value of this length is taken for a secret, whatever its name. Masking a shorter one, such
/// as an address or a number, would garble the logs.
const SECRET_BYTES_MIN: usize = 16;
/// The time limit of a step that names none.
const LIMIT_MS: u64 = 60_000;
/// Health checks of images are written for Docker's time limit, and some start a whole runtime.
const HEALTH_CHECK_LIMIT_MS: u64 = 30_000;
/// The pause before a step is repeated.
const RETRY: Duration = Duration::from_millis(100);

/// How far the nodes have come in `start.each`, by index.
pub(super) type Lives = Arc<Mutex<BTreeMap<usize, Life>>>;

#[derive(Default)]
pub(super) struct Life {
    /// How often the node was started.
    starts: u64,
    /// Why the steps of its last start are not done.
    pending: Option<Error>,
    /// The steps that have ever succeeded for it.
    succeeded: BTreeSet<usize>,
}

impl System {
    /// Runs the steps of `start.before` or `start.bootstrap`. For the latter, call it on a thread
    /// whose network reaches every node.
    pub(crate) fn run_steps(&self, moment: Moment) -> Result<()> {
        for (index, step) in self.definition.start.steps(moment).iter().enumerate() {
            for at in (0..self.nodes_count()).filter(|at| step.nodes(moment).has(*at)) {
                // The arguments may hold a password.
                tracing::debug!(?moment, index, at, "running a step");
                let done = runtime()?.block_on(self.run_step(moment, step, at));
                done.map_err(|why| {
                    let why = why.within(self.step_name(moment, index, at));
                    why.within("failed to start the cluster as a whole")
                })?;
            }
        }
        Ok(())
    }

    /// Runs a step once, or repeats it within its limit if it has `until`.
    async fn run_step(&self, moment: Moment, step: &StartStep, at: usize) -> Result<()> {
        let (begun, limit_ms) = (Instant::now(), step.limit_ms.unwrap_or(LIMIT_MS));
        loop {
            // A last attempt with less time would only tell that it was late.
            let Err(why) = self.attempt(moment, step, at).await else {
                return Ok(());
            };
            match step.until {
                None => return Err(why),
                Some(_) if ms(begun.elapsed()) >= limit_ms => {
                    return Err(why.within(format!("it did not succeed within {limit_ms} ms")));
                }
                Some(_) => sleep(RETRY).await,
            }
        }
    }

    /// Puts a step's request to node `at`, tests the answer and captures from it.
    async fn attempt(&self, moment: Moment, step: &StartStep, at: usize) -> Result<()> {
        let scope = self.scope(at)?;
        let probe = NodeProbe::about(&step.probe(), self, at, &scope)?;
        let answer = probe
            .within(step.limit_ms.unwrap_or(LIMIT_MS))
            .ask()
            .await?;
        if let Some(until) = &step.until
            && !until.filled(&scope)?.passes(&answer)
        {
            // What is to be captured may be secret.
            return Err(Error::failed(match step.capture.is_empty() {
                true => format!("the answer does not pass `until`: {}", quoted(&answer)),
                false => "the answer does not pass `until`".to_owned(),
            }));
        }
        let values = step.capture.iter().map(|(name, extract)| {
            let lacking =
                || Error::failed(format!("the answer has nothing to capture as `{name}`"));
            Ok((name, extract.find(&answer).ok_or_else(lacking)?))
        });
        let owner = (step.nodes(moment) != On::First).then_some(&*self.places[at].name);
        for (name, value) in values.collect::<Result<Vec<_>>>()? {
            if value.len() >= SECRET_BYTES_MIN || basics::secrets::suggests_credential(name) {
                crate::plan::secrets::hide(&value);
            }
            if let Some(captured) = &self.captured {
                captured.insert(name, owner, value);
            }
        }
        Ok(())
    }

    fn step_name(&self, moment: Moment, index: usize, at: usize) -> String {
        let (number, moment, node) = (index + 1, moment.name(), &self.places[at].name);
        format!("step {number} of `start.{moment}` for {node}")
    }

    /// Returns the callback that runs `start.each`. The steps that still run end when it is dropped.
    pub(super) fn on_start(&self) -> OnStart {
        let (system, running) = (self.clone(), Mutex::new(BTreeMap::new()));
        Arc::new(move |node, entrance| {
            let at = system.places.iter().position(|it| *it.name == **node);
            if let Some(at) = at.filter(|_| !system.definition.start.each.is_empty()) {
                // This ends the steps of its previous start.
                running.lock().insert(at, system.follow_start(at, entrance));
            }
        })
    }

    /// Begins the steps for a node that has just been started. Dropping the result ends them.
    fn follow_start(&self, at: usize, entrance: &Entrance) -> oneshot::Sender<()> {
        let start = {
            let mut lives = self.lives.lock();
            let life = lives.entry(at).or_default();
            life.pending = Some(Error::failed("the steps of `start.each` have not ended"));
            life.starts += 1;
            life.starts
        };
        let ((stop, stopped), system, entrance) =
            (oneshot::channel(), self.clone(), entrance.clone());
        let work = move || {
            let entered = entrance.enter().map_err(Error::failed);
            match entered.and_then(|()| runtime()) {
                Ok(runtime) => runtime.block_on(async {
                    tokio::select! {
                        () = system.run_each(at, start) => {}
                        _ = stopped => {}
                    }
                }),
                Err(why) => system.note_pending(at, start, Some(why)),
            }
        };
        let spawned = thread::Builder::new().name("steps".into()).spawn(work);
        if let Err(why) = spawned.or_failed("failed to start a thread") {
            self.note_pending(at, start, Some(why));
        }
        stop
    }

    /// Repeats each step until it succeeds. The node may not listen yet, or be cut off, and the
    /// checks of its readiness set the limit.
    async fn run_each(&self, at: usize, start: u64) {
        for (index, step) in self.definition.start.each.iter().enumerate() {
            let has_succeeded = || self.lives.lock()[&at].succeeded.contains(&index);
            if !step.nodes(Moment::Each).has(at) || step.once && has_succeeded() {
                continue;
            }
            while let Err(why) = self.attempt(Moment::Each, step, at).await {
                let why = why.within(self.step_name(Moment::Each, index, at));
                self.note_pending(at, start, Some(why));
                sleep(RETRY).await;
            }
            self.lives
                .lock()
                .entry(at)
                .or_default()
                .succeeded
                .insert(index);
        }
        self.note_pending(at, start, None);
    }

    fn note_pending(&self, at: usize, start: u64, why: Option<Error>) {
        if let Some(life) = self
            .lives
            .lock()
            .get_mut(&at)
            .filter(|it| it.starts == start)
        {
            life.pending = why;
        }
    }

    /// Checks that the steps of node `at`'s last start are done, and that it answers `ready.ask`.
    /// It gets at least `patience_ms` for that. Call it on a thread whose network reaches the node.
    pub(crate) fn check_ready(&self, at: usize, patience_ms: u64) -> Result<()> {
        if let Some(why) = self.lives.lock().get(&at).and_then(|it| it.pending.clone()) {
            return Err(why);
        }
        // The probe is filled in only now, since it may need what the steps have captured.
        let probe = match &self.definition.ready.ask {
            Some(ask @ Probe::Command(_)) if self.definition.image.is_some() => {
                NodeProbe::new(ask, self, at)?.within(HEALTH_CHECK_LIMIT_MS)
            }
            Some(ask) => NodeProbe::new(ask, self, at)?,
            None => return Ok(()),
        };
        probe.at_least(patience_ms).ask_blocking().map(drop)
    }
}
