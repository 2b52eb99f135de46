//! The smaller plans that are worth trying. Each of the steps is strictly smaller, so the search ends.

use faults::Name;
use faults::schedule::Planned;

use super::Original;
use crate::plan::format::{FaultPlan, Plan};

/// The time for clients to write before the first fault, and to notice the effects of the last.
const MARGIN_MS: u64 = 1_500;
/// Shorter times are not worth the runs that it takes to halve them.
const GRAIN_MS: u64 = 500;
/// A guess keeps at most this many timed faults in a row.
pub(super) const WINDOW: usize = 3;
const WINDOWS_MAX: usize = 8;

pub(super) type Step = fn(&Plan, &Original) -> Vec<Plan>;

/// The steps after `fewer_faults`, in order. Time comes early, since it makes all later runs cheaper.
pub(super) const ALL: [Step; 6] = [
    less_time,
    fewer_nodes,
    fewer_clients,
    fewer_keys,
    shorter_faults,
    less_time,
];

/// Returns plans with a few consecutive faults, going back from the violation, and then with all.
pub(super) fn guesses(original: &Original) -> Vec<Plan> {
    let mut ids: Vec<u64> = original.played.keys().copied().collect();
    ids.sort_by_key(|id| original.played[id].begin_ms);
    let mut guesses = match original.plan.scenes() {
        [] => timed_guesses(original, &ids),
        _ => scene_guesses(original, &ids),
    };
    // A race shows at a random time, so only the whole run may be long enough.
    guesses.push(keep(&original.plan, original, |_| true));
    // This one is certain to fail.
    guesses.extend(
        original
            .plan
            .deterministic
            .is_some()
            .then(|| original.plan.clone()),
    );
    guesses
}

/// Returns each scenario alone, since damage may show long after its cause. Then the last two, and all.
fn scene_guesses(original: &Original, ids: &[u64]) -> Vec<Plan> {
    let scenes = original.plan.scenes().iter();
    let mut bounds: Vec<usize> = scenes
        .filter_map(|scene| ids.iter().position(|id| *id == scene.first_fault))
        .collect();
    bounds.push(ids.len());
    bounds.sort_unstable();
    let alone = bounds
        .windows(2)
        .rev()
        .take(WINDOWS_MAX)
        .map(|it| it[0]..it[1]);
    let last_two = bounds[bounds.len().saturating_sub(3)]..ids.len();
    let time_ms = |at: usize| {
        ids.get(at)
            .map_or(original.shown_ms, |id| original.played[id].begin_ms)
    };
    alone
        .chain([last_two, 0..ids.len()])
        .map(|range| Plan {
            duration_ms: MARGIN_MS + time_ms(range.end) - time_ms(range.start),
            ..excerpt(original, &ids[range])
        })
        .collect()
}

/// Returns the last few timed faults, earlier windows of them, and all.
fn timed_guesses(original: &Original, ids: &[u64]) -> Vec<Plan> {
    let with = |kept: &[u64]| {
        let mut plan = excerpt(original, kept);
        let last_ms = plan.schedule.faults.iter().map(end_ms).max().unwrap_or(0);
        let shown_ms = if kept.last() == ids.last() {
            original.shown_ms
        } else {
            last_ms
        };
        plan.duration_ms = last_ms
            .max(shown_ms + MARGIN_MS)
            .min(original.plan.duration_ms);
        let begin_ms = kept.first().map_or(0, |id| original.played[id].begin_ms);
        cut_time(plan, 0, begin_ms.saturating_sub(MARGIN_MS))
    };
    let last = (1..=WINDOW).map(|count| &ids[ids.len().saturating_sub(count)..]);
    let earlier = ids
        .windows(WINDOW)
        .rev()
        .skip(1)
        .step_by(2)
        .take(WINDOWS_MAX);
    let windows: Vec<Plan> = last.chain(earlier).map(with).collect();
    // Most bugs need an election, which the original faults may have caused only by luck.
    let harsher = windows.iter().map(at_leaders).collect();
    [windows, harsher, vec![with(ids)]].concat()
}

/// Returns the failing plan with only these faults, aimed at the roles that their targets had.
fn excerpt(original: &Original, kept: &[u64]) -> Plan {
    let mut plan = keep(&original.plan, original, |id| kept.contains(&id));
    let leader = kept
        .first()
        .and_then(|id| original.played[id].leader.as_deref());
    pin_roles(&mut plan, leader);
    plan
}

/// Aims each fault at the leader of its moment.
fn at_leaders(plan: &Plan) -> Plan {
    changed(plan, |it| {
        for fault in &mut it.schedule.faults {
            fault.order = std::iter::once(format!("leader@{}", fault.id).into())
                .chain(nodes_of(plan, fault))
                .collect();
        }
    })
}

/// Returns the nodes of a fault's group.
fn nodes_of(plan: &Plan, fault: &Planned) -> Vec<Name> {
    let nodes = plan.system.nodes.iter().cloned();
    nodes.filter(|it| fault.order.contains(it)).collect()
}

/// Returns the plan with an explicit schedule of some of its faults.
fn keep(plan: &Plan, original: &Original, is_kept: impl Fn(u64) -> bool) -> Plan {
    let mut plan = plan.clone();
    let faults = &mut plan.schedule.faults;
    while let Some(at) = faults.iter().position(|it| !is_kept(it.id)) {
        let gone = faults.remove(at);
        faults
            .iter_mut()
            .for_each(|it| stop_waiting(it, &gone, original));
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
        scenarios.scenes.extend(scenes.into_iter().rev());
    }
    plan.faults = FaultPlan {
        kinds: faults.iter().map(|it| (it.action.kind(), 1)).collect(),
        required: true,
        recovery_limit_ms: plan.faults.recovery_limit_ms,
        liveness_limit_ms: plan.faults.liveness_limit_ms,
        scenarios: scenarios.filter(|it| !it.scenes.is_empty()),
        ..FaultPlan::default()
    };
    plan.check.keep_going = false;
    plan
}

/// Makes a fault independent of one that was removed.
fn stop_waiting(fault: &mut Planned, gone: &Planned, original: &Original) {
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

/// Names the targets by their roles in the failing run, since a replay elects another leader.
fn pin_roles(plan: &mut Plan, leader: Option<&str>) {
    let is_led = |it: &&mut Planned| it.order.iter().any(|node| Some(&**node) == leader);
    let faults = Vec::from_iter(plan.schedule.faults.iter_mut().filter(is_led));
    let has_aliases =
        (faults.iter().flat_map(|it| &it.order)).any(|it| !plan.system.nodes.contains(it));
    let (Some(leader), Some(first), false) = (leader, faults.first(), has_aliases) else {
        return;
    };
    let nodes = Vec::from_iter(
        plan.system
            .nodes
            .iter()
            .filter(|it| first.order.contains(it))
            .cloned(),
    );
    let followers: Vec<Name> = first
        .order
        .iter()
        .filter(|it| ***it != *leader)
        .cloned()
        .collect();
    let alias = |node: &Name| match followers.iter().position(|it| it == node) {
        Some(place) => format!("follower{}@a", place + 1).into(),
        None => "leader@a".into(),
    };
    for fault in faults {
        fault.order = fault.order.iter().map(alias).chain(nodes.clone()).collect();
    }
}

fn end_ms(fault: &Planned) -> u64 {
    fault.at_ms + fault.delay_ms + fault.for_ms
}

/// Removes `length_ms` from the run. Faults that begin after that stretch move forward.
fn cut_time(mut plan: Plan, from_ms: u64, length_ms: u64) -> Plan {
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

/// Leaves out all faults, then halves, quarters and so on, as delta debugging does.
pub(super) fn fewer_faults(plan: &Plan, original: &Original) -> Vec<Plan> {
    let ids: Vec<u64> = plan.schedule.faults.iter().map(|it| it.id).collect();
    let sizes = std::iter::successors(Some(ids.len().max(1)), |size| {
        (*size > 1).then(|| size.div_ceil(2))
    });
    sizes
        .flat_map(|size| ids.chunks(size))
        .map(|gone| keep(plan, original, |id| !gone.contains(&id)))
        .collect()
}

/// Shortens the stretches without faults, the longest first.
fn less_time(plan: &Plan, _: &Original) -> Vec<Plan> {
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
    let long = plan
        .schedule
        .faults
        .iter()
        .enumerate()
        .filter(|(_, it)| it.until.is_empty() && it.for_ms >= 2 * GRAIN_MS);
    long.map(|(at, _)| changed(plan, |it| it.schedule.faults[at].for_ms /= 2))
        .collect()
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

fn changed(plan: &Plan, change: impl FnOnce(&mut Plan)) -> Plan {
    let mut plan = plan.clone();
    change(&mut plan);
    plan
}
