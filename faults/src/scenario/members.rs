//! Scenarios about changes of members.

use std::slice;

use super::script::{Begun, Script};
use crate::aim::{Role, Shape};
use crate::kinds::common::members::WAIT_MS_MAX;
use crate::kinds::{Action, Kind, MemberChange, Replace};
use crate::liveness::PROMOTION_KNOWN_MS;
use crate::target::Name;

/// Removes or demotes a voter, and waits up to `timeouts` election timeouts for the commit.
pub(super) fn remove_voter(
    script: &mut Script<'_>,
    node: &Name,
    learner: bool,
    timeouts: f64,
) -> Begun {
    let wait_ms = script.time_ms(timeouts..=timeouts).clamp(40, 2_000);
    let change = MemberChange {
        target: Role::One,
        learner,
        wait_ms,
    };
    script.begin(Action::MemberChange(change), slice::from_ref(node))
}

/// The nodes, the leader first. Of five or seven the last is removed: one wrong vote counts most among an even number.
fn even_membership(script: &mut Script<'_>) -> Vec<Name> {
    let nodes = script.aliases();
    if nodes.len() > 3 && nodes.len() % 2 == 1 {
        remove_voter(script, &nodes[nodes.len() - 1], false, 4.0);
    }
    nodes
}

pub(super) fn lost_vote(script: &mut Script<'_>, _: Kind) {
    // A leader counts itself and its followers in different places, so each gets a turn.
    cut_off_without_vote(script, 0, false);
    script.end_all();
    script.settle();
    let learner = !script.one_in(3);
    cut_off_without_vote(script, 1, learner);
}

fn cut_off_without_vote(script: &mut Script<'_>, place: usize, learner: bool) {
    let nodes = even_membership(script);
    remove_voter(script, &nodes[place], learner, 4.0);
    script.writes(1..=3);
    script.cut(Shape::Halves, &nodes);
    script.elected();
    script.serve();
}

/// A node may learn the members from an entry, a snapshot or its own disk. One that still counts the old
/// ones has a majority in the nodes without a vote, and the other voters are a majority of the new ones.
pub(super) fn forgotten_change(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let (demoted, followers) = nodes[1..].split_at(script.minority());
    let is_away = script.one_in(2);
    let suspect = if is_away { &followers[0] } else { &nodes[0] };
    let away = is_away.then(|| script.isolate(suspect));
    let learner = !script.one_in(4);
    for node in demoted {
        remove_voter(script, node, learner, 4.0);
    }
    let restarts = script.has(Kind::Kill) && script.one_in(2);
    match is_away || restarts && script.one_in(2) {
        true => script.compaction(),
        false => script.writes(1..=3),
    }
    if let Some(away) = away {
        script.end(away);
        script.sleep(2.0..=3.0);
    }
    if restarts {
        script.bounce(Kind::Kill, Role::One, slice::from_ref(suspect));
        script.must_serve();
    }
    if is_away || restarts {
        script.make_leader(suspect);
    }
    let others = nodes[..1].iter().chain(followers);
    let others = Vec::from_iter(others.filter(|it| *it != suspect).cloned());
    script.cut(Shape::Halves, &others);
    script.elected();
    script.serve();
}

/// A learner must vote, since it may be the last to hear that it has become a voter.
pub(super) fn unheard_promotion(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    let demotion = remove_voter(script, &nodes[1], true, 4.0);
    script.writes(2..=5);
    // It has learned of its demotion by then.
    script.sleep(0.3..=0.5);
    let isolation = script.isolate(&nodes[1]);
    script.end(demotion);
    // Outages are measured in steps, so the check of liveness needs some more time.
    script.sleep_ms(PROMOTION_KNOWN_MS * 3 / 2);
    script.writes(1..=3);
    let by = script.kill_or_cut();
    for other in nodes.iter().skip(2).take(script.minority() - 1) {
        script.take_out(by, other);
    }
    script.depose(by);
    script.end(isolation);
}

pub(super) fn overlapping_changes(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    script.cut(Shape::MajorityMinority, &nodes);
    // Until the leader's side is a majority of the rest.
    let minority = (nodes.len() - 1) / 2;
    for node in &nodes[2 * minority - 1..] {
        remove_voter(script, node, false, 0.2);
    }
    script.elected();
    script.serve();
}

/// Ongaro's correction of 2015 to changes of one member at a time.
pub(super) fn rival_changes(script: &mut Script<'_>, _: Kind) {
    let nodes = even_membership(script);
    let (first, voter, second, fourth) = (&nodes[0], &nodes[1], &nodes[2], &nodes[3]);
    let star = script.favour(second);
    let first_isolation = script.isolate(first);
    remove_voter(script, fourth, false, 0.2);
    script.leads(second);
    // Each half is a majority of the members as its own leader knows them.
    script.cut(Shape::Halves, &[first.clone(), voter.clone()]);
    script.end(star);
    remove_voter(script, first, false, 0.2);
    script.end(first_isolation);
    script.leads(first);
    script.serve();
}

/// Removes a node. It joins without its data when the fault ends.
pub(super) fn replace(script: &mut Script<'_>, node: &Name) -> Begun {
    let wait_ms = script.time_ms(6.0..=6.0);
    let replace = Replace {
        target: Role::One,
        wait_ms: wait_ms.clamp(Replace::default().wait_ms, WAIT_MS_MAX),
    };
    script.begin(Action::Replace(replace), slice::from_ref(node))
}
