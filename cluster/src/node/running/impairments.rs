//! Distorts the clocks of a node, holds its threads, and limits its resources.

use std::io;
use std::sync::atomic::Ordering;

use faults::target::Snare;
use faults::{Clock, Distortion, LimitShown, Resource};
use histories::Value;

use super::Node;
use crate::error::ClusterError;
use crate::limits::Limited;
use crate::node::life::Life;

impl Node {
    /// Replaces the distortions of a clock in every process of the node.
    pub(crate) fn set_distortions(
        &self,
        clock: Clock,
        distortions: &[(u64, Distortion)],
    ) -> Result<Value, ClusterError> {
        let failed = |error| self.failed("change the clocks of", error);
        let current = self.current.lock();
        let life = current.as_ref().filter(|life| life.init.status().is_none());
        self.threads.lock().give_way();
        let processes = || life.map_or(Ok(Vec::new()), Life::pids);
        let set = || self.clocks.lock().set(clock, distortions, processes);
        let changed = match life {
            Some(life) => life.gate.while_locked(set),
            None => set(),
        };
        let changed = changed.map_err(failed)?;
        match changed.problems.is_empty() {
            true => Ok(changed.evidence),
            false => Err(failed(io::Error::other(changed.problems.join("; ")))),
        }
    }

    /// Sets a trap for one of its threads, unless the node is down or on its way there.
    pub(crate) fn hold_thread(&self, fault: u64, snare: &Snare) -> Result<(), ClusterError> {
        let current = self.current.lock();
        let runs = |life: &&Life| {
            life.init.status().is_none() && !life.is_end_expected.load(Ordering::SeqCst)
        };
        let arm = |life: &Life| {
            let processes = life.pids()?;
            // The clocks of a new process must be patched before it has a tracer.
            let mut clocks = self.clocks.lock();
            if !clocks.is_undistorted() {
                life.gate
                    .while_locked(|| clocks.patch_new_processes(|| life.pids()))?;
            }
            self.threads.lock().arm(fault, &processes, snare)
        };
        let armed = current.as_ref().filter(runs).map_or(Ok(()), arm);
        armed.map_err(|error| self.failed("hold a thread of", error))
    }

    /// Returns whether new processes need their clocks patched.
    pub(crate) fn has_distortions(&self) -> bool {
        !self.clocks.lock().is_undistorted()
    }

    /// Applies the active distortions to new processes.
    pub(crate) fn patch_new_processes(&self) -> io::Result<()> {
        let current = self.current.lock();
        match current.as_ref().filter(|life| life.init.status().is_none()) {
            Some(life) => life
                .gate
                .while_locked(|| self.clocks.lock().patch_new_processes(|| life.pids())),
            None => Ok(()),
        }
    }

    /// Sets or lifts a resource limit on the node's processes.
    pub(crate) fn limit(
        &self,
        resource: Resource,
        amount: Option<u64>,
    ) -> Result<LimitShown, ClusterError> {
        let failed = |error| self.failed("limit", error);
        let mut limits = self.limits.lock();
        let mut current = self.current.lock();
        let mut life = current.as_mut().filter(|life| {
            let runs = life.init.status().is_none();
            if !runs {
                life.await_report();
            }
            runs
        });
        match (&mut life, resource) {
            (Some(life), Resource::CpuPercent) => life.governor = None,
            // Memory and file limits apply to existing processes, so wait for them.
            (Some(life), _) if amount.is_some() => {
                life.await_programs().map_err(failed)?;
            }
            _ => {}
        }
        let scope = life.as_ref().map(|life| life.scope.clone());
        let limited = Limited {
            name: &self.spec.name,
            token: None,
            scope: scope.as_ref(),
            exit_count: self.exit_count.load(Ordering::SeqCst),
        };
        let shown = limits.limit(limited, resource, amount).map_err(failed)?;
        if let (Some(life), Resource::CpuPercent) = (life, resource) {
            life.govern(&limits).map_err(failed)?;
        }
        Ok(shown)
    }

    /// Lifts every limit. Each is tried; the first failure is returned.
    pub(crate) fn unlimit(&self) -> Result<(), ClusterError> {
        let mut outcome = Ok(());
        for resource in [
            Resource::CpuPercent,
            Resource::SpareMemoryKib,
            Resource::SpareFiles,
        ] {
            outcome = outcome.and(self.limit(resource, None).map(drop));
        }
        outcome
    }
}
