//! Which run comes next.

use faults::scenario::Load;

use super::*;
use crate::judge::coverage::aims::Played;

fn played(scene: &faults::scenario::Scene) -> Played {
    Played {
        scene: *scene,
        name: String::new(),
        has_reached: true,
        has_hit: true,
    }
}

#[test]
fn a_nearly_idle_scenario_gets_more_time_than_a_busy_one_of_equal_share() {
    let made = plans("--nodes 3 --scenarios rounds,kill-storm", 60);
    let [idle_ms, busy_ms] = [Scenario::Rounds, Scenario::KillStorm].map(|scenario| {
        let own = made
            .iter()
            .filter(|plan| plan.scenes()[0].scenario == scenario);
        own.map(|plan| plan.duration_ms).sum::<u64>()
    });
    assert!(
        (3..=6).contains(&(idle_ms / busy_ms)),
        "{idle_ms} {busy_ms}"
    );
}

#[test]
fn a_scenario_that_a_failure_kept_from_beginning_comes_next() {
    let names = "failover,restart-all,lost-replies,paused-leader,longer-log,kill-storm";
    let mut planner = planner(&format!("--nodes 3 --scenarios {names}")).unwrap();
    let mut begun = BTreeSet::new();
    for seed in 0..6 {
        let plan = Arc::new(planner.next(seed, u64::MAX).unwrap().plan);
        let run = RunSummary {
            verdict: checkers::Verdict::Invalid,
            played: vec![played(&plan.scenes()[0])],
            ..RunSummary::default()
        };
        planner.learn(&run, Some(&plan));
        begun.insert(plan.scenes()[0].scenario);
    }
    assert_eq!(begun.len(), 6, "{begun:?}");
}

#[test]
fn walks_and_rounds_are_among_the_first_runs() {
    for seed in 1..=20 {
        let first = plans(&format!("--nodes 3 --seed {seed}"), 25);
        let scenarios = values(&first, |plan| Some(plan.scenes().first()?.scenario));
        for wanted in [Scenario::Walk, Scenario::Rounds] {
            assert!(scenarios.contains(&Some(wanted)), "{wanted} with {seed}");
        }
    }
}

#[test]
fn failpoints_get_half_of_the_time_until_each_was_tried() {
    let folder = tempfile::tempdir().expect("a folder");
    let table = "[failpoints]\nlibrary = 'fail-rs'\npoints = ['a', 'b']\n[vary]\n";
    let system = changed_system(&folder, "[vary]\n", table);
    // One node has no scenarios.
    for nodes in [3, 1] {
        let mut planner = planner(&format!("{system} --nodes {nodes}")).expect("options");
        let mut own_runs = |tries: [u64; 2]| {
            planner.lessons.inside.failpoints.clear();
            for (point, fired) in ["a", "b"].into_iter().zip(tries) {
                let tries = planner.lessons.inside.failpoints.entry(point.into());
                tries.or_default().fired = fired;
            }
            let plans = (0..40).map(|seed| planner.next(seed, u64::MAX).expect("a plan").plan);
            let is_own = |plan: &Plan| match plan.scenes() {
                [] => kinds(plan) == [Kind::Failpoint].into(),
                scenes => (scenes.iter()).all(|it| it.scenario.aim() == State::FailpointFired),
            };
            plans.filter(is_own).count()
        };
        let counts = [own_runs([100, 1]), own_runs([100, 100])];
        assert!(matches!(counts, [10..=28, 0..=3]), "{counts:?}");
    }
}

#[test]
fn a_system_that_tells_of_no_snapshots_does_not_begin_with_them() {
    let options = concat!(
        "--election-timeout 300ms --system ",
        env!("CARGO_MANIFEST_DIR"),
        "/examples/etcd.toml"
    );
    let has_snapshots = |plan: &Plan| {
        plan.scenes()
            .iter()
            .any(|scene| scene.scenario.load() == Load::Snapshots)
    };
    let first = plans(options, 40).iter().position(has_snapshots);
    assert_eq!(first, None);
    assert!(
        planner(options)
            .expect("options")
            .remarks()
            .concat()
            .contains("rarely run: cut-snapshot")
    );
}

#[test]
fn a_scenario_is_not_repeated_while_one_of_its_weight_waits() {
    // Each run has time for one of them, and costs the same.
    let typed =
        "--nodes 3 --rate 200 --scenarios failover,restart-all,lagging-follower,second-vote";
    let mut planner = planner(typed).unwrap();
    planner.space.run_time_ms = Some(500);
    for round in 0..5 {
        let made =
            Vec::from_iter((0..4).map(|run| planner.next(4 * round + run, u64::MAX).unwrap().plan));
        assert_eq!(values(&made, |plan| plan.scenes()[0].scenario).len(), 4);
    }
}

#[test]
fn a_long_run_repeats_no_scenario_while_another_of_its_load_waits() {
    let names = "failover,restart-all,lagging-follower,partial-partition,deposed-leader,lost-replies,second-vote";
    let mut planner = planner(&format!("--nodes 3 --scenarios {names}")).unwrap();
    planner.space.run_time_ms = Some(120_000);
    let plan = planner.next(1, u64::MAX).unwrap().plan;
    let first = plan.scenes()[..7].iter().map(|scene| scene.scenario);
    assert_eq!(BTreeSet::from_iter(first).len(), 7);
}
