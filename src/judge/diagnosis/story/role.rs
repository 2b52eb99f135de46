//! The role in which a node answered, as far as polls and logs had shown it by then.

use faults::kinds::Kind;
use faults::schedule::Event;
use histories::Operation;

use super::Citation;
use crate::judge::diagnosis::scene::{Scene, end_ns};
use crate::judge::spans::{begin_ns, hits, is};
use crate::notes::Note;
use crate::notes::events::Logged;
use crate::notes::incidents::NodeExit;
use crate::notes::roles::RoleChange;
use crate::units::precise_seconds;

/// A poll or a log line that shows a node's role.
struct Sighting {
    note: Citation,
    at_ns: u64,
    /// `Leader`, `Follower` or `Candidate`. `None` if a poll shows a node that is neither of the first two.
    role: Option<Event>,
    term: Option<u64>,
}

/// Returns a few words on the role, with their evidence. If that is in doubt, a story says nothing.
pub(super) fn of_answer(
    scene: &Scene<'_>,
    operation: &Operation,
) -> Option<(String, Vec<Citation>)> {
    let (likely, answered_ns) = (scene.role(operation)?, end_ns(operation));
    // Nothing tells which of several Raft groups has the operation's key.
    let mut raft_groups = Logged::all(&scene.nemesis).filter_map(|noted| noted.ok()?.raft_group);
    if raft_groups
        .next()
        .is_some_and(|first| raft_groups.any(|other| other != first))
    {
        return None;
    }
    let all = sightings(scene, &likely.node);
    let (before, after) = all.split_at(all.partition_point(|seen| seen.at_ns <= answered_ns));
    let leads = |seen: &&Sighting| seen.role == Some(Event::Leader);
    let term = |prefix, seen: &Sighting| {
        String::from_iter(seen.term.map(|term| format!("{prefix} term {term}")))
    };
    if likely.at_ns > answered_ns && before.last().filter(leads).is_none() {
        let won = after.iter().find(leads)?;
        let words = format!(
            "seen to lead{} at {}",
            term("", won),
            precise_seconds(won.at_ns)
        );
        return Some((words, vec![won.note]));
    }
    let last = before
        .last()
        .filter(|last| !has_ended(scene, &likely.node, last.at_ns, answered_ns))?;
    // Some nodes tell only their term while they know no leader.
    let lapses = scene.cite(last.at_ns..=answered_ns, |poll: RoleChange| {
        poll.node.as_ref() == Some(&likely.node) && poll.silent.is_some() && poll.term.is_some()
    });
    let current = |role: &str| {
        lapses
            .is_empty()
            .then(|| (format!("{role}{}", term(",", last)), vec![last.note]))
    };
    if leads(&last) {
        return current("leader");
    }
    let tenure = before
        .iter()
        .zip(&before[1..])
        .rfind(|(seen, _)| leads(seen));
    match tenure {
        // A poll can be overtaken by the log line of the win that followed it.
        Some((led, _))
            if led.term.is_some()
                && after
                    .iter()
                    .filter(leads)
                    .any(|again| again.term == led.term) =>
        {
            None
        }
        Some((led, left))
            if left.at_ns >= operation.invoked.time_ns
                && !has_ended(scene, &likely.node, led.at_ns, answered_ns) =>
        {
            let words = format!(
                "seen to step down{} at {}",
                term(" from", led),
                precise_seconds(left.at_ns)
            );
            Some((words, vec![led.note, left.note]))
        }
        // A candidate that loses a pre-vote need not say so.
        _ if last.role == Some(Event::Candidate) => None,
        _ => current(last.role.map_or("not leading", |_| "follower")),
    }
}

fn sightings(scene: &Scene<'_>, node: &str) -> Vec<Sighting> {
    let mut all: Vec<Sighting> = Vec::new();
    for event in &scene.nemesis {
        let polled = || {
            let poll = RoleChange::of(event)?.ok()?;
            let role = match poll.leads? {
                true => Some(Event::Leader),
                false => poll.role.filter(|role| *role == Event::Follower),
            };
            (poll.node? == node).then_some((role, poll.term))
        };
        let logged = || {
            let line = Logged::of(event)?.ok().filter(|line| line.node == node)?;
            // A log may be buffered, or be copied from a host, and so bring old news.
            let is_old = all
                .last()
                .is_some_and(|last| line.term.is_some() && line.term < last.term);
            (line.is_role() && !is_old).then_some((Some(line.event), line.term))
        };
        let Some((role, term)) = polled().or_else(logged) else {
            continue;
        };
        // A leader's candidacy came before its win, in whichever order the two were seen.
        let has_won = all
            .last()
            .is_some_and(|last| last.role == Some(Event::Leader) && term <= last.term);
        if !(role == Some(Event::Candidate) && has_won) {
            all.push(Sighting {
                note: Citation::Note(event.index),
                at_ns: event.time_ns,
                role,
                term,
            });
        }
    }
    all
}

/// Returns whether the process that was seen at `from_ns` may have been replaced by `to_ns`.
fn has_ended(scene: &Scene<'_>, node: &str, from_ns: u64, to_ns: u64) -> bool {
    let by_fault = scene.faults.iter().any(|fault| {
        hits(fault, node)
            && is(fault, Kind::ends_nodes)
            && begin_ns(fault) >= from_ns
            && fault.heal.is_some_and(|heal| heal.time_ns <= to_ns)
    });
    by_fault
        || !scene
            .cite(from_ns..=to_ns, |exit: NodeExit| exit.node == node)
            .is_empty()
}
