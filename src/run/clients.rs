//! Runs the clients concurrently on one thread, each with one operation in flight.

pub(crate) mod answers;
mod arrivals;
mod back_off;
mod client_loop;
pub(crate) mod final_reads;
pub(crate) mod load;
mod rations;
pub(crate) mod sides;
pub(crate) mod tally;
#[cfg(test)]
mod tests;

use std::num::NonZeroU64;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, mpsc};

use basics::{Context as _, Error, Result};
use futures_util::future::join_all;
use histories::{RecordError, Recorder};
use parking_lot::Mutex;
use tokio::task::LocalSet;

use super::clock::Clock;
use super::phase::{Phase, Signal};
use crate::plan::format::Plan;
use answers::Answers;
use arrivals::Polls;
use client_loop::ClientLoop;
use final_reads::{Doubts, FinalReads};
use load::Load;
use rations::Rations;
use sides::Sides;
use tally::Tally;

/// During the preload, a key lives for so many drawn operations. Some keys are thus overwritten or deleted.
const PRELOADED_LIFE: Option<NonZeroU64> = NonZeroU64::new(4);

/// What all clients of a run share with each other and with the controller.
pub(crate) struct Clients<'a> {
    plan: &'a Plan,
    pub load: Load,
    count: u32,
    /// The process of the first client. It is a multiple of `count`.
    first_process: AtomicU64,
    /// How often all clients were told to go on as new processes.
    renewals: AtomicU64,
    signal: Signal,
    polls: Polls,
    recorder: &'a Recorder,
    /// Started when every client is ready.
    clock: Clock,
    pub tally: Tally,
    pub answers: Answers,
    /// Whether any operation may go to any node.
    are_steered: bool,
    /// Whether a fault is active.
    pub disturbed: AtomicBool,
    /// Whether they begin no operation, so that the replicas can be compared.
    is_held: AtomicBool,
    /// Whether they make only updates, as fast as they can.
    is_preloading: AtomicBool,
    /// How many generated operations are in flight.
    pub in_flight: AtomicU64,
    /// The partition that says where operations go, if one is in force.
    pub sides: Mutex<Option<Sides>>,
    pub rations: Rations,
    /// Reads of retired keys, to be made beside the generated operations.
    pub rereads: Mutex<Vec<workloads::Invocation>>,
    /// The keys whose state may differ between nodes.
    pub doubts: Doubts,
    /// The key of the first update that took effect.
    first_key: OnceLock<histories::Value>,
    /// The reads of the last phase.
    pub final_reads: FinalReads,
    /// The error of the first client that gave up on a final read of its own.
    pub own_read_error: OnceLock<Arc<str>>,
    /// How many clients have completed their last generated operation.
    resting: AtomicU64,
    /// How many clients have made their own final reads.
    done_reading: AtomicU64,
}

/// The moments that the controller waits for.
pub(crate) struct Milestones {
    /// Every client is ready. Carries the operations that they do not support.
    pub ready: mpsc::Sender<Vec<&'static str>>,
    /// An update invoked in the `Recover` phase has succeeded.
    pub recovered: mpsc::Sender<()>,
}

impl<'a> Clients<'a> {
    pub(crate) fn new(
        plan: &'a Plan,
        load: Load,
        signal: Signal,
        recorder: &'a Recorder,
        clock: Clock,
    ) -> Self {
        let is_preloading = plan.workload.preload_updates > 0;
        (load.keys).shorten_lives(PRELOADED_LIFE.filter(|_| is_preloading));
        Clients {
            plan,
            load,
            count: u32::try_from(plan.workload.clients).unwrap_or(u32::MAX),
            first_process: AtomicU64::default(),
            renewals: AtomicU64::default(),
            signal,
            polls: Polls::default(),
            recorder,
            clock,
            tally: Tally::default(),
            answers: Answers::default(),
            are_steered: plan.steers_clients(),
            disturbed: AtomicBool::default(),
            is_held: AtomicBool::default(),
            is_preloading: is_preloading.into(),
            in_flight: AtomicU64::default(),
            sides: Mutex::default(),
            rations: Rations::default(),
            rereads: Mutex::default(),
            doubts: Doubts::default(),
            first_key: OnceLock::new(),
            final_reads: FinalReads::default(),
            own_read_error: OnceLock::new(),
            resting: AtomicU64::default(),
            done_reading: AtomicU64::default(),
        }
    }

    /// In the scenario `growth`, lets each client go on as a new process. What a system keeps for each
    /// client that it has ever seen then adds up.
    pub(crate) fn renew_processes(&self) {
        if self.plan.seeks_growth && self.plan.has_independent_operations() {
            self.renewals.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Gives the clients, which have not begun, processes above this one.
    pub(crate) fn continue_after(&self, process: u64) {
        let first = (process + 1).next_multiple_of(self.count.into());
        self.first_process.store(first, Ordering::Relaxed);
    }

    /// Lets the clients go on with the plan's rate, operations and keys.
    pub(crate) fn end_preload(&self) {
        self.is_preloading.store(false, Ordering::Relaxed);
        self.load.keys.shorten_lives(None);
    }

    /// Makes the clients idle, or lets them go on. Returns whether they were idle.
    pub(crate) fn hold(&self, is_held: bool) -> bool {
        self.is_held.swap(is_held, Ordering::Relaxed)
    }

    pub(crate) fn is_held(&self) -> bool {
        self.is_held.load(Ordering::Relaxed)
    }

    /// Returns whether the faults say when operations are made.
    pub(crate) fn are_rationed(&self) -> bool {
        self.signal.phase() == Phase::Main && self.rations.are_in_force()
    }

    /// Stops the use of a key that was written, unless the user has said when keys are retired. At a
    /// low rate, the clients could otherwise overwrite all that a restart has lost before they read it.
    pub(crate) fn preserve_a_write(&self) {
        if let (Some(key), 0) = (self.first_key.get(), self.plan.workload.ops_per_key) {
            self.load.keys.retire(key);
        }
    }

    /// Returns whether all final reads are done, both shared and per client.
    pub(crate) fn has_read(&self) -> bool {
        self.done_reading.load(Ordering::Relaxed) >= u64::from(self.count)
            && self.final_reads.are_over()
    }

    /// Returns whether every client has completed its last generated operation. An earlier final
    /// read could miss that operation's effect.
    pub(crate) fn is_quiescent(&self) -> bool {
        self.resting.load(Ordering::Relaxed) >= u64::from(self.count)
    }

    /// Runs every client on the calling thread until the run is over.
    pub(crate) fn run(&self, milestones: &Milestones) -> Result<()> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .max_blocking_threads(self.count.max(1) as usize)
            .enable_all()
            .build()
            .or_failed("failed to run the clients")?;
        let loops = self.loops();
        let recorded = LocalSet::new().block_on(&runtime, self.run_loops(loops, milestones));
        recorded.map_err(Error::failed)
    }

    fn loops(&self) -> Vec<ClientLoop> {
        (0..self.count)
            .map(|number| ClientLoop::new(self, number))
            .collect()
    }

    async fn run_loops(
        &self,
        mut loops: Vec<ClientLoop>,
        milestones: &Milestones,
    ) -> Result<(), RecordError> {
        join_all(loops.iter_mut().map(|one| one.get_ready(self))).await;
        self.clock.start();
        let lacks = |f: &&'static str| loops.iter().any(|one| !one.client.has(f));
        let operations = self.load.workload.operations().into_iter();
        // The receiver may have stopped waiting.
        let _ = milestones.ready.send(operations.filter(lacks).collect());
        let running = loops.into_iter().map(|one| async {
            let recorded = one.run(self, milestones).await;
            recorded.inspect_err(|_| self.signal.advance(Phase::Over))
        });
        tokio::select! {
            biased;
            recorded = join_all(running) => recorded.into_iter().collect(),
            never = self.polls.run(self) => never,
        }
    }
}
