//! A cell: one combination of system, workload and options in a campaign.

mod version;

pub(crate) use version::Build;

use super::budget::OVERHEAD_MS;
use super::measure::Measurement;
use super::planner::Drawn;
use super::scope::Scope;
use super::{CellSummary, Planner, Summary};
use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::search::runner::Finished;

/// The source of a cell's plans.
#[derive(Debug)]
pub(crate) struct Cell {
    pub summary: CellSummary,
    pub plan: Plan,
    /// Varies the plan between runs. Without it, only the seed varies.
    pub planner: Option<Planner>,
    pub(super) scope: Scope,
    measurement: Measurement,
    /// What it has added to the summary's remarks.
    remarks: Vec<String>,
}

impl Cell {
    pub(crate) fn new(mut plan: Plan, planner: Option<Planner>) -> Self {
        // A plan from another campaign may have some, and this one has not found them.
        plan.check.set_aside.clear();
        let faults = match plan.faults.required {
            true => "custom".to_owned(),
            false => plan.faults.profile.to_string(),
        };
        let Build { version, checksum } = Build::of(&plan);
        let summary = CellSummary {
            name: format!("{}/{}/{faults}", plan.system.name, plan.workload.name),
            system: plan.system.name.clone(),
            version,
            checksum,
            accepted: plan.accepted(),
            settled: Default::default(),
            weight: 1,
            options: Vec::new(),
        };
        Cell {
            scope: Scope::of(&plan, planner.as_ref()),
            summary,
            plan,
            planner,
            measurement: Measurement::default(),
            remarks: Vec::new(),
        }
    }

    /// Stores what it can test and what it goes without, as far as that is known by now.
    pub(crate) fn describe(&mut self, summary: &mut Summary) {
        let name = &self.summary.name;
        if let Some(planner) = &self.planner {
            planner.narrow(&mut self.scope);
            summary.remarks.retain(|it| !self.remarks.contains(it));
            self.remarks =
                Vec::from_iter(planner.remarks().iter().map(|it| summary.about(name, it)));
            summary.remarks.extend(self.remarks.clone());
        }
        summary.scope.insert(name.clone(), self.scope.clone());
    }

    /// Returns whether all that it runs is part of Whitewater's executable. Any other program may load
    /// modules, libraries or settings that its checksum does not cover.
    pub(crate) fn is_embedded(&self) -> bool {
        let (plan, system) = (&self.plan, &self.plan.system);
        let is_embedded = system
            .definition()
            .is_ok_and(|it| it.program.embedded.is_some());
        is_embedded
            && system.here.is_none()
            && system.binary.is_none()
            && system.versions.is_empty()
            && plan.tests.is_none()
            && plan.check.program.is_none()
    }

    /// Returns the time that even the shortest run needs.
    pub(crate) fn least_ms(&self) -> u64 {
        match &self.planner {
            Some(planner) => planner.space.shortest_ms() + OVERHEAD_MS,
            None => self.plan.duration_ms + OVERHEAD_MS,
        }
    }

    /// Returns whether its next plan must wait for the measuring runs. `most` is how many may run at once.
    pub(crate) fn is_waiting(&self, most: u64) -> bool {
        self.planner
            .as_ref()
            .is_some_and(|it| it.space.is_untimed())
            && self.measurement.is_awaited(most)
    }

    /// Notes that a measuring run will be made.
    pub(crate) fn expect_measurement(&mut self) {
        self.measurement.under_way += 1;
    }

    /// Learns the timing from a measuring run.
    pub(crate) fn measure(&mut self, run: &Finished) {
        let history = run.outcome.judged.as_ref().map(|(history, _)| history);
        self.measurement.add(history, run.start_ms);
        if let Some(planner) = self.planner.as_mut().filter(|it| it.space.is_untimed())
            && self.measurement.is_over()
        {
            planner.space.set_timing(self.measurement.timing());
        }
    }

    /// Returns the next run's plan. `left_ms` is the longest workload that fits the time.
    pub(crate) fn next(&mut self, seed: u64, left_ms: u64) -> Result<Drawn, PlanError> {
        let mut drawn = match &mut self.planner {
            Some(planner) => planner.next(seed, left_ms)?,
            None => Drawn {
                plan: self.plan.reseed(seed)?,
                ..Drawn::default()
            },
        };
        drawn.plan.system.label = Some(self.summary.version.clone());
        Ok(drawn)
    }
}
