//! The size, options, load and length of a run.

use faults::scenario::Load;

use super::*;
use crate::search::run_summary::as_options;

#[test]
fn unset_options_vary_and_scenarios_rotate() {
    let made = plans("--workload kv --disk ext4", 100);
    assert_eq!(made, plans("--workload kv --disk ext4", 100));
    assert_eq!(values(&made, |plan| plan.system.nodes.len()), [1, 3, 4, 5]);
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
    assert_eq!(
        values(&made, |plan| plan.workload.preload_updates),
        [0, 600]
    );
    assert_eq!(values(&made, |plan| plan.disk_faults), [false, true]);
    // Only dense runs have few settings to vary.
    assert!(values(&made, as_options).len() >= 45);
    let played: BTreeSet<Scenario> = made
        .iter()
        .flat_map(Plan::scenes)
        .map(|it| it.scenario)
        .collect();
    let unplayed: Vec<_> = Scenario::ALL
        .iter()
        .filter(|it| {
            !played.contains(it)
                && !it.is_part_of_walk()
                && scenarios::built_in().any(|own| own == **it)
        })
        .collect();
    // Damage to files must be asked for, and raft-kv has no commands.
    let base = planner("--workload kv").expect("planner").space.base;
    let fits = |it: &Scenario| (3..=5).any(|nodes| base.can_play(*it, nodes));
    assert!(unplayed.contains(&&Scenario::DamagedLog));
    assert!(!unplayed.iter().copied().any(fits), "{unplayed:?}");
    for plan in &made {
        assert_eq!(Plan::parse(&plan.to_toml()).as_ref(), Ok(plan));
        assert!(!plan.disk_faults || plan.disk == faults::target::DiskModel::Ext4);
    }
}

#[test]
fn several_walks_share_a_preload_and_all_that_it_depends_on() {
    let mut made = plans("--scenarios walk --workload kv --nodes 3 --disk ext4", 200);
    made.retain(|plan| plan.workload.preload_updates > 0);
    let shares = |one: &Plan, other: &Plan| one.shared_preload() == other.shared_preload();
    let groups = Vec::from_iter(made.chunk_by(shares));
    assert!(groups.len() >= 2 && groups[0].len() == 8, "{}", made.len());
    for group in groups {
        let first = &group[0];
        assert_eq!(first.shared_preload(), Some(first.seed));
        for plan in &group[1..] {
            assert!(plan.system == first.system && plan.workload == first.workload);
            assert_ne!(plan.schedule, first.schedule);
        }
    }
    let unkilled = plans("--scenarios walk --faults pause --preload 50", 10);
    assert_eq!(values(&unkilled, Plan::shared_preload), [None]);
}

#[test]
fn a_run_has_the_load_that_its_scenarios_need() {
    for plan in plans("", 100) {
        if plan.has_scene(Scenario::Walk) {
            let options = &plan.system.options;
            assert!(
                (1..=120).contains(&plan.workload.rate_per_s) && options["election-ms"] == "150"
            );
            continue;
        }
        let loads = BTreeSet::from_iter(plan.scenes().iter().map(|scene| scene.scenario.load()));
        let (load, interval) = (&plan.workload, &plan.system.options["snapshot-entries"]);
        match Vec::from_iter(loads)[..] {
            [] | [Load::Any] => {}
            [Load::Writes | Load::Snapshots] => assert!(load.rate_per_s >= 40 && interval == "20"),
            [Load::Log] => assert!(load.rate_per_s >= 40 && interval == "100000"),
            // Only a workload with a mix of operations has a share of reads.
            [Load::Reads] if !plan.takes_large_values() => {}
            [Load::Reads] => assert!(load.clients >= 20 && load.keys <= 4),
            [Load::Dense] => assert_eq!((load.clients, load.rate_per_s), (50, 0)),
            [Load::Idle] => assert!((1..100).contains(&load.rate_per_s)),
            ref mixed => panic!("{mixed:?}"),
        }
    }
}

#[test]
fn explicit_options_do_not_vary() {
    let load = "--nodes 7 --clients 3 --rate 77 --keys 9 --ops-per-key 11 --reads 5 --values few:2 --timeout 123ms";
    for plan in plans(
        &format!("{load} --large-values 0 --preload 0 --system-option heartbeat-ms=100"),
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
fn the_last_runs_are_shortened_to_the_time_that_is_left() {
    let mut planner = planner("--system etcd").expect("planner");
    for (left_ms, expected) in [(9_000, 9_000), (100, 6_000)] {
        for seed in 0..10 {
            let plan = planner.next(seed, left_ms).expect("a plan").plan;
            assert!(plan.duration_ms <= expected, "{left_ms}");
        }
    }
}

#[test]
fn outside_walks_a_single_node_only_crashes_and_a_typed_heartbeat_keeps_its_timeout() {
    let mut single = plans("--system etcd --scenarios early-answers,failover", 18);
    single.retain(|plan| plan.system.nodes.len() == 1);
    assert!(!single.is_empty() && single.iter().flat_map(kinds).all(crashes_a_node));
    for plan in plans(
        "--system etcd --faults partition --system-option heartbeat-interval=200",
        12,
    ) {
        assert!(plan.system.nodes.len() > 1 && plan.election_ms() == Some(1_000));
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
    assert_eq!(
        values(&made, |plan| plan.workload.clients).last(),
        Some(&10)
    );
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
fn few_runs_write_fast_for_snapshots_that_the_definition_does_not_time() {
    let system = concat!(env!("CARGO_MANIFEST_DIR"), "/examples/ovsdb/system.toml");
    let made = plans(
        &format!("--system {system} --scenarios crash-in-service"),
        9,
    );
    let fast = made.iter().filter(|plan| plan.workload.rate_per_s > 100);
    assert_eq!(fast.count(), 3);
}
