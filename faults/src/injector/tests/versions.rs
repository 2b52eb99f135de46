//! Tests of upgrades and rollbacks, alone and with other faults on the same node.

use super::*;
use crate::kinds::{Rollback, Upgrade};

const KILL_1: Action = KILL_ONE;

fn upgrade(target: Role) -> Action {
    Action::Upgrade(Upgrade {
        target,
        ..Upgrade::default()
    })
}

fn rollback(target: Role) -> Action {
    Action::Rollback(Rollback {
        target,
        ..Rollback::default()
    })
}

/// Returns the version faults used in random walks.
pub(super) fn faults() -> Vec<Action> {
    let upgrades = [Role::All, Role::Minority, Role::One].map(upgrade);
    let rollbacks = [Role::All, Role::Leader, Role::One].map(rollback);
    [upgrades, rollbacks].concat()
}

/// Runs steps on three nodes that start on the first of three versions, and checks their versions
/// after each step. `+1` injects fault 1, `.1` runs its beat and `-1` heals it.
#[track_caller]
fn check(steps: &[(&str, Action, &str)]) {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    for (step, action, expected) in steps {
        let (what, id) = step.split_at(1);
        let id = id.parse().expect("a number");
        let event = match what {
            "+" => Some(begin_and_inject(
                &mut injector,
                id,
                action.clone(),
                &cluster,
            )),
            "." => injector.beat_while(id, &cluster, &mut |_| std::time::Duration::MAX),
            _ => injector.heal(id, &cluster),
        };
        let failed = event.is_some_and(|event| event.phase == Error);
        assert!(!failed, "{step}");
        assert_eq!(cluster.running_versions(), *expected, "after {step}");
    }
}

#[test]
fn an_upgrade_takes_one_node_after_the_other() {
    let all = upgrade(Role::All);
    check(&[
        ("+1", all.clone(), "2 1 1"),
        (".1", all.clone(), "2 2 1"),
        (".1", all.clone(), "2 2 2"),
        (".1", all.clone(), "2 2 2"),
        ("-1", all.clone(), "2 2 2"),
        ("-1", all.clone(), "2 2 2"),
        ("+2", all.clone(), "3 2 2"),
        ("-2", all.clone(), "3 3 3"),
        ("+3", all.clone(), "3 3 3"),
        ("-3", all, "3 3 3"),
    ]);
}

#[test]
fn a_partial_upgrade_leaves_a_mixed_cluster_until_its_end() {
    let some = upgrade(Role::Minority);
    check(&[
        ("+1", some.clone(), "2 1 1"),
        (".1", some.clone(), "2 1 1"),
        // A second upgrade completes the first and does not move to a later version.
        ("+2", upgrade(Role::All), "2 2 1"),
        ("-2", some.clone(), "2 2 2"),
        ("-1", some, "2 2 2"),
    ]);
}

#[test]
fn a_rollback_ends_with_the_version_that_the_node_was_upgraded_to() {
    let (one, all) = (rollback(Role::One), rollback(Role::All));
    check(&[
        ("+1", upgrade(Role::One), "2 1 1"),
        ("+2", one.clone(), "1 1 1"),
        // The node stays rolled back even though the upgrade finishes.
        ("-1", one.clone(), "1 2 2"),
        ("+3", all.clone(), "1 1 1"),
        ("-2", one.clone(), "1 1 1"),
        ("-3", all, "2 2 2"),
        ("-3", one, "2 2 2"),
    ]);
}

#[test]
fn a_down_node_restarts_on_its_wanted_version() {
    check(&[
        ("+1", KILL_1, "- 1 1"),
        ("+2", upgrade(Role::One), "- 1 1"),
        ("-1", KILL_1, "2 1 1"),
        ("+3", KILL_1, "- 1 1"),
        ("-2", KILL_1, "- 2 2"),
        ("-3", KILL_1, "2 2 2"),
        ("+4", rollback(Role::One), "1 2 2"),
        // The kill picks the first running node, n1.
        ("+5", KILL_1, "- 2 2"),
        ("-4", KILL_1, "- 2 2"),
        ("-5", KILL_1, "2 2 2"),
    ]);
}

#[test]
fn evidence_shows_the_old_and_the_new_version() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    // Nothing was upgraded yet.
    let early = begin_and_inject(&mut injector, 1, rollback(Role::One), &cluster);
    assert_eq!(early.effective, Some(false));
    let healed = heal(&mut injector, 1, &cluster).evidence.to_string();
    assert!(healed.contains("no version to go back to"), "{healed}");
    let upgraded = begin_and_inject(&mut injector, 2, upgrade(Role::One), &cluster);
    assert_eq!(upgraded.effective, Some(true));
    let evidence = "{\"n1\" {\"gone\" [0], \"by\" \"SIGTERM\", \"before\" {\"version\" \"1\", \
                    \"pid\" 0}, \"now\" {\"version\" \"2\", \"pid\" 4}}}";
    assert_eq!(upgraded.evidence.to_string(), evidence);
    let ledger = cluster.log.lines().concat();
    let noted = r#"{"note":"undo","id":2,"undo":"finish-upgrade"}"#;
    assert!(ledger.contains(noted), "{ledger}");
    let finished = heal(&mut injector, 2, &cluster);
    let Value::Map(nodes) = &finished.evidence else {
        panic!("{finished:?}");
    };
    assert_eq!(nodes.len(), 3, "the others followed");
    // A node that was down at injection counts as rolled back if it restarts on the old version.
    begin_and_inject(&mut injector, 3, KILL_ONE, &cluster);
    let action = rollback(Role::All);
    let begun = injector.begin(&planned(4, action, &cluster), None);
    assert_eq!(begun.phase, Begin);
    injector.inject(4, &cluster);
    heal(&mut injector, 3, &cluster);
    assert_eq!(cluster.running_versions(), "1 1 1");
    assert_eq!(heal(&mut injector, 4, &cluster).effective, Some(true));
    let newest = [(5, "1"), (6, "2"), (7, "3")].map(|(id, _)| {
        let effective = begin_and_inject(&mut injector, id, upgrade(Role::All), &cluster).effective;
        heal(&mut injector, id, &cluster);
        effective
    });
    assert_eq!(newest, [Some(true), Some(false), Some(false)]);
}
