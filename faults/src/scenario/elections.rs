//! Scenarios about elections, terms and votes.

use super::script::Script;
use crate::aim::{Direction, Peers, Role, Shape};
use crate::kinds::Kind;

pub(super) fn failover(script: &mut Script<'_>, by: Kind) {
    for left in (0..script.number(2..=3)).rev() {
        // Before the followers learn of the commit, or about a heartbeat later.
        if script.one_in(2) {
            script.sleep(0.05..=0.4);
        }
        let out = script.depose(by);
        script.elected();
        if left == 0 {
            return;
        }
        if script.one_in(2) {
            script.must_serve();
        }
        script.end(out);
        script.writes(1..=5);
    }
}

pub(super) fn split_vote(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    if script.has(Kind::Duplicate) {
        // The copy of a vote must arrive within its election.
        script.double_packets(0.02);
    }
    let halves = script.cut(Shape::Halves, &nodes[1..]);
    // Each side is to be one vote short. Among an even number, that takes the old leader's.
    if nodes.len().is_multiple_of(2) && script.has(Kind::Kill) {
        script.bounce(Kind::Kill, Role::One, &nodes[..1]);
    } else {
        let by = script.kill_or_cut();
        script.take_out(by, &nodes[0]);
    }
    script.sleep(3.0..=4.0);
    if script.one_in(2) {
        // One voter now hears the candidates of both sides.
        script.cut(Shape::Bridge, &nodes[1..]);
        script.end(halves);
        script.sleep(2.0..=3.0);
    }
}

/// The cases for which pre-vote and check-quorum exist.
pub(super) fn partial_partition(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    match script.number(0..=2) {
        // The leader is heard, but hears nothing.
        0 => drop(script.cut_only(Shape::One, Direction::In, Peers::Nodes, &nodes)),
        // A follower hears no leader, and asks for votes again and again.
        1 => drop(script.cut_only(Shape::One, Direction::In, Peers::Nodes, &nodes[1..])),
        // The leader reaches one follower, which the others need for a majority.
        _ => {
            script.cut(Shape::Bridge, &nodes);
            for node in &nodes[1..script.minority()] {
                script.isolate(node);
            }
        }
    }
    script.sleep(2.0..=3.0);
    match script.staging.judges_partial_partitions {
        true => script.must_serve(),
        false => script.may_serve(),
    }
    script.serve();
}

pub(super) fn restart_all(script: &mut Script<'_>, by: Kind) {
    match script.number(0..=2) {
        0 => script.snapshot(),
        1 => {
            script.change_leader(by);
            script.settle();
        }
        _ => script.serve(),
    }
    if script.one_in(2) {
        script.bounce(by, Role::All, &[]);
        return script.serve();
    }
    // If the others forget terms or entries, the late node's old log looks newer than theirs.
    let late = script.aliases().swap_remove(1);
    let away = script.take_out(by, &late);
    script.serve();
    script.bounce(by, Role::All, &[]);
    if script.one_in(2) {
        script.elected();
        script.writes(1..=5);
        script.depose(by);
    }
    if script.has(Kind::Partition) {
        script.favour(&late);
    }
    script.end(away);
    script.leads(&late);
}

pub(super) fn second_vote(script: &mut Script<'_>, by: Kind) {
    let mut nodes = script.aliases();
    // Without writes, the rival's log stays as good as the voters'.
    let quiet = script.hush(&nodes);
    script.sleep(0.3..=0.5);
    let rival = nodes.pop().into_iter().collect::<Vec<_>>();
    let away = script.stop(by, Role::One, &rival);
    // The winner's first entry is late, so that it can be cut off before that arrives.
    let slow = script.slow_links(0.15..=0.2);
    script.bounce(by, Role::One, &nodes);
    script.elected();
    script.depose(Kind::Partition);
    let voters = (1..nodes.len()).map(|_| script.stop(by, Role::Follower, &nodes));
    let voters: Vec<_> = voters.collect();
    script.end_each(slow);
    // The rival has missed the term. It starts first, and so asks first for votes in it.
    script.end(away);
    script.sleep(0.6..=0.9);
    script.end_each(voters);
    script.elected();
    script.end_each(quiet);
    script.serve();
}

pub(super) fn kill_storm(script: &mut Script<'_>, by: Kind) {
    let nodes = script.aliases();
    let victims = match script.one_in(5) {
        true => &[],
        false => &nodes[1..],
    };
    for kill in 0..script.number(15..=20) {
        // A node that works off a backlog is nearly always between two writes. Changing victims
        // must be back first, or a majority would be down.
        if kill > 0 && (victims.is_empty() || script.one_in(4)) {
            script.all_follow();
            let up_ms = script.number(50..=300);
            script.sleep_ms(up_ms);
        } else if kill > 0 {
            script.catching_up();
        }
        let down = script.stop(by, Role::Minority, victims);
        // Longer than a poll, so that the node is seen to be gone.
        let down_ms = script.number(120..=300);
        script.sleep_ms(down_ms);
        script.end(down);
    }
}
