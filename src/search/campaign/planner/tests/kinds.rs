//! The kinds of faults in a run.

use super::*;

#[test]
fn every_run_of_scenarios_has_all_named_kinds() {
    for plan in plans("--faults kill,pause,loss", 20) {
        assert_eq!(kinds(&plan), [Kind::Kill, Kind::Pause, Kind::Loss].into());
    }
}

#[test]
fn the_first_timed_runs_have_the_kinds_that_have_not_taken_effect() {
    let mut planner = planner("--profile explore --fault-interval 1s").expect("planner");
    let missing = [Kind::Pause, Kind::Loss];
    let others = planner
        .space
        .base
        .faults
        .kinds
        .keys()
        .filter(|kind| !missing.contains(kind));
    planner.lessons.exercised.extend(others);
    let mut dealt = BTreeSet::new();
    for seed in 0..40 {
        let kinds = planner
            .next(seed, u64::MAX)
            .expect("a plan")
            .plan
            .faults
            .kinds;
        assert!(
            seed >= 4 || missing.iter().all(|kind| kinds.contains_key(kind)),
            "{kinds:?}"
        );
        dealt.extend(kinds.into_keys());
    }
    assert!(dealt.is_superset(&planner.lessons.exercised));
}

#[test]
fn a_few_runs_have_every_kind_unless_scenarios_are_named() {
    let system = concat!(
        "--system ",
        env!("CARGO_MANIFEST_DIR"),
        "/examples/rafts/jraft/system.toml"
    );
    let allowed = planner(system).unwrap().space.base.faults.kinds;
    let drawn = BTreeSet::from_iter(plans(system, 30).iter().flat_map(kinds));
    assert_eq!(drawn, allowed.into_keys().collect());
    for plan in plans(&format!("{system} --scenarios failover"), 4) {
        assert_eq!(plan.scenes().last().unwrap().scenario, Scenario::Failover);
    }
}

#[test]
fn a_kind_that_never_takes_effect_is_not_added_for_ever() {
    let mut planner = planner("").unwrap();
    let added = (0..80).map(|seed| {
        let scenarios = planner.next(seed, u64::MAX).unwrap().plan.faults.scenarios;
        scenarios.map_or(0, |scenarios| scenarios.extra_kinds.len())
    });
    let added = Vec::from_iter(added);
    assert!(
        added[..10].iter().max() > Some(&20) && added[70..].iter().max() == Some(&0),
        "{added:?}"
    );
}

#[test]
fn watches_meet_a_compaction_only_if_commands_are_asked_for() {
    for (faults, expected) in [
        ("", &["defrag", "move-leader"][..]),
        (
            "--faults command,kill",
            &["compact", "defrag", "move-leader"],
        ),
    ] {
        let made = plans(&format!("--system etcd --workload watch {faults}"), 30);
        let faults = made.iter().flat_map(|plan| &plan.schedule.faults);
        let names = faults.filter_map(|fault| match &fault.action {
            faults::kinds::Action::Command(command) => Some(&*command.name),
            _ => None,
        });
        let mut names = BTreeSet::from_iter(names);
        // One without a name takes its turn among all.
        names.retain(|name| !name.is_empty() || !expected.contains(&"compact"));
        assert_eq!(Vec::from_iter(names), expected);
    }
}
