//! The smaller plans that are worth trying. Each of the steps is strictly smaller, so the search ends.

use faults::Name;
use faults::kinds::Action;
use faults::schedule::{Condition, Planned};

use super::Original;
use crate::plan::format::{FaultPlan, Plan};

/// The time for clients to write before the first fault, and to notice the effects of the last.
pub(super) const MARGIN_MS: u64 = 1_500;
/// Shorter times are not worth the runs that it takes to halve them.
const GRAIN_MS: u64 = 500;
/// A guess keeps at most this many timed faults in a row.
pub(crate) const WINDOW: usize = 3;

pub(crate) type Step = fn(&Plan, &Original) -> Vec<Plan>;

/// The steps after the removal of faults, in order. Time comes early, since it makes all later runs cheaper.
pub(super) const ALL: [Step; 7] = [
    less_time,
    shorter_waits,
    fewer_nodes,
    fewer_clients,
    fewer_keys,
    shorter_faults,
    less_time,
];

/// Returns the plan with an explicit schedule of some of its faults.
pub(crate) fn keep(plan: &Plan, original: &Original, is_kept: impl Fn(u64) -> bool) -> Plan {
    let (election_ms, mut duration_ms) = (plan.election_ms(), plan.duration_ms);
    let mut plan = plan.clone();
    // Without a window, the recorded run has failed by itself. Its images would only add other failures.
    plan.images.take_if(|images| images.windows.is_empty());
    let faults = &mut plan.schedule.faults;
    // An explicit schedule is not paced, so it gets the times at which the faults came.
    if original.was_paced && !plan.faults.explicit && plan.faults.scenarios.is_none() {
        faults.retain_mut(|fault| {
            let played = original.played.get(&fault.id);
            fault.at_ms = played.map_or(duration_ms, |played| played.begin_ms);
            fault.for_ms = fault.for_ms.min(duration_ms.saturating_sub(fault.at_ms));
            fault.for_ms > 0
        });
    }
    while let Some(at) = faults.iter().position(|it| !is_kept(it.id)) {
        let gone = faults.remove(at);
        faults
            .iter_mut()
            .for_each(|it| stop_waiting(it, &gone, original));
        // The run's time was only a limit.
        if gone.ends_run {
            let ended_ms =
                |id| (original.played.get(&id)).map(|played| played.begin_ms + played.length_ms);
            match faults.iter_mut().max_by_key(|fault| ended_ms(fault.id)) {
                Some(last) => last.ends_run = true,
                None => {
                    duration_ms = ended_ms(gone.id).map_or(duration_ms, |end_ms| end_ms + MARGIN_MS)
                }
            }
        }
    }
    for fault in faults.iter_mut() {
        if let Action::PauseThread(hold) = &mut fault.action
            && let Some(line) = original
                .played
                .get(&fault.id)
                .and_then(|it| it.held_at.clone())
        {
            (hold.line, hold.after_ms) = (Some(line), 0);
        }
    }
    let mut scenarios = plan.faults.scenarios.take();
    if let Some(scenarios) = &mut scenarios {
        // From the back: a scene without faults lands on the start of the next one, which wins.
        let mut scenes =
            Vec::from_iter(scenarios.scenes.drain(..).rev().filter_map(|mut scene| {
                scene.first_fault = faults
                    .iter()
                    .map(|it| it.id)
                    .filter(|id| *id >= scene.first_fault)
                    .min()?;
                Some(scene)
            }));
        scenes.dedup_by_key(|it| it.first_fault);
        scenarios.among = scenes.iter().map(|it| it.scenario).collect();
        scenarios.order.clear();
        scenarios.scenes.extend(scenes.into_iter().rev());
    }
    plan.faults = FaultPlan {
        kinds: faults.iter().map(|it| (it.action.kind(), 1)).collect(),
        required: true,
        rejoined: plan.faults.rejoined.clone(),
        recovery_limit_ms: plan.faults.recovery_limit_ms,
        liveness_limit_ms: plan.faults.liveness_limit_ms,
        election_ms: plan.faults.election_ms,
        scenarios: scenarios.filter(|it| !it.scenes.is_empty()),
        ..FaultPlan::default()
    };
    // The deadlines of a slow system follow its election timeout, which may have been measured.
    if let Some(election_ms) = election_ms.filter(|_| plan.election_ms() != election_ms) {
        plan.follow_election(election_ms);
    }
    (plan.duration_ms, plan.check.keep_going, plan.reproduces) = (duration_ms, false, None);
    // Only under the supervisor do idle disks cost time.
    if plan.deterministic.is_some() {
        // A fault that needs them may have been added since they were dropped.
        if !plan.disk_faults {
            plan.disk_faults = original.plan.disk_faults;
            plan.disk = original.plan.disk;
        }
        plan.drop_unused_disks();
    }
    plan
}

/// Makes a fault independent of one that was removed.
fn stop_waiting(fault: &mut Planned, gone: &Planned, original: &Original) {
    for condition in fault.after.iter_mut().chain(&mut fault.until) {
        condition.drop_alternatives_on(gone.id);
    }
    if let Some(at) = fault
        .after
        .iter()
        .position(|it| it.fault() == Some(gone.id))
    {
        let inherited = gone
            .after
            .iter()
            .filter(|it| it.fault().is_some_and(|id| id != fault.id));
        fault.after.splice(at..at, inherited.cloned());
        fault.after.retain(|it| it.fault() != Some(gone.id));
        fault.at_ms = fault.at_ms.max(gone.at_ms);
        if fault.after.iter().all(|it| it.fault().is_none()) {
            fault.at_ms = fault.at_ms.max(GRAIN_MS);
        }
    }
    if fault.until.iter().any(|it| it.fault() == Some(gone.id)) {
        fault.until.clear();
        fault.for_ms = original
            .played
            .get(&fault.id)
            .map_or(MARGIN_MS, |it| it.length_ms)
            .min(fault.for_ms);
    }
}

pub(crate) fn end_ms(fault: &Planned) -> u64 {
    fault.at_ms + fault.delay_ms + fault.for_ms
}

/// Removes `length_ms` from the run. Faults that begin after that stretch move forward.
pub(crate) fn cut_time(mut plan: Plan, from_ms: u64, length_ms: u64) -> Plan {
    for fault in plan
        .schedule
        .faults
        .iter_mut()
        .filter(|it| it.at_ms >= from_ms + length_ms)
    {
        fault.at_ms -= length_ms;
    }
    plan.duration_ms = plan.duration_ms.saturating_sub(length_ms);
    plan
}

/// Removes one fault and keeps its waits, so that the others come as they did. Otherwise a failure
/// that only needs the time would seem to need the fault.
pub(crate) fn without(plan: &Plan, original: &Original, id: u64) -> Plan {
    let mut plan = plan.clone();
    tie_tracks(&mut plan, original);
    if let Some(gone) = plan
        .schedule
        .faults
        .iter()
        .find(|fault| fault.id == id)
        .cloned()
    {
        let length_ms = original
            .played
            .get(&id)
            .map_or(MARGIN_MS, |played| played.length_ms)
            .min(gone.for_ms);
        let wait = |condition: &Condition| match condition {
            // Its aliases may stay unbound, and what it caused never comes.
            Condition::Within(_, limit_ms)
                if condition.node().is_some() || condition.fired().is_some() =>
            {
                Some(Condition::Time(*limit_ms / 2))
            }
            Condition::Within(..) | Condition::Time(_) | Condition::Writes(_) => {
                Some(condition.clone())
            }
            _ => condition
                .fault()
                .filter(|other| *other != id)
                .map(|_| condition.clone()),
        };
        // The waits of dozens of removed steps would pile up in the few that are left of a walk, so they become times.
        let is_walked = original.is_in_walk(id);
        let begin = timed_start(&gone, &plan.schedule.faults, original)
            .unwrap_or_else(|| gone.after.iter().filter_map(wait).collect());
        let mut end = Vec::from_iter(gone.until.iter().filter_map(wait));
        if end.is_empty() || is_walked {
            end.clear();
            end.push(Condition::Time(length_ms));
        }
        if end.iter().all(|condition| condition.fault().is_none()) {
            end.splice(0..0, begin.clone());
        }
        // Without scenarios, a wait has no limit and may begin at a fixed time.
        let has_scenes = !plan.scenes().is_empty();
        for fault in plan
            .schedule
            .faults
            .iter_mut()
            .filter(|fault| has_scenes && fault.id != id)
        {
            let own = Condition::Began(fault.id);
            for conditions in [&mut fault.after, &mut fault.until] {
                let was_empty = conditions.is_empty();
                let replaced = conditions.drain(..).flat_map(|condition| match condition {
                    _ if condition.fault() != Some(id) => vec![condition],
                    Condition::Began(_) => begin.clone(),
                    Condition::Ended(_) => end.clone(),
                    // Only the end of a walk waits for one of its faults to end by itself.
                    Condition::Within(inner, _) if is_walked && inner.fired().is_none() => {
                        Vec::new()
                    }
                    Condition::Within(inner, limit_ms) => {
                        vec![Condition::Time(if inner.fired().is_some() {
                            limit_ms / 4
                        } else {
                            length_ms
                        })]
                    }
                    other => vec![other],
                });
                *conditions = replaced.filter(|condition| *condition != own).collect();
                conditions.dedup_by(|next, earlier| match (next, earlier) {
                    (Condition::Time(more_ms), Condition::Time(time_ms)) => {
                        *time_ms += *more_ms;
                        true
                    }
                    _ => false,
                });
                if conditions.is_empty() && !was_empty {
                    conditions.push(Condition::Time(1));
                }
            }
            if fault
                .after
                .iter()
                .all(|condition| condition.fault().is_none())
            {
                fault.at_ms = fault.at_ms.max(gone.at_ms);
            }
        }
    }
    keep(&plan, original, |other| other != id)
}

/// Returns when a step of a walk began, as a time after the latest beginning or end of another of these faults.
fn timed_start(step: &Planned, faults: &[Planned], original: &Original) -> Option<Vec<Condition>> {
    let mut waits = step.after.iter().flat_map(Condition::alternatives);
    waits.find(|wait| matches!(wait, Condition::Served(_)))?;
    let begin_ms = original.played.get(&step.id)?.begin_ms;
    let turns = faults.iter().filter_map(|Planned { id, .. }| {
        let played = original.played.get(id)?;
        Some([
            (Condition::Began(*id), played.begin_ms),
            (Condition::Ended(*id), played.begin_ms + played.length_ms),
        ])
    });
    let earlier = turns.flatten().filter(|(_, time_ms)| *time_ms < begin_ms);
    let times = step
        .after
        .iter()
        .filter(|wait| matches!(wait, Condition::Time(_)));
    Some(match earlier.max_by_key(|(_, time_ms)| *time_ms) {
        Some((turn, time_ms)) => vec![turn, Condition::Time(begin_ms - time_ms)],
        None => times.cloned().collect(),
    })
}

/// Ties the tracks of a walk together as they met in the failing run. Each would otherwise keep its own pace, and
/// other faults would overlap. A step that is timed by an election or a log keeps its waits.
pub(super) fn tie_tracks(plan: &mut Plan, original: &Original) {
    let faults = plan.schedule.faults.clone();
    for step in &mut plan.schedule.faults {
        let is_event = |wait: &Condition| {
            matches!(wait.unlimited(), Condition::Progress | Condition::Logs(..))
        };
        if !step.after.iter().any(is_event)
            && let Some(start) = timed_start(step, &faults, original)
        {
            step.after = start;
        }
    }
}

/// Halves the long waits between the steps of scenarios.
fn shorter_waits(plan: &Plan, _: &Original) -> Vec<Plan> {
    let mut plans = Vec::new();
    for (place, fault) in plan.schedule.faults.iter().enumerate() {
        for (at, wait) in fault.after.iter().enumerate() {
            if let Condition::Time(time_ms @ MARGIN_MS..) = wait {
                plans.push(changed(plan, |shorter| {
                    shorter.schedule.faults[place].after[at] = Condition::Time(time_ms / 2);
                    shorter.duration_ms = shorter
                        .duration_ms
                        .saturating_sub(time_ms / 2)
                        .max(MARGIN_MS);
                }));
            }
        }
    }
    plans
}

/// Shortens the stretches without faults, the longest first.
pub(crate) fn less_time(plan: &Plan, _: &Original) -> Vec<Plan> {
    // Scenarios take the time that they need.
    if !plan.scenes().is_empty() {
        return Vec::new();
    }
    let mut spans: Vec<(u64, u64)> = plan
        .schedule
        .faults
        .iter()
        .map(|it| (it.at_ms, end_ms(it)))
        .collect();
    spans.push((plan.duration_ms, plan.duration_ms));
    spans.sort_unstable();
    let (mut cuts, mut free_ms) = (Vec::new(), 0);
    for (begin_ms, end_ms) in spans {
        let gap_ms = begin_ms.saturating_sub(free_ms);
        if gap_ms >= MARGIN_MS + GRAIN_MS {
            cuts.extend([(gap_ms - MARGIN_MS, free_ms), (gap_ms / 2, free_ms)]);
        }
        free_ms = end_ms.max(free_ms);
    }
    cuts.sort_unstable();
    cuts.into_iter()
        .rev()
        .map(|(length_ms, from_ms)| cut_time(plan.clone(), from_ms, length_ms))
        .collect()
}

fn shorter_faults(plan: &Plan, _: &Original) -> Vec<Plan> {
    let halved = |at: usize| {
        let mut shorter = plan.clone();
        let fault = &mut shorter.schedule.faults[at];
        let length_ms = match &mut fault.until[..] {
            [] | [Condition::Stalled(_)] => &mut fault.for_ms,
            [Condition::Within(end, time_ms)] if matches!(**end, Condition::Stalled(_)) => time_ms,
            _ => return None,
        };
        *length_ms /= 2;
        (*length_ms >= GRAIN_MS).then_some(shorter)
    };
    (0..plan.schedule.faults.len()).filter_map(halved).collect()
}

/// Goes down to three nodes, the smallest cluster that survives a failure.
fn fewer_nodes(plan: &Plan, _: &Original) -> Vec<Plan> {
    let nodes = &plan.system.nodes;
    let with = |count: usize| {
        let is_gone = |name: &Name| {
            nodes[count..].contains(name)
                || (count..nodes.len()).any(|place| name.starts_with(&format!("follower{place}@")))
        };
        changed(plan, |it| {
            it.system.nodes.truncate(count);
            it.system.hosts.truncate(count);
            it.schedule
                .faults
                .iter_mut()
                .for_each(|fault| fault.order.retain(|name| !is_gone(name)));
        })
    };
    [3, 5]
        .into_iter()
        .filter(|count| *count < nodes.len() && !plan.system.has_groups())
        .map(with)
        .collect()
}

/// Keeps two clients. A run without concurrency is never valid, so it could not show a fix.
fn fewer_clients(plan: &Plan, _: &Original) -> Vec<Plan> {
    fewer(plan.workload.clients)
        .filter(|count| *count >= 2)
        .map(|count| changed(plan, |it| it.workload.clients = count))
        .collect()
}

fn fewer_keys(plan: &Plan, _: &Original) -> Vec<Plan> {
    // 0 stands for the workload's own number.
    let keys = if plan.workload.keys == 0 {
        2
    } else {
        plan.workload.keys
    };
    fewer(keys)
        .filter(|_| !plan.has_only_tests())
        .map(|count| changed(plan, |it| it.workload.keys = count))
        .collect()
}

fn fewer(count: u64) -> impl Iterator<Item = u64> {
    [count.div_ceil(4), count.div_ceil(2)]
        .into_iter()
        .filter(move |it| *it < count)
}

pub(crate) fn changed(plan: &Plan, change: impl FnOnce(&mut Plan)) -> Plan {
    let mut plan = plan.clone();
    change(&mut plan);
    plan
}
