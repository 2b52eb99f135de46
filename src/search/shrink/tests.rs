use seeds::{Purpose, Stream};

use super::original::Played;
use super::*;

/// A run in which every fault was played on time, and the violation showed at the end.
fn original(options: &[&str], seed: u64) -> Original {
    let plan = crate::plan::of_options(options, "", None, seed).unwrap();
    let played = plan.schedule.faults.iter().map(|it| {
        (
            it.id,
            Played {
                begin_ms: it.at_ms + it.id,
                length_ms: 700,
                leader: Some("n2".to_owned()),
            },
        )
    });
    Original {
        played: played.collect(),
        shown_ms: plan.duration_ms,
        violated_ms: 0,
        plan,
    }
}

fn ids(plan: &Plan) -> Vec<u64> {
    plan.schedule.faults.iter().map(|it| it.id).collect()
}

#[test]
fn only_what_the_failure_needs_is_left() {
    let folder = tempfile::tempdir().unwrap();
    for (seed, options) in
        (1..=6).flat_map(|seed| [(seed, &[][..]), (seed, &["--scenarios", "all"])])
    {
        let original = original(options, seed);
        let needed = &[2, 5][..seed as usize % 3];
        let fails = |plan: &Plan| {
            needed.iter().all(|id| ids(plan).contains(id)) && plan.workload.clients >= 3
        };
        let Shrunk {
            plan, is_complete, ..
        } = shrink(
            &original,
            &mut |plan| Some(vec![fails(plan)]),
            &mut |_, _| {},
        )
        .unwrap();
        assert_eq!(
            (
                &ids(&plan)[..],
                plan.workload.clients,
                plan.workload.keys,
                is_complete
            ),
            (needed, 3, 1, true),
            "{options:?} {seed}"
        );
        assert!(!options.is_empty() || plan.duration_ms < 8_000, "{plan:?}");

        let file = folder.path().join("shrunk.toml");
        std::fs::write(&file, plan.to_short_toml()).unwrap();
        assert_eq!(Plan::read(&file).unwrap(), plan);
    }
}

#[test]
fn a_failure_that_shows_by_chance_is_kept_and_usually_shrunk() {
    let sizes = (0..20).map(|seed| {
        let mut stream = Stream::new(seed, Purpose::Campaign, 0);
        let trial = &mut |plan: &Plan| Some(vec![ids(plan).contains(&3) && stream.chance(1, 2)]);
        let plan = shrink(&original(&[], seed), trial, &mut |_, _| {})
            .unwrap()
            .plan;
        assert!(ids(&plan).contains(&3));
        ids(&plan).len()
    });
    assert!(sizes.filter(|size| *size <= 3).count() >= 18);
}

#[test]
fn nothing_is_claimed_without_failing_runs() {
    let original = original(&[], 1);
    assert!(shrink(&original, &mut |_| Some(vec![false]), &mut |_, _| {}).is_none());
    let mut runs = (0..2).map(|_| vec![true]);
    let cut_short = shrink(&original, &mut |_| runs.next(), &mut |_, _| {}).unwrap();
    assert!(!cut_short.is_complete && (1..=3).contains(&ids(&cut_short.plan).len()));
}

#[test]
fn a_lucky_step_is_undone() {
    let mut shrunk = shrink(&original(&[], 1), &mut |_| Some(vec![true]), &mut |_, _| {}).unwrap();
    assert_eq!(shrunk.plan.workload.clients, 2);
    let rate = shrunk.confirm(20, &mut |plan, _| Some(vec![plan.workload.clients > 2]));
    assert_eq!(
        (shrunk.plan.workload.clients, rate.to_string()),
        (3, "20 of 20".to_owned())
    );
}

#[test]
fn an_early_scenario_is_tried_alone() {
    let original = original(&["--scenarios", "all", "--time", "6s"], 1);
    let (scenes, mut first) = (original.plan.scenes(), None);
    assert!(scenes.len() > 2);
    shrink(
        &original,
        &mut |plan| Some(vec![ids(plan).contains(&1)]),
        &mut |plan, _| {
            first.get_or_insert(ids(plan));
        },
    );
    assert_eq!(first, Some((1..scenes[1].first_fault).collect()));
}
