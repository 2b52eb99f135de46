//! The user's own tests in a run.

use std::ffi::OsString;
use std::sync::atomic::Ordering;

use basics::{Error, Result};

use super::Run;
use crate::notes::drivers::{TestEnd, TestEnded, TestsOver};
use crate::run::drivers::Quiet;
use crate::run::drivers::{Drivers, Surroundings};
use crate::run::phase::Phase;

/// The tests of a run, if it has any.
pub(super) struct Tests<'a> {
    pub run: &'a Run<'a>,
    /// How they hold the faults back.
    pub quiet: Option<Quiet>,
}

impl Tests<'_> {
    /// Runs the `first_` test. Returns `None` if the run has no tests.
    pub(crate) fn begin_tests(&self) -> Result<Option<Drivers<'_>>> {
        let Some(plan) = &self.run.plan.tests else {
            return Ok(None);
        };
        let around = Surroundings {
            folder: self.run.folder,
            logs: self.run.cluster.logs,
            clock: self.run.clock,
            env: self.test_variables()?,
            record: Box::new(|ended| self.note_test(ended)),
            is_asked_to_stop: Box::new(|| self.run.is_asked_to_stop()),
        };
        let mut drivers = Drivers::new(plan, self.run.plan.seed, around)?;
        self.run.note(drivers.to_note());
        if !self
            .run
            .cluster
            .backend
            .clients_entrance()
            .run(|| drivers.run_first())??
        {
            self.run.signal.advance(Phase::Heal);
        }
        Ok(Some(drivers))
    }

    fn test_variables(&self) -> Result<Vec<(OsString, OsString)>> {
        let names = Vec::from_iter(self.run.cluster.nodes.iter().map(|it| it.name.to_string()));
        let addresses = Vec::from_iter(
            self.run
                .cluster
                .nodes
                .iter()
                .map(|it| it.address.to_string()),
        );
        let mut env = vec![
            ("WHITEWATER_NODES".into(), names.join(",").into()),
            ("WHITEWATER_ADDRESSES".into(), addresses.join(",").into()),
        ];
        let quiet = self.quiet.iter();
        env.extend(quiet.map(|it| ("ANTITHESIS_STOP_FAULTS".into(), it.program.clone().into())));
        for group in self
            .run
            .cluster
            .groups
            .iter()
            .filter(|it| it.system.definition.has_clients())
        {
            env.extend(group.system.test_variables()?);
        }
        Ok(env)
    }

    fn note_test(&self, ended: TestEnded) {
        let tally = &self.run.clients.tally;
        // The progress then counts tests.
        let count = match ended.end {
            TestEnd::Passed => &tally.ok_reads,
            TestEnd::Failed { .. } => &tally.fail,
            _ => &tally.info,
        };
        count.fetch_add(self.run.plan.has_only_tests().into(), Ordering::Relaxed);
        if ended.end != TestEnd::Passed {
            // An assertion says more than the exit that follows it.
            self.run.cluster.logs.flush_assertions();
        }
        self.run.note(ended);
    }

    /// Runs the drivers during the faults. If they can do no more, the faults end too.
    pub(crate) fn drive_tests(&self, drivers: &mut Drivers<'_>) -> Result<()> {
        let entered = self
            .run
            .cluster
            .backend
            .clients_entrance()
            .enter()
            .map_err(Error::failed);
        let driven = entered.and_then(|()| match self.run.is_over() {
            true => Ok(()),
            false => drivers.drive(
                &|| self.run.signal.phase() == Phase::Main,
                self.run.plan.has_only_tests(),
            ),
        });
        if driven.is_err() || drivers.is_done && self.run.plan.has_only_tests() {
            self.run.signal.advance(Phase::Heal);
        }
        driven
    }

    /// Ends the drivers, so that the nodes' states come to rest.
    pub(crate) fn end_drivers<'a>(
        &self,
        mut drivers: Drivers<'a>,
        has_recovered: bool,
    ) -> Result<Drivers<'a>> {
        self.run.notifier.phase("waiting for the drivers to end");
        let entrance = self.run.cluster.backend.clients_entrance();
        entrance.run(|| drivers.end_drivers(has_recovered))??;
        Ok(drivers)
    }

    /// Runs the last test. It may destroy the state, so clients and digests must be done with that.
    pub(crate) fn finish_tests(&self, mut drivers: Drivers<'_>) -> Result<()> {
        self.run.notifier.phase("ending the tests");
        let has_ended_early = drivers.is_done && self.run.plan.has_only_tests();
        self.run
            .cluster
            .backend
            .clients_entrance()
            .run(|| drivers.run_last())??;
        let was_quiet = self.quiet.as_ref().is_some_and(|it| it.was_asked_for());
        let mut remarks = drivers.remarks;
        remarks.extend(was_quiet.then(|| "a test held the faults back for some time".to_owned()));
        remarks.extend(has_ended_early.then(|| "the faults ended with the only driver".to_owned()));
        self.run.note(TestsOver {
            cut_faults: was_quiet || has_ended_early,
            remarks,
            obstacle: drivers.obstacle,
        });
        Ok(())
    }
}
