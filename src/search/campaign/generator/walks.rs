//! The settings that only walks draw: further cluster sizes, other workloads, and strict disks.
//!
//! The user has not asked for these, so a failure that they may explain is only a [`Doubt`].

use std::collections::BTreeSet;

use checkers::Verdict;
use faults::kinds::Kind;

use super::{Drawn, PlanGenerator, Purpose};
use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;
use crate::search::campaign::Doubt;
use crate::search::run_summary::RunSummary;
use faults::target::DiskModel;

/// These ask no more of a system than that each key is linearizable.
const WORKLOADS: [&str; 5] = ["register", "kv", "set", "append", "counter"];
/// Quorums go wrong among an even number of nodes, and some races need two that are away.
const LARGER_SIZES: [usize; 2] = [4, 5];
/// A strict run should leave time for its controls.
const STRICT_LEFT_MS_MIN: u64 = 90_000;
/// A system that relies on ext4 would waste all further strict runs.
const STRICT_FAILURES_MAX: u64 = 3;

/// A setting of one run that the user has not asked for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
pub(crate) enum Unasked {
    #[strum(to_string = "--nodes {0}")]
    Nodes(usize),
    #[strum(to_string = "--workload {0}")]
    Workload(String),
    #[strum(to_string = "--disk strict")]
    StrictDisks,
}

#[derive(Debug, Default)]
pub(super) struct Walks {
    /// What a walk may differ in, repeated by weight. One difference at a time leaves no doubt which has failed.
    settings: Vec<Option<Unasked>>,
    /// The base plan with each other workload.
    workloads: Vec<Plan>,
    /// The settings with which the system has served.
    proven: BTreeSet<Unasked>,
    strict_failures: u64,
    pub has_lost_strict_power: bool,
    /// The kinds of faults that the run's profile lacks.
    pub own_kinds: BTreeSet<Kind>,
}

impl Walks {
    /// Takes the options of the base plan, and the sizes of the other runs.
    pub(crate) fn new(base: &Plan, args: &PlanArgs, sizes: &[usize]) -> Result<Self, PlanError> {
        let definition = base.system.definition()?;
        // What the user has chosen or accepted may not hold with other settings.
        let is_free = !base.faults.are_asked_for()
            && base.faults.must_have.is_empty()
            && base.accepted().is_empty()
            && base.tests.is_none()
            && base.system.is_here();
        let settled = Doubt::settled(base, args);
        let may_draw = |doubt| is_free && !settled.contains(&doubt);
        let mut walks = Walks {
            settings: vec![None; 6],
            ..Walks::default()
        };
        if args.faults.is_none() && !args.disk_faults {
            let usual = Kind::of_profile(base.faults.profile);
            walks.own_kinds.extend(
                base.faults
                    .kinds
                    .keys()
                    .filter(|kind| !usual.contains_key(kind)),
            );
        }
        let is_elected = base.why_no_scenarios(sizes).is_none();
        if may_draw(Doubt::Nodes) && !base.system.has_groups() && is_elected {
            // Without a list of the nodes, the program cannot know of further ones.
            let may_grow =
                definition.vary.nodes.is_empty() && !definition.fields_with("{list.").is_empty();
            let larger = LARGER_SIZES.into_iter().filter(|_| may_grow);
            for nodes in larger.chain([1]).filter(|nodes| !sizes.contains(nodes)) {
                let mut sized = base.clone();
                sized.system.set_nodes(Some(nodes as u64));
                walks.settings.extend(
                    sized
                        .validate()
                        .is_ok()
                        .then_some(Some(Unasked::Nodes(nodes))),
                );
            }
        }
        let has_usual_check =
            base.check.program.is_none() && WORKLOADS.contains(&&*base.workload.name);
        if may_draw(Doubt::Workload) && has_usual_check {
            for name in WORKLOADS
                .into_iter()
                .filter(|name| *name != base.workload.name)
            {
                let workload = Some(name.to_owned());
                // It fails if the system lacks the workload, or if another option rules it out.
                if let Ok(plan) = Plan::make(
                    &PlanArgs {
                        workload,
                        ..args.clone()
                    },
                    None,
                    base.seed,
                ) {
                    walks.workloads.push(plan);
                    walks
                        .settings
                        .push(Some(Unasked::Workload(name.to_owned())));
                    walks.settings.push(None);
                }
            }
        }
        if may_draw(Doubt::StrictDisks) {
            walks.settings.push(Some(Unasked::StrictDisks));
        }
        Ok(walks)
    }

    /// Draws no other sizes. Without elections, quorums may be fixed for the usual one.
    pub(crate) fn keep_size(&mut self) {
        (self.settings).retain(|setting| !matches!(setting, Some(Unasked::Nodes(_))));
    }
}

impl PlanGenerator {
    /// Gives a walk all kinds of faults, and perhaps a setting that the user has not asked for.
    pub(super) fn vary_walk(&mut self, drawn: &mut Drawn) {
        if !self.base.faults.are_asked_for() {
            drawn.plan.faults.kinds.clone_from(&self.base.faults.kinds);
            self.avoid_kinds(&mut drawn.plan, &drawn.omissions);
        }
        if let Some(unasked) = self.draw_unasked(&mut drawn.plan, drawn.left_ms) {
            drawn.purpose = Purpose::Trying(unasked);
        }
    }

    fn draw_unasked(&mut self, plan: &mut Plan, left_ms: u64) -> Option<Unasked> {
        // Until then, a failure may be due to the setup.
        let has_worked = !self.coverage.exercised.is_empty();
        let unasked = has_worked.then(|| self.bags.deal("unasked", &self.walks.settings))???;
        match &unasked {
            Unasked::Nodes(nodes) => plan.system.set_nodes(Some(*nodes as u64)),
            Unasked::Workload(name) => {
                let other =
                    (self.walks.workloads.iter()).find(|other| other.workload.name == *name)?;
                (plan.workload, plan.check) = (other.workload.clone(), other.check.clone());
            }
            Unasked::StrictDisks => {
                let is_due = left_ms >= STRICT_LEFT_MS_MIN
                    && self.walks.strict_failures < STRICT_FAILURES_MAX;
                (is_due && plan.faults.kinds.contains_key(&Kind::PowerLoss)).then_some(())?;
                // With other faults, another bug could pass for one that needs these disks.
                (plan.faults.kinds).retain(|kind, _| kind.cuts_power() || kind.needs_commands());
                plan.disk = DiskModel::Strict;
            }
        }
        Some(unasked)
    }

    /// Names the kinds that only walks draw, and that have had no effect. They are too many for a short
    /// campaign, so they do not count against its coverage.
    pub(super) fn remark_on_walks(&self) -> Option<String> {
        let idle = self.walks.own_kinds.difference(&self.coverage.exercised);
        let available = idle.filter(|kind| self.base.faults.kinds.contains_key(kind));
        let names = Vec::from_iter(available.map(|kind| kind.name())).join(", ");
        (!names.is_empty()).then(|| format!("further faults of walks, not exercised: {names}"))
    }

    pub(super) fn has_unasked_strict_disks(&self, plan: &Plan) -> bool {
        plan.disk_faults && plan.disk != self.base.disk
    }

    /// Takes in a run with such a setting, and whether its cluster has shown that it works. If none has,
    /// drops the setting and returns the doubt about it.
    pub(in crate::search::campaign) fn learn_setting(
        &mut self,
        unasked: &Unasked,
        run: &RunSummary,
        has_worked: bool,
    ) -> Option<Doubt> {
        let walks = &mut self.walks;
        let doubt = match unasked {
            Unasked::Nodes(_) => Doubt::Nodes,
            Unasked::Workload(_) => Doubt::Workload,
            // Its controls decide.
            Unasked::StrictDisks => {
                walks.strict_failures += u64::from(run.verdict == Verdict::Invalid);
                walks.has_lost_strict_power |= run.exercised_kinds().any(Kind::cuts_power);
                return None;
            }
        };
        if has_worked {
            walks.proven.insert(unasked.clone());
        }
        if walks.proven.contains(unasked) {
            return None;
        }
        if walks.settings.contains(&Some(unasked.clone())) {
            (walks.settings).retain(|setting| setting.as_ref() != Some(unasked));
            self.remarks.push(format!(
                "left out of later walks: {unasked}, with which the system has not served"
            ));
        }
        Some(doubt)
    }
}
