//! What all steps of a run share.

use histories::Recorder;

use super::Cluster;
use crate::interrupt::STOP_FILE;
use crate::notes::stall::{Stall, Watch};
use crate::notice::Notifier;
use crate::plan::format::Plan;
use crate::plan::limits::Limit;
use crate::run::clients::Clients;
use crate::run::clock::Clock;
use crate::run::pace::{Pace, Wait};
use crate::run::phase::{Phase, Signal};
use crate::run::system::System;
use crate::store::RunFolder;

/// A run with its nodes serving.
pub(super) struct Run<'a> {
    pub plan: &'a Plan,
    pub folder: &'a RunFolder,
    pub cluster: Cluster<'a>,
    pub clients: Clients<'a>,
    pub recorder: &'a Recorder,
    pub signal: Signal,
    pub pace: Pace,
    pub clock: &'a Clock,
    pub notifier: &'a Notifier,
}

impl Run<'_> {
    /// Waits for something that takes the clients about one operation.
    pub(crate) fn wait_briefly_until(&self, limit_ms: u64, is_done: impl Fn() -> bool) {
        let limit_ms = limit_ms.min(self.plan.workload.timeout_ms);
        Wait::up_to(limit_ms)
            .unless(&|| self.is_over())
            .until(is_done);
    }

    /// Runs a wait with a deadline, and measures how far the machine stalls meanwhile.
    pub(crate) fn watching<T>(&self, wait: impl FnOnce(&Watch) -> T) -> (T, Stall) {
        Stall::watching(Some(self.folder.path()), wait)
    }

    pub(crate) fn settle_limit(&self, system: &System) -> Limit {
        (self.plan).settle_limit(&system.definition, self.cluster.start_took_ms())
    }

    pub(crate) fn recovery_limit(&self) -> Limit {
        self.plan.recovery_limit(self.cluster.start_took_ms())
    }

    pub(crate) fn readiness_limit(&self) -> Limit {
        self.plan.readiness_limit(self.cluster.start_took_ms())
    }

    /// Returns whether a broken client or a lost cluster keeps the run from continuing.
    pub(crate) fn is_broken(&self) -> bool {
        self.clients.load.complaints.first().is_some() || self.cluster.backend.lost().is_some()
    }

    /// Returns whether clients must get answers. Only a system with a definition promises that.
    pub(crate) fn must_serve(&self) -> bool {
        !self.cluster.groups.is_empty() && !self.plan.has_only_tests()
    }

    pub(crate) fn is_asked_to_stop(&self) -> bool {
        let file = self.folder.path().join(STOP_FILE);
        match exact::is_inside() {
            true => exact::Request::IsAskedToStop(file).ask().unwrap_or(true),
            false => file.exists(),
        }
    }

    /// Returns whether the run should end without further faults.
    pub(crate) fn is_over(&self) -> bool {
        self.signal.phase() > Phase::Main || self.is_broken() || self.is_asked_to_stop()
    }

    /// The election timeout, in a run of scenarios.
    pub(crate) fn election_ms(&self) -> Option<u64> {
        Some(self.plan.faults.scenarios.as_ref()?.timing.election_ms)
    }
}
