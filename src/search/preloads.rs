//! Makes a preload once for all runs whose plans agree in it.
//!
//! A run without faults fills the system. A second one, the control, starts on a copy of its data directories
//! and reads the keys back. Only then do other runs start on copies, since a system that keeps state
//! elsewhere would be blamed for its loss. If the control fails, a third run restarts its nodes in place. That
//! tells such a system from one that loses its data.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;

use checkers::Verdict;
use faults::Role;
use faults::kinds::{Action, Kill, Kind};
use faults::schedule::Planned;
use parking_lot::Mutex;

use super::images::{holds_but_for_exercise, reason};
use crate::interrupt::{Interrupt, STOP_FILE};
use crate::judge::outcome::Outcome;
use crate::notice::Notice;
use crate::plan::format::{Plan, SystemPlan, WorkloadPlan};
use crate::run::{run, run_on_preload};
use crate::store::boot::Preloaded;
use crate::store::{RunFolder, StoreError};

/// So many preloads stay on disk. Shrinking goes back and forth between a few.
const KEPT_MAX: usize = 4;
/// How long the nodes are down in the third run, and how long that lasts after its preload.
const DOWN_MS: u64 = 100;
const RESTART_RUN_MS: u64 = 1_000;

/// The preloads of a search, the one used last at the end. Each is removed once no run needs it.
#[derive(Default)]
pub(crate) struct Preloads(Mutex<VecDeque<(Key, Slot)>>);

/// What the data depends on.
#[derive(PartialEq)]
struct Key {
    system: SystemPlan,
    workload: WorkloadPlan,
    /// Disks shift the process IDs that the nodes store.
    has_disks: bool,
}

/// The first run that locks it fills it, and the others wait for that.
type Slot = Arc<Mutex<Option<Made>>>;
/// The data, or why the control failed on it.
type Made = Result<Arc<Data>, String>;

/// The folder of the run that has made a preload.
struct Data(RunFolder);

impl Drop for Data {
    fn drop(&mut self) {
        if let Err(error) = self.0.clone().remove() {
            tracing::warn!(%error, "failed to remove a preload");
        }
    }
}

impl Data {
    fn order(&self) -> Preloaded {
        Preloaded(self.0.path().to_owned())
    }
}

impl Preloads {
    /// Like [`run`], but on a shared preload if the plan asks for one. If the run had to make its own, also
    /// returns why. If a run for the shared one fails or is stopped, that stands for this one.
    pub(crate) fn run(
        &self,
        plan: &Plan,
        store: &Path,
        interrupt: &Interrupt,
        watch: &mut dyn FnMut(&Notice),
    ) -> Result<(Outcome, Option<String>), StoreError> {
        let Some(seed) = plan.shared_preload() else {
            return Ok((run(plan, store, interrupt, watch)?, None));
        };
        let slot = self.slot_of(plan);
        let mut made = slot.lock();
        let known = match made.clone() {
            Some(known) => known,
            None => match make(plan, seed, store, interrupt, watch)? {
                Ok(new) => made.insert(new).clone(),
                Err(failed) => return Ok((*failed, None)),
            },
        };
        drop(made);
        if let Err(why) = &known {
            let text = format!("the nodes did not serve on a copy of the preload: {why}");
            watch(&Notice::Phase { text });
        }
        let order = known.as_deref().ok().map(Data::order);
        let outcome = run_on_preload(plan, order.as_ref(), store, interrupt, watch)?;
        Ok((outcome, known.err()))
    }

    fn slot_of(&self, plan: &Plan) -> Slot {
        let mut key = Key {
            system: plan.system.clone(),
            workload: plan.workload.clone(),
            has_disks: plan.disk_faults,
        };
        key.system.grown_start_limit_ms = None;
        let mut kept = self.0.lock();
        let place = kept.iter().position(|(known, _)| *known == key);
        let known = place.and_then(|place| kept.remove(place));
        let slot = known.map(|(_, slot)| slot).unwrap_or_default();
        kept.push_back((key, slot.clone()));
        if kept.len() > KEPT_MAX {
            kept.pop_front();
        }
        slot
    }
}

/// Makes a preload and its control. Returns the run that kept it from that, if any did.
fn make(
    plan: &Plan,
    seed: u64,
    store: &Path,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Notice),
) -> Result<Result<Made, Box<Outcome>>, StoreError> {
    let mut control = plan.clone();
    control.only_serve();
    control.faults.scenarios = None;
    let mut filling = control.clone();
    (filling.seed, filling.workload.preload_seed) = (seed, None);
    let watch = &mut |notice: &Notice| {
        if matches!(notice, Notice::Phase { .. } | Notice::Ready { .. }) {
            watch(notice);
        }
    };
    let filled = run(&filling, store, interrupt, watch)?;
    if filled.stopped || !holds_but_for_exercise(&filled) {
        return Ok(Err(filled.into()));
    }
    let data = Data(filled.folder.clone());
    let checked = run_on_preload(&control, Some(&data.order()), store, interrupt, watch)?;
    let is_cut_short = interrupt.asked() || checked.folder.path().join(STOP_FILE).exists();
    let made = match holds_but_for_exercise(&checked) {
        _ if is_cut_short && checked.verdict() != Verdict::Invalid => {
            return Ok(Err(checked.into()));
        }
        true => Ok(data.into()),
        false => Err(reason(&checked)),
    };
    checked.folder.remove()?;
    if made.is_err() {
        let restarted = run(&with_restart(filling), store, interrupt, watch)?;
        if restarted.stopped || !holds_but_for_exercise(&restarted) {
            return Ok(Err(restarted.into()));
        }
        restarted.folder.remove()?;
    }
    Ok(Ok(made))
}

/// Lets a plan without faults kill all nodes after its preload.
fn with_restart(mut plan: Plan) -> Plan {
    let (kill, nodes) = (Kill { target: Role::All }, plan.system.nodes.clone());
    plan.schedule.faults = vec![Planned::new(1, 0, DOWN_MS, Action::Kill(kill), nodes)];
    plan.faults.kinds.insert(Kind::Kill, 1);
    (plan.faults.explicit, plan.duration_ms) = (true, RESTART_RUN_MS);
    plan
}
