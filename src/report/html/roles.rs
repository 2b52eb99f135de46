//! What each node was at each time. Roles are polled, and so lag behind. Kills and pauses do not.

use faults::evidence::Parameters;
use faults::kinds::{Kind, Processes};
use histories::FaultSpan;
use serde::Serialize;

use crate::notes::roles::{Leader, Role, Roles};

/// What a node is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum State {
    Leader,
    Follower,
    /// It does not answer the question for its role.
    Silent,
    Down,
    Paused,
    /// It has not been heard since its restart.
    Unknown,
}

/// When a state began, and its term if it has one.
pub(super) type Change = (u64, State, Option<u64>);

/// Returns what a fault makes of its targets until it is healed, if it stops them.
pub(super) fn stopped_by(fault: &FaultSpan) -> Option<State> {
    let is_whole = Parameters::of(&fault.parameters).program.is_none();
    let state = match fault.kind.parse::<Kind>().ok()?.processes() {
        Processes::Killed | Processes::ShutDown => State::Down,
        Processes::Paused => State::Paused,
        _ => return None,
    };
    (is_whole && fault.effective != Some(false)).then_some(state)
}

/// Returns the states of a node in order of time.
pub(super) fn states(node: &str, roles: &Roles, faults: &[FaultSpan]) -> Vec<Change> {
    let own = faults
        .iter()
        .filter(|it| it.targets.iter().any(|it| **it == *node));
    let stops = Vec::from_iter(own.filter_map(|fault| {
        let until_ns = fault.heal.map_or(u64::MAX, |it| it.time_ns);
        Some((fault.inject?.time_ns..until_ns, stopped_by(fault)?))
    }));
    let said = Vec::from_iter(roles.said.iter().filter(|it| it.node == node));
    let state_at = |at_ns: u64| {
        let during = stops.iter().filter(|(time, _)| time.contains(&at_ns));
        if let Some((_, state)) = during.max_by_key(|(_, state)| *state == State::Down) {
            return (at_ns, *state, None);
        }
        let is_outdated = |role: &Role| {
            let mut stops = stops.iter();
            stops.any(|(time, state)| {
                *state == State::Down && (role.at_ns..=at_ns).contains(&time.start)
            })
        };
        let last = said[..said.partition_point(|it| it.at_ns <= at_ns)].last();
        match last.filter(|role| !is_outdated(role)) {
            None => (at_ns, State::Unknown, None),
            Some(role) if role.leads => (at_ns, State::Leader, role.term),
            Some(role) if role.answers => (at_ns, State::Follower, role.term),
            Some(role) => (at_ns, State::Silent, role.term),
        }
    };
    let edges = stops.iter().flat_map(|(time, _)| [time.start, time.end]);
    let mut times = Vec::from_iter(edges.chain(said.iter().map(|it| it.at_ns)));
    times.retain(|at_ns| *at_ns < u64::MAX);
    times.sort_unstable();
    let mut changes = Vec::from_iter(times.into_iter().map(state_at));
    changes.dedup_by_key(|(_, state, term)| (*state, *term));
    changes
}

/// Returns the changes of leader. A leader that is down leads no more, noticed or not.
pub(super) fn leaders(roles: &Roles, faults: &[FaultSpan]) -> Vec<Leader> {
    let (mut all, mut known) = (Vec::new(), std::collections::HashMap::new());
    for (place, leader) in roles.leaders.iter().enumerate() {
        all.push(leader.clone());
        let Some(node) = &leader.node else { continue };
        let until_ns = roles.leaders.get(place + 1).map_or(u64::MAX, |it| it.at_ns);
        let states = known
            .entry(node)
            .or_insert_with(|| states(node, roles, faults));
        for &(at_ns, state, term) in states
            .iter()
            .filter(|it| (leader.at_ns..until_ns).contains(&it.0))
        {
            let is_led = all.last().is_some_and(|it| it.node.is_some());
            if (state == State::Down && is_led) || (state == State::Leader && !is_led) {
                let node = (!is_led).then(|| node.clone());
                all.push(Leader { at_ns, node, term });
            }
        }
    }
    all.dedup_by_key(|it| (it.node.clone(), it.term));
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::story::Story;

    #[test]
    fn a_stopped_node_leads_no_longer_than_it_runs() {
        let history = Story::run("raft-kv", "register", "", &[]).tell(
            "
            leader {:leader :n1 :term 1}
            role {:node :n1 :leads true :term 1}
            pause {:id 1 :phase :inject :targets [:n1]}
            pause {:id 1 :phase :heal :targets [:n1]}
            kill {:id 2 :phase :inject :targets [:n1] :parameters {:program :proxy}}
            kill {:id 3 :phase :inject :targets [:n1] :effective false}
            power-loss {:id 4 :phase :inject :targets [:n1]}
            power-loss {:id 4 :phase :heal :targets [:n1]}
            role {:node :n1 :leads true :term 1}
            kill {:id 5 :phase :inject :targets [:n1]}
            role {:node :n1 :silent :refused}
            leader {:leader nil}
            kill {:id 5 :phase :heal :targets [:n1]}
            ",
        );
        let (roles, faults) = (Roles::of(&history), history.faults());
        let step = |at_ns: u64| at_ns / 100_000_000;
        let states = states("n1", &roles, &faults).into_iter();
        let states =
            Vec::from_iter(states.map(|(at_ns, state, _)| format!("{} {state:?}", step(at_ns))));
        assert_eq!(
            states.join(", "),
            "2 Leader, 3 Paused, 4 Leader, 7 Down, 8 Unknown, 9 Leader, 10 Down, 13 Silent"
        );
        let leaders = leaders(&roles, &faults).into_iter();
        let leaders = Vec::from_iter(leaders.map(|it| (step(it.at_ns), it.node.is_some())));
        assert_eq!(leaders, [(1, true), (7, false), (9, true), (10, false)]);
    }
}
