//! The plans that lack or weaken one thing of a failing plan.

use faults::aim::{Role, Shape};
use faults::kinds::{Action, CrashKind, Kill, Partition, Pause, PowerLoss};
use faults::schedule::Planned;
use systems::definition::Setting;

use super::explanation::Change;
use super::words;
use crate::plan::format::Plan;
use crate::search::shrink::original::{Original, allows};
use crate::search::shrink::steps::{changed, keep, without};

/// A longer plan is only compared with having no faults.
const FAULTS_MAX: usize = 6;

pub(super) struct Control {
    pub plan: Plan,
    pub change: Change,
}

/// Returns the controls of a plan that can be run, the most telling first.
pub(super) fn all(plan: &Plan, original: &Original) -> Vec<Control> {
    let (faults, mut controls) = (&plan.schedule.faults, Vec::new());
    if !faults.is_empty() {
        controls.push(Control {
            plan: keep(plan, original, |_| false),
            change: Change::NoFaults,
        });
    }
    controls.extend(with_less_data(plan));
    // Only a failure without faults is likely to lie in one operation.
    let operations = original
        .optional_operations
        .difference(&plan.workload.left_out);
    controls.extend(
        operations
            .filter(|_| faults.is_empty())
            .map(|operation| Control {
                plan: changed(plan, |plan| {
                    plan.workload.left_out.insert(operation.clone());
                }),
                change: Change::WithoutOperation {
                    operation: operation.clone(),
                },
            }),
    );
    if faults.len() <= FAULTS_MAX {
        let removed = faults.iter().enumerate().filter(|_| faults.len() > 1);
        controls.extend(removed.map(|(place, fault)| Control {
            plan: without(plan, original, fault.id),
            change: Change::Without { fault: place },
        }));
        controls.extend(weakened(plan, original));
        controls.extend(settings(plan));
    }
    controls.retain(|control| control.plan.validate().is_ok());
    controls
}

/// A step of the search.
pub(super) fn weaker_faults(plan: &Plan, original: &Original) -> Vec<Plan> {
    weakened(plan, original)
        .into_iter()
        .map(|control| control.plan)
        .collect()
}

/// A step of the search.
pub(super) fn less_data(plan: &Plan, _: &Original) -> Vec<Plan> {
    Vec::from_iter(with_less_data(plan).map(|control| control.plan))
}

fn with_less_data(plan: &Plan) -> impl Iterator<Item = Control> {
    let controls = [
        Control {
            plan: changed(plan, |plan| {
                (plan.workload.preload_updates, plan.workload.preload_seed) = (0, None);
            }),
            change: Change::WithoutPreload,
        },
        Control {
            plan: changed(plan, |plan| plan.workload.large_value_bytes = 0),
            change: Change::WithoutLargeValues,
        },
    ];
    (controls.into_iter()).filter(|control| control.plan.workload != plan.workload)
}

/// A step of the search: all varied settings at their defaults, or all but one, or one.
pub(super) fn usual_settings(plan: &Plan, _: &Original) -> Vec<Plan> {
    let names = varied(plan);
    let reset = |kept: Option<&String>| {
        changed(plan, |plan| {
            plan.system
                .options
                .retain(|name, _| !names.contains(name) || Some(name) == kept)
        })
    };
    let mut plans = Vec::from_iter([None].into_iter().chain(names.iter().map(Some)).map(reset));
    plans.extend(
        settings(plan)
            .filter(|_| names.len() > 2)
            .map(|control| control.plan),
    );
    plans.retain(|other| other != plan);
    plans
}

/// Returns the options that a campaign varies. The schedule is timed by the election timeout, so
/// that stays. So does any other option, since its default may have flaws of its own.
fn varied(plan: &Plan) -> Vec<String> {
    let Ok(definition) = plan.system.definition() else {
        return Vec::new();
    };
    let is_timeout = |name: &String| matches!(&definition.timing.election_ms, Some(Setting::Option { option, .. }) if option == name);
    let is_default = |name: &String, value: &String| {
        definition
            .options
            .get(name)
            .is_some_and(|option| option.default == *value)
    };
    let options = plan.system.options.iter();
    let varied = options.filter(|(name, value)| {
        definition.vary.options.contains_key(*name) && !is_timeout(name) && !is_default(name, value)
    });
    varied.map(|(name, _)| name.clone()).collect()
}

fn settings(plan: &Plan) -> impl Iterator<Item = Control> {
    varied(plan).into_iter().map(|option| {
        let mut plan = plan.clone();
        let value = plan.system.options.remove(&option).unwrap_or_default();
        Control {
            plan,
            change: Change::Default { option, value },
        }
    })
}

fn weakened(plan: &Plan, original: &Original) -> Vec<Control> {
    let mut controls = Vec::new();
    for (place, fault) in plan.schedule.faults.iter().enumerate() {
        let milder = milder_kind(&fault.action)
            .filter(|action| allows(&original.plan, action.kind()))
            .map(|action| {
                let mut milder = fault.clone();
                milder.action = action;
                milder
            });
        for weaker in milder.into_iter().chain(smaller_target(fault, plan)) {
            let plan = keep(
                &changed(plan, |plan| plan.schedule.faults[place] = weaker),
                original,
                |_| true,
            );
            let instead = words::faults(&plan).swap_remove(place);
            controls.push(Control {
                plan,
                change: Change::Weaker {
                    fault: place,
                    instead,
                },
            });
        }
    }
    controls
}

fn milder_kind(action: &Action) -> Option<Action> {
    let target = words::Aim::of(action).target?;
    Some(match action {
        Action::CrashPoint(point) if point.crash == CrashKind::PowerLoss => {
            let mut milder = point.clone();
            if milder.reorder.take().is_none() {
                milder.crash = CrashKind::Kill;
            }
            Action::CrashPoint(milder)
        }
        Action::TornWrite(_) => Action::PowerLoss(PowerLoss {
            target,
            ..PowerLoss::default()
        }),
        Action::PowerLoss(_)
        | Action::CrashPoint(_)
        | Action::CrashLoop(_)
        | Action::KillAtStart(_)
        | Action::Reboot(_) => Action::Kill(Kill { target }),
        Action::Kill(_) | Action::Restart(_) => Action::Pause(Pause { target }),
        _ => return None,
    })
}

/// All nodes become a majority, a majority the leader, and the leader a follower.
fn smaller_target(fault: &Planned, plan: &Plan) -> Option<Planned> {
    let mut smaller = fault.clone();
    let (has_roles, is_leader) = (words::has_roles(plan), words::is_at_leader(fault, plan));
    let target = match &mut smaller.action {
        Action::Partition(Partition { shape, .. }) => {
            *shape = is_leader.then_some(Shape::One)?;
            smaller
                .order
                .insert(0, format!("follower1@spare{}", fault.id).into());
            return Some(smaller);
        }
        Action::Kill(Kill { target })
        | Action::Pause(Pause { target })
        | Action::PowerLoss(PowerLoss { target, .. }) => target,
        Action::Restart(restart) => &mut restart.target,
        Action::CrashPoint(point) => &mut point.target,
        _ => return None,
    };
    *target = match *target {
        _ if plan.system.main_count() < 3 => return None,
        Role::All => Role::Majority,
        Role::Majority if has_roles => Role::Leader,
        Role::Majority => Role::One,
        Role::Followers => Role::Follower,
        _ => is_leader.then_some(Role::Follower)?,
    };
    Some(smaller)
}
