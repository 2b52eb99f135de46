//! The interface that every kind of fault implements.

use std::panic::resume_unwind;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use super::{Draws, Effect, Holds, Undo};
use crate::aim::{Aim, Prepared};
use crate::target::{Name, Target};

/// A kind of fault: how to prepare, inject and heal it. Every call blocks until it is done, so
/// whatever waits for the system goes through [`Site::wait`].
///
/// Faults may overlap. Each records the nodes and links it holds in [`Holds`], and restores only
/// those that no other fault still holds.
pub(crate) trait FaultKind {
    /// Draws a random fault, making all its random choices. Returns `None` if there are too few
    /// nodes.
    fn draw(draws: &mut Draws<'_>) -> Option<Self>
    where
        Self: Sized;

    /// Validates the parameters. Returns the invalid field and the reason, if any.
    fn problem(&self) -> Option<(&'static str, String)> {
        None
    }

    /// Returns the fault's target selection.
    fn aim(&self) -> Aim<'_>;

    /// Returns whether the fault leaves less than a majority able to serve. Random schedules keep
    /// such a fault short and follow it with a recovery period.
    fn takes_majority_down(&self) -> bool {
        self.aim().is_majority()
    }

    /// Draws the duration for a random schedule. `None` selects the default distribution.
    fn own_length_ms(&self, _draws: &mut Draws<'_>) -> Option<u64> {
        None
    }

    /// Returns the delay until the next [beat](Self::beat), or `None` if no beat follows. The delay
    /// counts from the previous beat, or from injection if `beats` is 0.
    fn next_beat_ms(&self, _beats: u64) -> Option<u64> {
        None
    }

    /// Runs one step (a beat) of a repeating fault. `beats` is the number of earlier beats. If a
    /// beat is effective, so is the fault.
    fn beat(&self, _beats: u64, _: &mut Site<'_>) -> Effect {
        Effect::default()
    }

    /// Returns the order in which to choose nodes, given the plan's order and the active faults.
    /// Running nodes come first, because a node that is down has no processes or packets to affect.
    fn preferred(&self, order: &[Name], holds: &Holds) -> Vec<Name> {
        holds.running_first(order)
    }

    /// Resolves the targets from the order of preference and the current leader, without side
    /// effects or randomness. The result has no targets if the cluster is too small for the fault.
    fn prepare(&self, order: &[Name], leader: Option<&str>) -> Prepared {
        self.aim().resolve(order, leader)
    }

    /// Returns the undo, which must be known before injection.
    fn undo(&self, prepared: &Prepared) -> Undo;

    /// Applies the fault to the cluster.
    fn inject(&self, site: &mut Site<'_>) -> Effect;

    /// Undoes the fault, except where another fault has a hold. It is harmless to call this twice
    /// or for a fault that was never injected.
    fn heal(&self, site: &mut Site<'_>) -> Effect;
}

/// Where a fault acts, and what the other active faults hold there.
pub(crate) struct Site<'a> {
    /// The fault's ID.
    pub id: u64,
    pub prepared: &'a Prepared,
    pub target: &'a dyn Target,
    pub holds: &'a mut Holds,
    /// Takes the other faults' steps that are due, and returns how soon to call it again.
    pub meanwhile: Option<&'a mut dyn FnMut(&mut Holds) -> Duration>,
}

impl<'a> Site<'a> {
    pub(crate) fn new(
        id: u64,
        prepared: &'a Prepared,
        target: &'a dyn Target,
        holds: &'a mut Holds,
    ) -> Self {
        Site {
            id,
            prepared,
            target,
            holds,
            meanwhile: None,
        }
    }

    /// Makes a call that waits for the system. Other faults are healed meanwhile, and those that
    /// aim at a join or a stop begin, so `holds` may have changed afterwards.
    pub(crate) fn wait<T: Send>(&mut self, call: impl FnOnce(&dyn Target) -> T + Send) -> T {
        let target = self.target;
        let Some(meanwhile) = &mut self.meanwhile else {
            return call(target);
        };
        thread::scope(|scope| {
            let (running, ended) = mpsc::channel::<()>();
            let waiter = scope.spawn(move || {
                let _running = running;
                call(target)
            });
            while ended.recv_timeout(meanwhile(self.holds)) == Err(RecvTimeoutError::Timeout) {}
            waiter.join().unwrap_or_else(|panic| resume_unwind(panic))
        })
    }

    /// Returns the nodes that the fault acts on.
    pub(crate) fn nodes(&self) -> &'a [Name] {
        &self.prepared.targets
    }

    /// Returns all nodes of the fault's group.
    pub(crate) fn group(&self) -> Vec<Name> {
        let mut nodes = self.target.nodes();
        nodes.retain(|node| !self.prepared.outside.contains(node));
        nodes
    }
}
