//! Which walks share a preload.

use faults::kinds::Kind;

use crate::plan::format::{Plan, SystemPlan, WorkloadPlan};

/// So many walks start on one preload. They have the same nodes, options and load, so the next one gets others.
const WALKS: u64 = 8;

#[derive(Debug, Default)]
pub(in crate::search::campaign) struct SharedPreload {
    settings: Option<(SystemPlan, WorkloadPlan)>,
    walks: u64,
    /// Why the nodes did not serve on a copy of their data.
    pub obstacle: Option<String>,
}

impl SharedPreload {
    /// Gives a walk with a preload the settings of the shared one, or lets it make the next.
    pub(super) fn share(&mut self, plan: &mut Plan) {
        // The data is what a kill leaves, and the options may rule kills out.
        let can_share = plan.faults.kinds.contains_key(&Kind::Kill)
            && plan.why_no_images().is_none()
            && self.obstacle.is_none();
        if plan.workload.preload_updates == 0 || !can_share {
            return;
        }
        if self.walks.is_multiple_of(WALKS) {
            plan.workload.preload_seed = Some(plan.seed);
            self.settings = Some((plan.system.clone(), plan.workload.clone()));
        } else if let Some(settings) = &self.settings {
            (plan.system, plan.workload) = settings.clone();
        }
        self.walks += 1;
    }

    pub(super) fn remark(&self) -> Option<String> {
        let why = self.obstacle.as_ref()?;
        Some(format!(
            "each walk makes its own preload: the nodes did not serve on a copy of their data \
             directories, as if they kept state elsewhere: {why}"
        ))
    }
}
