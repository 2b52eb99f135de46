use std::collections::BTreeSet;

use seeds::{Purpose, Stream};

use super::original::Played;
use super::*;

/// A run in which every fault was played on time, and the violation showed at the end.
pub(crate) fn original(options: &[&str], seed: u64) -> Original {
    let plan = crate::plan::of_options(options, "", None, seed).unwrap();
    let played = plan.schedule.faults.iter().map(|it| {
        (
            it.id,
            Played {
                begin_ms: it.at_ms + it.id,
                length_ms: 700,
                leader: Some("n2".to_owned()),
                is_in_story: false,
                held_at: None,
            },
        )
    });
    Original {
        optional_operations: Default::default(),
        was_paced: false,
        had_snapshots: false,
        played: played.collect(),
        shown_ms: plan.duration_ms,
        violated_ms: 0,
        latency_ms: 5,
        signature: crate::search::signature::Signature::unexplained("raft-kv", "register"),
        diagnosis: None,
        plan,
    }
}

/// Returns the result, and whether the search was complete.
fn shrink(
    original: &Original,
    mut fails: impl FnMut(&Plan) -> Option<bool>,
) -> Option<(Plan, bool)> {
    let on_step = &mut |_: &Plan, _| {};
    let mut search = Search::reproduce(original, &mut fails, on_step)?;
    search.shrink();
    Some((search.plan, search.is_complete))
}

pub(crate) fn ids(plan: &Plan) -> Vec<u64> {
    plan.schedule.faults.iter().map(|it| it.id).collect()
}

#[test]
#[ignore = "slow, in CI"]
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
        let (plan, is_complete) = shrink(&original, |plan| Some(fails(plan))).unwrap();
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
        let (plan, _) = shrink(&original(&[], seed), |plan| {
            Some(ids(plan).contains(&3) && stream.chance(1, 2))
        })
        .unwrap();
        assert!(ids(&plan).contains(&3));
        ids(&plan).len()
    });
    assert!(sizes.filter(|size| *size <= 3).count() >= 18);
}

#[test]
fn nothing_is_claimed_without_failing_runs() {
    let original = original(&[], 1);
    assert!(shrink(&original, |_| Some(false)).is_none());
    let mut runs = [true; 2].into_iter();
    let (_, is_complete) = shrink(&original, |_| runs.next()).unwrap();
    assert!(!is_complete);
}

#[test]
fn a_short_search_gives_half_of_its_runs_to_the_faults_that_showed_the_failure() {
    for seed in 1..=5 {
        let mut original = original(&["--scenarios", "rounds", "--time", "5s"], seed);
        original.played.retain(|id, _| *id <= 20);
        (original.played.values_mut()).for_each(|played| played.is_in_story = true);
        let (mut turns, mut excerpts) = (0..14, 0);
        shrink(&original, |plan| {
            turns.next()?;
            excerpts += u64::from(ids(plan).contains(&1));
            Some(false)
        });
        assert!(excerpts >= 7, "{excerpts} with seed {seed}");
    }
}

#[test]
fn a_lucky_step_is_undone() {
    let (original, is_lucky) = (original(&[], 1), std::cell::Cell::new(true));
    let mut fails = |plan: &Plan| Some(is_lucky.get() || plan.workload.clients > 2);
    let on_step = &mut |_: &Plan, _| {};
    let mut search = Search::reproduce(&original, &mut fails, on_step).unwrap();
    search.shrink();
    assert_eq!(search.plan.workload.clients, 2);
    is_lucky.set(false);
    assert_eq!(search.measure(|_| 20).to_string(), "20 of 20");
    assert_eq!(search.plan.workload.clients, 3);
}

#[test]
fn an_early_scenario_is_tried_alone() {
    let original = original(
        &[
            "--scenarios",
            "failover",
            "--election-timeout=2s",
            "--time=60s",
        ],
        1,
    );
    let scenes = original.plan.scenes();
    assert!(scenes.len() > 2);
    let mut fails = |plan: &Plan| Some(ids(plan).contains(&1));
    let on_step = &mut |_: &Plan, _| {};
    let search = Search::reproduce(&original, &mut fails, on_step).unwrap();
    assert_eq!(ids(&search.plan), Vec::from_iter(1..scenes[1].first_fault));
}

#[test]
fn one_kill_of_all_nodes_is_tried_before_a_long_schedule_is_shrunk() {
    use faults::kinds::{Action, Kill};
    let original = original(&["--faults", "kill", "--time", "60s"], 1);
    let (of_all, mut runs) = (
        Action::Kill(Kill {
            target: faults::aim::Role::All,
        }),
        0,
    );
    let mut fails = |plan: &Plan| {
        runs += 1;
        let faults = &plan.schedule.faults;
        Some(faults.len() > 10 || faults.iter().any(|fault| fault.action == of_all))
    };
    let on_step = &mut |_: &Plan, _| {};
    let plan = Search::reproduce(&original, &mut fails, on_step)
        .unwrap()
        .plan;
    assert!(ids(&plan).len() == 1 && runs <= 6, "{runs} runs");
}

#[test]
fn no_run_repeats_what_a_plan_with_more_faults_has_shown() {
    let original = original(&["--faults", "kill", "--time", "25s"], 1);
    let mut stream = Stream::new(1, Purpose::Campaign, 0);
    for _ in 0..4 {
        let needed = BTreeSet::from([(); 3].map(|()| *stream.pick(&ids(&original.plan)).unwrap()));
        let passed = std::cell::RefCell::new(Vec::new());
        let mut fails = |plan: &Plan| {
            let kept = removals::ids(plan);
            passed
                .borrow_mut()
                .extend((!needed.is_subset(&kept)).then(|| kept.clone()));
            Some(needed.is_subset(&kept))
        };
        let on_step = &mut |_: &Plan, _| {};
        let mut search = Search::reproduce(&original, &mut fails, on_step).unwrap();
        passed.take();
        search.remove_faults(100, 100);
        assert_eq!(removals::ids(&search.plan), needed);
        let passed = passed.take();
        for (place, kept) in passed.iter().enumerate() {
            // Two passes reject a plan.
            assert!(
                passed[..place]
                    .iter()
                    .filter(|earlier| kept.is_subset(earlier))
                    .count()
                    < 2
            );
        }
    }
}

#[test]
fn experiments_boot_images_only_if_the_failure_was_on_one() {
    let mut original = original(&["--scenarios", "crash-images"], 1);
    let window = r#"
        crash = "kill"
        after = "write log"
        activity = "serving"
    "#;
    for windows in [Vec::new(), vec![toml::from_str(window).unwrap()]] {
        let is_on_image = !windows.is_empty();
        original.plan.images.as_mut().unwrap().windows = windows;
        let guesses = guesses::all(&original);
        assert!(guesses.iter().any(|guess| !ids(&guess.plan).is_empty()));
        assert!((guesses.iter()).all(|guess| guess.plan.images.is_some() == is_on_image));
    }
}

/// A run of one walk, whose tracks take turns.
fn walked(faults: &str, seed: u64) -> Original {
    let mut original = original(
        &["--scenarios", "walk", "--faults", faults, "--time", "8s"],
        seed,
    );
    let end = original
        .plan
        .scenes()
        .get(1)
        .map_or(u64::MAX, |next| next.first_fault);
    original.played.retain(|id, _| *id < end);
    for (id, played) in &mut original.played {
        (played.begin_ms, played.length_ms) = (id * 11 + (id - 1) % 9 * 900, 300);
    }
    original
}

#[test]
fn a_walk_shrinks_to_faults_of_different_tracks_that_still_overlap() {
    let walks = (1..).map(|seed| (seed, walked("slow-fsync,delay", seed)));
    for (seed, original) in walks.filter(|(_, walk)| walk.played.len() > 15).take(3) {
        let (needed, mut runs) = ([3, 12], 0);
        let (plan, _) = shrink(&original, |plan| {
            runs += 1;
            Some(needed.iter().all(|id| ids(plan).contains(id)))
        })
        .unwrap();
        assert_eq!(ids(&plan), needed);
        let after = Vec::from_iter(
            plan.schedule.faults[1]
                .after
                .iter()
                .map(ToString::to_string),
        );
        assert_eq!(after, ["fault 3 began", "99ms"], "seed {seed}");
        assert!(
            runs < 90,
            "{runs} runs for {} faults",
            original.played.len()
        );
    }
}

#[test]
fn a_thread_is_held_again_at_the_line_of_the_failing_run() {
    let mut original = walked("pause-thread", 1);
    original.played.get_mut(&2).unwrap().held_at = Some("raft/log.go:7".to_owned());
    let (plan, _) = shrink(&original, |plan| Some(ids(plan).contains(&2))).unwrap();
    assert!(
        plan.to_short_toml().contains("line = \"raft/log.go:7\""),
        "{plan:?}"
    );
}
