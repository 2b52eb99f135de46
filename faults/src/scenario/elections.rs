//! Scenarios about elections, terms and votes.

use super::script::Script;
use crate::aim::{Direction, Role, Shape};
use crate::kinds::{Action, Kind, Loss, Reorder};

pub(super) fn failover(script: &mut Script<'_>, by: Kind) {
    for _ in 0..script.number(2..=3) {
        // Before the followers learn of the commit, or about a heartbeat later.
        if script.one_in(2) {
            script.sleep(0.05..=0.4);
        }
        let out = script.depose(by);
        script.elected();
        if script.one_in(2) {
            script.writes(1..=3);
        }
        script.end(out);
        script.writes(1..=5);
    }
}

pub(super) fn failover_on_bad_links(script: &mut Script<'_>, link_fault: Kind) {
    let target = Role::All;
    let permille = script.pick([100, 250]);
    let late_ms = script.time_ms(0.05..=0.25);
    match link_fault {
        Kind::Duplicate => script.double_packets(),
        Kind::Loss => script.begin(
            Action::Loss(Loss {
                target,
                permille,
                ..Loss::default()
            }),
            &[],
        ),
        Kind::Reorder => {
            let reorder = Reorder {
                target,
                permille,
                hold_ms: late_ms,
                ..Reorder::default()
            };
            script.begin(Action::Reorder(reorder), &[])
        }
        _ => script.delay(target, Direction::Both, late_ms, &[]),
    };
    script.sleep(0.5..=1.0);
    script.writes(1..=3);
    let by = script.kill_or_cut();
    failover(script, by);
}

pub(super) fn split_vote(script: &mut Script<'_>, _: Kind) {
    let nodes = script.aliases();
    if script.has(Kind::Duplicate) {
        script.double_packets();
    }
    let by = script.kill_or_cut();
    script.take_out(by, &nodes[0]);
    // With a bridge, one voter hears the candidates of both sides.
    let shape = script.pick([Shape::Halves, Shape::Halves, Shape::Bridge]);
    script.cut(shape, &nodes[1..]);
    script.sleep(3.0..=4.0);
}

pub(super) fn restart_in_election(script: &mut Script<'_>, by: Kind) {
    if script.has(Kind::Delay) {
        // A slow election is easier to hit, and has more candidates.
        let late_ms = script.time_ms(0.1..=0.3);
        script.delay(Role::All, Direction::Both, late_ms, &[]);
    }
    script.depose(by);
    script.sleep(1.0..=1.6);
    for _ in 0..script.number(1..=4) {
        let voters = script.pick([Role::One, Role::Minority]);
        script.bounce(by, voters, &[]);
        script.sleep(0.1..=0.5);
    }
    script.writes(1..=3);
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
