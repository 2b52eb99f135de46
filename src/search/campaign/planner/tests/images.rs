//! The runs that are recorded for crash images.

use super::*;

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
    let mut planner = planner("").expect("planner");
    let mut seeds = 0..;
    let mut tours_after = |run: RunSummary| {
        planner.learn(&run, None);
        let plans = (&mut seeds)
            .take(60)
            .map(|seed| planner.next(seed, u64::MAX).expect("a plan").plan);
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
fn a_tour_has_the_smallest_cluster_unless_the_size_is_given() {
    for (options, nodes) in [("", 3), ("--nodes 5", 5)] {
        let tours = plans(&format!("--scenarios crash-images {options}"), 8);
        assert_eq!(values(&tours, |plan| plan.system.nodes.len()), [nodes]);
    }
}

#[test]
fn the_boots_of_images_grow_with_the_campaign() {
    for (searched_s, booting_s) in [(120, 30), (200, 50), (3_600, 60)] {
        let mut planner = planner("").unwrap();
        planner.learn(
            &RunSummary {
                elapsed_ms: searched_s * 1_000,
                ..RunSummary::default()
            },
            None,
        );
        let images = (0..60).find_map(|seed| planner.next(seed, u64::MAX).unwrap().plan.images);
        assert_eq!(images.unwrap().time_ms, booting_s * 1_000);
    }
}

#[test]
fn images_wait_longer_and_are_booted_singly_if_a_start_takes_much_processor_time() {
    let mut planner = planner("").unwrap();
    let mut seeds = 0..;
    let mut after = |searched_s: u64| {
        planner.learn(
            &RunSummary {
                elapsed_ms: searched_s * 1_000,
                start_processor_ms: Some(1_000),
                ..RunSummary::default()
            },
            None,
        );
        let mut next = |seed| planner.next(seed, u64::MAX).unwrap().plan.images;
        let images = (&mut seeds).take(60).find_map(&mut next);
        (images, planner.remark_on_images().unwrap_or_default())
    };
    let (images, remarks) = after(1_400);
    assert!(images.is_none() && remarks.contains("no crash images: each needs a start"));
    let (images, remarks) = after(100);
    assert!(images.is_some_and(|images| images.is_heavy && images.time_ms == 200_000));
    assert_eq!(remarks, "");
}
