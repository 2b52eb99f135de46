use faults::aim::Role;
use faults::kinds::{Action, Kind};
use seeds::{Purpose, Stream};

use super::*;
use crate::search::shrink::tests::{ids, original};

fn explained(
    original: &Original,
    mut fails: impl FnMut(&Plan) -> Option<bool>,
) -> Option<Explanation> {
    let goal = Goal(Some(crate::symptom::tests::fingerprint("lost-write")));
    explain(original, &goal, &mut fails, TIMES, &mut |_, _| {})
}

fn has(plan: &Plan, is_wanted: impl Fn(&Action) -> bool) -> bool {
    plan.schedule
        .faults
        .iter()
        .any(|fault| is_wanted(&fault.action))
}

fn hits_most(action: &Action) -> bool {
    matches!(
        words::Aim::of(action).target,
        Some(Role::Majority | Role::All)
    )
}

#[test]
fn a_fault_is_weakened_until_the_failure_goes_away() {
    let original = original(&["--faults", "power-loss"], 1);
    let unsynced = explained(&original, |plan| {
        Some(has(plan, |action| {
            action.kind() == Kind::PowerLoss && hits_most(action)
        }))
    })
    .unwrap();
    assert_eq!(
        unsynced.sentence,
        "needs a power loss of a majority (10 of 10 runs); not without faults (0 of 10); a kill of a majority is not \
         enough (0 of 10); a power loss of the leader is not enough (0 of 10)"
    );
    let plan = Plan::parse(&unsynced.plan).unwrap();
    assert_eq!((ids(&plan).len(), plan.reproduces.unwrap().failed), (1, 10));

    let unwritten = explained(&original, |plan| {
        Some(has(plan, |action| {
            action.kind().ends_nodes() && hits_most(action)
        }))
    })
    .unwrap();
    assert!(
        unwritten.sentence.starts_with("needs a kill of a majority"),
        "{}",
        unwritten.sentence
    );
    assert!(unsynced.contradicts(&unwritten) && !unsynced.contradicts(&unsynced));
}

#[test]
fn only_the_varied_setting_that_matters_is_kept() {
    let mut original = original(&[], 1);
    let varied = original
        .plan
        .system
        .definition()
        .unwrap()
        .vary
        .options
        .clone();
    let mut varied = varied
        .into_iter()
        .filter(|(name, _)| !name.contains("election"))
        .map(|(name, values)| (name, values[0].clone()));
    let (name, value) = varied.next().unwrap();
    original
        .plan
        .system
        .options
        .extend(varied.chain([(name.clone(), value.clone())]));
    assert!(original.plan.system.options.len() > 1);
    let found = explained(&original, |plan| {
        Some(plan.system.options.contains_key(&name))
    })
    .unwrap();
    assert_eq!(
        found.sentence,
        format!(
            "needs no fault (10 of 10 runs); not with the default in place of {name}={value} (0 of 10)"
        )
    );
    assert_eq!(Plan::parse(&found.plan).unwrap().system.options.len(), 1);
}

#[test]
fn a_failure_that_ignores_the_faults_is_hardly_ever_blamed_on_one() {
    let original = original(&["--faults", "kill", "--time", "8s"], 1);
    let blamed = (0..60).filter(|seed| {
        let mut stream = Stream::new(*seed, Purpose::Campaign, 0);
        explained(&original, |_| Some(stream.chance(1 + seed % 3, 5)))
            .is_some_and(|found| !found.needs.is_empty())
    });
    assert!(blamed.count() <= 1);
}

#[test]
#[ignore = "slow, in CI"]
fn whenever_the_time_ends_nothing_untested_is_claimed() {
    let (original, mut kinds) = (
        original(&["--faults", "kill", "--time", "8s"], 1),
        BTreeSet::new(),
    );
    for runs_max in 0..80 {
        let (mut runs, mut calm_runs) = (0..runs_max, 0);
        let found = explained(&original, |plan| {
            runs.next()?;
            calm_runs += u64::from(ids(plan).is_empty());
            Some(!ids(plan).is_empty())
        });
        kinds.insert(found.as_ref().map(|found| found.complete));
        let Some(Explanation {
            sentence, complete, ..
        }) = found
        else {
            continue;
        };
        assert_eq!(sentence.contains("the time did not suffice"), !complete);
        assert!(
            !sentence.starts_with("needs") || calm_runs >= 3,
            "{sentence}"
        );
    }
    assert_eq!(kinds.len(), 3);
}

#[test]
fn a_control_refutes_an_explanation_only_if_it_keeps_failing() {
    let original = original(&["--faults", "kill", "--time", "8s"], 1);
    let found = explained(&original, |plan| Some(!ids(plan).is_empty())).unwrap();
    let calm = &found.experiments[0];
    let plan = Plan::parse(calm.plan.as_ref().unwrap()).unwrap();
    assert!(ids(&plan).is_empty());
    for (results, expected) in [
        (&[true; 3][..], true),
        (&[true; 2], false),
        (&[true, false, true, true], false),
    ] {
        let mut results = results.iter().copied();
        assert_eq!(
            calm.refutation(&plan, &mut |_: &Plan| results.next())
                .is_some(),
            expected
        );
    }
}

#[test]
fn a_plan_that_has_failed_is_kept_whenever_the_time_ends() {
    let original = original(&["--faults", "kill", "--time", "8s"], 1);
    let mut unmeasured = 0;
    for runs_max in 0..12 {
        let (mut runs, mut has_failed) = (0..runs_max, false);
        let found = explained(&original, |plan| {
            runs.next()?;
            has_failed |= !ids(plan).is_empty();
            Some(!ids(plan).is_empty())
        });
        assert_eq!(found.is_some(), has_failed, "{runs_max}");
        if let Some(found) = found.filter(|found| found.rate.runs == 0) {
            assert!(found.sentence.contains("(rate not measured)") && found.needs.is_empty());
            assert!(!ids(&Plan::parse(&found.plan).unwrap()).is_empty());
            unmeasured += 1;
        }
    }
    assert!(unmeasured > 0);
}

#[test]
fn large_values_and_a_preload_stay_only_in_a_plan_that_needs_them() {
    let options = ["--faults=kill", "--large-values=1MiB", "--preload=500"];
    let original = original(&options, 1);
    let data = |plan: &Plan| {
        let load = &plan.workload;
        [load.large_value_bytes > 0, load.preload_updates > 0]
    };
    for needed in [[false, false], [true, false], [false, true], [true, true]] {
        let fails = |plan: &Plan| Some((0..2).all(|at| !needed[at] || data(plan)[at]));
        let found = explained(&original, fails).unwrap();
        assert_eq!(data(&Plan::parse(&found.plan).unwrap()), needed);
        let said = ["large values", "the preload"]
            .map(|what| (found.sentence).contains(&format!("without {what} (0 of 10)")));
        assert_eq!(said, needed, "{}", found.sentence);
    }
}

#[test]
fn a_pass_just_before_the_time_ends_does_not_cost_the_plan() {
    let original = original(&["--faults", "kill", "--time", "8s"], 1);
    let mut once_measured = (3..200).filter_map(|runs_max| {
        let mut left = runs_max;
        let found = explained(&original, |plan| {
            left = u64::checked_sub(left, 1)?;
            Some(left > 0 && !ids(plan).is_empty())
        });
        found.filter(|found| found.rate == Rate { failed: 0, runs: 1 })
    });
    let kept = once_measured.next().expect("a plan");
    let (sentence, title) = (&kept.sentence, kept.plan_title());
    assert!(sentence.starts_with("not confirmed: "), "{sentence}");
    assert!(sentence.contains("but not in 1 later run "), "{sentence}");
    assert_eq!(title, "smallest plan so far");
}

#[test]
fn a_plan_that_can_show_a_fix_beats_a_complete_one_that_cannot() {
    let merit = |failed, runs, complete| {
        Explanation {
            rate: Rate { failed, runs },
            complete,
            ..Explanation::default()
        }
        .merit()
    };
    assert!(merit(1, 2, true) < merit(5, 5, false));
    assert!(merit(5, 5, false) < merit(2, 6, true));
}

#[test]
fn a_plan_that_rarely_fails_is_measured_until_a_fix_takes_few_passes() {
    let original = original(&["--faults", "none", "--time", "8s"], 1);
    for (one_in, runs) in [(1, 10..=10), (3, 15..=20)] {
        let mut numbers = 0..;
        let found = explained(&original, |_| Some(numbers.next()? % one_in == 0)).unwrap();
        assert!(runs.contains(&found.rate.runs), "{}", found.sentence);
        assert!(Retest::of_rate(found.rate).passes_left() <= 40);
    }
}

#[test]
fn a_plan_without_a_kept_run_stands_at_the_conditions_of_its_own_faults() {
    let mut original = original(&["--faults", "power-loss"], 1);
    for (had_snapshots, stage) in [(false, Stage::Restarts), (true, Stage::Snapshots)] {
        original.had_snapshots = had_snapshots;
        let ends_nodes = |plan: &Plan| Some(has(plan, |action| action.kind().ends_nodes()));
        assert_eq!(explained(&original, ends_nodes).unwrap().stage, Some(stage));
    }
}
