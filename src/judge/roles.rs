//! What each node was at each time. Polls and logs lag behind. Kills and pauses do not.

use faults::evidence::Parameters;
use faults::kinds::{Kind, Processes};
use faults::schedule::Event;
use histories::FaultSpan;
use serde::Serialize;

use crate::judge::spans::hits;
use crate::notes::events::Step;
use crate::notes::roles::{Role, Roles};

/// What a node is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum State {
    Leader,
    /// It asks for votes or pre-votes.
    Candidate,
    Follower,
    /// Nothing tells what it does instead.
    #[serde(rename = "not leading")]
    NotLeading,
    /// It does not answer the question for its role.
    Silent,
    Down,
    Paused,
    /// It has not been heard since its restart.
    Unknown,
}

/// When a state began, and its term if it has one.
pub(crate) type Change = (u64, State, Option<u64>);

/// Returns what a fault makes of its targets until it is healed, if it stops them.
pub(crate) fn stopped_by(fault: &FaultSpan) -> Option<State> {
    let is_whole = Parameters::of(&fault.parameters).program.is_none();
    let kind: Kind = fault.kind.parse().ok()?;
    let state = match kind.processes() {
        Processes::Killed | Processes::ShutDown => State::Down,
        Processes::Paused => State::Paused,
        _ => return None,
    };
    // A power loss that took no data has still killed its nodes.
    (is_whole && (fault.effective != Some(false) || kind == Kind::PowerLoss)).then_some(state)
}

/// Returns the states of a node in order of time.
pub(crate) fn states(
    node: &str,
    roles: &Roles,
    steps: &[Step],
    faults: &[FaultSpan],
) -> Vec<Change> {
    let own = faults.iter().filter(|fault| hits(fault, node));
    let stops = Vec::from_iter(own.filter_map(|fault| {
        let until_ns = fault.heal.map_or(u64::MAX, |it| it.time_ns);
        Some((fault.inject?.time_ns..until_ns, stopped_by(fault)?))
    }));
    let said = Vec::from_iter(roles.said.iter().filter(|it| it.node == node));
    let steps =
        Vec::from_iter((steps.iter()).filter(|it| it.logged.node == node && it.logged.is_role()));
    let wins = roles.leaders.iter().filter(|it| it.node.is_some());
    let wins_ns = Vec::from_iter(wins.map(|it| it.at_ns));
    let state_at = |at_ns: u64| {
        let during = stops.iter().filter(|(time, _)| time.contains(&at_ns));
        if let Some((_, state)) = during.max_by_key(|(_, state)| *state == State::Down) {
            return (at_ns, *state, None);
        }
        let has_run_since = |since_ns: u64| {
            let mut kills = stops.iter().filter(|(_, state)| *state == State::Down);
            !kills.any(|(time, _)| (since_ns..=at_ns).contains(&time.start))
        };
        let poll = said[..said.partition_point(|it| it.at_ns <= at_ns)].last();
        let Some(poll) = poll.filter(|it| has_run_since(it.at_ns)) else {
            return (at_ns, State::Unknown, None);
        };
        let won_ns = wins_ns[..wins_ns.partition_point(|it| *it <= at_ns)].last();
        let step = steps[..steps.partition_point(|it| it.at_ns <= at_ns)].last();
        let step = step.filter(|it| has_run_since(it.at_ns) && still_holds(it, poll, won_ns));
        let (role, term) = match step.map(|it| &it.logged) {
            Some(logged) if poll.named.is_none() || logged.event == Event::Leader => {
                (Some(logged.event), logged.term.or(poll.term))
            }
            _ => (poll.named, poll.term),
        };
        match role {
            _ if poll.leads => (at_ns, State::Leader, poll.term),
            Some(Event::Leader) if step.is_some() => (at_ns, State::Leader, term),
            Some(Event::Candidate) => (at_ns, State::Candidate, term),
            Some(Event::Follower) => (at_ns, State::Follower, term),
            _ if poll.answers => (at_ns, State::NotLeading, term),
            _ => (at_ns, State::Silent, term),
        }
    };
    let mut times = Vec::from_iter(stops.iter().flat_map(|(time, _)| [time.start, time.end]));
    times.extend((said.iter().map(|it| it.at_ns)).chain(steps.iter().map(|it| it.at_ns)));
    times.extend(wins_ns.iter().filter(|_| !steps.is_empty()));
    times.retain(|at_ns| *at_ns < u64::MAX);
    times.sort_unstable();
    let mut changes = Vec::from_iter(times.into_iter().map(state_at));
    changes.dedup_by_key(|(_, state, term)| (*state, *term));
    changes
}

/// A node need not log the end of a role, so a logged one holds only while the last poll, and the
/// last election that any node won, agree with it.
fn still_holds(Step { at_ns, logged }: &Step, poll: &Role, won_ns: Option<&u64>) -> bool {
    let is_alive = poll.answers || poll.term.is_some() || poll.at_ns < *at_ns;
    let agrees = match logged.event {
        Event::Candidate => is_alive && poll.follows.is_none() && won_ns < Some(at_ns),
        Event::Follower => poll.follows.is_some(),
        // Until the next poll tells.
        Event::Leader => poll.at_ns < *at_ns && won_ns <= Some(at_ns),
        _ => false,
    };
    agrees && logged.term.is_none_or(|term| Some(term) >= poll.term)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::judge::story::Story;

    /// Tells the states of n1. `says` stands for a poll, and `logs` for a line of its log.
    fn told(steps: &str) -> String {
        let steps = Vec::from_iter(steps.split("; ").map(|step| match step.split_once(' ') {
            Some(("says", rest)) => format!("role {{:node :n1 {rest}}}"),
            Some(("logs", rest)) => format!("logged {{:node :n1 :age_ms 1 :event {rest}}}"),
            _ => step.to_owned(),
        }));
        let history = Story::run("raft-kv", "register", "", &[]).tell(&steps.join("\n"));
        let nemesis = Vec::from_iter(history.events.nemesis());
        let (roles, steps) = (Roles::among(&nemesis), Step::all(&nemesis));
        let all = states("n1", &roles, &steps, &history.faults()).into_iter();
        let all = all.map(|(_, state, term)| format!("{state:?} {}", term.unwrap_or(0)));
        Vec::from_iter(all).join(", ")
    }

    #[test]
    fn a_node_that_does_not_lead_is_a_follower_or_a_candidate_only_if_it_tells() {
        for (steps, expected) in [
            ("says :leads false :term 5", "NotLeading 5"),
            (
                "says :role :follower :term 5; says :role :candidate :term 5; logs :follower",
                "Follower 5, Candidate 5",
            ),
            (
                "says :term 5 :follows :n2; logs :follower :term 5; says :term 5",
                "NotLeading 5, Follower 5, NotLeading 5",
            ),
            // Its log tells of its victory before a poll can.
            (
                "says :role :candidate :term 5; logs :leader :term 5; says :role :follower :term 6",
                "Candidate 5, Leader 5, Follower 6",
            ),
            // It refuses to answer while it knows no leader.
            (
                "says :silent :leaderless; logs :candidate :term 6; logs :candidate :term 7",
                "Silent 0, Candidate 6, Candidate 7",
            ),
        ] {
            assert_eq!(told(steps), expected, "{steps}");
        }
    }

    #[test]
    fn a_logged_candidacy_ends_without_a_line_that_says_so() {
        for (end, expected) in [
            ("says :term 6", ""),
            ("says :term 7", ", NotLeading 7"),
            ("says :term 6 :follows :n2", ", NotLeading 6"),
            ("says :term 6 :leads true", ", Leader 6"),
            ("says :term 6; leader {:leader :n2}", ", NotLeading 6"),
            ("says :silent :refused", ", Silent 0"),
            (
                "kill {:id 1 :phase :inject :targets [:n1]}; \
                 kill {:id 1 :phase :heal :targets [:n1]}; says :term 6",
                ", Down 0, Unknown 0, NotLeading 6",
            ),
        ] {
            let states = told(&format!("says :term 5; logs :candidate :term 6; {end}"));
            assert_eq!(
                states,
                format!("NotLeading 5, Candidate 6{expected}"),
                "{end}"
            );
        }
    }
}
