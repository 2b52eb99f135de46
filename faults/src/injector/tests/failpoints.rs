//! The fault `failpoint`.

use super::*;
use crate::evidence::FailpointHit;
use crate::kinds::{Failpoint, FailpointAction};

fn on_all(action: FailpointAction) -> Action {
    Action::Failpoint(Failpoint {
        target: Role::All,
        action,
        ..Failpoint::default()
    })
}

/// Returns the calls with this verb since the last look.
fn calls(cluster: &Fake, seen: &mut usize, verb: &str) -> String {
    let mut lines = cluster.log.lines().split_off(*seen);
    *seen += lines.len();
    lines.retain(|it| it.starts_with(verb));
    lines.join(", ")
}

#[test]
fn a_node_that_panics_is_killed_and_one_that_a_start_arms_is_restarted() {
    let (cluster, seen) = (Fake::new(3), &mut 0);
    let mut injector = injector(&cluster);
    begin_and_inject(&mut injector, 1, on_all(FailpointAction::Crash), &cluster);
    assert_eq!(calls(&cluster, seen, "kill"), "kill n3");
    injector.beat_while(1, &cluster, &mut |_| std::time::Duration::MAX);
    assert!(!injector.has_fired(1, &cluster));
    cluster.pass_failpoints("n2");
    assert!(injector.has_fired(1, &cluster));
    injector.beat_while(1, &cluster, &mut |_| std::time::Duration::MAX);
    injector.beat_while(1, &cluster, &mut |_| std::time::Duration::MAX);
    assert_eq!(calls(&cluster, seen, "kill"), "kill n2");
    let healed = heal(&mut injector, 1, &cluster);
    let kills = calls(&cluster, seen, "kill");
    assert!(kills.contains("n3") && !kills.contains("n1"), "{kills}");
    let crashed = ["n1", "n2"].map(|it| FailpointHit::on(it, &healed.evidence).unwrap().crashed);
    assert_eq!((healed.effective, crashed), (Some(true), [false, true]));
    assert!(cluster.is_healthy());
}

#[test]
fn a_sleep_kills_no_node_and_a_point_that_none_passed_had_no_effect() {
    for is_passed in [false, true] {
        let cluster = Fake::new(2);
        let mut injector = injector(&cluster);
        begin_and_inject(&mut injector, 1, on_all(FailpointAction::Sleep), &cluster);
        if is_passed {
            cluster.pass_failpoints("n1");
        }
        assert_eq!(heal(&mut injector, 1, &cluster).effective, Some(is_passed));
        assert_eq!(calls(&cluster, &mut 0, "kill"), "");
    }
}

#[test]
fn a_node_that_another_fault_holds_down_stays_down() {
    let cluster = Fake::new(2);
    let mut injector = injector(&cluster);
    begin_and_inject(&mut injector, 1, KILL_ONE, &cluster);
    let armed = begin_and_inject(&mut injector, 2, on_all(FailpointAction::Crash), &cluster);
    assert!(armed.evidence.to_string().contains("down or paused"));
    heal(&mut injector, 2, &cluster);
    assert_eq!(calls(&cluster, &mut 0, "start n1"), "");
}
