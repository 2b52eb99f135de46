//! The user's own tests in a run, and what stands in for the clients' updates if there are no clients.

use std::ffi::OsString;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use basics::{Error, Result};

use super::Run;
use crate::notes::drivers::{TestEnd, TestEnded, TestsOver};
use crate::run::drivers::{Drivers, Surroundings};
use crate::run::phase::Phase;

/// Without clients, a scenario that waits for an update waits this long under a leader.
const UPDATE_TIME: Duration = Duration::from_millis(20);

/// The time for which a cluster was seen to have a leader.
#[derive(Default)]
pub(super) struct Led {
    time: Duration,
    /// When it was last seen with one, unless it has been seen without since.
    last: Option<Instant>,
}

impl Run<'_> {
    /// Runs the `first_` test. Returns `None` if the run has no tests.
    pub(super) fn begin_tests(&self) -> Result<Option<Drivers<'_>>> {
        let Some(plan) = &self.plan.tests else {
            return Ok(None);
        };
        let around = Surroundings {
            folder: self.folder,
            logs: self.logs,
            clock: self.clock,
            env: self.test_variables()?,
            record: Box::new(|ended| self.note_test(ended)),
            is_asked_to_stop: Box::new(|| self.is_asked_to_stop()),
        };
        let mut drivers = Drivers::new(plan, self.plan.seed, around)?;
        self.note(drivers.to_note());
        if !self
            .backend
            .clients_entrance()
            .run(|| drivers.run_first())??
        {
            self.signal.advance(Phase::Heal);
        }
        Ok(Some(drivers))
    }

    fn test_variables(&self) -> Result<Vec<(OsString, OsString)>> {
        let names = Vec::from_iter(self.nodes.iter().map(|it| it.name.to_string()));
        let addresses = Vec::from_iter(self.nodes.iter().map(|it| it.address.to_string()));
        let mut env = vec![
            ("WHITEWATER_NODES".into(), names.join(",").into()),
            ("WHITEWATER_ADDRESSES".into(), addresses.join(",").into()),
        ];
        let quiet = self.quiet.iter();
        env.extend(quiet.map(|it| ("ANTITHESIS_STOP_FAULTS".into(), it.program.clone().into())));
        for group in self
            .groups
            .iter()
            .filter(|it| it.system.definition.has_clients())
        {
            env.extend(group.system.test_variables()?);
        }
        Ok(env)
    }

    fn note_test(&self, ended: TestEnded) {
        let tally = &self.clients.tally;
        // The progress then counts tests.
        let count = match ended.end {
            TestEnd::Passed => &tally.ok_reads,
            TestEnd::Failed { .. } => &tally.fail,
            _ => &tally.info,
        };
        count.fetch_add(self.plan.has_only_tests().into(), Ordering::Relaxed);
        if ended.end != TestEnd::Passed {
            // An assertion says more than the exit that follows it.
            self.logs.flush_assertions();
        }
        self.note(ended);
    }

    /// Runs the drivers during the faults. If they can do no more, the faults end too.
    pub(super) fn drive_tests(&self, drivers: &mut Drivers<'_>) -> Result<()> {
        let entered = self
            .backend
            .clients_entrance()
            .enter()
            .map_err(Error::failed);
        let driven = entered.and_then(|()| match self.is_over() {
            true => Ok(()),
            false => drivers.drive(
                &|| self.signal.phase() == Phase::Main,
                self.plan.has_only_tests(),
            ),
        });
        if driven.is_err() || drivers.is_done && self.plan.has_only_tests() {
            self.signal.advance(Phase::Heal);
        }
        driven
    }

    /// Ends the drivers, so that the nodes' states come to rest.
    pub(super) fn end_drivers<'a>(
        &self,
        mut drivers: Drivers<'a>,
        has_recovered: bool,
    ) -> Result<Drivers<'a>> {
        self.notifier.phase("waiting for the drivers to end");
        let entrance = self.backend.clients_entrance();
        entrance.run(|| drivers.end_drivers(has_recovered))??;
        Ok(drivers)
    }

    /// Runs the last test. It may destroy the state, so clients and digests must be done with that.
    pub(super) fn finish_tests(&self, mut drivers: Drivers<'_>) -> Result<()> {
        self.notifier.phase("ending the tests");
        let has_ended_early = drivers.is_done && self.plan.has_only_tests();
        self.backend
            .clients_entrance()
            .run(|| drivers.run_last())??;
        let was_quiet = self.quiet.as_ref().is_some_and(|it| it.was_asked_for());
        let mut remarks = drivers.remarks;
        remarks.extend(was_quiet.then(|| "a test held the faults back for some time".to_owned()));
        remarks.extend(has_ended_early.then(|| "the faults ended with the only driver".to_owned()));
        self.note(TestsOver {
            cut_faults: was_quiet || has_ended_early,
            remarks,
            obstacle: drivers.obstacle,
        });
        Ok(())
    }

    /// Returns how many updates have succeeded, or else a count that grows while there is a leader.
    pub(super) fn updates(&self) -> u64 {
        if !self.plan.has_only_tests() {
            return self.clients.tally.ok_writes.load(Ordering::Relaxed);
        }
        let (mut led, now) = (self.led.lock(), Instant::now());
        let seen = (self.has_leader() != Some(false)).then_some(now);
        if let (Some(last), Some(_)) = (std::mem::replace(&mut led.last, seen), seen) {
            led.time += (now - last).min(UPDATE_TIME);
        }
        (led.time.as_millis() / UPDATE_TIME.as_millis()) as u64
    }

    /// Returns whether each group that must have a leader has one, or `None` if none must.
    pub(super) fn has_leader(&self) -> Option<bool> {
        let led = (self.groups.iter()).filter(|it| it.roles().is_some_and(|it| !it.may_lack));
        led.map(|it| it.leaders.leading() > 0).min()
    }
}
