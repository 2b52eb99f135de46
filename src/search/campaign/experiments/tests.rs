use faults::scenario::Load;

use super::*;
use crate::judge::coverage::aims::Played;
use crate::search::run_summary::as_options;

const RAFT_KV: &str = include_str!("../../../../systems/raft-kv.toml");

fn experiments(options: &str) -> Result<Experiments, PlanError> {
    let words: Vec<&str> = options.split_whitespace().collect();
    Experiments::new(&plan::parse_options(&words).expect("options").plan, None, 7)
}

/// The plans of a campaign in which every scenario is played and every fault takes effect.
fn plans(options: &str, count: u64) -> Vec<Plan> {
    let mut experiments = experiments(options).expect(options);
    let run = |seed| {
        let plan = experiments.next(seed, u64::MAX).expect(options).plan;
        if experiments.is_untimed() {
            experiments.set_timing(None);
        }
        experiments.exercised.extend(kinds(&plan));
        plan
    };
    (0..count).map(run).collect()
}

fn kinds(plan: &Plan) -> BTreeSet<Kind> {
    plan.schedule
        .faults
        .iter()
        .map(|fault| fault.action.kind())
        .collect()
}

fn values<T: Ord>(plans: &[Plan], of: impl Fn(&Plan) -> T) -> Vec<T> {
    Vec::from_iter(plans.iter().map(of).collect::<BTreeSet<T>>())
}

#[test]
fn unset_options_vary_and_scenarios_rotate() {
    let made = plans("--workload kv", 64);
    assert_eq!(made, plans("--workload kv", 64));
    assert_eq!(values(&made, |plan| plan.system.nodes.len()), [3, 4, 5]);
    assert_eq!(
        values(&made, |plan| plan.system.options["transport"].clone()),
        ["tcp", "udp"]
    );
    assert_eq!(
        values(&made, |plan| plan.workload.mix.value_bytes),
        [0, 100, 1_500]
    );
    assert_eq!(
        values(&made, |plan| plan.workload.large_value_bytes),
        [0, 1_280 << 10]
    );
    assert_eq!(
        values(&made, |plan| plan.schedule.disturbs_first_start()),
        [false, true]
    );
    assert_eq!(values(&made, |plan| plan.disk_faults), [false, true]);
    // Only dense runs have few settings to vary.
    assert!(values(&made, as_options).len() >= 45);
    let long: Vec<usize> = (0..32)
        .filter(|at| made[*at].duration_ms > 10_000)
        .collect();
    assert!((1..=2).contains(&long.len()));
    let played: BTreeSet<Scenario> = made
        .iter()
        .flat_map(Plan::scenes)
        .map(|it| it.scenario)
        .collect();
    let unplayed: Vec<_> = Scenario::ALL
        .iter()
        .filter(|it| !played.contains(it) && scenarios::built_in().any(|own| own == **it))
        .collect();
    // Damage to files must be asked for, and raft-kv has no commands.
    let base = experiments("--workload kv").expect("experiments").base;
    let fits = |it: &Scenario| (3..=5).any(|nodes| base.can_play(*it, nodes));
    assert!(unplayed.contains(&&Scenario::DamagedLog));
    assert!(!unplayed.iter().copied().any(fits), "{unplayed:?}");
    for plan in &made {
        assert_eq!(Plan::parse(&plan.to_toml()).as_ref(), Ok(plan));
        assert!(!plan.disk_faults || plan.disk == plan::DiskKind::Ordered);
    }
}

#[test]
fn a_run_has_the_load_that_its_scenarios_need() {
    for plan in plans("", 48) {
        // These suit any load.
        let loaded = plan.scenes().iter().filter(|scene| {
            scene.scenario != Scenario::SingleFaults
                && !scene.combination.is_some_and(|drawn| drawn.is_first())
        });
        let loads = BTreeSet::from_iter(loaded.map(|scene| scene.load()));
        let (load, interval) = (&plan.workload, &plan.system.options["snapshot-entries"]);
        match Vec::from_iter(loads)[..] {
            [] | [Load::Any] => {}
            [Load::Writes | Load::Snapshots] => assert!(load.rate_per_s >= 100 && interval == "20"),
            [Load::Log] => assert!(load.rate_per_s >= 100 && interval == "100000"),
            [Load::Reads] => assert!(load.clients >= 20 && load.keys <= 4),
            [Load::Dense] => assert_eq!((load.clients, load.rate_per_s), (50, 0)),
            [Load::Idle] => assert!((1..100).contains(&load.rate_per_s)),
            ref mixed => panic!("{mixed:?}"),
        }
    }
}

fn played(scene: &faults::scenario::Scene, took_ms: u64) -> Played {
    Played {
        scene: *scene,
        name: String::new(),
        has_reached: true,
        has_hit: true,
        took_ms,
    }
}

#[test]
fn scenarios_get_equal_seconds_however_long_each_takes() {
    let mut experiments =
        experiments("--scenarios paused-leader,lost-replies").expect("experiments");
    let mut sums_ms = [0, 0];
    for seed in 0..90 {
        let plan = Arc::new(experiments.next(seed, u64::MAX).expect("a plan").plan);
        let which = usize::from(plan.scenes()[0].scenario == Scenario::LostReplies);
        let took_ms = [1_000, 5_000][which];
        let run = RunSummary {
            verdict: checkers::Verdict::Valid,
            states: State::ALL.iter().map(|state| (*state, 1)).collect(),
            played: plan
                .scenes()
                .iter()
                .map(|scene| played(scene, took_ms))
                .collect(),
            ..RunSummary::default()
        };
        sums_ms[which] += took_ms * run.played.len() as u64;
        experiments.learn_aims(&run, &plan);
    }
    assert!(
        sums_ms[0].abs_diff(sums_ms[1]) < sums_ms[0] / 4,
        "{sums_ms:?}"
    );
}

#[test]
fn a_scenario_that_a_failure_kept_from_beginning_comes_next() {
    let names = "failover,restart-all,lost-replies,paused-leader,longer-log,kill-storm";
    let mut experiments = experiments(&format!("--nodes 3 --scenarios {names}")).unwrap();
    let mut begun = BTreeSet::new();
    for seed in 0..6 {
        let plan = Arc::new(experiments.next(seed, u64::MAX).unwrap().plan);
        let run = RunSummary {
            verdict: checkers::Verdict::Invalid,
            played: vec![played(&plan.scenes()[0], 100)],
            ..RunSummary::default()
        };
        experiments.learn_aims(&run, &plan);
        begun.insert(plan.scenes()[0].scenario);
    }
    assert_eq!(begun.len(), 6, "{begun:?}");
}

#[test]
fn explicit_options_do_not_vary() {
    let load = "--nodes 7 --clients 3 --rate 77 --keys 9 --ops-per-key 11 --reads 5 --values few:2 --timeout 123ms";
    for plan in plans(
        &format!("{load} --large-values 0 --system-option heartbeat-ms=100"),
        12,
    ) {
        assert!(as_options(&plan).starts_with(load));
        assert!(
            plan.faults
                .scenarios
                .is_none_or(|it| it.timing.election_ms == 300)
        );
    }
}

#[test]
fn the_first_run_has_all_named_kinds_and_later_runs_drop_optional_ones() {
    let made = plans("--faults kill,pause,loss --require loss", 30);
    assert_eq!(
        kinds(&made[0]),
        [Kind::Kill, Kind::Pause, Kind::Loss].into()
    );
    assert!(made.iter().any(|plan| !kinds(plan).contains(&Kind::Pause)));
    assert!(made.iter().all(|plan| kinds(plan).contains(&Kind::Loss)));
}

#[test]
fn a_timed_run_has_the_kinds_that_have_not_taken_effect() {
    let mut experiments =
        experiments("--profile explore --fault-interval 1s").expect("experiments");
    let missing = [Kind::Pause, Kind::Loss];
    let others = experiments
        .base
        .faults
        .kinds
        .keys()
        .filter(|kind| !missing.contains(kind));
    experiments.exercised.extend(others);
    let mut dealt = BTreeSet::new();
    for seed in 0..40 {
        let kinds = experiments
            .next(seed, u64::MAX)
            .expect("a plan")
            .plan
            .faults
            .kinds;
        assert!(
            missing.iter().all(|kind| kinds.contains_key(kind)),
            "{kinds:?}"
        );
        dealt.extend(kinds.into_keys());
    }
    assert!(dealt.is_superset(&experiments.exercised));
}

#[test]
fn a_few_runs_have_every_kind_unless_scenarios_are_named() {
    let system = concat!(
        "--system ",
        env!("CARGO_MANIFEST_DIR"),
        "/examples/rafts/jraft/system.toml"
    );
    let allowed = experiments(system).unwrap().base.faults.kinds;
    let drawn = BTreeSet::from_iter(plans(system, 9).iter().flat_map(kinds));
    assert_eq!(drawn, allowed.into_keys().collect());
    for plan in plans(&format!("{system} --scenarios failover"), 4) {
        assert_eq!(plan.scenes().last().unwrap().scenario, Scenario::Failover);
    }
}

#[test]
fn generated_scenarios_and_rounds_are_among_the_first_runs() {
    for seed in 1..=20 {
        let first = plans(&format!("--nodes 3 --seed {seed}"), 7);
        let scenarios = values(&first, |plan| Some(plan.scenes().first()?.scenario));
        for wanted in [Scenario::Generated, Scenario::Rounds] {
            assert!(scenarios.contains(&Some(wanted)), "{wanted} with {seed}");
        }
    }
}

#[test]
fn a_kind_that_never_takes_effect_is_not_added_for_ever() {
    let mut experiments = experiments("").unwrap();
    let added = (0..80).map(|seed| {
        let scenarios = experiments
            .next(seed, u64::MAX)
            .unwrap()
            .plan
            .faults
            .scenarios;
        scenarios.map_or(0, |scenarios| scenarios.extra_kinds.len())
    });
    let added = Vec::from_iter(added);
    assert!(
        added[..10].contains(&2) && added[60..] == [0; 20],
        "{added:?}"
    );
}

#[test]
fn a_scenario_keeps_the_kinds_that_it_can_use() {
    for (options, kind) in [
        ("--scenarios second-vote", Kind::Delay),
        ("--scenarios split-vote", Kind::Duplicate),
        ("--scenarios failed-sync --profile disk", Kind::PowerLoss),
    ] {
        for plan in plans(options, 20) {
            assert!(kinds(&plan).contains(&kind), "{options}");
        }
    }
}

#[test]
fn a_scenario_soon_meets_each_value_of_an_option() {
    // Each has a load of its own, so they take turns.
    let made = plans(
        "--scenarios failover,longer-log,paused-leader,cut-snapshot,kill-storm",
        40,
    );
    for scenario in values(&made, |it| it.scenes()[0].scenario) {
        let own = made.iter().filter(|it| it.scenes()[0].scenario == scenario);
        let first = Vec::from_iter(own.take(2).cloned());
        for option in ["transport", "reads", "heartbeat-ms"] {
            let met = values(&first, |it| it.system.options[option].clone());
            assert_eq!(met.len(), 2, "{option} in {scenario}");
        }
    }
}

#[test]
#[ignore = "slow, in CI"]
fn every_system_workload_and_profile_makes_plans() {
    let systems = ["etcd", "redis", "zookeeper", "postgresql", "mariadb"]
        .map(|name| format!("--system {name}"));
    let profiles = Profile::ALL.iter().map(|name| format!("--profile {name}"));
    let others = [
        "--workload bank",
        "--workload list-append",
        "--nodes 1",
        "--nodes 2",
        "--plain",
        "--faults none",
        "--faults kill,upgrade",
        "--fault-interval 1s",
        "--disk-faults",
        "--docker image",
        "--scenarios rival-changes",
    ];
    for options in systems
        .into_iter()
        .chain(profiles)
        .chain(others.map(str::to_owned))
    {
        for plan in plans(&options, 20) {
            assert_eq!(
                plan.schedule.faults.is_empty(),
                options == "--faults none",
                "{options}"
            );
        }
    }
}

#[test]
fn a_failed_timing_measurement_falls_back_to_single_faults() {
    let mut experiments = experiments("--system zookeeper").expect("experiments");
    let measuring = experiments.next(1, u64::MAX).expect("a plan").plan;
    let scenes = measuring.scenes().iter().map(|it| it.scenario);
    assert_eq!(Vec::from_iter(scenes), [Scenario::Failover]);
    assert_eq!(Plan::parse(&measuring.to_toml()), Ok(measuring));
    experiments.set_timing(None);
    assert_eq!(
        experiments.next(1, u64::MAX).expect("a plan").plan.scenes(),
        []
    );
    assert!(experiments.remarks()[0].contains("no failover was seen"));
}

#[test]
fn scenarios_that_cannot_be_played_are_refused() {
    for (options, expected) in [
        ("--scenarios figure8", "did you mean figure-8"),
        (
            "--scenarios figure-8 --faults kill",
            "needs partition, delay, rate-limit",
        ),
        ("--scenarios rival-changes --nodes 3", "4 to 5 nodes"),
        ("--scenarios all --system mariadb", "never elects"),
        ("--scenarios all --system postgresql", "never elects"),
        ("--scenarios all --fault-interval 1s", "fixed times"),
        ("--election-timeout 1ms", "expected 10ms to"),
        (
            "--workload set --reads 10",
            "--reads is for register and kv",
        ),
        ("--value-bytes 10", "--value-bytes is for kv"),
        (
            "--large-values 1MiB --workload set",
            "needs the workload register or kv",
        ),
    ] {
        let error = experiments(options).expect_err(options).to_string();
        assert!(error.contains(expected), "{options}: {error}");
    }
}

#[test]
fn the_last_runs_are_shortened_to_the_time_that_is_left() {
    let mut experiments = experiments("--system etcd").expect("experiments");
    for (left_ms, expected) in [(9_000, 9_000), (100, 6_000)] {
        for seed in 0..10 {
            let plan = experiments.next(seed, left_ms).expect("a plan").plan;
            assert!(plan.duration_ms <= expected, "{left_ms}");
        }
    }
}

/// Returns the option for raft-kv's definition with a text replaced.
fn changed_system(folder: &tempfile::TempDir, from: &str, to: &str) -> String {
    let file = folder.path().join("mine.toml");
    assert!(RAFT_KV.contains(from), "{from}");
    std::fs::write(&file, RAFT_KV.replacen(from, to, 1)).expect("a file");
    format!("--system {}", file.display())
}

#[test]
fn failpoints_get_half_of_the_time_until_each_was_tried() {
    let folder = tempfile::tempdir().expect("a folder");
    let table = "[failpoints]\nlibrary = 'fail-rs'\npoints = ['a', 'b']\n[vary]\n";
    let system = changed_system(&folder, "[vary]\n", table);
    // One node has no scenarios.
    for nodes in [3, 1] {
        let mut experiments = experiments(&format!("{system} --nodes {nodes}")).expect("options");
        let mut own_runs = |tries: [u64; 2]| {
            experiments.inside.failpoints.clear();
            for (point, fired) in ["a", "b"].into_iter().zip(tries) {
                let tries = experiments.inside.failpoints.entry(point.into());
                tries.or_default().fired = fired;
            }
            let plans = (0..40).map(|seed| experiments.next(seed, u64::MAX).expect("a plan").plan);
            let is_own = |plan: &Plan| match plan.scenes() {
                [] => kinds(plan) == [Kind::Failpoint].into(),
                scenes => (scenes.iter()).all(|it| it.scenario.aim() == State::FailpointFired),
            };
            plans.filter(is_own).count()
        };
        let counts = [own_runs([100, 1]), own_runs([100, 100])];
        assert!(matches!(counts, [12..=28, 0..=3]), "{counts:?}");
    }
}

#[test]
fn scenarios_are_played_if_any_size_has_room_for_them() {
    let folder = tempfile::tempdir().expect("a folder");
    let system = changed_system(&folder, "\nnodes = 5\n", "\nnodes = 2\n");
    assert_ne!(plans(&system, 1)[0].scenes(), []);
    let two = experiments(&format!("{system} --nodes 2")).expect("experiments");
    assert!(two.remarks()[0].contains("hint: --nodes 3"));
}

#[test]
fn a_scenario_waits_long_for_a_majority_only_if_liveness_is_judged() {
    let longest_ms = |more: &str| {
        let plan = plans(&format!("--scenarios failover --faults kill {more}"), 1).remove(0);
        plan.schedule.faults.iter().map(|it| it.for_ms).max()
    };
    assert!(longest_ms("--liveness-limit none") < longest_ms(""));
}

#[test]
fn a_missed_state_gets_more_writes_until_it_is_reached_or_given_up() {
    for enough in [1, 2, 4, 8] {
        let mut experiments =
            experiments("--scenarios cut-snapshot,failover --nodes 3").expect("options");
        let mut tried = Vec::new();
        for seed in 0..40 {
            let plan = Arc::new(experiments.next(seed, u64::MAX).expect("a plan").plan);
            let drawn = plan.faults.scenarios.as_ref().expect("scenarios");
            let scenario = drawn.scenes[0].scenario;
            let patience = *drawn.patience.values().next().unwrap_or(&1);
            tried.extend((scenario == Scenario::CutSnapshot).then_some(patience));
            let has_reached = scenario == Scenario::Failover || patience >= enough;
            let run = RunSummary {
                verdict: checkers::Verdict::Valid,
                scenarios: vec![scenario],
                played: vec![played(&drawn.scenes[0], 2_000)],
                states: has_reached
                    .then_some((scenario.first_state(), 1))
                    .into_iter()
                    .collect(),
                ..RunSummary::default()
            };
            experiments.learn_aims(&run, &plan);
        }
        let remarks = experiments.remarks().concat();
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
    let first = plans(options, 100).iter().position(has_snapshots);
    assert!(first > Some(10), "{first:?}");
    assert!(
        experiments(options)
            .expect("options")
            .remarks()
            .concat()
            .contains("rarely run: cut-snapshot")
    );
}

#[test]
fn a_single_node_of_etcd_only_crashes_and_a_typed_heartbeat_keeps_its_timeout() {
    let mut single = plans("--system etcd", 18);
    single.retain(|plan| plan.system.nodes.len() == 1);
    assert!(single.len() == 3 && single.iter().flat_map(kinds).all(crashes_a_node));
    for plan in plans(
        "--system etcd --faults partition --system-option heartbeat-interval=200",
        12,
    ) {
        assert!(plan.system.nodes.len() > 1 && plan.election_ms() == Some(1_000));
    }
}

#[test]
fn a_scenario_is_not_repeated_while_one_of_its_weight_waits() {
    // Each run has time for one of them.
    let typed = "--nodes 3 --scenarios failover,restart-all,lagging-follower,failover-on-bad-links";
    let mut experiments = experiments(typed).unwrap();
    experiments.run_time_ms = Some(500);
    for round in 0..5 {
        let made = Vec::from_iter(
            (0..4).map(|run| experiments.next(4 * round + run, u64::MAX).unwrap().plan),
        );
        assert_eq!(values(&made, |plan| plan.scenes()[0].scenario).len(), 4);
    }
}

#[test]
fn a_slow_system_with_a_client_program_gets_few_clients_and_low_rates() {
    let made = plans(
        concat!(
            "--system ",
            env!("CARGO_MANIFEST_DIR"),
            "/examples/nats/system.toml"
        ),
        40,
    );
    assert_eq!(values(&made, |plan| plan.workload.clients), [5, 10]);
    assert!(made.iter().all(|plan| plan.workload.rate_per_s < 100));
}

#[test]
fn etcd_needs_a_flood_for_a_snapshot_only_if_it_may_not_be_restarted() {
    for (faults, is_flooded) in [("partition", true), ("partition,kill", false)] {
        let plan = plans(
            &format!("--system etcd --scenarios cut-snapshot --faults {faults}"),
            1,
        )
        .remove(0);
        assert_eq!(plan.workload.rate_per_s == 0, is_flooded);
        assert_eq!(plan.to_toml().contains("5100 ok writes"), is_flooded);
    }
}

#[test]
fn a_single_node_has_its_scenario_if_that_is_named_or_larger_clusters_have_theirs() {
    for (options, expected) in [
        ("", true),
        ("--nodes 1 --scenarios early-answers", true),
        ("--nodes 1", false),
    ] {
        let made = plans(&format!("--system etcd {options}"), 6);
        let single = made
            .iter()
            .find(|plan| plan.system.nodes.len() == 1)
            .unwrap();
        assert_eq!(!single.scenes().is_empty(), expected, "{options}");
    }
}

#[test]
fn watches_meet_a_compaction_only_if_commands_are_asked_for() {
    for (faults, expected) in [
        ("", &["defrag", "move-leader"][..]),
        ("--faults command,kill", &["", "compact", "move-leader"]),
    ] {
        let made = plans(&format!("--system etcd --workload watch {faults}"), 30);
        let faults = made.iter().flat_map(|plan| &plan.schedule.faults);
        let names = faults.filter_map(|fault| match &fault.action {
            faults::kinds::Action::Command(command) => Some(&*command.name),
            _ => None,
        });
        assert_eq!(Vec::from_iter(BTreeSet::from_iter(names)), expected);
    }
}

#[test]
fn no_long_run_takes_a_large_part_of_the_time_left() {
    let mut experiments = experiments("--workload kv").unwrap();
    for seed in 0..32 {
        assert!(experiments.next(seed, 200_000).unwrap().plan.duration_ms <= 20_000);
    }
}

#[test]
fn images_that_are_named_come_from_a_tour_or_else_from_timed_faults() {
    for (nodes, scenarios) in [(3, vec![Scenario::CrashImages]), (1, vec![])] {
        for plan in plans(&format!("--scenarios crash-images --nodes {nodes}"), 4) {
            assert!(plan.disk_faults && plan.images.as_ref().is_some_and(|images| images.required));
            assert_eq!(
                Vec::from_iter(plan.scenes().iter().map(|scene| scene.scenario)),
                scenarios
            );
            assert!(
                kinds(&plan)
                    .iter()
                    .all(|kind| plan::images::TOUR_KINDS.contains(kind))
            );
            assert!(plan.workload.rate_per_s > 0 && !plan.schedule.faults.is_empty());
        }
    }
}

#[test]
fn a_long_campaign_records_tours_and_other_runs_until_a_control_fails() {
    let mut experiments = experiments("").expect("experiments");
    let mut seeds = 0..;
    let mut tours_after = |run: RunSummary| {
        experiments.learn(&run);
        let plans = (&mut seeds)
            .take(60)
            .map(|seed| experiments.next(seed, u64::MAX).expect("a plan").plan);
        let recorded = plans.filter(|plan| plan.images.is_some());
        Vec::from_iter(recorded.map(|plan| {
            plan.scenes()
                .iter()
                .any(|scene| scene.scenario == Scenario::CrashImages)
        }))
    };
    let minute = RunSummary {
        elapsed_ms: 60_000,
        ..RunSummary::default()
    };
    assert!(tours_after(minute.clone()).is_empty());
    assert_eq!(tours_after(minute.clone())[..2], [true, false]);
    let images = Some(plan::images::Booted {
        obstacle: Some("a control fails".to_owned()),
        ..Default::default()
    });
    assert!(tours_after(RunSummary { images, ..minute }).is_empty());
}

#[test]
fn a_long_run_repeats_no_scenario_while_another_of_its_load_waits() {
    let names = "failover,restart-all,lagging-follower,failover-on-bad-links,deposed-leader,lost-replies,second-vote";
    let mut experiments = experiments(&format!("--nodes 3 --scenarios {names}")).unwrap();
    experiments.run_time_ms = Some(120_000);
    let plan = experiments.next(1, u64::MAX).unwrap().plan;
    let first = plan.scenes()[..7].iter().map(|scene| scene.scenario);
    assert_eq!(BTreeSet::from_iter(first).len(), 7);
}

#[test]
fn the_boots_of_images_grow_with_the_campaign() {
    for (searched_s, booting_s) in [(120, 30), (200, 50), (3_600, 60)] {
        let mut experiments = experiments("").unwrap();
        experiments.learn(&RunSummary {
            elapsed_ms: searched_s * 1_000,
            ..RunSummary::default()
        });
        let images = (0..60).find_map(|seed| experiments.next(seed, u64::MAX).unwrap().plan.images);
        assert_eq!(images.unwrap().time_ms, booting_s * 1_000);
    }
}

#[test]
fn images_wait_longer_and_are_booted_singly_if_a_start_takes_much_processor_time() {
    let mut experiments = experiments("").unwrap();
    let mut seeds = 0..;
    let mut after = |searched_s: u64| {
        experiments.learn(&RunSummary {
            elapsed_ms: searched_s * 1_000,
            start_processor_ms: Some(5_000),
            ..RunSummary::default()
        });
        let mut next = |seed| experiments.next(seed, u64::MAX).unwrap().plan.images;
        let images = (&mut seeds).take(60).find_map(&mut next);
        (images, experiments.remarks().concat())
    };
    let (images, remarks) = after(1_400);
    assert!(images.is_none() && remarks.contains("no crash images: each needs a start"));
    let (images, remarks) = after(100);
    assert!(images.is_some_and(|images| images.is_heavy && images.time_ms == 200_000));
    assert_eq!(remarks, "");
}
