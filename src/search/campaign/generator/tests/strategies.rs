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
fn strategies_get_equal_processor_time_however_long_their_runs_take() {
    let mut generator = generator("--scenarios walk,lost-replies --nodes 3 --rate 100").unwrap();
    let mut sums_ms = [0, 0];
    for seed in 0..60 {
        let plan = Arc::new(generator.next(seed, u64::MAX).unwrap().plan);
        let which = usize::from(plan.has_scene(Scenario::Walk));
        let run = RunSummary {
            elapsed_ms: [10_000, 50_000][which],
            ..RunSummary::default()
        };
        sums_ms[which] += run.elapsed_ms;
        generator.learn_aims(&run, &plan);
    }
    assert!(
        sums_ms[0].abs_diff(sums_ms[1]) < sums_ms[0] / 4,
        "{sums_ms:?}"
    );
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
    let mut generator = generator(&format!("--nodes 3 --scenarios {names}")).unwrap();
    let mut begun = BTreeSet::new();
    for seed in 0..6 {
        let plan = Arc::new(generator.next(seed, u64::MAX).unwrap().plan);
        let run = RunSummary {
            verdict: checkers::Verdict::Invalid,
            played: vec![played(&plan.scenes()[0])],
            ..RunSummary::default()
        };
        generator.learn_aims(&run, &plan);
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
        let mut generator = generator(&format!("{system} --nodes {nodes}")).expect("options");
        let mut own_runs = |tries: [u64; 2]| {
            generator.coverage.inside.failpoints.clear();
            for (point, fired) in ["a", "b"].into_iter().zip(tries) {
                let tries = generator.coverage.inside.failpoints.entry(point.into());
                tries.or_default().fired = fired;
            }
            let plans = (0..40).map(|seed| generator.next(seed, u64::MAX).expect("a plan").plan);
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
fn a_missed_state_gets_more_writes_until_it_is_reached_or_given_up() {
    for enough in [1, 2, 4, 8] {
        let mut generator =
            generator("--scenarios cut-snapshot,failover --nodes 3").expect("options");
        let mut tried = Vec::new();
        for seed in 0..40 {
            let plan = Arc::new(generator.next(seed, u64::MAX).expect("a plan").plan);
            let drawn = plan.faults.scenarios.as_ref().expect("scenarios");
            let scenario = drawn.scenes[0].scenario;
            let patience = *drawn.patience.values().next().unwrap_or(&1);
            tried.extend((scenario == Scenario::CutSnapshot).then_some(patience));
            let has_reached = scenario == Scenario::Failover || patience >= enough;
            let run = RunSummary {
                verdict: checkers::Verdict::Valid,
                scenarios: vec![scenario],
                played: vec![played(&drawn.scenes[0])],
                states: has_reached
                    .then_some((scenario.first_state(), 1))
                    .into_iter()
                    .collect(),
                ..RunSummary::default()
            };
            generator.learn_aims(&run, &plan);
        }
        let remarks = generator.remarks().concat();
        if enough <= PATIENCE_MAX {
            assert!(
                tried.len() > 12 && tried.ends_with(&[enough]) && remarks.is_empty(),
                "{tried:?}"
            );
        } else {
            assert_eq!(tried[..8], [1, 1, 2, 2, 4, 4, 4, 4]);
            // It keeps an eighth of its share.
            assert!((9..=12).contains(&tried.len()), "{tried:?}");
            assert!(
                remarks.starts_with("given up: cut-snapshot; no run reached snapshot-installed")
            );
        }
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
        generator(options)
            .expect("options")
            .remarks()
            .concat()
            .contains("rarely run: cut-snapshot")
    );
}

#[test]
fn a_scenario_is_not_repeated_while_one_of_its_weight_waits() {
    // Each run has time for one of them, and costs the same.
    let typed = "--nodes 3 --rate 200 --scenarios failover,restart-all,lagging-follower,failover-on-bad-links";
    let mut generator = generator(typed).unwrap();
    generator.run_time_ms = Some(500);
    for round in 0..5 {
        let made = Vec::from_iter(
            (0..4).map(|run| generator.next(4 * round + run, u64::MAX).unwrap().plan),
        );
        assert_eq!(values(&made, |plan| plan.scenes()[0].scenario).len(), 4);
    }
}

#[test]
fn a_long_run_repeats_no_scenario_while_another_of_its_load_waits() {
    let names = "failover,restart-all,lagging-follower,failover-on-bad-links,deposed-leader,lost-replies,second-vote";
    let mut generator = generator(&format!("--nodes 3 --scenarios {names}")).unwrap();
    generator.run_time_ms = Some(120_000);
    let plan = generator.next(1, u64::MAX).unwrap().plan;
    let first = plan.scenes()[..7].iter().map(|scene| scene.scenario);
    assert_eq!(BTreeSet::from_iter(first).len(), 7);
}
