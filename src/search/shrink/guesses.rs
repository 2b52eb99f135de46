//! The plans that may reproduce a failure: single faults, and excerpts of the failing run.

use faults::Name;
use faults::aim::{Role, Shape};
use faults::kinds::{Action, Family, Kill, Kind, Partition, Pause, PowerLoss};
use faults::schedule::Planned;

use super::original::{Original, allows};
use super::steps::{MARGIN_MS, WINDOW, changed, cut_time, end_ms, keep, tie_tracks};
use crate::plan::elections::USUAL_MS;
use crate::plan::format::Plan;

const WINDOWS_MAX: usize = 8;
/// How long the nodes stay down when all are stopped, since nothing happens meanwhile.
const OUTAGE_MS: u64 = 200;

pub(crate) struct Guess {
    pub plan: Plan,
    /// By how much its cost is multiplied after so many runs without a failure.
    pub doubt: fn(u64) -> u64,
}

/// Returns the guesses that can be run, each once.
pub(crate) fn all(original: &Original) -> Vec<Guess> {
    let mut ids: Vec<u64> = original.played.keys().copied().collect();
    ids.sort_by_key(|id| original.played[id].begin_ms);
    let mut suspects = Vec::from_iter(
        ids.iter()
            .copied()
            .filter(|id| original.played[id].is_in_story),
    );
    if suspects.is_empty() {
        suspects.extend(&ids[ids.len().saturating_sub(WINDOW)..]);
    }
    let excerpts = match original.plan.scenes() {
        [] => timed_guesses(original, &ids),
        _ => scene_guesses(original, &ids),
    };
    let (likely, unlikely) = excerpts.into_iter().partition(|plan| {
        plan.schedule
            .faults
            .iter()
            .any(|fault| suspects.contains(&fault.id))
    });
    let simple = |times| {
        Vec::from_iter(
            simple_faults(original, &suspects)
                .iter()
                .map(|fault| repeated(original, fault, times)),
        )
    };
    let calm = Plan {
        duration_ms: (2 * MARGIN_MS).min(original.plan.duration_ms),
        ..keep(&original.plan, original, |_| false)
    };
    let mut guesses: Vec<Guess> = Vec::new();
    let mut add = |plans: Vec<Plan>, doubt| {
        for plan in plans {
            if plan.validate().is_ok() && guesses.iter().all(|guess| guess.plan != plan) {
                guesses.push(Guess { plan, doubt });
            }
        }
    };
    // The simplest come first, but only an excerpt is known to have failed once.
    add(vec![calm], |runs| 1 + 12 * runs);
    add(simple(1), |runs| 1 + 8 * runs);
    add(likely, |runs| 1 + runs);
    add(simple(WINDOW as u64), |runs| 2 + 4 * runs);
    add(unlikely, |runs| 3 + 3 * runs);
    // A race shows at a random time, so only the whole run may be long enough.
    add(vec![keep(&original.plan, original, |_| true)], |runs| {
        1 + runs
    });
    // This one is certain to fail.
    add(
        Vec::from_iter(
            original
                .plan
                .deterministic
                .is_some()
                .then(|| original.plan.clone()),
        ),
        |runs| 1 + runs,
    );
    guesses
}

/// Returns plain faults like the suspects. Faults of other kinds would invite other bugs.
fn simple_faults(original: &Original, suspects: &[u64]) -> Vec<Planned> {
    let failover_ms = 3 * original.plan.election_ms().unwrap_or(USUAL_MS)
        + original.plan.workload.timeout_ms.min(MARGIN_MS);
    let mut simple: Vec<Planned> = Vec::new();
    for suspect in original
        .plan
        .schedule
        .faults
        .iter()
        .rev()
        .filter(|fault| suspects.contains(&fault.id))
    {
        let (kind, nodes) = (suspect.action.kind(), nodes_of(&original.plan, suspect));
        let mut add = |action: Action, for_ms, order: &[Name]| {
            let mut fault = Planned::new(0, 0, for_ms, action, order.to_vec());
            fault.reach = suspect.reach.clone();
            if allows(&original.plan, fault.action.kind())
                && simple.iter().all(|known| known.action != fault.action)
            {
                simple.push(fault);
            }
        };
        if kind.ends_nodes() {
            add(Action::Kill(Kill { target: Role::All }), OUTAGE_MS, &nodes);
            add(
                Action::Kill(Kill {
                    target: Role::Leader,
                }),
                failover_ms,
                &nodes,
            );
        }
        if kind.cuts_power() {
            add(
                Action::PowerLoss(PowerLoss {
                    target: Role::All,
                    ..PowerLoss::default()
                }),
                OUTAGE_MS,
                &nodes,
            );
        }
        if kind.family() == Family::Network {
            add(
                Action::Partition(Partition {
                    shape: Shape::LeaderAlone,
                    ..Partition::default()
                }),
                failover_ms,
                &nodes,
            );
        }
        match kind {
            Kind::Pause => add(
                Action::Pause(Pause {
                    target: Role::Leader,
                }),
                failover_ms,
                &nodes,
            ),
            // Scenarios use these only to steer elections. And damage is fair only as it was planned.
            Kind::Partition | Kind::Delay | Kind::RateLimit => {}
            _ if kind.loses_synced_data() || kind.needs_versions() => {}
            _ => add(
                suspect.action.clone(),
                original.played[&suspect.id].length_ms.max(failover_ms),
                &suspect.order,
            ),
        }
    }
    simple.truncate(WINDOWS_MAX);
    simple
}

/// Returns a plan with only this fault, with time to recover after each repetition.
fn repeated(original: &Original, fault: &Planned, times: u64) -> Plan {
    let mut plan = keep(&original.plan, original, |_| false);
    let period_ms =
        fault.for_ms + MARGIN_MS.max(3 * original.plan.election_ms().unwrap_or(USUAL_MS));
    // Ids of the failing run would be taken for its faults.
    let first_id = original
        .plan
        .schedule
        .faults
        .iter()
        .map(|fault| fault.id + 1)
        .max()
        .unwrap_or(1);
    plan.schedule.faults.extend((0..times).map(|number| {
        let mut fault = fault.clone();
        (fault.id, fault.at_ms) = (first_id + number, MARGIN_MS + number * period_ms);
        fault
    }));
    plan.duration_ms = MARGIN_MS + times * period_ms;
    keep(&plan, original, |_| true)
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
    // A walk has dozens of faults. Its last few are the likeliest to matter, with those that were still in force.
    let last_scene = bounds[bounds.len().saturating_sub(2)]..ids.len();
    let is_walk = ids.last().is_some_and(|id| original.is_in_walk(*id));
    let tails = [WINDOW, 3 * WINDOW]
        .into_iter()
        .filter(|count| is_walk && 2 * count <= last_scene.len());
    (tails.map(|count| ids.len() - count..ids.len()))
        .chain(alone)
        .chain([last_two, 0..ids.len()])
        .map(|range| {
            let from_ms = time_ms(range.start);
            let lasts = |id: &&u64| {
                original.played[id].begin_ms + original.played[id].length_ms > from_ms + 1
            };
            let in_force = ids[..range.start]
                .iter()
                .filter(lasts)
                .filter(|id| original.is_in_walk(**id));
            let kept = Vec::from_iter(in_force.chain(&ids[range.clone()]).copied());
            let mut plan = excerpt(original, &kept);
            tie_tracks(&mut plan, original);
            plan.duration_ms = MARGIN_MS + time_ms(range.end) - from_ms;
            plan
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
