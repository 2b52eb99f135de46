//! Commands, and the replacement of a node.

use super::*;
use crate::kinds::{Command, MemberChange, Replace};
use crate::target::{JoinOrder, Part};

fn command(name: &str, wait_ms: Option<u64>) -> Action {
    Action::Command(Command {
        target: Role::One,
        name: name.to_owned(),
        wait_ms,
    })
}

/// It hits n1.
fn replace() -> Action {
    Action::Replace(Replace::default())
}

fn calls(cluster: &Fake) -> Vec<String> {
    let mut lines = cluster.log.lines();
    lines.retain(|line| !line.starts_with('{'));
    lines
}

#[test]
fn a_command_fault_runs_the_named_command_or_rotates() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    for (id, name, expected) in [
        (1, "defrag", "defrag"),
        (3, "", "compact"),
        (4, "", "defrag"),
    ] {
        let fault = begin_and_inject(&mut injector, id, command(name, None), &cluster);
        assert_eq!(fault.effective, Some(true), "{fault:?}");
        let node = fault.evidence.get("n1").expect("evidence for n1");
        assert_eq!(node.get("command"), Some(&expected.into()), "{fault:?}");
        assert_eq!(heal(&mut injector, id, &cluster).effective, Some(true));
    }
}

#[test]
fn a_refusal_has_no_effect_and_is_an_error_only_if_it_cannot_be_expected() {
    for (name, wait_ms, phase) in [
        ("transfer", None, Inject),
        ("defrag", Some(1), Inject),
        ("defrag", None, Error),
    ] {
        let cluster = Fake::new(3);
        cluster.fail_after(Some(0));
        let fault = begin_and_inject(&mut injector(&cluster), 1, command(name, wait_ms), &cluster);
        assert_eq!((fault.phase, fault.effective), (phase, Some(false)));
        assert!(fault.evidence.to_string().contains("cannot"), "{fault:?}");
    }
}

#[test]
fn a_command_that_blocks_runs_on_until_its_fault_ends() {
    for answers in [true, false] {
        let cluster = Fake::new(3);
        let mut injector = injector(&cluster);
        begin_and_inject(&mut injector, 1, PAUSE_ONE, &cluster);
        let fault = begin_and_inject(&mut injector, 2, command("defrag", Some(1)), &cluster);
        assert_eq!((&*fault.targets[0], fault.effective), ("n1", None));
        if answers {
            heal(&mut injector, 1, &cluster);
        }
        let healed = heal(&mut injector, 2, &cluster);
        assert_eq!(healed.effective, answers.then_some(true), "{healed:?}");
    }
}

#[test]
fn a_replacement_takes_each_step_once_and_in_order_wherever_it_is_interrupted() {
    for (at_injection, at_healing) in (0..4).flat_map(|it| (0..5).map(move |other| (it, other))) {
        let cluster = Fake::new(3);
        let mut injector = injector(&cluster);
        cluster.fail_after(Some(at_injection));
        begin_and_inject(&mut injector, 1, replace(), &cluster);
        cluster.fail_after(Some(at_healing));
        heal(&mut injector, 1, &cluster);
        cluster.fail_after(None);
        injector.heal_all(&cluster);
        assert!(cluster.is_healthy() && cluster.log.open_undos().is_empty());
        let mut calls = calls(&cluster);
        calls.retain(|call| call != "kill n1");
        let all = "dismiss n1, make n1 Outside, empty n1, make n1 Voter, start n1";
        assert_eq!(calls.join(", "), if at_injection > 0 { all } else { "" });
    }
}

#[test]
fn a_node_keeps_its_data_until_a_majority_has_agreed_to_its_removal() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    cluster.kill("n2").expect("no call fails");
    cluster.kill("n3").expect("no call fails");
    begin_and_inject(&mut injector, 1, replace(), &cluster);
    assert_eq!(heal(&mut injector, 1, &cluster).phase, Error);
    assert!(!calls(&cluster).contains(&"empty n1".to_owned()));
    assert_eq!(cluster.state_of("n1"), NodeState::Dead);
    cluster.start("n2").expect("no call fails");
    cluster.start("n3").expect("no call fails");
    assert_eq!(heal(&mut injector, 1, &cluster).effective, Some(true));
    assert!(cluster.is_healthy() && cluster.part_of("n1") == Part::Voter);
}

#[test]
fn a_replacement_overlaps_with_no_other_change_of_members() {
    let change = || Action::MemberChange(MemberChange::default());
    for (first, second) in [
        (replace(), replace()),
        (replace(), change()),
        (change(), replace()),
    ] {
        let cluster = Fake::new(5);
        let mut injector = injector(&cluster);
        begin_and_inject(&mut injector, 1, first, &cluster);
        let before = calls(&cluster);
        let refused = begin_and_inject(&mut injector, 2, second, &cluster);
        assert_eq!(refused.effective, Some(false));
        assert_eq!(heal(&mut injector, 2, &cluster).effective, Some(false));
        assert_eq!(calls(&cluster), before);
        heal(&mut injector, 1, &cluster);
        let next = begin_and_inject(&mut injector, 3, replace(), &cluster);
        assert_eq!(next.effective, Some(true));
    }
}

#[test]
fn a_readmission_that_no_majority_confirmed_is_repeated_once_it_can_be() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    let kill_all = Action::Kill(Kill { target: Role::All });
    begin_and_inject(&mut injector, 1, kill_all, &cluster);
    let leave = Action::MemberChange(MemberChange::default());
    begin_and_inject(&mut injector, 2, leave, &cluster);
    heal(&mut injector, 2, &cluster);
    heal(&mut injector, 1, &cluster);
    let asked = || {
        calls(&cluster)
            .iter()
            .filter(|it| it.ends_with("Voter"))
            .count()
    };
    assert_eq!(asked(), 1);
    injector.readmit(&cluster);
    injector.readmit(&cluster);
    assert_eq!(asked(), 2);
}

#[test]
fn another_fault_can_be_healed_while_a_step_waits_for_the_system() {
    let leave = Action::MemberChange(MemberChange::default());
    for (action, waits_in_healing) in [
        (command("compact", None), false),
        (leave, true),
        (replace(), true),
    ] {
        for in_healing in [false, true]
            .into_iter()
            .filter(|in_healing| !in_healing || waits_in_healing)
        {
            let cluster = Fake::new(5);
            let mut injector = injector(&cluster);
            let mut pause = planned(1, PAUSE_ONE, &cluster);
            pause.order.reverse();
            injector.begin(&pause, None);
            injector.inject(1, &cluster);
            injector.begin(&planned(2, action.clone(), &cluster), None);
            let meanwhile = &mut |injector: &mut Injector| {
                injector.heal(1, &cluster);
                Duration::MAX
            };
            let event = if in_healing {
                injector.inject(2, &cluster);
                injector.heal_while(2, &cluster, meanwhile)
            } else {
                injector.inject_while(2, &cluster, meanwhile)
            };
            assert_eq!(event.unwrap().effective, Some(true), "{action:?}");
            assert_eq!(cluster.state_of("n5"), NodeState::Running, "{action:?}");
            assert!(!injector.holds.stopped.is_held(&"n5".into()));
        }
    }
}

#[test]
fn at_the_end_a_change_of_members_is_healed_after_the_faults_that_it_would_delay() {
    let cluster = Fake::new(5);
    let mut injector = injector(&cluster);
    begin_and_inject(&mut injector, 1, PAUSE_ONE, &cluster);
    begin_and_inject(&mut injector, 2, replace(), &cluster);
    begin_and_inject(&mut injector, 3, KILL_ONE, &cluster);
    let healed = Vec::from_iter(injector.heal_all(&cluster).iter().map(|event| event.id));
    assert_eq!(healed, [3, 1, 2]);
}

fn rejoining_empty(nodes: usize, order: JoinOrder) -> Fake {
    let mut cluster = Fake::new(nodes);
    cluster.joins = Some(order);
    cluster
}

fn removal(target: Role) -> Action {
    Action::MemberChange(MemberChange {
        target,
        ..MemberChange::default()
    })
}

#[test]
fn a_removed_node_rejoins_empty_in_the_order_of_its_system_wherever_that_is_interrupted() {
    let orders = [
        (JoinOrder::AddFirst, "make n1 Voter, start n1"),
        (JoinOrder::StartFirst, "start n1, make n1 Voter"),
    ];
    for (order, joins) in orders {
        for action in [replace(), removal(Role::One)] {
            for (at_injection, at_healing) in (1..3).flat_map(|at| (0..7).map(move |to| (at, to))) {
                let cluster = rejoining_empty(3, order);
                let mut injector = injector(&cluster);
                cluster.fail_after(Some(at_injection));
                begin_and_inject(&mut injector, 1, action.clone(), &cluster);
                cluster.fail_after(Some(at_healing));
                heal(&mut injector, 1, &cluster);
                cluster.fail_after(None);
                injector.heal_all(&cluster);
                assert!(cluster.is_healthy() && injector.replacements().next().is_none());
                let mut calls = calls(&cluster);
                calls.retain(|call| call != "kill n1");
                // Starting a node that runs does nothing.
                calls.dedup_by(|second, first| first == second && first == "start n1");
                let expected = format!("dismiss n1, make n1 Outside, empty n1, {joins}");
                assert_eq!(calls.join(", "), expected, "{action:?}");
            }
        }
    }
}

#[test]
fn a_cluster_that_does_not_answer_has_outsiders_and_no_fault_that_failed_to_heal() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    begin_and_inject(&mut injector, 1, removal(Role::One), &cluster);
    assert!(!injector.awaits_only_joins());
    cluster.fail_after(Some(0));
    injector.heal_all(&cluster);
    assert!(injector.awaits_only_joins() && injector.refusal_of("n1").is_some());
    cluster.fail_after(None);
    injector.heal_all(&cluster);
    assert!(injector.is_calm() && injector.outsiders().next().is_none());
}

#[test]
fn a_node_that_will_rejoin_empty_keeps_running_and_the_history_says_so() {
    let cluster = rejoining_empty(3, JoinOrder::StartFirst);
    let mut injector = injector(&cluster);
    let injected = begin_and_inject(&mut injector, 1, removal(Role::One), &cluster);
    assert_eq!(injected.effective, Some(true));
    assert_eq!(cluster.state_of("n1"), NodeState::Running);
    let report = injected.evidence.get("n1").unwrap();
    assert_eq!(report.get("rejoins_empty"), Some(&Value::Bool(true)));
}

#[test]
fn a_removal_that_only_its_healing_completes_has_taken_effect() {
    let cluster = rejoining_empty(3, JoinOrder::AddFirst);
    let mut injector = injector(&cluster);
    cluster.fail_after(Some(1));
    let injected = begin_and_inject(&mut injector, 1, removal(Role::One), &cluster);
    assert_eq!(injected.effective, Some(false));
    cluster.fail_after(None);
    assert_eq!(heal(&mut injector, 1, &cluster).effective, Some(true));
}

#[test]
fn no_node_is_emptied_while_another_that_was_removed_runs() {
    for order in [JoinOrder::AddFirst, JoinOrder::StartFirst] {
        let cluster = rejoining_empty(3, order);
        let mut injector = injector(&cluster);
        begin_and_inject(&mut injector, 1, removal(Role::All), &cluster);
        assert_eq!(cluster.part_of("n3"), Part::Voter);
        assert_eq!(heal(&mut injector, 1, &cluster).phase, Heal);
        let calls = calls(&cluster);
        let place = |call: &str| calls.iter().position(|made| made == call).expect(call);
        assert!(place("kill n2") < place("empty n1"), "{calls:?}");
        assert!(place("start n1") < place("empty n2"), "{calls:?}");
        assert!(cluster.is_healthy() && injector.replacements().next().is_none());
    }
}

#[test]
fn a_refused_addition_of_a_node_that_is_down_suggests_the_other_order() {
    let cluster = Fake::new(3);
    let mut injector = injector(&cluster);
    begin_and_inject(&mut injector, 1, replace(), &cluster);
    cluster.kill("n2").unwrap();
    let errors = crate::evidence::errors(&heal(&mut injector, 1, &cluster));
    assert!(
        errors[0].contains("join_order = \"start-first\""),
        "{errors:?}"
    );
    assert_eq!(cluster.state_of("n1"), NodeState::Dead);
}
